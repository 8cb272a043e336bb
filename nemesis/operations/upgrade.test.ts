/** Checks rolling upgrades: every node gets the other version once, and keeps it. */
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import type { FaultOp } from '../nemesis.ts';
import { FakeCluster } from '../testing/fake-faults.ts';
import { upgrade, upgradeTo } from './upgrade.ts';

test.each([
  ['upgrade:rolling', upgrade.of('rolling')],
  ['upgrade', upgradeTo.of()],
])('%s replaces one node after the other', async (name, nemesis) => {
  const cluster = new FakeCluster(5);
  const installed: string[] = [];
  const version = {
    install: async (node: string, which: string) => {
      if (installed.includes(node)) return false;
      installed.push(node);
      return which === 'other';
    },
  };
  const random = randomOf(3);
  let previous: FaultOp | undefined;
  for (let count = 1; count <= 5; count++) {
    const op = nemesis?.next(cluster.view(), previous, random);
    expect(op?.value).toMatchObject({ nemesis: name });
    previous = op;
    expect(await nemesis?.invoke({ ...cluster, version }, op as FaultOp)).toMatchObject({ bites: 1 });
    expect(installed).toHaveLength(count);
  }
  expect([...installed].sort()).toEqual(cluster.nodes);
  expect(nemesis?.next(cluster.view(), previous, random)).toBeUndefined();
  await nemesis?.heal({ ...cluster, version }, cluster.nodes, []);
  expect(installed).toHaveLength(5);
});
