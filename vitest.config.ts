import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';

const pure = '{targets,checkers,nemesis,histories}';
const others = '{harness,bench,examples}';
const slow = '**/*.slow.test.ts';
const seed = './scripts/test-seed.mjs';

/** Quick tests that mock a module. The mock would stay in the worker for the next file. */
const mocking = readdirSync(new URL('harness', import.meta.url), { recursive: true, encoding: 'utf8' })
  .map((file) => `harness/${file.replaceAll('\\', '/')}`)
  .filter((file) => /(?<!\.slow)\.test\.ts$/.test(file))
  .filter((file) => /\bvi\.(?:doM|m)ock\(/.test(readFileSync(new URL(file, import.meta.url), 'utf8')));

export default defineConfig({
  // Examples import the package by its name, which stands for the sources here.
  resolve: { alias: { 'consistency-harness': fileURLToPath(new URL('harness/index.ts', import.meta.url)) } },
  test: {
    // `npm test` runs the quick tests, `npm run test:slow` the others.
    projects: [
      // A new worker for each file would double the time. Each file still gets its own instances of our modules.
      {
        extends: true,
        test: {
          name: 'quick',
          include: [`${others}/**/*.test.ts`],
          exclude: [slow, ...mocking],
          isolate: false,
          setupFiles: [seed, './scripts/test-reset.mjs'],
        },
      },
      { extends: true, test: { name: 'quick-mocking', include: mocking } },
      // These have no global state, so they can share modules, too.
      {
        extends: true,
        test: { name: 'quick-pure', include: [`${pure}/**/*.test.ts`], exclude: [slow], isolate: false },
      },
      { extends: true, test: { name: 'slow', include: [`{${pure},${others}}/${slow}`] } },
    ],
    // The seed of property tests, and of commands without --seed. Only the full run of CI draws a new one.
    env: { HARNESS_SEED: process.env.HARNESS_SEED || '1' },
    unstubEnvs: true,
    setupFiles: seed,
    globalSetup: './scripts/test-setup.mjs',
    // These limits end tests that hang. They are long, because the machine may be busy with other work.
    testTimeout: 600_000,
    hookTimeout: 1_200_000,
    expect: { poll: { timeout: 60_000 } },
    // On two cores the default is one worker, which would leave the second core idle.
    maxWorkers: Math.max(2, availableParallelism() - 1),
  },
});
