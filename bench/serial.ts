/**
 * `npm run bench serial [-- RACE...]`: tests each race of bench/serial without rules, and its repaired form. It prints the
 * verdicts, the requests that were sent, and what differs from the serial orders. It needs PostgreSQL and Redis.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { episodeLines } from '../harness/episodes/verdict.ts';
import { run } from '../harness/index.ts';
import { FIRST, LATER, targetOf } from './serial/races.ts';

const FOLDER = fileURLToPath(new URL('../../bench/serial', import.meta.url));

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: 'string', default: '1' }, episodes: { type: 'string', default: '500' } },
});
const races = positionals.length > 0 ? positionals : Object.keys({ ...FIRST, ...LATER });
const store = mkdtempSync(join(tmpdir(), 'harness-serial-'));
const counts = { found: 0, passed: 0 };
try {
  for (const race of races) {
    for (const isRepaired of [false, true]) {
      const options = { store, seed: Number(values.seed), episodes: Number(values.episodes) };
      const { valid, checkers, operations, tested } = await run(targetOf(race, isRepaired, FOLDER), options);
      if (valid === isRepaired) counts[isRepaired ? 'passed' : 'found']++;
      console.log(`${race}${isRepaired ? ', repaired' : ''}: valid ${valid} after ${operations} requests`);
      const reasons = Object.values(checkers).flatMap((verdict) =>
        verdict.valid === true
          ? []
          : [verdict.because, ...((verdict.valid === false && verdict.finding?.details) || [])],
      );
      const lines = valid === true && tested?.episodes ? episodeLines(tested.episodes) : reasons;
      for (const line of lines) console.log(`    ${line}`);
    }
  }
} finally {
  rmSync(store, { recursive: true, force: true });
}
console.log(`Of ${races.length} races, ${counts.found} were found, and ${counts.passed} repaired forms are valid.`);
