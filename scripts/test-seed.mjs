/** Runs before each test file: gives fast-check the seed of this test run. */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.HARNESS_SEED) });
