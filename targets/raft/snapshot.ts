/** Snapshots (section 7, figure 13): the state up to a log entry, which replaces the entries up to there. */
import type { Members } from './members.ts';
import type { PeerMessage } from './messages.ts';

export interface Snapshot {
  /** The last entry that the snapshot contains. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The members as of that entry. */
  readonly members: Members;
  /** The state machine and the sessions, as the node encodes them. */
  readonly state: Uint8Array;
}

type InstallSnapshot = Extract<PeerMessage<unknown>, { type: 'installSnapshot' }>;

/** Puts the parts of a snapshot together. Parts of another snapshot start anew. */
export class SnapshotParts {
  #lastIndex = 0;
  #lastTerm = 0;
  #parts: Uint8Array[] = [];
  /** The number of bytes so far. */
  received = 0;

  /** Returns the whole state after the last part, otherwise undefined. Ignores a part that leaves a gap. */
  add({ lastIndex, lastTerm, offset, bytes, isLast }: InstallSnapshot): Uint8Array | undefined {
    if (lastIndex !== this.#lastIndex || lastTerm !== this.#lastTerm) this.#start(lastIndex, lastTerm);
    if (offset !== this.received) return undefined;
    this.#parts.push(bytes);
    this.received += bytes.length;
    if (!isLast) return undefined;
    const state = new Uint8Array(this.received);
    let at = 0;
    for (const part of this.#parts) {
      state.set(part, at);
      at += part.length;
    }
    this.#start(0, 0);
    return state;
  }

  #start(lastIndex: number, lastTerm: number): void {
    this.#lastIndex = lastIndex;
    this.#lastTerm = lastTerm;
    this.#parts = [];
    this.received = 0;
  }
}
