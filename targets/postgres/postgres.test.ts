/** The target postgres: what its client says about the outcome after an error, at each statement of an operation. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client as Connection } from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { DidNotHappen } from '../client.ts';
import { createTables } from '../sql/dialect.ts';
import { PostgresClient } from './client.ts';
import { POSTGRES_DIALECT } from './dialect.ts';
import { postgres } from './index.ts';
import { SUPERVISOR } from './supervisor.ts';

test('reads from replicas need a second node', () => {
  const refused = (nodes: number) => postgres.refuse?.({ 'read-from': 'replicas' }, { nodes, workload: 'register' });
  expect([refused(1), refused(2)]).toEqual(['--read-from replicas needs at least two nodes', undefined]);
});

const answer = (code: string) => Object.assign(new Error(`error ${code}`), { severity: 'ERROR', code });
const lost = new Error('Connection terminated unexpectedly');

test('tables of an earlier run are refused with advice, and other errors stay as they are', async () => {
  const failing = (code: string) => ({ query: () => Promise.reject(answer(code)) }) as unknown as Connection;
  await expect(createTables(failing('42P07'), POSTGRES_DIALECT)).rejects.toThrow(
    'drop table objects, elements, accounts',
  );
  await expect(createTables(failing('42501'), POSTGRES_DIALECT)).rejects.toThrow(/^error 42501$/);
});

const write = { f: 'write', value: { key: 1, value: 2 } } as const;
const read = { f: 'read', value: { key: 1 } } as const;
const transaction = { f: 'txn', value: [['append', 1, 2]] } as const;

/** The statement that fails, its error, the outcome, and whether the connection is used again. */
test.each([
  [read, /^select/, lost, 'fail', false],
  [write, /^insert/, lost, 'info', false],
  [write, /^insert/, answer('40001'), 'fail', true],
  [write, /^insert/, answer('57P01'), 'info', false],
  [transaction, /^begin/, lost, 'fail', false],
  [transaction, /insert/, lost, 'fail', false],
  [transaction, /insert/, answer('40P01'), 'fail', true],
  // The class of these errors is that of conflicts, but the server does not know the outcome either.
  [transaction, /^commit/, answer('40003'), 'info', false],
  [transaction, /^commit/, answer('40001'), 'fail', true],
  [transaction, /^commit/, lost, 'info', false],
] as const)('$0.f, error at $1: $2.message -> $3', async (operation, statement, error, outcome, isKept) => {
  const sent: string[] = [];
  const db = {
    async query(text: string) {
      sent.push(text);
      if (statement.test(text.trim())) throw error;
      return { rows: [], rowCount: 0 };
    },
  } as unknown as Connection;
  const forgotten: Connection[] = [];
  const session = { connection: async () => db, forget: (one: Connection) => forgotten.push(one), close() {} };
  const client = new PostgresClient(session, 'primary');
  const result = await client.invoke(operation).catch((thrown: unknown) => thrown);
  expect(result instanceof DidNotHappen ? 'fail' : 'info').toBe(outcome);
  expect(result).toMatchObject({ message: error.message });
  expect(forgotten).toEqual(isKept ? [] : [db]);
  // A transaction must not stay open on a connection that is used again.
  if (isKept && operation === transaction) expect(sent.at(-1)).toMatch(/^(rollback|commit)$/);
});

test('the supervisor limits its questions also without the program timeout', () => {
  const root = mkdtempSync(join(tmpdir(), 'harness-postgres-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  symlinkSync('/bin/sleep', join(root, 'sleep'));
  const [fallback] = /^command -v timeout.*?^\}$/ms.exec(SUPERVISOR) ?? [];
  const script = `${fallback}\necho "$(timeout 5 echo answered)"; timeout 0.01 sleep 600 || echo ended`;
  expect(String(execFileSync('/bin/sh', ['-c', script], { env: { PATH: root }, stdio: 'pipe' }))).toBe(
    'answered\nended\n',
  );
});

test('the server is the one on the PATH, and its tools are those beside it, also behind a link', () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'harness-postgres-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['chosen', 'links']) mkdirSync(join(root, folder));
  for (const name of ['postgres', 'initdb']) writeFileSync(join(root, 'chosen', name), '', { mode: 0o755 });
  symlinkSync(join(root, 'chosen', 'postgres'), join(root, 'links', 'postgres'));
  const choice = SUPERVISOR.slice(0, SUPERVISOR.indexOf('export ')).replace('{{directory}}', root);
  for (const folder of ['chosen', 'links']) {
    const env = { PATH: `${join(root, folder)}:${process.env.PATH}:/usr/bin:/bin` };
    const found = execFileSync('sh', ['-c', `${choice}command -v postgres; command -v initdb`, 'sh', 'postgres'], {
      env,
    });
    expect(String(found)).toBe(`${root}/chosen/postgres\n${root}/chosen/initdb\n`);
  }
});
