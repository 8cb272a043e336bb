/** Decides into which file of the regressions an acceptance goes, and with which condition. It writes nothing. */

import { stringifyJson } from '../../core/json.ts';
import { targetIn } from '../../plan/test.ts';
import { isSameSymptom, TOLERANCES } from '../../runner/bug/symptom.ts';
import type { BugFile, ReadBugFile } from './bug-file.ts';
import { type Condition, type Named, proposal, watchedBy, widened, withAlso } from './condition.ts';
import { nameOf, systemOf } from './identity.ts';
import { isSameRace } from './known-bugs.ts';
import { factsOf } from './sighting.ts';

export interface Accepting extends Pick<Condition, 'reached' | 'log'> {
  readonly reason: string;
  /** What the run of a file without a condition breaks. */
  readonly also?: readonly Named[];
}

export interface Acceptance {
  readonly bug: BugFile & { readonly when: Condition };
  /** The file of the regressions that it replaces. */
  readonly earlier: ReadBugFile | undefined;
}

export function acceptanceOf(read: ReadBugFile, files: readonly ReadBugFile[], accepting: Accepting): Acceptance {
  const { reason, reached, log, also = [] } = accepting;
  const narrowed = (when: Condition): Condition => ({
    ...withAlso(when, also),
    reached: reached.length > 0 ? reached : when.reached,
    log: log.length > 0 ? log : when.log,
  });
  const inPlace = files.find(({ file }) => file === read.file);
  const name = inPlace ? read.name : nameFor(read, files);
  const same = inPlace ?? files.find((bug) => bug.name === name);
  // With a situation of its own, the user says that this is another mistake.
  const mayJoin = same === undefined && reached.length + log.length === 0;
  const beside = files.find(
    (bug) => mayJoin && bug.name === read.beside && isSameSymptom(bug.identity, read.identity, TOLERANCES.knownBug),
  );
  if (beside?.accepted && hasMarksOf(beside, read)) {
    const accepted =
      beside.accepted.split('; ').includes(reason) || beside.accepted === reason
        ? beside.accepted
        : `${beside.accepted}; ${reason}`;
    return { bug: { ...beside, accepted, when: widened(statedBy(beside), statedBy(read)) }, earlier: beside };
  }
  if (!same?.accepted || read.isSuccessor)
    return {
      bug: { ...read, name, isSuccessor: false, accepted: reason, when: narrowed(statedBy(read)) },
      earlier: same,
    };
  // Widening never removes what the owner has stated.
  const before = statedBy(same);
  const own = { ...statedBy(read), reached: before.reached, log: before.log };
  return {
    bug: { ...read, name, seed: same.seed, accepted: reason, when: narrowed(widened(own, before)) },
    earlier: same,
  };
}

const hasMarksOf = (earlier: BugFile, read: BugFile): boolean =>
  watchedBy([earlier]).situations.every((one) => watchedBy([read]).situations.includes(one));

/** A file without a condition gets one that its own run meets. */
export const statedBy = ({ when, identity, plan, failure }: BugFile): Condition =>
  when ??
  proposal(
    identity,
    plan.reproduction ? [{ ...factsOf(plan, []), callers: failure.site?.callers }] : [],
    targetIn(plan).settings,
  );

/** The path of a target file can be written in many ways. */
const hasSameTarget = (one: BugFile, other: BugFile): boolean =>
  one.plan.target === other.plan.target && targetIn(one.plan).location === targetIn(other.plan).location;

/** Only campaigns give names that no other bug has. Each run that has a race writes another reproduction of it. */
function nameFor(read: ReadBugFile, files: readonly ReadBugFile[]): string {
  const { target, plan, identity, firstNight, when, name } = read;
  const entries = [{ target, settings: plan.settings }];
  const system = identity.race === undefined ? stringifyJson(plan) : systemOf(plan, entries);
  const ofTarget = files.filter((bug) => hasSameTarget(bug, read));
  const spelling = plan.targetFile && { targetFile: plan.targetFile };
  const twin = ofTarget.find((bug) => isSameRace({ ...bug, plan: { ...bug.plan, ...spelling } }, read, entries));
  // A bug that a test has found has no first night. A campaign's copy of its file has the same name, and a condition.
  const isOriginal = (bug: ReadBugFile): boolean =>
    bug.name === name && isSameSymptom(bug.identity, identity, TOLERANCES.knownBug);
  const isOfCampaign = firstNight !== null || (when !== undefined && ofTarget.some(isOriginal));
  return twin?.name ?? (isOfCampaign ? name : nameOf(plan.target, system, identity));
}
