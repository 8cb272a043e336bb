/**
 * The invariants that a Raft node states (`Runtime.invariant`). Most break long before a client sees damage: a node
 * votes twice in many runs in which only one candidate wins. monitor.ts checks the properties of leaders.
 */
import { crc32 } from 'node:zlib';
import type { Digest } from '../replication/digest.ts';
import type { InvariantStatement, NodeId } from '../runtime.ts';
import type { CoreState } from './core-state.ts';
import type { Entry, PeerMessage } from './messages.ts';
import type { Snapshot } from './snapshot.ts';

export class RaftInvariants {
  readonly #core: CoreState<unknown>;
  readonly #state: (statement: InvariantStatement) => void;
  /** The values that were stated last. Most steps change none of them. */
  #term = -1;
  #vote: { readonly term: number; readonly candidate: NodeId | null } | undefined;
  #commitIndex = 0;
  #lastIndexOfTerm = 0;

  constructor(core: CoreState<unknown>, state: (statement: InvariantStatement) => void) {
    this.#core = core;
    this.#state = state;
  }

  /** A message leaves the node. Until now, a crash was allowed to undo its term and its vote. */
  sent(to: NodeId, message: PeerMessage<unknown>): void {
    if (message.type === 'appended') this.termDurable(message.term);
    if ((message.type !== 'vote' && message.type !== 'requestVote') || message.preVote) return;
    this.termDurable(message.term);
    if (message.type === 'requestVote') this.#voted(message.term, this.#core.self);
    else if (message.voteGranted) this.#voted(message.term, to);
  }

  termDurable(term: number): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#state({ name: 'term never falls', kind: 'never-falls', value: term });
  }

  /** The core has handled an input. */
  stepped(): void {
    const { currentTerm: term, votedFor, commitIndex, log } = this.#core;
    if (this.#vote?.term === term && this.#vote.candidate !== votedFor) this.#voted(term, votedFor);
    if (commitIndex !== this.#commitIndex) {
      this.#commitIndex = commitIndex;
      this.#state({ name: 'commit index never falls', kind: 'never-falls', value: commitIndex, isVolatile: true });
    }
    // Only the leader of a later term can replace entries of this term.
    const value = log.termAt(log.lastIndex) === term ? log.lastIndex : 0;
    if (value === this.#lastIndexOfTerm) return;
    this.#lastIndexOfTerm = value;
    this.#state({ name: 'entries stay in their term', kind: 'never-falls', key: { term }, value, isVolatile: true });
  }

  /** The first leader of a run states 0, so every later one must, too (figure 2: reinitialized after election). */
  elected(): void {
    const core = this.#core;
    const matchIndex = Math.max(0, ...core.peers.map((peer) => core.progressOf(peer).matchIndex));
    this.#state({ name: 'a new leader knows of no copies', kind: 'agreed', value: { matchIndex } });
  }

  /** Each entry is stated with the term of the one before it. By induction over the index, this covers whole logs. */
  appended(from: number): void {
    if (!this.#hasData) return;
    const { log } = this.#core;
    for (let index = Math.max(from, log.base.index + 1); index <= log.lastIndex; index++) {
      const entry = log.at(index);
      const value = `${identityOf(entry)} after term ${log.termAt(index - 1)}`;
      this.#state({ name: 'log matching', kind: 'agreed', key: { index, term: entry.term }, value });
    }
  }

  committed(index: number, entry: Entry<unknown>): void {
    if (!this.#hasData) return;
    this.#state({ name: 'state machine safety', kind: 'agreed', key: { index }, value: identityOf(entry) });
  }

  applied(index: number, digest: Digest | undefined): void {
    if (digest === undefined || !this.#hasData) return;
    this.#state({ name: 'replicas agree', kind: 'agreed', key: { index }, value: `checksum ${digest.value >>> 0}` });
  }

  /** The node has taken this snapshot, or has put it together from the leader's chunks. */
  snapshotSaved({ lastIndex, lastTerm, members: { voters, outgoing }, state }: Snapshot): void {
    if (!this.#hasData) return;
    const members = outgoing === null ? voters.join(' ') : `${outgoing.join(' ')} to ${voters.join(' ')}`;
    const value = `checksum ${crc32(state)}, term ${lastTerm}, members ${members}`;
    this.#state({ name: 'replicas agree', kind: 'agreed', key: { index: lastIndex, kind: 'snapshot' }, value });
  }

  #voted(term: number, candidate: NodeId | null): void {
    this.#vote = { term, candidate };
    this.#state({ name: 'one vote per term', kind: 'never-changes', key: { term }, value: candidate });
  }

  /** A witness has no state machine, and its entries may have no commands. */
  get #hasData(): boolean {
    return this.#core.witness === undefined;
  }
}

/** Identifies an entry among those with its index: by its term, and a command also by its session and sequence number. */
export function identityOf({ term, request }: Entry<unknown>): string {
  return request === null ? `no-op of term ${term}` : `command ${request.session}/${request.sequence} of term ${term}`;
}
