/** Keeps the lists of CI complete: a forgotten part or shard would silently check nothing. */
import { existsSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { ROOT } from '../tidy/source.ts';

const read = (file: string) => readFileSync(`${ROOT}${file}`, 'utf8');

test('the list of parts and the nightly workflow have every part, and every shard', () => {
  const script = read('.ci/full-run.sh');
  const parts = script.match(/(?<=^part_)\w+/gm)?.sort();
  expect(
    script
      .match(/(?<=^PARTS=\().*(?=\))/m)?.[0]
      .split(' ')
      .sort(),
  ).toEqual(parts);
  const jobs: string[] = parse(read('.github/workflows/nightly.yml')).jobs.full.strategy.matrix.part;
  const shards = jobs.filter((job) => job.includes('--shard'));
  expect(shards).toEqual(shards.map((_, at) => `suites --shard ${at + 1}/${shards.length}`));
  expect(['suites', ...jobs.filter((job) => !shards.includes(job)).flatMap((job) => job.split(' '))].sort()).toEqual(
    parts,
  );
});

// Vitest takes these names for filters, and ignores one that matches no file.
test('each suite of the merge check exists', () => {
  const suites = read('.ci/merge-suites').match(/^[a-z].*/gm) ?? [];
  expect(suites.length).toBeGreaterThan(0);
  expect(suites.filter((file) => !file.endsWith('.slow.test.ts') || !existsSync(ROOT + file))).toEqual([]);
});

test.each(['ci', 'nightly'])('each job of the workflow %s has a time limit', (name) => {
  const { jobs } = parse(read(`.github/workflows/${name}.yml`));
  for (const job of Object.values(jobs)) expect(job).toHaveProperty('timeout-minutes');
});

test('property tests draw the same values each time', async () => {
  expect(await fc.sample(fc.integer(), { numRuns: 20 })).toEqual(await fc.sample(fc.integer(), { numRuns: 20 }));
});
