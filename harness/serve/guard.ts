/**
 * Protects the server against other users of the machine, and against other web pages in the same browser. Those can
 * send requests to 127.0.0.1 through links, forms and scripts, and through DNS rebinding (a foreign name that resolves
 * to 127.0.0.1). So each request must have a local host name and the token that was printed at the start, and one for
 * data must come from the server's own page.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { MiddlewareHandler } from 'hono';
import { getPath } from 'hono/utils/url';
import type { ErrorBody } from './api.ts';

/** Host names that DNS cannot redirect. Any port is accepted, because the port can be forwarded. */
const HOST = /^(?:127\.0\.0\.1|localhost)(?::\d{1,5})?$/i;

/** The default policy: the page may load its own files and call its own server, and nothing else. */
const OWN_PAGE = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

/**
 * The policy for reports. A report has inline scripts, and its data can come from the tested system or from another
 * person. The sandbox gives it an opaque origin, so it can reach neither this server nor the network. Our own reports
 * also have a stricter policy in the file; this one protects against files that were replaced.
 */
export const REPORT_POLICY = [
  'sandbox allow-scripts allow-downloads',
  "default-src 'none'",
  "script-src 'unsafe-inline' 'wasm-unsafe-eval'",
  "style-src 'unsafe-inline'",
  'img-src data: blob:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

/** The policy for files that are shown as plain text. */
export const FILE_POLICY = "sandbox; default-src 'none'; frame-ancestors 'none'";

const HEADERS = {
  'Content-Security-Policy': OWN_PAGE,
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cache-Control': 'no-store',
} as const;

export const securityHeaders: MiddlewareHandler = async (context, next) => {
  await next();
  for (const [name, value] of Object.entries(HEADERS)) {
    if (!context.res.headers.has(name)) context.res.headers.set(name, value);
  }
};

export const requireLocalHost: MiddlewareHandler = async (context, next) => {
  // A request line can contain an absolute URL with its own host, which takes precedence over the header.
  const hosts = [context.req.header('host') ?? '', new URL(context.req.url).host];
  if (hosts.every((host) => HOST.test(host))) return next();
  return context.json(errorBody('this server only answers requests to 127.0.0.1 and localhost'), 421);
};

/** Only the server's own page may read data. Links to pages and reports work from other sites, too. */
export const requireOwnPage: MiddlewareHandler = async (context, next) => {
  const site = context.req.header('sec-fetch-site');
  if (site === undefined || site === 'same-origin' || site === 'none') return next();
  return context.json(errorBody('only the page of this server may read its data'), 403);
};

/** For requests that start or cancel a run. */
export const requireOwnScript: MiddlewareHandler = async (context, next) => {
  const { req } = context;
  const origin = req.header('origin');
  const site = req.header('sec-fetch-site');
  const isSameOrigin = origin === undefined ? site === 'same-origin' : origin === `http://${req.header('host')}`;
  if (!isSameOrigin || (site !== undefined && site !== 'same-origin')) {
    return context.json(errorBody('only the page of this server may start and cancel runs'), 403);
  }
  if (/^application\/json\s*(?:;|$)/i.test(req.header('content-type') ?? '')) return next();
  return context.json(errorBody('expected JSON'), 415);
};

const NO_TOKEN = 'this request needs the token: open the address that `harness serve` printed when it started';

/** A token or its key for reading, as the first segment of a path. No route begins with a word of this length. */
const KEY = /^\/([\w-]{24})(?:\/|$)/;

/** The path that selects the route. */
export const pathWithoutKey = (request: Request): string => getPath(request).replace(KEY, '/');

export const keyIn = (request: Request): string => KEY.exec(getPath(request))?.[1] ?? '';

/** Reads all that the token reads, and starts no run. */
export const readingKeyOf = (token: string): string =>
  createHash('sha256').update(token).digest('base64url').slice(0, token.length);

/**
 * A program has the token in a header, and a browser at the start of each path. A cookie would not do, because browsers
 * send it to each port of a host, and so to the servers of other users. No `Referer` passes the path on.
 */
export function requireToken(token: string): MiddlewareHandler {
  const readingKey = readingKeyOf(token);
  return async (context, next) => {
    const { req } = context;
    const key = keyIn(req.raw);
    const mayRead = (req.method === 'GET' || req.method === 'HEAD') && isEqualSecret(key, readingKey);
    const isInHeader = isEqualSecret(req.header('authorization') ?? '', `Bearer ${token}`);
    if (mayRead || isInHeader || isEqualSecret(key, token)) return next();
    const isNavigation = req.header('sec-fetch-mode') === 'navigate';
    return isNavigation ? context.text(NO_TOKEN, 401) : context.json(errorBody(NO_TOKEN), 401);
  };
}

/** The script of a report sees its own address, which therefore must not have the token. */
export function withReadingKey(token: string): MiddlewareHandler {
  return async (context, next) => {
    if (!isEqualSecret(keyIn(context.req.raw), token)) return next();
    const { pathname, search } = new URL(context.req.url);
    return context.redirect(pathname.replace(/^\/[^/]+/, `/${readingKeyOf(token)}`) + search, 303);
  };
}

export const errorBody = (error: string): ErrorBody => ({ error });

/** Compares in constant time, so that the response time reveals nothing about the token. */
function isEqualSecret(a: string, b: string): boolean {
  const [left, right] = [a, b].map((text) => createHash('sha256').update(text).digest());
  return left !== undefined && right !== undefined && timingSafeEqual(left, right);
}
