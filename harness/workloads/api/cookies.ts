/**
 * The cookies of users. A request gets those of the steps before it, so they depend only on the references in the history,
 * and are stored nowhere. The cluster is one site behind a proxy with TLS: `Domain` and `Secure` do not count.
 */
import { parseSetCookie } from 'set-cookie-parser';
import type { RequestInput } from '../../../histories/api-requests.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { nsToMs } from '../../core/time.ts';
import { noteCookie, replacesCookies } from './answer-tokens.ts';
import { ownUses, type RequestShape, stepsBefore } from './shapes.ts';

export type Cookie = {
  readonly name: string;
  readonly value: string;
  readonly path: string;
  /** From the time of its answer. Missing if it does not expire. */
  readonly lifetimeMs?: number;
};

type Headers = { readonly [name: string]: string };

interface Jar {
  /** The number of the first step of its user. */
  readonly user: number;
  /** With those that have expired, because they replace older ones when two jars are joined. */
  readonly cookies: readonly (Cookie & { readonly setMs: number })[];
}

/** The cookies after each request of a run. They expire by the time of the run. */
export class Jars {
  readonly #jars = new Map<number, Jar>();
  readonly #clock: { now(): number };
  /** The requests that get no cookies. */
  readonly #without: ReadonlySet<RequestShape>;

  constructor(shapes: readonly RequestShape[], clock: { now(): number }) {
    this.#clock = clock;
    const stepsOf = (shape: RequestShape) => [...stepsBefore(shape, shapes), shape];
    // Users with a token need no cookie, and a server that gets one may ask for proof against CSRF.
    const withToken = shapes
      .filter(({ definition }) => Object.keys(definition.headers ?? {}).some(replacesCookies))
      .flatMap(stepsOf);
    const isWithout = (steps: readonly RequestShape[]): boolean =>
      steps.some((step) => withToken.includes(step)) && steps.every(({ after }) => after.length === 0);
    this.#without = new Set(shapes.filter((shape) => isWithout(stepsOf(shape))));
  }

  /** If its references lead to several users with cookies, only `after` can say who sends it. */
  before(shape: RequestShape, { request, uses = {} }: RequestInput): Jar {
    const jarsOf = (names: readonly string[]) => names.flatMap((name) => this.#jars.get(uses[name] ?? 0) ?? []);
    const [named, own] = [jarsOf(shape.after), jarsOf(ownUses(shape))];
    const filled = own.filter(({ cookies }) => cookies.length > 0);
    const users = new Set((named.length > 0 ? named : filled.length > 0 ? filled : own).map(({ user }) => user));
    const [user] = users;
    if (user === undefined || this.#without.has(shape) || (named.length === 0 && users.size > 1))
      return { user: request, cookies: [] };
    const all = [...named, ...own].filter((jar) => users.has(jar.user)).flatMap(({ cookies }) => cookies);
    return { user, cookies: latestOf(all.sort((a, b) => a.setMs - b.setMs)) };
  }

  /** The first answer to a request counts, as for its other values. */
  keep(request: number, { user, cookies }: Jar, received: readonly Cookie[]): void {
    if (this.#jars.has(request)) return;
    const setMs = nsToMs(this.#clock.now());
    this.#jars.set(request, { user, cookies: latestOf([...cookies, ...received.map((one) => ({ ...one, setMs }))]) });
  }

  after(request: number): Jar | undefined {
    return this.#jars.get(request);
  }

  /** Those that have not expired. */
  cookiesIn({ cookies }: Jar): readonly Cookie[] {
    const nowMs = nsToMs(this.#clock.now());
    return cookies.filter(({ setMs, lifetimeMs }) => lifetimeMs === undefined || nowMs < setMs + lifetimeMs);
  }
}

/**
 * `login.cookies` is the text for a header `cookie`, and `login.cookies.csrf` one value as a script reads it. Both ignore
 * expiry, so that the server decides. Undefined for other placeholders.
 */
export function cookieValue(placeholder: string, earlier: SentRequest['earlier'], jars: Jars): string | undefined {
  const [head = '', step, ...rest] = placeholder.split('.');
  const used = Object.hasOwn(earlier, head) ? earlier[head] : undefined;
  if (used === undefined) return undefined;
  if (step !== 'cookies') return cookieValue([step, ...rest].join('.'), used.earlier, jars);
  const cookies = jars.after(used.request)?.cookies.filter(isKept) ?? [];
  if (rest.length === 0) return cookies.length === 0 ? undefined : headerOf(cookies);
  const found = cookies.findLast(({ name }) => name === rest.join('.'));
  return found && percentDecoded(found.value);
}

interface SessionOptions {
  wallMs(): number;
  /** The values of the placeholders of the request. */
  readonly sent: readonly Json[];
}

/** The cookies during one request and its redirects. */
export class Session {
  readonly received: Cookie[] = [];
  readonly #given: readonly Cookie[];
  readonly #options: SessionOptions;

  constructor(given: readonly Cookie[], options: SessionOptions) {
    this.#given = given;
    this.#options = options;
  }

  /** A header `cookie` of the target file replaces the jar. An empty one sends no cookies. */
  headersFor(target: string, headers: Headers): Headers {
    const own = cookieHeaderIn(headers);
    if (own !== undefined)
      return Object.fromEntries(Object.entries(headers).filter(([name, text]) => name !== own || text));
    const path = pathIn(target);
    const cookies = latestOf([...this.#given, ...this.received])
      .filter((one) => isKept(one) && `${path}/`.startsWith(one.path.replace(/\/?$/, '/')) && path.startsWith(one.path))
      .sort((a, b) => b.path.length - a.path.length);
    return cookies.length === 0 ? headers : { ...headers, cookie: headerOf(cookies) };
  }

  /** As in browsers, `Expires` counts from the date of the answer, so a wrong clock of the server does no harm. */
  take(target: string, { 'set-cookie': lines, date = '' }: Headers): void {
    if (lines === undefined) return;
    const nowMs = Date.parse(date) || this.#options.wallMs();
    const folder = pathIn(target).replace(/\/[^/]*$/, '') || '/';
    for (const { name, value, path, maxAge, expires } of parsed(lines)) {
      noteCookie(name, value, this.#options.sent);
      const lifetimeMs = maxAge === undefined ? expires && expires.getTime() - nowMs : maxAge * 1000;
      const own = path?.startsWith('/') ? path : folder;
      this.received.push({ name, value, path: own, ...(lifetimeMs !== undefined && { lifetimeMs }) });
    }
  }
}

/** The name of the header `cookie` as the target file spells it. */
const cookieHeaderIn = (headers: Headers = {}): string | undefined =>
  Object.keys(headers).find((name) => /^cookie$/i.test(name));

/** `a=1; b=2` for `a=1; Path=/, b=2; HttpOnly`. */
export const cookiesOfHeader = (lines: string): string => headerOf(parsed(lines));

const parsed = (lines: string) => parseSetCookie(lines, { decodeValues: false, silent: true, split: true });

const headerOf = (cookies: readonly Pick<Cookie, 'name' | 'value'>[]): string =>
  cookies.map(({ name, value }) => (name === '' ? value : `${name}=${value}`)).join('; ');

const pathIn = (target: string): string => target.replace(/\?.*/, '');

/** A server removes a cookie by setting one that has expired. */
const isKept = ({ lifetimeMs = 1 }: Cookie): boolean => lifetimeMs > 0;

const latestOf = <C extends Cookie>(cookies: readonly C[]): C[] => [
  ...new Map(cookies.map((one) => [`${one.name};${one.path}`, one])).values(),
];
