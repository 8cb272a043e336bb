/** Tests which nft rules each node gets. The conformance suite tests their effect. */
import { expect, test } from 'vitest';
import type { Link } from '../../../nemesis/faults.ts';
import { linksEnforcedAt, NODE_RULES } from './node-rules.ts';
import { nftCommands } from './packet-rules.ts';

const ADDRESSES: { readonly [id: string]: string } = { n1: '10.0.0.1', n2: '10.0.0.2' };
const isNode = (id: string): boolean => Object.hasOwn(ADDRESSES, id);
const rulesAt = (node: string, links: readonly Link[]): string =>
  nftCommands(
    linksEnforcedAt(node, new Map([['partition', links]]), isNode),
    [],
    (id) => ADDRESSES[id] ?? '10.0.0.254',
    NODE_RULES,
  ).text;

test.each<[string, Link, string, { readonly n1: boolean; readonly n2: boolean }]>([
  [
    'between nodes at the receiver',
    { from: 'n1', to: 'n2', cut: true },
    '10.0.0.1 . 10.0.0.2',
    { n1: false, n2: true },
  ],
  ['from clients at the node', { from: 'c1', to: 'n1', cut: true }, '10.0.0.254 . 10.0.0.1', { n1: true, n2: false }],
  ['to clients at the node', { from: 'n2', to: 'c7', cut: true }, '10.0.0.2 . 10.0.0.254', { n1: false, n2: true }],
])('cuts messages %s', (_, link, pair, where) => {
  for (const node of ['n1', 'n2'] as const) expect(rulesAt(node, [link]).includes(pair)).toBe(where[node]);
});

test('creates a table with a counter per layer and the hooks of a node', () => {
  const text = rulesAt('n1', [{ from: 'n2', to: 'n1', loss: 0.3 }]);
  expect(text).toContain('add counter inet harness layer0');
  expect(text).toContain('numgen random mod 1000000 < 300000 counter name "layer0" drop');
  expect(text).toContain('add chain inet harness input { type filter hook input priority 0; policy accept; }');
  // Packets are not forwarded in the namespace of a node, and the rules of the engine are elsewhere.
  expect(text).not.toMatch(/forward|bridge|ether|flush ruleset/);
});
