/**
 * Dialects for values that need little translation: the harness's own vocabularies without a Jepsen format (such as
 * lock services and versioned stores), which are the EDN form of their JSON, and unique identifiers.
 */

import { unknownReadError } from '../../nil-reads.ts';
import { type RawEvent, toJson } from '../edn.ts';
import { type Dialect, datum, element, keyOnly, splitKey } from './dialect.ts';

/** Whether all values of the history are maps and at least one function does not belong to a Jepsen dialect. */
export function isOwnVocabulary(events: readonly RawEvent[], known: readonly string[]): boolean {
  const ofClients = events.filter(({ process }) => process !== 'nemesis');
  return ofClients.some(({ f }) => !known.includes(f)) && ofClients.every(({ value }) => value instanceof Map);
}

/** Converts all values from EDN to JSON without other changes. */
export function jsonDialect(events: readonly RawEvent[]): Dialect {
  return {
    fs: [...new Set(events.map(({ f }) => f))],
    input: ({ value }) => toJson(value),
    ok: ({ value }) => ({ type: 'ok', value: toJson(value) }),
  };
}

/** Unique identifiers as Jepsen writes them: `:generate` has no value and completes with the new identifier. */
export const idDialect: Dialect = {
  fs: ['generate'],
  input: ({ value }) => keyOnly(value),
  ok({ value: rawValue }) {
    const { keyed, value } = splitKey(rawValue ?? null);
    if (value === null) return { type: 'fail', error: unknownReadError };
    return { type: 'ok', value: { ...keyed, id: element(value) } };
  },
};

/** Maelstrom's echo: the completion has the body of the answer, with the payload in `:echo`. */
export const echoDialect: Dialect = {
  fs: ['echo'],
  input: ({ value }) => ({ value: element(value) }),
  ok({ value }, input) {
    const echoed = value instanceof Map && value.has('echo') ? value.get('echo') : value;
    return { type: 'ok', value: { ...(input as object), echoed: datum(echoed ?? null) } };
  },
};
