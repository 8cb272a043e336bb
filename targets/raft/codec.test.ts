/** Encoding and decoding: every message survives a round trip, and malformed bytes are refused. */
import * as fc from 'fast-check';
import { pack } from 'msgpackr';
import { describe, expect, test } from 'vitest';
import type { OperatorRequest } from '../replication/messages.ts';
import { type Command, type RegisterTypes, registers } from '../replication/registers.ts';
import { Codec } from './codec.ts';
import type { Message as RaftMessage } from './messages.ts';

type Message = RaftMessage<RegisterTypes>;
const codec = new Codec(registers.codec);

const number = fc.maxSafeNat();
const text = fc.string({ unit: 'binary-ascii' });
const key = fc.oneof(fc.maxSafeInteger(), text);
const value = fc.oneof(key, fc.constant(null));
const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ f: fc.constant('write' as const), key, value }),
  fc.record({ f: fc.constant('cas' as const), key, from: value, to: value }),
);
const request = fc.record({ session: number, sequence: number, command: fc.oneof(command, fc.constant(null)) });
const nodes = fc.array(text, { maxLength: 5 });
const members = fc.record({ voters: nodes, outgoing: fc.oneof(nodes, fc.constant(null)) });
const entry = fc.oneof(
  fc.record({ term: number, request: fc.oneof(request, fc.constant(null)) }),
  fc.record({ term: number, request: fc.constant(null), members }),
);
const operatorRequest: fc.Arbitrary<OperatorRequest> = fc.oneof(
  fc.record({ do: fc.constant('change-members' as const), nodes: fc.array(text, { minLength: 1, maxLength: 5 }) }),
  fc.record({ do: fc.constant('transfer' as const), nodes: fc.tuple(text) }),
  fc.record({ do: fc.constant('snapshot' as const), nodes: fc.constant([] as const) }),
);
const of = <T extends Message['type']>(type: T) => fc.constant(type);
const boolean = fc.boolean();

const messages: { readonly [T in Message['type']]: fc.Arbitrary<Extract<Message, { type: T }>> } = {
  requestVote: fc.record({
    type: of('requestVote'),
    isTransfer: boolean,
    term: number,
    lastLogIndex: number,
    lastLogTerm: number,
    preVote: boolean,
  }),
  vote: fc.record({ type: of('vote'), term: number, voteGranted: boolean, preVote: boolean }),
  appendEntries: fc.record({
    type: of('appendEntries'),
    term: number,
    prevLogIndex: number,
    prevLogTerm: number,
    entries: fc.array(entry, { maxLength: 5 }),
    leaderCommit: number,
    replicatedIndex: number,
    round: number,
  }),
  appended: fc.record({
    type: of('appended'),
    term: number,
    success: boolean,
    matchIndex: number,
    conflictTerm: number,
    conflictIndex: number,
    round: fc.option(number),
  }),
  command: fc.record({ type: of('command'), request }),
  read: fc.record({ type: of('read'), sequence: number, query: fc.record({ key }) }),
  result: fc.record({ type: of('result'), sequence: number, result: fc.record({ applied: boolean, value }) }),
  notLeader: fc.record({ type: of('notLeader'), sequence: number, leader: fc.oneof(text, fc.constant(null)) }),
  rejected: fc.record({ type: of('rejected'), sequence: number, reason: text }),
  whoLeads: fc.record({ type: of('whoLeads'), sequence: number }),
  openSession: fc.record({ type: of('openSession'), sequence: number }),
  session: fc.record({ type: of('session'), sequence: number, session: number }),
  sessionExpired: fc.record({ type: of('sessionExpired'), sequence: number }),
  operate: fc.record({ type: of('operate'), sequence: number, request: operatorRequest }),
  begun: fc.record({ type: of('begun'), sequence: number, isDone: boolean }),
  installSnapshot: fc.record({
    type: of('installSnapshot'),
    term: number,
    lastIndex: number,
    lastTerm: number,
    members,
    offset: number,
    bytes: fc.uint8Array(),
    isLast: boolean,
    round: number,
  }),
  snapshotReceived: fc.record({
    type: of('snapshotReceived'),
    term: number,
    lastIndex: number,
    bytes: number,
    round: number,
  }),
  timeoutNow: fc.record({ type: of('timeoutNow'), term: number }),
  readIndex: fc.record({ type: of('readIndex'), ticket: number }),
  readIndexIs: fc.record({ type: of('readIndexIs'), ticket: number, index: fc.oneof(number, fc.constant(null)) }),
  leader: fc.record({ type: of('leader'), sequence: number, leader: fc.oneof(text, fc.constant(null)), term: number }),
};

const message: fc.Arbitrary<Message> = fc.oneof(...Object.values(messages));

/** Each field gets random values in 200 runs, so swapped fields are found. */
test.each(Object.entries(messages))('%s survives encoding and decoding', async (_type, arbitrary) => {
  await fc.assert(
    fc.property<[Message]>(arbitrary, (drawn) => {
      expect(codec.decode(codec.encode(drawn))).toEqual(drawn);
    }),
    { numRuns: 200 },
  );
});

describe('malformed bytes', () => {
  const malformed: readonly [what: string, value: unknown][] = [
    ['nothing', null],
    ['a number', 5],
    ['text', 'vote'],
    ['a map', { type: 'vote' }],
    ['an empty list', []],
    ['an unknown type', [9, 1, true, true]],
    ['a type that is text', ['vote', 1, true, true]],
    ['a missing field', [1, 1, true]],
    ['an extra field', [1, 1, true, true, true]],
    ['text in place of a number', [1, '1', true, true]],
    ['a negative number', [1, -1, true, true]],
    ['a fraction', [1, 1.5, true, true]],
    ['NaN', [1, Number.NaN, true, true]],
    ['a number in place of a boolean', [1, 1, 1, true]],
    ['entries that are not a list', [2, 1, 0, 0, 'x', 0, 0, 0]],
    ['an entry that is not a list', [2, 1, 0, 0, [1], 0, 0, 0]],
    ['an entry without a term', [2, 1, 0, 0, [[]], 0, 0, 0]],
    ['an entry with an incomplete command', [2, 1, 0, 0, [[1, 1, 1, 'k']], 0, 0, 0]],
    ['a command without a value', [4, 1, 1, 'k']],
    ['a command with too many values', [4, 1, 1, 'k', 1, 2, 3]],
    ['a session that is text', [4, 's', 1, 'k', 1]],
    ['a key that is a list', [5, 1, []]],
    ['a value that is a boolean', [6, 1, true, true]],
    ['a leader that is a number', [7, 1, 1]],
    ['a reason that is a number', [8, 1, 1]],
  ];

  test.each(malformed)('refuses %s', (_what, value) => {
    expect(() => codec.decode(pack(value))).toThrow('not a valid message');
  });

  /** If damaged bytes are accepted, encoding the decoded message again gives the same message. */
  test('never decodes damaged bytes to an inconsistent message', async () => {
    const noise = fc.oneof(fc.uint8Array({ maxLength: 40 }), truncated(), withChangedByte());
    let accepted = 0;
    await fc.assert(
      fc.property(noise, (bytes) => {
        const read = tryDecode(bytes);
        if (read === undefined) return;
        accepted++;
        expect(codec.decode(codec.encode(read))).toEqual(read);
        expect(Object.values(read)).not.toContain(undefined);
      }),
      { numRuns: 3000, seed: 1 },
    );
    // A changed character in a session gives a different valid message. Most other changes give an invalid one.
    expect(accepted).toBeGreaterThan(0);
    expect(accepted).toBeLessThan(1500);
  });

  test('refuses truncated messages', async () => {
    await fc.assert(
      fc.property(message, fc.nat(), (whole, at) => {
        const bytes = codec.encode(whole);
        expect(() => codec.decode(bytes.subarray(0, at % bytes.length))).toThrow();
      }),
      { numRuns: 300 },
    );
  });
});

function truncated(): fc.Arbitrary<Uint8Array> {
  return fc.tuple(message, fc.nat()).map(([whole, at]) => {
    const bytes = codec.encode(whole);
    return bytes.slice(0, at % bytes.length);
  });
}

function withChangedByte(): fc.Arbitrary<Uint8Array> {
  return fc.tuple(message, fc.nat(), fc.nat({ max: 255 })).map(([whole, at, byte]) => {
    const bytes = codec.encode(whole).slice();
    bytes[at % bytes.length] = byte;
    return bytes;
  });
}

function tryDecode(bytes: Uint8Array): Message | undefined {
  try {
    return codec.decode(bytes);
  } catch {
    return undefined;
  }
}
