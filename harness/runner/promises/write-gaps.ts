/**
 * Finds the times of a history in which clients tried in vain to write, while the same nodes were out and no fault disturbed
 * the others. It does not decide whether those were a majority, or are to blame.
 */

import { type FaultTimeline, faultEventOf, isHealing } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { outageOf, sparesOthers } from '../../../nemesis/aiming/outage.ts';
import type { FaultOp } from '../../../nemesis/faults.ts';
import { isOperatorRequest } from '../../../nemesis/operations/operator.ts';
import { isProbeStep, PROBE_FAULT } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { isSameList } from '../../core/lists.ts';
import { nsToMs } from '../../core/time.ts';
import type { ClusterProgress } from '../faults/progress.ts';

/** A write that has been open for a shorter time may be about to succeed. */
const UNANSWERED_MS = 1_000;

/** So many failures of a node are no accident. */
export const REPEATED_FAILURES = 3;

export interface WriteGap {
  readonly out: readonly NodeId[];
  /** When its first write began. A time in which nobody writes is no gap. */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** How long after that the last write began that each node did not accept. */
  readonly failedAfterMs: ReadonlyMap<NodeId, number>;
  /** The nodes of the failed writes that began after half of the time for recovery, once for each write. */
  readonly lateFailures: readonly NodeId[];
  readonly isOver: boolean;
}

interface GapOptions {
  readonly nodes: readonly NodeId[];
  readonly timeline: Pick<FaultTimeline, 'active'>;
  readonly progress: Pick<ClusterProgress, 'limitMs' | 'latestAnswer' | 'openWrites'>;
  /** If so, the success of a client whose first contact is out ends a gap, too. */
  readonly clientsFindLeader: boolean;
  /** The first write has succeeded since these nodes are out. */
  onServed(out: readonly NodeId[]): void;
  /** For the time for recovery, all operations were refused, as a cluster that works may do, too. */
  onRefusals(): void;
  /** For gaps of at least the time for recovery: at each further write that fails, and at their end. */
  onGap(gap: WriteGap): void;
}

export class WriteGaps {
  readonly #options: GapOptions;
  /** Undefined while a fault disturbs the other nodes. */
  #out: readonly NodeId[] | undefined = [];
  #changedMs = 0;
  /** Undefined until the first success: a client whose writes never work shows no standstill. */
  #writtenMs: number | undefined;
  #isServed = false;
  /** When the first failed write of this gap began, and the last ones, by node. */
  readonly #failed = new Map<NodeId, { readonly firstMs: number; readonly lastMs: readonly number[] }>();
  /** Nemeses whose decision has no outcome yet. */
  readonly #acting = new Set<string>();
  #hasEnded = false;

  constructor(options: GapOptions) {
    this.#options = options;
  }

  /** Whether a write has succeeded that began after the faults last changed. */
  get isServed(): boolean {
    return this.#isServed;
  }

  /** Call this for each event of the history, after the timeline and the progress have got it. */
  record(op: Op): void {
    if (this.#hasEnded && isProbeStep(faultEventOf(op)?.decision)) {
      this.#hasEnded = false;
      this.#out = undefined;
      this.#acting.clear();
    }
    if (this.#hasEnded) return;
    if (op.process === 'nemesis') this.#followFaults(op);
    else if (op.type !== 'invoke') this.#followWrites();
  }

  #followFaults(op: Op): void {
    const event = faultEventOf(op);
    const { timeline, nodes } = this.#options;
    if (event === undefined && !isHealing(op)) return;
    // `liveness` judges the time after the healing. A user's fault that has no end may last until then.
    this.#hasEnded = event === undefined || (event.phase === 'once' && !isOperatorRequest(event));
    const isProbe = timeline.active.some(
      ({ event: { nemesis, decision } }) => nemesis === PROBE_FAULT && !isProbeStep(decision),
    );
    // The wait of a probe is judged instead, which names the former victim.
    const out = isProbe ? undefined : cleanlyOut(timeline, nodes);
    // Another fault of a node that is out already changes nothing for the others.
    const isSame = out !== undefined && isSameList(out, this.#out);
    if (isSame && event !== undefined && event.phase !== 'once') return;
    if (event?.outcome !== undefined) this.#acting.delete(event.nemesis);
    else if (event?.decision !== undefined) this.#acting.add(event.nemesis);
    this.#report(nsToMs(op.time), true);
    this.#out = this.#acting.size === 0 ? out : undefined;
    this.#changedMs = nsToMs(op.time);
    this.#isServed = false;
  }

  #followWrites(): void {
    const answer = this.#options.progress.latestAnswer;
    if (!answer?.isWrite) return;
    const [{ node, server = node, invokedMs, endedMs, isOk }, out] = [answer, this.#out];
    if (isOk && (this.#options.clientsFindLeader || !out?.includes(server))) {
      this.#report(endedMs, true);
      this.#writtenMs = endedMs;
      if (out === undefined || this.#isServed || invokedMs < this.#changedMs) return;
      this.#isServed = true;
      this.#options.onServed(out);
    } else if (!isOk && !answer.mayBeService) {
      this.#noteFailure(answer);
      this.#report(endedMs, false);
    } else if (!isOk && out !== undefined && endedMs - this.#beganMs >= this.#options.progress.limitMs) {
      this.#options.onRefusals();
    }
  }

  get #beganMs(): number {
    return Math.max(this.#changedMs, this.#writtenMs ?? Number.POSITIVE_INFINITY);
  }

  #noteFailure({ node, invokedMs }: { readonly node: NodeId; readonly invokedMs: number }): void {
    if (this.#out?.includes(node)) return;
    const atMs = Math.max(invokedMs, this.#beganMs);
    const { firstMs = atMs, lastMs = [] } = this.#failed.get(node) ?? {};
    const latest = [...new Set([...lastMs, atMs])].sort((a, b) => b - a).slice(0, REPEATED_FAILURES);
    this.#failed.set(node, { firstMs: Math.min(firstMs, atMs), lastMs: latest });
  }

  #report(untilMs: number, isOver: boolean): void {
    const { progress, onGap } = this.#options;
    const out = this.#out;
    if (out !== undefined && untilMs - this.#beganMs >= progress.limitMs) {
      for (const write of progress.openWrites) if (untilMs - write.invokedMs >= UNANSWERED_MS) this.#noteFailure(write);
      const failed = [...this.#failed];
      const sinceMs = Math.min(...failed.map(([, { firstMs }]) => firstMs));
      const failedAfterMs = new Map(failed.map(([node, { lastMs }]) => [node, Math.max(...lastMs) - sinceMs]));
      const isLate = (ms: number): boolean => ms - sinceMs >= progress.limitMs / 2;
      const lateFailures = failed.flatMap(([node, { lastMs }]) => lastMs.filter(isLate).map(() => node));
      if (untilMs - sinceMs >= progress.limitMs) onGap({ out, sinceMs, untilMs, failedAfterMs, lateFailures, isOver });
    }
    if (isOver && this.#failed.size > 0) this.#failed.clear();
  }
}

/** The nodes that the active faults take out. Undefined if a fault also disturbs the other nodes. */
export function cleanlyOut(
  { active }: GapOptions['timeline'],
  nodes: readonly NodeId[],
): readonly NodeId[] | undefined {
  const taken: NodeId[] = [];
  const others: FaultOp[] = [];
  for (const { event } of active) {
    const fault = { f: event.f, value: event.decision ?? null };
    const outage = outageOf(fault, nodes);
    if (outage.isClean) taken.push(...outage.out);
    else others.push(fault);
  }
  const out = nodes.filter((node) => taken.includes(node));
  return others.every((fault) => sparesOthers(fault, out)) ? out : undefined;
}
