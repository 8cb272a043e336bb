/** Tests that clients leave a node that does not answer, that its late answers count, and that visitors read there. */
import { expect, test } from 'vitest';
import { assertWellFormed } from '../../../histories/history.ts';
import type { Invocation } from '../../../histories/op.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { unfold } from '../../generators/basic.ts';
import type { Generator } from '../../generators/generator.ts';
import { clients, eachThread } from '../../generators/threads.ts';
import { delay, limit, timeLimit } from '../../generators/timing.ts';
import { brief, clientOf, idleCluster, sleep } from '../../testing/runner.ts';
import { Failover } from './failover.ts';
import { Interpreter, Recorder } from './interpreter.ts';

const nodes = ['n1', 'n2', 'n3'];

interface Setting {
  /** How long a node takes to answer a request that it receives now. */
  readonly latencyMs: (node: string, nowMs: number) => number;
  readonly reads?: readonly string[] | undefined;
  readonly awaited?: readonly string[];
}

async function setUp({ latencyMs, reads, awaited }: Setting) {
  const cluster: Cluster = await idleCluster();
  const { clock } = cluster;
  const recorder = new Recorder({ now: () => clock.now(), sink: () => {} });
  const failover = new Failover({ nodes, concurrency: 3, patienceNs: msToNs(100), retryNs: msToNs(2_000) });
  const closed: number[] = [];
  const interpreter = new Interpreter({
    clock,
    recorder,
    concurrency: 3,
    random: randomOf(1),
    clientTimeoutNs: () => msToNs(5_000),
    failover,
    reads,
    awaited,
    openClient: (process) =>
      clientOf(
        async ({ value }) => {
          await sleep(cluster, latencyMs(failover.contactOf(process), clock.now() / 1e6));
          return value;
        },
        () => closed.push(process),
      ),
  });
  const run = (generator: Parameters<typeof interpreter.run>[0], options?: { atHome: boolean }) =>
    cluster.drive(interpreter.run(generator, options));
  const contactsOfLoad = (fromMs: number, toMs: number) =>
    new Set(
      recorder.history
        .filter(({ type, time }) => type === 'invoke' && time >= msToNs(fromMs) && time < msToNs(toMs))
        .map(({ process }) => failover.contactOf(process as number)),
    );
  return { cluster, failover, recorder, interpreter, closed, run, contactsOfLoad };
}

/** Writes and reads in random order, with the values 0, 1, 2, ..., every 10 ms. */
const load = (count: number) =>
  limit(
    count,
    delay(
      msToNs(10),
      unfold<number, Invocation>(0, {
        next: (value, { random }) => ({ op: { f: random.pick(['read', 'write']), value }, state: value + 1 }),
      }),
    ),
  );

/** The node n2 sleeps from 100 to 1000 ms, and then answers what it received meanwhile. */
const sleeper = (node: string, nowMs: number) => (node === 'n2' && nowMs >= 100 && nowMs < 1000 ? 1001 - nowMs : 1);

test.each([
  [['write'], 'ok'],
  [[], 'info'],
])('if the generator awaits %j, it learns of a slow write as %s', async (awaited, expected) => {
  const { run } = await setUp({ latencyMs: () => 300, reads: [], awaited });
  const seen: string[] = [];
  const waiting: Generator<Invocation> = {
    op: () => null,
    update(_context, { type }) {
      seen.push(type);
      return waiting;
    },
  };
  await run({
    op: ({ time }) => ({ scheduled: { thread: 0, time, op: { f: 'write', value: 1 } }, rest: waiting }),
    update: () => waiting,
  });
  expect(seen).toEqual(['invoke', expected]);
});

test('clients leave a node that does not answer, and return when it does', async () => {
  const { run, recorder, contactsOfLoad } = await setUp({ latencyMs: sleeper, reads: ['read'] });
  await run(load(200));
  expect(contactsOfLoad(0, 100)).toEqual(new Set(nodes));
  expect(contactsOfLoad(300, 1000)).toEqual(new Set(['n1', 'n3']));
  expect(contactsOfLoad(1010, 2000)).toEqual(new Set(nodes));
  // The load goes on meanwhile, and the late answer is recorded as what it is.
  const invocations = recorder.history.filter(({ type }) => type === 'invoke');
  expect(invocations).toHaveLength(200);
  expect(invocations.at(-1)?.time).toBeLessThan(msToNs(2_100));
  expect(recorder.history.filter(({ type }) => type === 'ok')).toHaveLength(200);
  assertWellFormed(recorder.history);
});

test('clients avoid a node although it answers, until they may contact it again', async () => {
  const { run, contactsOfLoad, failover, cluster } = await setUp({ latencyMs: () => 1, reads: ['read'] });
  failover.avoid('n1');
  await run(load(50));
  expect(contactsOfLoad(0, 1e6)).toEqual(new Set(['n2', 'n3']));
  failover.stopAvoiding('n1');
  const now = cluster.clock.now() / 1e6;
  await run(load(50));
  expect(contactsOfLoad(now, 1e6)).toEqual(new Set(nodes));
});

test('clients whose operations depend on each other stay', async () => {
  const { run, contactsOfLoad, recorder } = await setUp({ latencyMs: sleeper, reads: undefined });
  await run(load(50));
  expect(new Set(recorder.history.map(({ process }) => process))).toEqual(new Set([0, 1, 2]));
  expect(contactsOfLoad(0, 100)).toEqual(new Set(nodes));
});

test('one client at a time looks for another node while no node answers', async () => {
  const { run, recorder } = await setUp({ latencyMs: () => 2_000, reads: ['read'] });
  await run(load(10));
  const begun = recorder.history.filter(({ type, time }) => type === 'invoke' && time < msToNs(550));
  expect(begun.length).toBeGreaterThan(3);
  expect(begun.length).toBeLessThanOrEqual(3 + 5);
});

test('every client asks its own node at the end, and waits for it', async () => {
  const { run, contactsOfLoad, cluster } = await setUp({ latencyMs: sleeper, reads: ['read'] });
  await run(load(30));
  const now = cluster.clock.now() / 1e6;
  await run(eachThread(load(1)), { atHome: true });
  expect(contactsOfLoad(now, 1e6)).toEqual(new Set(nodes));
});

test('a visitor reads once, with a client of its own', async () => {
  const { run, interpreter, cluster, recorder, closed } = await setUp({ latencyMs: () => 5, reads: ['read'] });
  void sleep(cluster, 31).then(() => interpreter.visit('n3'));
  await run(load(5));
  const visit = brief(recorder.history).filter((line) => !/ [012] \d+$/.test(line));
  // The lowest unused number of a process that contacts n3: the second process of thread 1.
  expect(visit).toEqual(['invoke read 4 31', 'ok read 4 36']);
  expect(closed).toEqual([4]);
  expect(recorder.invocations).toBe(6);
  await interpreter.visit('n3');
  expect(recorder.invocations).toBe(6);
});

test.each([
  ['n3', 50],
  ['database', 0],
])('visits of %s do not use up a load without reads', async (node, visits) => {
  const { run, interpreter, cluster, recorder } = await setUp({ latencyMs: () => 1, reads: [] });
  void sleep(cluster, 31).then(() => Promise.all(Array.from({ length: 50 }, () => interpreter.visit(node))));
  await run(timeLimit(msToNs(995), clients(load(1_000))));
  const values = recorder.history.filter(({ type }) => type === 'invoke').map(({ value }) => value);
  expect(values).toEqual(Array.from({ length: 100 + visits }, (_, value) => value));
});

test('clients return to a node that has refused only reads, if the others refuse writes', () => {
  const failover = new Failover({ nodes: ['head', 'tail'], concurrency: 2, patienceNs: 100, retryNs: 10_000 });
  failover.unanswered(0, 'read', 1);
  failover.answered(1, 'read', 1, 2);
  expect(failover.bestContact(0, 3)).toBe('tail');
  failover.unanswered(1, 'write', 4);
  expect(failover.bestContact(0, 5)).toBe('head');
  // A node that refuses both stays avoided.
  failover.unanswered(0, 'write', 6);
  failover.unanswered(1, 'write', 7);
  expect(failover.bestContact(0, 8)).toBe('tail');
});
