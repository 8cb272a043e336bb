/** Runs examples/payments and examples/jobs on the real servers in the simulation, as docs/3-systems/backend.md does. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { Cause } from '../explain/cause/steps.ts';
import type { Shrunk } from '../search/shrink.ts';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const pathOf = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const read = (name: string): string => readFileSync(pathOf(name), 'utf8');

const testOf = (target: string, flags: string): string => `test --target ${pathOf(`examples/${target}`)} ${flags}`;
const FAULTS = '--nemesis kill,pause,partition --nemesis-interval 0.7 --rate 30 --time-limit 2';

async function expectSeedsToPass(target: string, flags = ''): Promise<void> {
  for (const seed of [1, 2, 3]) {
    const { result } = await sandbox.json(testOf(target, `${FAULTS} --seed ${seed} ${flags}`));
    // In so short a run, one kind of fault may hit only an idle node.
    const { nemesis: _nemesis, ...checkers } = result.checkers;
    expect(Object.entries(checkers).filter(([, { valid }]) => valid !== true)).toEqual([]);
    expect(Object.keys(checkers).some((name) => name.startsWith('rule:'))).toBe(true);
  }
}

test('both versions of the payments have the same target file, of at most 30 lines', () => {
  const target = read('examples/payments/target.yaml');
  expect(read('examples/payments/repaired/target.yaml')).toBe(target);
  expect(target.trimEnd().split('\n').length).toBeLessThanOrEqual(30);
});

const withoutPostgres = reasonWithout('postgres');
describe.skipIf(withoutPostgres)(withoutPostgres ?? 'payments', () => {
  test('the double charge shrinks to at most 3 requests, and its explanation names the two lines', async () => {
    const { code, result } = await sandbox.json(testOf('payments/target.yaml', '--seed 1 --time-limit 1'));
    expect([code, result.checkers['rule:one-charge-for-each-key']?.valid]).toEqual([1, false]);
    type Explained = Shrunk & Pick<Cause, 'interleaving' | 'isReplayed'>;
    // Without faults, one replay explains it.
    const { result: first } = await sandbox.json<Explained>(`inspect ${result.run}`);
    const verbs = first.interleaving?.actions.flatMap(({ statement }) => statement?.text.slice(0, 6) ?? []);
    expect([first.isReplayed, verbs]).toEqual([true, ['select', 'select', 'insert', 'insert']]);
    const { result: shrunk } = await sandbox.json<Explained>(`shrink ${result.run} --effort 1`);
    expect(shrunk.plan.reproduction.operations.length).toBeLessThanOrEqual(3);

    const statements = (shrunk.interleaving?.actions ?? []).filter(({ statement }) => statement !== undefined);
    const lines = read('examples/payments/api.mjs').split('\n');
    const [select, insert] = ['select id', 'insert into'].map((sql) => lines.findIndex((one) => one.includes(sql)) + 1);
    expect(statements.slice(0, 3).map(({ source }) => source[0]?.line)).toEqual([select, select, insert]);
    expect(
      new Set(statements.filter(({ source }) => source[0]?.line === insert).map(({ client }) => client)).size,
    ).toBe(2);
    for (const line of [select, insert]) expect(read('docs/2-basics/simulation.md')).toContain(`api.mjs:${line}`);
  });

  test('the repaired API passes', () => expectSeedsToPass('payments/repaired/target.yaml'));
});

const withoutRedis = reasonWithout('redis-server');
describe.skipIf(withoutRedis)(withoutRedis ?? 'jobs', () => {
  const KILLS = '--seed 1 --nemesis kill:worker --nemesis-interval 1 --time-limit 4';

  test('a killed worker loses an order', async () => {
    const { code, result } = await sandbox.json(testOf('jobs/target.ts', KILLS));
    expect([code, result.checkers['rule:every-accepted-order-is-shipped']?.valid]).toEqual([1, false]);
  });

  test('the repaired worker passes', async () => {
    expect((await sandbox.run(testOf('jobs/target.ts', `${KILLS} --program repaired.mjs`))).code).toBe(0);
    await expectSeedsToPass('jobs/target.ts', '--program repaired.mjs');
  });
});
