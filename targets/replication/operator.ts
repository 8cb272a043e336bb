/** Requests of a cluster's operator: changes of members, transfers of leadership, snapshots. */
import type { NemesisContext, OperatorDefinition } from '../definition.ts';
import type { Network } from '../runtime.ts';
import { type ClientCodec, Connection } from './client.ts';
import type { OperatorRequest } from './messages.ts';
import type { ServiceTypes } from './service.ts';

/** How long an operator waits for a cluster that has no leader. */
const TIMEOUT_MS = 5_000;

/** Returns the operator of a protocol whose nodes answer the message `operate`. */
export function operatorOf<O extends ServiceTypes>(codec: ClientCodec<O>): OperatorDefinition {
  // All requests of a run use one endpoint. Each needs its own number, because an earlier answer can arrive late.
  const requestCounts = new WeakMap<Network, number>();
  const operate = ({ runtime, node }: NemesisContext, request: OperatorRequest) => {
    const firstSequence = requestCounts.get(runtime.network) ?? 0;
    requestCounts.set(runtime.network, firstSequence + 1);
    return new Connection(runtime, node, codec, { firstSequence }).operate(request, { timeoutMs: TIMEOUT_MS });
  };
  return {
    changeMembers: (cluster, nodes) => operate(cluster, { do: 'change-members', nodes }),
    transfer: (successor) => operate(successor, { do: 'transfer', nodes: [successor.node] }),
    snapshot: (node) => operate(node, { do: 'snapshot', nodes: [] }),
  };
}
