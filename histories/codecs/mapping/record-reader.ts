/**
 * Splits a file into records: the objects of JSON, the maps of EDN, or the rows of a table. It looks only at the syntax,
 * and knows no name of a field.
 */
import { excerptOf, UserError } from '../../../harness/core/errors.ts';
import { isObject, type Json, type JsonObject } from '../../../harness/core/json.ts';
import { malformed } from '../decoded.ts';
import { endOfValue, type Form, parseMap, toJson } from '../edn.ts';
import { MapFinder } from '../edn-maps.ts';
import { parseEvent } from '../jsonl.ts';
import { LineEnds, Lines, type TextSink } from '../pieces.ts';
import { type RecordOptions, tableRecords } from './table-records.ts';

/** The syntax is chosen by this many characters. */
const START_LENGTH = 2 ** 17;

export class RecordReader implements TextSink {
  /** Whether all cells are texts. */
  isTable = false;
  readonly #options: RecordOptions;
  readonly #lineEnds = new LineEnds();
  #start = '';
  #chosen: TextSink | undefined;

  constructor(options: RecordOptions) {
    this.#options = options;
  }

  push(given: string, isLast = false): void {
    const piece = this.#lineEnds.convert(given, isLast);
    if (this.#chosen !== undefined) {
      this.#chosen.push(piece);
      return;
    }
    this.#start += piece;
    if (this.#start.length < START_LENGTH && !isLast) return;
    this.#chosen = this.#choose(this.#start.slice(0, START_LENGTH));
    this.#chosen.push(this.#start);
  }

  end(): void {
    this.push('', true);
    this.#chosen?.end();
  }

  #choose(start: string): TextSink {
    const options = this.#options;
    const { file, header, onRecord } = options;
    const [only] = header?.length === 1 ? header : [];
    if (only !== undefined) return eachLine(file, ({ text, line }) => onRecord({ [only]: text }, line));
    if (header === undefined) {
      if (
        /^\s*\{[ \t]*".*\}[ \t]*\n\s*\{.*\}[ \t]*(?:\n|$)/.test(start) &&
        endOfValue(start.trimStart().split('\n', 1).join())
      )
        return eachLine(file, (form) => onRecord(objectIn(form, file), form.line));
      if (/^\s*\{\s*"/.test(start)) return objectsOrWrapper(options);
      if (/^\s*\[\s*(?:\{\s*"|\])/.test(start)) return objects(options, 1);
      if (/^(?:[\s[(]|;.*\n)*(?:#[\w.]+\s*)?\{/.test(start))
        return new MapFinder({
          file,
          onMap: (form) => onRecord(toJson(parseMap(form, file)) as JsonObject, form.line),
        });
      // JSON below another line is no table, and the refusal names that line.
      if (/^\{".*\}$/m.test(start.split('\n', 3).join('\n')))
        return eachLine(file, (form) => onRecord(objectIn(form, file), form.line));
    }
    this.isTable = true;
    return tableRecords(start, options);
  }
}

function eachLine(file: string, onLine: (form: Form) => void): TextSink {
  const lines = new Lines(file, (piece, from, to, line) => {
    const text = piece.slice(from, to);
    if (text.trim() !== '') onLine({ text, line });
  });
  return { push: (piece) => lines.push(piece), end: () => lines.push('\n') };
}

const RECORD = 'a record as a JSON object';

function objectIn({ text, line }: Form, file: string): JsonObject {
  let parsed: Json = null;
  try {
    parsed = parseEvent(text, file, line);
  } catch (error) {
    if (error instanceof UserError) throw error;
  }
  if (isObject(parsed)) return parsed;
  throw malformed(file, line, `expected ${RECORD}, got ${excerptOf(text)}`);
}

const objects = ({ file, onRecord }: RecordOptions, line: number): TextSink =>
  new MapFinder({ file, line, example: RECORD, onMap: (form) => onRecord(objectIn(form, file), form.line) });

/** The first object waits, because it may be the only one, and have the records in its lists. */
function objectsOrWrapper(options: RecordOptions): TextSink {
  const { file, onRecord } = options;
  const held: Form[] = [];
  let count = 0;
  const onMap = (form: Form): void => {
    held.push(form);
    if (++count > 1) for (const one of held.splice(0)) onRecord(objectIn(one, file), one.line);
  };
  const maps = new MapFinder({ file, example: RECORD, onMap });
  return {
    push: (piece) => maps.push(piece),
    end() {
      maps.end();
      if (held[0] !== undefined) unwrap(held[0], options);
    },
  };
}

function unwrap(form: Form, options: RecordOptions): void {
  const { file, onRecord, warn, lists = new Set() } = options;
  const wrapper = objectIn(form, file);
  const fields = Object.entries(wrapper);
  for (const [name, list] of fields) if (Array.isArray(list) && isObject(list[0])) lists.add(name);
  // The file of an idle client has an empty list, which Go writes as null.
  const hasRecords = (list: Json | undefined) =>
    list === null || (Array.isArray(list) && (list.length === 0 || isObject(list[0])));
  const others = fields.filter(([name, list]) => !lists.has(name) || !hasRecords(list));
  if (others.length === fields.length) {
    onRecord(wrapper, form.line);
    return;
  }
  if (others.length > 0)
    warn(`${file}:${form.line}: ignored the fields beside the records: ${others.map(([name]) => name).join(', ')}`);
  // Names and values take turns. They are found in the text, so that each record keeps its line.
  let [rest, line] = [form.text.slice(1, -1).trimEnd(), form.line];
  while (rest !== '') {
    const part = /^[\s:,]+/.exec(rest)?.[0] ?? rest.slice(0, endOfValue(rest));
    if (/^\[\s*\{/.test(part)) {
      const list = objects(options, line);
      list.push(part);
      list.end();
    }
    line += part.split('\n').length - 1;
    rest = rest.slice(part.length);
  }
}
