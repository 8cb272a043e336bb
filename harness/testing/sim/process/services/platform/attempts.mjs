/** Tries what would leave the simulation, catches each error, and then serves correctly. */
import './store.mjs';
import { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import inspector from 'node:inspector';
import module from 'node:module';
import { DatabaseSync } from 'node:sqlite';
import v8 from 'node:v8';
import * as workerThreads from 'node:worker_threads';

const require = module.createRequire(import.meta.url);
const { FOLDER } = process.env;

for (const attempt of [
  () => new DatabaseSync(`${FOLDER}/a.db`),
  () => new (require('node:sqlite').Database)(`${FOLDER}/b.db`),
  () => process.getBuiltinModule('node:sqlite').backup(),
  async () => new (await import('node:wasi')).default.WASI({ version: 'preview1' }),
  () => new workerThreads.Worker('', { eval: true }),
  () => new ChildProcess(),
  () => process.binding('fs').mkdir(`${FOLDER}/c`, 0o777, false),
  () => process.report.writeReport(`${FOLDER}/report.json`),
  () => v8.writeHeapSnapshot(`${FOLDER}/heap`),
  () => new inspector.Session(),
  () => module.register('data:text/javascript,'),
  () => require('node:trace_events').createTracing({ categories: ['node'] }),
  () => performance.timerify(() => undefined),
  () => fs.globSync('*', { maxDepth: 1 }),
  () => navigator.locks.request('a', () => JSON.parse('{')),
  () => module.enableCompileCache(`${FOLDER}/cache`),
])
  await Promise.try(attempt).catch(() => undefined);
