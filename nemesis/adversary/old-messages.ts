/**
 * Keeps a bounded sample of the messages that were sent. A period of a link ends when its sender changes its role or
 * term, or when either end restarts.
 * The first and the last messages of a period are those that a later period can mistake for its own:
 * numbers that begin anew are equal in the first ones, and highest in the last ones.
 */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Repeat } from '../aiming/steps.ts';

/** At most 1,000 × 6 × 6 messages are kept. */
const LIMITS = { streams: 1_000, periods: 6, first: 3, last: 3 };
/** Nodes without roles would have a single period. */
const MAX_PERIOD_MESSAGES = 40;

interface Period {
  readonly changes: number;
  readonly kept: Repeat[];
  sent: number;
}

/** The messages of one kind from one sender to one receiver. */
export class Stream {
  readonly #periods: Period[] = [];
  #dropped = 0;

  get latest(): readonly Repeat[] {
    return this.#periods.at(-1)?.kept.slice(-1) ?? [];
  }

  /** `changes` counts the ends of periods. */
  add(repeat: Repeat, changes: number): void {
    let period = this.#periods.at(-1);
    if (period?.changes !== changes || period.sent === MAX_PERIOD_MESSAGES) {
      period = { changes, kept: [], sent: 0 };
      if (this.#periods.push(period) > LIMITS.periods) this.#dropPeriod();
    }
    period.sent++;
    if (period.kept.push(repeat) > LIMITS.first + LIMITS.last) period.kept.splice(LIMITS.first, 1);
  }

  /** The first period and the last two stay. Each place before those is taken half as often, so all ages remain. */
  #dropPeriod(): void {
    let place = LIMITS.periods - 2;
    for (let turn = ++this.#dropped; turn % 2 === 0 && place > 1; turn /= 2) place--;
    this.#periods.splice(place, 1);
  }

  /** A recent message, the last ones of earlier periods, or the first ones of such a period. */
  draw(changes: number, random: Random): readonly Repeat[] {
    const latest = this.#periods.at(-1);
    if (latest === undefined) return [];
    const earlier = latest.changes === changes ? this.#periods.slice(0, -1) : this.#periods;
    if (earlier.length === 0 || random.chance(0.2))
      return random.chance(0.5) ? this.latest : [random.pick(latest.kept)];
    if (random.chance(0.4)) return random.sample(earlier, 3).flatMap(({ kept }) => kept.slice(-1));
    const { kept } = random.pick(random.chance(0.5) ? earlier.slice(-1) : earlier);
    return random.chance(0.5) ? kept.slice(-1) : kept.slice(0, LIMITS.first);
  }
}

export class OldMessages {
  /** By receiver, sender and kind. */
  readonly #streams = new Map<NodeId, Map<NodeId, Map<string, Stream>>>();
  #size = 0;

  stream(from: NodeId, to: NodeId, kind: string): Stream {
    const known = this.#streams.get(to)?.get(from)?.get(kind);
    if (known !== undefined) return known;
    if (this.#size++ === LIMITS.streams) {
      this.#streams.clear();
      this.#size = 1;
    }
    const stream = new Stream();
    const senders = this.#streams.get(to) ?? new Map<NodeId, Map<string, Stream>>();
    this.#streams.set(to, senders.set(from, (senders.get(from) ?? new Map<string, Stream>()).set(kind, stream)));
    return stream;
  }

  streamsTo(to: NodeId): readonly { readonly from: NodeId; readonly stream: Stream }[] {
    return [...(this.#streams.get(to) ?? [])].flatMap(([from, kinds]) =>
      [...kinds.values()].map((stream) => ({ from, stream })),
    );
  }
}
