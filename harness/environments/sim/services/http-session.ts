/**
 * Sends HTTP requests over the TCP of a simulated host, for the clients and checks of `direct-clients.ts`. It sends the same
 * bytes as `exchange`, and comes to the same outcomes.
 */
import { HTTPParser } from 'http-parser-js';
import {
  answerOf,
  contentOf,
  type ExchangeAnswer,
  type ExchangeRequest,
  headerOf,
  type ProbeOutcome,
  type ProbeTimes,
} from '../../../../targets/exchange.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { DidNotHappen } from '../../../../targets/target.ts';
import { msToNs } from '../../../core/time.ts';
import type { ProcessHost } from '../os/process-host.ts';
import type { TcpConnection } from '../os/tcp-connection.ts';

/** As in Node.js: an idle connection is used for so long, and not in the last second before the server closes it. */
const MAX_IDLE_MS = 5_000;
const IDLE_MARGIN_MS = 1_000;
/** Without a body, these methods have no header `Content-Length`. */
const WITHOUT_LENGTH = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

type ClientHost = Pick<ProcessHost, 'incarnation' | 'tcp'>;

export class HttpSession {
  readonly #host: ClientHost;
  readonly #node: NodeId;
  readonly #nodeAt: (address: string) => NodeId | undefined;
  /** By host and port. */
  readonly #connections = new Map<string, HttpConnection[]>();

  /** `nodeAt` finds the node for the host of a URL. By default, all requests go to `node`. */
  constructor(host: ClientHost, node: NodeId, nodeAt = (_address: string): NodeId | undefined => undefined) {
    this.#nodeAt = nodeAt;
    this.#host = host;
    this.#node = node;
  }

  /** Concurrent requests get a connection each. Rejects with `DidNotHappen` if it was never sent. */
  exchange(request: ExchangeRequest): Promise<ExchangeAnswer> {
    return new Promise((resolve, reject) => {
      const url = new URL(request.url);
      const bytes = encodeRequest(request, url);
      // A paused client sends its request when it is resumed.
      this.#host.incarnation.handle(() => this.#connectionTo(url).send(bytes, request).then(resolve, reject));
    });
  }

  /** Opens a connection, and closes it without a request. */
  probe(node: NodeId, port: number, { timeoutMs, staysOpenMs }: ProbeTimes): Promise<ProbeOutcome> {
    const { incarnation, tcp } = this.#host;
    const { timers } = incarnation.runtime;
    return new Promise((resolve) => {
      const end = (outcome: ProbeOutcome): void =>
        incarnation.handle(() => {
          timer.cancel();
          connection.close();
          resolve(outcome);
        });
      let timer = timers.after(timeoutMs, () => end('timeout'));
      const connection = tcp.connect(node, port, {
        connected() {
          timer.cancel();
          timer = timers.after(staysOpenMs, () => end('open'));
        },
        data(_bytes, release) {
          release();
          end('open');
        },
        ended: () => end('closed'),
        failed: (code) => end(new Error(`connect ${code}`)),
      });
    });
  }

  close(): void {
    for (const connection of [...this.#connections.values()].flat()) connection.close();
  }

  #connectionTo(url: URL): HttpConnection {
    const known = this.#connections.get(url.host) ?? [];
    const usable = known.find(({ isUsable }) => isUsable);
    if (usable !== undefined) return usable;
    for (const old of known) if (!old.isBusy) old.close();
    const connection = new HttpConnection(this.#host, this.#nodeAt(url.hostname) ?? this.#node, url);
    this.#connections.set(url.host, [...known.filter(({ isBusy }) => isBusy), connection]);
    return connection;
  }
}

class HttpConnection {
  readonly #runtime: ClientHost['incarnation']['runtime'];
  readonly #tcp: TcpConnection;
  /** Undefined while no request waits for its answer. */
  #pending: { readonly reader: AnswerReader; settle(outcome: ExchangeAnswer | Error): void } | undefined;
  #usableUntilNs = 0;

  constructor({ incarnation, tcp }: ClientHost, node: NodeId, url: URL) {
    this.#runtime = incarnation.runtime;
    let isConnected = false;
    this.#tcp = tcp.connect(node, Number(url.port || 80), {
      connected() {
        isConnected = true;
      },
      data: (bytes, release) =>
        incarnation.handle(() => {
          release();
          this.#read(bytes);
        }, node),
      ended: () => incarnation.handle(() => this.close(this.#pending?.reader.end()), node),
      failed: (code) => {
        const error = isConnected ? new Error(`read ${code}`) : new DidNotHappen(`connect ${code} ${url.host}`);
        incarnation.handle(() => this.close(error), node);
      },
    });
  }

  get isBusy(): boolean {
    return this.#pending !== undefined;
  }

  get isUsable(): boolean {
    return this.#pending === undefined && this.#runtime.clock.monotonic() < this.#usableUntilNs;
  }

  send(bytes: Uint8Array, { method, timeoutMs, keptHeaders }: ExchangeRequest): Promise<ExchangeAnswer> {
    return new Promise((resolve, reject) => {
      const timer = this.#runtime.timers.after(timeoutMs, () =>
        this.close(new Error(`no answer within ${timeoutMs} ms`)),
      );
      this.#pending = {
        reader: new AnswerReader(method !== 'HEAD', keptHeaders),
        settle: (outcome) => {
          timer.cancel();
          this.#pending = undefined;
          if (outcome instanceof Error) reject(outcome);
          else resolve(outcome);
        },
      };
      this.#tcp.send(bytes);
    });
  }

  /** `outcome` is for a request that still waits. */
  close(outcome?: ExchangeAnswer | Error): void {
    this.#usableUntilNs = 0;
    this.#tcp.close();
    this.#pending?.settle(outcome ?? new Error('socket hang up'));
  }

  #read(bytes: Uint8Array): void {
    // Bytes that nobody asked for must not become the answer to the next request.
    if (this.#pending === undefined) {
      this.close();
      return;
    }
    const { reader, settle } = this.#pending;
    const outcome = reader.read(bytes);
    if (outcome === undefined) return;
    settle(outcome);
    if (outcome instanceof Error || reader.maxIdleMs <= 0) this.close();
    else this.#usableUntilNs = this.#runtime.clock.monotonic() + msToNs(reader.maxIdleMs);
  }
}

/** Collects the answer to one request. Its methods return undefined as long as the answer is not complete. */
class AnswerReader {
  /** How long the connection may be used after this answer. */
  maxIdleMs = 0;
  readonly #parser = new HTTPParser(HTTPParser.RESPONSE);
  #outcome: ExchangeAnswer | Error | undefined;

  constructor(hasBody: boolean, keptHeaders: ExchangeRequest['keptHeaders']) {
    const chunks: Buffer[] = [];
    let status = 0;
    let all: readonly string[] = [];
    this.#parser[HTTPParser.kOnHeadersComplete] = ({ statusCode, headers, shouldKeepAlive }) => {
      status = statusCode;
      all = headers;
      this.maxIdleMs = shouldKeepAlive ? maxIdleMsOf(headers) : 0;
      // 1 tells the parser that no body follows, whatever the headers say.
      return hasBody && status !== 204 && status !== 304 ? 0 : 1;
    };
    this.#parser[HTTPParser.kOnBody] = (chunk) => void chunks.push(chunk);
    this.#parser[HTTPParser.kOnMessageComplete] = () => {
      // A status such as 103 only announces the answer.
      if (status >= 200) this.#outcome ??= answerOf(status, chunks, all, keptHeaders);
    };
  }

  read({ buffer, byteOffset, byteLength }: Uint8Array): ExchangeAnswer | Error | undefined {
    const result = this.#parser.execute(Buffer.from(buffer, byteOffset, byteLength));
    return result instanceof Error ? result : this.#outcome;
  }

  /** An answer without a length ends with its connection. */
  end(): ExchangeAnswer | Error | undefined {
    this.#parser.finish();
    return this.#outcome;
  }
}

function maxIdleMsOf(headers: readonly string[]): number {
  const hint = headerOf(headers, 'keep-alive');
  const seconds = /^timeout=(\d+)/.exec(hint ?? '')?.[1];
  return seconds === undefined ? MAX_IDLE_MS : Math.min(MAX_IDLE_MS, Number(seconds) * 1000 - IDLE_MARGIN_MS);
}

function encodeRequest(request: ExchangeRequest, { pathname, search, host }: URL): Uint8Array {
  const { method = 'GET' } = request;
  const { headers, text = '' } = contentOf(request);
  const lines = new Map(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), `${name}: ${value}`]));
  if (!lines.has('host')) lines.set('host', `Host: ${host}`);
  if (!lines.has('connection')) lines.set('connection', 'Connection: keep-alive');
  if (!lines.has('content-length') && !WITHOUT_LENGTH.has(method)) lines.set('content-length', 'Content-Length: 0');
  return Buffer.from(`${method} ${pathname}${search} HTTP/1.1\r\n${[...lines.values()].join('\r\n')}\r\n\r\n${text}`);
}
