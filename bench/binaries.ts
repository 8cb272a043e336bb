/**
 * `npm run bench binaries -- PART [SYSTEM...]`: measures unchanged servers in the simulation. Each row is printed when it
 * is done, so a later call can go on with the other systems.
 *
 * - `cost [CHECKOUT]`: the processor time of an operation of etcd, beside that with real processes, and of another build.
 * - `answer [CHECKOUT]`: the processor time of the README's command for etcd, beside that of another build and its README.
 * - `repeats`: ten runs of one seed under faults, two at a time, from other folders and with other cores.
 * - `verdicts`: safe and weak settings, beside the verdicts of real processes. Those need root.
 * - `stale-read [affected|repaired] [SEED...]`: default campaigns of five minutes on the two versions of etcd.
 * - `backends`: PostgreSQL and Redis of a backend as unchanged programs, beside the preloaded library.
 *
 * `--rounds=N` sets how often times are measured.
 */
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { parse } from 'yaml';
import { serverPath } from '../harness/environments/launch/server-command.ts';
import type { TestResult } from '../harness/runner/result.ts';
import { labelOf, readBugs, SIDES } from './field/bugs.ts';
import { flagsOf, search } from './field/campaign.ts';
import { CACHE, type Installed, install } from './field/install.ts';

interface System {
  /** The row of the field suite that installs it, unless it is a built-in target. */
  readonly row?: string;
  readonly safe: string;
  readonly weak?: string;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const POWER = '--nemesis disk:lose-unsynced+all';
const SYSTEMS: { readonly [name: string]: System } = {
  etcd: { safe: POWER, weak: '--nemesis partition --reads serializable' },
  nats: { row: 'nats-power-failure', safe: `${POWER} --setting sync=always`, weak: `${POWER} --setting sync=2m` },
  zookeeper: {
    safe: POWER,
    weak: '--workload lock --key-count 1 --setting lock-turn=assumed',
  },
  redis: { safe: `${POWER} --setting appendfsync=always`, weak: `${POWER} --setting appendfsync=everysec` },
  postgres: {
    safe: `${POWER} --replication sync`,
    weak: '--workload rw-register --key-count 1 --setting read-from=replicas',
  },
  'hashicorp-raft': { row: 'hashicorp-raft-snapshot', safe: POWER },
  pysyncobj: { row: 'pysyncobj-journal', safe: '--nemesis kill:all', weak: POWER },
};
const SHORT = '--nodes 3 --time-limit 10 --nemesis-interval 3';
const MS_PER_TICK = 10;

const folder = mkdtempSync(join(tmpdir(), 'harness-bench-'));
const given = parseArgs({ allowPositionals: true, options: { rounds: { type: 'string', default: '3' } } });
const [[part, ...named], rounds] = [given.positionals, Number(given.values.rounds)];
const rowNamed = (name?: string) => readBugs(join(ROOT, 'examples/field')).find((one) => one.name === name);

async function test(
  flags: string,
  { project, programs }: Installed = { project: folder, programs: [] },
  { isPinned = false, root = ROOT, defaults = ['--seed', '1', '--no-shrink'] } = {},
) {
  const words = [
    join(root, 'bin/harness.js'),
    ...`test --json ${flags}`.split(' '),
    ...defaults,
    '--store',
    join(folder, 'store'),
  ];
  const options = {
    cwd: project,
    env: { PATH: [...programs, process.env.PATH].join(':'), HARNESS_IS_BUILT: '1' },
    reject: false,
    timeout: 600_000,
  };
  const { stdout, stderr } = await (isPinned
    ? execa('taskset', ['1', process.execPath, ...words], options)
    : execa(process.execPath, words, options));
  if (!stdout.includes('"checkers"')) throw new Error(`${flags}: ${stdout}${stderr}`);
  return JSON.parse(stdout) as TestResult;
}

/** The processor time of all ended commands and their nodes. */
function spentMs(): number {
  const fields = readFileSync('/proc/self/stat', 'latin1').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[13]) + Number(fields[14])) * MS_PER_TICK;
}

async function costOf(flags: string, root: string): Promise<{ readonly ms: number; readonly operations: number }> {
  const beforeMs = spentMs();
  const { valid, operations } = await test(flags, undefined, { root });
  if (valid !== true) throw new Error(`${flags} is not valid`);
  return { ms: spentMs() - beforeMs, operations };
}

async function compareAnswers(roots: readonly string[]): Promise<void> {
  // The first run of a build compiles the layer.
  for (const root of roots) await test('--target etcd --env sim --nodes 1 --time-limit 0.1', undefined, { root });
  for (let round = 1; round <= rounds; round++) {
    for (const root of roots) {
      const [flags] = /--target etcd --env sim.*/.exec(readFileSync(join(root, 'README.md'), 'utf8')) ?? [];
      if (flags === undefined) throw new Error(`the README of ${root} has no command for etcd`);
      const beforeMs = spentMs();
      const { valid, calls } = await test(flags, undefined, { root, defaults: [] });
      if (valid !== false || calls?.isExact !== true) throw new Error(`${flags} gives no exact failure in ${root}`);
      console.log(`round ${round}, ${root}: ${spentMs() - beforeMs} ms, with ${calls.count} calls in the run`);
    }
  }
}

interface Way {
  readonly name: string;
  readonly flags: string;
  readonly root?: string;
}

/** An operation costs the difference between a busy run and a nearly idle one of the same length. */
async function compareCosts(ways: readonly Way[]): Promise<void> {
  for (const { flags, root = ROOT } of ways) await test(`${flags} --time-limit 1`, undefined, { root });
  for (let round = 1; round <= rounds; round++) {
    for (const { name, flags, root = ROOT } of ways) {
      const idle = await costOf(`${flags} --time-limit 10 --rate 3`, root);
      const busy = await costOf(`${flags} --time-limit 10 --rate 200`, root);
      const ms = (busy.ms - idle.ms) / (busy.operations - idle.operations);
      console.log(`round ${round}, ${name}: ${ms.toFixed(2)} ms for an operation, ${idle.ms} ms for a nearly idle run`);
    }
  }
}

/** A shell in front of a server makes it run unchanged. */
function backendWith(name: string, command: (line: string) => readonly string[]): string {
  const services = join(ROOT, 'harness/testing/sim/server/services');
  const target = parse(readFileSync(join(services, 'registers.yaml'), 'utf8'));
  const programs = dirname(serverPath({ program: 'postgres' }) ?? '');
  target.services = {
    db: {
      port: 5432,
      files: { 'hba.conf': 'host all all all trust\n' },
      workingDirectory: '{{directory}}',
      prepare: command(`${programs}/initdb -D data -U postgres -A trust --wal-segsize=1 --no-sync`),
      command: command(`${programs}/postgres -D data -h 0.0.0.0 -c jit=off -c hba_file={{directory}}/hba.conf`),
      ready: { log: 'ready to accept' },
    },
    cache: { port: 6379, workingDirectory: '{{directory}}', command: command('redis-server --protected-mode no') },
    api: { ...target.services.api, workingDirectory: services, dependsOn: ['db', 'cache'] },
  };
  writeFileSync(join(folder, name), JSON.stringify(target));
  return `--target ${name} --env sim`;
}

async function countRepeats(target: string, { project, programs }: Installed): Promise<string> {
  const flags = `${target} --env sim ${SHORT} --rate 20 --nemesis partition,pause,kill:one`;
  const copy = join(mkdtempSync(join(folder, 'copy-')), 'in another', 'folder');
  cpSync(project, copy, { recursive: true });
  const counts = new Map<string, number>();
  const fiveTimes = async (place: Installed): Promise<void> => {
    for (let round = 0; round < 5; round++) {
      const { run, calls } = await test(flags, place, { isPinned: round === 4 });
      const hash = createHash('sha256');
      for (const file of readdirSync(run ?? '', { recursive: true, encoding: 'utf8' }).sort())
        if (/^(?:history\.jsonl|nodes.*\.log)$/.test(file)) hash.update(readFileSync(join(run ?? '', file)));
      const key = `${calls?.count} calls ${calls?.hash}, history and logs ${hash.digest('hex').slice(0, 8)}`;
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
  };
  await Promise.all([fiveTimes({ project, programs }), fiveTimes({ project: copy, programs: [...programs, copy] })]);
  return [...counts].map(([key, count]) => `${count} of 10 with ${key}`).join('; ');
}

async function compareVerdicts(target: string, place: Installed, { safe, weak }: System): Promise<string> {
  const cells: string[] = [];
  for (const [name, flags] of Object.entries({ safe, ...(weak && { weak }) })) {
    const [sim, local] = await Promise.all(
      ['sim', 'local'].map((env) => test(`${target} --env ${env} ${SHORT} ${flags}`, place)),
    );
    cells.push(`${name}: valid ${sim?.valid} simulated, ${local?.valid} real`);
  }
  return cells.join('; ');
}

async function forSystems(measure: typeof compareVerdicts): Promise<void> {
  for (const [name, system] of Object.entries(SYSTEMS)) {
    if (named.length > 0 && !named.includes(name)) continue;
    const bug = rowNamed(system.row);
    const place = bug
      ? await install(bug, 'affected', CACHE)
      : { project: mkdtempSync(join(folder, name)), programs: [] };
    console.log(`${name}: ${await measure(`--target ${bug?.target ?? name}`, place, system).catch(String)}`);
  }
}

async function searchStaleRead(): Promise<void> {
  const bug = rowNamed('etcd-stale-read');
  if (bug === undefined) throw new Error('the field suite has no row etcd-stale-read');
  const [sides, seeds] = [SIDES.filter((side) => named.includes(side)), named.map(Number).filter(Number.isInteger)];
  for (const side of sides.length > 0 ? sides : SIDES) {
    for (const seed of seeds.length > 0 ? seeds : [1, 2, 3]) {
      const store = join(CACHE, 'stores', 'simulated-etcd', `${side}-${seed}`);
      const place = { ...(await install(bug, side, CACHE)), harness: join(ROOT, 'bin/harness.js'), store };
      const found = await search(flagsOf({ ...bug, env: 'sim' }, side), place, { bug, seed, minutes: 5 });
      console.log(`${labelOf(bug, side)}, seed ${seed}: ${JSON.stringify(found)}`);
    }
  }
}

try {
  console.log(`Node.js ${process.versions.node}, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)}`);
  const roots = [ROOT, ...named].map((root) => resolve(root));
  if (part === 'cost')
    await compareCosts([
      ...roots.map((root) => ({ name: `simulated by ${root}`, flags: '--target etcd --nodes 3 --env sim', root })),
      { name: 'real', flags: '--target etcd --nodes 3 --env local' },
    ]);
  else if (part === 'answer') await compareAnswers(roots);
  else if (part === 'repeats') await forSystems(countRepeats);
  else if (part === 'verdicts') await forSystems(compareVerdicts);
  else if (part === 'stale-read') await searchStaleRead();
  else if (part === 'backends')
    await compareCosts([
      { name: 'preloaded', flags: backendWith('preloaded.json', (line) => line.split(' ')) },
      { name: 'unchanged', flags: backendWith('unchanged.json', (line) => ['sh', '-c', `exec ${line}`]) },
    ]);
  else {
    console.error('Name a part: cost, answer, repeats, verdicts, stale-read or backends.');
    process.exitCode = 254;
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
