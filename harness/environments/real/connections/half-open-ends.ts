/**
 * The half-open ends of nodes that each have a network stack of their own. An end that may learn of its loss is sent a SYN.
 * It answers with an ACK, which meets the reset as its keep-alive probe would.
 */
import { CLIENTS } from '../../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { type HalfOpenEnd, type WhichEnds, waitsForEver } from '../../half-open.ts';
import type { Endpoint } from '../fabric.ts';
import type { RuleSite } from '../node-rules.ts';
import { parseTcpTable, type TcpSocket } from '../reach.ts';

export type Stack = Pick<RuleSite, 'address' | 'filter'>;

export const socketsAt = async ({ filter }: Pick<Stack, 'filter'>): Promise<readonly TcpSocket[]> =>
  parseTcpTable(await filter('cat /proc/net/tcp /proc/net/tcp6 2>/dev/null || true'));

/** One direction of a connection. */
export interface Way {
  readonly from: Endpoint;
  readonly to: Endpoint;
}

/** The end at `to`. All ends with the same `sendSyns` get their SYNs in one call. */
interface End extends Way, Pick<HalfOpenEnd, 'isCaller' | 'cause'> {
  readonly sendSyns: (ways: readonly Way[]) => Promise<unknown>;
}

export class HalfOpenEnds {
  readonly #stacks: ReadonlyMap<NodeId, Stack>;
  readonly #ends = new Set<End>();

  constructor(stacks: ReadonlyMap<NodeId, Stack>) {
    this.#stacks = stacks;
  }

  add(end: End): void {
    this.#ends.add(end);
  }

  /** See `Cluster.probeHalfOpenEnds`. */
  async probe(only: WhichEnds = () => true): Promise<readonly HalfOpenEnd[]> {
    const ends = [...this.#ends].filter(({ from, cause }) => only({ peer: this.#nodeAt(from) ?? CLIENTS, cause }));
    const [waiting, told]: [HalfOpenEnd[], End[]] = [[], []];
    for (const [node, atNode] of Map.groupBy(ends, ({ to }) => this.#nodeAt(to))) {
      const stack = node === undefined ? undefined : this.#stacks.get(node);
      const sockets = stack === undefined ? [] : await socketsAt(stack);
      for (const end of atNode) {
        const { from, to, isCaller } = end;
        const socket = sockets.find(
          ({ isEstablished, localPort, remoteAddress, remotePort }) =>
            isEstablished && localPort === to.port && remoteAddress === from.host && remotePort === from.port,
        );
        // An end stays until its socket is gone, because another fault may lose its SYN.
        if (socket === undefined) this.#ends.delete(end);
        if (node === undefined || !waitsForEver(socket?.state)) told.push(end);
        else {
          const [peer, { port }] = [this.#nodeAt(from) ?? CLIENTS, isCaller ? from : to];
          waiting.push({ node, peer, isCaller, port, cause: end.cause });
        }
      }
    }
    await Promise.all([...Map.groupBy(told, ({ sendSyns }) => sendSyns)].map(([sendSyns, some]) => sendSyns(some)));
    return waiting;
  }

  #nodeAt({ host }: Endpoint): NodeId | undefined {
    return this.#stacks.entries().find(([, { address }]) => address === host)?.[0];
  }
}
