/**
 * Lets `headersTimeout` and `requestTimeout` of `node:http` expire in simulated time. The server looks for slow requests
 * in intervals, but by a real timer, and asks a native list that knows only the real time. `node:http2` has real timers, too.
 */
import type { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Server, Socket } from 'node:net';
import { internalModule, replace } from './replace.ts';

/** Internal members of Node's own classes. */
interface ConnectionsList {
  /** The connections on which a request has begun and has not ended. */
  active(): readonly Parser[];
  expired(headersTimeoutMs: number, requestTimeoutMs: number): readonly Parser[];
}
interface Parser {
  readonly socket: Socket | null;
  /** The request whose headers came last. */
  readonly incoming: IncomingMessage | null;
}

/**
 * A request that was not complete when the server looked at it. Its time begins when the server sees it first, and again
 * when its headers are complete. So a request can expire later than on a real machine, but never earlier.
 */
interface SlowRequest {
  readonly incoming: IncomingMessage | null;
  readonly hasHeaders: boolean;
  readonly sinceMs: number;
}

const { clearInterval: clearRealInterval } = globalThis;

/** Must be called when the server listens, because it starts its timer then. */
export function simulateRequestTimeouts(server: Server): void {
  const timer = propertyOf(server, 'connectionsCheckingInterval') as { readonly _onTimeout: () => void } | undefined;
  const connections = propertyOf(server, 'http.server.connections)') as ConnectionsList | undefined;
  if (timer === undefined || connections === undefined) return;
  const { _onTimeout: check } = timer;
  clearRealInterval(timer as unknown as NodeJS.Timeout);
  // By their socket, because Node.js uses parsers again.
  let seen = new Map<Socket | null, SlowRequest>();
  replace(connections, {
    expired(headersTimeoutMs: number, requestTimeoutMs: number) {
      const before = seen;
      seen = new Map();
      return connections.active().filter((parser) => {
        const request = slowRequest(parser, before.get(parser.socket));
        seen.set(parser.socket, request);
        const { hasHeaders, sinceMs } = request;
        const elapsedMs = performance.now() - sinceMs;
        const isExpired = (limitMs: number) => limitMs > 0 && elapsedMs >= limitMs;
        return isExpired(requestTimeoutMs) || (!hasHeaders && isExpired(headersTimeoutMs));
      });
    },
  });
  const { connectionsCheckingInterval } = server as unknown as { readonly connectionsCheckingInterval: number };
  const interval = setInterval(() => {
    if (server.listening) check();
    else clearInterval(interval);
  }, connectionsCheckingInterval);
  interval.unref();
}

function slowRequest({ incoming }: Parser, before: SlowRequest | undefined): SlowRequest {
  const hasHeaders = incoming !== null && !incoming.complete;
  const isSame = before !== undefined && before.incoming === incoming && before.hasHeaders === hasHeaders;
  return { incoming, hasHeaders, sinceMs: isSame ? before.sinceMs : performance.now() };
}

/** Finds a property whose name is a symbol that Node.js does not export. */
function propertyOf(server: Server, name: string): unknown {
  const symbol = Object.getOwnPropertySymbols(server).find((one) => String(one).includes(name));
  return symbol === undefined ? undefined : Reflect.get(server, symbol);
}

/** A session or a stream of HTTP/2. It restarts its timer whenever it is used. */
interface Http2Part extends EventEmitter {
  readonly destroyed: boolean;
  _onTimeout(): void;
}

/** Must be called before `node:http2` is loaded, which makes this function the `setTimeout` of its classes. */
export function simulateHttp2Timeouts(): void {
  const { kTimeout } = internalModule<{ readonly kTimeout: symbol }>('timers');
  replace(internalModule('stream_base_commons'), {
    setStreamTimeout(this: Http2Part, ms: number, callback?: () => void) {
      if (this.destroyed) return this;
      clearTimeout(Reflect.get(this, kTimeout));
      if (callback !== undefined) this[ms > 0 ? 'once' : 'off']('timeout', callback);
      return Object.assign(this, {
        timeout: ms,
        [kTimeout]: ms > 0 ? setTimeout(() => this._onTimeout(), ms).unref() : null,
      });
    },
  });
}
