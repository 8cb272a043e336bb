/**
 * The initial states of the objects that the checkers of `table.ts` judge, by vocabulary: how `--model` names a state, and
 * which states a history suggests. Checkers of other vocabularies assume nothing about the time before the history.
 */
import { UserError } from '../../harness/core/errors.ts';
import { isObject, type Json, objectOf } from '../../harness/core/json.ts';
import { nsToMs } from '../../harness/core/time.ts';
import type { Op, Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import * as shape from '../../histories/shape.ts';
import { canonical } from '../../histories/values.ts';
import type { LogRecord, ReplicaState, Stamped } from '../../histories/vocabularies.ts';
import { attemptsOf, isBefore, isOk, isRefusal } from '../locks/attempts.ts';
import { valueNamed } from '../models/beginnings.ts';
import type { MvccHistory } from '../mvcc/requests.ts';
import {
  attemptsIn,
  distinct,
  type Guess,
  ofAllKeys,
  ofCountedAdds,
  ofCounter,
  ofGrowingSet,
  ofQueue,
  ofRegister,
  ofSessions,
  outputOf,
} from './guesses.ts';
import { CERTAIN_IN_STORES, guessStore } from './of-stores.ts';

export interface Beginning {
  /** What may stand before the colon of `--model`. Advice uses the first. */
  readonly names: readonly [string, ...string[]];
  /** The states that a history suggests. The last one explains a violation. */
  guess(history: readonly Op[]): readonly Json[];
  /**
   * Further states that linearizability tries, from reads that overlap the first change. They count only if the history
   * passes from them, so that a weaker checker never fails a history that may be linearizable.
   */
  ofModel?(history: readonly Op[]): readonly Json[];
  /** If a guess can lack parts of the state: the kinds of violations that hold all the same. */
  readonly certain?: readonly string[];
}

const ofEachKey =
  (guess: Guess) =>
  (history: readonly Op[]): readonly Json[] =>
    ofAllKeys(attemptsIn(history), guess);

/** The offset after the last record that nobody had tried to append, below all that somebody had. */
const ofLog: Guess = (part) => {
  const appends = Map.groupBy(
    part.filter(({ f }) => f === 'append'),
    ({ input }) => canonical(objectOf(input).value),
  );
  const old: number[] = [];
  let lowest = Infinity;
  for (const one of part) {
    const { offset = Infinity, records = [] } = outputOf(one) as { offset?: number; records?: readonly LogRecord[] };
    if (offset < lowest) lowest = offset;
    for (const [at, value] of records) {
      if (!appends.get(canonical(value))?.some((append) => !precedes(one, append))) old.push(at);
      else if (at < lowest) lowest = at;
    }
  }
  const last = old.reduce((most, at) => (at < lowest && at > most ? at : most), -1);
  return last < 0 ? [] : [typeof last === 'bigint' ? (last as bigint) + 1n : last + 1];
};

/** The values of a key that nobody tried to put. */
const ofVersions: Guess = (part) => {
  const put = new Set(part.map(({ input }) => objectOf(input).value));
  const foundBy = (one: Operation): readonly Stamped[] => {
    const { found = [], states = [] } = outputOf(one) as { found?: Stamped[]; states?: ReplicaState[] };
    return [...found, ...states.flatMap((state) => state.found)];
  };
  const old = distinct(part.flatMap(foundBy).flatMap(({ value }) => (value === null || put.has(value) ? [] : value)));
  return old.length === 0 ? [] : [old];
};

/** Counts that no increment explains, and refusals before any client can have had the lock. */
function ofResources(history: readonly Op[]): readonly Json[] {
  const resources = Map.groupBy(attemptsOf(history), ({ input }) => objectOf(input).resource);
  const states = [...resources].flatMap(([resource, attempts]) => {
    const increments = attempts.filter((one) => one.f === 'increment');
    const reads = attempts.filter((one) => one.f === 'read').filter(isOk);
    const excess = reads.reduce(
      (most, read) => Math.max(most, read.output.value - increments.filter((one) => !isBefore(read, one)).length),
      0,
    );
    const lowest = increments.filter(isOk).reduce((least, { output }) => Math.min(least, output.value - 1), Infinity);
    const count = excess > 0 && Number.isFinite(lowest) ? lowest : excess;
    const requests = attempts.filter(({ f }) => f === 'tryAcquire' || f === 'acquire');
    const first = requests.find(({ outcome }) => outcome !== 'fail');
    const refused = requests.findLast((one) => isRefusal(one) && (first === undefined || isBefore(one, first)));
    const heldMs = refused && Math.ceil(nsToMs(refused.returnTime - (history[0]?.time ?? 0)));
    const state = { ...(count > 0 && { count }), ...(heldMs !== undefined && { heldMs }) };
    return Object.keys(state).length === 0 ? [] : [[String(resource), state] as const];
  });
  return states.length === 0 ? [] : [Object.fromEntries(states)];
}

export const beginnings: { readonly [vocabulary: string]: Beginning | undefined } = {
  'cas-register': {
    names: ['cas-register', 'register'],
    guess: ofEachKey((part) => ofSessions(part).slice(0, 1)),
    ofModel: ofEachKey((part) => ofRegister(part).slice(0, 1)),
  },
  'g-set': { names: ['g-set', 'set', 'mutable-set'], guess: ofEachKey(ofGrowingSet) },
  counter: { names: ['counter'], guess: ofEachKey(ofCountedAdds), ofModel: ofEachKey(ofCounter) },
  'fifo-queue': {
    names: ['fifo-queue', 'unordered-queue'],
    // A queue that redelivers has held a value only once.
    guess: ofEachKey((part) =>
      ofQueue(part)
        .slice(0, 1)
        .flatMap((values) => [distinct(values as Json[]), values]),
    ),
  },
  // The first read shows the total.
  bank: { names: ['bank'], guess: () => [] },
  log: { names: ['log'], guess: ofEachKey(ofLog) },
  mvcc: { names: ['mvcc'], guess: (history) => guessStore(history as MvccHistory), certain: CERTAIN_IN_STORES },
  'lock-service': { names: ['lock-service'], guess: ofResources },
  versions: { names: ['versions'], guess: ofEachKey(ofVersions) },
};

const { listOf, name, object, optional, text, whole } = shape;

const eachKey =
  (fits: shape.Shape): shape.Shape =>
  (value) =>
    isObject(value) && Object.values(value).every(fits);
const oneOrEachKey =
  (fits: shape.Shape): shape.Shape =>
  (value) =>
    fits(value) || eachKey(fits)(value);

const version = object({ key: text, value: text, mod: whole, create: whole, version: whole, lease: optional(name) });

/** The states that `--model` takes although no model has them. */
const WITHOUT_MODEL: { readonly [name: string]: readonly [fits: shape.Shape, expects: string] } = {
  log: [oneOrEachKey(whole), 'its next offset, as in log:5, or that of each key, as in log:{"x":5}'],
  mvcc: [
    object({
      revision: optional(shape.positive),
      keys: optional(listOf(version)),
      leases: optional(listOf(name)),
      compacted: optional(whole),
    }),
    'its revision and keys, as in mvcc:{"revision":7,"keys":[{"key":"a","value":"x","mod":7,"create":5,"version":2}]}',
  ],
  'lock-service': [
    eachKey(object({ count: optional(whole), heldMs: optional(shape.number) })),
    'the state of each resource, as in lock-service:{"r":{"count":5,"heldMs":3000}}',
  ],
  versions: [oneOrEachKey(listOf(name)), 'the values of each key, as in versions:{"x":[1]}'],
  rows: [eachKey(listOf(name)), 'the rows of each key, as in rows:{"x":[1,2]}'],
};

/** A state that the user has named. */
export interface NamedState {
  /** The name before the colon. */
  readonly object: string;
  readonly state: Json;
}

/** Undefined if the value of `--model` has no colon. */
export function stateIn(model: string | undefined): NamedState | undefined {
  const [, object, state] = /^([^:]+):(.*)$/s.exec(model ?? '') ?? [];
  return object === undefined || state === undefined ? undefined : { object, state: valueNamed(state) };
}

export const hasModel = (object: string): boolean => !Object.hasOwn(WITHOUT_MODEL, object);

/** For an object without a model. Throws UserError if it cannot have this state. */
export function assertState({ object, state }: NamedState, typed: string): void {
  const [fits, expects] = WITHOUT_MODEL[object] ?? [];
  if (!fits?.(state)) throw new UserError(`--model ${object} takes ${expects}, got ${typed}`);
}
