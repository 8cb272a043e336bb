/** Encoding and decoding: every message survives a round trip, and malformed bytes are refused. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Malformed } from '../replication/fields.ts';
import type { OrderedRequest } from '../replication/messages.ts';
import { type RegisterTypes, registers } from '../replication/registers.ts';
import { damaged } from '../testing/spoilt.ts';
import { Codec, messageName, type PeerMessage } from './messages.ts';
import type { CommandState } from './rules.ts';

type Command = OrderedRequest<RegisterTypes>;
type Message = PeerMessage<Command>;
const codec = new Codec(registers.codec);

const number = fc.maxSafeNat();
const counters = fc.array(number, { maxLength: 5 });
const dependencies = fc.record({ upTo: counters, ids: counters });
const write = fc.record({ f: fc.constant('write' as const), key: number, value: number });
const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ type: fc.constant('openSession' as const), sequence: number }),
  fc.record({ type: fc.constant('read' as const), sequence: number, query: fc.record({ key: number }) }),
  fc.record({
    type: fc.constant('command' as const),
    request: fc.record({ session: number, sequence: number, command: write }),
  }),
);
const proposal = fc.record({ command, dependencies });
const decision = fc.record({ command: fc.oneof(command, fc.constant(null)), dependencies });
const report = fc.record({
  rank: number,
  phase: fc.constantFrom('unknown' as const, 'pre-accepted' as const, 'accepted' as const),
  decision: fc.oneof(decision, fc.constant(undefined)),
  initial: fc.oneof(proposal, fc.constant(undefined)),
});
const of = <T extends Message['type']>(type: T) => fc.constant(type);

const messages: { readonly [T in Message['type']]: fc.Arbitrary<Extract<Message, { type: T }>> } = {
  preAccept: fc.record({ type: of('preAccept'), id: number, proposal }),
  preAccepted: fc.record({ type: of('preAccepted'), id: number, dependencies }),
  accept: fc.record({ type: of('accept'), id: number, ballot: number, decision }),
  accepted: fc.record({ type: of('accepted'), id: number, ballot: number }),
  commit: fc.record({ type: of('commit'), id: number, decision }),
  recover: fc.record({ type: of('recover'), id: number, ballot: number }),
  report: fc.record({ type: of('report'), id: number, ballot: number, report }),
  validate: fc.record({ type: of('validate'), id: number, ballot: number, proposal }),
  validated: fc.record({
    type: of('validated'),
    id: number,
    ballot: number,
    rivals: fc.array(fc.record({ id: number, isCommitted: fc.boolean() }), { maxLength: 3 }),
  }),
  waiting: fc.record({ type: of('waiting'), id: number, supporters: number }),
  refused: fc.record({ type: of('refused'), id: number, ballot: number }),
  progress: fc.record({ type: of('progress'), submitted: number, committed: counters, executed: counters }),
  ask: fc.record({ type: of('ask'), committed: counters }),
};

/** Each field gets random values in 100 runs, so swapped fields are found. */
test.each(Object.entries(messages))('%s survives encoding and decoding', async (type, arbitrary) => {
  await fc.assert(
    fc.property<[Message]>(arbitrary, (drawn) => {
      const bytes = codec.encode(drawn);
      expect(codec.decode(bytes)).toEqual(drawn);
      expect(messageName(bytes)).toBe(type);
    }),
    { numRuns: 100 },
  );
});

test('the state of a command survives encoding and decoding', async () => {
  const state: fc.Arbitrary<CommandState<Command>> = fc.record({
    ballot: number,
    acceptedBallot: number,
    phase: fc.constantFrom('unknown' as const, 'pre-accepted' as const, 'accepted' as const, 'committed' as const),
    decision: fc.oneof(decision, fc.constant(undefined)),
    initial: fc.oneof(proposal, fc.constant(undefined)),
  });
  await fc.assert(
    fc.property(state, (drawn) => {
      expect(codec.stateOf(codec.stateFields(drawn))).toEqual(drawn);
    }),
  );
});

test('damaged messages are refused, or decoded to messages that can be encoded', async () => {
  const drawn = Object.values(messages).map((arbitrary) => fc.sample<Message>(arbitrary, { numRuns: 5, seed: 1 }));
  const samples = (await Promise.all(drawn)).flat().map((message) => codec.encode(message));
  await fc.assert(
    fc.property(damaged(samples), (bytes) => {
      try {
        expect(codec.encode(codec.decode(bytes))).toBeInstanceOf(Uint8Array);
      } catch (error) {
        expect(error).toBeInstanceOf(Malformed);
      }
    }),
    { numRuns: 2_000 },
  );
});
