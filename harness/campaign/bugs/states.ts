/** Compares the groups of a night with the known bugs. It decides each state, and whether an acceptance applies. */
import { isDeepStrictEqual } from 'node:util';
import { kindNamed } from '../../../histories/finding.ts';
import { targetNameIn } from '../../plan/test.ts';
import { type Bug, type BugState, type Night, STATES } from './bug.ts';
import { freeName } from './bug-file.ts';
import { type Group, knownBugsOf } from './grouping.ts';
import { type ChosenSettings, isSameSymptom, nameOf, symptomOf } from './identity.ts';
import { isOpen, type KnownBug } from './known-bugs.ts';
import { judgeReplay } from './replay-verdict.ts';
import type { Replayed } from './replays.ts';
import { isSimulated } from './sighting.ts';
import type { StoredFinding } from './stored-finding.ts';
import { shownOf } from './triage.ts';

export interface TrackedBug
  extends StoredFinding,
    Pick<Bug, 'target' | 'state' | 'accepted' | 'notes' | 'tries' | 'isUnjudged'> {
  /** Undefined if it has not failed in this night. */
  readonly group: Group | undefined;
  readonly known: KnownBug | undefined;
}

export interface Evidence {
  readonly groups: readonly Group[];
  readonly known: readonly KnownBug[];
  readonly replays: ReadonlyMap<KnownBug, Replayed>;
  readonly entries: ChosenSettings;
  readonly tonight: Night | null;
  /** Those of bugs that this campaign does not test are not given again. */
  readonly takenNames: readonly { readonly name: string }[];
  /** The latest earlier night that tested a target. */
  nightBefore(target: string): Night | null;
}

export function trackBugs(evidence: Evidence): readonly TrackedBug[] {
  const { groups, known, entries, takenNames } = evidence;
  const links = knownBugsOf(groups, known, entries);
  const bugs: TrackedBug[] = [];
  for (const group of groups) {
    const { target, bug: planted } = group.members[0].plan;
    const wanted = planted === null ? nameOf(target, group.system, group.identity) : kindNamed(`${target} ${planted}`);
    const name = links.get(group)?.name ?? freeName(wanted, planted === null ? [...takenNames, ...known, ...bugs] : []);
    bugs.push({ name, ...failing(group, links.get(group), evidence) });
  }
  const unseen = known.filter((bug) => isOpen(bug) && !bugs.some((one) => one.known === bug));
  const rankOf = ({ state, accepted }: TrackedBug): number => 2 * STATES.indexOf(state) + Number(accepted !== null);
  const timesOf = ({ group }: TrackedBug): number => group?.members.length ?? 0;
  return [...bugs, ...unseen.map((bug) => notFailing(bug, evidence))].sort(
    (a, b) => rankOf(a) - rankOf(b) || timesOf(b) - timesOf(a),
  );
}

function failing(group: Group, known: KnownBug | undefined, evidence: Evidence): Omit<TrackedBug, 'name'> {
  const { plan, failure } = shownOf(group);
  const [target, state] = [targetNameIn(plan), failingState(known, evidence.tonight)];
  const { firstNight, nightBefore } =
    known && state === 'still failing'
      ? known
      : { firstNight: evidence.tonight, nightBefore: evidence.nightBefore(target) };
  const refusal = known?.accepted ? whyNotAccepted(group, known) : undefined;
  const accepted = refusal === undefined ? (known?.accepted ?? null) : null;
  const notes = [refusal ?? (known ? undefined : likeness(group, evidence)) ?? []].flat();
  const tries = (known && evidence.replays.get(known)?.tries) ?? 0;
  return {
    target,
    state,
    identity: group.identity,
    failure,
    firstNight,
    nightBefore,
    accepted,
    notes,
    tries,
    group,
    known,
  };
}

function failingState(known: KnownBug | undefined, tonight: Night | null): BugState {
  if (known === undefined) return 'new';
  if (known.latest?.isRepaired) return 'back again';
  // With --regressions, a shard or an interrupted campaign of this night may have written the file.
  const { name, seed, commit } = known.firstNight ?? {};
  const isOfTonight = tonight !== null && name === tonight.name && seed === tonight.seed && commit === tonight.commit;
  return isOfTonight && known.latest === undefined && known.accepted === null ? 'new' : 'still failing';
}

function whyNotAccepted({ members, identity }: Group, known: KnownBug): string | undefined {
  if (known.accepted === known.latest?.outdatedReason)
    return 'The reason in its file is from before its repair. To accept it again, give another reason.';
  if (identity.race !== undefined && identity.race === known.identity.race) return undefined;
  // Another schedule of its events may have hit another bug.
  const isProven = members.some(
    ({ proves, plan, shrunk }) =>
      proves &&
      (isDeepStrictEqual([plan.seed, plan.reproduction], [known.plan?.seed, known.plan?.reproduction]) ||
        shrunk?.identity.needs?.join() === known.identity.needs?.join()),
  );
  const canRepeat = isSimulated(members[0].plan) || known.plan?.reproduction !== undefined;
  if (isProven || (!canRepeat && identity.needs !== undefined && known.identity.needs !== undefined)) return undefined;
  return 'Its file is accepted, but the run in that file no longer shows it, so this may be another bug. If it is the same, accept the new file.';
}

function likeness({ identity, system }: Group, { groups }: Evidence): string | undefined {
  const like = groups.find(
    (other) => other.proven?.accepted && other.system === system && isSameSymptom(other.identity, identity),
  );
  const why = identity.isShrunk
    ? 'needs other faults or has another place'
    : 'was not shrunk enough to match it: raise --effort or --most-kept';
  return like && `It has the symptom of the accepted ${like.proven?.name}, but ${why}.`;
}

function notFailing(known: KnownBug, { replays }: Evidence): TrackedBug {
  const { sightings = [], tries = 0, evidence = { doubt: 'It was not replayed.' } } = replays.get(known) ?? {};
  // No group is this bug, so each failure of its replay has turned out to be another one.
  const verdict = judgeReplay({ ...evidence, failure: undefined }, { isAccepted: known.accepted !== null });
  const isUnclear = sightings.some(
    ({ failure, shrunk }) => !shrunk?.identity.isShrunk && isSameSymptom(known.identity, symptomOf(failure)),
  );
  const doubt =
    verdict.because ??
    (isUnclear ? 'A run near it has its symptom, and was not shrunk enough to tell them apart.' : undefined);
  const advice = doubt === undefined ? 'set accepted to null' : 'if it is repaired, set accepted to null';
  const notes = [
    doubt ?? [],
    known.accepted === null ? [] : `Its file still accepts it: ${advice}, and keep the file as a test.`,
  ].flat();
  return {
    ...known,
    state: verdict.state === 'repaired' && !isUnclear ? 'repaired' : 'not seen',
    notes,
    tries,
    isUnjudged: known.file !== null && verdict.state === 'not judged',
    group: undefined,
    known,
  };
}
