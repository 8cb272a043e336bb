/** `harness check`: checks files and stored runs. */
import { copyFileSync, existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Judgement } from '../../actions/check/judgement.ts';
import { elusiveBug } from '../../testing/cli/elusive.ts';
import { Sandbox } from '../../testing/cli.ts';
import { plainInput } from '../check-files.ts';
import type { Values } from '../config.ts';
import type { Io } from '../io.ts';
import { parse } from '../parser.ts';
import { check } from './check.ts';

const sandbox = new Sandbox();
const fixture = (name: string): string =>
  fileURLToPath(new URL(`../../../histories/fixtures/good/${name}`, import.meta.url));
const number = expect.any(Number);
const text = expect.any(String);
const elusive = await elusiveBug();

describe('harness check', () => {
  const judged = {
    source: text,
    valid: true,
    model: 'cas-register',
    algorithm: text,
    operations: number,
    elapsedMs: number,
    outcomes: { ok: number, fail: number, info: number },
    assumed: expect.stringMatching(/^model cas-register, .* --model/),
  };

  test('checks a file', async () => {
    const { code, result } = await sandbox.json(`check ${fixture('register.jsonl')}`);
    expect({ code, result }).toEqual({ code: 0, result: { ...judged, operations: 3 } });
    expect((await sandbox.run(`check ${fixture('register.jsonl')}`)).out).toMatch(
      /^VALID {2}the history is linearizable\n\nHistory\s+\S+register\.jsonl\nAssumed\s+model cas-register[\s\S]*\nChecked\s+3 operations against model cas-/,
    );
  });

  const answer = (name: string): string => fixture(`../answers/${name}`);
  const [good, bad, undecided] = [fixture('register.jsonl'), answer('times-whole-stale.jsonl'), answer('only-reads')];

  test('gives each of several files a line, also after one that is refused', async () => {
    const { code, out } = await sandbox.run(['check', 'missing.edn', bad, '-', undecided, good], {
      stdin: 'enq 5 1 2\ndeq 5 3 4',
    });
    expect(code).toBe(254);
    expect(out.split('\n').slice(0, 7)).toEqual([
      expect.stringMatching(/^REFUSED {2}missing.edn: no such file/),
      expect.stringContaining(`INVALID  ${bad}: Stale read`),
      'VALID    -',
      expect.stringContaining(`UNKNOWN  ${undecided}: The history has only reads`),
      `VALID    ${good}`,
      '',
      '5 histories: 2 valid, 1 unknown, 1 invalid, 1 refused',
    ]);
  });

  test.each([
    [0, true, [good, good]],
    [2, 'unknown', [undecided, good]],
    [1, false, [good, bad, undecided]],
    [254, 'unknown', [good, 'missing.edn']],
  ])('ends with the worst exit code of several files: %i', async (worst, valid, files) => {
    const { code, out } = await sandbox.run(['check', ...files, '--json']);
    const results = [];
    for (const file of files) {
      const alone = await sandbox.run(['check', file, '--json']);
      const { elapsedMs: _, ...result } = JSON.parse(alone.out);
      results.push({ ...result, exitCode: alone.code });
    }
    expect({ code, ...JSON.parse(out) }).toMatchObject({ code: worst, valid, results });
  });

  test.each([
    ['etcd.log', 'cas-register'],
    ['kv.txt', 'kv'],
    ['transactions.edn', 'multi-register'],
    ['independent-keys.edn', 'cas-register'],
  ])('infers the model of %s', async (file, model) => {
    // Warnings about other lines of the log are printed on stderr.
    const judged = async (flags: string) =>
      JSON.parse((await sandbox.run(`check ${fixture(file)} --json${flags}`)).out);
    const result = await judged('');
    expect(result.model).toBe(model);
    expect((await judged(` --model ${model}`)).valid).toBe(result.valid);
  });

  /** A history for which a plain search has to try 2^24 sets of writes before it can refute the last read. */
  const hard = [
    ...Array.from({ length: 24 }, (_, i) => `{:process ${i}, :type :invoke, :f :write, :value ${i}}`),
    ...Array.from({ length: 24 }, (_, i) => `{:process ${i}, :type :ok, :f :write, :value ${i}}`),
    '{:process 0, :type :invoke, :f :read, :value nil}',
    '{:process 0, :type :ok, :f :read, :value 99}',
    '',
  ].join('\n');

  test.each([
    ['', 1, { valid: false, algorithm: 'register-zones' }],
    ['--algorithm jit', 1, { valid: false, algorithm: 'jit' }],
    ['--algorithm wgl --memory 1', 2, { valid: 'unknown', because: expect.stringContaining('memory limit of 1 MiB') }],
    ['--algorithm wgl --time-limit 0.05', 2, { valid: 'unknown', because: expect.stringContaining('limit of 50 ms') }],
    ['--algorithm set-turns', 2, { valid: 'unknown', because: expect.stringContaining('does not support model') }],
  ])('uses the flags "%s"', async (flags, code, result) => {
    const file = sandbox.write('hard.edn', hard);
    expect(await sandbox.json(`check ${file} ${flags}`)).toMatchObject({ code, result });
  });

  const stale = `{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 2}
`;

  test('explains a history that is not linearizable', async () => {
    const file = sandbox.write('stale.edn', stale);
    const { code, result } = await sandbox.json(`check ${file}`);
    expect(code).toBe(1);
    expect(result).toEqual({
      notes: ['The file has no times, so those above show only an order.'],
      ...judged,
      valid: false,
      operations: 2,
      finding: expect.objectContaining({ kind: 'unwritten-value' }),
      because: text,
      witness: expect.objectContaining({ operations: expect.any(Array) }),
    });
    const { out } = await sandbox.run(`check ${file}`);
    expect(out).toMatch(
      /^INVALID {2}the history is not linearizable\n\n(?:\S.*\n)+ +line +call +return +client +operation\n +3,4 +2 +3 +1 +read -> 2/,
    );
  });

  test('reads standard input', async () => {
    const { code, result } = await sandbox.json<Judgement>('check - --model cas-register', { stdin: stale });
    expect({ code, source: result.source }).toEqual({ code: 1, source: 'stdin' });
  });

  test('is unknown for a history without completed operations', async () => {
    const [invoke = ''] = stale.split('\n');
    const { code, result } = await sandbox.json<Judgement>('check -', { stdin: invoke });
    expect({ code, valid: result.valid, because: result.because }).toEqual({
      code: 2,
      valid: 'unknown',
      because: text,
    });
  });

  test('warns about an incomplete last line and checks the rest', async () => {
    const { code, out, err } = await sandbox.run(`check ${fixture('torn-last-line.jsonl')} --json`);
    // The rest is one write, which shows nothing.
    expect(code).toBe(2);
    expect(JSON.parse(out).outcomes).toEqual({ ok: 1, fail: 0, info: 0 });
    expect(err).toMatch(/^.+torn-last-line\.jsonl:3: ignored the incomplete last line/);
  });

  test('checks a stored run with all checkers of its plan', async () => {
    const run = await sandbox.json('test --seed 5 --nemesis partition --nemesis-interval 1 --time-limit 5');
    const { code, result } = await sandbox.json('check latest');
    expect(code).toBe(0);
    expect(result).toEqual({
      ...judged,
      assumed: undefined,
      outcomes: undefined,
      source: run.result.run,
      operations: run.result.operations,
      checkers: result.checkers,
    });
    expect(Object.keys(result.checkers).sort()).toEqual(Object.keys(run.result.checkers).sort());
    for (const reference of [run.result.run, 'raft-register', `raft-register/${run.result.run.split('/').at(-1)}`]) {
      expect((await sandbox.json<Judgement>(`check ${reference}`)).result.source).toBe(run.result.run);
    }
    const linearizable = await sandbox.json('check latest --model cas-register');
    expect(linearizable.result).toEqual({
      ...judged,
      assumed: undefined,
      source: `${run.result.run}/history.jsonl`,
      operations: number,
    });
  });

  test('finds the same violation in an invalid run again', async () => {
    const run = await sandbox.json(elusive.typed);
    const { code, result } = await sandbox.json<Judgement>('check latest');
    const { valid, because, witness } = result;
    expect({ code, valid }).toEqual({ code: 1, valid: false });
    expect(run.result.checkers.linearizable).toMatchObject({ valid, because, witness });
  });

  test('keeps a stored verdict that the history alone does not show', async () => {
    const { result } = await sandbox.json('test --time-limit 2 --seed 1');
    const broken = { ...result.checkers, invariants: { valid: false, because: 'two leaders', witness: [] } };
    writeFileSync(`${result.run}/results.json`, JSON.stringify({ ...result, valid: false, checkers: broken }));
    const again = await sandbox.json('check latest');
    expect(again.code).toBe(1);
    expect(again.result).toMatchObject({ valid: false, because: 'two leaders' });
  });

  test('is unknown for a run without results, whose history does not show a broken invariant', async () => {
    const { result } = await sandbox.json('test --time-limit 2 --seed 1');
    expect((await sandbox.run('check latest')).code).toBe(0);
    rmSync(`${result.run}/results.json`);
    expect(await sandbox.json('check latest --junit check.xml')).toMatchObject({
      code: 2,
      result: { valid: 'unknown', checkers: { results: { valid: 'unknown' }, linearizable: { valid: true } } },
    });
    expect(readFileSync(sandbox.path('check.xml'), 'utf8')).toContain('The run has no stored verdicts');
    expect((await sandbox.run('check latest --model cas-register')).code).toBe(0);
  });

  test('finds a violation in the history of a run without results', async () => {
    const { result } = await sandbox.json(elusive.typed);
    rmSync(`${result.run}/results.json`);
    expect(await sandbox.json('check latest')).toMatchObject({
      code: 1,
      result: { checkers: { results: { valid: 'unknown' }, linearizable: { valid: false } } },
    });
  });

  test.each([
    [elusive.typed, 1, 'linearizable'],
    ['test --time-limit 2 --seed 1', 2, 'results'],
  ])('does not judge `%s` by the beginning of a history that was not stored whole', async (line, code, checker) => {
    const { result } = await sandbox.json(line);
    const history = `${result.run}/history.jsonl`;
    writeFileSync(history, `${readFileSync(history, 'utf8').split('\n').slice(0, 10).join('\n')}\n`);
    const checkers = { [checker]: { valid: code === 1 ? false : 'unknown' } };
    expect(await sandbox.json('check latest')).toMatchObject({ code, result: { checkers } });
  });

  test('checks a run that was killed', async () => {
    const { result } = await sandbox.json('test --time-limit 2 --seed 1');
    rmSync(`${result.run}/results.json`);
    const history = `${result.run}/history.jsonl`;
    truncateSync(history, 5000);
    const { code, out, err } = await sandbox.run('check latest --json');
    // The history ends before the recovery, so liveness is unknown.
    expect({ code, valid: JSON.parse(out).valid }).toEqual({ code: 2, valid: 'unknown' });
    expect(JSON.parse(out).because).not.toContain('no stored verdicts');
    expect(err).toMatch(/history\.jsonl:\d+: ignored the incomplete last line/);
    expect((await sandbox.run(`check ${history}`)).code).toBe(0);
  });

  test('is unknown if it is interrupted before it starts', async () => {
    const interrupted = AbortSignal.abort('SIGINT');
    const { code, result } = await sandbox.json(`check ${fixture('register.jsonl')}`, { interrupted });
    expect({ code, valid: result.valid }).toEqual({ code: 130, valid: 'unknown' });
  });
});

test('checks a copy of a history outside the store', async () => {
  const { result } = await sandbox.json('test --time-limit 2');
  copyFileSync(`${result.run}/history.jsonl`, sandbox.path('copied.jsonl'));
  expect((await sandbox.json(`check ${sandbox.path('copied.jsonl')}`)).result).toMatchObject({ valid: true });
  expect(existsSync(sandbox.path('store'))).toBe(true);
});

test('a command line that is read without yargs means the same to yargs', async () => {
  const flags = ['--json', '--json=true', '--model', '--model=a=b', '--model="a"', '--nil', '--m', '--no-color', '-m'];
  const others = [
    'a.edn',
    '007',
    '1e3',
    'a b',
    'x"',
    '"a"',
    'true',
    'help',
    '-',
    '--',
    '',
    '-1',
    '--help',
    '--history',
  ];
  const io = { cwd: sandbox.path(), env: {}, stdout: {} } as Io;
  const shown = (values: Values) =>
    Object.entries(check.flags).map(([flag, { isSwitch }]) => (isSwitch ? values.isOn(flag) : values.list(flag)));
  const lines = await fc.sample(fc.array(fc.constantFrom(...flags, ...others), { maxLength: 4 }), {
    numRuns: 400,
    seed: 1,
  });
  let compared = 0;
  for (const words of lines.map((line) => ['check', ...line])) {
    const plain = plainInput(words);
    if (plain === undefined) continue;
    const parsed = await parse(words, [check], '1', io);
    if (parsed.kind !== 'command') throw new Error(`${words.join(' ')} is no command`);
    expect([plain.positionals, shown(plain.values)]).toEqual([parsed.input.positionals, shown(parsed.input.values)]);
    compared++;
  }
  expect(compared).toBeGreaterThan(20);
});
