/**
 * Reads a table from objects: flat rows or events, those of Porcupine, and spans of OpenTelemetry. The fields inside a
 * request or an answer become the columns `input.key`, `output.err` and so on.
 */
import { isObject, type Json, type JsonObject, objectOf } from '../../../harness/core/json.ts';
import { type Decoded, malformed } from '../decoded.ts';
import { wordsOf } from '../doubts.ts';
import { withoutColon } from '../edn.ts';
import { parseTime } from '../times.ts';
import { type Columns, hasTimes, isHeader, isNameOf, positionsOf, type Role } from './columns.ts';
import { eventColumn } from './events.ts';
import { historyOf } from './history.ts';
import { type Cell, cellOf, Table } from './table.ts';
import { isObservation, JEPSEN_WORDS, outcomeNamed, sideNamed, verbOf } from './words.ts';

type OnCell = (name: string, cell: Cell) => void;
type EachCell = (object: JsonObject, onCell: OnCell) => void;

const hasRole = (name: string, ...roles: Role[]): boolean => roles.some((role) => isNameOf(role, name));

/** The sample shows which objects and lists are values, and which have the fields of a request or an answer. */
function cellFinder(sample: readonly JsonObject[], event?: string): EachCell {
  const names = [...new Set(sample.flatMap(Object.keys))];
  const has = (name: string, test: (inner: string) => boolean): boolean =>
    sample.some((one) => Object.keys(objectOf(one[name])).some(test));
  const lacks = (role: Role): boolean => !names.some((name) => name !== event && hasRole(name, role));
  const isRequest = (name: string): boolean =>
    (hasRole(name, 'op') && has(name, () => true)) ||
    has(
      name,
      (inner) =>
        (hasRole(inner, 'op') && lacks('op')) ||
        (/^(?:args|arguments|params|request)$/i.test(name) && hasRole(inner, 'key', 'value')),
    );
  const hasDocuments = names.some(
    (name) => hasRole(name, 'value') && !/^input$/i.test(name) && !isRequest(name) && has(name, () => true),
  );
  const isAnswer = (name: string): boolean =>
    hasRole(name, 'result') && !hasDocuments && has(name, (inner) => hasRole(inner, 'value', 'found', 'status'));
  const sideOf = (name: string) =>
    /^(?:in|out)put$/i.test(name) ? name : isAnswer(name) ? 'output' : isRequest(name) && 'input';
  const sides = new Map(names.map((name) => [name, sideOf(name)]));
  // Porcupine's events have the request and the answer in one field.
  const shared = names.find((name) => event && /^(?:value|data|payload)$/i.test(name) && sides.get(name));
  // In `args: ["x", 1]`, the first one is the key if reads have it, too.
  const reads = sample.filter(
    (one) => Array.isArray(one.args) && names.some((name) => hasRole(name, 'op') && isObservation(one[name])),
  );
  const hasLists =
    reads.length > 0 && !sample.some((one) => names.some((name) => name !== 'args' && Array.isArray(one[name])));
  const hasKeys = reads.some(({ args }) => String(args) !== '');
  const start = names[positionsOf(names).start ?? -1] ?? '';
  const hasStart = event !== undefined || sample.some((one) => parseTime(one[start]) !== undefined);
  // A list under a plain `time` may be seconds and nanoseconds.
  const isInterval = (name: string): boolean =>
    (/interval|span|times$|real.?time/i.test(name) || (/^tim/i.test(name) && has(name, () => true))) &&
    sample.every((one) => timesIn(one[name]));
  const interval = hasStart ? undefined : names.find(isInterval);
  // Beside it, `invocation` and `response` name the two events, and are no result.
  const labels = interval && !lacks('start') ? names.filter((name) => hasRole(name, 'start', 'end')) : [];
  const status = labels.find((name) => lacks('status') && sample.some((one) => outcomeNamed(one[name])));
  return (object, onCell) => {
    for (const name in object) {
      const cell = object[name];
      const isReturned = name === shared && object[event ?? ''] && sideNamed(object[event ?? '']) !== 'call';
      const side = isReturned ? 'output' : (sides.get(name) ?? (/^(?:in|out)put$/i.test(name) && name));
      if (name === interval)
        for (const [at, time] of (timesIn(cell) ?? [cell]).entries()) onCell(at ? 'end' : 'start', time);
      else if (labels.includes(name)) onCell(name === status ? 'status' : `${name}.name`, cell);
      else if (hasLists && name === 'args' && Array.isArray(cell)) {
        const values = cell.slice(Number(hasKeys));
        if (hasKeys) onCell('input.key', cell[0]);
        onCell(name, values.length > 1 ? values : values[0]);
      } else if (side && isObject(cell)) eachInner(cell, side, onCell);
      else onCell(side === 'input' && hasRole(name, 'op') ? 'input.op' : side || name, cell);
    }
  };
}

/** The two times of `[1, 2]` or `{"start": 1, "end": 2}`. */
function timesIn(cell: Cell): readonly Cell[] | undefined {
  if (!isObject(cell)) return Array.isArray(cell) && cell.length === 2 ? cell : undefined;
  const { start, end } = positionsOf(Object.keys(cell));
  return start === undefined || end === undefined ? undefined : [start, end].map((at) => Object.values(cell)[at]);
}

function eachInner(fields: JsonObject, side: string, onCell: OnCell): void {
  for (const name in fields) {
    const cell = fields[name];
    // Rust writes {"Put": {"key": "x"}}. An output is a value, or has one.
    if (isObject(cell) && side === 'input' && verbOf(name) !== undefined)
      eachInner({ op: name, ...cell }, side, onCell);
    else onCell(/^output,value$/i.test(`${side},${name}`) ? side : `${side}.${name}`, cell);
  }
}

function namesOf(objects: readonly JsonObject[], eachCell = cellFinder(objects)): readonly string[] {
  const names = new Set<string>();
  for (const object of objects) eachCell(object, (name) => names.add(name));
  return [...names];
}

/** Whether events have the names and words of Jepsen, so that their values mean what they mean there. */
export function isJepsen(sample: readonly JsonObject[]): boolean {
  const events = sample.filter(({ process }) => !/nemesis/i.test(String(process)));
  const names = [...new Set(events.flatMap(Object.keys))];
  const others = names.filter((name) => !/^(?:process|type|f|key|value|time|index|error)$/.test(name));
  if (events.length === 0 || names.includes(':type')) return true;
  const [calls, answers] = [events.filter(isCall), events.filter((one) => !isCall(one))];
  const hasOtherWords = answers.some(({ type }) => sideNamed(type) === 'call' || (calls.length > 0 && sideNamed(type)));
  if (!names.includes('type') || hasOtherWords) return false;
  // Elle's transactions need no `f`.
  const isSteps = ({ value }: JsonObject): boolean => Array.isArray(value) && Array.isArray(value[0]);
  if (!names.includes('f')) return others.length === 0 || events.some(isSteps);
  if (answers.length > 0 && answers.every(({ f }) => f === undefined)) return false;
  if (calls.some(({ f, value }) => typeof value === 'object' && value !== null && f !== 'cas')) return true;
  if (others.length > 0 && !names.includes('process') && !names.includes('client')) return false;
  if (calls.some(({ value }) => isObject(value)) && calls.some(({ f }) => f !== 'cas')) return false;
  const sent = new Map<unknown, unknown>();
  return events.every((one) => {
    const { process, f, value } = one;
    const cellOf = (role: Role) => one[others.find((name) => isNameOf(role, name)) ?? ''] ?? undefined;
    if (verbOf(f) && !JEPSEN_WORDS.includes(withoutColon(String(f)))) return false;
    if (isCall(one)) sent.set(process, value);
    const isPrevious =
      verbOf(f) === 'write' &&
      value &&
      value !== (sent.get(process) ?? value) &&
      calls.some((call) => call.value === value);
    const result = /string|number/.test(typeof cellOf('result')) && !outcomeNamed(cellOf('result')) && verbOf(f);
    const argument =
      f === 'cas' && !Array.isArray(value) ? cellOf('from') : names.includes('value') ? undefined : cellOf('value');
    return !isPrevious && !result && (argument ?? cellOf('found')) === undefined;
  });
}

const isCall = ({ type }: JsonObject): boolean => typeof type === 'string' && /^:?invoke$/i.test(type);
const isSpans = (object: JsonObject): boolean =>
  ['resourceSpans', 'scopeSpans', 'startTimeUnixNano'].some((name) => name in object) ||
  (isObject(object.context) && 'span_id' in object.context);

/** Whether the first objects of a file are whole operations, and no events. */
export function areRows(sample: readonly JsonObject[]): boolean {
  if (sample.some(isCall)) return false;
  const names = namesOf(sample);
  const positions = positionsOf(names);
  const isPorcupine = positions.start !== undefined && names.some((name) => /^input\b/i.test(name));
  return hasTimes(positions) || isPorcupine || sample.some(isSpans);
}

export interface Source {
  readonly file: string;
  readonly model: string | undefined;
  readonly columns: Columns | undefined;
}

export class ObjectRows {
  readonly #table: Table;
  readonly #positions: Map<string, number>;
  /** For spans: the names of the attributes to read. */
  readonly #ofSpans: { readonly op: string; readonly all: readonly string[] } | undefined;
  readonly #eachCell: EachCell;
  #otherSpans = 0;

  constructor(sample: readonly JsonObject[], line: number, { file, model, columns = {} }: Source) {
    if (isHeader(columns))
      throw malformed(file, line, 'the fields of this file have names: write --columns as in op=NAME,start=NAME');
    if (sample.some(isSpans)) {
      const { op, value } = columns;
      if (op === undefined || value === undefined) throw malformed(file, line, SPANS_ADVICE);
      // A key that the user did not name becomes a column that is not understood.
      const attributes = columns.key === undefined ? namesOf(sample.flatMap(spansIn).map(flatSpan)) : [];
      const keys = attributes.filter((name) => wordsOf(name).at(-1) === 'key');
      this.#ofSpans = { op, all: [...new Set(['start', 'end', 'error', ...Object.values(columns), ...keys])] };
    }
    const plain = this.#ofSpans ? [] : sample;
    const outer = [...new Set(plain.flatMap(Object.keys))];
    const event = eventColumn(
      outer,
      plain.map((one) => outer.map((name) => one[name])),
      columns,
    );
    this.#eachCell = cellFinder(plain, event);
    const names = [...(this.#ofSpans?.all ?? namesOf(sample, this.#eachCell))];
    // Go leaves out the end of an operation that did not return.
    const positions = positionsOf(names, columns);
    if (
      event === undefined &&
      positions.start !== undefined &&
      !hasTimes(positions) &&
      names.some((name) => /^input\b/i.test(name))
    )
      names.push(columns.end ?? 'Return');
    this.#table = new Table({ file, line, names, columns, event, model, isText: this.#ofSpans !== undefined });
    this.#positions = new Map(names.map((name, at) => [name, at]));
  }

  add({ object, line }: { readonly object: JsonObject; readonly line: number }): void {
    if (this.#ofSpans === undefined) {
      this.#addRow(object, line);
      return;
    }
    const { op, all } = this.#ofSpans;
    for (const span of spansIn(object).map(flatSpan)) {
      if (span[op] === undefined) this.#otherSpans++;
      else this.#addRow(Object.fromEntries(all.map((name) => [name, span[name]])), line);
    }
  }

  #addRow(object: JsonObject, line: number): void {
    const table = this.#table;
    table.addRow(line);
    this.#eachCell(object, (name, cell) => {
      let at = this.#positions.get(name);
      if (at === undefined) {
        at = table.addColumn(name, line);
        this.#positions.set(name, at);
      }
      if (table.isTime(at)) table.setTime(at, cell);
      else table.set(at, cell);
    });
  }

  end(): Decoded {
    const { file, length } = this.#table;
    const op = this.#ofSpans?.op;
    if (length === 0) throw malformed(file, 1, `expected spans with the attribute ${op} of --columns, got none`);
    const decoded = historyOf(this.#table);
    if (this.#otherSpans === 0) return decoded;
    return {
      ...decoded,
      warnings: [`${file}: ignored the spans without ${op} (${this.#otherSpans})`, ...decoded.warnings],
    };
  }
}

const SPANS_ADVICE =
  'these are OpenTelemetry spans: name the attributes that have the operation, its key and the value that was written or read, as in --columns op=db.operation.name,key=app.key,value=app.value';

const objectsIn = (list: Json | undefined): readonly JsonObject[] => (Array.isArray(list) ? list.filter(isObject) : []);

function spansIn(object: JsonObject): readonly JsonObject[] {
  const inner = object.resourceSpans ?? object.scopeSpans ?? object.spans;
  return inner === undefined ? [object] : objectsIn(inner).flatMap(spansIn);
}

/** Reads the JSON of OTLP, and that of the console exporter of Python. */
function flatSpan(span: JsonObject): JsonObject {
  const { attributes, status } = span;
  const entries = isObject(attributes)
    ? Object.entries(attributes)
    : objectsIn(attributes).map(
        ({ key, value }) => [String(key), isObject(value) ? Object.values(value)[0] : value] as const,
      );
  const { code, status_code: word, message, description } = isObject(status) ? status : ({} as JsonObject);
  return {
    name: span.name,
    start: span.startTimeUnixNano ?? span.start_time,
    end: span.endTimeUnixNano ?? span.end_time,
    error: /^2$|ERROR$/.test(String(code ?? word)) ? message || description || 'error' : undefined,
    // OTLP writes whole numbers as text.
    ...Object.fromEntries(entries.map(([name, value]) => [name, typeof value === 'string' ? cellOf(value) : value])),
  };
}
