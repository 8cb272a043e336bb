/**
 * `npm run bench start [-- FOLDER --own-model]`: measures the real time and the processor time of short commands, with all their
 * threads, beside those of another built version in FOLDER. It compares them with an empty Node.js, and `harness check`
 * of Porcupine's etcd logs with Porcupine's own program. The commands take turns, so that a busy machine slows all of
 * them alike, and the least time of each counts. So the first command, which stores compiled code, does not.
 * `--own-model` measures only a small check with and without a mapping and a model.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execaSync } from 'execa';
import { buildPorcupine } from './peers/porcupine.ts';

const BAD_ARGUMENTS = 254;
const ROUNDS = 5;
const SMALL_OPERATIONS = 100;

interface Command {
  readonly words: readonly string[];
  readonly exitCode?: number;
  readonly cwd?: string;
}

const { values, positionals } = parseArgs({ options: { 'own-model': { type: 'boolean' } }, allowPositionals: true });
const versions = ['.', ...positionals.slice(0, 1)].map((version) => resolve(version, 'bin/harness.js'));
const missing = versions.find((bin) => !existsSync(bin));
if (missing !== undefined) {
  console.error(`${missing} does not exist: name the folder of a built version of the harness`);
  process.exit(BAD_ARGUMENTS);
}

const folder = mkdtempSync(join(tmpdir(), 'bench-start-'));
try {
  if (!values['own-model']) await compareCommands();
  compareOwnModel();
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function compareCommands(): Promise<void> {
  const peer = await buildPorcupine();
  const logs = typeof peer === 'string' ? undefined : join(peer.testData, 'jepsen');
  compare(
    'an empty Node.js',
    { words: [process.execPath, '-e', ''] },
    {
      '--version (goal 2)': { words: ['--version'] },
      '--help': { words: ['--help'] },
      ...(logs && {
        'check, etcd log, valid (goal 4)': { words: ['check', join(logs, 'etcd_002.log')] },
        'check, etcd log, invalid': { words: ['check', join(logs, 'etcd_000.log')], exitCode: 1 },
      }),
      ...smallChecks(),
      'test --nemesis partition': { words: ['test', '--nemesis', 'partition', '--seed', '1'] },
    },
  );
  if (typeof peer === 'string' || logs === undefined) console.log(`Porcupine was not measured: ${peer}`);
  else {
    // One log is empty, and Porcupine's tests leave it out.
    const files = readdirSync(logs).filter((name) => statSync(join(logs, name)).size > 0);
    compare(
      "Porcupine's tests of these logs",
      { words: [await peer.buildTests(), '-test.run', 'TestEtcdJepsen'], cwd: dirname(peer.testData) },
      { [`check, ${files.length} etcd logs (goal 1)`]: { words: ['check', ...files], exitCode: 1, cwd: logs } },
    );
  }
}

function compareOwnModel(): void {
  const checks = smallChecks();
  writeFileSync(
    join(folder, 'mapping.mjs'),
    "export const read = ({ process, ...row }) => ({ ...row, client: process, outcome: 'ok' });",
  );
  writeFileSync(
    join(folder, 'model.mjs'),
    `export default { fs: ['read', 'write'], init: () => null, key: String,
      step: (now, { f, input, output }) => (f === 'write' ? [input.value] : output.value === now ? [now] : []) };`,
  );
  for (const [name, plain] of Object.entries(checks).filter(([one]) => one.includes('.csv'))) {
    const words = [...plain.words, '--mapping', './mapping.mjs', '--model', './model.mjs'];
    const reference = { ...plain, words: [process.execPath, resolve('bin/harness.js'), ...plain.words] };
    compare(name, reference, { 'with mapping and model (goal 1.3)': { ...plain, words } });
  }
}

/** Writes histories in which clients take turns to change and to read an object. In an invalid one, a late read is stale. */
function smallChecks(): { readonly [name: string]: Command } {
  const upTo = (last: number): string => Array.from({ length: last + 1 }, (_, i) => i).join(' ');
  const edn = (process: number, f: string, input: string, output = input): string =>
    `{:process ${process}, :type :invoke, :f :${f}, :value ${input}}\n{:process ${process}, :type :ok, :f :${f}, :value ${output}}\n`;
  const json = (process: number, f: string, input: number | null, value: number): string =>
    `${JSON.stringify({ process, type: 'invoke', f, value: input })}\n${JSON.stringify({ process, type: 'ok', f, value })}\n`;
  const kinds: { readonly [file: string]: (i: number, seen: number) => string } = {
    'register.jsonl': (i, seen) => json(0, 'write', i, i) + json(1, 'read', null, seen),
    'register.csv': (i, seen) =>
      `${i === 0 ? 'process,op,value,start,end\n' : ''}0,write,${i},${4 * i},${4 * i + 1}\n1,read,${seen},${4 * i + 2},${4 * i + 3}\n`,
    'set.edn': (i, seen) => edn(0, 'add', `${i}`) + edn(1, 'read', 'nil', `#{${upTo(seen)}}`),
    'transactions.edn': (i, seen) =>
      edn(0, 'txn', `[[:append 1 ${i}]]`) + edn(1, 'txn', '[[:r 1 nil]]', `[[:r 1 [${upTo(seen)}]]]`),
  };
  const pairs = SMALL_OPERATIONS / 2;
  return Object.fromEntries(
    Object.entries(kinds).flatMap(([name, pairOf]) =>
      ['valid', 'invalid'].map((verdict, exitCode) => {
        const file = `${verdict}-${name}`;
        const texts = Array.from({ length: pairs }, (_, i) => pairOf(i, i === pairs - 2 ? i - exitCode : i));
        writeFileSync(join(folder, file), texts.join(''));
        return [`check, ${name}, ${verdict}`, { words: ['check', file], exitCode }];
      }),
    ),
  );
}

/** Prints the times of each command of the harness in each version, and their ratios to those of the reference. */
function compare(name: string, reference: Command, commands: { readonly [name: string]: Command }): void {
  const cellOf = (command: Command) => ({ command, realMs: Infinity, cpuMs: Infinity });
  const base = cellOf(reference);
  const rows = Object.entries(commands).map(([own, command]) => ({
    own,
    cells: versions.map((bin) => cellOf({ ...command, words: [process.execPath, bin, ...command.words] })),
  }));
  for (let round = 0; round < ROUNDS; round++) {
    for (const cell of [base, ...rows.flatMap(({ cells }) => cells)]) {
      const { realMs, cpuMs } = measure(cell.command);
      cell.realMs = Math.min(cell.realMs, realMs);
      cell.cpuMs = Math.min(cell.cpuMs, cpuMs);
    }
  }
  const print = (first: string, others: readonly string[]): void =>
    console.log(first.padEnd(36) + others.map((text) => text.padStart(20)).join(''));
  const figure = (ms: number, baseMs: number): string =>
    `${ms.toFixed(0)} ms ${(ms / baseMs).toFixed(2).padStart(6)} x`;
  print('', ['real', 'processor', 'other: real', 'other: processor'].slice(0, 2 * versions.length));
  for (const { own, cells } of [{ own: name, cells: [base] }, ...rows])
    print(
      own,
      cells.flatMap(({ realMs, cpuMs }) => [figure(realMs, base.realMs), figure(cpuMs, base.cpuMs)]),
    );
}

/** Runs the command in Bash, because Node.js does not report the processor time of its children. */
function measure({ words, exitCode = 0, cwd = folder }: Command): { readonly realMs: number; readonly cpuMs: number } {
  // Node.js reads extra certificates at its start, which would make the empty one look slow.
  const env = { NODE_EXTRA_CA_CERTS: undefined, LC_ALL: 'C', TIMEFORMAT: '%3R %3U %3S' };
  const ended = execaSync('bash', ['-c', 'time "$@"', 'bash', ...words], { cwd, env, reject: false });
  const [, real, user, system] = /([\d.]+) ([\d.]+) ([\d.]+)$/.exec(ended.stderr) ?? [];
  if (ended.exitCode !== exitCode || real === undefined)
    throw new Error(`${words.join(' ')} ended with ${ended.exitCode}: ${ended.stdout}\n${ended.stderr}`);
  return { realMs: 1000 * Number(real), cpuMs: 1000 * (Number(user) + Number(system)) };
}
