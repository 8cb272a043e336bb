/**
 * Reads events in JSON that tools in other languages write: Jepsen's events or Porcupine's operations, as an array, one
 * object per line, pretty-printed, or inside an object such as {"history": [...]}. Names and types may have the colon
 * of a keyword, the process may be called `client`, and unknown fields are ignored. The dialects interpret the values.
 */

import { excerptOf } from '../../harness/core/errors.ts';
import { parseJson } from '../../harness/core/input.ts';
import type { Json } from '../../harness/core/json.ts';
import { type Decoded, malformed } from './decoded.ts';
import { jsonDialect } from './dialects/plain.ts';
import { type Edn, ednMaps, endOfValue, type Form, type RawEvent, toRawEvent } from './edn.ts';
import { importEvents, importHistory } from './importer.ts';
import { eventsOf, type OperationValues } from './intervals.ts';
import { decodeOps, isOwnFormat } from './jsonl.ts';

const EVENT = 'an event like {"process": 0, "type": "invoke", "f": "read", "value": null}';

type JsonObject = { readonly [field: string]: Json | undefined };

interface JsonForm {
  readonly line: number;
  readonly object: JsonObject;
}

interface JsonForms {
  readonly forms: readonly JsonForm[];
  readonly warnings: readonly string[];
}

export function decodeJsonEvents(text: string, file: string, model?: string): Decoded {
  const { forms, warnings } = jsonForms(text, file);
  if (isPorcupine(forms[0]?.object)) {
    const read = decodePorcupineJson(forms, file);
    return { ...read, warnings: [...warnings, ...read.warnings] };
  }
  const isOurs = isOwnFormat(forms.map(({ object }) => object));
  const read = isOurs ? decodeOps(forms, file) : importEvents(rawEvents(forms, file), file, model);
  return { ...read, warnings: [...warnings, ...read.warnings] };
}

/** Returns the objects of a text with their lines. Ignores an incomplete last line with a warning. */
function jsonForms(text: string, file: string): JsonForms {
  const { whole, warnings } = withoutIncompleteLine(text, file);
  const forms = ednMaps(whole, file, EVENT).map((form) => parseForm(form, file));
  const [first] = forms;
  const list = first !== undefined && forms.length === 1 ? eventsField(first.object) : undefined;
  if (list === undefined) return { forms, warnings };
  const at = whole.search(new RegExp(`${JSON.stringify(list).replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}\\s*:\\s*\\[`));
  const from = whole.indexOf('[', at + JSON.stringify(list).length);
  const skipped = whole.slice(0, from).split('\n').length - 1;
  const events = whole.slice(from, from + (endOfValue(whole.slice(from)) ?? 0));
  return {
    forms: ednMaps(events, file, EVENT).map((form) => parseForm({ ...form, line: form.line + skipped }, file)),
    warnings,
  };
}

/** Returns the name of the field that contains the events. Undefined if the object is an event itself. */
function eventsField(object: JsonObject): string | undefined {
  if ('type' in object || 'process' in object) return undefined;
  return Object.keys(object).find((name) => {
    const value = object[name];
    return Array.isArray(value) && value.length > 0 && value.every(isObject);
  });
}

function parseForm({ text, line }: Form, file: string): JsonForm {
  try {
    return { line, object: parseJson(text) as JsonObject };
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw malformed(file, line, `expected ${EVENT}, got ${excerptOf(text)} (${reason})`);
  }
}

/** Removes an incomplete last line from a file with one event per line. */
function withoutIncompleteLine(
  text: string,
  file: string,
): { readonly whole: string; readonly warnings: readonly string[] } {
  const start = text.lastIndexOf('\n') + 1;
  if (start === 0 || text.slice(start).trim() === '' || !isJson(text.slice(0, text.indexOf('\n')))) {
    return { whole: text, warnings: [] };
  }
  if (isJson(text.slice(start))) return { whole: text, warnings: [] };
  const line = text.split('\n').length;
  return {
    whole: text.slice(0, start),
    warnings: [`${file}:${line}: ignored the incomplete last line (the run was interrupted while writing it)`],
  };
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function rawEvents(forms: readonly JsonForm[], file: string): RawEvent[] {
  const processes = new Processes(forms);
  return forms.map(({ line, object }) => {
    const fields = new Map<string, Edn>();
    for (const [name, value] of Object.entries(object))
      if (value !== undefined) fields.set(withoutColon(name), toEdn(value));
    const process = fields.get('process') ?? fields.get('client');
    const [type, f, error] = ['type', 'f', 'error'].map((name) => fields.get(name));
    if (process !== undefined) fields.set('process', processes.of(process));
    if (typeof type === 'string') fields.set('type', withoutColon(type).toLowerCase());
    if (typeof f === 'string') fields.set('f', withoutColon(f));
    if (typeof error === 'string') fields.set('error', withoutColon(error));
    return toRawEvent(fields, file, line, '');
  });
}

/** Maps client names to process numbers that no other client uses. */
class Processes {
  readonly #numbers = new Map<string, number>();
  #next = 0;

  constructor(forms: readonly JsonForm[]) {
    for (const { object } of forms) {
      const process = Number(object.process ?? object.client);
      if (Number.isSafeInteger(process)) this.#next = Math.max(this.#next, process + 1);
    }
  }

  of(process: Edn): Edn {
    if (typeof process !== 'string') return process;
    const name = withoutColon(process);
    if (name.toLowerCase() === 'nemesis') return 'nemesis';
    if (/^\d+$/.test(name)) return Number(name);
    const number = this.#numbers.get(name) ?? this.#next++;
    this.#numbers.set(name, number);
    return number;
  }
}

/** The function of a micro-operation, written as a keyword with its colon. */
const MICRO_OP = /^:(?:r|w|read|write|append)$/;

const withoutColon = (keyword: string): string => keyword.replace(/^:(?=\S)/, '');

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

function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

type Fields = { readonly [name: string]: Json | undefined };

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

function isPorcupine(object: Fields | undefined): boolean {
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
    if (values === undefined || (end !== undefined && Object.values(values.output as Fields).includes(undefined))) {
      throw malformed(file, line, `expected the Output of a ${f}, got ${excerptOf(output)}`);
    }
    return values;
  });
  return importHistory(events, file, [jsonDialect(events)]);
}

function functionOf({ op, key }: Fields): string | undefined {
  if (typeof op === 'number') return key === undefined ? undefined : FUNCTION_NUMBERS[op];
  return typeof op === 'string' ? FUNCTIONS.get(op.toLowerCase().replaceAll(/[^a-z]/g, '')) : undefined;
}

function valuesOf(f: string, request: Fields, output: Json, isMap: boolean): OperationValues | undefined {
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
function normalizeNames(value: Json): Fields {
  if (!isObject(value)) return {};
  return Object.fromEntries(Object.entries(value).map(([name, of]) => [name.toLowerCase().replaceAll('_', ''), of]));
}
