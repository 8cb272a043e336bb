import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { builtProduct } from './scripts/test-built.mjs';

const pure = '{targets,checkers,nemesis,histories}';
const others = '{harness,bench,examples}';
const slow = '**/*.slow.test.ts';
const seed = './scripts/test-seed.mjs';
const reset = './scripts/test-reset.mjs';

/** Tests that mock or reload a module. The mock would stay in a shared worker for the next file, and built modules would ignore it. */
const mocking = readdirSync(new URL('harness', import.meta.url), { recursive: true, encoding: 'utf8' })
  .map((file) => `harness/${file.replaceAll('\\', '/')}`)
  .filter((file) => file.endsWith('.test.ts'))
  .filter((file) => {
    const text = readFileSync(new URL(file, import.meta.url), 'utf8');
    const spiesOnExport = /^import \* as (\w+) .*\.spyOn\(\1,/ms.test(text);
    return /\bvi\.(?:doMock|mock|resetModules)\(/.test(text) || (file.includes('.slow.') && spiesOnExport);
  });

/**
 * Slow suites that share their workers, and so the loaded and compiled product. A suite that sets a secret or starts a
 * service in the worker itself must not be here, because a process remembers its secrets and keeps its threads.
 */
const sharing = [
  `${pure}/*/**/*`,
  'checkers/findings',
  'examples/stake/evidence',
  'bench/{checker,histories,transactions}/*',
  'harness/campaign/{draws/campaign,journal,tested-code}',
  'harness/cli/{cause-steps,causes,explaining,harder-search,headlines,help,inspect-node,known-answers,other-tools}',
  'harness/cli/{one-screen,progress,regressions,replay-kinds,same-verdict,series,unchecked}',
  'harness/cli/commands/{bugs,diff,inspect,report,shrink}',
  'harness/{actions/short-runs,explain/story,generators/laws,report/formats/formats}',
  'harness/runner/**/{clients,drawn-probe,step-bounds}',
  'harness/runner/**/{coverage,determinism,fail-fast,final-check,new-old-inversion,run-writer,script,survival}',
  'harness/search/{claims,event-faults-protocols,hunt,repair/nearby,shrink}',
  'harness/workloads/{all-saboteurs,forms,locks,ready,saboteurs,transactions,maelstrom/definitions,maelstrom/runs}',
  'harness/workloads/api/{saboteurs,saboteur-seeds}',
  'harness/testing/fuzz/alarms/false-alarms',
  'harness/{report/layout,serve/routes,definitions/wrapper/saboteurs,testing/ci/nightly}',
  'harness/runner/{run,faults/impossible-start,promises/final-probe}',
  'harness/{core-targets,episodes/orders,generators/threads,explain/stored-run,explain/cause/services/databases/conversations}',
  'harness/campaign/{features,scope,trends,verdict,draws/left-out,draws/short-runs}',
  'harness/cli/{initial-states,judge-history,judge-transactions,recorded-histories,commands/check,commands/list,commands/test}',
  'harness/environments/**/{file-damage,file-steps,file-system,leftovers,proxy,tcp}',
  'harness/report/{episode-fit,html/faults,html/operations}',
  'harness/runner/{raft-sizes,ending/early-end,promises/promises}',
  'harness/search/**/{run-pool,same-bug,scenarios,trial,trials}',
  // These run the product only in other processes.
  'harness/cli/{etcd-members,examples,postgres,process,reach,real-episodes,real-processes,scenarios,scripted}',
  'harness/cli/{help-examples,secrets,shared-store,stopped-searches,upgrades,workers,commands/campaign-nights}',
  'harness/testing/releases/comparison/compare',
  'harness/testing/ci/checkout',
  'harness/testing/equal-verdicts/*',
].map((name) => `${name}.slow.test.ts`);

/** Quick tests that need their own worker, because a process remembers its secrets and the code of users. */
const alone = [
  'harness/{core/secrets,runner/storing/hidden-run,runner/verdict/outside-calls,workloads/api/answer-tokens}',
  'harness/definitions/{clients/api,user-code/user-code}',
  'harness/{explain/activity/stream-pieces,runner/watchers/node-logs}',
  // Otherwise their tests with containers are skipped.
  ...(process.env.HARNESS_REQUIRE?.includes('docker') ? ['harness/**/*-docker', 'harness/environments/docker/*'] : []),
].map((name) => `${name}.test.ts`);

export default defineConfig({
  resolve: {
    alias: {
      // Examples import the package by its name, which stands for the sources here.
      'consistency-harness': fileURLToPath(new URL('harness/index.ts', import.meta.url)),
    },
  },
  test: {
    // `npm test` runs the quick tests, `npm run test:slow` the others.
    projects: [
      {
        extends: true,
        plugins: [builtProduct({ followsEdits: true })],
        test: {
          name: 'quick',
          include: [`{${pure},${others}}/**/*.test.ts`],
          exclude: [slow, ...mocking, ...alone],
          isolate: false,
          setupFiles: [reset, './scripts/test-leftovers.mjs'],
        },
      },
      {
        extends: true,
        plugins: [builtProduct({ followsEdits: true })],
        test: { name: 'quick-alone', include: alone, exclude: [slow, ...mocking] },
      },
      { extends: true, test: { name: 'quick-mocking', include: mocking, exclude: [slow] } },
      {
        extends: true,
        plugins: [builtProduct()],
        test: { name: 'slow', include: [`{${pure},${others}}/${slow}`], exclude: [...mocking, ...sharing] },
      },
      {
        extends: true,
        plugins: [builtProduct()],
        test: { name: 'slow-sharing', include: sharing, exclude: mocking, isolate: false, setupFiles: [reset] },
      },
      { extends: true, test: { name: 'slow-mocking', include: mocking.filter((file) => file.includes('.slow.')) } },
    ],
    env: {
      HARNESS_IS_BUILT: '1',
      // The programs of our tests call no real host, so they also run on machines without network namespaces.
      HARNESS_ALLOW_OPEN_NETWORK: '1',
      // The seed of property tests, and of commands without --seed. Only the full run of CI draws a new one.
      HARNESS_SEED: process.env.HARNESS_SEED || '1',
    },
    unstubEnvs: true,
    setupFiles: [seed],
    globalSetup: './scripts/test-built.mjs',
    server: { deps: { external: [/\/dist(?:-\d+)?\/(?:harness|targets|checkers|nemesis|histories)\/.*\.js$/] } },
    // These limits end tests that hang. They are long, because the machine may be busy with other work.
    testTimeout: 600_000,
    hookTimeout: 1_200_000,
    expect: { poll: { timeout: 60_000 } },
    // On two cores the default is one worker, which would leave the second core idle.
    maxWorkers: Math.max(2, availableParallelism() - 1),
  },
});
