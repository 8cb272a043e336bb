import { expect, test } from 'vitest';
import type { NodeStep } from '../aiming/steps.ts';
import { RareSteps, Rarities } from './rare-steps.ts';

const NODES = ['n1', 'n2', 'n3'];
const step = (changes = {}) =>
  ({ node: 'n2', from: 'n1', cause: 'beat', sent: [], members: NODES, ...changes }) as unknown as NodeStep;
const sending = (kind: string, ...receivers: string[]) => ({ sent: receivers.map((to) => ({ to, kind })) });
const OF_LEADER = { node: 'n1', from: undefined, cause: 'timer', isPrimary: true };
const STATE = { ...OF_LEADER, ...sending('state', 'n2') };
const SYNC = { from: undefined, cause: 'sync' };

/** The rarity of the last of these steps, after many heartbeats. */
function rarityAfter(...changes: object[]) {
  const steps = new RareSteps(NODES);
  steps.count(step(sending('vote', 'n1')), false);
  for (let i = 0; i < 50; i++) steps.count(step({ ...OF_LEADER, ...sending('beat', 'n2', 'n3') }), true);
  return changes.map((one) => steps.count(step(one), true)).at(-1);
}

test.each<[string, object[], number]>([
  ['a message to all peers', [{}], 0],
  ['a message of the start', [{ ...OF_LEADER, ...sending('vote', 'n2') }, { cause: 'vote' }], 0],
  ['a forwarded request', [{ from: 'c1', ...sending('forward', 'n1') }, { cause: 'forward' }], 0],
  ['the answer to a heartbeat', [sending('alive', 'n1'), { cause: 'alive' }], 0],
  ['a message that lets a node answer a client', [STATE, { cause: 'state', ...sending('ok', 'c1') }], 0],
  ['another kind from a peer', [STATE, { cause: 'state' }], 1],
  ['the sync of that step', [STATE, { cause: 'state', hasUnsyncedWrites: true }, SYNC], 1],
  ['a later sync', [STATE, { cause: 'state', hasUnsyncedWrites: true }, SYNC, SYNC], 0],
  ['a usual message before its sync', [{ ...sending('vote', 'n1'), hasUnsyncedWrites: true }], 1],
  ['other members', [{ members: ['n1'] }], 1],
  ['a shorter log', [{ hasTruncated: true }], 1],
  ['what a restart has lost', [{ cause: 'start', from: undefined, hasTruncated: true, members: ['n1'] }], 0],
])('the rarity of %s', (_name, steps, rarity) => {
  expect(rarityAfter(...steps)?.own).toBe(rarity);
});

test('a rare message names its receiver, unless that is a client', () => {
  expect(rarityAfter({ ...OF_LEADER, ...sending('state', 'n2', 'c1') })?.sent).toEqual([{ to: 'n2', rarity: 1 }]);
});

test('neither a frequent label nor labels with data stay rare', () => {
  const rarities = new Rarities();
  expect(Array.from({ length: 40 }, () => rarities.count('state', false)).at(-1)).toBeLessThan(0.01);
  expect(Array.from({ length: 300 }, (_, i) => rarities.count(`entry ${i}`, false)).at(-1)).toBe(0);
});
