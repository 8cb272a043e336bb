/** What the steps always tell. */
import { expect, test } from 'vitest';
import type { Reproduction } from '../../plan/reproduction/reproduction.ts';
import { failedRelay, operationsAt, VALUES, withWholeRecovery } from '../../testing/search/relay.ts';
import { causeOf, fitsScreen } from './steps.ts';

async function explained(checker: string, events: Partial<Reproduction>) {
  const failed = await failedRelay(checker, events);
  const { cause, steps = [] } = (await causeOf(failed.plan, failed)) ?? {};
  expect(fitsScreen(steps)).toBe(true);
  return { cause, lines: steps.map(({ text, isNeeded }) => `${isNeeded ? '* ' : ''}${text}`) };
}

const line = (pattern: RegExp) => expect.stringMatching(pattern);

test('tells a second copy, and each crash and restart, but blames only what is needed', async () => {
  const kill = { nemesis: 'kill', nodes: ['n3'] };
  const { cause, lines } = await explained('linearizable', {
    operations: operationsAt([0, 14], [10, 15], [60]),
    messages: [{ afterMs: 0, from: 'n1', to: 'n2', fate: 'duplicate', againMs: 40 }],
    faults: [
      { atMs: 20, f: 'start-kill', value: kill },
      { atMs: 30, f: 'stop-kill', value: kill },
    ],
  });
  expect(cause).toBe('After 1 repeated message, n2 answers read on key 0 with 14.');
  expect(lines.filter((text) => /n3|copy/.test(text))).toEqual([
    'n3 is killed.',
    'n3 restarts.',
    line(/^\* n2 gets a second copy of store \(.*value 14\) from n1/),
  ]);
});

test('tells the failure of a node before a standstill', async () => {
  const events = { ...withWholeRecovery(), operations: operationsAt([200, VALUES.panics], [20_000, 14]) };
  expect((await explained('liveness', events)).lines).toContain('n2 fails with Error: no guard.');
});

test('folds the delays that only order events, and tells a message that is overtaken', async () => {
  const operations = operationsAt([0, VALUES.guards], [3, VALUES.panics]);
  const delay = (from: string, to: string, delayMs: number) =>
    ({ afterMs: 0, from, to, fate: 'delay', delayMs }) as const;
  const overtaken = await explained('nodes', { operations, messages: [delay('n1', 'n2', 4)] });
  expect(overtaken.lines).toContainEqual(line(/^\* n1 sends store .+ which is delayed by 4/));
  // Only with both delays does the copy arrive between the second write and the read.
  const ordered = await explained('linearizable', {
    operations: operationsAt([0, 14], [10, 15], [12]),
    messages: [
      { afterMs: 0, from: 'n1', to: 'n2', fate: 'duplicate', againMs: 9 },
      delay('c0', 'n1', 4),
      delay('c2', 'n2', 3),
    ],
  });
  expect(ordered.lines.filter((text) => /delay/i.test(text))).toEqual([
    line(/^\* From here on, 2 messages are delayed by up to 4.* ms/),
  ]);
});
