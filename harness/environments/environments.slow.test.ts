/**
 * The conformance suite: runs the same cases in every environment, so that programs and nemeses can rely on the same
 * behaviour everywhere. The cases are in `conformance/`. What only the simulation guarantees (exact times, repeatable
 * runs) is tested in `sim/`.
 */
import { beforeAll, describe, it } from 'vitest';
import { build } from '../built.support.ts';
import type { Case } from './conformance/case.support.ts';
import { clockCases } from './conformance/clocks.support.ts';
import { clusterCases } from './conformance/cluster.support.ts';
import { diskCases } from './conformance/disks.support.ts';
import { linkCases } from './conformance/links.support.ts';
import { pauseCases } from './conformance/pauses.support.ts';
import { processCases } from './conformance/processes.support.ts';
import { runServiceCase, serviceCases } from './conformance/services.support.ts';
import { whyNoContainers } from './docker/docker.support.ts';
import type { Environment } from './environment.ts';
import { withCluster } from './environments.support.ts';
import { environments } from './index.ts';

const cases: readonly Case[] = [
  ...clusterCases,
  ...linkCases,
  ...processCases,
  ...pauseCases,
  ...clockCases,
  ...diskCases,
];

for (const environment of Object.values(environments)) {
  const reason = await whyNot(environment);
  describe.skipIf(reason !== undefined)(
    `${environment.name}${reason === undefined ? '' : ` (skipped: ${reason})`}`,
    () => {
      if (environment.name !== 'sim') beforeAll(build, 300_000);
      for (const { name, needs, effect, run } of cases) {
        it.skipIf(!needs.every((kind) => environment.offers.has(kind)))(name, (context) =>
          withCluster(environment, (exercised) => {
            const { effects } = exercised.cluster;
            context.skip(
              effect !== undefined && effects?.has(effect) === false,
              `this network does not support ${effect}`,
            );
            return run(exercised);
          }),
        );
      }
      // The simulation has these cases among the quick tests, and containers would need an image of the service.
      for (const one of environment.name === 'local' ? serviceCases : []) {
        it(`service: ${one.name}`, async (context) => {
          const obstacle = await runServiceCase(environment, one);
          context.skip(obstacle !== undefined, obstacle);
        });
      }
    },
  );
}

async function whyNot(environment: Environment): Promise<string | undefined> {
  if (environment.name === 'docker') return whyNoContainers();
  if (environment.name === 'existing') return 'it does not start nodes';
  if (environment.runsOnlyServices) return 'it runs only services';
  const probed = await environment.probe();
  return probed.ok ? undefined : probed.reason;
}
