/** A node of the lock service: lease expiry by its clock, and malformed requests from clients. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Codec } from '../raft/codec.ts';
import type { Message } from '../raft/messages.ts';
import type { RaftNode } from '../raft/node.ts';
import { ManualDisk, ManualRuntime } from '../testing/replication-runtime.ts';
import { damaged } from '../testing/spoilt.ts';
import { lockService } from './codec.ts';
import { locks } from './index.ts';
import type { LockMachine } from './machine.ts';
import { type Command, type LockTypes, NO_STAMP, type Result } from './messages.ts';

const ELECTION_MS = 300;
const HEARTBEAT_MS = 50;
const codec = new Codec(lockService.codec);

/** Starts a cluster of one node, which elects itself. Every sync finishes at once. */
function start(disk = new ManualDisk(), settings = {}) {
  const runtime = new ManualRuntime({ self: 'n1', peers: [], codec, disk });
  const node = locks.start?.(runtime, { settings }) as RaftNode<LockTypes, LockMachine>;
  let sequence = 0;
  let session = 0;
  const settle = (): Message<LockTypes>[] => {
    disk.finishSyncs();
    return runtime.takeSent().map(({ message }) => message);
  };
  const advance = (ms: number): void => {
    for (let left = ms; left > 0; left -= HEARTBEAT_MS) {
      runtime.advance(Math.min(left, HEARTBEAT_MS));
      settle();
    }
  };
  const request = (command: Command): Result | string | undefined => {
    runtime.deliver('c1', { type: 'command', request: { session, sequence: ++sequence, command } });
    const [answer] = settle();
    return answer?.type === 'result' ? answer.result : answer?.type === 'rejected' ? answer.reason : undefined;
  };
  advance(ELECTION_MS + HEARTBEAT_MS);
  expect(node.status().primary).toBe(true);
  const openSession = (): number => {
    runtime.deliver('c1', { type: 'openSession', sequence: ++sequence });
    const [answer] = settle();
    if (answer?.type !== 'session') throw new Error('no session');
    return answer.session;
  };
  const changeSession = (): number => {
    session = openSession();
    return session;
  };
  changeSession();
  openSession();
  return { runtime, node, disk, request, advance, settle, changeSession };
}

const acquire = (owner: string, ttlMs: number): Command => ({
  f: 'acquire',
  resource: 'a',
  owner,
  ttlMs,
  stamp: NO_STAMP,
});

describe('a 30 s lock whose holder crashes after 10 s', () => {
  test('can be acquired by another client after 20 more seconds, and not earlier', () => {
    const { request, advance } = start();
    expect(request(acquire('x', 30_000))).toEqual({ is: 'granted', token: 1 });
    advance(10_000);
    expect(request(acquire('y', 30_000))).toEqual({ is: 'held', owner: 'x', token: 1 });
    advance(20_000 - HEARTBEAT_MS);
    expect(request(acquire('y', 30_000))).toEqual({ is: 'held', owner: 'x', token: 1 });
    // The leader checks leases at every heartbeat.
    advance(2 * HEARTBEAT_MS);
    expect(request(acquire('y', 30_000))).toEqual({ is: 'granted', token: 2 });
  });

  test('stays held for another 30 s after a restart of the service, and its next token is higher', () => {
    const { request, advance, disk } = start();
    request(acquire('x', 30_000));
    advance(29_000);
    // A new session, because the sequence numbers start again.
    const again = start(disk.afterCrash());
    again.advance(29_000);
    expect(again.request(acquire('y', 30_000))).toEqual({ is: 'held', owner: 'x', token: 1 });
    again.advance(2_000);
    expect(again.request(acquire('y', 30_000))).toEqual({ is: 'granted', token: 2 });
  });

  test('does not expire early if the wall clock jumps, unless expiry is absolute', () => {
    for (const [expiry, result] of [
      ['relative', { is: 'held', owner: 'x', token: 1 }],
      ['absolute', { is: 'granted', token: 2 }],
    ] as const) {
      const { runtime, request, advance } = start(new ManualDisk(), { expiry });
      request(acquire('x', 30_000));
      runtime.bump(40_000);
      advance(2 * HEARTBEAT_MS);
      expect(request(acquire('y', 30_000))).toEqual(result);
    }
  });
});

describe('an invalid request is answered with an error, and the node keeps running', () => {
  const granted = { is: 'granted', token: 1 };
  test.each<[string, Command, says: string]>([
    ['a TTL of 0', acquire('x', 0), 'a TTL of at least 1 ms'],
    ['a negative TTL', acquire('x', -1), 'a whole number'],
    ['an empty resource name', { f: 'release', resource: '', owner: 'x', token: 1 }, 'a resource with a name'],
    [
      'an expiry, which only the leader can propose',
      { f: 'expire', resource: 'a', token: 1, renewals: 0 },
      'a client cannot ask for it',
    ],
  ])('%s', (_what, command, says) => {
    const { request, node } = start();
    expect(request(command)).toContain(says);
    expect(node.status().primary).toBe(true);
    expect(request(acquire('x', 1_000))).toEqual(granted);
  });

  test.each<[string, Uint8Array]>([
    ['an empty message', new Uint8Array()],
    ['garbage', Uint8Array.of(0xc1, 0xff, 3)],
    ['text', new TextEncoder().encode('GET / HTTP/1.1')],
    ['a list of 4 billion fields', Uint8Array.of(0xdd, 0xff, 0xff, 0xff, 0xff)],
    ['a list in a list, 100,000 deep', new Uint8Array(100_000).fill(0x91)],
  ])('%s', (_what, bytes) => {
    const { runtime, request, settle } = start();
    runtime.deliverBytes('c1', bytes);
    expect(settle()).toEqual([
      { type: 'rejected', sequence: 0, reason: expect.stringContaining('not a valid message') },
    ]);
    expect(request(acquire('x', 1_000))).toEqual(granted);
  });

  const resource = 'b';
  const claim = { resource, owner: 'y', token: 1 };
  const work = { resource, isFenced: true, token: 1 };
  const messages: readonly Message<LockTypes>[] = [
    ...[
      { ...acquire('y', 1_000), resource },
      { f: 'renew' as const, ...claim, ttlMs: 1_000, stamp: NO_STAMP },
      { f: 'release' as const, ...claim },
      { f: 'expire' as const, resource, token: 1, renewals: 0 },
      { f: 'fetch' as const, ...work },
      { f: 'store' as const, ...work, value: 7 },
      { f: 'perform' as const, ...work, owner: 'y' },
    ].map((command, index) => ({
      type: 'command' as const,
      request: { session: 3, sequence: index + 1, command },
    })),
    { type: 'read', sequence: 9, query: { f: 'lock', resource } },
    { type: 'read', sequence: 10, query: { f: 'locks', prefix: resource } },
    { type: 'read', sequence: 11, query: { f: 'content', resource, isFenced: false } },
    { type: 'requestVote', isTransfer: false, term: 9, lastLogIndex: 9, lastLogTerm: 9, preVote: false },
    { type: 'notLeader', sequence: 1, leader: 'n9' },
  ];

  test('random bytes and damaged messages', async () => {
    const { runtime, request, node, advance, settle, changeSession } = start();
    const counts: { [type: string]: number } = {};
    await fc.assert(
      fc.property(
        fc.oneof(fc.uint8Array({ maxLength: 40 }), damaged(messages.map((message) => codec.encode(message)))),
        (bytes) => {
          runtime.deliverBytes('c1', bytes);
          for (const { type } of settle()) counts[type] = (counts[type] ?? 0) + 1;
        },
      ),
      { numRuns: 2_000 },
    );
    // Some messages were refused, others were still valid.
    expect(Math.min(counts.rejected ?? 0, counts.result ?? 0)).toBeGreaterThan(100);
    advance(1_000);
    expect(node.status().primary).toBe(true);
    // A damaged message may have been a request of the first session. None of them can have touched this lock.
    changeSession();
    expect(request({ ...acquire('x', 1_000), resource: 'untouched' })).toEqual(granted);
  });
});

test('a release of a lock that was never held is refused', () => {
  const { request } = start();
  expect(request({ f: 'release', resource: 'a', owner: 'x', token: 1 })).toEqual({ is: 'not-held' });
});

test('a retried command is answered again, but executed once', () => {
  const { runtime, settle, changeSession } = start();
  const request = { session: changeSession(), sequence: 9, command: acquire('x', 1_000) };
  for (let copy = 0; copy < 2; copy++) runtime.deliver('c1', { type: 'command', request });
  const answer = { type: 'result', sequence: 9, result: { is: 'granted', token: 1 } };
  expect(settle()).toEqual([answer, answer]);
});

test('the workload reentrant-lock refuses the settings that it would ignore', () => {
  const plan = { nodes: 3, workload: 'reentrant-lock' };
  expect(locks.refuse?.({ 'ttl-ms': 100, renewal: 'off', holder: 'careful' }, plan)).toContain(
    '--ttl-ms, --renewal, or',
  );
  expect(locks.refuse?.({ 'ttl-ms': 2_000, reentrant: 'on' }, plan)).toBeUndefined();
  expect(locks.refuse?.({ 'ttl-ms': 100 }, { ...plan, workload: 'lock' })).toBeUndefined();
});
