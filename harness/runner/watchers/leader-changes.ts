/**
 * Finds the failovers of a run in the statuses that nodes report. Waits, trials and summaries all ask here. Services are
 * polled, so a leader that lasts less than the interval is missed.
 *
 * A node that names its shards takes over each one that another node had. Without these names, the nodes that lead at the
 * first fault are the *holders*, and a failover is a node that takes the place of one of them.
 */

import { FaultTimeline, faultEventOf, LOAD_OVER } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { SERVICE, waitOf } from '../../../histories/trials.ts';
import { outageOf } from '../../../nemesis/aiming/outage.ts';
import { NEW_LEADER } from '../../../nemesis/scenarios/waits.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import type { Notes, Watcher } from './watcher.ts';

export interface Takeover {
  readonly timeNs: number;
  /** Undefined if the statuses show only that the former leader has lost its place. */
  readonly node: NodeId | undefined;
}

interface Report {
  readonly role: string;
  readonly primary: boolean;
  readonly term: number | undefined;
  readonly shards: readonly string[] | undefined;
  readonly timeNs: number;
}

interface Watched {
  readonly nodes: readonly NodeId[];
  /** See `Target.replicas`. */
  readonly replicas?: readonly NodeId[] | undefined;
  nowNs(): number;
}

export class LeaderChanges implements Watcher {
  /** From the first fault on. The elections of a new cluster show nothing about faults. */
  readonly takeovers: Takeover[] = [];
  /** The longest time from the fault of a leader to its failover. */
  longestNs = 0;
  readonly #watched: Watched;
  readonly #timeline = new FaultTimeline();
  readonly #last = new Map<NodeId, Report>();
  readonly #shards = new Map<string, NodeId>();
  /** The oldest first. */
  #holders: readonly NodeId[] = [];
  /** Successors that were seen before the holder whose place they have taken has stepped down. */
  #early = 0;
  /** Takeovers that only a new term or role has shown, by the former holder. Its return as a follower confirms one. */
  readonly #unconfirmed = new Map<NodeId, Takeover>();
  #hasLeaders = false;
  #isServed = false;
  #hasWaitedInVain = false;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  /** Undefined if no node has ever reported that it leads. */
  get count(): number | undefined {
    return this.#hasLeaders ? this.takeovers.length : undefined;
  }

  /** For "Not tried". */
  get blindSpots(): readonly string[] {
    if (this.#holders.length < 2 || !this.#hasWaitedInVain) return [];
    return ['counting takeovers by nodes that lead already, because the status names no shards'];
  }

  conclude(): Notes {
    return { notReached: this.blindSpots, isLeaderless: !this.#hasLeaders };
  }

  record(op: Op): void {
    if (op.process !== 'nemesis') return;
    const wait = waitOf(op);
    const isFault = faultEventOf(op)?.decision !== undefined;
    if (this.#isServed && (isFault || op.f === LOAD_OVER.f)) this.#settle();
    if (isFault || wait?.isMet === false) this.#isServed = false;
    if (wait?.for === SERVICE) this.#isServed = wait.isMet && this.#timeline.active.length === 0;
    this.#hasWaitedInVain ||= wait?.for === NEW_LEADER && !wait.isMet;
    this.#timeline.record(op);
  }

  see(node: NodeId, status: NodeStatus): void {
    const { role, primary, term } = status;
    const last = this.#last.get(node);
    const shards = Array.isArray(status.shards) ? status.shards.map(String) : undefined;
    const isSame = last?.primary === primary && last.term === term && last.role === role;
    if ((isSame && last.shards?.join() === shards?.join()) || this.#watched.replicas?.includes(node) === false) return;
    this.#last.set(node, { role, primary, term, shards, timeNs: this.#watched.nowNs() });
    this.#hasLeaders ||= primary;
    if (shards !== undefined) this.#seeShards(node, shards, last?.shards ?? []);
    else if (this.#timeline.faults.length === 0)
      this.#holders = this.#leading.length > 0 ? this.#leading : this.#holders;
    else if (!primary) this.#seeFollower(node);
    else if (this.#holders.includes(node)) this.#seeHolder(node, last);
    // A server that leads from its start, such as each of several independent ones, has replaced nobody.
    else if (last === undefined || this.#holders.length === 0) this.#holders = [...this.#holders, node];
    else if (!last.primary || last.term !== term) this.#seeSuccessor(node);
  }

  get #leading(): readonly NodeId[] {
    return [...this.#last].flatMap(([node, { primary, shards }]) => (primary && !shards ? node : []));
  }

  #seeShards(node: NodeId, shards: readonly string[], before: readonly string[]): void {
    for (const shard of shards.filter((one) => !before.includes(one))) {
      const former = this.#shards.get(shard) ?? node;
      this.#shards.set(shard, node);
      if (former !== node && this.#timeline.faults.length > 0) this.#add(node, former);
    }
  }

  #seeFollower(node: NodeId): void {
    this.#unconfirmed.delete(node);
    if (this.#early === 0 || !this.#holders.includes(node)) return;
    this.#early--;
    this.#holders = this.#holders.filter((one) => one !== node);
  }

  /** A leader whose term or role changes while another one is out has taken over its shards, too. */
  #seeHolder(node: NodeId, last: Report | undefined): void {
    if (!last?.primary || this.#holders.length === 1 || this.#outSinceNs(node) !== undefined) return;
    const former = this.#holders.find((one) => this.#outSinceNs(one) !== undefined);
    if (former !== undefined) this.#unconfirmed.set(former, this.#add(node, former));
  }

  /** The term was one of the whole cluster: it is a follower that has taken over. */
  #withdrawUnconfirmed(): void {
    for (const [former, takeover] of this.#unconfirmed) {
      if (this.#outSinceNs(former) === undefined) continue;
      this.takeovers.splice(this.takeovers.indexOf(takeover), 1);
      this.#holders = [...this.#holders, former];
    }
    this.#unconfirmed.clear();
  }

  #seeSuccessor(node: NodeId): void {
    if (!this.#unconfirmed.has(node)) this.#withdrawUnconfirmed();
    const holders = this.#holders;
    const former =
      holders.length === 1
        ? holders[0]
        : (holders.find((one) => this.#outSinceNs(one) !== undefined) ??
          holders.find((one) => !this.#last.get(one)?.primary));
    if (former === undefined) this.#early++;
    this.#holders = [...holders, node];
    this.#add(node, former);
  }

  /** The healed cluster serves, so the shards of a holder that has become a follower are with another node. */
  #settle(): void {
    const leading = this.#leading;
    // A deposed leader that never stepped down has its place again, without an election.
    const returned = leading.filter((node) => !this.#holders.includes(node));
    for (const former of leading.length === 0 ? [] : this.#holders.filter((node) => !leading.includes(node))) {
      const successor = returned.splice(0, 1);
      this.#holders = [...this.#holders.filter((node) => node !== former), ...successor];
      if (successor.length > 0) continue;
      const timeNs = this.#last.get(former)?.timeNs ?? 0;
      this.takeovers.push({ timeNs, node: undefined });
      const sinceNs = this.#outSinceNs(former, this.#timeline.faults.toReversed()) ?? timeNs;
      this.longestNs = Math.max(this.longestNs, timeNs - sinceNs);
    }
    // One that leads on has got its shards back, or has kept others.
    this.#holders = [...new Set([...this.#holders, ...leading.filter((node) => this.#unconfirmed.has(node))])];
    this.#unconfirmed.clear();
    this.#early = 0;
  }

  #add(node: NodeId, former: NodeId | undefined): Takeover {
    const timeNs = this.#watched.nowNs();
    const takeover = { timeNs, node };
    this.takeovers.push(takeover);
    this.#holders = this.#holders.filter((one) => one !== former);
    this.longestNs = Math.max(this.longestNs, timeNs - (this.#timeline.active.at(-1)?.decidedNs ?? timeNs));
    return takeover;
  }

  #outSinceNs(node: NodeId, faults = this.#timeline.active): number | undefined {
    const { nodes } = this.#watched;
    return faults.find(({ event: { f, decision = null } }) =>
      outageOf({ f, value: decision }, nodes).out.includes(node),
    )?.decidedNs;
  }
}
