/**
 * The file of a bug, which a team commits: its reproduction, or the plan of a run that cannot be shrunk, with the fields
 * `accepted`, `when` and `finding`. A reproduction without them is such a file, too.
 */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { type JsonObject, planFile } from '../../../histories/index.ts';
import { readJsonIfExists, readTextIfExists, withStoreError } from '../../../histories/runs/json-file.ts';
import { openReproduction } from '../../../histories/runs/opened-run.ts';
import { excerptOf, UserError, unlessRefused } from '../../core/errors.ts';
import { objectOf } from '../../core/json.ts';
import type { Versions } from '../../core/versions.ts';
import { mayLackSymbols, presentCondition, presentFinding } from '../../old-formats/findings.ts';
import { neededSettings, untriedSettings } from '../../plan/drawn-settings.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { planIn } from '../../plan/stored-plan.ts';
import type { Purpose } from '../../plan/stored-variables.ts';
import { loadTargetOfPlan, storeReproduction } from '../../plan/target-file.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { symptomOf } from '../../runner/bug/symptom.ts';
import { SUMMARY } from '../journal.ts';
import type { Condition } from './condition.ts';
import { needsIn } from './identity.ts';
import { readCondition } from './read-condition.ts';
import { findingFields, hasFinding, type StoredFinding } from './stored-finding.ts';

export const REGRESSIONS = 'regressions';

export interface BugFile extends StoredFinding {
  readonly plan: TestPlan;
  readonly accepted: string | null;
  /** Until the bug is accepted, this is a proposal. A plain reproduction has none. */
  readonly when?: Condition | undefined;
  readonly answers?: Versions | undefined;
}

export function writeBugFile(file: string, bug: BugFile): void {
  const { plan, accepted, when, answers } = bug;
  const whole = { accepted, ...(when && { when }), finding: findingFields(bug), ...plan };
  storeReproduction(file, { plan: whole, target: targetIn(plan) }, answers);
}

export type ReadBugFile = BugFile & {
  readonly target: string;
  readonly file: string;
  readonly mayLackSymbols?: boolean;
};

/** Loads its target file. Throws UserError. */
export async function readBugFile(file: string, cwd: string, purpose: Purpose = 'replay'): Promise<ReadBugFile> {
  const stored = openReproduction(file);
  if (stored === undefined) throw new UserError(`${file}: no such file; name a reproduction, or a folder of them`);
  const { accepted = null, answers } = stored;
  if (accepted !== null && (typeof accepted !== 'string' || accepted.trim() === '')) {
    throw new UserError(`${file}: expected accepted to be null or the reason as a text, got ${excerptOf(accepted)}`);
  }
  const plan = planIn(stored, file, (await loadTargetOfPlan(stored, file, cwd, purpose)).own);
  const { assertApplicable } = await import('../../search/applicable.ts');
  if (plan.reproduction !== undefined) await assertApplicable({ plan, target: targetIn(plan) }, file);
  const rest = { target: targetNameIn(plan), plan, accepted, file, answers: answers as Versions | undefined };
  const bug = { ...findingIn(stored, plan, file), ...rest, mayLackSymbols: mayLackSymbols(stored.madeWith) };
  if (stored.when !== undefined) return { ...bug, when: conditionIn(stored, bug) };
  // It must not pass for a file without a condition, which may accept more.
  const misnamed = Object.keys(stored).find((field) => field !== 'settings' && 'rule' in objectOf(stored[field]));
  if (misnamed !== undefined)
    throw new UserError(`${file}: unknown field ${excerptOf(misnamed)}: name the condition "when"`);
  return bug;
}

function conditionIn({ when = null, finding }: JsonObject, { file, identity, plan }: ReadBugFile): Condition {
  try {
    return presentCondition(readCondition(when, identity, targetIn(plan)), finding, identity);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    const line = readFileSync(file, 'utf8')
      .split('\n')
      .findIndex((text) => text.includes('"when"'));
    throw new UserError(`${file}${line < 0 ? '' : `:${line + 1}`}: ${error.message}`);
  }
}

export function findingIn({ finding }: JsonObject, plan: TestPlan, file: string): StoredFinding {
  const { reproduction } = plan;
  const name = basename(file, '.json');
  if (finding === undefined && reproduction !== undefined) {
    const { failure, hitRate } = reproduction;
    // A file without a rate of hits says nothing about settings, so its acceptance covers all of them.
    const settings = hitRate && !reproduction.neededSettings ? untriedSettings(plan) : neededSettings(plan);
    const identity = {
      ...symptomOf(failure),
      needs: needsIn(reproduction),
      settings,
      isShrunk: false,
    };
    return { name, identity, failure, firstNight: null, nightBefore: null };
  }
  const named = objectOf(finding).takesFileName === true ? { ...objectOf(finding), name } : finding;
  if (hasFinding(named)) return presentFinding(findingFields(named as unknown as StoredFinding));
  throw new UserError(
    `${file}: the field finding is damaged: restore it from git, or take the file from the campaign again`,
  );
}

const MOST_NAMED = 10;

export interface Regressions {
  readonly bugs: readonly ReadBugFile[];
  /** A sentence for each file that is damaged, or was named and is no reproduction. */
  readonly unreadable: readonly string[];
}

/**
 * Takes files and folders. One bad file does not keep the others from being read. A project may use a folder for other
 * tests, too, so `warn` names the foreign files in it. A command without runs of its own passes `replay` as `ofFirst`, so
 * that the first file chooses the environment variables.
 */
export async function readRegressions(
  paths: readonly string[],
  cwd: string,
  warn?: (text: string) => void,
  ofFirst: Purpose = 'among-others',
): Promise<Regressions> {
  const [bugs, unreadable]: [ReadBugFile[], string[]] = [[], []];
  const files = [...new Set(paths.flatMap((path) => (isFolder(path) ? filesIn(path) : path)))];
  const foreign = files.filter((file) => !paths.includes(file) && kindOf(file) === 'foreign');
  for (const file of foreign.slice(0, MOST_NAMED))
    warn?.(`${file.replace(`${cwd}${sep}`, '')}: not a reproduction, so it is left out`);
  if (foreign.length > MOST_NAMED) warn?.(`the same holds for ${foreign.length - MOST_NAMED} more`);
  for (const file of files.filter((one) => !foreign.includes(one))) {
    try {
      const bug = await readBugFile(file, cwd, bugs.length === 0 ? ofFirst : 'among-others');
      bugs.push({ ...bug, name: freeName(bug.name, bugs) });
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      const sentence = error.message.includes(basename(file)) ? error.message : `${file}: ${error.message}`;
      unreadable.push(sentence.replace(`${cwd}${sep}`, ''));
    }
  }
  for (const sentence of unreadable) warn?.(sentence);
  return { bugs, unreadable };
}

export function freeName(wanted: string, taken: readonly { readonly name: string }[]): string {
  for (let number = 1; ; number++) {
    const name = number === 1 ? wanted : `${wanted}-${number}`;
    if (taken.every((other) => other.name !== name)) return name;
  }
}

/** The path for a bug that the folder does not have. A file there may have a mistake in its condition, and must not be lost. */
export function freeFile(folder: string, name: string): string {
  const file = join(folder, `${name}.json`);
  if (!existsSync(file)) return file;
  throw new UserError(
    `${file} exists, but cannot be read as this bug: correct or move it; harness replay of its folder says why`,
  );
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

const OWN_FIELDS = ['nemesis', 'reproduction', 'finding'];
/** Also with the quotes of another language or of a word processor. */
const OWN_FIELD = new RegExp(`[{,]\\W?(?:${OWN_FIELDS.join('|')})\\W?:|"(?:${OWN_FIELDS.join('|')})":`);
/** The names that `harness shrink` and campaigns give. */
const OWN_NAME = /(?:^reproduction|-[\da-f]{6})(?:-\d+)?\.json$/;
const OWN_BEGINNINGS = ['{"version":1,"target":', '{"version":1,"accepted":', '{"accepted":'];

/** A file that cannot be parsed may be a damaged reproduction, or a tsconfig.json with comments. */
function kindOf(file: string): 'ours' | 'foreign' | 'unreadable' {
  if (existsSync(file) && !statSync(file).isFile()) return 'foreign';
  const value = unlessRefused(() => readJsonIfExists(file));
  if (value !== undefined) return OWN_FIELDS.some((field) => field in Object(value)) ? 'ours' : 'foreign';
  // A file that was cut off may have only its first bytes, or none, or zeros.
  const text = (unlessRefused(() => readTextIfExists(file)) ?? '').replaceAll(/[\s\0]/g, '');
  const beginsAsOurs = OWN_BEGINNINGS.some((own) => own.startsWith(text.slice(0, own.length)));
  return beginsAsOurs || OWN_FIELD.test(text) || OWN_NAME.test(basename(file)) ? 'unreadable' : 'foreign';
}

/** A project and a damaged run have files of JSON, too. This looks at no subfolder, because the folder may be `/`. */
export function hasRegressions(folder: string): boolean {
  const names = withStoreError('read', folder, () => readdirSync(folder));
  if (names.some((name) => [planFile, 'results.json', SUMMARY, 'package.json'].includes(name))) return false;
  return (
    basename(folder) === REGRESSIONS ||
    names.some((name) => name.endsWith('.json') && kindOf(join(folder, name)) !== 'foreign')
  );
}
