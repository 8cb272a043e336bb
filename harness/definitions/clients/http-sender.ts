/**
 * Sends the HTTP requests that a definition describes, for `operations` and `requests`: fills in their placeholders, and
 * follows redirects, but only to nodes of the cluster. `http-answers.ts` says what an answer means.
 */
import type { CasRequest, Deployment, HttpRequest, ReadRequest } from '../../../targets/definition.ts';
import { type ExchangeAnswer, exchange, requestTo } from '../../../targets/exchange.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Addresses, type ClientOptions, DidNotHappen, hostAndPort } from '../../../targets/target.ts';
import { shortened } from '../../core/errors.ts';
import { withoutPasswords } from '../../core/passwords.ts';
import { secretsIn, secretValue } from '../../core/secret-variables.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { fill, portNamed, portsOf } from '../../placeholders/placeholders.ts';
import type { Session } from '../../workloads/api/cookies.ts';
import { meaningOf } from '../services/questions.ts';
import { type HttpAnswer, hasErrors, meaningOfAnswer, unexplained } from './http-answers.ts';
import { bodyOf, encoded, isGraphQl, textOf, type Values } from './http-body.ts';

/** Followers may send a request in circles while they disagree about the leader. */
const MAX_REDIRECTS = 5;
const MAX_SHOWN = 80;

export interface SenderOptions extends Pick<ClientOptions, 'timeoutMs'> {
  readonly definition: Deployment;
  /** Replaces the network of the machine. */
  readonly send?: typeof exchange;
}

/** What differs for one request. */
interface Sending {
  readonly node?: NodeId | undefined;
  /** It counts only if it is shorter than that of the client. */
  readonly timeoutMs?: number | undefined;
  readonly keptHeaders?: readonly string[] | undefined;
  /** Then it acts as a browser: it sends and takes cookies, and follows 301, 302 and 303 with a GET. */
  readonly session?: Session | undefined;
}

export class HttpSender {
  readonly #endpoints: Pick<Addresses, 'route' | 'nodes'>;
  readonly #node: NodeId;
  answeredBy: NodeId;
  readonly #options: SenderOptions;

  constructor(endpoints: Pick<Addresses, 'route' | 'nodes'>, node: NodeId, options: SenderOptions) {
    this.#endpoints = endpoints;
    this.#node = node;
    this.answeredBy = node;
    this.#options = options;
  }

  async send(definitionOfRequest: HttpRequest, given: Values, sending: Sending = {}): Promise<HttpAnswer> {
    const { request, headers = {}, body } = definitionOfRequest;
    const { definition, timeoutMs, send = exchange } = this.#options;
    const { node = this.#node, keptHeaders = [], session } = sending;
    const values = withSecretsOf(definitionOfRequest, given);
    const [method = ''] = request.split(' ');
    const port = portNamed(definition, definitionOfRequest.port, node);
    const text = (template: string) => fill(template, (name) => textOf(values[name]));
    const filledHeaders = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, text(value)]));
    const asked = session === undefined ? keptHeaders : [...keptHeaders, 'set-cookie', 'date'];
    let content = {
      method,
      headers: filledHeaders,
      body: body === undefined ? undefined : bodyOf(body, values, filledHeaders),
      timeoutMs: Math.min(timeoutMs, sending.timeoutMs ?? timeoutMs),
      ...(asked.length > 0 && { keptHeaders: asked }),
    };
    let next = { node, path: pathOf(request, values) };
    let isServed = false;
    const kept = new Map<string, string>();
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      this.answeredBy = next.node;
      const destination = requestTo(this.#endpoints.route('client', next.node, port), next.path);
      const withCookies = session && { headers: session.headersFor(next.path, content.headers) };
      const sent = send({ ...destination, ...content, ...withCookies });
      const { headers: received = {}, ...answer } = await (isServed ? sent.catch(asUnknown) : sent);
      session?.take(next.path, received);
      for (const [name, value] of Object.entries(received)) if (keptHeaders.includes(name)) kept.set(name, value);
      const isPage = session !== undefined && leadsToPage(answer, definitionOfRequest);
      if (!isPage && !isFollowed(answer, definitionOfRequest)) {
        return {
          ...answer,
          ...(kept.size > 0 && { headers: Object.fromEntries(kept) }),
          ...(hasErrors(answer) && isGraphQl({ ...content, path: next.path }) && { hasGraphQlErrors: true }),
          ...(isServed && { redirectedTo: next.path }),
        };
      }
      next = this.#destinationOf(answer, destination.url, port);
      if (!isPage) continue;
      isServed = true;
      const others = Object.entries(content.headers).filter(([name]) => !/^content-/i.test(name));
      const page = { method: method === 'HEAD' ? method : 'GET', headers: Object.fromEntries(others), body: undefined };
      content = { ...content, ...page };
    }
    throw new Error(`redirected more than ${MAX_REDIRECTS} times`);
  }

  /** A node may name another one as it reaches it, as that one listens, or by its name. */
  #destinationOf(answer: ExchangeAnswer, base: string, port: number): { node: NodeId; path: string } {
    const endpoints = this.#endpoints;
    const { location = '' } = answer;
    const url = URL.canParse(location, base) ? new URL(location, base) : undefined;
    const address = `${url?.hostname}:${url?.port || (url?.protocol === 'https:' ? 443 : 80)}`;
    // A database has no route to the port of the API.
    const peers = endpoints.nodes.filter((to) => portsOf(this.#options.definition, to).some(([, own]) => own === port));
    const node = [this.answeredBy, ...peers].find((to) => {
      const routes = ['client', this.answeredBy, to].map((from) => hostAndPort(endpoints.route(from, to, port)));
      return [...routes, `${to}:${port}`].some((known) => withoutLocalhost(known) === withoutLocalhost(address));
    });
    if (url?.protocol === new URL(base).protocol && node !== undefined)
      return { node, path: url.pathname + url.search };
    const place = hideSecrets(location).slice(0, MAX_SHOWN);
    const lists = answer.status < 307 ? 'ok, fail' : 'fail';
    throw unexplained(answer, `it redirects to ${place}, which is no node: list this status under ${lists} or unknown`);
  }
}

function withSecretsOf({ request, headers = {}, body }: HttpRequest, values: Values): Values {
  const secrets = secretsIn([request, headers, body]).map((name) => [name, secretValue(name)]);
  return { ...values, ...Object.fromEntries(secrets) };
}

const MAX_QUOTED_REQUEST = 120;

/** `PUT /kv/3 {"data":7}`, for errors. It has no headers and no secrets. */
export function requestText({ request, headers = {}, body }: HttpRequest, given: Values): string {
  const values = { ...given, ...Object.fromEntries(secretsIn([request, body]).map((name) => [name, '***'])) };
  const content = body === undefined ? [] : textOf(bodyOf(body, values, headers));
  const text = [request.split(' ', 1), pathOf(request, values), content].flat().join(' ');
  return shortened(withoutPasswords(hideSecrets(text)).replaceAll(/\s+/g, ' ').trim(), MAX_QUOTED_REQUEST);
}

/** `request` is the method and the path. */
export const pathOf = (request: string, values: Values): string =>
  fill(request.split(' ')[1] ?? '', (name) => encoded(textOf(values[name])));

/** Other redirects allow a client to change the method. A status that the file lists keeps its meaning. */
function isFollowed({ status, location }: ExchangeAnswer, request: ReadRequest & CasRequest): boolean {
  if ((status !== 307 && status !== 308) || location === undefined) return false;
  const { ok, fail, unknown, absent, refused } = request;
  return meaningOf(status, { ok, fail, unknown, absent, refused }) === undefined;
}

/** An answer that the file lists keeps its meaning. */
function leadsToPage(answer: ExchangeAnswer, { ok, fail, unknown }: HttpRequest): boolean {
  if (![301, 302, 303].includes(answer.status) || answer.location === undefined) return false;
  return meaningOfAnswer(answer, { ok, fail, unknown }) === undefined;
}

/** The server has got the request already, even if its next page cannot be reached. */
function asUnknown(error: unknown): never {
  throw error instanceof DidNotHappen ? new Error(`after a redirect: ${error.message}`) : error;
}

const withoutLocalhost = (address: string): string => address.replace(/^localhost:/, '127.0.0.1:');
