/** A reproduction that ends 10 ms after its restarts, with and without a healing, replayed after repairs that change how the cluster recovers. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const read = (name: string) =>
  readFileSync(new URL(`../../testing/search/short-recovery/${name}`, import.meta.url), 'utf8');
const ping = (atMs: number) => ({ atMs, client: 0, contact: 'n1', f: 'ping', value: null });

async function replay(behaviour: string, parts = {}, name = 'short.json', fields = {}) {
  const plan = { ...JSON.parse(read(name)), ...fields };
  sandbox.write('target.mjs', read('target.mjs'));
  sandbox.write('recovery.json', JSON.stringify(behaviour));
  const file = sandbox.write(
    'short.json',
    JSON.stringify({ ...plan, reproduction: { ...plan.reproduction, ...parts } }),
  );
  const { code, result } = await sandbox.json(`replay ${file}`);
  const verdict = result.checkers.replay;
  return { code, doubt: verdict?.valid === 'unknown' ? verdict.because : undefined };
}

const REPAIRED = { code: 0, doubt: undefined };
const MAY_FAIL = { code: 2, doubt: expect.stringContaining('the same checker failed') };
const HANGS = { code: 2, doubt: expect.stringContaining('no longer recovers') };

test.each([
  ['starts slowly', REPAIRED],
  ['has a short lease', REPAIRED],
  ['starts slowly, and keeps the bug', MAY_FAIL],
  ['keeps the bug until it has caught up', MAY_FAIL],
  ['keeps the bug for 2 s', MAY_FAIL],
  ['has a slow node', REPAIRED],
  ['has a slow node, and keeps the bug', MAY_FAIL],
  ['never answers', HANGS],
  ['refuses everything', HANGS],
  ['hangs after an early request', HANGS],
  ['has a silent node', HANGS],
])('a cluster that %s', async (behaviour, expected) => {
  expect(await replay(behaviour)).toEqual(expected);
});

test.each([
  ['has a slow node', REPAIRED],
  ['has a slow node, and keeps the bug', MAY_FAIL],
  ['has a silent node that keeps the bug for 2 s', MAY_FAIL],
])('a request is delayed if it had to wait for its client until after the healing: %s', async (behaviour, expected) => {
  const operations = [{ ...ping(5), value: 'withdraw 60' }, ping(6), { ...ping(200), client: 1, contact: 'n2' }];
  const faults = ['start-kill', 'stop-kill'].map((f, place) => ({
    atMs: 1 + place,
    f,
    value: { nemesis: 'kill', nodes: ['n1', 'n2'] },
  }));
  expect(await replay(behaviour, { operations, faults, healAtMs: 30, untilMs: 300 })).toEqual(expected);
});

test('a longer time for recovery does not hide a bug that shows only for a while', async () => {
  expect(await replay('keeps the bug for 2 s', {}, 'short.json', { recoverySeconds: 180 })).toEqual(MAY_FAIL);
});

test('the delays count from the healing, however long the reproduction goes on', async () => {
  expect(await replay('keeps the bug for 2 s', { untilMs: 5_100 })).toEqual(MAY_FAIL);
});

test('a cluster may serve through a node that no recorded client contacts', async () => {
  expect(await replay('has another leader', { operations: [ping(30)] })).toEqual(REPAIRED);
});

test('the answer of such a node is judged', async () => {
  expect(await replay('has another leader, and keeps the bug', { operations: [ping(30)] })).toEqual(MAY_FAIL);
});

test('each request of a client is retried', async () => {
  const operations = [1, 2].map((value) => ({ ...ping(30), value }));
  expect(await replay('ignores the second key', { operations })).toEqual(HANGS);
});

test('a request counts that was due before the healing, and had to wait for its client', async () => {
  expect(await replay('never answers', { operations: [ping(15), ping(20)], untilMs: 5_100 })).toEqual(HANGS);
});

test.each([
  ['starts slowly', REPAIRED],
  ['has another leader', REPAIRED],
  ['starts slowly, and keeps the bug', MAY_FAIL],
  ['keeps the bug until it has caught up', MAY_FAIL],
  ['keeps the bug for 2 s', MAY_FAIL],
  ['has a slow node', REPAIRED],
  ['has a slow node, and keeps the bug', MAY_FAIL],
  ['never answers', HANGS],
  ['refuses everything', HANGS],
  ['hangs after an early request', HANGS],
  ['has a silent node', HANGS],
])('without a healing, a cluster that %s', async (behaviour, expected) => {
  expect(await replay(behaviour, {}, 'unhealed.json')).toEqual(expected);
});

test.each(['taken', 'held'])(
  'the key %s need not be served, because it is not without faults either',
  async (value) => {
    const operations = [ping(0), { ...ping(30), value }];
    expect(await replay('starts slowly', { operations }, 'unhealed.json')).toEqual(REPAIRED);
  },
);

test('a cluster may need most of the time for recovery before it shows the bug', async () => {
  expect(await replay('starts very slowly, and keeps the bug', {}, 'unhealed.json')).toEqual(MAY_FAIL);
});

test('a request after the healing does not count if its client never sent it', async () => {
  expect(await replay('never answers', { operations: [ping(15), ping(31)] })).toEqual(HANGS);
});

test('the success of another client does not make up for such a request', async () => {
  const operations = [ping(15), ping(31), { ...ping(31), client: 1, contact: 'n2' }];
  expect(await replay('has a silent node', { operations })).toEqual(HANGS);
});

test('a race that needs no fault shows later, if the cluster refuses requests at first', async () => {
  const operations = [0, 1].map((client) => ({ ...ping(10 + client), client, value: 'overlapping' }));
  const result = await replay('starts slowly', { operations, faults: [] }, 'unhealed.json');
  expect(result).toEqual(MAY_FAIL);
});

const overlapping = (value: string) => [0, 1].map((client) => ({ ...ping(30 + client), client, value }));

test.each([
  ['late overlapping', MAY_FAIL],
  ['late locked overlapping', REPAIRED],
])(
  'two requests "%s" race after a very slow start, although the cluster serves a ping at once',
  async (value, expected) => {
    const operations = [ping(0), ...overlapping(value)];
    expect(await replay('starts slowly', { operations, faults: [] }, 'unhealed.json')).toEqual(expected);
  },
);

test.each([
  ['late overlapping', MAY_FAIL],
  ['late locked overlapping', REPAIRED],
])('two requests "%s" race after a very slow restart', async (value, expected) => {
  const operations = [ping(0), ...overlapping(value)];
  expect(await replay('starts slowly', { operations }, 'unhealed.json')).toEqual(expected);
  expect(await replay('starts slowly', { operations })).toEqual(expected);
});

test.each([
  ['throttled overlapping', MAY_FAIL],
  ['throttled locked overlapping', REPAIRED],
])('two requests "%s" race on a node that serves one request at a time while it warms up', async (value, expected) => {
  const operations = overlapping(value);
  expect(await replay('starts slowly', { operations, faults: [] }, 'unhealed.json')).toEqual(expected);
  expect(await replay('starts slowly', { operations }, 'unhealed.json')).toEqual(expected);
  expect(await replay('starts slowly', { operations })).toEqual(expected);
});

test('a failure that needs neither a fault nor a race may be the bug, if the cluster has refused all requests before', async () => {
  const operations = [{ ...ping(30), value: 'duplicate' }];
  expect(await replay('starts slowly', { operations }, 'unhealed.json')).toEqual(MAY_FAIL);
});

test.each([0, 1])(
  'it is not the bug if a late request is past its deadline, and lost a race by %i ms',
  async (gapMs) => {
    const operations = [0, 1].map((client) => ({ ...ping(30 + client * gapMs), client, value: 'seat' }));
    expect(await replay('starts slowly', { operations, faults: [] }, 'unhealed.json')).toEqual(REPAIRED);
  },
);

test.each(['read', 'late read'])(
  'a fault moves with the write that it loses, if the cluster refuses that write at first: %s',
  async (value) => {
    const operations = [ping(0), { ...ping(3), value: 'late write' }, { ...ping(35), value }];
    expect(await replay('starts slowly', { operations }, 'unhealed.json')).toEqual(MAY_FAIL);
  },
);

test('a failure does not count if the delay alone causes it', async () => {
  const operations = [ping(0), { ...ping(30), value: 'duplicate' }];
  expect(await replay('starts slowly', { operations, untilMs: 40 }, 'unhealed.json')).toEqual(REPAIRED);
});

test('the loser of a race may be refused forever, although it wins without the race', async () => {
  const operations = [30, 80].map((amount, client) => ({ ...ping(10 + client), client, value: `withdraw ${amount}` }));
  expect(await replay('starts slowly', { operations, faults: [], untilMs: 200 }, 'unhealed.json')).toEqual(REPAIRED);
});

test('a race that has become a deadlock is not repaired', async () => {
  const racing = (secondMs: number) => ({
    faults: [],
    operations: [10, secondMs].map((atMs, client) => ({ ...ping(atMs), client, value: 'racy' })),
  });
  expect(await replay('starts slowly', racing(11), 'unhealed.json')).toEqual(HANGS);
  expect(await replay('starts slowly', racing(38), 'unhealed.json')).toEqual(REPAIRED);
});
