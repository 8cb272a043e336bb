/**
 * Tells from the reports of a simulated protocol whether some nodes are certainly enough to commit. A status has one list
 * of members, and does not show that it is joint or uncommitted. So they must be a majority of each list that may be in force.
 */

import { faultEventOf } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import type { Steps } from '../../../nemesis/aiming/steps.ts';
import { majorityOf } from '../../../nemesis/aiming/victims.ts';
import { nodesOf } from '../../../nemesis/decisions/decision.ts';
import { isChangeOfMembers } from '../../../nemesis/operations/operator.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { membersIn } from '../../../targets/target.ts';
import { isSameList } from '../../core/lists.ts';
import { nsToMs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { NEMESIS } from '../clients/open-client.ts';

/** One after the other, they commit the joint members, commit the new ones, and tell the followers so. */
const WRITES_TO_SETTLE = 3;
/** Any other kind of message from an operator may ask for members. */
const OTHER_REQUESTS: readonly string[] = ['snapshot', 'transfer'];

const keyOf = (members: readonly NodeId[]): string => members.toSorted().join();

export class Quorums {
  readonly #cluster: Pick<Cluster, 'nodes' | 'status'>;
  /** What leaders have reported and operators have asked for, since the members were last settled. */
  readonly #possible = new Map<string, readonly NodeId[]>();
  /** All that operators have asked for. A request may arrive after any number of writes, and more than once. */
  readonly #requested = new Map<string, readonly NodeId[]>();
  #unwatchedSteps: Pick<Steps, 'watch' | 'nowMs'> | undefined;
  #reported: readonly NodeId[] | undefined;
  #settling: { readonly sinceMs: number; readonly writes: number } | undefined;
  /** When a leader last reported other members. */
  changedMs = 0;

  constructor(cluster: Pick<Cluster, 'nodes' | 'status'>, steps?: Pick<Steps, 'watch' | 'nowMs'>) {
    this.#unwatchedSteps = steps;
    this.#cluster = cluster;
  }

  /** As the latest leader has reported them, also if it is down now. */
  get members(): readonly NodeId[] {
    return this.#reported ?? this.#cluster.nodes;
  }

  /** Call this for each event of the history. `writtenMs` is the start of the write that has succeeded with it. */
  record(op: Op, writtenMs?: number): void {
    if (op.type === 'invoke' || (op.type === 'ok' && this.#settling === undefined)) return;
    const nowMs = nsToMs(op.time);
    this.#look(nowMs);
    const request = { f: op.f, value: faultEventOf(op)?.decision ?? null };
    if (isChangeOfMembers(request)) {
      const wanted = nodesOf(request);
      this.#requested.set(keyOf(wanted), wanted);
      this.#unsettle(wanted, nowMs);
    }
    if (this.#settling === undefined || this.#reported === undefined || (writtenMs ?? -1) < this.#settling.sinceMs)
      return;
    this.#settling = { sinceMs: nowMs, writes: this.#settling.writes + 1 };
    if (this.#settling.writes < WRITES_TO_SETTLE) return;
    this.#settling = undefined;
    this.#possible.clear();
  }

  #look(nowMs: number): void {
    const statuses = this.#cluster.nodes.map((node) => this.#cluster.status(node));
    const members =
      membersIn(statuses).members ?? this.#reported ?? statuses.find((one) => one?.members?.length)?.members;
    if (members === undefined || isSameList(members, this.#reported)) return;
    if (this.#reported !== undefined && keyOf(members) !== keyOf(this.#reported)) {
      this.#unsettle(this.#reported, nowMs);
      this.#recallRequests(members, nowMs);
      this.changedMs = nowMs;
    }
    this.#reported = [...members];
  }

  #unsettle(members: readonly NodeId[], sinceMs: number): void {
    this.#possible.set(keyOf(members), members);
    this.#settling = { sinceMs, writes: 0 };
    this.#watchSteps();
  }

  /**
   * Counts each earlier request again whose joint members would be reported as `union`. From n1, n2 and n3, a change to
   * n4 and n5 looks like one to all five, and a change to n1 and n2 looks like none.
   */
  #recallRequests(union: readonly NodeId[], nowMs: number): void {
    const added = union.filter((node) => !this.members.includes(node));
    for (const wanted of this.#requested.values()) {
      const isPart = wanted.length < union.length && wanted.every((node) => union.includes(node));
      if (isPart && added.every((node) => wanted.includes(node))) this.#unsettle(wanted, nowMs);
    }
  }

  /** Late requests can change the members and change them back between two events of the history, which leaves them joint. */
  #watchSteps(): void {
    const steps = this.#unwatchedSteps;
    this.#unwatchedSteps = undefined;
    steps?.watch(({ isPrimary, members, from, cause }) => {
      if (isPrimary && members !== undefined && !isSameList(members, this.#reported)) this.#look(steps.nowMs());
      if (from === NEMESIS && !OTHER_REQUESTS.includes(cause)) this.#recallRequests(this.members, steps.nowMs());
    });
  }

  areMajority(nodes: readonly NodeId[]): boolean {
    if (this.#reported === undefined && this.#settling !== undefined) return false;
    return [this.members, ...this.#possible.values()].every(
      (members) => members.filter((node) => nodes.includes(node)).length >= majorityOf(members.length),
    );
  }

  /** Why these nodes may be unable to serve, although they run and reach each other. */
  doubtAbout(nodes: readonly NodeId[], hasLastingLeader = false): string | undefined {
    const [{ members }, statusOf] = [this, (node: NodeId) => this.#cluster.status(node)];
    const hasLeader = nodes.some(
      (node) => members.includes(node) && statusOf(node)?.primary && !statusOf(node)?.witness,
    );
    // A leader has to bring its members up to date. But a removed node that does not know it may disturb each election.
    const disagrees = (node: NodeId): boolean => {
      const own = statusOf(node)?.members ?? members;
      return (
        keyOf(own) !== keyOf(members) && (members.includes(node) ? !hasLeader : own.includes(node) && !hasLastingLeader)
      );
    };
    if (!this.areMajority(nodes) || nodes.some(disagrees)) return UNFINISHED_CHANGE;
    const needsWitness = !this.areMajority(nodes.filter((node) => !statusOf(node)?.witness));
    return needsWitness && !hasLeader ? 'only a witness may have had the newest entry' : undefined;
  }
}

export const UNFINISHED_CHANGE = 'a change of members may not have been finished';
