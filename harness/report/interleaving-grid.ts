/** Arranges the requests of a service in columns. The terminal, Markdown and the page show the same grid. */
import { count } from '../core/wording.ts';
import type { Action, Interleaving } from '../explain/cause/services/interleaving.ts';
import type { SourceLine } from '../explain/cause/services/source-lines.ts';

/** `cut` counts the actions that have no room. */
export type ShownInterleaving = Interleaving & { readonly cut?: number };

export interface Grid {
  readonly introduction: string;
  /** `client 0`, or the name of a node for its work in the background. */
  readonly columns: readonly string[];
  readonly rows: readonly {
    /** In seconds. */
    readonly time: string;
    /** Undefined for a fault, which belongs to no column. */
    readonly column: number | undefined;
    readonly text: string;
    readonly statement: Pick<NonNullable<Action['statement']>, 'result' | 'state'> | undefined;
    /** The columns that have an open transaction. */
    readonly open: readonly number[];
    /** `api.mjs:15 < api.mjs:30`, or empty. */
    readonly source: string;
  }[];
  /** Each line of code that the rows name. */
  readonly code: readonly { readonly place: string; readonly text: string }[];
  readonly notes: readonly string[];
}

const INTRODUCTIONS = {
  messages:
    'What the requests did in the system. A message is listed when its receiver reads it, and a call when it begins.',
  statements: 'What the requests did in the system, in the order in which the database ran their statements.',
};
const OF_LINES = {
  messages: ' Below each is the line of code that made it, and after "<" its callers.',
  statements: ' Below each action is the line of code that made it, and after "<" its callers.',
};

/** The column of messages whose request is not certain. */
const UNKNOWN = 'unknown';

function columnName({ kind, client, node, isBackground }: Action): string | undefined {
  if (kind === 'fault') return undefined;
  return client?.replace(/^c/, 'client ') ?? (isBackground ? node : UNKNOWN);
}

const rankOf = (name: string): number => (name === UNKNOWN ? 2 : Number(!name.startsWith('client ')));

export function gridOf({ actions, omitted, others, cut }: ShownInterleaving): Grid {
  const names = actions.map(columnName);
  const columns = [...new Set(names.flatMap((name) => name ?? []))].sort((a, b) => rankOf(a) - rankOf(b));
  const places = names.map((name) => (name === undefined ? undefined : columns.indexOf(name)));
  const transactions = actions.map(({ statement }) => statement?.transaction);
  const openAt = (at: number): readonly number[] =>
    transactions.flatMap((one, first) =>
      one !== undefined && transactions.indexOf(one) === first && first <= at && at <= transactions.lastIndexOf(one)
        ? (places[first] ?? [])
        : [],
    );
  const isLarge = new Set(actions.flatMap(({ source }) => source.map(placeOf))).size > MANY_LINES;
  const sources = isLarge ? withCallersOnce(actions) : actions.map(({ source }) => source);
  const lines = sources.flat().sort((a, b) => a.file.localeCompare(b.file, 'en') || a.line - b.line);
  const folder = commonFolder(lines.filter((line) => line.package === undefined).map(({ file }) => file));
  const code = new Map(lines.map((line) => [placeOf(line), line.code ?? '']));
  const hidden = [
    others?.statements &&
      `${count(others.statements, 'statements')} of these requests, with fewer signs of a collision`,
    others?.requests && `${count(others.requests, 'requests')} beside these`,
    omitted && `${count(omitted, 'actions')}, from the background, from retries or from an earlier time`,
    cut && `${count(cut, 'actions')} more, which --json has`,
  ].filter(Boolean);
  const abbreviated = abbreviator(actions.map(({ text }) => text));
  const marked = (text: string, mark: Action['mark']): string => `${abbreviated(text)}${mark ? ` <- ${mark}` : ''}`;
  const ofMarks = actions.some(({ mark }) => mark) ? ' "<-" marks the likely race.' : '';
  const ofTransactions = transactions.some((one) => one !== undefined) ? ' [T1] is a transaction.' : '';
  const kind = actions.some(({ statement }) => statement) ? 'statements' : 'messages';
  return {
    introduction: `${INTRODUCTIONS[kind]}${ofTransactions}${ofMarks}${lines.length === 0 ? '' : OF_LINES[kind]}${isLarge ? ' The same callers are not listed again.' : ''}`,
    columns,
    rows: actions.map(({ timeMs, text, statement, mark }, at) => ({
      time: (timeMs / 1000).toFixed(4),
      column: places[at],
      text: marked(text, mark),
      statement: statement && { result: statement.result && marked(statement.result, mark), state: statement.state },
      open: openAt(at),
      source: (sources[at] ?? [])
        .map((line, at, all) => `${fileText(line, all[at - 1], folder)}:${line.line}`)
        .join(' < '),
    })),
    code: [...code].map(([place, text]) => ({ place, text })),
    notes: hidden.length === 0 ? [] : [`Not shown: ${hidden.join('; ')}.`],
  };
}

/** With more lines of code, the same callers are listed once. */
const MANY_LINES = 12;

const placeOf = ({ file, line }: SourceLine): string => `${file}:${line}`;

function withCallersOnce(actions: readonly Action[]): readonly (readonly SourceLine[])[] {
  const stacks = actions.map(({ source }) => source.map(placeOf).join());
  return actions.map(({ source }, at) => (stacks.indexOf(stacks[at] ?? '') === at ? source : source.slice(0, 1)));
}

const LONG_WORD = /[\w-]{24,}…?/g;
const KEPT_LENGTH = 8;

/** A random token changes between digits, capitals and small letters more often than a name does. */
const isToken = (word: string): boolean =>
  (word.match(/\d+|[A-Z]+|[a-z]+/g)?.length ?? 0) > 0.37 * word.length && !word.includes('__');

/** Cuts random tokens to their start, if that tells them apart in these texts. Secrets are hidden before. */
function abbreviator(texts: readonly string[]): (text: string) => string {
  const words = [...new Set(texts.flatMap((text) => text.match(LONG_WORD) ?? []))].map((word) => word.replace('…', ''));
  return (text) =>
    text.replaceAll(LONG_WORD, (word) => {
      const start = word.slice(0, KEPT_LENGTH);
      // Some are cut off already.
      const same = words.filter((one) => one.startsWith(start)).sort((a, b) => b.length - a.length);
      const [whole = word] = same;
      return isToken(whole) && same.every((one) => whole.startsWith(one)) ? `${start}…` : word;
    });
}

/** A line of a package has the name of the package, unless the line before it has the same. */
function fileText({ file, package: name }: SourceLine, before: SourceLine | undefined, folder: string): string {
  if (name === undefined) return file.slice(folder.length);
  return `${name === before?.package ? '' : `${name} `}${file.slice(file.lastIndexOf('/') + 1)}`;
}

function commonFolder([first = '', ...others]: readonly string[]): string {
  let end = first.lastIndexOf('/') + 1;
  while (end > 0 && !others.every((file) => file.startsWith(first.slice(0, end))))
    end = first.slice(0, end - 1).lastIndexOf('/') + 1;
  return first.slice(0, end);
}
