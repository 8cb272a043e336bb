/**
 * Judges a history by the promise that a power failure takes at most the last seconds. No checker knows that promise: the rules
 * of the workload guess what each failure has undone, and the checkers then get the timelines that follow from the guess.
 */
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { AnyChecker, Verdict } from '../checker.ts';
import type { LinearizableOptions } from '../linearizable/index.ts';
import type { LossRules, PowerFailure } from './rules.ts';
import { survivingTimeline, timelineUntil } from './timelines.ts';

/** These cannot decide before the final reads, so only their violations count in a timeline that ends at a failure. */
const NEED_THE_END = ['set', 'total-queue', 'log', 'durability', 'bank'];

/** One history with its power failures. Its events must have their positions as indexes. */
export class LossyHistory {
  readonly #history: readonly Op[];
  readonly #failures: readonly PowerFailure[];
  readonly #rules: LossRules;
  readonly #bounds: LinearizableOptions;
  #operations: readonly Operation[] | undefined;
  /** Set once a checker has not passed the history as it is. */
  #found: Awaited<ReturnType<LossRules['find']>> | undefined;

  constructor(
    history: readonly Op[],
    failures: readonly PowerFailure[],
    rules: LossRules,
    bounds: LinearizableOptions = {},
  ) {
    this.#history = history;
    this.#failures = failures;
    this.#rules = rules;
    this.#bounds = bounds;
  }

  async judge(checker: AnyChecker, signal: AbortSignal): Promise<Verdict> {
    const [history, failures] = [this.#history, this.#failures];
    const [first] = failures;
    if (first === undefined) return checker.check(history, signal);
    const hasLosses = this.#found !== undefined && 'undoneBy' in this.#found;
    const strict = hasLosses ? undefined : await checker.check(history, signal);
    if (strict?.valid === true) return strict;
    const operations = this.#paired;
    if (strict?.valid === false) {
      const before = await checker.check(timelineUntil({ history, operations, undoneBy: new Map() }, first, 0), signal);
      if (before.valid === false) return before;
    }
    this.#found ??= await this.#rules.find(operations, { failures, bounds: this.#bounds, signal });
    const found = this.#found;
    if ('valid' in found) return strict?.valid === 'unknown' ? strict : found;
    const story = { history, operations, ...found };
    const harmful = new Set(found.provenFor?.includes(checker.name) ? [] : found.undoneBy.values());
    let doubt: Verdict | undefined;
    for (const [position, failure] of failures.entries()) {
      if (!harmful.has(position)) continue;
      const verdict = await checker.check(timelineUntil(story, failure, position), signal);
      if (verdict.valid === false) return verdict;
      if (verdict.valid === 'unknown' && !verdict.nothingToJudge && !NEED_THE_END.includes(checker.name))
        doubt ??= verdict;
    }
    const last = await checker.check(survivingTimeline(story), signal);
    return last.valid === true ? (doubt ?? last) : last;
  }

  /** The acknowledged writes whose loss the checkers have been spared so far. */
  get lostWrites(): number {
    return this.#found !== undefined && 'lostWrites' in this.#found ? this.#found.lostWrites : 0;
  }

  /** `oldReads` test the bound: each follows a failure, on a key with a write from before its window. */
  get coverage(): { readonly hasWrites: boolean; readonly oldReads: number } {
    const [writtenNs, overwrittenNs] = [new Map<string, number>(), new Map<string, number>()];
    let oldReads = 0;
    for (const operation of this.#paired) {
      if (operation.outcome !== 'ok') continue;
      const { reads, writes, overwrites } = this.#rules.accessOf(operation);
      const failure = this.#failures.findLast(({ shownUntilNs }) => shownUntilNs < operation.callTime);
      const isOld = (key: string): boolean =>
        failure !== undefined &&
        (writtenNs.get(key) ?? Infinity) < failure.windowNs &&
        (overwrittenNs.get(key) ?? -Infinity) <= failure.latestNs;
      if (reads.some(isOld)) oldReads++;
      for (const key of writes) {
        writtenNs.set(key, Math.min(writtenNs.get(key) ?? Infinity, operation.returnTime));
        if (overwrites) overwrittenNs.set(key, operation.callTime);
      }
    }
    return { hasWrites: writtenNs.size > 0, oldReads };
  }

  get #paired(): readonly Operation[] {
    this.#operations ??= operationsOf(this.#history);
    return this.#operations;
  }
}
