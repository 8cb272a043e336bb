/** The texts of a node's list and of a standstill, for the terminal and the page. None has a control character. */
import { isObject, type Json, type JsonObject } from '../../core/json.ts';
import { nsToMs, nsToSeconds } from '../../core/time.ts';
import { count, duration, joinNames, number, printable } from '../../core/wording.ts';
import { instant } from '../telling.ts';
import type { Entry, Loop, LoopMessage, Standstill } from './activity.ts';
import { successfulChecksIn } from './health-checks.ts';
import type { NodeList, Row } from './list.ts';

export interface Line {
  /** Empty after the first line of a step. */
  readonly time: string;
  /** `from n1`, `to n2, n3`, `write`. */
  readonly label: string;
  /** `second copy, sent at 1.2040`. */
  readonly mark: string;
  readonly text: string;
  /** Undefined for folded steps. */
  readonly entry?: Entry;
}

const timeText = (ns: number): string => nsToSeconds(ns).toFixed(4);

/** A line break would let a node write a line that looks like one of the list. */
const oneLine = (text: string): string => printable(text).replaceAll('\n', '\\n').replaceAll('\t', ' ');

export const listTitle = ({ node, of, fromNs, toNs }: NodeList): string =>
  oneLine(`${node} in the ${of} run, from ${instant(fromNs)} to ${instant(toNs)}`);

export const listSentences = ({ notes, status, rows }: NodeList): readonly string[] => [
  ...notes.map(oneLine),
  // A node that reports no status has the role `node`.
  ...(status === undefined || statusText(status) === 'node'
    ? []
    : [`Status at the start of the list: ${statusText(status)}`]),
  ...(rows.length === 0 ? ['Nothing is recorded of the node in this time.'] : []),
];

/** `isWhole`: long lists and texts keep their middle. */
export function linesOf({ steps, isFolded }: Row, isWhole = false): readonly Line[] {
  const time = timeText(steps[0]?.timeNs ?? 0);
  const entries = steps.flatMap((step) => step.entries);
  if (isFolded) {
    const told = entries.filter(({ kind }) => kind !== 'sync');
    const names = new Set(told.map(({ kind, peer, name = kind }) => (peer === undefined ? kind : name)));
    const text = `${number(steps.length)} repetitions: ${[...names].join(', ')}`;
    return [{ time, label: '...', mark: '', text: oneLine(text) }];
  }
  const lines: Line[] = [];
  for (const entry of entries.flatMap(byLines)) {
    const [last, mark, text] = [lines.at(-1), markOf(entry), entryText(entry, isWhole)];
    const isBroadcast = entry.kind === 'out' && last?.entry?.kind === 'out' && last.text === text && last.mark === mark;
    const isNewPeer = last?.label.split(/[ ,]/).includes(entry.peer ?? '') === false;
    if (isBroadcast && isNewPeer) lines[lines.length - 1] = { ...last, label: oneLine(`${last.label},${entry.peer}`) };
    else lines.push({ time: last ? '' : time, label: oneLine(labelOf(entry)), mark, text, entry });
  }
  return lines;
}

/** Each line of a stack gets a line of the list. */
const byLines = (entry: Entry): readonly Entry[] =>
  entry.kind === 'fails' ? (entry.text ?? '').split('\n').map((text) => ({ ...entry, text })) : [entry];

function labelOf({ kind, peer }: Entry): string {
  if (peer === undefined) return kind === 'broken' ? 'INVALID' : kind;
  return `${kind === 'in' ? 'from' : kind === 'out' ? 'to' : kind} ${peer}`;
}

const LOSSES = { cut: 'lost in a partition', loss: 'lost', nobody: 'receiver is down or paused' } as const;

function markOf({ copy, isLate, isOvertaken, sentNs = 0, lost }: Entry): string {
  if (lost !== undefined) return `[${LOSSES[lost]}]`;
  const marks = copy ? [copy === 2 ? 'second copy' : `copy ${copy}`] : [isLate && 'late', isOvertaken && 'overtaken'];
  return marks.some(Boolean) ? `[${marks.filter(Boolean).join(', ')}, sent at ${timeText(sentNs)}]` : '';
}

/** `KV/Put key=a value=1` */
export const contentsText = (contents: Pick<Entry, 'name' | 'fields' | 'text'>): string => entryText(contents, false);

function entryText({ name, ms, text = '', fields }: Omit<Entry, 'kind'>, isWhole: boolean): string {
  const parts = [name, ms !== undefined && `after ${duration(ms)}`, cut(text, isWhole), fieldsText(fields, isWhole)];
  return oneLine(parts.filter(Boolean).join(' '));
}

/** Of a long list or text, so much stays at each end. An object keeps its fields, unless it has as many as a table. */
const KEPT = { items: 3, fields: 20, characters: 300 };

function cut(text: string, isWhole: boolean): string {
  const more = text.length - 2 * KEPT.characters;
  if (isWhole || more <= 0) return text;
  return `${text.slice(0, KEPT.characters)} (${count(more, 'more characters')}) ${text.slice(-KEPT.characters)}`;
}

function joined<T>(all: readonly T[], kept: number, textOf: (one: T) => string): string {
  if (all.length <= 2 * kept + 1) return all.map(textOf).join(' ');
  const more = `(${number(all.length - 2 * kept)} more)`;
  return [...all.slice(0, kept).map(textOf), more, ...all.slice(-kept).map(textOf)].join(' ');
}

/** `term=2 entries=[{key=1 value=a}]`, with the names of the target's code. */
function fieldsText(value: Json | undefined, isWhole: boolean): string {
  if (!isObject(value)) return value === undefined ? '' : valueText(value, isWhole);
  const fields = Object.entries(value).filter(([, inner]) => inner !== undefined);
  return joined(fields, isWhole ? fields.length : KEPT.fields, ([name, one]) => `${name}=${valueText(one, isWhole)}`);
}

function valueText(value: Json | undefined, isWhole: boolean): string {
  if (isObject(value)) return `{${fieldsText(value, isWhole)}}`;
  if (Array.isArray(value))
    return `[${joined(value, isWhole ? value.length : KEPT.items, (item) => valueText(item, isWhole))}]`;
  if (typeof value !== 'string') return String(value);
  return cut(/^(?!(?:true|false|null)$)[a-z][\w.:/-]*$/i.test(value) ? value : JSON.stringify(value), isWhole);
}

/** `leader primary term=3 members=[n1 n2 n3]` */
export function statusText({ role, paused, primary, ...others }: JsonObject): string {
  const words = [role, primary === true && 'primary', paused === true && '(paused)', fieldsText(others, false)];
  return oneLine([...new Set(words)].filter(Boolean).join(' '));
}

export interface Section {
  readonly heading: string;
  readonly lines: readonly string[];
}

/** `isShort`: one line for each name of a message, the most telling first, and one for all nodes with the same status. */
export function standstillSections(standstill: Standstill, isShort = false): [Section, Section, Section] {
  const { of, isReproduction, atNs, nodes, loop } = standstill;
  const placeOf = (node: string): number => placeIn(standstill, [node]);
  const sorted = nodes.toSorted((a, b) => placeOf(a.node) - placeOf(b.node));
  const alike = Map.groupBy(sorted, ({ node, status }) => (isShort ? statusText(status) : node));
  const statuses = [...alike.values()].map(
    (all) => `${oneLine(all.map(({ node }) => node).join())}: ${statusText(all[0]?.status ?? {})}`,
  );
  const span = loop === undefined ? '' : ` from ${instant(loop.fromNs)} to ${instant(loop.toNs)}`;
  return [
    {
      heading: `What repeats${span} ${loop ? 'of' : 'in'} the ${isReproduction ? 'replayed' : of} run`,
      lines: loop
        ? loopLines(loop, standstill, isShort).map(oneLine)
        : ['Unknown: the messages of that time were not recorded.'],
    },
    warningSection(standstill),
    {
      heading: `Nodes at ${instant(atNs)}`,
      lines: nodes.some(({ status }) => isTelling(statusText(status))) ? statuses : [],
    },
  ];
}

/** A running node of a target without `status` has only one of these words. A table of such nodes is left out. */
export const isTelling = (status: string): boolean => status !== 'node' && status !== 'up';

function warningSection({ of, warnings: { fromNs, kinds } = { fromNs: 0, kinds: [] } }: Standstill): Section {
  return {
    heading: `Warnings that repeat ${of === 'shrunk' ? 'in the original run' : `since ${instant(fromNs)}`}`,
    lines: kinds.map(({ nodes, count: times, text }) => oneLine(`${nodes.join()} (${number(times)} times): ${text}`)),
  };
}

const PLACE = { behind: 0, running: 1, outside: 2 } as const;

/** Where a line about these hosts stands. Clients are outside, and so are nodes that are down or paused. */
function placeIn({ nodes, behind = [] }: Standstill, hosts: readonly string[]): number {
  const runs = (host: string): boolean =>
    nodes.some(({ node, status }) => node === host && status.paused !== true && status.role !== 'down');
  if (!hosts.every(runs)) return PLACE.outside;
  return hosts.some((host) => behind.includes(host)) ? PLACE.behind : PLACE.running;
}

function loopLines(
  { source, fromNs, toNs, messages: repeated, others, silent, lastOthers }: Loop,
  standstill: Standstill,
  isShort: boolean,
): readonly string[] {
  const checks = successfulChecksIn(repeated);
  const messages = repeated.filter((one) => !checks.has(one));
  const last = lastOthers.map(sentText);
  const before = isShort || last.length === 0 ? [] : [`The last messages outside of this: ${last.join(', ')}.`];
  if (repeated.length + others === 0) return [`Nothing is sent for ${duration(nsToMs(toNs - fromNs))}.`, ...before];
  const placeOf = ({ from, to, lost }: LoopMessage): number =>
    lost === 'cut' ? PLACE.outside : placeIn(standstill, [from, to]);
  const groups = Map.groupBy(messages, (one) =>
    isShort ? `${placeOf(one)} ${one.name}` : `${one.from} ${one.lost} ${entryText(one, true)}`,
  );
  const lines = [...groups.values()].map((all) => ({ text: loopLine(all), place: Math.min(...all.map(placeOf)) }));
  if (silent.length > 0) {
    const text = `${joinNames(silent)} ${silent.length === 1 ? 'sends' : 'send'} nothing.`;
    lines.unshift({ text, place: Math.min(...silent.map((node) => placeIn(standstill, [node]))) });
  }
  if (isShort) lines.sort((a, b) => a.place - b.place);
  const isOthersTold = others > 0 && (!isShort || repeated.length === 0);
  const hasOnlyChecks = checks.size > 0 && messages.length === 0;
  // Then the last other messages are the best clue, such as a retry with a long backoff.
  const latest = isShort && hasOnlyChecks ? lastOthers.toSorted((a, b) => b.timeNs - a.timeNs) : [];
  return [
    ...lines.map(({ text }) => text),
    ...(checks.size > 0 ? [`${hasOnlyChecks ? 'Only' : 'Also'} health checks of gRPC, which are answered.`] : []),
    ...latest.map((one) => `Last: ${sentText(one)}.`),
    ...(isOthersTold ? [`${count(others, 'messages')} of kinds that do not repeat.`] : []),
    ...before,
    ...(source === 'store' && !isShort ? ['This is from the stored messages, which may lack their fields.'] : []),
  ];
}

const sentText = ({ from, name = 'a message', error, timeNs }: Loop['lastOthers'][number]): string =>
  `${from} sent ${entryText({ name, fields: error }, false)} at ${instant(timeNs)}`;

function loopLine(all: readonly LoopMessage[]): string {
  const names = (of: (one: LoopMessage) => readonly string[]) => [...new Set(all.flatMap(of))].sort();
  const [first] = all;
  if (first === undefined) return '';
  const [growing, varying] = [names((one) => one.growing), names((one) => one.varying)];
  const remarks = [
    `every ${duration(all.reduce((sum, { everyMs }) => sum + everyMs, 0) / all.length)}`,
    growing.length > 0 && `growing: ${growing.join(', ')}`,
    varying.length > 0 && `varying: ${varying.join(', ')}`,
  ];
  // Of several messages, only the fields in which they agree.
  const isShared = ([name, value]: [string, Json | undefined]): boolean =>
    all.every(({ fields }) => isObject(fields) && valueText(fields[name], true) === valueText(value, true));
  const fields = isObject(first.fields)
    ? Object.fromEntries(Object.entries(first.fields).filter(isShared))
    : first.fields;
  const lost = first.lost && all.every((one) => one.lost === first.lost) ? `[${LOSSES[first.lost]}] ` : '';
  const link = `${names(({ from }) => [from]).join()} -> ${names(({ to }) => [to]).join()}`;
  return `${link}: ${lost}${entryText({ name: first.name, fields }, false)} (${remarks.filter(Boolean).join('; ')})`;
}
