/** Holds the versions that stored files record. A seed has to repeat its run as long as they stay the same. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { encodeJsonl } from '../histories/index.ts';
import { PACKAGE_VERSION, SIMULATION_VERSION } from './core/versions.ts';
import { targets } from './definitions/names.ts';
import { DEFAULTS } from './plan/plan.ts';
import { planOf } from './plan/plan-of.ts';
import { runTest } from './runner/run.ts';
import { fingerprint } from './testing/sim/process/fingerprint.ts';

/** Never change a line. If the runs change on purpose, increase SIMULATION_VERSION and add its hash. */
const HASHES: Record<number, string> = {
  1: 'dff0308427df3a46',
  2: 'a0a973c0b92893fd',
  3: 'cb403d7930de447b',
  4: '11040f52d63e502d',
  // Only targets with migrations have other runs.
  5: '11040f52d63e502d',
  6: '3ba1af4a6abc7134',
  // Only runs with reads after faults are different.
  7: '3ba1af4a6abc7134',
};

test('the same version of the simulation gives the same runs', async () => {
  const hash = createHash('sha256');
  for (const target of Object.values(targets).filter(({ kind }) => kind === 'program')) {
    const faults = { nemesis: 'all', nemesisIntervalSeconds: 0.5, timeLimitSeconds: 3, recoverySeconds: 3 };
    const plan = planOf({
      ...DEFAULTS,
      ...faults,
      target,
      seed: 1,
    });
    await runTest(plan, { store: null, onHistory: (history) => hash.update(encodeJsonl(history)) });
  }
  const service = await fingerprint('./harness/testing/sim/process/services/packages.mjs', {
    settings: { package: 'express' },
    threads: 'new',
  });
  expect(hash.update(service.hashes.events).digest('hex').slice(0, 16)).toBe(HASHES[SIMULATION_VERSION]);
});

test('the version of the package is that of package.json', () => {
  expect(PACKAGE_VERSION).toBe(JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')).version);
});
