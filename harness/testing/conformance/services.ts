/** Cases for services: what docs/2-basics/faults.md says about each fault, seen from an ordinary Node.js program. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { EventFilter, FaultKind, LostWrites, PowerFailure } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Json } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import type { Cluster, Environment } from '../../environments/environment.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { resolve } from '../../plan/test.ts';
import { openClient, programOrigin } from '../../runner/clients/open-client.ts';
import { faultsOf } from '../environments/environments.ts';
import { LOST_MS } from './case.ts';

/** A function of service.mjs, and its arguments. */
type Step = readonly [name: string, ...values: (string | number)[]];

interface TestedService {
  readonly cluster: Cluster;
  /** Carries out the steps on n1. Resolves with the last result, an error code, or undefined without an answer. */
  call(...steps: readonly Step[]): Promise<Json | undefined>;
  /** Starts n1, and waits until it answers. */
  restart(): Promise<void>;
  /** Cuts the power of n1, and restarts it. */
  cutPower(kind: PowerFailure): Promise<LostWrites | undefined>;
  sleep(ms: number): Promise<void>;
}

export interface ServiceCase {
  readonly name: string;
  readonly needs: readonly FaultKind[];
  run(service: TestedService): Promise<void>;
}

const MAX_ATTEMPTS = 600;
const PATIENCE_MS = 20_000;

/** Deploys two nodes and runs the case. Resolves with the reason if this cluster lacks a fault that it needs. */
export async function runServiceCase(
  environment: Environment,
  { needs, run }: ServiceCase,
): Promise<string | undefined> {
  const target = await findTarget(fileURLToPath(new URL('service.yaml', import.meta.url)), process.cwd());
  const options = { target, env: environment.name, nodes: 2, opTimeoutSeconds: PATIENCE_MS / 1000, seed: 1 };
  const test = resolve(planOf({ ...DEFAULTS, ...options }), target);
  const cluster = await environment.deploy({
    program: target.run({ settings: {} }),
    origin: programOrigin(target, { bug: null, settings: {} }),
    nodes: ['n1', 'n2'],
    random: randomOf(1),
    neededFaults: new Set(needs),
    log: () => undefined,
  });
  let clients = 0;
  const sleep = (ms: number) =>
    new Promise<void>((done) => void cluster.clock.at(cluster.clock.now() + msToNs(ms), done));
  const call: TestedService['call'] = async (...steps) => {
    const client = openClient({ test, cluster }, clients++, { timeoutSeconds: test.plan.opTimeoutSeconds });
    const answer = await client.invoke({ f: 'read', value: { key: JSON.stringify(steps), value: null } }).then(
      (read) => JSON.parse((read as { readonly value: string }).value) as Json,
      () => undefined,
    );
    await client.close();
    return answer;
  };
  const restart = async (): Promise<void> => {
    await faultsOf(cluster, 'process').start('n1');
    await until(async () => (await call()) !== undefined, sleep);
  };
  const cutPower: TestedService['cutPower'] = async (kind) => {
    const lost = await faultsOf(cluster, 'disk').powerFailure?.('n1', kind);
    await restart();
    return lost && { writes: lost.writes, bytes: lost.bytes };
  };
  try {
    const missing = needs.find((kind) => cluster.faults[kind] === undefined);
    if (missing !== undefined) return cluster.unavailableFaults?.[missing] ?? `no ${missing} faults`;
    await cluster.drive(run({ cluster, call, restart, cutPower, sleep }));
    expect(cluster.report().crashes).toEqual([]);
    return undefined;
  } finally {
    await cluster.stop();
  }
}

async function until(holds: () => Promise<boolean> | boolean, sleep: TestedService['sleep']): Promise<void> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    if (await holds()) return;
    await sleep(50);
  }
  throw new Error('the service did not reach the expected state');
}

const between = (one: NodeId, other: NodeId) => [
  { from: one, to: other },
  { from: other, to: one },
];

const SYNCED_LOG: readonly Step[] = [
  ['append', 'log', 'kept,'],
  ['sync', 'log'],
  ['sync', '.'],
];

const DISK = ['disk', 'process'] as const;

/** Carries out the steps, and the fault at their event. Resolves with the kind of the event, and what is in `file` then. */
async function crashAt(
  { cluster, call, restart }: TestedService,
  filter: Pick<EventFilter, 'actions' | 'word' | 'cutsPower'>,
  { steps, file }: { readonly steps: readonly Step[]; readonly file: string },
) {
  const disk = faultsOf(cluster, 'disk');
  await call(...SYNCED_LOG);
  const event = new Promise((resolve) =>
    cluster.faults.event?.waitFor({ ...filter, skip: 0, halts: true }, ({ kind }) => resolve(kind)),
  );
  // A real disk has the wait when it has answered a later command.
  await disk.slowSync('n1', 0);
  const answer = call(...steps);
  const kind = await event;
  await (filter.cutsPower ? disk.loseUnsynced('n1') : faultsOf(cluster, 'process').kill('n1'));
  await restart();
  expect(await answer).toBeUndefined();
  return [kind, await call(['read', file])];
}

const TWO_COMMITS = ['one,', 'two,'].flatMap((text): Step[] => [
  ['append', 'log', text],
  ['sync', 'log'],
]);

export const serviceCases: readonly ServiceCase[] = [
  {
    name: 'a partition separates nodes until it is healed, and clients still reach them',
    needs: ['network'],
    async run({ cluster, call, sleep }) {
      const network = faultsOf(cluster, 'network');
      await network.setLinks(
        'cut',
        between('n1', 'n2').map((link) => ({ ...link, cut: true })),
      );
      expect(await call(['reach', LOST_MS])).toBe(false);
      await network.setLinks('cut', []);
      await until(async () => (await call(['reach', 1_000])) === true, sleep);
    },
  },
  {
    name: 'a pause holds back a request, which is answered after the resume',
    needs: ['pause'],
    async run({ cluster, call, sleep }) {
      const { pause, resume } = faultsOf(cluster, 'pause');
      await pause('n1');
      const answer = call();
      expect(await Promise.race([answer, sleep(LOST_MS)])).toBeUndefined();
      await resume('n1');
      expect(await answer).toBe('done');
    },
  },
  {
    name: 'a bump moves the wall clock and not the monotonic one, also after a restart',
    needs: ['clock', 'process'],
    async run({ cluster, call, restart }) {
      const clocks = async () => (await call(['clocks'])) as { readonly wallMs: number; readonly monotonicMs: number };
      const hourMs = 3_600_000;
      const before = await clocks();
      await faultsOf(cluster, 'clock').bump('n1', hourMs);
      const after = await clocks();
      expect(after.wallMs - before.wallMs).toBeGreaterThanOrEqual(hourMs);
      expect(after.monotonicMs - before.monotonicMs).toBeLessThan(hourMs);
      await faultsOf(cluster, 'process').kill('n1');
      await restart();
      expect((await clocks()).wallMs - before.wallMs).toBeGreaterThanOrEqual(hourMs);
    },
  },
  {
    name: 'a kill keeps un-synced writes, and a power failure loses them, even while the node is down',
    needs: DISK,
    async run({ cluster, call, restart, cutPower }) {
      await call(...SYNCED_LOG, ['append', 'log', 'lost,'], ['append', 'new', 'lost']);
      await faultsOf(cluster, 'process').kill('n1');
      await restart();
      expect([await call(['read', 'log']), await call(['read', 'new'])]).toEqual(['kept,lost,', 'lost']);
      await faultsOf(cluster, 'process').kill('n1');
      expect(await cutPower('lose')).toEqual({ writes: 3, bytes: 9 });
      expect([await call(['read', 'log']), await call(['read', 'new'])]).toEqual(['kept,', 'ENOENT']);
    },
  },
  {
    name: 'a power failure does not wait for a slow sync',
    needs: DISK,
    async run({ cluster, call, cutPower, sleep }) {
      const { slowSync } = faultsOf(cluster, 'disk');
      await call(...SYNCED_LOG);
      await slowSync('n1', 600_000);
      const answer = call(['append', 'log', 'lost,'], ['sync', 'log']);
      await until(async () => (await slowSync('n1', 600_000)) > 0, sleep);
      expect(await cutPower('lose')).toEqual({ writes: 1, bytes: 5 });
      expect([await answer, await call(['read', 'log'])]).toEqual([undefined, 'kept,']);
    },
  },
  {
    name: 'a disk that hangs holds syncs until it is healed, and stops neither a kill nor a power failure',
    needs: DISK,
    async run({ cluster, call, cutPower, restart, sleep }) {
      const { hang } = faultsOf(cluster, 'disk');
      const whileHeld = async (text: string, act: () => unknown) => {
        const answer = call(['append', 'log', text], ['sync', 'log']);
        await until(async () => (await hang?.('n1', true)) === 1, sleep);
        await act();
        return answer;
      };
      await call(...SYNCED_LOG);
      await hang?.('n1', true);
      expect(await whileHeld('lost,', () => cutPower('lose'))).toBeUndefined();
      expect(await whileHeld('killed,', () => faultsOf(cluster, 'process').kill('n1').then(restart))).toBeUndefined();
      expect(await whileHeld('healed', () => hang?.('n1', false))).toBe('done');
      expect(await call(['read', 'log'])).toBe('kept,killed,healed');
      expect(cluster.takeIneffectiveFaults?.()).toEqual([]);
    },
  },
  {
    name: 'a power failure at a write comes before its sync',
    needs: ['event', ...DISK],
    async run(service) {
      const found = await crashAt(
        service,
        { actions: ['write'], cutsPower: true },
        { steps: TWO_COMMITS, file: 'log' },
      );
      expect(found).toEqual(['log', 'kept,']);
    },
  },
  {
    name: 'a power failure at a sync keeps its writes, and no later ones',
    needs: ['event', ...DISK],
    async run(service) {
      const found = await crashAt(service, { actions: ['sync'], cutsPower: true }, { steps: TWO_COMMITS, file: 'log' });
      expect(found).toEqual(['log', 'kept,one,']);
    },
  },
  {
    name: 'a kill at a rename comes before the next write',
    needs: ['event', ...DISK],
    async run(service) {
      const steps: Step[] = [
        ['append', 'log', 'one,'],
        ['rename', 'log', 'log.1'],
        ['append', 'log.1', 'two,'],
      ];
      const found = await crashAt(service, { actions: ['write'], word: 'entry' }, { steps, file: 'log.1' });
      expect(found).toEqual(['directory entry log.#', 'kept,one,']);
    },
  },
  {
    name: 'a graceful stop lets the handlers of SIGTERM run, and kills a node that does not end',
    needs: ['process'],
    async run({ cluster, call, restart }) {
      const { terminate } = faultsOf(cluster, 'process');
      await call(['onTerm', 'append', 'log', 'goodbye'], ['onTerm', 'exit']);
      expect([await terminate?.('n1', PATIENCE_MS), await terminate?.('n1', 1)]).toEqual(['ended', undefined]);
      await restart();
      expect(await call(['onTerm', 'clocks'], ['read', 'log'])).toBe('goodbye');
      expect(await terminate?.('n1', 100)).toBe('killed');
      expect(cluster.view().up).toEqual(['n2']);
    },
  },
  {
    name: 'a torn write keeps a part of itself, and counts as lost',
    needs: DISK,
    async run({ call, cutPower }) {
      await call(...SYNCED_LOG, ['append', 'log', 'x'.repeat(100)]);
      const { writes, bytes = 0 } = (await cutPower('tear')) ?? {};
      expect([writes, bytes > 0 && bytes < 100]).toEqual([1, true]);
      expect(await call(['read', 'log'])).toBe(`kept,${'x'.repeat(100 - bytes)}`);
    },
  },
  {
    name: 'reorder keeps a sector although an earlier one is lost',
    needs: DISK,
    async run({ call, cutPower }) {
      const size = 64 * 512;
      await call(
        ['append', 'db', 'o'.repeat(size)],
        ['sync', 'db'],
        ['sync', '.'],
        ['write', 'db', 0, 'n'.repeat(size)],
      );
      const lost = await cutPower('reorder');
      const text = String(await call(['read', 'db']));
      expect(text).toMatch(/^(o{512}|n{512}){64}$/);
      expect(text).toContain('on');
      expect(lost?.bytes).toBe(text.replaceAll('n', '').length);
    },
  },
  {
    name: 'lose-names undoes what happened in a directory since its own sync',
    needs: DISK,
    async run({ call, cutPower }) {
      const file = (path: string): readonly Step[] => [
        ['append', path, path],
        ['sync', path],
      ];
      await call(['mkdir', 'a'], ['mkdir', 'b'], ['sync', '.'], ...file('a/deleted'), ...file('a/old'), ['sync', 'a']);
      await call(['unlink', 'a/deleted'], ['rename', 'a/old', 'a/renamed'], ...file('a/created'));
      await call(...file('b/created'), ['sync', 'b']);
      expect((await cutPower('lose-names'))?.writes).toBe(3);
      expect([await call(['list', 'a']), await call(['list', 'b'])]).toEqual([['deleted', 'old'], ['created']]);
      expect(await call(['read', 'a/deleted'])).toBe('a/deleted');
    },
  },
  {
    name: 'the next sync stores the writes of a failed one, but not those of a lost one',
    needs: DISK,
    async run({ cluster, call, cutPower }) {
      const { failSync, loseFsync } = faultsOf(cluster, 'disk');
      await call(...SYNCED_LOG);
      for (const [fail, text] of [
        [failSync, 'failed,'],
        [loseFsync, 'lost,'],
      ] as const) {
        await fail?.('n1', 1);
        expect(await call(['append', 'log', text], ['sync', 'log'])).toBe('EIO');
        expect(await fail?.('n1', 0)).toBe(1);
        expect(await call(['sync', 'log'])).toBe('done');
      }
      expect(await call(['read', 'log'])).toBe('kept,failed,lost,');
      expect(await cutPower('lose')).toEqual({ writes: 1, bytes: 5 });
      expect(await call(['read', 'log'])).toBe('kept,failed,');
    },
  },
  {
    name: 'a later write to the same page stores the writes of a lost sync',
    needs: DISK,
    async run({ cluster, call, cutPower }) {
      const { loseFsync } = faultsOf(cluster, 'disk');
      await call(...SYNCED_LOG);
      await loseFsync?.('n1', 1);
      expect(await call(['append', 'log', 'lost,'], ['sync', 'log'])).toBe('EIO');
      await loseFsync?.('n1', 0);
      await call(['append', 'log', 'end'], ['sync', 'log']);
      expect(await cutPower('lose')).toEqual({ writes: 0, bytes: 0 });
      expect(await call(['read', 'log'])).toBe('kept,lost,end');
    },
  },
  {
    name: 'a node may end while its disk is full, and keeps its files',
    needs: DISK,
    async run({ cluster, call, restart, sleep }) {
      const { full } = faultsOf(cluster, 'disk');
      await call(['append', 'log', 'kept,']);
      await full('n1', true);
      expect(await call(['append', 'log', 'refused,'])).toBe('ENOSPC');
      await call(['exit']);
      await until(() => !cluster.view().up.includes('n1'), sleep);
      await full('n1', false);
      await restart();
      expect(await call(['read', 'log'])).toBe('kept,');
    },
  },
];
