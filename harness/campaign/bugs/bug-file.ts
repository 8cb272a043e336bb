/**
 * The file of a bug, which a team commits: its reproduction, or the plan of a run that cannot be shrunk, with the fields
 * `accepted` and `finding`. A reproduction without them is such a file, too.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { type JsonObject, planFile } from '../../../histories/index.ts';
import { readJsonIfExists, withStoreError } from '../../../histories/runs/json-file.ts';
import { openReproduction } from '../../../histories/runs/opened-run.ts';
import { excerptOf, UserError, unlessRefused } from '../../core/errors.ts';
import type { Versions } from '../../core/versions.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { loadTargetOfPlan, storeReproduction } from '../../plan/target-file.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { SUMMARY } from '../journal.ts';
import { needsIn, symptomOf } from './identity.ts';
import { findingFields, hasFinding, type StoredFinding } from './stored-finding.ts';

export const REGRESSIONS = 'regressions';

export interface BugFile extends StoredFinding {
  readonly plan: TestPlan;
  readonly accepted: string | null;
  readonly answers?: Versions | undefined;
}

export function writeBugFile(file: string, bug: BugFile): void {
  const { plan, accepted, answers } = bug;
  const whole = { accepted, finding: findingFields(bug), ...plan };
  storeReproduction(file, { plan: whole, target: targetIn(plan) }, answers);
}

type ReadBugFile = BugFile & { readonly target: string; readonly file: string };

/** Loads its target file. Throws UserError. */
export async function readBugFile(file: string, cwd: string): Promise<ReadBugFile> {
  if (kindOf(file) === 'foreign') throw new UserError(`${file}: not a reproduction: move it out of the regressions`);
  const stored = openReproduction(file);
  if (stored === undefined) throw new UserError(`${file}: no such file; name a reproduction, or a folder of them`);
  const { accepted = null, answers } = stored;
  if (accepted !== null && (typeof accepted !== 'string' || accepted.trim() === '')) {
    throw new UserError(`${file}: expected accepted to be null or the reason as a text, got ${excerptOf(accepted)}`);
  }
  const plan = planIn(stored, file, (await loadTargetOfPlan(stored, file, cwd)).own);
  const { assertApplicable } = await import('../../search/applicable.ts');
  if (plan.reproduction !== undefined) await assertApplicable({ plan, target: targetIn(plan) }, file);
  const rest = { target: targetNameIn(plan), plan, accepted, file, answers: answers as Versions | undefined };
  return { ...findingIn(stored, plan, file), ...rest };
}

export function findingIn({ finding }: JsonObject, { reproduction }: TestPlan, file: string): StoredFinding {
  if (finding === undefined && reproduction !== undefined) {
    const { failure } = reproduction;
    const identity = { ...symptomOf(failure), needs: needsIn(reproduction), isShrunk: false };
    return { name: basename(file, '.json'), identity, failure, firstNight: null, nightBefore: null };
  }
  if (hasFinding(finding)) return findingFields(finding as unknown as StoredFinding);
  throw new UserError(
    `${file}: the field finding is damaged: restore it from git, or take the file from the campaign again`,
  );
}

export interface Regressions {
  readonly bugs: readonly ReadBugFile[];
  /** A sentence for each file that is damaged, or no reproduction. */
  readonly unreadable: readonly string[];
}

/** Takes files and folders. One bad file does not keep the others from being read. */
export async function readRegressions(paths: readonly string[], cwd: string): Promise<Regressions> {
  const [bugs, unreadable]: [ReadBugFile[], string[]] = [[], []];
  for (const file of new Set(paths.flatMap((path) => (isFolder(path) ? filesIn(path) : path)))) {
    try {
      const bug = await readBugFile(file, cwd);
      bugs.push({ ...bug, name: freeName(bug.name, bugs) });
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      const sentence = error.message.includes(basename(file)) ? error.message : `${file}: ${error.message}`;
      unreadable.push(sentence.replace(`${cwd}${sep}`, ''));
    }
  }
  return { bugs, unreadable };
}

export function freeName(wanted: string, taken: readonly { readonly name: string }[]): string {
  for (let number = 1; ; number++) {
    const name = number === 1 ? wanted : `${wanted}-${number}`;
    if (taken.every((other) => other.name !== name)) return name;
  }
}

export const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

/** Also `a.json.txt` and `a.JSON`, so that a slip in a name does not switch a test off. */
function filesIn(folder: string): readonly string[] {
  const entries = withStoreError('read', folder, () => readdirSync(folder, { withFileTypes: true }));
  return entries
    .filter(({ name }) => !name.startsWith('.') && name !== 'node_modules')
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      return entry.isDirectory() ? filesIn(path) : /\.json\b/i.test(entry.name) ? [path] : [];
    })
    .sort();
}

/** A file that cannot be parsed may be a damaged reproduction, or a tsconfig.json with comments. */
function kindOf(file: string): 'ours' | 'foreign' | 'unreadable' {
  const value = unlessRefused(() => readJsonIfExists(file));
  if (value === undefined) return 'unreadable';
  return ['nemesis', 'reproduction', 'finding'].some((field) => field in Object(value)) ? 'ours' : 'foreign';
}

/** A project may use a folder of this name for other tests, too. A file that cannot be parsed counts as our own. */
export function ownAndForeignIn(folder: string): {
  readonly own: readonly string[];
  readonly foreign: readonly string[];
} {
  const files = filesIn(folder);
  const foreign = files.filter((file) => kindOf(file) === 'foreign');
  return { own: files.filter((file) => !foreign.includes(file)), foreign };
}

/** A project and a damaged run have files of JSON, too. This looks at no subfolder, because the folder may be `/`. */
export function hasRegressions(folder: string): boolean {
  const names = withStoreError('read', folder, () => readdirSync(folder));
  if (names.some((name) => [planFile, 'results.json', SUMMARY, 'package.json'].includes(name))) return false;
  return (
    basename(folder) === REGRESSIONS ||
    names.some((name) => name.endsWith('.json') && kindOf(join(folder, name)) === 'ours')
  );
}
