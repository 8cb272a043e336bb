/** What a statement touches, and whether the order of two statements can matter. */

/** The names stand for tables, keys and locks, each with its server. */
export interface Touched {
  readonly reads: ReadonlySet<string>;
  /** Changed or locked by a transaction that is still open. A plain read does not notice that. */
  readonly locks: ReadonlySet<string>;
  /** Changed or unlocked for all others. */
  readonly writes: ReadonlySet<string>;
}

/** `all` is for what is not understood. It conflicts with every statement. */
export type Footprint = Touched | 'all';

/**
 * The tables and keys whose contents a statement itself reads and changes, and the host that it calls. They are named as
 * in serial/changes.ts. A plain insert does not read its table.
 */
export type Access = { readonly reads: ReadonlySet<string>; readonly writes: ReadonlySet<string> } | 'all';

export const NO_ACCESS: Access = { reads: new Set(), writes: new Set() };

/** Whether they could conflict if they used the same rows. */
export const mayConflict = (a: Footprint, b: Footprint): boolean => conflict(a, b);

export function conflict(a: Footprint, b: Footprint): boolean {
  if (a === 'all' || b === 'all') return true;
  return disturbs(a, b) || disturbs(b, a) || meet(a.locks, b.locks);
}

/** Neither reads what the other writes, as with two inserts into an audit table. Their order seldom matters. */
export const isWeak = (a: Footprint, b: Footprint): boolean =>
  a !== 'all' && b !== 'all' && !meet(a.writes, b.reads) && !meet(b.writes, a.reads);

const disturbs = ({ writes }: Touched, other: Touched): boolean =>
  meet(writes, other.reads) || meet(writes, other.locks) || meet(writes, other.writes);

function meet(some: ReadonlySet<string>, others: ReadonlySet<string>): boolean {
  for (const name of some) if (others.has(name)) return true;
  return false;
}

export function together(footprints: readonly Footprint[]): Footprint {
  const known = footprints.filter((one) => one !== 'all');
  if (known.length < footprints.length) return 'all';
  const all = (field: keyof Touched) => new Set(known.flatMap((one) => [...one[field]]));
  return { reads: all('reads'), locks: all('locks'), writes: all('writes') };
}

export const mayWrite = (footprint: Footprint): boolean => footprint === 'all' || footprint.writes.size > 0;
