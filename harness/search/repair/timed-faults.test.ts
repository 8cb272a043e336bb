import { expect, test } from 'vitest';
import { decisionsIn } from '../../../histories/faults.ts';
import { targets } from '../../definitions/names.ts';
import { operation, scriptedPlan, scriptedRun } from '../../testing/reproduction.ts';
import { exactDoubt, historyOf } from './nearby.ts';
import { timedPlan, withWaits } from './timed-faults.ts';

const target = targets.raft;
const operations = [operation(600, 'write', { key: 1, value: 5 })];

function pauseAfter(kind: string) {
  const cue = { node: 'n1', after: 'write', kind, lagMs: 2 };
  return { atMs: 550, f: 'start-pause', value: { nemesis: 'pause', nodes: ['n2'], aimedBy: 'adversary', cue } };
}

test('without its cue, a fault begins right after the instant that it had', async () => {
  const faults = [pauseAfter('log')];
  const history = await historyOf(scriptedPlan({ operations, faults }), { target });
  const renamed = withWaits(faults, history).map((fault) => ({ ...fault, ...pauseAfter('journal') }));
  const timed = timedPlan({ plan: scriptedPlan({ operations, faults: renamed }), target }) ?? expect.unreachable();
  const [begun] = decisionsIn(await historyOf(timed, { target }));
  expect(decisionsIn(history).map(({ time }) => time + 1)).toEqual([begun?.time]);
});

test('a doubt names each event that never came, and its field', async () => {
  const link = { afterMs: 0, from: 'c0', to: 'n1' };
  const messages = [
    { ...link, name: 'gossip', fate: 'drop' },
    { ...link, fate: 'duplicate', cue: { ...link, name: 'rumour', lagMs: 1 } },
  ] as const;
  const doubt = exactDoubt(await scriptedRun(scriptedPlan({ operations, faults: [pauseAfter('journal')], messages })));
  expect(doubt).toMatch(/n1 writes journal[^)]+faults\[0\]\.value\.cue\.kind/);
  expect(doubt).toMatch(/c0 sends gossip[^)]+messages\[0\]\.name/);
  expect(doubt).toMatch(/c0 sends rumour[^)]+messages\[1\]\.cue\.name/);
});
