/**
 * Finds a planted bug for tests of failure reports: its first seeds are valid, and a later one is not linearizable. The
 * bug is searched for, because every change to the target can change which bug that is.
 */

import { targets } from '../../definitions/names.ts';
import { type HuntedBug, huntBug } from '../../search/hunt.ts';

interface ElusiveBug {
  readonly name: string;
  /** The first seed that shows the bug, from 2 to 10. */
  readonly seed: number;
  /** The arguments that reproduce the bug, without `harness`. */
  readonly typed: string;
}

/** Tried first, because each bug that does not fit costs up to ten runs in each test file. */
const LIKELY = 'retry-applied-twice';

export async function elusiveBug(): Promise<ElusiveBug> {
  // Goes on from the end of the list, because the first bugs are found by invariants and not by linearizability.
  const { bugs } = targets.raft;
  for (const bug of [...bugs.filter(({ name }) => name === LIKELY), ...bugs.toReversed()]) {
    const { name, checker, seed, replay }: HuntedBug = await huntBug('raft', bug, { seed: 1, maxRuns: 10 });
    if (checker !== 'linearizable' || seed === null || seed === 1 || replay === null) continue;
    return { name, seed, typed: replay.replace('npx --no-install harness ', '') };
  }
  throw new Error('no bug is found by linearizability at a seed from 2 to 10');
}
