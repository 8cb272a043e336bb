/** Steps of real nodes that speak Maelstrom's protocol, from small logs of messages with their bodies. */
import { expect, test } from 'vitest';
import { FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import type { Op } from '../../../histories/op.ts';
import type { Json, JsonObject } from '../../core/json.ts';
import { observedCause } from './observed.ts';
import { excerptOf, shows } from './observed-values.ts';

const MS = 1e6;
const NODES = ['n0', 'n1', 'n2'];

/** Times are in milliseconds. The operations that are named in `told` are the witness, and its last one is wrong. */
class Run {
  readonly #events: { readonly time: number; readonly [field: string]: unknown }[] = [];
  readonly #sent: { at: number; from: string; to: string; body: JsonObject; takes: number | 'lost' }[] = [];

  send(at: number, from: string, to: string, body: JsonObject, takes: number | 'lost' = 1): this {
    this.#sent.push({ at, from, to, body, takes });
    return this;
  }

  ask(at: number, from: string, to: string, body: JsonObject, answer: JsonObject): this {
    const id = this.#sent.length;
    return this.send(at, from, to, { ...body, msg_id: id }).send(at + 1, to, from, { ...answer, in_reply_to: id });
  }

  /** It takes 10 ms. */
  op(at: number, process: number, node: string, f: string, input: Json, output: Json = input): this {
    this.#events.push({ time: at * MS, process, type: 'invoke', f, value: input });
    this.#events.push({ time: (at + 10) * MS, process, type: 'ok', f, value: output });
    return this.send(at, `c${process}`, node, { type: f }, 0).send(
      at + 10,
      node,
      `c${process}`,
      { type: `${f}_ok` },
      0,
    );
  }

  partition(from: number, to: number): this {
    const decision = { grudge: { n0: ['n2'], n2: ['n0'] } };
    for (const [at, f] of [
      [from, 'start-partition'],
      [to, 'stop-partition'],
    ] as const)
      for (const more of [{}, { bites: 1 }])
        this.#events.push({
          time: at * MS,
          process: 'nemesis',
          type: 'info',
          f,
          value: { nemesis: 'partition', decision, ...more },
        });
    return this;
  }

  #log(storedBodies: number): MessageLog {
    const sent = this.#sent.toSorted((a, b) => a.at - b.at);
    const endpoints = [...new Set(sent.flatMap(({ from, to }) => [from, to]))];
    const names = [...new Set(sent.map(({ body }) => String(body.type)))];
    const lines = sent.slice(0, storedBodies).map(({ body }) => `${JSON.stringify(body)}\n`);
    return {
      count: sent.length,
      omitted: 0,
      endpoints,
      names,
      from: Uint16Array.from(sent, ({ from }) => endpoints.indexOf(from)),
      to: Uint16Array.from(sent, ({ to }) => endpoints.indexOf(to)),
      name: Uint16Array.from(sent, ({ body }) => names.indexOf(String(body.type))),
      fate: Uint8Array.from(sent, ({ takes }) => FATES.indexOf(takes === 'lost' ? 'cut' : 'delivered')),
      sentNs: Float64Array.from(sent, ({ at }) => at * MS),
      endNs: Float64Array.from(sent, ({ at, takes }) => (at + (takes === 'lost' ? 0 : takes)) * MS),
      duplicates: [],
      bodies: storedBodies === 0 ? undefined : { lines: () => Buffer.from(lines.join('')) },
    };
  }

  told(processes: readonly number[], storedBodies = Number.POSITIVE_INFINITY, text = '') {
    const sorted = this.#events.toSorted((a, b) => a.time - b.time);
    const history = sorted.map((event, index) => ({ index, ...event })) as unknown as readonly Op[];
    const witness = history
      .filter(({ type, process }) => type === 'invoke' && processes.includes(Number(process)))
      .map(({ index: id, process, time }) => {
        return { id, process, fromNs: time, toNs: time + 10 * MS, text, isCulprit: process === processes.at(-1) };
      });
    const ends = [
      [0, true],
      [history.at(-1)?.time ?? 0, false],
    ] as const;
    const states = ends.flatMap(([time, up]) => NODES.map((node) => ({ time, node, up, paused: false })));
    const story = { verdict: false, headline: 'Wrong.', witness };
    const cause =
      observedCause({ story, history, states, messages: this.#log(storedBodies) }) ?? expect.fail('no cause');
    return { ...cause, texts: cause.steps.map(({ text }) => text) };
  }
}

const lostElement = (): Run =>
  new Run()
    .partition(50, 200)
    .op(100, 0, 'n0', 'add', { element: 5 })
    .send(105, 'n0', 'n1', { type: 'copy', items: [5] })
    .send(105, 'n0', 'n2', { type: 'copy', items: [5] }, 'lost')
    .send(300, 'n0', 'n2', { type: 'copy', items: [6], seq: 5, msg_id: 5 })
    .op(990, 1, 'n2', 'read', {}, { elements: [6] });

test('a value that never arrived: the lost message, the heal, and that nobody sent it again', () => {
  const { texts, picture } = lostElement().told([0, 1]);
  expect(texts).toEqual([
    'n0 is partitioned from n2, but n1 reaches all nodes.',
    expect.stringMatching(/^Client 0 .*5 to n0\.$/),
    'n0 sends copy (items [5]) to n1 and n2 (lost).',
    expect.stringMatching(/n0 answers ok\.$/),
    'The partition is healed.',
    'Nobody sends element 5 to n2 again. In the 800 ms before the answer, n2 gets 1 message (copy) from n0.',
    expect.stringMatching(/^Client 1 sends read\. n2 answers /),
  ]);
  // The request arrives before the node sends anything.
  expect(picture.messages[0]).toMatchObject({ from: 'c0', to: 'n0', arrivedNs: 100 * MS });
  expect(picture.messages.filter(({ label }) => label === 'copy')).toEqual([
    { step: 3, from: 'n0', to: 'n1', label: 'copy', content: 'items [5]', sentNs: 105 * MS, arrivedNs: 106 * MS },
    { step: 3, from: 'n0', to: 'n2', label: 'copy', content: 'items [5]', sentNs: 105 * MS, arrivedNs: undefined },
  ]);
});

test.each<[string, (run: Run) => ReturnType<Run['told']>, RegExp]>([
  [
    'it arrives by another way',
    (run) => run.send(400, 'n1', 'n2', { type: 'all', set: { 5: true } }).told([0, 1]),
    /n1 sends all \(set\.5 true\) to n2\./,
  ],
  [
    'it is still on its way',
    (run) => run.send(900, 'n1', 'n2', { type: 'copy', items: [5] }, 500).told([0, 1]),
    /to n2 \(arrives at 1\.400 s\)/,
  ],
  [
    'it may be in a text',
    (run) => run.send(400, 'n1', 'n2', { type: 'ranges', of: '3-5' }).told([0, 1]),
    /n2 gets 2 messages \(copy and ranges\)/,
  ],
  ['later bodies are missing', (run) => run.told([0, 1], 4), /bodies of messages from here on are not stored/],
  ['the run has no bodies, and so no limit for them', (run) => run.told([0, 1], 0), /^(?!.*bodies).*n2 answers/s],
])('does not say that nobody sent a value if %s', (_name, tell, expected) => {
  const text = tell(lostElement()).texts.join('\n');
  expect(text).toMatch(expected);
  expect(text).not.toMatch(/Nobody|No message/);
});

test('two final values: both writes, and their messages', () => {
  const read = (value: number): Json => [
    ['r', 1, 9],
    ['r', 7, value],
  ];
  const asked = [
    ['r', 1, null],
    ['r', 7, null],
  ];
  const { texts } = new Run()
    .op(100, 0, 'n0', 'txn', [['w', 7, 1]])
    .op(120, 1, 'n1', 'txn', [['w', 7, 2]])
    .send(111, 'n0', 'n1', { type: 'copy', txn: [['w', 7, 1]] }, 50)
    .send(131, 'n1', 'n0', { type: 'copy', txn: [['w', 7, 2]] }, 50)
    .op(900, 2, 'n0', 'txn', asked, read(2))
    .op(950, 3, 'n1', 'txn', asked, read(1))
    .told([2, 3]);
  expect(texts.slice(0, 4)).toEqual([
    expect.stringMatching(/^Client 0 .*write 7 1.* n0 answers ok/),
    'n0 sends copy (txn [[w 7 1]]) to n1 (arrives at 0.161 s).',
    expect.stringMatching(/^Client 1 .*write 7 2.* n1 answers ok/),
    'n1 sends copy (txn [[w 7 2]]) to n0.',
  ]);
});

const counted = (): Run => {
  const run = new Run();
  for (const at of [0, 1, 2])
    run
      .op(20 * at, 5 + at, 'n0', 'add', { delta: 1 })
      .ask(20 * at + 2, 'n0', 'seq-kv', { type: 'write', key: 'sum', value: at + 1 }, { type: 'write_ok' });
  return run;
};
const finalRead = (run: Run, value: number): string =>
  run
    .op(900, 1, 'n2', 'read', {}, { value })
    .ask(902, 'n2', 'seq-kv', { type: 'read', key: 'sum' }, { type: 'read_ok', value })
    .told([1])
    .texts.join('\n');

test('a read shows the keys that the checker names, and what its long list lacks', () => {
  const list = Array.from({ length: 30 }, (_, at) => at + 10);
  const reads = (value: Json): Json => [3, 4, 5].map((key) => ['r', key, value]);
  const lastOf = (run: Run): string | undefined => run.told([0, 1], undefined, 'txn T2: read 4 -> []').texts.at(-1);
  expect(
    lastOf(new Run().op(0, 0, 'n0', 'txn', [['append', 4, 7]]).op(900, 1, 'n1', 'txn', reads(null), reads(list))),
  ).toBe('Client 1 sends txn (read 4, and 2 other keys). n1 answers 4 = [10 11 ... 26 more ... 38 39] without 7.');
  expect(lastOf(new Run().op(0, 0, 'n0', 'add', { element: 7 }).op(900, 1, 'n1', 'read', {}, { elements: list }))).toBe(
    'Client 1 sends read. n1 answers 30 elements, without 7.',
  );
});

test.each([
  [1, true],
  [2, false],
])('a poll from offset %i begins at a hole: %s', (from, isHole) => {
  const { texts } = new Run()
    .ask(50, 'n0', 'lin-kv', { type: 'cas', key: '9', from: 0, to: 1 }, { type: 'cas_ok' })
    .op(100, 0, 'n0', 'send', { key: '9', msg: 4 }, { offset: 2 })
    .op(900, 1, 'n0', 'poll', { offsets: { 8: 0, 9: from } }, { msgs: {} })
    .told([0, 1]);
  expect(texts.includes(`No record of key 9 is acknowledged with offset ${from}.`)).toBe(isHole);
  expect(texts.at(-1)).toBe(
    `Client 1 sends poll (key 9 from offset ${from}, 1 other key). n0 answers no record of key 9.`,
  );
});

test('shows the request that was still open when its node answered, and no partition in which nothing is told', () => {
  const { texts } = new Run()
    .partition(10, 30)
    .send(20, 'n0', 'n2', { type: 'prepare', at: [1, 'n0'], last: 5 }, 'lost')
    .op(100, 0, 'n0', 'write', { key: 1, value: 5 })
    .op(900, 1, 'n0', 'read', { key: 1 }, { key: 1, value: null })
    .send(901, 'n0', 'n1', { type: 'prepare', at: [9, 'n0'], msg_id: 77 }, 5)
    .send(906, 'n1', 'n0', { type: 'promise', in_reply_to: 77 }, 20)
    .told([0, 1]);
  expect(texts).toContain('n0 sends prepare (at [9 n0]) to n1. n1 answers promise, which arrives at 0.926 s.');
  expect(texts.join()).not.toMatch(/partition|lost/);
});

test('a counter: the add whose request the service refused', () => {
  const run = counted()
    .op(100, 0, 'n1', 'add', { delta: 4 })
    .ask(102, 'n1', 'seq-kv', { type: 'cas', key: 'sum', from: 2, to: 6 }, { type: 'error', code: 22 });
  expect(finalRead(run, 3)).toMatch(
    /value 3\) to seq-kv.*\nClient 0 sends add 4 to n1.\nn1 sends cas \(key sum, from 2, to 6\) to seq-kv. seq-kv answers error \(code 22\).\n.*n1 answers ok/,
  );
});

test('a read of a service is called old only if it is', () => {
  expect(finalRead(counted(), 2)).toMatch(
    /write \(key sum, value 3\).*read_ok \(value 2\)\. This is not the newest write/s,
  );
  expect(finalRead(counted(), 3)).not.toMatch(/not the newest/);
});

test('a record that a later write to a service has replaced', () => {
  const write = (records: string): JsonObject => ({ type: 'write', key: 'log-9', value: records });
  const { texts } = new Run()
    .op(100, 0, 'n0', 'send', { key: '9', msg: 4 }, { offset: 0 })
    .ask(101, 'n1', 'lin-kv', { type: 'read', key: 'log-9' }, { type: 'error', code: 20 })
    .ask(104, 'n0', 'lin-kv', write('[4]'), { type: 'write_ok' })
    .ask(120, 'n1', 'lin-kv', write('[5]'), { type: 'write_ok' })
    .op(900, 1, 'n2', 'poll', { offsets: { 9: 0 } }, { msgs: { 9: [[0, 5]] } })
    .told([0, 1]);
  expect(texts.filter((text) => text.includes('lin-kv'))).toEqual([
    'n1 sends read (key log-9) to lin-kv. lin-kv answers error (code 20).',
    'n0 sends write (key log-9, value [4]) to lin-kv. lin-kv answers write_ok.',
    'n1 sends write (key log-9, value [5]) to lin-kv. lin-kv answers write_ok.',
  ]);
});

test.each<[JsonObject, boolean]>([
  [{ key: 2, value: 3 }, true],
  [{ entries: [{ term: 1, op: { key: 2, from: 0, to: 3 } }] }, true],
  [{ state: { 2: { value: 3, ts: 8 } } }, true],
  [{ txn: [['w', 2, 3]] }, true],
  [{ txn: [['w', 3, 2]] }, false],
  [{ txn: [['r', 2, 3]] }, false],
  [{ key: 2, term: 3, value: 1 }, false],
  [{ key: 2, from: 3, to: 1 }, false],
  [{ key: 'log-12', value: 3 }, false],
  [
    {
      entries: [
        { key: 2, value: 1 },
        { key: 1, value: 3 },
      ],
    },
    false,
  ],
])('%j shows value 3 of key 2: %s', (body, expected) => {
  expect(shows(body, { key: 2, value: 3 })).toBe(expected);
});

test('an excerpt keeps the value in a long list, and marks the gaps', () => {
  const items = Array.from({ length: 1_000 }, (_, at) => at);
  expect(excerptOf({ items, term: 2 }, [{ value: 500 }])).toEqual({ items: ['…', 500, '…'], term: 2 });
});
