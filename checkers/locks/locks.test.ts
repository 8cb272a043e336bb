/** Tests the checkers of locks, each on small histories that it must accept or refuse. */
import { describe, expect, test } from 'vitest';
import type { Vocabulary } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import {
  counted,
  crashed,
  got,
  type Lines,
  lockHistory,
  lost,
  maybeCounted,
  maybeGot,
  nemesis,
  ran,
  read,
  refused,
  released,
  renewed,
  saying,
  seen,
  stored,
} from '../testing/locks.ts';
import { linearizableAs } from './attempts.ts';
import { belief } from './belief.ts';
import { exactlyOnce, fetchAndAdd, lostUpdates } from './effects.ts';
import { expiry } from './expiry.ts';
import { fencedWrites } from './fenced-writes.ts';
import { leaseModel } from './lease-model.ts';
import { tokenOrder } from './tenures.ts';

type Case = readonly [name: string, valid: boolean | 'unknown', because: string, operations: readonly Lines[]];

const { signal } = new AbortController();

async function judge<V extends Vocabulary>(checker: Checker<V>, [, valid, because, operations]: Case): Promise<void> {
  const verdict = await checker.check(lockHistory(...operations), signal);
  const reason = verdict.valid === true ? '' : verdict.because;
  expect([verdict.valid, reason]).toEqual([valid, expect.stringContaining(because)]);
}

const [A, B] = [3, 7];

describe('belief of careful holders', () => {
  const cases: readonly Case[] = [
    ['no client got the lock', 'unknown', 'No lock was granted', [refused(A, [0, 5])]],
    ['one holder after the other', true, '', [got(A, [0, 5], 5), released(A, [500, 505], 5), got(B, [510, 515], 6)]],
    [
      'two holders at the same time',
      false,
      'Clients 3 and 7 both believed that they held lock-1 from 0.200 s to 0.900 s (tokens 5 and 6).',
      [got(A, [0, 5], 5), got(B, [190, 200], 6)],
    ],
    ['a careful holder stops after 90 % of the TTL', true, '', [got(A, [0, 5], 5), got(B, [890, 900], 6)]],
    [
      'a careful holder does not stop earlier',
      false,
      'from 0.899 s to 0.900 s',
      [got(A, [0, 5], 5), got(B, [890, 899], 6)],
    ],
    [
      'a renewal extends the lease from the time when it was sent',
      false,
      'from 1.300 s to 1.400 s',
      [got(A, [0, 5], 5), renewed(A, [500, 700], 5), got(B, [1_290, 1_300], 6)],
    ],
    [
      'a renewal does not extend the lease from its answer',
      true,
      '',
      [got(A, [0, 5], 5), renewed(A, [500, 700], 5), got(B, [1_390, 1_400], 6)],
    ],
    [
      'a renewal that is answered after the lease starts a new time of belief',
      false,
      'from 1.200 s to 1.400 s',
      [got(A, [0, 5], 5), renewed(A, [500, 1_200], 5), got(B, [1_000, 1_100], 6)],
    ],
    [
      'the lease of a blocking acquire starts with the attempt that succeeded',
      false,
      'from 1.300 s to 1.700 s',
      [got(A, [0, 900], 5, 800), got(B, [1_290, 1_300], 6)],
    ],
    [
      'belief ends when the holder begins to release',
      true,
      '',
      [got(A, [0, 5], 5), released(A, [100, 400], 5), got(B, [110, 120], 6)],
    ],
    ['belief ends when the holder crashes', true, '', [got(A, [0, 5], 5), crashed(A, 100, 5), got(B, [110, 120], 6)]],
    [
      'belief ends when the holder learns that the lock is lost',
      true,
      '',
      [got(A, [0, 5], 5), lost(A, [100, 105]), got(B, [100, 110], 6)],
    ],
    [
      'belief lasts until the holder learns that the lock is lost',
      false,
      'from 0.102 s to 0.105 s',
      [got(A, [0, 5], 5), lost(A, [100, 105]), got(B, [100, 102], 6)],
    ],
    [
      'belief ends when the holder continues with another lock',
      true,
      '',
      [got(A, [0, 5], 5), refused(A, [100, 105]), got(B, [100, 102], 6)],
    ],
    [
      'a second holder releases the lock at once',
      false,
      'from 0.200 s to 0.200 s',
      [got(A, [0, 5], 5), got(B, [190, 200], 6), released(B, [200, 205], 6)],
    ],
    ['one client gets the lock twice', true, '', [got(A, [0, 5], 5), got(A, [10, 15], 6)]],
  ];
  test.each(cases)('%s: %s', (...one) => judge(belief({ areCareful: true }), one));
});

describe.each([true, false])('belief that holders state, with areCareful: %s', (areCareful) => {
  const [first, second] = [saying(900, got(A, [0, 5], 5)), saying(900, got(B, [1_090, 1_100], 6))];
  const cases: readonly Case[] = [
    ['ends within the lease', true, '', [first, second]],
    ['outlasts the lease', false, 'from 1.100 s to 1.200 s', [saying(1_200, got(A, [0, 300], 5)), second]],
    ['ends earlier than it could', true, '', [saying(500, got(A, [500, 505], 5)), second]],
    ['ends with the release', true, '', [saying(5_000, got(A, [0, 5], 5)), released(A, [50, 55], 5), second]],
    ['counts a renewal from its answer', false, 'to 1.500 s', [first, saying(1_450, renewed(A, [50, 600], 5)), second]],
    ['counts a renewal that fails', false, 'to 1.200 s', [first, saying(900, lost(A, [300, 2_000])), second]],
    ['does not count a renewal that fails', true, '', [first, saying(600, lost(A, [300, 2_000])), second]],
    ['outlasts a crash', false, 'to 1.200 s', [saying(1_200, got(A, [0, 5], 5)), crashed(A, 50, 5), second]],
    ['ends if a crashed owner gets the lock again', true, '', [first, crashed(A, 50, 5), got(A, [60, 65], 6)]],
    ['ends with the failure', true, '', [first, saying(900, lost(A, [300, 400])), second]],
    ['is shortened', true, '', [saying(5_000, got(A, [0, 5], 5)), saying(100, renewed(A, [50, 55], 5)), second]],
    ['is always over', 'unknown', 'No client relied', [saying(0, got(A, [0, 5], 5))]],
    ['is a text', 'unknown', 'must be a number', [first, saying('NaN', lost(A, [300, 400]))]],
  ];
  test.each(cases)('%s: %s', (...one) => judge(belief({ areCareful }), one));
});

describe('belief of trusting holders', () => {
  const cases: readonly Case[] = [
    [
      'lasts until they learn that the lock is lost',
      false,
      'from 5.005 s to 9.000 s',
      [got(A, [0, 5], 5), got(B, [5_000, 5_005], 6), lost(A, [8_900, 9_000])],
    ],
    [
      'lasts to the end of the history',
      false,
      'from 5.005 s to 7.000 s',
      [got(A, [0, 5], 5), got(B, [5_000, 5_005], 6), refused(9, [6_000, 7_000])],
    ],
    ['ends with a release', true, '', [got(A, [0, 5], 5), released(A, [4_000, 6_000], 5), got(B, [5_000, 5_005], 6)]],
    [
      'ends with the last answer if the holder continued with another lock',
      true,
      '',
      [got(A, [0, 5], 5), renewed(A, [300, 305], 5), got(B, [5_000, 5_005], 6), refused(A, [6_000, 6_005])],
    ],
    [
      'lasts until the last answer if the holder continued with another lock',
      false,
      'from 0.105 s to 0.305 s',
      [got(A, [0, 5], 5), got(B, [100, 105], 6), renewed(A, [300, 305], 5), refused(A, [6_000, 6_005])],
    ],
  ];
  test.each(cases)('%s: %s', (...one) => judge(belief({ areCareful: false }), one));
});

describe('tokens', () => {
  const cases: readonly Case[] = [
    ['do not exist', 'unknown', 'there are no tokens', []],
    ['grow', true, '', [got(A, [0, 5], 5), got(B, [10, 15], 9)]],
    [
      'decrease',
      false,
      'Client 7 got lock-1 with token 4 at 0.015 s, although client 3 had got it with token 5 at 0.005 s.',
      [got(A, [0, 5], 5), got(B, [10, 15], 4)],
    ],
    ['decrease for one client at one instant', false, 'token 4', [got(A, [0, 5], 5), got(A, [5, 9], 4)]],
    ['of concurrent grants may have any order', true, '', [got(A, [0, 20], 5), got(B, [10, 15], 4)]],
    [
      'are used twice',
      false,
      'Clients 3 and 7 got the same token 5 for two grants of lock-1, at 0.020 s and at 0.015 s.',
      [got(A, [0, 20], 5), got(B, [10, 15], 5)],
    ],
    [
      'decrease after a concurrent grant',
      false,
      'token 6',
      [got(A, [0, 20], 6), got(B, [10, 15], 7), got(9, [30, 35], 6.5)],
    ],
  ];
  test.each(cases)('%s: %s', (...one) => judge(tokenOrder, one));
});

describe('expiry', () => {
  const crashedHolder = [got(A, [0, 5], 5), crashed(A, 100, 5)];
  const cases: readonly Case[] = [
    ['no client got the lock', 'unknown', 'No lock was granted', [refused(A, [0, 5])]],
    [
      'every holder released the lock',
      'unknown',
      'without a release',
      [got(A, [0, 5], 5), released(A, [9, 10], 5), got(B, [10, 15], 6)],
    ],
    ['the lock of a crashed holder is granted after its TTL', true, '', [...crashedHolder, got(B, [1_000, 1_005], 6)]],
    [
      'the lock of a crashed holder is granted before its TTL',
      false,
      'A lease ended too early: lock-1 was granted to client 7 (token 6) at 0.505 s, although it was promised to client 3, which crashed at 0.100 s, until 0.900 s (token 5).',
      [...crashedHolder, got(B, [500, 505], 6)],
    ],
    [
      'a renewal extends the lease',
      false,
      'until 1.300 s',
      [got(A, [0, 5], 5), renewed(A, [400, 410], 5), got(B, [1_000, 1_005], 6)],
    ],
    [
      'a release ends the lease',
      true,
      '',
      [...crashedHolder, got(B, [1_000, 1_005], 6), released(B, [1_010, 1_015], 6), got(A, [1_020, 1_025], 7)],
    ],
    [
      'a holder releases the lock after a renewal failed',
      'unknown',
      'without a release',
      [got(A, [0, 5], 5), lost(A, [10, 15]), released(A, [20, 25], 5), got(B, [30, 35], 6)],
    ],
    [
      'a release without an answer may end the lease',
      'unknown',
      'without a release',
      [got(A, [0, 5], 5), [[10, A, 'invoke', 'release', { resource: 'lock-1', owner: 'x' }]], got(B, [500, 505], 6)],
    ],
    [
      'the holder learns too early that the lock is lost',
      false,
      'promised to client 3 until 0.900 s',
      [got(A, [0, 5], 5), lost(A, [300, 310]), got(B, [500, 505], 6)],
    ],
    [
      'a request times out at the start of the run',
      true,
      '',
      [refused(B, [0, 1], 'no answer'), refused(B, [1, 2], 'no answer'), got(A, [3, 5], 5), got(B, [1_000, 1_005], 6)],
    ],
    [
      'a request without an answer waits for the first leader',
      true,
      '',
      [
        maybeGot(9, [0, 1]),
        seen(8, [0, 4_000], null),
        refused(B, [4_100, 4_105]),
        got(A, [5_100, 5_105], 5),
        got(B, [7_000, 7_005], 6),
      ],
    ],
    [
      'a lock is never granted again, and the error does not say why',
      'unknown',
      'The error "no leader" does not say that somebody holds it.',
      [...crashedHolder, refused(B, [9_000, 9_005], 'no leader')],
    ],
    [
      'a lock never becomes free',
      false,
      'lock-1 was still refused to client 7 at 9.000 s, although every lease of it must have ended by 2.058 s.',
      [...crashedHolder, refused(B, [9_000, 9_005])],
    ],
    [
      'a refusal before the lease ended',
      'unknown',
      'without a release',
      [...crashedHolder, refused(B, [2_000, 2_005])],
    ],
    [
      'a request of unknown outcome may have got the lock',
      'unknown',
      'without a release',
      [...crashedHolder, maybeGot(9, [2_000, 7_000]), refused(B, [9_000, 9_005])],
    ],
    [
      'the lease of a request of unknown outcome ends, too',
      false,
      'by 10.053 s',
      [...crashedHolder, maybeGot(9, [2_000, 7_000]), refused(B, [11_000, 11_005])],
    ],
    [
      'refusals under faults are allowed',
      'unknown',
      'without a release',
      [...crashedHolder, nemesis(50, 'start-kill'), refused(B, [60_000, 60_005])],
    ],
    [
      'refusals are allowed until the faults are healed, a leader is elected and a TTL has passed',
      'unknown',
      'without a release',
      [...crashedHolder, nemesis(50, 'start-kill'), nemesis(9_000, 'heal-all'), refused(B, [16_000, 16_005])],
    ],
    [
      'a refusal after the cluster is healthy again',
      false,
      'by 16.053 s',
      [...crashedHolder, nemesis(50, 'start-kill'), nemesis(9_000, 'heal-all'), refused(B, [16_100, 16_105])],
    ],
  ];
  test.each(cases)('%s: %s', (...one) => judge(expiry, one));

  test('reports how long the locks of crashed holders stayed locked', async () => {
    const history = lockHistory<LockServiceOps>(
      ...crashedHolder,
      got(B, [1_000, 1_005], 6),
      crashed(B, 1_105, 6),
      got(A, [2_200, 2_305], 7),
    );
    const { evidence } = await expiry.check(history, signal);
    expect(evidence).toMatchObject({ freedAfterCrash: 2, soonestAfterCrashMs: 905, latestAfterCrashMs: 1_200 });
  });
});

describe('the order of leases', () => {
  const cases: readonly Case[] = [
    ['tokens begin at 0', true, '', [got(A, [0, 5], 0), got(B, [10, 15], 1)]],
    ['tokens increase', true, '', [got(A, [0, 5], 5), got(B, [10, 15], 6)]],
    ['a token decreases', false, 'got lock-1 with token 4, but token 5', [got(A, [0, 5], 5), got(B, [10, 15], 4)]],
    [
      'the newest grant is renewed and released',
      true,
      '',
      [got(A, [0, 5], 5), renewed(A, [6, 7], 5), released(A, [8, 9], 5)],
    ],
    [
      'an older grant is renewed',
      false,
      'renewed lock-1 with token 5, but token 6',
      [got(A, [0, 5], 5), got(B, [10, 15], 6), renewed(A, [20, 25], 5)],
    ],
    [
      'an older grant is released',
      false,
      'released lock-1 with token 5, but token 6',
      [got(A, [0, 5], 5), got(B, [10, 15], 6), released(A, [20, 25], 5)],
    ],
    [
      'a grant is renewed after its release',
      false,
      'No legal order of the operations explains',
      [got(A, [0, 5], 5), released(A, [6, 7], 5), renewed(A, [8, 9], 5)],
    ],
    [
      'a holder is read whose grant was not answered',
      true,
      '',
      [got(A, [0, 5], 5), maybeGot(B, [6, 7]), seen(9, [8, 9], { owner: '7', token: 6 })],
    ],
    [
      'an old holder is read',
      false,
      'found lock-1 with token 5, but token 6',
      [got(A, [0, 5], 5), got(B, [6, 7], 6), seen(9, [8, 9], { owner: '3', token: 5 })],
    ],
    ['a lock may be free at any time', true, '', [got(A, [0, 5], 5), seen(9, [6, 7], null), renewed(A, [8, 9], 5)]],
  ];
  test.each(cases)('%s: %s', (...one) => judge(linearizableAs(leaseModel, {}), one));
});

const counters: readonly Case[] = [
  ['values increase by one', true, '', [counted(A, [0, 5], 1), counted(B, [6, 9], 2), read(9, [10, 11], 2)]],
  [
    'an increment of unknown outcome may have happened',
    true,
    '',
    [counted(A, [0, 5], 1), maybeCounted(B, [6, 9], 'info'), read(9, [10, 11], 2)],
  ],
  [
    'an increment of unknown outcome may not have happened',
    true,
    '',
    [counted(A, [0, 5], 1), maybeCounted(B, [6, 9], 'info'), read(9, [10, 11], 1)],
  ],
];

describe('lost updates', () => {
  const cases: readonly Case[] = [
    ['a counter that nobody raised is not 0', false, 'read 5', [read(9, [10, 11], 5)]],
    ['no increment succeeded', 'unknown', 'No increment succeeded', [read(9, [10, 11], 0)]],
    ...counters,
    [
      'two increments return the same value',
      false,
      'Clients 3 and 7 both counted lock-1 up to 1, at 0.005 s and at 0.009 s: one of the two increments is lost (tokens 4 and 5).',
      [counted(A, [0, 5], 1, 4), counted(B, [6, 9], 1, 5)],
    ],
    [
      'a read misses an increment',
      false,
      'Client 9 read 0 from lock-1 at 0.011 s, although 1 increments had been acknowledged and 1 had begun.',
      [counted(A, [0, 5], 1), read(9, [10, 11], 0)],
    ],
    [
      'a read counts an increment that failed',
      false,
      'read 2',
      [counted(A, [0, 5], 1), maybeCounted(B, [6, 9], 'fail'), read(9, [10, 11], 2)],
    ],
  ];
  test.each(cases)('%s: %s', (...one) => judge(lostUpdates, one));
});

describe('the order of increments', () => {
  const cases: readonly Case[] = [
    ...counters,
    ['a value is skipped', false, 'increment lock-1 -> 3', [counted(A, [0, 5], 1), counted(B, [6, 9], 3)]],
    [
      'a value is returned twice',
      false,
      'both incremented lock-1 to 1',
      [counted(A, [0, 5], 1), counted(B, [6, 9], 1)],
    ],
    [
      'an old value is read',
      false,
      'read 0 from lock-1, but it was at least 1',
      [counted(A, [0, 5], 1), read(9, [10, 11], 0)],
    ],
  ];
  test.each(cases)('%s: %s', (...one) => judge(linearizableAs(fetchAndAdd, {}), one));
});

describe('exactly once', () => {
  const cases: readonly Case[] = [
    ['no job was run', 'unknown', 'No job was run', [read(9, [0, 1], 0)]],
    ['an effect occurs twice, and no run was answered', false, 'had occurred 2 times', [read(9, [0, 1], 0, 1, 2)]],
    ['an effect disappears', false, 'is lost', [read(9, [0, 1], 0, 1), read(9, [2, 3], 0)]],
    ['no job was read', 'unknown', 'No job was run and then read', [ran(A, [0, 5], 'ran', 1)]],
    [
      'a job is run once, and then found done',
      true,
      '',
      [ran(A, [0, 5], 'ran', 1), ran(B, [6, 9], 'done', 2), read(9, [10, 11], 0, 1)],
    ],
    [
      'two clients run a job',
      false,
      'Clients 3 and 7 both ran lock-1, by 0.005 s and by 0.009 s (tokens 1 and 2).',
      [ran(A, [0, 5], 'ran', 1), ran(B, [6, 9], 'ran', 2), read(9, [10, 11], 0, 1, 2)],
    ],
    [
      'a job has two effects, and only one client received the answer',
      false,
      'The effect of lock-1 had occurred 2 times by 0.011 s: by client o1 with token 1, by client o2 with token 2.',
      [ran(A, [0, 5], 'ran', 1), read(9, [10, 11], 0, 1, 2)],
    ],
    [
      'a job without an effect is reported as done',
      false,
      'Client 3 was told at 0.005 s that lock-1 was done, but it had no effect until 0.011 s.',
      [ran(A, [0, 5], 'done', 1), read(9, [10, 11], 0)],
    ],
    ['a read before the answer may find no effect', true, '', [ran(A, [0, 20], 'ran', 1), read(9, [10, 11], 0)]],
  ];
  test.each(cases)('%s: %s', (...one) => judge(exactlyOnce, one));
});

describe('fenced writes', () => {
  const cases: readonly Case[] = [
    ['nobody writes', 'unknown', 'No write under a lock succeeded.', [got(A, [0, 5], 5)]],
    [
      'each holder writes with its token',
      true,
      '',
      [got(A, [0, 5], 5), stored(A, [6, 7], 5), got(B, [10, 15], 6), stored(B, [16, 17], 6)],
    ],
    [
      'a write that began before the new grant was known may succeed',
      true,
      '',
      [got(A, [0, 5], 5), got(B, [10, 15], 6), stored(A, [15, 30], 5)],
    ],
    [
      'a former holder writes after the new grant',
      false,
      'client 3 wrote to lock-1 at 0.016 s with token 5, although client 7 had got the lock with token 6 at 0.015 s.',
      [got(A, [0, 5], 5), got(B, [10, 15], 6), stored(A, [16, 17], 5)],
    ],
    [
      'a late grant of an old token changes nothing',
      false,
      'with token 5',
      [got(A, [0, 5], 5), got(B, [10, 15], 7), got(9, [8, 18], 6), stored(A, [19, 20], 5)],
    ],
  ];
  test.each(cases)('%s: %s', (...one) => judge(fencedWrites, one));
});

test('a witness leaves out what the holder did with another lock', async () => {
  const history = lockHistory<LockServiceOps>(got(A, [0, 5], 5), got(B, [190, 200], 6), refused(A, [300, 305]));
  const verdict = await belief({ areCareful: true }).check(history, signal);
  expect(verdict).toMatchObject({
    valid: false,
    witness: { operations: [{ text: 'tryAcquire lock-1 -> token 5' }, { text: 'tryAcquire lock-1 -> token 6' }] },
  });
});

test('a witness has the operations that prove the violation', async () => {
  const history = lockHistory<LockServiceOps>(
    got(A, [0, 5], 5),
    renewed(A, [10, 12], 5),
    got(B, [190, 200], 6),
    refused(9, [300, 305]),
  );
  const verdict = await belief({ areCareful: true }).check(history, signal);
  expect(verdict.valid === false && verdict.witness).toEqual({
    minimal: true,
    operations: [
      {
        id: 0,
        process: A,
        call: 0,
        callTime: 0,
        return: 1,
        returnTime: 5e6,
        outcome: 'ok',
        text: 'tryAcquire lock-1 -> token 5',
      },
      {
        id: 2,
        process: A,
        call: 2,
        callTime: 10e6,
        return: 3,
        returnTime: 12e6,
        outcome: 'ok',
        text: 'renew lock-1 -> token 5',
      },
      {
        id: 4,
        process: B,
        call: 4,
        callTime: 190e6,
        return: 5,
        returnTime: 200e6,
        outcome: 'ok',
        text: 'tryAcquire lock-1 -> token 6',
      },
    ],
  });
});
