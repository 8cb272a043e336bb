/** Decides which trial is to blame for a violation. Summaries, repetitions and acceptances all use this one. */
import { type Fault, faultsIn, isHealing } from '../../../histories/faults.ts';
import { isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { haveReadBack, type RecordedTrial, trialAt, trialsIn } from '../../../histories/trials.ts';
import { PROBE_FAULT } from '../../../nemesis/scenarios/probe.ts';
import { failuresByTime, findingOf, provenAtNs } from '../bug/failure.ts';
import type { Verdicts } from '../result.ts';

/**
 * The last of these is blamed. The trials before the first proof have passed their checks, and a failed check ends the load. If trials cannot read a
 * workload back, the suspects of a loss are the faults that its first and its last write have met.
 */
export function suspectedTrials(history: readonly Op[], verdicts: Verdicts): readonly RecordedTrial[] {
  const [trials, [failure]] = [trialsIn(history), failuresByTime(verdicts)];
  if (trials.length === 0 || failure === undefined) return [];
  const finding = findingOf(verdicts, failure);
  const provenNs = provenAtNs(finding);
  const isAtEnd = provenNs >= (history.find((op) => isHealing(op))?.time ?? Infinity);
  const isUnplaced = isAtEnd && !haveReadBack(trials) && isFinding(finding) && finding.affected?.how === 'lost';
  const lost = (isUnplaced && finding.affected?.ids) || [];
  const faults = faultsIn(history).filter((fault) => !isProbe(fault));
  const metNs = [...lost.slice(0, 1), ...lost.slice(-1)].flatMap(
    (id) => faults.find(({ endingNs }) => endingNs > (history[id]?.time ?? Infinity))?.decidedNs ?? [],
  );
  return (metNs.length > 0 ? metNs : [provenNs]).flatMap((timeNs) => trialAt(trials, timeNs) ?? []);
}

const isProbe = ({ event }: Fault): boolean => event.nemesis === PROBE_FAULT;

/** With those of other nemeses at its time. The probe only shows what the others have done. */
export const faultsOfTrial = <T extends Fault>({ faultNs, toNs }: RecordedTrial, faults: readonly T[]): readonly T[] =>
  faults.filter((fault) => fault.toNs >= faultNs && fault.decidedNs < toNs && !isProbe(fault));
