/** The epochs of the guard `consensus` across a restart of the leader. */
import { expect, test } from 'vitest';
import { ManualDisk, ManualRuntime } from '../testing/replication-runtime.ts';
import { GUARDS } from './guards.ts';
import { decode, encode, type Message } from './messages.ts';
import { ElectionNode } from './node.ts';
import { ELECTION_RULES } from './rules.ts';
import { Store } from './store.ts';

/** Starts n1, which wins the election at once. */
function startLeader(disk: ManualDisk): ManualRuntime<Message> {
  const runtime = new ManualRuntime<Message>({ self: 'n1', peers: ['n2', 'n3'], codec: { encode, decode }, disk });
  const guard = GUARDS.consensus;
  if (guard === undefined) throw new Error('there is no guard consensus');
  new ElectionNode(runtime, {
    isWatched: false,
    rules: ELECTION_RULES,
    createAlgorithm: (node) => ({ isUnderWay: false, begin: () => node.follow('n1'), receive: () => {} }),
    createStore: (node) => new Store(node, guard, { leaseMs: 1_200, trustedMs: 1_000, renewMs: 600 }),
  });
  return runtime;
}

/** A vote for each request that the node has sent. */
const votesFor = ({ sent }: ManualRuntime<Message>) =>
  sent.flatMap(({ to, message }): [string, Message][] =>
    message.type === 'voteRequest'
      ? [[to, { type: 'vote', epoch: message.epoch, state: { stamp: [0, 0], registers: [], sessions: [] } }]]
      : [],
  );

test.each(['before', 'after'])('votes for a process that crashed %s its sync do not count for the next', (when) => {
  const crashed = startLeader(new ManualDisk());
  if (when === 'after') crashed.disk.finishSyncs();
  const restarted = startLeader(crashed.disk.afterCrash());
  restarted.disk.finishSyncs();
  const hasBegun = () => restarted.sent.some(({ message }) => message.type === 'state');
  for (const [from, vote] of votesFor(crashed)) restarted.deliver(from, vote);
  expect(hasBegun()).toBe(false);
  for (const [from, vote] of votesFor(restarted)) restarted.deliver(from, vote);
  expect(hasBegun()).toBe(true);
});
