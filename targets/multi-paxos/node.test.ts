/** Rules of Multi-Paxos that random runs break too seldom: each is tested with single messages. */
import { expect, test } from 'vitest';
import type { ClientMessage } from '../replication/messages.ts';
import { type Command, Registers, type RegisterTypes, registers } from '../replication/registers.ts';
import { ReplicatedState } from '../replication/replicated-state.ts';
import { ManualDisk, ManualRuntime } from '../testing/replication-runtime.ts';
import { Codec, type PeerMessage } from './messages.ts';
import { MultiPaxosNode } from './node.ts';
import { MULTI_PAXOS_RULES } from './rules.ts';

type Message = PeerMessage<Command> | ClientMessage<RegisterTypes>;

const write = (value: number) => ({ session: 0, sequence: value, command: { f: 'write' as const, key: 0, value } });
const read = { type: 'read', sequence: 99, query: { key: 0 } } as const;

function startNode({ disk = new ManualDisk(), window = 32, preparesEach = false } = {}) {
  const codec = new Codec(registers.codec);
  const runtime = new ManualRuntime<Message>({ self: 'n1', peers: ['n2', 'n3'], codec, disk });
  new MultiPaxosNode({
    runtime,
    service: registers,
    machine: new Registers(),
    rules: MULTI_PAXOS_RULES,
    window,
    preparesEach,
  });
  return { runtime, disk };
}

type Node = ReturnType<typeof startNode>;

const sentOf = <T extends Message['type']>({ runtime }: Node, type: T) =>
  runtime
    .takeSent()
    .flatMap(({ to, message }) =>
      message.type === type ? [{ to, ...(message as Extract<Message, { type: T }>) }] : [],
    );

/** Lets the node lead with the promise of n2, and returns its ballot. */
function elect(node: Node) {
  node.runtime.advance(300);
  node.disk.finishSyncs();
  const ballot = sentOf(node, 'prepare').at(-1)?.ballot;
  if (ballot === undefined) throw new Error('the node asked for no promises');
  node.runtime.deliver('n2', { type: 'promise', ballot, reports: [], snapshot: null });
  node.disk.finishSyncs();
  return ballot;
}

test('a candidate asks for promises only when its own one is on disk', () => {
  const node = startNode();
  node.runtime.advance(1_000);
  expect(sentOf(node, 'prepare')).toEqual([]);
  node.disk.finishSyncs();
  expect(sentOf(node, 'prepare')).not.toEqual([]);
});

test('a restarted candidate uses no ballot again', () => {
  const first = startNode();
  const ballot = elect(first);
  const second = startNode({ disk: first.disk.afterCrash() });
  expect(elect(second)[0]).toBeGreaterThan(ballot[0]);
});

test('a leader answers a read only when a majority has confirmed it after the question', () => {
  const node = startNode();
  const ballot = elect(node);
  const before = sentOf(node, 'lead').at(-1)?.round ?? 0;
  node.runtime.deliver('c0', read);
  node.runtime.deliver('n2', { type: 'following', ballot, chosenUpTo: 0, round: before });
  expect(sentOf(node, 'result')).toEqual([]);
  node.runtime.deliver('n2', { type: 'following', ballot, chosenUpTo: 0, round: before + 1 });
  expect(sentOf(node, 'result')).toMatchObject([{ to: 'c0', sequence: read.sequence }]);
});

test('a follower does not take the value of an earlier ballot for the chosen one', () => {
  const node = startNode();
  node.runtime.deliver('n2', { type: 'accept', ballot: [1, 'n2', 0], slot: 1, value: write(1) });
  node.disk.finishSyncs();
  node.runtime.deliver('n3', { type: 'lead', ballot: [2, 'n3', 0], chosenUpTo: 1, round: 1 });
  expect(sentOf(node, 'following')).toMatchObject([{ chosenUpTo: 0 }]);
  node.runtime.deliver('n3', { type: 'chosen', from: 1, values: [write(2)] });
  node.runtime.deliver('n3', { type: 'lead', ballot: [2, 'n3', 0], chosenUpTo: 1, round: 2 });
  expect(sentOf(node, 'following')).toMatchObject([{ chosenUpTo: 1 }]);
});

test('slots that others report as chosen free the window of a leader', () => {
  const node = startNode({ window: 1 });
  elect(node);
  node.runtime.deliver('c0', { type: 'command', request: write(1) });
  node.runtime.deliver('c1', { type: 'command', request: write(2) });
  expect(sentOf(node, 'accept').map(({ slot }) => slot)).toEqual([1, 1]);
  node.runtime.deliver('n2', { type: 'chosen', from: 1, values: [write(1)] });
  node.runtime.advance(50);
  expect(sentOf(node, 'accept').map(({ slot }) => slot)).toEqual([2, 2]);
});

test('after a snapshot, the clients of the replaced slots ask again', () => {
  const node = startNode();
  elect(node);
  node.runtime.deliver('c0', { type: 'command', request: write(1) });
  node.runtime.takeSent();
  const state = new ReplicatedState(new Registers(), registers.codec).save();
  node.runtime.deliver('n2', { type: 'snapshot', slot: 5, state });
  expect(sentOf(node, 'notLeader')).toMatchObject([{ to: 'c0', sequence: 1 }]);
});

test('a read waits for the writes that a later phase 1 finds', () => {
  const node = startNode({ preparesEach: true });
  const first = elect(node);
  for (const value of [1, 2]) node.runtime.deliver(`c${value}`, { type: 'command', request: write(value) });
  node.disk.finishSyncs();
  node.runtime.deliver('n2', { type: 'accepted', ballot: first, slot: 1 });
  node.runtime.deliver('c0', read);
  node.disk.finishSyncs();
  const ballot = sentOf(node, 'prepare').at(-1)?.ballot ?? first;
  const reports = [{ slot: 2, ballot: [first[0], 'n3', 0] as const, value: write(3) }];
  node.runtime.deliver('n2', { type: 'promise', ballot, reports, snapshot: null });
  node.disk.finishSyncs();
  const round = sentOf(node, 'lead').at(-1)?.round ?? 0;
  node.runtime.deliver('n2', { type: 'following', ballot, chosenUpTo: 1, round });
  expect(sentOf(node, 'result')).toEqual([]);
  node.runtime.deliver('n2', { type: 'accepted', ballot, slot: 2 });
  expect(sentOf(node, 'result')).toMatchObject([{ to: 'c0' }]);
});
