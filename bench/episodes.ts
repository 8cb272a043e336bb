/**
 * `npm run bench episodes [-- FOLDER]`: measures what it costs to find a narrow race, to explain a failure, and to replay
 * it after the repair. It prints seconds of processor time, and in brackets how many starts of the service as a real
 * process take that long. FOLDER is another built version to compare with. `--only NAME,NAME` chooses races, `payments`
 * or released applications, and `--seeds` their number. Linux only.
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { APPLICATIONS, secondsToExplain } from './episodes/applications.ts';
import { measured } from './episodes/processor-time.ts';

const BAD_ARGUMENTS = 254;
const GOAL = 30;
/** A command is ended after so many starts. */
const LIMIT = 200;
const STARTS = 5;
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The episodes were tuned on the first two only. */
const RACES = {
  login: { target: 'login.yaml', program: 'api.mjs' },
  ship: { target: 'ship.yaml', program: 'api.mjs' },
  publish: { target: 'publish.yaml', program: 'later.mjs' },
  price: { target: 'price.mjs', program: 'later.mjs' },
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string' }, seeds: { type: 'string', default: '3' } },
});
const own = [...Object.keys(RACES), 'payments'];
const names = [...own, ...Object.keys(APPLICATIONS)];
const chosen = values.only?.split(',') ?? own;
const seeds = Array.from({ length: Number(values.seeds) }, (_, at) => String(at + 1));
const bins = [ROOT, ...positionals].map((one) => resolve(one, 'bin/harness.js'));
if (!bins.every(existsSync) || seeds.length === 0 || chosen.some((name) => !names.includes(name))) {
  console.error(`Usage: npm run bench episodes -- [FOLDER of a built version] [--seeds N] [--only ${names.join()}]`);
  process.exit(BAD_ARGUMENTS);
}

const folder = mkdtempSync(join(tmpdir(), 'bench-episodes-'));
try {
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  line(`seconds (starts of the service, goal ${GOAL}) for each seed`, ['this version', ...positionals]);
  for (const [name, files] of Object.entries(RACES)) if (chosen.includes(name)) await race(name, files);
  if (chosen.includes('payments')) await payments();
  for (const [name, application] of Object.entries(APPLICATIONS)) {
    if (!chosen.includes(name)) continue;
    const cells = bins.map((): string[] => []);
    for (const seed of seeds)
      for (const [at, bin] of bins.entries())
        cells[at]?.push(await secondsToExplain(application, { root: ROOT, bin, seed }));
    line(`${name}: seconds to start + to explain (goal 60)`, cells.map(String));
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function line(what: string, cells: readonly string[]): void {
  console.log(what.padEnd(56) + cells.map((cell) => cell.padStart(24)).join(''));
}

function copyOf(path: string): string {
  const project = mkdtempSync(join(folder, 'project-'));
  cpSync(join(ROOT, path), project, { recursive: true });
  return project;
}

async function race(name: string, { target, program }: typeof RACES.login): Promise<void> {
  const unit = await secondsToStart(copyOf('bench/episodes'), program);
  const cells = bins.map((): string[] => []);
  for (const seed of seeds) {
    for (const [at, bin] of bins.entries()) {
      const project = copyOf('bench/episodes');
      const journal = join(project, 'store/campaigns/bench/journal.jsonl');
      const hasFound = () => existsSync(journal) && readFileSync(journal, 'utf8').includes('"outcome":"invalid"');
      const flags = ['--target', target, '--seed', seed, '--minutes', '60', '--jobs', '1', '--name', 'bench'];
      const { cost } = await harness([bin, 'campaign', ...flags], { project, unit, isEnough: hasFound });
      cells[at]?.push(hasFound() ? cost : 'missed');
    }
  }
  line(`${name}: found by a campaign (a start: ${unit.toFixed(2)} s)`, cells.map(String));
}

async function payments(): Promise<void> {
  const unit = await secondsToStart(copyOf('examples/payments'), 'api.mjs');
  for (const flags of [
    ['--time-limit', '1'],
    ['--episodes', '500'],
  ]) {
    const [failures, replays] = [bins.map((): string[] => []), bins.map((): string[] => [])];
    for (const seed of seeds) {
      for (const [at, bin] of bins.entries()) {
        const place = { project: copyOf('examples/payments'), unit };
        const failed = await harness([bin, 'test', '--target', 'target.yaml', '--seed', seed, ...flags], place);
        const told = await harness([bin, 'inspect', '--no-shrink', '--verbose'], place);
        const isExplained = failed.exitCode === 1 && /insert into payments/.test(told.stdout);
        failures[at]?.push(isExplained ? failed.cost : 'none');
        cpSync(join(place.project, 'repaired'), place.project, {
          recursive: true,
          filter: (one) => !one.endsWith('.yaml'),
        });
        const replayed = await harness([bin, 'replay', 'store/latest/reproduction.json'], place);
        replays[at]?.push(replayed.exitCode === 0 || replayed.isOverLimit ? replayed.cost : 'none');
      }
    }
    line(`payments ${flags.join(' ')}: explained (a start: ${unit.toFixed(2)} s)`, failures.map(String));
    line(`payments ${flags.join(' ')}: green replay`, replays.map(String));
  }
}

async function harness(words: readonly string[], place: { project: string; unit: number; isEnough?: () => boolean }) {
  const { project, unit, isEnough } = place;
  const command = execa(process.execPath, [...words, '--no-config'], { cwd: project, reject: false, ...quietly() });
  const isOver = (seconds: number): boolean => seconds > LIMIT * unit;
  const seconds = await measured(command, (sofar) => isOver(sofar) || isEnough?.() === true);
  command.kill('SIGINT');
  const { exitCode, stdout } = await command;
  const isOverLimit = isOver(seconds);
  const starts = isOverLimit ? `>${LIMIT}` : (seconds / unit).toFixed(0);
  return { exitCode, stdout, isOverLimit, cost: `${seconds.toFixed(1)} (${starts})` };
}

/** Node.js reads extra certificates at its start, which would make the unit longer. The harness needs time to stop its servers. */
function quietly(env: { readonly [name: string]: string } = {}) {
  return { env: { NODE_EXTRA_CA_CERTS: undefined, NO_COLOR: '1', ...env }, forceKillAfterDelay: 60_000 };
}

/** Until it accepts a connection. */
async function secondsToStart(project: string, program: string): Promise<number> {
  let seconds = 0;
  for (let round = 0; round < STARTS; round++) {
    const port = await freePort();
    const service = execa(process.execPath, [program], {
      cwd: project,
      reject: false,
      ...quietly({ PORT: `${port}` }),
    });
    const listening = async (): Promise<void> => {
      while (!(await accepts(port))) {
        if (service.nodeChildProcess.exitCode !== null)
          throw new Error(`${program} has ended: ${(await service).stderr}`);
        await sleep(10);
      }
    };
    seconds += await measured(listening());
    service.kill('SIGKILL');
    await service;
  }
  return seconds / STARTS;
}

function freePort(): Promise<number> {
  return new Promise((done) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = Object(server.address());
      server.close(() => done(port));
    });
  });
}

function accepts(port: number): Promise<boolean> {
  return new Promise((done) => {
    const socket = connect(port, '127.0.0.1', () => done(Boolean(socket.destroy())));
    socket.on('error', () => done(false));
  });
}
