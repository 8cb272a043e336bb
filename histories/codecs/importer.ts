/**
 * Converts the events of an imported history to the harness's own format: numbers them, gives each completion the input
 * of its invocation, and translates the values with a dialect. A process that continues after an unknown outcome gets a
 * new number. Refuses histories that contradict themselves.
 */

import { exactNumber } from '../../harness/core/input.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Op, Process } from '../op.ts';
import { type Decoded, type Facts, HistoryReader, malformed } from './decoded.ts';
import { type Completion, type Dialect, DialectMismatch, splitKey } from './dialects/dialect.ts';
import { isFailureInValue, reportOtherFields } from './dialects/dropped-values.ts';
import { type Recogniser, recognise, recogniseBySample } from './dialects/index.ts';
import { numberProcesses } from './dialects/processes.ts';
import { type Guesses, MAPPING_ADVICE, readWithGuesses } from './doubts.ts';
import { type Edn, errorText, type RawEvent, toJson } from './edn.ts';
import { withEmptyAnswers } from './empty-answers.ts';
import { Extent, extentOf, type OtherClock, sortedByTime } from './event-order.ts';
import { EventTable } from './event-table.ts';
import { Endings } from './last-line.ts';
import { OtherFields } from './other-fields.ts';
import { withPossibleKeys } from './possible-keys.ts';
import { RepeatedValues } from './repeated-values.ts';
import { type Instant, zoneGuard } from './times.ts';

/** The last step of all decoders for Jepsen's formats, so that a run gives the same history in every format. */
export class EventImporter {
  readonly #file: string;
  readonly #model: string | undefined;
  readonly #recognise: Recogniser;
  readonly #table = new EventTable();
  readonly #extent = new Extent();
  readonly #fields: OtherFields;
  readonly #guardZone: ReturnType<typeof zoneGuard>;
  #last: { readonly line: number; readonly text: string; readonly endings: Endings } | undefined;

  constructor(file: string, model: string | undefined, recogniser: Recogniser = recognise) {
    this.#file = file;
    this.#model = model;
    this.#recognise = recogniser;
    this.#fields = new OtherFields(file);
    this.#guardZone = zoneGuard(file);
  }

  /** `others` are the fields that a RawEvent does not have. */
  readonly add = (event: RawEvent, others?: ReadonlyMap<string, Edn>): void => {
    if (event.date !== undefined && event.process !== 'nemesis') this.#guardZone(event.date, event.line);
    this.#extent.add(event);
    this.#fields.add(event, others);
    this.#table.add(event);
  };

  /** The last event has no line break after this text of its value. */
  doubtLast(event: RawEvent, text: string): void {
    const endings = new Endings(text, event.f);
    this.#table.replay(({ type, f, value }) => {
      if (type === 'invoke') endings.add(f, [value]);
    });
    this.#last = { line: event.line, text, endings };
  }

  /** Gives the last event another ending, if one is assumed. */
  #ending(guesses: Guesses): ((event: RawEvent) => RawEvent) | undefined {
    if (this.#last === undefined) return undefined;
    const { line, text, endings } = this.#last;
    const chosen = endings.choose(line, guesses);
    if (chosen === text) return undefined;
    const value = chosen === 'nil' ? null : /^-?\d+$/.test(chosen ?? '') ? exactNumber(chosen ?? '') : chosen;
    const changed = value === undefined ? ({ type: 'info' } as const) : { value };
    return (event) => (event.line === line ? { ...event, ...changed } : event);
  }

  end(): Decoded {
    const read = this.#read.bind(this);
    return readWithGuesses((guesses) =>
      withEmptyAnswers(withPossibleKeys(read(guesses, []), this.#fields.possibleKeys, guesses, read), guesses),
    );
  }

  #read(guesses: Guesses, keys: readonly string[]): Decoded {
    const [file, model] = [this.#file, this.#model];
    // Only logs have a last line in doubt, and they have no other fields.
    const { clock, complete = this.#ending(guesses) } = this.#fields.meanings(guesses, keys);
    const isPlain = this.#recognise === recognise && !complete && this.#extent.whyToSort(guesses) === undefined;
    const sample = isPlain ? this.#table.sample.events() : undefined;
    const recognised = sample && recogniseBySample(sample, file, model);
    if (recognised === undefined) {
      const events: RawEvent[] = [];
      this.#table.replay((event) => events.push(complete?.(event) ?? event));
      return importInOrder(events, { file, model, guesses, clock, recogniser: this.#recognise });
    }
    const { prepare, dialects, facts } = recognised;
    const translator = new Translator(file, dialects, this.#extent, guesses);
    this.#table.replay((event) => translator.add(prepare(event)));
    return withFacts(translator.end(), facts);
  }
}

export const importEvents = (events: readonly RawEvent[], file: string, model?: string): Decoded =>
  readWithGuesses((guesses) =>
    withEmptyAnswers(importInOrder(events, { file, model, guesses, recogniser: recognise }), guesses),
  );

interface ImportOptions {
  readonly file: string;
  readonly model?: string | undefined;
  readonly guesses: Guesses;
  readonly clock?: OtherClock | undefined;
  readonly recogniser: Recogniser;
}

export function importInOrder(
  given: readonly RawEvent[],
  { file, model, guesses, clock, recogniser }: ImportOptions,
): Decoded {
  const asGiven = extentOf(given, clock);
  const why = asGiven.whyToSort(guesses);
  // Without processes, only the lines show which completion belongs to which invocation.
  const numbered = why === undefined ? undefined : numberProcesses(given, file);
  const ordered = numbered === undefined ? given : sortedByTime(numbered.events);
  const { events, dialects, facts } = recogniser(ordered, file, model, guesses);
  const translator = new Translator(file, dialects, events === given ? asGiven : extentOf(events, clock), guesses);
  for (const event of events) translator.add(event);
  const decoded = withFacts(translator.end(), { ...numbered?.facts, ...facts });
  if (why === undefined) return decoded;
  const warning = `${file}:${asGiven.backwardsLine}: times go backwards from this line; sorted the events by time, because ${why}`;
  return { ...decoded, warnings: [warning, ...decoded.warnings] };
}

const withFacts = (decoded: Decoded, facts: Facts): Decoded => ({ ...decoded, facts: { ...decoded.facts, ...facts } });

class Translator {
  readonly #file: string;
  readonly #dialects = new Map<string, Dialect>();
  readonly #extent: Extent;
  readonly #processes: ProcessNumbers;
  readonly #open = new Map<Process, { call: RawEvent | undefined; input: Json }>();
  readonly #guesses: Guesses;
  readonly #toNanoseconds: (time: Instant) => number;
  readonly #values = new RepeatedValues();
  readonly #reader: HistoryReader;
  readonly #names = new Map<number, string>();
  readonly #finalEvents = new Set<number>();
  #time = -1;

  constructor(file: string, dialects: readonly Dialect[], extent: Extent, guesses: Guesses) {
    this.#file = file;
    this.#guesses = guesses;
    this.#toNanoseconds = extent.clock.converter();
    for (const dialect of dialects)
      for (const f of dialect.fs) if (!this.#dialects.has(f)) this.#dialects.set(f, dialect);
    this.#extent = extent;
    this.#processes = new ProcessNumbers(extent.firstFreeProcess);
    this.#reader = new HistoryReader(file);
  }

  add(event: RawEvent): void {
    try {
      this.#reader.append(this.#translate(event), event.line);
    } catch (error) {
      if (!(error instanceof DialectMismatch)) throw error;
      throw malformed(this.#file, event.line, `${event.type} ${event.f}: expected ${error.message}`);
    }
  }

  end(): Decoded {
    const { hasTimes, backwardsLine } = this.#extent;
    const warning = 'times go backwards from this line; kept the order of the file and increased the times';
    const warnings = hasTimes && backwardsLine !== undefined ? [`${this.#file}:${backwardsLine}: ${warning}`] : [];
    const facts: Facts = {
      ...(!hasTimes && { lacksTimes: true }),
      ...(this.#names.size > 0 && { processNames: this.#names }),
      ...(this.#finalEvents.size > 0 && { finalEvents: this.#finalEvents }),
    };
    return { history: this.#reader.end(), lineOf: this.#reader.lineOf, warnings, facts };
  }

  #translate(event: RawEvent): Op {
    const { f, type } = event;
    const index = this.#reader.length;
    const time = this.#timeOf(event, index);
    // Some versions of Jepsen write invoke events for the nemesis. Here, all nemesis events have the type info.
    if (event.process === 'nemesis')
      return { index, time, process: 'nemesis', type: 'info', f, value: toJson(event.value) };
    const process = this.#processes.of(event.process, type);
    if (event.processName !== undefined || process !== event.process)
      this.#names.set(process, event.processName ?? String(event.process));
    if (event.isFinal) this.#finalEvents.add(index);
    const dialect = this.#dialects.get(f);
    if (dialect === undefined) {
      const known = [...this.#dialects.keys()].join(', ');
      throw malformed(this.#file, event.line, `expected :f to be one of ${known}, got ${f}; ${MAPPING_ADVICE}`);
    }
    if (dialect.fields !== undefined) reportOtherFields(event, dialect.fields, this.#guesses);
    if (type === 'invoke') {
      const op = { index, time, process, type, f, value: this.#values.share(dialect.input(event)) };
      this.#open.set(process, { call: event, input: op.value });
      return op;
    }
    const invoked = this.#open.get(process);
    // The reader refuses this completion. A dialect could not read it without the invocation.
    if (invoked?.call?.f !== f) return { index, time, process, type, f, value: null };
    const { call, input: value } = invoked;
    invoked.call = undefined;
    const completion = complete(call, event, value, dialect, this.#guesses);
    if (completion.type === 'ok')
      return { index, time, process, type: 'ok', f, value: this.#values.share(completion.value, value) };
    const { type: outcome, error } = completion;
    if (error === undefined) return { index, time, process, type: outcome, f, value };
    return { index, time, process, type: outcome, f, value, error };
  }

  /** Uses the position in the file if times are missing, and adjusts times that go backwards. */
  #timeOf({ time: given }: RawEvent, index: number): number {
    const { hasTimes, backwardsLine } = this.#extent;
    if (!hasTimes) return index;
    // Only an event of the nemesis can lack its time here.
    const time = given === undefined ? Math.max(0, this.#time) : this.#toNanoseconds(given);
    // Make the times strictly increasing. With equal times, calls would rank before returns and not in the order of the
    // file.
    this.#time = backwardsLine === undefined ? time : Math.max(time, this.#time + 1);
    return this.#time;
  }
}

function complete(call: RawEvent, given: RawEvent, input: Json, dialect: Dialect, guesses: Guesses): Completion {
  const isRead = given.type !== 'ok' || dialect.isVerbatim === true;
  // Some clients answer a cas with whether it was applied.
  const isRefusal = !isRead && given.f === 'cas' && splitKey(given.value).value === false;
  const event: RawEvent = isRefusal ? { ...given, type: 'fail', isObserved: true } : given;
  if (event.type === 'ok') {
    const completion = dialect.ok(event, input, guesses);
    return isRead || !isFailureInValue(call, event, dialect, guesses) ? completion : { type: 'fail' };
  }
  const completion = event.type === 'fail' ? dialect.fail?.(event, input, guesses) : undefined;
  if (completion !== undefined) return completion;
  const error = event.error ?? errorInValue(event, input, dialect);
  return { type: event.type === 'info' ? 'info' : 'fail', ...errorField(error) };
}

function errorField(error: string | undefined): { readonly error?: string } {
  return error === undefined ? {} : { error };
}

/** Old versions of Jepsen write the error (`:timed-out`) in place of the value. */
function errorInValue(event: RawEvent, input: Json, dialect: Dialect): string | undefined {
  if (typeof event.value !== 'string') return undefined;
  try {
    if (event.f !== 'read' && stringifyJson(dialect.input(event)) === stringifyJson(input)) return undefined;
  } catch {
    // It is not a valid value of this function, so it is an error.
  }
  return errorText(event.value);
}

/** Gives a process a new number if it continues after an operation with an unknown outcome. */
class ProcessNumbers {
  readonly #current = new Map<number, number>();
  readonly #unknown = new Set<number>();
  #next: number;

  constructor(firstFree: number) {
    this.#next = firstFree;
  }

  of(process: number, type: RawEvent['type']): number {
    if (type === 'invoke' && this.#unknown.delete(process)) this.#current.set(process, this.#next++);
    if (type === 'info') this.#unknown.add(process);
    return this.#current.size === 0 ? process : (this.#current.get(process) ?? process);
  }
}
