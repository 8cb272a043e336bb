/**
 * Tells the kind of a standstill from what the nodes have reported in its last seconds. The checker `liveness` and the
 * promise `majorityServes` decide whether there is one. Without a leader or a term in any status, it has no kind.
 */
import type { Verdict } from '../../../checkers/checker.ts';
import type { Standstill } from '../../../histories/states.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { membersIn, type NodeStatus } from '../../../targets/target.ts';
import { joinNames } from '../../core/wording.ts';
import type { Cluster } from '../../environments/environment.ts';

type Sample = ReadonlyMap<NodeId, NodeStatus>;

/** Several, because one look at endless elections may happen to find a leader. */
const SAMPLES = 3;

export class RecentStates {
  readonly #cluster: Pick<Cluster, 'nodes' | 'status'>;
  #samples: readonly Sample[] = [];
  #hasLeaders = false;

  constructor(cluster: Pick<Cluster, 'nodes' | 'status'>) {
    this.#cluster = cluster;
  }

  /** Call this once a second. */
  sample(): void {
    const sample = new Map<NodeId, NodeStatus>();
    for (const node of this.#cluster.nodes) {
      const status = this.#cluster.status(node);
      if (status !== undefined) sample.set(node, { ...status });
      this.#hasLeaders ||= status?.primary === true || status?.term !== undefined;
    }
    this.#samples = [...this.#samples.slice(1 - SAMPLES), sample];
  }

  /** `out` are the nodes that faults keep away. */
  standstill({
    out = [],
    servesSome = false,
  }: {
    out?: readonly NodeId[];
    servesSome?: boolean;
  }): Standstill | undefined {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    const nodes = [...(last?.keys() ?? [])].filter((node) => !out.includes(node));
    if (!this.#hasLeaders || first === undefined || last === undefined) return undefined;
    const termOf = (node: NodeId, sample = last): number => sample.get(node)?.term ?? 0;
    const [leader] = nodes
      .filter((node) => this.#samples.every((one) => one.get(node)?.primary && termOf(node, one) === termOf(node)))
      .sort((a, b) => termOf(b) - termOf(a));
    if (leader === undefined) return { kind: 'no-leader', sentence: 'There is no leader that lasts.' };
    const { members = nodes } = membersIn([last.get(leader)]);
    const followers = nodes.filter((node) => node !== leader && members.includes(node));
    const behind = followers.filter((node) => {
      const [before, now, ofLeader] = [first.get(node), last.get(node), first.get(leader)].map((one) => one?.logLength);
      return now !== undefined && now === before && now < (ofLeader ?? 0);
    });
    // If no follower of a whole cluster gets entries, that points at the leader.
    if (behind.length > 0 && (servesSome || out.length > 0 || behind.length < followers.length)) {
      const sentence = `A replica never catches up: the log of ${joinNames(behind)} stays behind that of the leader ${leader}.`;
      return { kind: 'replica-behind', sentence, behind };
    }
    return servesSome
      ? { kind: 'request-hangs', sentence: `Some requests never succeed, although ${leader} leads and others do.` }
      : { kind: 'no-commit', sentence: `The leader ${leader} commits nothing.` };
  }
}

/** Names the kind in the finding and in its headline. */
export function withStandstill<T extends Verdict>(verdict: T, standstill: Standstill | undefined): T {
  if (verdict.valid !== false || verdict.finding === undefined || standstill === undefined) return verdict;
  const { because, finding } = verdict;
  const headline = `${finding.headline} ${standstill.sentence}`;
  return {
    ...verdict,
    because: headline + because.slice(finding.headline.length),
    finding: {
      ...finding,
      headline,
      standstill: standstill.kind,
      ...(standstill.behind && { behind: standstill.behind }),
    },
  };
}
