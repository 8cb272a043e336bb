/**
 * `npm run bench sim`: measures the speed of one long run, the simulator's share of it, the memory in an hour, and the
 * time to find all planted Raft bugs. `npm run same-speed` measures campaigns and the README's command.
 */
import { Session } from 'node:inspector/promises';
import { performance } from 'node:perf_hooks';
import { DEFAULTS } from '../harness/plan/plan.ts';
import { planOf } from '../harness/plan/plan-of.ts';
import type { TestResult } from '../harness/runner/result.ts';
import { runTest } from '../harness/runner/run.ts';
import { huntBug } from '../harness/search/hunt.ts';
import { raftBugs } from '../targets/raft/bugs.ts';

const REPETITIONS = 5;
const REFERENCE = { ...DEFAULTS, nemesis: 'partition' };

const IDLE = 'idle';
const REST = 'runner, generators, history and the rest';
/** By the file of a function, or by the name that the profiler gives to other work. */
const PARTS: readonly (readonly [name: string, pattern: RegExp])[] = [
  ['the simulator: scheduler, network, hosts, disks', /\/dist\/harness\/environments\/sim\//],
  ['MessagePack', /\/node_modules\/msgpackr\/|\/small-pack\.js/],
  ['the target', /\/dist\/targets\//],
  ['checkers', /\/dist\/checkers\/|^wasm:/],
  ['the garbage collector', /^\(garbage collector\)$/],
  [IDLE, /^\(idle\)$/],
];

const line = (what: string, figure: string): void => console.log(`${what.padEnd(58)} ${figure}`);

await warmUp();
await referenceRun();
await shares();
await hunt();
await oneHour();

async function warmUp(): Promise<void> {
  await runTest(planOf({ ...REFERENCE, seed: 1 }), { store: null });
}

async function referenceRun(): Promise<void> {
  console.log(
    'Reference run: 5 nodes, 10 clients, 100 ops/s, partitions, register, 60 virtual seconds, checking included',
  );
  const runs: { result: TestResult; cpuSeconds: number }[] = [];
  for (let seed = 1; seed <= REPETITIONS; seed++) {
    const before = process.cpuUsage();
    const result = await runTest(planOf({ ...REFERENCE, seed }), { store: null });
    const { user, system } = process.cpuUsage(before);
    if (result.valid !== true) throw new Error(`the reference run with seed ${seed} has the verdict ${result.valid}`);
    runs.push({ result, cpuSeconds: (user + system) / 1e6 });
  }
  const speeds = runs.map(({ result }) => result.virtualMs / result.wallMs);
  const rates = runs.map(({ result, cpuSeconds }) => (result.counts.events ?? 0) / cpuSeconds);
  line(`  virtual seconds per wall second (median of ${REPETITIONS}; goal 100)`, median(speeds).toFixed(0));
  line('  events per CPU second', thousands(median(rates)));
}

/**
 * Repeats the reference runs, now warm, under V8's profiler. A sample counts for the innermost function on its stack
 * that has a file, so built-in functions count for their caller. Threads that compile and collect are not sampled.
 */
async function shares(): Promise<void> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  for (let seed = 1; seed <= REPETITIONS; seed++) await runTest(planOf({ ...REFERENCE, seed }), { store: null });
  const { nodes, samples = [] } = (await session.post('Profiler.stop')).profile;
  session.disconnect();
  const partOf = new Map<number, string | undefined>();
  // A caller comes before the functions that it calls.
  for (const { id, callFrame, children = [] } of nodes) {
    const { url, functionName } = callFrame;
    const own = PARTS.find(([, pattern]) => pattern.test(url || functionName))?.[0];
    const part = own ?? (url.startsWith('file:') ? REST : partOf.get(id));
    for (const one of [id, ...children]) partOf.set(one, part);
  }
  const busy = samples.map((id) => partOf.get(id) ?? REST).filter((part) => part !== IDLE);
  console.log(`  Shares of the main thread's time in ${thousands(busy.length)} samples of warm runs`);
  for (const name of [...PARTS.map(([part]) => part), REST].filter((part) => part !== IDLE))
    line(`    ${name}`, `${((100 * busy.filter((part) => part === name).length) / busy.length).toFixed(0)} %`);
}

async function hunt(): Promise<void> {
  const startedAt = performance.now();
  let found = 0;
  for (const bug of raftBugs) if ((await huntBug('raft', bug, { seed: 1, maxRuns: 200 })).found) found++;
  const seconds = (performance.now() - startedAt) / 1000;
  line(`Hunting all planted Raft bugs: ${found} of ${raftBugs.length} found (goal 60 s)`, `${seconds.toFixed(1)} s`);
}

async function oneHour(): Promise<void> {
  let peak = 0;
  const quarters: number[] = [];
  const result = await runTest(planOf({ ...REFERENCE, seed: 1, timeLimitSeconds: 3600 }), {
    store: null,
    onProgress({ nowSeconds }) {
      const megabytes = process.memoryUsage.rss() / 2 ** 20;
      peak = Math.max(peak, megabytes);
      if (nowSeconds >= 900 * (quarters.length + 1)) quarters.push(Math.round(megabytes));
    },
  });
  line(
    `One virtual hour at 100 ops/s (${result.valid}): peak memory (goal 1024 MB)`,
    `${Math.max(peak, process.memoryUsage.rss() / 2 ** 20).toFixed(0)} MB`,
  );
  line('  memory at each quarter of an hour', `${quarters.join(', ')} MB`);
  line('  virtual seconds per wall second', (result.virtualMs / result.wallMs).toFixed(0));
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

function thousands(value: number): string {
  return Math.round(value).toLocaleString('en');
}
