/**
 * Renames the functions of workloads that use other names for a known object, or a known name for another object.
 * The dialects then read them as usual. The model that the user chose decides where the events allow two readings.
 */
import type { Guesses } from '../doubts.ts';
import type { Edn, RawEvent } from '../edn.ts';
import { splitKey } from './dialect.ts';
import { reportValue } from './dropped-values.ts';
import { untagged } from './independent-keys.ts';
import type { Prepared } from './processes.ts';

const isClient = ({ process }: RawEvent): boolean => process !== 'nemesis';
const isRegister = (model: string | undefined): boolean => model === 'register' || model === 'cas-register';
const isReadOrWrite = (event: RawEvent): boolean => !isClient(event) || event.f === 'read' || event.f === 'write';

/** Some tests, such as those of ClickHouse Keeper, give the reads at the end a function of their own. */
export function renameFinalReads(events: readonly RawEvent[]): readonly RawEvent[] {
  const isFinalRead = (event: RawEvent): boolean =>
    isClient(event) && /^(?:final[-_]read|read[-_]final)$/.test(event.f);
  if (!events.some(isFinalRead)) return events;
  return events.map((event) => (isFinalRead(event) ? { ...event, f: 'read', isFinal: true } : event));
}

/** Jepsen's long-fork workload has micro-operations under `:read` and `:write`. */
export function renameLongFork(events: readonly RawEvent[], model: string | undefined): readonly RawEvent[] {
  const isLongFork = (event: RawEvent): boolean =>
    isReadOrWrite(event) && (!isClient(event) || event.type !== 'invoke' || isMicroOps(event.value));
  if (isRegister(model) || !events.every(isLongFork)) return events;
  if (!events.some((event) => isClient(event) && isMicroOps(event.value))) return events;
  return events.map((event) => (isClient(event) ? { ...event, f: 'txn' } : event));
}

const isMicroOps = (value: Edn): boolean =>
  Array.isArray(value) && value.length > 0 && value.every((op) => Array.isArray(op) && ['r', 'w'].includes(op[0]));

/**
 * Maelstrom's broadcast is a set. A message may arrive late or twice, and programs in Go write an empty list as null.
 */
export function renameBroadcast(events: readonly RawEvent[]): Prepared {
  if (!events.some((event) => event.f === 'broadcast' && isClient(event))) return { events };
  let repeats: RawEvent | undefined;
  const renamed = events.map((event) => {
    const { f, type, value = null } = event;
    if (f === 'broadcast' && isClient(event)) return { ...event, f: 'add' };
    if (f !== 'read' || type !== 'ok' || !(value === null || Array.isArray(value))) return event;
    const messages = new Set(value);
    if (value !== null && messages.size === value.length) return event;
    if (value !== null) repeats ??= event;
    return { ...event, value: [...messages] };
  });
  const notes = repeats && [`The read on line ${repeats.line} has a message twice. As in Maelstrom, that is allowed.`];
  return { events: renamed, facts: { eventual: 'it broadcasts messages', ...(notes && { notes }) } };
}

/** Beside `add` or `transfer`, a `get` reads a counter, a set or a bank, and no map. */
export function renameGetToRead(events: readonly RawEvent[], model: string | undefined): readonly RawEvent[] {
  const has = (...fs: readonly string[]): boolean => events.some((event) => isClient(event) && fs.includes(event.f));
  if (!has('get') || has('put') || !(has('add', 'transfer') || model?.startsWith('counter'))) return events;
  // The harness's own vocabularies have maps as values.
  if (events.some(({ f, type, value }) => f === 'get' && type === 'invoke' && value instanceof Map)) return events;
  return events.map((event) => (event.f === 'get' && isClient(event) ? { ...event, f: 'read' } : event));
}

const REGISTER_NAMES: ReadonlyMap<string, string> = new Map([
  ['get', 'read'],
  ['put', 'write'],
  ['delete', 'write'],
]);

/**
 * Maps whose events have no field for the key: `:put [key value]`, and `:get` or `:delete` with `[key nil]` or with the
 * key alone. They are registers with independent keys, or with `:append` a map of strings. A get of nil found no value.
 * Maps with such a field are registers too, unless all their keys and values are strings.
 */
export function renameGetAndPut(events: readonly RawEvent[], model: string | undefined, guesses: Guesses): Prepared {
  const isOfMap = (event: RawEvent): boolean => isClient(event) && (event.f === 'get' || event.f === 'put');
  if (!events.some(isOfMap)) return { events };
  // The harness's own vocabularies have maps as values.
  if (events.some((event) => isOfMap(event) && event.value instanceof Map)) return { events };
  const hasTexts = model === 'kv' || events.some(({ f }) => f === 'append');
  const hasKeyField = events.some((event) => isOfMap(event) && event.key !== undefined);
  const isOfTexts = ({ f, type, key, value }: RawEvent): boolean =>
    type !== (f === 'put' ? 'invoke' : 'ok') || (typeof value === 'string' && typeof key !== 'number');
  if (hasKeyField && (hasTexts || events.every((event) => !isOfMap(event) || isOfTexts(event)))) return { events };
  const hasKeys =
    !hasKeyField && events.every((event) => event.f !== 'put' || event.type !== 'invoke' || isPair(event.value));
  const keys = new Map<RawEvent['process'], Edn>();
  const meaningOf = ({ process, f, type, line }: RawEvent, value: Edn): Edn => {
    if (f === 'delete') {
      if (type !== 'ok' || value === keys.get(process)) return null;
      // dropped-values.ts reports other answers, but takes `true` from a write for success.
      return value === true && reportValue({ process, f, type, line, value }, guesses) ? false : value;
    }
    return value;
  };
  const renamed = events.map((event) => {
    if (!isClient(event)) return event;
    const { process, type } = event;
    const f = hasTexts ? event.f : (REGISTER_NAMES.get(event.f) ?? event.f);
    const given = untagged(event.value ?? null);
    if (!hasKeys) return { ...event, f, value: meaningOf(event, given) };
    if (type === 'invoke') keys.set(process, isPair(given) ? given[0] : given);
    const key = keys.get(process) ?? null;
    const alone = type === 'invoke' ? null : given;
    const value = meaningOf(event, isPair(given) && isSameKey(given[0], key) ? given[1] : alone);
    if (hasTexts) return { ...event, key: typeof key === 'number' ? String(key) : key, value: value ?? '' };
    return { ...event, f, value: key === null ? value : [key, value] };
  });
  return { events: renamed, facts: { isNilSeen: true } };
}

const isPair = (value: Edn): value is readonly [Edn, Edn] => {
  const pair = untagged(value);
  return Array.isArray(pair) && pair.length === 2;
};

/** Only scalars are compared, because two equal collections are different objects. */
const isSameKey = (one: Edn, other: Edn): boolean => one === other || (typeof one === 'object' && one !== null);

/**
 * In Jepsen's causal-reverse workload, `:write` adds an element and `:read` returns all of them. Expects that
 * independent keys are marked.
 */
export function renameWritesToSet(events: readonly RawEvent[], model: string | undefined): Prepared {
  if (isRegister(model)) return { events };
  let readsCollection = false;
  for (const event of events) {
    if (!isReadOrWrite(event)) return { events };
    const isWrite = event.f === 'write' && event.type === 'invoke';
    if (!isClient(event) || !(isWrite || (event.f === 'read' && event.type === 'ok'))) continue;
    const { value } = splitKey(event.value ?? null);
    if (isWrite ? typeof value === 'object' : value !== null && !Array.isArray(value)) return { events };
    readsCollection ||= Array.isArray(value);
  }
  if (!readsCollection || !events.some(({ f }) => f === 'write')) return { events };
  return {
    events: events.map((event) => (event.f === 'write' && isClient(event) ? { ...event, f: 'add' } : event)),
    facts: {
      notes: [
        'Each write was taken as an add to a set, because reads return collections. If not, use --model register.',
      ],
    },
  };
}
