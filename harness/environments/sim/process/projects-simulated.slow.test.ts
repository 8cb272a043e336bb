/** Ordinary projects start in the simulation. projects.slow.test.ts holds real processes to the same results. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { run } from '../../../library/library.ts';
import { fingerprint } from '../../../testing/sim/process/fingerprint.ts';
import {
  type Project,
  projects,
  runProject,
  withOldTsconfig,
  withTsNode,
  writeProject,
} from '../../../testing/sim/process/projects.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'harness project '));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test.each(
  Object.entries({ ...projects, 'the metadata of ts-node': withTsNode, 'an old tsconfig.json': withOldTsconfig }),
)('%s', async (_name, project) => {
  expect(await runProject(folder, project, 'sim')).toEqual({ valid: true, seen: project.seen });
});

test('TypeScript with a transport of pino gives the same run in new and in used threads', async () => {
  const main = `import pino from 'pino'; import './serve.cjs';
    const log = pino({ transport: { target: 'pino/file' } });
    setInterval((): void => log.info(Math.random()), 20);`;
  const file = writeProject(folder, { local: { command: 'tsx {{folder}}/main.ts' }, files: { 'main.ts': main } });
  const record = () => fingerprint(file, { nodes: 1, nemesis: 'pause', timeLimitSeconds: 1, threads: 'used' });
  const first = await record();
  expect(await record()).toMatchObject({ hashes: first.hashes, newThreads: 0 });
});

const failing: readonly (readonly [string, Omit<Project, 'seen'>, RegExp])[] = [
  [
    'a syntax error',
    { local: { command: 'tsx {{folder}}/main.ts' }, files: { 'main.ts': '\nconst = 1;' } },
    /main\.ts:2: Variable declaration expected/,
  ],
  [
    'a base of tsconfig.json that is missing',
    { local: { command: 'tsx {{folder}}/main.ts' }, files: { 'main.ts': '', 'tsconfig.json': { extends: './base' } } },
    /tsconfig\.json: File '\.\/base' not found/,
  ],
  [
    'a script that fails before the server',
    {
      local: { command: 'npm start' },
      files: { 'package.json': { scripts: { start: 'node a.js && node serve.cjs' } }, 'a.js': 'process.exit(3)' },
    },
    /ended with exit code 3/,
  ],
  [
    'a working directory that is missing',
    { local: { command: 'node main.js', workingDirectory: 'none' }, files: {} },
    /target\.json:1: local\.workingDirectory: .*none is no directory/,
  ],
  [
    'an open quote',
    { local: { command: 'node "{{folder}}/serve.cjs' }, files: {} },
    /target\.json:1: local\.command: a quote is not closed/,
  ],
];

test.each(failing)('%s is named', async (_name, project, message) => {
  await expect(run(writeProject(folder, project), { env: 'sim', store: folder })).rejects.toThrow(message);
});

test('names the node whose command cannot be simulated', async () => {
  const local = { command: 'node {{folder}}/serve.cjs', nodes: { n1: 'pm2 start app.js' } };
  await expect(run(writeProject(folder, { local, files: {} }), { env: 'sim', store: folder })).rejects.toThrow(
    'environment sim cannot run project, because n1 runs "pm2 start app.js", which starts child processes: choose --env local',
  );
});

test('a run with PGlite says that it cannot find races between transactions', async () => {
  const files = { 'main.mjs': "import './serve.cjs'; export const open = () => import('@electric-sql/pglite');" };
  const file = writeProject(folder, { local: { command: 'node {{folder}}/main.mjs' }, files });
  const { tested } = await run(file, { timeLimitSeconds: 0.2, store: folder });
  expect(tested?.notReached).toEqual(['races between transactions (PGlite has one session, so they never overlap)']);
});
