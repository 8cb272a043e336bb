/** Runs before each test file: gives fast-check the seed of this test run, and shortens tables for the gate. */
import * as fc from 'fast-check';
import { beforeAll } from 'vitest';
import { compileForRuns, compileForSmallChecks } from '../harness/core/compiler.ts';
import { skipOtherRows } from '../harness/testing/rows.ts';

// A test file is over before most optimized code pays off, and the compiler takes its time from the other workers.
compileForRuns();
if (!process.execArgv.some((flag) => flag.startsWith('--interrupt-budget'))) compileForSmallChecks();

fc.configureGlobal({ seed: Number(process.env.HARNESS_SEED) });

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the names of fixtures from this pattern
beforeAll(({}, file) => skipOtherRows(file));
