/**
 * Chooses the lines of the nodes' logs that the steps of a failure quote: the kinds of line that are new near the
 * violation, and the warnings that go on during a standstill. The choice is an estimate, and decides no verdict.
 */
import { stripVTControlCharacters } from 'node:util';
import type { Op } from '../../histories/op.ts';
import type { LogLine } from '../../histories/runs/merged-log.ts';
import { plainOutput } from '../core/contents.ts';
import { shortened } from '../core/errors.ts';
import { withoutPasswords } from '../core/passwords.ts';
import { AS_REQUESTED, joinNames, number, printable } from '../core/wording.ts';
import { errorIn, reasonIn } from '../environments/launch/failure-reason.ts';
import type { Warnings } from './activity/activity.ts';
import type { Window } from './faults.ts';

const MAX_QUOTES = 4;
const MAX_LAST_LINES = 2;
const MAX_QUOTE_LENGTH = 240;
/** Patterns see only so much of a line, which can have megabytes. */
const MAX_READ_LENGTH = 2_000;

const startOf = ({ text }: LogLine): string => stripVTControlCharacters(text.slice(0, MAX_READ_LENGTH));

/** Lines are of one kind if they differ only in words with digits, such as times, terms and addresses. */
export const kindOfLine = (line: LogLine): string =>
  startOf(line)
    .slice(0, MAX_QUOTE_LENGTH)
    .replaceAll(/\b[a-z_]*\d[\wµ]*/gi, '#')
    .replaceAll(/#[\W]*#/g, '#');

/** For terminals, and for reports that people pass on. */
export function shownLine(text: string, maxLength: number): string {
  const start = text.length > MAX_READ_LENGTH ? `${text.slice(0, MAX_READ_LENGTH)}...` : text;
  return shortened(printable(withoutPasswords(stripVTControlCharacters(start))), maxLength);
}

/** Blank lines, the indented rest of a message such as a stack, and the harness's own note of a kill. */
const SAYS_NOTHING = new RegExp(String.raw`^(?:\S+: )?(?:\s|$)|${AS_REQUESTED}$`);
const ERROR_LEVEL = /\b(?:ERR|ERROR?|SEVERE|CRITICAL|FTL|FATAL?|PANIC)\b|level=(?:error|fatal)| [EC] \| /;
const WARNING_LEVEL = /\b(?:wrn|warn|warning)\b| W \| |\d # /i;
const [PLAIN, WARNING, ERROR] = [0, 1, 2];

function levelOf(line: LogLine): number {
  const start = startOf(line);
  if (ERROR_LEVEL.test(start) || errorIn(start) !== undefined) return ERROR;
  return WARNING_LEVEL.test(start) || reasonIn([start]) !== undefined ? WARNING : PLAIN;
}

interface Near extends Window {
  /** When the first fault of the run began. */
  readonly calmUntilNs: number;
  /** The nodes that the violation names. */
  readonly nodes: readonly string[];
  /** The node with the wrong answer. */
  readonly answeredBy?: string | undefined;
  /** When the wrong operation began, and its key. */
  readonly asked?: { readonly fromNs: number; readonly key: string | undefined } | undefined;
  /** When the node with the wrong answer last went down, if that was in the window. */
  readonly outage?: { readonly node: string; readonly time: number } | undefined;
}

/** The last line that the answering node has logged about the key of the wrong operation, while that was under way. */
function lineAbout(near: readonly LogLine[], { answeredBy, asked }: Pick<Near, 'answeredBy' | 'asked'>) {
  const key = asked?.key?.replaceAll(/^"|"$/g, '');
  if (asked === undefined || !key) return undefined;
  // The key is no part of a time, an address or another number.
  const word = new RegExp(String.raw`(?<![\w.]|\d:)${RegExp.escape(key)}(?!\w|[.:]\d)`);
  return near.findLast(
    (line) => line.node === (answeredBy ?? line.node) && line.timeNs >= asked.fromNs && word.test(startOf(line)),
  );
}

/** One step for each chosen kind, at its line about the wrong answer or else its first in the window, and the last lines after the outage. */
export function logSteps(
  lines: readonly LogLine[],
  { fromNs, toNs, calmUntilNs, nodes, answeredBy, asked, outage }: Near,
): readonly (LogLine & { readonly kind?: 'log' })[] {
  const known = lines.filter(({ timeNs, isUntimed, text }) => !isUntimed && timeNs <= toNs && !SAYS_NOTHING.test(text));
  const kinds = [...Map.groupBy(known, kindOfLine).values()].flatMap((all) => {
    const near = all.filter(({ timeNs }) => timeNs >= fromNs);
    const about = lineAbout(near, { answeredBy, asked });
    const first = about ?? near.find(({ node }) => node === answeredBy) ?? near[0];
    if (first === undefined) return [];
    const [level, isNew] = [levelOf(first), near.length === all.length];
    // An error that an earlier fault has caused may go on, such as a snapshot that a node cannot install.
    if (!isNew && (level < ERROR || all.some(({ timeNs }) => timeNs < calmUntilNs))) return [];
    const writers = [...new Set(near.map(({ node }) => node))].sort();
    // All nodes complain about a peer that is gone. What only one of them says tells more.
    const isOwn = writers.length === 1;
    const score =
      level + Number(isNew) + Number(isOwn) + Number(isOwn && nodes.includes(first.node)) + Number(first === about);
    return [{ first, count: near.length, writers, level, score }];
  });
  kinds.sort((a, b) => b.score - a.score || b.level - a.level || b.first.timeNs - a.first.timeNs);
  const chosen = kinds.slice(0, MAX_QUOTES);
  // A node prints the same kinds of line at each start, but their numbers say what it has recovered.
  const last = known
    .filter(({ node, timeNs }) => node === outage?.node && timeNs > outage.time)
    .slice(-MAX_LAST_LINES)
    .filter((line) => !chosen.some(({ first }) => first === line))
    .map((first) => ({ first, count: 1, writers: [first.node] }));
  return [...chosen, ...last].map(({ first, count, writers }) => {
    const { timeNs, node, text } = first;
    const more =
      count === 1 ? '' : ` (${number(count)} such lines${writers.length > 1 ? `, on ${joinNames(writers)}` : ''})`;
    const step = { timeNs, node, text: `${node} logs "${shownLine(text, MAX_QUOTE_LENGTH)}"${more}.` };
    return levelOf(first) === PLAIN && lineAbout([first], { answeredBy, asked }) === undefined
      ? { ...step, kind: 'log' }
      : step;
  });
}

const MAX_WARNINGS = 3;
const MIN_REPETITIONS = 3;
/** `2027-01-10T11:06:01.561Z`, `Jan  1 00:02:47.518`. In one row of a terminal, it would displace the message. */
const LEADING_TIME = /^\[?(?:[A-Z][a-z]{2} +)?[\d/T -]*\d:\d\d:\d[\d:.,Z+-]*\]? +/;

/**
 * The warnings and errors that the nodes keep logging after the last success, in the order in which they began. If some
 * operations succeed until the end, as beside a replica that is behind, they are counted from the end of the last fault.
 */
export function repeatedWarnings(
  lines: readonly LogLine[],
  history: readonly Op[],
  nodes: readonly string[],
): Warnings | undefined {
  const endNs = history.at(-1)?.time ?? 0;
  const faults = history.filter(({ process }) => process === 'nemesis');
  const [calmUntilNs, healedNs] = [faults[0]?.time ?? 0, faults.findLast(({ time }) => time < endNs)?.time];
  const servedNs = history.findLast(({ type, process }) => type === 'ok' && process !== 'nemesis')?.time ?? 0;
  const fromNs = Math.min(servedNs, healedNs ?? servedNs);
  // At first, the nodes still complain about the last fault. A retry with a long backoff may miss the very end.
  const lateNs = endNs - (2 / 3) * (endNs - (healedNs ?? fromNs));
  const known = lines.filter(
    ({ node, timeNs, isUntimed, text }) =>
      nodes.includes(node) && !isUntimed && timeNs <= endNs && !SAYS_NOTHING.test(text),
  );
  const kinds = [...Map.groupBy(known, kindOfLine).values()].flatMap((all) => {
    const since = all.filter(({ timeNs }) => timeNs >= fromNs);
    const [first, last] = [since[0], since.at(-1)];
    if (first === undefined || last === undefined || since.length < MIN_REPETITIONS || last.timeNs < lateNs) return [];
    const [level, isNew] = [levelOf(last), all.every(({ timeNs }) => timeNs >= calmUntilNs)];
    return level === PLAIN ? [] : [{ first, last, since, level, isNew }];
  });
  const chosen = kinds
    .sort((a, b) => Number(b.isNew) - Number(a.isNew) || b.level - a.level || b.since.length - a.since.length)
    .slice(0, MAX_WARNINGS)
    .sort((a, b) => Number(b.isNew) - Number(a.isNew) || a.first.timeNs - b.first.timeNs)
    .map(({ last, since }) => ({
      nodes: [...new Set(since.map(({ node }) => node))].sort(),
      count: since.length,
      text: shownLine(plainOutput(last.text).replace(LEADING_TIME, ''), MAX_QUOTE_LENGTH),
    }));
  return chosen.length === 0 ? undefined : { fromNs, kinds: chosen };
}
