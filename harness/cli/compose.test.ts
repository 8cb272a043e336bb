/** `harness init` with Compose files: what it writes, what it lists, and what it refuses. No service is started. */

import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { Variables } from '../definitions/compose/variables.ts';
import { loadTarget } from '../definitions/loading/load.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const box = new Sandbox();
const TARGET = 'consistency/target.yaml';

type Texts = { readonly [name: string]: string };

function write(files: Texts): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(box.path(name)), { recursive: true });
    box.write(name, text);
  }
}

const load = () => loadTarget({ file: TARGET, cwd: box.path(), harness: async () => ({}) });

/** Every written target must load, and have each note as a comment. */
async function init(files: Texts, words = '', env: Texts = {}) {
  write({ 'api.js': '', Dockerfile: 'FROM node:22\nWORKDIR /app\nCOPY . .\nCMD ["node", "api.js"]\n', ...files });
  const { result } = await box.json<{ notes: { place: string; text: string }[] }>(`init ${words}`, { env });
  const text = readFileSync(box.path(TARGET), 'utf8');
  const notes = result.notes.map(({ place, text: note }) => `${place}: ${note}`);
  for (const note of notes) expect(text).toContain(`#   ${note}\n`);
  await load();
  const target = parse(text);
  return { text, notes, target, services: target.services };
}

const PAYMENTS = `name: payments
services:
  db:
    image: postgres:15
    environment: { POSTGRES_HOST_AUTH_METHOD: trust }
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql"]
    healthcheck: { test: pg_isready }
  api:
    build: .
    command: tsx api.ts
    deploy: { replicas: 2 }
    depends_on: { db: { condition: service_healthy } }
    environment: { DATABASE_URL: "postgres://postgres@db:5432/postgres", PORT: 8080 }
`;
const payments = (compose = PAYMENTS) => ({ 'compose.yaml': compose, 'schema.sql': '', 'api.ts': '' });
const STORES = 'services:\n  db: { image: postgres, ports: ["5433:5432"] }\n  redis: { image: redis }\n';
/** A file whose service `api` has these further lines. */
const withApi = (...lines: readonly string[]) => ({
  'compose.yaml': `${STORES}  api:\n    build: .\n${lines.map((line) => `    ${line}\n`).join('')}`,
});

describe('the written target', () => {
  test.each([
    ['clean', PAYMENTS],
    ['saved on Windows', `\uFEFF${PAYMENTS.replaceAll('\n', '\r\n')}`],
    ['copied from a page', `\`\`\`yaml\n${PAYMENTS.replaceAll('  ', '\u00a0\u00a0')}\`\`\`\n`],
  ])('of the payments app, %s', async (_, compose) => {
    const { target, notes } = await init(payments(compose));
    expect(notes).toEqual([]);
    expect(target).toEqual({
      name: 'payments',
      services: {
        db: { use: 'postgres', image: 'postgres:15', schema: '../schema.sql' },
        api: {
          command: 'tsx api.ts',
          workingDirectory: '..',
          image: 'payments-api',
          replicas: 2,
          port: 8080,
          environment: { DATABASE_URL: '{{db.url}}', PORT: '{{port}}' },
        },
      },
    });
  });

  test('runs only with requests and rules, such as those of its example', async () => {
    const { text } = await init(payments());
    expectRefusal(await box.run(`test --target ${TARGET}`), `${TARGET}: there is nothing to test yet: add requests`);
    box.write(TARGET, text.replaceAll(/^# (?=requests|rules| )/gm, ''));
    expect((await load()).workloads).toHaveLength(1);
  });

  test('is never overwritten', async () => {
    write({ ...payments(), [TARGET]: 'mine' });
    expectRefusal(await box.run('init'), `${TARGET} exists already`);
    expect(readFileSync(box.path(TARGET), 'utf8')).toBe('mine');
  });

  test('--target refuses the Compose file, and --example ignores it', async () => {
    write(payments());
    expectRefusal(await box.run('test --target compose.yaml'), 'is a Compose file', 'harness init compose.yaml');
    expectRefusal(await box.run('init --example'), 'there is no package.json');
  });

  test('has the program of the project if the file has only databases', async () => {
    const { services, text } = await init({
      'docker-compose.yml': STORES,
      'package.json': '{ "scripts": { "start": "node api.js" } }',
      '.env': 'DATABASE_URL=postgres://me:hunter22@localhost:5433/shop\nPORT=4000\n',
    });
    expect(services.app).toEqual({
      command: 'npm start',
      workingDirectory: '..',
      port: 4000,
      environment: { DATABASE_URL: '{{db.url}}', REDIS_URL: '{{redis.url}}', PORT: '{{port}}' },
    });
    expect(text).not.toContain('hunter22');
  });
});

describe('fields of a service', () => {
  test.each<[string, object]>([
    ['ports: ["127.0.0.1:81:8080/tcp"]', { port: 8080 }],
    ['ports: [9229, "[::1]:81:8080"]', { port: 8080 }],
    ['ports: [{ target: 8080, published: "81" }]', { port: 8080 }],
    ['ports: ["53:53/udp", "9000-9001:8080-8081"]', { port: 8080 }],
    ['expose: ["8080"]', { port: 8080, environment: { PORT: '{{port}}' } }],
    ['scale: 3', { replicas: 3 }],
    ['restart: unless-stopped', { restart: 'always' }],
    ['deploy: { restart_policy: { condition: on-failure } }', { restart: 'on-failure' }],
    ['healthcheck: { test: [CMD, curl, -f, "http://localhost:81/up"] }', { port: 81, ready: { http: '/up' } }],
    ['healthcheck: { test: "wget -qO- 127.0.0.1:81/up || exit 1" }', { port: 81, ready: { http: '/up' } }],
    ['healthcheck: { test: nc -z localhost 81 }', { port: 81 }],
    ['entrypoint: [node, /app/api.js]', { command: 'node ./api.js', docker: { entrypoint: 'node /app/api.js' } }],
    [`command: node api.js --name 'a b'`, { command: ['node', 'api.js', '--name', 'a b'] }],
    [
      'command: sh -c "npm ci && node api.js up && exec node api.js"',
      { prepare: 'node api.js up', command: 'node api.js' },
    ],
    [
      'command: ./wait-for-it.sh db:5432 -- node api.js --cache redis:6379',
      { command: 'node api.js --cache {{redis.address}}' },
    ],
  ])('%s', async (line, expected) => {
    expect((await init(withApi(line))).services.api).toMatchObject(expected);
  });

  test.each<[Texts, Texts]>([
    [{ URL: 'postgresql://a:b@db/shop?schema=x&sslmode=require' }, { URL: '{{db.url}}?schema=x' }],
    [{ URL: 'jdbc:postgresql://db:5432/shop' }, { URL: 'jdbc:postgresql://{{db.address}}/shop' }],
    [{ URL: 'redis://:pw@redis:6379/2' }, { URL: '{{redis.url}}/2' }],
    [
      { DSN: 'host=db user=a password=b' },
      { DSN: 'host={{db.host}} port={{db.port}} user=postgres password=postgres' },
    ],
    [
      { DB_TYPE: 'db', DB_HOST: 'db', DB_PORT: '5432', DB_USER: 'a', DB_PASSWORD: 'b', DB_NAME: 'c', DB_POOL: '5' },
      {
        DB_TYPE: 'db',
        DB_HOST: '{{db.host}}',
        DB_PORT: '{{db.port}}',
        DB_USER: 'postgres',
        DB_NAME: 'c',
        DB_POOL: '5',
      },
    ],
    [
      { QUEUE_HOST: 'redis', QUEUE_PASSWORD: 'b' },
      { QUEUE_HOST: '{{redis.host}}', QUEUE_PASSWORD: '' },
    ],
    [
      { HOST: '0.0.0.0', LISTEN: ':80', HTTP_PORT: '80' },
      { HOST: '{{host}}', LISTEN: '{{address}}', HTTP_PORT: '{{port}}' },
    ],
    [
      { MAIL_HOST: 'example.org', MAIL_PORT: '80' },
      { MAIL_HOST: 'example.org', MAIL_PORT: '80' },
    ],
  ])('variables %j', async (given, expected) => {
    const { services } = await init(withApi('expose: [80]', `environment: ${JSON.stringify(given)}`));
    expect(services.api.environment).toMatchObject(expected);
  });

  test('come from the chosen stage of the Dockerfile', async () => {
    const { services } = await init({
      'compose.yaml': 'services:\n  api: { build: { context: ., target: run, args: [P=81] } }',
      'server/main.js': '',
      Dockerfile: [
        ...[
          'FROM node AS base',
          'ARG P=80',
          'ENV PORT=$P \\',
          '  MODE="a b"',
          'WORKDIR /srv',
          'COPY server/ ./',
          'CMD old',
        ],
        ...['FROM base AS run', 'RUN <<END', 'CMD wrong', 'END', 'ENTRYPOINT ["tini", "--"]', 'CMD node main.js $PORT'],
        ...['HEALTHCHECK --interval=1s CMD curl localhost:$PORT/up', 'FROM base', 'CMD other'],
      ].join('\r\n'),
    });
    expect(services.api).toMatchObject({
      command: 'node main.js {{port}}',
      workingDirectory: '../server',
      port: 81,
      ready: { http: '/up' },
      environment: { MODE: 'a b' },
    });
  });

  test('of databases', async () => {
    const { services, notes } = await init({
      'compose.yaml': `services:
  db: { image: postgres, command: postgres -c max_connections=9, volumes: ["./sql:/docker-entrypoint-initdb.d:ro"] }
  kv: { image: valkey/valkey, command: --appendfsync everysec --requirepass x --dir /x }
  api: { build: ., expose: [80], environment: [A=postgres://db, B=kv:6379] }`,
      'sql/2.sql': '',
      'sql/1.sql': '\\connect shop\n\\copy a\n',
      'sql/3.sh': '',
    });
    expect(services.db).toEqual({
      use: 'postgres',
      schema: ['../sql/1.sql', '../sql/2.sql'],
      options: { max_connections: '9' },
    });
    expect(services.kv).toEqual({ use: 'valkey', options: { appendfsync: 'everysec' } });
    expect(notes.join('\n')).toMatch(
      /^compose.yaml:2: db: 3.sh does not run.*\n.*:3: kv.command: dir is left.*\nsql\/1.sql:2: .*psql.*$/,
    );
  });
});

test('roles, anchors, extends, include, profiles and override files', async () => {
  const { services, target, notes } = await init({
    'compose.yaml': `include: [stores.yaml]
x-app: &app
  build: .
  cap_add: [ALL]
  environment: [PORT=80, DB=postgres://db/shop, OLD=1]
services:
  migrate: { <<: *app }
  API:
    <<: *app
    ports: ["80:80"]
    depends_on: { migrate: { condition: service_completed_successfully } }
  worker: { extends: { file: base.yaml, service: base }, environment: { API: "http://API/jobs" } }
  proxy: { image: nginx, ports: ["81:80"], depends_on: [API] }
  debug: { build: ., profiles: [tools] }`,
    'stores.yaml': 'services: { db: { image: postgres } }',
    'base.yaml': 'services: { base: { build: ., environment: [A=1.10] } }',
    'compose.override.yaml':
      'services:\n  API:\n    environment: { OLD: !reset null }\n    ports: !override ["80"]\n    scale: 2',
  });
  expect(Object.keys(services)).toEqual(['db', 'migrate', 'api', 'worker']);
  expect(services.migrate).toMatchObject({ once: true, environment: { DB: '{{db.url}}', OLD: '1' } });
  expect(services.api).toMatchObject({ replicas: 2, port: 80, dependsOn: ['migrate'] });
  expect(services.api.environment).toEqual({ PORT: '{{port}}', DB: '{{db.url}}' });
  expect(services.worker.environment).toEqual({ A: '1.10', API: '{{api.url}}/jobs' });
  expect([services.worker.port, target.contacts]).toEqual([undefined, undefined]);
  expect(notes.map((note) => note.split(/[,;]/)[0])).toEqual([
    'compose.yaml:4: migrate.cap_add: a target has no such field',
    'compose.yaml:4: API.cap_add: a target has no such field',
    'compose.yaml:8: API is called api',
    'compose.yaml:13: proxy: left out',
    'compose.yaml:14: debug: left out',
  ]);
});

test('a port that only another service names, and a database that none names', async () => {
  const { services, notes } = await init({
    'compose.yaml': `services:
  db: { image: postgres }
  api: { build: ., expose: [80], environment: [A=http://store:81/a, B=store:82] }
  store: { image: my-store }`,
  });
  expect(services.store.port).toEqual({ main: 81, p82: 82 });
  expect(services.api.environment).toMatchObject({ A: '{{store.url}}/a', B: '{{store.address.p82}}' });
  expect(notes[0]).toBe('compose.yaml:2: db: no variable or command names it; give your services {{db.url}}');
});

describe('databases and roles', () => {
  const url = (rest: string) => `postgres://${rest.replace('@', '@{{db.address}}/')}`;
  test.each<[Texts, string, Texts, object, Texts, string?]>([
    [{ POSTGRES_DB: 'a', POSTGRES_USER: 'u' }, '', { DB_HOST: 'db' }, { database: 'a', user: 'u' }, {}],
    [{ POSTGRES_USER: 'u' }, '', { A: 'postgres://u:p@db' }, { database: 'u', user: 'u' }, { A: '{{db.url}}' }],
    [
      {},
      '',
      { A: 'postgres://db/a', B: 'postgres://db/b' },
      { database: ['a', 'b'] },
      { A: '{{db.url}}', B: url('postgres@b') },
    ],
    [{}, 'CREATE ROLE App;', { A: 'postgres://app:p@db/postgres' }, {}, { A: url('app@postgres') }],
    [
      {},
      'create user app;',
      { A: 'postgres://db/postgres', PGUSER: 'app' },
      {},
      { A: url('app@postgres'), PGUSER: 'app' },
    ],
    [{}, '', { DB_HOST: 'DB', DB_NAME: 'a&b' }, {}, { DB_NAME: 'postgres' }, 'api gets the database postgres'],
    [{}, 'select 1;', { A: 'host=db dbname=a' }, { database: ['postgres', 'a'] }, {}],
    [{}, '', { A: 'postgres://app@db/postgres' }, {}, { A: '{{db.url}}' }, 'no SQL file of db creates its role app'],
  ])('%j, %j and %j', async (ofServer, sql, ofApi, fields, expected, note = '') => {
    const volumes = sql === '' ? [] : ['./s.sql:/docker-entrypoint-initdb.d/s.sql'];
    const db = { image: 'postgres', environment: ofServer, volumes };
    const compose = JSON.stringify({ services: { db, api: { build: '.', expose: [80], environment: ofApi } } });
    const { services, notes } = await init({ 'compose.yaml': compose, 's.sql': sql });
    expect({ database: services.db.database, user: services.db.user }).toEqual(fields);
    expect(services.api.environment).toMatchObject(expected);
    expect(notes.join()).toContain(note);
  });
});

describe('the tables', () => {
  const api = withApi('ports: ["80:80"]', 'environment: { DATABASE_URL: "postgres://db/shop", PORT: 80 }');
  const scripts = (texts: Texts) => ({ 'package.json': JSON.stringify({ scripts: texts }) });

  test.each<[Texts, string | undefined, string?]>([
    [scripts({ migrate: 'knex', 'migration:run': 'knex migrate:latest' }), 'npm run migration:run'],
    [scripts({ migrate: 'typeorm migration:generate', 'test:migrate': 'knex up' }), undefined],
    [{ 'alembic.ini': '' }, 'alembic upgrade head'],
    [
      { ...scripts({ migrate: 'prisma migrate deploy' }), 'prisma/migrations/1/migration.sql': '' },
      undefined,
      '../prisma/migrations',
    ],
    [
      {
        ...scripts({ start: 'npm run migrate && node api', migrate: 'node m' }),
        Dockerfile: 'FROM node\nCMD npm start',
      },
      undefined,
    ],
  ])('of %j', async (files, command, schema) => {
    const { services } = await init({ ...api, ...files });
    expect([services['api-migrate']?.command, services.db.schema]).toEqual([command, schema]);
    expect(services.api.dependsOn).toEqual(command && ['api-migrate']);
  });

  test('come from the folder that the image of a tool gets', async () => {
    const tool = '  migrate: { image: ghcr.io/amacneil/dbmate:2, volumes: ["./db:/db"] }\n';
    const { services } = await init({
      'compose.yaml': `${api['compose.yaml']}    depends_on: [migrate]\n${tool}`,
      'db/migrations/1.sql': '',
      'db/seeds/1.sql': '',
    });
    expect([Object.keys(services), services.db.schema]).toEqual([['db', 'redis', 'api'], '../db/migrations']);
  });
});

test('a database outside of the file is replaced, a frontend is left out, and an old Node.js is named', async () => {
  const { services, notes, text } = await init({
    'compose.yaml': `services:
  api: { build: ., ports: ["80:80"], env_file: .env }
  web: { build: web, ports: ["81:81"], depends_on: [api] }`,
    '.env': 'POSTGRES_HOST=db.example\nPOSTGRES_PORT=6543\nPOSTGRES_DB=shop\nCACHE=rediss://:hunter22@kv.example:6380',
    'package.json': '{ "engines": { "node": "^998 || >=999" } }',
    'web/Dockerfile': 'FROM node\nCMD npm start',
    'web/package.json': '{ "scripts": { "start": "react-scripts start" } }',
  });
  expect(Object.keys(services)).toEqual(['postgres', 'redis', 'api']);
  expect(services.postgres.database).toBe('shop');
  expect(services.api.environment).toMatchObject({ POSTGRES_PORT: '{{postgres.port}}', CACHE: '{{redis.url}}' });
  expect(text).not.toMatch(/\.example|hunter22/);
  expect(notes.join()).toContain('asks for Node.js ^998 || >=999');
});

test('a database that only the .env of a program names is replaced', async () => {
  const { services } = await init({
    'compose.yaml': 'services:\n  api: { build: api, ports: ["80:80"] }',
    'api/Dockerfile': 'FROM node\nCOPY . .\nCMD node api.js',
    'api/.env': 'DATABASE_URL=postgres://shop:hunter22@db.example/shop',
  });
  expect(services.api.environment.DATABASE_URL).toMatch(/\{\{postgres\.(?:url|address)\}\}/);
});

test('Compose files with other names are offered', async () => {
  write({ 'docker-compose-dev.yml': '', 'compose.prod.yaml': '' });
  const { err } = await box.run('init');
  expect(err.replaceAll(/\s+/g, ' ')).toContain('from compose.prod.yaml or docker-compose-dev.yml, name it');
});

describe('a start script', () => {
  const started = (script: string, lines = 'CMD ["/opt/start.sh"]', files: Texts = {}) =>
    init({
      ...withApi('expose: [80]', 'environment: [MODE=on]'),
      Dockerfile: `FROM node AS build\nCOPY . /src\nFROM node\nWORKDIR /app\nCOPY . .\nCOPY --from=build /src/bin/start.sh /opt/\n${lines}`,
      'bin/start.sh': `#!/bin/sh\nset -e\n${script}\n`,
      ...files,
    });
  const ENTRYPOINT = 'ENTRYPOINT ["/opt/start.sh"]\nCMD ["node", "api.js"]';

  test.each<[string, object, string?]>([
    [
      'cd /app # here\r\nexec node \\\r\n /app/api.js',
      { command: 'node ./api.js', docker: { command: '/opt/start.sh' } },
    ],
    [
      'until pg_isready -h db >/dev/null 2>&1; do\n echo "wait; now"; sleep 1\ndone\nnode api.js',
      { command: 'node api.js' },
    ],
    [
      'node api.js up\nexec gosu node "$@"\nnode never',
      { prepare: 'node api.js up', command: 'node api.js' },
      ENTRYPOINT,
    ],
    ['if [ "$MODE" != on ]; then node a; elif [ -z "$B" ]; then node b; else node c; fi', { command: 'node b' }],
    ['rm -rf /app/tmp && cp -r /public /app\nnode api.js up\nnode api.js', { prepare: 'node api.js up' }],
    ['H=db\nexport DB_HOST=$H\nnode api.js', { environment: { DB_HOST: '{{db.host}}' } }],
    ['for f in a b; do node $f; done', { command: 'sh bin/start.sh' }],
    ['if [ -f a ]; then rm a; fi\nexec "$@"', { command: 'node api.js' }, ENTRYPOINT],
    ['', { command: 'node api.js' }, 'CMD ["api.js"]'],
    ['', { environment: { A: '$B', C: '$B', D: '1 x' } }, `ENV B=1\nENV A='$B' C=\\$B D="$B x"\nCMD node api.js`],
  ])('%j', async (script, expected, lines) => {
    expect((await started(script, lines)).services.api).toMatchObject(expected);
  });

  test('with several steps gives services that run once, in which env-cmd keeps the addresses', async () => {
    const scripts = { orm: 'env-cmd -- orm', migrate: 'npm run orm -- migrate', seed: 'node api.js' };
    const { services } = await started(
      '/opt/wait-for-it.sh db:5432\nnpm run migrate\nnpm run seed\nnode api.js',
      undefined,
      {
        'package.json': JSON.stringify({ scripts }),
      },
    );
    expect(services).toMatchObject({
      'api-migrate': { command: 'npm exec --no -- env-cmd --no-override -- orm migrate', once: true },
      'api-seed': { command: 'npm run seed', once: true, dependsOn: ['api-migrate'] },
      api: { command: 'node api.js', dependsOn: ['api-seed'] },
    });
  });

  test('keeps the path of a variable that is left out, lists it, and migrates once', async () => {
    const script = 'python shop.py migrate --ini $SHOP_INI && python shop.py start --ini $SHOP_INI $MORE --port 80';
    const { text, services } = await started('', `ENV SHOP_INI=/etc/shop/shop.ini\nCMD ["sh", "-c", "${script}"]`);
    expect(services).toMatchObject({
      'api-migrate': { command: 'python shop.py migrate --ini /etc/shop/shop.ini', once: true },
      api: { command: 'python shop.py start --ini /etc/shop/shop.ini --port {{port}}', dependsOn: ['api-migrate'] },
    });
    expect(text).toMatch(/\$MORE is empty.*Missing before it runs:.*its command has \/etc\/shop\/shop.ini/s);
  });

  test('has the paths of options translated or listed, and a URL of SQLite listed', async () => {
    const { text, services } = await started(
      'node api.js --chdir=/app --log=/var/log/a --base /v1',
      'ENV DB=sqlite:////data/db.sqlite3\nCMD ["/opt/start.sh"]',
    );
    expect(services.api.command).toBe('node api.js --chdir=. --log=/var/log/a --base /v1');
    expect(
      text
        .split('Missing before it runs:')[1]
        ?.match(/DB names a path|has \S+/g)
        ?.sort(),
    ).toEqual(['DB names a path', 'has --log=/var/log/a,']);
  });

  test('that is only in the image is missing, as packages are', async () => {
    const { text } = await started('', 'CMD ["/srv/run"]', {
      'package.json': '{ "dependencies": { "not-there": "1" } }',
    });
    expect(text).toMatch(/Missing before it runs:\n.*\/srv\/run is a path in the image.*\n.*run npm install/);
  });
});

test.each([
  ['image: axllent/mailpit:v1', 'maildev', '1025'],
  ['image: rnwood/smtp4dev, ports: ["2525:25"]', 'localhost', '2525'],
  ['build: { dockerfile_inline: "FROM node\\nCMD maildev" }', 'maildev', '1025'],
])('the own .env of a program names a database and the mail container with %s', async (fields, host, port) => {
  const { target, services } = await init({
    'compose.yaml': `${withApi('expose: [80]', 'depends_on: [maildev]')['compose.yaml']}  maildev: { ${fields} }`,
    '.env': `DB_HOST=localhost\nDB_PORT=5433\nDB_NAME=shop\nMAIL_HOST=${host}\nMAIL_PORT=${port}\nMAIL_USER=\nJWT_SECRET=a\n`,
  });
  expect([target.outside, services.db.database]).toEqual([{ maildev: 'mail' }, 'shop']);
  expect(services.api.environment).toEqual({
    DB_HOST: '{{db.host}}',
    DB_PORT: '{{db.port}}',
    MAIL_HOST: '{{maildev.host}}',
    MAIL_PORT: '{{maildev.port}}',
    MAIL_USER: 'sink@example.com',
    PORT: '{{port}}',
  });
});

test.each([
  ['nginx', 'upstream api {\n # server api:1;\n server api:81; }\nserver { location / { proxy_pass http://api; } }'],
  ['caddy:2', ':80 {\n reverse_proxy api:81\n}'],
  ['haproxy', 'backend b\n server one api:81 check'],
  ['envoyproxy/envoy', 'socket_address:\n  address: api\n  port_value: 81'],
  ['traefik', '', 'labels: [traefik.http.services.api.loadbalancer.server.port=81]'],
])('the port is only in the configuration of %s', async (image, configuration, labels = '') => {
  const { services } = await init({
    'compose.yaml': `services:\n  api: { image: api, ${labels} }\n  proxy: { image: "${image}", volumes: ["./conf:/etc/conf"] }`,
    conf: configuration,
  });
  expect(services).toEqual({ api: { image: 'api', port: 81 } });
});

/** The expected values are those of `docker compose config`. */
test('COMPOSE_FILE, the .env of an included file, and values without quotes', async () => {
  const { services } = await init({
    '.env': 'COMPOSE_FILE=a.yaml:b.yaml\nMAIN=main\n',
    'a.yaml': 'include: [inc/c.yaml]\nservices: { api: { build: ., expose: [80], environment: [A=$INNER] } }',
    'b.yaml': 'services: { api: { environment: { B: True, C: 010, D: 1.10, E: 1e3, F: "010", G: 0.00001, H: yes } } }',
    'inc/c.yaml': 'services: { jobs: { build: .., environment: [I=$INNER, J=$MAIN] } }',
    'inc/.env': 'INNER=inner\nMAIN=inner\n',
  });
  expect(Object.values(services.api.environment)).toEqual([
    '',
    'true',
    '8',
    '1.1',
    '1000',
    '010',
    '1e-05',
    'yes',
    '{{port}}',
  ]);
  expect(services.jobs.environment).toEqual({ I: 'inner', J: 'main' });
});

test('many aliases that expand to little data', async () => {
  const more = Array.from({ length: 120 }, (_, i) => `x-${i}: *app\n`).join('');
  const { services } = await init({ 'compose.yaml': `services: { api: &app { build: ., expose: [80] } }\n${more}` });
  expect(services.api.port).toBe(80);
});

test('a named file, with a profile', async () => {
  const file = 'services:\n  api: { build: .., expose: [80] }\n  jobs: { build: .., profiles: [all] }';
  expect(Object.keys((await init({ 'deploy/stack.yml': file }, 'deploy/stack.yml --profile all')).services)).toEqual([
    'api',
    'jobs',
  ]);
});

test('secrets of the shell and of env files are not copied', async () => {
  const { services, text, notes } = await init(
    {
      ...withApi(
        'env_file: app.env',
        'command: node api.js --token=$TOKEN',
        'environment: [JWT_SECRET, "DB=postgres://a:$PASSWORD@db/x", LEVEL=$LEVEL]',
      ),
      '.env': 'PASSWORD=hidden1\nTOKEN=hidden2\nLEVEL=info\n',
      'app.env': 'BROKER=amqp://a:hidden3@example.org\nHOOK=hidden4aaaaaaaaaaaaaaaaaaaa\nTOKEN_TTL=60\nCOPY=x-$TOKEN\n',
    },
    '',
    { JWT_SECRET: 'hidden5', LEVEL: 'debug' },
  );
  expect(text).not.toContain('hidden');
  expect(services.api.command).toBe('node api.js --token={{secret.TOKEN}}');
  expect(services.api.environment).toMatchObject({
    BROKER: '{{secret.BROKER}}',
    DB: '{{db.url}}',
    LEVEL: 'debug',
    TOKEN_TTL: '60',
  });
  expect(notes.flatMap((note) => /value of (\w+) is not copied/.exec(note)?.[1] ?? []).sort()).toEqual([
    'BROKER',
    'HOOK',
    'JWT_SECRET',
    'TOKEN',
  ]);
});

test('a setting with KEY or TOKEN in its name is no secret', async () => {
  const settings = { SORT_KEY: 'name', MAX_TOKENS: '1000', CACHE_KEY: 'v1', REPLY_TOKENS: '4096', TOKENIZER: 'simple' };
  const secrets = {
    ADMIN_PASSWORD: 'admin',
    DB_PW: 'x',
    API_KEY: '1234',
    SIGNING_KEY: 'change me',
    SORT_KEYS: '0a'.repeat(16),
  };
  const lines = Object.entries({ ...settings, ...secrets }).map(([name, value]) => `${name}=${value}\n`);
  const { services } = await init({
    ...withApi('env_file: app.env', 'command: node api.js'),
    'app.env': lines.join(''),
  });
  expect(services.api.environment).toMatchObject(settings);
  for (const name of Object.keys(secrets)) expect(services.api.environment[name]).toBe(`{{secret.${name}}}`);
});

/** `#` stands for the dollar sign before a brace. */
test.each([
  ['$A-#{A}', 'a-a'],
  ['#{EMPTY:-x}#{EMPTY-y}#{NONE-z}', 'xz'],
  ['#{NONE:-#{NONE:-#{A}}}!', 'a!'],
  ['#{A:+x}#{EMPTY:+y}#{EMPTY+z}', 'xz'],
  ['$$A 5$', '$A 5$'],
  ['v # comment', 'v'],
  ['v# text', 'v# text'],
  ['"v # text" # comment', 'v # text'],
  [String.raw`'$A\t\'s'`, String.raw`$A\t's`],
  [String.raw`"\"$A\"\t\$A"`, '"a"\t$A'],
  ['"two\nlines"', 'two\nlines'],
  ['', ''],
])('the value %j in an env file', (written, value) => {
  const variables = new Variables({ A: 'a', EMPTY: '' }, () => {});
  const found = variables.envFile('.env', `# comment\r\n\r\nexport V = ${written.replaceAll('#{', '${')}\r\nW=1`);
  expect([found.get('V')?.value, found.get('W')?.value]).toEqual([value, '1']);
});

test.each<[Texts, string]>([
  [{ 'compose.yaml': '' }, 'compose.yaml:1: there are no services'],
  [{ 'compose.yaml': 'hello' }, 'compose.yaml:1: this is no Compose file'],
  [{ 'compose.yaml': 'services: [api]' }, 'compose.yaml:1: services: expected fields'],
  [{ 'compose.yaml': 'services:\n\tapi: 1' }, 'compose.yaml:2: '],
  [{ 'compose.yaml': 'services:\n  api:' }, 'compose.yaml:2: api has neither image nor build'],
  [{ 'compose.yaml': 'include: [compose.yaml]' }, 'compose.yaml:1: include: the files include each other'],
  [{ 'compose.yaml': STORES }, 'compose.yaml:1: no service of your own listens'],
  [withApi('ports: [http]'), 'compose.yaml:6: api.ports: expected a port'],
  [withApi('scale: many'), 'compose.yaml:6: api.scale: expected a whole number'],
  [withApi('scale: 99'), 'compose.yaml:4: api.replicas: expected a whole number from 1 to 64'],
  [withApi('depends_on: [reddis]'), 'compose.yaml:6: api depends on reddis, which is no service (did you mean redis?)'],
  [withApi('depends_on: [api]'), 'compose.yaml:4: api.dependsOn: api -> api is a cycle'],
  [withApi('extends: api'), 'compose.yaml:6: api.extends: the services extend each other'],
  [withApi('command: node "a'), 'compose.yaml:6: api.command: a quote is not closed'],
  [withApi(`image: a\${TAG`), 'compose.yaml:6: invalid variable'],
  [withApi(`image: a\${TAG:?}`), 'compose.yaml:6: the variable TAG is required'],
  [{ ...withApi(), '.env': 'A=1\nB="open\n' }, '.env:2: expected NAME=value'],
  [{ ...withApi(), '.env': `A=aa\n${'A=$A$A\n'.repeat(40)}` }, '.env:16: this value is too long'],
])('refuses bad input %#', async (files, message) => {
  write(files);
  expectRefusal(await box.run('init'), message);
  expect(existsSync(box.path('consistency'))).toBe(false);
});
