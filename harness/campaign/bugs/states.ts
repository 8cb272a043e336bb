/** Gives each finding of a night, and each known bug without one, its name, its state and its condition. */

import { kindNamed } from '../../../histories/finding.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { untriedSettings } from '../../plan/drawn-settings.ts';
import { hasEpisodes } from '../../plan/plan.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { symptomOf } from '../../runner/bug/symptom.ts';
import { NEVER_HIT } from '../../search/repair/index.ts';
import { isViolationWithoutPlan, type RunRecord } from '../record.ts';
import { type Bug, type BugState, type Night, STATES } from './bug.ts';
import { freeName } from './bug-file.ts';
import { commonFaults, conditionOf, marksOf, namedOf, proposal, withAlso } from './condition.ts';
import type { Group, Knowledge } from './grouping.ts';
import { type Identity, nameOf, needsOf, systemOf } from './identity.ts';
import { isOpen, type KnownBug } from './known-bugs.ts';
import { notesOn } from './notes.ts';
import { HIDDEN } from './replay-failure.ts';
import { OUT_OF_TIME, type Replayed } from './replays.ts';
import { factsOf } from './sighting.ts';
import type { StoredFinding } from './stored-finding.ts';
import { proofOf, shownOf } from './triage.ts';

export interface TrackedBug
  extends StoredFinding,
    Pick<Bug, 'target' | 'state' | 'accepted' | 'when' | 'notes' | 'tries' | 'isUnjudged'> {
  /** Undefined if it has not failed in this night. */
  readonly group: Group | undefined;
  readonly known: KnownBug | undefined;
  /** The time or an interruption has ended its replay, or it had none. */
  readonly isCutShort?: boolean;
}

export interface Evidence extends Knowledge {
  readonly groups: readonly Group[];
  readonly records: readonly RunRecord[];
  readonly tonight: Night | null;
  /** Those of bugs that this campaign does not test are not given again. */
  readonly takenNames: readonly { readonly name: string }[];
  /** The value of --extra-minutes with which all replays would have ended. */
  readonly neededMinutes?: number | undefined;
  /** The latest earlier night that tested a target. */
  nightBefore(target: string): Night | null;
}

export function trackBugs(evidence: Evidence): readonly TrackedBug[] {
  const { groups, known, entries, takenNames } = evidence;
  const bugs: TrackedBug[] = [];
  for (const group of groups) {
    const [{ plan, symptom }] = group.members;
    const { target, bug: planted } = plan;
    const wanted =
      planted === null ? nameOf(target, systemOf(plan, entries), symptom) : kindNamed(`${target} ${planted}`);
    const name = group.known?.name ?? freeName(wanted, planted === null ? [...takenNames, ...known, ...bugs] : []);
    bugs.push({ name, ...failing(group, evidence) });
  }
  // A widened acceptance takes over the finding that has widened it, with its replay.
  const seen = new Set(groups.flatMap((group) => [group.known, ...group.members.map(({ proves }) => proves)]));
  const unseen = known.filter((bug) => isOpen(bug) && !seen.has(bug));
  const rankOf = ({ state, accepted }: TrackedBug): number => 2 * STATES.indexOf(state) + Number(accepted !== null);
  const timesOf = ({ group }: TrackedBug): number => group?.members.length ?? 0;
  return [...bugs, ...unseen.map((bug) => notFailing(bug, evidence))].sort(
    (a, b) => rankOf(a) - rankOf(b) || timesOf(b) - timesOf(a),
  );
}

function failing(group: Group, evidence: Evidence): Omit<TrackedBug, 'name'> {
  const { known, isAccepted, members } = group;
  const beside = group.beside.map(({ bug }) => bug);
  const { plan, failure } = shownOf(group);
  const [target, state] = [targetNameIn(plan), failingState(known, evidence.tonight)];
  const { firstNight, nightBefore } =
    known && state === 'still failing'
      ? known
      : { firstNight: evidence.tonight, nightBefore: evidence.nightBefore(target) };
  const [identity, { shrunk, seeded, calls, situations, hitRate, proves, ofFile: broken = [] }] = [
    identityOf(group),
    proofOf(group) ?? shownOf(group),
  ];
  const ofFile = seeded
    ? { ...factsOf(seeded.plan, situations), faults: seeded.identity.needs ?? [] }
    : shrunk && factsOf(shrunk.plan, situations);
  const callers = (seeded ?? shrunk?.plan.reproduction)?.failure.site?.callers;
  const runs = [...members, ...(ofFile ? [{ ...ofFile, callers }] : [])];
  const also = [...members.flatMap(({ later }) => later), ...broken].map((one) => namedOf(symptomOf(one)));
  const stated = [known, ...beside].flatMap((bug) => bug?.when ?? []);
  const needsRate = kindOfRun(plan).hasVirtualTime && shrunk === undefined && !hasEpisodes(plan);
  // An acceptance must not outlive the test of its file, whatever the drawn runs show.
  const isUntried = isAccepted && members.every((one) => one.replayOf !== known);
  const doubt = known && isUntried ? replayOf(known, evidence).doubt : undefined;
  return {
    target,
    state,
    identity,
    failure,
    firstNight,
    nightBefore,
    accepted: known && isAccepted ? known.accepted : null,
    when: isAccepted
      ? known?.when && group.present?.condition
      : withAlso(
          proposal({ settings: untriedSettings(plan), ...identity }, runs, targetIn(plan).settings, stated),
          also,
        ),
    seed: isAccepted ? known?.seed : (evidence.tonight?.seed ?? undefined),
    beside: beside.find((bug) =>
      marksOf(conditionOf(bug)).every(({ situation }) => runs.every((run) => run.situations.includes(situation))),
    )?.name,
    isSuccessor: group.lapse !== undefined,
    calls: seeded?.calls ?? calls,
    hitRate: seeded?.hitRate ?? hitRate ?? (proves ? proves.hitRate : needsRate ? NEVER_HIT : undefined),
    notes: [
      ...notesOn(group, evidence.records),
      ...(doubt === undefined ? [] : [`Its file could not be tried. ${doubt}`]),
    ],
    isUnjudged: doubt !== undefined,
    tries: (known && evidence.replays.get(known)?.passed) ?? 0,
    group,
    known,
  };
}

function identityOf(group: Group): Identity {
  const { known, present, members } = group;
  const { symptom, shrunk, proves, requests } = proofOf(group) ?? shownOf(group);
  if (known && present) return { ...(shrunk && proves ? shrunk : known).identity, ...present.symptom };
  if (proves && shrunk === undefined) return { ...proves.identity, ...symptom };
  if (shrunk !== undefined) return shrunk.identity;
  return {
    ...symptom,
    ...(symptom.race === undefined && { needs: needsOf(commonFaults(members), requests) }),
    isShrunk: false,
  };
}

function failingState(known: KnownBug | undefined, tonight: Night | null): BugState {
  if (known === undefined) return 'new';
  if (known.latest?.hasPassed) return 'back again';
  // With --regressions, a shard of this night may have written the file.
  const { name, seed, commit } = known.firstNight ?? {};
  const isOfTonight = tonight !== null && name === tonight.name && seed === tonight.seed && commit === tonight.commit;
  return isOfTonight && known.latest === undefined && known.accepted === null ? 'new' : 'still failing';
}

const WITHOUT_PLAN = 'A failing run of this campaign has no plan, and may belong to it.';

const outOfTime = ({ neededMinutes }: Evidence): string =>
  `The time for replays was over: raise --extra-minutes${neededMinutes === undefined ? '' : ` to ${neededMinutes}`}.`;

function replayOf(known: KnownBug, evidence: Evidence): Replayed {
  const replay = evidence.replays.get(known);
  if (replay === undefined) return { passed: 0, doubt: 'It was not replayed.', isCutShort: true, sightings: [] };
  return replay.doubt === OUT_OF_TIME ? { ...replay, doubt: outOfTime(evidence) } : replay;
}

function notFailing(known: KnownBug, evidence: Evidence): TrackedBug {
  const [replay, { records }] = [replayOf(known, evidence), evidence];
  const mayBeOwn = (record: RunRecord): boolean => record.target === known.target && isViolationWithoutPlan(record);
  // No group is this bug, so each failure of its replay has turned out to be another one.
  const hidden = replay.passed === 0 ? HIDDEN : undefined;
  const doubt = replay.doubt ?? hidden ?? (records.some(mayBeOwn) ? WITHOUT_PLAN : undefined);
  const notes = [
    doubt ?? (replay.isCutShort ? outOfTime(evidence) : []),
    known.accepted === null
      ? []
      : 'Its file still accepts it: after a fix, set accepted to null, and keep the file as a test.',
  ].flat();
  return {
    ...known,
    state: doubt === undefined ? 'passed' : 'not tried',
    notes,
    tries: replay.passed,
    isCutShort: replay.isCutShort,
    // Nobody could correct a bug without a file that no longer fits the code.
    isUnjudged: doubt !== undefined && (known.file !== null || replay.isCutShort || replay.sightings.length > 0),
    group: undefined,
    known,
  };
}
