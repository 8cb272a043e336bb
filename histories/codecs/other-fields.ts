/**
 * The fields of Jepsen's events beyond its own. Jepsen ignores them, and so does this reader, unless a field may be the
 * time or the key that the events lack, or contradicts their outcome. Their names are those of the columns of tables.
 */
import { shellWord } from '../../harness/core/wording.ts';
import { malformed } from './decoded.ts';
import { type Guesses, kindOfField, unreadField } from './doubts.ts';
import type { Edn, RawEvent } from './edn.ts';
import { isClock, type OtherClock, otherClock } from './event-order.ts';
import { jointKey, type PossibleKey } from './possible-keys.ts';
import { SharedIds } from './shared-ids.ts';
import { isNameOf, positionsOf } from './tables/columns.ts';
import type { Cell } from './tables/table.ts';
import { isObservation, outcomeNamed, outcomeOfCode, truthOf, verbOf } from './tables/words.ts';
import { dateText, parseTime, zoneGuard } from './times.ts';

const MOST_FIELDS = 1_000;
const DENIED = { failed: 'such operations did not happen', unknown: 'such operations may have happened' };

interface Field {
  readonly name: string;
  readonly role: string | undefined;
  readonly kind: ReturnType<typeof kindOfField>;
  readonly line: number;
  /** Its scalars, by the position of the event among those of clients. */
  readonly values: Edn[];
  readonly ofCalls: Edn[];
  /** The positions and lines of the events that it contradicts. */
  readonly denials: Map<number, number>;
  readonly shared: SharedIds | undefined;
  /** The first write that expects 0 or null. It is 0 if reads do so too, as in a struct with all fields. */
  blankLine?: number;
}

interface Meanings {
  readonly clock?: OtherClock | undefined;
  /** Gives one event after the other its key, time and outcome. Missing if there is nothing to change. */
  readonly complete?: (event: RawEvent) => RawEvent;
}

function contradicts({ type, f, value }: RawEvent, role: string, cell: Cell): boolean {
  if (role === 'from') return verbOf(f) === 'write' && cell !== 0;
  if (type === 'fail' && /status|error/.test(role)) return (outcomeNamed(cell) ?? outcomeOfCode(cell)) === 'info';
  if (role === 'unknown') return (type === 'ok' || type === 'fail') && truthOf(cell) === true;
  if (type !== 'ok' || (role === 'result' && cell === value)) return false;
  const read = Array.isArray(value) ? value.at(-1) : value;
  if (role === 'found') return truthOf(cell) === false && isObservation(f) && read != null && typeof read !== 'object';
  if (typeof cell === 'object') return role === 'error';
  const isSuccess = cell === (role !== 'error') || (outcomeNamed(cell) ?? outcomeOfCode(cell)) === 'ok';
  return /status|error|applied|result/.test(role) && !isSuccess;
}

export class OtherFields {
  readonly #file: string;
  readonly #fields = new Map<string, Field>();
  #events = 0;
  #calls = 0;
  #hasTimes = false;
  #hasKeys = false;
  #hasPairs = false;

  constructor(file: string) {
    this.#file = file;
  }

  add(event: RawEvent, others: ReadonlyMap<string, Edn> | undefined): void {
    const { process, type, f, value, time, error } = event;
    if (process === 'nemesis') return;
    this.#hasTimes ||= time !== undefined;
    this.#hasKeys ||= event.key !== undefined;
    this.#hasPairs ||= type === 'invoke' && f === 'read' && Array.isArray(value) && value[1] === null;
    if (others !== undefined) for (const [name, value] of others) this.#add(event, name, value);
    // Clients give such a reason for a read that found nothing.
    if (type === 'ok' && error !== undefined && !(isObservation(f) && /not.?found|no.?node|not.?exist/i.test(error)))
      this.#add(event, 'error', error);
    this.#events++;
    if (type === 'invoke') this.#calls++;
  }

  #add(event: RawEvent, name: string, value: Edn): void {
    const { process, type, f, line } = event;
    if ((value === null && !isNameOf('from', name)) || value === '') return;
    const field = this.#fields.get(name) ?? this.#newField(name, line);
    const { role, kind, values, ofCalls, denials, shared } = field;
    if (role === 'from' && !value && isObservation(f)) field.blankLine = 0;
    if (role === 'from' && !value && verbOf(f) === 'write') field.blankLine ??= line;
    if (value === null) return;
    if (type === 'invoke') shared?.add(value, process, line);
    if (role !== undefined && contradicts(event, role, value as Cell)) denials.set(this.#events, line);
    if ((kind === 'harmless' && this.#hasTimes) || (typeof value === 'object' && !(value instanceof Date))) return;
    values[this.#events] = value;
    if (type === 'invoke') ofCalls.push(value);
  }

  #newField(name: string, line: number): Field {
    if (this.#fields.size === MOST_FIELDS)
      throw malformed(this.#file, line, `expected at most ${MOST_FIELDS} names of fields, got more`);
    const [[role], kind] = [Object.keys(positionsOf([name], {}, true)), kindOfField(name)];
    const shared = kind === 'transaction' || kind === 'request' ? new SharedIds(name, kind) : undefined;
    const field = { name, role, kind, line, values: [], ofCalls: [], denials: new Map(), shared };
    this.#fields.set(name, field);
    return field;
  }

  #mayBeKey({ role, kind, ofCalls, shared, denials }: Field): boolean {
    // Calls may leave out the default table of their key. A flag such as `:quorum true` names no table.
    const least =
      (this.#hasKeys || this.#hasPairs) && !kind && !role && typeof ofCalls[0] !== 'boolean' ? 1 : this.#calls;
    return ofCalls.length >= least && kind !== 'harmless' && role !== 'time' && !shared && denials.size === 0;
  }

  /** A field that differs between a call and its completion is no key. */
  get possibleKeys(): readonly PossibleKey[] {
    const fields = [...this.#fields.values()].filter(
      (one) => this.#mayBeKey(one) && new Set(one.values.flat()).size === new Set(one.ofCalls).size,
    );
    return fields.map(({ name, line, kind, ofCalls }) => ({
      name,
      line,
      values: () => (ofCalls.length < this.#calls ? [...ofCalls, ''] : ofCalls),
      isSecond: (this.#hasKeys || this.#hasPairs) && !kind,
    }));
  }

  /** `keyNames` are the possible keys that are taken as the key. */
  meanings(guesses: Guesses, keyNames: readonly string[]): Meanings {
    const fields = [...this.#fields.values()];
    const clocks = fields.filter(
      ({ values }) => !this.#hasTimes && values.filter((one) => parseTime(one) !== undefined).length === this.#events,
    );
    const isOtherOrder = ({ name, values }: Field): boolean =>
      values.some((one, at) => at > 0 && (parseTime(one) ?? 0) < (parseTime(values[at - 1]) ?? 0)) &&
      isClock(name, values, this.#calls) &&
      guesses.given(unreadField(name, 0).name) === undefined;
    const likely = clocks.find(({ role }) => role === 'time') ?? clocks.find(isOtherOrder);
    const meanings = fields.map((field) => {
      const { name, role, kind, denials, shared } = field;
      shared?.report(guesses);
      if (keyNames.includes(name)) return 'key';
      const [line = field.blankLine || undefined] = denials.values();
      if (line !== undefined && (role === 'from' || role === 'found')) {
        // Tables may take a blank condition for none, and do not look into pairs.
        const advice =
          denials.size === 0 || this.#hasPairs
            ? 'To judge that field, write such an operation as a cas, or as a read of null.'
            : `To judge that field, use --columns ${shellWord(`${role}=${name}`)}.`;
        return guesses.choose({ ...unreadField(name, line), advice });
      }
      if (line !== undefined)
        return guesses.choose({
          ...unreadField<keyof typeof DENIED>(name, line, DENIED),
          isUnread: role === 'result',
          isAboutAnswers: true,
        });
      if (role === 'time' || (kind !== undefined && kind !== 'run')) return 'ignored';
      const doubt = unreadField<'key' | 'time'>(name, field.line, {
        ...(this.#mayBeKey(field) && { key: `${JSON.stringify(name)} is the key` }),
        ...(clocks.includes(field) && { time: `${JSON.stringify(name)} is the time` }),
      });
      return guesses.choose({ ...doubt, isUnread: false, ignoredField: name });
    });
    const meant = (meaning: string): readonly Field[] => fields.filter((_, at) => meanings[at] === meaning);
    const [[time = likely], keys, failures, open] = [meant('time'), meant('key'), meant('failed'), meant('unknown')];
    if (time === undefined && keys.length + failures.length + open.length === 0) return {};
    const guardZone = zoneGuard(this.#file);
    const calls = new Map<unknown, number>();
    let at = -1;
    const complete = (event: RawEvent): RawEvent => {
      if (event.process === 'nemesis') return event;
      at++;
      const [instant, date] = [parseTime(time?.values[at]), dateText(time?.values[at])];
      if (date !== undefined) guardZone(date, event.line);
      if (event.type === 'invoke') calls.set(event.process, at);
      const parts = keys.map(({ values }) => values[at] ?? values[calls.get(event.process) ?? at] ?? '');
      const pair = Array.isArray(event.value) && {
        value: [jointKey([...parts, event.value[0]]), ...event.value.slice(1)],
      };
      const lacksKey = this.#hasKeys && event.key === undefined && event.type !== 'invoke';
      return {
        ...event,
        ...(instant !== undefined && { time: instant }),
        ...(parts.length > 0 && !lacksKey && (this.#hasPairs ? pair : { key: jointKey([...parts, event.key]) })),
        ...(failures.some(({ denials }) => denials.has(at)) && { type: 'fail', error: event.error ?? 'failed' }),
        ...(open.some(({ denials }) => denials.has(at)) && { type: 'info' }),
      };
    };
    return { complete, clock: time && otherClock(time.name, meanings.includes('time')) };
  }
}
