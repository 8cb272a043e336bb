/** Snapshots in the core (section 7, figure 13), and how a leader sends them. */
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
  type MessageOf,
  sentTo,
  termsOf,
} from '../testing/raft-core.ts';
import { membersOf } from './members.ts';
import { RAFT_RULES } from './rules.ts';
import type { Snapshot } from './snapshot.ts';

const MEMBERS = membersOf(['n1', 'n2', 'n3']);
const snapshotOf = (lastIndex: number, lastTerm: number, bytes = 3): Snapshot => ({
  lastIndex,
  lastTerm,
  members: MEMBERS,
  state: new Uint8Array(bytes).map((_, index) => index),
});
const install = (
  { state: bytes, ...end }: Snapshot,
  more: Partial<MessageOf<'installSnapshot'>> = {},
): MessageOf<'installSnapshot'> => {
  return { type: 'installSnapshot', term: 3, offset: 0, bytes, isLast: true, round: 7, ...end, ...more };
};

describe('InstallSnapshot, receiver (figure 13)', () => {
  test.each<[string, log: number[], commit: number, Snapshot, terms: number[], commits: number, installs: boolean]>([
    ['replaces a log that is behind', [1, 1], 1, snapshotOf(5, 2), [], 5, true],
    ['6: keeps the entries after its last entry', [1, 1, 2, 2], 1, snapshotOf(3, 2), [2], 3, true],
    ['7: deletes the log if that entry has another term', [1, 1, 1, 1], 1, snapshotOf(3, 2), [], 3, true],
    ['is ignored if it has nothing new', [1, 1, 2, 2], 3, snapshotOf(3, 2), [1, 1, 2, 2], 3, false],
  ])('%s', (_what, log, commit, snapshot, terms, commits, installs) => {
    const core = coreOf({ log, currentTerm: 3 });
    const [prevLogIndex, prevLogTerm] = [log.length, log.at(-1) ?? 0];
    deliver(core, 'n2', append(3, { prevLogIndex, prevLogTerm, leaderCommit: commit }));
    const effects = deliver(core, 'n2', install(snapshot));
    expect([termsOf(core), core.commitIndex, core.lastApplied]).toEqual([terms, commits, commits]);
    expect(effectKinds(effects).includes('installSnapshot')).toBe(installs);
    expect(sentTo(effects, 'n2')).toMatchObject([{ type: 'appended', success: true, matchIndex: commits, round: 7 }]);
  });

  test('refuses the snapshot of an earlier term', () => {
    const core = coreOf({ currentTerm: 4 });
    expect(sentTo(deliver(core, 'n2', install(snapshotOf(5, 2))), 'n2')).toMatchObject([{ success: false, term: 4 }]);
    expect(core.commitIndex).toBe(0);
  });

  test('puts parts together, and ignores repeated ones and those of an older snapshot', () => {
    const core = coreOf({ currentTerm: 3 });
    const { state } = snapshotOf(5, 2, 6);
    const part = (offset: number, lastIndex = 5) =>
      install(snapshotOf(lastIndex, 2), { offset, bytes: state.subarray(offset, offset + 2), isLast: offset === 4 });
    const received = (offset: number, lastIndex = 5) => {
      const [answer] = sentTo(deliver(core, 'n2', part(offset, lastIndex)), 'n2');
      return answer?.type === 'snapshotReceived' ? answer.bytes : answer?.type;
    };
    expect([received(0, 4), received(0), received(0), received(4), received(2), received(4)]).toEqual([
      2,
      2,
      2,
      2,
      4,
      'appended',
    ]);
    expect(core.snapshot?.state).toEqual(state);
  });

  test('entries before the snapshot are passed over', () => {
    const core = coreOf({ currentTerm: 3 });
    deliver(core, 'n2', install(snapshotOf(3, 2)));
    const late = append(3, { prevLogIndex: 1, prevLogTerm: 1, entries: entriesOf([1, 2, 3], 2) });
    expect(sentTo(deliver(core, 'n2', late), 'n2')).toMatchObject([{ success: true, matchIndex: 4 }]);
    expect([core.log.base, termsOf(core)]).toEqual([{ index: 3, term: 2 }, [3]]);
  });
});

describe('a leader', () => {
  /** A leader whose log begins after entry 3. */
  const leader = (bytes: number): Core => {
    const core = coreOf({ log: [1, 1, 1, 1] });
    elect(core);
    core.logDurable(5, 2);
    deliver(core, 'n2', appended(core, { matchIndex: 5 }), 1001);
    core.snapshotDurable(snapshotOf(3, 1, bytes));
    return core;
  };
  /** A refusal that says how long the log of the follower is. */
  const behind = (core: Core) => appended(core, { success: false, conflictTerm: 0, conflictIndex: 1 });

  test('sends a snapshot if it has deleted the entry that a follower needs', () => {
    const core = leader(3);
    expect(sentTo(deliver(core, 'n3', behind(core), 1002), 'n3')).toMatchObject([
      { type: 'installSnapshot', lastIndex: 3, lastTerm: 1, members: MEMBERS, offset: 0, isLast: true },
    ]);
    // Then it continues with the entries after the snapshot.
    expect(sentTo(deliver(core, 'n3', appended(core, { matchIndex: 3 }), 1003), 'n3')).toMatchObject([
      { type: 'appendEntries', prevLogIndex: 3, prevLogTerm: 1, entries: [{ term: 1 }, { term: 2 }] },
    ]);
  });

  test('sends a large snapshot in parts, one after the other, and lost parts again', () => {
    const core = leader(RAFT_RULES.chunkBytes + 1);
    deliver(core, 'n3', behind(core), 1002);
    const reply = (bytes: number) => ({ type: 'snapshotReceived' as const, term: 2, lastIndex: 3, bytes, round: 0 });
    const next = sentTo(deliver(core, 'n3', reply(RAFT_RULES.chunkBytes), 1003), 'n3');
    expect(next).toMatchObject([{ type: 'installSnapshot', offset: RAFT_RULES.chunkBytes, isLast: true }]);
    expect(sentTo(deliver(core, 'n3', reply(RAFT_RULES.chunkBytes), 1004), 'n3')).toEqual([]);
    core.heartbeat(1050);
    expect(sentTo(core.takeEffects(), 'n3')).toEqual(next);
  });
});
