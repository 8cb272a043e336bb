/**
 * Reads the records of a file in JSON or EDN, and chooses their reader by the first ones. Jepsen's events go to the
 * importer, and all other events and rows to tables/objects.ts. JSON may be an array, one object per line,
 * pretty-printed, or inside an object such as {"history": [...]}.
 */

import { excerptOf } from '../../harness/core/errors.ts';
import { isObject, type JsonObject } from '../../harness/core/json.ts';
import { type Decoded, malformed } from './decoded.ts';
import type { Recogniser } from './dialects/index.ts';
import { numberProcesses } from './dialects/processes.ts';
import { kvDialect } from './dialects/registers.ts';
import { type Doubt, unreadField } from './doubts.ts';
import { type Edn, EventFields, endOfValue, type Form, toEdn, toJson, toRawEvent, withoutColon } from './edn.ts';
import { ednMaps, MapFinder } from './edn-maps.ts';
import { EventImporter } from './importer.ts';
import { isOwnFormat, OpReader, parseEvent, SAMPLE_SIZE } from './jsonl.ts';
import { incompleteLine, Lines, type PieceDecoder } from './pieces.ts';
import { type Columns, positionsOf } from './tables/columns.ts';
import { areRows, isJepsen, ObjectRows, type Source } from './tables/objects.ts';

const EVENT = 'an event like {"process": 0, "type": "invoke", "f": "read", "value": null}';

interface JsonForm {
  readonly line: number;
  readonly object: JsonObject;
}

export function ednDecoder(
  file: string,
  model?: string,
  _start?: string,
  columns?: Columns,
  recogniser?: Recogniser,
): PieceDecoder {
  const importer = new EventImporter(file, model, recogniser);
  let first: [EventFields, number][] | undefined = [];
  let rows: ObjectRows | undefined;
  const add = (fields: EventFields, line: number): void => {
    if (first?.push([fields, line]) === SAMPLE_SIZE) begin(first);
    else if (rows !== undefined) rows.add({ object: recordOf(fields), line });
    else if (first === undefined) importer.add(toRawEvent(fields, file, line), fields.others);
  };
  const begin = (held: readonly [EventFields, number][]): void => {
    const sample = held.map(([fields]) => recordOf(fields));
    if (held[0] && (columns !== undefined || !isJepsen(sample)))
      rows = new ObjectRows(sample, held[0][1], { file, model, columns });
    first = undefined;
    for (const [fields, line] of held) add(fields, line);
  };
  const maps = ednMaps(file, add);
  return {
    push: (piece) => maps.push(piece),
    end() {
      maps.end();
      if (first !== undefined) begin(first);
      return (rows ?? importer).end();
    },
  };
}

function recordOf({ process, type, f, key, value, time, error, others = new Map() }: EventFields): JsonObject {
  const entries = [...Object.entries({ process, type, f, key, value, time, error }), ...others];
  return toJson(new Map(entries.filter(([, of]) => of !== undefined))) as JsonObject;
}

/** The test data of Porcupine's key-value store, which has only operations on maps. */
export const porcupineKvDecoder = (file: string, model?: string): PieceDecoder =>
  ednDecoder(file, model, '', undefined, (events) => ({
    events: numberProcesses(events, file).events,
    dialects: [kvDialect],
    facts: {},
  }));

/** `start` is the beginning of the text, with its first line unless that is very long. */
export function jsonEventsDecoder(
  file: string,
  model: string | undefined,
  start: string,
  columns?: Columns,
): PieceDecoder {
  const events = new JsonEvents(file, model, columns);
  const maps = new MapFinder({ file, example: EVENT, onMap: (form) => events.add(form) });
  const end = (warnings: readonly string[]): Decoded => {
    maps.end();
    const read = events.end();
    return { ...read, warnings: [...warnings, ...events.warnings, ...read.warnings] };
  };
  const hasLines = start.includes('\n') && isJson(start.slice(0, start.indexOf('\n')));
  if (!hasLines) return { push: (piece) => maps.push(piece), end: () => end([]) };
  // With one event per line, an incomplete last line is ignored with a warning.
  let complete: string[] = [];
  const lines = new Lines(file, (text, from, to) => complete.push(text.slice(from, to)));
  return {
    push(piece) {
      lines.push(piece);
      maps.push([...complete, ''].join('\n'));
      complete = [];
    },
    end() {
      const { text, line } = lines.end();
      if (text.trim() !== '' && !isJson(text)) return end([incompleteLine(file, line)]);
      maps.push(text);
      return end([]);
    },
  };
}

interface Reader {
  /** It reads the events of Jepsen or of this harness. */
  readonly hasEvents?: true;
  add(form: JsonForm): void;
  end(): Decoded;
}

/** Keeps the first objects until they show whose events they are. */
class JsonEvents {
  readonly warnings: string[] = [];
  readonly #file: string;
  readonly #model: string | undefined;
  readonly #columns: Columns | undefined;
  #first: (JsonForm & Form)[] = [];
  #reader: Reader | undefined;
  readonly #doubts: Doubt[] = [];

  constructor(file: string, model: string | undefined, columns: Columns | undefined) {
    this.#columns = columns;
    this.#file = file;
    this.#model = model;
  }

  add(form: Form): void {
    const parsed = parseForm(form, this.#file);
    if (this.#reader !== undefined) this.#reader.add(parsed);
    else if (this.#first.push({ ...form, ...parsed }) === SAMPLE_SIZE) this.#begin();
  }

  end(): Decoded {
    if (this.#reader === undefined && this.#first.length === 1) this.#unwrap();
    const read = (this.#reader ?? this.#begin()).end();
    return this.#doubts.length === 0 ? read : withDoubts(read, this.#doubts);
  }

  #doubtInitialState({ object, line }: JsonForm): void {
    const advice = 'If it is the initial state, name it with --model NAME:STATE.';
    for (const [name, value] of Object.entries(object)) {
      const isState =
        /^(?:init|state$|default$)/i.test(name) ||
        (name === 'model' && typeof value === 'string' && value.includes(':'));
      if (!isState || (typeof value === 'object' && Object.keys(value ?? {}).length === 0)) continue;
      this.#doubts.push({ ...unreadField(name, line), advice, isAboutStart: true });
    }
  }

  /** Replaces an object such as {"history": [...]} by the events in it. */
  #unwrap(): void {
    const [only] = this.#first;
    const list = only && eventsField(only, this.#file);
    if (only === undefined || list === undefined) return;
    this.#doubtInitialState(only);
    const { text } = only;
    const at = text.search(new RegExp(`${RegExp.escape(JSON.stringify(list))}\\s*:\\s*\\[`));
    const from = text.indexOf('[', at + JSON.stringify(list).length);
    const line = only.line + text.slice(0, from).split('\n').length - 1;
    this.#first = [];
    const maps = new MapFinder({ file: this.#file, example: EVENT, line, onMap: (form) => this.add(form) });
    maps.push(text.slice(from, from + (endOfValue(text.slice(from)) ?? 0)));
    maps.end();
  }

  #begin(): Reader {
    const [head, ...rest] = this.#first;
    const names = Object.keys(head?.object ?? {});
    const isApart =
      names.length > 0 && rest.length > 0 && !rest.some(({ object }) => names.some((one) => one in object));
    if (head && isApart && Object.keys(positionsOf(names)).length === 0) {
      this.warnings.push(`${this.#file}:${head.line}: ignored the header ${excerptOf(head.object)}`);
      this.#doubtInitialState(head);
      this.#first = rest;
    }
    const source = { file: this.#file, model: this.#model, columns: this.#columns };
    const reader = readerOf(
      this.#first.map(({ object }) => object),
      this.#first[0]?.line ?? 1,
      source,
    );
    for (const form of this.#first.splice(0)) reader.add(form);
    this.#reader = reader;
    return reader;
  }
}

/** `line` is that of the first object of the sample. */
export function readerOf(sample: readonly JsonObject[], line: number, { file, model, columns }: Source): Reader {
  if (sample.length > 0 && (columns !== undefined || areRows(sample) || !isJepsen(sample)))
    return new ObjectRows(sample, line, { file, model, columns });
  if (isOwnFormat(sample)) {
    const ops = new OpReader(file);
    return { hasEvents: true, add: ({ object, line }) => ops.add(object, line), end: () => ops.end() };
  }
  const importer = new EventImporter(file, model);
  return { hasEvents: true, add: (form) => addEvent(importer, form, file), end: () => importer.end() };
}

const withDoubts = (read: Decoded, doubts: readonly Doubt[]): Decoded => ({
  ...read,
  doubts: [...doubts, ...(read.doubts ?? [])],
  reread: (assumed) => withDoubts(read.reread?.(assumed) ?? read, doubts),
});

/** Returns the name of the field that contains the events. Undefined if the object is an event itself. */
function eventsField({ object, line }: JsonForm, file: string): string | undefined {
  if ('type' in object || 'process' in object || areRows([object])) return undefined;
  const lists = Object.entries(object).flatMap(([name, list]) =>
    Array.isArray(list) && list.length > 0 && list.every(isObject)
      ? [{ name, fields: Object.keys(list[0] ?? {}) }]
      : [],
  );
  const [first, second] = lists.filter(({ fields }) =>
    fields.some((field) => /^:?(?:process|client|f|op|input)$/i.test(field)),
  );
  if (second === undefined) return (first ?? lists[0])?.name;
  throw malformed(
    file,
    line,
    `expected one list of events, got ${excerptOf(first?.name)} and ${excerptOf(second.name)}: join them`,
  );
}

function parseForm({ text, line }: Form, file: string): JsonForm {
  try {
    return { line, object: parseEvent(text, file, line) as JsonObject };
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw malformed(file, line, `expected ${EVENT}, got ${excerptOf(text)} (${reason})`);
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function addEvent(importer: EventImporter, { line, object }: JsonForm, file: string): void {
  const fields = new EventFields();
  for (const name in object) fields.set(withoutColon(name), toEdn(object[name] ?? null));
  const { type, f, error } = fields;
  fields.process = processOf(fields.process ?? object.client ?? object[':client'] ?? fields.process);
  if (typeof type === 'string') fields.type = withoutColon(type).toLowerCase();
  if (typeof f === 'string') fields.f = withoutColon(f);
  if (typeof error === 'string') fields.error = withoutColon(error);
  importer.add(toRawEvent(fields, file, line, ''), fields.others);
}

function processOf(process: Edn): Edn {
  if (typeof process !== 'string') return process;
  const name = withoutColon(process);
  if (name.toLowerCase() === 'nemesis') return 'nemesis';
  return /^\d+$/.test(name) ? Number(name) : name;
}
