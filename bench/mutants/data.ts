/** Reads the data files of the benchmark: written mistakes, labels of mutants that survived, and failing runs. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { UserError } from '../../harness/core/errors.ts';
import { targetNamed } from '../../harness/definitions/names.ts';
import type { MechanicalMutant } from './mechanical.ts';
import { compiled, type Mutant, mutated, ROOT, sourceOf } from './mutant.ts';

export const MISTAKES = join(ROOT, 'bench/mutants/mistakes');
export const LABELS = join(ROOT, 'bench/mutants/labels.json');
const FAILING_RUNS = join(ROOT, 'bench/mutants/failing-runs.json');

const text = z.string().min(1);
/** Occurs once in the file. The part between « and » is replaced. */
export const searchText = z.string().regex(/^[^«»]*«[^«»]*»[^«»]*$/, 'expected one part between « and »');
const mistake = z.strictObject({
  name: z.string().regex(/^[a-z0-9-]+$/),
  target: text,
  file: z.string().regex(/^targets\/[\w/-]+\.ts$/),
  search: searchText,
  replace: z.string(),
  /** What goes wrong, the published bug that it is modelled on, and a run that shows it. The search gets none of them. */
  unsafe: text,
  model: text,
  shownBy: text,
});

/** Throws UserError if a mistake does not apply to today's sources. */
export function writtenMistakes(path: string): readonly Mutant[] {
  const mistakes = read(path, z.array(mistake).min(1));
  return mistakes.map(({ name, target, file, search, replace }, i) => {
    const refusal = (why: string): UserError => new UserError(`${path}: mistake ${name} ${why}`);
    if (mistakes.findIndex((other) => other.name === name) !== i) throw refusal('is there twice: rename one');
    if (!existsSync(join(ROOT, file))) throw refusal(`is in ${file}, which does not exist: correct its file`);
    const source = sourceOf(file);
    const { start, original } = locate({ file, search }, source, refusal);
    if (original === replace) throw refusal('changes nothing: correct its replace');
    const line = source.slice(0, start).split('\n').length;
    const mutant = { id: name, target: targetNamed(target).name, file, line, start, original, replacement: replace };
    compiled(file, mutated(mutant, source));
    return mutant;
  });
}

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

/** Options of a plan for the target of the defect. */
const failingRun = z.strictObject({
  workload: text.optional(),
  settings: z.record(text, z.union([text, z.number()])).optional(),
  nemesis: text,
  nodes: z.number(),
  concurrency: text,
  rate: z.number(),
  keyCount: z.number(),
  timeLimitSeconds: z.number(),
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
