/**
 * The harness's own format, history.jsonl: one event per line, ordered by index. The file grows during a run, so a
 * killed run can leave an incomplete last line, which is ignored with a warning. Blank lines are skipped. Any other invalid
 * line is an error, because skipping it would change the recorded history.
 */
import { excerptOf, UserError } from '../../harness/core/errors.ts';
import { parseJson } from '../../harness/core/input.ts';
import { isObject, type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Op, Process, Vocabulary } from '../op.ts';
import { shapes, suggestModel } from '../shapes.ts';
import { type Decoded, HistoryReader, malformed } from './decoded.ts';
import { UsualLines } from './jsonl-line.ts';
import { decodeText, incompleteLine, isTooDeep, Lines, MAX_DEPTH, type PieceDecoder, tooDeep } from './pieces.ts';
import { RepeatedValues } from './repeated-values.ts';

/** Encodes an event as one line, without the newline. */
export function encodeOp<V extends Vocabulary>(op: Op<V>): string {
  // List the fields explicitly, so that their order in the file is always the same.
  const { index, time, process, type, f, value } = op;
  const error = op.type === 'fail' || op.type === 'info' ? op.error : undefined;
  const node = op.type === 'ok' ? op.node : undefined;
  return stringifyJson({ index, time, process, type, f, value, error, node, closes: op.closes });
}

/** Writes a history in the format of `history.jsonl`. */
export function encodeJsonl<V extends Vocabulary>(history: readonly Op<V>[]): string {
  return history.map((op) => `${encodeOp(op)}\n`).join('');
}

/** Reads a history in the format of `history.jsonl`. `file` is its name in messages. */
export function decodeJsonl(text: string, file: string): Decoded {
  return decodeText(jsonlDecoder(file), text);
}

export function jsonlDecoder(file: string): PieceDecoder {
  const ops = new OpReader(file);
  /** Returns false if the line is neither JSON nor blank. */
  const read = (text: string, line: number): boolean => {
    let parsed: unknown;
    try {
      parsed = text === '' ? undefined : parseEvent(text, file, line);
    } catch (error) {
      if (error instanceof UserError) throw error;
      return text.trim() === '';
    }
    if (parsed !== undefined) ops.add(parsed, line);
    return true;
  };
  const usual = new UsualLines(ops.values);
  const lines = new Lines(file, (text, from, to, line) => {
    const op = usual.read(text, from, to);
    if (op !== undefined) ops.append(op, line);
    else if (!read(text.slice(from, to), line))
      throw malformed(file, line, `expected one event as a JSON object, got ${excerptOf(text.slice(from, to))}`);
  });
  return {
    push: (piece) => lines.push(piece),
    end() {
      const { text, line } = lines.end();
      return ops.end(read(text, line) ? [] : [incompleteLine(file, line)]);
    },
  };
}

/** Like `parseJson`, and refuses deep nesting. Looking at the result is faster than searching the text for digits. */
export function parseEvent(text: string, file: string, line: number): Json {
  const parsed = JSON.parse(text) as Json;
  if (isExactAndFlat(parsed, MAX_DEPTH)) return parsed;
  if (isTooDeep(parsed)) throw tooDeep(file, line);
  return parseJson(text);
}

function isExactAndFlat(value: Json | undefined, levels: number): boolean {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value !== 'object' || value === null) return true;
  if (levels === 0) return false;
  if (!isObject(value)) return value.every((element) => isExactAndFlat(element, levels - 1));
  for (const name in value) if (!isExactAndFlat(value[name], levels - 1)) return false;
  return true;
}

/** Builds a history from events that are already parsed. */
export class OpReader {
  readonly #file: string;
  readonly #reader: HistoryReader;
  readonly values = new RepeatedValues();
  readonly #inputs = new Map<Process, Json>();

  constructor(file: string) {
    this.#file = file;
    this.#reader = new HistoryReader(file);
  }

  add(parsed: unknown, line: number): void {
    const problem = problemOf(parsed);
    if (problem !== undefined) throw malformed(this.#file, line, problem);
    const op = parsed as Op & { value: Json };
    op.value = this.values.share(op.value, op.type === 'invoke' ? undefined : this.#inputs.get(op.process));
    if (op.type === 'invoke') this.#inputs.set(op.process, op.value);
    this.append(op, line);
  }

  append(op: Op, line: number): void {
    this.#reader.append(op, line);
  }

  end(warnings: readonly string[] = []): Decoded {
    return { history: this.#reader.end(), lineOf: this.#reader.lineOf, warnings };
  }
}

/**
 * Whether JSON events are in this format and not in Jepsen's, which has the same fields. A write of 3 has the value
 * `{"value": 3}` here and `3` in Jepsen's format. Events that start with the fields index, time and process are assumed
 * to be in this format unless a value is not an object.
 */
export function isOwnFormat(events: readonly unknown[]): boolean {
  const sample = events.filter(isObject).slice(0, SAMPLE_SIZE);
  const [first] = sample;
  if (first === undefined || sample.every((event) => 'op' in event)) return false;
  // The reader of Jepsen's events numbers them, and converts their times.
  const isConverted = (time: Json | undefined): boolean => !Number.isSafeInteger(time) && time !== null;
  if (sample.every((event) => !('index' in event) || isConverted(event.time))) return false;
  const ofClients = sample.filter(({ process }) => process !== 'nemesis');
  if (
    ofClients.length > 0 &&
    ofClients.every(({ process, value }) => typeof process === 'string' && Array.isArray(value))
  )
    return false;
  const fits = (some: readonly unknown[]): boolean =>
    !ofClients.some(({ f }) => f === 'txn') && suggestModel(some as Op[]) !== undefined;
  // Jepsen calls these with nil or a pair. So the file is ours, and its decoder names the field that is missing or wrong.
  const calls = ofClients.filter(({ type }) => type === 'invoke');
  const hasOwnCall = calls.some(({ f, value }) => (f === 'read' || f === 'cas' || f === 'dequeue') && isObject(value));
  if (hasOwnCall && fits(calls)) return true;
  const isInOrder = Object.keys(first).slice(0, 3).join() === 'index,time,process';
  if (isInOrder)
    return !ofClients.some(({ f, value }) => value !== undefined && functionsWithObjects.has(f) && !isObject(value));
  const isWhole = sample.every((event) => [...fields].every((name) => optional.has(name) || name in event));
  return isWhole && fits(sample);
}

/** Number of events that are checked to detect the format. */
export const SAMPLE_SIZE = 100;

/** All functions with objects as values. */
const functionsWithObjects: ReadonlySet<unknown> = new Set(
  Object.values(shapes).flatMap((vocabulary) => Object.keys(vocabulary).filter((f) => f !== 'txn')),
);

const fields: ReadonlySet<string> = new Set([
  'index',
  'time',
  'process',
  'type',
  'f',
  'value',
  'error',
  'node',
  'closes',
]);
const optional: ReadonlySet<string> = new Set(['error', 'node', 'closes']);

function problemOf(parsed: unknown): string | undefined {
  if (!isObject(parsed)) return `expected an event as a JSON object, got ${excerptOf(parsed)}`;
  const { index, time, process, type, f, value, error, node, closes } = parsed;
  if (!isNatural(index)) return expected('index', 'a whole number from 0', index);
  if (typeof time === 'bigint') return `time ${time} is too large; subtract the time at which the test began`;
  if (!isNatural(time)) return expected('time', 'a whole number of nanoseconds from 0', time);
  if (!isNatural(process) && process !== 'nemesis')
    return expected('process', 'a whole number from 0, or "nemesis"', process);
  const canHaveError = type === 'fail' || type === 'info';
  if (type !== 'invoke' && type !== 'ok' && !canHaveError)
    return expected('type', 'one of "invoke", "ok", "fail", "info"', type);
  if (typeof f !== 'string' || f === '') return expected('f', 'the name of a function', f);
  if (value === undefined) return expected('value', 'a JSON value', value);
  if (error !== undefined && !(canHaveError && typeof error === 'string'))
    return expected('error', 'a string, and only in fail and info events', error);
  if (node !== undefined && !(type === 'ok' && typeof node === 'string'))
    return expected('node', 'the name of a node, and only in ok events', node);
  if (closes !== undefined && !isNatural(closes)) return expected('closes', 'the number of a process', closes);
  let unknown =
    optional.size - fields.size - Number(error !== undefined || node !== undefined) - Number(closes !== undefined);
  for (const _ in parsed) unknown++;
  if (unknown === 0) return undefined;
  const field = Object.keys(parsed).find((name) => !fields.has(name));
  return `unknown field ${excerptOf(field)}; expected only ${[...fields].join(', ')}`;
}

const expected = (field: string, what: string, got: unknown): string =>
  `expected ${field} to be ${what}, got ${excerptOf(got)}`;

export function isNatural(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
