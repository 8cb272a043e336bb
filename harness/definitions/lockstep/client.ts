/**
 * The client and the operator of nodes in lockstep. A request is sent again only after a redirect, which says that it has
 * not happened. Answers are checked as those of a wrapper are.
 */
import type { Invocation } from '../../../histories/op.ts';
import type { Lockstep, NemesisContext, OperatorDefinition } from '../../../targets/definition.ts';
import type { Network, NodeId, Runtime } from '../../../targets/runtime.ts';
import { type AnyClient, DidNotHappen, type Opening } from '../../../targets/target.ts';
import { ClientMistake, excerptOf, withoutStack } from '../../core/errors.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { sleep } from '../../core/sleep.ts';
import { nsToMs } from '../../core/time.ts';
import { decode, encode, type Reply } from '../../environments/lockstep/messages.ts';
import { LEASES, outputOf, type ServedWorkload } from '../wrapper/answers.ts';

/** The wait before the next node, if no leader is known. It doubles with each such redirect. */
const BACKOFF_MS = { first: 10, longest: 160 };

/** The requests of one endpoint, which has one receiver. */
class Requests {
  static readonly #byEndpoint = new WeakMap<Network, Requests>();
  readonly #runtime: Runtime;
  readonly #open = new Map<string, (reply?: Reply) => void>();
  #sent = 0;

  static of(runtime: Runtime): Requests {
    return Requests.#byEndpoint.getOrInsertComputed(runtime.network, () => new Requests(runtime));
  }

  private constructor(runtime: Runtime) {
    this.#runtime = runtime;
    runtime.network.receive((_from, bytes) => {
      const reply = decode(bytes) as Reply;
      this.#open.get(reply.id)?.(reply);
    });
  }

  /** Follows redirects, and leaves the node to ask next time in `route`. Rejects unless the answer is `ok`. */
  async call(route: Route, invocation: Invocation, timeoutMs: number): Promise<Json | undefined> {
    const { clock, peers } = this.#runtime;
    const deadlineMs = nsToMs(clock.monotonic()) + timeoutMs;
    const leftMs = (): number => deadlineMs - nsToMs(clock.monotonic());
    const asked = new Set<NodeId>();
    for (let backoffMs = BACKOFF_MS.first; leftMs() > 0;) {
      const { node } = route;
      const reply = await this.#send(node, invocation, leftMs());
      if (reply?.type === 'ok') return reply.value;
      if (reply?.type === 'fail') throw withoutStack(DidNotHappen, reply.error ?? 'refused');
      route.node = reply?.to ?? peers[(peers.indexOf(node) + 1) % peers.length] ?? node;
      if (reply === undefined) throw withoutStack(Error, `no answer from ${node} within ${timeoutMs} ms`);
      if (reply.type === 'unknown') throw withoutStack(Error, reply.error ?? `${node} does not know the outcome`);
      if (route.isFixed) break;
      asked.add(node);
      if (reply.to && !asked.has(reply.to)) continue;
      // Nodes with old views can name each other for ever.
      route.node = peers.find((peer) => !asked.has(peer)) ?? route.node;
      if (asked.size === peers.length) asked.clear();
      if (leftMs() < 2 * backoffMs) break;
      await this.wait(backoffMs);
      backoffMs = Math.min(2 * backoffMs, BACKOFF_MS.longest);
    }
    throw withoutStack(DidNotHappen, 'each node that was asked has answered with redirect');
  }

  wait(ms: number): Promise<void> {
    return sleep(this.#runtime.timers, ms);
  }

  #send(node: NodeId, { f, value }: Invocation, timeoutMs: number): Promise<Reply | undefined> {
    const { network, self, timers } = this.#runtime;
    const id = `${self}-${++this.#sent}`;
    return new Promise((resolve) => {
      const finish = (reply?: Reply): void => {
        timer.cancel();
        this.#open.delete(id);
        resolve(reply);
      };
      const timer = timers.after(timeoutMs, finish);
      this.#open.set(id, finish);
      network.send(node, encode({ type: f, id, value }));
    });
  }
}

interface Route {
  node: NodeId;
  /** Only this node can answer. */
  readonly isFixed?: boolean;
}

export class LockstepClient implements AnyClient {
  answeredBy: NodeId | undefined;
  readonly #requests: Requests;
  readonly #route: Route;
  readonly #timeoutMs: number;
  readonly #workload: ServedWorkload;

  constructor({ runtime, node, timeoutMs }: Opening, workload: ServedWorkload) {
    if (runtime === undefined) throw new Error('a client of nodes in lockstep needs a runtime');
    this.#requests = Requests.of(runtime);
    this.#route = { node };
    this.#timeoutMs = timeoutMs;
    this.#workload = workload;
  }

  async invoke(invocation: Invocation): Promise<Json> {
    const { f, value } = invocation;
    const { reads, rules } = this.#workload;
    const route = f === 'whoLeads' ? { node: String(objectOf(value).node), isFixed: true } : this.#route;
    const answer = await this.#requests.call(route, invocation, this.#timeoutMs).catch((error: Error) => {
      // The checker `expiry` would take a text such as "database is locked" for a refusal of the lock.
      if (error instanceof DidNotHappen && rules === LEASES) throw withoutStack(DidNotHappen, 'not served');
      throw reads.includes(f) ? withoutStack(DidNotHappen, error.message) : error;
    });
    this.answeredBy = route.node;
    const result = outputOf(invocation, answer, rules);
    if ('output' in result) return result.output;
    throw new ClientMistake(
      `for the operation ${f} of ${excerptOf(value)}, ${route.node} answered ok with the value ${excerptOf(answer)}: ${result.problem}`,
    );
  }

  close(): void {}
}

const MEMBER_STEP_MS = 50;

export function operatorOf(actions: NonNullable<Lockstep['operator']>): OperatorDefinition {
  const call = ({ runtime, timeoutMs }: NemesisContext, route: Route, f: string, value: Json) =>
    Requests.of(runtime).call(route, { f, value }, timeoutMs);
  const all: OperatorDefinition = {
    snapshot: (context) => call(context, { node: context.node }, 'snapshot', {}),
    transfer: (context) => call(context, { node: context.node }, 'transfer', { node: context.node }),
    async changeMembers(context, members) {
      const route = { node: context.node };
      // Most libraries add or remove one member at a time.
      for (const _step of context.nodes) {
        const answer = await call(context, route, 'changeMembers', { members });
        if (objectOf(answer).done === true) return true;
        await Requests.of(context.runtime).wait(MEMBER_STEP_MS);
      }
      return false;
    },
  };
  return Object.fromEntries(actions.map((action) => [action, all[action]]));
}
