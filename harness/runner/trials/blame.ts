/** Decides which trial is to blame for a violation. Summaries, repetitions and acceptances all use this one. */
import { type Fault, faultsIn, isHealing } from '../../../histories/faults.ts';
import { isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { haveReadBack, type RecordedTrial, trialAt, trialsIn } from '../../../histories/trials.ts';
import { PROBE_FAULT } from '../../../nemesis/probe.ts';
import { failuresByTime, findingOf, provenAtNs } from '../failure.ts';
import type { Verdicts } from '../result.ts';

/**
 * The trials before the first proof have passed their checks, and a failed check ends the load. If trials cannot read a
 * workload back, a loss that the final reads prove belongs to the first fault that the lost writes have met.
 */
export function blamedTrial(history: readonly Op[], verdicts: Verdicts): RecordedTrial | undefined {
  const [trials, [failure]] = [trialsIn(history), failuresByTime(verdicts)];
  if (trials.length === 0 || failure === undefined) return undefined;
  const finding = findingOf(verdicts, failure);
  const provenNs = provenAtNs(finding);
  const isAtEnd = provenNs >= (history.find((op) => isHealing(op))?.time ?? Infinity);
  const [lost] = isFinding(finding) && finding.affected?.how === 'lost' ? finding.affected.ids : [];
  const sentNs = lost !== undefined && isAtEnd && !haveReadBack(trials) ? history[lost]?.time : undefined;
  const met = faultsIn(history).find((fault) => sentNs !== undefined && !isProbe(fault) && fault.endingNs > sentNs);
  return trialAt(trials, met?.decidedNs ?? provenNs);
}

const isProbe = ({ event }: Fault): boolean => event.nemesis === PROBE_FAULT;

/** With those of other nemeses at its time. The probe only shows what the others have done. */
export const faultsOfTrial = <T extends Fault>({ faultNs, toNs }: RecordedTrial, faults: readonly T[]): readonly T[] =>
  faults.filter((fault) => fault.toNs >= faultNs && fault.decidedNs < toNs && !isProbe(fault));
