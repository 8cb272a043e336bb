/**
 * Delays the statements of a request without a rival as a race has delayed them. What changes then, such as a measured
 * time or an expired lock, is an effect of the gate, and no race.
 */
import type { RunClock } from '../../environments/environment.ts';
import { labelOf } from '../labels.ts';
import type { Chooser } from '../race.ts';
import type { Stage } from '../stage.ts';

export interface TimedStep {
  readonly actor: number;
  readonly label: string;
  readonly atNs: number;
}

/** Adds each step of the chooser to `steps`. */
export const timing = (chooser: Required<Chooser>, clock: RunClock, steps: TimedStep[]): Chooser => ({
  awaited: () => chooser.awaited(),
  choose(offered) {
    const step = chooser.choose(offered);
    steps.push({ actor: step.actor, label: step.label, atNs: clock.now() });
    return step;
  },
});

/** Holds each of these statements until its time, counted from now, while `work` runs. */
export async function paced<T>(stage: Stage, steps: readonly TimedStep[], work: () => Promise<T>): Promise<T> {
  const { gate, clock } = stage;
  const [beganNs, left] = [clock.now(), [...steps]];
  const timers: { cancel(): void }[] = [];
  gate.listen({
    arrived(statement) {
      const at = statement.isBoundary ? left.findIndex(({ label }) => label === labelOf(statement)) : -1;
      const [step] = at < 0 ? [] : left.splice(at, 1);
      if (step === undefined || beganNs + step.atNs <= clock.now()) return false;
      timers.push(clock.at(beganNs + step.atNs, () => statement.connection.pass(statement)));
      return true;
    },
    answered: () => false,
    closed: () => undefined,
  });
  return work().finally(() => {
    for (const timer of timers) timer.cancel();
    gate.listen(undefined);
  });
}
