/** The value of a secret changes no verdict, and neither a secret nor a token reaches a file or the terminal. */
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { filesWith } from '../testing/cli/existing.ts';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
beforeAll(build);

/** In a process of its own, because a process remembers its secrets. */
async function harness(typed: string, secret?: string) {
  const env = { PASSWORD: secret, GITHUB_STEP_SUMMARY: sandbox.path('summary.md') };
  const options = { cwd: sandbox.path(), env, reject: false, all: true } as const;
  const ended = await execa('node', [join(root, 'bin/harness.js'), ...typed.trim().split(' ')], options);
  return { code: ended.exitCode, output: ended.all, stdout: ended.stdout };
}

const TEST = 'test --seed 1 --target ./target.mjs --time-limit 0.3';
const stored = (file: string) => readFileSync(sandbox.path('store', 'latest', file), 'utf8');

/** Checks the latest run as if it had been killed before it could store its results. */
async function checkWithoutResults() {
  rmSync(sandbox.path('store', 'latest', 'results.json'));
  const { code, stdout } = await harness('check latest --json');
  return { code, ...JSON.parse(stdout) };
}

/** All its tokens begin with `Tk9`. It logs each one before the answer, and gives the role that it is asked for. */
const SERVER = `
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
const { PASSWORD, PORT, HOST } = process.env;
const sessions = new Set();
const MARK = 'Tk9';
createServer(async (request, response) => {
  const { role } = JSON.parse((await text(request)) || '{}');
  const { authorization = '', cookie = '' } = request.headers;
  console.log(request.url, authorization, cookie, role, PASSWORD);
  if (request.url === '/login') {
    const [token, session] = [MARK + randomUUID(), MARK + '/' + randomUUID()];
    sessions.add('Bearer ' + token).add('sid=' + encodeURIComponent(session));
    console.log('new', token, session);
    appendFileSync('access.log', token + ' ' + PASSWORD + '\\n');
    response.setHeader('set-cookie', 'sid=' + encodeURIComponent(session) + '; Path=/');
    return response.end(JSON.stringify({ data: { token }, refresh_token: MARK + randomUUID() }));
  }
  response.statusCode = sessions.has(authorization) && sessions.has(cookie.split(';')[0]) ? 200 : 401;
  response.end(JSON.stringify({ role, authorization, cookie, password: PASSWORD }));
}).listen(Number(PORT), HOST);`;

function writeTarget(rule: string, more = ''): void {
  sandbox.write('server.mjs', SERVER);
  sandbox.write(
    'target.mjs',
    `export default {
      name: 'users',
      nodes: [1, 1],
      ports: 8080,
      local: { command: 'node {{folder}}/server.mjs' },
      logs: ['access.log'],
      environment: { HOST: '{{host}}', PORT: '{{port}}', PASSWORD: '{{secret.PASSWORD}}' },
      requests: {
        login: { request: 'POST /login', weight: 3 },
        promote: {
          request: 'POST /promote',
          headers: { authorization: 'Bearer {{login.body.data.token}}', cookie: '{{login.headers.set-cookie}}' },
          inputs: { role: ['admin', 'member'] },
          body: { role: '{{role}}' },
        },
      },
      rules: { 'nobody gets more rights': { never: ({ ok }) => ok.promote.filter(${rule}) } },
      ${more}
    };`,
  );
}

const FAULTY = `({ body }) => body.role === 'admin'`;
const CORRECT = `({ body, inputs, earlier }) =>
  body.role !== inputs.role || body.authorization !== 'Bearer ' + earlier.login.body.data.token || /[{]/.test(body.password + body.cookie)`;

test.each(['sim', 'local'])('in %s, no secret and no token is in any file or output', async (env) => {
  writeTarget(FAULTY);
  const secret = 'Qx7Zw-long-random-value';
  const run = await harness(`${TEST} --env ${env} --junit junit.xml ${env === 'sim' ? '' : '--no-shrink'}`, secret);
  expect(run.output).toMatch(/^INVALID/m);
  expect(stored('history.jsonl')).toMatch(/"authorization":"Bearer \{\{token\.\w+\}\}".*\{\{secret\.PASSWORD\}\}/);
  const later = [await harness('check latest --json'), await harness('inspect latest')];
  if (env === 'sim') {
    expect(stored('cause.json')).toContain('{{token.');
    later.push(await harness('replay store/latest/reproduction.json --json', secret));
    expect(later.at(-1)?.code).toBe(1);
  }
  for (const mark of ['Tk9', 'Qx7Zw']) {
    expect(filesWith(sandbox.path(), mark)).toEqual(mark === 'Tk9' ? [sandbox.path('server.mjs')] : []);
    expect([run, ...later].map(({ output }) => output).join()).not.toContain(mark);
  }
});

test('a broken rule of a service is named without results, but proves nothing', async () => {
  writeTarget(FAULTY);
  expect((await harness(`${TEST} --no-shrink`, 'Qx7Zw-long-random-value')).code).toBe(1);
  expect(stored('history.jsonl')).toContain('{{secret.PASSWORD}}');
  expect(await checkWithoutResults()).toMatchObject({
    code: 2,
    because: expect.stringMatching(/nobody gets more rights.*may have caused this/i),
  });
});

test('`check` says that an edited rule keeps its verdict from the run', async () => {
  writeTarget(CORRECT);
  expect((await harness(TEST, 'Qx7Zw-long-random-value')).code).toBe(0);
  expect((await harness('check latest')).output).not.toContain('keep their verdicts');
  writeTarget(FAULTY);
  const { code, output } = await harness('check latest');
  expect(code).toBe(0);
  expect(output.replaceAll(/\s+/g, ' ')).toMatch(
    /has changed since that run.*Rules.* keep their verdicts from the run/,
  );
});

test('a token that only a rule sends is hidden, also if no answer follows', async () => {
  sandbox.write('server.mjs', SERVER.replace(/, refresh_token: [^}]*/, ''));
  sandbox.write(
    'target.mjs',
    `export default {
      name: 'users',
      nodes: [1, 1],
      ports: 8080,
      local: { command: 'node {{folder}}/server.mjs' },
      environment: { HOST: '{{host}}', PORT: '{{port}}' },
      requests: { login: { request: 'POST /login' } },
      rules: { me: { when: 'in the end', async never({ ok, get }) {
        for (const { body } of ok.login.slice(0, 1)) await get('/me', { authorization: 'Bearer ' + body.data.token });
        return [];
      } } },
    };`,
  );
  expect((await harness(TEST)).output).toMatch(/^VALID/m);
  expect(stored('history.jsonl')).toContain('"token":"{{token.');
  expect(stored('history.jsonl')).not.toContain('Tk9');
});

test.each(['admin', 'nobody gets more rights', 'broken', 'n1', 'ok', 'promote', 'Bearer', '1000'])(
  'the secret "%s" changes no verdict',
  async (secret) => {
    writeTarget(CORRECT);
    expect((await harness(TEST, secret)).output).toMatch(/^VALID/m);
    expect((await harness('check latest')).code).toBe(0);
    writeTarget(FAULTY);
    expect((await harness(TEST, secret)).output).toMatch(/^INVALID/m);
    expect(JSON.parse(stored('cause.json'))).toMatchObject({
      kind: 'nobody-gets-more-rights',
      size: { operations: 2 },
    });
    expect((await harness('check latest')).code).toBe(1);
    expect((await harness('replay store/latest/reproduction.json', 'another value')).code).toBe(1);
  },
);

test.each([
  ['forbiddenLogs: ["admin"]', 1],
  ['forbiddenLogs: ["/promote"], allowedLogs: ["admin"]', 0],
])('the log rules { %s } see the real lines', async (rules, code) => {
  writeTarget(CORRECT, rules);
  expect((await harness(`${TEST} --no-shrink`, 'admin')).code).toBe(code);
  expect((await harness('check latest')).code).toBe(code);
  expect(filesWith(sandbox.path('store', 'latest', 'nodes'), 'admin')).toEqual([]);
});

test('no file and no output of a campaign has a part of a secret, and its bug replays with another secret', async () => {
  sandbox.write(
    'server.mjs',
    `import { createServer } from 'node:http';
    const { hook, database } = JSON.parse(process.env.ACCOUNT);
    const { pathname, searchParams } = new URL(hook);
    console.log(pathname, searchParams, Object.fromEntries(database.split(' ').map((part) => part.split('='))));
    let requests = 0;
    createServer((_, response) => {
      if (++requests === 5) throw new Error('localhost refused the password of ' + pathname);
      response.end('{}');
    }).listen(Number(process.env.PORT), process.env.HOST);`,
  );
  sandbox.write(
    'target.mjs',
    `export default {
      name: 'hooks', services: { api: { command: 'node server.mjs', port: 8080 } }, requests: { ping: { request: 'POST /ping' } },
      environment: { PORT: '{{port}}', HOST: '{{host}}', ACCOUNT: '{{secret.PASSWORD}}' },
      rules: { 'all are answered': { never: ({ ok }) => ok.ping.filter(({ status }) => status !== 200) } },
    };`,
  );
  const accountOf = (mark: string): string =>
    JSON.stringify({
      hook: `https://hooks.test/to/${mark}path7?key=${mark}`,
      database: `host=localhost password=${mark}db`,
    });
  const night = await harness(
    'campaign --target ./target.mjs --runs 1 --jobs 1 --seed 1 --junit out.xml --json',
    accountOf('Qz7Xk'),
  );
  expect([night.code, filesWith(sandbox.path(), 'Qz7Xk')], night.output).toEqual([1, []]);
  expect(night.output).not.toContain('Qz7Xk');
  expect(night.output).toContain('localhost refused the password of /to/{{secret.PASSWORD}}');
  expect((await harness(`replay ${JSON.parse(night.stdout).bugs[0].regression}`, accountOf('Wv4Jm'))).code).toBe(1);
});

const SECRET_ID = 'abcdefghijklmnop';

/** These ids differ only in their case, so all are hidden as the same secret. */
const inAnotherCase = (count: number) =>
  [...SECRET_ID].map((letter, at) => ((count >> at) & 1 ? letter.toUpperCase() : letter)).join('');

/** Tests a server of unique ids, whose target has `SECRET_ID` as its secret. */
async function testIds(idOf: (count: number) => string, { parse = 'String', workload = 'uniqueIds()' } = {}) {
  let count = 0;
  const server = createServer((_, response) => response.end(idOf(++count)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  sandbox.write(
    'target.mjs',
    `import { uniqueIds } from ${JSON.stringify(join(root, 'dist/harness/workloads/unique-ids.js'))};
    export default {
      name: 'ids', ports: 1, workloads: [${workload}], setup() {}, settings: { password: ['{{secret.PASSWORD}}'] },
      open: ({ address: { host, port } }) => ({ invoke: async () => ({ id: ${parse}(await (await fetch('http://' + host + ':' + port)).text()) }) }),
    };`,
  );
  const { port } = server.address() as AddressInfo;
  // Each client asks for an id at the end, so there are at least four on a busy machine, too.
  const load = '--concurrency 4 --op-timeout 20';
  return await harness(`${TEST} ${load} --no-shrink --env existing --addresses 127.0.0.1:${port}`, SECRET_ID);
}

test('`check` blames no system for answers that only look wrong because they are hidden', async () => {
  expect((await testIds(inAnotherCase)).output).toMatch(/^VALID/m);
  expect(JSON.parse(stored('results.json')).judgedWithSecrets).toEqual(['linearizable']);
  expect((await harness('check latest')).code).toBe(0);
  expect(filesWith(sandbox.path('store'), 'klmnop')).toEqual([]);
  expect(await checkWithoutResults()).toMatchObject({
    code: 2,
    checkers: { linearizable: { valid: 'unknown', because: expect.stringMatching(/handed out twice.*may not exist/) } },
  });
  for (const typed of ['latest --model unique-ids', 'latest --checker linearizable', 'store/latest/history.jsonl']) {
    const { valid, notes } = JSON.parse((await harness(`check ${typed} --json`)).stdout);
    expect(valid).toBe('unknown');
    expect(notes.join()).toContain('compares the placeholders');
  }
});

test('`check` names the missing results if a history with hidden values has no violation', async () => {
  expect((await testIds((count) => `${SECRET_ID}-${count}`)).code).toBe(0);
  expect(stored('history.jsonl')).toContain('{{secret.PASSWORD}}-1');
  expect((await harness('check latest')).code).toBe(0);
  expect(await checkWithoutResults()).toMatchObject({ code: 2, because: expect.stringMatching(/no stored verdicts/) });
});

test('`check` has only the doubt about the harness without results, if no answer has the secret', async () => {
  // JSON.stringify refuses such a number.
  expect((await testIds(() => '9007199254740993', { parse: 'BigInt' })).code).toBe(1);
  expect(await checkWithoutResults()).toMatchObject({
    code: 2,
    checkers: { linearizable: { because: expect.stringMatching(/handed out twice.*may have caused this/) } },
  });
});

/** A workload whose checker reaches its limit in the test, and decides if `harness check` gives it more time. */
const withLimit = (isValid: string) => `{ ...uniqueIds(), checkers: ({ bounds }) => [{
  name: 'slow', summary: 'It needs more time than a test gives.',
  async check(history) {
    if (bounds.timeLimitMs === undefined) return { valid: 'unknown', because: 'The time is over.' };
    const ids = history.filter(({ type, f }) => type === 'ok' && f === 'generate').map(({ value }) => value.id);
    return ${isValid} ? { valid: true } : { valid: false, because: 'An id is wrong.' };
  },
}] }`;
const DISTINCT = 'new Set(ids).size === ids.length';
const NO_LEAK = `ids.every((id) => !id.toLowerCase().includes('klmnop'))`;

test.each([
  ['does not blame a correct system', inAnotherCase, DISTINCT, 2, /^An id is wrong.*may not exist in the real values/],
  ['does not pass a faulty system', inAnotherCase, NO_LEAK, 2, /the real values may have one/],
  ['passes a correct system if nothing is hidden', String, DISTINCT, 0, /^$/],
  ['blames a faulty system if nothing is hidden', () => 'twice', DISTINCT, 1, /^An id is wrong\.$/],
])('`check` with more time than the run had %s', async (_, idOf, isValid, code, because) => {
  expect((await testIds(idOf, { workload: withLimit(isValid) })).code).toBe(2);
  const checked = await harness('check latest --time-limit 600 --json');
  expect(checked.code).toBe(code);
  expect(JSON.parse(checked.stdout).checkers.slow.because ?? '').toMatch(because);
});

test('`check` has the same doubt about a general checker that the workload has replaced', async () => {
  const workload = `{ ...uniqueIds(), checkers: () => [], adjust: (general) =>
    general.name === 'stats' ? { ...uniqueIds().checkers({ bounds: {} })[0], name: 'stats' } : general }`;
  await testIds(inAnotherCase, { workload });
  expect(JSON.parse(stored('results.json')).checkers.stats.valid).toBe(true);
  expect(await checkWithoutResults()).toMatchObject({
    code: 2,
    checkers: { stats: { valid: 'unknown', because: expect.stringMatching(/handed out twice.*may not exist/) } },
  });
});

test('a violation is shown by its own operations, and not by those that only look wrong', async () => {
  expect((await testIds((count) => (count <= 2 ? inAnotherCase(count) : 'twice'))).code).toBe(1);
  expect(JSON.parse(stored('results.json')).checkers.linearizable.because).toContain('"twice" was handed out twice');
  expect((await harness('check latest')).output).toContain('"twice" was handed out twice');
});

describe.skipIf(reasonWithout('postgres') !== undefined)('with PostgreSQL', () => {
  /** Rules read the database, which has the real values. */
  function writeUsers(never: string): void {
    sandbox.write('schema.sql', 'create table users (email text, role text, token text)');
    sandbox.write(
      'server.cjs',
      `const db = new (require(${JSON.stringify(join(root, 'node_modules/pg'))}).Pool)({ connectionString: process.env.DB });
      const MARK = 'Tk9';
      require('node:http').createServer(async (request, response) => {
        const token = MARK + require('node:crypto').randomBytes(90).toString('base64');
        const { rows } = request.url === '/me'
          ? await db.query('select * from users where token = $1', [request.headers['x-api-key']])
          : await db.query("insert into users values ($1, 'admin', $2) returning *", [request.url, token]);
        response.writeHead(rows.length > 0 ? 200 : 401).end(JSON.stringify(rows[0]));
      }).listen(Number(process.env.PORT));`,
    );
    const target = {
      name: 'users',
      services: { db: { use: 'postgres', schema: 'schema.sql' }, api: { command: 'node server.cjs', port: 8080 } },
      environment: { DB: '{{db.url}}', PORT: '{{port}}', ADMIN_PASSWORD: '{{secret.PASSWORD}}' },
      requests: {
        signup: { request: 'POST /u{{unique}}' },
        me: { request: 'GET /me', headers: { 'x-api-key': '{{signup.body.token}}' } },
      },
      rules: { rights: { never } },
    };
    sandbox.write('target.mjs', `export default ${JSON.stringify(target)};`);
  }

  test('answers that the database has are VALID, although they contain a secret and a token', async () => {
    writeUsers("select body->>'role', body->>'token' from {{signup}} except select role, token from users");
    expect((await harness(TEST, 'admin')).output).toMatch(/^VALID/m);
  });

  test('a rule finds a secret, and neither its rows nor the statements of the cause show a token', async () => {
    writeUsers("select request, body->>'token' as token from {{me}} where body->>'role' = 'admin'");
    const { code, output } = await harness(TEST, 'admin');
    expect([code, output.includes('Tk9')]).toEqual([1, false]);
    expect(stored('cause.json')).toMatch(/where token = .*\{\{token\./);
    expect(filesWith(sandbox.path('store'), 'Tk9')).toEqual([]);
  });
});
