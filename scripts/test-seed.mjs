/** Runs before each test file: gives fast-check the seed of this test run, unless a property names its own. */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.HARNESS_SEED) });
