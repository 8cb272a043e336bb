/** A disturbed run is repeated alone, and its violation becomes unknown if it does not come again. So few runs may count as disturbed. */
import { expect, test } from 'vitest';
import { StartFailure } from '../core/errors.ts';
import { DEFAULTS } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import type { Finished, Task } from '../search/engine.ts';
import { type Seat, TICK_MS } from '../search/side-by-side.ts';
import { mayBeDisturbed } from './disturbed.ts';

/** A sixth of this time for recovery is two ticks. */
const taskWith = (nemesis: string): Task => ({
  plan: planOf({ ...DEFAULTS, nemesis, seed: 1, recoverySeconds: (12 * TICK_MS) / 1_000 }),
});

const seatWith = (overloadedTicks: readonly number[]): Seat => ({
  hadCompany: true,
  leave: () => undefined,
  ...(overloadedTicks.length > 0 && {
    overload: 'timers were 400 ms late',
    overloadsMs: overloadedTicks.map((tick) => tick * TICK_MS),
  }),
});

const LONG = [0, 1, 2, 3, 4, 5];

test.each([
  ['linearizable', false, 'kill', [], false],
  ['linearizable', true, 'kill', LONG, false],
  ['linearizable', false, 'kill', [0], true],
  ['linearizable', 'unknown', 'pause', [0], true],
  ['linearizable', false, 'pause', LONG, false],
  ['isolation', false, 'kill,pause', LONG, false],
  ['terms', false, 'pause', LONG, false],
  ['term-leaders', false, 'pause', LONG, false],
  ['nodes', false, 'pause', LONG, false],
  ['liveness', false, 'pause', [0, 1], false],
  ['liveness', false, 'pause', [0, 1, 11], true],
  ['liveness', false, 'pause', [0, 1, 12], false],
  ['liveness', false, 'pause', [0, 20, 21, 22], true],
] as const)('%s is %s under %s, with overload in the ticks %j: %s', (checker, valid, nemesis, ticks, expected) => {
  const outcome = { valid, problems: valid === true ? {} : { [checker]: { valid, because: 'a reason' } } };
  const finished = { task: taskWith(nemesis), outcome, cpuMs: 0 } as Finished<Task>;
  expect(mayBeDisturbed(finished, seatWith(ticks), undefined)).toBe(expected);
});

test.each([
  [new StartFailure('n1 is not ready'), true, true],
  [new StartFailure('n1 is not ready'), false, false],
  [new Error('a bug'), true, false],
])('%s, beside other runs: %s, gives %s', (error, hadCompany, expected) => {
  expect(mayBeDisturbed({ task: taskWith('kill'), error }, { ...seatWith([]), hadCompany }, undefined)).toBe(expected);
});
