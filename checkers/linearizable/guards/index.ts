/**
 * Notices the mistakes in a user's `step` and `key` that would give a wrong verdict, and throws ModelMistake. One guard
 * serves all parts of a check. Cheap tests run at every step, and costly ones at steps that a counter chooses.
 */
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import { hasHints } from '../../models/index.ts';
import type { Model } from '../../models/model.ts';
import type { Limits } from '../limits.ts';
import { guarded, ModelMistake, named } from '../model-error.ts';
import { AbsentFields, absentFieldText, fallbacksOf, meantValue, valuesToTry, withField } from './fields.ts';
import {
  isBareState,
  isFlag,
  isFlagAndState,
  kindOf,
  probe,
  returnsItsArgument,
  type Subject,
  withoutOmission,
} from './results.ts';
import { tellApart } from './twins.ts';

/** All of the first steps and twins are tested, and later ever fewer. */
const FIRST_STEPS = 64;
const FIRST_TWINS = 4;
/** Beyond these steps, the comparison of twins gets one step for several of the search. */
const FREE_PROBES = 1_000;
const STEPS_PER_PROBE = 16;
const NEARBY_OPERATIONS = 24;
const MAX_KEY_SHOWN = 60;
/** No model knows this name or value. */
const MEANINGLESS = '\0';

/** Chooses the `first` calls, and then about as many each time that their number has tripled. */
export class Sampler {
  readonly #first: number;
  #calls = 0;
  #next = 0;

  constructor(first: number) {
    this.#first = first;
  }

  isDue(): boolean {
    if (this.#calls++ < this.#next) return false;
    this.#next = this.#calls + Math.floor(this.#calls / this.#first);
    return true;
  }
}

export class ModelGuard<V extends Vocabulary, S> implements Subject<V, S> {
  readonly model: Model<V, S>;
  readonly history: readonly Operation<V>[];
  readonly limits: Limits;
  /** The number of steps that the searches have made. */
  searched = 0;
  #probes = 0;
  readonly #absent: AbsentFields<V>;
  readonly #twins = new Sampler(FIRST_TWINS);
  readonly #steps = new Sampler(FIRST_STEPS);
  readonly #replays = new Sampler(FIRST_STEPS);
  /** The functions that have been legal. The first legal step of a rare one is tested, too. */
  readonly #tested: string[] = [];
  /** The forms of the lists of two whose boolean is a state. */
  readonly #pairsOfStates = new Set<string>();
  #hasMixedStates = false;
  readonly #withFallback = new Set<string>();

  /** `withheld` are the names of the fields that a reader has kept out of inputs and outputs. */
  constructor(model: Model<V, S>, history: readonly Operation<V>[], limits: Limits, withheld: readonly string[] = []) {
    this.model = model;
    this.history = history;
    this.limits = limits;
    this.#absent = new AbsentFields(history, withheld);
  }

  areTwinsDue(): boolean {
    return this.#probes <= FREE_PROBES + this.searched / STEPS_PER_PROBE && this.#twins.isDue();
  }

  /** The model with the steps that the search has seen. */
  get replayed(): Pick<Model<V, S>, 'init' | 'step' | 'key' | 'replayer'> {
    const { model } = this;
    if (model.replayer) return model;
    const step = (state: S, operation: Operation<V>): readonly S[] => {
      // The search takes one step for all operations of a class, although their clients differ.
      if (this.#withFallback.size > 0 && this.#replays.isDue()) this.#assertGetsFields(state, operation);
      return this.listAfter(state, operation);
    };
    return { init: (of) => model.init(of), key: (state) => model.key(state), step };
  }

  probe(state: unknown, operation: Operation<V>): readonly S[] | undefined {
    this.limits.tick();
    this.#probes++;
    return probe(this.model, state, operation);
  }

  /** Whether the operation is illegal in one of the states. */
  refuses(states: Iterable<unknown>, operation: Operation<V>): boolean {
    for (const state of states) if (this.probe(state, operation)?.length === 0) return true;
    return false;
  }

  /** A step from a stored state, which had this key. */
  step(state: S, key: string, operation: Operation<V>): readonly S[] {
    this.searched++;
    const next = this.listAfter(state, operation);
    const isFirst = next.length > 0 && !this.#tested.includes(operation.f);
    if (isFirst) this.#tested.push(operation.f);
    else if (!this.#steps.isDue()) return next;
    this.assertUnchanged(state, key, operation);
    if ((this.listAfter(state, operation).length === 0) !== (next.length === 0)) throw this.#twoAnswers(operation);
    this.#assertGetsFields(state, operation);
    return next;
  }

  #assertGetsFields(state: S, operation: Operation<V>): void {
    const { model } = this;
    const resultOf = (one: Operation<V>) =>
      this.#attempt(() => JSON.stringify(model.step(state, one).map((next) => String(model.key(next)))));
    for (const field of this.#absent.readBy((one) => probe(model, state, one), operation)) {
      const result = resultOf(operation);
      const matters = (value: unknown) => (resultOf(withField(operation, field, value)) ?? result) !== result;
      const path = `${field.of}.${field.name}`;
      // A constant default can equal a part of one operation, so the fallback has to fit each later one, too.
      const fallsBack = !fallbacksOf(operation, field).every(matters);
      if (fallsBack && matters(MEANINGLESS)) this.#withFallback.add(path);
      const mayFallBack = fallsBack || meantValue(operation, field) === undefined;
      if (mayFallBack && this.#withFallback.has(path)) continue;
      if (!matters(undefined) && valuesToTry(operation, field, state).some(matters))
        throw this.#mistake(absentFieldText('step', field));
    }
    this.#assertCopyHasFields(state, operation);
  }

  /** A copy may get into the state, so only legality counts, and a field with another name is the control. */
  #assertCopyHasFields(state: S, operation: Operation<V>): void {
    const input: unknown = operation.input;
    if (typeof input !== 'object' || input === null || Array.isArray(input)) return;
    const isRefusedWith = (name: string, value: unknown): boolean =>
      probe(this.model, state, { ...operation, input: { ...input, [name]: value } } as Operation<V>)?.length === 0;
    for (const field of this.#absent.ofInputs) {
      this.limits.tick();
      const matters = (value: unknown) => isRefusedWith(field.name, value) !== isRefusedWith(MEANINGLESS, value);
      if (matters(MEANINGLESS) && !matters(undefined) && fallbacksOf(operation, field).every(matters))
        throw this.#mistake(absentFieldText('step', field));
    }
  }

  /** `partition` has made so many parts, and must not make more with a field that it never gets. */
  assertParts(count: number): void {
    const partOf = (one: Operation<V>) => this.#attempt(() => JSON.stringify(this.model.partition?.(one)));
    for (const field of this.history.slice(0, 1).flatMap((first) => this.#absent.readBy(partOf, first)))
      if (new Set(this.history.map((one) => partOf(withField(one, field, meantValue(one, field))))).size > count)
        throw this.#mistake(absentFieldText('partition', field));
  }

  /** The model may throw at an invented operation. */
  #attempt<T>(call: () => T): T | undefined {
    this.limits.tick();
    try {
      return call();
    } catch {
      return undefined;
    }
  }

  statesAfter(states: readonly S[], operation: Operation<V>): readonly S[] {
    const next = states.flatMap((state) => this.listAfter(state, operation));
    return next.length > 1 ? [...new Map(next.map((state) => [this.model.key(state), state])).values()] : next;
  }

  /** A step whose result is a list of states. */
  listAfter(state: S, operation: Operation<V>): readonly S[] {
    this.limits.tick();
    const result = this.model.step(state, operation);
    if (!Array.isArray(result)) throw this.#wrongResult(kindOf(result), operation);
    // One constant may be both the empty state and the empty list.
    if (result.length === 0 && (result !== state || !returnsItsArgument(this.model, [], operation))) return result;
    if (result.length === 2 && result.some(isFlag)) this.#assertTwoStates(state, operation, result);
    if (Array.isArray(state) && !Array.isArray(result[0]) && !this.#hasMixedStates) {
      if (isBareState(this.model, operation, { state, result }))
        throw this.#wrongResult('a state without a list around it', operation);
      this.#hasMixedStates = true;
    }
    return result.length > 1 && operation.outcome === 'info' ? withoutOmission(this.model, state, result) : result;
  }

  #assertTwoStates(state: S, operation: Operation<V>, pair: readonly S[]): void {
    const known = this.#pairsOfStates;
    if (isFlag(state) && known.size > 0) return;
    const form = pair.map(kindOf).join();
    if (!known.has(form) && isFlagAndState(this, operation, pair))
      throw this.#wrongResult(isFlag(pair[0]) ? '[ok, state]' : '[state, ok]', operation);
    known.add(form);
  }

  /** Finds a change that the key does not show, as in JSON of a Map: one state gets the operations in two orders. */
  assertSameAnswers(operations: readonly Operation<V>[], blocked: Operation<V>): void {
    const { model } = this;
    const state = guarded('init', model, undefined, () => model.init(operations[0]));
    if (typeof state !== 'object') return;
    const isRefused = (operation: Operation<V>): boolean => this.probe(state, operation)?.length === 0;
    const wasBlocked = isRefused(blocked);
    const before = operations.map((operation) => {
      const answer = isRefused(operation);
      if (isRefused(blocked) !== wasBlocked) throw this.#twoAnswers(blocked);
      return answer;
    });
    const changed = operations.findLast((operation, at) => isRefused(operation) !== before[at]);
    if (changed !== undefined) throw this.#twoAnswers(changed);
  }

  assertUnchanged(state: S, key: string, by?: Operation<V>): void {
    this.limits.tick();
    const now = this.model.key(state);
    // A key that is new at each call joins no states, and shows no change.
    if (now === key || now !== this.model.key(state)) return;
    const when = by === undefined ? '' : ` at ${named(by)}`;
    throw this.#mistake(
      `step changed a state in place${when}, from ${shown(key)} to ${shown(now)}; return a changed copy, also of nested parts`,
    );
  }

  /** For a twin. `String` of an object is the same for all states. */
  assertKeyHasContents(state: S, key: string): void {
    if (key === Object.prototype.toString.call(state)) throw this.joins(key, 'it shows nothing of them');
  }

  /** Compares two states with one key, on the operations of their part around this position. */
  assertEquivalent(twins: readonly [S, S], key: string, operations: readonly Operation<V>[], at: number): void {
    const nearby = operations.slice(Math.max(0, at - NEARBY_OPERATIONS), at + NEARBY_OPERATIONS);
    const telling = tellApart(this, twins, nearby);
    if (telling === undefined) return;
    for (const twin of twins) this.assertUnchanged(twin, key);
    throw this.joins(key, `${named(telling)} tells them apart`);
  }

  /** Repeats the order at which a search got stuck, on a new object and without stored steps. */
  assertStuck(first: Operation<V> | undefined, order: readonly Operation<V>[], blocked?: Operation<V>): void {
    const { model } = this;
    guarded('step', model, undefined, () => {
      let states: readonly S[] = [model.init(first)];
      for (const operation of order) states = this.statesAfter(states, operation);
      if (states.length === 0 || (blocked && states.some((state) => probe(model, state, blocked)?.length)))
        throw this.unrepeatable;
      if (blocked) this.#assertGetsFields(states[0] as S, blocked);
    });
  }

  joins(key: unknown, proof: string): ModelMistake {
    return this.#mistake(
      `key joins different states, as in ${shown(key)}, and ${proof}; a key must contain all that step reads of a state`,
    );
  }

  get unrepeatable(): ModelMistake {
    return this.#mistake(
      'the same steps gave other answers when they were repeated; step must change nothing, key must contain the whole state, ' +
        'and operationClass all that step reads of an operation (by default f, input, outcome and output as JSON)' +
        (hasHints(this.model) ? '; or a hint is wrong' : ''),
    );
  }

  #twoAnswers(operation: Operation<V>): ModelMistake {
    return this.#mistake(
      `step gave two answers for ${named(operation)} in one state; it must change neither its arguments nor anything outside`,
    );
  }

  #wrongResult(what: string, operation: Operation<V>): ModelMistake {
    return this.#mistake(
      `step returned ${what} for ${named(operation)}; return [nextState] if the operation is legal, and [] if it is not`,
    );
  }

  #mistake(text: string): ModelMistake {
    return new ModelMistake(this.model, text);
  }
}

function shown(key: unknown): string {
  const text = String(key);
  return `'${text.length > MAX_KEY_SHOWN ? `${text.slice(0, MAX_KEY_SHOWN)}...` : text}'`;
}
