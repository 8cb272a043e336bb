/**
 * How etcd is deployed: one process for each node, with its own data directory. The client port serves gRPC and the
 * JSON gateway. Heartbeats and elections are faster than etcd's defaults, in the same proportion, to save time in
 * tests. All settings that protect data stay on.
 */
import type { ClusterContext, Deployment, Joining, NodeContext } from '../definition.ts';
import { overHttp } from '../exchange.ts';
import type { NodeId } from '../runtime.ts';
import type { Binary, Inquiry } from '../target.ts';
import { at, gatewayOf, PORTS } from './gateway.ts';
import { membersAt } from './members.ts';

/** Versions before 3.5.28 and 3.6.9 can answer stale reads after a pause. */
const IMAGE = 'quay.io/coreos/etcd:v3.7.5';
const HEARTBEAT_MS = 50;
const ELECTION_MS = 500;

const ETCD: Binary = {
  name: 'etcd',
  versionArguments: ['--version'],
  version: /etcd Version: (\d+(?:\.\d+)*)/,
  // Older versions serve the JSON gateway under a different path.
  least: '3.4.0',
  install: { debian: 'etcd-server', brew: 'etcd' },
};

/** `new`: the first members form a cluster. `existing`: the node joins a running cluster. */
const commandFor = (state: 'new' | 'existing'): string =>
  [
    'etcd --name {{node}} --data-dir {{directory}}/data',
    '--listen-client-urls http://{{address}} --advertise-client-urls http://{{address}}',
    '--listen-peer-urls http://{{address.peer}} --initial-advertise-peer-urls http://{{address.peer}}',
    `--initial-cluster {{members}} --initial-cluster-state ${state} --initial-cluster-token harness`,
    '--strict-reconfig-check={{settings.strict-reconfig-check}}',
    `--heartbeat-interval ${HEARTBEAT_MS} --election-timeout ${ELECTION_MS}`,
    '--logger zap --log-outputs stderr',
  ].join(' ');

export const etcdDeployment: Deployment = {
  ports: PORTS,
  sharesAddresses: true,
  lists: { members: { each: '{{node}}=http://{{address.peer}}' } },
  local: { command: commandFor('new'), requires: [ETCD] },
  docker: { image: IMAGE, entrypoint: commandFor('new') },
  // etcd 3.4 starts on 64-bit ARM only with this variable. Other versions ignore it.
  environment: process.arch === 'arm64' ? { ETCD_UNSUPPORTED_ARCH: 'arm64' } : {},
  ready: overHttp(async (cluster: ClusterContext) => {
    const all = await Promise.all(cluster.nodes.map((node) => memberOf(cluster, node)));
    const leaders = new Set(all.map((member) => member?.leader));
    return leaders.size === 1 && !leaders.has(undefined) && !leaders.has(NO_LEADER);
  }),
  status: overHttp(async (cluster: NodeContext) => {
    const member = await memberOf(cluster, cluster.node);
    if (member === undefined) return undefined;
    const { id, leader, term, version } = member;
    if (leader !== id) return { role: member.isLearner ? 'learner' : 'follower', primary: false, term, version };
    const members = await membersAt(gatewayOf(cluster, cluster.node), cluster).catch(() => undefined);
    const voters = members?.filter(({ isLearner }) => !isLearner).map(({ node }) => node);
    return { role: 'leader', primary: true, term, version, ...(voters && { members: voters }) };
  }),
};

/** What differs on a node that joins a running cluster. */
export const etcdJoining: Joining = {
  local: { command: commandFor('existing') },
  docker: { image: IMAGE, entrypoint: commandFor('existing') },
};

/** The member id that means "no leader". */
const NO_LEADER = '0';

/** The status of a node, as it reports it. */
interface MemberStatus {
  readonly id: string;
  /** The id of the leader, as far as this node knows. */
  readonly leader: string;
  readonly term: number;
  readonly isLearner: boolean;
  readonly version: string;
}

/** Asks a node for its own view of the cluster. Returns undefined if it does not answer. */
export async function memberOf(inquiry: Inquiry, node: NodeId): Promise<MemberStatus | undefined> {
  try {
    const answer = await gatewayOf(inquiry, node).post('maintenance/status', {}, inquiry.timeoutMs);
    const id = String(at(answer, 'header', 'member_id') ?? '');
    // The gateway omits fields with the value 0.
    return {
      id,
      leader: String(at(answer, 'leader') ?? NO_LEADER),
      term: Number(at(answer, 'raftTerm') ?? 0),
      isLearner: at(answer, 'isLearner') === true,
      version: String(at(answer, 'version') ?? ''),
    };
  } catch {
    return undefined;
  }
}
