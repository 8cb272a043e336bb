/**
 * Decides one part of a history: all operations on one key, or the whole history. First runs the polynomial algorithms
 * once, and then searches in rounds with growing budgets. An order that a search finds is replayed against the model.
 * "Illegal" rests on two hashes with different seeds, because a collision in one of them could hide a legal order.
 */
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Model } from '../models/model.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import { type Algorithm, type Decision, undecided } from './algorithms/algorithm.ts';
import {
  type CoreProgress,
  type CoreSearch,
  type Furthest,
  type HashSeeds,
  RULES,
  type SearchName,
  type Transition,
} from './core.ts';
import { type Explanation, explainRefutation, explainSearch, type Part } from './explanation.ts';
import type { ModelGuard } from './guards/index.ts';
import { divergeLater, isReordered, withTwinsApart } from './guards/twins.ts';
import { classifierOf } from './kinds/index.ts';
import { isOutOfTime, type Limits, ModelCallTimeout, TimeIsUp, type Work } from './limits.ts';
import { ModelError, ModelMistake, modelError, StatesExhausted } from './model-error.ts';
import { IllegalStep, ReplayError, replay } from './replay.ts';
import { CheckerScratch } from './scratch.ts';
import { StateSpace } from './states.ts';
import { inRecordedOrder, respectsTies } from './timeline.ts';
import { type SearchOptions, searchInTurns } from './turns.ts';
import { type Variant, variantsOf } from './variants.ts';

type SearchAnswer =
  /** The positions in the part of the operations in a legal order. */
  | { readonly answer: 'legal'; readonly by: SearchName; readonly order: Int32Array }
  /** Here and below, an operation is its position in the variant, and a state is its number. */
  | { readonly answer: 'illegal'; readonly by: SearchName; readonly progress: CoreProgress }
  /** The budget is used up. The search can be repeated with a larger one. */
  | { readonly answer: 'out-of-budget'; readonly furthest: Furthest | undefined }
  | { readonly answer: 'gave-up'; readonly reason: string; readonly furthest: Furthest | undefined };

function* searchVariant(core: CoreSearch, variant: Variant, options: SearchOptions): Work<SearchAnswer> {
  const rules = options.rules & ~variant.rulesOff;
  const { end, by } = yield* searchInTurns(core, variant.history, { ...options, rules });
  if (by === undefined) return outOfMemory(options, undefined);
  if (end === 'ok') {
    const order = by.core.placed();
    for (let i = 0; i < order.length; i++) order[i] = intAt(variant.positions, intAt(order, i));
    return { answer: 'legal', by: by.search, order };
  }
  if (end === 'refuted') {
    const progress = by.core.progress();
    if (progress === undefined) throw new Error('the search refuted a history although no return blocked it');
    return { answer: 'illegal', by: by.search, progress };
  }
  const furthest = by.core.furthest();
  if (end === 'out-of-budget') return { answer: 'out-of-budget', furthest };
  if (end === 'out-of-memory') return outOfMemory(options, furthest);
  return { answer: 'gave-up', reason: end.reason, furthest };
}

function outOfMemory(options: SearchOptions, furthest: Furthest | undefined): SearchAnswer {
  const mebibytes = Math.ceil(options.memoryLimitBytes / 2 ** 20);
  return { answer: 'gave-up', reason: `the memory limit of ${mebibytes} MiB was reached`, furthest };
}

export interface PartCheckerOptions<V extends Vocabulary, S> {
  readonly model: Model<V, S>;
  readonly core: CoreSearch;
  readonly algorithms: readonly Algorithm<V>[];
  /** The searches that take turns. Empty if the caller requested a polynomial algorithm. */
  readonly searches: readonly SearchName[];
  /** For a model that is not built in. */
  readonly guard?: ModelGuard<V, S> | undefined;
  readonly rules: number;
  readonly seeds: HashSeeds;
  readonly limits: Limits;
  readonly memoryLimitBytes: number;
  /** False if no operations of the whole history are tied; see `Ties` in timeline.ts. */
  readonly hasTies?: boolean;
  readonly onConfigurations: (explored: number) => void;
}

/**
 * Why a part is illegal: the operations that an algorithm names, or the point at which the search of a variant failed.
 */
type Refutation =
  | Pick<Extract<Decision, { decision: 'illegal' }>, 'because' | 'operations' | 'isPartial' | 'isExplained'>
  | { readonly variant: Variant; readonly progress: CoreProgress };

export type PartAnswer =
  /** The ids of the operations in a legal order. */
  | { readonly answer: 'legal'; readonly by: string; readonly ids: readonly number[] }
  | { readonly answer: 'illegal'; readonly by: string; readonly refutation: Refutation }
  | { readonly answer: 'out-of-budget' }
  | { readonly answer: 'gave-up'; readonly reason: string; readonly isMistake?: boolean };

type Illegal = Extract<PartAnswer, { answer: 'illegal' }>;
type GaveUp = Extract<PartAnswer, { answer: 'gave-up' }>;

/** Up to this number of operations, an algorithm that can only prove "legal" runs first, because it needs no tables. */
const SHORT_PART = 2_000;
/** Fallback for very slow machines. Normally the step budget ends the search for an explanation. */
const EXPLANATION_TIME_LIMIT_MS = 20_000;
const EXPLANATION_BUDGET = 200_000;
/**
 * Parts with more concurrent operations than this are hard to search, and so are parts with repeated values. Their
 * explanations get a smaller budget.
 */
const MAX_EASY_CONCURRENCY = 64;
const HARD_EXPLANATION_BUDGET = 2_000;
const HARD_EXPLANATION_STEPS = 15_000;
const MAX_EXPLAINED_OPERATIONS = 20_000;
/** A round that begins again repeats the steps of a user's model, so its first budget is enough for an easy part. */
const LEAST_BUDGET_PER_OPERATION = 30;
/**
 * The steps of the search with twins apart. One order is cheaper than a refutation, so it gets a share of those steps, and
 * some for each operation up to the failure. It gets `further` ones only if it has passed the failure, or if twins diverge.
 */
const TWINS_STEPS = { ifReordered: 500, otherwise: 10_000, share: 0.05, perOperation: 8, further: 400_000 };

export class PartChecker<V extends Vocabulary, S> {
  readonly part: Part<V>;
  /** How far the search came. `blocked` is the id of the operation. */
  furthest: Furthest | undefined;
  readonly #options: PartCheckerOptions<V, S>;
  readonly #scratch: CheckerScratch;
  #algorithms: readonly Algorithm<V>[];
  /** Why the last algorithm could not decide the part. */
  #undecidedReason: string | undefined;
  #space: StateSpace<V, S> | undefined;
  #variants: readonly Variant[] = [];
  #lastBudget = 0;
  #configurations = 0;

  constructor(part: Part<V>, options: PartCheckerOptions<V, S>) {
    this.part = part;
    this.#options = options;
    this.#scratch = new CheckerScratch(part.operations, options.core.arrays, {
      hasTies: options.hasTies,
      shouldStop: () => options.limits.stopReason() !== undefined,
    });
    this.#algorithms = options.algorithms;
  }

  /** Runs the algorithms that have not run yet. Returns undefined if the search has to decide. */
  decideByAlgorithm(): PartAnswer | undefined {
    try {
      const isShort = this.part.operations.length <= SHORT_PART;
      const first = this.#runAlgorithms(({ onlyProvesLegal = false }) => onlyProvesLegal === isShort);
      return first ?? this.#runAlgorithms(() => true) ?? this.#answerWithoutSearch;
    } catch (error) {
      return this.gaveUp(error);
    }
  }

  /** A search on its own, for a model without a guard. */
  search(budget: number): Promise<PartAnswer> {
    return this.#options.limits.run(this.searching(budget, false));
  }

  /** Searches each undecided variant with a budget of configurations. The last part of a check has no budget. */
  *searching(budget: number, isLastPart: boolean): Work<PartAnswer> {
    const least = this.#options.searches.length > 1 ? LEAST_BUDGET_PER_OPERATION * this.part.operations.length : 0;
    if (budget <= least && this.#lastBudget === least) return { answer: 'out-of-budget' };
    this.#lastBudget = Math.max(budget, least);
    try {
      return yield* this.#searchVariants(this.#lastBudget, isLastPart);
    } catch (error) {
      return this.gaveUp(error);
    }
  }

  /** If the model throws an error or does not return, the part is undecided. */
  gaveUp(error: unknown): GaveUp {
    if (error instanceof TimeIsUp) return { answer: 'gave-up', reason: error.message };
    if (error instanceof ModelError)
      return { answer: 'gave-up', reason: error.message, isMistake: error instanceof ModelMistake };
    if (error instanceof ModelCallTimeout) return { answer: 'gave-up', reason: this.#timeoutMessage() };
    if (error instanceof StatesExhausted) return { answer: 'gave-up', reason: 'the memory limit was reached' };
    throw error;
  }

  /** Runs the selected algorithms and removes them from the list. */
  #runAlgorithms(isSelected: (algorithm: Algorithm<V>) => boolean): PartAnswer | undefined {
    const { operations } = this.part;
    const later: Algorithm<V>[] = [];
    for (const algorithm of this.#algorithms) {
      if (!isSelected(algorithm)) {
        later.push(algorithm);
        continue;
      }
      const { name: by } = algorithm;
      const decision = this.#decideWithTies(algorithm);
      if (decision.decision === 'legal') {
        return { answer: 'legal', by, ids: replay(operations, decision.order, this.#options.model, this.#scratch) };
      }
      if (decision.decision === 'illegal') return { answer: 'illegal', by, refutation: decision };
      if (decision.isFinal) return { answer: 'gave-up', reason: decision.because };
      this.#undecidedReason = `${by}: ${decision.because}`;
    }
    this.#algorithms = later;
    return undefined;
  }

  /**
   * The algorithms only know real time, not the order in which a process works within one instant. Their "illegal" is
   * always right. If a legal order that they find puts tied operations in the wrong order, the algorithm runs again
   * with the events in their recorded order, in which no two events have the same time.
   */
  #decideWithTies(algorithm: Algorithm<V>): Decision {
    const { operations } = this.part;
    const decision = algorithm.decide(operations, this.#scratch);
    const { ties } = this.#scratch;
    if (ties === undefined || decision.decision !== 'legal' || respectsTies(decision.order, ties)) return decision;
    const ordered = inRecordedOrder(operations);
    const again = ordered && algorithm.decide(ordered, new CheckerScratch(ordered));
    return again?.decision === 'legal' ? again : undecided('Operations with equal times may have another order.');
  }

  /** The answer if no search may follow. */
  get #answerWithoutSearch(): PartAnswer | undefined {
    const { model, searches } = this.#options;
    if (searches.length > 0) return undefined;
    const reason = this.#undecidedReason ?? `the requested algorithm does not support model ${model.name}`;
    return { answer: 'gave-up', reason };
  }

  *#searchVariants(budget: number, isLastPart: boolean): Work<PartAnswer> {
    const { core, searches } = this.#options;
    const space = this.#stateSpace();
    let reason = '';
    const undecidedVariants: Variant[] = [];
    const options = this.#searchOptions(searches, isLastPart && this.#variants.length === 1 ? Infinity : budget, space);
    for (const variant of this.#variants) {
      const answer = yield* searchVariant(core, variant, options);
      if (answer.answer === 'legal') return { answer: 'legal', by: answer.by, ids: this.#replay(answer.order, space) };
      if (answer.answer === 'illegal') {
        if (!variant.isExact) continue;
        return { answer: 'illegal', by: answer.by, refutation: { variant, progress: answer.progress } };
      }
      this.#noteFurthest(variant, answer.furthest);
      if (answer.answer === 'out-of-budget') undecidedVariants.push(variant);
      else ({ reason } = answer);
    }
    this.#variants = undecidedVariants;
    return undecidedVariants.length > 0 ? { answer: 'out-of-budget' } : { answer: 'gave-up', reason };
  }

  /** With a user's model, a step that was legal only in the search is no defect of the search. */
  #replay(order: Int32Array, space: StateSpace<V, S>): readonly number[] {
    const { model, guard } = this.#options;
    // `init` may give the same object to the search, the replay and the next part.
    if (guard !== undefined) space.assertUnchanged(space.initial + 1);
    try {
      return replay(this.part.operations, order, guard?.replayed ?? model, this.#scratch);
    } catch (error) {
      if (guard === undefined) throw error;
      if (!(error instanceof ReplayError)) throw modelError('step', model, undefined, error);
      if (!(error instanceof IllegalStep)) throw error;
      space.assertUnchanged();
      throw guard.unrepeatable;
    }
  }

  /** No replay proves a refutation, which rests on the stored states and their keys. It stands if the time ends first. */
  async confirmed(answer: Illegal): Promise<Illegal | GaveUp> {
    const { guard, limits } = this.#options;
    try {
      if (guard !== undefined) await limits.run(this.#confirm(answer, guard));
      return answer;
    } catch (error) {
      return isOutOfTime(error) ? answer : this.gaveUp(error);
    }
  }

  /** Throws ModelMistake. */
  *#confirm({ by, refutation }: Illegal, guard: ModelGuard<V, S>): Work<void> {
    if ('because' in refutation) return;
    const { variant, progress } = refutation;
    const { operations } = this.part;
    const at = (i: number): Operation<V> => operations[intAt(variant.positions, i)] ?? outOfRange();
    const [space, blocked] = [this.#stateSpace(), at(progress.blocked)];
    // A legal operation can block, too: if it waits for a tied one, or if a hint shows that it leads nowhere.
    const looksAhead = by === 'jit' && (guard.model.produces ?? guard.model.reach) !== undefined;
    space.assertUnchanged();
    guard.assertSameAnswers(operations, blocked);
    if (space.twins !== undefined) {
      const { ifReordered, otherwise, share, perOperation, further } = TWINS_STEPS;
      const least = isReordered(space.twins.states[0], space.twins.states[1]) ? ifReordered : otherwise;
      const steps = least + Math.min(guard.searched, share * guard.searched + perOperation * progress.prefix.length);
      let reached = yield* this.#searchTwinsApart(guard, steps);
      const isSuspect =
        (reached > blocked.return && !looksAhead) ||
        divergeLater(guard, space.twins.states, [...progress.prefix.map(at), blocked]);
      if (reached !== Infinity && isSuspect) reached = yield* this.#searchTwinsApart(guard, steps + further);
      if (reached === Infinity) throw guard.joins(space.twins.key, 'there is a legal order if they are kept apart');
    }
    guard.assertStuck(operations[0], progress.prefix.map(at), looksAhead || this.#scratch.ties ? undefined : blocked);
  }

  /** Returns the furthest return that an unfinished search has reached, or Infinity for a legal order. */
  *#searchTwinsApart(guard: ModelGuard<V, S>, steps: number): Work<number> {
    const model = withTwinsApart(guard, steps);
    const apart = new PartChecker(this.part, { ...this.#options, model, guard: undefined });
    // The core remembers steps, so a model with few states needs far more configurations than steps.
    const options = apart.#searchOptions(['lazy'], steps + this.#configurations, apart.#stateSpace());
    const exact = apart.#variants.at(-1) ?? outOfRange();
    const answer = yield* searchVariant(this.#options.core, exact, options);
    if (answer.answer === 'legal') return Infinity;
    if (answer.answer === 'illegal' || answer.furthest === undefined) return -Infinity;
    return (this.part.operations[intAt(exact.positions, answer.furthest.blocked)] ?? outOfRange()).return;
  }

  #stateSpace(): StateSpace<V, S> {
    if (this.#space === undefined) {
      const { model, memoryLimitBytes, guard } = this.#options;
      this.#space = new StateSpace(model, memoryLimitBytes, this.part.operations, guard);
      this.#variants = variantsOf(this.part.operations, this.#space, this.#scratch);
    }
    return this.#space;
  }

  #timeoutMessage(): string {
    const { id, f } = this.#space?.lastOperation ?? {};
    const where = id === undefined ? '' : ` from operation ${id} (${f})`;
    return `model ${this.#options.model.name} did not return${where} within the time limit`;
  }

  #searchOptions(searches: readonly SearchName[], budget: number, space: StateSpace<V, S>): SearchOptions {
    const { rules, limits, memoryLimitBytes, seeds } = this.#options;
    const onConfigurations = (explored: number): void => {
      this.#configurations += explored;
      this.#options.onConfigurations(explored);
    };
    const { initial } = space;
    const transition: Transition = (state, operationClass) => space.transition(state, operationClass);
    return { searches, rules, initial, transition, limits, memoryLimitBytes, budget, seeds, onConfigurations };
  }

  #noteFurthest({ positions }: Variant, furthest: Furthest | undefined): void {
    const blocked = furthest && this.part.operations[intAt(positions, furthest.blocked)];
    if (furthest === undefined || blocked === undefined) return;
    const { placed } = furthest;
    if (placed >= (this.furthest?.placed ?? 0)) this.furthest = { placed, blocked: blocked.id };
  }

  /** Explains why the part is illegal: a sentence, and the few operations that prove it. */
  async explain(answer: Illegal, fully = true): Promise<Explanation> {
    if (!fully) return this.#explainBriefly(answer.refutation);
    try {
      return await this.#explainFully(answer);
    } catch (error) {
      if (!isOutOfTime(error)) throw error;
      const brief = this.#explainBriefly(answer.refutation);
      const because = `${brief.because} The time limit ended the explanation.`;
      return { because, witness: { ...brief.witness, minimal: false } };
    }
  }

  async #explainFully({ by, refutation }: Illegal): Promise<Explanation> {
    const { model } = this.#options;
    const isHardPart =
      maxConcurrency(this.part.operations, this.#scratch) > MAX_EASY_CONCURRENCY ||
      ('because' in refutation && refutation.isPartial);
    const explanationSteps = isHardPart ? HARD_EXPLANATION_STEPS : this.#options.limits.explanationSteps;
    const limits = this.#options.limits.forExplanation(EXPLANATION_TIME_LIMIT_MS, explanationSteps);
    if ('because' in refutation) {
      const searched = refutation.isExplained ? undefined : await this.#explainPrefix(refutation.operations, limits);
      return explainRefutation(this.part, refutation, model, searched);
    }
    const { variant } = refutation;
    const again = by === 'jit' ? await this.#searchWithoutLookahead(variant, limits) : undefined;
    const progress = again ?? refutation.progress;
    const operations = Array.from(variant.positions, (i) => this.part.operations[i]).filter((one) => one !== undefined);
    const options = { limits, hasClassifier: classifierOf(model) !== undefined };
    return explainSearch({ key: this.part.key, operations }, progress, model, this.#stateSpace(), options);
  }

  #explainBriefly(refutation: Refutation): Explanation {
    if ('because' in refutation) return explainRefutation(this.part, refutation, this.#options.model, undefined);
    const { variant, progress } = refutation;
    const blocked = intAt(variant.positions, progress.blocked);
    const reason = { because: 'No legal order contains this operation.', operations: [blocked] };
    return explainRefutation(this.part, reason, this.#options.model, undefined);
  }

  /**
   * Repeats the search without the rules that look ahead, because they blame the wrong operation. They reject the write
   * that makes a later read stale, but a reader wants to see the stale read.
   */
  async #searchWithoutLookahead(variant: Variant, limits: Limits): Promise<CoreProgress | undefined> {
    const options = this.#searchOptions(['jit'], explanationBudget(limits), this.#stateSpace());
    const rules = this.#options.rules & ~(RULES.liveness | RULES.reach);
    const answer = await limits.run(searchVariant(this.#options.core, variant, { ...options, rules, limits }));
    return answer.answer === 'illegal' ? answer.progress : undefined;
  }

  /**
   * Searches the part up to the return of the last of these operations. Returns undefined if that is not possible
   * within a small budget.
   */
  async #explainPrefix(positions: readonly number[], limits: Limits): Promise<Explanation | undefined> {
    const { operations, key } = this.part;
    const last = Math.max(...positions.map((i) => operations[i]?.return ?? Infinity).filter(Number.isFinite));
    const before = operations.filter(({ call }) => call <= last);
    if (before.length > MAX_EXPLAINED_OPERATIONS) return undefined;
    const options = { ...this.#options, algorithms: [], searches: ['jit'], limits } as const;
    const smaller = new PartChecker({ key, operations: before }, options);
    const answer = await smaller.search(explanationBudget(limits));
    return answer.answer === 'illegal' ? smaller.explain(answer) : undefined;
  }
}

const explanationBudget = ({ explanationSteps }: Limits): number =>
  explanationSteps === undefined ? EXPLANATION_BUDGET : HARD_EXPLANATION_BUDGET;

/** Returns the largest number of completed operations that ran at the same time. */
function maxConcurrency<V extends Vocabulary>(
  operations: readonly Operation<V>[],
  { timeline }: CheckerScratch,
): number {
  let running = 0;
  let max = 0;
  for (const event of timeline.events) {
    if (operations[event >> 1]?.outcome !== 'ok') continue;
    running += event & 1 ? -1 : 1;
    max = Math.max(max, running);
  }
  return max;
}
