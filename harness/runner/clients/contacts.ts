/** Tells which node a client contacts first. Clients are spread over the nodes. */

import { isAdversary } from '../../../nemesis/adversary/index.ts';
import { isTrials } from '../../../nemesis/scenarios/trials.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { isBuiltIn } from '../../definitions/names.ts';
import type { Cluster } from '../../environments/environment.ts';
import { zonesOf } from '../../environments/zones.ts';
import { hasEpisodes, nodeNames, type TestPlan } from '../../plan/plan.ts';
import { type ScriptedOperation, threadCount } from '../../plan/reproduction/reproduction.ts';
import { contactAfterFailover } from './failover.ts';

interface ContactContext {
  readonly plan: TestPlan;
  readonly target: Pick<Target, 'contacts'> & Partial<Pick<Target, 'nemeses'>>;
}

/**
 * `process` is the number of the client in the history. A client that replaces another one contacts the same node, or
 * with `failoverSeconds` the next one.
 */
export function contactOf(context: ContactContext, process: number): NodeId {
  const { concurrency, reproduction } = context.plan;
  const nodes = contactsOf(context);
  if (reproduction === undefined && hasVisitors(context) && !hasEpisodes(context.plan)) {
    return contactAfterFailover({ nodes, concurrency, zones: zonesOf(context.plan, nodes) }, process);
  }
  return recordedOf(context, process)?.contact ?? homeOf(context, process);
}

/** Whether new clients may read from any node. The number of a process must then tell its contact. */
export const hasVisitors = ({ plan, target }: ContactContext): boolean =>
  Boolean(plan.failoverSeconds || plan.finalProbe) ||
  plan.nemesis.split(/[,@]/).some((name) => isAdversary(name, target.nemeses) || isTrials(name, target.nemeses ?? {}));

/** The node that the first process of this client's thread contacts. */
export function homeOf(context: ContactContext, process: number): NodeId {
  const { concurrency, reproduction } = context.plan;
  const nodes = contactsOf(context);
  const thread = process % (reproduction === undefined ? concurrency : threadCount(reproduction));
  const { home, contact } = recordedOf(context, process) ?? {};
  // Shrinking may have removed that node.
  return nodes.find((node) => node === home) ?? contact ?? (nodes[thread % nodes.length] as NodeId);
}

function recordedOf({ plan: { reproduction } }: ContactContext, process: number): ScriptedOperation | undefined {
  const thread = reproduction && process % threadCount(reproduction);
  return reproduction?.operations.find(({ client }) => client === thread);
}

/** The nodes that clients contact. */
export const contactsOf = ({ plan, target }: ContactContext): readonly NodeId[] => target.contacts ?? nodeNames(plan);

/** The nodes that run the user's code for the whole run, by their service. */
export const replicaGroups = (services: Target['services'], nodes: readonly NodeId[]): readonly (readonly NodeId[])[] =>
  services?.flatMap((one) =>
    one.use === undefined && one.role !== 'once' ? [one.nodes.filter((node) => nodes.includes(node))] : [],
  ) ?? [nodes];

/** The clients of the built-in protocols need no help to be served: any contact will do. */
export const clientsFindLeader = ({ target }: { readonly target: Target }): boolean =>
  !isService(target) && target.file === undefined && isBuiltIn(target.name);

/** Whether each contact needs a client of its own, or else is never asked. Clients that look for the leader have no such node. */
export const hasOwnNodes = (context: { readonly target: Target }): boolean =>
  !clientsFindLeader(context) && !context.target.followsLeader;

export const isPrimary = (cluster: Cluster, node: NodeId): boolean => cluster.status(node)?.primary === true;
