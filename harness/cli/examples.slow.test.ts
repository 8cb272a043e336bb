/**
 * Runs the examples with real processes through the built command line. Whether a race occurs depends on timing, and a
 * busy machine completes few operations. So each expected verdict may take several seeds, but a correct example must
 * never be invalid.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { realRun } from '../testing/cli/real-run.ts';
import { programFor, reasonToSkip } from '../testing/optional.ts';

const SEEDS = 5;
const LOAD = ['--env', 'local', '--time-limit', '5', '--recovery', '120'];

const missingPackage = (path: string, debian: string) =>
  reasonToSkip('local', existsSync(path) ? undefined : `the package ${debian} is not installed: no ${path}`);
const missingProgram = (program: string) =>
  programFor('local', [program]) === undefined ? `${program} is not on the PATH` : undefined;

const postgres = missingPackage('/usr/lib/postgresql', 'postgresql');
const python = missingProgram('python3');
const nats = missingProgram('nats-server');

interface Example {
  readonly file: string;
  readonly flags: readonly string[];
  readonly valid: boolean;
  /** The reason if the example cannot run on this machine. */
  readonly missing: string | undefined;
}

const examples: readonly Example[] = [
  { file: 'postgres/transactions.ts', flags: ['--nemesis', 'kill@2'], valid: true, missing: postgres },
  { file: 'postgres/transactions.ts', flags: ['--isolation', 'read-committed'], valid: false, missing: postgres },
  { file: 'postgres/bank.ts', flags: [], valid: true, missing: postgres },
  {
    file: 'postgres/bank.ts',
    flags: ['--isolation', 'read committed'],
    valid: false,
    missing: postgres,
  },
  { file: 'tickets/target.ts', flags: ['--nodes', '2'], valid: true, missing: python },
  {
    file: 'tickets/target.ts',
    flags: ['--nodes', '2', '--nemesis', 'handover:primaries@1'],
    valid: false,
    missing: python,
  },
  { file: 'nats/target.ts', flags: ['--nodes', '3'], valid: true, missing: nats },
  // A program for the simulation, which also runs as real processes.
  { file: 'counter/target.ts', flags: ['--nodes', '3', '--nemesis', 'kill@2'], valid: true, missing: undefined },
];

beforeAll(build);

for (const { file, flags, valid, missing } of examples) {
  const name = `${[file, ...flags].join(' ')} is ${valid ? 'valid' : 'invalid'}`;
  test.skipIf(missing !== undefined)(missing === undefined ? name : `${name} (skipped: ${missing})`, async () => {
    const outputs: string[] = [];
    for (let seed = 1; seed <= SEEDS; seed++) {
      const run = await realRun([
        'test',
        '--target',
        join(root, 'examples', file),
        ...LOAD,
        ...flags,
        '--seed',
        `${seed}`,
      ]);
      if (run.results.valid === valid) return;
      if (valid) expect(run.results.valid, run.output).toBe('unknown');
      outputs.push(run.output);
    }
    expect.fail(outputs.join('\n'));
  });
}
