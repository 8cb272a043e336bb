/**
 * The lock client: outcomes of operations, how long holders rely on their leases, and what they do before they write.
 */
import { describe, expect, test } from 'vitest';
import type { Invocation, Output } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import { Codec } from '../raft/codec.ts';
import type { Message } from '../raft/messages.ts';
import { DidNotHappen } from '../target.ts';
import { ManualRuntime } from '../testing/replication-runtime.ts';
import { LockClient } from './client.ts';
import { lockService } from './codec.ts';
import type { Command, LockTypes, Result } from './messages.ts';

const TTL_MS = 1_000;
const TIMEOUT_MS = 5_000;
const LEASE = { resource: 'a', owner: 'x', ttlMs: TTL_MS };
const CLAIM = { resource: 'a', owner: 'x' };
const TRY = { f: 'tryAcquire', value: LEASE } as const;
const HELD: Result = { is: 'held', owner: 'y', token: 3 };

/** Opens a client whose session is open, too. */
async function open(settings = {}) {
  const runtime = new ManualRuntime<Message<LockTypes>>({
    self: 'c1',
    peers: ['n1'],
    codec: new Codec(lockService.codec),
    // The client gets its sessions at once, so tests see only its other requests.
    answer: (message) =>
      message.type === 'openSession' ? { type: 'session', sequence: message.sequence, session: 1 } : undefined,
  });
  const client = new LockClient(runtime, 'n1', { timeoutMs: TIMEOUT_MS, settings });
  const requested: { readonly sequence: number; readonly command: Command | null }[] = [];
  const requests = () => {
    for (const { message } of runtime.takeSent()) {
      if (message.type === 'command') requested.push(message.request);
      else if (message.type === 'read') requested.push({ sequence: message.sequence, command: null });
    }
    return requested.splice(0);
  };
  /** Answers the pending request. */
  const answer = (result: Result): void => {
    const [request] = requests();
    if (request === undefined) throw new Error('the client has sent no request');
    runtime.deliver('n1', { type: 'result', sequence: request.sequence, result });
  };
  const begin = (invocation: Invocation<LockServiceOps>) => {
    const outcome: { is: Output<LockServiceOps> | Error | undefined } = { is: undefined };
    client.invoke(invocation).then(
      (output) => {
        outcome.is = output;
      },
      (error: Error) => {
        outcome.is = error;
      },
    );
    return outcome;
  };
  const answered = async (invocation: Invocation<LockServiceOps>, result: Result) => {
    const outcome = begin(invocation);
    // A first renewal opens a session.
    await settled();
    answer(result);
    await settled();
    return outcome.is;
  };
  /** Advances the time in small steps, and runs promise continuations in between. */
  const advance = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 5) {
      runtime.advance(Math.min(left, 5));
      await settled();
    }
  };
  const opening = begin(TRY);
  await settled();
  answer(HELD);
  await settled();
  expect(opening.is).toBeInstanceOf(DidNotHappen);
  return { runtime, client, begin, answer, answered, requests, advance };
}

/** Runs all pending promise continuations. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 30; turn++) await Promise.resolve();
}

describe('answers', () => {
  test.each<[string, Invocation<LockServiceOps>, Result, unknown]>([
    ['a grant', TRY, { is: 'granted', token: 5 }, { ...LEASE, token: 5, waitedMs: 0, beliefMs: 900 }],
    ['a refusal', TRY, HELD, new DidNotHappen('a is held by y with token 3')],
    [
      'a list',
      { f: 'list', value: { prefix: 'a' } },
      { is: 'locks', locks: [{ resource: 'a', owner: 'y', token: 3 }] },
      { prefix: 'a', locks: [{ resource: 'a', owner: 'y', token: 3 }] },
    ],
    [
      'a holder',
      { f: 'info', value: { resource: 'a' } },
      { is: 'locks', locks: [{ resource: 'a', owner: 'y', token: 3 }] },
      { resource: 'a', holder: { owner: 'y', token: 3 } },
    ],
    ['no holder', { f: 'info', value: { resource: 'a' } }, { is: 'locks', locks: [] }, { resource: 'a', holder: null }],
    [
      'a held lock',
      { f: 'isLocked', value: { resource: 'a' } },
      { is: 'locks', locks: [{ resource: 'a', owner: 'y', token: 3 }] },
      { resource: 'a', locked: true },
    ],
    [
      'a free lock',
      { f: 'isLocked', value: { resource: 'a' } },
      { is: 'locks', locks: [] },
      { resource: 'a', locked: false },
    ],
    [
      'the content of a resource',
      { f: 'read', value: { resource: 'a' } },
      { is: 'content', value: 4, effects: [] },
      { resource: 'a', value: 4, effects: [] },
    ],
  ])('%s', async (_what, invocation, result, expected) => {
    expect(await (await open()).answered(invocation, result)).toEqual(expected);
  });

  test('no answer: the outcome is unknown', async () => {
    const { begin, advance } = await open();
    const outcome = begin(TRY);
    await advance(TIMEOUT_MS);
    expect(outcome.is).toBeInstanceOf(Error);
    expect(outcome.is).not.toBeInstanceOf(DidNotHappen);
  });
});

describe('a lock that was never held', () => {
  test.each(['renew', 'release', 'crash'] as const)('%s fails without a request', async (f) => {
    const { begin, requests } = await open();
    const outcome = begin(f === 'renew' ? { f, value: LEASE } : { f, value: CLAIM });
    await settled();
    expect(outcome.is).toEqual(new DidNotHappen('a is not held by x'));
    expect(requests()).toEqual([]);
  });
});

describe('a blocking acquire', () => {
  const acquire = { f: 'acquire', value: { ...LEASE, timeoutMs: 1_000 } } as const;

  test('retries with growing pauses, and returns how long it waited', async () => {
    const { begin, answer, requests, advance, runtime } = await open();
    const outcome = begin(acquire);
    const pauses: number[] = [];
    for (let refusals = 0; refusals < 5; refusals++) {
      answer(HELD);
      const since = runtime.clock.monotonic();
      for (let requested = requests(); requested.length === 0; requested = requests()) {
        await advance(5);
        if (runtime.sent.length > 0) break;
      }
      pauses.push((runtime.clock.monotonic() - since) / 1e6);
    }
    // Random pauses between 50% and 150% of 10, 20, 40, 80 and 160 ms.
    pauses.forEach((pause, index) => {
      expect(pause).toBeGreaterThanOrEqual(5 * 2 ** index);
      expect(pause).toBeLessThanOrEqual(15 * 2 ** index + 5);
    });
    answer({ is: 'granted', token: 4 });
    await settled();
    expect(outcome.is).toMatchObject({ token: 4, waitedMs: expect.closeTo(runtime.clock.monotonic() / 1e6, -1) });
  });

  test('fails at its deadline, and does not hold the lock then', async () => {
    const { begin, answer, requests, advance, runtime } = await open();
    const outcome = begin(acquire);
    while (outcome.is === undefined) {
      if (runtime.sent.length > 0) answer(HELD);
      await advance(5);
    }
    expect(outcome.is).toEqual(new DidNotHappen('a was not to be had for 1000 ms: it is held by y with token 3'));
    expect(runtime.clock.monotonic() / 1e6).toBeLessThanOrEqual(1_000);
    await advance(1_000);
    expect(requests()).toEqual([]);
  });
});

describe('a holder', () => {
  const renew = { f: 'renew', value: LEASE } as const;
  const holding = async (settings = {}) => {
    const opened = await open(settings);
    await opened.answered(TRY, { is: 'granted', token: 5 });
    return opened;
  };

  test.each([
    ['careful', 899, true],
    ['careful', 900, false],
    ['trusting', 5_000, true],
  ])('that is %s still renews after %i ms: %s', async (holder, ms, renews) => {
    const { begin, advance, requests } = await holding({ holder });
    await advance(ms);
    const outcome = begin(renew);
    await settled();
    expect(requests()).toHaveLength(renews ? 1 : 0);
    if (!renews) expect(outcome.is).toEqual(new DidNotHappen('the lease of a may have run out'));
  });

  test('counts its lease from when the renewal was sent, not from the answer', async () => {
    const { begin, answer, advance, requests } = await holding();
    await advance(500);
    begin(renew);
    await advance(200);
    answer({ is: 'done' });
    await settled();
    await advance(699);
    begin(renew);
    await settled();
    expect(requests()).toHaveLength(1);
    await advance(1);
    const late = begin(renew);
    await settled();
    expect([late.is, requests()]).toEqual([new DidNotHappen('the lease of a may have run out'), []]);
  });

  test('gives up its lease after the service refused the renewal', async () => {
    const { answered, begin } = await holding({ holder: 'trusting' });
    expect(await answered(renew, { is: 'not-held' })).toEqual(new DidNotHappen('a is not held by x'));
    const release = begin({ f: 'release', value: CLAIM });
    await settled();
    expect(release.is).toEqual(new DidNotHappen('a is not held by x'));
  });

  test('releases with its token', async () => {
    const { begin, requests } = await holding();
    begin({ f: 'release', value: CLAIM });
    expect(requests()).toMatchObject([{ command: { f: 'release', owner: 'x', token: 5 } }]);
  });

  test('that crashes sends no request', async () => {
    const { begin, requests, advance } = await holding();
    const outcome = begin({ f: 'crash', value: CLAIM });
    await advance(TTL_MS);
    expect([outcome.is, requests()]).toEqual([{ ...CLAIM, token: 5 }, []]);
  });
});

describe('work under a lock', () => {
  const increment = { f: 'increment', value: LEASE } as const;
  const runJob = { f: 'runJob', value: LEASE } as const;
  const content = (value: number, effects = 0): Result => ({
    is: 'content',
    value,
    effects: Array.from({ length: effects }, () => ({ owner: 'y', token: 1 })),
  });

  /** Runs an operation with these answers, one for each request. Returns the outcome and the requests. */
  async function work(
    invocation: Invocation<LockServiceOps>,
    answers: readonly (Result | 'silence')[],
    { settings = {}, pauseBefore = -1 } = {},
  ) {
    const { begin, advance, requests, runtime } = await open(settings);
    const outcome = begin(invocation);
    const requested: (string | undefined)[] = [];
    const seen = new Set<number>();
    let next = 0;
    for (let round = 0; round < 3_000 && outcome.is === undefined; round++) {
      for (const { sequence, command } of requests()) {
        // Ignores retries of the same request.
        if (seen.has(sequence)) continue;
        seen.add(sequence);
        requested.push(command?.f);
        const result = command?.f === 'renew' ? { is: 'done' as const } : answers[next++];
        if (result === undefined || result === 'silence') continue;
        // The client is paused before it receives this answer: only the clock advances.
        if (next - 1 === pauseBefore) runtime.advance(TTL_MS);
        runtime.deliver('n1', { type: 'result', sequence, result });
        await settled();
      }
      await advance(5);
    }
    return { is: outcome.is, requested };
  }

  const GRANTED: Result = { is: 'granted', token: 5 };
  const DONE: Result = { is: 'done' };
  const STALE: Result = { is: 'stale', newest: 6 };

  test.each<[string, Invocation<LockServiceOps>, (Result | 'silence')[], requested: string[], unknown]>([
    [
      'an increment reads the number and writes the next one',
      increment,
      [GRANTED, content(7), content(8), DONE],
      ['acquire', 'fetch', 'store', 'release'],
      { ...LEASE, token: 5, value: 8 },
    ],
    [
      'a job that is not done runs',
      runJob,
      [GRANTED, content(0), content(0, 1), DONE],
      ['acquire', 'fetch', 'perform', 'release'],
      { ...LEASE, token: 5, outcome: 'ran' },
    ],
    [
      'a job that is done does not run again',
      runJob,
      [GRANTED, content(0, 1), DONE],
      ['acquire', 'fetch', 'release'],
      { ...LEASE, token: 5, outcome: 'done' },
    ],
    ['a job that another client runs', runJob, [HELD], ['acquire'], new DidNotHappen('a is held by y with token 3')],
    [
      'a write that the fence refuses did not happen',
      increment,
      [GRANTED, content(7), STALE, DONE],
      ['acquire', 'fetch', 'store', 'release'],
      new DidNotHappen('a has seen token 6: token 5 is too old'),
    ],
    [
      'nothing is written after the fence refuses the read',
      increment,
      [GRANTED, STALE, DONE],
      ['acquire', 'fetch', 'release'],
      new DidNotHappen('a has seen token 6: token 5 is too old'),
    ],
    [
      'the work counts even if the release is refused',
      increment,
      [GRANTED, content(7), content(8), { is: 'not-held' }],
      ['acquire', 'fetch', 'store', 'release'],
      { ...LEASE, token: 5, value: 8 },
    ],
  ])('%s', async (_what, invocation, answers, requested, expected) => {
    const done = await work(invocation, answers);
    expect(done.requested).toEqual(requested);
    expect(done.is).toEqual(expected);
  });

  test('a write without an answer has an unknown outcome; without an answer to acquire, nothing happened', async () => {
    const write = await work(increment, [GRANTED, content(7), 'silence'], { settings: { renewal: 'off' } });
    expect(write.is).toBeInstanceOf(Error);
    expect(write.is).not.toBeInstanceOf(DidNotHappen);
    expect((await work(increment, ['silence'])).is).toBeInstanceOf(DidNotHappen);
  });

  test.each([
    ['careful', ['acquire', 'fetch', 'release']],
    ['trusting', ['acquire', 'fetch', 'store', 'release']],
  ])('a %s holder that was paused longer than its lease: %j', async (holder, requested) => {
    const answers = [GRANTED, content(7), content(8), DONE];
    const done = await work(increment, answers, { settings: { holder, renewal: 'off' }, pauseBefore: 1 });
    expect(done.requested).toEqual(requested);
  });

  test('the lease is renewed in the background, every third of the TTL', async () => {
    const renewals = async (settings = {}) => {
      const { requested } = await work(increment, [GRANTED, 'silence'], { settings });
      return requested.filter((f) => f === 'renew').length;
    };
    // The read never gets an answer, so renewals continue until the timeout.
    expect(await renewals()).toBeGreaterThanOrEqual(12);
    expect(await renewals({ renewal: 'off' })).toBe(0);
  });
});

describe('a write with the token of a lock', () => {
  const STORE = { f: 'store', value: CLAIM } as const;
  const content: Result = { is: 'content', value: 0, effects: [] };

  test('needs a lock, and a lease that may still be valid', async () => {
    const { answered, begin, advance } = await open();
    const without = begin(STORE);
    await advance(5);
    expect(without.is).toEqual(new DidNotHappen('a is not held by x'));
    await answered(TRY, { is: 'granted', token: 5 });
    await advance(TTL_MS);
    const late = begin(STORE);
    await advance(5);
    expect(late.is).toEqual(new DidNotHappen('the lease of a may have run out'));
  });

  test('is sent by a trusting holder after its lease, and refused by the fence', async () => {
    const { answered, begin, advance, answer } = await open({ holder: 'trusting' });
    await answered(TRY, { is: 'granted', token: 5 });
    await advance(TTL_MS);
    for (const [result, expected] of [
      [content, { ...CLAIM, token: 5 }],
      [{ is: 'stale', newest: 6 }, new DidNotHappen('a has seen token 6: token 5 is too old')],
    ] as const) {
      const write = begin(STORE);
      await advance(15);
      answer(result);
      await advance(5);
      expect(write.is).toEqual(expected);
    }
  });
});

test('with first-touch, a client has the lock when it has read the resource', async () => {
  const { begin, answer, advance } = await open({ 'first-touch': 'on' });
  for (const [touched, expected] of [
    [
      { is: 'content', value: 0, effects: [] },
      { ...LEASE, token: 5, waitedMs: 0, beliefMs: 900 },
    ],
    // The client may hold the lock, so this is no refusal.
    [{ is: 'stale', newest: 6 }, new Error('a has seen token 6: token 5 is too old')],
  ] as const) {
    const acquired = begin(TRY);
    await advance(5);
    answer({ is: 'granted', token: 5 });
    await advance(5);
    expect(acquired.is).toBeUndefined();
    answer(touched);
    await advance(5);
    expect(acquired.is).toEqual(expected);
    expect(acquired.is).not.toBeInstanceOf(DidNotHappen);
  }
});

test('closing a client ends its operation and its renewals', async () => {
  const { client, begin, advance, requests } = await open();
  const outcome = begin({ f: 'increment', value: LEASE });
  client.close();
  await settled();
  expect(outcome.is).toBeInstanceOf(DidNotHappen);
  requests();
  await advance(TTL_MS * 2);
  expect(requests()).toEqual([]);
});
