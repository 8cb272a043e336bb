/**
 * Reads a history in any supported format. Detects the format from the content, because file names are not reliable. To
 * add a format, write a decoder in this folder, and add it to `decoders` and to `detectFormat`.
 */
import { excerptOf, UserError } from '../../harness/core/errors.ts';
import { shellWord } from '../../harness/core/wording.ts';
import type { Op } from '../op.ts';
import { suggestModel } from '../shapes.ts';
import { type Decoded, malformed } from './decoded.ts';
import { MAPPING_ADVICE } from './doubts.ts';
import { endOfValue, parseEdn } from './edn.ts';
import { jepsenLogDecoder, looksLikeJepsenLog } from './jepsen-log.ts';
import { isOwnFormat, jsonlDecoder } from './jsonl.ts';
import { HeldText, LineEnds, type PieceDecoder } from './pieces.ts';
import { decodePolySi, looksLikePolySi } from './polysi.ts';
import { ednDecoder, jsonEventsDecoder, porcupineKvDecoder } from './records.ts';
import type { Columns } from './tables/columns.ts';
import { CsvDecoder, looksLikeTable } from './tables/csv.ts';
import { decodeIntervals, looksLikeIntervals } from './tables/intervals.ts';

/** `start` is the beginning of the text. */
type DecoderOf = (file: string, model: string | undefined, start: string, columns?: Columns) => PieceDecoder;

const decoders = {
  jsonl: jsonlDecoder,
  edn: ednDecoder,
  'jepsen-log': jepsenLogDecoder,
  'jepsen-json': jsonEventsDecoder,
  intervals: asWhole(decodeIntervals),
  'porcupine-kv': porcupineKvDecoder,
  polysi: asWhole(decodePolySi),
  csv: (file, model, start, columns): PieceDecoder => new CsvDecoder(file, model, start, columns),
} satisfies Record<string, DecoderOf>;

/** For a format whose decoder needs all of the text. */
function asWhole(decode: (text: string, file: string) => Decoded): DecoderOf {
  return (file) => {
    const held = heldFile(file);
    return { push: (piece) => held.add(piece), end: () => decode(held.take(), file) };
  };
}

function heldFile(file: string): HeldText {
  const advice = 'split the history, or write it as JSON Lines or EDN';
  return new HeldText((limit) => new UserError(`${file}: too large: the limit for this format is ${limit}; ${advice}`));
}

/** The name of a file format of histories. */
export type HistoryFormat = keyof typeof decoders;
/** The names of the file formats that `decodeHistory` reads. */
export const historyFormats = Object.keys(decoders) as readonly HistoryFormat[];

/** What `decodeHistory` returns: the events, and the format of the file. */
export interface DecodedHistory extends Pick<Decoded, 'lineOf' | 'facts' | 'doubts' | 'reread' | 'peeked'> {
  readonly format: HistoryFormat;
  readonly history: readonly Op[];
  readonly warnings: readonly string[];
  /** The most likely model for the history, or undefined if no known vocabulary fits. */
  readonly model: string | undefined;
  /** Whether a read of nil certainly found an unset register. True for histories that this harness wrote. */
  readonly isNilSeen: boolean;
}

/** The options of `decodeHistory`. */
export interface DecodeOptions {
  /** Default: detected from the content. */
  readonly format?: HistoryFormat;
  /** The name of the model or checker that will judge the history. It decides where the events allow two readings. */
  readonly model?: string;
  /** Reads the file as a table, or a log of events, with these columns: `{ start: 'sent' }`, or all their names if it has no header. */
  readonly columns?: Columns;
}

/** Decodes a history. `file` is only used in messages. Throws a UserError with file and line for invalid input. */
export function decodeHistory(text: string, file: string, options: DecodeOptions = {}): DecodedHistory {
  const decoder = new HistoryDecoder(file, options);
  decoder.push(text.startsWith('\uFEFF') ? text.slice(1) : text);
  const decoded = decoder.end();
  // Checkers get only the events, and would pass a stale read among operations that all overlap.
  if (decoded.facts?.lacksRealTime && !decoded.history.some(({ f }) => f === 'txn'))
    throw malformed(
      file,
      decoded.lineOf?.(0) ?? 1,
      'expected invocations, got only completions; record the invocations too, or judge the file with harness check',
    );
  return decoded;
}

/** The format is detected from this many characters, or from twice as many, and so on, if they do not show it. */
const START_LENGTH = 2 ** 17;
/** This harness writes it into EDN for a read of an unset register. */
const OBSERVED = ':observed true';

/** Decodes a history whose text arrives in pieces, without a byte order mark. The caller must respect `facts.lacksRealTime`. */
export class HistoryDecoder {
  readonly #file: string;
  readonly #options: DecodeOptions;
  readonly #lineEnds = new LineEnds();
  readonly #start: HeldText;
  #startLength = START_LENGTH;
  #chosen: { readonly format: HistoryFormat; readonly decoder: PieceDecoder } | undefined;
  #isObserved = false;
  #tail = '';

  constructor(file: string, options: DecodeOptions = {}) {
    this.#file = file;
    this.#options = options;
    this.#start = heldFile(file);
  }

  push(piece: string): void {
    this.#push(this.#lineEnds.convert(piece, false));
  }

  end(): DecodedHistory {
    const file = this.#file;
    this.#push(this.#lineEnds.convert('', true));
    const { format, decoder } = this.#chosen ?? this.#chooseByWhole(this.#start.pieces.join(''));
    const decoded = decoder.end();
    const { history, warnings, facts } = decoded;
    if (history.length === 0) {
      throw new UserError(
        [`${file}: expected at least one event in format ${format}, got none`, ...warnings].join('; '),
      );
    }
    const isNilSeen = format === 'jsonl' || facts?.isNilSeen === true || this.#isObserved;
    return { ...decoded, format, model: suggestModel(history), isNilSeen };
  }

  #push(piece: string): void {
    if (!this.#isObserved && this.#chosen?.format !== 'jsonl') {
      this.#isObserved = piece.includes(OBSERVED) || (this.#tail + piece.slice(0, OBSERVED.length)).includes(OBSERVED);
      this.#tail = (this.#tail + piece.slice(-OBSERVED.length)).slice(-OBSERVED.length);
    }
    if (this.#chosen === undefined) this.#start.add(piece);
    else this.#chosen.decoder.push(piece);
    for (; this.#start.length > this.#startLength; this.#startLength *= 2) {
      const start = this.#start.pieces.join('').slice(0, this.#startLength);
      const format = start.trim() === '' ? undefined : (this.#namedFormat(start) ?? formatOfStart(start, this.#file));
      if (format !== undefined) this.#choose(format, start);
    }
  }

  #namedFormat(start: string): HistoryFormat | undefined {
    const { format, columns } = this.#options;
    if (columns === undefined) return format;
    if (format === undefined)
      return /^\s*(?:\[\s*)?\{\s*"/.test(start) ? 'jepsen-json' : EDN.test(start) ? 'edn' : 'csv';
    if (format === 'csv' || format === 'edn' || format === 'jepsen-json') return format;
    throw new UserError(`${this.#file}: --columns applies to the formats csv, edn and jepsen-json, not to ${format}`);
  }

  #chooseByWhole(text: string) {
    if (text.trim() === '') throw new UserError(`${this.#file}: expected a history, got an empty file`);
    const format = this.#namedFormat(text) ?? detectFormat(text, this.#file);
    if (format !== undefined) return this.#choose(format, text);
    const first = text.search(/\S/);
    const got = excerptOf(
      text
        .slice(first, first + 100)
        .split('\n')[0]
        ?.trimEnd(),
    );
    const expected = `a history in one of the formats ${historyFormats.join(', ')}`;
    throw malformed(
      this.#file,
      text.slice(0, first).split('\n').length,
      `expected ${expected}, got ${got}; name its columns, as in --columns op=NAME,start=NAME,end=NAME, list them if it has no header, as in --columns op,key,value,start,end, or ${MAPPING_ADVICE}`,
    );
  }

  #choose(format: HistoryFormat, start: string) {
    const decoder = (decoders[format] as DecoderOf)(this.#file, this.#options.model, start, this.#options.columns);
    this.#chosen = { format, decoder };
    for (const piece of this.#start.takePieces()) decoder.push(piece);
    return this.#chosen;
  }
}

/** The format that the beginning of a longer text shows for certain. */
function formatOfStart(start: string, file: string): HistoryFormat | undefined {
  // What kind of file a map is, for example one with results, may show only at its end.
  if (/^\s*\{/.test(start) && endOfValue(start) === undefined && !/^\s*\{.*\n\{/.test(start)) return undefined;
  const format = detectFormat(start, file);
  // The lines before the first operation of a log may look like these formats.
  return format === 'intervals' || format === 'polysi' ? undefined : format;
}

/** The fields of a plan and of a stored explanation. A history may begin with a version, too. */
const OF_RUNS = [
  ['target', 'timeLimitSeconds'],
  ['checker', 'symptom'],
];

/** Throws a helpful error for other files of a run that users confuse with the history. */
function refuseOtherFiles(text: string, file: string): void {
  const start = text.slice(0, 10_000);
  if (isResult(text)) {
    throw new UserError(
      `${file}: this file has results, not a history; use history.edn or history.jsonl in the same folder`,
    );
  }
  if (
    /^\s*\{\s*"(?:version|accepted|finding)"\s*:/.test(start) &&
    OF_RUNS.some((names) => names.every((name) => start.includes(`"${name}":`)))
  ) {
    throw /"(?:reproduction|firstNight)"\s*:/.test(text)
      ? new UserError(`${file}: this is a reproduction, not a history; run it with: harness replay ${shellWord(file)}`)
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

const EDN = /^(?:[\s,]|;[^\n]*(?:\n|$))*(?:#[\w.]+\s*)?(?:[[(]\s*(?:[{#:\])]|;|$)|\{)/;
const OTHER_THAN_KV = /:f\s+:(?!(?:get|put|append|delete|cas)[\s,}])/;

function detectFormat(text: string, file: string): HistoryFormat | undefined {
  refuseOtherFiles(text, file);
  if (/^\s*\{\s*"/.test(text)) return hasOwnLines(text) ? 'jsonl' : 'jepsen-json';
  if (/^\s*\[\s*\{\s*"/.test(text)) return 'jepsen-json';
  if (/^\s*\{[^{}]*:key\b/.test(text) && !OTHER_THAN_KV.test(text.slice(0, START_LENGTH))) return 'porcupine-kv';
  if (looksLikePolySi(text)) return 'polysi';
  if (looksLikeJepsenLog(text)) return 'jepsen-log';
  if (EDN.test(text)) return 'edn';
  if (looksLikeIntervals(text)) return 'intervals';
  return looksLikeTable(text) ? 'csv' : undefined;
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
