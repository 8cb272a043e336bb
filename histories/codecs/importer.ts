/**
 * Converts the events of an imported history to the harness's own format: numbers them, gives each completion the input
 * of its invocation, and translates the values with a dialect. Accepts two deviations: a process that continues after
 * an unknown outcome gets a new number, and if times go backwards (Jepsen sets them before it orders the events), the
 * order of the file is used. Refuses histories that contradict themselves.
 */

import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Op, Process } from '../op.ts';
import { type Decoded, HistoryReader, malformed } from './decoded.ts';
import { type Completion, type Dialect, DialectMismatch } from './dialects/dialect.ts';
import { recognise } from './dialects/index.ts';
import { numberProcesses } from './dialects/processes.ts';
import { kvDialect } from './dialects/registers.ts';
import { ednMaps, errorText, type RawEvent, rawEvent, toJson } from './edn.ts';

/** The last step of all decoders for Jepsen's formats, so that a run gives the same history in every format. */
export function importEvents(given: readonly RawEvent[], file: string, model?: string): Decoded {
  const { events, dialects, facts } = recognise(given, file, model);
  return { ...importHistory(events, file, dialects), facts };
}

export function importHistory(events: readonly RawEvent[], file: string, dialects: readonly Dialect[]): Decoded {
  const warnings: string[] = [];
  const times = timesOf(events, file, warnings);
  const processes = new ProcessNumbers(events);
  const open = new Map<Process, { readonly f: string; readonly input: Json }>();
  const reader = new HistoryReader(file);
  events.forEach((event, index) => {
    const time = times[index] ?? index;
    const { f, type, line } = event;
    if (event.process === 'nemesis') {
      // Some versions of Jepsen write invoke events for the nemesis. Here, all nemesis events have the type info.
      reader.append({ index, time, process: 'nemesis', type: 'info', f, value: toJson(event.value) }, line);
      return;
    }
    const process = processes.of(event.process, type);
    const dialect = dialects.find(({ fs }) => fs.includes(f));
    if (dialect === undefined) {
      const known = dialects.flatMap(({ fs }) => fs).join(', ');
      throw malformed(file, line, `expected :f to be one of ${known}, got ${f}`);
    }
    try {
      if (type === 'invoke') {
        const value = dialect.input(event);
        reader.append({ index, time, process, type, f, value }, line);
        open.set(process, { f, input: value });
      } else {
        const invoked = open.get(process);
        open.delete(process);
        if (invoked?.f !== f) {
          // The reader refuses this completion. A dialect could not read it without the invocation.
          reader.append({ index, time, process, type, f, value: null }, line);
          return;
        }
        const { input } = invoked;
        const completion = complete(event, input, dialect);
        const op: Op =
          completion.type === 'ok'
            ? { index, time, process, type: 'ok', f, value: completion.value }
            : { index, time, process, type: completion.type, f, value: input, ...errorField(completion.error) };
        reader.append(op, line);
      }
    } catch (error) {
      if (error instanceof DialectMismatch) throw malformed(file, line, `${type} ${f}: expected ${error.message}`);
      throw error;
    }
  });
  return { history: reader.history, lineOf: reader.lineOf, warnings };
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

/**
 * Returns the time of each event. Uses the position in the file if times are missing, and adjusts times that go
 * backwards.
 */
function timesOf(events: readonly RawEvent[], file: string, warnings: string[]): readonly number[] {
  const times: number[] = [];
  const offset = timeOffset(events);
  let backwards: RawEvent | undefined;
  let before = 0;
  for (const event of events) {
    if (event.time === undefined) return events.map((_, index) => index);
    const time = Number(typeof event.time === 'bigint' || offset > 0n ? BigInt(event.time) - offset : event.time);
    if (time < before) backwards ??= event;
    before = time;
    times.push(time);
  }
  if (backwards === undefined) return times;
  warnings.push(
    `${file}:${backwards.line}: times go backwards from this line; kept the order of the file and increased the times`,
  );
  // Make the times strictly increasing. With equal times, calls would rank before returns and not in the order of the
  // file.
  let last = -1;
  return times.map((time) => {
    last = Math.max(time, last + 1);
    return last;
  });
}

/**
 * Returns the time to subtract. Nanoseconds since 1970 do not fit into a number, but those since the first event do.
 */
function timeOffset(events: readonly RawEvent[]): bigint {
  const isLarge = events.some(({ time }) => typeof time === 'bigint');
  return isLarge ? BigInt(events[0]?.time ?? 0) : 0n;
}

/** Gives a process a new number if it continues after an operation with an unknown outcome. */
class ProcessNumbers {
  readonly #current = new Map<number, number>();
  readonly #unknown = new Set<number>();
  #next = 0;

  constructor(events: readonly RawEvent[]) {
    for (const { process } of events) if (typeof process === 'number') this.#next = Math.max(this.#next, process + 1);
  }

  of(process: number, type: RawEvent['type']): number {
    if (type === 'invoke' && this.#unknown.delete(process)) this.#current.set(process, this.#next++);
    if (type === 'info') this.#unknown.add(process);
    return this.#current.get(process) ?? process;
  }
}

export function decodeEdn(text: string, file: string, model?: string): Decoded {
  const events = ednMaps(text, file).map((form) => rawEvent(form, file));
  return importEvents(events, file, model);
}

/**
 * Decodes the test data of Porcupine's key-value store: one map per line, such as
 * `{:process 0, :type :invoke, :f :get, :key "7", :value nil}`. Only accepts operations on maps.
 */
export function decodePorcupineKv(text: string, file: string): Decoded {
  const events = ednMaps(text, file).map((form) => rawEvent(form, file));
  return importHistory(numberProcesses(events, file).events, file, [kvDialect]);
}
