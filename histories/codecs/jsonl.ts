/**
 * The harness's own format, history.jsonl: one event per line, ordered by index. The file grows during a run, so a
 * killed run can leave an incomplete last line, which is ignored with a warning. Any other invalid line is an error,
 * because skipping it would change the recorded history.
 */
import { excerptOf } from '../../harness/core/errors.ts';
import { parseJson } from '../../harness/core/input.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Op, OpType, Vocabulary } from '../op.ts';
import { shapes, suggestModel } from '../shapes.ts';
import { type Decoded, HistoryReader, malformed } from './decoded.ts';

/** Encodes an event as one line, without the newline. */
export function encodeOp<V extends Vocabulary>(op: Op<V>): string {
  // List the fields explicitly, so that their order in the file is always the same.
  const { index, time, process, type, f, value } = op;
  const error = op.type === 'fail' || op.type === 'info' ? op.error : undefined;
  const node = op.type === 'ok' ? op.node : undefined;
  return stringifyJson({ index, time, process, type, f, value, error, node });
}

export function encodeJsonl<V extends Vocabulary>(history: readonly Op<V>[]): string {
  return history.map((op) => `${encodeOp(op)}\n`).join('');
}

export function decodeJsonl(text: string, file: string): Decoded {
  const lines = text.split('\n');
  // A complete file ends with a newline, so split returns an empty last line.
  const isTorn = lines.at(-1)?.trim() !== '';
  while (lines.length > 0 && lines.at(-1)?.trim() === '') lines.pop();
  const reader = new HistoryReader(file);
  const warnings: string[] = [];
  for (const [at, text] of lines.entries()) {
    const line = at + 1;
    let parsed: unknown;
    try {
      parsed = parseJson(text);
    } catch {
      if (!isTorn || line < lines.length) {
        throw malformed(file, line, `expected one event as a JSON object, got ${excerptOf(text)}`);
      }
      warnings.push(`${file}:${line}: ignored the incomplete last line (the run was interrupted while writing it)`);
      break;
    }
    reader.append(
      toOp(parsed, (what) => malformed(file, line, what)),
      line,
    );
  }
  return { history: reader.history, lineOf: reader.lineOf, warnings };
}

/** Decodes events that are already parsed, for example from a JSON array. */
export function decodeOps(
  forms: readonly { readonly line: number; readonly object: unknown }[],
  file: string,
): Decoded {
  const reader = new HistoryReader(file);
  for (const { line, object } of forms)
    reader.append(
      toOp(object, (what) => malformed(file, line, what)),
      line,
    );
  return { history: reader.history, lineOf: reader.lineOf, warnings: [] };
}

/**
 * Whether JSON events are in this format and not in Jepsen's, which has the same fields. A write of 3 has the value
 * `{"value": 3}` here and `3` in Jepsen's format. Events that start with the fields index, time and process are assumed
 * to be in this format unless a value is not an object.
 */
export function isOwnFormat(events: readonly unknown[]): boolean {
  const sample = events.filter(isObject).slice(0, SAMPLE_SIZE);
  const [first] = sample;
  if (first === undefined) return false;
  const ofClients = sample.filter(({ process }) => process !== 'nemesis');
  const isInOrder = Object.keys(first).slice(0, 3).join() === 'index,time,process';
  if (isInOrder)
    return !ofClients.some(({ f, value }) => value !== undefined && functionsWithObjects.has(f) && !isObject(value));
  const isWhole = sample.every((event) => [...fields].every((name) => optional.has(name) || name in event));
  return isWhole && !ofClients.some(({ f }) => f === 'txn') && suggestModel(sample as unknown as Op[]) !== undefined;
}

/** Number of events that are checked to detect the format. */
const SAMPLE_SIZE = 100;

/** All functions with objects as values. */
const functionsWithObjects: ReadonlySet<unknown> = new Set(
  Object.values(shapes).flatMap((vocabulary) => Object.keys(vocabulary).filter((f) => f !== 'txn')),
);

const types: ReadonlySet<unknown> = new Set<OpType>(['invoke', 'ok', 'fail', 'info']);
const fields: ReadonlySet<string> = new Set(['index', 'time', 'process', 'type', 'f', 'value', 'error', 'node']);
const optional: ReadonlySet<string> = new Set(['error', 'node']);

function toOp(parsed: unknown, errorOf: (what: string) => Error): Op {
  if (!isObject(parsed)) throw errorOf(`expected an event as a JSON object, got ${excerptOf(parsed)}`);
  const expect = (holds: boolean, field: string, expected: string): void => {
    if (!holds) throw errorOf(`expected ${field} to be ${expected}, got ${excerptOf(parsed[field])}`);
  };
  const { index, time, process, type, f, value, error, node } = parsed;
  expect(isNatural(index), 'index', 'a whole number from 0');
  expect(isNatural(time), 'time', 'a whole number of nanoseconds from 0');
  expect(isNatural(process) || process === 'nemesis', 'process', 'a whole number from 0, or "nemesis"');
  expect(types.has(type), 'type', 'one of "invoke", "ok", "fail", "info"');
  expect(typeof f === 'string' && f !== '', 'f', 'the name of a function');
  expect(value !== undefined, 'value', 'a JSON value');
  const canHaveError = type === 'fail' || type === 'info';
  expect(
    error === undefined || (canHaveError && typeof error === 'string'),
    'error',
    'a string, and only in fail and info events',
  );
  expect(
    node === undefined || (type === 'ok' && typeof node === 'string'),
    'node',
    'the name of a node, and only in ok events',
  );
  for (const field of Object.keys(parsed)) {
    if (!fields.has(field)) throw errorOf(`unknown field ${excerptOf(field)}; expected only ${[...fields].join(', ')}`);
  }
  return parsed as unknown as Op;
}

function isObject(value: unknown): value is { readonly [field: string]: Json | undefined } {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isNatural(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
