/**
 * Flags that several commands share: how to check linearizability (algorithm, time and memory limits), the name of a
 * model, and the number of parallel runs.
 */

import { algorithmNames } from '../../checkers/index.ts';
import type { LinearizableOptions } from '../../checkers/linearizable/index.ts';
import { modelFor, models } from '../../checkers/models/index.ts';
import { UserError } from '../core/errors.ts';
import { lookUp } from '../core/input.ts';
import { freshSeed } from '../core/random.ts';
import type { Flags } from './command.ts';
import type { Values } from './config.ts';

/** WebAssembly can address at most 4 GiB. */
const MAX_MEBIBYTES = 4_095;
const MS_PER_SECOND = 1_000;

export const JUDGING_FLAGS = {
  algorithm: {
    group: 'Judging:',
    describe:
      'Linearizability algorithm: auto (a fast one for the model if possible, otherwise a search), jit, wgl or another',
    fallback: 'auto',
    isConfigurable: false,
    values: () => algorithmNames,
  },
  'time-limit': {
    group: 'Judging:',
    describe: 'Stop checking after this many seconds; the verdict is then unknown',
    isConfigurable: false,
  },
  memory: {
    group: 'Judging:',
    describe: 'Memory limit of the search in MiB; the verdict is unknown if it needs more',
    fallback: 1_024,
    isConfigurable: false,
  },
} as const satisfies Flags;

export function judgingOf(values: Values): LinearizableOptions {
  const algorithm = values.text('algorithm');
  const known = Object.fromEntries(algorithmNames.map((name) => [name, name]));
  const seconds = values.number('time-limit');
  if (seconds !== undefined && seconds <= 0) {
    throw new UserError(`--time-limit must be a number of seconds above 0, got ${seconds}`);
  }
  const mebibytes = values.wholeNumber('memory', { low: 1, high: MAX_MEBIBYTES });
  return {
    ...(algorithm === undefined ? {} : { algorithm: lookUp('algorithm', known, algorithm) }),
    ...(seconds === undefined ? {} : { timeLimitMs: seconds * MS_PER_SECOND }),
    ...(mebibytes === undefined ? {} : { memoryLimitBytes: mebibytes * 2 ** 20 }),
  };
}

/** More parallel runs would need more memory than machines have. */
const MAX_JOBS = 256;

export const JOBS_FLAG = {
  jobs: {
    group: 'Speed:',
    describe: 'Number of simulated runs in parallel, one per core',
    fallback: 'number of cores',
  },
} as const satisfies Flags;

export function jobsOf(values: Values): number | undefined {
  return values.wholeNumber('jobs', { low: 1, high: MAX_JOBS });
}

export const modelNames = (): readonly string[] => Object.keys(models);

/**
 * The full name of the model, including the start state that may follow a colon (`semaphore:3`). Refuses an unknown
 * model.
 */
export function modelNamed(name: string): string {
  const [base = name] = name.split(':', 1);
  lookUp<{ readonly name: string }>('model', models, base);
  // The state stays in the name even if it is the default, as in semaphore:2, because it is then not assumed.
  modelFor(name);
  return name;
}

/** The seed of a command without --seed: that of the variable HARNESS_SEED, or else a new one. */
export function defaultSeed(): number {
  const text = process.env.HARNESS_SEED?.trim() ?? '';
  if (text === '') return freshSeed();
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new UserError(`HARNESS_SEED must be a whole number from 0 to ${Number.MAX_SAFE_INTEGER}, got ${text}`);
}
