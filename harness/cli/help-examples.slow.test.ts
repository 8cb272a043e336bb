/**
 * Runs every example of --help with the built command, in a project that has the files which the example names. An
 * example without an entry in SETUPS runs as it is, and has to end with 0. Each title shows what was changed.
 */
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { canExecute } from '../environments/executables.ts';
import { build, root } from '../testing/built.ts';
import { freePort, Sandbox } from '../testing/cli.ts';
import { commands } from './main.ts';

interface Setup {
  /** Flags that are added, or replace those of the example. PORT stands for a free port. */
  readonly flags?: string;
  /** The exit codes that are right. Default: 0. */
  readonly exits?: readonly number[];
  readonly prints?: RegExp;
  /** It runs until it is interrupted, which the test does as soon as it has printed `prints`. */
  readonly waits?: true;
  /** The store of the project has these runs. */
  readonly runs?: 'failing' | 'valid';
  /** A command line that runs first. */
  readonly after?: string;
  readonly needs?: string;
  /** The files that stand for the word with `*`. */
  readonly expands?: readonly string[];
}

const SHORT = '--time-limit 3 --nemesis-interval 0.5';
const CAMPAIGN = '--runs 4 --seed 1 --jobs 1 --time-limit 2';
const FIRST_CAMPAIGN = `campaign --target raft --name nightly ${CAMPAIGN}`;
const FAILING: Setup = { runs: 'failing' };
const INVALID: Setup = { exits: [1], prints: /INVALID/ };

const SETUPS: { readonly [example: string]: Setup } = {
  'test --nemesis all --test-count 100': { flags: '--test-count 2' },
  'test --bug answered-before-replication --time-limit 5': { ...INVALID, flags: '--no-shrink' },
  'test --target ./my-target.yaml --env local': { flags: '--time-limit 1 --nodes 1' },
  compare: { flags: '--time-limit 1' },
  'compare raft multi-paxos --nemesis kill:primaries': { flags: SHORT },
  'compare "raft --reads index" "raft --reads lease" --latency 10': { flags: '--time-limit 1' },
  'compare ./old.yaml ./new.yaml --nemesis partition --test-count 20': {
    flags: `${SHORT} --test-count 1 --rate 20`,
    exits: [0, 1],
    prints: /VALID/,
  },
  'check logs/*.log': { expands: ['history.edn', 'queue.edn'], prints: /queue\.edn/ },
  'check latest': { ...FAILING, ...INVALID },
  'replay latest': { ...FAILING, ...INVALID },
  'replay store/latest/reproduction.json': { ...FAILING, ...INVALID },
  'replay latest --files --at 0.1': { ...FAILING, flags: '--out files', prints: /Directory/ },
  'accept store/latest/reproduction.json --reason TICKET-12': FAILING,
  'shrink latest': FAILING,
  'shrink latest --checker linearizable': FAILING,
  'shrink latest --effort 50': FAILING,
  inspect: FAILING,
  'inspect --node n1': FAILING,
  'inspect latest --checker linearizable': FAILING,
  'inspect latest --json': FAILING,
  'debug latest --at 2.823': { runs: 'valid', flags: '--port PORT', waits: true, prints: /has stopped/ },
  'debug store/latest/reproduction.json --at 0.47 --node n1': {
    ...FAILING,
    flags: '--port PORT --at 0',
    waits: true,
    prints: /n1 has stopped/,
  },
  'diff store/raft-register/A store/raft-register/B': { runs: 'valid' },
  'diff latest store/raft-register/B --json': { runs: 'valid' },
  'export latest --out history.edn': FAILING,
  'export latest --out bug.md': FAILING,
  'export latest --format junit': FAILING,
  'export latest --plot witness --out failure.svg': FAILING,
  'export latest --node n2 --out n2.events': {
    after: `test --target ${join(root, 'examples/lockstep/python/target.yaml')} --time-limit 2`,
    needs: 'python3',
  },
  report: FAILING,
  'report latest --out failure.html': FAILING,
  serve: { ...FAILING, flags: '--port PORT', waits: true, prints: /:\d+\/[\w-]{24}\// },
  'serve --store nightly --port 0': { waits: true, prints: /:\d+\/[\w-]{24}\// },
  'campaign --minutes 10': { flags: CAMPAIGN, exits: [2], prints: /9 targets had no run/ },
  'campaign --minutes 10 --target raft --nodes 5': { flags: CAMPAIGN },
  'campaign --runs 2000 --plant-random': { flags: CAMPAIGN, exits: [0, 1], prints: /planted/i },
  'campaign campaign.yaml --seed 7 --shard 2/4': { flags: '--jobs 1' },
  'campaign --resume store/campaigns/nightly': { after: FIRST_CAMPAIGN },
  'campaign merge store': { after: FIRST_CAMPAIGN },
  'campaign merge artifacts --junit campaign.xml': { after: `${FIRST_CAMPAIGN} --store artifacts` },
  trends: { after: FIRST_CAMPAIGN },
  'maelstrom test -w echo --bin ./echo.py --node-count 1 --time-limit 10': {
    flags: '--time-limit 2',
    needs: 'python3',
  },
  'maelstrom test -w broadcast --bin ./gossip --node-count 5 --rate 10 --nemesis partition': { flags: SHORT },
  'maelstrom test -w lin-kv --bin ./raft.js --node-count 3 --nemesis all --test-count 20': { flags: '--test-count 1' },
  'bugs raft': { flags: '--bug log-not-synced --jobs 1' },
  'bugs raft --bug votes-twice': { flags: '--jobs 1' },
  // In real time, one run may or may not find the bug.
  'bugs raft --bug answered-before-replication --env local': {
    flags: '--max-runs 1',
    exits: [0, 1],
    prints: /of 1 planted bug/,
  },
  'bugs --blind --sample 10 --seconds 10': { flags: '--sample 1 --seconds 1', exits: [0, 1], prints: /processor time/ },
  verdicts: { flags: '--claim survives-pauses --seeds 1 --jobs 1' },
  'verdicts raft --seeds 200': { flags: '--claim survives-pauses --seeds 1 --jobs 1' },
  'verdicts redis': { flags: '--claim redis-always-survives-power-cuts --seeds 1', needs: 'redis-server' },
  // This configuration makes each connection fail before it reaches the network.
  'doctor --hosts db1,db2,db3': { flags: '--ssh-config no-hosts', exits: [1], prints: /db3/, needs: 'ssh' },
  'clean --runs --older-than 7d --keep-failing --dry-run': FAILING,
  'clean --runs --max-size 2GB': FAILING,
};

const TARGET = `name: my-target
ports: 8080
local: { command: "node {{folder}}/server.mjs" }
environment: { LISTEN: "{{address}}", PRIMARY: "{{first}}", PEERS: "{{peers}}" }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}", fail: 503 }
`;

/** Passes each request on to Maelstrom's own linearizable store. */
const PROXY = `const waiting = new Map();
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }));
let last = Date.now();
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, dest, body } = JSON.parse(line);
  if (body.type === 'init') return send(dest, src, { type: 'init_ok', in_reply_to: body.msg_id });
  if (src !== 'lin-kv') {
    waiting.set(++last, [src, body.msg_id]);
    return send(dest, 'lin-kv', { ...body, msg_id: last });
  }
  const [client, id] = waiting.get(body.in_reply_to) ?? [];
  if (client) send(dest, client, { ...body, in_reply_to: id });
});
`;

/** A history in EDN of one process, from the function, input and output of each operation. */
const edn = (...operations: readonly (readonly [f: string, input: string, output: string])[]): string =>
  operations
    .map(
      ([f, input, output]) =>
        `{:process 0 :type :invoke :f :${f} :value ${input}}\n{:process 0 :type :ok :f :${f} :value ${output}}\n`,
    )
    .join('');

const FILES = {
  'package.json': '{}',
  'my-target.yaml': TARGET,
  'old.yaml': TARGET,
  'new.yaml': TARGET.replace('my-target', 'new'),
  'campaign.yaml': 'runs: 8\nentries: [{ target: raft, time-limit: 2 }]\n',
  'no-hosts': 'ProxyCommand false\n',
  'raft.js': `#!/usr/bin/env node\n${PROXY}`,
  gossip: `#!/bin/sh\nexec "${process.execPath}" "${root}examples/maelstrom/broadcast.mjs"\n`,
  'bank.edn': edn(['txn', '[[:w 1 5]]', '[[:w 1 5]]'], ['txn', '[[:r 1 nil]]', '[[:r 1 5]]']),
  'queue.edn': edn(['enqueue', '1', '1'], ['dequeue', 'nil', '1']),
  'history.edn': edn(['write', '1', '1'], ['read', 'nil', '1']),
  'etcd.log': 'INFO  jepsen.util - 0\t:invoke\t:read\tnil\nINFO  jepsen.util - 0\t:ok\t:read\t0\n',
};

const COPIES = {
  'server.mjs': 'examples/http-kv/server.mjs',
  'my-target.ts': 'examples/http-kv/primary.ts',
  'echo.py': 'examples/maelstrom/echo.py',
};

const sandbox = new Sandbox();
const stores = realpathSync(mkdtempSync(join(tmpdir(), 'harness-help-')));

/** `clean` and `doctor` see only the temporary folder and the socket of the test. */
function harness(words: readonly string[], cwd: string) {
  const env = { NO_COLOR: '1', TMPDIR: stores, DOCKER_HOST: `unix://${stores}/docker.sock` };
  const input = words.indexOf('<');
  const stdin = input === -1 ? ({ input: '' } as const) : { inputFile: join(cwd, words[input + 1] ?? '') };
  const typed = [`${root}bin/harness.js`, ...(input === -1 ? words : words.slice(0, input))];
  return execa(process.execPath, typed, { cwd, env, reject: false, all: true, ...stdin });
}

const wordsOf = (line: string): string[] =>
  Array.from(line.matchAll(/"([^"]*)"|\S+/g), ([word, quoted]) => quoted ?? word);

beforeAll(build);

/** Set by the first example that reads stored runs. */
let storing: Promise<void> | undefined;

async function storeRuns(): Promise<void> {
  const run = async (line: string) => JSON.parse((await harness(wordsOf(`test ${line} --json`), stores)).stdout);
  expect(await run('--bug answered-before-replication --time-limit 5 --store failing')).toMatchObject({ valid: false });
  for (const [name, flags] of [
    ['B', '--nemesis partition'],
    ['A', ''],
  ]) {
    const stored = await run(`${SHORT} ${flags} --store valid`);
    cpSync(resolve(stores, stored.run), join(stores, `valid/raft-register/${name}`), { recursive: true });
  }
}

afterAll(() => rmSync(stores, { recursive: true, force: true }));

function createProject({ runs }: Setup): void {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(sandbox.path(name), text, { mode: 0o755 });
  for (const [name, file] of Object.entries(COPIES)) copyFileSync(`${root}${file}`, sandbox.path(name));
  for (const name of ['node_modules', 'nightly']) mkdirSync(sandbox.path(name));
  symlinkSync(root, sandbox.path('node_modules/consistency-harness'));
  if (runs) cpSync(join(stores, runs), sandbox.path('store'), { recursive: true, verbatimSymlinks: true });
}

const examples = commands
  .flatMap((command) => [command, ...(command.subcommands ?? [])])
  .flatMap(({ name, examples: all }) => all.map(([line]) => `${name} ${line}`.trim()));

test('each setup belongs to an example', () => {
  expect(Object.keys(SETUPS).filter((example) => !examples.includes(example))).toEqual([]);
});

for (const example of examples) {
  const setup = SETUPS[example] ?? {};
  const { flags = '', exits = [0], prints = /\S/, waits, after, needs, expands = [] } = setup;
  const isMissing = needs !== undefined && !canExecute(needs);
  const title = `harness ${example}${flags && ` (with ${flags})`}${isMissing ? `: skipped, ${needs} is not installed` : ''}`;

  test.skipIf(isMissing)(title, async () => {
    if (setup.runs) {
      storing ??= storeRuns();
      await storing;
    }
    createProject(setup);
    if (after !== undefined) expect((await harness(wordsOf(after), sandbox.path())).exitCode).toBe(0);
    const added = wordsOf(flags.replace('PORT', String(await freePort())));
    const isReplaced = (word = ''): boolean => word.startsWith('--') && added.includes(word);
    const kept = wordsOf(example).filter((word, i, words) => !isReplaced(word) && !isReplaced(words[i - 1]));
    const command = harness(
      [...kept.flatMap((word) => (word.includes('*') ? expands : word)), ...added],
      sandbox.path(),
    );
    let printed = '';
    command.stdout.on('data', (chunk) => {
      printed += chunk;
      if (waits && !command.nodeChildProcess.killed && prints.test(printed)) command.kill('SIGINT');
    });
    const { exitCode, all } = await command;
    expect(waits ? [130] : exits, all).toContain(exitCode);
    expect(all).toMatch(prints);
  });
}
