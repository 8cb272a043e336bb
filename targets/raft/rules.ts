/**
 * The rules of Raft that implementations get wrong, each as one small function or switch, with the section of the paper
 * that demands it. The core calls these functions for every such decision, so a planted bug (bugs.ts) replaces exactly
 * one rule.
 */
import type { NodeId } from '../runtime.ts';
import type { Members, Reconfiguration } from './members.ts';

/** The index and the term of the last entry of a log. */
export interface LogEnd {
  readonly index: number;
  readonly term: number;
}

export interface Rules {
  /**
   * Thesis 9.6: a node first asks whether it could win an election. Without this, a node that was cut off deposes the
   * leader with a higher term.
   */
  preVotes: boolean;
  /** Thesis 6.2: a leader steps down if it does not hear from a majority. */
  checksQuorum: boolean;
  /** End of section 5.3: after a refusal, a leader goes back by a whole term, and not by one entry. */
  skipsTerms: boolean;
  /** Thesis 10.2.1: how many batches of entries a leader sends to a follower without waiting for an answer. */
  pipeline: number;
  /**
   * Thesis 10.2.2: the maximum number of entries in one AppendEntries. A follower that is far behind catches up in
   * several batches.
   */
  batchEntries: number;
  /** Figure 13: the maximum number of bytes of a snapshot in one InstallSnapshot. */
  chunkBytes: number;
  /** Thesis 6.4: how reads are answered. */
  reads: ReadMode;
  /** How the leader gets to other members. */
  reconfiguration: Reconfiguration;
  /** Section 5.2: a candidate needs more than half of the cluster to win, and so does an entry to commit. */
  isMajority(count: number, clusterSize: number): boolean;
  /**
   * Section 6: during joint consensus, each agreement needs a majority of the old members and one of the new members.
   * Returns the sets that need a majority.
   */
  majoritySets(members: Members): readonly (readonly NodeId[])[];
  /** Section 6: a node uses the latest members in its log, even if their entry is not committed. */
  membersInForce(log: MemberLog, commitIndex: number): Members;
  /** Thesis 4.2.2: a leader that removes itself does not count its own vote and its own copy. */
  outsidersCount: boolean;
  /** Section 6, thesis 4.1: members change only when the last change is committed. */
  awaitsLastChange: boolean;
  /** Section 6: the leader continues with the new members alone only when the entry with both is committed. */
  awaitsJointCommit: boolean;
  /**
   * Ongaro, "bug in single-server membership changes" (raft-dev, July 2015): members change only when the leader has
   * committed an entry of its own term.
   */
  awaitsOwnCommit: boolean;
  /** Thesis 4.2.1: a new server gets the log before it counts as a member. */
  catchesUpFirst: boolean;
  /**
   * Thesis 4.2.3: a node ignores vote requests while it hears from a leader. Otherwise servers that were removed would
   * depose one leader after the other.
   */
  ignoresVotesWhileLed: boolean;
  /** Thesis 6.4.1: a restarted node has forgotten when it last heard from a leader, so it waits before it votes. */
  waitsAfterRestart: boolean;
  /** Section 5.2: only granted votes count. */
  countsAsVote(voteGranted: boolean): boolean;
  /** Figure 2, "votedFor: candidate that received vote in *current term*": in a new term a node has not voted yet. */
  voteInNewTerm(votedFor: NodeId | null): NodeId | null;
  /** Section 5.2: a node votes for at most one candidate in each term, the first that asks. */
  mayVoteFor(candidate: NodeId, votedFor: NodeId | null): boolean;
  /**
   * Section 5.4.1: a node refuses a candidate whose log is less up to date. The later last term wins; for equal terms,
   * the longer log.
   */
  isUpToDate(candidate: LogEnd, own: LogEnd): boolean;
  /**
   * Section 5.3, consistency check: a follower accepts entries only if its log has an entry with `prevLogIndex` and
   * `prevLogTerm`.
   */
  logMatches(prevLogTerm: number, termAtPrevLogIndex: number | undefined): boolean;
  /**
   * Figure 2, AppendEntries, step 3: a follower deletes entries only from the first one that *conflicts* with a new
   * entry.
   */
  mustTruncate(existingTerm: number, newTerm: number): boolean;
  /** Figure 2, AppendEntries, step 5: commitIndex = min(leaderCommit, index of last new entry). */
  followerCommit(leaderCommit: number, lastNewIndex: number): number;
  /** Section 5.4.2 and figure 8: only entries of the leader's current term commit by counting replicas. */
  mayCommitByCounting(entryTerm: number, currentTerm: number): boolean;
  /** Section 8: a new leader appends an entry of its own term at once, so that earlier entries can commit with it. */
  startsTermWithNoOp: boolean;
  /** Figure 2, rules for leaders: the leader's own copy counts as a replica, once it is on stable storage. */
  countsOwnCopy: boolean;
  /** Figure 2, AppendEntries, step 4: a follower appends only the entries that it does not have. */
  skipsKnownEntries: boolean;
  /** Section 5.2: a leader has no election timer, so a node that stops leading starts one. */
  restartsTimerWhenDeposed: boolean;
  /** Thesis 10.2.1: batches that were lost are sent again. */
  resendsLostBatches: boolean;
  /** Figure 2, "updated on stable storage before responding to RPCs": the term and the vote. */
  syncsState: boolean;
  /** Figure 2, "updated on stable storage before responding to RPCs": the log. */
  syncsLog: boolean;
  /**
   * Section 8 and thesis 6.4, step 3: before it answers a read, a leader confirms with a majority that it still leads.
   */
  confirmsReads: boolean;
  /**
   * Thesis 6.4, step 3: only answers to heartbeats that were sent after a read began confirm it. So the refusal of an
   * earlier term's request does not repeat its round. True breaks this rule.
   */
  echoesOldRounds: boolean;
  /**
   * Section 8 and thesis 6.4, step 1: a new leader answers reads only after it has committed an entry of its own term,
   * because only then it knows the commit index.
   */
  readsWaitForOwnCommit: boolean;
  /** Section 8 and thesis 6.3: a retried command gets the stored result of its session, and is not applied again. */
  deduplicates: boolean;
  /**
   * Section 5.3: a leader reports success only for its own entry. Another leader may have put a different entry at the
   * same index.
   */
  isOwnEntry(entryTerm: number, proposedTerm: number): boolean;
  /** Section 5.3: the leader answers after the entry was applied, not when it was appended. True breaks this rule. */
  answersOnAppend: boolean;
  /** Thesis 6.4.1: a lease counts from when the leader sent the heartbeat, and not from when it was answered. */
  leaseStartsWhenSent: boolean;
  /** Thesis 6.4.1: a leader gives up its lease before it hands over its leadership. */
  leaseEndsWithTransfer: boolean;
  /** Thesis 3.10: leadership is handed over only to a server that has the whole log. */
  transfersWhenCaughtUp: boolean;
  /** Thesis 3.10: a leader whose transfer fails serves clients again after an election timeout. */
  transfersEnd: boolean;
  /** Thesis 3.10: a request to take over is valid only in the term in which it was sent. */
  mayTakeOver(requestTerm: number, currentTerm: number): boolean;
  /** Figure 13, InstallSnapshot: a snapshot that contains nothing new is ignored. */
  isNewerSnapshot(lastIndex: number, commitIndex: number): boolean;
  /** Figure 13, step 6: entries after a snapshot stay only if the log has the last entry of the snapshot. */
  keepsEntriesAfter(termAtLastIndex: number | undefined, lastTerm: number): boolean;
  /** Section 7: a snapshot has the members as of its last entry, and not those of a later one. */
  snapshotMembers(log: MemberLog, lastIndex: number): Members;
  /** Section 8, thesis 6.3: the sessions belong to the state, so a snapshot contains them. */
  snapshotsSessions: boolean;
  /** Section 7: a node deletes entries only when the snapshot that covers them is on stable storage. */
  syncsSnapshot: boolean;
  /** Thesis 10.2: a read waits until the entries up to its index are applied. */
  readsWaitUntilApplied: boolean;
  /** Thesis 10.2: a command with a result is answered after it was applied, and not when it was committed. */
  awaitsResults: boolean;
}

/**
 * `index`: a leader confirms with a majority that it still leads. `log`: the read waits for an entry of its own.
 * `follower`: any node asks the leader for the index. `lease`: a leader answers alone for a while. `local`: any node
 * answers from its own state, which can be old.
 */
export type ReadMode = 'index' | 'log' | 'follower' | 'lease' | 'local';

/** The members that a log knows. */
export interface MemberLog {
  readonly members: Members;
  readonly latestSeenMembers: Members;
  membersAt(index: number): Members;
}

/** The rules as the paper defines them. */
export const RAFT_RULES: Rules = {
  preVotes: true,
  checksQuorum: true,
  skipsTerms: true,
  pipeline: 1,
  batchEntries: 32,
  chunkBytes: 16 * 1024,
  reads: 'index',
  reconfiguration: 'one',
  majoritySets: ({ voters, outgoing }) => (outgoing === null ? [voters] : [voters, outgoing]),
  membersInForce: ({ members }) => members,
  outsidersCount: false,
  awaitsLastChange: true,
  awaitsJointCommit: true,
  awaitsOwnCommit: true,
  catchesUpFirst: true,
  ignoresVotesWhileLed: true,
  waitsAfterRestart: true,
  isMajority: (count, clusterSize) => count >= Math.floor(clusterSize / 2) + 1,
  countsAsVote: (voteGranted) => voteGranted,
  voteInNewTerm: () => null,
  mayVoteFor: (candidate, votedFor) => votedFor === null || votedFor === candidate,
  isUpToDate: (candidate, own) =>
    candidate.term > own.term || (candidate.term === own.term && candidate.index >= own.index),
  logMatches: (prevLogTerm, termAtPrevLogIndex) => termAtPrevLogIndex === prevLogTerm,
  mustTruncate: (existingTerm, newTerm) => existingTerm !== newTerm,
  followerCommit: (leaderCommit, lastNewIndex) => Math.min(leaderCommit, lastNewIndex),
  mayCommitByCounting: (entryTerm, currentTerm) => entryTerm === currentTerm,
  startsTermWithNoOp: true,
  countsOwnCopy: true,
  skipsKnownEntries: true,
  restartsTimerWhenDeposed: true,
  resendsLostBatches: true,
  syncsState: true,
  syncsLog: true,
  confirmsReads: true,
  echoesOldRounds: false,
  readsWaitForOwnCommit: true,
  deduplicates: true,
  isOwnEntry: (entryTerm, proposedTerm) => entryTerm === proposedTerm,
  answersOnAppend: false,
  leaseStartsWhenSent: true,
  leaseEndsWithTransfer: true,
  transfersWhenCaughtUp: true,
  transfersEnd: true,
  mayTakeOver: (requestTerm, currentTerm) => requestTerm === currentTerm,
  isNewerSnapshot: (lastIndex, commitIndex) => lastIndex > commitIndex,
  keepsEntriesAfter: (termAtLastIndex, lastTerm) => termAtLastIndex === lastTerm,
  snapshotMembers: (log, lastIndex) => log.membersAt(lastIndex),
  snapshotsSessions: true,
  syncsSnapshot: true,
  readsWaitUntilApplied: true,
  awaitsResults: true,
};
