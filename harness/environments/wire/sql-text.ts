/**
 * Reads the names in a text of PostgreSQL's SQL or PL/pgSQL, without a grammar. It finds too many rather than too few: a
 * column counts as a name, too. Only the catalog knows what a name stands for.
 */

/** Comments, quoted names, the three kinds of strings, and parameters. */
export const TOKEN =
  /--[^\n\r]*|\/\*[\s\S]*?\*\/|"[^"]*(?:""[^"]*)*"|\b[eE]'(?:[^'\\]|\\[\s\S]|'')*'|'[^']*(?:''[^']*)*'|(?<![\w$])\$([A-Za-z_]\w*|)\$[\s\S]*?\$\1\$|(?<![\w$])\$(\d+)/g;
const WORD = /[A-Za-z_\u0080-\uffff][\w$\u0080-\uffff]*/;
const ANY_TOKEN = new RegExp(`${TOKEN.source}|${WORD.source}|\\S`, 'g');
const IS_WORD = new RegExp(`^${WORD.source}$`);
/** Nested comments, names with escapes, and quotes that are not closed. */
const UNREADABLE = /^\/\*[\s\S]*\/\*(?!\/$)|^['"$]$/;
const MAX_NAME_BYTES = 63;

export interface Name {
  /** The part before the last dot: a schema, or the table of a column. */
  readonly qualifier: string | undefined;
  readonly name: string;
}

export interface Write extends Name {
  readonly verb: 'insert' | 'update' | 'delete';
}

/** One statement. */
export interface SqlText {
  /** Its tokens with a space between them: words in lower case, `"` for a quoted or qualified name, `'` for a value. */
  readonly outline: string;
  /** All but the tables that it writes. */
  readonly names: readonly Name[];
  /** What may be a function. `row.total` can call `total(row)`. */
  readonly calls: readonly Name[];
  readonly writes: readonly Write[];
  /** The names between SET and WHERE. */
  readonly assigned: ReadonlySet<string>;
}

interface Token {
  readonly text: string;
  readonly name?: Name;
}

/** Undefined if the text cannot be read with certainty. */
export function statementsIn(sql: string): readonly SqlText[] | undefined {
  const statements: Token[][] = [];
  let tokens: Token[] = [];
  for (const [text] of sql.matchAll(ANY_TOKEN)) {
    if (UNREADABLE.test(text) || (text === '&' && tokens.at(-1)?.text === 'u')) return undefined;
    if (text === ';') {
      statements.push(tokens);
      tokens = [];
    } else if (text.startsWith('"') || IS_WORD.test(text)) addName(tokens, text);
    else if (!/^(?:--|\/\*)/.test(text)) tokens.push({ text: text.length > 1 ? "'" : text });
  }
  return [...statements, tokens].filter((one) => one.length > 0).map(textOf);
}

function addName(tokens: Token[], text: string): void {
  const isQuoted = text.startsWith('"');
  const whole = isQuoted ? text.slice(1, -1).replaceAll('""', '"') : text.replace(/[A-Z]+/g, (s) => s.toLowerCase());
  const name = Buffer.byteLength(whole) > MAX_NAME_BYTES ? truncated(whole) : whole;
  const qualifier = tokens.at(-1)?.text === '.' ? tokens.at(-2)?.name?.name : undefined;
  if (qualifier !== undefined) tokens.length -= 2;
  tokens.push({ text: isQuoted || qualifier !== undefined ? '"' : name, name: { qualifier, name } });
}

const truncated = (name: string): string =>
  Buffer.from(name)
    .toString('utf8', 0, MAX_NAME_BYTES)
    .replace(/\ufffd$/, '');

function textOf(tokens: readonly Token[]): SqlText {
  const outline = tokens.map(({ text }) => text).join(' ');
  const [names, calls, writes]: [Name[], Name[], Write[]] = [[], [], []];
  for (const [at, { name, text }] of tokens.entries()) {
    if (name === undefined || text === 'only') continue;
    const verbs = verbsBefore(tokens, at);
    if (verbs.includes('insert') && outline.includes(' do update ')) writes.push({ ...name, verb: 'update' });
    writes.push(...verbs.map((verb) => ({ ...name, verb })));
    if (verbs.length > 0) continue;
    names.push(name);
    if (tokens[at + 1]?.text === '(' || name.qualifier !== undefined) calls.push(name);
  }
  return { outline, names, calls, writes, assigned: assignedIn(tokens) };
}

function verbsBefore(tokens: readonly Token[], at: number): readonly Write['verb'][] {
  const words = tokens.slice(Math.max(0, at - 4), at).map(({ text }) => text);
  const before = words.join(' ').replace(/ only(?: \()?$/, '');
  if (/\binsert into$/.test(before)) return ['insert'];
  if (/\bdelete from$/.test(before)) return ['delete'];
  if (/\bmerge into$/.test(before)) return ['insert', 'update', 'delete'];
  // FOR UPDATE locks, and the UPDATE SET of an upsert or a merge names no table.
  return /(?<!\b(?:for|no key) )\bupdate$/.test(before) && tokens[at]?.text !== 'set' ? ['update'] : [];
}

function assignedIn(tokens: readonly Token[]): ReadonlySet<string> {
  const assigned = new Set<string>();
  /** The depth of brackets since SET. Negative outside of its list. */
  let depth = -1;
  for (const { text, name } of tokens) {
    if (depth < 0) depth = text === 'set' ? 0 : -1;
    else if (text === '(') depth++;
    else if (text === ')' || (depth === 0 && (text === 'where' || text === 'returning'))) depth--;
    else if (name !== undefined) assigned.add(name.name).add(name.qualifier ?? name.name);
  }
  return assigned;
}
