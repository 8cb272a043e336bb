/** What a statement touches, and whether the order of two statements can matter. */

/** The names stand for tables, keys and locks, each with its server. */
export interface Touched {
  readonly reads: ReadonlySet<string>;
  /** Changed or locked by a transaction that is still open. A plain read does not notice that. */
  readonly locks: ReadonlySet<string>;
  /** Changed or unlocked for all others. */
  readonly writes: ReadonlySet<string>;
  /** For the tables of which it touches only some rows. They can be compared only within one episode. */
  readonly rows?: ReadonlyMap<string, readonly Rows[]>;
}

/** The rows of a table that have these values in these columns, before and after a statement. */
export interface Rows {
  readonly values: ReadonlyMap<string, string>;
  /** `checked`: a foreign key only needs them to exist. `spared`: the statement cannot disturb such a check. */
  readonly keys?: 'checked' | 'spared';
}

export const ALL_ROWS: readonly Rows[] = [{ values: new Map() }];

/** `all` is for what is not understood. It conflicts with every statement. */
export type Footprint = Touched | 'all';

/**
 * The tables and keys whose contents a statement itself reads and changes, and the host that it calls. They are named as
 * in serial/copy.ts. A plain insert does not read its table.
 */
export type Access = { readonly reads: ReadonlySet<string>; readonly writes: ReadonlySet<string> } | 'all';

/** Where a statement to PostgreSQL may write. */
export interface Destination {
  /** The service of its server. */
  readonly service: string | undefined;
  /** As its server calls it. */
  readonly database: string | undefined;
  readonly foreignTables: readonly string[];
}

export const NO_ACCESS: Access = { reads: new Set(), writes: new Set() };

export const conflict = (a: Footprint, b: Footprint): boolean =>
  a === 'all' || b === 'all' || contested(a, b).some((name) => shareRows(a, b, name));

/** Neither reads what the other writes, as with two inserts into an audit table. Their order seldom matters. */
export const isWeak = (a: Footprint, b: Footprint): boolean =>
  a !== 'all' &&
  b !== 'all' &&
  ![...common(a.writes, b.reads), ...common(b.writes, a.reads)].some((name) => shareRows(a, b, name));

const contested = (a: Touched, b: Touched): readonly string[] => [
  ...[...a.writes].filter((name) => touches(b, name)),
  ...[...b.writes].filter((name) => touches(a, name)),
  ...common(a.locks, b.locks),
];

const touches = ({ reads, locks, writes }: Touched, name: string): boolean =>
  reads.has(name) || locks.has(name) || writes.has(name);

const common = (some: ReadonlySet<string>, others: ReadonlySet<string>) => [...some].filter((name) => others.has(name));

const rowsOf = ({ rows }: Touched, name: string): readonly Rows[] => rows?.get(name) ?? ALL_ROWS;

const shareRows = (a: Touched, b: Touched, name: string): boolean =>
  rowsOf(a, name).some((some) => rowsOf(b, name).some((others) => !areApart(some, others)));

function areApart(a: Rows, b: Rows): boolean {
  if (a.keys && b.keys && (a.keys === 'checked' || b.keys === 'checked')) return true;
  return [...a.values].some(([column, value]) => value !== (b.values.get(column) ?? value));
}

export function together(footprints: readonly Footprint[]): Footprint {
  const known = footprints.filter((one) => one !== 'all');
  if (known.length < footprints.length) return 'all';
  const all = (field: 'reads' | 'locks' | 'writes') => new Set(known.flatMap((one) => [...one[field]]));
  const tables = new Set(known.flatMap(({ rows }) => [...(rows?.keys() ?? [])]));
  const rowsIn = (name: string) => [...new Set(known.flatMap((one) => (touches(one, name) ? rowsOf(one, name) : [])))];
  const rows = new Map([...tables].map((name) => [name, rowsIn(name)]));
  return { reads: all('reads'), locks: all('locks'), writes: all('writes'), rows };
}

export const mayWrite = (footprint: Footprint): boolean => footprint === 'all' || footprint.writes.size > 0;
