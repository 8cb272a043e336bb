/**
 * Numbers the states of a model and the classes of operations, because the search works with numbers. If a model is
 * nondeterministic, a state of the search is the set of all model states that the operations so far can lead to. Only
 * this module calls the model during a search, and it turns errors of the model into a ModelError.
 */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import { hasHints, isBuiltIn } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import type { ModelGuard } from './guards/index.ts';
import { isAlike, isInstance } from './guards/twins.ts';
import { guarded, ModelError, modelError, StatesExhausted } from './model-error.ts';
import { hashOfOperation, haveOneClass, textOfClass } from './operation-classes.ts';

export const ILLEGAL = -1;

/** Estimated size of a state, without its key. */
const BYTES_PER_STATE = 400;
/** Marks a state that a hint names by its key, but that no step has produced yet, and a set of several states. */
const UNSEEN = Symbol('unseen');

/** What the model's hints say about a class of operations; see model.ts. */
export interface Hints {
  readonly readonly: boolean;
  readonly overwrites: boolean;
  readonly requires: number | undefined;
  readonly produces: number | undefined;
  readonly avoids: number | undefined;
}

type CheckedHints = Pick<Hints, 'readonly' | 'overwrites'>;

const NO_HINTS: Hints = {
  readonly: false,
  overwrites: false,
  requires: undefined,
  produces: undefined,
  avoids: undefined,
};

const NOT_OVERWRITING = 'the state after it depends on the state before it';
const MAX_STATES_VERIFIED = 6;

export class StateSpace<V extends Vocabulary, S> {
  readonly initial: number;
  /** True if a check has no hints to verify. The fuzzer tests those of built-in models. */
  readonly isTrusted: boolean;
  /** The operation of the latest call to the model, for error messages. */
  lastOperation: Operation<V> | undefined;
  /** The latest two states with one key and other contents that the guard has met; see guards/twins.ts. */
  twins: { readonly key: string; readonly states: readonly S[] } | undefined;
  readonly #model: Model<V, S>;
  readonly #guard: ModelGuard<V, S> | undefined;
  readonly #operations: readonly Operation<V>[];
  readonly #isHinted: boolean;
  readonly #bytesLimit: number;
  readonly #reach: ((state: S, operation: Operation<V>) => boolean) | undefined;
  #bytes = 0;
  readonly #states: (S | typeof UNSEEN)[] = [];
  readonly #stateOfKey = new Map<string, number>();
  readonly #keys: string[] = [];
  /** Whether `step` has got the state. If it has changed another one, then through a part that they share. */
  readonly #isStepped: boolean[] = [];
  /** The sets of several states. The set of one state has the number of that state. */
  readonly #sets = new Map<number, readonly number[]>();
  readonly #setOfKey = new Map<string, number>();
  readonly #classOfKey = new Map<string | number, number>();
  readonly #classes: Operation<V>[] = [];
  readonly #steps = new Map<number, Map<number, number>>();
  readonly #overwrites = new Map<number, number>();
  readonly #checkedHints: CheckedHints[] = [];
  #producedState: (operationClass: number) => number = () => ILLEGAL;
  #producers: Map<number, number[]> | undefined;

  /** `operations` are those of the part that is checked. */
  constructor(model: Model<V, S>, bytesLimit: number, operations: readonly Operation<V>[], guard?: ModelGuard<V, S>) {
    this.#guard = guard;
    this.#operations = operations;
    this.#model = model;
    this.#bytesLimit = bytesLimit;
    this.#isHinted = hasHints(model);
    this.isTrusted = !this.#isHinted || isBuiltIn(model);
    this.initial = guarded('init', model, undefined, () => this.#intern(model.init(operations[0])));
    this.#reach = guarded('reach', model, undefined, () => model.reach?.(operations));
  }

  get classCount(): number {
    return this.#classes.length;
  }

  get setCount(): number {
    return this.#states.length;
  }

  get hasReach(): boolean {
    return this.#reach !== undefined;
  }

  /** Returns the first operation of a class. */
  representative(operationClass: number): Operation<V> {
    const operation = this.#classes[operationClass];
    if (operation === undefined) throw new RangeError(`no class ${operationClass}`);
    return operation;
  }

  /** Returns the class of an operation. Operations of the same class behave the same in every state. */
  classOf(operation: Operation<V>): number {
    this.lastOperation = operation;
    const model = this.#model;
    try {
      if (model.operationClass)
        return this.#classNamed(model.operationClass(operation) ?? textOfClass(operation), operation);
      const id = this.#classNamed(hashOfOperation(operation), operation);
      const first = this.representative(id);
      return first === operation || haveOneClass(first, operation)
        ? id
        : this.#classNamed(textOfClass(operation), operation);
    } catch (error) {
      throw modelError('operationClass', model, operation, error);
    }
  }

  #classNamed(key: string | number, operation: Operation<V>): number {
    let id = this.#classOfKey.get(key);
    if (id === undefined) {
      id = this.#classes.length;
      this.#classOfKey.set(key, id);
      this.#classes.push(operation);
    }
    return id;
  }

  /** Creates a class for this operation alone, even if it behaves like others. */
  addSeparateClass(operation: Operation<V>): number {
    return this.#classes.push(operation) - 1;
  }

  /** Returns the hints of a class, with states as numbers. */
  hintsOf(operationClass: number): Hints {
    if (!this.#isHinted) return NO_HINTS;
    const model = this.#model;
    const operation = this.representative(operationClass);
    this.lastOperation = operation;
    return guarded('a hint', model, operation, () => {
      const requires = model.requires?.(operation);
      const produces = model.produces?.(operation);
      const avoids = model.avoids?.(operation);
      return {
        readonly: model.readonly?.(operation) ?? false,
        overwrites: model.overwrites?.(operation) ?? false,
        requires: requires === undefined ? undefined : this.#internKey(requires),
        produces: produces === undefined ? undefined : this.#internKey(produces),
        avoids: avoids === undefined ? undefined : this.#internKey(avoids),
      };
    });
  }

  /**
   * Sets a function that returns the state that a class produces. It is needed to construct states that are only named
   * by hints.
   */
  setProducedStates(produced: (operationClass: number) => number): void {
    this.#producedState = produced;
  }

  /**
   * Compares the hints of a class with the steps of the model in a few states. Throws ModelError if a hint is wrong.
   */
  verify(operationClass: number, { readonly, overwrites, requires, produces, avoids }: Hints): void {
    const operation = this.representative(operationClass);
    const states = Math.min(this.setCount, MAX_STATES_VERIFIED);
    for (let state = 0; state < states; state++) {
      // A hint describes one state. From a set of several states, an operation may rule out some of them.
      if (this.#states[state] === UNSEEN) continue;
      const next = this.transition(state, operationClass);
      const fail = (hint: keyof Hints, problem: string): never => this.#throwWrongHint(operation, hint, problem);
      if (overwrites && next === ILLEGAL) fail('overwrites', 'it is illegal in some state');
      if (requires !== undefined && requires !== state && next !== ILLEGAL)
        fail('requires', 'it is legal in another state');
      if (produces !== undefined && next !== ILLEGAL && next !== produces)
        fail('produces', 'it leads to another state');
      if (avoids !== undefined && (avoids === state) !== (next === ILLEGAL))
        fail('avoids', 'it is legal in this state, or illegal in another one');
      if (readonly && next !== ILLEGAL && next !== state) fail('readonly', 'it changes the state');
    }
  }

  /** Returns the set of states that follows, or ILLEGAL. Does not cache results, because the core does. */
  transition(set: number, operationClass: number): number {
    if (operationClass >= this.#classes.length) return this.#canBecomeLegal(set, operationClass - this.#classes.length);
    const operation = this.representative(operationClass);
    this.lastOperation = operation;
    const hints = this.#isHinted ? this.#checkedHintsOf(operationClass) : NO_HINTS;
    const found = this.#step(set, operation, hints);
    if (hints.overwrites && found !== this.#overwriteResult(operationClass, found)) {
      this.#throwWrongHint(operation, 'overwrites', NOT_OVERWRITING);
    }
    return found;
  }

  #step(set: number, operation: Operation<V>, hints: CheckedHints): number {
    try {
      // Normally one state leads to one state, and no set has to be built.
      if (this.#sets.size === 0 || !this.#sets.has(set)) return this.#next(set, operation, hints);
      const sets = this.#membersOf(set).map((member) => this.#next(member, operation, hints));
      const all = this.#internSet(sets.flatMap((one) => (one === ILLEGAL ? [] : this.#membersOf(one))));
      if (hints.overwrites && this.#sets.has(all)) this.#throwWrongHint(operation, 'overwrites', NOT_OVERWRITING);
      return all;
    } catch (error) {
      throw modelError('step', this.#model, operation, error);
    }
  }

  #next(member: number, operation: Operation<V>, { readonly, overwrites }: CheckedHints): number {
    const state = this.#stateOf(member);
    if (this.#guard !== undefined) this.#isStepped[member] = true;
    const states =
      this.#guard?.step(state, this.#keys[member] as string, operation) ?? this.#model.step(state, operation);
    if (overwrites && states.length !== 1) this.#throwWrongHint(operation, 'overwrites', 'it is not always legal');
    if (states.length === 0) return ILLEGAL;
    if (states.length === 1 && Object.is(states[0], state)) return member;
    const next = states.length === 1 ? this.#intern(states[0] as S) : this.#internSet(states.map(this.#intern, this));
    if (readonly && next !== member) this.#throwWrongHint(operation, 'readonly', 'it changes the state');
    return next;
  }

  /** Throws ModelMistake if a step has changed one of the first `count` stored states. */
  assertUnchanged(count = this.setCount): void {
    guarded('key', this.#model, undefined, () => {
      this.#states.slice(0, count).forEach((state, id) => {
        if (typeof state === 'object' && this.#isStepped[id])
          this.#guard?.assertUnchanged(state, this.#keys[id] as string);
      });
    });
  }

  /** Returns the state that an overwriting class led to at its first step. */
  #overwriteResult(operationClass: number, next: number): number {
    const known = this.#overwrites.get(operationClass);
    if (known === undefined) this.#overwrites.set(operationClass, next);
    return known ?? next;
  }

  #canBecomeLegal(set: number, operationClass: number): number {
    const operation = this.representative(operationClass);
    this.lastOperation = operation;
    const reach = this.#reach;
    if (reach === undefined) return set;
    this.#guard?.limits.tick();
    try {
      for (const member of this.#membersOf(set)) if (reach(this.#stateOf(member), operation)) return set;
      return ILLEGAL;
    } catch (error) {
      throw modelError('reach', this.#model, operation, error);
    }
  }

  #checkedHintsOf(operationClass: number): CheckedHints {
    const known = this.#checkedHints[operationClass];
    if (known !== undefined) return known;
    const model = this.#model;
    const operation = this.representative(operationClass);
    const hints = guarded('a hint', model, operation, () => ({
      readonly: model.readonly?.(operation) ?? false,
      overwrites: model.overwrites?.(operation) ?? false,
    }));
    this.#checkedHints[operationClass] = hints;
    return hints;
  }

  #throwWrongHint(operation: Operation<V>, hint: keyof Hints, problem: string): never {
    throw new ModelError(
      `model ${this.#model.name} has a wrong hint '${hint}' for operation ${operation.id} (${operation.f}): ${problem}`,
    );
  }

  #membersOf(set: number): readonly number[] {
    if (set < 0 || set >= this.setCount) throw new RangeError(`no state ${set}`);
    return this.#sets.get(set) ?? [set];
  }

  /**
   * Returns the model's state. If only a hint has named it so far, it is constructed with the operations that produce
   * it.
   */
  #stateOf(member: number): S {
    const known = this.#states[member] as S | typeof UNSEEN;
    if (known !== UNSEEN) return known;
    this.#resolve(member, new Set());
    const found = this.#states[member] as S | typeof UNSEEN;
    if (found === UNSEEN) throw new Error('a hint names a state that no operation produces');
    return found;
  }

  #resolve(member: number, trying: Set<number>): boolean {
    if (this.#states[member] !== UNSEEN) return true;
    if (trying.has(member)) return false;
    trying.add(member);
    return (this.#producersOf(member) ?? []).some((operationClass) => {
      const required = this.#model.requires?.(this.representative(operationClass));
      const from = required === undefined ? this.initial : this.#internKey(required);
      if (!this.#resolve(from, trying)) return false;
      this.transition(from, operationClass);
      return this.#states[member] !== UNSEEN;
    });
  }

  #producersOf(set: number): readonly number[] | undefined {
    if (this.#producers === undefined) {
      this.#producers = new Map();
      for (let operationClass = 0; operationClass < this.#classes.length; operationClass++) {
        const produced = this.#producedState(operationClass);
        if (produced === ILLEGAL) continue;
        const others = this.#producers.get(produced);
        if (others) others.push(operationClass);
        else this.#producers.set(produced, [operationClass]);
      }
    }
    return this.#producers.get(set);
  }

  /**
   * Like `transition`, for explanations, which run outside the core after the verdict. Caches results, and treats an
   * error of the model as ILLEGAL.
   */
  step(set: number, operationClass: number): number {
    let row = this.#steps.get(set);
    if (row === undefined) {
      row = new Map();
      this.#steps.set(set, row);
    }
    const known = row.get(operationClass);
    if (known !== undefined) return known;
    const next = this.#transitionOrIllegal(set, operationClass);
    row.set(operationClass, next);
    return next;
  }

  #transitionOrIllegal(set: number, operationClass: number): number {
    try {
      return this.transition(set, operationClass);
    } catch (error) {
      if (error instanceof ModelError || error instanceof StatesExhausted) return ILLEGAL;
      throw error;
    }
  }

  describe(set: number): string {
    const members = this.#membersOf(set);
    const texts = members.slice(0, 4).map((member) => this.#describeState(this.#stateOf(member)));
    if (members.length > texts.length) texts.push('...');
    return texts.join(' or ');
  }

  /** The model's reason why the operation is illegal in these states. An error in it must not hide the verdict. */
  describeRefusal(set: number, operation: Operation<V>): string | undefined {
    if (this.#model.describeRefusal === undefined || this.step(set, this.classOf(operation)) !== ILLEGAL)
      return undefined;
    try {
      const reasons = this.#membersOf(set).map((one) => this.#model.describeRefusal?.(this.#stateOf(one), operation));
      return reasons
        .find((reason) => reason?.trim())
        ?.trim()
        .replace(/\.$/, '');
    } catch {
      return undefined;
    }
  }

  #describeState(state: S): string {
    try {
      return this.#model.describeState?.(state) ?? this.#model.key(state);
    } catch {
      return '(a state that the model cannot describe)';
    }
  }

  #intern(state: S): number {
    const key = this.#model.key(state);
    const id = this.#internKey(key);
    const known = this.#states[id] as S | typeof UNSEEN;
    if (known === UNSEEN) this.#states[id] = state;
    else if (this.#guard !== undefined && known !== state) this.#compare(this.#guard, known, state, key);
    return id;
  }

  #compare(guard: ModelGuard<V, S>, known: S, state: S, key: string): void {
    if (!isAlike(known, state)) {
      if (this.twins === undefined) guard.assertKeyHasContents(state, key);
      this.twins = { key, states: [known, state] };
    }
    if ((this.twins === undefined && !isInstance(state)) || !guard.areTwinsDue()) return;
    const at = this.#operations.indexOf(this.lastOperation as Operation<V>);
    guard.assertEquivalent([known, state], key, this.#operations, at);
  }

  /** No step may have produced the state with this key yet. */
  #internKey(key: string): number {
    return this.#stateOfKey.get(key) ?? this.#add(key, this.#stateOfKey);
  }

  #add(key: string, numbers: Map<string, number>): number {
    // Without types, a key may be a number.
    this.#bytes += BYTES_PER_STATE + (typeof key === 'string' ? 2 * key.length : 0);
    if (this.#bytes > this.#bytesLimit) throw new StatesExhausted(`${this.#states.length} states`);
    numbers.set(key, this.#states.length);
    if (this.#guard !== undefined) {
      this.#keys.push(key);
      this.#isStepped.push(false);
    }
    return this.#states.push(UNSEEN) - 1;
  }

  #internSet(states: readonly number[]): number {
    const members = [...new Set(states)].sort((a, b) => a - b);
    if (members.length <= 1) return members[0] ?? ILLEGAL;
    const key = members.join();
    const id = this.#setOfKey.get(key) ?? this.#add(key, this.#setOfKey);
    this.#sets.set(id, members);
    return id;
  }
}
