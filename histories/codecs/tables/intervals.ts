/**
 * Reads operations with their intervals, as research tools write them: `METHOD VALUE CALL RETURN` (PolyLin), optionally
 * with a process in front, `PROCESS CALL RETURN METHOD VALUE` (fptlin), and separate lines for calls and returns,
 * `[1] call enq(5)` and `[1] return` (LiMo, Violin). A comment such as `# queue` names the object. Supports queues,
 * stacks, sets and compare-and-set registers. Refuses peeks, which no model supports, and priority queues, because
 * tools disagree on which end `poll` removes.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { exactNumber } from '../../../harness/core/input.ts';
import { type Decoded, malformed } from '../decoded.ts';
import { historyOf } from './history.ts';
import type { LastCell } from './last-row.ts';
import { cellOf, Table } from './table.ts';
import { type Kind, kindOf, outcomeNamed, truthOf, VERBS } from './words.ts';

const KINDS: ReadonlyMap<string, Kind> = new Map([
  ['queue', 'queue'],
  ['stack', 'stack'],
  ['set', 'set'],
  ['rmw', 'register'],
  ['register', 'register'],
]);

const PRIORITY_QUEUE = /priority|pqueue/;

/** Methods that show the object. Queues and registers both have `put` and `get`. */
const TELLING = /^(?:enq|deq|push|pop|contains|read|write|rmw|cas)/i;

/** One operation of the file. `end` is undefined if the operation never returned. */
interface Interval {
  readonly line: number;
  readonly method: string;
  /** Its arguments and results. */
  readonly words: readonly string[];
  readonly call: string;
  readonly end: string | undefined;
}

const NUMBER = String.raw`-?\d+(?:\.\d+)?`;
const anyInterval = new RegExp(
  String.raw`^(?:(?:\d+\s+)?[a-z_]+(?:\s+\S+){0,3}\s+${NUMBER}\s+${NUMBER}|\d+\s+${NUMBER}\s+${NUMBER}\s+[a-z_]+(?:\s+\S+){0,3}|\[\d+\]\s+call\s+\w.*)\s*$`,
  'i',
);

/** Checks the first line that is not a comment. */
export function looksLikeIntervals(text: string): boolean {
  const first = text.split('\n', 1_000).find((line) => !/^\s*(?:#.*)?$/.test(line));
  return first !== undefined && anyInterval.test(first.trim());
}

export function decodeIntervals(text: string, file: string): Decoded {
  const comments: string[] = [];
  const intervals: Interval[] = [];
  const calls = new Map<string, number>();
  for (const [at, raw] of text.split('\n').entries()) {
    const content = raw.trim();
    const line = at + 1;
    if (content.startsWith('#')) comments.push(content.replace(/^#\s*(?:@object\s+)?(?:atomic-)?/, '').toLowerCase());
    if (content === '' || content.startsWith('#')) continue;
    const [, id = '', eventKind, rest = ''] = /^\[(\d+)\]\s+(call|return)\b(.*)$/.exec(content) ?? [];
    if (eventKind === undefined) {
      intervals.push(intervalOf(content, line, file));
    } else if (eventKind === 'call') {
      const [method = '', ...words] = rest.split(/[\s(),]+/).filter((word) => word !== '');
      if (method === '') throw malformed(file, line, `expected [ID] call METHOD VALUE, got ${excerptOf(content)}`);
      calls.set(id, intervals.length);
      intervals.push({ line, method, words, call: String(at), end: undefined });
    } else {
      const call = calls.get(id);
      const called = call === undefined ? undefined : intervals[call];
      if (call === undefined || called === undefined)
        throw malformed(file, line, `[${id}] returns, but was not called`);
      calls.delete(id);
      const results = rest.split(/[\s,]+/).filter((word) => word !== '');
      intervals[call] = { ...called, words: [...called.words, ...results], end: String(at) };
    }
  }
  const objectName = comments.find((one) => KINDS.has(one) || PRIORITY_QUEUE.test(one)) ?? comments[0];
  const kind = objectOf(objectName, intervals, file);
  const table = tableOf(intervals, kind, file);
  return historyOf(table, kind, lastCellOf(text, intervals, table));
}

/** The cell of the last row that has the last word of the file, unless a line break follows it. */
function lastCellOf(whole: string, intervals: readonly Interval[], table: Table): LastCell | undefined {
  const line = whole.slice(whole.lastIndexOf('\n') + 1);
  const text = line.split(/\s/).at(-1) ?? '';
  if (text === '' || /^\s*[#[]/.test(line)) return undefined;
  const isEnd = !/^\s*(?:[-\d.]+\s+){3}/.test(line);
  const position = isEnd
    ? NAMES.indexOf('end')
    : NAMES.findLastIndex((_, at) => !table.isTime(at) && table.columns[at]?.at(table.length - 1) !== undefined);
  const longest = intervals.reduce((known, { end = '' }) => (end.length > known.length ? end : known), '');
  return { position, text, longest };
}

function objectOf(objectName: string | undefined, intervals: readonly Interval[], file: string): Kind {
  const methods = [...new Set(intervals.map(({ method }) => method))];
  const kind = KINDS.get(objectName ?? '') ?? kindOf(methods.filter((one) => TELLING.test(one)));
  if (kind !== undefined && !PRIORITY_QUEUE.test(objectName ?? '')) return kind;
  const known = [...KINDS.keys()].join(', ');
  throw malformed(
    file,
    1,
    `expected a comment that names the object, such as # queue (one of ${known}), got ${excerptOf(objectName)}`,
  );
}

function intervalOf(content: string, line: number, file: string): Interval {
  const words = content.split(/\s+/);
  const at = words.findIndex((word) => /^[a-z_]+$/i.test(word));
  const after = words.slice(at + 1);
  const isBefore = at === 3;
  const [call, end] = isBefore ? words.slice(1) : after.slice(-2);
  const isTime = (word: string | undefined): word is string => /^-?\d+(?:\.\d+)?$/.test(word ?? '');
  if (![0, 1, 3].includes(at) || !isTime(call) || !isTime(end) || Number(end) < Number(call)) {
    throw malformed(file, line, `expected METHOD VALUE CALL RETURN, got ${excerptOf(content)}`);
  }
  return { line, method: words[at] ?? '', words: isBefore ? after : after.slice(0, -2), call, end };
}

const NAMES = ['op', 'value', 'to', 'result', 'start', 'end'];

function tableOf(intervals: readonly Interval[], kind: Kind, file: string): Table {
  const table = new Table({ file, line: 1, names: NAMES, isText: true, definesEmpty: true });
  for (const { line, method, words, call, end } of intervals) {
    const verb = VERBS[kind](method);
    const isRead = verb === 'read' || verb === 'take' || verb === 'size';
    const values = words.slice(0, verb === 'cas' ? 2 : 1);
    const [result, ...more] = words.slice(values.length);
    // Any other word may be a key, a client or the value. So may a 0 or 1 after the value of a write.
    const answer = kind === 'register' && verb !== 'cas' ? result : cellOf(result ?? '');
    const isAnswer = !isRead && (truthOf(answer) !== undefined || outcomeNamed(answer) !== undefined);
    if (verb !== undefined && (more.length > 0 || (result !== undefined && !isAnswer))) {
      const advice = 'name the columns in a first line, or as in --columns op,key,value,start,end';
      throw malformed(
        file,
        line,
        `expected ${verb === 'cas' ? 'two values' : 'one value'}, got ${excerptOf(words.join(' '))}: ${advice}`,
      );
    }
    if (verb === 'cas' && values.length < 2)
      throw malformed(file, line, `expected two values, got ${excerptOf(words.join(' '))}`);
    table.addRow(line);
    const cells = isRead ? [method, '', '', values[0]] : [method, values[0], values[1], result];
    for (const [at, cell] of cells.entries()) table.set(at, cellOf(cell ?? ''));
    for (const [at, time] of [call, end].entries())
      table.setTime(cells.length + at, time === undefined ? time : exactNumber(time));
  }
  return table;
}
