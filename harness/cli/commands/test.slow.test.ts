/** `harness test`: the JSON result, the stored files, the options, and the verdicts. */
import { readdirSync, readFileSync, realpathSync } from 'node:fs';
import { describe, expect, test, vi } from 'vitest';
import { targetNamed } from '../../definitions/names.ts';
import { settingsOf } from '../../definitions/settings.ts';
import { elusiveBug } from '../../testing/cli/elusive.ts';
import { Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const number = expect.any(Number);
const text = expect.any(String);
const elusive = await elusiveBug();

describe('harness test', () => {
  test('prints the complete result as JSON', async () => {
    const { code, result } = await sandbox.json(
      'test --seed 5 --nemesis partition --nemesis-interval 1 --time-limit 5',
    );
    expect(code).toBe(0);
    const counts = { invoke: number, ok: number, fail: number, info: number };
    expect(result).toEqual({
      version: 1,
      valid: true,
      seed: 5,
      run: expect.stringContaining(sandbox.path('store', 'raft-register')),
      replay: 'npx --no-install harness test --seed 5 --nemesis partition --nemesis-interval 1 --time-limit 5',
      checkers: Object.fromEntries(
        [
          'invariants',
          'nodes',
          'linearizable',
          'stats',
          'availability',
          'exceptions',
          'liveness',
          'nemesis',
          'majority',
        ].map((name) => [name, expect.objectContaining({ valid: true })]),
      ),
      checklist: expect.arrayContaining([
        { kind: 'checker', name: 'linearizable', state: 'held' },
        { kind: 'operation', name: 'cas', state: 'held' },
        { kind: 'nemesis', name: 'partition', state: 'held' },
      ]),
      ops: { read: counts, write: counts, cas: counts },
      nemesis: { partition: { decisions: number, bites: number, noun: 'messages dropped' } },
      tested: expect.objectContaining({
        faults: {
          partition: expect.objectContaining({ effects: { 'messages dropped': result.nemesis.partition?.bites } }),
          'pause:bystanders': expect.objectContaining({ times: 2 }),
        },
        served: expect.objectContaining({ loadMs: expect.closeTo(5_000, -2), invoked: number }),
        notTried: ['pause', 'kill', 'clock', 'packet', 'disk', 'operator'],
      }),
      counts: expect.objectContaining({ messagesDropped: number, highestTerm: number, leadersDeposed: number }),
      durations: expect.objectContaining({ election: expect.objectContaining({ count: number }) }),
      situations: expect.objectContaining({ 'election won': { times: number, under: expect.any(Object) } }),
      faults: number,
      operations: number,
      virtualMs: number,
      wallMs: number,
      interrupted: false,
      madeWith: { package: expect.any(String), node: process.versions.node, simulation: number },
      plan: expect.objectContaining({ seed: 5, nodes: 5, concurrency: 10, bug: null, timeLimitSeconds: 5 }),
    });
    // About 100 operations per second for 5 seconds.
    expect(result.operations).toBeGreaterThan(400);
    expect(result.nemesis.partition?.bites).toBeGreaterThan(0);
  });

  test('stores the run', async () => {
    const { result } = await sandbox.json('test --seed 5 --time-limit 2');
    const files = [
      'checksums.bin',
      'history.jsonl',
      'messages.bin',
      'nodes',
      'plan.json',
      'report.html',
      'results.json',
      'states.jsonl',
    ];
    expect(readdirSync(result.run).sort()).toEqual(files);
    expect(readdirSync(`${result.run}/nodes`)).toEqual(['n1.log', 'n2.log', 'n3.log', 'n4.log', 'n5.log']);
    expect(JSON.parse(readFileSync(`${result.run}/results.json`, 'utf8'))).toEqual(result);
    expect(JSON.parse(readFileSync(`${result.run}/plan.json`, 'utf8'))).toEqual({
      ...result.plan,
      madeWith: result.madeWith,
    });
    expect(realpathSync(sandbox.path('store', 'latest'))).toBe(result.run);
  });

  test('takes its seed from HARNESS_SEED, unless --seed is given', async () => {
    vi.stubEnv('HARNESS_SEED', '77');
    expect((await sandbox.json('test --time-limit 1')).result.seed).toBe(77);
    expect((await sandbox.json('test --time-limit 1 --seed 2')).result.seed).toBe(2);
    vi.stubEnv('HARNESS_SEED', 'today');
    expect(await sandbox.run('test')).toMatchObject({
      code: 254,
      err: expect.stringContaining('HARNESS_SEED must be'),
    });
  });

  test('chooses a new seed and prints it', async () => {
    vi.stubEnv('HARNESS_SEED', '');
    const { result: a } = await sandbox.json('test --time-limit 1');
    const { result: b } = await sandbox.json('test --time-limit 1');
    expect(a.seed).not.toBe(b.seed);
    expect((await sandbox.run('test --time-limit 1')).out).toMatch(/, seed \d+,/);
    const again = await sandbox.json(a.replay.replace('npx --no-install harness ', ''));
    const history = (run: string): string => readFileSync(`${run}/history.jsonl`, 'utf8');
    expect(history(again.result.run)).toBe(history(a.run));
  });

  test('stores every option in the plan', async () => {
    const typed =
      '--target raft --workload register --env sim --nodes 3 --nemesis partition,kill:primaries --nemesis-interval 0.5 ' +
      '--bug votes-twice --concurrency 3n --rate 50 --key-count 2 --ops-per-key 30 --time-limit 1.5 --op-timeout 2 ' +
      '--recovery 10 --min-ok-rate 0.25 --fail-fast --seed 8';
    const { result } = await sandbox.json(`test ${typed}`);
    expect(result.plan).toEqual({
      version: 1,
      targetKind: 'program',
      target: 'raft',
      workload: 'register',
      settings: settingsOf(targetNamed('raft'), {}),
      env: 'sim',
      nodes: 3,
      nemesis: 'partition,kill:primaries',
      nemesisIntervalSeconds: 0.5,
      bug: 'votes-twice',
      concurrency: 9,
      rate: 50,
      keyCount: 2,
      opsPerKey: 30,
      timeLimitSeconds: 1.5,
      opTimeoutSeconds: 2,
      recoverySeconds: 10,
      minOkRate: 0.25,
      failFast: true,
      seed: 8,
    });
    // The replay line has to contain every option.
    const again = await sandbox.json(result.replay.replace('npx --no-install harness ', ''));
    expect(again.result.plan).toEqual(result.plan);
  });

  test('writes a list with spaces as one word in the replay line', async () => {
    const { out } = await sandbox.run(['test', '--nemesis', 'partition, kill', '--time-limit', '2', '--json']);
    expect(JSON.parse(out).replay).toContain('--nemesis partition,kill ');
  });

  test('finds a planted bug and explains it', async () => {
    const { code, out, err } = await sandbox.run(`${elusive.typed} --verbose`);
    expect({ code, err }).toEqual({ code: 1, err: '' });
    expect(out).toMatch(/^INVALID {2}\d of \d checkers passed[,\n]/);
    expect(out.replaceAll('\n', ' ')).toContain(`planted bug ${elusive.name},`);
    // The reason in words, and the operations that show it.
    expect(out).toMatch(
      /\n\nINVALID {2}linearizable\n(?: {2}\S.*\n)+ {4,}from \(s\) +to \(s\) +client +operation\n {4,}/,
    );
    expect(out).toContain('<- impossible');
    expect(out.replaceAll(/ \\\n +/g, ' ')).toContain(`\nReplay        npx --no-install harness ${elusive.typed}\n`);
  });

  test('is unknown if a nemesis had no effect', async () => {
    const { code, result } = await sandbox.json('test --nemesis kill:none --seed 1 --time-limit 5');
    expect({ code, valid: result.valid }).toEqual({ code: 2, valid: 'unknown' });
    expect(result.checkers.nemesis).toMatchObject({ valid: 'unknown', because: text });
    const { out } = await sandbox.run('test --nemesis kill:none --seed 1 --time-limit 5');
    expect(out).toMatch(/^UNKNOWN {2}/);
    expect(out).toContain('kill:none 0 times (no effect)');
  });
});
