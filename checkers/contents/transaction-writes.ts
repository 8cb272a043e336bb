/**
 * The writes of transactions by key, and what a read must find when all of them have arrived. It follows a growing
 * history, so that the end of a workload reads a key again exactly if a checker would blame the answer. No value may be
 * written twice to a key.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { Key, TransactionOps } from '../../histories/vocabularies.ts';

type Event = Op<TransactionOps>;

/** A write whose transaction was acknowledged or refused. */
export interface EndedWrite {
  readonly call: Event;
  readonly end: Event;
  readonly value: Json;
  /** What the transaction had read from the key before. */
  readonly replaced: Json | undefined;
}

export interface Misread {
  /**
   * `lost`: the read lacks these acknowledged writes. `refused`: it has these refused ones. `overtaken`: a register has the
   * value of a transaction that had ended before these began. A weak level allows that order.
   */
  readonly is: 'lost' | 'refused' | 'overtaken';
  readonly writes: readonly [EndedWrite, ...EndedWrite[]];
}

interface KeyWrites {
  readonly isRegister: boolean;
  /** Values are compared as texts, because some drivers return numbers as such. */
  readonly sent: Set<string>;
  readonly ended: EndedWrite[];
}

export class TransactionWrites {
  readonly #keys = new Map<Key, KeyWrites>();
  readonly #calls = new Map<number, Event>();

  /** The keys of all writes that were sent. */
  get keys(): readonly Key[] {
    return [...this.#keys.keys()];
  }

  get acknowledgedKeys(): readonly Key[] {
    return [...this.#keys].filter(([, { ended }]) => ended.some(({ end }) => end.type === 'ok')).map(([key]) => key);
  }

  /** Call this for each event. Returns the invocation if the event acknowledges a transaction. */
  record(event: Event): Event | undefined {
    const { process, type } = event;
    if (process === 'nemesis') return undefined;
    if (type === 'invoke') {
      this.#calls.set(process, event);
      for (const [f, key, value] of event.value) {
        if (f === 'r') continue;
        const writes = this.#keys.get(key) ?? { isRegister: f === 'w', sent: new Set(), ended: [] };
        this.#keys.set(key, writes);
        writes.sent.add(String(value));
      }
      return undefined;
    }
    const call = this.#calls.get(process);
    // An answer of another form acknowledges nothing.
    if (call === undefined || type === 'info' || stepsOf(event).length === 0) return undefined;
    const read = new Map<Key, Json | undefined>();
    for (const [at, [f, key, value]] of call.value.entries()) {
      if (f !== 'r') this.#keys.get(key)?.ended.push({ call, end: event, value, replaced: read.get(key) });
      else if (!read.has(key)) read.set(key, stepsOf(event)[at]?.[2]);
    }
    return type === 'ok' ? call : undefined;
  }

  /** The keys that an answer has read, with what it found. Leaves out what has another form: `isolation` reports that. */
  readsOf(answer: Invocation): readonly (readonly [Key, Json])[] {
    return stepsOf(answer).flatMap(([f, key, found = null]) => {
      const isWellFormed = found === null || Array.isArray(found) !== this.#keys.get(key)?.isRegister;
      return f === 'r' && isWellFormed ? [[key, found] as const] : [];
    });
  }

  isInvented(key: Key, found: Json): boolean {
    const sent = this.#keys.get(key)?.sent;
    return valuesOf(found).some((value) => sent?.has(value) !== true);
  }

  /** What is wrong with a read of a key, given the transactions that had ended before the event with this index. */
  misread(key: Key, found: Json, before = Number.POSITIVE_INFINITY): Misread | undefined {
    const { isRegister = false, ended: all = [] } = this.#keys.get(key) ?? {};
    const ended = all.filter(({ end }) => end.index < before);
    const values = new Set(valuesOf(found));
    const isFound = ({ value }: EndedWrite): boolean => values.has(String(value));
    const missing = ended.filter((write) => write.end.type === 'ok' && !isFound(write));
    const refused = misreadOf(
      'refused',
      ended.filter((write) => write.end.type === 'fail' && isFound(write)),
    );
    if (!isRegister || found === null) return misreadOf('lost', missing) ?? refused;
    const kept = ended.find(isFound);
    const others = missing.filter(({ call }) => call !== kept?.call);
    return (
      refused ??
      misreadOf(
        'lost',
        others.filter(({ replaced }) => replaced !== undefined && values.has(String(replaced))),
      ) ??
      misreadOf(
        'overtaken',
        others.filter(({ call }) => kept !== undefined && kept.end.time < call.time),
      )
    );
  }
}

const misreadOf = (is: Misread['is'], [first, ...others]: readonly EndedWrite[]): Misread | undefined =>
  first && { is, writes: [first, ...others] };

export const valuesOf = (found: Json): readonly string[] => [found ?? []].flat().map(String);

/** A client may answer anything. */
export function stepsOf({ value }: Invocation): Event['value'] {
  const isTransaction: boolean = Array.isArray(value) && value.every(Array.isArray);
  return isTransaction ? (value as Event['value']) : [];
}
