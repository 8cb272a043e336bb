/**
 * Finds keys with a lifetime that a race writes back after their deletion, such as a session after its logout. The removal of
 * such a key is no fact like others, because it may have expired, and because a cache may lose any key.
 */
import type { Change } from './changes.ts';
import type { Fact } from './facts.ts';
import type { Interleaving } from './interleaving.ts';

interface Played {
  /** The changes of keys with a lifetime that existed before the requests, under the names of their patterns. */
  readonly ofExpiring: readonly Change[];
  readonly interleaving: Interleaving;
}

/** One fact for each pattern with such keys, which no serial run has. */
export function survivorsOf(raced: Played, serial: readonly Played[]): readonly (readonly [string, Fact])[] {
  const deleted = serial.flatMap(({ ofExpiring }) => ofExpiring.filter(isDeleted).map(({ name }) => name));
  return [...new Set(deleted)].flatMap((name) => {
    const countIn = ({ ofExpiring }: Played, fits: (change: Change) => boolean): number =>
      ofExpiring.filter((change) => change.name === name && fits(change)).length;
    const always = (fits: (change: Change) => boolean): number => Math.min(...serial.map((one) => countIn(one, fits)));
    const undeleted = always(isDeleted) - countIn(raced, isGone);
    // After a logout, the next visit may store a guest under the same key.
    const untouched = always((change) => isDeleted(change) || !isGone(change)) - countIn(raced, () => true);
    const survivors = Math.max(undeleted, untouched);
    if (survivors <= 0 || !raced.interleaving.writesBack(name)) return [];
    const fact: Fact = { text: `${survivors}`, of: name, path: name, about: 'removed', expires: true, isSafe: false };
    return [[`deleted keys of ${name} that come back`, fact] as const];
  });
}

const isDeleted = (change: Change): boolean => change.isDeleted === true;
const isGone = ({ after }: Change): boolean => after === undefined;
