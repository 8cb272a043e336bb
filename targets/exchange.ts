/**
 * Sends one HTTP request, for clients of real systems. It never sends a request twice, and follows no redirect, because
 * another node would then answer. If no connection was made, the request did not happen; after any other failure the
 * outcome is unknown.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { isUtf8 } from 'node:buffer';
import http from 'node:http';
import https from 'node:https';
import { connect, type Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { brotliDecompressSync, unzipSync } from 'node:zlib';
import { unexplainedAnswer } from '../harness/core/answer-errors.ts';
import { parseJson } from '../harness/core/input.ts';
import { type Json, stringifyJson } from '../harness/core/json.ts';
import type { Endpoint } from './runtime.ts';
import { DidNotHappen, type ExchangeAnswer, type ExchangeRequest } from './target.ts';

export type { ExchangeAnswer, ExchangeRequest };

/** @internal An endpoint for code that runs in the thread of the simulation, where sockets are real. */
export interface SimulatedEndpoint extends Endpoint {
  exchange(request: ExchangeRequest): Promise<ExchangeAnswer>;
  probe(times: ProbeTimes): Promise<ProbeOutcome>;
}

/** @internal How long a connection may take to open, and how long it must then stay open. */
export interface ProbeTimes {
  readonly timeoutMs: number;
  readonly staysOpenMs: number;
}

/** @internal */
export type ProbeOutcome = 'open' | 'closed' | 'timeout' | Error;

/** @internal */
export const isSimulated = (endpoint: Endpoint): endpoint is SimulatedEndpoint => 'probe' in endpoint;

const OVER_HTTP = new WeakMap<object, readonly string[]>();

/**
 * @internal Marks a function of a built-in target that reaches nodes only with `exchange` and `requestTo`, and takes time
 * only from its session. The simulation then needs no thread for it. `except` names the operations that do more.
 */
export function overHttp<F extends object>(work: F, { except = [] }: { except?: readonly string[] } = {}): F {
  OVER_HTTP.set(work, except);
  return work;
}

/** @internal Undefined if the function is not marked with `overHttp`. */
export const exceptionsOverHttp = (work: object | undefined) => work && OVER_HTTP.get(work);

/** The part of a request that says where it goes: `exchange({ ...requestTo(session.address, '/kv/1'), timeoutMs })`. */
export function requestTo(endpoint: Endpoint, path: string): Destination {
  const { host, port, tls, user, password } = endpoint;
  const url = `${tls === undefined ? 'http' : 'https'}://${host.includes(':') ? `[${host}]` : host}:${port}${path}`;
  if (isSimulated(endpoint)) return { url, simulated: endpoint };
  return { url, ...(tls && { tls }), ...(user !== undefined && { auth: `${user}:${password}` }) };
}

/** Where a request goes: its URL, and how to connect with TLS. */
export interface Destination extends Pick<Endpoint, 'tls'> {
  readonly url: string;
  /** `user:password`, for basic authentication. */
  readonly auth?: string;
  /** @internal */
  readonly simulated?: SimulatedEndpoint;
}

/**
 * Opens a connection, with TLS if the endpoint has it. `onOpen` is called after the handshake.
 * @internal Its type would make the declarations of the package need those of Node.js.
 */
export const connectTo = ({ host, port, tls }: Endpoint, onOpen?: () => void): Socket =>
  tls === undefined ? connect({ host, port }, onOpen) : connectSecurely({ host, port, ...tls }, onOpen);

/** @internal Set while the harness checks a real node, so that its requests share no connection with the clients. */
export const ownAgents = new AsyncLocalStorage<{ readonly http: http.Agent; readonly https: https.Agent }>();

/**
 * Sends one HTTP request. Rejects with `DidNotHappen` if the request was never sent, and with another error if the
 * outcome is unknown.
 */
export function exchange(request: ExchangeRequest & Destination): Promise<ExchangeAnswer> {
  const { url, method = 'GET', timeoutMs: requestedMs, tls, auth } = request;
  const timeoutMs = Math.max(1, Math.ceil(requestedMs));
  if (request.simulated !== undefined)
    return request.simulated.exchange(timeoutMs === requestedMs ? request : { ...request, timeoutMs });
  const { headers, text } = contentOf(request);
  return new Promise((resolve, reject) => {
    const isSecure = url.startsWith('https:');
    const agent = ownAgents.getStore()?.[isSecure ? 'https' : 'http'];
    const sent = (isSecure ? https : http).request(url, { method, headers, agent, ...tls, ...(auth && { auth }) });
    let isInHandshake = false;
    sent.once('socket', (socket) => {
      isInHandshake = isSecure && !sent.reusedSocket && socket.connecting;
      if (!isInHandshake) return;
      socket.once('secureConnect', () => {
        isInHandshake = false;
      });
    });
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      sent.destroy();
    }, timeoutMs);
    const fail = (error: Error): void => {
      clearTimeout(timer);
      const reason = isLate ? `no answer within ${timeoutMs} ms` : error.message || error.name;
      reject(isInHandshake || wasNeverSent(error) ? new DidNotHappen(reason) : new Error(reason));
    };
    sent.on('error', fail);
    sent.on('response', (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', fail);
      response.on('end', () => {
        clearTimeout(timer);
        const answer = answerOf(response.statusCode ?? 0, chunks, response.rawHeaders, request.keptHeaders);
        if (answer instanceof Error) reject(answer);
        else resolve(answer);
      });
    });
    sent.end(text);
  });
}

/** The body of a request as text, and its headers, including those that describe the body. */
export function contentOf({ headers, body }: ExchangeRequest) {
  const isJson = body !== undefined && typeof body !== 'string';
  const text = isJson ? stringifyJson(body) : body;
  return {
    text,
    headers: {
      ...(isJson ? { 'content-type': 'application/json' } : {}),
      ...(text === undefined ? {} : { 'content-length': Buffer.byteLength(text) }),
      ...headers,
    },
  };
}

/** In `headers`, names and values alternate. Repeated lines are joined, as one list. */
export function headerOf(headers: readonly string[], name: string): string | undefined {
  const values = headers.filter((_value, i) => i % 2 === 1 && headers[i - 1]?.toLowerCase() === name);
  return values.length === 0 ? undefined : values.join(', ');
}

/** A request without Accept-Encoding allows any encoding (RFC 9110, section 12.5.3). */
export function answerOf(
  status: number,
  chunks: readonly Uint8Array[],
  headers: readonly string[],
  keptHeaders: readonly string[] = [],
): ExchangeAnswer | Error {
  const encoding = headerOf(headers, 'content-encoding') ?? '';
  const location = headerOf(headers, 'location');
  const kept = keptHeaders.map((name) => [name, headerOf(headers, name)]).filter(([, value]) => value !== undefined);
  const text = decoded(Buffer.concat(chunks), encoding)?.toString();
  if (text === undefined) {
    const advice = 'send the header accept-encoding: identity';
    return unexplainedAnswer({ status }, `its body cannot be decoded as ${encoding}: ${advice}`);
  }
  const isRedirect = status >= 300 && status < 400 && location !== undefined;
  // Many answers are empty, and the error of the parser would cost more than all the rest.
  const body = text === '' ? undefined : parsedJson(text);
  return {
    status,
    text,
    body,
    ...(isRedirect && { location }),
    ...(kept.length > 0 && { headers: Object.fromEntries(kept) }),
  };
}

const MAX_DECODED = { maxOutputLength: 64 * 2 ** 20 };

function decoded(body: Buffer, encoding: string): Buffer | undefined {
  let bytes = body;
  try {
    for (const coding of encoding
      .toLowerCase()
      .match(/[^\s,]+/g)
      ?.reverse() ?? []) {
      if (bytes.length === 0) break;
      if (coding === 'br') bytes = brotliDecompressSync(bytes, MAX_DECODED);
      else if (['gzip', 'x-gzip', 'deflate'].includes(coding)) bytes = unzipSync(bytes, MAX_DECODED);
      // Some servers name a character set here, and send plain text.
      else if (coding !== 'identity' && !isUtf8(bytes)) return undefined;
    }
    return bytes;
  } catch {
    return undefined;
  }
}

/** Returns the nested value at this path, or undefined: `at(answer, 'kvs', 0, 'value')`. */
export function at(json: Json | undefined, ...path: readonly (string | number)[]): Json | undefined {
  let value = json;
  for (const step of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = Object.prototype.propertyIsEnumerable.call(value, step) ? (Reflect.get(value, step) as Json) : undefined;
  }
  return value;
}

/** Returns undefined if the text is not JSON. */
export function parsedJson(text: string): Json | undefined {
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}

/** Whether the connection was never made, so that no byte of the request was sent. */
const wasNeverSent = (error: Error): boolean =>
  'syscall' in error && ['connect', 'getaddrinfo'].includes(String(error.syscall));
