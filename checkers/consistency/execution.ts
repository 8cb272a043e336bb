/**
 * Represents a history of registers as numbered reads and writes in sessions, without real time, and finds the write
 * that each read saw. A session is a process of the harness. It ends with a write of unknown outcome, because that
 * write may take effect at any later time; the client thread then continues as a new process, which is a new session.
 */

import type { Json } from '../../harness/core/json.ts';
import { addTo } from '../../harness/core/lists.ts';
import type { Operation } from '../../histories/op.ts';
import type { RegisterOps, RegisterValue } from '../../histories/vocabularies.ts';
import { stateOfKey } from '../models/beginnings.ts';
import { partitionByKey, tag } from '../models/texts.ts';
import { intAt } from '../out-of-range.ts';

/** Events by number. An applied compare-and-set is a read, directly followed by a write. */
export interface Execution {
  readonly size: number;
  readonly operations: readonly Operation<RegisterOps>[];
  /** For each event, the index of its operation in `operations`. */
  readonly operation: Int32Array;
  /** For each event, its session and its place in this session. */
  readonly session: Int32Array;
  readonly place: Int32Array;
  /** For each event, the numbers of its key and of its value. */
  readonly key: Int32Array;
  readonly value: Int32Array;
  readonly isWrite: Uint8Array;
  /** The events of each session in order. */
  readonly sessions: readonly Int32Array[];
  /** The number of different values, over all keys. */
  readonly values: number;
  /** For each key, the sessions that wrote it, with their writes in order. */
  readonly writers: readonly (readonly Writer[])[];
  /** The state from which `initialValue` comes. */
  readonly initial: Json;
  /** The initial value of each key. */
  readonly initialValue: Int32Array;
  /**
   * Whether compare-and-sets were omitted or split. Then violations that are found are real, but the history cannot be
   * proved correct.
   */
  readonly hasCas: boolean;
}

export interface Writer {
  readonly session: number;
  readonly writes: Int32Array;
}

/** `initial` is the state of the registers, as after the colon of `cas-register:0`. */
export function executionOf(unsorted: readonly Operation<RegisterOps>[], initial: Json = null): Execution {
  const operations = [...unsorted].sort((a, b) => a.call - b.call);
  const seen = seenValues(operations);
  const events: Event[] = [];
  const sessions: number[][] = [];
  const sessionOf = new Map<number, number>();
  const [keys, values] = [new Numbers(), new Numbers()];
  const firstValues: RegisterValue[] = [];
  let hasCas = false;

  operations.forEach((operation, position) => {
    const add = (isWrite: boolean, value: RegisterValue): void => {
      let session = sessionOf.get(operation.process);
      if (session === undefined) {
        session = sessions.length;
        sessions.push([]);
        sessionOf.set(operation.process, session);
      }
      const members = sessions[session] ?? [];
      const key = keys.of(partitionByKey(operation));
      firstValues[key] ??= (stateOfKey(initial, operation.input.key) ?? null) as RegisterValue;
      const place = members.length;
      members.push(events.length);
      events.push({ position, session, place, key, value: values.of(valueName(key, value)), isWrite });
    };
    if (operation.f === 'cas') hasCas = true;
    if (operation.f === 'read') {
      if (operation.outcome === 'ok') add(false, operation.output.value);
      return;
    }
    const written = operation.f === 'write' ? operation.input.value : operation.input.to;
    if (operation.outcome === 'info') {
      // A write of unknown outcome that no client saw can be omitted: every legal order stays legal without it.
      if (seen.has(`${partitionByKey(operation)} ${tag(written)}`)) add(true, written);
      sessionOf.delete(operation.process);
    } else if (operation.f === 'write') add(true, written);
    else if (operation.output.applied) {
      add(false, operation.input.from);
      add(true, written);
    }
  });

  const column = (of: (event: Event) => number): Int32Array => Int32Array.from(events, of);
  const isWrite = Uint8Array.from(events, (event) => (event.isWrite ? 1 : 0));
  const key = column((event) => event.key);
  const initialValue = Int32Array.from(firstValues, (first, number) => values.of(valueName(number, first)));
  return {
    size: events.length,
    operations,
    operation: column((event) => event.position),
    session: column((event) => event.session),
    place: column((event) => event.place),
    key,
    value: column((event) => event.value),
    isWrite,
    sessions: sessions.map((members) => Int32Array.from(members)),
    values: values.names.length,
    writers: writersOf(sessions, key, isWrite, keys.names.length),
    initial,
    initialValue,
    hasCas,
  };
}

/** Whether both events are in the same session, and the first comes earlier. */
const inOrder = ({ session, place }: Execution, first: number, second: number): boolean =>
  session[first] === session[second] && intAt(place, first) < intAt(place, second);

interface Event {
  readonly position: number;
  readonly session: number;
  readonly place: number;
  readonly key: number;
  readonly value: number;
  readonly isWrite: boolean;
}

/** Numbers names in order of appearance. */
class Numbers {
  readonly names: string[] = [];
  readonly #numbers = new Map<string, number>();

  of(name: string): number {
    let number = this.#numbers.get(name);
    if (number === undefined) {
      number = this.names.length;
      this.names.push(name);
      this.#numbers.set(name, number);
    }
    return number;
  }
}

const valueName = (key: number, value: RegisterValue): string => `${key} ${tag(value)}`;

function seenValues(operations: readonly Operation<RegisterOps>[]): ReadonlySet<string> {
  const seen = new Set<string>();
  for (const operation of operations) {
    if (operation.f === 'cas') seen.add(`${partitionByKey(operation)} ${tag(operation.input.from)}`);
    if (operation.f === 'read' && operation.outcome === 'ok')
      seen.add(`${partitionByKey(operation)} ${tag(operation.output.value)}`);
  }
  return seen;
}

function writersOf(
  sessions: readonly (readonly number[])[],
  key: Int32Array,
  isWrite: Uint8Array,
  keys: number,
): readonly (readonly Writer[])[] {
  const writers: Writer[][] = Array.from({ length: keys }, () => []);
  sessions.forEach((members, session) => {
    const byKey = new Map<number, number[]>();
    for (const event of members) {
      if (isWrite[event] === 0) continue;
      const of = intAt(key, event);
      addTo(byKey, of, event);
    }
    for (const [of, writes] of byKey) writers[of]?.push({ session, writes: Int32Array.from(writes) });
  });
  return writers;
}

/** The source of a read that returned the initial value of its key. */
export const INITIAL = -1;
/** The source of a write, which has none, and of reads whose source is not certain. */
export const OPEN = -2;

/** The source of each event: a write, INITIAL or OPEN. */
export type Sources = Int32Array;

/**
 * The source of a read is the write that it saw. The value identifies it if each value of a key is written once. But
 * null is both the initial value and the value that a delete writes, so a read of null can have several sources. A
 * history has a level if it has it for *some* choice of sources. A read without a certain source adds no constraint, so
 * a violation that is found without it is real.
 */
export interface Attribution {
  /** The certain sources. */
  readonly settled: Sources;
  /** Reads with several possible sources, the most likely first. */
  readonly open: readonly OpenRead[];
  /** Reads of values that were never written, or that their own session wrote only later. */
  readonly thinAirReads: readonly number[];
}

interface OpenRead {
  readonly read: number;
  readonly candidates: readonly number[];
}

export function attributeReads(execution: Execution): Attribution {
  const { size, value, isWrite, key, initialValue } = execution;
  const producers = new Map<number, number[]>();
  for (let event = 0; event < size; event++) {
    if (isWrite[event] === 0) continue;
    const of = intAt(value, event);
    const others = producers.get(of);
    if (others) others.push(event);
    else producers.set(of, [event]);
  }
  const settled = new Int32Array(size).fill(OPEN);
  const open: OpenRead[] = [];
  const thinAirReads: number[] = [];
  for (let read = 0; read < size; read++) {
    if (isWrite[read] === 1) continue;
    // A session cannot read its own later write: such a source violates every level.
    const written = producers.get(intAt(value, read)) ?? [];
    const possible = written.filter((write) => !inOrder(execution, read, write));
    const candidates = value[read] === initialValue[intAt(key, read)] ? [...possible, INITIAL] : possible;
    const [only] = candidates;
    if (only === undefined) thinAirReads.push(read);
    else if (candidates.length === 1) settled[read] = only;
    else open.push({ read, candidates: byLikelihood(execution, read, candidates) });
  }
  return { settled, open, thinAirReads };
}

/**
 * Assumes a correct store: the latest write called before the read returned comes first, and writes called afterwards
 * come last.
 */
function byLikelihood({ operations, operation }: Execution, read: number, candidates: readonly number[]): number[] {
  const callOf = (event: number): number => operations[intAt(operation, event)]?.call ?? -1;
  const end = operations[intAt(operation, read)]?.return ?? Infinity;
  const isPast = (event: number): boolean => event === INITIAL || callOf(event) < end;
  const past = candidates.filter(isPast).sort((a, b) => b - a);
  return [...past, ...candidates.filter((event) => !isPast(event))];
}
