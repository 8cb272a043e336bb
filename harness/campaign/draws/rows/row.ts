/** What a row of the table of profiles can say, and the values that rows of several files share. */
import type { Baseline } from '../../../../nemesis/traits.ts';
import { choices, isFixed, range } from '../../entry.ts';
import type { Kind, Profile, Subject } from '../profile.ts';

export interface Row extends Profile {
  /** For the summary, as in "120 with heavy load". Default: the name. */
  readonly summary?: string;
  /**
   * The kinds to which it applies, each with its part of the time, relative to the other rows. A profile with cheap runs
   * therefore gets more of them. Rows with `turn` share every fifth run instead, which suits faults that `secondsOf` ignores.
   */
  readonly shares: { readonly [kind in Kind]?: number | 'turn' };
  when?(subject: Subject): boolean;
  /** It also makes one of the baseline runs, under this name. */
  readonly baseline?: string;
  /** It repeats the baseline runs whose faults have this length, and has no values of its own. */
  readonly repeats?: Baseline['length'];
}

/** A user who names the faults has chosen the focus. */
export const choosesFaults = ({ entry }: Subject): boolean => !isFixed(entry, 'nemeses');

/** Swarm testing with the amounts of the entry, which allows anything that the entry does. */
export const LONG = {
  name: 'long',
  nemesisCounts: [0, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 3, 3, 3, 4, 5, 6],
  failoverSeconds: [0, 0, 0.05, 0.2, 1],
  zones: 0.1,
} satisfies Profile;

export const SMALL = {
  failoverSeconds: [0, 0, 0, 0, 0.05, 0.2],
  zones: 0.05,
  readBack: 0.5,
  faults: 'aimed',
  isSmall: true,
} as const;

export const FEW_NODES = choices(3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5);
/** The next write repairs a key, so with few keys only the last fault of a run would be tested. */
export const MANY_KEYS = { keyCount: range(20, 80) };
