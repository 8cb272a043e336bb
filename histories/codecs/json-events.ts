/**
 * Reads events in JSON that tools in other languages write: Jepsen's events or Porcupine's operations, as an array, one
 * object per line, pretty-printed, or inside an object such as {"history": [...]}. Names and types may have the colon
 * of a keyword, the process may be called `client`, and other-fields.ts reads unknown fields. The dialects interpret the values.
 */

import { excerptOf } from '../../harness/core/errors.ts';
import { isObject, type Json, type JsonObject } from '../../harness/core/json.ts';
import { type Decoded, malformed } from './decoded.ts';
import { jsonDialect } from './dialects/plain.ts';
import { type Edn, EventFields, endOfValue, type Form, toRawEvent } from './edn.ts';
import { MapFinder } from './edn-maps.ts';
import { EventImporter, importHistory } from './importer.ts';
import { eventsOf, type OperationValues } from './intervals.ts';
import { isOwnFormat, OpReader, parseEvent, SAMPLE_SIZE } from './jsonl.ts';
import { incompleteLine, Lines, type PieceDecoder } from './pieces.ts';

const EVENT = 'an event like {"process": 0, "type": "invoke", "f": "read", "value": null}';

interface JsonForm {
  readonly line: number;
  readonly object: JsonObject;
}

/** `start` is the beginning of the text, with its first line unless that is very long. */
export function jsonEventsDecoder(file: string, model: string | undefined, start: string): PieceDecoder {
  const events = new JsonEvents(file, model);
  const maps = new MapFinder({ file, example: EVENT, onMap: (form) => events.add(form) });
  const end = (warnings: readonly string[]): Decoded => {
    maps.end();
    const read = events.end();
    return { ...read, warnings: [...warnings, ...read.warnings] };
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
  add(form: JsonForm): void;
  end(): Decoded;
}

/** Keeps the first objects until they show whose events they are. */
class JsonEvents {
  readonly #file: string;
  readonly #model: string | undefined;
  #first: (JsonForm & Form)[] = [];
  #reader: Reader | undefined;

  constructor(file: string, model: string | undefined) {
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
    return (this.#reader ?? this.#begin()).end();
  }

  /** Replaces an object such as {"history": [...]} by the events in it. */
  #unwrap(): void {
    const [only] = this.#first;
    const list = only && eventsField(only, this.#file);
    if (only === undefined || list === undefined) return;
    const { text } = only;
    const at = text.search(new RegExp(`${JSON.stringify(list).replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}\\s*:\\s*\\[`));
    const from = text.indexOf('[', at + JSON.stringify(list).length);
    const line = only.line + text.slice(0, from).split('\n').length - 1;
    this.#first = [];
    const maps = new MapFinder({ file: this.#file, example: EVENT, line, onMap: (form) => this.add(form) });
    maps.push(text.slice(from, from + (endOfValue(text.slice(from)) ?? 0)));
    maps.end();
  }

  #begin(): Reader {
    const reader = this.#readerOf(this.#first.map(({ object }) => object));
    for (const form of this.#first.splice(0)) reader.add(form);
    this.#reader = reader;
    return reader;
  }

  #readerOf(sample: readonly JsonObject[]): Reader {
    const file = this.#file;
    if (isPorcupine(sample[0])) {
      const forms: JsonForm[] = [];
      return { add: (form) => forms.push(form), end: () => decodePorcupineJson(forms, file) };
    }
    if (isOwnFormat(sample)) {
      const ops = new OpReader(file);
      return { add: ({ object, line }) => ops.add(object, line), end: () => ops.end() };
    }
    const importer = new EventImporter(file, this.#model);
    return { add: (form) => addEvent(importer, form, file), end: () => importer.end() };
  }
}

/** Returns the name of the field that contains the events. Undefined if the object is an event itself. */
function eventsField({ object, line }: JsonForm, file: string): string | undefined {
  if ('type' in object || 'process' in object) return undefined;
  const lists = Object.entries(object).flatMap(([name, list]) =>
    Array.isArray(list) && list.length > 0 && list.every(isObject)
      ? [{ name, fields: Object.keys(list[0] ?? {}) }]
      : [],
  );
  const [first, second] = lists.filter(({ fields }) =>
    fields.some((field) => /^:?(?:process|f|op|input)$/i.test(field)),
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

/** The function of a micro-operation, written as a keyword with its colon. */
const MICRO_OP = /^:(?:r|w|read|write|append)$/;

const withoutColon = (keyword: string): string => (keyword.startsWith(':') ? keyword.replace(/^:(?=\S)/, '') : keyword);

/**
 * Converts JSON to the values that dialects expect: Maps for objects, and number keys, which JSON can only write as
 * strings.
 */
function toEdn(value: Json): Edn {
  if (Array.isArray(value)) {
    const [f] = value;
    return value.map((one: Json) =>
      one === f && typeof f === 'string' && MICRO_OP.test(f) ? withoutColon(f) : toEdn(one),
    );
  }
  if (!isObject(value)) return value;
  return new Map(
    Object.entries(value).map(([name, of]) => [
      /^\d{1,15}$/.test(name) ? Number(name) : withoutColon(name),
      toEdn(of ?? null),
    ]),
  );
}

const FUNCTIONS: ReadonlyMap<Json | undefined, string> = new Map<Json | undefined, string>([
  ...['get', 'read', 'load'].map((name) => [name, 'read'] as const),
  ...['put', 'write', 'set', 'store'].map((name) => [name, 'write'] as const),
  ...['cas', 'compareandswap', 'compareandset'].map((name) => [name, 'cas'] as const),
  ['append', 'append'],
]);
/** Functions by the number in `op`, as in Porcupine's key-value example and in the labs of MIT 6.5840. */
const FUNCTION_NUMBERS = ['read', 'write', 'append'];
/** The return time that Go programs write for an operation that never returned. */
const NEVER_RETURNED = 2n ** 63n - 1n;

function isPorcupine(object: JsonObject | undefined): boolean {
  const { input, call } = normalizeNames(object ?? null);
  return input !== undefined && call !== undefined;
}

/**
 * Decodes Porcupine's operations as JSON: `{"ClientId": 0, "Input": {"op": "put", "key": "x", "value": 1}, "Call": 1,
 * "Output": null, "Return": 2}`. The case of names does not matter. The meaning of an input depends on the model in the
 * Go program, so this only accepts registers and maps whose inputs name their function. Throws for all others.
 */
function decodePorcupineJson(forms: readonly JsonForm[], file: string): Decoded {
  const operations = forms.map(({ line, object }) => {
    const { input, output = null, call, return: end } = normalizeNames(object);
    if (!isTime(call) || !(end === undefined || end === null || isTime(end))) {
      throw malformed(file, line, `expected Call and Return to be numbers, got ${excerptOf([call, end])}`);
    }
    const isOpen = end === undefined || end === null || end === -1 || end >= NEVER_RETURNED;
    if (!isOpen && end < call) throw malformed(file, line, `Return ${end} is before Call ${call}`);
    const request = normalizeNames(input ?? null);
    const f = functionOf(request);
    if (f === undefined) {
      throw malformed(
        file,
        line,
        `expected an Input with the operation, like {"op": "put", "key": "x", "value": 1}, got ${excerptOf(input)}`,
      );
    }
    return { line, f, request, output, call, end: isOpen ? undefined : end };
  });
  const isMap = operations.some(({ f }) => f === 'append');
  const events = eventsOf(operations, ({ line, f, request, output, end }) => {
    const values = valuesOf(f, request, output, isMap);
    if (values === undefined || (end !== undefined && Object.values(values.output as JsonObject).includes(undefined))) {
      throw malformed(file, line, `expected the Output of a ${f}, got ${excerptOf(output)}`);
    }
    return values;
  });
  return importHistory(events, file, [jsonDialect(events)]);
}

function functionOf({ op, key }: JsonObject): string | undefined {
  if (typeof op === 'number') return key === undefined ? undefined : FUNCTION_NUMBERS[op];
  return typeof op === 'string' ? FUNCTIONS.get(op.toLowerCase().replaceAll(/[^a-z]/g, '')) : undefined;
}

function valuesOf(f: string, request: JsonObject, output: Json, isMap: boolean): OperationValues | undefined {
  const { key, value = null } = request;
  const keyField = key === undefined ? {} : { key };
  const answer = isObject(output) ? normalizeNames(output) : undefined;
  if (f === 'read') {
    const read = answer === undefined ? output : answer.value;
    return { f: isMap ? 'get' : 'read', input: keyField, output: { ...keyField, value: isMap ? (read ?? '') : read } };
  }
  if (f === 'cas') {
    const input = {
      ...keyField,
      from: request.from ?? request.old ?? request.expected ?? null,
      to: request.to ?? request.new ?? value,
    };
    const applied = answer === undefined ? output : (answer.ok ?? answer.applied ?? answer.success);
    return { f, input, output: { ...input, applied: typeof applied === 'boolean' ? applied : undefined } };
  }
  const input = { ...keyField, value };
  return { f: f === 'write' && isMap ? 'put' : f, input, output: input };
}

const isTime = (value: Json | undefined): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

/** Normalizes field names, because Go programs write both `ClientId` and `client_id`. */
function normalizeNames(value: Json): JsonObject {
  if (!isObject(value)) return {};
  return Object.fromEntries(Object.entries(value).map(([name, of]) => [name.toLowerCase().replaceAll('_', ''), of]));
}
