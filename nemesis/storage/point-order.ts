/**
 * Sorts the events of nodes into crash points, and decides at which of them the next crash comes. A point is the kind of an
 * event, the kind before it, what is un-synced, and whether the cluster is recovering. crash-points.ts carries crashes out.
 */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeEvent, Unsynced } from '../aiming/node-event.ts';
import { sum } from '../aiming/victims.ts';

export const FAULTS = ['power', 'torn', 'last-write', 'lose-names', 'reorder', 'kill', 'pause'] as const;
export type CrashFault = (typeof FAULTS)[number];
/** Those that a search uses unless its shape names some. */
export const POINT_FAULTS: readonly CrashFault[] = ['power', 'torn', 'last-write', 'lose-names', 'kill'];

/** With more points, their kinds contain data, such as a key. The others then count by their action alone. */
const MAX_POINTS = 500;
/** A point that comes so often, and at most so many operations apart, will soon come again. So its crash can wait. */
const COMMON = { passes: 3, apart: 10 };
/**
 * The least numbers of successful operations between crashes. The first crash needs a `long` calm, to have data to lose.
 * So does the one after a kill: many engines serve what a killed process has left in the page cache, and sync it only with
 * their next write. That loses no acknowledged write, so only `kill-then-power` looks for it.
 */
const CALM = { long: 20, least: 3 };
/** The clients must be served now and then, because only their reads show a loss. */
const MAX_IN_A_ROW = 3;
/**
 * The damage of a replica shows only if an absent node has missed the same writes. So more operations pass between crashes,
 * and each state with un-synced data gets several tries. To pay for that, all sends with a clean disk are one point.
 */
const REPLICATED = { calm: 10, tries: 3 };
/**
 * Replicas that recover slowly leave a run the time for only a few of their points. A series of crashes mostly costs one
 * election, however long it is, so more come in a row. A common point waits some operations for each rank that it is behind.
 */
const SLOW = { inARow: 6, operationsPerRank: 10 };

interface Point {
  /** In the order in which they are tried. */
  readonly faults: readonly CrashFault[];
  readonly isOfRecovery: boolean;
  /** In [0, 1). It orders points with equally many crashes, so that each run begins with other ones. */
  readonly tieBreak: number;
  crashes: number;
  isCommon: boolean;
}

export interface Moment {
  readonly event: NodeEvent;
  readonly unsynced: Unsynced;
  readonly isRecovering: boolean;
  /** The number of successful operations since the last crash was over. */
  readonly calm: number;
  /** The same since the recovery, so with the time in which clients read their keys back. Default: `calm`. */
  readonly served?: number;
  /** The cluster has replicas, and its outages take much of the run. */
  readonly isSlow?: boolean;
}

const hasUntriedState = ({ faults, crashes }: Point): boolean => crashes < faults.length;
const weightOf = (point: Point): number => (hasUntriedState(point) ? 1 / (1 + point.crashes) : 0);
const rankOf = ({ crashes, tieBreak }: Point): number => crashes + tieBreak;

export class PointOrder {
  readonly #named: readonly CrashFault[];
  readonly #random: Random;
  readonly #isReplicated: boolean;
  readonly #points = new Map<string, Point>();
  /** Since the last crash: the last event of each node, and how often each point was passed. */
  readonly #before = new Map<NodeId, string>();
  readonly #passes = new Map<Point, number>();
  /** The points of the last recovery that was complete. */
  #recovery: readonly Point[] = [];
  /** So many rare points pass first. Otherwise each run would try only the first steps of a recovery or a compaction. */
  #skips = { recovery: 0, load: 0 };
  #needsLongCalm = true;
  /** Records behind a torn one show only at the next start, which has to come before a compaction repairs the file. */
  #followUp = Infinity;
  #inARow = 0;
  #repeats = 0;

  /** With `named` faults, it uses no others. */
  constructor(named: readonly CrashFault[], random: Random, { isReplicated = false } = {}) {
    this.#isReplicated = isReplicated;
    this.#named = named;
    this.#random = random;
  }

  get crashes(): { readonly [point: string]: number } {
    return Object.fromEntries([...this.#points].map(([name, { crashes }]) => [name, crashes]));
  }

  /** Call this for each event. Returns the fault, if a crash is due there. */
  pass(moment: Moment): CrashFault | undefined {
    const { calm, served = calm, isRecovering } = moment;
    const point = this.#pointOf(moment);
    const passes = (this.#passes.get(point) ?? 0) + 1;
    this.#passes.set(point, passes);
    point.isCommon ||= !isRecovering && passes >= COMMON.passes && calm <= passes * COMMON.apart;
    const followsUp = served >= this.#followUp && !this.#needsLongCalm;
    if ((isRecovering && passes > 1) || !(followsUp || this.#isDue(point, moment))) return undefined;
    this.#inARow = calm < CALM.least ? this.#inARow + 1 : 1;
    if (!hasUntriedState(point) && !followsUp) this.#repeats++;
    if (!isRecovering) this.#recovery = [...this.#passes.keys()].filter(({ isOfRecovery }) => isOfRecovery);
    const fault = point.faults[point.crashes++ % point.faults.length];
    this.#needsLongCalm = fault === 'kill' && this.#named.join() !== 'kill';
    if (!isRecovering) this.#followUp = Infinity;
    if (fault === 'torn' && !followsUp) this.#followUp = this.#random.between(4, 8);
    this.#beginAgain();
    return fault;
  }

  /** In place of `pass`, if no crash has to wait for clients: each state once, and then `moreTears` other torn writes. */
  passAtOnce(event: NodeEvent, unsynced: Unsynced, moreTears: number): CrashFault | undefined {
    const point = this.#pointOf({ event, unsynced, isRecovering: false, calm: 0 });
    const { faults } = point;
    if (point.crashes >= faults.length + (faults.includes('torn') ? moreTears : 0)) return undefined;
    this.#beginAgain();
    return faults[point.crashes++] ?? 'torn';
  }

  #pointOf(moment: Moment): Point {
    const { node, action, kind } = moment.event;
    const isLikeOthers = this.#isReplicated && action === 'send' && !moment.unsynced.data && !moment.unsynced.names;
    const exact = nameOf(isLikeOthers ? action : `${this.#before.get(node) ?? ''}${action} ${kind}`, moment);
    const name = this.#points.has(exact) || this.#points.size < MAX_POINTS ? exact : nameOf(action, moment);
    // Messages come in any order, and each pair of them would be a point.
    this.#before.set(node, action === 'send' ? '' : `${action} ${kind} > `);
    const known = this.#points.get(name);
    if (known !== undefined) return known;
    const point = {
      faults: this.#faultsAt(moment),
      isOfRecovery: moment.isRecovering,
      tieBreak: this.#random.fork(name).float(),
      crashes: 0,
      isCommon: false,
    };
    this.#points.set(name, point);
    return point;
  }

  /** Each crash at a point makes it wait longer, or less likely, so that those which were tried least come first. */
  #isDue(point: Point, { calm, isSlow }: Moment): boolean {
    if (this.#needsLongCalm && calm < CALM.long) return false;
    if (!hasUntriedState(point)) return calm >= this.#patience + point.crashes;
    if (point.isCommon) {
      const waited = calm - (this.#isReplicated ? REPLICATED.calm : CALM.least) - point.crashes;
      return waited >= 0 && (!isSlow || waited >= SLOW.operationsPerRank * this.#ranksBehind(point));
    }
    if (this.#inARow >= (isSlow ? SLOW.inARow : MAX_IN_A_ROW) && calm < CALM.least) return false;
    const phase = point.isOfRecovery ? 'recovery' : 'load';
    this.#skips[phase] -= weightOf(point);
    return this.#skips[phase] < 0;
  }

  /** Among the common points that were passed since the last crash. Otherwise each run would take the most frequent ones. */
  #ranksBehind(point: Point): number {
    const rivals = this.#passes.keys().filter((one) => one.isCommon && hasUntriedState(one));
    return rankOf(point) - Math.min(...rivals.map(rankOf));
  }

  #beginAgain(): void {
    this.#before.clear();
    this.#passes.clear();
    const rare = [...this.#points.values()].filter(({ isCommon, isOfRecovery }) => !isCommon && !isOfRecovery);
    const random = this.#random;
    this.#skips = {
      // The first recovery shows how long one is.
      recovery: this.#recovery.length === 0 ? Infinity : random.float() * sum(this.#recovery.map(weightOf)),
      // Mostly few, because many rare points never come again.
      load: random.float() ** 2 * (1 + sum(rare.map(weightOf))),
    };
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
    const wanted = distinctFaults(moment).filter((one) => (named.length > 0 ? named : POINT_FAULTS).includes(one));
    if (wanted.length === 0) return named.slice(0, 1);
    const length = this.#isReplicated && moment.unsynced.data && !moment.isRecovering ? REPLICATED.tries : 1;
    return Array.from({ length }, () => this.#random.shuffle(wanted)).flat();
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
