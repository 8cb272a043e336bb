/**
 * Checks small histories in the dialects of Jepsen's tests, and expects the verdict that their authors would give. Each
 * history is written as `process type f value [error]` events, which the test converts to EDN.
 */
import { describe, expect, test } from 'vitest';
import { decodeHistory } from '../../histories/index.ts';
import type { NilReading } from '../../histories/nil-reads.ts';
import { judgeFile } from '../actions/check/judge-history.ts';
import type { Judgement } from '../actions/check/judgement.ts';
import { trial } from '../testing/fuzz/readers/property.ts';

const { signal } = new AbortController();

/** Events such as `0 ok read [1 2]`, separated by `|`. The text after a semicolon is the error. */
function ednOf(lines: string): string {
  const events = lines.split('|').map((line) => {
    const [, process, type, f, value, error] =
      /^\s*(\d+) (\w+) (\w+)(?: ([^;]+))?(?:;\s*(.*))?$/.exec(line.trim()) ?? [];
    if (f === undefined) throw new Error(`no event: ${line}`);
    const because = error === undefined ? '' : `, :error ${error}`;
    return `{:process ${process}, :type :${type}, :f :${f}, :value ${value?.trim() ?? 'nil'}${because}}`;
  });
  return events.join('\n');
}

function judge(lines: string, model?: string, nil?: NilReading): Promise<Judgement> {
  return judgeFile({ ...decodeHistory(ednOf(lines), 'x.edn'), name: 'x.edn', model, nil, judging: { signal } });
}

const wrote1 = '0 invoke write 1 | 0 ok write 1';
const readNil = '0 invoke read | 0 ok read nil';

const registers: readonly (readonly [what: string, lines: string, valid: Judgement['valid'], says?: string])[] = [
  ['a read of nil before the first write', `${readNil} | ${wrote1}`, true],
  ['a read of nil after a write, if the meaning of nil is unclear', `${wrote1} | ${readNil}`, 'unknown', '--nil seen'],
  ['the same, if an unset register was read as nil before', `${readNil} | ${wrote1} | ${readNil}`, false, 'Stale read'],
  ['a history that is invalid for both meanings of nil', `${wrote1} | ${readNil} | 0 invoke read | 0 ok read 2`, false],
  [
    'a failed cas without an error',
    `${wrote1} | 1 invoke cas [1 2] | 1 fail cas [1 2]`,
    'unknown',
    'failed-cas=compared',
  ],
  [
    'the same, if reads also fail without an error',
    `${readNil} | 1 invoke read | 1 fail read | ${wrote1} | 1 invoke cas [1 2] | 1 fail cas [1 2]`,
    true,
  ],
  ...['precondition-failed', 'value-mismatch', 'did-not-succeed', 'cas-failed'].map(
    (error) =>
      [
        `a cas that failed by :${error}`,
        `${wrote1} | 1 invoke cas [1 2] | 1 fail cas [1 2]; :${error}`,
        false,
      ] as const,
  ),
  ...['connection-refused', 'timeout', 'leader-stepping-down', 'not-leader', '[:conn-refused "x"]'].map(
    (error) =>
      [
        `a cas that failed by ${error}`,
        `${readNil} | ${wrote1} | 1 invoke cas [1 2] | 1 fail cas [1 2]; ${error.startsWith('[') ? error : `:${error}`}`,
        true,
      ] as const,
  ),
  [
    'a register that started at 0',
    '0 invoke read | 0 ok read 0 | 0 invoke cas [0 3] | 0 ok cas [0 3]',
    'unknown',
    'if it began at 0; use --model cas-register:0',
  ],
  ['a register of the keyword :nil', '0 invoke read | 0 ok read :nil', 'unknown', '--model \'cas-register:"nil"\''],
  [
    'a value that a failed write carried',
    '0 invoke read | 1 invoke write 3 | 1 fail write 3; :unavailable | 0 ok read 3',
    false,
  ],
  [
    'keys with different start values',
    '0 invoke read [1 nil] | 0 ok read [1 5] | 0 invoke read [2 nil] | 0 ok read [2 6]',
    'unknown',
    `'cas-register:{"1":5,"2":6}'`,
  ],
  [
    'a read of a value that was never written',
    `${wrote1} | 0 invoke read | 0 ok read 7`,
    false,
    'which nobody had written',
  ],
  ['a read of a vector', '0 invoke write [1 2] | 0 ok write [1 2] | 0 invoke read | 0 ok read [1 2]', true],
  [
    'another vector than the one written',
    '0 invoke write [1 2] | 0 ok write [1 2] | 0 invoke read | 0 ok read [2 1]',
    false,
  ],
  [
    'a map with its keys in another order',
    '0 invoke write {:a 1 :b 2} | 0 ok write {:a 1 :b 2} | 0 invoke read | 0 ok read {:b 2 :a 1}',
    true,
  ],
  [
    'independent keys',
    '0 invoke write [1 2] | 0 ok write [1 2] | 0 invoke read [1 nil] | 0 ok read [1 2] | 0 invoke read [2 nil] | 0 ok read [2 nil]',
    true,
  ],
  [
    'booleans',
    '0 invoke write true | 0 ok write true | 0 invoke read | 0 ok read "true"',
    false,
    'differ in type alone',
  ],
  [
    'a text and a number',
    '0 invoke write 83 | 0 ok write 83 | 0 invoke read | 0 ok read "83"',
    'unknown',
    '--assume wrapped=inner',
  ],
];

/** As in Jepsen's Hazelcast test: each request has a number, and only a success names the client. */
const hazelcast = (process: number, f: string, uid: number, client: string, fence = 0): string =>
  `${process} invoke ${f} ${uid} | ${process} ok ${f} {:client "${client}" :fence ${fence} :uid ${uid}}`;
const heldOnce = `${hazelcast(0, 'acquire', 1, 'a', 5)} | ${hazelcast(0, 'release', 2, 'a')}`;
const heldTwice = `${hazelcast(0, 'acquire', 1, 'a', 5)} | ${hazelcast(0, 'acquire', 2, 'a', 5)}`;
const releasedBlindly = `${heldOnce} | 1 invoke acquire 3 | 1 info acquire 3 | ${hazelcast(3, 'release', 4, 'b')}`;
const releasedLate = `${heldOnce} | 1 invoke release 3 | 1 info release 3 | ${hazelcast(3, 'acquire', 4, 'b', 6)} | ${hazelcast(0, 'acquire', 5, 'a', 7)}`;
const twoPermits = `${hazelcast(0, 'acquire', 1, 'a')} | ${hazelcast(1, 'acquire', 2, 'b')}`;

const twoQueues = '0 invoke enqueue 1 :key "a" | 0 ok enqueue 1 | 0 invoke enqueue 2 :key "b" | 0 ok enqueue 2';

const bankRead = (balances: string): string => `0 invoke read | 0 ok read ${balances}`;
const moved = `${bankRead('{0 5, 1 5}')} | 0 invoke transfer {:from 0 :to 1 :amount 5} | 0 ok transfer`;

const others: readonly (readonly [what: string, lines: string, valid: Judgement['valid'], model?: string])[] = [
  ['a bank that is read as nil', `${moved} | ${bankRead('nil')}`, 'unknown'],
  ['the same as a bank', `${moved} | ${bankRead('nil')}`, 'unknown', 'bank'],
  ['a read of a bank without an empty account', `${moved} | ${bankRead('{1 10}')}`, true],
  ['a read of a bank without a full account', `${moved} | ${bankRead('{0 0}')}`, 'unknown'],
  ['the same if it is named a bank', `${moved} | ${bankRead('{0 0}')}`, 'unknown', 'bank'],
  ['fences of Hazelcast', `${heldOnce} | ${hazelcast(1, 'acquire', 3, 'b', 6)}`, true],
  ['a fence of Hazelcast that falls', `${heldOnce} | ${hazelcast(1, 'acquire', 3, 'b', 4)}`, false],
  ['a release of a fence that nobody saw', releasedBlindly, true],
  ['the same as a fenced-lock', releasedBlindly, true, 'fenced-lock'],
  ['a release that timed out, and may end a later tenure', releasedLate, true],
  ['the same if it is named a fenced-lock', releasedLate, true, 'fenced-lock'],
  ['a holder that gets its fence again', heldTwice, 'unknown'],
  ['the same if that is allowed', heldTwice, true, 'reentrant-fenced-mutex'],
  ['the same if it is not', heldTwice, false, 'fenced-mutex'],
  ['a second holder of a reentrant lock', `${heldTwice} | ${hazelcast(1, 'acquire', 3, 'b', 6)}`, false],
  ['two holders without fences', twoPermits, 'unknown'],
  ['the same as a semaphore', twoPermits, true, 'semaphore'],
  [
    'locks with names',
    '0 invoke acquire {:lock 1} | 0 ok acquire | 1 invoke acquire {:lock 2} | 1 ok acquire',
    'unknown',
  ],
  [
    'a drain in another order',
    '0 invoke enqueue 1 | 0 ok enqueue 1 | 0 invoke enqueue 2 | 0 ok enqueue 2 | 1 invoke drain | 1 ok drain [2 1]',
    'unknown',
  ],
  [
    'a word for an empty queue',
    '0 invoke enqueue 1 | 0 ok enqueue 1 | 0 invoke dequeue | 0 ok dequeue 1 | 0 invoke dequeue | 0 ok dequeue :empty',
    'unknown',
  ],
  [
    'the same word as a value',
    '0 invoke enqueue :empty | 0 ok enqueue :empty | 0 invoke dequeue | 0 ok dequeue :empty',
    true,
  ],
  [
    'keys that only the answers name',
    '0 invoke write [1 5] | 0 ok write [1 5] | 0 invoke write [2 6] | 0 ok write [2 6] | 0 invoke read | 0 ok read [1 5]',
    'unknown',
  ],
  [
    'a stale read with such keys',
    '0 invoke write [1 5] | 0 ok write [1 5] | 0 invoke write [2 6] | 0 ok write [2 6] | 0 invoke write [1 7] | 0 ok write [1 7] | 0 invoke read | 0 ok read [1 5]',
    false,
  ],
  [
    'a cas with such keys',
    '0 invoke write [1 5] | 0 ok write [1 5] | 0 invoke cas [1 [5 6]] | 0 ok cas [1 [5 6]] | 0 invoke read | 0 ok read [1 6]',
    'unknown',
  ],
  ['a key that only the completion has', `${twoQueues} | 0 invoke dequeue | 0 ok dequeue 2 :key "b"`, true],
  [
    'the same after a dequeue without an answer',
    `${twoQueues} | 1 invoke dequeue | 0 invoke dequeue | 0 ok dequeue nil :key "b"`,
    'unknown',
  ],
  [
    'an empty text after a delete',
    '0 invoke put ["a" "x"] | 0 ok put | 0 invoke delete "a" | 0 ok delete | 0 invoke get "a" | 0 ok get ""',
    'unknown',
  ],
  [
    'sessions that share a register',
    '0 invoke put 1 :session 1 | 0 ok put 1 :session 1 | 1 invoke get nil :session 2 | 1 ok get 1 :session 2',
    true,
  ],
  [
    'sessions that share a counter',
    '0 invoke add 1 :session 1 | 0 ok add 1 :session 1 | 1 invoke read nil :session 2 | 1 ok read 1 :session 2',
    true,
  ],
  ['times in two units', '0 invoke write 1 :time 1766700000 | 0 ok write 1 :time 1766700001000', 'unknown'],
  [
    'dates that differ by nanoseconds',
    ['0 invoke write 1', '0 ok write 1', '1 invoke read', '1 ok read 7', '2 invoke write 7', '2 ok write 7']
      .map(
        (event, at) =>
          `${event.replace(/read$/, 'read nil')} :time #inst "2026-01-01T00:00:00.00${at === 0 ? 0 : 1}00000${at}Z"`,
      )
      .join(' | '),
    false,
  ],
  ['a drain of nil', '0 invoke enqueue 1 | 0 ok enqueue 1 | 1 invoke drain | 1 ok drain nil', 'unknown'],
  ['a list that becomes nil', '0 invoke append 1 | 0 ok append 1 | 0 invoke read | 0 ok read nil', 'unknown'],
  [
    'an empty set as nil',
    '0 invoke read | 0 ok read nil | 0 invoke add 1 | 0 ok add 1 | 0 invoke read | 0 ok read [1]',
    true,
  ],
  [
    'a drain that returned all elements',
    '0 invoke enqueue 1 | 0 ok enqueue 1 | 0 invoke enqueue 2 | 0 ok enqueue 2 | 1 invoke drain | 1 ok drain [1 2]',
    true,
  ],
  [
    'a drain that lost an element',
    '0 invoke enqueue 1 | 0 ok enqueue 1 | 0 invoke enqueue 2 | 0 ok enqueue 2 | 1 invoke drain | 1 ok drain [1]',
    false,
  ],
  ['a drain of an empty queue', '1 invoke drain | 1 ok drain []', true],
  [
    'a drain of unknown outcome',
    '0 invoke enqueue 1 | 0 ok enqueue 1 | 1 invoke drain | 1 info drain | 2 invoke dequeue | 2 ok dequeue nil',
    true,
  ],
  [
    'an element that two drains returned',
    '0 invoke enqueue 1 | 0 ok enqueue 1 | 1 invoke drain | 1 ok drain [1] | 1 invoke drain | 1 ok drain [1]',
    false,
  ],
  ['a queue that was not empty at the start', '1 invoke dequeue | 1 ok dequeue 5', 'unknown'],
  ['identifiers', '0 invoke generate | 0 ok generate 7 | 1 invoke generate | 1 ok generate 8', true],
  [
    'an identifier that was generated twice',
    '0 invoke generate | 0 ok generate 7 | 1 invoke generate | 1 ok generate 7',
    false,
  ],
  ['a set', '0 invoke add 1 | 0 ok add 1 | 0 invoke read | 0 ok read #{1}', true],
  ['a set that lost an element', '0 invoke add 1 | 0 ok add 1 | 0 invoke read | 0 ok read #{}', false],
  [
    'a set with removals',
    '0 invoke add 1 | 0 ok add 1 | 0 invoke remove 1 | 0 ok remove 1 | 0 invoke read | 0 ok read #{}',
    true,
  ],
  [
    'an element that came back',
    '0 invoke add 1 | 0 ok add 1 | 0 invoke remove 1 | 0 ok remove 1 | 0 invoke contains 1 | 0 ok contains true',
    false,
  ],
  [
    'a list',
    '0 invoke append 1 | 0 ok append 1 | 0 invoke append 2 | 0 ok append 2 | 0 invoke read | 0 ok read [2 1]',
    false,
  ],
  [
    'a counter that lost an increment',
    '0 invoke add 1 | 0 ok add 1 | 0 invoke add 1 | 0 ok add 1 | 0 invoke read | 0 ok read 1',
    false,
  ],
  [
    'a counter that started at 5',
    '0 invoke read | 0 ok read 5 | 0 invoke add 1 | 0 ok add 1 | 0 invoke read | 0 ok read 6',
    'unknown',
  ],
  ['a stack', '0 invoke push 1 | 0 ok push 1 | 0 invoke push 2 | 0 ok push 2 | 0 invoke pop | 0 ok pop 1', false],
  [
    'a priority queue',
    '0 invoke insert 2 | 0 ok insert 2 | 0 invoke insert 1 | 0 ok insert 1 | 0 invoke poll | 0 ok poll 1',
    true,
  ],
  [
    'a lock with two holders',
    '0 invoke acquire | 0 ok acquire | 1 invoke acquire | 1 ok acquire',
    false,
    'reentrant-mutex',
  ],
  [
    'a lock taken twice by its holder',
    '0 invoke acquire | 0 ok acquire | 0 invoke acquire | 0 ok acquire',
    true,
    'reentrant-mutex',
  ],
  [
    'a lock taken twice by a client with two processes',
    '0 invoke acquire | 0 ok acquire {:client "a"} | 1 invoke acquire | 1 ok acquire {:client "a"}',
    true,
    'reentrant-mutex',
  ],
  [
    'a lock that another process released',
    '0 invoke acquire | 0 ok acquire | 1 invoke release | 1 ok release',
    true,
    'mutex',
  ],
  [
    'the same, if only the owner may release it',
    '0 invoke acquire | 0 ok acquire | 1 invoke release | 1 ok release',
    false,
    'owner-aware-mutex',
  ],
  [
    'increasing fencing tokens',
    '0 invoke acquire | 0 ok acquire {:client "a" :fence 1} | 0 invoke release | 0 ok release {:client "a"} | 1 invoke acquire | 1 ok acquire {:client "b" :fence 2}',
    true,
    'fenced-lock',
  ],
  [
    'a repeated fencing token',
    '0 invoke acquire | 0 ok acquire {:client "a" :fence 1} | 0 invoke release | 0 ok release {:client "a"} | 1 invoke acquire | 1 ok acquire {:client "b" :fence 1}',
    false,
    'fenced-lock',
  ],
  ['two permits', '0 invoke acquire | 0 ok acquire | 1 invoke acquire | 1 ok acquire', true, 'semaphore:2'],
  [
    'three holders of two permits',
    '0 invoke acquire | 0 ok acquire | 1 invoke acquire | 1 ok acquire | 2 invoke acquire | 2 ok acquire',
    false,
    'semaphore:2',
  ],
];

describe('registers', () => {
  for (const [what, lines, valid, says] of registers) {
    test(what, async () => {
      const judged = await judge(lines);
      expect({ valid: judged.valid, because: judged.because }).toMatchObject({ valid });
      if (says !== undefined) expect(judged.because).toContain(says);
    });
  }

  test('--nil decides the verdict, and a note counts the ignored reads', async () => {
    const lines = `${wrote1} | ${readNil} | 0 invoke read | 0 ok read 1`;
    expect(await judge(lines, undefined, 'seen')).toMatchObject({ valid: false });
    const ignored = await judge(lines, undefined, 'unknown');
    expect(ignored).toMatchObject({ valid: true, notes: ['Ignored 1 read of nil: their values are not known.'] });
  });

  test('the start state that a verdict suggests makes the history valid', async () => {
    const lines = '0 invoke read [1 nil] | 0 ok read [1 5] | 0 invoke read [2 nil] | 0 ok read [2 6]';
    expect(await judge(lines, 'cas-register:{"1":5,"2":6}')).toMatchObject({ valid: true });
    expect(await judge(lines, 'cas-register:5')).toMatchObject({ valid: false });
  });
});

test.each([
  ['write', ':value 1 :error true', 'unknown'],
  ['write', ':value 1 :exception true', 'unknown'],
  ['write', ':value 1 :error :not-found', 'unknown'],
  ['write', ':value 1 :message "OK" :success true', true],
  ['read', ':value nil :error :not-found', true],
  ['read', ':value nil :result 200', 'unknown'],
])('an ok %s with %s is %s', async (f, fields, valid) => {
  const text = `{:process 0 :type :invoke :f :${f} :value ${f === 'read' ? 'nil' : 1}} {:process 0 :type :ok :f :${f} ${fields}} ${f === 'read' ? '' : ednOf('0 invoke read | 0 ok read 1')}`;
  const file = { ...decodeHistory(text, 'x.edn'), name: 'x.edn', model: undefined, nil: undefined };
  expect((await judgeFile({ ...file, judging: { signal } })).valid).toBe(valid);
});

test.each([
  'add 1 | 0 ok add 1 | 0 invoke read | 0 ok read nil',
  'enqueue 1 | 0 ok enqueue 1 | 0 invoke drain | 0 ok drain',
])('decodeHistory does not make up an empty answer in: %s', (lines) => {
  const { history, reread } = decodeHistory(ednOf(`0 invoke ${lines}`), 'x.edn');
  expect(history.at(-1)?.type).not.toBe('ok');
  expect(reread?.({ nil: 'seen' }).history.at(-1)?.type).toBe('ok');
});

// Each choice of a form has a chance of 1 in 30 or more, so 400 files try each several times.
test('no form of a history gets the opposite of its true verdict', async () => {
  const counts = { valid: 0, invalid: 0, unknown: 0, refused: 0 };
  // The long run has found the last seven.
  for (const seed of [...Array(400).keys(), 845, 2_247, 10_636, 14_963, 42_702, 133_157, 328_242]) {
    const { verdict, problem } = await trial(seed);
    expect(problem ?? (await trial(seed, true)).problem).toBeUndefined();
    counts[verdict]++;
  }
  expect(counts.valid).toBeGreaterThan(100);
  expect(counts.invalid).toBeGreaterThan(40);
});

describe('other objects', () => {
  for (const [what, lines, valid, model] of others) {
    test(what, async () => {
      const judged = await judge(lines, model);
      expect({ valid: judged.valid, because: judged.because }).toMatchObject({ valid });
    });
  }

  test('notes when the verdict depends on the inferred model', async () => {
    const swapped =
      '0 invoke enqueue 1 | 0 ok enqueue 1 | 0 invoke enqueue 2 | 0 ok enqueue 2 | 0 invoke dequeue | 0 ok dequeue 2';
    const judged = await judge(swapped);
    expect(judged).toMatchObject({ valid: false, model: 'fifo-queue' });
    expect(judged.notes?.join()).toContain('As unordered-queue the history is linearizable');
    expect((await judge(swapped, 'fifo-queue')).notes?.join()).not.toContain('unordered-queue');
  });
});

describe('a witness holds for every first value', () => {
  const read = (value: string, process = 0) => `${process} invoke read | ${process} ok read ${value}`;
  test.each([
    ['a stale read of the first value', `${read('0')} | ${wrote1} | ${read('0', 1)}`, 'stale-read', [0, 2, 4]],
    ['two first values', `${read('0')} | ${read('5')} | ${wrote1}`, 'unwritten-value', [0, 2]],
    ['a first value that is written later', `${read('1')} | ${wrote1} | ${read('7')}`, 'unwritten-value', [0, 4]],
  ])('%s', async (_, lines, kind, ids) => {
    const { finding, notes } = await judge(lines);
    expect(finding?.kind).toBe(kind);
    expect(finding?.operations.map(({ id }) => id)).toEqual(ids);
    expect(finding?.operations.at(-1)?.role).toBe('culprit');
    expect(notes?.join()).toContain('--model cas-register:');
  });

  test('reads of an empty collection alone do not show the object', async () => {
    const { history, isNilSeen } = decodeHistory(ednOf(`${read('[]')} | ${read('[]', 1)}`), 'x.edn');
    const file = { name: 'x.edn', history, model: undefined, nil: undefined, isNilSeen, judging: { signal } };
    expect(await judgeFile({ ...file, facts: { beginsEmpty: true } })).toMatchObject({ valid: 'unknown' });
  });
});

test('the fields that a logger adds to each event do not change the verdict', async () => {
  const events = [1, 2, 1, 2].flatMap((value) => [
    { process: 0, type: 'invoke', f: 'write', value },
    { process: 0, type: 'ok', f: 'write', value },
    { process: 1, type: 'invoke', f: 'read', value: null },
    { process: 1, type: 'ok', f: 'read', value },
  ]);
  const logged = { level: 30, pid: 7, hostname: 'ci', msg: 'op' };
  const lines = events.map((event, at) => JSON.stringify({ time: at * 1000, ...event, ...logged }));
  const decoded = decodeHistory(lines.join('\n'), 'x.json');
  expect((await judgeFile({ ...decoded, name: 'x.json', nil: undefined, judging: { signal } })).valid).toBe(true);
});
