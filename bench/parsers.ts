/**
 * `npm run bench parsers`: shows what our own parsers of JSON Lines and EDN save. It runs the whole command
 * `harness check` on one history in two spellings: the usual one, and one that our parser leaves to `JSON.parse` or to
 * the package `edn-data`. Times are processor time of all threads, and the median of the rounds.
 *
 * `-- --operations N` and `--rounds N` change the size.
 */
import { spawnSync } from 'node:child_process';
import { createWriteStream, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { median } from '../harness/core/lists.ts';
import { randomOf } from '../harness/core/random.ts';

interface Event {
  readonly index: number;
  readonly time: number;
  readonly process: number;
  readonly type: string;
  readonly f: string;
  readonly value: { readonly key: number; readonly value: number | null | undefined };
}

const edn = ({ index, time, process, type, f, value }: Event): string =>
  `:index ${index}, :time ${time}, :type :${type}, :process ${process}, :f :${f}, :value [${value.key} ${value.value ?? 'nil'}]`;

const SPELLINGS: { readonly [name: string]: (event: Event) => string } = {
  'JSON Lines, our parser': (event) => JSON.stringify(event),
  // Our parser gives up at the blank before the brace.
  'JSON Lines, JSON.parse': (event) => ` ${JSON.stringify(event)}`,
  'EDN, our parser': (event) => `{${edn(event)}}`,
  // Our parser gives up at the discarded value.
  'EDN, edn-data': (event) => `{#_ 0 ${edn(event)}}`,
};

const CLIENTS = 10;
const KEYS = 5_000;
const HARNESS = fileURLToPath(new URL('../../bin/harness.js', import.meta.url));
/** Loaded before the command. Writes what the process has used when it ends. */
const MEASURE = `data:text/javascript,
  import { writeSync } from 'node:fs';
  import { isMainThread } from 'node:worker_threads';
  if (isMainThread) process.on('exit', () => writeSync(3, JSON.stringify(process.resourceUsage())));`;

const { values } = parseArgs({
  options: { operations: { type: 'string', default: '1000000' }, rounds: { type: 'string', default: '3' } },
});
using folder = mkdtempDisposableSync(join(tmpdir(), 'harness-bench-parsers-'));

for (const [name, spell] of Object.entries(SPELLINGS)) {
  const file = join(folder.path, name);
  const lines = events(Number(values.operations)).map((event) => `${spell(event)}\n`);
  await pipeline(lines, createWriteStream(file));
  const rounds = Array.from({ length: Number(values.rounds) }, () => check(file));
  const seconds = median(rounds.map(({ userCPUTime, systemCPUTime }) => (userCPUTime + systemCPUTime) / 1e6));
  const megabytes = median(rounds.map(({ maxRSS }) => (maxRSS * 1_024) / 1e6));
  console.log(`${name.padEnd(24)}${seconds.toFixed(2).padStart(7)} s${megabytes.toFixed(0).padStart(6)} MB`);
}

/** A linearizable history of reads and writes with unique values: each operation takes effect when it completes. */
function* events(operations: number): Generator<Event> {
  const random = randomOf(1).fork('bench/parsers');
  const registers = new Map<number, number>();
  const open = new Map<number, Event['value']>();
  let calls = 0;
  for (let index = 0, time = 0; index < 2 * operations; time += 1 + random.int(100_000)) {
    const process = random.int(CLIENTS);
    const call = open.get(process);
    if (call === undefined && calls === operations) continue;
    const { key, value } = call ?? { key: random.int(KEYS), value: random.int(2) === 0 ? calls : undefined };
    const event = { index: index++, time, process };
    const f = value === undefined ? 'read' : 'write';
    if (call === undefined) {
      calls++;
      open.set(process, { key, value });
      yield { ...event, type: 'invoke', f, value: { key, value } };
    } else {
      open.delete(process);
      if (typeof value === 'number') registers.set(key, value);
      yield { ...event, type: 'ok', f, value: { key, value: registers.get(key) ?? null } };
    }
  }
}

function check(file: string): NodeJS.ResourceUsage {
  const { status, stdout, output } = spawnSync(process.execPath, ['--import', MEASURE, HARNESS, 'check', file], {
    encoding: 'utf8',
    env: { ...process.env, HARNESS_IS_BUILT: '1' },
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
  });
  if (status !== 0) throw new Error(`${file} is valid, but the check ended with ${status}: ${stdout}`);
  return JSON.parse(output[3] ?? '') as NodeJS.ResourceUsage;
}
