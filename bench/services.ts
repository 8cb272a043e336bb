/**
 * `npm run bench services`: measures how fast a Node.js service runs in the simulation, and how much processor time the
 * same requests cost real processes. The code of Node.js is the same in both, so the second number shows what the
 * simulation cannot save. Linux only, because the processor time of the processes is read from /proc.
 *
 * `npm run bench services -- packages` measures services that use well-known packages, and installs the large ones.
 * `npm run bench services -- starts [--against FOLDER] TARGET...` measures the first and a later start of backends, also
 * with the built copy of the harness in FOLDER.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import Table from 'cli-table3';
import { findTarget } from '../harness/definitions/loading/loaded.ts';
import { totalProcessorMs } from '../harness/environments/sim/process/thread-time.ts';
import { run } from '../harness/library/library.ts';
import { DEFAULTS, defaultsFor, type PlanOptions } from '../harness/plan/plan.ts';
import { planOf } from '../harness/plan/plan-of.ts';
import { runTest } from '../harness/runner/run.ts';

const SECONDS = 20;
const RATE = 100;
const FIRST_PORT = 18_080;
/** The unit of times in /proc, which is the same on all machines. */
const TICKS_PER_SECOND = 100;
const USED_RUNS = 3;
const fileOf = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const example = (file: string): string => fileOf(`examples/http-kv/${file}`);
const SERVICES = fileOf('harness/testing/sim/process/services');

const line = (what: string, value: string): void => console.log(`${what.padEnd(62)} ${value.padStart(10)}`);
const seconds = (value: number): string => `${value.toFixed(1)} s`;

const folder = mkdtempSync(join(tmpdir(), 'harness-bench-'));
try {
  const setting =
    process.argv[2] === 'starts' ? 'processor time with the servers' : `3 nodes, ${RATE} requests per second`;
  console.log(`Node.js ${process.versions.node}, ${setting}`);
  if (process.argv[2] === 'starts') await starts();
  else if (process.argv[2] === 'packages') await packages();
  else {
    await simulated();
    await real();
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exit();

async function simulated(): Promise<void> {
  const file = example('target.yaml');
  const words = ['test', '--target', file, '--nodes=3', `--time-limit=${SECONDS}`, '--seed=1', '--store', folder];
  const command = await timed(() => spawnSync(process.execPath, [fileOf('bin/harness.js'), ...words]));
  line(`examples/http-kv: the whole command for ${SECONDS} s (goal 6 s)`, command);
  const { speed, megabytes } = await measure(file, { isTrial: false });
  line('Virtual seconds per second in new threads (goal 4)', speed);
  line('Memory per thread: three nodes and the harness (goal 50 MB)', `${(megabytes / 4).toFixed(0)} MB`);
  await measure(file, { isTrial: true });
  for (let i = 0; i < USED_RUNS; i++) {
    line(`Virtual seconds per second in used threads, run ${i + 2}`, (await measure(file, { isTrial: true })).speed);
  }
}

async function packages(): Promise<void> {
  const registers = join(SERVICES, 'packages.mjs');
  for (const seed of [1, 2, 3]) {
    const options = { nodes: 3, nemesis: 'partition@1', timeLimitSeconds: 3, seed, store: folder };
    line(`A test of express with 3 s of partitions, number ${seed}`, await timed(() => run(registers, options)));
  }
  cpSync(SERVICES, folder, { recursive: true });
  const large = ['@automerge/automerge-repo@2.5.6', '@automerge/automerge-repo-network-websocket@2.5.6', 'ws@8'];
  execFileSync('npm', ['install', '--prefix', folder, '--no-save', '--ignore-scripts', ...large], { stdio: 'ignore' });
  const targets = [
    ...['fastify', 'express', 'hono-ws', 'ioredis'].map((name) => [name, registers] as const),
    ['hocuspocus', join(SERVICES, 'sets.mjs')],
    ['automerge', join(folder, 'sets.mjs')],
  ] as const;
  const head = ['', 'valid', 'speed, new', 'used', 'start per node, new', 'used'];
  const table = new Table({ head, style: { head: [], border: [], compact: true } });
  for (const [name, file] of targets) {
    const options = { settings: { package: name }, timeLimitSeconds: 10, isTrial: true };
    const first = await measure(file, { ...options, isTrial: false });
    await measure(file, options);
    const used = await measure(file, options);
    table.push([name, String(first.valid), first.speed, used.speed, first.start, used.start]);
  }
  console.log(table.toString());
}

/** A start is a run with almost no load. As in a campaign, the later one has another seed, and may get used threads. */
async function starts(): Promise<void> {
  const options = { against: { type: 'string' } } as const;
  const { values, positionals } = parseArgs({ args: process.argv.slice(3), options, allowPositionals: true });
  const copies = [fileOf(''), ...(values.against === undefined ? [] : [values.against])];
  for (const file of positionals) {
    for (const copy of copies) {
      const built = (path: string) => import(pathToFileURL(resolve(copy, 'dist/harness', path)).href);
      const loaded: { findTarget: typeof findTarget } = await built('definitions/loading/loaded.js');
      const runner: { runTest: typeof runTest } = await built('runner/run.js');
      const target = await loaded.findTarget(file, process.cwd());
      const times: string[] = [];
      for (const seed of [1, 2]) {
        const plan = planOf({ ...defaultsFor(target), timeLimitSeconds: 0.02, recoverySeconds: 0.1, seed, target });
        const beforeMs = totalProcessorMs();
        await runner.runTest(plan, { store: null, target, isTrial: true });
        times.push(seconds((totalProcessorMs() - beforeMs) / 1000));
      }
      line(
        `${target.name}${copy === values.against ? ', the other copy' : ''}: first and later start`,
        times.join(', '),
      );
    }
  }
}

async function measure(file: string, { isTrial, ...options }: Partial<PlanOptions> & { readonly isTrial: boolean }) {
  const target = await findTarget(file, process.cwd());
  const plan = planOf({ ...DEFAULTS, nodes: 3, rate: RATE, timeLimitSeconds: SECONDS, seed: 1, ...options, target });
  const before = process.memoryUsage.rss();
  let most = 0;
  let startMs = 0;
  const startedAt = performance.now();
  // The start has ended when a client sends its first packet.
  const sent = (_timeNs: number, _number: number, from: string): void => {
    if (from.startsWith('c')) startMs ||= performance.now() - startedAt;
  };
  const { valid, virtualMs, wallMs } = await runTest(plan, {
    store: null,
    target,
    isTrial,
    observer: { sent, delivered() {}, dropped() {}, state() {} },
    onProgress() {
      most = Math.max(most, process.memoryUsage.rss());
    },
  });
  const start = `${(startMs / plan.nodes).toFixed(0)} ms`;
  return { valid, start, speed: (virtualMs / wallMs).toFixed(1), megabytes: (most - before) / 2 ** 20 };
}

async function timed(work: () => unknown): Promise<string> {
  const startedAt = performance.now();
  await work();
  return seconds((performance.now() - startedAt) / 1000);
}

async function real(): Promise<void> {
  const addresses = [0, 1, 2].map((i) => `127.0.0.1:${FIRST_PORT + i}`);
  const servers = addresses.map((address) => {
    const others = addresses.filter((other) => other !== address).join();
    const env = { LISTEN: address, PRIMARY: addresses[0], PEERS: others };
    return spawn(process.execPath, [example('server.mjs')], { env, stdio: 'ignore' });
  });
  try {
    const isReady = async (address: string): Promise<boolean> => {
      const answer = await fetch(`http://${address}/status`).catch(() => undefined);
      return answer?.ok === true;
    };
    for (const address of addresses) {
      while (!(await isReady(address))) {
        if (servers.some(({ exitCode }) => exitCode !== null))
          throw new Error(`a server has ended: are the ports from ${FIRST_PORT} on free?`);
        await new Promise((done) => setTimeout(done, 20));
      }
    }
    const before = { servers: cpuSeconds(servers), clients: process.cpuUsage() };
    await requests(addresses);
    const { user, system } = process.cpuUsage(before.clients);
    const total = cpuSeconds(servers) - before.servers + (user + system) / 1e6;
    line('Real processes: processor time for the same requests', seconds(total));
    line('Real processes: seconds per second of processor time', (SECONDS / total).toFixed(1));
  } finally {
    for (const server of servers) server.kill('SIGKILL');
  }
}

/** Sends the mix of the workload `register`: two reads, two writes and one cas. */
async function requests(addresses: readonly string[]): Promise<void> {
  const pending = new Set<Promise<unknown>>();
  const startedAt = performance.now();
  for (let i = 0; i < SECONDS * RATE; i++) {
    const url = `http://${addresses[i % addresses.length]}/kv/${i % 5}`;
    const request =
      i % 5 < 2
        ? fetch(url)
        : i % 5 < 4
          ? fetch(url, { method: 'PUT', body: String(i) })
          : fetch(`${url}/cas`, { method: 'POST', body: JSON.stringify({ from: i - 1, to: i }) });
    const done = request.then((answer) => answer.text()).finally(() => pending.delete(done));
    pending.add(done);
    const waitMs = startedAt + ((i + 1) * 1000) / RATE - performance.now();
    if (waitMs > 0) await new Promise((wake) => setTimeout(wake, waitMs));
  }
  await Promise.all(pending);
}

/** The processor time of the processes so far. See proc(5): fields 14 and 15 of `stat`. */
function cpuSeconds(processes: readonly ChildProcess[]): number {
  const ticks = processes.map(({ pid }) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    return Number(fields[11]) + Number(fields[12]);
  });
  return ticks.reduce((sum, one) => sum + one, 0) / TICKS_PER_SECOND;
}
