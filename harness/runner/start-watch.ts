/** Lets a user tell a slow start of simulated services from a hang. It uses real time, so it adds no event to the run. */
import type { Target } from '../../targets/target.ts';
import { nsToSeconds } from '../core/time.ts';
import type { RunClock } from '../environments/environment.ts';
import { START_TIMEOUT_S } from '../environments/launch/supervisor.ts';
import type { RunOptions } from './run-options.ts';
import type { RunWriter } from './storing/run-writer.ts';

const INTERVAL_MS = 1_000;

/** Writes the logs and reports the progress, from `follow` until `end`. Migrations have a clock of their own. */
export function watchStart(program: ReturnType<Target['run']>, writer: RunWriter, options: RunOptions) {
  const limitSeconds = (program.kind === 'service' ? program.startsWithinSeconds : undefined) ?? START_TIMEOUT_S;
  const startedAtMs = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const end = (): void => {
    clearInterval(timer);
    timer = undefined;
  };
  const follow = (clock: RunClock): void => {
    end();
    timer = setInterval(() => {
      writer.flush();
      options.onStarting?.({
        realSeconds: (performance.now() - startedAtMs) / 1_000,
        simulatedSeconds: nsToSeconds(clock.now()),
        limitSeconds,
        logFolder: writer.logFolder,
      });
    }, INTERVAL_MS).unref();
  };
  return { follow, end };
}
