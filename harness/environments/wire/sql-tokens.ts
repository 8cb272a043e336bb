/** Divides a text of PostgreSQL's SQL or PL/pgSQL into tokens. Comments, spaces and the case of words end here. */

/** Comments, quoted names, the three kinds of strings, and parameters. */
export const TOKEN =
  /--[^\n\r]*|\/\*[\s\S]*?\*\/|"[^"]*(?:""[^"]*)*"|\b[eE]'(?:[^'\\]|\\[\s\S]|'')*'|'[^']*(?:''[^']*)*'|(?<![\w$])\$([A-Za-z_]\w*|)\$[\s\S]*?\$\1\$|(?<![\w$])\$(\d+)/g;
const WORD = /[A-Za-z_\u0080-\uffff][\w$\u0080-\uffff]*/;
const ANY_TOKEN = new RegExp(String.raw`${TOKEN.source}|${WORD.source}|\d+(?:\.\d+)?|\S`, 'g');
const IS_WORD = new RegExp(`^${WORD.source}$`);
const MAX_NAME_BYTES = 63;

export interface Name {
  /** The part before the last dot: a schema, or the table of a column. */
  readonly qualifier: string | undefined;
  readonly name: string;
}

export interface Token {
  /** A word in lower case, a number, a sign, `"` for a quoted or qualified name, or `'` for a string or a parameter. */
  readonly text: string;
  readonly name?: Name;
  /** Of a string or a number. Escapes with a backslash stay as they are. */
  readonly value?: string;
  /** 0 for `$1`. */
  readonly parameter?: number;
}

/** Undefined if a name has escapes, or a quote is not closed. */
export function tokensIn(sql: string): readonly Token[] | undefined {
  const tokens: Token[] = [];
  for (const [text, tag, number] of withoutComments(sql).matchAll(ANY_TOKEN)) {
    if (/^['"$]$/.test(text) || (text === '&' && tokens.at(-1)?.text === 'u')) return undefined;
    if (text.startsWith('"') || IS_WORD.test(text)) addName(tokens, text);
    else if (number !== undefined) tokens.push({ text: "'", parameter: Number(number) - 1 });
    else if (tag !== undefined) tokens.push({ text: "'", value: text.slice(tag.length + 2, -tag.length - 2) });
    else if (text.endsWith("'"))
      tokens.push({ text: "'", value: text.slice(text.indexOf("'") + 1, -1).replaceAll("''", "'") });
    else tokens.push(/^\d/.test(text) ? { text, value: text } : { text });
  }
  return tokens;
}

/** Puts a space in the place of each comment. */
export function withoutComments(sql: string): string {
  if (!/--|\/\*/.test(sql)) return sql;
  const pattern = new RegExp(TOKEN);
  let [kept, from] = ['', 0];
  for (let found = pattern.exec(sql); found !== null; found = pattern.exec(sql)) {
    if (!/^[-/]/.test(found[0])) continue;
    if (found[0].startsWith('/')) pattern.lastIndex = endOfComment(sql, found.index);
    [kept, from] = [`${kept}${sql.slice(from, found.index)} `, pattern.lastIndex];
  }
  return kept + sql.slice(from);
}

/** Comments can be nested. */
function endOfComment(sql: string, start: number): number {
  let depth = 0;
  for (const { 0: mark, index } of sql.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += mark === '/*' ? 1 : -1;
    if (depth === 0) return start + index + mark.length;
  }
  return sql.length;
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

export const outlineOf = (tokens: readonly Token[]): string => tokens.map(({ text }) => text).join(' ');

/** The parts between those of these words or signs that stand outside of all brackets. There is at least one. */
export function splitAt(tokens: readonly Token[], ...separators: readonly string[]): readonly (readonly Token[])[] {
  const parts: Token[][] = [[]];
  let depth = 0;
  for (const token of tokens) {
    if (token.text === '(' || token.text === '[') depth++;
    if (token.text === ')' || token.text === ']') depth--;
    if (depth === 0 && separators.includes(token.text)) parts.push([]);
    else parts.at(-1)?.push(token);
  }
  return parts;
}

/** Undefined unless one pair of brackets encloses all. */
export function inBrackets(tokens: readonly Token[]): readonly Token[] | undefined {
  const [first = []] = splitAt(tokens, ')');
  return first[0]?.text === '(' && first.length === tokens.length - 1 ? first.slice(1) : undefined;
}
