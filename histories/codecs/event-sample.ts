/**
 * Keeps one operation of each kind that a history has. Most dialects depend only on which kinds occur, so they can be
 * chosen from this sample. Two events are of one kind if they differ only in their process, their time, the text of
 * their error, and the scalars and long collections in their value. Two operations are if both of their events are.
 */
import type { Process } from '../op.ts';
import { isTagged } from './dialects/independent-keys.ts';
import { type Edn, type RawEvent, UNNUMBERED } from './edn.ts';

interface Sampled {
  readonly event: RawEvent;
  readonly kind: number;
  readonly position: number;
}

const MAX_KINDS = 4_096;

export class EventSample {
  /** False if a sample cannot stand for the history, because events are not in pairs or their values are nested. */
  #isFaithful = true;
  /** By the function and type of an event, and then by the rest. */
  readonly #kinds: Map<number | string, number>[] = [];
  #kindCount = 0;
  readonly #operations = new Set<number>();
  readonly #open = new Map<Process, Sampled | undefined>();
  readonly #kept: Sampled[] = [];
  #position = 0;

  /** `head` is a small number that stands for the function and the type. */
  add(event: RawEvent, head: number, hasOtherFields: boolean): void {
    if (!this.#isFaithful) return;
    const sampled = { event, kind: this.#kindOf(event, head, hasOtherFields), position: this.#position++ };
    const { process, type } = event;
    if (sampled.kind >= MAX_KINDS || process === UNNUMBERED) this.#isFaithful = false;
    else if (process === 'nemesis') this.#keep(sampled, sampled);
    else {
      const call = this.#open.get(process);
      if ((type === 'invoke') !== (call === undefined) || isNested(event)) this.#isFaithful = false;
      this.#open.set(process, call === undefined ? sampled : undefined);
      if (call !== undefined) this.#keep(call, sampled);
    }
  }

  /** A short history with one operation of each kind. */
  events(): readonly RawEvent[] | undefined {
    if (!this.#isFaithful) return undefined;
    for (const call of this.#open.values()) if (call !== undefined) this.#keep(call, call);
    return this.#kept.sort((a, b) => a.position - b.position).map(({ event }) => event);
  }

  #kindOf(event: RawEvent, head: number, hasOtherFields: boolean): number {
    const code = (shapeOf(event.value, 2) << 5) | (shapeOf(event.key, 0) << 1) | Number(event.process === 'nemesis');
    const name = hasOtherFields ? `${code} ${Object.keys(event)} ${event.isObserved}` : code;
    this.#kinds[head] ??= new Map();
    const kinds = this.#kinds[head];
    const known = kinds.get(name);
    if (known === undefined) kinds.set(name, this.#kindCount);
    return known ?? this.#kindCount++;
  }

  #keep(first: Sampled, last: Sampled): void {
    const operation = first.kind * MAX_KINDS + last.kind;
    if (this.#operations.has(operation)) return;
    this.#operations.add(operation);
    this.#kept.push(...(first === last ? [first] : [first, last]));
  }
}

/** Whether dialects look deeper into the value than `shapeOf` does: below a tag, or into micro-operations. */
function isNested({ type, value }: RawEvent): boolean {
  if (!Array.isArray(value)) return isTagged(value);
  return value.length > 0 && (isTagged(value.at(-1)) || (type === 'invoke' && Array.isArray(value[0])));
}

/** A number for the type of a value, of 4 bits at depth 0. For a pair, each level adds the types of its elements. */
function shapeOf(value: Edn, depth: number): number {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? 1 : 2;
  if (value === undefined) return 0;
  if (value === null) return 3;
  if (typeof value === 'string') return 4;
  if (typeof value !== 'object') return typeof value === 'bigint' ? 5 : 6;
  if (!Array.isArray(value)) return value instanceof Map ? 7 : 8;
  if (value.length !== 2) return value.length === 0 ? 9 : 10;
  return depth === 0 ? 11 : 11 | (shapeOf(value[0], 0) << 4) | (shapeOf(value[1], depth - 1) << 8);
}
