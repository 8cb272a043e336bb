/** Tests which nemeses are refused when the cluster is known. */
import { expect, test } from 'vitest';
import type { Faults, LinkEffect } from '../../../nemesis/faults.ts';
import { parseNemeses } from '../../../nemesis/index.ts';
import { ImpossibleNemeses, refuseImpossible } from './impossible.ts';

/** A network of real processes: it can cut links, but all clients have the same address. */
const effects: ReadonlySet<LinkEffect> = new Set(['cut', 'one-way', 'loss']);
const faults = { network: {} } as Partial<Faults>;

test.each([
  ['partition,partition:one+clients', 'partition:one+clients cuts off some clients', 'choose --env sim'],
  ['packet:duplicate', 'packet:duplicate needs links that support duplicate', 'supports only cut, one-way, loss'],
  ['partition,kill', 'kill needs process faults', 'the environment does not offer them'],
])('refuses %s', (names, ...parts) => {
  const refuse = () => refuseImpossible(parseNemeses(names), { faults, effects });
  expect(refuse).toThrow(ImpossibleNemeses);
  for (const part of parts) expect(refuse).toThrow(part);
});

test('a network without a list of effects supports all', () => {
  expect(() => refuseImpossible(parseNemeses('partition:one+clients,packet:duplicate'), { faults })).not.toThrow();
});
