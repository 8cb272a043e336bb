/**
 * The messages between Raft nodes; codec.ts encodes them. Field names are those of figure 2 of Ongaro and Ousterhout,
 * "In Search of an Understandable Consensus Algorithm" (2014). In this folder, "thesis" means Ongaro's dissertation
 * (2014), and the type parameter C is the command of the replicated service.
 */
import type { ClientMessage, Request } from '../replication/messages.ts';
import type { ServiceTypes } from '../replication/service.ts';
import type { Members } from './members.ts';

/**
 * A log entry. An entry without a request is the no-op that a new leader appends (section 8), or changes the members of
 * the cluster (section 6).
 */
export interface Entry<C> {
  readonly term: number;
  readonly request: Request<C> | null;
  readonly members?: Members;
}

export type Message<O extends ServiceTypes> = PeerMessage<O['command']> | ClientMessage<O>;

export type MessageOf<C, T extends PeerMessage<C>['type']> = Extract<PeerMessage<C>, { type: T }>;

/** A message between nodes. */
export type PeerMessage<C> =
  /**
   * RequestVote. With `preVote` it only asks whether the election could be won (thesis 9.6). With `isTransfer` the leader
   * has asked the candidate to take over (thesis 3.10).
   */
  | {
      readonly type: 'requestVote';
      readonly isTransfer: boolean;
      readonly term: number;
      readonly lastLogIndex: number;
      readonly lastLogTerm: number;
      readonly preVote: boolean;
    }
  | { readonly type: 'vote'; readonly term: number; readonly voteGranted: boolean; readonly preVote: boolean }
  /**
   * AppendEntries. Replies repeat `round`, which confirms the leadership for ReadIndex (thesis 6.4). Every member has the
   * log up to `replicatedIndex`.
   */
  | {
      readonly type: 'appendEntries';
      readonly term: number;
      readonly prevLogIndex: number;
      readonly prevLogTerm: number;
      readonly entries: readonly Entry<C>[];
      readonly leaderCommit: number;
      readonly replicatedIndex: number;
      readonly round: number;
    }
  /**
   * The reply to AppendEntries. On failure, `conflictTerm` (0 if the log is too short) and `conflictIndex` let the
   * leader skip a whole term (end of section 5.3). If the request had an earlier term, `round` is null, and only `term`
   * has a meaning.
   */
  | {
      readonly type: 'appended';
      readonly term: number;
      readonly success: boolean;
      readonly matchIndex: number;
      readonly conflictTerm: number;
      readonly conflictIndex: number;
      readonly round: number | null;
    }
  /**
   * InstallSnapshot (figure 13): a part of a snapshot, from `offset` on. The last part is answered like AppendEntries,
   * the others with the number of bytes that the follower has.
   */
  | {
      readonly type: 'installSnapshot';
      readonly term: number;
      readonly lastIndex: number;
      readonly lastTerm: number;
      readonly members: Members;
      readonly offset: number;
      readonly bytes: Uint8Array;
      readonly isLast: boolean;
      readonly round: number;
    }
  | {
      readonly type: 'snapshotReceived';
      readonly term: number;
      readonly lastIndex: number;
      readonly bytes: number;
      readonly round: number;
    }
  /** The leader asks this node to take over at once (thesis 3.10). */
  | { readonly type: 'timeoutNow'; readonly term: number }
  /** A follower asks the leader for the index up to which it must have applied the log before it answers a read. */
  | { readonly type: 'readIndex'; readonly ticket: number }
  /** The answer. Null if the node does not lead. */
  | { readonly type: 'readIndexIs'; readonly ticket: number; readonly index: number | null };
