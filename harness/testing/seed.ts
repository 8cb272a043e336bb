/** The seed of this test run: 1, unless the full run has drawn another one. */
export const SEED = Number(process.env.HARNESS_SEED ?? 1);
