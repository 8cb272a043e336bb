/**
 * `crash:first-start`. Its crashes come before the history begins, so it makes no decisions: it asks the environment for
 * them, and reports their number at the healing. harness/environments/sim/services/first-starts.ts carries them out.
 */
import { UserError } from '../../harness/core/errors.ts';
import type { FirstStartFault } from '../aiming/node-event.ts';
import { sum } from '../aiming/victims.ts';
import type { Nemesis } from '../nemesis.ts';

export const FIRST_START_SUMMARY =
  'each point of the very first start, whose files stay un-synced; for simulated programs, only by name';

/** The words that may follow, each with the state in which it leaves the disk. */
export const FIRST_START_STATES = {
  power: 'lose',
  torn: 'tear',
  'last-write': 'keep-last',
  'lose-names': 'lose-names',
  reorder: 'reorder',
  kill: 'kill',
} as const;

export const isFirstStartFault = (word: string): word is FirstStartFault => Object.hasOwn(FIRST_START_STATES, word);

export const namesFirstStart = (nemesis: string): boolean => /^crash:(.*\+)?first-start\b/.test(nemesis);

export function firstStart(shape: string): Nemesis<'process'> {
  const name = `crash:${shape}`;
  const words = shape.split('+').filter((word) => word !== 'first-start');
  if (!words.every(isFirstStartFault)) {
    const known = Object.keys(FIRST_START_STATES).join(', ');
    throw new UserError(`nemesis crash:first-start takes only the words ${known}: remove the others`);
  }
  return {
    name,
    summary: FIRST_START_SUMMARY,
    needs: ['process'],
    bites: 'first starts interrupted',
    firstStart: words,
    next: () => undefined,
    invoke: async () => ({ bites: 0 }),
    async heal({ process: { firstStartCrashes: crashPoints = {} } }) {
      const rounds = sum(Object.values(crashPoints));
      const noEffect = 'no node without `founding` wrote a file between `local.prepare` and its readiness';
      return { bites: rounds, detail: rounds > 0 ? { rounds, crashPoints } : { noEffect } };
    },
  };
}
