/** The clock of a run in real time. It uses the monotonic clock of the machine, which clock faults do not change. */
import type { Timer } from '../../../targets/runtime.ts';
import { NS_PER_MS } from '../../core/time.ts';
import { timerDelayMs } from '../../core/time-limit.ts';
import type { RunClock } from '../environment.ts';
import { machineNs } from './node/clock.ts';

export class RealClock implements RunClock {
  readonly startNs = machineNs();
  readonly slackNs = 20 * NS_PER_MS;

  now(): number {
    return machineNs() - this.startNs;
  }

  at(timeNs: number, fire: () => void): Timer {
    let timeout: NodeJS.Timeout | undefined;
    const wait = (): void => {
      const ms = (timeNs - this.now()) / NS_PER_MS;
      // The event loop rounds, and may fire up to 1 ms early.
      if (ms <= 0 && timeout !== undefined) fire();
      else timeout = setTimeout(wait, timerDelayMs(ms));
    };
    wait();
    return { cancel: () => clearTimeout(timeout) };
  }
}
