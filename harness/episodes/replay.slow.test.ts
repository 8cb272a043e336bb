/** The way of a failure that episodes have found: its reproduction, its steps, and its replay before and after a repair. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { Cause } from '../explain/cause/steps.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { Sandbox, type StoredResult } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const pathOf = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));

/** Copies an example, and makes it fail. */
async function failureOf(example: string, target: string, flags = '--seed 1 --episodes 100 --nemesis kill', more = '') {
  const folder = sandbox.path(example);
  cpSync(pathOf(`examples/${example}`), folder, { recursive: true });
  writeFileSync(join(folder, target), readFileSync(join(folder, target), 'utf8').replace('\nrequests:\n', `$&${more}`));
  symlinkSync(pathOf('node_modules'), join(folder, 'node_modules'));
  const { code, result } = await sandbox.json<Omit<StoredResult, 'steps'> & Pick<Cause, 'interleaving' | 'steps'>>(
    `test --target ${join(folder, target)} ${flags}`,
    { isExplained: true },
  );
  expect(code).toBe(1);
  const file = join(result.run, 'reproduction.json');
  const { reproduction }: ReproductionPlan = JSON.parse(readFileSync(file, 'utf8'));
  return { folder, file, reproduction, result };
}

const withoutPostgres = reasonWithout('postgres');
describe.skipIf(withoutPostgres)(withoutPostgres ?? 'a race', () => {
  test('is told, fails again, and passes only after a real repair', async () => {
    const { folder, file, reproduction, result } = await failureOf('payments', 'target.yaml');
    const verbs = reproduction.episodes?.flatMap(({ order }) => order.map(({ statement }) => statement.slice(0, 6)));
    expect([reproduction.operations.length, verbs]).toEqual([2, ['select', 'select', 'insert', 'insert']]);
    const told = result.interleaving?.actions.filter(({ statement }) => statement !== undefined);
    expect(told?.map(({ source }) => source[0]?.line)).toEqual([11, 11, 13, 13]);

    // With other texts the recorded order does not fit, and the two requests run one after the other.
    const api = join(folder, 'api.mjs');
    writeFileSync(api, readFileSync(api, 'utf8').replaceAll(/(select|returning) id/g, '$&, key'));
    expect((await sandbox.json(`replay ${file} --exact`)).code).toBe(2);
    const renamed = await sandbox.json(`replay ${file}`);
    expect([renamed.code, renamed.result.nearby?.foundBy]).toEqual([1, 'schedule']);

    cpSync(join(folder, 'repaired'), folder, { recursive: true });
    const repaired = await sandbox.run(`replay ${file}`);
    expect(repaired.out).toMatch(/all \d+ orders of pay and pay/);
    expect(repaired.code).toBe(0);

    // The failure of a random run may have needed a timing that is no order of statements.
    const [random, stored] = [join(folder, 'random.json'), JSON.parse(readFileSync(file, 'utf8'))];
    // Without a rate, the replay would assume a rare bug, and make thousands of runs.
    const timed = { ...reproduction, episodes: undefined, hitRate: { of: 'schedule', hits: 6, runs: 6 } };
    writeFileSync(random, JSON.stringify({ ...stored, reproduction: timed }));
    const { nearby } = (await sandbox.json(`replay ${random}`)).result;
    expect(nearby?.episodes).toMatchObject({ groups: [{ left: 0, strayed: 0 }] });
    // After all orders, 20 schedules and the few that the rate asks for take the place of the usual 400.
    expect(nearby?.schedules).toBeGreaterThanOrEqual(20);
    expect(nearby?.schedules).toBeLessThan(40);

    writeFileSync(api, readFileSync(api, 'utf8').replace('response.json(found.rows[0])', 'response.sendStatus(500)'));
    const broken = await sandbox.run(`replay ${file}`);
    expect(broken.out.replaceAll(/\s+/g, ' ')).toContain('The request pay no longer succeeds');
    expect(broken.code).toBe(2);

    for (const [wrong, message] of [
      [{ requests: [0, 2], order: [] }, 'episodes[0].requests[1]: expected 1, got 2'],
      [{ requests: [0, 1], order: [{ request: 2, statement: '' }] }, 'order[0].request: expected a whole number'],
    ] as const) {
      const plan = JSON.parse(readFileSync(file, 'utf8'));
      writeFileSync(file, JSON.stringify({ ...plan, reproduction: { ...reproduction, episodes: [wrong] } }));
      const refused = await sandbox.run(`replay ${file}`);
      expect([refused.code, refused.err.replaceAll(/\s+/g, ' ')]).toEqual([254, expect.stringContaining(message)]);
    }
  });

  // With this seed, the witness also has a refund of one of the two payments.
  test.each([0, 3])(
    'of a random run is stored as an order of statements, after %i requests with once',
    async (length) => {
      const once = (at: number) =>
        `  first${at}: { request: POST /payments, headers: { idempotency-key: s${at} }, body: { amount: 1 }, once: true }\n`;
      const more = Array.from({ length }, (_, at) => once(at)).join('');
      const { folder, file, reproduction } = await failureOf(
        'payments',
        'target.yaml',
        '--seed 2 --time-limit 1',
        more,
      );
      expect([reproduction.operations.map(({ f }) => f), reproduction.episodes?.length]).toEqual([['pay', 'pay'], 1]);
      expect((await sandbox.run(`replay ${file} --exact`)).code).toBe(1);
      cpSync(join(folder, 'repaired'), folder, { recursive: true });
      const { code, result } = await sandbox.json(`replay ${file}`);
      expect([code, result.nearby]).toMatchObject([0, { schedules: 0, episodes: { groups: [{ left: 0 }] } }]);
    },
  );

  test('leaves a share of few episodes to the kills, and is unknown without a kill', async () => {
    const typed = `test --target ${pathOf('examples/payments/repaired/target.yaml')} --seed 1 --nemesis kill`;
    const [few, one] = [await sandbox.json(`${typed} --episodes 6`), await sandbox.json(`${typed} --episodes 1`)];
    expect(few.result.tested?.episodes?.groups).toContainEqual(expect.objectContaining({ kind: 'kills', tried: 1 }));
    expect(one.result.tested?.episodes?.namesLeft).toContain('refund and refund');
    expect([few.code, one.code, one.result.checkers.nemesis?.valid]).toEqual([0, 2, 'unknown']);
  });

  test('is not ruled out if no statement reaches the gate', async () => {
    const folder = sandbox.path('unseen');
    cpSync(pathOf('examples/payments'), folder, { recursive: true });
    const [api, target] = [join(folder, 'api.mjs'), join(folder, 'target.yaml')];
    const server = `http.createServer((_, answer) => answer.end('{"id":1}')).listen(Number(process.env.PORT))`;
    writeFileSync(api, `import http from 'node:http'; ${server};`);
    writeFileSync(target, readFileSync(target, 'utf8').replace(/^rules:[\s\S]*/m, ''));
    const { code, out } = await sandbox.run(`test --target ${target} --seed 1 --episodes 2`);
    expect(out.replaceAll(/\s+/g, ' ')).toContain('No order of statements was tried, because no statement was seen');
    expect(code).toBe(2);
  });
});

const withoutRedis = reasonWithout('redis-server');
describe.skipIf(withoutRedis)(withoutRedis ?? 'a kill', () => {
  test('of a worker is the only episode of its reproduction, and passes after the repair', async () => {
    const { folder, file, reproduction, result } = await failureOf('jobs', 'target.ts');
    expect(result.steps.map(({ text }) => text).join('\n')).toMatch(
      /^worker-\d is killed when the database has run its BLPOP[\s\S]+last statement to queue: BLPOP .+ it has 1 connection open to queue\.$/m,
    );
    expect(reproduction.episodes?.map(({ kill }) => kill?.service)).toEqual(['worker']);
    expect((await sandbox.run(`replay ${file} --exact`)).code).toBe(1);
    cpSync(join(folder, 'repaired.mjs'), join(folder, 'worker.mjs'));
    const repaired = await sandbox.run(`replay ${file}`);
    expect(repaired.out).toMatch(/all \d+ kills in order/);
    expect(repaired.code).toBe(0);
  });
});
