/** Turns the bugs of a night into what is stored and reported: their files, their rows in the history, and the findings. */

import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { withStoreError } from '../../histories/runs/json-file.ts';
import { placesIn } from '../../nemesis/stalls/stall.ts';
import { warnIfRefused } from '../core/errors.ts';
import { stringifyJson } from '../core/json.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { HARNESS, shellWord } from '../core/wording.ts';
import { storedStall } from '../explain/cause/stalled-threads.ts';
import { type CauseFields, causeFields } from '../explain/cause/steps.ts';
import { causeOfStory } from '../explain/cause/stored-cause.ts';
import { storedAdvice, storedDiskLoss } from '../explain/stored-failure.ts';
import { DEFAULTS, type TestPlan } from '../plan/plan.ts';
import { replayLine } from '../plan/replay-line.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { replayLineOf } from '../plan/stored-plan.ts';
import { preciseKindOf, symptomKey } from '../runner/bug/symptom.ts';
import { discard } from '../search/kept-runs.ts';
import type { Bug, LaterViolation } from './bugs/bug.ts';
import { writeBugFile } from './bugs/bug-file.ts';
import { conditionOf, conditionText, namedOf, namedText } from './bugs/condition.ts';
import type { Storing } from './bugs/examine.ts';
import type { Group } from './bugs/grouping.ts';
import { hitRateOf } from './bugs/replay-failure.ts';
import { besides, isRace, type Sighting } from './bugs/sighting.ts';
import type { TrackedBug } from './bugs/states.ts';
import { bestOf, proofOf, shownOf, type TriageOptions } from './bugs/triage.ts';
import type { KnownCause } from './cause-history.ts';
import type { BugRow } from './database.ts';
import { baselineName } from './draws/index.ts';
import type { KeptByShard } from './merge.ts';
import { failureOf, type RunRecord, storedPlanOf } from './record.ts';
import type { CampaignPart, FailureGroup } from './totals.ts';

/** The drawn runs that are not valid for one reason. */
export interface Finding {
  readonly failing: FailureGroup;
  /** The name of its bug. Missing for unknown and crashed runs, for planted bugs, and for runs without a plan. */
  readonly name?: string;
  /** Null if the journal has no usable plan of the run. */
  readonly replay: string | null;
  /** The folder of the stored run. */
  readonly run: string | null;
  readonly shrunk: string | null;
  readonly regression: string | null;
  /** Missing if it was not searched or not found. */
  readonly cause?: CauseFields;
}

export interface FindingsOptions extends Storing, Pick<TriageOptions, 'mostKept'> {
  readonly cwd: string;
  /** Returns the folder for the file of a bug. Without it, no files are written. */
  folderFor?(bug: TrackedBug): string;
  /** The one among these folders whose files may be replaced. */
  readonly ownFolder?: string;
  /** Called when all files of a stored run are written. */
  onStored(run: string): Promise<void>;
}

/** Writes its file, and removes the stored runs that were less sturdy. */
export async function storeBug(tracked: TrackedBug, options: FindingsOptions): Promise<Bug> {
  const { name, target, state, identity, failure, accepted, notes, tries, firstNight, nightBefore, group, known } =
    tracked;
  const shown = group && shownOf(group);
  const others = group?.members.filter((one) => one !== shown) ?? [];
  // Another race may be shown with the same run.
  for (const one of others.filter(
    ({ record, plan, isOfShard }) => record && kindOfRun(plan).hasVirtualTime && !isOfShard,
  ))
    if (!isRace(one)) discard(one, options);
  for (const one of group?.members ?? [])
    if (one.run !== null && (one === shown || !one.record)) await options.onStored(one.run);
  const [regression, file] = [writtenFile(tracked, options), known?.file ?? null];
  const near = (path: string): string =>
    relative(options.cwd, path).startsWith('..') ? path : relative(options.cwd, path);
  const path = regression ?? file;
  // One run that has not repeated is enough to doubt the others.
  const calls = group?.members.find((one) => one.calls?.isExact === false)?.calls ?? shown?.calls;
  const cause = shown?.run ? causeOfStory(failure, { path: shown.run }) : undefined;
  const diskLoss = cause ? cause.diskLoss : storedDiskLoss(shown?.run ?? null, failure);
  // Reports show the cause in place of the headline, which ends with the advice.
  const advice = cause && accepted === null ? storedAdvice(shown?.run ?? null, failure) : undefined;
  return {
    name,
    target,
    env: planOf(tracked)?.env ?? DEFAULTS.env,
    hasRealPrograms: kindOfRun(planOf(tracked) ?? DEFAULTS).hasRealPrograms,
    state,
    identity,
    headline: failure.because.split('\n')[0] ?? '',
    accepted,
    ...(group && { when: conditionOf(tracked), later: laterIn(group) }),
    ...(group?.isAccepted && { covers: conditionText(conditionOf(tracked)) }),
    notes: advice === undefined ? notes : [...notes, advice],
    ...(tracked.isUnjudged && { isUnjudged: true }),
    times: new Set(group?.members.map(({ plan, run }) => (kindOfRun(plan).hasVirtualTime ? plan : (run ?? plan)))).size,
    tries,
    hitRate: hitRateOf({ plan: planOf(tracked), hitRate: tracked.hitRate }),
    firstNight,
    nightBefore,
    file: file && near(file),
    regression: regression && near(regression),
    run: shown?.run ?? null,
    replay:
      shown?.record && !isRace(shown)
        ? replayOf(withPlace(shown))
        : path
          ? replayLineOf(near(path))
          : shown
            ? replayOf(shown)
            : null,
    shrunk: (shown?.shrunk ?? shown?.seeded)?.text ?? null,
    ...(calls && { calls }),
    classic: baselineName(shown?.record?.way),
    ...(cause && { cause: causeFields(cause) }),
    ...(shown?.seeded && storedStall(shown.run, failure)),
    ...(diskLoss && { diskLoss }),
    bisect: regression && bisectLine(tracked, near(regression)),
    otherRuns: others
      .map((one) => ({
        number: one.record?.number ?? null,
        replay: replayOf(one),
        wasShrunk: one.shrunk !== undefined,
      }))
      .sort((a, b) => Number(b.wasShrunk) - Number(a.wasShrunk)),
  };
}

const replayOf = ({ plan, run }: Sighting): string =>
  plan.reproduction && run !== null ? replayLineOf(run) : replayLine(plan);

/** The drawn plan has its stalls at all places, and the shrunk one only at the cause. */
const withPlace = (sighting: Sighting): Sighting =>
  sighting.seeded && placesIn(sighting.seeded.plan.nemesis).length > 0
    ? { ...sighting, plan: sighting.seeded.plan }
    : sighting;

function laterIn({ members }: Group): readonly LaterViolation[] {
  const all = members.flatMap((sighting) => sighting.later.map((failure) => besides(sighting, failure)));
  return [...Map.groupBy(all, ({ symptom }) => symptomKey(symptom)).values()].map((same) => {
    const best = same.find(({ record }) => record) ?? bestOf(same);
    const { symptom, failure, plan } = best;
    return {
      rule: namedText(namedOf(symptom)),
      headline: failure.because.split('\n')[0] ?? '',
      times: same.length,
      replay: replayOf(members.find((one) => one.plan === plan) ?? best),
    };
  });
}

/** A reproduction that still fails stays, so that its file does not change each night. So does an accepted one. */
function reproductionOf({ group }: TrackedBug): Sighting | undefined {
  return group && (proofOf(group) ?? (group.isAccepted ? undefined : shownOf(group)));
}

function planOf(bug: TrackedBug): TestPlan | undefined {
  const sighting = reproductionOf(bug);
  return (sighting?.shrunk ?? sighting?.seeded)?.plan ?? sighting?.plan ?? bug.known?.plan;
}

function writtenFile(bug: TrackedBug, { folderFor, ownFolder, mostKept, warn }: FindingsOptions): string | null {
  const sighting = reproductionOf(bug);
  if (sighting === undefined || (sighting.run === null && mostKept === 0) || folderFor === undefined) return null;
  const { plan, answers } = sighting.shrunk ?? { plan: (sighting.seeded ?? sighting).plan };
  let written: string | null = null;
  warnIfRefused(() => {
    const file = join(folderFor(bug), `${bug.name}.json`);
    withStoreError('write', file, () => mkdirSync(dirname(file), { recursive: true }));
    const failure = plan.reproduction?.failure ?? (sighting.seeded ?? sighting).failure;
    // A resumed campaign has more runs, which the proposed condition must cover.
    if (!existsSync(file) || (dirname(file) === ownFolder && file !== bug.known?.file))
      writeBugFile(file, { ...bug, failure, plan, answers });
    written = file;
  }, warn);
  return written;
}

/** The night before may only have missed the bug, so the line tests its commit before it calls it good. */
function bisectLine({ firstNight, nightBefore }: TrackedBug, file: string): string | null {
  const [bad, good] = [firstNight, nightBefore].map((night) => night?.commit?.slice(0, 12));
  if (bad === undefined || good === undefined) return null;
  const test = `${HARNESS} replay ${shellWord(file)} --bisect`;
  if (good === bad) return `git bisect start ${bad} GOOD_COMMIT && git bisect run ${test}`;
  return `git bisect start ${bad} && git checkout -q ${good} && ${test} && git bisect good && git bisect run ${test}`;
}

const drawnRuns = ({ group }: TrackedBug): number => new Set(group?.members.flatMap(({ record }) => record ?? [])).size;

/** An element of the one list that a night keeps of its violations. */
export interface StoredBug {
  readonly tracked: TrackedBug;
  readonly bug: Bug;
}

/** The JSON has that list in four forms, and the history in a fifth. */
export function listsOf(
  stored: readonly StoredBug[],
  doubts: readonly Finding[],
  { cwd, store }: Pick<FindingsOptions, 'cwd' | 'store'>,
) {
  const own = stored.filter(({ tracked }) => (tracked.group?.members[0].plan.bug ?? null) === null);
  const findings = [...stored.flatMap((one) => findingOf(one, cwd) ?? []), ...doubts];
  findings.sort((a, b) => b.failing.times - a.failing.times);
  return {
    bugs: own.map(({ bug }) => bug),
    findings: findings.toSorted((a, b) => Number(a.failing.bug !== null) - Number(b.failing.bug !== null)),
    failures: findings.map(({ failing }) => failing),
    causes: own.flatMap((one) => causeOf(one, store) ?? []),
    rows: own.map(({ tracked }) => rowOf(tracked, store)),
  };
}

/** Undefined if only replays have shown the bug. */
function findingOf({ tracked, bug }: StoredBug, cwd: string): Finding | undefined {
  const drawn = tracked.group?.members.filter(({ record }) => record) ?? [];
  const { record: best, plan } = drawn.length === 0 ? {} : bestOf(drawn);
  if (best === undefined || plan === undefined) return undefined;
  const { name, run, shrunk, cause } = bug;
  return {
    failing: { ...failingOf(tracked.failure, best, drawnRuns(tracked)), target: bug.target },
    ...(best.bug === null && { name }),
    replay: replayLine(plan),
    run,
    shrunk,
    regression: (shrunk ?? bug.accepted) && bug.regression && resolve(cwd, bug.regression),
    ...(cause && { cause }),
  };
}

function failingOf(failure: Failure, best: RunRecord, times: number): FailureGroup {
  const { target, bug, outcome } = best;
  return { ...failure, shape: preciseKindOf(failure) ?? failure.shape, target, bug, outcome, times, best };
}

/** The runs that are unknown, have crashed the harness, or are invalid and have no plan, by their reason. */
export function findingsWithoutBug(records: readonly RunRecord[], kept?: KeptByShard): readonly Finding[] {
  const groups = Map.groupBy(
    records
      .filter((record) => (record.outcome === 'invalid' ? storedPlanOf(record) === undefined : record.cause))
      .sort((a, b) => a.number - b.number),
    ({ target, bug, outcome, cause }) => JSON.stringify([target, bug, outcome, cause?.checker, cause?.shape]),
  );
  return [...groups.values()].flatMap((same) => {
    const [best] = same.toSorted(
      (a, b) => Number(!a.plan) - Number(!b.plan) || a.operations - b.operations || a.virtualMs - b.virtualMs,
    );
    if (best === undefined) return [];
    const failing = failingOf(failureOf(best), best, same.length);
    const run = (kept ? kept(best) : best)?.run ?? null;
    return { failing, replay: replayOfRecord(best), run, shrunk: null, regression: null };
  });
}

function replayOfRecord(record: RunRecord): string | null {
  const plan = storedPlanOf(record);
  return plan ? replayLine(plan) : null;
}

export function withReplay(part: CampaignPart, records: readonly RunRecord[]): CampaignPart {
  const { entry, run, state } = part;
  const record = state === 'not judged' && records.find((one) => one.entry === entry && one.number === run);
  const replay = record && replayOfRecord(record);
  return replay ? { ...part, replay } : part;
}

/** The history keeps the plan, because CI often keeps only that file. */
function rowOf(bug: TrackedBug, store: string): BugRow {
  const { name, target, identity, firstNight, nightBefore, state, group, known } = bug;
  const [plan, { hasPassed = false, nightsUnseen = 0 } = {}] = [planOf(bug), known?.latest];
  const isWholePass = state === 'passed' && !bug.isCutShort;
  return {
    name,
    target,
    identity,
    firstNight,
    nightBefore,
    failure: plan?.reproduction?.failure ?? bug.failure,
    hitRate: bug.hitRate,
    calls: bug.calls,
    plan: plan === undefined ? null : stringifyJson(plan),
    // Real processes miss a bug by chance.
    hasPassed: group === undefined && (hasPassed || (isWholePass && kindOfRun(plan ?? DEFAULTS).hasVirtualTime)),
    nightsUnseen: group === undefined ? nightsUnseen + Number(!bug.isCutShort) : 0,
    drawn: latestDrawn(bug, store),
  };
}

function latestDrawn(bug: TrackedBug, store: string): Pick<KnownCause, 'times' | 'run'> {
  const [times, run] = [drawnRuns(bug), bug.group && shownOf(bug.group).run];
  return (times === 0 && bug.known?.latest?.drawn) || { times, run: run ? relative(store, run) : null };
}

/** A bug in the terms of the JSON field `causes`, whose states tell whether the drawn runs had it. */
function causeOf({ tracked: bug, bug: reported }: StoredBug, store: string): KnownCause | undefined {
  const { name, target, failure, state: bugState, firstNight, group, known } = bug;
  if (bugState === 'passed' && known?.latest?.hasPassed) return undefined;
  const times = drawnRuns(bug);
  const unseen = bugState === 'passed' ? 'gone' : 'not seen';
  return {
    name,
    bugState,
    bugTimes: reported.times,
    ...(reported.cause && { cause: reported.cause.cause }),
    target,
    ...failure,
    shape: preciseKindOf(failure) ?? failure.shape,
    ...latestDrawn(bug, store),
    state: bugState === 'new' ? 'new' : times > 0 ? 'known' : unseen,
    ...(group && times === 0 && bugState !== 'new' && { stillFails: true }),
    sinceMs: firstNight?.atMs ?? 0,
  };
}
