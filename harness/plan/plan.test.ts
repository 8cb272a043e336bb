/** Tests of plans: which options are refused with which message, and that the replay line repeats the plan. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { nemesisNames, shapesOf } from '../../nemesis/index.ts';
import type { Setting } from '../../targets/settings.ts';
import { UserError } from '../core/errors.ts';
import { ROWS } from '../core/options.ts';
import { targetNamed, targets, workloadNames } from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { binariesObstacle } from '../environments/launch/server-command.ts';
import { IN_OLD_PLANS } from '../old-formats/plans.ts';
import { DEFAULTS, defaultEnvironment, type PlanOptions, type TestPlan } from './plan.ts';
import { bugOf, planOf } from './plan-of.ts';
import { replayLine } from './replay-line.ts';
import { planIn } from './stored-plan.ts';
import { resolve } from './test.ts';

const planWith = (options: Partial<PlanOptions> = {}) => planOf({ ...DEFAULTS, seed: 7, ...options });

describe('a plan', () => {
  test('has the documented defaults', () => {
    expect(planWith()).toEqual({
      version: expect.any(Number),
      target: 'raft',
      workload: 'register',
      settings: settingsOf(targetNamed('raft'), {}),
      env: 'sim',
      nemesis: 'none',
      nemesisIntervalSeconds: 5,
      bug: null,
      targetKind: 'program',
      nodes: 5,
      concurrency: 10,
      rate: 100,
      timeLimitSeconds: 60,
      keyCount: 5,
      opsPerKey: 200,
      opTimeoutSeconds: 5,
      recoverySeconds: 30,
      minOkRate: 0.01,
      failFast: false,
      seed: 7,
    });
  });

  test('is unchanged by JSON, because it is stored as plan.json', () => {
    const plan = planWith({ nemesis: 'all', bug: ['votes-twice'] });
    expect(JSON.parse(JSON.stringify(plan))).toEqual(plan);
  });

  test.each(Object.entries({ ...IN_OLD_PLANS, failoverSeconds: 0, readBack: false }))(
    'without %s opens as it was meant',
    (field, value) => {
      const { [field]: _value, ...old } = JSON.parse(JSON.stringify(planWith({ target: 'etcd', env: 'local' })));
      expect({ readBack: false, ...planIn(old, 'plan.json') }).toHaveProperty(field, value);
    },
  );

  test.each(ROWS.filter(({ range }) => range !== undefined))('has --$flag only within its range', (row) => {
    const { field, flag, range: { low, high } = { low: 0, high: 0 } } = row;
    // No built-in target has the requests that episodes need.
    for (const value of field === 'episodes' ? [] : [low, high])
      expect(planWith({ rate: 1, timeLimitSeconds: 1, [field]: value })[field]).toBe(value);
    for (const value of [low - 1, high + 1]) expect(() => planWith({ [field]: value })).toThrow(`--${flag} must be`);
  });

  test.each([
    ['2n', 5, 10],
    ['1n', 64, 64],
    ['10', 3, 10],
    ['1', 5, 1],
    ['1000', 5, 1_000],
  ])('parses concurrency %s on %i nodes as %i threads', (concurrency, nodes, threads) => {
    expect(planWith({ concurrency, nodes }).concurrency).toBe(threads);
  });

  test.each([
    ['none', []],
    ['kill', ['kill']],
    ['kill , partition:bridge', ['kill', 'partition:bridge']],
    ['all', ['partition', 'pause', 'kill', 'clock', 'packet', 'disk', 'operator']],
  ])('resolves --nemesis "%s" to %j', (nemesis, names) => {
    const plan = planWith({ nemesis });
    expect(resolve(plan).nemeses.map(({ name }) => name)).toEqual(names);
    expect(plan.nemesis).not.toContain(' ');
  });

  test.each<[Partial<PlanOptions>, message: string]>([
    [{ target: 'rfat' }, 'unknown target rfat (did you mean raft?); available: '],
    [{ workload: 'regster' }, 'unknown workload regster (did you mean register?)'],
    [{ env: 'smi' }, 'unknown environment smi (did you mean sim?)'],
    [{ target: 'toString' }, 'unknown target toString; available: '],
    [{ nemesis: 'kil' }, 'unknown nemesis "kil"'],
    [{ bug: ['vote-twice'] }, 'unknown bug of target raft vote-twice (did you mean votes-twice?)'],
    [
      { bug: ['votes-twice', 'votes-twice'] },
      '--bug was given 2 times (votes-twice, votes-twice): plant one bug at a time',
    ],
    [{ nodes: 0 }, '--nodes must be a whole number from 1 to 64, got 0'],
    [{ nodes: 1.5 }, '--nodes must be a whole number from 1 to 64, got 1.5'],
    [{ nodes: Number.NaN }, '--nodes must be a whole number from 1 to 64, got NaN'],
    [{ rate: -1 }, '--rate must be a number above 0, got -1'],
    [{ rate: Number.NaN }, '--rate must be a number above 0, got NaN'],
    // Nanoseconds are exact up to 104 days, and no wait can be shorter than one nanosecond.
    [{ rate: 1e-9 }, '--rate must be a number from 0.001 to 1000000, got 1e-9'],
    [{ rate: Number.POSITIVE_INFINITY }, '--rate must be a number from 0.001 to 1000000, got Infinity'],
    [{ timeLimitSeconds: 1e9 }, '--time-limit must be a number from 0.001 to 1000000, got 1000000000'],
    [{ nemesisIntervalSeconds: 1e-12 }, '--nemesis-interval must be a number from 0.001 to 1000000, got 1e-12'],
    [{ opTimeoutSeconds: 0 }, '--op-timeout must be a number above 0, got 0'],
    [{ minOkRate: 5 }, '--min-ok-rate must be a share from 0 to 1, such as 0.05 for 5%, got 5'],
    [{ recoverySeconds: 1e300 }, '--recovery must be a number from 0.001 to 1000000, got 1e+300'],
    [{ keyCount: 0 }, '--key-count must be a whole number from 1 to 1000000, got 0'],
    [{ opsPerKey: 1e9 }, '--ops-per-key must be a whole number from 1 to 1000000, got 1000000000'],
    [{ seed: -1 }, '--seed must be a whole number from 0 to 9007199254740991, got -1'],
    [
      { concurrency: '0' },
      '--concurrency must be a number from 1 to 1000, or a multiple of the nodes such as 2n, got 0',
    ],
    [{ concurrency: '2N' }, '--concurrency must be'],
    [{ concurrency: '' }, '--concurrency must be'],
    [{ concurrency: '1001n', nodes: 10 }, '--concurrency must be'],
    [
      { image: 'etcd:1', env: 'docker' },
      '--image etcd:1 is only for real systems in containers, and protocols run in an image of the harness',
    ],
    [
      { image: 'etcd:1', env: 'local', target: 'etcd' },
      '--image etcd:1 is only for real systems in containers, and environment local runs no containers: add --env docker',
    ],
    [{ env: 'local', nemesis: 'disk:corrupt', nodes: 2 }, 'nemesis disk:corrupt needs at least 3 nodes, got 2'],
    [
      { env: 'local', target: 'etcd', nemesis: 'upgrade' },
      'nemesis upgrade needs another version of etcd: name its program with --upgrade-to',
    ],
    [
      { env: 'local', target: 'etcd', nemesis: 'kill', upgradeTo: '/opt/etcd' },
      '--upgrade-to /opt/etcd has no effect: add --nemesis upgrade',
    ],
  ])('refuses %j', (options, message) => {
    expect(() => planWith(options)).toThrow(UserError);
    expect(() => planWith(options)).toThrow(message);
  });

  test('has crashes of real processes only at the writes and syncs of a service', () => {
    const local = (target: string, nemesis: string) => planOf({ ...DEFAULTS, seed: 1, env: 'local', target, nemesis });
    expect(local('etcd', 'crash,crash:kill+sync').nemesis).toBe('crash,crash:kill+sync');
    expect(() => local('etcd', 'crash:write+send')).toThrow('waits for messages');
    expect(() => local('raft', 'crash:write')).toThrow('waits for events of a protocol');
  });

  test('refuses a real server in the simulation if the machine has no C compiler', () => {
    const plan = () => planWith({ target: 'etcd', env: 'sim' });
    if (binariesObstacle() === undefined) expect(plan().env).toBe('sim');
    else
      expect(plan).toThrow(
        /^environment sim cannot run etcd, because programs other than Node.js need .*: choose --env local/,
      );
    expect(planWith({ target: 'etcd', env: 'local' }).env).toBe('local');
  });

  test('finds a planted bug by its name', () => {
    for (const [target, { bugs }] of Object.entries(targets)) {
      for (const bug of bugs) expect(bugOf(target, bug.name)).toBe(bug);
    }
  });
});

describe('the replay line', () => {
  test('contains only the seed if all options are defaults', () => {
    expect(replayLine(planWith())).toBe('npx --no-install harness test --seed 7');
  });

  const nemesisWords = nemesisNames().flatMap((name) => [name, ...shapesOf(name).map((shape) => `${name}:${shape}`)]);
  const quantity = fc.double({ min: 0.001, max: 1_000_000, noNaN: true });
  const count = fc.integer({ min: 1, max: 1_000_000 });
  const settingOf = (setting: Setting): fc.Arbitrary<string | number> =>
    setting.kind === 'choice'
      ? fc.constantFrom(...setting.values)
      : fc.oneof(fc.constant(setting.low), fc.integer({ min: setting.low, max: setting.high }));
  const variants = Object.keys(targets).map((name) => {
    const target = targetNamed(name);
    const { bugs, settings = {} } = target;
    const each = Object.fromEntries(Object.entries(settings).map(([flag, setting]) => [flag, settingOf(setting)]));
    return fc.record({
      target: fc.constant(name),
      env: fc.constant(defaultEnvironment(targetNamed(name))),
      workload: fc.constantFrom(undefined, ...workloadNames(target)),
      settings: fc
        .tuple(fc.record(each), fc.subarray(Object.keys(settings)))
        .map(([all, kept]) => Object.fromEntries(Object.entries(all).filter(([flag]) => kept.includes(flag)))),
      bug: fc.constantFrom([], ...bugs.map((bug) => [bug.name])),
    });
  });
  const rest: fc.Arbitrary<Omit<PlanOptions, 'target' | 'env' | 'workload' | 'settings' | 'bug'>> = fc.record({
    nemesis: fc.oneof(
      fc.constantFrom('none', 'all'),
      fc.uniqueArray(fc.constantFrom(...nemesisWords), { minLength: 1, maxLength: 4 }).map((names) => names.join(', ')),
    ),
    nemesisIntervalSeconds: quantity,
    nodes: fc.integer({ min: 1, max: 64 }),
    concurrency: fc.constantFrom('1', '7', '2n', '3n', '1000'),
    rate: quantity,
    timeLimitSeconds: quantity,
    keyCount: count,
    opsPerKey: count,
    opTimeoutSeconds: quantity,
    recoverySeconds: quantity,
    minOkRate: fc.constantFrom(0, 0.01, 0.5, 1),
    failFast: fc.boolean(),
    seed: fc.maxSafeNat(),
  });
  // About half of the options keep their default, which the replay line leaves out.
  const mixed = fc.tuple(fc.oneof(...variants), rest, fc.subarray(Object.keys(DEFAULTS))).map(
    ([variant, drawn, kept]): PlanOptions => ({
      ...drawn,
      ...variant,
      ...Object.fromEntries(Object.entries(DEFAULTS).filter(([name]) => !(name in variant) && kept.includes(name))),
    }),
  );

  /** Parses the replay line like the command line, and compares the plans. */
  test('gives the same plan when it is parsed again', async () => {
    await fc.assert(
      fc.property(mixed, (drawn) => {
        const plan = plannedOr(drawn, fc.pre);
        expect(planOf(parse(replayLine(plan)))).toEqual(plan);
      }),
      { numRuns: 500 },
    );
  });

  test('leaves out settings and workloads that are the default of the target', () => {
    for (const name of Object.keys(targets)) {
      const target = targetNamed(name);
      const { settings = {} } = target;
      const env = defaultEnvironment(target);
      const plan = planWith({ target: name, env });
      const flags = replayLine(plan).match(/--[a-z-]+/g);
      const changed = [...(name === DEFAULTS.target ? [] : ['--target']), ...(env === DEFAULTS.env ? [] : ['--env'])];
      expect(flags).toEqual(['--no-install', '--seed', ...changed]);
      expect([plan.workload, Object.keys(plan.settings)]).toEqual([workloadNames(target)[0], Object.keys(settings)]);
    }
  });

  test('contains the image of a service', () => {
    const plan = planWith({ target: 'etcd', env: 'docker', image: 'mirror/etcd:v3@sha256:0' });
    expect(replayLine(plan)).toBe(
      'npx --no-install harness test --seed 7 --target etcd --env docker --image mirror/etcd:v3@sha256:0',
    );
    expect(planOf(parse(replayLine(plan)))).toEqual(plan);
  });

  test('of an object of a program has only options that run() knows', () => {
    const plan = planWith({ target: 'etcd', env: 'local', nodes: 3, readBack: false });
    expect(replayLine({ ...plan, inProgram: true, settings: {} })).toBe(
      "run(target, { env: 'local', nodes: 3, seed: 7, workload: 'register', readBack: false })",
    );
  });

  test('leaves out only defaults', () => {
    expect(
      replayLine(planWith({ nodes: 3, concurrency: '2n', nemesis: 'kill', bug: ['votes-twice'], rate: 0.5 })),
    ).toBe('npx --no-install harness test --seed 7 --nemesis kill --bug votes-twice --nodes 3 --rate 0.5');
    expect(replayLine(planWith({ nodes: 3, concurrency: '10' }))).toBe(
      'npx --no-install harness test --seed 7 --nodes 3 --concurrency 10',
    );
  });
});

const TEXTS = {
  target: 'target',
  workload: 'workload',
  env: 'env',
  image: 'image',
  nemesis: 'nemesis',
  concurrency: 'concurrency',
} as const;
const NUMBERS = {
  nodes: 'nodes',
  rate: 'rate',
  seed: 'seed',
  'nemesis-interval': 'nemesisIntervalSeconds',
  'time-limit': 'timeLimitSeconds',
  'key-count': 'keyCount',
  'ops-per-key': 'opsPerKey',
  'op-timeout': 'opTimeoutSeconds',
  recovery: 'recoverySeconds',
  'min-ok-rate': 'minOkRate',
} as const;

/**
 * Returns the plan, or calls `otherwise` if the target refuses the options, so that the property test skips this case.
 */
function plannedOr(options: PlanOptions, otherwise: (isPlan: boolean) => void): TestPlan {
  try {
    return planOf(options);
  } catch (error) {
    otherwise(false);
    throw error;
  }
}

const SWITCH = '--fail-fast';

/** Converts a replay line back to options. */
function parse(line: string): PlanOptions {
  const [npx, option, harness, command, ...all] = line.split(' ').map((word) => word.replace(/^'(.*)'$/, '$1'));
  const words = all.filter((word) => word !== SWITCH);
  expect([npx, option, harness, command, words.length % 2]).toEqual(['npx', '--no-install', 'harness', 'test', 0]);
  const typed = new Map(
    words.flatMap((word, i) => (i % 2 === 0 ? [[word.slice(2), words[i + 1] ?? '']] : [])) as [string, string][],
  );
  const bug = typed.has('bug') ? [typed.get('bug')] : [];
  const options: Record<string, unknown> = { ...DEFAULTS, bug, failFast: all.includes(SWITCH) };
  for (const [flag, name] of Object.entries(TEXTS)) if (typed.has(flag)) options[name] = typed.get(flag);
  for (const [flag, name] of Object.entries(NUMBERS)) if (typed.has(flag)) options[name] = Number(typed.get(flag));
  const known = targetNamed(typed.get('target') ?? DEFAULTS.target).settings ?? {};
  const others = [...typed].filter(([flag]) => flag !== 'bug' && !(flag in TEXTS) && !(flag in NUMBERS));
  expect(others.filter(([flag]) => !(flag in known))).toEqual([]);
  options.settings = Object.fromEntries(
    others.map(([flag, value]) => [flag, known[flag]?.kind === 'whole' ? Number(value) : value]),
  );
  return options as unknown as PlanOptions;
}
