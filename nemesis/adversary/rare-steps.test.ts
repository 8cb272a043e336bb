import { expect, test } from 'vitest';
import type { NodeStep } from '../steps.ts';
import { RareSteps, Rarities } from './rare-steps.ts';

const step = (changes = {}) =>
  ({ node: 'n1', from: 'n2', cause: 'beat', sent: [], members: ['n1', 'n2'], ...changes }) as unknown as NodeStep;

test.each([
  ['a message of the start', {}, 0],
  ['a request of a client', { from: 'c1', cause: 'cas', sent: [{ to: 'c1', kind: 'ok' }] }, 0],
  ['another kind from a peer', { cause: 'state' }, 1],
  ['other members', { members: ['n1'] }, 1],
  ['a shorter log', { hasTruncated: true }, 1],
  ['what a restart has lost', { cause: 'start', from: undefined, hasTruncated: true, members: ['n1'] }, 0],
])('the rarity of %s', (_name, changes, rarity) => {
  const steps = new RareSteps(['n1', 'n2']);
  steps.count(step(), false);
  expect(steps.count(step(changes), true)).toBe(rarity);
});

test('a rare message names its receiver, unless that is a client', () => {
  const sent = ['n2', 'c1'].map((to) => ({ to, kind: 'state' }));
  expect(new RareSteps(['n1', 'n2']).countSent(step({ sent }), true)).toEqual([{ to: 'n2', rarity: 1 }]);
});

test('neither a frequent label nor labels with data stay rare', () => {
  const rarities = new Rarities();
  expect(Array.from({ length: 40 }, () => rarities.count('state', true)).at(-1)).toBeLessThan(0.01);
  expect(Array.from({ length: 300 }, (_, i) => rarities.count(`entry ${i}`, true)).at(-1)).toBe(0);
});
