/**
 * Holds the events of an imported history until its dialects are known, which takes the whole file. An event needs
 * about 12 bytes here and 150 as an object.
 */
import type { OpType } from '../op.ts';
import type { Edn, RawEvent } from './edn.ts';
import { EventSample } from './event-sample.ts';

const TYPES: readonly OpType[] = ['invoke', 'ok', 'fail', 'info'];
/** The bits of the first number of an event. The bits above them are the number of its function. */
const [TYPE_BITS, HAS_TIME, HAS_KEY, IS_OBJECT, FUNCTION_SHIFT] = [3, 4, 8, 16, 5];
/** The first number of a value. A pair is followed by its elements, and a small whole number is added to `WHOLE`. */
const [NIL, PAIR, OBJECT, WHOLE] = [0, 1, 2, 3];
/** Pairs are written as numbers to this depth, as in `[key [from to]]`. */
const PAIR_DEPTH = 2;
/** Four numbers, and at most seven each for the value and the key, of up to five bytes. */
const MAX_EVENT_BYTES = 5 * (4 + 2 * 7);
const BLOCK_BYTES = 2 ** 16;
/** Line, process, type, function and value. */
const REQUIRED_FIELDS = 5;

const isSmall = (value: unknown): value is number =>
  typeof value === 'number' && (value | 0) === value && value < 2 ** 30 && (value > 0 || Object.is(value, 0));

export class EventTable {
  readonly sample = new EventSample();
  /** Numbers with seven bits in each byte. The highest bit says that another byte follows. */
  readonly #blocks: Uint8Array[] = [];
  #block: Uint8Array = new Uint8Array();
  #at = 0;
  /** The values and events that have no form as numbers, in their order. */
  readonly #objects: unknown[] = [];
  #objectAt = 0;
  #isComplete = false;
  readonly #functions = new Map<string, number>();
  /** Lines and times are written as their distance from those of the last event. */
  #line = 0;
  #time = 0;

  add(event: RawEvent): void {
    const { line, process, type, f, time, key } = event;
    if (this.#at + MAX_EVENT_BYTES > this.#block.length) this.#beginBlock(BLOCK_BYTES);
    let otherFields = -REQUIRED_FIELDS - Number(time !== undefined) - Number(key !== undefined);
    for (const _ in event) otherFields++;
    const head = (this.#numberOf(f) << FUNCTION_SHIFT) | TYPES.indexOf(type) | (key === undefined ? 0 : HAS_KEY);
    this.sample.add(event, head, otherFields > 0);
    const lines = line - this.#line;
    const elapsed = typeof time === 'number' ? time - this.#time : (time ?? 0);
    this.#follow(event);
    if (otherFields > 0 || !isSmall(process) || !isSmall(elapsed) || !Number.isInteger(time ?? 0) || !isSmall(lines)) {
      this.#put(IS_OBJECT);
      this.#objects.push(event);
      return;
    }
    this.#put(time === undefined ? head : head | HAS_TIME);
    this.#put(lines);
    this.#put(process);
    if (time !== undefined) this.#put(elapsed);
    this.#write(event.value, PAIR_DEPTH);
    if (key !== undefined) this.#write(key, PAIR_DEPTH);
  }

  #follow({ line, time }: RawEvent): void {
    this.#line = line;
    if (typeof time === 'number') this.#time = time;
  }

  #numberOf(f: string): number {
    const known = this.#functions.get(f);
    return known ?? this.#functions.set(f, this.#functions.size).size - 1;
  }

  #beginBlock(bytes: number): void {
    this.#blocks.push(this.#block.subarray(0, this.#at));
    this.#block = new Uint8Array(bytes);
    this.#at = 0;
  }

  #write(value: Edn, depth: number): void {
    if (isSmall(value)) this.#put(WHOLE + value);
    else if (value === null) this.#put(NIL);
    else if (depth > 0 && Array.isArray(value) && value.length === 2) {
      this.#put(PAIR);
      this.#write(value[0], depth - 1);
      this.#write(value[1], depth - 1);
    } else {
      this.#put(OBJECT);
      this.#objects.push(value);
    }
  }

  #put(number: number): void {
    let rest = number | 0;
    for (; rest > 127; rest >>= 7) this.#block[this.#at++] = rest | 128;
    this.#block[this.#at++] = rest;
  }

  /** Passes all events in their order. No event can be added afterwards. */
  replay(onEvent: (event: RawEvent) => void): void {
    const functions = [...this.#functions.keys()];
    if (!this.#isComplete) this.#beginBlock(0);
    this.#isComplete = true;
    this.#line = this.#time = this.#objectAt = 0;
    for (const block of this.#blocks) {
      this.#block = block;
      for (this.#at = 0; this.#at < block.length;) {
        const event = this.#event(functions);
        this.#follow(event);
        onEvent(event);
      }
    }
  }

  #event(functions: readonly string[]): RawEvent {
    const head = this.#number();
    if (head === IS_OBJECT) return this.#object() as RawEvent;
    const line = this.#line + this.#number();
    const process = this.#number();
    const time = head & HAS_TIME ? this.#time + this.#number() : 0;
    const type = TYPES[head & TYPE_BITS] as OpType;
    const f = functions[head >> FUNCTION_SHIFT] as string;
    const value = this.#read();
    const event: { -readonly [Field in keyof RawEvent]: RawEvent[Field] } =
      head & HAS_TIME ? { line, process, type, f, value, time } : { line, process, type, f, value };
    if (head & HAS_KEY) event.key = this.#read();
    return event;
  }

  #read(): Edn {
    const number = this.#number();
    if (number >= WHOLE) return number - WHOLE;
    if (number === PAIR) return [this.#read(), this.#read()];
    return number === NIL ? null : this.#object();
  }

  #number(): number {
    let number = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#block[this.#at++] as number;
      number |= (byte & 127) << shift;
      if (byte < 128) return number;
    }
  }

  #object(): unknown {
    return this.#objects[this.#objectAt++];
  }
}
