/**
 * Errors that the built-in targets and environments cannot cause: an environment without some faults, a bug of another
 * target, and a workload that crashes the harness. The test adds such entries to the maps of targets, environments and
 * workloads.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test, vi } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import type { Series } from './ci-outputs.ts';

vi.mock(import('../environments/index.ts'), async (load) => {
  const original = await load();
  const calm = {
    ...original.environments.sim,
    name: 'calm',
    offers: new Set(['network', 'process', 'pause'] as const),
  };
  const still = { ...calm, name: 'still', offers: new Set([]) };
  return { ...original, environments: { ...original.environments, calm, still } };
});

vi.mock(import('../../targets/index.ts'), async (load) => {
  const original = await load();
  const { raft } = original.targets;
  const [bug] = raft.bugs ?? [];
  if (bug === undefined) throw new Error('raft has no bugs');
  const boat = { ...raft, name: 'boat', workloads: ['rowing'], bugs: [{ ...bug, name: 'hole-in-the-hull' }] };
  const withCrash = { ...raft, workloads: ['register', 'crashing'] };
  return { ...original, targets: { raft: withCrash, boat } } as unknown as typeof original;
});

vi.mock(import('../workloads/index.ts'), async (load) => {
  const original = await load();
  const { register } = original.workloads;
  const crashing = {
    ...register,
    name: 'crashing',
    generator: (options: Parameters<typeof register.generator>[0]) => {
      const inner = register.generator(options);
      let left = 100;
      const wrap = (generator: typeof inner): typeof inner => ({
        op(context) {
          if (left-- === 0) throw new RangeError('a bug in the harness');
          const next = generator.op(context);
          return next === null ? null : { ...next, rest: wrap(next.rest) };
        },
        update: (context, event) => wrap(generator.update(context, event)),
      });
      return wrap(inner);
    },
  };
  return { ...original, workloads: { ...original.workloads, crashing } } as typeof original;
});

const sandbox = new Sandbox();

describe('impossible combinations:', () => {
  test.each<[typed: string, ...parts: string[]]>([
    [
      '--env calm --nemesis clock',
      'nemesis clock needs clock faults, which environment calm does not support; it supports these nemeses: partition, pause, kill, packet',
    ],
    [
      '--env calm --nemesis partition,disk:torn-write',
      'nemesis disk:torn-write needs',
      'environment calm does not support',
    ],
    ['--env still --nemesis all', 'which environment still does not support'],
    ['--env still --nemesis kill', 'nemesis kill needs process faults', 'it supports these nemeses: none'],
    ['--bug hole-in-the-hull', 'bug hole-in-the-hull is planted in target boat, not in raft: choose --target boat'],
    ['--target boat --workload register', 'target boat cannot run the workload register: it runs rowing'],
    // The default workload of this target does not exist.
    ['--target boat', 'unknown workload rowing'],
  ])('harness test %s', async (typed, ...parts) => {
    expectRefusal(await sandbox.run(`test ${typed}`), ...parts);
  });

  test('harness bugs raft --bug hole-in-the-hull', async () => {
    expectRefusal(await sandbox.run('bugs raft --bug hole-in-the-hull'), 'is planted in target boat, not in raft');
  });

  test('accepts faults that the environment supports', async () => {
    expect((await sandbox.run('test --env calm --time-limit 1')).code).toBe(0);
  });

  test('all means those that the environment supports', async () => {
    const { out } = await sandbox.run('test --env calm --nemesis all --time-limit 1 --json');
    expect(JSON.parse(out).plan.nemesis).toBe('partition,pause,kill,packet');
  });
});

describe('a crash of the harness', () => {
  const typed = 'test --workload crashing --seed 3 --time-limit 30';

  test('exits with 255 and prints the replay line and the folder of the run', async () => {
    const { code, out, err } = await sandbox.run(typed);
    expect({ code, out }).toEqual({ code: 255, out: '' });
    const [head, ...rest] = err.trimEnd().split('\n');
    expect(head).toMatch(/^This is a bug in the harness, not in the system under test\. Please report it/);
    expect(rest[0]).toBe('RangeError: a bug in the harness');
    expect(rest[1]).toMatch(/^\s+at /);
    const [kept, replay] = rest.slice(-2);
    expect(replay).toBe('Replay: npx --no-install harness test --seed 3 --workload crashing --time-limit 30');
    const run = /^Recorded data: (.+)$/.exec(kept ?? '')?.[1] ?? '';
    const { history, warnings } = openRun(run).history();
    expect(warnings).toEqual([]);
    expect(history.filter(({ type }) => type === 'invoke').length).toBeGreaterThan(20);
  });

  test('is printed as an object with --json', async () => {
    const { code, out } = await sandbox.run(`${typed} --json`);
    expect(code).toBe(255);
    expect(JSON.parse(out)).toEqual({ error: expect.stringContaining('RangeError: a bug in the harness') });
  });

  test('does not end a series, but determines its exit code', async () => {
    const { code, result } = await sandbox.json<Series>(`${typed} --test-count 2`);
    expect(code).toBe(255);
    expect(result).toMatchObject({ valid: 'unknown', counts: { valid: 0, invalid: 0, unknown: 0, crashed: 2 } });
    expect(result.failures).toEqual(
      [3, 4].map((seed) => ({
        seed,
        outcome: 'crashed',
        checker: null,
        because: expect.stringContaining('RangeError: a bug in the harness'),
        run: null,
        replay: `npx --no-install harness test --seed ${seed} --workload crashing --time-limit 30`,
      })),
    );
    const { out } = await sandbox.run(`${typed} --test-count 2 --verbose`);
    expect(out).toMatch(/^CRASHED {2}seed 3\n/);
  });

  test('heals all faults', async () => {
    await sandbox.run(`${typed} --nemesis kill:all --nemesis-interval 0.1`);
    const history = readFileSync(sandbox.path('store', 'latest', 'history.jsonl'), 'utf8');
    expect(history).toContain('"f":"heal-all","value":{"phase":"done"}');
  });
});
