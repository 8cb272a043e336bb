/**
 * The checker of isolation levels agrees with known answers. `histories/fixtures/transactions.jsonl.gz` has one history a
 * line, with the levels that it satisfies. The answers come from a brute-force search over all orders, or for the larger
 * histories from a proof or a serial order that was replayed.
 */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { checkTransactions } from './check.ts';
import type { LevelName } from './levels.ts';

interface Case {
  readonly id: string;
  readonly truth: { readonly [level in LevelName]?: boolean };
  readonly history: readonly (readonly [type: string, process: number, value: unknown])[];
}

const file = new URL('../../histories/fixtures/transactions.jsonl.gz', import.meta.url);
const cases = gunzipSync(readFileSync(file))
  .toString()
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Case);

test('agrees with known answers', () => {
  expect(cases.length).toBeGreaterThan(1_700);
  const wrong = cases.flatMap(({ id, truth, history }) => {
    const events = history.map(([type, process, value], index) => ({
      index,
      time: index,
      type,
      process,
      f: 'txn',
      value,
    }));
    const { levels } = checkTransactions(events as unknown as readonly Op[]);
    return Object.entries(truth)
      .filter(([level, held]) => levels[level as LevelName] !== held)
      .map(([level, held]) => `${id}: ${level} is ${held}, but the checker says ${levels[level as LevelName]}`);
  });
  expect(wrong).toEqual([]);
});
