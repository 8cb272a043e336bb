/**
 * The client of definitions with `requests`. It sends a named request with the values that it is given, and derives the
 * outcome from the answer. The workload draws these values, and sends copies and retries.
 */
import type { Invocation } from '../../../histories/op.ts';
import type { ApiRequest, ApiRequests } from '../../../targets/api-definition.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Addresses, type AnyClient, DidNotHappen } from '../../../targets/target.ts';
import { excerptOf, UNEXPLAINED } from '../../core/errors.ts';
import { nodesNamed } from '../../placeholders/named-services.ts';
import { fill, singlePlaceholder } from '../../placeholders/placeholders.ts';
import { AnswerTokens } from '../../workloads/api/answer-tokens.ts';
import { cookiesOfHeader, Session } from '../../workloads/api/cookies.ts';
import type { ClientAnswer, FilledRequest } from '../../workloads/api/index.ts';
import { usedHeaders } from '../../workloads/api/shapes.ts';
import { meaningOfAnswer, throwUnlessOk, untestedPage } from './http-answers.ts';
import { textOf } from './http-body.ts';
import { HttpSender, pathOf, type SenderOptions } from './http-sender.ts';
import { standInAddresses, withConstantAddresses } from './stand-in-addresses.ts';

interface ApiClientOptions extends SenderOptions {
  readonly requests: ApiRequests;
  /** Replaces the date of the machine. */
  readonly wallMs?: () => number;
}

export class ApiClient implements AnyClient {
  readonly #sender: HttpSender;
  readonly #node: NodeId;
  readonly #tokens: AnswerTokens;
  readonly #options: ApiClientOptions;
  readonly #keptHeaders: ReadonlyMap<string, readonly string[]>;
  readonly #addresses: FilledRequest['values'];

  constructor(endpoints: Pick<Addresses, 'route' | 'nodes'>, node: NodeId, options: ApiClientOptions) {
    this.#sender = new HttpSender(endpoints, node, options);
    this.#node = node;
    this.#options = options;
    const { outside } = options.definition;
    const requests = withConstantAddresses(options.requests, outside);
    this.#addresses = Object.fromEntries(standInAddresses(requests, outside, endpoints.route));
    this.#tokens = new AnswerTokens(requests);
    this.#keptHeaders = new Map(Object.keys(requests).map((name) => [name, usedHeaders(name, requests)]));
  }

  get answeredBy(): NodeId {
    return this.#sender.answeredBy;
  }

  async invoke({ f, value }: Invocation): Promise<ClientAnswer> {
    const { requests, wallMs = Date.now } = this.#options;
    const written = requests[f];
    if (written === undefined) throw new TypeError(`there is no request ${f}`);
    const { values: drawn, timeoutMs, cookies = [] } = value as FilledRequest;
    const given = { ...this.#addresses, ...drawn };
    const { request, values } = withPlainCookies(withLink(written, given), given);
    refuseUnsendable(request, values);
    const keptHeaders = this.#keptHeaders.get(f);
    const session = new Session(cookies, { wallMs, sent: Object.values(values) });
    const node = this.#nodeFor(request);
    const answer = await this.#sender.send(request, values, {
      timeoutMs,
      keptHeaders,
      node,
      session,
    });
    this.#tokens.note(f, answer);
    const { ok = '2xx', fail, unknown } = request;
    const advice = `requests.${f}.fail if the request was refused and changed nothing, or else to ok or unknown`;
    throwUnlessOk(answer, meaningOfAnswer(answer, { fail, ok, unknown }), advice);
    const { status, text, body = text, headers } = answer;
    const page = untestedPage(answer, ok);
    return {
      status,
      body,
      ...(headers && { headers }),
      ...(page !== undefined && { page }),
      ...(session.received.length > 0 && { cookies: session.received }),
    };
  }

  /** Nothing to close: `node:http` keeps connections for later requests. */
  close(): void {}

  /** A client of another service takes the replica with its own number, so that two copies still go to different ones. */
  #nodeFor({ service }: ApiRequest): NodeId {
    if (service === undefined) return this.#node;
    const replicas = nodesNamed(this.#options.definition, service);
    if (replicas.includes(this.#node)) return this.#node;
    const [, number = 1] = /-(\d+)$/.exec(this.#node) ?? [];
    return replicas[(Number(number) - 1) % replicas.length] ?? service;
  }
}

export const isHeaderText = (text: string): boolean => /^[\t -~]*$/.test(text);

function refuse(text: string, advice = 'send this value in the body'): never {
  throw new DidNotHappen(`${UNEXPLAINED} not sent, because ${text}: ${advice}`);
}

/**
 * Fills in a placeholder that stands for the beginning of the path, as in `GET {{signup.headers.location}}`. Of a whole URL
 * it takes the path and the query, so the request stays in the cluster.
 */
function withLink(request: ApiRequest, values: FilledRequest['values']): ApiRequest {
  const [, method, slash, template = '', rest] = /^(\w+) (\/?)(\{\{.*?\}\})(.*)$/.exec(request.request) ?? [];
  const name = singlePlaceholder(template);
  if (name === undefined || (slash && !/\.headers\.location$/i.test(name))) return request;
  const link = textOf(values[name]);
  if (!/^(?:https?:\/)?\//i.test(link) || !URL.canParse(link, 'http://node')) {
    return slash ? request : refuse(`${template} is ${excerptOf(link)}`, 'write the path before it, from the first /');
  }
  const { pathname, search } = new URL(link, 'http://node');
  // A link is text, and no template.
  return { ...request, request: `${method} ${pathname}${search.replaceAll('{', '%7B')}${rest}` };
}

/** In the header `cookie`, `{{login.headers.set-cookie}}` stands for the cookies without their attributes. */
function withPlainCookies(request: ApiRequest, given: FilledRequest['values']) {
  const [header, template = ''] = Object.entries(request.headers ?? {}).find(([name]) => /^cookie$/i.test(name)) ?? [];
  if (header === undefined) return { request, values: given };
  const values = { ...given };
  const text = fill(template, (name) => {
    if (!/\.headers\.set-cookie$/i.test(name)) return `{{${name}}}`;
    values[`${name}.plain`] = cookiesOfHeader(textOf(given[name]));
    return `{{${name}.plain}}`;
  });
  return { request: { ...request, headers: { ...request.headers, [header]: text } }, values };
}

/** A line break would begin another header, and `..` would lead to another path, even if it is escaped. */
function refuseUnsendable({ request, headers = {} }: ApiRequest, values: FilledRequest['values']): void {
  for (const [name, template] of Object.entries(headers)) {
    const text = fill(template, (placeholder) => textOf(values[placeholder]));
    if (!isHeaderText(text)) refuse(`the header ${name} cannot be ${excerptOf(text)}`);
  }
  const [path = ''] = pathOf(request, values).split('?');
  if (/\/\.\.?(?:\/|$)/.test(path)) refuse(`${path} would lead to another path`);
}
