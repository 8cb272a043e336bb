/** Plays scenarios and aimed disk faults on a fake cluster. harness/search/scenarios.slow.test.ts has whole runs. */
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { needsLeader, needsZones } from '../aiming/victims.ts';
import { fieldsOf, nodesOf } from '../decisions/decision.ts';
import { namingServices } from '../families/named-families.ts';
import { type NemesisFamilies, nemeses, parseNemeses } from '../index.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';
import { matchesPattern } from '../storage/file-pattern.ts';
import { FakeCluster } from '../testing/fake-faults.ts';
import { scenarioFamily, withSteps } from './scenario.ts';

function named(text: string, families: NemesisFamilies = nemeses): Nemesis {
  const [nemesis] = parseNemeses(text, families);
  if (nemesis === undefined) throw new Error(`no nemesis ${text}`);
  return nemesis;
}

const scenario = (...steps: readonly string[]) => named('own', { own: scenarioFamily('own', steps, nemeses) });

async function play(
  nemesis: Nemesis,
  decisions: number,
  cluster = new FakeCluster(5),
  seen: Partial<ClusterView> = {},
) {
  const [random, rounds] = [randomOf(1), nemesis.scenario?.countRounds()];
  const ops: FaultOp[] = [];
  while (ops.length < decisions) {
    const op = nemesis.next({ ...cluster.view(), ...seen }, ops.at(-1), random);
    if (op === undefined) throw new Error('no decision');
    ops.push(op);
    const outcome = await nemesis.invoke(cluster, op);
    rounds?.add(op, outcome);
  }
  return { ops, cluster, total: rounds?.total() };
}

const SPLIT = ['pause:n1+n2', 'wait 1', 'wait 0.5', 'disk:lose-unsynced+n3', 'heal pause', 'pause:n4+n5', 'wait 2'];

test('the steps come in their order with their waits, and the next round after an interval', async () => {
  const nemesis = scenario(...SPLIT);
  const { ops, total } = await play(nemesis, 13);
  const told = ops.map((op) => `${op.f} ${nodesOf(op).join('+')} ${nemesis.followUpMs?.(op)}`);
  const round = [
    'start-pause n1+n2 1500',
    'start-disk n3 0',
    'stop-pause n1+n2 0',
    'start-pause n4+n5 2000',
    'stop-disk n3 0',
    'stop-pause n4+n5 undefined',
  ];
  expect(told).toEqual([...round, ...round, round[0]]);
  expect(total).toEqual({ bites: 2, detail: { rounds: 3 } });
});

test('without a last wait, the last faults stay for an interval', async () => {
  const nemesis = scenario('kill:n1', 'kill:n2');
  const { ops } = await play(nemesis, 4);
  expect(ops.map((op) => nemesis.followUpMs?.(op))).toEqual([0, undefined, 0, undefined]);
});

const EVERY_KIND = ['partition', 'packet:loss', 'clock', 'pause:one', 'disk:full+one', 'disk:corrupt', 'kill:all'];

test('healing undoes a scenario at any step, and so does the end of a round', async () => {
  const [nemesis, unharmed] = [scenario(...EVERY_KIND), new FakeCluster(5).damage()];
  for (let decisions = 1; decisions <= 2 * EVERY_KIND.length; decisions++) {
    const { cluster } = await play(nemesis, decisions);
    if (decisions < 2 * EVERY_KIND.length) {
      expect(cluster.damage()).not.toEqual(unharmed);
      for (const step of withSteps([nemesis])) await step.heal(cluster, cluster.nodes, cluster.clients);
    }
    expect(cluster.damage()).toEqual(unharmed);
  }
});

test.each([
  [['kill:n1', 'pause:n1'], 8, 'step 2, pause:n1: 0 events held back'],
  [['kill:n1', 'kill:n2'], 3, 'the load ended before its last step: raise --time-limit, or lower --nemesis-interval'],
])('%j with %i decisions has tested nothing', async (steps, decisions, noEffect) => {
  expect((await play(scenario(...steps), decisions)).total).toMatchObject({ bites: 0, detail: { noEffect } });
});

const victimsIn = (ops: readonly FaultOp[]) => [...new Set(ops.flatMap((op) => nodesOf(op)))].sort();

test.each([
  ['disk:lose-unsynced+n3', ['n3']],
  ['disk:torn-write+n1+n4', ['n1', 'n4']],
  ['disk:slow-sync+primaries', ['n2']],
  ['disk:n5', ['n5']],
  ['disk:corrupt+n1+n2+n3+truncated', ['n1', 'n2', 'n3']],
  ['disk:corrupt+files=*.log+primaries', ['n2']],
])('%s hits only %j', async (name, victims) => {
  expect(victimsIn((await play(named(name), 20, undefined, { primaries: ['n2'] })).ops)).toEqual(victims);
});

test.each([
  named('disk:corrupt+one'),
  named('disk:corrupt+minority'),
  named('disk:corrupt+primaries'),
  named('disk:corrupt+files=*'),
  scenario('disk:corrupt', 'wait 1'),
])('$name damages one minority in the whole run', async (nemesis) => {
  expect(victimsIn((await play(nemesis, 60)).ops)).toHaveLength(2);
});

test('disk faults take the names of services', async () => {
  const services = [
    { name: 'db', role: 'store', nodes: ['n1'] },
    { name: 'api', role: 'server', nodes: ['n2'] },
    { name: 'mail', role: 'worker', nodes: ['n3'] },
  ] as const;
  const families = namingServices({}, services);
  const opsOf = async (name: string) => (await play(named(name, families), 6, new FakeCluster(3), { services })).ops;
  expect(victimsIn(await opsOf('disk:torn-write+db+api'))).toEqual(['n1', 'n2']);
  const ops = await opsOf('disk:corrupt+db+flipped-bit+files=*.wal');
  expect(victimsIn(ops)).toEqual(['n1']);
  expect(ops.map(fieldsOf)[0]).toMatchObject({ damage: 'flipped-bit', files: '*.wal' });
  expect(() => named('disk:torn-write+n7', families)).toThrow('unknown nemesis');
});

test('victims after a shape need what they need alone', () => {
  expect(['disk:full+zone', 'disk:full+zone-db', 'disk:corrupt+files=zone'].map(needsZones)).toEqual([
    true,
    false,
    false,
  ]);
  expect(needsLeader('disk:full+primaries')).toBe(true);
});

test.each([
  ['disk:corrupt+files=../x', 'below the folder of the node'],
  ['disk:corrupt+files=a/../../x', 'below the folder of the node'],
  ['disk:corrupt+files=/data/x', 'below the folder of the node'],
  ['disk:corrupt+files=', 'files needs a pattern'],
  ['disk:corrupt+files=[ab].log', 'write ? in place of "["'],
  ['disk:corrupt+files=a+files=b', 'files is given twice'],
  ['disk:torn-write+files=a', 'only disk:corrupt takes files='],
  ['disk:corrupt+truncated+flipped-bit', 'unknown nemesis'],
  ['disk:torn-write+', 'unknown nemesis'],
  ['disk:torn-write+one+n1', 'unknown nemesis'],
])('refuses %s', (name, message) => {
  expect(() => named(name)).toThrow(message);
});

test.each([
  ['*.blk', 'data/s/msgs/1.blk', true],
  ['*.blk', 'data/1.blk/index', false],
  ['*.blk', '1xblk', false],
  ['data/*.blk', 'data/s/1.blk', false],
  ['data/**/?.blk', 'data/1.blk', true],
  ['data/**/?.blk', 'data/s/msgs/12.blk', false],
  ['msgs/*', 'data/msgs/1.blk', false],
  ['**/$G/**', 'data/$G/s/1.blk', true],
  ['(a|b)', 'a', false],
  [`${'*a'.repeat(90)}b`, 'a'.repeat(250), false],
])('the pattern %s and the file %s: %s', (pattern, path, expected) => {
  expect(matchesPattern(pattern, path)).toBe(expected);
});
