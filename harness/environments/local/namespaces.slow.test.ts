/**
 * Runs the conformance suite inside namespaces. The whole suite must run there, because the clients of the runner are
 * on the network of the nodes. Elsewhere it runs with proxies. This test is slow and meant for CI.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, test } from 'vitest';
import { build, root } from '../../testing/built.ts';
import { Sandbox } from '../../testing/cli.ts';
import { missing } from '../../testing/environments/namespaces.ts';
import { isRequired } from '../../testing/optional.ts';
import { type NamespaceName, namespaceEnvironment, UNSHARE } from '../real/inside.ts';

const SUITE = 'harness/environments/environments.slow.test.ts';
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');
const sandbox = new Sandbox();

for (const name of ['netns', 'rootless'] as const satisfies readonly NamespaceName[]) {
  const reason = isRequired('local') ? await missing(name) : 'slow: set HARNESS_REQUIRE=local to run it';
  describe.skipIf(reason !== undefined)(`${name}${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
    beforeAll(build, 300_000);

    test('passes the conformance suite', async () => {
      const report = sandbox.path('report.json');
      const flags = ['-t', 'local', '--maxWorkers=1', '--reporter=json', `--outputFile=${report}`];
      const command = [process.execPath, vitest, 'run', SUITE, ...flags];
      const env = { ...namespaceEnvironment(name), VITEST_POOL_ID: undefined, VITEST_WORKER_ID: undefined };
      const [program, ...words] = [...UNSHARE[name], ...command] as const;
      const { all } = await execa(program ?? '', words, {
        cwd: root,
        env,
        reject: false,
        all: true,
        stdin: 'ignore',
      });
      expect(existsSync(report), all).toBe(true);
      const text = readFileSync(report, 'utf8');
      const { testResults } = JSON.parse(text) as { testResults: { assertionResults: Result[] }[] };
      const results = testResults.flatMap(({ assertionResults }) => assertionResults);
      expect(results.filter(({ status }) => status === 'failed')).toEqual([]);
      expect(results.filter(({ status }) => status === 'passed').length).toBeGreaterThan(18);
    });
  });
}

interface Result {
  readonly status: string;
  readonly title: string;
  readonly failureMessages: readonly string[];
}
