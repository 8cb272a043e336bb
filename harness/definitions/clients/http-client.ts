/**
 * The client of definitions with `operations`: it sends one HTTP request for each operation, and derives the outcome
 * from its answer. If the answer is not listed, the outcome of a change is unknown. A read without a
 * usable answer always counts as failed, because it has changed nothing. An answer that is neither listed nor an outage
 * is marked as unexplained.
 */

import type { Invocation, Output } from '../../../histories/op.ts';
import { isRegisterValue, type RegisterOps, type RegisterValue } from '../../../histories/vocabularies.ts';
import type { CasRequest, HttpRequest, Operations, ReadRequest } from '../../../targets/definition.ts';
import type { ExchangeAnswer } from '../../../targets/exchange.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Addresses, type Client, DidNotHappen } from '../../../targets/target.ts';
import { isOutage } from '../../core/answer-errors.ts';
import { exactNumber } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import { operationValues } from '../../placeholders/placeholders.ts';
import { describedWorkloads } from '../../workloads/described.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { patternsOf, valueAt } from '../services/questions.ts';
import { type HttpAnswer, meaningOfAnswer, throwUnlessOk, unexplained } from './http-answers.ts';
import type { Values } from './http-body.ts';
import { HttpSender, requestText, type SenderOptions } from './http-sender.ts';

/** The operations that each workload needs. Only these workloads work with a client that consists of HTTP requests. */
export const NEEDED_OPERATIONS: { readonly [workload: string]: readonly (keyof Operations)[] | undefined } = {
  register: ['read', 'write', 'cas'],
  'rw-register': ['read', 'write'],
};

/**
 * The workloads of a file that names none: those whose operations are all defined. Without `remove` nothing is removed,
 * because the service may not expect a write of null.
 */
export const workloadsFor = (operations: Operations): readonly (string | AnyWorkload)[] =>
  Object.keys(NEEDED_OPERATIONS)
    .filter((name) => NEEDED_OPERATIONS[name]?.every((operation) => operations[operation] !== undefined))
    .map((name) => (name === 'rw-register' && operations.remove === undefined ? WITHOUT_REMOVALS : name));

const WITHOUT_REMOVALS = describedWorkloads.registers({ cas: false, removals: false });

interface HttpClientOptions extends SenderOptions {
  readonly operations: Operations;
}

export class HttpClient implements Client<RegisterOps> {
  readonly #sender: HttpSender;
  readonly #node: NodeId;
  readonly #options: HttpClientOptions;

  constructor(endpoints: Pick<Addresses, 'route' | 'nodes'>, node: NodeId, options: HttpClientOptions) {
    this.#sender = new HttpSender(endpoints, node, options);
    this.#node = node;
    this.#options = options;
  }

  get answeredBy(): NodeId {
    return this.#sender.answeredBy;
  }

  async invoke(invocation: Invocation<RegisterOps>): Promise<Output<RegisterOps>> {
    const { operations } = this.#options;
    const values = operationValues(invocation, this.#node);
    switch (invocation.f) {
      case 'read':
        return { ...invocation.value, value: await this.#read(operations.read, values) };
      case 'write': {
        const { remove, write } = operations;
        if (invocation.value.value === null && remove !== undefined) await this.#change('remove', remove, values);
        else await this.#change('write', write, values);
        return invocation.value;
      }
      case 'cas': {
        if (operations.cas === undefined) throw new TypeError('a workload with cas was not refused');
        return { ...invocation.value, applied: await this.#cas(operations.cas, values) };
      }
    }
  }

  /** Nothing to close: `node:http` keeps connections for later requests. */
  close(): void {}

  async #send(request: HttpRequest, values: Values): Promise<HttpAnswer> {
    const answer = await this.#sender.send(request, values);
    const { status } = answer;
    const mayBeWrong = status >= 400 && !isOutage(status);
    return mayBeWrong ? { ...answer, request: requestText(request, values) } : answer;
  }

  async #read(request: ReadRequest, values: Values): Promise<RegisterValue> {
    try {
      const answer = await this.#send(request, values);
      const { ok = '2xx', absent, fail, unknown } = request;
      const meaning = meaningOfAnswer(answer, { absent, fail, ok, unknown });
      if (meaning === 'absent') return null;
      throwUnlessOk(answer, meaning, `operations.read.absent if the key has no value${orNotServing(answer)}`);
      const value = valueAt(answer, request.value ?? 'body');
      if ((value === undefined || value === '') && patternsOf(absent).includes('empty')) return null;
      return registerValue(value, answer);
    } catch (error) {
      throw new DidNotHappen(error instanceof Error ? error.message : String(error));
    }
  }

  async #change(name: keyof Operations, request: HttpRequest, values: Values): Promise<void> {
    const answer = await this.#send(request, values);
    const { ok = '2xx', fail, unknown } = request;
    throwUnlessOk(
      answer,
      meaningOfAnswer(answer, { fail, ok, unknown }),
      `operations.${name}.ok if the change was made, or else to unknown`,
    );
  }

  async #cas(request: CasRequest, values: Values): Promise<boolean> {
    if (request.creates === false && values.from === null)
      throw new DidNotHappen('not sent, because cas creates no key');
    const answer = await this.#send(request, values);
    const { ok = '2xx', refused, fail, unknown, applied } = request;
    const meaning = meaningOfAnswer(answer, { refused, fail, ok, unknown });
    if (meaning === 'refused') return false;
    const orNoKey =
      values.from === null ? '. If your cas cannot create a key, add creates: false to operations.cas' : '';
    throwUnlessOk(answer, meaning, `operations.cas.refused if the value was another one, or else to unknown${orNoKey}`);
    if (applied === undefined) return true;
    const isApplied = valueAt(answer, applied);
    if (typeof isApplied === 'boolean') return isApplied;
    throw unexplained(answer, `${applied} is neither true nor false: correct operations.cas.applied`);
  }
}

/** Reads under `fail` are not checked, so that advice for Not Found or Gone would hide lost data again. */
const orNotServing = ({ status }: ExchangeAnswer): string =>
  status === 404 || status === 410 ? '' : ', or to fail if the node does not serve reads';

const WHOLE_NUMBER = /^-?(?:0|[1-9]\d*)$/;

/** Reads a value from an answer. Many stores return text, so the texts `7` and `null` become the number 7 and null. */
function registerValue(value: Json | undefined, answer: ExchangeAnswer): RegisterValue {
  if (typeof value === 'string') {
    const trimmed = value.trim();
    if (trimmed === 'null') return null;
    const read: unknown = WHOLE_NUMBER.test(trimmed) ? exactNumber(trimmed) : value;
    if (isRegisterValue(read)) return read;
  }
  if (isRegisterValue(value)) return value;
  const orAbsent = value === undefined ? ', or add empty to operations.read.absent if the key has none' : '';
  throw unexplained(answer, `it has no value: say where that is with operations.read.value${orAbsent}`);
}
