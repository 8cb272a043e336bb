/**
 * Settings of targets in all places: flags, configuration file, plan, replay line and stored runs. The targets in this
 * test are Raft under other names. They record the settings that they receive.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test, vi } from 'vitest';
import type { AnyDefinition } from '../../targets/definition.ts';
import type { Settings } from '../../targets/settings.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import type { CatalogueItem } from './catalogue.ts';

const received = vi.hoisted((): { run: Settings[]; open: Settings[] } => ({ run: [], open: [] }));

vi.mock(import('../../targets/index.ts'), async (load) => {
  const original = await load();
  const raft: AnyDefinition = original.targets.raft;
  const tuned: AnyDefinition = {
    ...raft,
    name: 'tuned',
    settings: {
      grip: { kind: 'choice', describe: 'how to hold on', values: ['firm', 'loose'], fallback: 'firm' },
      'ttl-ms': { kind: 'whole', describe: 'How long to hold on', low: 1, high: 60_000, fallback: 5_000 },
    },
    refuse: ({ grip, 'ttl-ms': ttlMs }, { nodes, workload }) =>
      grip === 'loose' && Number(ttlMs) > 1_000 * nodes
        ? `--ttl-ms must be at most ${1_000 * nodes} for workload ${workload} with --grip loose, got ${ttlMs}`
        : undefined,
    start(runtime, options) {
      received.run.push(options.settings);
      return raft.start?.(runtime, { ...options, settings: { 'election-timeout': 150 } });
    },
    open(session) {
      received.open.push(session.settings);
      return raft.open?.(session);
    },
  };
  const other: AnyDefinition = {
    ...raft,
    name: 'other',
    settings: {
      grip: { kind: 'choice', describe: 'How to hold on', values: ['magnetic'], fallback: 'magnetic' },
      n: { kind: 'whole', describe: 'Copies', low: 1, high: 9, fallback: 3 },
    },
  };
  return { ...original, targets: { raft, tuned, other } } as unknown as typeof original;
});

const sandbox = new Sandbox();
const SHORT = '--time-limit 1 --seed 7';

describe('settings', () => {
  test.each<[typed: string, settings: Settings, replay: string]>([
    ['', { grip: 'firm', 'ttl-ms': 5_000 }, ''],
    ['--grip firm --ttl-ms 5e3', { grip: 'firm', 'ttl-ms': 5_000 }, ''],
    ['--ttl-ms=3000', { grip: 'firm', 'ttl-ms': 3_000 }, ' --ttl-ms 3000'],
    ['--ttl-ms 1 --grip loose', { grip: 'loose', 'ttl-ms': 1 }, ' --grip loose --ttl-ms 1'],
  ])('%s: reach the plan, the nodes, the clients and the replay line', async (typed, settings, replay) => {
    received.run.length = 0;
    received.open.length = 0;
    const { code, result } = await sandbox.json(`test --target tuned ${SHORT} ${typed}`);
    expect([code, result.plan.settings]).toEqual([0, settings]);
    expect(result.replay).toBe(`npx --no-install harness test --seed 7 --target tuned${replay} --time-limit 1`);
    expect(received.run.length).toBeGreaterThan(0);
    expect(new Set(received.run.map((one) => JSON.stringify(one)))).toEqual(new Set([JSON.stringify(settings)]));
    expect(received.open.length).toBeGreaterThan(0);
    expect(new Set(received.open.map((one) => JSON.stringify(one)))).toEqual(new Set([JSON.stringify(settings)]));
    const again = await sandbox.json(result.replay.replace('npx --no-install harness ', ''));
    expect(again.result.plan).toEqual(result.plan);
    const { out } = await sandbox.run(`test --target tuned ${SHORT} ${typed}`);
    for (const words of ['grip loose', 'ttl-ms 3000']) {
      expect(out.replaceAll('\n', ' ').includes(`, ${words},`)).toBe(replay.includes(words));
    }
  });

  test.each<[typed: string, ...parts: (string | RegExp)[]]>([
    ['--target tuned --grip losse', '--grip must be one of firm, loose, got losse (did you mean loose?)'],
    ['--target tuned --grip magnetic', '--grip must be one of firm, loose, got magnetic'],
    ['--target tuned --setting grip', '--setting must be a name and a value'],
    ['--target tuned --setting grap=firm', 'has no setting grap (did you mean grip?)'],
    ['--target tuned --setting nodes=3', 'has no setting nodes'],
    ['--target tuned --setting ttl-ms=soon', 'the setting ttl-ms must be a whole number from 1 to 60000, got soon'],
    ['--target tuned --setting ttl-ms=0', 'the setting ttl-ms must be a whole number from 1 to 60000, got 0'],
    ['--target tuned --setting grip=firm --setting grip=loose', 'grip is given more than once'],
    ['--target tuned --setting grip=firm --grip loose', 'grip is given more than once'],
    ['--target tuned --grip', '--grip needs a value'],
    ['--target tuned --grip firm --grip loose', '--grip was given 2 times: give it once'],
    ['--target tuned --ttl-ms 0', '--ttl-ms must be a whole number from 1 to 60000, got 0'],
    ['--target tuned --ttl-ms -5', '--ttl-ms must be a whole number from 1 to 60000, got -5'],
    ['--target tuned --ttl-ms 1.5', '--ttl-ms must be a whole number'],
    ['--target tuned --ttl-ms soon', '--ttl-ms must be a number, got soon'],
    ['--target tuned --ttl-ns 5', 'unknown flag --ttl-ns (did you mean --ttl-ms?)'],
    [
      '--target tuned --grip loose',
      '--ttl-ms must be at most 3000 for workload register with --grip loose',
      /got 5000$/m,
    ],
    ['--grip firm', '--grip is a setting of tuned, other, not of target raft: leave it out, or choose --target tuned'],
    [
      '--target other --ttl-ms 5',
      '--ttl-ms is a setting of tuned, not of target other: leave it out, or choose --target tuned',
    ],
    ['--target other --n 10', '--n must be a whole number from 1 to 9, got 10'],
    ['--target nobody --grip firm', 'unknown target nobody'],
  ])('refuses harness test %s', async (typed, ...parts) => {
    expectRefusal(await sandbox.run(`test --nodes 3 ${typed}`), ...parts);
  });

  test('can be given with --setting, which overrides a configuration file', async () => {
    sandbox.write('harness.config.json', '{ "ttlMs": 1000 }');
    const { result } = await sandbox.json(`test --target tuned ${SHORT} --setting grip=loose --setting ttl-ms=3000`);
    expect(result.plan.settings).toEqual({ grip: 'loose', 'ttl-ms': 3_000 });
  });

  test('can be set in a configuration file, which errors name', async () => {
    sandbox.write('harness.config.json', '{ "target": "tuned", "ttlMs": 3000, "grip": "loose" }');
    const { result } = await sandbox.json(`test ${SHORT} --grip firm`);
    expect(result.plan.settings).toEqual({ grip: 'firm', 'ttl-ms': 3_000 });
    expectRefusal(await sandbox.run('test --nodes 2'), /^harness\.config\.json: --ttl-ms must be at most 2000/);
    expectRefusal(await sandbox.run('test --target raft'), /^harness\.config\.json: --grip is a setting of/);
    sandbox.write('harness.config.json', '{ "target": "tuned", "ttlMs": "soon" }');
    expectRefusal(await sandbox.run('test'), 'ttl-ms in harness.config.json must be a number, got soon');
  });

  test('are kept in stored runs; a plan without settings gets the defaults', async () => {
    await sandbox.run(`test --target tuned --ttl-ms 3000 ${SHORT}`);
    const { result } = await sandbox.json('replay latest');
    expect(result).toMatchObject({ identical: true, plan: { settings: { grip: 'firm', 'ttl-ms': 3_000 } } });
    const file = sandbox.path('store', 'latest', 'plan.json');
    const { settings: _, ...old } = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify(old));
    expect((await sandbox.json('check latest')).result.valid).toBe(true);
    const again = await sandbox.json('replay latest');
    expect(again.result.plan.settings).toEqual({ grip: 'firm', 'ttl-ms': 5_000 });
  });

  test('appear in the help of their target, in completions and in harness list', async () => {
    expect((await sandbox.run('test --help --verbose')).out).not.toContain('Target settings:');
    const { out } = await sandbox.run('test --target tuned --help --verbose');
    const help = out.replaceAll(/\s+/g, ' ');
    expect(help).toContain('Target settings: --grip How to hold on; one of firm, loose (tuned) [default: firm]');
    expect(help).toMatch(/How long to hold on; a number from 1 to 60000 \(tuned\) ?\[default: 5000\]/);
    const completed = await sandbox.run(['--get-yargs-completions', 'harness', 'test', '--grip', '']);
    expect(completed.out.trim().split('\n')).toEqual(expect.arrayContaining(['firm', 'loose', 'magnetic']));
    const { result } = await sandbox.json<{ readonly targets: readonly CatalogueItem[] }>('list targets');
    expect(result.targets.find(({ name }) => name === 'tuned')).toMatchObject({
      workloads: expect.arrayContaining(['register']),
      settings: { grip: { values: ['firm', 'loose'], fallback: 'firm' }, 'ttl-ms': { low: 1, fallback: 5_000 } },
    });
    const listed = (await sandbox.run('list targets tuned')).out.replaceAll(/\s+/g, ' ');
    expect(listed).toContain('--grip How to hold on; one of firm, loose (default firm)');
  });
});
