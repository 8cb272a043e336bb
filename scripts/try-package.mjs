/**
 * `npm run try-package`: installs this package into empty projects outside of this repository, with the lines that the
 * documents give, and uses it like a new user. `--git` also installs and builds the last commit. `--real-time` adds runs
 * whose verdict depends on timing. Stops at the first error.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const [VALID, INVALID, BAD_ARGUMENTS] = [0, 1, 254];
/** Time limit per step. Normal steps need less than a tenth of it. */
const STEP_TIMEOUT_MS = 900_000;
const MAX_OUTPUT_CHARS = 4_000;

const root = fileURLToPath(new URL('..', import.meta.url));
const tsc = path.join(createRequire(import.meta.url).resolve('typescript/package.json'), '../bin/tsc');
const folder = mkdtempSync(path.join(tmpdir(), 'harness-package-'));
const project = path.join(folder, 'project');
const INSTALLED = 'node_modules/consistency-harness';
/** The path of the clone in the documents. */
const CLONE = '/path/to/harness';

const FILES = {
  'package.json': JSON.stringify({ name: 'empty', private: true, type: 'module' }),
  // A client reads 1 after another one has overwritten it.
  'stale.edn': `{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 0, :type :invoke, :f :write, :value 2}
{:process 0, :type :ok, :f :write, :value 2}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 1}
`,
  // A program for the simulation: one node holds all registers.
  'solo.ts': `import { defineTarget } from 'consistency-harness';

const encode = (message: unknown) => new TextEncoder().encode(JSON.stringify(message));
const decode = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes));

export default defineTarget({
  name: 'solo',
  workloads: ['register'],
  start({ network }) {
    const registers = new Map<unknown, number>();
    network.receive((client, bytes) => {
      const { f, value } = decode(bytes);
      const held = registers.get(value.key) ?? null;
      const applied = f === 'write' || (f === 'cas' && held === value.from);
      if (applied) registers.set(value.key, f === 'cas' ? value.to : value.value);
      const changes: { [f: string]: object } = { read: { value: held }, write: {}, cas: { applied } };
      network.send(client, encode({ ...value, ...changes[f] }));
    });
  },
  open: ({ runtime: { network, timers }, nodes: [first = ''], timeoutMs }) => ({
    invoke: (invocation) =>
      new Promise((resolve, reject) => {
        timers.after(timeoutMs, () => reject(new Error('no answer')));
        network.receive((_node, bytes) => resolve(decode(bytes)));
        network.send(first, encode(invocation));
      }),
  }),
});
`,
  'checkers.ts': `import { check, models } from 'consistency-harness/checkers';
import type { Op, RegisterOps } from 'consistency-harness/histories';

const history: readonly Op<RegisterOps>[] = [
  { index: 0, time: 0, process: 0, type: 'invoke', f: 'write', value: { value: 1 } },
  { index: 1, time: 1, process: 0, type: 'ok', f: 'write', value: { value: 1 } },
  { index: 2, time: 2, process: 1, type: 'invoke', f: 'read', value: {} },
  { index: 3, time: 3, process: 1, type: 'ok', f: 'read', value: { value: 2 } },
];
const { valid } = await check(history, models['cas-register']);
if (valid !== false) throw new Error(\`a read of a value that was never written has the verdict \${valid}\`);
`,
};

try {
  install();
  links();
  commands();
  if (process.argv.includes('--real-time')) inRealTime();
  rmSync(path.join(project, 'node_modules'), { recursive: true });
  run(documented('docs/2-basics/install.md', 'npm install --save-dev --omit=optional', folder));
  types();
  withoutOptionalPackages();
  if (process.argv.includes('--git')) fromGit();
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function install() {
  const packed = JSON.parse(
    run([...documented('docs/2-basics/install.md', 'npm pack', root), '--json', '--pack-destination', folder], {
      cwd: root,
    }),
  );
  const [{ filename, size, unpackedSize, entryCount }] = Object.values(packed);
  console.log(`  ${filename}: ${megabytes(size)}, unpacked ${megabytes(unpackedSize)} in ${entryCount} files`);
  mkdirSync(project);
  for (const [file, text] of Object.entries(FILES)) writeFileSync(path.join(project, file), text);
  cpSync(path.join(root, 'examples/http-kv'), path.join(project, 'kv'), { recursive: true });
  run(documented('docs/2-basics/install.md', `npm install --save-dev ${CLONE}`, folder));
}

/** The words of the command in a document that begins like this, with `clone` in place of the example's path. */
function documented(file, beginning, clone) {
  const lines = readFileSync(path.join(root, file), 'utf8').split('\n');
  const line = lines.map((one) => one.replace(/ #.*/, '').trim()).find((one) => one.startsWith(beginning));
  if (line === undefined) throw new Error(`${file} has no line that begins with ${beginning}`);
  return line.split(' ').map((word) => word.replace(CLONE, clone));
}

function links() {
  const installed = path.join(project, INSTALLED);
  const pages = readdirSync(installed, { recursive: true }).filter((file) => /^(?!node_modules).*\.md$/.test(file));
  const dead = pages.flatMap((page) =>
    [...readFileSync(path.join(installed, page), 'utf8').matchAll(/\]\((?!https?:)([^)#\s]+)/g)]
      .filter(([, link]) => !existsSync(path.join(installed, path.dirname(page), link)))
      .map(([, link]) => `${page}: ${link}`),
  );
  if (dead.length > 0) throw new Error(`these links lead nowhere in the package:\n${dead.join('\n')}`);
}

function emptyProject(name) {
  const cwd = path.join(folder, name);
  mkdirSync(cwd);
  writeFileSync(path.join(cwd, 'package.json'), FILES['package.json']);
  return cwd;
}

function fromGit() {
  const cwd = emptyProject('git');
  run(documented('README.md', 'npm install --save-dev git+', path.resolve(root)), { cwd });
  run(['npx', '--no-install', 'harness', 'test', '--nemesis', 'partition'], { cwd });
  for (const file of ['solo.ts', 'checkers.ts']) writeFileSync(path.join(cwd, file), FILES[file]);
  types(cwd);
}

/** Checks the types of this package (no `skipLibCheck`) without the optional packages and without the types of Node. */
function types(cwd = project) {
  const include = ['*.ts', 'kv/*.ts'];
  const resolutions = [
    ['esnext', 'bundler'],
    ['nodenext', 'nodenext'],
  ];
  for (const [module, moduleResolution] of resolutions) {
    const compilerOptions = {
      module,
      moduleResolution,
      target: 'es2023',
      strict: true,
      exactOptionalPropertyTypes: true,
      skipLibCheck: false,
      outDir: 'built',
    };
    writeFileSync(path.join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions, include }));
    run([process.execPath, tsc], { cwd });
  }
}

function commands() {
  // `init` creates a target and a test, and the test passes.
  run(documented('docs/2-basics/install.md', 'npx consistency-harness init', root).toSpliced(1, 0, '--no-install'));
  run(['npx', '--no-install', 'harness', 'test', '--nemesis', 'partition']);
  // Use several worker threads.
  run(['npx', '--no-install', 'harness', 'bugs', 'raft', '--bug', 'log-not-synced', '--jobs', '2']);
  run(['npx', '--no-install', 'harness', 'check', 'stale.edn'], { code: INVALID });
  for (const env of ['sim', 'local']) {
    run([
      'npx',
      '--no-install',
      'harness',
      'test',
      '--target',
      'solo.ts',
      '--nodes',
      '2',
      '--env',
      env,
      '--time-limit',
      '2',
    ]);
  }
  const booking = ['--target', `${INSTALLED}/examples/booking/target.yaml`, '--key-count', '1'];
  run(['npx', '--no-install', 'harness', 'test', ...booking, '--time-limit', '3', '--seed', '1'], {
    code: INVALID,
  });
  run(['npx', '--no-install', 'harness', 'inspect']);
  for (const [file, beginning] of [
    ['failure.svg', '<svg'],
    ['failure.png', '\x89PNG'],
    ['failure.xml', '<?xml'],
  ]) {
    run(['npx', '--no-install', 'harness', 'export', '--out', file]);
    const text = readFileSync(path.join(project, file), 'latin1');
    if (!text.startsWith(beginning)) throw new Error(`${file} begins with ${text.slice(0, 40)}`);
  }
}

function inRealTime() {
  const faults = ['--nemesis', 'partition', '--nemesis-interval', '1', '--time-limit', '4', '--seed', '1'];
  run(['npx', '--no-install', 'harness', 'test', '--env', 'local', ...faults]);
  const service = ['--env', 'local', '--nodes', '3'];
  run(['npx', '--no-install', 'harness', 'test', '--target', 'kv/primary.ts', ...service, '--time-limit', '2']);
  // The replicas are up to 25 ms behind. With 2,000 operations, some reads are stale even on a busy machine.
  const busy = ['--rate', '400', '--time-limit', '5'];
  run(['npx', '--no-install', 'harness', 'test', '--target', 'kv/target.yaml', ...service, ...busy], { code: INVALID });
}

function withoutOptionalPackages() {
  run([process.execPath, 'built/checkers.js']);
  run(['npx', '--no-install', 'harness', 'test', '--time-limit', '2']);
  run(['npx', '--no-install', 'harness', 'campaign', '--runs', '2', '--target', 'raft', '--seed', '1']);
  run(['npx', '--no-install', 'harness', 'trends']);
  const early = run(['npx', '--no-install', 'harness', 'test', '--junit', 'junit.xml'], { code: BAD_ARGUMENTS });
  if (early.includes('VALID')) throw new Error(`--junit was refused only after the run: ${early}`);
  const refused = run(['npx', '--no-install', 'harness', 'export', '--format', 'svg'], { code: BAD_ARGUMENTS });
  if (!refused.includes('npm install @observablehq/plot'))
    throw new Error(`the message does not name the missing package: ${refused}`);
}

/** Runs a command, checks its exit code, and returns its output. */
function run([program, ...words], { cwd = project, code = VALID } = {}) {
  const startedMs = performance.now();
  const { status, stdout, stderr, error } = spawnSync(program, words, {
    cwd,
    encoding: 'utf8',
    timeout: STEP_TIMEOUT_MS,
    stdio: ['ignore', 'pipe', 'pipe'],
    // Remove the npm settings of this repository, which `npm run` sets in the environment.
    env: {
      HARNESS_SEED: '1',
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('npm_'))),
      npm_config_audit: 'false',
      npm_config_fund: 'false',
      npm_config_prefer_offline: 'true',
    },
  });
  const commandLine = [path.basename(program), ...words].join(' ').replaceAll(root, '').replaceAll(folder, '...');
  console.log(`${((performance.now() - startedMs) / 1000).toFixed(1).padStart(5)} s  ${commandLine}`);
  if (status === code) return words.includes('--json') ? stdout : stdout + stderr;
  console.error(`${stdout}${stderr}`.slice(-MAX_OUTPUT_CHARS));
  throw new Error(
    `${commandLine}: expected exit code ${code}, got ${status}${error === undefined ? '' : ` (${error.message})`}`,
  );
}

function megabytes(bytes) {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
