/**
 * Reads back what was acknowledged, at the end of a trial. The reads are ordinary operations of new clients, and the
 * checkers give the verdict. This file only decides whether the next trial may begin.
 */
import type { Invocation } from '../../../histories/op.ts';
import type { CheckResult } from '../../../nemesis/scenarios/waits.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Json } from '../../core/json.ts';
import { REREAD_DELAY_MS, RETRY_DELAY_MS } from '../../workloads/ending.ts';
import type { Reading } from '../../workloads/readings.ts';
import type { Patience } from './patience.ts';

export interface Readers extends Patience {
  readonly contacts: readonly NodeId[];
  /** Resolves with undefined unless the read succeeds. */
  read(node: NodeId, invocation: Invocation): Promise<Json | undefined>;
  /** Called before each pause while something is missing. */
  onMissing(pauseMs: number): void;
}

/** Followers may refuse to read. So a reading is done if one node has all of it, and no node has last answered with less. */
export async function reread(readings: readonly Reading[], readers: Readers): Promise<CheckResult | 'missing'> {
  const { contacts, limitNs, nowNs, sleep, isOver } = readers;
  let open = readings.map((reading) => ({ reading, answers: new Map<NodeId, boolean>() }));
  const isDone = ({ answers }: (typeof open)[number]): boolean =>
    answers.size > 0 && [...answers.values()].every(Boolean);
  const readAt = async (node: NodeId, at: number): Promise<void> => {
    // Each node begins at another place, so that the nodes share the readings for which one is enough.
    const first = Math.floor((at * open.length) / contacts.length);
    for (const { reading, answers } of [...open.slice(first), ...open.slice(0, first)]) {
      if (answers.get(node) || (reading.isOneEnough && answers.size > 0)) continue;
      const askedNs = nowNs();
      const isComplete = await reading.isComplete((invocation) => readers.read(node, invocation));
      if (isComplete !== undefined) answers.set(node, isComplete);
      else answers.delete(node);
      // A node that lets reads time out would take that long for each of them.
      if (isOver() || (isComplete === undefined && nowNs() - askedNs > SLOW_NS)) return;
    }
  };
  for (const beganNs = nowNs(); !isOver();) {
    const isLast = nowNs() - beganNs >= limitNs;
    await Promise.all(contacts.map(readAt));
    open = open.filter((one) => !isDone(one));
    if (isOver()) break;
    if (open.length === 0) return 'passed';
    const isMissing = open.some(({ answers }) => answers.size > 0);
    if (isLast) return isMissing ? 'missing' : 'failed';
    const pauseMs = nowNs() - beganNs < SLOW_NS ? RETRY_DELAY_MS : REREAD_DELAY_MS;
    if (isMissing) readers.onMissing(pauseMs);
    await sleep(pauseMs);
  }
  return 'skipped';
}

const SLOW_NS = 1e9;
