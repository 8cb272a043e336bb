/**
 * Runs the usual drivers against real servers in the simulation. Each statement must get its own request and line, and
 * the order must be the one that the servers report: PostgreSQL in its log, and Redis through MONITOR.
 */
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { defineTarget } from '../../../../../targets/definition.ts';
import { stringifyJson } from '../../../../core/json.ts';
import { checkedTarget } from '../../../../definitions/loading/load.ts';
import type { ServiceRecord } from '../../../../environments/service-records.ts';
import { DEFAULTS } from '../../../../plan/plan.ts';
import { planOf } from '../../../../plan/plan-of.ts';
import { runTest } from '../../../../runner/run.ts';
import { reasonToSkip } from '../../../../testing/optional.ts';
import { reasonWithout } from '../../../../testing/sim/server/servers.ts';
import { Attribution } from '../attribution.ts';
import type { Exchange } from '../exchange.ts';
import { exchangesOf } from '../exchanges.ts';
import { SourceLines } from '../source-lines.ts';
import { toldOf } from './timeline.ts';

const FIXTURE = fileURLToPath(new URL('../../../../testing/explain/fixtures/drivers.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'harness-drivers-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
writeFileSync(join(folder, 'schema.sql'), 'create table marks (mark text)');

async function runDrivers(file: string, way: string, isRecorded = true) {
  const isRedis = way.includes('redis');
  const value = defineTarget({
    name: 'drivers',
    services: {
      db: isRedis
        ? 'redis'
        : { use: 'postgres', schema: join(folder, 'schema.sql'), options: { log_statement: 'all' } },
      api: { command: ['node', file, way], port: 8080 },
    },
    environment: { [isRedis ? 'REDIS' : 'POSTGRES']: '{{db.url}}', PORT: '{{port}}' },
    operations: { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'PUT /{{key}}/{{value}}' } },
  });
  const target = await checkedTarget({ file: 'drivers', value, lineOf: () => undefined }, process.cwd());
  const load = { nodes: 2, concurrency: '6', rate: 600, timeLimitSeconds: 0.06, nemesis: 'none', seed: 1 };
  const records: ServiceRecord[] = [];
  const hash = createHash('sha256');
  const note = (...values: unknown[]): void => void hash.update(stringifyJson(values));
  const serviceRecord = (record: ServiceRecord): void => void records.push(record);
  const { run } = await runTest(planOf({ ...DEFAULTS, ...load, target }), {
    store: folder,
    target,
    observer: {
      sent: (timeNs, _number, from, to, bytes) => note(timeNs, from, to, [...bytes]),
      delivered: note,
      dropped: note,
      state: note,
      ...(isRecorded && { serviceRecord }),
    },
  });
  return { records, run: run ?? '', hash: hash.digest('hex') };
}

const MARK = /mark:(\w+):([\w-]+)/;
const marksIn = (text: string): readonly string[] => text.match(new RegExp(MARK, 'g')) ?? [];

/** Returns the share of the statements that have their request. */
async function check(file: string, way: string): Promise<number> {
  const { records, run, hash } = await runDrivers(file, way);
  const exchanges = exchangesOf(records);
  const attribution = new Attribution(exchanges, records);
  const all = toldOf(exchanges, attribution).filter(
    ({ exchange: { from, text }, statement }) => from === 'api' && statement.role !== 'setup' && text !== 'MONITOR',
  );
  const lines = new SourceLines();
  const codeOf = ({ sent }: Exchange) => lines.of(sent?.frames ?? [], { isStatement: true })[0]?.code;
  const marked = all.filter(({ exchange }) => MARK.test(exchange.text));
  expect(marked.length).toBeGreaterThan(20);
  for (const { exchange, client } of marked) {
    const [, line, value] = MARK.exec(exchange.text) ?? [];
    const request = attribution.incomingOf(exchange.sent?.context ?? '');
    if (client !== undefined) expect([client, value]).toEqual([request?.from, request?.text.split('/').at(-1)]);
    expect(codeOf(exchange), exchange.text).toContain(`mark('${line}')`);
  }
  for (const { exchange, statement, client } of all.filter((one) => one.statement.role === 'control')) {
    expect(codeOf(exchange), exchange.text).toMatch(/transaction|begin|commit|multi/);
    const inside = marked.filter((one) => one.statement.transaction === statement.transaction);
    for (const one of inside) expect(one.client).toBe(client);
  }
  const monitor = records.flatMap(({ node, record }) =>
    node === 'db' && record.kind === 'write' && /^\+\d+\.\d+ \[/.test(`${Buffer.from(record.bytes)}`)
      ? [record.bytes]
      : [],
  );
  const reported = way.includes('redis')
    ? `${Buffer.concat(monitor)}`
    : readFileSync(join(run, 'nodes/db.log'), 'utf8');
  if (way === 'ioredis' || !way.includes('redis'))
    expect(marked.flatMap(({ exchange }) => marksIn(exchange.text))).toEqual(marksIn(reported));
  expect((await runDrivers(file, way, false)).hash, 'recording does not change the run').toBe(hash);
  return all.filter(({ client }) => client !== undefined).length / all.length;
}

const OPTIONS = { timeout: 300_000, skip: reasonWithout('postgres', 'redis-server') !== undefined };

test.each(['pg pool', 'pg client', 'ioredis', 'ioredis with automatic pipelines'])(
  '%s',
  { ...OPTIONS },
  async (way) => {
    expect(await check(FIXTURE, way)).toBe(1);
  },
);

test('a request that works off a queue does not get the statements of the others', OPTIONS, async () => {
  expect(await check(FIXTURE, 'own queue')).toBeLessThan(1);
});

const PACKAGES = {
  new: ['pg@8', 'postgres@4', 'drizzle-orm@0.45', 'knex@3', 'redis@6', 'ioredis@5'],
  old: ['postgres@3', 'redis@4'],
};
const installed = new Map<string, Promise<string | undefined>>();

async function install(name: keyof typeof PACKAGES): Promise<string | undefined> {
  const prefix = join(folder, name);
  cpSync(FIXTURE, join(prefix, 'drivers.mjs'));
  const words = ['install', '--prefix', prefix, '--no-save', '--no-audit', '--no-fund', '--ignore-scripts'];
  const { exitCode, stderr } = await execa('npm', [...words, ...PACKAGES[name]], {
    cwd: prefix,
    reject: false,
  });
  return exitCode === 0 ? undefined : `npm cannot install the packages: ${stderr}`;
}

test.for([
  ['postgres.js', 'new'],
  ['postgres.js', 'old'],
  ['drizzle', 'new'],
  ['drizzle on postgres.js', 'new'],
  ['knex', 'new'],
  ['node-redis', 'new'],
  ['node-redis', 'old'],
  ['ioredis', 'new'],
] as const)('%s, among the %s packages', { ...OPTIONS }, async ([way, name], { skip }) => {
  if (!installed.has(name)) installed.set(name, install(name));
  const reason = reasonToSkip('registry', await installed.get(name));
  skip(reason !== undefined, reason);
  expect(await check(join(folder, name, 'drivers.mjs'), way)).toBe(1);
});
