/**
 * What the failure of one of the harness's own parts means for a run: it ends, and nothing from that time on convicts the
 * system. This file keeps the earlier findings of the cluster, and `judge.ts` the earlier history. After a gap that the
 * system has passed, the same holds only if the run fails.
 */
import type { Verdict } from '../../../checkers/checker.ts';
import { at } from '../../../checkers/violation.ts';
import { StartFailure } from '../../core/errors.ts';
import type { PartFailure } from '../../core/own-parts.ts';
import { msToNs } from '../../core/time.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import type { Watcher } from '../watchers/watcher.ts';

type FailedPart = NonNullable<ClusterReport['failedPart']>;

/** The name of the verdict in real time. In the simulation it is `simulation`. */
export const OWN_PARTS = 'own-parts';

export class PartWatch {
  #first: FailedPart | undefined;
  /** The time is that of the first gap. */
  #gap: FailedPart | undefined;
  #lastGap = '';

  get failed(): FailedPart | undefined {
    return this.#first;
  }

  /** The failure or the gap that may have caused an error, which ends the run. */
  causeOf(error: unknown): FailedPart | undefined {
    this.#first ??= this.#gapBefore(error instanceof Error ? error : undefined);
    return this.#first;
  }

  #gapBefore(error?: Error): FailedPart | undefined {
    if (this.#gap === undefined) return undefined;
    const why = [...new Set([this.#gap.why, this.#lastGap])].join('; later ');
    return { ...this.#gap, why: error ? `${why}; then ${error.message}` : why };
  }

  note({ agoMs = 0, ...failure }: PartFailure, nowNs: number): void {
    const timeNs = Math.max(0, nowNs - msToNs(agoMs));
    if (failure.gap === 'passed') {
      this.#gap ??= { ...failure, timeNs };
      this.#lastGap = failure.why;
    } else if (timeNs < (this.#first?.timeNs ?? Infinity)) this.#first = { ...failure, timeNs };
  }

  /** Leaves out what the failure may have caused. */
  trusted(whole: ClusterReport, watchers: Required<Watcher>): ClusterReport {
    const before = (failedPart: FailedPart): ClusterReport => {
      const isEarlier = ({ timeNs }: { readonly timeNs: number }): boolean => timeNs < failedPart.timeNs;
      const [crashes, violations] = [whole.crashes.filter(isEarlier), whole.violations.filter(isEarlier)];
      const watched = watchers.itemsBefore(failedPart.timeNs);
      return { ...whole, failedPart, watched, crashes, violations, warnings: {} };
    };
    const report = this.#first ? before(this.#first) : whole;
    const gap = this.#gapBefore();
    return gap && gap.timeNs < (this.#first?.timeNs ?? Infinity) ? { ...report, beforeGap: before(gap) } : report;
  }
}

export function verdictOnPart({
  part,
  why,
  timeNs,
  gap,
  afterwards,
}: FailedPart): Verdict & { readonly because: string } {
  const when = timeNs === 0 ? 'during the start' : `at ${at(timeNs)}`;
  const quote = afterwards === undefined ? '' : ` ("${afterwards}")`;
  const because = gap
    ? `The simulation fell short ${when}: ${why.split('\n', 1)}. That can be the cause of what went wrong afterwards${quote}: run it with --env local.`
    : `A part of the harness failed ${when}, ${part}: ${why.split('\n', 1)}. What followed says nothing about the system: run it again, or with another --env.`;
  return {
    valid: 'unknown',
    because,
    evidence: { part, timeNs, reasons: [why], ...(afterwards !== undefined && { afterwards }) },
  };
}

/** Replaces the error of a start during which a part has failed. */
export class PartFailedAtStart extends StartFailure {
  readonly verdict: Verdict;

  constructor(failed: FailedPart) {
    const verdict = verdictOnPart(failed);
    super(verdict.because);
    this.verdict = verdict;
  }
}
