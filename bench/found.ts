/**
 * `npm run bench found [-- WORD...]`: repeats what docs/found.md says about real systems. It runs the
 * command of each row that contains all words, with one seed after the other, until a run is invalid. It does so three
 * times (`--times N`), and prints the median time and the checkers that found something.
 */
import { readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { duration } from '../harness/core/wording.ts';
import type { TestResult } from '../harness/runner/result.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const DOCUMENT = `${ROOT}docs/found.md`;
const ROW = /^\| .+ \| .+ \| `npx harness (test .+)` \|$/gm;
const MAX_SEARCH_MS = 600_000;
const INVALID = 1;
const UNKNOWN = 2;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { times: { type: 'string', default: '3' } },
});
const times = Number(values.times);
const rows = [...readFileSync(DOCUMENT, 'utf8').matchAll(ROW)].filter(([row]) =>
  positionals.every((word) => row.toLowerCase().includes(word.toLowerCase())),
);
if (rows.length === 0) throw new Error(`no row of docs/found.md contains ${positionals.join(' and ')}`);

const foundBy = new Set<string>();
let missing = 0;
for (const [, command = ''] of rows) {
  foundBy.clear();
  const searches: number[] = [];
  for (let i = 0; i < times; i++) searches.push(await search(command, 1 + i * 1_000));
  const median = searches.toSorted((a, b) => a - b)[searches.length >> 1] ?? Number.POSITIVE_INFINITY;
  const isFound = median <= MAX_SEARCH_MS;
  console.log(
    `${(isFound ? duration(median) : 'not found').padStart(12)}  ${[...foundBy].join(', ')}: npx harness ${command}`,
  );
  if (!isFound) missing++;
}
process.exitCode = missing === 0 ? 0 : 1;

/** Returns the time until a run was invalid, or Infinity. */
async function search(command: string, firstSeed: number): Promise<number> {
  const startedAt = performance.now();
  for (let seed = firstSeed; performance.now() - startedAt < MAX_SEARCH_MS; seed++) {
    const words = [...command.split(/ +/), '--seed', String(seed), '--fail-fast', '--json'];
    const run = await execa('node', [`${ROOT}bin/harness.js`, ...words], { cwd: ROOT, reject: false });
    if (run.exitCode === INVALID) {
      const { checkers } = JSON.parse(run.stdout) as Pick<TestResult, 'checkers'>;
      for (const [name, { valid }] of Object.entries(checkers)) if (valid === false) foundBy.add(name);
      return performance.now() - startedAt;
    }
    if (run.exitCode !== 0 && run.exitCode !== UNKNOWN) throw new Error(run.stderr);
  }
  return Number.POSITIVE_INFINITY;
}
