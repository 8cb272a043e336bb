/**
 * Copies the examples of a release and the targets in its manual into the fixtures, and records its verdicts:
 *
 *     npx tsx harness/testing/releases/record-examples.ts RELEASE BUILT_CLONE [PATTERN_OF_LINES]
 *
 * A line is recorded only if three seeds agree, or as many as HARNESS_SEEDS says. A second call adds the missing lines.
 */

import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { execa } from 'execa';
import { blocksOf } from '../docs/blocks.ts';
import { EXAMPLE_LINES, fileIn } from './example-lines.ts';
import { type Examples, examplesOf, type Judged, judge, makeProject } from './examples.ts';
import { fixtureOf, RELEASES } from './releases.ts';

/** The suite uses seed 1. */
const SEEDS = Array.from({ length: Number(process.env.HARNESS_SEEDS ?? 3) }, (_, index) => String(index + 2));
const LEFT_OUT = [
  // These need old releases of other projects.
  /^examples\/field\//,
  // Their clients are stubs, and their systems do not exist.
  /^examples\/(?:outcomes|workloads-choice)\.ts$/,
  // These are no targets.
  /^examples\/(?:ci|histories)\/|\.test\.ts$|\.md$|Dockerfile$/,
];

const [release = '', clone, pattern = ''] = process.argv.slice(2);
if (clone === undefined) throw new Error('usage: record-examples.ts RELEASE BUILT_CLONE [PATTERN_OF_LINES]');
const harness = resolve(clone);
const table = fixtureOf(release, 'examples.json');
const files = storeFiles(await releasedFiles());
const verdicts = { ...(existsSync(table) && examplesOf(release).verdicts) };
const { stdout: help } = await execa('node', [join(harness, 'bin/harness.js'), 'test', '--help', '--verbose']);
const withoutShrinking = /--(?:no-)?shrink\b/.test(help) ? ['--no-shrink'] : [];

for (const line of EXAMPLE_LINES) {
  const hasFile = fileIn(line) in files || `${fileIn(line)}.go` in files;
  if (!hasFile || line in verdicts || !new RegExp(pattern).test(line)) continue;
  try {
    verdicts[line] = await agreedVerdict(line);
    writeFileSync(table, `${JSON.stringify({ files, verdicts }, null, 2)}\n`);
    console.log(`${line}: ${JSON.stringify(verdicts[line])}`);
  } catch (error) {
    console.error(`Not recorded: ${line}: ${error}`);
    process.exitCode = 1;
  }
}

/** The text of each file, by its path. */
async function releasedFiles(): Promise<ReadonlyMap<string, string>> {
  const read = (path: string): string => readFileSync(join(harness, path), 'utf8');
  const listed = async (...paths: readonly string[]) =>
    (await execa('git', ['ls-files', ...paths], { cwd: harness, lines: true })).stdout;
  const texts = new Map((await listed('examples')).map((path) => [path, read(path)]));
  for (const { language, attributes, text } of (await listed('README.md', 'docs/*.md')).map(read).flatMap(blocksOf)) {
    if ([...texts.values()].some((example) => example.includes(text))) continue;
    const [path, name] = [attributes.get('check'), /^name: (\S+)/m.exec(text)?.[1]];
    if (path !== undefined && text.includes('export default defineTarget')) texts.set(path, text);
    if (path === undefined && language === 'yaml' && name !== undefined && text.includes('command:'))
      texts.set(`examples/${name}.yaml`, text);
  }
  return new Map([...texts].filter(([path]) => !LEFT_OUT.some((one) => one.test(path))));
}

function storeFiles(texts: ReadonlyMap<string, string>): Examples['files'] {
  const holders: { [path: string]: string } = {};
  for (const [path, text] of texts) {
    const holder = RELEASES.find(
      (one) => existsSync(fixtureOf(one, path)) && readFileSync(fixtureOf(one, path), 'utf8') === text,
    );
    holders[path] = holder ?? release;
    if (holder !== undefined) continue;
    const file = fixtureOf(release, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    if (text.startsWith('#!')) chmodSync(file, 0o755);
  }
  return holders;
}

async function agreedVerdict(line: string): Promise<Judged> {
  const project = mkdtempSync(join(tmpdir(), 'harness-examples-'));
  try {
    makeProject({ files }, project);
    const all: Judged[] = [];
    for (const seed of SEEDS) {
      const { because, ...judged } = await judge(line, {
        harness,
        project,
        flags: ['--seed', seed, ...withoutShrinking],
      });
      if (judged.valid === 'unknown') throw new Error(because);
      all.push(judged);
    }
    const [first] = all;
    if (first !== undefined && all.every((one) => isDeepStrictEqual(one, first))) return first;
    throw new Error(`the verdict depends on the seed: ${JSON.stringify(all)}`);
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}
