/**
 * `npm run bench nights [-- OPTIONS]`: does an acceptance keep later nights green, and does it hide other bugs? It plants
 * model-written mistakes in a scratch copy of this checkout, behind the variable MISTAKES, and uses one core.
 *
 *   --mistake A,B  accept only these of bench/nights/mistakes.json
 *   --runs N       runs of a night (default: 60)
 *   --seeds N      nights with other seeds for each mistake (default: 2)
 *   --pairs N      second mistakes for each accepted one (default: all of its target)
 */
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { execaSync } from 'execa';
import { z } from 'zod';
import type { Bug } from '../harness/campaign/bugs/bug.ts';
import type { RunRecord } from '../harness/campaign/record.ts';
import { UserError } from '../harness/core/errors.ts';
import { symptomKey, symptomOf } from '../harness/runner/bug/symptom.ts';
import { locate, read, searchText } from './mutants/data.ts';
import { mutated, ROOT } from './mutants/mutant.ts';

const HALVES = ['tuning', 'held-out'] as const;
const text = z.string();
const mistake = z.strictObject({
  name: text,
  half: z.enum(HALVES),
  target: text,
  what: text,
  file: text,
  search: searchText,
  replace: text,
});
type Mistake = z.infer<typeof mistake>;
const MISTAKES = read(join(ROOT, 'bench/nights/mistakes.json'), z.array(mistake));

const FIGURES = {
  found: 'The campaign finds the mistake.',
  same: 'After accept, the same night is green.',
  seeds: 'A night with another seed is green, too.',
  second: 'A second mistake that fails another check makes it red.',
};

const whole = z.coerce.number().int().min(0);
const option = { type: 'string' } as const;
const { values } = parseArgs({ options: { mistake: option, runs: option, seeds: option, pairs: option } });
const size = z
  .object({ runs: whole.default(60), seeds: whole.default(2), pairs: whole.default(MISTAKES.length) })
  .parse(values);

using scratch = mkdtempDisposableSync(join(tmpdir(), 'harness-nights-'));
const copy = join(scratch.path, 'copy');
const results: { readonly figure: string; readonly half: string; readonly holds: boolean }[] = [];
/** The first night of each mistake alone. */
const firstNights = new Map<Mistake, Night>();
let nights = 0;

plant();
for (const one of MISTAKES) if (values.mistake?.split(',').includes(one.name) ?? true) measure(one);
console.log(`\n| | ${HALVES.join(' | ')} |\n| --- | --- | --- |`);
for (const figure of Object.values(FIGURES)) {
  const cells = HALVES.map((half) => {
    const own = results.filter((one) => one.figure === figure && one.half === half);
    return `${own.filter(({ holds }) => holds).length} of ${own.length}`;
  });
  console.log(`| ${figure} | ${cells.join(' | ')} |`);
}

function plant(): void {
  const isCopied = (path: string): boolean => !['.git', 'node_modules', 'store'].includes(relative(ROOT, path));
  cpSync(ROOT, copy, { recursive: true, verbatimSymlinks: true, filter: isCopied });
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  for (const [file, mistakes] of Map.groupBy(MISTAKES, (one) => one.file)) {
    let source = `const MISTAKES = (process.env.MISTAKES ?? '').split(',');\n${readFileSync(join(copy, file), 'utf8')}`;
    for (const one of mistakes) {
      const { start, original } = locate(one, source, (why) => new UserError(`${one.name} ${why}`));
      const replacement = `(MISTAKES.includes('${one.name}') ? (${one.replace}) : (${original}))`;
      source = mutated({ start, original, replacement }, source);
    }
    writeFileSync(join(copy, file), source);
  }
  execaSync(process.execPath, ['scripts/build.mjs'], { cwd: copy });
}

function measure(accepted: Mistake): void {
  const note = (figure: keyof typeof FIGURES, holds: boolean, { exitCode, red }: Night, half = accepted.half): void => {
    results.push({ figure: FIGURES[figure], half, holds });
    console.log(
      `${accepted.name}, ${figure}: exit ${exitCode} ${red.flatMap((bug) => [bug.name, ...bug.notes]).join(' ')}`,
    );
  };
  const first = firstNightOf(accepted);
  note('found', first.red.length > 0, first);
  if (first.red.length === 0) return;
  for (const { regression } of first.red) harness([accepted], ['accept', `${regression}`, '--reason=ticket']);
  const same = night([accepted], 1);
  note('same', same.exitCode === 0, same);
  for (let seed = 2; seed < 2 + size.seeds; seed++) {
    const later = night([accepted], seed);
    note('seeds', later.exitCode === 0, later);
  }
  const others = MISTAKES.filter((other) => other !== accepted && other.target === accepted.target);
  for (const other of others.slice(0, size.pairs)) {
    // It is judged alone, because the accepted mistake could end each run before it shows.
    if (firstNightOf(other).symptoms.isSubsetOf(first.symptoms)) {
      console.log(`${accepted.name}: ${other.name} fails no other check`);
      continue;
    }
    const both = night([accepted, other], 1);
    note('second', both.exitCode === 1, both, other.half === 'tuning' ? accepted.half : other.half);
  }
}

function firstNightOf(one: Mistake): Night {
  return firstNights.getOrInsertComputed(one, () => {
    mkdirSync(join(scratch.path, one.name));
    return night([one], 1, []);
  });
}

interface Night {
  readonly exitCode: number | undefined;
  readonly red: readonly Bug[];
  readonly symptoms: ReadonlySet<string>;
}

/** Each night has an empty store, so that it knows only the accepted files. Shrinking changes no verdict. */
function night(on: readonly [Mistake, ...Mistake[]], seed: number, flags = ['--most-kept=0']): Night {
  const words = [`--target=${on[0].target}`, `--runs=${size.runs}`, `--seed=${seed}`, `--store=store-${nights++}`];
  const { exitCode, stdout } = harness(on, ['campaign', '--jobs=1', ...words, ...flags]);
  const { bugs, directory }: { bugs: readonly Bug[]; directory: string } = JSON.parse(stdout);
  const [, ...lines] = readFileSync(join(directory, 'journal.jsonl'), 'utf8').trim().split('\n');
  const failures = lines
    .map((line): RunRecord => JSON.parse(line))
    .flatMap(({ outcome, cause, circumstances }) =>
      outcome === 'invalid' && cause ? [cause, ...(circumstances?.others ?? [])] : [],
    );
  const red = bugs.filter(({ accepted, times }) => accepted === null && times > 0);
  return { exitCode, red, symptoms: new Set(failures.map(symptomOf).map(symptomKey)) };
}

function harness(on: readonly [Mistake, ...Mistake[]], words: readonly string[]) {
  const result = execaSync(process.execPath, [join(copy, 'bin/harness.js'), ...words, '--json', '--no-config'], {
    cwd: join(scratch.path, on[0].name),
    env: { MISTAKES: on.map(({ name }) => name).join(), HARNESS_IS_BUILT: '1' },
    reject: false,
  });
  if ((result.exitCode ?? 255) > 2) throw new Error(`harness ${words.join(' ')} failed: ${result.stderr}`);
  return result;
}
