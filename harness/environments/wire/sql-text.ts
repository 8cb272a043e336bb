/**
 * What a text of PostgreSQL's SQL or PL/pgSQL says, read once from its tokens and without a grammar. It finds too many
 * names rather than too few: a column counts as a name, too. Only the catalog knows what a name stands for.
 */
import { type Name, outlineOf, splitAt, type Token, tokensIn } from './sql-tokens.ts';

/** By the outline of a statement. The first that fits counts. All others, such as DDL and LOCK, are opaque. */
const KINDS = [
  ['opaque', /^(?:commit|rollback) prepared\b|^(?:\( )*(?:select|with)\b.*(?<!\b(?:insert|merge)) into\b/],
  ['query', /^(?:\( )*(?:select|with|insert|update|delete|merge|values|table|call|do|execute)\b/],
  ['begin', /^(?:begin|start)\b/],
  ['commit', /^(?:commit|end)\b/],
  ['undo', /^rollback(?: work| transaction)? to\b/],
  ['rollback', /^(?:rollback|abort)\b/],
  ['check', /^set constraints\b/],
  ['setting', /^set (?!local |transaction )/],
  ['private', /^(?:set|reset|show|savepoint|release|deallocate)\b/],
  ['notify', /^(?:notify|listen|unlisten)\b/],
] as const;

/** A `setting` lasts for the rest of its connection. It concerns no other connection, and neither does a `private` one. */
export type SqlKind = (typeof KINDS)[number][0];

/** Drivers and ORMs ask a new connection for its version, settings and types. */
const GREETING =
  /^select (?:(?:version|current_schema|current_database) \( \)|set_config \( timezone [^()]*\))(?: as \w+)?$|^show |^select (?:(?!\bfrom\b).)*\bfrom pg_type\b/;
/** The texts whose analysis is kept. */
const CACHE = { texts: 500, length: 10_000 };

export interface Write extends Name {
  readonly verb: 'insert' | 'update' | 'delete';
  /** It finds its rows in a snapshot, so it misses those that are not yet committed. An upsert does not. */
  readonly searches: boolean;
}

/** One statement. */
export interface SqlText {
  readonly kind: SqlKind;
  /** It only prepares its connection. It comes whenever a pool connects, and reads no data. */
  readonly isGreeting: boolean;
  /** `select 1`, with which pools test a connection. In a transaction, it takes the snapshot. */
  readonly isPing: boolean;
  readonly tokens: readonly Token[];
  /** The texts of its tokens, with a space between them. */
  readonly outline: string;
  /** All but the tables that it writes. */
  readonly names: readonly Name[];
  /** The names right after FROM, JOIN and USING: the tables that it most likely reads. */
  readonly sources: readonly string[];
  /** What may be a function. `row.total` can call `total(row)`. */
  readonly calls: readonly Name[];
  readonly writes: readonly Write[];
  /** The names between SET and WHERE. */
  readonly assigned: ReadonlySet<string>;
}

const analysed = new Map<string, readonly SqlText[] | undefined>();

/** Undefined if the text cannot be read with certainty. */
export function statementsIn(sql: string): readonly SqlText[] | undefined {
  if (analysed.has(sql)) return analysed.get(sql);
  const tokens = tokensIn(sql);
  const texts =
    tokens &&
    splitAt(tokens, ';')
      .filter((one) => one.length > 0)
      .map(textOf);
  if (analysed.size >= CACHE.texts) analysed.clear();
  if (sql.length <= CACHE.length) analysed.set(sql, texts);
  return texts;
}

/** Undefined unless the text is exactly one statement. */
export function onlyStatementIn(sql: string): SqlText | undefined {
  const texts = statementsIn(sql);
  return texts?.length === 1 ? texts[0] : undefined;
}

function textOf(tokens: readonly Token[]): SqlText {
  const outline = outlineOf(tokens);
  const [names, calls, writes]: [Name[], Name[], Write[]] = [[], [], []];
  for (const [at, { name, text }] of tokens.entries()) {
    if (name === undefined || text === 'only' || tokens[at + 1]?.text === '.') continue;
    const verbs = verbsBefore(tokens, at);
    if (verbs.includes('insert') && outline.includes(' do update '))
      writes.push({ ...name, verb: 'update', searches: false });
    writes.push(...verbs.map((verb) => ({ ...name, verb, searches: verb !== 'insert' })));
    if (verbs.length > 0) continue;
    names.push(name);
    if (tokens[at + 1]?.text === '(' || name.qualifier !== undefined) calls.push(name);
  }
  const [kind = 'opaque'] = KINDS.find(([, pattern]) => pattern.test(outline)) ?? [];
  const isGreeting = GREETING.test(tokens.map(wordOfGreeting).join(' '));
  const isPing = /^select 1(?: as \w+)?$/.test(outline);
  return {
    kind,
    isGreeting,
    isPing,
    tokens,
    outline,
    names,
    sources: sourcesIn(tokens),
    calls,
    writes,
    assigned: assignedIn(tokens),
  };
}

const sourcesIn = (tokens: readonly Token[]): readonly string[] =>
  tokens
    .filter(({ text }) => text !== 'only')
    .flatMap(({ name }, at, all) =>
      name && /^(?:from|join|using)$/.test(all[at - 1]?.text ?? '') && all[at + 1]?.text !== '(' ? name.name : [],
    );

function wordOfGreeting({ text, name, value }: Token): string {
  if (name?.qualifier === 'pg_catalog') return name.name;
  return value?.toLowerCase() === 'timezone' ? 'timezone' : text;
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
