/** Wrong input of every kind is refused in one sentence: what is wrong, where, and what to do. */
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import type { Flags } from './command.ts';
import { commands } from './main.ts';

const sandbox = new Sandbox();
const fixtures = fileURLToPath(new URL('../../histories/fixtures/bad/', import.meta.url));

test.each<[typed: string, ...parts: (string | RegExp)[]]>([
  // Unknown names, with a suggestion.
  [
    'tset',
    'unknown command tset (did you mean test?); available: test, inspect, campaign, replay, check, init, accept, trends, report, serve, shrink, debug, diff, export, list, compare, bugs, verdicts, maelstrom, doctor, clean, completion',
  ],
  ['--nemsis partition', 'unknown flag --nemsis; run harness --help --verbose to see all flags'],
  ['test --nemsis partition', 'unknown flag --nemsis (did you mean --nemesis?); run harness test --help'],
  ['test --nemesis-intervall 3', 'unknown flag --nemesis-intervall (did you mean --nemesis-interval?)'],
  ['test --timeLimit 3', 'unknown flag --timeLimit (did you mean --time-limit?)'],
  ['test --no-nodes', 'unknown flag --no-nodes; run harness test --help'],
  ['test -x', 'unknown flag -x; run harness test --help'],
  ['test -q 5', 'unknown flag -q; run harness test --help'],
  ['check latest --seed 3', 'unknown flag --seed'],
  ['doctor --store here', 'unknown flag --store'],
  ['test --target rfat', 'unknown target rfat (did you mean raft?); available: raft'],
  ['test --workload registre', 'unknown workload registre (did you mean register?); available: register'],
  ['test --env smi', 'unknown environment smi (did you mean sim?); available: sim'],
  ['test --nemesis partitoin', 'unknown nemesis "partitoin" (did you mean partition?); available: partition, pause'],
  ['test --nemesis clock:bunp', 'unknown nemesis "clock:bunp" (did you mean bump?); use clock alone or with'],
  ['test --bug vote-twice', 'unknown bug of target raft vote-twice (did you mean votes-twice?); available: '],
  ['test --target toString', 'unknown target toString'],
  ['bugs --bug vote-twice', 'unknown bug vote-twice (did you mean votes-twice?); available: '],
  ['bugs raft --bug vote-twice', 'unknown bug of target raft vote-twice (did you mean votes-twice?)'],
  ['verdicts rfat', 'unknown target rfat (did you mean raft?)'],
  ['verdicts --claim survives-al', 'unknown claim survives-al (did you mean survives-all?); available: '],
  ['verdicts raft --claim nothing', 'unknown claim nothing; available: '],
  ['test --consistancy strong', 'unknown flag --consistancy'],
  ['bugs rfat', 'unknown target rfat (did you mean raft?)'],
  ['list checkrs', 'unknown kind checkrs (did you mean checkers?); available: targets, environments'],
  ['check - --model cas-regster', 'unknown model cas-regster (did you mean cas-register?); available: '],
  ['check - --algorithm jitt', 'unknown algorithm jitt (did you mean jit?); available: auto, jit, wgl'],
  ['doctor --ssh-config nowhere', '--ssh-config has no effect without hosts: add --hosts'],
  ['doctor --ssh-sudo', '--ssh-sudo has no effect without hosts: add --hosts'],
  ['check - --time-limit 0', '--time-limit must be a number of seconds above 0, got 0'],
  ['check - --memory 0', '--memory must be a whole number from 1 to 4095, got 0'],
  ['check - --memory lots', '--memory must be a number, got lots'],
  ['check - --format jsnol', 'unknown format jsnol (did you mean jsonl?); available: jsonl, edn, jepsen-log'],

  // Invalid numbers and numbers outside the allowed range.
  ['test --seed abc', '--seed must be a number, got abc'],
  ['test --seed 0x10', '--seed must be a number, got 0x10'],
  ['test --seed 1_000', '--seed must be a number, got 1_000'],
  ['test --seed -1', '--seed must be a whole number from 0 to 9007199254740991, got -1'],
  ['test --seed 1.5', '--seed must be a whole number from 0 to 9007199254740991, got 1.5'],
  ['test --seed 1e400', '--seed is too large: got 1e400'],
  ['test --seed 9007199254740992', '--seed must be a whole number from 0 to 9007199254740991'],
  ['test --seed=', '--seed needs a value'],
  ['test --seed', '--seed needs a value'],
  ['test --seed --json=false', '--json takes no value'],
  ['test --seed 1 --seed 2', '--seed was given 2 times: give it once'],
  [
    'test --seed 9007199254740991 --test-count 2',
    '--seed 9007199254740991 is too large for 2 consecutive seeds: choose',
  ],
  ['test --nodes 0', '--nodes must be a whole number from 1 to 64, got 0'],
  ['test --nodes 65', '--nodes must be a whole number from 1 to 64, got 65'],
  ['test --nodes 2.5', '--nodes must be a whole number'],
  ['test --nodes five', '--nodes must be a number, got five'],
  ['test --rate -1', '--rate must be a number above 0, got -1'],
  ['test --rate 0', '--rate must be a number above 0, got 0'],
  ['test --rate', '--rate needs a value'],
  ['test --time-limit 0', '--time-limit must be a number above 0, got 0'],
  ['test --time-limit abc', '--time-limit must be a number, got abc'],
  ['test --time-limit 10s', '--time-limit must be a number, got 10s'],
  ['test --nemesis-interval 0', '--nemesis-interval must be a number above 0, got 0'],
  ['test --op-timeout -5', '--op-timeout must be a number above 0, got -5'],
  ['test --recovery 0', '--recovery must be a number above 0, got 0'],
  ['test --key-count 0', '--key-count must be a whole number from 1 to 1000000, got 0'],
  ['test --ops-per-key 0', '--ops-per-key must be a whole number from 1 to 1000000, got 0'],
  ['test --concurrency 0', '--concurrency must be a number from 1 to 1000, or a multiple of the nodes such as 2n'],
  ['test --concurrency 10000', '--concurrency must be a number from 1 to 1000', 'got 10000'],
  ['test --rate 1000000', '--rate 1000000 for --time-limit 60 makes 60000000 operations, and at most 10000000 can be'],
  ['test --seed 9007199254740993', 'got 9007199254740993'],
  ['campaign --minutes 1e9', '--minutes must be a number above 0, at most 525600 (a year), got 1000000000'],
  ['test --concurrency 2x', '--concurrency must be', 'got 2x'],
  ['test --concurrency 1.5n', '--concurrency must be', 'got 1.5n'],
  ['test --test-count 0', '--test-count must be a whole number from 1 to 9007199254740991, got 0'],
  ['test --test-count 1.5', '--test-count must be a whole number'],
  ['bugs --max-runs 0', '--max-runs must be a whole number from 1'],
  ['bugs --seed -1', '--seed must be a whole number from 0'],
  ['bugs --jobs 0', '--jobs must be a whole number from 1 to 256, got 0'],
  ['bugs --jobs all', '--jobs must be a number, got all'],
  ['verdicts --seeds 0', '--seeds must be a whole number from 1 to 1000000, got 0'],
  ['verdicts --seeds 2.5', '--seeds must be a whole number'],
  ['verdicts --seed -1', '--seed must be a whole number from 0'],
  ['verdicts --seed 9007199254740991', '--seed must be a whole number from 0 to 9007199254740941'],
  ['verdicts --jobs 257', '--jobs must be a whole number from 1 to 256, got 257'],
  ['bugs --seed 9007199254740991', '--seed must be a whole number from 0 to 9007199254740791'],

  // Contradictions.
  ['test --bug votes-twice --bug log-not-synced', '--bug was given 2 times (votes-twice, log-not-synced): plant one'],
  ['test --nemesis none,kill', 'nemesis "none" cannot be combined with others, got "none,kill"'],
  ['test --nemesis kill,pause,kill', 'nemesis "kill" is listed twice in "kill,pause,kill": remove one of them'],
  ['test --nemesis kill,', 'the list of nemeses "kill," has an empty entry: remove the extra comma, or name a nemesis'],
  ['campaign --runs 1 --target raft,', '--target has an empty item in its list, got "raft,"'],
  ['test --nemesis kill:n1+n9', 'nemesis kill:n1+n9: there is no node n9, because a cluster of 5 has n1 to n5'],
  ['campaign --runs 1 --nodes 3..5 --nemesis kill:n9', 'there is no node n9, because a cluster of 5 has n1 to n5'],
  ['test --config a.json --no-config', '--config and --no-config contradict each other: use only one of them'],
  ['test --json=maybe', '--json takes no value'],

  // Missing and surplus arguments.
  ['check', 'harness check needs a history: name a run directory, "latest", a file, or - for standard input'],
  ['replay', 'harness replay needs a run: name a run directory, "latest", or a reproduction file'],
  ['report one two', 'unexpected argument two: name one run or file, or add --join'],
  ['shrink one two', 'harness shrink: unexpected argument two'],
  ['test raft', 'harness test: unexpected argument raft'],
  ['list bugs raft kv', 'harness list: unexpected argument kv'],

  // Missing files and runs.
  ['check nowhere', 'nowhere: no such file, and no such run in the store "'],
  ['check latest', 'latest: there is no latest run; run a test first or name the store with --store'],
  ['replay latest', 'latest: there is no latest run'],
  ['replay nowhere', 'nowhere: no such directory, and no such run in the store "'],
  ['check . --format edn', '--format applies only to files, and . is not one'],
  ['check -', 'stdin: expected a history, got an empty file'],
  ['test --config nowhere.json', 'nowhere.json: no such configuration file'],
])('harness %s', async (typed, ...parts) => {
  expectRefusal(await sandbox.run(typed), ...parts);
  // The command was refused before it created anything.
  expect(existsSync(sandbox.path('store'))).toBe(false);
});

describe('an empty argument, as from an unset shell variable,', () => {
  test.each(commands.flatMap(({ name, positional }) => (positional === undefined ? [] : [[name, positional.name]])))(
    'is refused as harness %s <%s>',
    async (command, positional) => {
      await sandbox.run('test --time-limit 0.2');
      for (const word of ['', ' ', '\t']) {
        expectRefusal(await sandbox.run([command, word]), `harness ${command}: the argument ${positional} is empty; `);
      }
    },
  );

  const valued = commands.flatMap(({ name, flags }) =>
    Object.keys(flags)
      .filter((flag) => (flags as Flags)[flag]?.isSwitch !== true)
      .map((flag) => [name, flag]),
  );
  test.each(valued)('is refused as harness %s --%s', async (command, flag) => {
    const positional = commands.find(({ name }) => name === command)?.positional?.ifMissing === undefined ? [] : ['x'];
    const others = command === 'campaign' ? ['--runs', '1'] : command === 'export' ? ['--format', 'edn'] : [];
    const rest = others.includes(`--${flag}`) ? [] : others;
    expectRefusal(await sandbox.run([command, ...positional, ...rest, `--${flag}`, ' ']), `--${flag} needs a value`);
  });
});

test('refuses paths that are not runs, and does not use the store instead', async () => {
  await sandbox.run('test --time-limit 0.2');
  sandbox.write('tsconfig.json', '{ // a comment\n}');
  for (const path of ['/', '.', './', `${sandbox.path('store')}/..`]) {
    for (const command of ['check', 'replay', 'inspect', 'report']) {
      const store = command === 'inspect' || command === 'report' ? ['--store', sandbox.path('store')] : [];
      expectRefusal(await sandbox.run([command, path, ...store]), /not a run directory|no such run/);
    }
  }
});

test('refuses an argument that is not UTF-8', async () => {
  expectRefusal(await sandbox.run(['check', '\uFFFD\uFFFD']), 'this argument is not valid UTF-8');
});

test.runIf(process.platform === 'linux')('refuses devices and pipes that never end', async () => {
  const pipe = sandbox.path('pipe.yaml');
  execFileSync('mkfifo', [pipe]);
  for (const path of ['/dev/zero', pipe]) {
    const why = path === pipe ? 'no process writes to this pipe' : 'this is a device, not a';
    expectRefusal(await sandbox.run(`check ${path}`), why);
    expectRefusal(await sandbox.run(`test --config ${path}`), why);
    expectRefusal(await sandbox.run(`campaign ${path}`), why);
  }
  expectRefusal(await sandbox.run(`test --target ${pipe}`), 'no process writes to this pipe: name a target file');
});

/** Small files that would need a huge amount of memory if they were expanded. */
describe('refuses files that expand to too much data', () => {
  const deep = '['.repeat(100_000);
  const bomb = ['a: &a [x, x, x, x, x, x, x, x, x]']
    .concat([...'bcdefghijk'].map((name, i) => `${name}: &${name} [${`*${'abcdefghij'[i]}, `.repeat(9)}]`))
    .join('\n');

  test.each<[typed: string, why: string, name: string, text: string]>([
    ['test --target ./a.yaml', 'a.yaml:1: nested more than 100 levels deep', 'a.yaml', deep],
    ['campaign a.yaml', 'a.yaml:1: nested more than 100 levels deep', 'a.yaml', '- '.repeat(50_000)],
    ['test --config a.json', 'a.json:1: nested more than 100 levels deep', 'a.json', `{"nodes":${deep}`],
    ['test --target ./a.yaml', 'a.yaml: its aliases (*name) expand to too much data', 'a.yaml', bomb],
    ['test --config a.yaml', 'a.yaml: its aliases (*name) expand to too much data', 'a.yaml', bomb],
    ['replay a.json', 'a.json: nested more than 500 levels deep', 'a.json', `{"version":1,"a":${deep}`],
  ])('harness %s: %s', async (typed, why, name, text) => {
    sandbox.write(name, text);
    // Uses absolute paths, because tests cannot change the working directory.
    const path = sandbox.path(name);
    expectRefusal(await sandbox.run(typed.replace(`./${name}`, path).replace(` ${name}`, ` ${path}`)), why);
  });
});

/** Errors in a reproduction. If they were ignored, replaying it would give a different run. */
test.each<[what: string, from: string | RegExp, to: string, why: string | RegExp]>([
  [
    'an unknown operation',
    '"f":"write"',
    '"f":"wriet"',
    /operations\[\d+\]\.f: unknown operation wriet \(did you mean write\?\); workload register has read, write, cas/,
  ],
  [
    'a value without a field',
    /"key":1,"value":\d+/,
    '"key":1',
    'value.value: expected text, a number or null, got nothing',
  ],
  ['an unknown node', '"contact":"n3"', '"contact":"n9"', 'contact: unknown node n9; this run has n1, n2, n3'],
  ['an unknown fault', '"f":"start-', '"f":"begin-', 'faults[0].f: unknown fault begin-partition'],
  ['a fault on an unknown node', '"grudge":{"n1"', '"grudge":{"n7"', 'faults[0].value: unknown node n7'],
  [
    'a fault without its fields',
    '"grudge"',
    '"grouch"',
    'faults[0].value: the decision start-partition has no "grudge"',
  ],
  ['an operation after the end', '"untilMs": 570', '"untilMs": 20', 'is after the end of the run (untilMs: 20)'],
  [
    'a misspelt optional field',
    '"untilMs"',
    '"healAtMS": 5, "untilMs"',
    'unknown field healAtMS (did you mean healAtMs?)',
  ],
])('refuses a reproduction with %s', async (_what, from, to, why) => {
  const file = new URL('../../histories/regressions/raft-commit-past-last-new-entry.json', import.meta.url);
  const text = readFileSync(file, 'utf8');
  expect(text.replace(from, to)).not.toBe(text);
  const result = await sandbox.run(`replay ${sandbox.write('reproduction.json', text.replace(from, to))}`);
  expect(result.err).toContain(typeof why === 'string' ? why : '');
  expectRefusal(result, ...(typeof why === 'string' ? [] : [why]));
  expect(existsSync(sandbox.path('store'))).toBe(false);
});

test('prints the help on stderr and exits with an error if no command is given', async () => {
  const { code, out, err } = await sandbox.run('');
  expect({ code, out }).toEqual({ code: 254, out: '' });
  expect(err).toContain('harness test --nemesis partition');
});

describe('histories', () => {
  test.each(readdirSync(fixtures))('refuses the fixture %s with its file name and line', async (file) => {
    const place = file.replaceAll('.', '\\.');
    expectRefusal(await sandbox.run(`check ${fixtures}${file}`), new RegExp(`^\\S*${place}(?::\\d+)?: `));
  });

  const register = '{"index":0,"time":0,"process":0,"type":"invoke","f":"write","value":{"value":1}}\n';

  test.each<[name: string, text: string, options: string, ...parts: string[]]>([
    [
      'own.jsonl',
      register.replace('write', 'brew'),
      '',
      'own.jsonl:1: no model supports the operation brew; choose one',
    ],
    ['a.jsonl', register, '--model kv', 'a.jsonl:1: expected an operation of model kv', 'got write'],
    [
      'a.jsonl',
      register.replace('{"value":1}', '{"val":1}'),
      '--model register',
      'a.jsonl:1: expected a valid input of write for model register',
    ],
    ['a.jsonl', register, '--format edn', 'a.jsonl:1: '],
    ['a.jsonl', `${register}{"index":1,\n${register}`, '', 'a.jsonl:2: '],
  ])('%s', async (name, text, options, ...parts) => {
    expectRefusal(await sandbox.run(`check ${sandbox.write(name, text)} ${options}`), ...parts);
  });

  test.runIf(process.getuid?.() !== 0)('refuses a file without read permission', async () => {
    chmodSync(sandbox.write('a.jsonl', register), 0);
    expectRefusal(await sandbox.run(`check ${sandbox.path('a.jsonl')}`), 'permission denied: make this file readable');
  });
});

describe('runs', () => {
  const edit = async (change: (plan: Record<string, unknown>) => unknown): Promise<void> => {
    await sandbox.run('test --time-limit 1 --seed 1');
    const file = sandbox.path('store', 'latest', 'plan.json');
    const changed = change(JSON.parse(readFileSync(file, 'utf8')));
    writeFileSync(file, typeof changed === 'string' ? changed : JSON.stringify(changed));
  };

  test.each<[name: string, change: (plan: Record<string, unknown>) => unknown, ...parts: string[]]>([
    ['of another version', (plan) => ({ ...plan, version: 99 }), 'expected version 1, got 99; open this run with the'],
    ['without a version', ({ version: _, ...plan }) => plan, 'expected version 1, got none'],
    ['whose plan is not JSON', () => '{"version":', 'expected JSON', 'damaged or edited'],
    ['whose plan is not an object', () => '[]', 'expected a JSON object with a field version, got []'],
    ['without a rate', ({ rate: _, ...plan }) => plan, 'expected rate to be a number, got nothing'],
    ['with text for a number', (plan) => ({ ...plan, nodes: '5' }), 'expected nodes to be a number, got "5"'],
    ['of an unknown target', (plan) => ({ ...plan, target: 'rafts' }), 'unknown target rafts (did you mean raft?)'],
    [
      'whose settings are a list',
      (plan) => ({ ...plan, settings: [] }),
      'expected settings to be an object of names and values, got []',
    ],
    [
      'with an invalid setting',
      (plan) => ({ ...plan, settings: { ttl: {} } }),
      'expected settings to be an object of names and values, got {"ttl":{}}',
    ],
    ['with an unknown setting', (plan) => ({ ...plan, settings: { tlt: 1 } }), 'target raft has no setting tlt'],
    ['with an impossible plan', (plan) => ({ ...plan, nodes: 0 }), '--nodes must be a whole number'],
  ])('%s', async (_name, change, ...parts) => {
    await edit(change);
    for (const command of ['check', 'replay']) {
      expectRefusal(await sandbox.run(`${command} latest`), /^\S+plan\.json: /, ...parts);
    }
  });

  test('without a history', async () => {
    await sandbox.run('test --time-limit 1');
    const run = sandbox.path('copy');
    mkdirSync(run);
    cpSync(sandbox.path('store', 'latest', 'plan.json'), `${run}/plan.json`);
    for (const command of ['check', 'replay']) {
      expectRefusal(await sandbox.run(`${command} ${run}`), 'history.jsonl: no such file; the run recorded no history');
    }
  });

  test('that are another directory', async () => {
    mkdirSync(sandbox.path('other'));
    for (const command of ['check', 'replay']) {
      const result = await sandbox.run(`${command} ${sandbox.path('other')}`);
      expectRefusal(result, 'other: not a run directory: it has no plan.json; name a directory <store>/');
    }
  });
});

describe('stores', () => {
  const place = (name: string): string => (name.startsWith('/') ? name : sandbox.path(name));

  test.each<[store: string, ...parts: string[]]>([
    ['file', 'a file with this name exists; choose another store with --store'],
    ['file/below', 'a part of this path is a file, not a directory; choose another store with --store'],
    [`${'long'.repeat(100)}`, 'the name is too long'],
    ...(process.platform === 'linux' ? [['/proc/store', 'cannot create /proc/store: '] as [string, string]] : []),
  ])('%s', async (store, ...parts) => {
    sandbox.write('file', '');
    expectRefusal(await sandbox.run(`test --time-limit 1 --store ${place(store)}`), ...parts);
  });

  test.runIf(process.getuid?.() !== 0)('refuses a store without write permission', async () => {
    mkdirSync(sandbox.path('locked'), { mode: 0o500 });
    const result = await sandbox.run(`test --time-limit 1 --store ${sandbox.path('locked')}`);
    expectRefusal(result, 'locked: permission denied; choose a writable store with --store');
  });
});

test('prints the message also as a JSON object on stdout with --json', async () => {
  const { code, out, err } = await sandbox.run('test --seed abc --json');
  expect({ code, err }).toEqual({ code: 254, err: '--seed must be a number, got abc\n' });
  expect(JSON.parse(out)).toEqual({ error: '--seed must be a number, got abc' });
});
