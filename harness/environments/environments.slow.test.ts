/**
 * The conformance suite: runs the same cases in every environment, so that programs and nemeses can rely on the same
 * behaviour everywhere. The cases are in `testing/conformance/`. What only the simulation guarantees (exact times, repeatable
 * runs) is tested in `sim/`.
 */
import { beforeAll, describe, it } from 'vitest';
import { build } from '../testing/built.ts';
import type { Case } from '../testing/conformance/case.ts';
import { clockCases } from '../testing/conformance/clocks.ts';
import { clusterCases } from '../testing/conformance/cluster.ts';
import { diskCases } from '../testing/conformance/disks.ts';
import { linkCases } from '../testing/conformance/links.ts';
import { pauseCases } from '../testing/conformance/pauses.ts';
import { processCases } from '../testing/conformance/processes.ts';
import { runServiceCase, serviceCases } from '../testing/conformance/services.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';
import { withCluster } from '../testing/environments/environments.ts';
import type { Environment } from './environment.ts';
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
      // The simulation has these cases in a suite of its own, and containers would need an image of the service.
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
