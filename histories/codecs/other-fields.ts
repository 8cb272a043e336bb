/**
 * The fields of imported events beyond Jepsen's own. Some are harmless, such as `node`, and one may be the time under
 * another name. Each other field is a doubt, because it may be a key, a version or an outcome.
 */
import type { Json } from '../../harness/core/json.ts';
import { canonical } from '../values.ts';
import { malformed } from './decoded.ts';
import { type Guesses, kindOfField, unreadField, wordsOf } from './doubts.ts';
import type { Edn, RawEvent } from './edn.ts';
import { jointKey, type PossibleKey } from './possible-keys.ts';
import { SharedIds } from './shared-ids.ts';
import { dateText, parseTime, unitOfField, zoneGuard } from './times.ts';

/** `counter`: it may number the events. `id`: harmless unless two operations have the same. */
type Role = 'harmless' | 'clock' | 'counter' | 'id' | 'reason' | 'outcome' | 'possible-key' | 'run' | 'other';

const CLOCK =
  /^(?:(?:wall|mono|monotonic|unix|epoch|rel|relative|event|log|real|local) )*(?:t|ts|time|timestamp|time stamp|clock|at|when|date|datetime|walltime|nanos|nanotime|micros|millis)(?: (?:clock|time|utc|unix|epoch|iso|[nuµm]?s|secs?|seconds|nanos?|micros?|millis?))*$/;
const ROLES: readonly (readonly [name: RegExp, role: Role])[] = [
  [CLOCK, 'clock'],
  [/^(?:index|idx|seq|seqno|sequence|elapsed(?: \w+)?)$/, 'counter'],
  [/^u?id$/, 'id'],
  [/^(?:exception|reason|cause|message|msg|details?|err|errors?|ex)(?: |$)/, 'reason'],
  [/^(?:ok|success|succeeded|applied|outcome|result|(?:http )?(?:status|code|status code))$/, 'outcome'],
];
const SUCCESS = /^(?:true|ok|success|20[014])$/i;
/** Clients give this reason for a read that found nothing. */
const NOT_FOUND = /not.?found|no.?node|not.?exist/i;
const WRITES: ReadonlySet<string> = new Set('write cas put append add enqueue push insert transfer'.split(' '));
const MOST_FIELDS = 1_000;
/** Stands for a vector or a map, which can be neither a key nor a time. */
const COLLECTION = Symbol('collection');

interface Column {
  readonly name: string;
  readonly role: Role;
  /** By the position of the event among those of clients. */
  readonly values: Edn[];
  /** Its values in invocations, if it is a possible key. */
  readonly ofCalls?: Edn[];
  readonly firstLine: number;
  events: number;
  calls: number;
  /** The first line on which the field may change the meaning of its event. */
  line?: number;
  ids?: Set<Edn>;
  /** Its first value, and whether an event with a known outcome has another one. */
  label?: Edn;
  varies?: true;
  readonly shared?: SharedIds;
}

/** The field that has the times, if it is not `time`. */
export interface OtherClock {
  readonly name: string;
  readonly unitNs: number | undefined;
  /** Its name leaves no doubt that it is a time: `time_ns`, but not `t` or `seq`. */
  readonly isCertain: boolean;
}

interface Meanings {
  readonly clock?: OtherClock;
  /** Gives one event after the other its key and its time. Missing if there is nothing to change. */
  readonly complete?: (event: RawEvent) => RawEvent;
}

export class OtherFields {
  readonly #file: string;
  readonly #columns = new Map<string, Column>();
  /** The line of each event, as long as another field may have the times. */
  readonly #lines: number[] = [];
  #events = 0;
  #calls = 0;
  #hasTimes = false;

  constructor(file: string) {
    this.#file = file;
  }

  add(event: RawEvent, others: ReadonlyMap<string, Edn> | undefined): void {
    const { process, type, f, time, error } = event;
    if (process === 'nemesis') return;
    this.#hasTimes ||= time !== undefined;
    if (others !== undefined) for (const [name, value] of others) this.#add(event, name, value);
    if (type === 'ok' && error !== undefined && (WRITES.has(f) || !NOT_FOUND.test(error)))
      this.#add(event, 'error', error);
    if (!this.#hasTimes && this.#columns.size > 0) this.#lines.push(event.line);
    this.#events++;
    if (type === 'invoke') this.#calls++;
  }

  #add({ process, type, line, value: own }: RawEvent, name: string, value: Edn): void {
    if (value === null || value === '') return;
    const column = this.#columns.get(name) ?? this.#newColumn(name, line);
    const { role, ofCalls, shared } = column;
    if (shared !== undefined && (type === 'invoke' || (type === 'ok' && column.calls === 0))) {
      shared.add(value, process, line);
      if (type === 'invoke') column.calls++;
    }
    if (role === 'harmless' || (role === 'counter' && this.#hasTimes && ofCalls === undefined)) return;
    column.values[this.#events] = typeof value === 'object' && !(value instanceof Date) ? COLLECTION : value;
    column.events++;
    column.label ??= value;
    if (!column.varies && type !== 'info' && !isSame(value, column.label)) column.varies = true;
    if (type === 'invoke') column.calls++;
    if (type === 'invoke') ofCalls?.push(value);
    // An unknown outcome allows everything already.
    if (column.line !== undefined || type === 'info' || role === 'counter' || role === 'possible-key') return;
    if (role === 'id') {
      column.ids ??= new Set();
      if (type !== 'invoke' && column.calls > 0) return;
      if (column.ids.size < column.ids.add(value).size) return;
    }
    if (type === 'fail' && (role === 'reason' || role === 'outcome')) return;
    // `error: true` confirms nothing, and `result: 200` may be what was read.
    const mayConfirm = role === 'reason' ? String(value) !== 'true' : name !== 'result' || own != null;
    if (type === 'ok' && role !== 'other' && role !== 'run' && mayConfirm && SUCCESS.test(String(value))) return;
    column.line = line;
  }

  #newColumn(name: string, line: number): Column {
    if (this.#columns.size === MOST_FIELDS)
      throw malformed(this.#file, line, `expected at most ${MOST_FIELDS} names of fields, got more`);
    const [words, kind] = [wordsOf(name).join(' '), kindOfField(name)];
    const isId = kind === 'transaction' || kind === 'request';
    const role = isId ? 'harmless' : (ROLES.find(([pattern]) => pattern.test(words))?.[1] ?? kind ?? 'other');
    const column = {
      name,
      role,
      values: [],
      events: 0,
      calls: 0,
      ...(kind === 'possible-key' && { ofCalls: [] }),
      ...(isId && { shared: new SharedIds(name, kind) }),
      firstLine: line,
    };
    this.#columns.set(name, column);
    return column;
  }

  get possibleKeys(): readonly PossibleKey[] {
    return [...this.#columns.values()].flatMap(({ name, firstLine: line, ofCalls }) =>
      ofCalls?.length === this.#calls ? { name, line, values: () => ofCalls } : [],
    );
  }

  /** `keyNames` are the possible keys that are taken as the key. */
  meanings(guesses: Guesses, keyNames: readonly string[]): Meanings {
    const columns = [...this.#columns.values()];
    const isTime = ({ events, values }: Column): boolean =>
      events === this.#events && values.every((value) => parseTime(value) !== undefined);
    const clocks = columns.filter((column) => column.role === 'clock' && isTime(column));
    let time = this.#hasTimes ? undefined : (clocks[0] ?? columns.find((one) => isOtherOrder(one) && isTime(one)));
    let isCertain = time?.role === 'clock' && /time|date|[nuµm]s$/i.test(time.name);
    const keys = columns.filter(({ name }) => keyNames.includes(name));
    for (const column of columns) {
      const { name, line, values, calls, events } = column;
      column.shared?.report(guesses);
      if (line === undefined || clocks.includes(column) || (events === this.#events && isLabel(column))) continue;
      if (column.role === 'run' && new Set(values.flat()).size === 1) continue;
      const meaning = guesses.choose<string>(
        unreadField(name, line, {
          ...(calls === this.#calls && !values.includes(COLLECTION) && { key: `${JSON.stringify(name)} is the key` }),
          ...(!this.#hasTimes && isTime(column) && { time: `${JSON.stringify(name)} is the time` }),
        }),
      );
      if (meaning === 'key') keys.push(column);
      if (meaning === 'time') [time, isCertain] = [column, true];
    }
    if (time === undefined && keys.length === 0) return {};
    const guardZone = zoneGuard(this.#file);
    time?.values.forEach((value, at) => {
      const date = dateText(value);
      if (date !== undefined) guardZone(date, this.#lines[at] ?? 1);
    });
    const clock = time && { name: time.name, unitNs: unitOfField(time.name), isCertain };
    return { complete: completer(time?.values, keys), ...(clock && { clock }) };
  }
}

/**
 * The same value on every event, such as the name of the test or the level of a logger, tells no operation from another.
 * `status: 500` on every event still contradicts each `ok`.
 */
const isLabel = ({ role, label, varies }: Column): boolean =>
  !varies && (role === 'other' || (typeof label === 'string' && parseTime(label) === undefined));

const isSame = (one: Edn, other: Edn): boolean =>
  one === other || (typeof one === 'object' && canonical(one as Json) === canonical(other as Json));

/** Whether a field numbers all events, in another order than the lines. */
const isOtherOrder = ({ role, values }: Column): boolean =>
  role === 'counter' &&
  values.some((value, at) => Number(value) < Number(values[at - 1])) &&
  new Set(values).size === values.length;

function completer(times: readonly Edn[] | undefined, keys: readonly Column[]): (event: RawEvent) => RawEvent {
  let at = 0;
  return (event) => {
    if (event.process === 'nemesis') return event;
    const time = parseTime(times?.[at]);
    const parts = keys.map(({ values }) => values[at]);
    at++;
    const whole = parts.length === 0 || parts.includes(undefined) ? undefined : jointKey([...parts, event.key]);
    return { ...event, ...(time !== undefined && { time }), ...(whole !== undefined && { key: whole }) };
  };
}
