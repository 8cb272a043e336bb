/** The follower's side of log replication: stores what the leader sends, entries (section 5.3) or snapshots (section 7). */
import type { NodeId } from '../runtime.ts';
import type { CoreState } from './core-state.ts';
import type { Leadership } from './leadership.ts';
import type { Entry, MessageOf, PeerMessage } from './messages.ts';
import { type Snapshot, SnapshotParts } from './snapshot.ts';

export class Follower<C> {
  readonly #state: CoreState<C>;
  readonly #leadership: Leadership<C>;
  readonly #snapshotParts = new SnapshotParts();

  constructor(state: CoreState<C>, leadership: Leadership<C>) {
    this.#state = state;
    this.#leadership = leadership;
  }

  onAppendEntries(from: NodeId, request: MessageOf<C, 'appendEntries'>): void {
    const state = this.#state;
    const { term, prevLogIndex, prevLogTerm, entries, round } = request;
    if (!this.#leadership.follow(from, term)) {
      state.send(from, this.#refusalOfOldTerm(prevLogIndex, round), true);
      return;
    }
    const lastNewIndex = prevLogIndex + entries.length;
    if (state.witness !== 'vote-only') {
      const { log, rules } = state;
      // A snapshot replaces only committed entries, so they match those of the leader.
      const isCovered = prevLogIndex < log.base.index;
      if (!isCovered && !rules.logMatches(prevLogTerm, log.termAt(prevLogIndex))) {
        state.reached('log gap found');
        state.send(from, this.#refusal(prevLogIndex, round), true);
        return;
      }
      this.#store(prevLogIndex, entries);
      state.commit(Math.min(rules.followerCommit(request.leaderCommit, lastNewIndex), log.lastIndex));
      state.replicatedIndex = request.replicatedIndex;
    }
    state.send(from, this.#success(lastNewIndex, round), true);
  }

  onInstallSnapshot(from: NodeId, part: MessageOf<C, 'installSnapshot'>): void {
    const state = this.#state;
    const { lastIndex, lastTerm, members, round } = part;
    if (!this.#leadership.follow(from, part.term)) {
      state.send(from, this.#refusalOfOldTerm(lastIndex, round), true);
      return;
    }
    if (state.rules.isNewerSnapshot(lastIndex, state.commitIndex)) {
      const whole = this.#snapshotParts.add(part);
      if (whole === undefined) {
        const { received: bytes } = this.#snapshotParts;
        state.send(from, { type: 'snapshotReceived', term: state.currentTerm, lastIndex, bytes, round }, true);
        return;
      }
      this.#install({ lastIndex, lastTerm, members, state: whole });
    } else state.reached('late snapshot ignored');
    state.send(from, this.#success(state.commitIndex, round), true);
  }

  /**
   * Stores new entries (figure 2, AppendEntries, steps 3 and 4). A delayed request can contain entries that the log
   * already has, with newer entries after them; those must stay.
   */
  #store(prevLogIndex: number, entries: readonly Entry<C>[]): void {
    const state = this.#state;
    const { log, rules } = state;
    let index = prevLogIndex;
    let changedFrom = 0;
    for (const entry of entries) {
      index++;
      if (index <= log.base.index) continue;
      const existing = log.termAt(index);
      if (existing !== undefined) {
        if (rules.mustTruncate(existing, entry.term)) {
          state.reached('log conflict repaired');
          log.truncateFrom(index);
          state.durableIndex = Math.min(state.durableIndex, index - 1);
        } else if (rules.skipsKnownEntries) continue;
      }
      log.append(state.witness === 'index-only' ? { ...entry, request: null } : entry);
      if (changedFrom === 0) changedFrom = log.lastIndex;
    }
    if (changedFrom > 0) state.emit({ do: 'persistLog', from: changedFrom });
    else if (entries.length > 0 && index < log.lastIndex) state.reached('late entries passed over');
  }

  /** Continues from a snapshot of the leader (figure 13, steps 6 to 8). */
  #install(snapshot: Snapshot): void {
    const state = this.#state;
    const { log, rules } = state;
    const { lastIndex, lastTerm, members } = snapshot;
    if (rules.keepsEntriesAfter(log.termAt(lastIndex), lastTerm)) {
      log.compactTo(lastIndex);
      state.reached('entries kept after a snapshot');
    } else {
      log.restartAt({ base: { index: lastIndex, term: lastTerm }, members });
      state.durableIndex = Math.min(state.durableIndex, lastIndex);
    }
    state.snapshot = snapshot;
    state.commitIndex = lastIndex;
    state.lastApplied = lastIndex;
    state.reached('snapshot installed');
    state.emit({ do: 'installSnapshot', snapshot });
  }

  #success(matchIndex: number, round: number): PeerMessage<C> {
    const { currentTerm: term } = this.#state;
    return { type: 'appended', term, success: true, matchIndex, conflictTerm: 0, conflictIndex: 0, round };
  }

  /**
   * Tells the sender only the current term. The sender may lead this term by now, and rounds restart at 0 in each term:
   * round 90 of the old term would confirm its first 90 reads, even those that have not begun.
   */
  #refusalOfOldTerm(prevLogIndex: number, round: number): PeerMessage<C> {
    const { currentTerm: term, rules } = this.#state;
    if (rules.echoesOldRounds) return this.#refusal(prevLogIndex, round);
    return { type: 'appended', term, success: false, matchIndex: 0, conflictTerm: 0, conflictIndex: 0, round: null };
  }

  #refusal(prevLogIndex: number, round: number): PeerMessage<C> {
    const { currentTerm, log } = this.#state;
    const beyond = prevLogIndex > log.lastIndex;
    return {
      type: 'appended',
      term: currentTerm,
      success: false,
      matchIndex: 0,
      conflictTerm: beyond ? 0 : (log.termAt(prevLogIndex) ?? 0),
      conflictIndex: beyond ? log.lastIndex + 1 : log.firstIndexOfTermAt(prevLogIndex),
      round,
    };
  }
}
