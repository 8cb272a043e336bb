/**
 * Reads a history in any supported format. Detects the format from the content, because file names are not reliable. To
 * add a format, write a decoder in this folder, and add it to `decoders` and to `detectFormat`.
 */
import { excerptOf, UserError } from '../../harness/core/errors.ts';
import type { Op } from '../op.ts';
import { suggestModel } from '../shapes.ts';
import { type Decoded, malformed } from './decoded.ts';
import { endOfValue, parseEdn } from './edn.ts';
import { decodeEdn, decodePorcupineKv } from './importer.ts';
import { decodeIntervals, looksLikeIntervals } from './intervals.ts';
import { decodeJepsenLog, looksLikeJepsenLog } from './jepsen-log.ts';
import { decodeJsonEvents } from './json-events.ts';
import { decodeJsonl, isOwnFormat } from './jsonl.ts';
import { decodePolySi, looksLikePolySi } from './polysi.ts';

const decoders = {
  jsonl: decodeJsonl,
  edn: decodeEdn,
  'jepsen-log': decodeJepsenLog,
  'jepsen-json': decodeJsonEvents,
  intervals: decodeIntervals,
  'porcupine-kv': decodePorcupineKv,
  polysi: decodePolySi,
} satisfies Record<string, (text: string, file: string, model?: string) => Decoded>;

export type HistoryFormat = keyof typeof decoders;
export const historyFormats = Object.keys(decoders) as readonly HistoryFormat[];

export interface DecodedHistory extends Pick<Decoded, 'lineOf' | 'facts'> {
  readonly format: HistoryFormat;
  readonly history: readonly Op[];
  readonly warnings: readonly string[];
  /** The most likely model for the history, or undefined if no known vocabulary fits. */
  readonly model: string | undefined;
  /** Whether a read of nil certainly found an unset register. True for histories that this harness wrote. */
  readonly isNilSeen: boolean;
}

export interface DecodeOptions {
  /** Default: detected from the content. */
  readonly format?: HistoryFormat;
  /** The name of the model or checker that will judge the history. It decides where the events allow two readings. */
  readonly model?: string;
}

/** Decodes a history. `file` is only used in messages. Throws a UserError with file and line for invalid input. */
export function decodeHistory(text: string, file: string, { format, model }: DecodeOptions = {}): DecodedHistory {
  const withoutBom = text.startsWith('\uFEFF') ? text.slice(1) : text;
  if (withoutBom.trim() === '') throw new UserError(`${file}: expected a history, got an empty file`);
  const chosen = format ?? detectFormat(withoutBom, file);
  const decoded = decoders[chosen](withoutBom, file, model);
  const { history, warnings, facts } = decoded;
  if (history.length === 0) {
    throw new UserError([`${file}: expected at least one event in format ${chosen}, got none`, ...warnings].join('; '));
  }
  const isNilSeen = chosen === 'jsonl' || facts?.isNilSeen === true || /:observed true\b/.test(withoutBom);
  return { ...decoded, format: chosen, model: suggestModel(history), isNilSeen };
}

/** Throws a helpful error for other files of a run that users confuse with the history. */
function refuseOtherFiles(text: string, file: string): void {
  const start = text.slice(0, 10_000);
  if (isResult(text)) {
    throw new UserError(
      `${file}: this file has results, not a history; use history.edn or history.jsonl in the same folder`,
    );
  }
  if (/^\s*\{\s*"version"\s*:/.test(start)) {
    throw /"reproduction"\s*:/.test(text)
      ? new UserError(`${file}: this is a reproduction, not a history; run it with: harness replay ${file}`)
      : new UserError(
          `${file}: this is the plan or the result of a run, not a history; use history.jsonl in the same folder`,
        );
  }
}

/** Whether the first map has a field `valid?` or `valid`, as in the results of Jepsen's checkers. */
function isResult(text: string): boolean {
  if (!/^\s*\{/.test(text) || !/:valid\?|"valid\??"\s*:/.test(text)) return false;
  const first = text.slice(0, endOfValue(text));
  try {
    const fields = /^\s*\{\s*"/.test(text) ? new Map(Object.entries(JSON.parse(first))) : parseEdn(first);
    return fields instanceof Map && (fields.has('valid?') || fields.has('valid'));
  } catch {
    // The text is damaged or incomplete. The decoder reports the line.
    return /^\s*\{[^[\]{}]*(?::valid\?|"valid\??"\s*:)/.test(first);
  }
}

function detectFormat(text: string, file: string): HistoryFormat {
  refuseOtherFiles(text, file);
  if (/^\s*\{\s*"/.test(text)) return hasOwnLines(text) ? 'jsonl' : 'jepsen-json';
  if (/^\s*\[\s*\{\s*"/.test(text)) return 'jepsen-json';
  if (/^\s*\{[^{}]*:key\b/.test(text)) return 'porcupine-kv';
  if (looksLikePolySi(text)) return 'polysi';
  if (looksLikeJepsenLog(text)) return 'jepsen-log';
  if (/^(?:[\s,]|;[^\n]*(?:\n|$))*(?:#[\w.]+\s*)?(?:[[(]\s*(?:[{#:\])]|;|$)|\{)/.test(text)) return 'edn';
  if (looksLikeIntervals(text)) return 'intervals';
  const line = text.slice(0, text.search(/\S/)).split('\n').length;
  const got = excerptOf(text.trim().split('\n')[0]);
  throw malformed(file, line, `expected a history in one of the formats ${historyFormats.join(', ')}, got ${got}`);
}

function hasOwnLines(text: string): boolean {
  const events: unknown[] = [];
  for (const line of text.slice(0, 100_000).split('\n')) {
    try {
      events.push(JSON.parse(line));
    } catch {
      // The line is damaged or incomplete. The other lines are enough to detect the format; the decoder reports the
      // error.
    }
  }
  return events.length > 0 ? isOwnFormat(events) : /^\s*\{\s*"index"/.test(text);
}
