/** Runs named services in containers, each with its own image. */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { build } from '../testing/built.ts';
import { inShop, runThroughKill, SHOP } from '../testing/cli/shop.ts';
import { Sandbox } from '../testing/cli.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';

const BASE = 'harness/base:local';
const reason = await whyNoContainers([BASE, 'harness/postgres:local', 'harness/redis:local']);

describe.skipIf(reason !== undefined)(`in containers${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  const sandbox = new Sandbox();
  beforeAll(build, 300_000);

  test('services start in order, and again after kills', async () => {
    const target = parse(readFileSync(SHOP, 'utf8'));
    // The image has only Node.js, so the programs come as files.
    const files = Object.fromEntries(
      ['app.mjs', 'store.mjs'].map((name) => [name, readFileSync(inShop(name), 'utf8')]),
    );
    for (const service of Object.values<{ command: string }>(target.services)) {
      Object.assign(service, { image: BASE, files, command: service.command.replace('node ', 'node {{directory}}/') });
    }
    const file = sandbox.write('target.json', JSON.stringify(target));
    const faults = '--nemesis kill:store@4,partition:worker-store@3';
    const { results, output } = await runThroughKill(`--target ${file} --env docker ${faults}`);
    expect(results.checkers, output).toMatchObject({ linearizable: { valid: true }, nodes: { valid: true } });
  }, 300_000);

  test('PostgreSQL and Redis keep what they have acknowledged', async () => {
    const { results, output } = await runThroughKill(
      `--target ${inShop('databases.mjs')} --env docker --nemesis kill:all@4`,
    );
    expect(results.checkers, output).toMatchObject({ linearizable: { valid: true }, nodes: { valid: true } });
  });

  test.each([
    ['with', true],
    ['without', false],
  ])('a charge whose answer is lost is retried %s an idempotency key: valid is %s', async (way, valid) => {
    const api = `import { createServer } from 'node:http';
      createServer(async ({ url }, response) => {
        const headers = process.env.WAY === 'with' ? { key: url } : {};
        const charge = () => fetch(process.env.PAY_URL + url, { method: 'POST', headers, signal: AbortSignal.timeout(300) });
        await charge().catch(charge).catch(() => undefined);
        response.end();
      }).listen(8080);`;
    const fields = {
      name: 'charges',
      services: {
        api: { image: BASE, files: { 'api.mjs': api }, command: 'node {{directory}}/api.mjs', port: 8080 },
      },
      outside: { 'pay.test': { charge: { request: 'POST /:order', idempotencyKey: 'headers.key' } } },
      environment: { WAY: way, PAY_URL: '{{pay.test.url}}' },
      requests: { order: { request: 'POST /{{unique}}' } },
    };
    const never = `({ calls, groupBy }) => groupBy(calls.charge, ({ path }) => path).filter((all) => all[1])`;
    const file = sandbox.write(
      `${way}.mjs`,
      `export default { ...${JSON.stringify(fields)}, rules: { once: { never: ${never} } } };`,
    );
    const faults = '--nemesis outside:lose --nemesis-interval 0.5 --time-limit 5 --rate 20';
    const { result } = await sandbox.json(`test --target ${file} --env docker ${faults}`);
    expect([result.checkers['rule:once']?.valid, result.checkers.nemesis?.valid]).toEqual([valid, true]);
  });
});
