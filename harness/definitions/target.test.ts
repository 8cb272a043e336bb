/** Tests the optional parts of definitions. */
import { expect, test } from 'vitest';
import { defineTarget, type Session } from '../../targets/definition.ts';
import type { Endpoints } from '../../targets/target.ts';
import { randomOf } from '../core/random.ts';
import { targetOf } from './target.ts';

const endpoints: Endpoints = {
  nodes: ['n1'],
  listen: (_node, port) => ({ host: '127.0.0.1', port }),
  route: (_from, _to, port) => ({ host: '127.0.0.1', port }),
  clock: { monotonic: () => 0, wall: () => 0 },
  timers: { after: () => ({ cancel: () => undefined }) },
  random: randomOf(1),
};

test('accepts a client of a built-in target without the function close', async () => {
  const definition = defineTarget({
    name: 'echo',
    workloads: ['rw-register'],
    ports: 80,
    open: () => ({ invoke: async ({ value }) => ({ value: null, ...value }) }),
  });
  const client = targetOf(definition).open({ node: 'n1', timeoutMs: 1, settings: {}, endpoints });
  expect(await client.invoke({ f: 'read', value: { key: 1 } })).toEqual({ key: 1, value: null });
  expect(client.close()).toBeUndefined();
});

test.each<[string, string | undefined, (session: Session) => unknown]>([
  ['its own address', 'n2', ({ address }) => address],
  ['the first address', 'n1', ({ first }) => first],
  ['the URL of another node', 'n3', ({ urlOf }) => urlOf('n3')],
  ['its own and the first address', undefined, ({ address, first }) => [address, first]],
  ['all addresses', undefined, ({ nodes, addressOf }) => nodes.map((node) => addressOf(node))],
  ['no address', undefined, () => 'postgres://localhost'],
])('the answer to a session of n2 that uses %s has the node %s', async (_name, expected, connect) => {
  const definition = defineTarget({
    name: 'echo',
    workloads: ['rw-register'],
    ports: 80,
    open(session) {
      connect(session);
      return { invoke: async ({ value }) => ({ value: null, ...value }) };
    },
  });
  const target = targetOf(definition, { folder: '.', source: { file: 'echo.ts', lineOf: () => undefined } });
  const three = { ...endpoints, nodes: ['n1', 'n2', 'n3'] };
  const client = target.open({ node: 'n2', timeoutMs: 1, settings: {}, endpoints: three });
  await client.invoke({ f: 'read', value: { key: 1 } });
  expect(client.answeredBy).toBe(expected);
});
