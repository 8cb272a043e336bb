/** Tells which node a client contacts first. Clients are spread over the nodes. */

import { isAdversary } from '../../nemesis/adversary/index.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Target } from '../../targets/target.ts';
import { zonesOf } from '../environments/zones.ts';
import { hasEpisodes, nodeNames, type TestPlan } from '../plan/plan.ts';
import { threadCount } from '../plan/reproduction/reproduction.ts';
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
  return homeOf(context, process);
}

/** Whether new clients may read from any node. The number of a process must then tell its contact. */
export const hasVisitors = ({ plan, target }: ContactContext): boolean =>
  Boolean(plan.failoverSeconds) || plan.nemesis.split(/[,@]/).some((name) => isAdversary(name, target.nemeses));

/** The node that the first process of this client's thread contacts. */
export function homeOf(context: ContactContext, process: number): NodeId {
  const { concurrency, reproduction } = context.plan;
  const nodes = contactsOf(context);
  const thread = process % (reproduction === undefined ? concurrency : threadCount(reproduction));
  const recorded = reproduction?.operations.find(({ client }) => client === thread)?.contact;
  return recorded ?? (nodes[thread % nodes.length] as NodeId);
}

/** The nodes that clients contact. */
export const contactsOf = ({ plan, target }: ContactContext): readonly NodeId[] => target.contacts ?? nodeNames(plan);
