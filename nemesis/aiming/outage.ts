/** Tells which nodes a fault takes out of service, and whether it leaves the others alone. */
import { fieldsIn, stepOf } from '../../histories/faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { MESSAGE_RATES } from '../adversary/messages.ts';
import { nodesByNodeOf, nodesOf } from '../decisions/decision.ts';
import { classOf, POWER, RESTART } from '../decisions/fault-class.ts';
import type { FaultOp, Link } from '../faults.ts';
import { majorityOf } from './victims.ts';

export interface Outage {
  readonly out: readonly NodeId[];
  /** The other nodes work, reach each other, and hear nothing of these. Not so with a bridge, a slow link or a slow disk. */
  readonly isClean: boolean;
}

/** A run asks for each active fault again whenever another one begins or ends. */
const known = new WeakMap<object, { readonly f: string; readonly nodes: readonly NodeId[]; readonly outage: Outage }>();

export function outageOf(op: FaultOp, nodes: readonly NodeId[]): Outage {
  const key = fieldsIn(op.value) ?? op;
  const last = known.get(key);
  if (last?.f === op.f && last.nodes === nodes) return last.outage;
  const outage = readOutage(op, nodes);
  known.set(key, { f: op.f, nodes, outage });
  return outage;
}

function readOutage(op: FaultOp, nodes: readonly NodeId[]): Outage {
  const [{ family }, fields = {}] = [stepOf(op.f), fieldsIn(op.value)];
  if (family === 'partition' && fields.grudge !== undefined) {
    const grudge = nodesByNodeOf(op, 'grudge');
    const isCut = (from: NodeId, to: NodeId): boolean => grudge[to]?.includes(from) === true;
    const out = withoutMajority(nodes, isCut);
    const seesOnlyRest = (node: NodeId): boolean =>
      nodes.every((other) => isCut(node, other) === out.includes(other) && isCut(other, node) === out.includes(other));
    return { out, isClean: !fields.withClients && nodes.every((node) => out.includes(node) || seesOnlyRest(node)) };
  }
  const stops = family === 'pause' || [RESTART, POWER].includes(classOf(op));
  const out = stops && Array.isArray(fields.nodes) ? nodesOf(op) : [];
  return { out, isClean: stops && out.length > 0 && out.every((node) => nodes.includes(node)) };
}

/** Whether a fault that takes no node out touches only nodes that are `out` anyway. */
export function sparesOthers(op: FaultOp, out: readonly NodeId[]): boolean {
  const [{ family }, fields = {}] = [stepOf(op.f), fieldsIn(op.value)];
  // Its partitions, crashes and pauses are faults of their own.
  if (family === 'adversary') return MESSAGE_RATES.every((rate) => !fields[rate]);
  const isLocal = (family === 'disk' || family === 'clock') && Array.isArray(fields.nodes);
  return isLocal && nodesOf(op).every((node) => out.includes(node));
}

/** The nodes that are not connected to a majority, counting themselves. */
export function isolatedNodes(nodes: readonly NodeId[], links: readonly Link[]): readonly NodeId[] {
  const cut = new Set(links.filter((link) => link.cut === true).map(({ from, to }) => `${from} ${to}`));
  return withoutMajority(nodes, (from, to) => cut.has(`${from} ${to}`));
}

function withoutMajority(nodes: readonly NodeId[], isCut: (from: NodeId, to: NodeId) => boolean): readonly NodeId[] {
  return nodes.filter((node) => {
    const reached = nodes.filter((other) => !isCut(node, other) && !isCut(other, node));
    return reached.length < majorityOf(nodes.length);
  });
}
