/** Follows a replay, and notes when it first leaves the history or the messages of the stored run. */
import { checksumOf, type MessageLog } from '../../histories/codecs/messages.ts';
import type { Op } from '../../histories/op.ts';
import { stringifyJson } from '../core/json.ts';

export class Divergence {
  /** Infinity while all is the same. */
  fromNs = Infinity;
  readonly #history: readonly Op[];
  readonly #log: Pick<MessageLog, 'sentNs' | 'checksums'> | undefined;
  #ops = 0;

  constructor(history: readonly Op[], log?: Pick<MessageLog, 'sentNs' | 'checksums'>) {
    this.#history = history;
    this.#log = log;
  }

  /** The time of the first stored event that the replay has not made yet. Infinity after the last one. */
  get nextNs(): number {
    return this.#history[this.#ops]?.time ?? Infinity;
  }

  /** A stored run may have been cut short, so what follows its end is no difference. */
  op(op: Op): void {
    const stored = this.#history[this.#ops++];
    if (stored !== undefined) this.#compare(op.time, stored.time, keyOf(stored) === keyOf(op));
  }

  sent(timeNs: number, message: number, bytes: Uint8Array): void {
    const checksum = this.#log?.checksums?.[message];
    this.#compare(
      timeNs,
      this.#log?.sentNs[message] ?? timeNs,
      checksum === undefined || checksum === checksumOf(bytes),
    );
  }

  #compare(timeNs: number, storedNs: number, isSame: boolean): void {
    if (!isSame || timeNs !== storedNs) this.fromNs = Math.min(this.fromNs, timeNs, storedNs);
  }
}

/** Releases describe the same fault with other fields. */
const keyOf = ({ process, type, f, value }: Op): string =>
  stringifyJson([process, type, f, process === 'nemesis' ? null : value]);
