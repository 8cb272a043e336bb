/** Runs services that call outside hosts: examples/charges, and one with fetch, node:https and nodemailer. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { Cause } from '../explain/cause/steps.ts';
import { search } from '../library/search.ts';
import type { Shrunk } from '../search/shrink.ts';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const pathOf = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));

const API_KEY = 'sk_test_4eC39HqLyjWD';
const mailSteps = (way: string) => ({
  [way]: { request: `POST /ask/${way}/u{{unique}}@shop.test` },
  [`use-${way}`]: { request: `POST /use/{{${way}.mail.token}}/u{{${way}.unique}}@shop.test` },
});

function callers(requests: object, environment = {}): string {
  const fields = {
    name: 'callers',
    services: { api: { command: ['node', pathOf('harness/testing/cli/callers.mjs')], port: 8080 } },
    outside: {
      'api.pay.test': { charge: { request: '* /charges', answer: { id: '{{uuid}}' } } },
      'smtp.mail.test': 'mail',
    },
    environment: { API_KEY, PORT: '{{port}}', ...environment },
    requests,
  };
  const rules = `{
    own: { never: ({ ok }) => Object.values(ok).flat().filter(({ body }) => body.isOwn === false) },
    known: { never: ({ ok, calls }) => ok.fetch.filter(({ body }) => body.id && !calls.charge.some((one) => one.answer.id === body.id)) },
    subject: { never: ({ calls }) => calls.mail.filter(({ subject }) => subject !== 'Grüße') },
  }`;
  // A process loads each file once.
  const file = sandbox.write(
    `target-${Object.keys(environment).length}.mjs`,
    `export default { ...${JSON.stringify(fields)}, rules: ${rules} };`,
  );
  return `test --target ${file} --seed 1 --time-limit 1 --rate 30`;
}

const fetch = { request: 'POST /fetch/charges' };

describe('callers', () => {
  test('unchanged clients reach the stand-ins, each user gets the own mail, and a seed repeats the run', async () => {
    const requests = {
      fetch,
      https: { request: 'POST /https/charges' },
      ...mailSteps('starttls'),
      ...mailSteps('implicit'),
    };
    const [first, second] = [await sandbox.json(callers(requests)), await sandbox.json(callers(requests))];
    expect([first.code, Object.keys(first.result.tested?.calls ?? {}).sort()]).toEqual([0, ['charge', 'mail']]);
    const [one = '', other = ''] = [first, second].map(({ result }) => String(result.run));
    const history = readFileSync(join(one, 'history.jsonl'), 'utf8');
    expect(readFileSync(join(other, 'history.jsonl'), 'utf8')).toBe(history);
    expect(history).toMatch(/"link":"https:\/\/shop.test\/\?a=1&t=\{\{token\.\w+\}\}"/);
    for (const entry of readdirSync(one, { recursive: true, withFileTypes: true }).filter((file) => file.isFile())) {
      expect(readFileSync(join(entry.parentPath, entry.name), 'utf8')).not.toContain(API_KEY);
    }
  });

  test('a call without an answer makes the run unknown, and the line to add is shown', async () => {
    const { code, out } = await sandbox.run(callers({ fetch: { request: 'POST /fetch/refunds' } }));
    expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([
      2,
      expect.stringContaining('{ request: POST /refunds, answer'),
    ]);
  });

  test('real processes need the placeholders, and then reach the stand-ins', async () => {
    const [requests, flags] = [{ fetch, ...mailSteps('starttls') }, '--env local --fabric proxy --op-timeout 30'];
    const { code, err } = await sandbox.run(`${callers(requests)} ${flags}`);
    expect([code, err]).toEqual([254, expect.stringContaining('pass {{api.pay.test.url}} to the system')]);
    const addresses = { PAY_URL: '{{api.pay.test.url}}', SMTP_URL: '{{smtp.mail.test.url}}' };
    expect((await sandbox.run(`${callers(requests, addresses)} ${flags}`)).code).toBe(0);
  });
});

const withoutPostgres = reasonWithout('postgres');
describe.skipIf(withoutPostgres)(withoutPostgres ?? 'examples/charges', () => {
  const target = pathOf('examples/charges/target.yaml');
  const RULE = 'rule:an-order-is-charged-once';
  const LOSE = `test --target ${target} --seed 1 --nemesis outside:lose --nemesis-interval 0.3 --time-limit 2 --rate 20`;

  test('a search tries lost answers without being told', async () => {
    const found = await search(target, { seed: 1, runs: 5, jobs: 1, store: sandbox.path('store') });
    expect(found.valid).toBe(false);
  });

  test('the failure shrinks to one order and its fault, and the explanation has the calls among the statements', async () => {
    const { result } = await sandbox.json(LOSE);
    expect(result.checkers[RULE]?.valid).toBe(false);
    const { result: shrunk } = await sandbox.json<Shrunk & Cause>(`shrink ${result.run} --effort 1`);
    expect(shrunk.plan.reproduction).toMatchObject({ operations: [{ f: 'order' }] });
    expect(shrunk.plan.reproduction.faults[0]).toMatchObject({ f: 'start-outside' });
    const rows = shrunk.interleaving?.actions.map(({ text }) => text).join('\n');
    expect(rows).toMatch(/insert into orders.*\n.*POST \/v1\/charges.*never reads it.*\n.*POST \/v1\/charges/);
  });

  test('a call is a step of an order, and a place for a kill', async () => {
    const { result } = await sandbox.json(`test --target ${target} --seed 1 --episodes 60 --nemesis kill`);
    const kills = result.tested?.episodes?.groups.find(({ kind }) => kind === 'kills');
    // After the insert, the call and the update.
    expect([result.valid, kills?.tried]).toEqual([true, 3]);
  });

  test.each([
    ['first', 'local', false],
    ['repaired', 'local', true],
    ['repaired', 'sim', true],
  ])('the %s shop in %s is valid: %s', async (shop, env, valid) => {
    const { result } = await sandbox.json(
      `${LOSE} --shop ${shop} --env ${env}${env === 'sim' ? '' : ' --fabric proxy'}`,
    );
    expect([result.checkers[RULE]?.valid, result.checkers.nemesis?.valid]).toEqual([valid, true]);
    expect(result.checkers['rule:a-paid-order-has-its-charge']?.valid).toBe(true);
  });
});
