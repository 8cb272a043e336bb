/**
 * Converts the events of an imported history to the harness's own format: numbers them, gives each completion the input
 * of its invocation, and translates the values with a dialect. Accepts two deviations: a process that continues after
 * an unknown outcome gets a new number, and if times go backwards (Jepsen sets them before it orders the events), the
 * order of the file is used, unless it lists whole operations one after the other. Refuses histories that contradict themselves.
 */

import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Op, Process } from '../op.ts';
import { type Decoded, type Facts, HistoryReader, malformed } from './decoded.ts';
import { type Completion, type Dialect, DialectMismatch } from './dialects/dialect.ts';
import { recognise, recogniseBySample } from './dialects/index.ts';
import { numberProcesses } from './dialects/processes.ts';
import { kvDialect } from './dialects/registers.ts';
import { errorText, type RawEvent, toJson } from './edn.ts';
import { ednEvents } from './edn-maps.ts';
import { EventTable } from './event-table.ts';
import type { PieceDecoder } from './pieces.ts';
import { RepeatedValues } from './repeated-values.ts';

/** The last step of all decoders for Jepsen's formats, so that a run gives the same history in every format. */
export class EventImporter {
  readonly #file: string;
  readonly #model: string | undefined;
  readonly #table = new EventTable();
  readonly #extent = new Extent();

  constructor(file: string, model: string | undefined) {
    this.#file = file;
    this.#model = model;
  }

  readonly add = (event: RawEvent): void => {
    this.#extent.add(event);
    this.#table.add(event);
  };

  end(): Decoded {
    const sample = this.#extent.needsSorting ? undefined : this.#table.sample.events();
    const recognised = sample && recogniseBySample(sample, this.#file, this.#model);
    if (recognised === undefined) {
      const events: RawEvent[] = [];
      this.#table.drain((event) => events.push(event));
      return importEvents(events, this.#file, this.#model);
    }
    const { prepare, dialects, facts } = recognised;
    const translator = new Translator(this.#file, dialects, this.#extent);
    this.#table.drain((event) => translator.add(prepare(event)));
    return withFacts(translator.end(), facts);
  }
}

export function importEvents(given: readonly RawEvent[], file: string, model?: string): Decoded {
  const { events, dialects, facts } = recognise(given, file, model);
  return withFacts(importHistory(events, file, dialects), facts);
}

const withFacts = (decoded: Decoded, facts: Facts): Decoded => ({ ...decoded, facts: { ...decoded.facts, ...facts } });

export function importHistory(events: readonly RawEvent[], file: string, dialects: readonly Dialect[]): Decoded {
  const extent = new Extent();
  for (const event of events) extent.add(event);
  if (extent.needsSorting) {
    const sorted = events.toSorted(({ time: a = 0 }, { time: b = 0 }) => Number(a > b) - Number(a < b));
    const warning = `${file}:${extent.backwardsLine}: times go backwards from this line; sorted the events by time, because the file lists one whole operation after the other`;
    const decoded = importHistory(sorted, file, dialects);
    return { ...decoded, warnings: [warning, ...decoded.warnings] };
  }
  const translator = new Translator(file, dialects, extent);
  for (const event of events) translator.add(event);
  return translator.end();
}

class Translator {
  readonly #file: string;
  readonly #dialects = new Map<string, Dialect>();
  readonly #extent: Extent;
  readonly #processes: ProcessNumbers;
  readonly #open = new Map<Process, Op | undefined>();
  readonly #values = new RepeatedValues();
  readonly #reader: HistoryReader;
  readonly #names = new Map<number, string>();
  readonly #finalEvents = new Set<number>();
  #time = -1;

  constructor(file: string, dialects: readonly Dialect[], extent: Extent) {
    this.#file = file;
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
    if (event.processName !== undefined) this.#names.set(process, event.processName);
    if (event.isFinal) this.#finalEvents.add(index);
    const dialect = this.#dialects.get(f);
    if (dialect === undefined) {
      const known = [...this.#dialects.keys()].join(', ');
      throw malformed(this.#file, event.line, `expected :f to be one of ${known}, got ${f}`);
    }
    if (type === 'invoke') {
      const op = { index, time, process, type, f, value: this.#values.share(dialect.input(event)) };
      this.#open.set(process, op);
      return op;
    }
    const invoked = this.#open.get(process);
    this.#open.set(process, undefined);
    // The reader refuses this completion. A dialect could not read it without the invocation.
    if (invoked?.f !== f) return { index, time, process, type, f, value: null };
    const { value } = invoked;
    const completion = complete(event, value, dialect);
    if (completion.type === 'ok')
      return { index, time, process, type: 'ok', f, value: this.#values.share(completion.value, value) };
    const { type: outcome, error } = completion;
    if (error === undefined) return { index, time, process, type: outcome, f, value };
    return { index, time, process, type: outcome, f, value, error };
  }

  /** Uses the position in the file if times are missing, and adjusts times that go backwards. */
  #timeOf({ time: given }: RawEvent, index: number): number {
    const { hasTimes, hasLargeTimes, firstTime, backwardsLine } = this.#extent;
    if (!hasTimes || given === undefined) return index;
    // Nanoseconds since 1970 do not fit into a number, but those since the first event do.
    const time = Number(hasLargeTimes ? BigInt(given) - BigInt(firstTime ?? 0) : given);
    if (backwardsLine === undefined) return time;
    // Make the times strictly increasing. With equal times, calls would rank before returns and not in the order of the
    // file.
    this.#time = Math.max(time, this.#time + 1);
    return this.#time;
  }
}

/** What must be known about all events before the first one gets its time and its process. */
class Extent {
  hasTimes = true;
  hasLargeTimes = false;
  firstTime: number | bigint | undefined;
  /** The first line whose time is before that of the event above it. */
  backwardsLine: number | undefined;
  firstFreeProcess = 0;
  #time: number | bigint = 0;
  /** No operations overlap in the file, and no process has times that go backwards. */
  #isByOperation = true;
  #lastClient: Process | undefined;
  readonly #timeOf = new Map<Process, number | bigint>();

  /**
   * Such a file is grouped by client, or got both lines of an operation at its end. Its order would make concurrent
   * operations follow each other, and a correct system invalid.
   */
  get needsSorting(): boolean {
    return this.hasTimes && this.backwardsLine !== undefined && this.#isByOperation;
  }

  add({ time, process, type, line }: RawEvent): void {
    if (process !== 'nemesis' && process >= this.firstFreeProcess) this.firstFreeProcess = process + 1;
    if (time === undefined) {
      this.hasTimes = false;
      return;
    }
    this.firstTime ??= time;
    this.hasLargeTimes ||= typeof time === 'bigint';
    if (time < this.#time) this.backwardsLine ??= line;
    this.#time = time;
    if (!this.#isByOperation || process === 'nemesis') return;
    this.#isByOperation =
      (type === 'invoke' || process === this.#lastClient) && time >= (this.#timeOf.get(process) ?? time);
    this.#lastClient = process;
    this.#timeOf.set(process, time);
  }
}

function complete(event: RawEvent, input: Json, dialect: Dialect): Completion {
  if (event.type === 'ok') return dialect.ok(event, input);
  const completion = event.type === 'fail' ? dialect.fail?.(event, input) : undefined;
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
    if (stringifyJson(dialect.input(event)) === stringifyJson(input) && event.f !== 'read') return undefined;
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

export function ednDecoder(file: string, model?: string): PieceDecoder {
  const importer = new EventImporter(file, model);
  const maps = ednEvents(file, importer.add);
  return {
    push: (piece) => maps.push(piece),
    end() {
      maps.end();
      return importer.end();
    },
  };
}

/**
 * Decodes the test data of Porcupine's key-value store: one map per line, such as
 * `{:process 0, :type :invoke, :f :get, :key "7", :value nil}`. Only accepts operations on maps.
 */
export function porcupineKvDecoder(file: string): PieceDecoder {
  const events: RawEvent[] = [];
  const maps = ednEvents(file, (event) => events.push(event));
  return {
    push: (piece) => maps.push(piece),
    end() {
      maps.end();
      return importHistory(numberProcesses(events, file).events, file, [kvDialect]);
    },
  };
}
