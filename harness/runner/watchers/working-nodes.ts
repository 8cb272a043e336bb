/**
 * Finds the nodes that nobody has seen working after the faults, such as followers that no client asks. A node has worked if
 * a client got a success from it, or if a bare majority with it accepted a write. Each other node is listed as not tried, and
 * has to answer its `status` again. `liveness` judges the nodes whose clients were not served.
 */
import { damagedNodes, hadFaults, isRecoveryOver } from '../../../checkers/nemesis.ts';
import { unknown } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { type FaultEvent, faultEventOf, fieldsIn, isHealing } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { PROBE_FAULT } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { isService, type NodeStatus } from '../../../targets/target.ts';
import { secondsToNs } from '../../core/time.ts';
import { joinNames } from '../../core/wording.ts';
import { NO_STATUS } from '../../environments/launch/status-polls.ts';
import { countsAsWrite } from '../../workloads/workload.ts';
import { contactOf, contactsOf, hasOwnNodes, replicaGroups } from '../clients/contacts.ts';
import type { Recovery } from '../clients/recovery.ts';
import { ofHarness } from '../verdict/checklist.ts';
import { UNSEEN_NODES } from '../verdict/tested.ts';
import type { Notes, WatchedRun, Watcher } from './watcher.ts';

export const NODE_STATUS = 'node-status';

/** A node keeps its status until a poll times out. After this time, the same object is a new answer of a user's function. */
const LONGEST_POLL_NS = secondsToNs(5);

interface Healing {
  readonly timeNs: number;
  readonly statuses: ReadonlyMap<NodeId, NodeStatus | undefined>;
  readonly damaged: ReadonlySet<string>;
}

export class WorkingNodes implements Watcher {
  readonly #run: WatchedRun;
  readonly #recovery: Pick<Recovery, 'movedTo'>;
  readonly #groups: readonly (readonly NodeId[])[];
  readonly #seen = new Set<NodeId>();
  /** The times of the operations that began during a probe or after the healing, and the nodes that their clients name. */
  readonly #open = new Map<number, { readonly timeNs: number; server?: NodeId }>();
  /** The nodes that have ever answered their status, those that did so as followers, and those that did so after the healing. */
  readonly #answered = { ever: new Set<NodeId>(), asFollower: new Set<NodeId>(), again: new Set<NodeId>() };
  /** The nodes that the present probe has paused. */
  #bystanders: readonly unknown[] | undefined;
  /** Undefined before the healing, and in a run without faults. */
  #healing: Healing | undefined;
  #hasUnnamedAnswer = false;
  #silent: readonly NodeId[] = [];

  constructor(run: WatchedRun, recovery: Pick<Recovery, 'movedTo'>) {
    this.#run = run;
    this.#recovery = recovery;
    this.#groups = replicaGroups(run.test.target.services, run.cluster.nodes);
  }

  /** Call this before the answer is recorded. */
  noteServer(process: number, node: NodeId): void {
    const open = this.#open.get(process);
    if (open !== undefined) open.server = node;
  }

  record(op: Op): void {
    const { process, type, time } = op;
    if (process === 'nemesis') {
      const event = faultEventOf(op);
      if (event !== undefined) this.#followFault(event);
      if (isHealing(op, 'done') && this.#run.hasBegunHealing()) this.#beginRecovery(time);
    } else if (type === 'invoke') {
      if (this.#healing ?? this.#bystanders) this.#open.set(process, { timeNs: time });
    } else {
      const open = this.#open.get(process);
      this.#open.delete(process);
      // What takes no time has not left its client, such as the crash of a lock's holder.
      if (open !== undefined && type === 'ok' && time > open.timeNs) this.#succeeded(op, process, open.server);
    }
  }

  #followFault({ nemesis, phase, decision, outcome }: FaultEvent): void {
    this.tick();
    const paused = fieldsIn(decision)?.nodes;
    const isProbe = nemesis === PROBE_FAULT && phase === 'start' && outcome && this.#run.hasBegunHealing();
    this.#bystanders = isProbe && Array.isArray(paused) ? paused : undefined;
    if (this.#healing === undefined) this.#open.clear();
  }

  #beginRecovery(timeNs: number): void {
    const { history, cluster } = this.#run;
    if (!hadFaults(history)) return;
    const statuses = new Map(cluster.nodes.map((node) => [node, this.#statusOf(node)]));
    this.#healing = { timeNs, statuses, damaged: damagedNodes(history) };
    this.#open.clear();
  }

  #succeeded({ f }: Op, process: number, named: NodeId | undefined): void {
    const { test, cluster } = this.#run;
    if (this.#bystanders !== undefined) {
      const members = countsAsWrite(test.workload, f) ? (cluster.view().members ?? cluster.nodes) : [];
      for (const node of members) if (!this.#bystanders.includes(node)) this.#seen.add(node);
      return;
    }
    // The client of a service names its node by itself, unless it has used the addresses of several.
    if (named === undefined && isService(test.target) && contactsOf(test).length > 1) this.#hasUnnamedAnswer = true;
    else this.#seen.add(named ?? this.#recovery.movedTo(process % test.plan.concurrency) ?? contactOf(test, process));
  }

  /** Only the status of a service is an answer over the network. */
  #statusOf(node: NodeId): NodeStatus | undefined {
    const status = isService(this.#run.test.target) ? this.#run.cluster.status(node) : undefined;
    return status === NO_STATUS ? undefined : status;
  }

  tick(): void {
    const [{ cluster }, { ever, asFollower, again }, healing] = [this.#run, this.#answered, this.#healing];
    for (const node of cluster.nodes) {
      const status = this.#statusOf(node);
      if (!status) continue;
      ever.add(node);
      if (!status.primary) asFollower.add(node);
      if (healing === undefined) continue;
      if (status !== healing.statuses.get(node) || cluster.clock.now() - healing.timeNs > LONGEST_POLL_NS)
        again.add(node);
    }
  }

  /** Waits for at most `--recovery` seconds after the healing. */
  isPending(): boolean {
    const [{ test, cluster }, healing] = [this.#run, this.#healing];
    if (healing === undefined || test.target.promises?.nodesReturn === false) return false;
    this.tick();
    const { ever, asFollower, again } = this.#answered;
    // A status such as GET /leader has no answer from a follower.
    const answering = this.#groups.filter((group) => group.some((node) => asFollower.has(node))).flat();
    const owing = answering.filter((node) => ever.has(node) && !again.has(node) && !this.#seen.has(node));
    if (owing.length === 0) return false;
    const { up, members = cluster.nodes } = cluster.view();
    const due = owing.filter((node) => up.includes(node) && members.includes(node) && !healing.damaged.has(node));
    if (cluster.clock.now() - healing.timeNs < secondsToNs(test.plan.recoverySeconds)) return due.length > 0;
    this.#silent = due.filter((node) => !this.#statusOf(node));
    return false;
  }

  items(): readonly NamedVerdict[] {
    if (this.#silent.length === 0) return [];
    const because =
      `${joinNames(this.#silent)} may not have recovered: in the ${this.#run.test.plan.recoverySeconds} s after all faults were healed, ` +
      'no client was served there, and status got no answer any more. If a node is only slow, raise --recovery. ' +
      'If it may stay out until an operator comes, write promises: { nodesReturn: false } in the target.';
    return ofHarness({ [NODE_STATUS]: unknown(because) });
  }

  conclude(): Notes {
    const { history } = this.#run;
    const unseen = this.#groups.flat().filter((node) => !this.#seen.has(node));
    if (this.#healing === undefined || unseen.length === 0 || !isRecoveryOver(history)) return {};
    return { notReached: [`${UNSEEN_NODES}${joinNames(unseen)}, which no client saw working${this.#advice}`] };
  }

  get #advice(): string {
    const { test } = this.#run;
    const { length } = contactsOf(test);
    if (this.#hasUnnamedAnswer) return ' (let the client name the node that answers)';
    return hasOwnNodes(test) && test.plan.concurrency < length ? ` (raise --concurrency to ${length})` : '';
  }
}
