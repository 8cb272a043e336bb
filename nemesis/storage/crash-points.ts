/**
 * Crashes nodes at the points that point-order.ts chooses, and lets the clients read and write in between. Each crash is
 * recorded as an ordinary decision of `crash`, so reproductions and shrinking need nothing of this file.
 *
 * Replicas can hide the damage of one node. So all of them lose power together, and a minority often stays down until the
 * next crash. Example: n3 is down, and n1 and n2 acknowledge a write. Then n1 crashes, and only n1 and n3 start again.
 */
import type { NodeId } from '../../targets/runtime.ts';
import { cueOf } from '../aiming/cue.ts';
import { NODE_ACTIONS, type NodeEvent, type Unsynced } from '../aiming/node-event.ts';
import { namedOrAll, type Shape, selectsKind } from '../decisions/parameters.ts';
import type { ChosenCrash, PointContext, PointSearch } from '../nemesis.ts';
import { KILL, killNemesis } from '../processes/kill.ts';
import { type CrashFault, POINT_FAULTS, PointOrder } from './point-order.ts';

type CrashShape = Shape<string, 'down'>;

/** Long enough for the answers that are under way to arrive. */
const DOWN_MS = 5;
const ABSENCE = {
  probability: 0.8,
  /** A cluster that does not serve within this time may need all of its nodes. */
  limitMs: 5_000,
};
/** Longer outages get at most this share of the time, because a run that is mostly an outage says little. */
const OUTAGE = { shortMs: 200, share: 0.4 };
/** Replicas recover slowly if such outages have taken more than this share of the time. */
const SLOW_SHARE = OUTAGE.share / 2;

export const hasOnlyPoints = ({ words }: Pick<CrashShape, 'words'>): boolean =>
  words.includes('points') || words.includes('kill-then-power');

/** Takes the value of `--nemesis`. */
export const namesPoints = (nemeses: string): boolean =>
  nemeses.split(',').some((text) => text.startsWith('crash:') && hasOnlyPoints({ words: text.split(/[:+@]/) }));

export const POINTS = 'crash:points';

/** The widest search whose faults are all allowed, if there is one. Only the files of services have names to lose. */
export function pointsWithin(isAllowed: (name: string) => boolean, hasNames: boolean): string | undefined {
  if (isAllowed(POINTS)) return POINTS;
  const words = POINT_FAULTS.filter((word) => (hasNames || word !== 'lose-names') && isAllowed(`${POINTS}+${word}`));
  return words.length === 0 ? undefined : [POINTS, ...words].join('+');
}

export function pointSearch(shape: CrashShape, named: readonly CrashFault[]): PointSearch {
  const isOptional = !hasOnlyPoints(shape);
  const mayKill = named.length === 0 || named.includes('kill');
  const leavesNodesOut = !isOptional && mayKill && !shape.words.includes('one') && !shape.words.includes('all');
  return {
    nemeses: leavesNodesOut ? [killNemesis(KILL, undefined)] : [],
    isOptional,
    begin(context) {
      const faults: readonly CrashFault[] = shape.words.includes('kill-then-power') ? ['kill'] : named;
      const groups = context.view().services?.map(({ nodes }) => nodes) ?? [context.victims];
      const isReplicated = leavesNodesOut && context.hasFiles === true && groups.some(({ length }) => length > 2);
      const order = new PointOrder(faults, context.random, { isReplicated });
      const search = new Search({ shape, order, leavesNodesOut, isReplicated }, context);
      context.intercept((event, unsynced) => search.choose(event, unsynced));
      return () => order.crashes;
    },
  };
}

interface Options {
  readonly shape: CrashShape;
  readonly order: PointOrder;
  readonly leavesNodesOut: boolean;
  readonly isReplicated: boolean;
}

class Search {
  readonly #options: Options;
  readonly #context: PointContext;
  #phase: 'down' | 'recovering' | 'reading back' | 'serving' = 'serving';
  /** The number of successes when this phase began. */
  #successes = 0;
  #successesAtRestart = 0;
  #restarts = 0;
  #outageSinceMs = 0;
  readonly #startMs: number;
  /** The sum of the longer outages. */
  #outagesMs = 0;
  #absent: readonly NodeId[] = [];
  #needsAllNodes = false;
  #awaitsPowerFailure = false;

  constructor(options: Options, context: PointContext) {
    this.#options = options;
    this.#context = context;
    this.#startMs = context.nowMs();
  }

  choose(event: NodeEvent, unsynced: Unsynced): ChosenCrash | undefined {
    const { shape, order, isReplicated } = this.#options;
    const isSelected =
      this.#context.victims.includes(event.node) &&
      namedOrAll(shape.words, NODE_ACTIONS).includes(event.action) &&
      selectsKind(shape.kind, event.kind);
    if (this.#phase === 'down' || !isSelected) return undefined;
    this.#advance();
    const isRecovering = this.#phase === 'recovering';
    const calm = this.#phase === 'serving' ? this.#context.successes() - this.#successes : 0;
    // A key is read back before its next write, whose sync would store what the kill has left.
    const hasRead = this.#phase === 'serving' || (!isRecovering && event.action === 'write');
    if (this.#awaitsPowerFailure) return hasRead ? this.#crash(event, 'power') : undefined;
    const served = this.#context.successes() - this.#successesAtRestart;
    const isSlow = isReplicated && this.#outagesExceed(SLOW_SHARE);
    const fault = order.pass({ event, unsynced, isRecovering, calm, served, isSlow });
    return fault && this.#crash(event, fault);
  }

  #advance(): void {
    const { successes, isReadBack, nowMs } = this.#context;
    if (this.#phase === 'recovering' && successes() > this.#successes) {
      const outageMs = nowMs() - this.#outageSinceMs;
      if (outageMs > OUTAGE.shortMs) this.#outagesMs += outageMs;
      this.#enter('reading back');
    }
    // The calm before the next crash counts only once the outages are within their share.
    if (this.#phase === 'serving' && this.#outagesExceed(OUTAGE.share)) this.#successes = successes();
    if (this.#phase === 'reading back' && isReadBack()) this.#enter('serving');
  }

  #outagesExceed(share: number): boolean {
    return this.#outagesMs > share * (this.#context.nowMs() - this.#startMs);
  }

  #enter(phase: 'recovering' | 'reading back' | 'serving'): void {
    this.#phase = phase;
    this.#successes = this.#context.successes();
  }

  #crash(event: NodeEvent, fault: CrashFault): ChosenCrash {
    const { shape } = this.#options;
    const { name, victims, view } = this.#context;
    const service = view().services?.find(({ nodes }) => nodes.includes(event.node));
    const replicas = victims.filter((node) => service?.nodes.includes(node) ?? true);
    const absent = this.#phase === 'serving' ? this.#drawAbsent(event.node, replicas) : this.#absent;
    // Another nemesis may have started an absent node, which is now halted.
    const nodes = shape.words.includes('one')
      ? [event.node]
      : replicas.filter((node) => node === event.node || !absent.includes(node));
    if (this.#phase !== 'recovering') this.#outageSinceMs = this.#context.nowMs();
    this.#phase = 'down';
    this.#awaitsPowerFailure = fault === 'kill' && shape.words.includes('kill-then-power');
    const value = { nemesis: name, fault, nodes, ...cueOf(event, 0), downMs: shape.numbers.down ?? DOWN_MS };
    return {
      op: { f: 'start-crash', value },
      // The other faults need the disk exactly as it is now.
      cutsPower: fault === 'power' || fault === 'lose-names',
      restarting: () => {
        this.#leaveOut(absent);
        this.#enter('recovering');
        this.#successesAtRestart = this.#successes;
        this.#limitAbsence();
      },
    };
  }

  /** The largest minority, of nodes that may have what the crashed one has lost. */
  #drawAbsent(crashed: NodeId, replicas: readonly NodeId[]): readonly NodeId[] {
    const { random, view } = this.#context;
    const { leavesNodesOut, isReplicated } = this.#options;
    if (!leavesNodesOut || this.#needsAllNodes || !random.chance(isReplicated ? 1 : ABSENCE.probability)) return [];
    const { up, members = replicas } = view();
    const others = members.filter((node) => node !== crashed && replicas.includes(node) && up.includes(node));
    return random.sample(others, Math.min(others.length, Math.floor((members.length - 1) / 2)));
  }

  #leaveOut(absent: readonly NodeId[]): void {
    if (absent === this.#absent) return;
    const inject = (f: string, nodes: readonly NodeId[]): void => {
      if (nodes.length > 0) this.#context.inject({ f, value: { nemesis: KILL, nodes, aimedBy: this.#context.name } });
    };
    inject('stop-kill', this.#absent);
    inject('start-kill', absent);
    this.#absent = absent;
  }

  #limitAbsence(): void {
    const [absent, restart] = [this.#absent, ++this.#restarts];
    if (absent.length === 0) return;
    this.#context.after(ABSENCE.limitMs, () => {
      if (absent !== this.#absent || this.#phase === 'down') return;
      this.#advance();
      // After further crashes in a row, the cluster has not had the whole time.
      this.#needsAllNodes = this.#phase !== 'serving' && restart === this.#restarts;
      this.#leaveOut([]);
    });
  }
}
