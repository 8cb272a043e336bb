/** Reads the data files of the benchmark: written mistakes, labels of mutants that survived, and failing runs. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { UserError } from '../../harness/core/errors.ts';
import { ROWS } from '../../harness/core/options.ts';
import { isTargetFile } from '../../harness/definitions/loading/target-files.ts';
import { targetNamed } from '../../harness/definitions/names.ts';
import type { MechanicalMutant } from './mechanical.ts';
import { compiled, type Mutant, mutated, ROOT, SUBJECTS, sourceOf } from './mutant.ts';
import { isWrapper, WRAPPERS, wrapperSources } from './wrappers.ts';

export const MISTAKES = join(ROOT, 'bench/mutants/mistakes');
export const LABELS = join(ROOT, 'bench/mutants/labels.json');
const FAILING_RUNS = join(ROOT, 'bench/mutants/failing-runs.json');

const text = z.string().min(1);
/** Occurs once in the file. The part between « and » is replaced. */
export const searchText = z.string().regex(/^[^«»]*«[^«»]*»[^«»]*$/, 'expected one part between « and »');
const mistake = z.strictObject({
  name: z.string().regex(/^[a-z0-9-]+$/),
  target: text.refine(
    (name) => !isTargetFile(name) || isWrapper(name),
    `expected a built-in target, or one of ${WRAPPERS.join(', ')}`,
  ),
  subject: z.enum(SUBJECTS).optional(),
  file: text,
  search: searchText,
  replace: z.string(),
  /** What goes wrong, the published bug that it is modelled on, and a run that shows it. The search gets none of them. */
  unsafe: text,
  model: text,
  shownBy: text,
});
export type Mistake = z.infer<typeof mistake> & { readonly id: string };

/** Throws UserError. */
export function writtenMistakes(path: string): readonly Mistake[] {
  return read(path, z.array(mistake).min(1)).map((one, i, all) => {
    if (all.findIndex(({ name }) => name === one.name) === i) return { ...one, id: one.name };
    throw new UserError(`${path}: mistake ${one.name} is there twice: rename one`);
  });
}

/** Throws UserError if the mistake does not apply. `root` is the checkout that has the built-in targets. */
export function mutantOf({ id, target, subject, file, search, replace }: Mistake, root = ROOT): Mutant {
  const refusal = (why: string): UserError => new UserError(`mistake ${id} ${why}`);
  const source = isWrapper(target) ? wrapperSources(target, file).get(file) : builtInSource(file, root);
  if (source === undefined) throw refusal(`is in ${file}, which does not exist in ${target}: correct its file`);
  const { start, original } = locate({ file, search }, source, refusal);
  if (original === replace) throw refusal('changes nothing: correct its replace');
  const line = source.slice(0, start).split('\n').length;
  const mutant = { id, target, subject, file, line, start, original, replacement: replace };
  if (isWrapper(target)) return mutant;
  compiled(file, mutated(mutant, source));
  return { ...mutant, target: targetNamed(target).name };
}

const builtInSource = (file: string, root: string): string | undefined =>
  /^targets\/[\w/-]+\.ts$/.test(file) && existsSync(join(root, file)) ? sourceOf(file, root) : undefined;

/** Finds the part between « and ». */
export function locate(
  { file, search }: { readonly file: string; readonly search: string },
  source: string,
  refusal: (why: string) => UserError,
): Pick<Mutant, 'start' | 'original'> {
  const [before = '', original = '', after = ''] = search.split(/[«»]/);
  const [head = '', ...rest] = source.split(before + original + after);
  if (rest.length !== 1) throw refusal(`matches ${rest.length} places in ${file}: make its search match one`);
  return { start: head.length + before.length, original };
}

const label = z.strictObject({
  /** `harmless`: no run can fail. `missed`: the mutant is a bug that the search did not find. */
  label: z.enum(['harmless', 'missed']),
  because: text,
  /** `code` of the mutant when it was labelled. */
  code: text,
});
export type Label = z.infer<typeof label>;

/** Returns the labels by the ids of their mutants. Throws UserError if the code of one has changed. */
export function labelsOf(mutants: readonly MechanicalMutant[], path = LABELS): ReadonlyMap<string, Label> {
  const labels = Object.entries(read(path, z.strictObject({ about: text, labels: z.record(text, label) })).labels);
  const stale = labels.flatMap(([id, { code }]) => {
    const now = mutants.find((mutant) => mutant.id === id)?.code;
    if (now === code) return [];
    return now === undefined ? `${id} is gone: remove it` : `${id} has other code: check it, and set code to ${now}`;
  });
  if (stale.length > 0) throw new UserError(`${path} has stale labels: ${stale.join('; ')}`);
  return new Map(labels);
}

const SIMPLE_KINDS: { readonly [kind: string]: z.ZodType } = { number: z.number(), text, 'on-off': z.boolean() };
const otherOptions: object = Object.fromEntries(
  ROWS.map(({ field, kind }) => [field, (SIMPLE_KINDS[kind] ?? z.never()).optional()]),
);

/** Options of a plan for the target of the defect. */
const failingRun = z.strictObject({
  ...otherOptions,
  settings: z.record(text, z.union([text, z.number()])).optional(),
  nemesis: text,
  seed: z.number(),
});
export type FailingRun = z.infer<typeof failingRun>;
/** By the id of a written mistake or a mechanical mutant. */
export type FailingRuns = ReadonlyMap<string, FailingRun>;

export const failingRuns = (): FailingRuns => new Map(Object.entries(read(FAILING_RUNS, z.record(text, failingRun))));

export function read<T>(path: string, schema: z.ZodType<T>): T {
  try {
    return schema.parse(JSON.parse(readFileSync(path, 'utf8').replace(/^\uFEFF/, '')));
  } catch (error) {
    const [issue] = error instanceof z.ZodError ? error.issues : [];
    const why = issue === undefined ? (error as Error).message : `at [${issue.path.join('.')}]: ${issue.message}`;
    throw new UserError(`cannot read ${path}: ${why}`);
  }
}
