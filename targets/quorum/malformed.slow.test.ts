/**
 * A node answers or ignores every input, from clients, unknown senders and other nodes: it never throws or hangs, and
 * the store keeps working.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ManualCluster } from '../testing/quorum-cluster.ts';
import { damaged } from '../testing/spoilt.ts';
import { decode, encode } from './codec.ts';
import type { Message } from './messages.ts';
import { EMPTY_STATE } from './versions.ts';

const SENDERS = ['c1', 'n2', 'nobody'] as const;
const anyBytes = fc.uint8Array({ maxLength: 60 });

/** Returns messages of every type from a normal run. */
async function recordMessages(): Promise<readonly Message[]> {
  // Without hints and read repair, a replica that misses writes makes anti-entropy send entries.
  const cluster = new ManualCluster({ settings: { consistency: 'custom', hints: 'off', 'read-repair': 'off' } });
  const client = cluster.client('n1');
  cluster.drops = (_from, to, { type }) => to === 'n3' && type === 'store';
  for (const key of ['a', 'b', 'c']) {
    await cluster.invoke(client, { f: 'put', value: { key, value: 1, level: 'TWO' } });
    await cluster.invoke(client, { f: 'get', value: { key } });
  }
  await cluster.invoke(client, { f: 'remove', value: { key: 'a' } });
  await cluster.invoke(client, { f: 'cas', value: { key: 'a', from: 1, to: 2 } });
  // Waits until all retries have ended.
  cluster.advance(1_000);
  cluster.drops = () => false;
  cluster.advance(5_000);
  await cluster.invoke(client, { f: 'replicas', value: { key: 'b' } });
  return cluster.seen.map(({ message }) => message);
}

function isMessage(bytes: Uint8Array): boolean {
  try {
    decode(bytes);
    return true;
  } catch {
    return false;
  }
}

async function expectStoreWorks(cluster: ManualCluster): Promise<void> {
  cluster.advance(1_000);
  const client = cluster.client('n1', 'c9');
  const value = { key: 'after', value: 1 };
  expect(await cluster.invoke(client, { f: 'write', value })).toEqual(value);
  expect(await cluster.invoke(client, { f: 'read', value: { key: 'after' } })).toEqual(value);
}

describe('the store keeps working after', () => {
  test('random bytes, which it answers with an error', async () => {
    const cluster = new ManualCluster();
    let refused = 0;
    await fc.assert(
      fc.property(fc.constantFrom(...SENDERS), anyBytes, (from, bytes) => {
        cluster.client('n1', from === 'n2' ? 'c1' : from);
        const before = cluster.seen.length;
        cluster.deliver(from, 'n1', bytes);
        if (isMessage(bytes)) return;
        refused++;
        expect(cluster.seen.slice(before)).toEqual([
          {
            from: 'n1',
            to: from,
            message: expect.objectContaining({ type: 'failed', sequence: 0, failure: 'refused' }),
          },
        ]);
      }),
      { numRuns: 500 },
    );
    expect(refused).toBeGreaterThan(400);
    await expectStoreWorks(cluster);
  });

  test('damaged messages', async () => {
    const messages = await recordMessages();
    expect(new Set(messages.map(({ type }) => type)).size).toBe(13);
    const cluster = new ManualCluster({ settings: { consistency: 'dynamo' }, nodes: 4 });
    const packets = fc.record({
      bytes: damaged(messages.map(encode)),
      from: fc.constantFrom(...SENDERS),
      to: fc.constantFrom('n1', 'n3'),
    });
    let [invalid, valid] = [0, 0];
    await fc.assert(
      fc.property(packets, ({ bytes, from, to }) => {
        if (isMessage(bytes)) valid++;
        else invalid++;
        cluster.deliver(from, to, bytes);
        cluster.advance(1);
      }),
      { numRuns: 2_000 },
    );
    // Both invalid and valid messages occurred.
    expect(Math.min(invalid, valid)).toBeGreaterThan(100);
    await expectStoreWorks(cluster);
  });

  test.each<[string, readonly number[]]>([
    ['a list of 4 billion fields', [0xdd, 0xff, 0xff, 0xff, 0xff]],
    ['a text of 4 billion bytes', [0x91, 0xdb, 0xff, 0xff, 0xff, 0xff]],
    ['a map of 4 billion entries', [0xdf, 0xff, 0xff, 0xff, 0xff]],
    ['a list in a list, 100,000 deep', Array<number>(100_000).fill(0x91)],
    ['a prototype for a key', [0x93, 0x00, 0x81, 0xa9, ...new TextEncoder().encode('__proto__'), 0x01, 0x01]],
  ])('%s', async (_what, bytes) => {
    const cluster = new ManualCluster();
    cluster.client('n1');
    cluster.deliver('c1', 'n1', Uint8Array.from(bytes));
    expect(cluster.seen.at(-1)).toMatchObject({ to: 'c1', message: { type: 'failed', failure: 'refused' } });
    await expectStoreWorks(cluster);
  });

  test.each<[string, Message]>([
    ['digests of an unknown arc', { type: 'digests', digests: [[1e9, 1, 5]] }],
    ['digests of an unknown tree position', { type: 'digests', digests: [[0, 1e12, 5]] }],
    ['leaves of an unknown arc', { type: 'entries', leaves: [[1e9, 16]], entries: [], asks: true }],
    ['leaves of an unknown tree position', { type: 'entries', leaves: [[0, 1e12]], entries: [], asks: true }],
    ['an answer without a request', { type: 'stored', id: [1, 1e9] }],
    ['a ticket without a request', { type: 'admitted', sequence: 1, ticket: [1, 1] }],
    [
      'a hint for an unknown node',
      { type: 'store', id: [1, 1], key: 'a', state: EMPTY_STATE, reason: 'write', hintFor: 'nobody' },
    ],
  ])('%s', async (_what, message) => {
    const cluster = new ManualCluster();
    for (const from of SENDERS) cluster.deliver(from, 'n1', message);
    await expectStoreWorks(cluster);
  });
});
