/** Which isolation levels an anomaly rules out, and what follows for the other levels. */
import { implies, type LevelName, levelNames } from '../../histories/isolation-levels.ts';

export { implies, type LevelName, levelNames } from '../../histories/isolation-levels.ts';

/** Whether each level held. `unknown`: the history does not show it, or the search was given up. */
export type Levels = { readonly [level in LevelName]: boolean | 'unknown' };

/**
 * The names of anomalies are those of Elle. Cycles are named after the dependencies in them (`nameOfCycle`).
 *
 * - internal: a transaction does not see its own writes, or reads one version and then another
 * - garbage-read: a read of a value that nobody wrote
 * - predicate-read-miss: a read lacks a row that was always there, or has one that does not match its condition
 * - fractured-read: a transaction saw one write of another one, but not its other write
 * - lost-update: a write came between the read and the write of a key by another transaction (Adya's G-cursor)
 */
export const ANOMALIES = {
  'duplicate-elements': ['read-uncommitted'],
  G0: ['read-uncommitted'],
  G1a: ['read-committed'],
  G1b: ['read-committed'],
  G1c: ['read-committed'],
  'dirty-update': ['read-committed'],
  'incompatible-order': ['read-committed'],
  'future-read': ['read-committed'],
  'garbage-read': ['read-committed'],
  'predicate-read-miss': ['read-committed'],
  internal: ['read-atomic'],
  'fractured-read': ['read-atomic'],
  'lost-update': ['cursor-stability'],
  'G-single-item': ['parallel-snapshot-isolation', 'repeatable-read'],
  'G-single': ['parallel-snapshot-isolation'],
  'G-nonadjacent-item': ['snapshot-isolation', 'repeatable-read'],
  'G-nonadjacent': ['snapshot-isolation'],
  'G2-item': ['repeatable-read'],
  G2: ['serializable'],
  'G0-process': ['strong-session-read-uncommitted'],
  'G1c-process': ['strong-session-read-committed'],
  'G-single-item-process': ['strong-session-snapshot-isolation'],
  'G-single-process': ['strong-session-snapshot-isolation'],
  'G-nonadjacent-item-process': ['strong-session-snapshot-isolation'],
  'G-nonadjacent-process': ['strong-session-snapshot-isolation'],
  'G2-item-process': ['strong-session-serializable'],
  'G2-process': ['strong-session-serializable'],
  'G0-realtime': ['strong-read-uncommitted'],
  'G1c-realtime': ['strong-read-committed'],
  'G-single-item-realtime': ['strong-snapshot-isolation'],
  'G-single-realtime': ['strong-snapshot-isolation'],
  'G-nonadjacent-item-realtime': ['strong-snapshot-isolation'],
  'G-nonadjacent-realtime': ['strong-snapshot-isolation'],
  'G2-item-realtime': ['strict-serializable'],
  'G2-realtime': ['strict-serializable'],
} as const satisfies { readonly [name: string]: readonly LevelName[] };

/** The name of an anomaly of transactions, such as `G2-item`. */
export type AnomalyName = keyof typeof ANOMALIES;

/** Collects what is known about the levels, and derives the rest from it. */
export class LevelFindings {
  readonly #known = new Map<LevelName, boolean>();

  /** This level was proven to hold, and with it all that it implies. */
  holds(level: LevelName): void {
    for (const other of levelNames) if (implies(level, other) && !this.#known.has(other)) this.#known.set(other, true);
  }

  /** This level was proven to be violated, and with it all that imply it. */
  ruleOut(level: LevelName): void {
    for (const other of levelNames) if (implies(other, level)) this.#known.set(other, false);
  }

  of(level: LevelName): boolean | 'unknown' {
    return this.#known.get(level) ?? 'unknown';
  }

  all(): Levels {
    return Object.fromEntries(levelNames.map((level) => [level, this.of(level)])) as Levels;
  }
}

/** The strongest levels that held: no other one that held implies them. */
export function strongestOf(levels: Levels): readonly LevelName[] {
  const held = levelNames.filter((level) => levels[level] === true);
  return held.filter((level) => !held.some((other) => other !== level && implies(other, level)));
}

/** The weakest levels that were violated: all that they imply held, or is unknown. */
export function weakestViolated(levels: Levels): readonly LevelName[] {
  const violated = levelNames.filter((level) => levels[level] === false);
  return violated.filter((level) => !violated.some((other) => other !== level && implies(level, other)));
}
