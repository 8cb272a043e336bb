/**
 * `npm run same-runs -- COMMIT|FOLDER [--seeds N]`: runs the same seeds with this version and with that of another commit, and
 * compares the recorded histories, messages and node states byte by byte. A change of form, such as a refactoring, must
 * not change any of them. Exit code 1 if a run differs.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { root, withOtherVersion } from './other-version.mjs';

const BAD_ARGUMENTS = 254;
const COMPARED = ['history.jsonl', 'messages.bin', 'states.jsonl', 'checksums.bin'];
const VERDICTS = 'checklists or system calls';
const example = (file) => path.join(root, 'examples', file);
const SHORT = '--nodes 3 --rate 20 --time-limit 5 --nemesis partition,pause,kill,disk --nemesis-interval 1'.split(' ');
/** The other kinds of simulated run. They need python3, etcd and a C compiler. */
const PROGRAMS = [
  { name: 'a Node.js service', plan: ['--target', example('http-kv/primary.ts'), '--env', 'sim', ...SHORT] },
  { name: 'a library in lockstep', plan: ['--target', example('lockstep/python/target.yaml'), ...SHORT] },
  { name: 'an unchanged server', plan: ['--target', 'etcd', '--env', 'sim', ...SHORT] },
];
/** Settings that a workload needs. */
const SETTINGS = { siblings: ['--versions', 'vector'], 'reentrant-lock': ['--reentrant', 'on'] };
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seeds: { type: 'string', default: '10' } },
});
const [commit] = positionals;
const seeds = Number(values.seeds);
if (commit === undefined || !(Number.isInteger(seeds) && seeds >= 1)) {
  console.error('Usage: npm run same-runs -- COMMIT|FOLDER [--seeds N]');
  process.exit(BAD_ARGUMENTS);
}

const differing = await withOtherVersion(commit, (other, folder) =>
  [...PROGRAMS, ...simulated(other)].reduce((sum, chosen) => sum + compare({ ...chosen, other, folder }), 0),
);
process.exit(differing === 0 ? 0 : 1);

/** The built-in targets that run in the simulation, with each workload that the other version has. */
function simulated(other) {
  const { targets } = JSON.parse(harness(other, ['list', 'targets', '--json'], root));
  const programs = targets.filter(({ name }) => existsSync(path.join(root, 'targets', name, 'monitor.ts')));
  return programs.flatMap(({ name, workloads }) =>
    workloads.map((workload) => ({
      name: `${name}, workload ${workload}`,
      plan: [
        '--target',
        name,
        '--workload',
        workload,
        ...(SETTINGS[workload] ?? []),
        '--nemesis',
        'all',
        '--time-limit',
        '20',
      ],
    })),
  );
}

/** Returns the number of seeds whose runs differ. */
function compare({ name, plan, other, folder }) {
  const [ours, theirs] = [root, other].map((version) => runsOf({ version, plan, folder }));
  let count = 0;
  let bytes = 0;
  for (const [seed, files] of ours) {
    const different = [...COMPARED, VERDICTS].filter(
      (part) => files.get(part)?.hash !== theirs.get(seed)?.get(part)?.hash,
    );
    bytes += [...files.values()].reduce((sum, { size }) => sum + size, 0);
    if (different.length === 0) continue;
    count++;
    console.log(`  seed ${seed}: ${different.join(', ')} differ`);
  }
  if (ours.size !== seeds || theirs.size !== seeds || bytes === 0)
    throw new Error(`not every run of ${name} was stored`);
  console.log(`${name}: ${seeds - count} of ${seeds} runs are the same, ${bytes} bytes compared`);
  return count;
}

/** Runs the seeds with one version, and returns the hashes of the stored files by seed. */
function runsOf({ version, plan, folder }) {
  const runs = new Map();
  for (let seed = 1; seed <= seeds; seed++) {
    const store = mkdtempSync(path.join(folder, 'store-'));
    // One run at a time, because a series keeps only the runs that failed.
    const words = ['test', ...plan, '--seed', String(seed), '--store', store, '--no-shrink', '--json'];
    const { run, checklist = [], calls } = JSON.parse(harness(version, words, folder));
    const parts = new Map(COMPARED.flatMap((name) => hashed(path.resolve(folder, run), name)));
    const states = checklist.map(({ kind, name, state }) => `${kind} ${name} ${state}`);
    runs.set(seed, parts.set(VERDICTS, { hash: JSON.stringify([states, calls?.hash]), size: 0 }));
  }
  return runs;
}

function hashed(directory, name) {
  const file = path.join(directory, name);
  if (!existsSync(file)) return [];
  const bytes = readFileSync(file);
  return [[name, { hash: createHash('sha256').update(bytes).digest('hex'), size: bytes.length }]];
}

/** The verdict of a run does not matter here, only whether it ran. */
function harness(version, words, folder) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [path.join(version, 'bin/harness.js'), ...words], {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
  if (![0, 1, 2].includes(status)) throw new Error(`harness ${words.join(' ')} ended with ${status}: ${stderr}`);
  return stdout;
}
