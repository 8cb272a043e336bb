/**
 * Sorts the events of nodes into crash points, and decides at which of them the next crash comes. A point is the kind of an
 * event, the kind before it, what is un-synced, and whether the cluster is recovering. crash-points.ts carries crashes out.
 */
import type { Random } from '../harness/core/random.ts';
import type { NodeId } from '../targets/runtime.ts';
import type { CrashFault } from './crash.ts';
import type { NodeEvent, Unsynced } from './node-event.ts';

/** With more points, their kinds contain data, such as a key. The others then count by their action alone. */
const MAX_POINTS = 500;
/** A point that a process passes so often will come again, so its crash can wait. */
const COMMON = 3;
/** Successful operations before the first crash, which needs data to lose, and between two crashes at common points. */
const CALM = { first: 20, least: 3 };
/** The clients must be served now and then, because only their reads show a loss. */
const MAX_IN_A_ROW = 3;

export interface Point {
  /** In the order in which they are tried. */
  readonly faults: readonly CrashFault[];
  crashes: number;
  isCommon: boolean;
}

export interface Moment {
  readonly event: NodeEvent;
  readonly unsynced: Unsynced;
  readonly isRecovering: boolean;
}

export class PointOrder {
  readonly #named: readonly CrashFault[];
  readonly #random: Random;
  readonly #points = new Map<string, Point>();
  /** Of each node since the last crash: its last event, and how often it has passed each point. */
  readonly #lives = new Map<NodeId, { before: string; readonly passes: Map<Point, number> }>();
  #inARow = 0;
  #repeats = 0;

  /** With `named` faults, it uses no others. */
  constructor(named: readonly CrashFault[], random: Random) {
    this.#named = named;
    this.#random = random;
  }

  get crashes(): { readonly [point: string]: number } {
    return Object.fromEntries([...this.#points].map(([name, { crashes }]) => [name, crashes]));
  }

  /** Call this for each event. */
  pass(moment: Moment): Point {
    const { node, action, kind } = moment.event;
    const life = this.#lives.get(node) ?? { before: '', passes: new Map<Point, number>() };
    this.#lives.set(node, life);
    const exact = nameOf(`${life.before}${action} ${kind}`, moment);
    const name = this.#points.has(exact) || this.#points.size < MAX_POINTS ? exact : nameOf(action, moment);
    // Without its kind, because messages come in any order. One that tells of un-synced data matters to the next step.
    const ofSend = moment.unsynced.data ? 'early send > ' : '';
    life.before = action === 'send' ? ofSend : `${action} ${kind} > `;
    const point = this.#points.get(name) ?? { faults: this.#faultsAt(moment), crashes: 0, isCommon: false };
    this.#points.set(name, point);
    const passes = (life.passes.get(point) ?? 0) + 1;
    life.passes.set(point, passes);
    point.isCommon ||= passes >= COMMON && !moment.isRecovering;
    return point;
  }

  /**
   * Returns the fault for this pass of the point, if it is due. `calm` counts the successes since the last crash was over.
   * Each crash at a point makes it wait longer, so that those which were tried least come first.
   */
  take(point: Point, calm: number): CrashFault | undefined {
    const isRepeat = point.crashes >= point.faults.length;
    const mustWait = isRepeat || point.isCommon || this.#inARow >= MAX_IN_A_ROW;
    const wanted = (isRepeat ? this.#patience : CALM.least) + point.crashes;
    if (this.#inARow === 0 ? calm < CALM.first : mustWait && calm < wanted) return undefined;
    this.#inARow = calm < CALM.least ? this.#inARow + 1 : 1;
    if (isRepeat) this.#repeats++;
    this.#lives.clear();
    return point.faults[point.crashes++ % point.faults.length];
  }

  /**
   * The calm before a state is tried again: 8, 24, 8, 72, 8, 24, 8, 216 and so on. Repeats meet other contents of the
   * files, and long waits reach what only an old process does, such as a compaction after 1,000 writes.
   */
  get #patience(): number {
    const next = this.#repeats + 1;
    return 8 * 3 ** Math.log2(next & -next);
  }

  #faultsAt(moment: Moment): readonly CrashFault[] {
    const named = this.#named;
    const wanted = distinctFaults(moment).filter((one) => (named.length > 0 ? named.includes(one) : one !== 'reorder'));
    return wanted.length > 0 ? this.#random.shuffle(wanted) : named.slice(0, 1);
  }
}

/** The faults that can leave different states of the disk at this moment. */
function distinctFaults({ event, unsynced: { data, names } }: Moment): readonly CrashFault[] {
  const worst: readonly CrashFault[] = names ? ['power', 'lose-names'] : ['power'];
  // A message changes no file. It may promise something, and then the worst state is the one that keeps the least.
  if (event.action === 'send') return worst;
  if (data) return [...worst, 'kill', 'last-write', 'torn', 'reorder'];
  return names ? [...worst, 'kill'] : worst;
}

/** `recovery: write log > sync log (unsynced names)` */
function nameOf(steps: string, { unsynced: { data, names }, isRecovering }: Moment): string {
  const what = data && names ? 'data and names' : data ? 'data' : 'names';
  return `${isRecovering ? 'recovery: ' : ''}${steps}${data || names ? ` (unsynced ${what})` : ''}`;
}
