/** What stored plans of services mean, and which shapes of `disk` a target gets. */
import { expect, test } from 'vitest';
import type { JsonObject } from '../../histories/index.ts';
import { randomOf } from '../core/random.ts';
import { findTarget } from '../definitions/loading/loaded.ts';
import { DEFAULTS, type TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { planIn } from '../plan/stored-plan.ts';
import { resolve } from '../plan/test.ts';
import { runTest } from '../runner/run.ts';
import { fileOf } from '../testing/sim/process/services.ts';

const target = await findTarget(fileOf('services/durability.yaml'), process.cwd());

const kill = { nemesis: 'kill', nodes: ['n1'] };
const operation = (atMs: number, f: string, value: number | null) => ({
  atMs,
  client: atMs / 1000,
  contact: 'n1',
  f,
  value: { key: 0, value },
});

/** As release 0.1.0 wrote it. */
const OLD_PLAN = {
  version: 1,
  target: 'durability',
  workload: 'rw-register',
  settings: { mode: 'no-sync' },
  env: 'sim',
  nemesis: 'kill',
  nemesisIntervalSeconds: 0.5,
  nodes: 1,
  rate: 50,
  timeLimitSeconds: 1,
  keyCount: 5,
  opsPerKey: 200,
  opTimeoutSeconds: 5,
  recoverySeconds: 2,
  minOkRate: 0.01,
  failFast: false,
  seed: 1,
  concurrency: 2,
  bug: null,
};

const OLD_REPRODUCTION = {
  ...OLD_PLAN,
  reproduction: {
    version: 1,
    failure: { checker: 'linearizable', shape: 'read fits nowhere', because: 'Stale read' },
    nodes: ['n1'],
    timing: { messages: 'constant', syncs: 'constant' },
    operations: [operation(0, 'write', 1), operation(1000, 'read', null)],
    faults: [
      { atMs: 500, f: 'start-kill', value: kill },
      { atMs: 600, f: 'stop-kill', value: kill },
    ],
    messages: [],
    untilMs: 1500,
  },
};

test.each([
  ['plan', OLD_PLAN],
  ['reproduction', OLD_REPRODUCTION],
])('a kill becomes a power failure only in a %s of 0.1.0', async (_name, stored) => {
  const replay = (file: JsonObject) => runTest(planIn(file, 'plan.json', target), { store: null, target });
  const old = await replay(stored);
  expect(old.valid).toBe(false);
  expect(old.plan.nemesis).toBe('disk:lose-unsynced,disk:torn-write');
  expect((await replay({ ...stored, targetKind: 'service' })).valid).toBe(true);
  expect((await replay({ ...stored, faultsVersion: 2 })).valid).toBe(true);
});

test('a run with a shape for services can be judged without its target file', () => {
  const stored = { ...OLD_PLAN, inProgram: true, nemesis: 'disk:reorder', faultsVersion: 2 };
  expect(planIn(stored, 'plan.json')).toMatchObject({ nemesis: 'disk:reorder', targetKind: 'service' });
});

test('plain disk draws lose-names only for services', () => {
  const drawn = (plan: TestPlan) => {
    const view = { nodes: ['n1'], up: ['n1'], paused: [], clients: [], primaries: [] };
    const disk = resolve(plan, plan.target === target.name ? target : undefined).nemeses.find(
      ({ name }) => name === 'disk',
    );
    const ops = Array.from({ length: 100 }, (_, seed) => disk?.next(view, undefined, randomOf(seed)));
    return [...new Set(ops.map((op) => (op?.value as JsonObject | undefined)?.fault))].sort();
  };
  const common = ['lose-unsynced', 'slow-sync', 'torn-write'];
  const options = { ...DEFAULTS, nodes: 1, nemesis: 'all', seed: 1 };
  expect(drawn(planOf({ ...options, target }))).toEqual([...common, 'lose-names'].sort());
  expect(drawn(planOf(options))).toEqual(common);
});

test.each(['reorder', 'lose-names', 'lost-fsync'])('disk:%s is refused for a program', (shape) => {
  expect(() => planOf({ ...DEFAULTS, nemesis: `disk:${shape}`, seed: 1 })).toThrow('needs a real system with files');
});
