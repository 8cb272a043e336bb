/**
 * The client of definitions with `operations`: it sends one HTTP request for each operation, and derives the outcome
 * from the status of the answer. If the status is not listed, the outcome of a change is unknown. A read without a
 * usable answer always counts as failed, because it has changed nothing. An answer that is neither listed nor an outage
 * is marked as unexplained. It follows the redirects 307 and 308, but only to nodes of the cluster.
 */

import type { Invocation, Output } from '../../histories/op.ts';
import { isRegisterValue, type RegisterOps, type RegisterValue } from '../../histories/vocabularies.ts';
import type {
  BodyTemplate,
  CasRequest,
  Deployment,
  HttpRequest,
  Operations,
  ReadRequest,
} from '../../targets/definition.ts';
import { type ExchangeAnswer, exchange } from '../../targets/exchange.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { type Addresses, type Client, type ClientOptions, DidNotHappen, hostAndPort } from '../../targets/target.ts';
import { UNEXPLAINED } from '../core/errors.ts';
import { exactNumber } from '../core/input.ts';
import type { Json } from '../core/json.ts';
import {
  fill,
  type OperationValue,
  operationValues,
  portNamed,
  singlePlaceholder,
} from '../environments/launch/placeholders.ts';
import { registers } from '../workloads/registers.ts';
import type { AnyWorkload } from '../workloads/workload.ts';
import { meaningOf, patternsOf, valueAt } from './questions.ts';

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

const WITHOUT_REMOVALS = registers({ cas: false, removals: false });

/** Followers may send a request in circles while they disagree about the leader. */
const MAX_REDIRECTS = 5;

type Values = { readonly [name: string]: OperationValue };

interface HttpClientOptions extends Pick<ClientOptions, 'timeoutMs'> {
  readonly definition: Deployment;
  readonly operations: Operations;
  /** Replaces the network of the machine. */
  readonly send?: typeof exchange;
}

export class HttpClient implements Client<RegisterOps> {
  readonly #endpoints: Pick<Addresses, 'route' | 'nodes'>;
  readonly #node: NodeId;
  answeredBy: NodeId;
  readonly #options: HttpClientOptions;

  constructor(endpoints: Pick<Addresses, 'route' | 'nodes'>, node: NodeId, options: HttpClientOptions) {
    this.#endpoints = endpoints;
    this.#node = node;
    this.answeredBy = node;
    this.#options = options;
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

  async #read(request: ReadRequest, values: Values): Promise<RegisterValue> {
    try {
      const answer = await this.#send(request, values);
      const { ok = '2xx', absent, fail, unknown } = request;
      const meaning = meaningOf(answer.status, { absent, fail, ok, unknown });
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
      meaningOf(answer.status, { fail, ok, unknown }),
      `operations.${name}.ok if the change was made, or else to unknown`,
    );
  }

  async #cas(request: CasRequest, values: Values): Promise<boolean> {
    const answer = await this.#send(request, values);
    const { ok = '2xx', refused, fail, unknown, applied } = request;
    const meaning = meaningOf(answer.status, { refused, fail, ok, unknown });
    if (meaning === 'refused') return false;
    throwUnlessOk(answer, meaning, 'operations.cas.refused if the value was another one, or else to unknown');
    if (applied === undefined) return true;
    const isApplied = valueAt(answer, applied);
    if (typeof isApplied === 'boolean') return isApplied;
    throw unexplained(answer, `${applied} is neither true nor false: correct operations.cas.applied`);
  }

  async #send(definitionOfRequest: HttpRequest, values: Values): Promise<ExchangeAnswer> {
    const { request, headers = {}, body } = definitionOfRequest;
    const { definition, timeoutMs, send = exchange } = this.#options;
    const [method = '', path = ''] = request.split(' ');
    const port = portNamed(definition, definitionOfRequest.port, this.#node);
    const text = (template: string) => fill(template, (name) => textOf(values[name]));
    const content = {
      method,
      headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, text(value)])),
      // A body that is a text stays text, even if it is only `{{value}}`. Only inside JSON do values keep their type.
      body: typeof body === 'string' ? text(body) : body === undefined ? undefined : fillBody(body, values),
      timeoutMs,
    };
    let next = { node: this.#node, path: fill(path, (name) => encodeURIComponent(textOf(values[name]))) };
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      this.answeredBy = next.node;
      const url = `http://${hostAndPort(this.#endpoints.route('client', next.node, port))}${next.path}`;
      const answer = await send({ url, ...content });
      if (!isFollowed(answer, definitionOfRequest)) return answer;
      next = this.#destinationOf(answer, url, port);
    }
    throw new Error(`redirected more than ${MAX_REDIRECTS} times`);
  }

  /** A node may name another one as it reaches it, as that one listens, or by its name. */
  #destinationOf(answer: ExchangeAnswer, base: string, port: number): { node: NodeId; path: string } {
    const endpoints = this.#endpoints;
    const { location = '' } = answer;
    const url = URL.canParse(location, base) ? new URL(location, base) : undefined;
    const address = `${url?.hostname}:${url?.port || 80}`;
    const node = endpoints.nodes.find((to) => {
      const routes = ['client', this.answeredBy, to].map((from) => hostAndPort(endpoints.route(from, to, port)));
      return [...routes, `${to}:${port}`].some((known) => withoutLocalhost(known) === withoutLocalhost(address));
    });
    if (url?.protocol === 'http:' && node !== undefined) return { node, path: url.pathname + url.search };
    const place = location.slice(0, MAX_SHOWN);
    throw unexplained(answer, `it redirects to ${place}, which is no node: list this status under fail or unknown`);
  }
}

/** Other redirects allow a client to change the method. A status that the file lists keeps its meaning. */
function isFollowed({ status, location }: ExchangeAnswer, request: ReadRequest & CasRequest): boolean {
  if ((status !== 307 && status !== 308) || location === undefined) return false;
  const { ok, fail, unknown, absent, refused } = request;
  return meaningOf(status, { ok, fail, unknown, absent, refused }) === undefined;
}

const withoutLocalhost = (address: string): string => address.replace(/^localhost:/, '127.0.0.1:');

/** Throws DidNotHappen if the operation certainly failed, and another error if its outcome is unknown. */
function throwUnlessOk(answer: ExchangeAnswer, meaning: 'ok' | 'fail' | 'unknown' | undefined, fields: string): void {
  if (meaning === 'ok') return;
  if (meaning === 'fail') throw new DidNotHappen(describe(answer));
  if (meaning === 'unknown' || isOutage(answer)) throw new Error(describe(answer));
  throw unexplained(answer, `the target file does not list this status: add it to ${fields}`);
}

/** Reads under `fail` are not checked, so that advice for Not Found or Gone would hide lost data again. */
const orNotServing = ({ status }: ExchangeAnswer): string =>
  status === 404 || status === 410 ? '' : ', or to fail if the node does not serve reads';

/** Errors of the server, Request Timeout and Too Many Requests say nothing about the data. */
const isOutage = ({ status }: ExchangeAnswer): boolean => status >= 500 || status === 408 || status === 429;

const unexplained = (answer: ExchangeAnswer, problem: string): Error =>
  new Error(`${UNEXPLAINED} ${describe(answer)}, but ${problem}`);

/**
 * Fills placeholders into a JSON body. A text that is only a placeholder becomes the value itself: `"{{value}}"`
 * becomes 7.
 */
function fillBody(body: BodyTemplate, values: Values): BodyTemplate {
  if (typeof body === 'string') {
    const name = singlePlaceholder(body);
    return name === undefined ? fill(body, (each) => textOf(values[each])) : (values[name] ?? null);
  }
  if (typeof body !== 'object' || body === null) return body;
  if (isList(body)) return body.map((one) => fillBody(one, values));
  return Object.fromEntries(Object.entries(body).map(([name, one]) => [name, fillBody(one, values)]));
}

const isList = (body: BodyTemplate): body is readonly BodyTemplate[] => Array.isArray(body);

const textOf = (value: OperationValue | undefined): string => (value === undefined ? '' : String(value));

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

const MAX_SHOWN = 80;

function describe({ status, text }: ExchangeAnswer): string {
  const [line = ''] = text.trim().split('\n');
  return `answered ${status}${line === '' ? '' : `: ${line.slice(0, MAX_SHOWN)}`}`;
}
