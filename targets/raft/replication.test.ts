/**
 * Log replication in the core (section 5.3, figures 2 and 7): what a follower stores, and how a leader repairs its log.
 */
import { describe, expect, test } from 'vitest';
import {
  append,
  appended,
  type Core,
  coreOf,
  deliver,
  effectKinds,
  elect,
  entriesOf,
  type Message,
  type MessageOf,
  sends,
  sentTo,
  TestNetwork,
  termsOf,
} from '../testing/raft-core.ts';

describe('AppendEntries, receiver (figure 2)', () => {
  type Case = {
    log: number[];
    prev: [index: number, term: number];
    entries: number[];
    term?: number;
    becomes: number[];
    answer: object;
  };
  const ok = (matchIndex: number) => ({ success: true, matchIndex });
  const no = (conflictTerm: number, conflictIndex: number) => ({ success: false, conflictTerm, conflictIndex });

  test.each<[string, Case]>([
    [
      '1: a leader of an earlier term',
      { log: [2], prev: [0, 0], entries: [1], term: 1, becomes: [2], answer: { success: false, round: null } },
    ],
    ['2: no entry at prevLogIndex', { log: [1], prev: [3, 2], entries: [2], becomes: [1], answer: no(0, 2) }],
    [
      '2: another term at prevLogIndex',
      { log: [1, 2, 2], prev: [3, 3], entries: [4], becomes: [1, 2, 2], answer: no(2, 2) },
    ],
    [
      '2: the conflicting term starts at index 1',
      { log: [1, 1], prev: [2, 3], entries: [], becomes: [1, 1], answer: no(1, 1) },
    ],
    [
      '3: deletes a conflicting entry and all entries after it',
      { log: [1, 2, 2], prev: [1, 1], entries: [3], becomes: [1, 3], answer: ok(2) },
    ],
    [
      '3: deletes nothing without a conflict',
      { log: [1, 1, 1], prev: [0, 0], entries: [1], becomes: [1, 1, 1], answer: ok(1) },
    ],
    [
      '3: deletes nothing after a heartbeat',
      { log: [1, 1, 1], prev: [1, 1], entries: [], becomes: [1, 1, 1], answer: ok(1) },
    ],
    [
      '4: appends only missing entries',
      { log: [1], prev: [0, 0], entries: [1, 1, 4], becomes: [1, 1, 4], answer: ok(3) },
    ],
    ['4: appends to an empty log', { log: [], prev: [0, 0], entries: [1, 2], becomes: [1, 2], answer: ok(2) }],
  ])('%s', (_rule, { log, prev, entries, term = 4, becomes, answer }) => {
    const core = coreOf({ log, currentTerm: Math.max(2, ...log) });
    const [prevLogIndex, prevLogTerm] = prev;
    const effects = deliver(
      core,
      'n2',
      append(term, { prevLogIndex, prevLogTerm, entries: entriesOf(entries, prevLogIndex + 1), round: 6 }),
    );
    expect(termsOf(core)).toEqual(becomes);
    expect(sends(effects)).toEqual([
      // Sent only after the stored entries are on stable storage.
      {
        do: 'send',
        to: 'n2',
        durable: true,
        message: expect.objectContaining({ term: core.currentTerm, round: 6, ...answer }),
      },
    ]);
    const changed = becomes.findIndex((entry, index) => entry !== log[index]);
    expect(effects.filter((effect) => effect.do === 'persistLog')).toEqual(
      changed < 0 ? [] : [{ do: 'persistLog', from: changed + 1 }],
    );
    expect(effectKinds(effects).includes('restartElectionTimer')).toBe(term >= 2);
  });

  test('requests that arrive out of order lead to the same log', () => {
    const core = coreOf();
    const requests = [[1], [1, 1], [1, 1, 1]].map((entries) => append(1, { entries: entriesOf(entries) }));
    for (const index of [2, 0, 1]) deliver(core, 'n2', requests[index] as Message);
    expect(termsOf(core)).toEqual([1, 1, 1]);
  });
});

describe('figure 7', () => {
  const leader = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
  const followers: readonly [name: string, log: number[], refusals: number][] = [
    ['a, one entry behind', [1, 1, 1, 4, 4, 5, 5, 6, 6], 1],
    ['b, far behind', [1, 1, 1, 4], 1],
    ['c, one extra entry', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6], 0],
    ['d, an extra term', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7], 0],
    ['e, behind, with extra entries of a term', [1, 1, 1, 4, 4, 4, 4], 2],
    ['f, with terms that no other node has', [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3], 2],
  ];
  const cores = (): [Core, ...Core[]] => [
    coreOf({ nodes: 7, log: leader, currentTerm: 7 }),
    ...followers.map(([, log], index) => coreOf({ self: `n${index + 2}`, nodes: 7, log, currentTerm: 7 })),
  ];

  test.each(followers.map(([name, log, refusals], index) => ({ name, log, refusals, node: `n${index + 2}` })))(
    'follower $name: repaired with one refusal for each conflicting term',
    ({ node, refusals }) => {
      const network = new TestNetwork(cores());
      const [first] = network.cores.values();
      first?.electionTimeout(1000);
      network.settle(1000);
      expect(first?.role).toBe('leader');
      expect(termsOf(network.core(node))).toEqual([...leader, 8]);
      expect(network.core(node).log.slice(1, 99)).toEqual(first?.log.slice(1, 99));
      const refused = network.messages.filter(
        ({ from, message }) => from === node && message.type === 'appended' && !message.success,
      );
      expect(refused).toHaveLength(refusals);
    },
  );

  test('c and d refuse their votes, and four votes of seven are enough', () => {
    const network = new TestNetwork(cores());
    network.core('n1').electionTimeout(1000);
    network.settle(1000);
    const voters = network.messages.filter(
      ({ message }) => message.type === 'vote' && message.voteGranted && !message.preVote,
    );
    expect(voters.map(({ from }) => from)).toEqual(['n2', 'n3', 'n6', 'n7']);
  });
});

describe('conflict-term backtracking, leader (end of section 5.3)', () => {
  const refuse = (core: Core, conflictTerm: number, conflictIndex: number) =>
    appended(core, { success: false, conflictTerm, conflictIndex });
  const nextAfter = (log: number[], ...answers: [conflictTerm: number, conflictIndex: number][]) => {
    const core = coreOf({ log });
    elect(core);
    let next: number | undefined;
    for (const [term, index] of answers) {
      const [message] = sentTo(deliver(core, 'n2', refuse(core, term, index)), 'n2');
      next = message?.type === 'appendEntries' ? message.prevLogIndex + 1 : undefined;
    }
    return next;
  };

  test.each<[string, number[], [number, number], number]>([
    ['a log that is too short: continues at its end', [1, 1, 1, 1], [0, 2], 2],
    ['a term that the leader has: continues after its last entry of that term', [1, 1, 2, 3], [2, 2], 4],
    ['a term that the leader does not have: skips the whole term', [1, 1, 4, 4], [2, 2], 2],
    ['no shared entry: starts at index 1', [2, 2, 2], [1, 1], 1],
  ])('%s', (_name, log, answer, next) => {
    expect(nextAfter(log, answer)).toBe(next);
  });

  test('ignores a delayed refusal', () => {
    expect(nextAfter([1, 1, 4, 4], [2, 2], [2, 2])).toBe(undefined);
  });

  test('never goes back before an entry that the follower has confirmed', () => {
    const core = coreOf({ log: [1, 1, 1, 1] });
    elect(core);
    deliver(core, 'n2', appended(core, { matchIndex: 5 }));
    expect(sends(deliver(core, 'n2', refuse(core, 0, 2)))).toEqual([]);
  });
});

describe('one batch in flight to each follower', () => {
  const request = { session: 1, sequence: 1, command: { f: 'write', key: 0, value: 1 } } as const;
  const batches = (messages: readonly Message[]) =>
    messages.filter((message): message is MessageOf<'appendEntries'> => message.type === 'appendEntries');

  test('new commands wait for the reply, and are then sent together', () => {
    const core = coreOf();
    elect(core);
    for (let i = 0; i < 40; i++) core.propose(request, 1001);
    expect(batches(sentTo(core.takeEffects(), 'n2'))).toEqual([]);
    // The reply to the no-op. A batch has at most 32 entries.
    const [first] = batches(sentTo(deliver(core, 'n2', appended(core, { matchIndex: 1 })), 'n2'));
    expect([first?.prevLogIndex, first?.entries.length]).toEqual([1, 32]);
    // A reply to an older message, such as a heartbeat, does not start a second batch.
    expect(sends(deliver(core, 'n2', appended(core, { matchIndex: 1 })))).toEqual([]);
    const [second] = batches(sentTo(deliver(core, 'n2', appended(core, { matchIndex: 33 })), 'n2'));
    expect([second?.prevLogIndex, second?.entries.length]).toEqual([33, 8]);
    expect(sends(deliver(core, 'n2', appended(core, { matchIndex: 41 })))).toEqual([]);
  });

  test('a batch has no more entries than the setting allows', () => {
    const core = coreOf({ rules: { batchEntries: 3 } });
    elect(core);
    for (let i = 0; i < 5; i++) core.propose(request, 1001);
    core.takeEffects();
    const sizes = [1, 4, 6].flatMap((matchIndex) =>
      batches(sentTo(deliver(core, 'n2', appended(core, { matchIndex })), 'n2')).map(({ entries }) => entries.length),
    );
    expect(sizes).toEqual([3, 2]);
  });

  test('a heartbeat sends a lost batch again', () => {
    const core = coreOf();
    elect(core);
    core.heartbeat(1050);
    expect(batches(sentTo(core.takeEffects(), 'n3'))).toMatchObject([{ prevLogIndex: 0, entries: [{ term: 1 }] }]);
  });
});

test('with a pipeline, new entries are sent before earlier ones are confirmed, and all of them again if they are lost', () => {
  const core = coreOf({ rules: { pipeline: 2 } });
  elect(core);
  deliver(core, 'n2', appended(core, { matchIndex: 1 }));
  const sentBatches = () =>
    sentTo(core.takeEffects(), 'n2').flatMap((message) =>
      message.type === 'appendEntries' ? [[message.prevLogIndex, message.entries.length]] : [],
    );
  const request = { session: 1, sequence: 1, command: { f: 'write', key: 0, value: 1 } } as const;
  for (let i = 0; i < 3; i++) core.propose(request, 1001);
  expect(sentBatches()).toEqual([
    [1, 1],
    [2, 1],
  ]);
  core.heartbeat(1050);
  expect(sentBatches()).toEqual([[1, 3]]);
});
