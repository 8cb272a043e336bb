/** Runs before each test file: gives fast-check the seed of this test run. */
import * as fc from 'fast-check';
import { compileForRuns, compileForSmallChecks } from '../harness/core/compiler.ts';

// A test file is over before most optimized code pays off, and the compiler takes its time from the other workers.
compileForRuns();
if (!process.execArgv.some((flag) => flag.startsWith('--interrupt-budget'))) compileForSmallChecks();

fc.configureGlobal({ seed: Number(process.env.HARNESS_SEED) });
