/**
 * Checks operations against a model. Splits them into parts, one for each key, and tries the polynomial algorithms on
 * each part. Searches the parts that are left in rounds with growing budgets, so that one hard part does not use up the
 * time of the others. The first illegal part decides the check. Runs in a browser too, because the caller passes the
 * compiled core.
 */

import { ORDERS_DISAGREE, ordersOf } from '../../histories/codecs/event-order.ts';
import type { Finding } from '../../histories/finding.ts';
import type { Op, Operation, Vocabulary } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { SetOps } from '../../histories/vocabularies.ts';
import { hasHints, isBuiltIn } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import { set } from '../models/sets.ts';
import { outOfRange } from '../out-of-range.ts';
import { algorithmsOf } from './algorithms/index.ts';
import { setTurns } from './algorithms/set-turns.ts';
import { ALL_RULES, type Core, type CoreSearch, type HashSeeds, type SearchName } from './core.ts';
import type { Explanation, Part, Witness } from './explanation.ts';
import { type Evidence, evidenceIn, type LegalPart } from './guards/evidence.ts';
import { ModelGuard } from './guards/index.ts';
import { HistoryParts } from './history-parts.ts';
import { violationOf } from './kinds/index.ts';
import { type Interrupter, Limits } from './limits.ts';
import { modelError } from './model-error.ts';
import { earliestViolation } from './other-keys.ts';
import { PartChecker, type PartCheckerOptions } from './part.ts';
import { partsOf } from './part-keys.ts';
import { Round } from './round.ts';
import { type ProvedElements, proveElements } from './set-elements.ts';
import { survey, UNSURVEYED } from './survey.ts';

export interface CheckOptions {
  readonly core: Core;
  /** Default: `auto`, which tries the polynomial algorithms of the model and then searches. */
  readonly algorithm?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly timeLimitMs?: number | undefined;
  /** Interrupts calls of a model that do not return within the time limit. Without it, the check waits for them. */
  readonly interrupter?: Interrupter | undefined;
  /** Limits the tables of the search, and separately the stored states of the model. */
  readonly memoryLimitBytes?: number | undefined;
  /** The seeds of the two hashes that identify visited configurations. For tests. */
  readonly seeds?: HashSeeds | undefined;
  /** The rules of the just-in-time search to use, as bits. For tests. */
  readonly rules?: number | undefined;
  /**
   * A part that is not decided after this many rounds is unknown. Unlike a time limit, this gives the same verdict on
   * every machine. Default: no limit.
   */
  readonly maxRounds?: number | undefined;
  /** Default: true. If false, an illegal history is not explained in detail, which is faster. */
  readonly explain?: boolean | undefined;
  /** @internal Default: true. If false, a model that is not built in also passes without an answer that it could refuse. */
  readonly needsEvidence?: boolean | undefined;
  /** @internal The names of the fields that the reader of a file has kept out of inputs and outputs. */
  readonly withheld?: readonly string[] | undefined;
  /** Searches hard parts in parallel. Without it, they are searched one after the other in this thread. */
  readonly pool?: WorkerPool | undefined;
  /** Called from time to time with the number of operations in the parts that are decided so far. */
  readonly onProgress?: ((decided: number) => void) | undefined;
}

/**
 * Searches parts in other threads. The result of a part is undefined if its search was cancelled, for example because
 * an earlier part is illegal.
 */
export interface WorkerPool {
  accepts<V extends Vocabulary, S>(model: Pick<Model<V, S>, 'name' | 'begins'>): boolean;
  search<V extends Vocabulary>(
    parts: readonly Part<V>[],
    options: {
      readonly model: string;
      readonly algorithm: string;
      readonly timeLimitMs: number | undefined;
      readonly memoryLimitBytes: number;
      readonly explain: boolean;
    },
    signal: AbortSignal | undefined,
  ): Promise<readonly (LinearizabilityResult | undefined)[]>;
}

export interface CheckReport {
  /** What decided the history: `jit`, `wgl`, `lazy`, or the name of an algorithm. Several names are joined by `+`. */
  readonly algorithm: string;
  readonly operations: number;
  readonly parts: number;
  readonly configurations: number;
  readonly elapsedMs: number;
}

/**
 * A legal order of the operations of one part, as operation ids. Operations of unknown outcome that never took effect
 * are absent.
 */
export interface Linearization {
  readonly key?: string;
  readonly order: readonly number[];
}

/** How far the search of an undecided part came. */
export type PartProgress = {
  readonly key?: string;
  readonly reason: string;
  readonly operations: number;
  /**
   * The length of the longest order that the search found, and the id of the operation that this order cannot be
   * extended with.
   */
  readonly placed?: number;
  readonly blocked?: number;
};

/** What `check` returns: the verdict, the algorithm that decided, and the witness of a violation. */
export type LinearizabilityResult = CheckReport &
  (
    | { readonly valid: true; readonly linearizations: readonly Linearization[] }
    | { readonly valid: false; readonly because: string; readonly finding: Finding; readonly witness: Witness }
    | {
        readonly valid: 'unknown';
        readonly because: string;
        readonly progress: readonly PartProgress[];
        /** Set if the history is legal, but the model could have refused none of its answers. */
        readonly nothingToJudge?: true;
      }
  );

/**
 * The number of configurations per round that the search may visit in each variant of a part. Each round starts the
 * search again, which costs little compared with the larger budget.
 */
const ROUND_BUDGETS = [30, 500, 10_000, 500_000, 20_000_000, Infinity];
/** Parts that are undecided when this round begins are searched in worker threads. */
const FIRST_POOL_ROUND = 3;
const DEFAULT_MEMORY_BYTES = 2 ** 30;
export const DEFAULT_SEEDS: HashSeeds = [
  { seed: 1, fingerprintBits: 64 },
  { seed: 2, fingerprintBits: 64 },
];

export const SEARCHES: readonly SearchName[] = ['jit', 'wgl', 'lazy'];

/** The hints of the built-in models are made for `jit`. For other models, no search is always the best. */
function searchesOf<V extends Vocabulary, S>(model: Model<V, S>, algorithm: string): readonly SearchName[] {
  if (algorithm !== 'auto') return SEARCHES.filter((name) => name === algorithm);
  if (isBuiltIn(model)) return ['jit'];
  return hasHints(model) ? ['jit', 'lazy', 'wgl'] : ['lazy', 'wgl', 'jit'];
}

const USEFUL_HINTS = [
  ['partition', 'objects that are independent'],
  ['readonly', 'operations that never change the state'],
  ['overwrites', 'operations that replace the whole state'],
  ['reach', 'operations that can no longer become legal'],
] as const;

/** A further sentence for a search that has reached a limit. */
function hintAdvice<V extends Vocabulary, S>(model: Model<V, S>): string {
  const missing = USEFUL_HINTS.filter(([hint]) => model[hint] === undefined).map(([hint, use]) => `${hint} for ${use}`);
  if (isBuiltIn(model) || missing.length === 0) return '';
  return `. Hints in model ${model.name} can shorten the search: ${missing.join(', ')}`;
}

/** Judges the events of a program, whose times may go backwards. `paired` are their operations in the given order. */
export async function checkEvents<V extends Vocabulary>(
  history: readonly Op<V>[],
  paired: readonly Operation<V>[],
  check: (operations: readonly Operation<V>[]) => Promise<LinearizabilityResult>,
): Promise<LinearizabilityResult> {
  const [first, second] = ordersOf(history);
  const result = await check(first === history ? paired : operationsOf(first));
  if (second === undefined || result.valid === 'unknown') return result;
  if ((await check(operationsOf(second))).valid === result.valid) return result;
  const { algorithm, operations, parts, configurations, elapsedMs } = result;
  const report = { algorithm, operations, parts, configurations, elapsedMs };
  return { valid: 'unknown', because: ORDERS_DISAGREE, progress: [], ...report };
}

export function checkOperations<V extends Vocabulary, S>(
  given: readonly Operation<V>[] | HistoryParts<V>,
  model: Model<V, S>,
  options: CheckOptions,
): Promise<LinearizabilityResult> {
  return options.core.lend((core) => checkWith(core, given, model, options));
}

async function checkWith<V extends Vocabulary, S>(
  core: CoreSearch,
  given: readonly Operation<V>[] | HistoryParts<V>,
  model: Model<V, S>,
  options: CheckOptions,
): Promise<LinearizabilityResult> {
  // Built-in models always return, so they need no interrupter.
  const { signal, timeLimitMs } = options;
  const interrupter = isBuiltIn(model) ? undefined : options.interrupter;
  const limits = new Limits({ signal, timeLimitMs, interrupter });
  const { onProgress = () => {} } = options;
  const [split, operations] = given instanceof HistoryParts ? [given, []] : [undefined, given];
  const count = split?.operations ?? operations.length;
  const builderOf = (parts: number) => new ResultBuilder({ operations: count, parts, limits, onProgress });
  const { algorithm = 'auto' } = options;
  const isSet = (model as unknown) === set && (algorithm === 'auto' || algorithm === setTurns.name);
  // The model says which vocabulary the operations have, which the compiler cannot see.
  const proved =
    isSet && limits.stopReason() === undefined
      ? proveElements(operations as unknown as readonly Operation<SetOps>[])
      : undefined;
  const { unsupported, hasTies, hasKeys } =
    proved === undefined && split === undefined ? survey(model, operations) : UNSURVEYED;
  if (unsupported) {
    const { id, f } = unsupported;
    const supported = model.fs.join(', ');
    const because = `operation ${id} is a ${f}, which model ${model.name} does not support (it supports ${supported})`;
    return builderOf(0).unknown(because);
  }
  const guard = isBuiltIn(model) ? undefined : new ModelGuard(model, operations, limits, options.withheld);
  const parts =
    split ??
    (proved?.left as readonly Part<V>[] | undefined) ??
    (hasKeys ? partsOf(operations, model, guard) : [{ key: '', operations }]);
  if (parts instanceof Error) return builderOf(0).unknown(parts.message);

  const builder = builderOf(proved?.count ?? parts.length);
  if (proved !== undefined) builder.addProved(proved);
  const searches = searchesOf(model, algorithm);
  const checkerOptions: PartCheckerOptions<V, S> = {
    model,
    core,
    algorithms:
      algorithm === 'auto' ? algorithmsOf(model) : algorithmsOf(model).filter(({ name }) => algorithm === name),
    searches,
    guard,
    rules: options.rules ?? ALL_RULES,
    seeds: options.seeds ?? DEFAULT_SEEDS,
    limits,
    memoryLimitBytes: options.memoryLimitBytes ?? DEFAULT_MEMORY_BYTES,
    hasTies,
    onConfigurations: (explored) => {
      builder.configurations += explored;
    },
  };
  return decideParts(parts, checkerOptions, builder, options);
}

async function decideParts<V extends Vocabulary, S>(
  parts: readonly Part<V>[] | HistoryParts<V>,
  checkerOptions: PartCheckerOptions<V, S>,
  builder: ResultBuilder,
  options: CheckOptions,
): Promise<LinearizabilityResult> {
  const { model, core, limits, guard, searches } = checkerOptions;
  const [search] = searches;
  let undecided: readonly PartChecker<V, S>[] = [];
  const { maxRounds = ROUND_BUDGETS.length, explain = true, needsEvidence = true, signal, pool } = options;
  for (let round = 0; round < maxRounds; round++) {
    const budget = ROUND_BUDGETS[round] ?? Infinity;
    const usesPool = round === FIRST_POOL_ROUND && search !== undefined && undecided.length > 1 && pool?.accepts(model);
    if (usesPool && pool) {
      const { memoryLimitBytes } = checkerOptions;
      const task = { model: model.name, algorithm: search, timeLimitMs: limits.remainingMs, memoryLimitBytes, explain };
      const undecidedParts = undecided.map(({ part }) => part);
      return collectPoolResults(undecided, await pool.search(undecidedParts, task, options.signal), builder);
    }
    const { length } = round === 0 ? parts : undecided;
    const checkerAt = (i: number) => undecided[i] ?? new PartChecker(parts.at(i) as Part<V>, checkerOptions);
    const pass: Round<V, S> = new Round<V, S>({ core, limits, budget, length, checkerAt, results: builder });
    const ending = await pass.run();
    if (ending !== undefined) {
      const { checker, answer } = ending;
      if (answer.answer === 'gave-up') return builder.unknown(answer.reason);
      const why = await checker.explain(answer, explain);
      if (!explain) return builder.illegal(answer.by, violationOf(why, [], model));
      const later = openParts(pass.postponed, round === 0 ? parts : undecided.map(({ part }) => part), pass.next);
      const open = { parts: later, count: builder.openParts - 1, total: parts.length };
      return builder.illegal(answer.by, await earliestViolation({ part: checker.part, why }, open, checkerOptions));
    }
    undecided = pass.postponed;
    if (undecided.length === 0) break;
  }
  for (const checker of undecided) builder.addUndecided(checker, `not decided after ${maxRounds} rounds`);
  const result = builder.build(signal?.aborted ? undefined : () => hintAdvice(model));
  if (result.valid !== true || guard === undefined || !needsEvidence) return result;
  const orders = new Map(result.linearizations.map(({ key, order }) => [key, order]));
  const legal = Array.from(openParts([], parts, 0), ({ key, operations }) => ({
    operations,
    ids: orders.get(key) ?? outOfRange(),
  }));
  return withoutEvidence(guard, legal, builder) ?? result;
}

/** The result that replaces a pass which no answer supports. */
function withoutEvidence<V extends Vocabulary, S>(
  guard: ModelGuard<V, S>,
  parts: readonly LegalPart<V>[],
  builder: ResultBuilder,
): LinearizabilityResult | undefined {
  let evidence: Evidence;
  try {
    evidence = guard.limits.callModel(() => evidenceIn(guard, parts));
  } catch (error) {
    return builder.unknown(modelError('step', guard.model, undefined, error).message);
  }
  // A run without such a read must not make up for this one.
  if (evidence.unchecked.length > 0)
    return builder.unknown(
      `model ${guard.model.name} does not check the answers of ${evidence.unchecked.join(', ')}: it accepts them in every state, so every system would pass. Let step(state, { f, input, output }) return [] for a wrong one, or record null for an answer that means nothing`,
    );
  if (evidence.hasAny) return undefined;
  const because = guard.history.some(({ outcome }) => outcome === 'ok')
    ? `nothing was observed: model ${guard.model.name} could have refused none of the answers, so every system would pass. Record reads that succeed, and let step(state, { f, input, output }) return [] for a wrong one`
    : 'no operation completed: there is nothing to judge';
  return { ...builder.unknown(because), nothingToJudge: true };
}

/** A generator, because the operations of a part may be made only when it is asked for. */
function* openParts<V extends Vocabulary>(
  postponed: readonly { readonly part: Part<V> }[],
  later: readonly Part<V>[] | HistoryParts<V>,
  from: number,
): Generator<Part<V>> {
  for (const { part } of postponed) yield part;
  for (let i = from; i < later.length; i++) yield later.at(i) as Part<V>;
}

/** Adds the results of the parts that worker threads searched. Returns the first illegal one. */
function collectPoolResults<V extends Vocabulary, S>(
  checkers: readonly PartChecker<V, S>[],
  results: readonly (LinearizabilityResult | undefined)[],
  builder: ResultBuilder,
): LinearizabilityResult {
  for (const [i, checker] of checkers.entries()) {
    const result = results[i];
    builder.configurations += result?.configurations ?? 0;
    if (result?.valid === false) return builder.illegal(result.algorithm, result);
    if (result?.valid === true) builder.addLegal(checker.part, result.algorithm, result.linearizations[0]?.order ?? []);
    else builder.addUndecided(checker, result?.progress[0]?.reason ?? result?.because ?? 'the check was aborted');
  }
  return builder.build();
}

interface ResultBuilderOptions {
  readonly operations: number;
  readonly parts: number;
  readonly limits: Limits;
  readonly onProgress: (decided: number) => void;
}

/** Collects the results of the parts and builds the result of the check. */
class ResultBuilder {
  configurations = 0;
  readonly #operations: number;
  readonly #parts: number;
  readonly #limits: Limits;
  readonly #onProgress: (decided: number) => void;
  /** Without duplicates. */
  readonly #algorithms: string[] = [];
  readonly #linearizations: Linearization[] = [];
  readonly #undecided: PartProgress[] = [];
  #proved: ProvedElements | undefined;
  #decided = 0;

  constructor({ operations, parts, limits, onProgress }: ResultBuilderOptions) {
    this.#operations = operations;
    this.#parts = parts;
    this.#limits = limits;
    this.#onProgress = onProgress;
  }

  /** The number of parts that are not known to be legal. */
  get openParts(): number {
    return this.#parts - this.#linearizations.length;
  }

  addLegal<V extends Vocabulary>({ key, operations }: Part<V>, by: string, order: readonly number[]): void {
    this.#addAlgorithm(by);
    this.#linearizations.push(key === undefined ? { order } : { key, order });
    this.#decided += operations.length;
    this.#onProgress(this.#decided);
  }

  addProved(proved: ProvedElements): void {
    if (proved.left.length === proved.count) return;
    this.#proved = proved;
    this.#addAlgorithm(setTurns.name);
    this.#decided = proved.left.reduce((rest, { operations }) => rest - operations.length, this.#operations);
    this.#onProgress(this.#decided);
  }

  addUndecided<V extends Vocabulary, S>({ part, furthest }: PartChecker<V, S>, reason: string): void {
    const { key, operations } = part;
    this.#undecided.push({ ...(key === undefined ? {} : { key }), reason, operations: operations.length, ...furthest });
  }

  illegal(
    by: string,
    { because, finding, witness }: Explanation & { readonly finding: Finding },
  ): LinearizabilityResult {
    this.#addAlgorithm(by);
    return Object.assign({ valid: false as const, because, finding, witness }, this.#report());
  }

  unknown(because: string): Extract<LinearizabilityResult, { valid: 'unknown' }> {
    return { valid: 'unknown', because: sentence(because), progress: this.#undecided, ...this.#report() };
  }

  build(advice = (): string => ''): LinearizabilityResult {
    const [first] = this.#undecided;
    if (first === undefined) return this.#valid();
    const placed = first.placed === undefined ? '' : ` with ${first.placed} of ${first.operations} operations placed`;
    const rest = this.#parts > 1 ? `; ${this.#undecided.length} of ${this.#parts} keys are undecided` : '';
    return this.unknown(`${first.reason}${placed}${rest}${first.placed === undefined ? '' : advice()}`);
  }

  #valid(): LinearizabilityResult {
    const proved = this.#proved;
    const others = this.#linearizations;
    if (proved === undefined) return Object.assign({ valid: true as const, linearizations: others }, this.#report());
    let all: readonly Linearization[] | undefined;
    return {
      valid: true,
      get linearizations() {
        all ??= [...proved.linearizations(), ...others];
        return all;
      },
      ...this.#report(),
    };
  }

  #addAlgorithm(name: string): void {
    if (!this.#algorithms.includes(name)) this.#algorithms.push(name);
  }

  #report(): CheckReport {
    return {
      algorithm: this.#algorithms.sort().join('+') || 'none',
      operations: this.#operations,
      parts: this.#parts,
      configurations: this.configurations,
      elapsedMs: this.#limits.elapsedMs,
    };
  }
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
