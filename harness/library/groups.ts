/**
 * Runs several independent groups of a built-in protocol on the nodes of one target, such as a Raft group for each shard
 * or region. The target chooses the members of each group, and which group gets an operation.
 */
import type { AnyDefinition, Session, SessionClient } from '../../targets/definition.ts';
import { GroupRuntimes, MAX_GROUPS, withoutGroup } from '../../targets/raft/groups.ts';
import { type GroupedNode, GroupsMonitor } from '../../targets/raft/groups-monitor.ts';
import type { NodeId, Runtime } from '../../targets/runtime.ts';
import type { Settings } from '../../targets/settings.ts';
import {
  type AnyClient,
  ClientDefect,
  DidNotHappen,
  type Program,
  type RunningNode,
  type RunOptions,
  type Target,
} from '../../targets/target.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { lookUp } from '../core/input.ts';
import { targets } from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { nodeNames } from '../plan/plan.ts';

/** One group of a protocol. */
export interface Group {
  /** Its name, such as `eu`. Violations of invariants and the roles of nodes show it. */
  readonly name: string;
  /** Its members. A node can be in several groups. */
  readonly nodes: readonly NodeId[];
  /** Settings of the protocol in this group, such as `{ reads: 'lease' }`. The others have their defaults. */
  readonly settings?: Settings | undefined;
}

/** The run for which a target chooses its groups, with the settings and the planted bug of that target. */
export interface GroupedRun extends RunOptions {
  /** All nodes of the cluster, from n1 on. */
  readonly nodes: readonly NodeId[];
}

/** What `groupsOf` returns. */
export interface Groups {
  /** The fields of a definition that start and watch the groups. Spread them into `defineTarget`. */
  readonly fields: Pick<
    AnyDefinition,
    'start' | 'monitor' | 'messageName' | 'decodeMessage' | 'toleratesDuplicates' | 'situations' | 'refuse'
  >;
  /**
   * Opens a client for the operations `V`, which sends each one to the group that `route` names. It begins with the
   * nearest member of that group. `route` must name a group for every key: the workload `register` uses numbers during
   * the load, and texts such as `"final-2"` after it. A name that is no group makes the run unknown.
   */
  open<V>(session: Session, route: (invocation: Parameters<SessionClient<V>['invoke']>[0]) => string): SessionClient<V>;
}

/**
 * Runs groups of the built-in target `protocol`, such as `raft`, side by side. Each has its own messages, files and
 * monitor. `layout` must return the same groups on every node and client.
 */
export function groupsOf(protocol: string, layout: (run: GroupedRun) => readonly Group[]): Groups {
  const target = lookUp<Target>('target', targets, protocol);
  const { monitor, messageName, decodeMessage, toleratesDuplicates } = programOf(target);
  const groupsIn = (nodes: readonly NodeId[], { bug, settings, zones }: RunOptions) =>
    layout({ nodes: nodes.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1)), bug, settings, zones });
  return {
    fields: {
      start: (runtime, options) => startNode(target, runtime, groupsIn([runtime.self, ...runtime.peers], options)),
      refuse(settings, { nodes, zones }) {
        const all = nodeNames({ nodes });
        return problemOf(target, groupsIn(all, { settings, zones }), all);
      },
      situations: target.situations,
      ...(monitor && { monitor: () => new GroupsMonitor(monitor) }),
      ...(messageName && { messageName: (bytes) => messageName(withoutGroup(bytes)) }),
      ...(decodeMessage && { decodeMessage: (bytes) => decodeMessage(withoutGroup(bytes)) }),
      ...(toleratesDuplicates && { toleratesDuplicates }),
    },
    open<V>(session: Session, route: (invocation: Parameters<SessionClient<V>['invoke']>[0]) => string) {
      const groups = groupsIn(session.nodes, session);
      const names = groups.map(({ name }) => name);
      const clients = openClients(target, session, groups);
      return {
        async invoke(invocation) {
          const name = route(invocation);
          // This must not end the run, because shrinking removes nodes, and with them whole groups.
          if (!names.includes(name)) {
            const operation = excerptOf(invocation);
            throw new ClientDefect(
              `route returned ${excerptOf(name)} for ${operation}, but the groups are ${names.join(', ')}`,
            );
          }
          const client = clients.get(name);
          if (client === undefined) throw new DidNotHappen(`the client knows no node of group ${name}`);
          return (client as unknown as SessionClient<V>).invoke(invocation);
        },
        close: () => Promise.all([...clients.values()].map((client) => client.close())),
      } satisfies SessionClient<V>;
    },
  };
}

function programOf(target: Target, settings: Settings = {}): Program {
  const program = target.kind === 'program' ? target.run({ settings: settingsOf(target, settings) }) : undefined;
  if (program?.kind === 'program') return program;
  throw new UserError(`groupsOf needs a protocol such as raft, and ${target.name} is a real system`);
}

function problemOf(target: Target, groups: readonly Group[], all: readonly NodeId[]): string | undefined {
  if (groups.length > MAX_GROUPS) return `there are ${groups.length} groups, and at most ${MAX_GROUPS} are possible`;
  const [first = ''] = target.workloads;
  const workload = typeof first === 'string' ? first : first.name;
  for (const [index, { name, nodes, settings = {} }] of groups.entries()) {
    if (groups.findIndex((other) => other.name === name) !== index) return `two groups are named ${name}`;
    // Such a member would count for the majority, and never vote.
    const missing = nodes.find((node) => !all.includes(node));
    if (missing !== undefined) return `group ${name} has the node ${missing}, but the cluster has ${all.length} nodes`;
    const twice = nodes.find((node, at) => nodes.indexOf(node) !== at);
    if (twice !== undefined) return `group ${name} has the node ${twice} twice`;
    if (nodes.length < target.minimumNodes) {
      return `group ${name} has ${nodes.length} nodes, and ${target.name} needs at least ${target.minimumNodes}`;
    }
    const problem = target.refuse(settingsOf(target, settings), { nodes: nodes.length, workload });
    if (problem !== undefined) return `group ${name}: ${problem}`;
  }
  return undefined;
}

function startNode(target: Target, runtime: Runtime, groups: readonly Group[]): GroupedNode<RunningNode> {
  const runtimes = new GroupRuntimes(runtime);
  const replicas = new Map<string, RunningNode>();
  for (const [index, { name, nodes, settings }] of groups.entries()) {
    if (!nodes.includes(runtime.self)) continue;
    const peers = nodes.filter((node) => node !== runtime.self);
    replicas.set(name, programOf(target, settings).start(runtimes.replica(index, peers, name)));
  }
  return {
    replicas,
    // It has no term, because the terms of two groups cannot be compared.
    status() {
      const statuses = [...replicas].map(([name, replica]) => ({ name, status: replica.status() }));
      const detail = Object.fromEntries(statuses.map(({ name, status }) => [name, status.role]));
      const led = statuses.filter(({ status }) => status.primary);
      const shown = led.length > 0 ? led : statuses.slice(0, 1);
      const { role, primary } = shown[0]?.status ?? SPARE;
      // Without their names, the leaders of two groups would look like a split brain.
      const ofGroups = shown.map(({ name }) => ` of group ${name}`).join(' and');
      return { role: role + ofGroups, primary, detail };
    },
  };
}

const SPARE = { role: 'spare', primary: false };

function openClients(target: Target, session: Session, groups: readonly Group[]): ReadonlyMap<string, AnyClient> {
  const { runtime, timeoutMs } = session;
  const runtimes = new GroupRuntimes(runtime);
  return new Map(
    groups.flatMap(({ name, nodes, settings = {} }, index) => {
      // With zones, `peers` has the nearest nodes first.
      const members = runtime.peers.filter((node) => nodes.includes(node));
      const node = members.includes(session.node) ? session.node : members[0];
      if (node === undefined) return [];
      const opening = {
        runtime: runtimes.client(index, members),
        node,
        timeoutMs,
        settings: settingsOf(target, settings),
      };
      return [[name, target.open(opening)] as const];
    }),
  );
}
