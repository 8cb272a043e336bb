/**
 * The isolation levels of transactions, from the weakest to the strongest. The definitions are those of Adya (Weak
 * Consistency, 1999), and of Cerone and Gotsman (Analysing Snapshot Isolation, JACM 2018) for the forms of snapshot
 * isolation. `strong-session` adds the order of each client, `strong` and `strict` the order in real time.
 */

/** Each level with the weaker ones that it implies. Every level comes after those. */
const IMPLIED = {
  'read-uncommitted': [],
  'read-committed': ['read-uncommitted'],
  'read-atomic': ['read-committed'],
  'cursor-stability': ['read-committed'],
  'parallel-snapshot-isolation': ['read-atomic', 'cursor-stability'],
  'snapshot-isolation': ['parallel-snapshot-isolation'],
  'repeatable-read': ['read-atomic', 'cursor-stability'],
  serializable: ['snapshot-isolation', 'repeatable-read'],
  'strong-session-read-uncommitted': ['read-uncommitted'],
  'strong-session-read-committed': ['read-committed', 'strong-session-read-uncommitted'],
  'strong-session-snapshot-isolation': ['snapshot-isolation', 'strong-session-read-committed'],
  'strong-session-serializable': ['serializable', 'strong-session-snapshot-isolation'],
  'strong-read-uncommitted': ['strong-session-read-uncommitted'],
  'strong-read-committed': ['strong-session-read-committed', 'strong-read-uncommitted'],
  'strong-snapshot-isolation': ['strong-session-snapshot-isolation', 'strong-read-committed'],
  'strict-serializable': ['strong-session-serializable', 'strong-snapshot-isolation'],
} as const satisfies { readonly [level: string]: readonly string[] };

/** The name of an isolation level, such as `serializable`. */
export type LevelName = keyof typeof IMPLIED;

/** All isolation levels. Each one comes after those that it implies. */
export const levelNames = Object.keys(IMPLIED) as readonly LevelName[];

/** Whether a history that satisfies `level` also satisfies `other`. */
export function implies(level: LevelName, other: LevelName): boolean {
  return level === other || IMPLIED[level].some((weaker) => implies(weaker, other));
}
