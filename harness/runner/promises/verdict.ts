/**
 * Collects the broken promises of a cluster. One that the target has made is a violation. One of which it says nothing is a
 * warning, because many correct systems have no failover, or a term for each shard.
 */

import type { Verdict } from '../../../checkers/checker.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { type Violation, withAdvice } from '../../../checkers/violation.ts';
import { faultsIn } from '../../../histories/faults.ts';
import { isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { outageOf } from '../../../nemesis/aiming/outage.ts';
import { classOf, POWER, RESTART } from '../../../nemesis/decisions/fault-class.ts';
import type { Promises } from '../../../targets/target.ts';
import { excerptOf } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import { nodeNames } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import type { Verdicts } from '../result.ts';
import { NOT_TRIED } from '../verdict/checklist.ts';
import { gapsOf } from '../verdict/disk-loss.ts';
import { showsLoss } from '../verdict/lost-write.ts';
import { lostSecondsIn } from './loss-bound.ts';

/** The name of each promise's checker. */
export const PROMISE_CHECKERS = {
  risingTerms: 'terms',
  oneLeaderPerTerm: 'term-leaders',
  majorityServes: 'majority',
} as const;
type Checked = keyof typeof PROMISE_CHECKERS;

const NO_OCCASION: { readonly [promise in Checked]: string } = {
  risingTerms: 'no node reported a term for long enough',
  oneLeaderPerTerm: 'no leader reported a term for long enough',
  majorityServes: 'no fault left a connected majority alone for long enough',
};

/** Sentences, by the kind of their finding. */
export type Warnings = { readonly [kind: string]: string };

export class PromiseFindings {
  readonly #promises: Promises;
  readonly #checked = new Set<Checked>();
  readonly #violations = new Map<Checked, Violation>();
  readonly #unknown = new Map<Checked, Verdict & { readonly valid: 'unknown' }>();
  readonly #passedOver = new Map<Checked, string>();
  readonly #warnings = new Map<string, string>();
  /** When each violation was complete, by its checker. The time of a finding is that of its beginning. */
  readonly #foundNs = new Map<string, number>();
  readonly #nowNs: () => number;
  #oddTerm: string | undefined;
  readonly #reproduced: string | undefined;

  /** `reproduced` is the checker whose failure the run repeats, if it follows a reproduction. */
  constructor(promises: Promises = {}, reproduced?: string, nowNs = () => 0) {
    this.#nowNs = nowNs;
    this.#reproduced = reproduced;
    this.#promises = promises;
  }

  isWatched(promise: Checked): boolean {
    return this.#promises[promise] !== false;
  }

  /** The run had an occasion to see this promise broken. */
  checked(promise: Checked): void {
    this.#checked.add(promise);
  }

  /** With a `doubt`, which is a sentence, it is a warning in any case. */
  broken(promise: Checked, violation: Violation, doubt?: string): void {
    if (!this.isWatched(promise) || this.#violations.has(promise)) return;
    const { because, finding } = violation;
    if (doubt === undefined) this.#foundNs.set(PROMISE_CHECKERS[promise], this.#nowNs());
    if (doubt === undefined) this.#violations.set(promise, violation);
    else if (this.#warnings.has(finding.kind)) return;
    const advice = `If that is a bug, add promises: { ${promise}: true } to the target. If not, set it to false.`;
    if (doubt === undefined && this.#promises[promise]) this.#warnings.delete(finding.kind);
    else this.#warnings.set(finding.kind, `${because} ${doubt ?? advice}`);
  }

  /** As a doubt, but a promise that was made cannot be called kept. */
  undecided(
    promise: Checked,
    violation: Violation,
    { doubt, nothingToJudge }: { readonly doubt: string; readonly nothingToJudge: boolean },
  ): void {
    if (!this.#promises[promise]) this.broken(promise, violation, doubt);
    else if (this.#unknown.get(promise)?.nothingToJudge !== false)
      this.#unknown.set(promise, { valid: 'unknown', because: `${violation.because} ${doubt}`, nothingToJudge });
  }

  /** The run met an occasion that it could not judge. The promise is then not tried, whatever other occasions have shown. */
  passOver(promise: Checked, because: string): void {
    this.#passedOver.set(promise, because);
  }

  isBroken(promise: Checked): boolean {
    return this.#violations.has(promise);
  }

  /** A status has a term that is no number, so the other terms do not show that the promises were kept. */
  unreadable(term: unknown): void {
    this.#oddTerm ??= `a node reported ${excerptOf(term)} as its term: let the status return a number`;
  }

  /**
   * Call this at the end of the run, with what has kept it from checking each promise. A reproduction only has to check the
   * promise that it broke.
   */
  conclude(obstacles: { readonly [promise in Checked]?: string | undefined }): void {
    for (const promise of this.#made) {
      const isAsked = this.#reproduced === undefined || this.#reproduced === PROMISE_CHECKERS[promise];
      const lack = this.#isJudged(promise) ? undefined : obstacles[promise];
      const obstacle = lack ?? (promise === 'majorityServes' ? undefined : this.#oddTerm);
      if (obstacle === undefined || !isAsked) continue;
      const because = `The promise ${promise} could not be checked, because ${obstacle}.`;
      this.#unknown.set(promise, { valid: 'unknown', because, nothingToJudge: lack !== undefined });
    }
  }

  get verdicts(): Verdicts {
    const judged = this.#made.filter((promise) => this.#isJudged(promise));
    return Object.fromEntries(
      judged.map((promise) => [
        PROMISE_CHECKERS[promise],
        this.#violations.get(promise) ?? this.#unknown.get(promise) ?? { valid: true },
      ]),
    );
  }

  /** One item for each promise that the target has made. With `beforeNs`, only violations that were complete by then are judged. */
  items(beforeNs?: number): readonly NamedVerdict[] {
    const { verdicts } = this;
    return this.#made.flatMap((name): readonly NamedVerdict[] => {
      const item = { kind: 'promise', name, key: PROMISE_CHECKERS[name] } as const;
      const verdict = verdicts[item.key];
      if (verdict === undefined)
        return [
          { ...item, verdict: nothingToJudge(`It had no occasion, because ${this.#whyUntried(name)}.`), ...NOT_TRIED },
        ];
      const counts = beforeNs === undefined || (this.#foundNs.get(item.key) ?? Infinity) < beforeNs;
      return counts ? [{ ...item, verdict }] : [];
    });
  }

  get warnings(): Warnings {
    return Object.fromEntries(this.#warnings);
  }

  get untried(): NonNullable<ClusterReport['untriedPromises']> {
    return this.#made
      .filter((promise) => !this.#isJudged(promise))
      .map((promise) => ({ promise, because: this.#whyUntried(promise) }));
  }

  #whyUntried(promise: Checked): string {
    return this.#passedOver.get(promise) ?? NO_OCCASION[promise];
  }

  get #made(): readonly Checked[] {
    return (Object.keys(PROMISE_CHECKERS) as Checked[]).filter((promise) => this.#promises[promise]);
  }

  #isJudged(promise: Checked): boolean {
    return (
      (this.#checked.has(promise) && !this.#passedOver.has(promise)) ||
      this.#violations.has(promise) ||
      this.#unknown.has(promise)
    );
  }
}

/** A store in memory fails by design if all its nodes die between the operations of a violation. The verdict stays. */
export function withHintAtPromises(
  { plan, target }: Test,
  { name, verdict }: Pick<NamedVerdict, 'name' | 'verdict'>,
  history: readonly Op[],
): Verdict {
  if (!kindOfRun(plan).hasRealPrograms || target.file === undefined || target.services !== undefined) return verdict;
  if (verdict.valid !== false || !isFinding(verdict.finding)) return verdict;
  const [nodes, times] = [nodeNames(plan), verdict.finding.operations.map(({ fromNs }) => fromNs)];
  // A value has survived the outages before it was last written or read, so these explain nothing.
  const seenNs = gapsOf(verdict.finding, history)[0]?.fromNs ?? Math.min(...times);
  const suspects = faultsIn(history)
    .filter(({ decidedNs, fromNs }) => fromNs >= seenNs && decidedNs < Math.max(...times))
    .map(({ event: { f, decision = null, outcome } }) => ({ f, value: decision, outcome }))
    .filter((op) => outageOf(op, nodes).out.length === nodes.length && [RESTART, POWER].includes(classOf(op)));
  if (suspects.length === 0) return verdict;
  const hasLoss = suspects.some(({ outcome }) => Number(outcome?.detail.writesLost) > 0);
  const [field, what] =
    !hasLoss && suspects.map(classOf).includes(RESTART)
      ? (['survivesRestart', 'were killed'] as const)
      : (['survivesPowerFailure', 'lost power'] as const);
  const seconds = lostSecondsIn({ plan, target });
  if (seconds !== undefined)
    return withAdvice(verdict, `The target promises to lose only the last ${seconds} s, and only at a power failure.`);
  if (target.promises?.[field] !== undefined) return verdict;
  // A queue that repeats a value has lost none, and without the promise a campaign would no longer test these faults.
  const isRepeat = name === 'total-queue' && verdict.finding.kind === 'duplicate-element';
  if (!isRepeat && !showsLoss(verdict.finding, history, nodes)) return verdict;
  const advice = isRepeat
    ? 'if the queue may deliver a value again, give its workload the option redelivers: true'
    : `if the system may lose data then, add promises: { ${field}: false } to the target`;
  const hint = `All nodes ${what} in between: ${advice}.`;
  return withAdvice(verdict, hint);
}
