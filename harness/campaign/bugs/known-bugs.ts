/** Collects the bugs with which a night begins: the files of the team, and what earlier campaigns in the store have found. */

import { resolve } from 'node:path';
import type { JsonObject } from '../../../histories/index.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import { stringifyJson } from '../../core/json.ts';
import { harnessVersions } from '../../core/versions.ts';
import { isTargetFile } from '../../definitions/loading/target-files.ts';
import { targetNamed } from '../../definitions/names.ts';
import { rowsOfCauses } from '../../old-formats/bug-rows.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { isSameSymptom, TOLERANCES } from '../../runner/bug/symptom.ts';
import { areSameCalls } from '../../runner/replay/calls.ts';
import { type BugRow, HISTORY, type StoredCampaign } from '../database.ts';
import { type Entry, testsCorrectSystem } from '../entry.ts';
import { DamagedJournal } from '../journal.ts';
import { untestedPartOf, withinScope } from '../scope.ts';
import type { Regressions } from './bug-file.ts';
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
  /** Only then may its acceptance move to the kind of its replay, as from `paid-due` to `paid-<-due`. */
  readonly mayLackSymbols?: boolean;
  /** What the latest campaign that tested it has recorded. */
  readonly latest?: BugRow | undefined;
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
  /** A sentence for each open bug whose plan cannot be read. */
  readonly damaged: readonly string[];
}

export function knownBugs(files: Regressions['bugs'], earlier: readonly StoredCampaign[], scope: Scope): KnownBugs {
  const all = [...rowsOfCauses(earlier, scope.store), ...earlier.flatMap(({ bugs = [] }) => bugs)];
  const rows = new Map(all.map((row) => [row.name, row]));
  const withoutFile = [...rows.values()].filter((row) => files.every(({ name }) => name !== row.name));
  const [known, notReplayed, damaged]: [KnownBug[], string[], string[]] = [[], [], []];
  for (const bug of files) {
    const entry = entryFor(bug.target, scope);
    const plan = entry && planFor(entry, stringifyJson(bug.plan));
    const isOwnRun = (row: BugRow): boolean =>
      entry !== undefined &&
      entry === entryFor(row.target, scope) &&
      isSameRun({ ...row, plan: unlessRefused(() => planFor(entry, row.plan ?? '')) }, { ...bug, plan });
    // A renamed file has rows under both names.
    const latest = all.findLast((one) => one === rows.get(bug.name) || (withoutFile.includes(one) && isOwnRun(one)));
    const { firstNight, nightBefore } = latest ?? bug;
    const untested = plan ? untestedPartOf(scope.entries, plan) : `the target ${bug.target}`;
    if (entry && plan && untested === undefined)
      known.push({ ...bug, target: entry.target, plan, latest, firstNight, nightBefore });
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
      if (isOpen({ file: null, latest: row }))
        (error instanceof DamagedJournal ? damaged : notReplayed).push(`${row.name}: ${error.message}`);
    }
  }
  return { known, notReplayed, damaged };
}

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

/** A bug without a file is tried for so many nights after it has last failed. */
const REMEMBERED = 10;

/** The others are neither replayed nor listed, but they are recognized if they return. */
export const isOpen = ({ file, latest }: Pick<KnownBug, 'file' | 'latest'>): boolean =>
  file !== null || latest === undefined || (!latest.hasPassed && latest.nightsUnseen < REMEMBERED);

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
    throw new DamagedJournal(`its plan in ${HISTORY} is damaged: move that file away`);
  }
}
