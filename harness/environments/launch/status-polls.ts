/**
 * Polls the status of each node of a service. Where a poll is dear, the nodes of a calm cluster take turns. The first change
 * that one of them shows has all of them asked at each look again.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';

/** What a simulated node shows while its polls get no answer. */
export const NO_STATUS: NodeStatus = { role: 'node', primary: false };

export interface StatusControl {
  /** A reproduction may have lost some replicas. */
  readonly nodes: readonly NodeId[];
  /** If present, a calm cluster gets about one poll in this time. Otherwise each node is asked at each look. */
  readonly calmPollMs?: number | undefined;
  status(node: NodeId): Promise<NodeStatus | undefined>;
  nowMs(): number;
  /** Waits until the next look. */
  pause(before: 'status'): Promise<void>;
  /** Undefined while the node is down. */
  running(node: NodeId): RunningService | undefined;
  isStopped(): boolean;
}

interface RunningService {
  /** Another object after each restart, which can happen between two looks. Needed with `calmPollMs`. */
  readonly incarnation?: object;
  isPaused(): boolean;
  setStatus(status: NodeStatus | undefined): void;
}

/** Longer than a report needs to count as steady (runner/promises/status-reports.ts). */
const CALM_AFTER_MS = 500;
/** The claim of a leader may have to outlast a write by a second, and then needs another answer. */
const NEW_LEADER_MS = 1_500;
/** For each node, in a cluster of any size. */
const LONGEST_ROUND_MS = 500;

export function pollStatuses(control: StatusControl): void {
  const turns = control.calmPollMs === undefined ? undefined : new Turns(control, control.calmPollMs);
  for (const node of control.nodes) void poll(control, node, turns);
}

/** A paused node keeps its last status. */
async function poll(control: StatusControl, node: NodeId, turns: Turns | undefined): Promise<void> {
  while (!control.isStopped()) {
    const running = control.running(node);
    if (running === undefined || running.isPaused()) turns?.see(node, undefined);
    else if (turns?.isDue(node, running) ?? true) {
      const status = await control.status(node);
      turns?.see(node, status && { status, incarnation: running.incarnation });
      if (!running.isPaused()) running.setStatus(status);
    }
    await control.pause('status');
  }
}

interface Answer {
  readonly status: NodeStatus;
  readonly incarnation: object | undefined;
}

interface Seen extends Answer {
  readonly sinceMs: number;
  round: number;
}

/** A cluster is calm if the nodes that answer have one leader and the highest term so far, and none has changed lately. */
class Turns {
  readonly #control: StatusControl;
  readonly #roundMs: number;
  /** Without the nodes that are down, paused or silent. */
  readonly #seen = new Map<NodeId, Seen>();
  #highestTerm = Number.NEGATIVE_INFINITY;
  #calmFromMs = Infinity;

  constructor(control: StatusControl, pollMs: number) {
    this.#control = control;
    this.#roundMs = Math.min(control.nodes.length * pollMs, LONGEST_ROUND_MS);
  }

  isDue(node: NodeId, { incarnation }: RunningService): boolean {
    const [seen, nowMs] = [this.#seen.get(node), this.#control.nowMs()];
    if (seen === undefined || seen.incarnation !== incarnation || nowMs < this.#calmFromMs) return true;
    return seen.round !== this.#roundOf(node) || (seen.status.primary && nowMs < seen.sinceMs + NEW_LEADER_MS);
  }

  see(node: NodeId, answer: Answer | undefined): void {
    const [seen, nowMs, round] = [this.#seen.get(node), this.#control.nowMs(), this.#roundOf(node)];
    if (seen !== undefined) seen.round = round;
    if (seen?.incarnation === answer?.incarnation && factsOf(seen) === factsOf(answer)) return;
    if (answer === undefined) this.#seen.delete(node);
    else this.#seen.set(node, { ...answer, sinceMs: nowMs, round });
    if (Number(answer?.status.term) > this.#highestTerm) this.#highestTerm = Number(answer?.status.term);
    this.#calmFromMs = this.#agree() ? nowMs + CALM_AFTER_MS : Infinity;
  }

  #agree(): boolean {
    const all = [...this.#seen.values()].map(({ status }) => status);
    // Rounded terms may hide a fall.
    const isBehind = ({ term, exactTerm }: NodeStatus) => exactTerm !== undefined || Number(term) < this.#highestTerm;
    return all.filter(({ primary }) => primary).length === 1 && !all.some(isBehind);
  }

  #roundOf(node: NodeId): number {
    const { nodes } = this.#control;
    return Math.floor(this.#control.nowMs() / this.#roundMs + nodes.indexOf(node) / nodes.length);
  }
}

/** Without the length of the log and the details, which change with each write. */
function factsOf(answer: Answer | undefined): string | undefined {
  if (answer === undefined) return undefined;
  const { role, primary, term, exactTerm, shards, members, witness } = answer.status;
  return [role, primary, term, exactTerm, shards, members, witness].join(' ');
}
