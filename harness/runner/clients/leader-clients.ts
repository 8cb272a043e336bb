/**
 * The clients of a target with `followsLeader`. Each one is opened at a node whose polled status says that it leads, as
 * behind a load balancer. No operation is sent twice, and a process uses only one node: to move, its client refuses an
 * operation, and the interpreter replaces the process.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { type AnyClient, DidNotHappen } from '../../../targets/target.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import type { RunClock } from '../../environments/environment.ts';

export interface ProcessClient extends AnyClient {
  /** It sends nothing any more, so its thread needs a new process. */
  readonly hasLeft?: boolean;
}

interface Opening {
  /** The node that the plan gives to the process. */
  readonly contact: NodeId;
  readonly timeoutSeconds: number;
  openAt(leader: NodeId): AnyClient;
}

const POLL_NS = msToNs(50);

export class LeaderClients {
  readonly #clock: Pick<RunClock, 'now' | 'at'>;
  readonly #leaders: () => readonly NodeId[];
  /** When each node last left the outcome of an operation unknown. A paused leader keeps its status. */
  readonly #silentAtNs = new Map<NodeId, number>();

  constructor(clock: Pick<RunClock, 'now' | 'at'>, leaders: () => readonly NodeId[]) {
    this.#clock = clock;
    this.#leaders = leaders;
  }

  open({ contact, timeoutSeconds, openAt }: Opening): ProcessClient {
    const clock = this.#clock;
    let session: { readonly node: NodeId; readonly client: AnyClient } | undefined;
    let hasLeft = false;
    return {
      invoke: async (invocation) => {
        const limitNs = clock.now() + secondsToNs(timeoutSeconds);
        while (!hasLeft && this.#leaders().length === 0 && clock.now() < limitNs) {
          await new Promise<void>((resolve) => void clock.at(Math.min(limitNs, clock.now() + POLL_NS), resolve));
        }
        const node = this.#choose(contact, session?.node);
        if (node === undefined) throw new DidNotHappen('no node says that it leads');
        hasLeft ||= session !== undefined && session.node !== node;
        if (hasLeft) throw new DidNotHappen(`not sent, because ${node} leads now`);
        session ??= { node, client: openAt(node) };
        try {
          return await session.client.invoke(invocation);
        } catch (error) {
          if (!(error instanceof DidNotHappen)) this.#silentAtNs.set(node, clock.now());
          throw error;
        }
      },
      get answeredBy() {
        return session?.client.answeredBy ?? session?.node;
      },
      get hasLeft() {
        return hasLeft;
      },
      close() {
        hasLeft = true;
        return session?.client.close();
      },
    };
  }

  /**
   * The contact comes first, so each node that claims to lead has clients, whatever its term. Lost writes and stale reads
   * show only if some clients stay with a deposed leader while others use its successor.
   */
  #choose(contact: NodeId, present: NodeId | undefined): NodeId | undefined {
    const leaders = this.#leaders();
    const silentAtNs = (node: NodeId): number => this.#silentAtNs.get(node) ?? -1;
    return (
      [contact, present].find((node) => node !== undefined && leaders.includes(node)) ??
      leaders.toSorted((a, b) => silentAtNs(a) - silentAtNs(b))[0]
    );
  }
}
