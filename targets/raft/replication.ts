/**
 * The leader's side of log replication (sections 5.3 and 5.4.2): sends entries, learns from the answers which ones each
 * follower has, and commits those that a majority has.
 */
import type { NodeId } from '../runtime.ts';
import type { CoreState, Progress } from './core-state.ts';
import type { Lag } from './lag.ts';
import type { Leadership } from './leadership.ts';
import type { Entry, MessageOf } from './messages.ts';
import type { Reads } from './reads.ts';

export class Replication<C> {
  /** Undefined if nothing is measured. */
  readonly lag: Lag | undefined;
  readonly #state: CoreState<C>;
  readonly #leadership: Leadership<C>;
  readonly #reads: Reads<C>;

  constructor(state: CoreState<C>, leadership: Leadership<C>, reads: Reads<C>, lag: Lag | undefined) {
    this.lag = lag;
    this.#state = state;
    this.#leadership = leadership;
    this.#reads = reads;
  }

  append(entry: Entry<C>): void {
    const { log } = this.#state;
    log.append(entry);
    this.lag?.appended(this.#state.now);
    this.#state.emit({ do: 'persistLog', from: log.lastIndex });
    for (const peer of this.#state.peers) this.fillPipeline(peer);
  }

  /** Sends new entries, unless enough of them are in flight to this node. */
  fillPipeline(peer: NodeId): void {
    const { log, rules } = this.#state;
    const progress = this.#state.progressOf(peer);
    // Until the follower has confirmed an entry, the leader does not know which ones it needs.
    const batches = progress.matchIndex === 0 ? 1 : rules.pipeline;
    while (progress.inFlight.length < batches && progress.snapshot === null) {
      if (lastSent(progress) >= log.lastIndex) return;
      this.replicate(peer);
    }
  }

  /**
   * Sends the next batch of entries, or an empty AppendEntries (a heartbeat) if the follower has everything. A follower
   * that needs deleted entries gets the snapshot.
   */
  replicate(peer: NodeId): void {
    const { log, rules } = this.#state;
    const progress = this.#state.progressOf(peer);
    if (progress.nextIndex <= log.base.index) {
      this.#sendSnapshot(peer, progress);
      return;
    }
    progress.snapshot = null;
    const sent = lastSent(progress);
    const count = Math.min(rules.batchEntries, log.lastIndex - sent);
    if (count > 0) progress.inFlight.push(sent + count);
    this.#sendEntries(peer, sent, count);
  }

  sendHeartbeat(peer: NodeId): void {
    const { log } = this.#state;
    this.#sendEntries(peer, Math.max(this.#state.progressOf(peer).nextIndex - 1, log.base.index), 0);
  }

  /** Returns what this leader knows about the sender of a reply, or undefined if the reply is not for this term. */
  onReply(from: NodeId, reply: { readonly term: number; readonly round: number | null }): Progress | undefined {
    const { currentTerm, now, role } = this.#state;
    if (reply.term > currentTerm) {
      this.#leadership.becomeFollower(reply.term, `${from} is in term ${reply.term}`);
      return undefined;
    }
    if (role !== 'leader' || reply.term !== currentTerm) return undefined;
    // The sender refused a request of an earlier term. That does not show that it hears this leader, or lacks entries.
    if (reply.round === null) return undefined;
    const progress = this.#state.progressOf(from);
    progress.lastReplyAt = now;
    this.#reads.roundAnswered(progress, reply.round);
    return progress;
  }

  /** A follower has the log up to this index. */
  onSuccess(progress: Progress, matchIndex: number): void {
    this.lag?.confirmed(progress.matchIndex, matchIndex, this.#state.now);
    progress.matchIndex = Math.max(progress.matchIndex, matchIndex);
    progress.nextIndex = Math.max(progress.nextIndex, progress.matchIndex + 1);
    progress.inFlight = progress.inFlight.filter((index) => index > progress.matchIndex);
    if (progress.snapshot !== null && progress.matchIndex >= progress.snapshot.lastIndex) progress.snapshot = null;
  }

  /** A follower lacks the entry before the ones that it got. */
  onRefusal(from: NodeId, reply: MessageOf<C, 'appended'>): void {
    const progress = this.#state.progressOf(from);
    const nextIndex = Math.max(progress.matchIndex + 1, this.#backtrack(progress.nextIndex, reply));
    // A delayed refusal contains no new information. A reply to it would start a second batch in parallel.
    if (nextIndex >= progress.nextIndex) return;
    if (reply.conflictTerm > 0) this.#state.reached('leader went back a term');
    progress.nextIndex = nextIndex;
    progress.inFlight = [];
    this.replicate(from);
  }

  /** A follower has got a part of a snapshot. */
  onSnapshotReceived(from: NodeId, { lastIndex, bytes }: MessageOf<C, 'snapshotReceived'>): void {
    const { snapshot } = this.#state.progressOf(from);
    // A late reply to an earlier part would send the next part twice.
    if (snapshot?.lastIndex !== lastIndex || snapshot.offset === bytes) return;
    snapshot.offset = bytes;
    this.replicate(from);
  }

  /** Commits the entries that a majority has (section 5.4.2). */
  advanceCommit(): void {
    const state = this.#state;
    const { commitIndex, currentTerm, durableIndex, log, rules } = state;
    for (let index = log.lastIndex; index > commitIndex; index--) {
      if (!rules.mayCommitByCounting(log.termAt(index) as number, currentTerm)) break;
      const isStored = rules.countsOwnCopy && durableIndex >= index;
      if (!state.isAgreed((peer) => state.progressOf(peer).matchIndex >= index, isStored)) continue;
      if (log.termAt(commitIndex + 1) !== currentTerm) state.reached('older term committed indirectly');
      state.commit(index);
      this.#reads.serve();
      this.#leadership.leaveIfRemoved();
      return;
    }
  }

  /**
   * Skips a whole conflicting term at once (end of section 5.3). Never moves forward, because replies can be delayed.
   */
  #backtrack(nextIndex: number, { conflictTerm, conflictIndex }: MessageOf<C, 'appended'>): number {
    const { log, rules } = this.#state;
    if (!rules.skipsTerms) return nextIndex - 1;
    const shared = conflictTerm === 0 ? 0 : log.lastIndexOfTerm(conflictTerm, nextIndex - 1);
    return Math.min(nextIndex, shared > 0 ? shared + 1 : conflictIndex);
  }

  #sendEntries(peer: NodeId, prevLogIndex: number, count: number): void {
    const { commitIndex, currentTerm, log, replicatedIndex } = this.#state;
    // A leader may send entries before they are on its own disk, but counts its own copy only afterwards (thesis
    // 10.2.1).
    this.#state.send(
      peer,
      {
        type: 'appendEntries',
        term: currentTerm,
        prevLogIndex,
        prevLogTerm: log.termAt(prevLogIndex) ?? 0,
        entries: log.slice(prevLogIndex + 1, count),
        leaderCommit: commitIndex,
        replicatedIndex,
        round: this.#reads.round,
      },
      false,
    );
  }

  /**
   * Sends the next part of the snapshot (section 7, figure 13). A witness has no state to send, so a server without data
   * waits for the next leader.
   */
  #sendSnapshot(peer: NodeId, progress: Progress): void {
    const { currentTerm: term, snapshot, witness } = this.#state;
    if (witness !== undefined) return;
    if (snapshot === undefined) throw new Error(`${peer} needs entry ${progress.nextIndex}, which was deleted`);
    const { lastIndex, lastTerm, members, state } = snapshot;
    if (progress.snapshot?.lastIndex !== lastIndex) progress.snapshot = { lastIndex, offset: 0 };
    const { offset } = progress.snapshot;
    const bytes = state.subarray(offset, offset + this.#state.rules.chunkBytes);
    const isLast = offset + bytes.length === state.length;
    const part = { term, lastIndex, lastTerm, members, offset, bytes, isLast, round: this.#reads.round };
    this.#state.send(peer, { type: 'installSnapshot', ...part }, false);
  }
}

const lastSent = ({ inFlight, nextIndex }: Progress): number => inFlight.at(-1) ?? nextIndex - 1;
