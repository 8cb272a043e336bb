/**
 * The client of definitions with `wrapper`: one HTTP request carries the operation of any workload. A change fails only
 * if it was never sent, or if the wrapper says so. An answer that is not understood is a ClientMistake, as it is with `open`.
 */

import type { Invocation } from '../../../histories/op.ts';
import { beliefIn } from '../../../targets/client.ts';
import type { AnyDefinition, Wrapper } from '../../../targets/definition.ts';
import { at } from '../../../targets/exchange.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Addresses, type AnyClient, DidNotHappen } from '../../../targets/target.ts';
import { headOfAnswer } from '../../core/answer-errors.ts';
import { ClientMistake, excerptOf, UNEXPLAINED } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { type HttpAnswer, meaningOfAnswer, throwUnlessOk, unexplained } from '../clients/http-answers.ts';
import { HttpSender, type SenderOptions } from '../clients/http-sender.ts';
import { LEASES, outputOf, type ServedWorkload, servedWorkload } from './answers.ts';

/** The placeholders of the path and the headers. */
export const WRAPPER_NAMES = ['workload', 'f', 'node'];

const BODY = { workload: '{{workload}}', f: '{{f}}', value: '{{value}}' };

type Call = { readonly node: NodeId; readonly workload: string; readonly f: string; readonly value: Json };

/** Resolves only with an answer that means `ok`. */
export async function callWrapper(sender: HttpSender, wrapper: Wrapper, call: Call): Promise<HttpAnswer> {
  const answer = await sender.send({ ...wrapper, body: BODY }, call, { node: call.node });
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
  readonly #wrapper: Wrapper;
  readonly #workload: ServedWorkload;

  constructor(endpoints: Pick<Addresses, 'route' | 'nodes'>, node: NodeId, options: WrapperOptions) {
    this.#sender = new HttpSender(endpoints, node, options);
    this.#node = node;
    this.#wrapper = options.wrapper;
    this.#workload = servedWorkload(options.definition, options.workload);
  }

  get answeredBy(): NodeId {
    return this.#sender.answeredBy;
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
    const call = { node: asked ?? this.#node, workload: this.#workload.name, f, value };
    const answer = await callWrapper(this.#sender, this.#wrapper, call);
    if (asked !== undefined && asked !== this.answeredBy) {
      throw unexplained(answer, `only after a redirect: ${asked} must answer for itself`);
    }
    const result = outputOf({ f, value }, answer.body, this.#workload.rules);
    if ('problem' in result) throw unexplained(answer, result.problem);
    return result.output;
  }
}
