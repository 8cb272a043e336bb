/**
 * The table of saboteurs: each workload on a correct system, once with each saboteur in front of it. A cell must not be
 * valid, unless docs/limits.md says why the promise of the workload allows it.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { implies, type LevelName, levelNames } from '../../../checkers/isolation/levels.ts';
import { nemesisValue } from '../../../histories/faults.ts';
import type { Invocation, Op, Vocabulary } from '../../../histories/op.ts';
import type { AnyClient } from '../../../targets/client.ts';
import type { Opening, Target } from '../../../targets/target.ts';
import { targetNamed, workloadOf } from '../../definitions/names.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { runTest } from '../../runner/run.ts';
import * as ready from '../../workloads/ready.ts';
import { longFork, predicate, txnRegister, writeSkew } from '../../workloads/transactions.ts';
import type { Workload } from '../../workloads/workload.ts';
import * as objects from './memory-objects.ts';
import { type Apply, memoryServer } from './memory-server.ts';
import { type Layer, type Saboteur, saboteurs, saboteursOfHolders, saboteursOfKind } from './saboteurs.ts';

export interface Row {
  /** As in the table of docs/limits.md. */
  readonly name: string;
  readonly target: Target;
  readonly workload: string;
  readonly level?: LevelName;
  readonly settings?: { readonly [name: string]: string | number };
  /** The kinds of operation that write, and those whose answer shows the state. */
  readonly writes: readonly string[];
  readonly observes: readonly string[];
  /** A saboteur that finds no occasion: the clients of a barrier all ask before the first one is answered. */
  readonly without?: keyof typeof saboteurs;
  /** Another way in which operations reach the saboteur. In a recipe, the saboteur then gets those of the store. */
  readonly through?: (client: AnyClient, opening: Opening) => AnyClient;
}

const words = (text: string): readonly string[] => text.split(' ').filter((word) => word !== '');

/** A row for a ready workload, on one server that keeps its object in memory. */
function inMemory<V extends Vocabulary>(
  name: string,
  workload: Workload<V>,
  create: () => Apply<V>,
  roles: string,
): Row {
  const [writes = '', observes = ''] = roles.split('/');
  const target = memoryServer(workload, create);
  return { name, target, workload: workload.name, writes: words(writes), observes: words(observes) };
}

function builtIn(target: string, workload: string, roles: string, settings: Row['settings'] = {}): Row {
  const [writes = '', observes = ''] = roles.split('/');
  return {
    name: workload,
    target: targetNamed(target),
    workload,
    settings,
    writes: words(writes),
    observes: words(observes),
  };
}

const { never } = objects;
const SHORT_TTL = { 'ttl-ms': 300 };

export const readyRows: readonly Row[] = [
  inMemory('registers()', ready.registers(), () => objects.register(never), 'write cas / read cas'),
  inMemory(
    'registers({ cas: false })',
    ready.registers({ cas: false }),
    () => objects.readWriteRegister(never),
    'write / read',
  ),
  inMemory('counter()', ready.counter(), () => objects.counter(never), 'add / read'),
  inMemory('set()', ready.set({ reads: 0.1 }), () => objects.set(never), 'add / read'),
  inMemory(
    'set({ linearizable })',
    ready.set({ reads: 0.1, linearizable: true }),
    () => objects.set(never),
    'add / read',
  ),
  inMemory('queue()', ready.queue(), objects.queue('none'), 'enqueue / dequeue'),
  inMemory('queue({ redelivers })', ready.queue({ redelivers: true }), objects.queue('none'), 'enqueue / dequeue'),
  inMemory('uniqueIds()', ready.uniqueIds(), () => objects.ids(never), 'generate / generate'),
  inMemory('mutex()', ready.mutex(), () => objects.mutex(never), 'acquire release / acquire release'),
  inMemory('fencedLock()', ready.fencedLock(), () => objects.fencedLock(never), 'acquire release / acquire release'),
  inMemory('bank()', ready.bank(), () => objects.bank(never), 'transfer / read'),
  inMemory('bank({ strict })', ready.bank({ strict: true }), () => objects.bank(never), 'transfer / read'),
  inMemory('log()', ready.log(), objects.log('none'), 'append / poll'),
];

/** Recipes have the generators and checkers of these workloads, unless they have a row. */
export const builtInRows: readonly Row[] = [
  builtIn('paxos', 'consensus', 'propose / propose learn'),
  builtIn('elections', 'leadership', '/ whoLeads', { election: 'lease' }),
  builtIn('elections', 'greatest-leader', '/ whoLeads'),
  builtIn('raft', 'terms', '/ whoLeads'),
  builtIn('contenders', 'leadership-lease', '/ whoLeads'),
  builtIn('quorum', 'convergence', 'put remove / get replicas'),
  builtIn('quorum', 'last-write', 'put / get replicas'),
  builtIn('quorum', 'siblings', 'put remove / get replicas', { versions: 'vector' }),
  builtIn('quorum', 'exists', 'write / read exists'),
  builtIn('locks', 'reentrant-lock', 'acquire release / acquire release', { reentrant: 'on' }),
  builtIn('locks', 'lock', 'tryAcquire acquire renew release / info isLocked list', SHORT_TTL),
  builtIn('redlock', 'exclusive-lock', 'tryAcquire acquire renew release /', SHORT_TTL),
  builtIn('locks', 'fenced-counter', 'increment / read'),
  builtIn('locks', 'fenced-writes', 'tryAcquire store /', SHORT_TTL),
  builtIn('locks', 'scheduler', 'runJob / read'),
  builtIn('kv', 'key-value', 'put remove txn grant keepAlive revoke compact / range'),
  builtIn('kv', 'watch', 'put remove txn / range watch'),
  { ...builtIn('kv', 'barrier-recipe', 'enter / enter'), without: 'answers an old value' },
  builtIn('kv', 'discovery-recipe', 'announce / find'),
  builtIn('kv', 'configuration-recipe', 'change / follow'),
];

function transactionsAt<V extends Vocabulary>(workload: Workload<V>, levels: readonly LevelName[]): readonly Row[] {
  const create = () => objects.store((states) => states.at(-1)) as unknown as Apply<V>;
  return levels.map((level) => ({ ...inMemory(workload.name, workload, create, 'writing / reading'), level }));
}

const SOME_LEVELS: readonly LevelName[] = ['read-uncommitted', 'serializable', 'strict-serializable'];

export const transactionRows = {
  short: transactionsAt(ready.listAppend(), SOME_LEVELS),
  rest: [
    ...transactionsAt(
      ready.listAppend(),
      levelNames.filter((level) => !SOME_LEVELS.includes(level)),
    ),
    ...transactionsAt(txnRegister, levelNames),
    // All of its transactions write.
    ...transactionsAt(writeSkew, SOME_LEVELS).map((row) => ({ ...row, observes: [] })),
    ...transactionsAt(longFork, SOME_LEVELS),
    ...transactionsAt(predicate, SOME_LEVELS),
  ],
};

/** Of a transaction: whether it writes. The table does not ask the workload, which could be wrong about it. */
function kindOf({ f, value }: Invocation): string {
  if (f !== 'txn' || !Array.isArray(value)) return f;
  return value.some(([step]) => step !== 'r') ? 'writing' : 'reading';
}

/** The rows of the table "What a workload lets pass": names of workloads, of saboteurs, and a reason. */
function allowedByDocs(): readonly (readonly [workloads: string, saboteurs: string])[] {
  const page = readFileSync(new URL('../../../docs/limits.md', import.meta.url), 'utf8');
  const [, section = ''] = page.split('## What a workload lets pass');
  const lines = (section.split('\n## ')[0] ?? '').split('\n').filter((line) => line.startsWith('| '));
  return lines.map((line) => [line.split('|')[1] ?? '', line.split('|')[2] ?? '']);
}

function isAllowed({ name, level }: Row, saboteur: string): boolean {
  return allowedByDocs().some(([workloads, allowed]) => {
    const [, below] = /below `([\w-]+)`/.exec(workloads) ?? [];
    const isOfLevel = below === undefined || (level !== undefined && !implies(level, below as LevelName));
    const isNamed = workloads.includes(`\`${name}\``) || (level !== undefined && workloads.includes('transactions'));
    return isNamed && isOfLevel && allowed.includes(saboteur);
  });
}

function behind(layer: Layer, client: AnyClient): AnyClient {
  return { invoke: (operation) => layer(operation, (sent) => client.invoke(sent)), close: () => client.close() };
}

/** Five simulated seconds, in which one node is paused for a moment, or none if `nemesis` says so. */
export async function runCell(row: Row, saboteur: Saboteur, nemesis = 'pause:n1@2') {
  let [isAfterFault, strikes] = [false, 0];
  let runtime: Opening['runtime'];
  const layer = saboteur({
    writes: (operation) => row.writes.includes(kindOf(operation)),
    observes: (operation) => row.observes.includes(kindOf(operation)),
    isAfterFault: () => isAfterFault,
    strike: () => void strikes++,
    wait: (ms) => new Promise((resolve) => runtime?.timers.after(ms, resolve)),
  });
  const workload = workloadOf(row.target, row.workload);
  const { recipe } = workload;
  const { through = (client) => client } = row;
  const open = (options: Opening): AnyClient => {
    runtime ??= options.runtime;
    return through(behind(layer, row.target.open(options)), options);
  };
  const target: Target =
    recipe === undefined || row.through !== undefined
      ? { ...row.target, open }
      : {
          ...row.target,
          workloads: [{ ...workload, recipe: { ...recipe, open: (...given) => behind(layer, recipe.open(...given)) } }],
        };
  const plan = planOf({
    ...DEFAULTS,
    target,
    workload: row.workload,
    ...(row.level && { level: row.level }),
    settings: row.settings ?? {},
    nodes: row.target.name === 'memory-server' ? 1 : 3,
    concurrency: '6',
    opsPerKey: 20,
    nemesis,
    // Holders of locks mostly wait.
    timeLimitSeconds: /lock/.test(row.target.name) ? 15 : 5,
    recoverySeconds: row.target.name === 'memory-server' ? 4 : 15,
    rate: row.target.name === 'memory-server' ? 60 : 100,
    seed: 1,
  });
  const onOp = (op: Op): void => {
    isAfterFault ||= nemesisValue(op)?.decision !== undefined;
  };
  return { result: await runTest(plan, { store: null, target, onOp }), strikes };
}

function cellsOf(row: Row): readonly (readonly [string, Saboteur])[] {
  const kinds = [...new Set([...row.writes, ...row.observes])];
  const ofKinds = kinds.flatMap((kind) =>
    Object.entries(saboteursOfKind((operation) => kindOf(operation) === kind)).map(
      ([name, saboteur]) => [`${kind} ${name}`, saboteur] as const,
    ),
  );
  const isPossible = (name: string): boolean =>
    (row.writes.length > 0 || (!name.endsWith('write') && !name.endsWith('twice'))) &&
    (row.observes.length > 0 || !name.startsWith('answers'));
  return [...Object.entries(saboteurs).filter(([name]) => isPossible(name) && name !== row.without), ...ofKinds];
}

export function testRows(rows: readonly Row[]): void {
  describe.each(rows.map((row) => [[row.name, row.level].filter(Boolean).join(' at '), row] as const))(
    '%s',
    (_, row) => {
      test('is valid without a saboteur', async () => {
        const { result } = await runCell(row, () => (operation, send) => send(operation));
        expect(Object.values(result.checkers).filter(({ valid }) => valid !== true)).toEqual([]);
      });

      test.each(cellsOf(row))('%s', async (name, saboteur) => {
        const { result, strikes } = await runCell(row, saboteur, name.includes('without a fault') ? 'none' : undefined);
        expect(strikes).toBeGreaterThan(0);
        if (!isAllowed(row, name)) expect(result.valid).not.toBe(true);
      });
    },
  );
}

/** The cells of the saboteurs of holders, for those rows that renew leases. */
export function testHolders(rows: readonly Row[]): void {
  describe.each(rows.filter(({ writes }) => writes.includes('renew')))('a holder in $name', (row) => {
    test.each(Object.entries(saboteursOfHolders))('%s', async (_name, saboteur) => {
      const { result } = await runCell(row, saboteur);
      expect(result.checkers.belief?.valid).toBe(false);
      expect(JSON.stringify(result.checkers.belief)).toContain('but its lease was safe only until');
    });
  });
}
