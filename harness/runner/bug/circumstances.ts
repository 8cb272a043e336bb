/** What an invalid run shows around its violation. A campaign compares this with the conditions of accepted bugs. */

import { comparedIn, failedIn } from '../../../histories/episodes.ts';
import { type Fault, faultsIn, fieldsIn } from '../../../histories/faults.ts';
import { type Finding, isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { classOf, restartsNode, withRestart } from '../../../nemesis/decisions/fault-class.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import type { Verdicts } from '../result.ts';
import { faultsOfTrial, suspectedTrials } from '../trials/blame.ts';
import { failuresByTime, findingOf, provenAtNs } from './failure.ts';
import { symptomKey, symptomOf } from './symptom.ts';

export interface FaultsAround {
  /** The classes of the faults before the violation. */
  readonly before: readonly string[];
  /** Those of the blamed trial, or else those between the operations that prove it, or else the same as `before`. */
  readonly near: readonly string[];
  /** Whether a node restarted in the time of `near`, or only `before`, whatever ended it. A stored record may lack it. */
  readonly restart?: 'before' | 'near';
}

export interface Circumstances extends FaultsAround {
  /** The races of requests after which it showed. */
  readonly races: readonly string[];
  /** Empty in new runs. A stored campaign may have some. */
  readonly hints: readonly string[];
  /** The later violations. */
  readonly others: readonly Failure[];
  /** The faults around each of them, by the key of its symptom. A stored record may lack it. */
  readonly ofOthers?: { readonly [symptom: string]: FaultsAround };
  /** Why the run would be unknown without its races, as a clause. */
  readonly doubt?: string;
}

export function circumstancesOf(checkers: Verdicts, history: readonly Op[]): Circumstances {
  const [first, ...others] = failuresByTime(checkers);
  const [undecided] = Object.entries(checkers).find(([, one]) => one.valid === 'unknown' && !one.nothingToJudge) ?? [];
  const { decides, doubt = undecided && `the checker ${undecided} could not decide` } = comparedIn(history) ?? {};
  // Only the first violation of each checker has a finding with its time.
  const ofOther = (failure: Failure): FaultsAround => {
    const isTimed = [first, ...others].find((one) => one?.checker === failure.checker) === failure;
    return faultsAround(isTimed ? findingOf(checkers, failure) : undefined, history, []);
  };
  return {
    ...faultsAround(first && findingOf(checkers, first), history, suspectedTrials(history, checkers)),
    races: racesOf(failedIn(history) ?? [], history),
    hints: [],
    others,
    ...(others.length > 0 && {
      ofOthers: Object.fromEntries(others.map((one) => [symptomKey(symptomOf(one)), ofOther(one)])),
    }),
    ...(decides && doubt !== undefined && { doubt }),
  };
}

function faultsAround(
  finding: Finding | undefined,
  history: readonly Op[],
  trials: ReturnType<typeof suspectedTrials>,
): FaultsAround {
  const times = isFinding(finding) ? finding.operations.map(({ fromNs }) => fromNs) : [];
  const endNs = provenAtNs(finding);
  const faults = faultsIn(history).filter(({ decidedNs }) => decidedNs <= endNs);
  const since = (ns: number): readonly string[] => classesOf(faults.filter(({ toNs }) => toNs >= ns));
  const suspected = trials.map((trial) => classesOf(faultsOfTrial(trial, faults)));
  const shared = [...new Set(suspected.flat())].filter((one) =>
    suspected.every((all) => withRestart(all).includes(one)),
  );
  const nearNs = times.length > 0 ? Math.min(...times) : 0;
  // A worker that exits regularly must not let an accepted restart cover runs whose faults are long over.
  const isByFault = ({ time, value }: Op): boolean =>
    fieldsIn(value)?.cause !== 'restart-rule' ||
    faults.some(({ decidedNs, toNs }) => decidedNs <= time && time <= toNs);
  const restarts = history.filter((op) => op.time <= endNs && restartsNode(op) && isByFault(op));
  const spans = trials.length > 0 ? trials : [{ faultNs: nearNs, toNs: endNs }];
  const isNear = spans.every(({ faultNs, toNs }) => restarts.some(({ time }) => time >= faultNs && time <= toNs));
  return {
    before: since(0),
    near: suspected.length > 0 ? shared : since(nearNs),
    ...(restarts.length > 0 && { restart: isNear ? 'near' : 'before' }),
  };
}

const classesOf = (faults: readonly Fault[]): readonly string[] =>
  [...new Set(faults.map(({ event: { f, decision = null } }) => classOf({ f, value: decision })))].sort();

/** Such as `pay and refund`. A race of two or of three `pay` is `pay`. `requests` are places in `operations`. */
export function racesOf(
  episodes: readonly { readonly requests: readonly number[] }[],
  operations: readonly { readonly f: string }[],
): readonly string[] {
  const names = episodes.map(({ requests }) => [...new Set(requests.map((at) => operations[at]?.f))].sort());
  return [...new Set(names.map((some) => some.join(' and ')))].sort();
}
