/** Reads which rows a statement on a single table names. It accepts only a few shapes, and gives nothing for all others. */
import type { SqlText } from './sql-text.ts';
import { inBrackets, type Name, outlineOf, splitAt, type Token } from './sql-tokens.ts';

/** A column, and the expression that it equals. */
export type Equality = readonly [column: string, expression: readonly Token[]];

export interface Subject {
  readonly table: Name;
  /** Each row that it finds or inserts fulfils all equalities of one entry. */
  readonly rows: readonly (readonly Equality[])[];
}

const AFTER_WHERE = ['group', 'having', 'window', 'order', 'limit', 'offset', 'fetch', 'for', 'returning'];
const OF_OTHER_QUERY = ['select', 'table', 'union', 'intersect', 'except'];

/** Undefined if its text may name a second table. */
export function subjectOf({ tokens }: SqlText): Subject | undefined {
  const [verb, rest] = [tokens[0]?.text, tokens.slice(1)];
  if (rest.some(({ text }) => OF_OTHER_QUERY.includes(text))) return undefined;
  if (verb === 'insert') {
    const [table, rows] = [rest[1]?.name, insertedIn(tokens)];
    return table && rows.length > 0 ? { table, rows } : undefined;
  }
  const [head = [], tail = [], second] = splitAt(rest, 'where');
  const [first, from, further] = splitAt(head, 'from');
  const isUpdate = verb === 'update' && first !== undefined && from === undefined;
  const source = isUpdate ? splitAt(first, 'set')[0] : verb === 'select' || verb === 'delete' ? from : undefined;
  const table = source?.[0]?.name;
  if (!source || !table || second || further || !/^(?!only )\S+(?: (?:as )?[\w"]+)?$/.test(outlineOf(source)))
    return undefined;
  return { table, rows: [equalitiesIn(splitAt(tail, ...AFTER_WHERE)[0] ?? [])] };
}

/** Those that must hold for a condition to be true. */
function equalitiesIn(condition: readonly Token[]): readonly Equality[] {
  if (splitAt(condition, 'or', 'between', 'case').length > 1) return [];
  return splitAt(condition, 'and').flatMap((part): readonly Equality[] => {
    const inner = inBrackets(part);
    if (inner !== undefined) return equalitiesIn(inner);
    const [column, operator, ...rest] = part;
    const expression = operator?.text === '=' ? rest : operator?.text === 'in' ? inBrackets(rest) : undefined;
    // Without quotes, these words are functions, even if the table has such a column.
    const isColumn =
      column?.name && !/^(?:(?:current_|session_|system_)?user|current_(?:role|schema|catalog))$/.test(column.text);
    return isColumn && column.name && expression ? [[column.name.name, expression]] : [];
  });
}

/** The rows of the first `insert into table (columns) values (...)`. None if it has another shape. */
export function insertedIn(tokens: readonly Token[]): readonly (readonly Equality[])[] {
  const start = tokens.findIndex(({ text }, at) => text === 'insert' && tokens[at + 1]?.text === 'into');
  const [head = [], tail = []] = splitAt(tokens.slice(start), 'values', 'on', 'returning');
  const columns = inBrackets(head.slice(head.findIndex(({ text }) => text === '(')));
  const tuples = splitAt(tail, ',').map(inBrackets);
  if (start < 0 || columns === undefined || tuples.includes(undefined)) return [];
  const names = splitAt(columns, ',').map(([first]) => first?.name?.qualifier ?? first?.name?.name ?? '');
  return tuples.map((tuple = []) => splitAt(tuple, ',').map((expression, at) => [names[at] ?? '', expression]));
}

/** Each name that is compared with a token or set to it, anywhere. Unlike those of `subjectOf`, these need not hold. */
export function comparedIn(tokens: readonly Token[]): readonly Equality[] {
  return tokens.flatMap(({ name }, at): readonly Equality[] => {
    if (name === undefined) return [];
    const next = tokens.slice(at + 1, at + 5);
    const size = /^(?:= any \(|=|is|in \()(?= )/.exec(outlineOf(next))?.[0].split(' ').length;
    if (size !== undefined) return [[name.name, next.slice(size, size + 1)]];
    return tokens[at - 1]?.text === 'not' && !/^[(']/.test(outlineOf(next)) ? [[name.name, [{ text: 'false' }]]] : [];
  });
}
