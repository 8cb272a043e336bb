/**
 * Divides a file of `schema` into what is sent to PostgreSQL. It knows the part of psql that the plain output of pg_dump
 * needs. What it takes out of the text leaves its line breaks, so that an error has its line.
 */

/** Statements of a schema file that run as one transaction. */
export interface SchemaPart {
  readonly line: number;
  readonly database: string;
  readonly sql: string;
  /** The rows of each `copy ... from stdin`, and the line of the first one. */
  readonly copies: readonly { readonly line: number; readonly rows: string }[];
  /** Set if the part is the statement that creates this database. */
  readonly creates?: string;
}

const TOKEN = new RegExp(
  [
    String.raw`--.*|/\*[^]*?\*/|\bE'(?:\\[^]|[^'\\])*'|'[^']*'|"[^"]*"|(?<tag>\$\w*\$)[^]*?\k<tag>`,
    String.raw`^(?<command>\\[a-z.].*)`,
    // No transaction may contain it.
    String.raw`(?<=(?:^|;)[ \t]*)create\s+database\s+(?<created>"[^"]*"|[^\s;]+)[^;]*;?`,
    String.raw`(?<=(?:^|;)[ \t]*)(?<copy>copy\s(?:"[^"]*"|[^;"'])*?\sfrom\s+stdin\b(?:'[^']*'|[^;'])*;.*\r?\n)(?<rows>[^]*?)(?:(?<=\n)(?<end>\\\.)(?=[ \t\r]*$)|(?![^]))`,
    String.raw`^(?<ofDump>(?:begin|commit|create schema public|set (?:transaction_timeout = 0|client_encoding = '\w+'));)`,
  ].join('|'),
  'gim',
);

/** pg_dump writes the second form for a name such as `my-shop`. */
const CONNECT = /^\\c(?:onnect)?[ \t]+(?:-reuse-previous=on "dbname='([^'\\]+)'"|"?([\w.-]+)"?)[ \t;]*$/;
/** They only concern psql. */
const IGNORED = /^\\(?:(?:un)?restrict|encoding) /;

export const isDump = (text: string): boolean => /^-- PostgreSQL database dump\s*$/m.test(text);

const breaksIn = (text: string): string => text.replaceAll(/[^\n]+/g, '');

/** The first thing in the file that cannot be sent. */
export function obstacleIn(text: string): { readonly line: number; readonly text: string } | undefined {
  if (/^(?:PGDMP|toc\.dat\0)/.test(text)) {
    return { line: 1, text: 'schema cannot read this archive of pg_dump: convert it with pg_restore -f dump.sql' };
  }
  for (const { groups: { command, copy, end } = {}, index } of text.matchAll(TOKEN)) {
    const isUnknown = command !== undefined && !CONNECT.test(command) && !IGNORED.test(command);
    if (!isUnknown && (copy === undefined || end !== undefined)) continue;
    return {
      line: 1 + breaksIn(text.slice(0, index)).length,
      text: isUnknown
        ? 'schema cannot run this command of psql: replace it by plain SQL'
        : 'the rows of this COPY do not end with a line \\.: check that the file is complete',
    };
  }
  return undefined;
}

/**
 * A dump loses its own transactions, so that a part can be tried again. It also loses a default that servers before 17 do
 * not know, the schema that each database has, and its encoding, because the text is decoded already.
 */
export function* partsOf(text: string, first: string): Generator<SchemaPart> {
  const isDumped = isDump(text);
  let [line, from] = [1, 0];
  const begin = (database: string) => ({ line, database, sql: '', copies: [] as SchemaPart['copies'][number][] });
  let part = begin(first);
  const add = (sql: string): void => {
    part.sql += sql;
    line += breaksIn(sql).length;
  };
  for (const { 0: all, groups = {}, index } of text.matchAll(TOKEN)) {
    const { command, created, copy, rows = '', ofDump } = groups;
    add(text.slice(from, index));
    from = index + all.length;
    const next = CONNECT.exec(command ?? '')
      ?.slice(1)
      .join('');
    if (next !== undefined || created !== undefined) {
      yield part;
      if (created !== undefined) yield { ...begin(part.database), sql: all, creates: created.replaceAll('"', '') };
      line += breaksIn(all).length;
      part = begin(next ?? part.database);
    } else if (copy !== undefined) {
      add(copy);
      part.copies.push({ line, rows });
      add(breaksIn(rows));
    } else if (command === undefined && !(isDumped && ofDump)) add(all);
  }
  add(text.slice(from));
  yield part;
}
