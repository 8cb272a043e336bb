/**
 * The client of definitions with `wrapper`: one HTTP request carries the operation of any workload. A change fails only
 * if it was never sent, or if the wrapper says so. An answer that is not understood is a ClientMistake, as it is with `open`.
 */

import type { Invocation } from '../../../histories/op.ts';
import { beliefIn } from '../../../targets/client.ts';
import type { AnyDefinition, Wrapper } from '../../../targets/definition.ts';
import { at } from '../../../targets/exchange.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Addresses, type AnyClient, DidNotHappen, hostAndPort } from '../../../targets/target.ts';
import { headOfAnswer } from '../../core/answer-errors.ts';
import { ClientMistake, excerptOf, UNEXPLAINED } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { CLIENT_PORT, clientProgramOf } from '../../environments/launch/client-programs.ts';
import { isAboutOthers, placeholdersIn, portsOf } from '../../placeholders/placeholders.ts';
import { type HttpAnswer, meaningOfAnswer, throwUnlessOk, unexplained } from '../clients/http-answers.ts';
import { HttpSender, type SenderOptions } from '../clients/http-sender.ts';
import { LEASES, outputOf, type ServedWorkload, servedWorkload } from './answers.ts';

/** The placeholders of the path and the headers. */
export const WRAPPER_NAMES = ['workload', 'f', 'node'];

const BODY = { workload: '{{workload}}', f: '{{f}}', value: '{{value}}' };

const BODY_FOR_PROGRAM = { ...BODY, node: '{{node}}', timeoutMs: '{{timeoutMs}}' };
const ANSWERED_BY = 'answered-by';

type Routes = Pick<Addresses, 'route' | 'nodes'>;
type Call = {
  readonly node: NodeId;
  readonly workload: string;
  readonly f: string;
  readonly value: Json;
  readonly timeoutMs: number;
};

/** Where the requests for each node go: to the node itself, or to its client program. */
export function routesToWrapper(routes: Routes, { command }: Wrapper): Routes {
  if (command === undefined) return routes;
  return { nodes: routes.nodes, route: (from, to) => routes.route(from, clientProgramOf(to), CLIENT_PORT) };
}

/** Resolves only with an answer that means `ok`. */
export async function callWrapper(sender: HttpSender, wrapper: Wrapper, call: Call): Promise<HttpAnswer> {
  const body = wrapper.command === undefined ? BODY : BODY_FOR_PROGRAM;
  const answer = await sender.send({ ...wrapper, body }, call, { node: call.node, keptHeaders: [ANSWERED_BY] });
  const { ok = '2xx', fail, unknown } = wrapper;
  const fields = 'wrapper.fail if the operation certainly did not happen, or else to unknown';
  throwUnlessOk(answer, meaningOfAnswer(answer, { fail, ok, unknown }), fields);
  return answer;
}

interface WrapperOptions extends SenderOptions {
  readonly definition: AnyDefinition;
  readonly wrapper: Wrapper;
  /** Default: the first one of the definition. */
  readonly workload?: string | undefined;
}

export class WrapperClient implements AnyClient {
  readonly #sender: HttpSender;
  readonly #node: NodeId;
  readonly #routes: Routes;
  readonly #options: WrapperOptions;
  readonly #workload: ServedWorkload;
  readonly #choosesNodes: boolean;
  /** By the header of the last answer. */
  #named: NodeId | undefined;

  constructor(routes: Routes, node: NodeId, options: WrapperOptions) {
    this.#sender = new HttpSender(routesToWrapper(routes, options.wrapper), node, options);
    this.#node = node;
    this.#routes = routes;
    this.#options = options;
    this.#choosesNodes = knowsOtherNodes(options);
    this.#workload = servedWorkload(options.definition, options.workload);
  }

  get answeredBy(): NodeId | undefined {
    return this.#named ?? (this.#choosesNodes ? undefined : this.#sender.answeredBy);
  }

  async invoke(invocation: Invocation): Promise<Json> {
    const { f, value } = invocation;
    try {
      return await this.#perform(invocation);
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      if (text.startsWith(UNEXPLAINED)) {
        throw new ClientMistake(`for ${f} of ${excerptOf(value)}, the wrapper${text.slice(UNEXPLAINED.length)}`);
      }
      // The checker `expiry` would take a body such as "database is locked" for a refusal of the lock.
      if (error instanceof DidNotHappen && this.#workload.rules === LEASES)
        throw Object.assign(new DidNotHappen(headOfAnswer(text) ?? text), beliefIn(error));
      throw this.#workload.reads.includes(f) ? new DidNotHappen(text) : error;
    }
  }

  /** Nothing to close: `node:http` keeps connections for later requests. */
  close(): void {}

  async #perform({ f, value }: Invocation): Promise<Json> {
    const asked = f === 'whoLeads' ? String(at(value, 'node')) : undefined;
    const { wrapper, timeoutMs } = this.#options;
    const call = {
      node: asked ?? this.#node,
      workload: this.#workload.name,
      f,
      value,
      timeoutMs: Math.ceil(timeoutMs),
    };
    this.#named = undefined;
    const answer = await callWrapper(this.#sender, wrapper, call);
    this.#named = this.#nodeNamedIn(answer);
    if (asked !== undefined && asked !== (this.#named ?? this.#sender.answeredBy)) {
      throw unexplained(answer, `only after a redirect: ${asked} must answer for itself`);
    }
    const result = outputOf({ f, value }, answer.body, this.#workload.rules);
    if ('problem' in result) throw unexplained(answer, result.problem);
    return result.output;
  }

  /** A driver knows a node by the address that it was given, or by the one that the cluster has told it. */
  #nodeNamedIn(answer: HttpAnswer): NodeId | undefined {
    const named = answer.headers?.[ANSWERED_BY];
    if (named === undefined) return undefined;
    const routes = this.#routes;
    const isAt = (node: NodeId, port: number): boolean =>
      ['client', ...routes.nodes].some((from) => hostAndPort(routes.route(from, node, port)) === named);
    const found = routes.nodes.includes(named)
      ? named
      : routes.nodes.find((node) => portsOf(this.#options.definition, node).some(([, port]) => isAt(node, port)));
    if (found !== undefined) return found;
    throw unexplained(
      answer,
      `the header Answered-By must be the name or the address of a node, not ${excerptOf(named)}`,
    );
  }
}

/** Whether a client program is told of other nodes than its own, so that its driver may send an operation to any of them. */
function knowsOtherNodes({ definition: { lists = {}, services = {} }, wrapper }: WrapperOptions): boolean {
  const texts = [wrapper.command ?? [], Object.values(wrapper.environment ?? {})].flat().map(String);
  const isOfOthers = (name: string): boolean =>
    isAboutOthers(name) || Object.hasOwn(lists, name) || Object.hasOwn(services, name.split('.')[0] ?? '');
  return texts.flatMap(placeholdersIn).some(isOfOthers);
}
