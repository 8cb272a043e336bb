/** Follows the events of a reproduction in which the copy of one message arrives right after another one was sent. */
import { isKind } from '../../../nemesis/decisions/parameters.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { MessageFate } from '../../environments/environment.ts';
import { type MessageAddress, type MessageEvent, nsOf } from '../../plan/reproduction/reproduction.ts';

interface Copy {
  readonly event: MessageEvent;
  readonly lagNs: number;
  repeat?: (afterNs: number) => void;
}

interface Wait {
  readonly address: MessageAddress;
  readonly copy: Copy;
  toSkip: number;
}

export class CuedCopies {
  /** The latest first. A wait moves to `#begun` at its time. */
  readonly #future: Wait[];
  readonly #begun = new Set<Wait>();

  constructor(events: readonly MessageEvent[]) {
    const waits = events.flatMap((event) => {
      if (event.cue === undefined) return [];
      const copy = { event, lagNs: nsOf(event.cue.lagMs) };
      return [event, event.cue].map((address) => ({ address, copy, toSkip: address.skip ?? 0 }));
    });
    this.#future = waits.sort((a, b) => b.address.afterMs - a.address.afterMs);
  }

  /** The events whose message or cue was not sent, each with the first of the two that is missing. */
  get unfinished(): ReadonlyMap<MessageEvent, MessageAddress> {
    const waits = [...this.#begun, ...this.#future];
    return new Map(waits.map(({ address, copy: { event, repeat } }) => [event, repeat ? address : event]));
  }

  /** Call this for each message. Undefined if no event waits for it. */
  keeperOf(
    timeNs: number,
    from: NodeId,
    to: NodeId,
    namesOf: () => readonly (string | undefined)[],
  ): MessageFate['keep'] {
    for (let wait = this.#future.at(-1); wait && nsOf(wait.address.afterMs) <= timeNs; wait = this.#future.at(-1)) {
      this.#begun.add(wait);
      this.#future.pop();
    }
    const due: Wait[] = [];
    for (const wait of this.#begun) {
      const { address } = wait;
      if (address.from !== from || address.to !== to) continue;
      if (namesOf().some((name) => isKind(address.name, name)) && wait.toSkip-- <= 0) due.push(wait);
    }
    if (due.length === 0) return undefined;
    return (repeat) => {
      // First, because a message can be its own cue.
      for (const { address, copy } of due) if (address === copy.event) copy.repeat = repeat;
      for (const wait of due) {
        const { address, copy } = wait;
        if (copy.repeat !== undefined) this.#begun.delete(wait);
        if (address !== copy.event) copy.repeat?.(copy.lagNs);
      }
    };
  }
}
