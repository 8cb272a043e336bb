/**
 * `npm run same-versions -- [--seeds N] [VERSION ...]`: simulates services with this version of Node.js and with others
 * (20.19, 22, 24 and 26, if none is given), all at the same time, and compares the runs byte by byte. The runs to compare with
 * have new threads, and all others have used ones. Then it runs the tests that depend on internal parts of Node.js with
 * each version, and stops searches at moments that HARNESS_SEED chooses. Exit code 1 if a run differs or a test fails.
 *
 * The services do not use `fetch`: it is a part of Node.js, and its versions close connections at different moments.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const BAD_ARGUMENTS = 254;
const CHILD = fileURLToPath(new URL('same-versions-child.mjs', import.meta.url));
const VITEST = fileURLToPath(new URL('../node_modules/vitest/vitest.mjs', import.meta.url));
const TESTS = [
  ['process/service-runs.slow', 'process/thread-pool.slow', '-t', 'as in a real process|lasting change none'],
  ['process/projects', '-t', 'the main'],
  ['cli/stopped-searches'],
];
const SERVICES = process.env.HARNESS_ROWS === 'few' ? ['hono-ws'] : ['express', 'hono-ws', 'ioredis'];
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seeds: { type: 'string', default: '10' } },
});
const seeds = Number(values.seeds);
const versions =
  positionals.length > 0
    ? positionals
    : ['24', '26', '22', '20.19'].filter((one) => !process.version.startsWith(`v${Number.parseInt(one, 10)}.`));
if (!(Number.isInteger(seeds) && seeds >= 1) || versions.some((version) => !/^\d+(\.\d+){0,2}$/.test(version))) {
  console.error('Usage: npm run same-versions -- [--seeds N] [VERSION ...]');
  process.exit(BAD_ARGUMENTS);
}

const folder = mkdtempSync(path.join(tmpdir(), 'same-versions-'));
let differing = 0;
try {
  const programs = [process.execPath, ...versions.map(install)];
  for (const service of SERVICES) {
    const [ours, ...others] = await Promise.all([
      runsOf(process.execPath, service, 'new'),
      ...programs.map((program) => runsOf(program, service, 'used')),
    ]);
    for (const theirs of others) {
      const different = ours.runs.filter((run, i) => run !== theirs.runs[i]).length;
      differing += different;
      const same = `${seeds - different} of ${seeds} runs are the same`;
      console.log(`${service}, Node.js ${ours.version} and ${theirs.version}: ${same}`);
    }
  }
  for (const program of programs.slice(1)) {
    // Real services find their `node` on the PATH.
    const env = { ...process.env, PATH: [path.dirname(program), process.env.PATH].join(path.delimiter) };
    for (const words of TESTS) {
      if (spawnSync(program, [VITEST, 'run', ...words], { stdio: 'inherit', env }).status !== 0) differing++;
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exit(differing === 0 ? 0 : 1);

/** Installs a version of Node.js from the package registry, and returns the path of the program. */
function install(version) {
  const name = `node-${process.platform === 'win32' ? 'win' : process.platform}-${process.arch}`;
  const directory = path.join(folder, version);
  const words = ['install', '--prefix', directory, '--no-save', '--no-audit', '--no-fund', `${name}@${version}`];
  const { status, stderr } = spawnSync('npm', words, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`npm cannot install ${name}@${version}: ${stderr}`);
  return path.join(directory, 'node_modules', name, 'bin/node');
}

/** Returns the version, and a line for each seed. */
async function runsOf(program, service, threads) {
  const child = spawn(program, [CHILD, service, String(seeds), threads], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [output, code] = await Promise.all([
    text(child.stdout),
    new Promise((resolve) => {
      child.on('close', resolve);
    }),
  ]);
  const [version, ...runs] = output.trim().split('\n');
  if (code !== 0 || runs.length !== seeds) throw new Error(`${service} did not run with ${program}`);
  return { version, runs };
}
