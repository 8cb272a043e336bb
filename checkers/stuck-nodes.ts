/**
 * Finds the nodes that have served a read side by side with others, and fail it for the whole recovery while another node
 * serves it, such as a replica that no longer follows its primary. A system has reasons to refuse a change, but none to refuse
 * such a read. It uses only the operations, so a reproduction is judged as its run was. `liveness` makes the verdict.
 */
import type { Invocation, Op } from '../histories/op.ts';
import { Servers } from './servers.ts';
import { type Attempt, attemptsIn, hasFailedThroughout, WAITED_SHARE } from './unserved-keys.ts';

export interface AskedNodes {
  /** The node that a process contacts according to the plan. */
  contactOf(process: number): string;
  /** The functions that change nothing. */
  readonly reads: readonly string[];
}

export interface StuckNode {
  readonly node: string;
  readonly kind: string;
  readonly attempts: readonly Attempt[];
}

interface Options extends AskedNodes {
  /** The position of the healing in the history. */
  readonly healed: number;
  readonly recoveryNs: number;
  kindOf(operation: Invocation): string;
}

/** The reads have to last only for this share of the time, because the writes before them may wait for an election. */
const ASKED_SHARE = 0.5;

export function stuckNodes(history: readonly Op[], options: Options): readonly StuckNode[] {
  const { healed, recoveryNs, reads, kindOf, contactOf } = options;
  const [load, ending] = [history.slice(0, healed), history.slice(healed + 1)];
  const servers = new Servers(kindOf, contactOf);
  for (const op of load) servers.record(op);
  const contactIn = ({ process }: Op): string => contactOf(Number(process));
  const writersIn = (events: readonly Op[], unnamed?: typeof contactIn) =>
    new Set(events.flatMap((op) => (op.type === 'ok' && !reads.includes(op.f) ? [op.node ?? unnamed?.(op)] : [])));
  // Its role has changed, so it may be a primary that has fenced itself. A client of the recovery may have left its contact.
  const formerWriters = writersIn(load, contactIn).difference(writersIn(ending));
  const dueNs = (history[healed]?.time ?? 0) + recoveryNs * WAITED_SHARE;
  const lastReads = attemptsIn(ending).filter(({ call }) => reads.includes(call.f));
  const isOk = ({ end }: Attempt): boolean => end?.type === 'ok';
  return [...Map.groupBy(lastReads, ({ call }) => kindOf(call))].flatMap(([kind, ofKind]) => {
    if (!ofKind.some(isOk)) return [];
    return [...Map.groupBy(ofKind, ({ call }) => contactIn(call))].flatMap(([node, attempts]) => {
      const isOwed =
        !formerWriters.has(node) &&
        attempts.every(({ call }) => servers.isPeer(node, call) && !servers.isSelective(node, call));
      const lastNs = Math.max(...attempts.map(({ call, end = history.at(-1) ?? call }) => end.time));
      const hadTime = lastNs >= dueNs && hasFailedThroughout(attempts, history, recoveryNs * ASKED_SHARE);
      return isOwed && hadTime && !attempts.some(isOk) ? { node, kind, attempts } : [];
    });
  });
}
