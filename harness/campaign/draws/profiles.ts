/** The table of profiles. No single kind of run finds all kinds of bugs, so a campaign mixes the rows of the folder `rows`. */
import type { Subject } from './profile.ts';
import { ADVERSARIAL_ROWS } from './rows/adversarial.ts';
import { CLUSTER_ROWS } from './rows/clusters.ts';
import { CROWDED_ROWS } from './rows/crowded.ts';
import { FOCUSED_ROWS } from './rows/focused.ts';
import type { Row } from './rows/row.ts';
import { SEARCH_ROWS } from './rows/searches.ts';
import { TIMED_ROWS } from './rows/timed.ts';

/** Another order changes the plans of every seed. */
export const PROFILES: readonly Row[] = [
  ...CLUSTER_ROWS,
  ...ADVERSARIAL_ROWS,
  ...TIMED_ROWS,
  ...FOCUSED_ROWS,
  ...CROWDED_ROWS,
  ...SEARCH_ROWS,
];

/** A profile that is made for one fault is of no use with other ones. */
export const rowsFor = (subject: Subject): readonly Row[] =>
  PROFILES.filter(
    ({ shares, when, onlyFault }) =>
      subject.kind in shares && (when?.(subject) ?? true) && !(onlyFault && subject.hasGivenFaults),
  );

export const profileSummary = (name: string): string => PROFILES.find((row) => row.name === name)?.summary ?? name;
