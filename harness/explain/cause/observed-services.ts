/**
 * Follows values through `lin-kv`, `seq-kv` and `lww-kv`. Their requests and answers are known, so the messages tell
 * which write a read has returned, and which write has replaced a value.
 */
import { canonical } from '../../../histories/values.ts';
import type { Json } from '../../core/json.ts';
import type { Attempt } from '../attempts.ts';
import type { Message, Messages } from './observed-messages.ts';
import { type Mark, shows } from './observed-values.ts';

/** A request that a service has carried out. */
interface Access {
  readonly request: Message;
  readonly answer: Message;
  /** The service and the key. */
  readonly place: string;
  /** What was read or written. Undefined after an error. */
  readonly value: Json | undefined;
  readonly isWrite: boolean;
}

/** An add and the requests around it, or a write that no add explains. */
interface Miscount {
  readonly add?: Attempt | undefined;
  readonly messages: readonly Message[];
}

export class Services {
  /** In the order in which they were carried out. */
  readonly #all: readonly Access[];
  readonly #ofPlace: ReadonlyMap<string, readonly Access[]>;
  readonly #messages: Messages;

  constructor(messages: Messages) {
    this.#messages = messages;
    this.#all = messages.inner.flatMap((answer): readonly Access[] => {
      const { request, from, name } = answer;
      if (request === undefined || !messages.isService(from)) return [];
      const { key = null, value, to } = messages.bodyOf(request);
      const values: { [name: string]: Json | undefined } = { write_ok: value, cas_ok: to };
      const isWrite = Object.hasOwn(values, name);
      const place = `${from} ${canonical(key)}`;
      return [{ request, answer, place, isWrite, value: isWrite ? values[name] : messages.bodyOf(answer).value }];
    });
    this.#ofPlace = Map.groupBy(this.#all, ({ place }) => place);
  }

  #around(request: Message): { own?: Access | undefined; before: readonly Access[]; after: readonly Access[] } {
    const own = this.#all.find((one) => one.request === request);
    const same = this.#ofPlace.get(own?.place ?? '') ?? [];
    const at = own === undefined ? 0 : same.indexOf(own);
    return { own, before: same.slice(0, at), after: same.slice(at + 1) };
  }

  /** For a read: the last write of its key before it, and whether the read has missed it. */
  newestFor(read: Message): { readonly write: Message; readonly isMissed: boolean } | undefined {
    const { own, before } = this.#around(read);
    const newest = before.findLast(({ isWrite }) => isWrite);
    if (own === undefined || newest === undefined || read.name !== 'read') return undefined;
    return { write: newest.request, isMissed: canonical(own.value ?? null) !== canonical(newest.value ?? null) };
  }

  /** The first write that replaces this one and lacks the mark, and the last read of its sender before it. */
  replacing(write: Message, mark: Mark, untilNs: number): readonly Message[] {
    const { own, after } = this.#around(write);
    const { key } = this.#messages.bodyOf(write);
    const next = after.find(({ isWrite, value }) => isWrite && !shows({ key, value }, mark));
    return own?.isWrite !== true || next === undefined || next.answer.sentNs > untilNs ? [] : this.#withRead(next);
  }

  #withRead({ request }: Access): readonly Message[] {
    const read = this.#around(request).before.findLast(
      (one) => one.request.from === request.from && !one.isWrite && one.answer.arrivedNs <= request.sentNs,
    );
    return read === undefined ? [request] : [request, read.request];
  }

  /**
   * Pairs each add of a counter with a write of its node that changes the stored numbers by as much, and returns the
   * first thing that is left over. Undefined if the services hold the right sum.
   */
  miscount(adds: readonly Attempt[]): Miscount | undefined {
    const last = new Map<string, Access>();
    const changes = this.#all.flatMap((write) => {
      if (!write.isWrite) return [];
      const previous = last.get(write.place);
      last.set(write.place, write);
      const by = sumOf(write.value) - sumOf(previous?.value);
      return by === 0 ? [] : [{ write, by }];
    });
    const counted = adds.filter(({ outcome, input }) => outcome !== 'fail' && input.delta !== 0);
    const confirmed = counted.filter(({ outcome }) => outcome === 'ok');
    const total = sumOf(changes.map(({ by }) => by));
    if (changes.length === 0 || total === sumOf(confirmed.map(({ input }) => input.delta ?? 0))) return undefined;
    const open = Map.groupBy(counted, ({ input }) => input.delta);
    const left = changes.filter(({ write: { request }, by }) => {
      const same = open.get(by) ?? [];
      const at = same.findIndex((add) => isDuring(request, add));
      if (at >= 0) same.splice(at, 1);
      return at < 0;
    });
    const unpaired = new Set([...open.values()].flat());
    // Nodes that write later, or several adds at once, have no such pairs. Only a number that falls is wrong there.
    const hasPairs = 2 * unpaired.size < counted.length;
    const onlyGrows = adds.every(({ input }) => Number(input.delta) >= 0);
    const change = hasPairs ? left[0] : left.find(({ by }) => onlyGrows && by < 0);
    const add = hasPairs ? confirmed.find((one) => unpaired.has(one)) : undefined;
    if (change === undefined || (add !== undefined && add.toNs < change.write.request.sentNs)) {
      const write = add && this.#all.findLast(({ request }) => request.name !== 'read' && isDuring(request, add));
      return add && { add, messages: write === undefined ? [] : this.#withRival(write) };
    }
    const during = adds.findLast((one) => isDuring(change.write.request, one));
    return { add: during, messages: this.#withRival(change.write) };
  }

  /** A write and the one before it, each with the read on which it is based. */
  #withRival(write: Access): readonly Message[] {
    const previous = this.#around(write.request).before.findLast(({ isWrite }) => isWrite);
    return [...this.#withRead(write), ...(previous === undefined ? [] : this.#withRead(previous))];
  }
}

const isDuring = ({ from, sentNs }: Message, { node = from, fromNs, toNs }: Attempt): boolean =>
  node === from && fromNs <= sentNs && sentNs <= toNs;

function sumOf(value: Json | undefined): number {
  if (typeof value !== 'object' || value === null) return typeof value === 'number' ? value : 0;
  return Object.values(value).reduce((sum: number, one) => sum + sumOf(one as Json), 0);
}
