/**
 * `npm run edit-loop -- COMMIT [PART...]`: measures the processor time of `npm ci`, of `npm test`, of a build after one edited
 * line, and of an installation from git. New clones of that commit and of the last one take turns. COMMIT may be the
 * folder of a checkout, which is only read. Both use the cache of npm as it is. Needs bash.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { root, run } from './other-version.mjs';

const BAD_ARGUMENTS = 254;
/** The pages import the second file, and not the first. */
const EDITED = ['harness/explain/stall.ts', 'harness/core/wording.ts'];

const PARTS = {
  ci: (clones) => compare('npm ci', 'npm ci', clones),
  test: (clones) => compare('npm test', 'npm test', installed(clones)),
  build(clones) {
    for (const file of EDITED) {
      for (const clone of installed(clones)) appendFileSync(path.join(clone, file), '// An edit.\n');
      compare(`build after an edit of ${file}`, 'npm run build', clones);
    }
  },
  git(clones) {
    const projects = clones.map((clone) => mkdtempSync(`${clone}-user-`));
    for (const [at, project] of projects.entries()) {
      const devDependencies = { 'consistency-harness': `git+${pathToFileURL(clones[at])}` };
      writeFileSync(path.join(project, 'package.json'), JSON.stringify({ devDependencies }));
    }
    compare('installation from git', 'npm install', projects);
  },
};

const [other, ...parts] = process.argv.slice(2);
if (other === undefined || !parts.every((part) => Object.hasOwn(PARTS, part))) {
  console.error(`Usage: npm run edit-loop -- COMMIT [${Object.keys(PARTS).join('|')}]...`);
  process.exit(BAD_ARGUMENTS);
}

const folder = mkdtempSync(path.join(tmpdir(), 'edit-loop-'));
try {
  const clones = [cloneOf(other, 'theirs'), cloneOf('HEAD', 'ours')];
  for (const part of parts.length > 0 ? parts : Object.keys(PARTS)) PARTS[part](clones);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function cloneOf(version, name) {
  const [from, commit] = existsSync(path.join(version, '.git')) ? [path.resolve(version), 'HEAD'] : [root, version];
  const hash = execFileSync('git', ['rev-parse', '--verify', commit], { cwd: from, encoding: 'utf8' }).trim();
  const clone = path.join(folder, name);
  run('git', ['clone', '--quiet', '--no-checkout', from, clone], root);
  run('git', ['checkout', '--quiet', '-B', 'measured', hash], clone);
  return clone;
}

function installed(clones) {
  for (const clone of clones) if (!existsSync(path.join(clone, 'dist'))) run('npm', ['ci'], clone);
  return clones;
}

function compare(title, command, folders) {
  const [theirs, ours] = folders.map((cwd) => processorSeconds(command, cwd));
  console.log(
    `${title}: ${other} ${theirs.toFixed(1)} s, HEAD ${ours.toFixed(1)} s (${Math.round((100 * ours) / theirs)} %)`,
  );
}

/** User and system time, with that of all child processes. The output of the command goes to standard error. */
function processorSeconds(command, cwd) {
  const script = `LC_NUMERIC=C TIMEFORMAT='%U %S'; { time ${command} >&3 2>&3; } 3>&2 2>&1`;
  const [user, system] = execFileSync('bash', ['-c', script], {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).split(' ');
  return Number(user) + Number(system);
}
