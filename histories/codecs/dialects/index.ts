/**
 * Recognises the workload of an imported history, and chooses the dialects for its events. All formats use this module,
 * so that a run gives the same history in every format. Each step returns the events as they are unless it applies.
 */

import type { Facts } from '../decoded.ts';
import { Guesses } from '../doubts.ts';
import type { Edn, RawEvent } from '../edn.ts';
import { additionDialect, containerDialects, expandDrains } from './containers.ts';
import { type Dialect, translatedDialect } from './dialect.ts';
import {
  keyMarker,
  markKeyTuples,
  withKeysInPairs,
  withKeysOfAnswers,
  withKeysOfCompletions,
} from './independent-keys.ts';
import { isKafka, translateKafka } from './kafka.ts';
import { withLockAnswers } from './lock-answers.ts';
import { lockDialect } from './locks.ts';
import { echoDialect, hasOwnCalls, idDialect, isOwnVocabulary, jsonDialect } from './plain.ts';
import { addInvocations, numberProcesses, type Prepared } from './processes.ts';
import { appendListDialect, isAppendList, isKv, kvDialect, registerDialect } from './registers.ts';
import { translateRows } from './rows.ts';
import {
  renameBroadcast,
  renameFinalReads,
  renameGetAndPut,
  renameGetToRead,
  renameLongFork,
  renameWritesToSet,
} from './synonyms.ts';
import { bankDialect, isBank, transactionDialect } from './transactions.ts';

interface Recognised {
  readonly events: readonly RawEvent[];
  readonly dialects: readonly Dialect[];
  readonly facts: Facts;
}

export type Recogniser = typeof recognise;

const SUBSCRIBED =
  'After :subscribe the broker may move keys between consumers, so a consumer may skip records that another one has polled.';

/** `model` is the name of the model or checker that the user chose. It decides where the events allow two readings. */
export function recognise(
  all: readonly RawEvent[],
  file: string,
  model: string | undefined,
  guesses: Guesses,
): Recognised {
  const given = renameFinalReads(all);
  let facts: Facts = given.some(({ isFinal }) => isFinal) ? { eventual: 'it marks its final reads' } : {};
  const learn = (prepared: Prepared): readonly RawEvent[] => {
    facts = { ...facts, ...prepared.facts };
    return prepared.events;
  };
  let events = learn(addInvocations(renameLongFork(learn(numberProcesses(given, file)), model), file));
  if (hasOwnCalls(events))
    return {
      events: withKeysOfCompletions(events, guesses),
      dialects: [jsonDialect(events)],
      facts: { ...facts, isNilSeen: true },
    };
  const rows = translateRows(events, file);
  if (rows !== undefined) return { events: rows, dialects: [translatedDialect('txn')], facts };
  if (isKafka(events)) {
    if (events.some(({ f }) => f === 'subscribe')) facts = { ...facts, notes: [...(facts.notes ?? []), SUBSCRIBED] };
    return { events: translateKafka(events, file), dialects: [translatedDialect('append', 'poll')], facts };
  }
  const isBroadcast = events.some(({ f }) => f === 'broadcast');
  events = withKeysOfCompletions(renameGetToRead(learn(renameBroadcast(events)), model), guesses);
  events = learn(renameGetAndPut(events, model, guesses));
  if (hasKeyInValue(events)) events = events.map(keyMover());
  events = withKeysOfAnswers(markKeyTuples(withKeysInPairs(events)), guesses);
  events = withLockAnswers(events, model, guesses);
  events = learn(renameWritesToSet(expandDrains(events, guesses), model));
  return { events, dialects: dialectsFor(events, isBroadcast ? 'g-set' : model, guesses), facts };
}

interface RecognisedBySample extends Omit<Recognised, 'events'> {
  /** Does to one event after the other what `recognise` does to all. */
  prepare(event: RawEvent): RawEvent;
}

/**
 * The dialects of these functions look only at the types of values to decide what a history is, and translate each
 * operation by itself. A function whose dialect counts events or compares their values must not be added.
 */
const DECIDED_BY_TYPES: ReadonlySet<string> = new Set(
  'read write cas add remove contains append get put delete enqueue dequeue push pop generate transfer'.split(' '),
);

/**
 * Recognises a history by one operation of each kind, so that its events need not be in memory together. Undefined if
 * that takes all events, or if they need other changes than finding their keys.
 */
export function recogniseBySample(
  sample: readonly RawEvent[],
  file: string,
  model?: string,
): RecognisedBySample | undefined {
  const functions = sample.filter(({ process }) => process !== 'nemesis').map(({ f }) => f);
  // If there are only reads, the numbers in their values show whether they are those of a bank.
  if (!functions.every((f) => DECIDED_BY_TYPES.has(f)) || functions.every((f) => f === 'read')) return undefined;
  // These spellings show only in the contents of values.
  const hasOtherKeys = sample.some(
    ({ process, type, f, value }) =>
      process !== 'nemesis' &&
      type === 'invoke' &&
      (f === 'cas'
        ? !Array.isArray(value) || value.length !== 2
        : f === 'read' && value != null && !Array.isArray(value)),
  );
  const hasLateKeys =
    sample.some(({ key }) => key != null) && sample.some(({ type, key }) => type === 'invoke' && key == null);
  if (hasOtherKeys || hasLateKeys || hasOwnCalls(sample)) return undefined;
  const { events, dialects, facts } = recognise(sample, file, model, new Guesses());
  const isRenamed = events.length !== sample.length || events.some(({ f }, at) => f !== sample[at]?.f);
  const lacksKeys = sample.some(({ f, key }) => (f === 'get' || f === 'put') && key === undefined);
  if (isRenamed || lacksKeys) return undefined;
  const move =
    hasKeyInValue(sample) && sample.some(({ key }) => key !== undefined) ? keyMover() : (event: RawEvent) => event;
  const mark = keyMarker(sample.map(move));
  if (mark === undefined && sample.some(({ f, value }) => f === 'write' && typeof value === 'object' && value !== null))
    return undefined;
  return { dialects, facts, prepare: mark === undefined ? move : (event) => mark(move(event)) };
}

const hasKeyInValue = (events: readonly RawEvent[]): boolean => !isKv(events) || isAppendList(events);

/** Moves a separate key into the value, as Jepsen writes operations on independent keys: `[key value]`. */
function keyMover(): (event: RawEvent) => RawEvent {
  // Some programs leave the key out of the completion.
  const keys = new Map<RawEvent['process'], Edn>();
  return (event) => {
    if (event.type === 'invoke' && (event.key !== undefined || keys.size > 0)) keys.set(event.process, event.key);
    const key = event.key ?? keys.get(event.process);
    if (key === undefined || key === null) return event;
    const { key: _, ...rest } = event;
    return { ...rest, value: [key, event.value ?? null] };
  };
}

function dialectsFor(events: readonly RawEvent[], model: string | undefined, guesses: Guesses): readonly Dialect[] {
  const dialects = [
    ...sharedFunctions(events, model),
    transactionDialect(events),
    ...containerDialects(),
    idDialect,
    lockDialect(events, guesses),
    echoDialect,
  ];
  const known = dialects.flatMap(({ fs }) => fs);
  return isOwnVocabulary(events, known) ? [jsonDialect(events)] : dialects;
}

const SETS: ReadonlySet<string | undefined> = new Set(['set', 'g-set', 'mutable-set']);

/**
 * Chooses the dialects for functions that several objects have: `read` of registers, counters, sets and lists, and
 * `cas` of registers and maps. The other functions in the history show which object it is, or else the model.
 */
function sharedFunctions(events: readonly RawEvent[], model: string | undefined): readonly Dialect[] {
  const onlyReads = events.every(({ f, process }) => f === 'read' || process === 'nemesis');
  const named = onlyReads ? model : undefined;
  if (named === 'bank' || (named === undefined && isBank(events))) return [bankDialect];
  if (SETS.has(named) || events.some(({ f }) => f === 'add' || f === 'remove' || f === 'contains'))
    return [additionDialect(events, SETS.has(model)), kvDialect];
  if (named === 'append-list' || isAppendList(events)) return [appendListDialect];
  const register = registerDialect(events);
  return isKv(events) ? [kvDialect, register] : [register, kvDialect];
}
