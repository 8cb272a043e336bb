/** The order of the steps of a power failure, with machines that only note them. */
import { expect, test } from 'vitest';
import type { ClusterNetwork } from './fabric.ts';
import { realFaults } from './faults.ts';
import type { Machine } from './machine.ts';

test('all victims stop before a link is cut, so that none has time to sync', async () => {
  const steps: string[] = [];
  const machine = (id: string) =>
    ({
      id,
      freeze: async () => steps.push('stop'),
      powerFailure: async () => steps.push('kill'),
    }) as unknown as Machine;
  const setLinks = async (_layer: string, links: unknown[]) => steps.push(links.length > 0 ? 'cut' : 'heal');
  const machines = new Map(['n1', 'n2'].map((id) => [id, machine(id)]));
  const { disk } = realFaults({ machines, clients: new Map(), fabric: { setLinks } as unknown as ClusterNetwork }, {});
  await Promise.all([disk?.loseUnsynced('n1'), disk?.loseUnsynced('n2')]);
  expect(steps).toEqual(['stop', 'stop', 'cut', 'cut', 'kill', 'kill', 'heal', 'heal']);
});
