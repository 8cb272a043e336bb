/** What nodes state with `Runtime.invariant`, in a simulated cluster without a monitor. */
import { expect, test } from 'vitest';
import { GroupRuntimes } from '../../../targets/raft/groups.ts';
import type { InvariantStatement, NodeId, Runtime } from '../../../targets/runtime.ts';
import type { Json } from '../../core/json.ts';
import { faultsOf } from '../../testing/environments/environments.ts';
import { deploy, programOf, sleepOf } from '../../testing/sim/sim.ts';
import { RETAINED_KEYS } from './statements.ts';

type Kind = InvariantStatement['kind'];

async function stating(kind: Kind) {
  const runtimes = new Map<NodeId, Runtime>();
  const cluster = await deploy(
    programOf((runtime) => void runtimes.set(runtime.self, runtime)),
    1,
    ['n1', 'n2'],
  );
  const runtimeOf = (node: NodeId): Runtime => runtimes.get(node) ?? expect.unreachable();
  return {
    cluster,
    runtimeOf,
    state: (node: NodeId, value: Json, more: object = {}) =>
      runtimeOf(node).invariant?.({ name: 'x', kind, value, ...more }),
    messages: () => cluster.report().violations.map(({ message }) => message),
    async restart(node: NodeId) {
      await faultsOf(cluster, 'process').kill(node);
      await faultsOf(cluster, 'process').start(node);
    },
  };
}

test.each<[kind: Kind, first: Json, second: Json, isBroken: boolean]>([
  ['never-changes', 1, '1', true],
  ['never-changes', 1, 1n, false],
  ['never-changes', { a: 1, b: [2] }, { b: [2], a: 1, c: undefined }, false],
  ['never-changes', { a: 1 }, { a: 1, b: null }, true],
  ['agreed', [1], [1, 2], true],
  ['agreed', null, null, false],
  ['never-falls', 9, 10, false],
  ['never-falls', 2n ** 60n + 1n, 2n ** 60n, true],
  ['never-falls', [1, 'n2'], [2, 'n1'], false],
  ['never-falls', [1, 'n2'], [1, 'n1'], true],
  ['never-falls', [1, 0], [1], true],
])('%s: %o and then %o', async (kind, first, second, isBroken) => {
  for (const node of ['n1', 'n2']) {
    const { state, messages } = await stating(kind);
    state('n1', first);
    state(node, second);
    expect(messages()).toHaveLength(Number(isBroken && (node === 'n1' || kind === 'agreed')));
  }
});

test('the first violation shows both statements, and the restart between them', async () => {
  const { cluster, state, restart } = await stating('never-falls');
  for (const value of [1, 5]) state('n1', value, { key: { lock: 'a' } });
  await cluster.drive(sleepOf(cluster)(20));
  await restart('n1');
  for (const value of [4, 3]) state('n1', value, { key: { lock: 'a' } });
  const statements = [
    { node: 'n1', timeNs: 0, value: 5 },
    { node: 'n1', timeNs: 20_000_000, value: 4 },
  ];
  const message = 'n1 stated 4 for lock "a", but it had stated 5 at 0.000 s, before a restart';
  expect(cluster.report().violations).toMatchObject([{ message, facts: { stated: { statements, restarted: true } } }]);
});

test('only equal keys are compared', async () => {
  const { state, messages } = await stating('agreed');
  for (const [value, key] of [undefined, '', 1, '1', [1], {}, { a: 1 }, { a: '1' }, { a: 1, b: 2 }].entries())
    state('n1', value, { key });
  state('n2', 0, { key: { b: 2, a: 1 } });
  expect(messages()).toEqual(['n2 stated 0 for a 1, b 2, but n1 had stated 8 at 0.000 s']);
});

test('each group has its own keys', async () => {
  const { runtimeOf, messages } = await stating('agreed');
  const groups = new GroupRuntimes(runtimeOf('n1'));
  for (const [value, group] of [0, 1, 1].entries())
    groups.replica(group).invariant?.({ name: 'x', kind: 'agreed', value });
  expect(messages()).toEqual([expect.stringContaining('stated 2 for group 1, but it had stated 1')]);
});

test('a value is copied', async () => {
  const { state, messages } = await stating('never-changes');
  const value = { voters: ['n1'] };
  state('n1', value);
  value.voters.push('n2');
  state('n1', value);
  expect(messages()).toEqual([expect.stringContaining('had stated {"voters":["n1"]}')]);
});

test('only a restart resets a volatile value', async () => {
  const { state, restart, messages } = await stating('never-falls');
  state('n1', 5, { isVolatile: true });
  await restart('n1');
  for (const value of [2, 1]) state('n1', value, { isVolatile: true });
  expect(messages()).toEqual(['n1 stated 1, but it had stated 2 at 0.000 s, with no restart in between']);
});

test('ended processes and traitors state nothing', async () => {
  const { cluster, runtimeOf, state, restart, messages } = await stating('agreed');
  const ended = runtimeOf('n1');
  state('n1', 1);
  await restart('n1');
  ended.invariant?.({ name: 'x', kind: 'agreed', value: 2 });
  await faultsOf(cluster, 'twins').split('n2', ['n1']);
  state('n2', 3);
  expect([messages(), cluster.report().counts.statementsChecked]).toEqual([[], 1]);
});

test.each(['never-falls', 'agreed'] as const)(
  'a node with a damaged file may forget, but not disagree: %s',
  async (kind) => {
    const { cluster, runtimeOf, state, restart, messages } = await stating(kind);
    runtimeOf('n1').disk.write('term', Uint8Array.of(5, 5));
    runtimeOf('n1').disk.sync('term', () => undefined);
    await cluster.drive(sleepOf(cluster)(20));
    state('n1', 5);
    await faultsOf(cluster, 'file').corrupt('n1', 'truncated', 1);
    await restart('n1');
    state('n1', 0);
    expect(messages()).toHaveLength(Number(kind === 'agreed'));
  },
);

test('only old keys are forgotten', async () => {
  const { state, messages } = await stating('agreed');
  for (let key = 0; key < 2 * RETAINED_KEYS; key++) state('n1', 1, { key });
  for (const key of [0, RETAINED_KEYS]) state('n2', 2, { key });
  expect(messages()).toEqual([expect.stringContaining(`for key ${RETAINED_KEYS},`)]);
});

const cycle: unknown[] = [];
cycle.push(cycle);

test.each<[wrong: object, message: string]>([
  [{ value: Number.NaN }, 'NaN is not'],
  [{ value: undefined }, 'undefined is not'],
  [{ value: new Uint8Array(1) }, 'Uint8Array is not'],
  [{ key: new Map() }, 'Map is not'],
  [{ key: { term: Number.NaN } }, 'NaN is not'],
  [{ value: cycle }, 'contains itself'],
  [{ value: '2' }, 'never-falls needs a number'],
  [{ value: [2] }, '1 and [2] have no order'],
  [{ name: undefined }, 'needs an object with a name'],
  [{ kind: 'rises' }, 'the kind rises is not one of'],
  [{ kind: 'agreed' }, 'stated as never-falls and as agreed'],
  [{ name: 'y', kind: 'agreed', isVolatile: true }, 'cannot be volatile'],
])('refuses malformed statement %#', async (wrong, message) => {
  const { state } = await stating('never-falls');
  state('n1', 1);
  expect(() => state('n1', 2, wrong)).toThrow(message);
});
