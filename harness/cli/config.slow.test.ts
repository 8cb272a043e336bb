/** The configuration file: all formats, precedence of the command line, and errors in the file. */

import { mkdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Judgement } from '../actions/check/judgement.ts';
import { elusiveBug } from '../testing/cli/elusive.ts';
import { expectRefusal, type Hunt, Sandbox } from '../testing/cli.ts';
import { loadConfig } from './config.ts';

const sandbox = new Sandbox();

const formats: readonly [file: string, text: string][] = [
  ['harness.config.json', '{ "nodes": 3, "time-limit": 1, "seed": 7, "nemesis": "none" }'],
  ['harness.config.yaml', 'nodes: 3\ntime-limit: 1\nseed: 7\n'],
  ['harness.config.yml', 'nodes: 3\ntimeLimit: 1\nseed: "7"\n'],
  ['harness.config.js', 'export default { nodes: 3, timeLimit: 1, seed: 7 };'],
  ['harness.config.mjs', 'export default { nodes: 3, timeLimit: 1, seed: 7 };'],
  ['harness.config.mjs', 'export const nodes = 3, timeLimit = 1, seed = 7;'],
  ['harness.config.ts', 'export const nodes: number = 3, timeLimit = 1, seed = 7;'],
  ['harness.config.ts', 'module.exports = { nodes: 3, timeLimit: 1, seed: 7 };'],
  ['harness.config.cjs', 'module.exports = { nodes: 3, timeLimit: 1, seed: 7 };'],
  ['harness.config.ts', 'const nodes: number = 3;\nexport default { nodes, timeLimit: 1, seed: 7 } satisfies object;'],
];

describe.each(formats)('%s', (file, text) => {
  test('is found, and the command line overrides it', async () => {
    sandbox.write(file, text);
    const { result } = await sandbox.json('test --seed 8');
    expect(result.plan).toMatchObject({ nodes: 3, timeLimitSeconds: 1, seed: 8 });
  });

  test('can be named with --config', async () => {
    mkdirSync(sandbox.path('elsewhere'));
    const path = sandbox.write(`elsewhere/${file}`, text);
    const { result } = await sandbox.json(`test --config ${path}`);
    expect(result.plan).toMatchObject({ nodes: 3, timeLimitSeconds: 1, seed: 7 });
  });
});

test('a replay line ignores the file, because it contains all values', async () => {
  sandbox.write('harness.config.json', '{ "nodes": 3, "time-limit": 1, "test-count": 5 }');
  const { result } = await sandbox.json('test --nodes 5 --test-count 1');
  expect(result.replay).toMatch(/^npx --no-install harness test --seed \d+ --time-limit 1 --no-config$/);
  const again = await sandbox.json(result.replay.replace('npx --no-install harness ', ''));
  expect(again.result.plan).toEqual(result.plan);
  const replayed = await sandbox.json('replay latest');
  expect(replayed.result).toMatchObject({ identical: true, replay: result.replay });
  const { result: hunt } = await sandbox.json<Hunt>('bugs --bug log-not-synced');
  expect(hunt.bugs[0]?.replay).toMatch(/ --no-config$/);
});

test('without a file the replay line has no --no-config', async () => {
  const { result } = await sandbox.json('test --time-limit 1');
  expect(result.replay).not.toContain('config');
});

test('a path in the file is relative to the file', async () => {
  mkdirSync(sandbox.path('below'));
  const file = sandbox.write('below/harness.config.json', '{ "store": "runs", "time-limit": 1 }');
  const { result } = await sandbox.json(`test --config ${file}`, { isStoreConfigured: true });
  expect(result.run).toContain(sandbox.path('below', 'runs', 'raft-register'));
  const checked = await sandbox.json<Judgement>(`check latest --config ${file}`, { isStoreConfigured: true });
  expect(checked.result.source).toBe(result.run);
  const typed = await sandbox.json(`test --config ${file} --store ${sandbox.path('typed')}`);
  expect(typed.result.run).toContain(sandbox.path('typed', 'raft-register'));
});

test('a command ignores flags of other commands in the file', async () => {
  const { name, seed } = await elusiveBug();
  sandbox.write('harness.config.json', `{ "nodes": 3, "seed": ${seed}, "max-runs": 1 }`);
  // `harness bugs` ignores `seed` in the file. Otherwise it would find the bug in the first run.
  const { result } = await sandbox.json<Hunt>(`bugs --bug ${name}`);
  expect(result.bugs[0]?.found).toBe(false);
  const typed = await sandbox.json<Hunt>(`bugs --bug ${name} --seed ${seed}`);
  expect(typed.result.bugs[0]).toMatchObject({ found: true, seed });
});

test('a list can contain only one bug', async () => {
  sandbox.write('harness.config.json', '{ "bug": ["votes-twice"], "time-limit": 1 }');
  expect((await sandbox.json('test')).result.plan.bug).toBe('votes-twice');
  sandbox.write('harness.config.json', '{ "bug": ["votes-twice", "log-not-synced"] }');
  expectRefusal(
    await sandbox.run('test'),
    'harness.config.json: --bug was given 2 times (votes-twice, log-not-synced)',
  );
});

describe('refuses', () => {
  test.each<[file: string, text: string, ...parts: (string | RegExp)[]]>([
    // Syntax errors.
    ['harness.config.json', '{ "nodes": 3', /^harness\.config\.json:1: .*end/],
    ['harness.config.json', '{ "nodes": 3 "seed": 1 }', /^harness\.config\.json:1: /],
    ['harness.config.yaml', 'nodes: [3\nseed: 1', /^harness\.config\.yaml:2: /],
    ['harness.config.js', 'export default {', /^harness\.config\.js:1: '}' expected$/m],
    ['harness.config.js', 'throw new Error("not today");', 'harness.config.js:1: not today'],
    ['harness.config.ts', 'import "./nowhere.ts";', /^harness\.config\.ts:?.*: .*nowhere/],
    // Values that are not an object of options.
    [
      'harness.config.json',
      '[3]',
      'harness.config.json: expected an object of options such as { "nodes": 3 }, got [3]',
    ],
    ['harness.config.json', '"nodes"', 'expected an object of options', 'got "nodes"'],
    // Unknown keys.
    [
      'harness.config.json',
      '{ "nods": 3 }',
      'harness.config.json:1: unknown option nods (did you mean nodes?); run harness test --help',
    ],
    ['harness.config.json', '{ "json": true }', 'harness.config.json:1: unknown option json'],
    ['harness.config.json', '{ "time-limit": 1, "timeLimit": 1 }', 'time-limit is set twice, in two spellings'],
    // Values of the wrong type.
    ['harness.config.json', '{ "nodes": "three" }', 'nodes in harness.config.json must be a number, got three'],
    ['harness.config.json', '{ "nodes": true }', 'nodes in harness.config.json must be text or a number, got true'],
    ['harness.config.json', '{ "nodes": null }', 'nodes in harness.config.json must be text or a number, got null'],
    ['harness.config.json', '{ "nodes": [3] }', 'nodes in harness.config.json must be text or a number, got [3]'],
    ['harness.config.json', '{ "nodes": "" }', 'nodes in harness.config.json needs a value'],
    ['harness.config.json', '{ "bug": [1.5, {}] }', 'bug in harness.config.json must be text or a number, got {}'],
    ['harness.config.js', 'export default { nodes: () => 3 };', 'nodes in harness.config.js must be text or a number'],
    // Values that the plan refuses. The message names the file.
    [
      'harness.config.json',
      '{ "nodes": 0 }',
      'harness.config.json: --nodes must be a whole number from 1 to 64, got 0',
    ],
    ['harness.config.json', '{ "testCount": 0 }', 'test-count in harness.config.json must be a whole number from 1'],
    ['harness.config.json', '{ "target": "rfat" }', 'harness.config.json: unknown target rfat (did you mean raft?)'],
    ['harness.config.json', '{ "env": "smi" }', 'harness.config.json: unknown environment smi (did you mean sim?)'],
    ['harness.config.json', '{ "nemesis": "kil" }', 'harness.config.json: unknown nemesis "kil" (did you mean kill?)'],
    ['harness.config.json', '{ "bug": "no" }', 'harness.config.json: unknown bug of target raft no'],
  ])('%s %s', async (file, text, ...parts) => {
    sandbox.write(file, text);
    expectRefusal(await sandbox.run('test --time-limit 1'), ...parts);
  });

  test('a typed value without naming the file', async () => {
    sandbox.write('harness.config.json', '{ "nodes": 3 }');
    expectRefusal(await sandbox.run('test --nodes 0'), /^--nodes must be/);
    expectRefusal(await sandbox.run('test --target rfat'), /^unknown target rfat/);
  });

  test('nothing if the command does not read the file', async () => {
    sandbox.write('harness.config.json', '{');
    expect((await sandbox.run('list targets')).code).toBe(0);
    expect((await sandbox.run('test --time-limit 1 --no-config')).code).toBe(0);
  });
});

describe('$import and <<', () => {
  test('later files replace options, and lists are joined', async () => {
    sandbox.write('a.json', '{ "nodes": 7, "time-limit": 9, "claim": ["a"] }');
    sandbox.write('b.mjs', 'export default { nodes: 3 };');
    const file = sandbox.write('c.yaml', '$import: [a.json, b.mjs]\n<<: [{ timeLimit: 1 }]\nclaim: [c]');
    const config = await loadConfig({ cwd: sandbox.path(), file, known: async () => ['nodes', 'time-limit', 'claim'] });
    expect(Object.fromEntries(config?.values ?? [])).toEqual({ nodes: 3, 'time-limit': 1, claim: ['a', 'c'] });
  });

  test.each([
    ['$import: none.yaml', 'a.yaml:2: $import: none.yaml does not exist'],
    ['$import: a.yaml', 'a.yaml:2: $import: a.yaml imports this file'],
    ['$import: [1]', 'a.yaml:2: $import: expected a path'],
    ['$import: b.yaml', 'b.yaml:1: unknown option nodez'],
    ['<<: 3', 'a.yaml:2: << merges fields'],
    ['<<:', 'a.yaml:2: << merges fields'],
    ['<<: *base', 'a.yaml:2: *base is unknown'],
    ['rate: &a { <<: *a }', 'a.yaml:2: *a contains itself'],
  ])('%s is refused', async (line, message) => {
    sandbox.write('a.yaml', `seed: 1\n${line}\n`);
    sandbox.write('b.yaml', 'nodez: 3');
    expectRefusal(await sandbox.run('test --config a.yaml'), message);
  });
});
