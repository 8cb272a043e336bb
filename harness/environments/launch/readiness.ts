/** Asks the running nodes of a service whether they are ready. The simulation calls this in the thread of its clients. */
import type { NodeId } from '../../../targets/runtime.ts';
import type { Inquiry, Service } from '../../../targets/target.ts';
import type { Readiness } from '../environment.ts';

/** No service can have this name. */
const WHOLE_CLUSTER = 'the cluster';

/** Of each of these members, and of them together. The environment adds the errors that they have printed. */
export async function readinessOf(
  service: Service,
  inquiry: Inquiry,
  members: readonly NodeId[],
): Promise<readonly Readiness[]> {
  if (members.length === 0) return [];
  const [isReady, ...ofNodes] = await Promise.all([
    service.ready({ ...inquiry, nodes: members }),
    ...members.map((node) => readinessOfNode(service, inquiry, node)),
  ]);
  const complaints = { ready: isReady ? undefined : 'the check of the target fails', port: undefined };
  return [...ofNodes, { service: WHOLE_CLUSTER, complaints, withinSeconds: service.startsWithinSeconds }];
}

export async function isReadyAlone(service: Service, inquiry: Inquiry, node: NodeId): Promise<boolean> {
  const [named, alone] = [namedServiceOf(service, node), { ...inquiry, nodes: [node] }];
  return named === undefined ? service.ready(alone) : (await named.complaint(alone)) === undefined;
}

async function readinessOfNode(service: Service, inquiry: Inquiry, node: NodeId): Promise<Readiness> {
  const named = namedServiceOf(service, node);
  const [alone, { ports, startsWithinSeconds }] = [{ ...inquiry, nodes: [node] }, named ?? service];
  const complaint = async (): Promise<string | undefined> => {
    if (named !== undefined) return named.complaint(alone);
    return (await service.ready(alone)) ? undefined : ((await service.complaint?.(alone)) ?? `${node} fails its check`);
  };
  const endpoint = ports[0] === undefined ? undefined : inquiry.route('client', node, ports[0]);
  const [ready, port] = await Promise.all([
    complaint(),
    endpoint && service.connectionProblem?.(endpoint, inquiry.timeoutMs),
  ]);
  const complaints = { ready, port: port && `${node} ${port}` };
  return { node, service: named?.name, complaints, withinSeconds: startsWithinSeconds };
}

const namedServiceOf = ({ services }: Service, node: NodeId) => services?.find(({ nodes }) => nodes.includes(node));

/** A node that the harness waits for, in real or in virtual time. */
export interface AwaitedNode {
  nowMs(): number;
  sleep(ms: number): Promise<void>;
  isReady(): Promise<boolean>;
}

export const READY_MS = { limit: 10_000, poll: 100 };
/** A server may accept connections before it reads its files. */
const STABLE_MS = 2_000;

/** Waits until a node with damaged files stays ready, or has ended by itself. */
export async function settleAfterDamage(node: AwaitedNode, hasEnded: () => boolean): Promise<void> {
  const deadlineMs = node.nowMs() + READY_MS.limit;
  let readySinceMs: number | undefined;
  while (!hasEnded() && node.nowMs() < deadlineMs) {
    readySinceMs = (await node.isReady()) ? (readySinceMs ?? node.nowMs()) : undefined;
    if (readySinceMs !== undefined && node.nowMs() - readySinceMs > STABLE_MS) return;
    await node.sleep(READY_MS.poll);
  }
}
