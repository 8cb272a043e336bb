/** Tests when nodes are visited, for faults of all nemeses: while a fault begins, and around its end. */
import { expect, test } from 'vitest';
import { isolate, linksOf } from '../../../nemesis/network/partition-shapes.ts';
import { FakeCluster } from '../../../nemesis/testing/fake-faults.ts';
import { idleCluster, sleep } from '../../testing/runner.ts';
import { type VisitOptions, withVisits } from './visits.ts';

const nodes = ['n1', 'n2', 'n3'];
const isolated = (node: string) => linksOf(isolate(nodes, [node]), { cut: true });

async function setUp({ visitMs = 5, failover }: { visitMs?: number; failover?: VisitOptions['failover'] } = {}) {
  const cluster = await idleCluster();
  const fake = new FakeCluster(3);
  const log: string[] = [];
  const visit = async (node: string) => {
    log.push(`visit ${node}`);
    await sleep(cluster, visitMs);
  };
  const faults = withVisits(fake, { nodes, clock: cluster.clock, visit, failover });
  /** Returns what happened, with each visit once between two faults. The fake cluster logs each fault when it takes effect. */
  const during = async (work: () => Promise<unknown> | undefined): Promise<string[]> => {
    const calls = fake.calls.length;
    log.length = 0;
    const push = fake.calls.push.bind(fake.calls);
    fake.calls.push = (...lines) =>
      log.push(...lines.map((line) => line.split(' ').slice(0, 2).join(' '))) && push(...lines);
    await cluster.drive(Promise.resolve(work()));
    fake.calls.push = push;
    expect(fake.calls.length).toBe(calls + 1);
    return log.filter((line, index) => {
      const fault = log.findLastIndex((earlier, at) => at < index && !earlier.startsWith('visit'));
      return !log.slice(fault + 1, index).includes(line);
    });
  };
  return { ...faults, during, clock: cluster.clock };
}

test('a paused node is visited before and after it resumes, and the connected nodes before', async () => {
  const { pause, during } = await setUp();
  expect(await during(() => pause?.pause('n2'))).toEqual(['visit n1', 'visit n2', 'visit n3', 'pause n2']);
  expect(await during(() => pause?.pause('n3'))).toEqual(['visit n1', 'visit n3', 'pause n3']);
  expect(await during(() => pause?.resume('n2'))).toEqual(['visit n2', 'resume n2', 'visit n2']);
  // It is not paused any more.
  expect(await during(() => pause?.resume('n2'))).toEqual(['resume n2']);
  // Clients are not visited.
  expect(await during(() => pause?.pause('c1'))).toEqual(['pause c1']);
});

test('an isolated node is visited before and after the last cut is healed', async () => {
  const { network, during } = await setUp();
  const change = 'setLinks a';
  expect(await during(() => network?.setLinks('a', isolated('n1')))).toEqual(['visit n2', 'visit n3', change]);
  expect(await during(() => network?.setLinks('b', isolated('n1')))).toEqual(['setLinks b']);
  expect(await during(() => network?.setLinks('a', []))).toEqual([change]);
  expect(await during(() => network?.setLinks('b', []))).toEqual(['visit n1', 'setLinks b', 'visit n1']);
  expect(await during(() => network?.setLinks('a', [{ from: 'n1', to: 'n2', cut: true }]))).toEqual([change]);
});

test('a node that is reconnected just after it has resumed is not visited twice before', async () => {
  const { pause, network, during, clock } = await setUp({ visitMs: 200 });
  await during(() => pause?.pause('n2'));
  await during(() => network?.setLinks('a', isolated('n2')));
  expect(await during(() => pause?.resume('n2'))).toEqual(['visit n2', 'resume n2', 'visit n2']);
  const resumedAt = clock.now();
  expect(await during(() => network?.setLinks('a', []))).toEqual(['setLinks a', 'visit n2']);
  expect(clock.now()).toBe(resumedAt);
});

test('other clients avoid a node that is paused while it is isolated, until it resumes', async () => {
  const avoided = new Set<string>();
  const failover = { avoid: (node: string) => avoided.add(node), stopAvoiding: (node: string) => avoided.delete(node) };
  const { pause, network, during } = await setUp({ failover });
  await during(() => pause?.pause('n1'));
  await during(() => network?.setLinks('a', isolated('n2')));
  expect(avoided).toEqual(new Set());
  await during(() => pause?.pause('n2'));
  expect(avoided).toEqual(new Set(['n2']));
  await during(() => pause?.resume('n2'));
  expect(avoided).toEqual(new Set());
});

test('a node is visited after it has started', async () => {
  const { process, during } = await setUp();
  expect(await during(() => process?.kill('n1'))).toEqual(['kill n1']);
  expect(await during(() => process?.start('n1'))).toEqual(['start n1', 'visit n1']);
  expect(await during(() => process?.start('n1'))).toEqual(['start n1']);
});
