/**
 * Injects power failures and disk faults; docs/2-basics/faults.md says what each one means. Synced data survives a power failure,
 * so any number of nodes may fail at the same time. Plain `disk` does not make syncs fail or fill disks, because only
 * targets that handle these errors can survive them. `disk:corrupt`, which damages synced data, is in corrupt.ts.
 * Victims may follow a shape, or stand alone: `disk:torn-write+n1+n3`, `disk:primaries`.
 */
import { excerptOf, UserError } from '../../harness/core/errors.ts';
import type { Json } from '../../harness/core/json.ts';
import type { Random } from '../../harness/core/random.ts';
import { duration } from '../../harness/core/wording.ts';
import type { NodeId } from '../../targets/runtime.ts';
import {
  actOnAll,
  affectedNodes,
  drawProbability,
  drawVictims,
  logUniform,
  type NodeSpec,
  parseNodeSpec,
  sum,
} from '../aiming/victims.ts';
import { fieldsOf, inTurns, isStop, nodesOf, numberOf, textOf, wordOf } from '../decisions/decision.ts';
import { type DiskState, type Faults, fileDamages, type LostWrites } from '../faults.ts';
import type { ClusterView, FaultOp, FaultOutcome, Nemesis } from '../nemesis.ts';
import { type BuiltInFamily, type Forms, ofNodes } from '../traits.ts';
import { corrupt, corruptions, corruptionText } from './corrupt.ts';

type DiskNeeds = Pick<Faults, 'disk' | 'process'>;

interface DiskFault {
  readonly summary: string;
  draw(random: Random, view: ClusterView): Readonly<Record<string, Json>>;
  begin(faults: DiskNeeds, op: FaultOp): Promise<FaultOutcome>;
  end(faults: DiskNeeds, op: FaultOp): Promise<FaultOutcome>;
  /** What is said of its nodes. */
  readonly begins: Forms | ((op: FaultOp) => Forms);
  readonly ends: Forms;
}

export const POWER_IS_BACK: Forms = ['has power again', 'have power again'];
const WORKS_AGAIN: Forms = ['has a working disk again', 'have working disks again'];
const RESTARTED: Forms = ['is restarted with a working disk', 'are restarted with working disks'];

const restarts = (op: FaultOp): boolean => fieldsOf(op).restarts === true;

/** `what` continues `n1 loses power`. */
const powerFailure = (kind: DiskState, what: string, summary: string): DiskFault => ({
  summary,
  draw: () => ({}),
  begin: (faults, op) => cutPower(faults, nodesOf(op), kind),
  end: restart,
  begins: [`loses power ${what}`, `lose power ${what.replace(' its ', ' their ')}`],
  ends: POWER_IS_BACK,
});

const FAULTS = {
  'lose-unsynced': powerFailure('lose', 'and its unsynced writes', 'power failures that lose every un-synced write'),
  'lose-unsynced+all': powerFailure(
    'lose',
    'and its unsynced writes',
    'the same on all nodes at once, so that no replica keeps what was lost; not part of plain `disk`',
  ),
  'torn-write': powerFailure(
    'tear',
    'during a write',
    'power failures in the middle of a write: the disk keeps some of the un-synced pages and appended bytes',
  ),
  'last-write': powerFailure(
    'keep-last',
    'and its unsynced writes before the last one',
    'power failures that keep the last write and lose the un-synced ones before it; `torn-write` includes them',
  ),
  reorder: powerFailure(
    'reorder',
    'and some unsynced sectors',
    'power failures after which any of the un-synced sectors are on the disk; for real systems, not part of plain `disk`',
  ),
  'lose-names': powerFailure(
    'lose-names',
    'and its unsynced writes and file names',
    'power failures that also lose names of files unless their directory was synced; for real systems',
  ),
  'slow-sync': {
    summary: 'syncs take 5 ms to 2 s longer',
    draw: (random) => ({ delayMs: logUniform(5, 2_000, random) }),
    begin: (faults, op) => slowSync(faults, op, numberOf(op, 'delayMs')),
    end: (faults, op) => slowSync(faults, op, 0),
    begins(op) {
      const more = `${duration(numberOf(op, 'delayMs'))} more per sync`;
      return [`needs ${more}`, `need ${more}`];
    },
    ends: WORKS_AGAIN,
  },
  'fail-sync': {
    summary: '5 % to 80 % of syncs fail with an error; not part of plain `disk`',
    draw: (random) => ({ probability: drawProbability(random) }),
    begin: (faults, op) => failSync(faults, op, numberOf(op, 'probability')),
    end: async (faults, op) => restartEnded(faults, op, await failSync(faults, op, 0)),
    begins: ['sometimes fails to sync', 'sometimes fail to sync'],
    ends: WORKS_AGAIN,
  },
  'lost-fsync': {
    summary: 'syncs fail and drop their writes, then the power fails; for real systems, not part of plain `disk`',
    draw: (random) => ({ probability: drawProbability(random) }),
    begin: async (faults, op) => ({ bites: sum(await loseFsync(faults, nodesOf(op), numberOf(op, 'probability'))) }),
    async end(faults, op) {
      const nodes = nodesOf(op);
      return showDropped(faults, nodes, sum(await loseFsync(faults, nodes, 0)));
    },
    begins: ['drops the writes of syncs that fail', 'drop the writes of syncs that fail'],
    ends: ['loses power and the writes of failed syncs', 'lose power and the writes of failed syncs'],
  },
  full: {
    summary: 'the disk is full: syncs fail with ENOSPC; not part of plain `disk`',
    draw: (_, { recoversFromFiles }) => (recoversFromFiles ? { restarts: true } : {}),
    begin: (faults, op) => full(faults, op, true),
    async end(faults, op) {
      const refusals = await actOnAll(nodesOf(op), (node) => faults.disk.full(node, false));
      const refused = nodesOf(op).filter((_, index) => refusals[index] !== 0);
      // A node that has ignored ENOSPC answers from its memory until it has to read its files.
      if (restarts(op)) await actOnAll(refused, (node) => faults.process.kill(node));
      return restartEnded(faults, op, { bites: sum(refusals) });
    },
    begins: ['has a full disk', 'have full disks'],
    ends: WORKS_AGAIN,
  },
  hang: {
    summary: 'no sync ends until the fault is healed; not part of plain `disk`',
    draw: () => ({}),
    begin: (faults, op) => hang(faults, nodesOf(op), true),
    end: (faults, op) => hang(faults, nodesOf(op), false),
    begins: ['has a disk that hangs', 'have disks that hang'],
    ends: WORKS_AGAIN,
  },
} as const satisfies Record<string, DiskFault>;
const KINDS = Object.keys(FAULTS) as readonly (keyof typeof FAULTS)[];
/** The faults of plain `disk` and of `all` for programs. More entries would change the history of every seed. */
const PLAIN_DISK_KINDS: typeof KINDS = ['lose-unsynced', 'torn-write', 'slow-sync'];
const SHAPES_OF_SERVICES: typeof KINDS = ['reorder', 'lose-names', 'lost-fsync'];

export const FAILED_SYNC = 'disk:fail-sync';
export const POWER_OF_ONE = 'disk:lose-unsynced+one';

/** For lists of shapes. */
const EXAMPLES = {
  'lose-unsynced+n1+n3': 'after any shape, or alone: the nodes that it hits, as for `kill`',
  'corrupt+n1+flipped-bit+files=*.log': `only files that match; the damages are ${fileDamages.join(', ')}`,
};

const NEEDS = ['disk', 'process'] as const;

export const disk = diskFamily(PLAIN_DISK_KINDS);
/** Without `reorder`, after which a server such as Redis refuses to start, although it has lost nothing that it synced. */
export const diskOfServices = diskFamily([...PLAIN_DISK_KINDS, 'lose-names']);

function diskFamily(plainKinds: typeof KINDS): BuiltInFamily<'disk' | 'file' | 'process'> {
  const summary = 'cuts the power of nodes so that un-synced writes are lost or torn, and slows syncs';
  return {
    summary,
    needs: NEEDS,
    shapes: { ...Object.fromEntries(KINDS.map((kind) => [kind, FAULTS[kind].summary])), ...corruptions, ...EXAMPLES },
    describe(op, detail) {
      if (Object.hasOwn(corruptions, textOf(op, 'fault'))) return corruptionText(op, detail.changed);
      const { begins, ends } = faultOf(op);
      return ofNodes(nodesOf(op), typeof begins === 'function' ? begins(op) : begins, restarts(op) ? RESTARTED : ends);
    },
    takesService: true,
    stopsNodes: true,
    isCostly: true,
    undrawnShapes: ['last-write', 'fail-sync', 'hang', 'corrupt', ...SHAPES_OF_SERVICES],
    powerShape: 'lose-unsynced',
    baselines: ({ hasRealDisks }) =>
      hasRealDisks ? [] : [{ name: 'power failure of all', nemesis: 'disk:lose-unsynced+all', length: 'brief' }],
    of(shape, services) {
      if (shape === undefined) return diskNemesis('disk', summary, plainKinds);
      const name = `disk:${shape}`;
      const [first, ...words] = shape.split('+');
      if (first === 'corrupt') return corrupt(words, services);
      if (shape.includes('files='))
        throw new UserError(
          `nemesis ${excerptOf(name)}: only disk:corrupt takes files=, because the other faults hit the whole disk`,
        );
      const whole = KINDS.find((known) => known === shape);
      if (whole !== undefined) return diskNemesis(name, FAULTS[whole].summary, [whole]);
      const kind = KINDS.find((known) => known === first);
      const spec = parseNodeSpec(kind === undefined ? shape : words.join('+'), services);
      return spec && diskNemesis(name, kind ? FAULTS[kind].summary : summary, kind ? [kind] : plainKinds, spec);
    },
  };
}

function diskNemesis(name: string, summary: string, kinds: typeof KINDS, spec?: NodeSpec): Nemesis<'disk' | 'process'> {
  const draw = (view: ClusterView, random: Random) => {
    const fault = random.pick(kinds);
    // Only running nodes: a power failure of a stopped node would be counted but have no effect.
    const onlyDelays = fault === 'slow-sync' || fault === 'hang';
    const spared = FAULTS[fault].ends === POWER_IS_BACK ? view.keepingPower?.() : undefined;
    const possible = view.up.filter(
      (node) => (onlyDelays || !view.realDisks?.includes(node)) && !spared?.includes(node),
    );
    const nodes = drawVictims(fault.endsWith('+all') ? 'all' : spec, view, possible, random);
    return { fault, nodes, ...FAULTS[fault].draw(random, view) };
  };
  return {
    name,
    summary,
    needs: NEEDS,
    ...(kinds.some((kind) => SHAPES_OF_SERVICES.includes(kind)) && { needsService: true }),
    bites: 'power failures and disturbed syncs',
    bitesBesidePower: 'syncs slowed or failed',
    next: inTurns(name, draw, ['fault', 'nodes', 'restarts']),
    invoke: (faults, op) => (isStop(op) ? faultOf(op).end(faults, op) : faultOf(op).begin(faults, op)),
    async heal(faults, nodes) {
      if (kinds.includes('hang')) return hang(faults, nodes, false);
      if (kinds.includes('lost-fsync')) return healLostFsync(faults, nodes);
      const slowed = await actOnAll(nodes, (node) => faults.disk.slowSync(node, 0));
      const failed = await actOnAll(nodes, (node) => faults.disk.failSync(node, 0));
      const refused = await actOnAll(nodes, (node) => faults.disk.full(node, false));
      // Start the nodes last, so that their disks work again when they read them.
      const started = await affectedNodes(nodes, (node) => faults.process.start(node));
      return { bites: sum(slowed) + sum(failed) + sum(refused), detail: { started } };
    },
  };
}

export async function cutPower({ disk }: DiskNeeds, nodes: readonly NodeId[], kind: DiskState) {
  const lost = await actOnAll(nodes, async (node): Promise<LostWrites> => {
    if (disk.powerFailure !== undefined) return disk.powerFailure(node, kind);
    if (kind === 'lose') return { writes: await disk.loseUnsynced(node), bytes: 0 };
    if (kind === 'tear') return { writes: 0, bytes: await disk.tearUnsynced(node) };
    throw new Error(`these disks have no power failures of the kind ${kind}`);
  });
  const writesLost = sum(lost.map(({ writes }) => writes));
  const bytesLost = sum(lost.map(({ bytes }) => bytes));
  const disks = nodes.flatMap((node, at) => {
    const record = lost[at]?.record;
    return record ? { node, ...record } : [];
  });
  const detail = { writesLost, ...(kind === 'tear' && { bytesLost }), ...(disks.length > 0 && { disks }) };
  // Every node counts, even if it had no un-synced writes: its power failed.
  return { bites: lost.length, detail };
}

function loseFsync({ disk }: DiskNeeds, nodes: readonly NodeId[], probability: number): Promise<number[]> {
  return actOnAll(nodes, async (node) => {
    if (disk.loseFsync === undefined) throw new Error('these disks cannot drop the writes of a failed sync');
    return disk.loseFsync(node, probability);
  });
}

/** Dropped writes stay readable, so only a power failure shows that they are gone. Only failed syncs count as bites. */
async function showDropped(faults: DiskNeeds, nodes: readonly NodeId[], failedSyncs: number): Promise<FaultOutcome> {
  const { detail } = await cutPower(faults, nodes, 'lose');
  const started = await affectedNodes(nodes, (node) => faults.process.start(node));
  return { bites: failedSyncs, detail: { ...detail, started } };
}

async function healLostFsync(faults: DiskNeeds, nodes: readonly NodeId[]): Promise<FaultOutcome> {
  const failed = await loseFsync(faults, nodes, 0);
  const hit = nodes.filter((_, index) => failed[index] !== 0);
  const { detail } = await cutPower(faults, hit, 'lose');
  const started = await affectedNodes(nodes, (node) => faults.process.start(node));
  return { bites: sum(failed), detail: { ...(hit.length > 0 && detail), started } };
}

async function restart({ process }: DiskNeeds, op: FaultOp): Promise<FaultOutcome> {
  return { bites: 0, detail: { started: await affectedNodes(nodesOf(op), (node) => process.start(node)) } };
}

/** Many systems end themselves when their disk fails. */
async function restartEnded({ process }: DiskNeeds, op: FaultOp, outcome: FaultOutcome): Promise<FaultOutcome> {
  const started = await affectedNodes(nodesOf(op), (node) => process.start(node));
  return started.length === 0 ? outcome : { ...outcome, detail: { started } };
}

async function slowSync({ disk }: DiskNeeds, op: FaultOp, delayMs: number): Promise<FaultOutcome> {
  return { bites: sum(await actOnAll(nodesOf(op), (node) => disk.slowSync(node, delayMs))) };
}

async function hang({ disk }: DiskNeeds, nodes: readonly NodeId[], isHung: boolean): Promise<FaultOutcome> {
  const held = await actOnAll(nodes, async (node) => {
    if (disk.hang === undefined) throw new Error('these disks cannot hang');
    return disk.hang(node, isHung);
  });
  return { bites: sum(held) };
}

async function failSync({ disk }: DiskNeeds, op: FaultOp, probability: number): Promise<FaultOutcome> {
  return { bites: sum(await actOnAll(nodesOf(op), (node) => disk.failSync(node, probability))) };
}

async function full({ disk }: DiskNeeds, op: FaultOp, isFull: boolean): Promise<FaultOutcome> {
  return { bites: sum(await actOnAll(nodesOf(op), (node) => disk.full(node, isFull))) };
}

const faultOf = (op: FaultOp): DiskFault => FAULTS[wordOf(op, 'fault', KINDS, 'disk fault')];
