/** Tests of the etcd client with three real servers, which are only killed and restarted. */
import { describe, expect, test } from 'vitest';
import type { Invocation } from '../../../histories/op.ts';
import type { EtcdClient, EtcdOps } from '../../../targets/etcd/client.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Client, Endpoints } from '../../../targets/target.ts';
import { answerOf, conformance, expectedOf } from '../../../targets/testing/kv-conformance.ts';
import { targets } from '../../definitions/names.ts';
import { settingsOf } from '../../definitions/settings.ts';
import { registerScript } from './registers.ts';
import { missing, type RunningService, serviceOf, until, withService } from './running.ts';

const NODES = ['n1', 'n2', 'n3'] as const;
const service = serviceOf(targets.etcd);
const reason = missing(service);

const open = (endpoints: Endpoints, node: string, given: Settings = {}, timeoutMs = 2_000): Client<EtcdOps> =>
  targets.etcd.open({ endpoints, node, timeoutMs, settings: settingsOf(targets.etcd, given) }) as Client<EtcdOps>;

/** Returns the outcome as the history would record it. */
async function outcome(client: Client<EtcdOps> | EtcdClient, invocation: Invocation<EtcdOps>) {
  try {
    return { ok: await client.invoke(invocation) };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { [error.name === 'DidNotHappen' ? 'fail' : 'info']: error.message };
  }
}

const leaderOf = async ({ inquiry }: RunningService): Promise<string | undefined> => {
  const all = await Promise.all(NODES.map((node) => service.status?.(inquiry, node)));
  return NODES.find((_, index) => all[index]?.primary);
};

describe.skipIf(reason !== false)(`etcd${reason === false ? '' : `: ${reason}`}`, () => {
  test('answers register and lock operations, and survives the kill of a node', async () => {
    await withService(service, NODES, async (running) => {
      await registers(running);
      await locks(running);
      await aNodeIsKilled(running);
    });
  });
});

test.skipIf(reason !== false)('a new etcd answers like our own store', async () => {
  await withService(service, NODES, async ({ endpoints }) => {
    const client = open(endpoints, 'n1');
    for (const [invocation, answer] of conformance) {
      expect([invocation, await answerOf(client, invocation)]).toEqual([invocation, expectedOf(invocation, answer)]);
    }
  });
});

async function registers({ endpoints }: RunningService): Promise<void> {
  const [one, other] = [open(endpoints, 'n1'), open(endpoints, 'n2', { reads: 'serializable' })];
  for (const [invocation, output] of registerScript)
    expect([invocation, await outcome(one, invocation)]).toEqual([invocation, { ok: output }]);
  await one.invoke({ f: 'write', value: { key: 3, value: 1 } });
  // The other node receives the write after some time.
  await until(async () =>
    Object.is(((await other.invoke({ f: 'read', value: { key: 3 } })) as { value: unknown }).value, 1),
  );
}

async function locks({ endpoints }: RunningService): Promise<void> {
  const [a, b] = [open(endpoints, 'n1'), open(endpoints, 'n2')];
  const lease = { resource: 'r', ttlMs: 1_000 };
  const got = await outcome(a, { f: 'tryAcquire', value: { ...lease, owner: 'a' } });
  expect(got).toEqual({
    ok: { ...lease, owner: 'a', token: expect.any(Number), waitedMs: expect.any(Number), beliefMs: expect.any(Number) },
  });
  const first = tokenOf(got);
  // A lock whose name has the same prefix is a different lock.
  expect(await outcome(b, { f: 'isLocked', value: { resource: 'r/2' } })).toEqual({
    ok: { resource: 'r/2', locked: false },
  });
  const refused = { fail: `r is held by a with token ${first}` };
  expect(await outcome(b, { f: 'tryAcquire', value: { ...lease, owner: 'b' } })).toEqual(refused);
  expect(await outcome(b, { f: 'acquire', value: { ...lease, owner: 'b', timeoutMs: 200 } })).toEqual(refused);
  expect(await outcome(b, { f: 'renew', value: { ...lease, owner: 'b' } })).toEqual({ fail: 'r is not held by b' });
  expect(await outcome(a, { f: 'renew', value: { ...lease, owner: 'a' } })).toEqual({
    ok: { ...lease, owner: 'a', token: first, beliefMs: expect.any(Number) },
  });
  // The refused requests left no entry in the queue behind the holder.
  const holder = { owner: 'a', token: first };
  expect(await outcome(b, { f: 'info', value: { resource: 'r' } })).toEqual({ ok: { resource: 'r', holder } });
  expect(await outcome(b, { f: 'list', value: { prefix: 'r' } })).toEqual({
    ok: { prefix: 'r', locks: [{ resource: 'r', ...holder }] },
  });

  const waiting = outcome(b, { f: 'acquire', value: { ...lease, owner: 'b', timeoutMs: 2_000 } });
  expect(await outcome(a, { f: 'release', value: { resource: 'r', owner: 'a' } })).toEqual({
    ok: { resource: 'r', owner: 'a', token: first },
  });
  const second = tokenOf(await waiting);
  expect(second).toBeGreaterThan(first);
  expect(await outcome(a, { f: 'release', value: { resource: 'r', owner: 'a' } })).toEqual({
    fail: 'r is not held by a',
  });

  // The owner crashes without a release. The lock becomes free when its lease expires.
  await b.invoke({ f: 'crash', value: { resource: 'r', owner: 'b' } });
  await until(async () => {
    const tried = await outcome(a, { f: 'tryAcquire', value: { ...lease, owner: 'a' } });
    return 'ok' in tried && tokenOf(tried) > second;
  });
  expect(await outcome(a, { f: 'isLocked', value: { resource: 'r' } })).toEqual({
    ok: { resource: 'r', locked: true },
  });
}

async function aNodeIsKilled(running: RunningService): Promise<void> {
  const { endpoints, inquiry } = running;
  const leader = await leaderOf(running);
  if (leader === undefined) throw new Error('a ready cluster has no leader');
  const follower = NODES.find((node) => node !== leader) ?? '';
  expect(await service.status?.(inquiry, follower)).toMatchObject({
    role: 'follower',
    primary: false,
    term: expect.any(Number),
  });
  await running.kill(leader);
  expect(await service.status?.(inquiry, leader)).toBeUndefined();
  expect(await service.ready(inquiry)).toBe(false);
  // The connection is refused, so nothing was sent. The other two nodes still form a majority.
  const write: Invocation<EtcdOps> = { f: 'write', value: { key: 9, value: 1 } };
  expect(await outcome(open(endpoints, leader), write)).toEqual({ fail: expect.stringContaining('ECONNREFUSED') });
  await until(async () => 'ok' in (await outcome(open(endpoints, follower), write)));

  // A single server cannot commit, so the outcome of a write is unknown. It still answers serializable reads.
  const last = NODES.find((node) => node !== leader && node !== follower) ?? '';
  await running.kill(last);
  expect(await outcome(open(endpoints, follower, {}, 300), write)).toEqual({ info: 'no answer within 300 ms' });
  const read: Invocation<EtcdOps> = { f: 'read', value: { key: 9 } };
  expect(await outcome(open(endpoints, follower, {}, 300), read)).toEqual({ fail: 'no answer within 300 ms' });
  expect(await outcome(open(endpoints, follower, { reads: 'serializable' }), read)).toEqual({
    ok: { key: 9, value: 1 },
  });

  running.start(last);
  await until(async () => 'ok' in (await outcome(open(endpoints, last), read)));
}

function tokenOf(outcome: object): number {
  const token =
    'ok' in outcome &&
    typeof outcome.ok === 'object' &&
    outcome.ok !== null &&
    'token' in outcome.ok &&
    outcome.ok.token;
  if (typeof token === 'number') return token;
  throw new Error(`no token in ${JSON.stringify(outcome)}`);
}
