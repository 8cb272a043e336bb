/** The nemeses `crash`, `slow` and `late` with a Node.js service. */
import { expect, test } from 'vitest';
import { toldFaults } from '../explain/faults.ts';
import { firstFailure, follow, tinyRun } from '../testing/search/event-faults.ts';
import { fileOf } from '../testing/sim/process/services.ts';
import { shrink } from './shrink.ts';

const front = fileOf('services/front.yaml');
const optionsOf = (mode: string, nemesis: string) => ({
  settings: { mode },
  nemesis,
  concurrency: '4',
  opTimeoutSeconds: 1,
});

test.each([
  ['in-place', 'crash:kill+write@0.3', 'kill@0.3'],
  ['timeout-fails', 'slow:latency=60+sync=20', 'crash:kill@0.5'],
  ['timeout-fails', 'late:kind=PUT+share=0.3+max=1000', 'packet:duplicate@0.3'],
])('the mistake %s is found by %s, and not by %s', async (mode, nemesis, milder) => {
  expect(await firstFailure(front, optionsOf(mode, nemesis), 10)).toBeDefined();
  expect(await firstFailure(front, optionsOf(mode, milder), 2)).toBeUndefined();
  expect(await firstFailure(front, optionsOf('correct', nemesis), 2)).toBeUndefined();
});

test('TCP repeats nothing, and crashes name requests, answers and files', async () => {
  const nemesis = 'crash@0.1,slow:latency=3+sync=3,late:twice+kinds=1+share=0.1+max=1000';
  const { result, history } = await tinyRun(front, { ...optionsOf('correct', nemesis), timeLimitSeconds: 4 });
  expect([result.valid, result.counts.messagesDuplicated]).toEqual([true, 0]);
  const texts = toldFaults(history).map(({ text }) => text);
  for (const kind of [/(PUT|GET) \/kv\/#$/, /the answer \d+$/, /(writes|syncs) .*values/])
    expect(texts).toContainEqual(expect.stringMatching(kind));
});

test.each([
  [
    'in-place',
    'crash:kill+write@0.3',
    {
      faults: [
        { f: 'start-crash', value: { after: 'write', kind: expect.stringMatching(/^(the length of )?values$/) } },
      ],
    },
  ],
  ['timeout-fails', 'late:kind=PUT+share=0.3+max=1000', { faults: [], messages: [{ name: 'PUT /kv/#' }] }],
])('a failure of %s under %s shrinks to one entry', async (mode, nemesis, expected) => {
  const found = await firstFailure(front, optionsOf(mode, nemesis), 10);
  const shrunk = found && (await shrink(found, { budget: 2_000_000 }));
  if (shrunk === undefined) throw new Error('no run failed, or its reproduction did not');
  expect(shrunk.plan.reproduction).toMatchObject(expected);
  expect((await follow(shrunk.plan, found?.target)).result.reproduction?.failed).toBe(true);
});
