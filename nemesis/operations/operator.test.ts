/** The nemesis `operator`: what it asks for in clusters with and without other nodes, and what counts as an effect. */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import type { NodeId, Timers } from '../../targets/runtime.ts';
import { rolesOf } from '../aiming/roles.ts';
import { nodesOf, textOf } from '../decisions/decision.ts';
import type { AccessFaults } from '../faults.ts';
import type { ClusterView, FaultOp } from '../nemesis.ts';
import { type Operate, type OperatorAction, operatorFamily } from './operator.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const ALL: readonly OperatorAction[] = ['change-members', 'transfer', 'snapshot'];
const viewOf = (members: readonly NodeId[] | undefined): ClusterView => ({
  nodes: NODES,
  up: NODES,
  paused: [],
  clients: [],
  primaries: ['n1'],
  ...(members && { members }),
});
const refuses: Operate = () => Promise.reject(new Error('no leader'));
const decisions = (shape: string | undefined, members?: readonly NodeId[]): readonly [string, readonly NodeId[]][] => {
  const nemesis = operatorFamily(ALL, refuses).of(shape);
  if (nemesis === undefined) throw new Error(`no shape ${shape}`);
  return Array.from({ length: 200 }, (_, seed) => {
    const decision = nemesis.next(viewOf(members), undefined, randomOf(seed)) as FaultOp;
    return [textOf(decision, 'task'), nodesOf(decision)];
  });
};
const tasksIn = (drawn: readonly [string, readonly NodeId[]][]) => [...new Set(drawn.map(([task]) => task))].sort();

test('in a scenario, add also undoes a removal that is still under way', () => {
  const view = { ...viewOf(NODES), roles: rolesOf(viewOf(NODES), { turn: 0, hit: [] }) };
  const decision = operatorFamily(ALL, refuses).of('add')?.next(view, undefined, randomOf(1));
  expect(decision?.value).toMatchObject({ task: 'add', nodes: NODES });
});

describe('draws only what the cluster can do', () => {
  test.each<[string, members: readonly NodeId[] | undefined, tasks: readonly string[]]>([
    ['all nodes are members', undefined, ['remove', 'snapshot', 'transfer']],
    ['some are not', ['n1', 'n2', 'n3'], ['add', 'exchange', 'remove', 'replace', 'snapshot', 'transfer']],
    ['two members are left', ['n1', 'n2'], ['add', 'exchange', 'replace', 'snapshot', 'transfer']],
  ])('%s', (_when, members, tasks) => {
    expect(tasksIn(decisions(undefined, members))).toEqual(tasks);
  });

  test.each([
    ['add', 4, 1],
    ['remove', 2, 0],
    ['replace', 3, 1],
    ['exchange', 3, 2],
  ] as const)('%s leads to %d members, of which %d are new', (shape, count, joined) => {
    const members = ['n1', 'n2', 'n3'];
    for (const [task, nodes] of decisions(shape, members)) {
      expect([task, new Set(nodes).size]).toEqual([shape, count]);
      expect(nodes.filter((node) => !members.includes(node))).toHaveLength(joined);
    }
  });

  test('a target without changes of members has none of these shapes', () => {
    const family = operatorFamily(['snapshot'], refuses);
    expect([Object.keys(family.shapes), family.of('add')]).toEqual([['snapshot'], undefined]);
  });
});

describe('counts accepted requests', () => {
  const access = (): AccessFaults => {
    const timers: Timers = {
      after: (_ms, fire) => {
        queueMicrotask(fire);
        return { cancel: () => {} };
      },
    };
    return { settings: {}, runtime: { timers } as never, run: () => Promise.reject(new Error('no commands')) };
  };
  const later = () => new Promise((resolve) => setImmediate(resolve));
  const snapshot: FaultOp = { f: 'operator', value: { nemesis: 'operator', task: 'snapshot', nodes: ['n1'] } };

  test('with the next outcome, because other faults do not wait for a cluster without a leader', async () => {
    const nemesis = operatorFamily(ALL, async () => false).of('snapshot');
    const cluster = { access: access() };
    expect(await nemesis?.invoke(cluster, snapshot)).toEqual({ bites: 0 });
    await later();
    expect(await nemesis?.heal(cluster, NODES, [])).toEqual({ bites: 1 });
  });

  test('and reports why others were refused', async () => {
    const nemesis = operatorFamily(ALL, refuses).of('snapshot');
    const cluster = { access: access() };
    await nemesis?.invoke(cluster, snapshot);
    await later();
    expect(await nemesis?.heal(cluster, NODES, [])).toEqual({ bites: 0, detail: { errors: ['no leader'] } });
  });
});

test('asks at the end for all nodes as members, until the cluster has them', async () => {
  const asked: (readonly NodeId[])[] = [];
  const operate: Operate = async (_access, _action, nodes) => {
    asked.push(nodes);
    if (asked.length === 1) throw new Error('no leader');
    return asked.length === 3;
  };
  const timers: Timers = {
    after: (_ms, fire) => {
      setImmediate(fire);
      return { cancel: () => {} };
    },
  };
  const access: AccessFaults = { settings: {}, runtime: { timers } as never, run: async () => '' };
  await operatorFamily(ALL, operate).of('remove')?.heal({ access }, NODES, []);
  for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
  expect(asked).toEqual([NODES, NODES, NODES]);
});

describe('a real system', () => {
  const never = () => false;
  const accessTo = (): AccessFaults => {
    let nowMs = 0;
    const after = (ms: number, fire: () => void) => {
      setImmediate(() => {
        nowMs += ms;
        fire();
      });
      return { cancel: () => undefined };
    };
    const endpoints = { clock: { monotonic: () => nowMs * 1e6, wall: () => nowMs }, timers: { after } } as never;
    const membership = { leaving: [], leave: async () => true, join: async () => true };
    return { settings: {}, endpoints, membership, run: async () => '' };
  };
  const removal: FaultOp = { f: 'operator', value: { nemesis: 'operator', task: 'remove', nodes: ['n1', 'n2'] } };

  test('is asked until it has all nodes again, and the run reports which of them left and joined', async () => {
    const members = new Set(NODES);
    const operate: Operate = async ({ membership }, _action, wanted) => {
      const old = [...members].find((node) => !wanted.includes(node));
      const added = wanted.find((node) => !members.has(node));
      if (old !== undefined && members.delete(old)) await membership?.leave(old, () => undefined);
      else if (added !== undefined && members.add(added)) await membership?.join(added, wanted);
      else return true;
      return false;
    };
    const nemesis = operatorFamily(ALL, operate).of('remove');
    const cluster = { access: accessTo() };
    // A step is reported by the first outcome after it.
    const outcomes = [
      await nemesis?.invoke(cluster, removal),
      await nemesis?.heal(cluster, NODES, []),
      await nemesis?.afterHealing?.(cluster, never),
    ];
    const sumOf = (unit: string) => outcomes.reduce((sum, outcome) => sum + (outcome?.effects?.[unit] ?? 0), 0);
    expect([sumOf('nodes removed'), sumOf('nodes added')]).toEqual([1, 1]);
    expect(JSON.stringify(outcomes)).toMatch(/"removed":\["n3"\].*"added":\["n3"\]/);
    expect([...members].sort()).toEqual(NODES);
    expect(outcomes.at(-1)?.missed).toBeUndefined();
  });

  test('that does not take all nodes back cannot make the run valid', async () => {
    const nemesis = operatorFamily(ALL, refuses).of('remove');
    const cluster = { access: accessTo() };
    await nemesis?.heal(cluster, NODES, []);
    const outcome = await nemesis?.afterHealing?.(cluster, never);
    expect(outcome?.missed).toEqual(['The operator could not make all nodes members again: no leader.']);
  });

  test('is awaited, but a program is not: it changes its members itself', async () => {
    const access: AccessFaults = { settings: {}, runtime: {} as never, run: async () => '' };
    expect(await operatorFamily(ALL, refuses).of('remove')?.afterHealing?.({ access }, never)).toBeUndefined();
  });
});

test('restores the members again if a removal is accepted after the healing', async () => {
  const asked: string[] = [];
  let accept = (_isDone: boolean): void => {};
  const removal = new Promise<boolean>((resolve) => {
    accept = resolve;
  });
  const nemesis = operatorFamily(
    ['change-members'],
    async (_access, _action, nodes) => asked.push(nodes.join()) > 1 || removal,
  ).of();
  const faults = { access: {} } as never;
  await nemesis?.invoke(faults, { f: 'operator', value: { task: 'remove', nodes: ['n1', 'n2'] } });
  await nemesis?.heal(faults, ['n1', 'n2', 'n3'], []);
  accept(false);
  await expect.poll(() => asked).toEqual(['n1,n2', 'n1,n2,n3', 'n1,n2,n3']);
});
