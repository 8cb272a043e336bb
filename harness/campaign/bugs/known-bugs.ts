/** Collects the bugs with which a night begins: the files of the team, and what earlier campaigns in the store have found. */

import { resolve } from 'node:path';
import type { JsonObject } from '../../../histories/index.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import { stringifyJson } from '../../core/json.ts';
import { harnessVersions } from '../../core/versions.ts';
import { isTargetFile } from '../../definitions/loading/target-files.ts';
import { targetNamed } from '../../definitions/names.ts';
import { rowsOfCauses } from '../../old-formats/bug-rows.ts';
import { repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { isSameSymptom, TOLERANCES } from '../../runner/bug/symptom.ts';
import { areSameCalls } from '../../runner/replay/calls.ts';
import { rarerOf } from '../../search/repair/index.ts';
import type { BugRow, StoredCampaign } from '../database.ts';
import { type Entry, testsCorrectSystem } from '../entry.ts';
import { untestedPartOf, withinScope } from '../scope.ts';
import type { ReadBugFile, Regressions } from './bug-file.ts';
import type { Condition } from './condition.ts';
import { type ChosenSettings, systemOf } from './identity.ts';
import type { StoredFinding } from './stored-finding.ts';

export interface KnownBug extends StoredFinding {
  readonly target: string;
  /** Undefined if the history does not have it. */
  readonly plan: TestPlan | undefined;
  readonly file: string | null;
  readonly accepted: string | null;
  readonly when?: Condition | undefined;
  /** What the latest campaign that tested it has recorded. */
  readonly latest?: BugRow | undefined;
  /** What the history still has to keep of a failing run that its replay has missed. */
  readonly missedRun?: BugRow['missedRun'];
  /** The same bug with that run, if this campaign replays it. */
  readonly missed?: KnownBug | undefined;
}

interface Scope {
  readonly entries: readonly Entry[];
  readonly store: string;
  readonly cwd: string;
}

export interface KnownBugs {
  readonly known: readonly KnownBug[];
  /** A sentence for each file, and each open bug of these targets, that the campaign leaves out. */
  readonly notReplayed: readonly string[];
}

export function knownBugs(files: Regressions['bugs'], earlier: readonly StoredCampaign[], scope: Scope): KnownBugs {
  const all = [...rowsOfCauses(earlier, scope.store), ...earlier.flatMap(({ bugs = [] }) => bugs)];
  const rows = new Map(all.map((row) => [row.name, row]));
  const withoutFile = [...rows.values()].filter((row) => files.every(({ name }) => name !== row.name));
  const [known, notReplayed]: [KnownBug[], string[]] = [[], []];
  for (const bug of files) {
    const entry = entryFor(bug.target, scope);
    const plan = entry && planFor(entry, stringifyJson(bug.plan));
    const isOwnRun = (row: BugRow): boolean =>
      entry !== undefined &&
      entry === entryFor(row.target, scope) &&
      isSameRun({ ...row, plan: unlessRefused(() => planFor(entry, row.plan ?? '')) }, { ...bug, plan });
    // A renamed file has rows under both names.
    const row = all.findLast((one) => one === rows.get(bug.name) || (withoutFile.includes(one) && isOwnRun(one)));
    // A user may copy another failure to the file of a repaired bug, and that failure needs its own proof of a repair.
    const latest = row?.isRepaired && !isOwnRun(row) ? reopened(row, bug) : row;
    const { firstNight, nightBefore } = latest ?? bug;
    const untested = plan ? untestedPartOf(scope.entries, plan) : `the target ${bug.target}`;
    if (entry && plan && untested === undefined)
      known.push({
        ...bug,
        target: entry.target,
        plan,
        latest,
        firstNight,
        nightBefore,
        ...(repeatsOnlyBySeed(plan) && { hitRate: rarerOf(bug.hitRate, latest?.hitRate) }),
      });
    else notReplayed.push(`${bug.file} is for ${untested}, which this campaign does not test`);
  }
  for (const row of withoutFile) {
    try {
      const bug = knownFrom(row, scope);
      if (bug === undefined) continue;
      const twin = known.find(
        (other) => (other.target === bug.target && isSameRun(bug, other)) || isSameRace(bug, other, scope.entries),
      );
      if (twin === undefined) known.push(bug);
      else if (twin.file === null && all.findLast((one) => one === row || one === twin.latest) === row)
        known[known.indexOf(twin)] = bug;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      if (isOpen({ file: null, latest: row })) notReplayed.push(`${row.name}: ${error.message}`);
    }
  }
  const whole = known.map((bug) => withMissedRun(bug, known, scope));
  for (const { name } of whole.filter(leavesOutMissedRun))
    notReplayed.push(`${name}: another failing run of it needs something that this campaign does not test`);
  return { known: whole, notReplayed };
}

/** The run has the scope of a bug without a file. Once it has a file of its own, that one tests it. */
function withMissedRun(bug: KnownBug, known: readonly KnownBug[], scope: Scope): KnownBug {
  const { missedRun, nightsUnseen = 0 } = bug.latest ?? {};
  const entry = entryFor(bug.target, scope);
  if (missedRun === undefined || entry === undefined || nightsUnseen >= REMEMBERED)
    return { ...bug, missedRun: undefined };
  const { failure, hitRate, calls } = missedRun;
  const plan = unlessRefused(() => planFor(entry, missedRun.plan ?? ''));
  const missed = { ...bug, plan, failure, hitRate, calls, latest: undefined };
  const twins = known.filter((other) => other.target === bug.target && isSameRun(missed, other));
  if (twins.some(({ file }) => file !== null)) return { ...bug, missedRun: undefined };
  const tested = plan && withinScope(scope.entries, plan);
  const isLeftOut = twins.length > 0 || (plan !== undefined && tested === undefined);
  return { ...bug, missedRun, missed: isLeftOut ? undefined : { ...missed, plan: tested } };
}

/** Whether the history keeps a run that its file has missed, and this campaign does not replay it. */
export const leavesOutMissedRun = ({ file, missedRun, missed }: KnownBug): boolean =>
  file !== null && missedRun !== undefined && missed === undefined;

type FailedRun = Pick<KnownBug, 'plan' | 'calls' | 'identity'>;

/** One run can have several violations. A reproduction names its own, and for other runs the symptom tells them apart. */
function isSameRun(one: FailedRun, other: FailedRun): boolean {
  const hasSameSymptom = isSameSymptom(one.identity, other.identity, TOLERANCES.knownBug);
  if (one.calls && other.calls) return hasSameSymptom && areSameCalls(one.calls, other.calls);
  if (one.plan === undefined || other.plan === undefined) return false;
  return (hasSameSymptom || one.plan.reproduction !== undefined) && eventsOf(one.plan) === eventsOf(other.plan);
}

function eventsOf(plan: TestPlan): string {
  const { seed, settings, reproduction } = plan;
  return stringifyJson(reproduction === undefined ? plan : { seed, settings, reproduction });
}

function reopened(row: BugRow, { firstNight, nightBefore, hitRate }: ReadBugFile): BugRow {
  return { ...row, isRepaired: false, firstNight, nightBefore, hitRate };
}

/** A bug without a file is tried for so many nights after it has last failed. */
const REMEMBERED = 10;

/** The others are neither replayed nor listed, but they are recognized if they return. */
export const isOpen = ({ file, latest }: Pick<KnownBug, 'file' | 'latest'>): boolean =>
  file !== null || latest === undefined || (!latest.isRepaired && latest.nightsUnseen < REMEMBERED);

/** The file of a race may come from `harness test`, and have another name than a campaign has given. */
export function isSameRace({ identity, plan }: KnownBug, other: KnownBug, entries: ChosenSettings): boolean {
  if (identity.race === undefined || !isSameSymptom(identity, other.identity, TOLERANCES.knownBug)) return false;
  return plan !== undefined && other.plan !== undefined && systemOf(plan, entries) === systemOf(other.plan, entries);
}

function knownFrom(row: BugRow, scope: Scope): KnownBug | undefined {
  const entry = entryFor(row.target, scope);
  if (entry === undefined || !testsCorrectSystem(entry)) return undefined;
  const bug = { ...row, target: entry.target, file: null, accepted: null, latest: row };
  if (row.plan === null) return { ...bug, plan: undefined };
  const stored = planFor(entry, row.plan);
  if (stored === undefined) return undefined;
  const plan = withinScope(scope.entries, stored);
  if (plan !== undefined) return { ...bug, plan };
  throw new UserError(
    'it needs an environment, workload, setting, fault or number of nodes that this campaign does not test',
  );
}

/** One with planted bugs only if the target has no other. */
function entryFor(target: string, { entries, cwd }: Scope): Entry | undefined {
  // `target.yaml` and `./target.yaml` are one file.
  const placeOf = (name: string): string => (isTargetFile(name) ? resolve(cwd, name) : name);
  const fitting = entries.filter((entry) => placeOf(entry.target) === placeOf(target));
  return fitting.find(testsCorrectSystem) ?? fitting[0];
}

/** Many projects have a target.yaml, so the name of the target must fit, too. */
function planFor({ target }: Entry, text: string): TestPlan | undefined {
  const [stored, own] = [parsed(text), isTargetFile(target) ? targetNamed(target) : undefined];
  return own !== undefined && own.name !== stored.target ? undefined : planIn(stored, 'its plan', own);
}

function parsed(text: string): JsonObject {
  try {
    // The history keeps a plan without the versions, which its reader needs.
    return { madeWith: harnessVersions(), ...JSON.parse(text) };
  } catch {
    throw new UserError('its plan in the history of campaigns is damaged');
  }
}
