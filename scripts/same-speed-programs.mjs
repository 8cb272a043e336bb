/** The users' systems that same-speed-users.mjs measures, each with a faulty and a correct version. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { root, run } from './other-version.mjs';

const edit = (file, before, after) => (folder) => {
  const text = readFileSync(path.join(folder, file), 'utf8');
  if (!text.includes(before)) throw new Error(`${file} no longer has the text that the benchmark edits: ${before}`);
  writeFileSync(path.join(folder, file), text.replace(before, after));
};

const CC = 'cc -g -O1 -pthread -o server server.c';
const STALL = '--env sim --nemesis stall:late --rate 40 --key-count 1 --time-limit 20 --fail-fast';

const booking = {
  files: 'examples/booking',
  isTuned: true,
  failing: '--rate 200 --key-count 1 --time-limit 2 --fail-fast',
  repair: [
    edit(
      'api.mjs',
      'await assign(seat, to);',
      `const answer = await fetch(\`\${store}/\${seat}\`, { method: 'PUT', body: \`\${to}\`, headers: { from } });
      if (answer.status === 409) return [409];`,
    ),
    edit(
      'store.mjs',
      "if (request.method === 'PUT') {",
      `const { from } = request.headers;
      if (from !== undefined && from !== (values.get(request.url) ?? 'null')) response.writeHead(409).end();
      else if (request.method === 'PUT') {`,
    ),
  ],
};

const threaded = {
  files: 'examples/threaded-server',
  isTuned: true,
  build: CC,
  env: 'sim',
  failing: `--setting mistake=stale-fill ${STALL}`,
  correct: { settings: { mistake: 'none' } },
  isSeeded: true,
};

/**
 * `failing` has the flags of a test that fails. `mistake` and `repair` edit the files, and `correct` has the fields of a
 * plan that turn the mistake off. `runs` is the size of the campaign. `isSeeded`: a test leaves the shrinking to
 * `harness shrink`. `isTuned`: we have profiled the harness with this program.
 */
export const PROGRAMS = {
  protocol: {
    files: 'examples/solo',
    target: 'target.ts',
    runsInHarness: true,
    runs: 12,
    failing: '--nemesis crash@0.3 --op-timeout 0.1 --time-limit 5',
    repair: [
      edit('target.ts', 'network.send(client, answer);', ''),
      edit('target.ts', '() => undefined', '(error) => error === undefined && network.send(client, answer)'),
    ],
  },
  lockstep: {
    files: 'examples/lockstep/python',
    runs: 3,
    mistake: [edit('node.py', 'self.commit += 1', 'self.commit += 1; self.commit % 8 or self.registers.clear()')],
    failing: '--nemesis partition@1 --nodes 3 --rate 10 --key-count 1 --time-limit 5 --fail-fast',
  },
  node: {
    files: 'examples/storage-engine',
    runs: 2,
    mistake: [edit('engine.mjs', 'fs.appendFileSync(logFile, lineOf([key, value]));', '')],
    failing: '--nemesis kill@0.5 --key-count 1 --rate 10 --time-limit 5 --fail-fast',
    correct: { settings: { repaired: 'yes' } },
  },
  postgres: {
    files: 'examples/payments',
    runs: 1,
    failing: '--time-limit 1',
    repair: [(folder) => cpSync(path.join(folder, 'repaired'), folder, { recursive: true })],
  },
  small: { ...threaded, runs: 3 },
  large: {
    ...threaded,
    runs: 3,
    prepare: [edit('server.c', '#include', 'const char padding[100 << 20] = {1};\n#include')],
  },
  java: {
    files: 'harness/testing/unchanged/threads',
    target: 'java.yaml',
    isTuned: true,
    build: 'javac Registers.java',
    env: 'sim',
    runs: 1,
    mistake: [edit('Registers.java', 'log.write((path + "\\n").getBytes());', '')],
    failing: '--env sim --nemesis kill@1 --rate 10 --key-count 1 --time-limit 4 --fail-fast',
    isSeeded: true,
  },
  real: {
    ...booking,
    env: 'local',
    runs: 1,
    failing: '--env local --rate 200 --key-count 1 --time-limit 20 --fail-fast',
  },
  booking,
  primary: { files: 'examples/http-kv', target: 'primary.ts', isTuned: true },
  etcd: { target: 'etcd', env: 'sim', isTuned: true },
};

/** Replaces the sources in the folder with those of one version. */
export function writeProgram({ files, prepare = [], mistake = [], repair = [] }, folder, isFaulty) {
  if (files !== undefined) cpSync(path.join(root, files), folder, { recursive: true });
  for (const change of [...prepare, ...(isFaulty ? mistake : repair)]) change(folder);
}

/** Also gives it the packages of this checkout. */
export function buildProgram(program, folder, isFaulty) {
  writeProgram(program, folder, isFaulty);
  symlinkSync(path.join(root, 'node_modules'), path.join(folder, 'node_modules'));
  const [command, ...words] = program.build?.split(' ') ?? [];
  if (command !== undefined) run(command, words, folder);
}
