/** `harness compare`, with short runs. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { ComparedTarget } from '../../search/comparison.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';
import { ROOT } from '../../testing/tidy/source.ts';

const sandbox = new Sandbox();
const SHORT = '--seed 3 --time-limit 2 --nodes 3';

interface Comparison {
  readonly targets: readonly ComparedTarget[];
}

const compare = (words: string, ...targets: readonly string[]) =>
  sandbox.run(['compare', ...targets, ...words.split(' ')]);

const compareJson = async (words: string, ...targets: readonly string[]) => {
  const { code, out } = await compare(`${words} --json`, ...targets);
  return { code, targets: (JSON.parse(out) as Comparison).targets };
};

describe('harness compare', () => {
  test('prints a row for each target, and what they have in common', async () => {
    const { code, out, err } = await compare(`${SHORT} --latency 10`, 'quorum', 'raft', 'raft --reads lease --nodes 5');
    expect({ code, err }).toEqual({ code: 0, err: '' });
    expect(out.replaceAll('\n', ' ')).toMatch(
      /^workload rw-register, .*seed 3, .*every message takes 10 ms, nemesis none/,
    );
    expect(out).toMatch(/^raft --reads lease --nodes 5: 5 nodes, 10 clients$/m);
    expect(out).toMatch(/^target +verdict +ok +read +write +messages +syncs +longest$/m);
    const row = / +VALID +\d+ +([\d.]+) +([\d.]+) +[\d.]+ +[\d.]+ +[\d.]+ m?s$/m;
    const delays = ['quorum', 'raft', 'raft'].map((name) => new RegExp(`^${name}${row.source}`, 'gm'));
    expect(delays.map((pattern) => out.match(pattern)?.length)).toEqual([1, 2, 2]);
    expect(Math.max(...out.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(80);
  });

  test('gives all targets the same faults at the same times', async () => {
    const words = `${SHORT} --nemesis kill:n1,pause:n2@0.4 --nemesis-interval 0.5`;
    const { targets } = await compareJson(words, 'raft', 'epaxos', 'quorum');
    expect(targets.map(({ name }) => name)).toEqual(['raft', 'epaxos', 'quorum']);
    const [first] = targets;
    const faults = targets.map(({ nemesis }) => nemesis['kill:n1']?.bites);
    expect(first?.nemesis['kill:n1']?.bites).toBeGreaterThan(0);
    expect(faults).toEqual(faults.map(() => faults[0]));
    for (const { plan } of targets) expect(plan).toMatchObject({ seed: 3, workload: 'rw-register', nodes: 3 });
    const { out } = await compare(words, 'raft');
    expect(out).toMatch(/^target +kill: +pause:$/m);
  });

  test('exits with 1 if a target is wrong, and its replay line fails in the same way', async () => {
    const words = '--seed 1 --time-limit 5 --nemesis partition --nemesis-interval 1 --test-count 2';
    const { code, targets } = await compareJson(words, 'quorum', 'quorum --consistency eventual');
    expect({ code, valid: targets.map(({ valid }) => valid) }).toEqual({ code: 1, valid: [true, false] });
    const wrong = targets[1];
    const { result } = await sandbox.json(wrong?.replay.replace('npx --no-install harness ', '') ?? '');
    expect(result.checkers[wrong?.problem?.checker ?? '']).toMatchObject({ because: wrong?.problem?.verdict.because });
  });

  test('takes target files and their settings, and names rows after the target if that is clear', async () => {
    const text = readFileSync(`${ROOT}examples/counter/target.ts`, 'utf8');
    const file = sandbox.write('a b.ts', text.replace('  bugs:', "  settings: { mode: ['calm', 'wild'] },\n  bugs:"));
    const copy = sandbox.write('copy.ts', text);
    const { code, targets } = await compareJson(SHORT, file, `${file} --mode wild`);
    expect({ code, names: targets.map(({ name }) => name) }).toEqual({
      code: 0,
      names: ['chain-counter', 'chain-counter --mode wild'],
    });
    expect(targets.map(({ plan }) => plan.settings)).toEqual([{ mode: 'calm' }, { mode: 'wild' }]);
    const other = await compareJson(SHORT, file, copy);
    expect(other.targets.map(({ name }) => name)).toEqual([file, copy]);
  });

  test.each<[targets: readonly string[], words: string, ...parts: (string | RegExp)[]]>([
    [['raft', 'locks'], '', /^these targets have no workload in common: raft runs register, .*; locks runs lock,/],
    [['raft', 'pbft'], '--nemesis operator', /^pbft: unknown nemesis "operator"/],
    [[], '--nodes 99', /^--nodes must be a whole number from 1 to 64, got 99$/m],
    [['raft', 'raft --reads slow'], '', /^raft --reads slow: --reads must be one of/],
    [['raft --seed 5'], '', /^raft --seed 5: --seed must be the same for all targets/],
    [['raft --store x'], '', /^raft --store x: unknown flag --store/],
    [['raft --help'], '', /^raft --help: expected a target and options of harness test/],
    [['raaft'], '', /^unknown target raaft \(did you mean raft\?\)/],
    [['raft', ' '], '', /^harness compare: the argument target is empty/],
    [['raft'], '--test-count 0', /^--test-count must be a whole number/],
    [['raft'], `--seed ${Number.MAX_SAFE_INTEGER} --test-count 2`, /is too large for 2 consecutive seeds/],
  ])('refuses %j %s', async (targets, words, ...parts) => {
    expectRefusal(
      await sandbox.run(['compare', ...targets, ...words.split(' ').filter((word) => word !== '')]),
      ...parts,
    );
  });
});

test('real processes are not compared with the simulation unasked', async () => {
  const { code, err } = await sandbox.run('compare raft etcd');
  expect([code, err]).toEqual([254, expect.stringContaining('choose --env local')]);
});
