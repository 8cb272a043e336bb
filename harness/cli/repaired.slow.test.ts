/** A regression is green only if its tries pass: reproductions of a service, and runs of real processes. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { beforeEach, describe, expect, test } from 'vitest';
import { type KnownCause, stateText } from '../campaign/cause-history.ts';
import { expectValid } from '../library/library.ts';
import { replay } from '../library/replay.ts';
import { Sandbox } from '../testing/cli.ts';
import { fixture, outdated, withoutBug } from '../testing/search/nearby.ts';

const sandbox = new Sandbox();

type Edit = readonly [file: 'api' | 'store', from: string, to: string];

function apply(...edits: readonly Edit[]): void {
  for (const [file, from, to] of edits) {
    const path = sandbox.path(`examples/booking/${file}.mjs`);
    const text = readFileSync(path, 'utf8');
    expect(text).toContain(from);
    writeFileSync(path, text.replace(from, to));
  }
}

const before = (line: string, added: string): Edit => ['api', line, `${added}\n${line}`];
const sleep = (ms: string): string => `await new Promise((resolve) => setTimeout(resolve, ${ms}));`;
const [WRITE, COMPARE, REBOOK] = [
  'await assign(seat, body);',
  'if ((await passengerOf(seat))',
  'await assign(seat, to);',
];

/** The store compares and writes in one step. */
const REPAIR: readonly Edit[] = [
  [
    'store',
    "if (request.method === 'PUT') {",
    `const expected = request.headers['if-match'];
     if (expected !== undefined && (values.get(request.url) ?? 'null') !== expected) response.writeHead(412).end();
     else if (request.method === 'PUT') {`,
  ],
  before(
    COMPARE,
    `const headers = { 'if-match': JSON.stringify(from) };
     return [(await fetch(store + '/' + seat, { method: 'PUT', headers, body: JSON.stringify(to) })).ok ? 204 : 409];`,
  ),
];

describe('the regression of examples/booking', () => {
  let file = '';
  // The working directory of the tests has an examples/booking, too.
  const inSandbox = () => ({ store: sandbox.path('store'), target: sandbox.path('examples/booking/target.yaml') });
  beforeEach(() => {
    cpSync(new URL('../../examples/booking', import.meta.url), sandbox.path('examples/booking'), { recursive: true });
    file = sandbox.write('booking.json', readFileSync(fixture('booking.json'), 'utf8'));
  });

  test.each<[string, Edit]>([
    ['one more read in a write', before(WRITE, "console.log('replaces', await passengerOf(seat));")],
    ['a write that takes a second', before(WRITE, sleep('1000'))],
    ['a random wait before the comparison', before(COMPARE, sleep('Math.random() * 200'))],
    ['a second comparison', before(REBOOK, `${sleep('300')} ${COMPARE} !== from) return [409];`)],
    [
      'a lock in each instance',
      before(
        COMPARE,
        `while (globalThis.isBusy) ${sleep('5')}\nglobalThis.isBusy = true; setTimeout(() => { globalThis.isBusy = false; }, 30);`,
      ),
    ],
  ])('stays red with %s', async (_, edit) => {
    apply(edit);
    const { code, result } = await sandbox.json(`replay ${file} --no-shrink`);
    expect({ code, ...result }).toMatchObject({ code: 1, valid: false, nearby: { foundBy: expect.any(String) } });
    expect((await sandbox.json(`replay ${result.nearby?.file} --exact`)).code).toBe(1);
  });

  test.each<[string, Edit]>([
    ['answers 404', before(COMPARE, 'return [404];')],
    ['throws before it writes', before(REBOOK, "throw new Error('no');")],
  ])('is unknown if rebook %s', async (_, edit) => {
    apply(edit);
    const { code, result } = await sandbox.json(`replay ${file}`);
    expect({ code, valid: result.valid }).toEqual({ code: 2, valid: 'unknown' });
    expect(result.checkers.replay).toMatchObject({ because: expect.stringMatching(/^The cas .* no longer completes/) });
  });

  test('turns green with the repair, which refuses one of the two requests', async () => {
    apply(...REPAIR);
    const result = await expectValid(replay(pathToFileURL(file), inSandbox()));
    expect(result.run).toBeNull();
    expect(result.nearby?.schedules).toBeGreaterThan(50);
  });

  test('is gone for a campaign only after the repair, even if the store keeps only its history', async () => {
    const night = async (flags: string) => {
      const fixed = '--nemesis none --time-limit 0.5 --rate 300 --key-count 1 --effort 1';
      const typed = `campaign --target ./examples/booking/target.yaml ${fixed} --store ${sandbox.path('store')} ${flags}`;
      const { result } = await sandbox.json<{ causes: readonly KnownCause[] }>(typed);
      for (const name of readdirSync(sandbox.path('store')))
        if (!name.startsWith('campaigns.sqlite')) rmSync(sandbox.path('store', name), { recursive: true });
      return result.causes.map(stateText);
    };
    expect(await night('--runs 4 --seed 1')).toContain('new');
    apply(before(COMPARE, 'return [404];'));
    expect(new Set(await night('--runs 1 --seed 2'))).toEqual(new Set(['not tried']));
    apply(['api', 'return [404];\nif', 'if'], ...REPAIR);
    expect(new Set(await night('--runs 1 --seed 3'))).toEqual(new Set(['passed']));
  });

  test('explains in a test runner what it has found', async () => {
    apply(before(WRITE, 'await passengerOf(seat);'));
    await expect(expectValid(replay(file, inSandbox()), { shrinkSeconds: 600 })).rejects.toThrow(
      /Lost update.*Why it happened.*schedules? near it.*reproduction\.json/s,
    );
  });
});

async function replayed(text: string) {
  const { code, result } = await sandbox.json(`replay ${sandbox.write('old.json', text)}`);
  return { code, valid: result.valid };
}

test.each(outdated)('%s passes without its planted bug', async (name) => {
  expect(await replayed(withoutBug(name))).toEqual({ code: 0, valid: true });
});

describe('a failure of real processes', () => {
  /** Loses every write if the file `broken` exists when it starts. */
  const SERVICE = `
    import { existsSync } from 'node:fs';
    import { createServer } from 'node:http';
    const isBroken = existsSync(new URL('broken', import.meta.url));
    const values = new Map();
    createServer(async (request, response) => {
      const body = (await request.toArray()).join('');
      if (request.method === 'PUT' && !isBroken) values.set(request.url, body);
      response.writeHead(request.method === 'PUT' || values.has(request.url) ? 200 : 404).end(values.get(request.url));
    }).listen(Number(process.env.PORT), process.env.ADDRESS.split(':')[0]);`;
  const TARGET = {
    name: 'forgetful',
    ports: 8080,
    local: { command: 'node {{folder}}/service.mjs' },
    environment: { PORT: '{{port}}', ADDRESS: '{{address}}' },
    operations: {
      read: { request: 'GET /{{key}}', absent: 404 },
      write: { request: 'PUT /{{key}}', body: '{{value}}' },
    },
  };

  async function failedRun(flags: string): Promise<string> {
    sandbox.write('service.mjs', SERVICE);
    sandbox.write('broken', '');
    const target = sandbox.write('target.json', JSON.stringify(TARGET));
    const { result } = await sandbox.json(`test --target ${target} --env local --fabric proxy --nodes 1 ${flags}`);
    expect(result.valid).toBe(false);
    return result.run;
  }

  test('is repeated, and says how many tries have passed', async () => {
    const run = await failedRun('--time-limit 0.5');
    const again = await sandbox.json(`replay ${run} --runs 2`);
    expect(again).toMatchObject({ code: 1, result: { repeats: { runs: 2, failed: 2 } } });
    sandbox.write('service.mjs', SERVICE.replace('&& !isBroken', ''));
    const { code, out } = await sandbox.run(`replay ${run} --runs 2`);
    expect(code).toBe(0);
    expect(out.replaceAll(/\s+/g, ' ')).toMatch(/passed 2 tries.*Failed before linearizable: .* in 0 of 2 runs/);
  });

  test('loses its nemeses and time by shrinking', async () => {
    const run = await failedRun('--time-limit 2 --nemesis pause --nemesis-interval 0.5');
    const { code, result } = await sandbox.json(`shrink ${run} --store ${sandbox.path('store')}`);
    expect({ code, ...result }).toMatchObject({ code: 0, runs: 2, plan: { nemesis: 'none', timeLimitSeconds: 1 } });
    expect(readdirSync(sandbox.path('store/forgetful-rw-register')).filter((name) => name !== 'latest')).toHaveLength(
      2,
    );
  });
});
