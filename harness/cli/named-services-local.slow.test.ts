/** Runs named services as real processes, with the installed PostgreSQL and Redis. */
import { beforeAll, describe, expect, test } from 'vitest';
import { targets } from '../definitions/names.ts';
import { build } from '../testing/built.ts';
import { inShop, runThroughKill, SHOP } from '../testing/cli/shop.ts';
import { Sandbox } from '../testing/cli.ts';
import { missing, serviceOf } from '../testing/servers/running.ts';

const sandbox = new Sandbox();
beforeAll(build, 300_000);

test.each(['auto', 'proxy'])('services start in order and again after kills, with fabric %s', async (fabric) => {
  const faults = '--nemesis kill:store@3,partition:worker-store@2';
  const { results, output } = await runThroughKill(
    `--target ${SHOP} --env local --fabric ${fabric} ${faults} --verbose`,
  );
  expect(results.checkers, output).toMatchObject({ linearizable: { valid: true }, nodes: { valid: true } });
  expect(output).toMatch(/\d+ restarts?/);
});

const reason = missing(serviceOf(targets.postgres)) || missing(serviceOf(targets.redis));

describe.skipIf(reason)(`the built-in services${reason ? ` (skipped: ${reason})` : ''}`, () => {
  test.each([
    ['keep what they have acknowledged', 'yes', true],
    ['lose it if an option says so', 'no', false],
  ])('%s', async (_, appendonly, valid) => {
    const target = `--target ${inShop('databases.mjs')} --appendonly ${appendonly}`;
    const { results, output } = await runThroughKill(`${target} --env local --nemesis kill:all@3`);
    expect(results.checkers, output).toMatchObject({ linearizable: { valid } });
  });

  test('a mistake in the schema is reported with its line', async () => {
    sandbox.write(
      'schema.sql',
      '\uFEFF\\restrict abc\r\ncreate table "😀😀😀😀😀😀😀😀" (a int);\r\n\r\ncraete\r\ntable b;',
    );
    const operations = 'operations: { read: { request: GET / }, write: { request: PUT / } }';
    sandbox.write(
      't.yaml',
      `name: t\nservices: { db: { use: postgres, schema: schema.sql } }\ncontacts: [db]\n${operations}`,
    );
    const { code, err } = await sandbox.run('test --target t.yaml --env local --fabric proxy');
    expect(err).toMatch(/^the schema of db failed: .*schema\.sql:4: syntax error at or near "craete"\n/);
    expect(code).toBe(254);
  }, 300_000);
});
