/**
 * What the failure of one of the harness's own parts means for a run: it ends, and nothing from that time on convicts the
 * system. This file keeps the earlier findings of the cluster, and `judge.ts` the earlier history. After a gap that the
 * system has passed, the same holds only if the run fails. verdict/excuses.ts judges the calls that were refused during the start.
 */
import type { Verdict } from '../../../checkers/checker.ts';
import { at } from '../../../checkers/violation.ts';
import { StartFailure } from '../../core/errors.ts';
import type { FailedPart, PartFailure } from '../../core/own-parts.ts';
import { msToNs } from '../../core/time.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import type { Watcher } from '../watchers/watcher.ts';

/** The name of the verdict in real time. In the simulation it is `simulation`. */
export const OWN_PARTS = 'own-parts';

/** The name of the verdict if the part is a client program. */
export const CLIENT_PROGRAM = 'client-program';

export class PartWatch {
  #first: FailedPart | undefined;
  /** The gaps that excuse each later failure. */
  readonly #gaps: FailedPart[] = [];
  readonly #refusedAtStart: FailedPart[] = [];
  readonly #declared: FailedPart[] = [];
  #isReady = false;

  clusterStarted(): void {
    this.#isReady = true;
  }

  get failed(): FailedPart | undefined {
    return this.#first;
  }

  /** The failure or the gap that may have caused an error, which ends the run. */
  causeOf(error: unknown): FailedPart | undefined {
    const gap = together([...this.#refusedAtStart, ...this.#gaps]);
    this.#first ??= gap && error instanceof Error ? { ...gap, why: `${gap.why}; then ${error.message}` } : gap;
    return this.#first;
  }

  note({ agoMs = 0, ...failure }: PartFailure, nowNs: number): void {
    const timeNs = Math.max(0, nowNs - msToNs(agoMs));
    if (failure.gap === 'passed') this.#listFor(failure).push({ ...failure, timeNs });
    else if (timeNs < (this.#first?.timeNs ?? Infinity)) this.#first = { ...failure, timeNs };
  }

  #listFor({ refusal }: PartFailure): FailedPart[] {
    if (refusal?.isDeclared) return this.#declared;
    return refusal && !this.#isReady ? this.#refusedAtStart : this.#gaps;
  }

  #withOffer(gaps: readonly FailedPart[]): FailedPart | undefined {
    const gap = together(gaps);
    if (gap?.refusal === undefined) return gap;
    return { ...gap, worksWithout: callsOf([...this.#declared, ...this.#refusedAtStart, ...this.#gaps]) };
  }

  /** Leaves out what the failure may have caused. */
  trusted(given: ClusterReport, watchers: Required<Watcher>): ClusterReport {
    const refusedCalls = callsOf([...this.#refusedAtStart, ...this.#declared]);
    const refusedAtStart = this.#withOffer(this.#refusedAtStart);
    const whole = refusedCalls.length === 0 ? given : { ...given, refusedCalls, refusedAtStart };
    const before = (failedPart: FailedPart): ClusterReport => {
      const isEarlier = ({ timeNs }: { readonly timeNs: number }): boolean => timeNs < failedPart.timeNs;
      const [crashes, violations] = [whole.crashes.filter(isEarlier), whole.violations.filter(isEarlier)];
      const watched = watchers.itemsBefore(failedPart.timeNs);
      return { ...whole, failedPart, watched, crashes, violations, warnings: {} };
    };
    const report = this.#first ? before(this.#first) : whole;
    const gap = this.#withOffer(this.#gaps);
    return gap && gap.timeNs < (this.#first?.timeNs ?? Infinity) ? { ...report, beforeGap: before(gap) } : report;
  }
}

/** Has the time of the first gap, and names the last one, too. */
function together([first, ...later]: readonly FailedPart[]): FailedPart | undefined {
  return first && { ...first, why: [first, ...later.slice(-1)].map(({ why }) => why).join('; later ') };
}

const callsOf = (gaps: readonly FailedPart[]): readonly string[] => [
  ...new Set(gaps.flatMap(({ refusal }) => refusal?.call ?? [])),
];

export function verdictOnPart({
  part,
  why,
  timeNs,
  isClient,
  gap,
  remedy,
  afterwards,
  worksWithout,
}: FailedPart): Verdict & { readonly because: string } {
  const when = timeNs === 0 ? 'during the start' : `at ${at(timeNs)}`;
  const quote = afterwards === undefined ? '' : ` ("${afterwards}")`;
  const offer = worksWithout
    ? ` If the program does without it, put worksWithout: [${worksWithout.join(', ')}] into the target. Otherwise that`
    : ' That';
  const shortfall = remedy === undefined ? 'The simulation fell short' : 'The harness fell short';
  const ofClient = `The client program ${part} failed ${when}: ${why.split('\n', 1)}. What followed says nothing about the cluster: read its log ${part}.log, and correct it.`;
  const ofHarness = gap
    ? `${shortfall} ${when}: ${why.split('\n', 1)}.${offer} can be the cause of what went wrong afterwards${quote}: ${remedy ?? 'run it with --env local'}.`
    : `A part of the harness failed ${when}, ${part}: ${why.split('\n', 1)}. What followed says nothing about the system: run it again, or with another --env.`;
  return {
    valid: 'unknown',
    because: isClient ? ofClient : ofHarness,
    evidence: {
      part,
      timeNs,
      reasons: [why],
      ...(afterwards !== undefined && { afterwards }),
      ...(worksWithout && { worksWithout }),
    },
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
