/** A service that loses writes only under a scenario of its target file: simulated, and as real processes. */
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { findDiskObstacle } from '../environments/local/disk/node-disk.ts';
import { build, root } from '../testing/built.ts';
import { realRun } from '../testing/cli/real-run.ts';
import { reasonToSkip } from '../testing/optional.ts';

beforeAll(build, 300_000);

const TARGET = join(root, 'harness/testing/scenarios/pair.yaml');
const reason = reasonToSkip('disk', await findDiskObstacle());

for (const [env, seconds, skipped] of [
  ['sim', 5, undefined],
  ['local', 20, reason],
] as const) {
  describe.skipIf(skipped !== undefined)(`in ${env}${skipped === undefined ? '' : ` (skipped: ${skipped})`}`, () => {
    test.each([
      ['careless', 'alone', 1],
      ['careful', 'alone', 0],
      ['careless', 'in-turn', 0],
    ])('the %s service under the scenario %s exits with %i', { timeout: 300_000 }, async (mode, scenario, expected) => {
      const flags = `--env ${env} --mode ${mode} --nemesis ${scenario}@1 --time-limit ${seconds} --rate 20 --seed 1`;
      const { code, output, results } = await realRun(['test', '--target', TARGET, '--no-shrink', ...flags.split(' ')]);
      expect(code, output).toBe(expected);
      expect(results.checkers.nemesis, output).toMatchObject({ valid: true });
    });
  });
}
