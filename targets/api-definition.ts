/**
 * The fields of a definition that test an own HTTP API without a generator, a client or a checker: named requests, and
 * the rules that must hold for them. This file contains only types.
 */

import type { Json } from '../harness/core/json.ts';
import type { RecordedCall } from '../histories/outside-calls.ts';
import type { Settings } from './settings.ts';

export interface Api {
  /** The requests that clients send, by name. They make the workload `requests`. */
  readonly requests?: ApiRequests | undefined;
  /** What must hold for these requests. The keys say it in words: `one charge for each key`. */
  readonly rules?: { readonly [name: string]: AnyRule } | undefined;
  /** The URLs of the databases that rules read, by name. Services that are PostgreSQL or Redis need no entry. */
  readonly databases?: { readonly [name: string]: string } | undefined;
  /** What may differ between a race and the same requests one after the other. */
  readonly ignore?: Ignored | undefined;
}

/** What the comparison with serial orders leaves out. In each name, `*` stands for any text. */
export interface Ignored {
  /** Tables of PostgreSQL: `activity`, or `billing.*`. */
  readonly tables?: readonly string[] | undefined;
  /** Columns, and fields of answers or of values in Redis: `position` everywhere, `orders.note`, `pay.body.balance`. */
  readonly fields?: readonly string[] | undefined;
  /** Keys of Redis: `views:*`. */
  readonly keys?: readonly string[] | undefined;
  /** Calls to stand-ins, by their names under `outside`: `track`, or `mail`. */
  readonly calls?: readonly string[] | undefined;
  /** Statuses that a request may get in a race although no serial order gives them: `close.204`, or `pay.none` for no answer. */
  readonly statuses?: readonly string[] | undefined;
  /** Fields of answers that may show unfinished work of another request: `view.body.state`, or `view.*`. */
  readonly pending?: readonly string[] | undefined;
  /** Rows that a race may add to those of a serial order, by one of their values: `payments.state=declined`. */
  readonly extraRows?: readonly string[] | undefined;
  /** Keys and tables whose entries may be missing after a race, but not wrong: `cache:*`. */
  readonly missing?: readonly string[] | undefined;
}

export type ApiRequests = { readonly [name: string]: ApiRequest };

/** A status such as `204`, a class such as `2xx`, or a list of them. */
export type Statuses = StatusPattern | readonly StatusPattern[];
/** A status such as 204, or a class such as `2xx`. */
export type StatusPattern = number | string;

/** Statuses, tests of the body, or a list of both: `[409, { 'body.code': 'SOLD_OUT' }]`. */
export type Answers = StatusPattern | BodyTest | readonly (StatusPattern | BodyTest)[];

/** Matches an answer if all its fields do. `body` is the whole body, and `body.errors.0.code` a value in its JSON. */
export interface BodyTest {
  /** The default is `2xx` under `ok`. Elsewhere it is any status but 5xx, 408 and 429. */
  readonly status?: Statuses | undefined;
  /** The path and query that a 301, 302 or 303 led to. `*` stands for a part with digits, such as an id: `/orders/*`. */
  readonly page?: ValueTest | undefined;
  readonly [place: `body${string}`]: ValueTest;
}

/** A value, a list of which one must be equal, the opposite of these, or a part of a text. A missing field is null. */
export type ValueTest = PlainValues | { readonly not: PlainValues } | { readonly contains: string };
type PlainValues = string | number | boolean | null | readonly (string | number | boolean | null)[];

/** An HTTP request, and what its answer means. */
export interface HttpRequest {
  /** The method and the path: `PUT /kv/{{key}}`. */
  readonly request: string;
  /** The headers of the request. They may contain placeholders. */
  readonly headers?: { readonly [name: string]: string } | undefined;
  /**
   * A text, or a structure that is sent as JSON, or as a form if `content-type` says so. In JSON, the text
   * `"{{value}}"` becomes the value itself, for example a number. A form looks like `tag=a&tag=b&card[name]=Ann`.
   * In a text, values are escaped for JSON, forms and XML, and stay as they are for other content types. Without the
   * header, they are escaped for JSON if the text begins like a JSON object. A body that is only one placeholder is sent
   * as it is. In a JSON text, a placeholder outside of quotes gets them only if it is a whole value, so
   * `{{euros}}.{{cents}}` is a number. Values between quotes in a GraphQL `query` are always escaped.
   */
  readonly body?: BodyTemplate | undefined;
  /** Answers that mean that the operation happened. The default is `2xx`, unless GraphQL reports `errors`. */
  readonly ok?: Answers | undefined;
  /** Answers that mean that the operation certainly did not happen. */
  readonly fail?: Answers | undefined;
  /** Answers after which the outcome is unknown. 5xx, 408 and 429 need not be listed. */
  readonly unknown?: Answers | undefined;
  /** The name of the port. The default is the first port. */
  readonly port?: string | undefined;
}

/** The body of a request: a text, or a structure that is sent as JSON. */
export type BodyTemplate =
  string | number | boolean | null | readonly BodyTemplate[] | { readonly [name: string]: BodyTemplate };

/**
 * Its placeholders are its inputs, and values of an earlier request that succeeded: `{{pay.body.id}}`,
 * `{{pay.headers.etag}}`, `{{login.cookies.csrf}}`, or the input `{{pay.amount}}`. `{{key}}`, `{{unique}}` and `{{uuid}}`
 * are inputs without an entry. The earlier requests are the steps of one user, who keeps cookies and follows redirects.
 */
export interface ApiRequest extends HttpRequest {
  readonly inputs?: { readonly [name: string]: ApiInput } | undefined;
  /** The requests that the same user has to send first, beside those whose values it uses. It gets their cookies. */
  readonly after?: string | readonly string[] | undefined;
  /** Other users use its answer, and meet on the object that it makes, such as a coupon. */
  readonly shared?: boolean | undefined;
  /** Sends it only once, before the load and the faults. All requests can use its answer. */
  readonly once?: boolean | undefined;
  /** The service that gets it, if clients contact several. */
  readonly service?: string | undefined;
  /** How often it is drawn, relative to the others. The default is 1. */
  readonly weight?: number | undefined;
  /** Sends it twice at the same time, to different replicas: always, or this share of the requests. */
  readonly twice?: boolean | number | undefined;
  /** How often it is sent again after an unknown outcome, such as a timeout. */
  readonly retry?: number | undefined;
  /** Under load, clients give up after this time, if it is shorter than `--op-timeout`. */
  readonly timeoutMs?: number | undefined;
}

/**
 * `1..100`: a whole number in this range. A list: one of its values. `unique`: a new number. `uuid`: a new UUID. `pool`:
 * one of a few keys, which are replaced after some uses. Inputs with the same name share their pool.
 */
export type ApiInput = `${number}..${number}` | readonly BodyTemplate[] | 'unique' | 'uuid' | 'pool';

interface RuleOptions {
  /** `always` (the default) is checked during the run and at its end. `in the end` is tried until it holds. */
  readonly when?: 'always' | 'in the end' | undefined;
  /**
   * Seconds after the last request: how long a rule `in the end` may go without progress (default: `--recovery`), and
   * how long a rule `always` is still watched.
   */
  readonly within?: number | undefined;
  /** The database of the query, if there are several. */
  readonly database?: string | undefined;
  /** Checks it only in runs with these values of the target's settings, such as `{ isolation: serializable }`. */
  readonly settings?: Settings | undefined;
}

/** An entry of `rules`: what must not exist. */
export interface Rule<R extends ApiRequests = ApiRequests> extends RuleOptions {
  /**
   * What must not exist: a SQL query that must return no row, or a function that must return an empty list. In a query,
   * `{{pay}}` is a table of the acknowledged requests `pay`, and `{{pay.sent}}` one of all that were sent.
   */
  readonly never: string | ((seen: RuleContext<R>) => readonly unknown[] | Promise<readonly unknown[]>);
}

export interface AnyRule extends RuleOptions {
  readonly never: string | ((seen: never) => unknown);
}

/** What the function of a rule gets: the requests, and access to the databases. */
export interface RuleContext<R extends ApiRequests = ApiRequests> extends StandInCalls {
  /** The acknowledged requests by name, in the order in which they were sent. A request that was sent twice counts twice. */
  readonly ok: { readonly [N in keyof R]: AcknowledgedRequest<R, N>[] };
  /** All requests, with any outcome. */
  readonly sent: { readonly [N in keyof R]: SentRequest<R, N>[] };
  /**
   * Runs a query in a read-only session of PostgreSQL. `values` are its parameters `$1`, `$2`, ... Unlike `pg`, it returns
   * `bigint` and `numeric` as numbers (whole ones beyond 2^53 as `BigInt`), and times as text.
   * Select `id::text` to compare with an id that an answer has as text, or to keep more than 15 digits of a fraction.
   */
  sql<Row = Fields>(query: string, values?: readonly Json[]): Promise<Row[]>;
  /**
   * Sends a command to Redis: `redis<string[]>('lrange', 'shipped', 0, -1)`. It may write only to scratch keys, which the
   * rules have created. Scripts can only read. Both need Redis 7. A value that is not UTF-8 has `\x80` for each byte from 128 on.
   */
  redis<Reply = Json>(command: string, ...parameters: readonly (string | number)[]): Promise<Reply>;
  /** Sends a GET to the API. After no answer or a 5xx, the rule is tried again later. */
  get<Body = Fields>(path: string, headers?: HttpRequest['headers']): Promise<{ status: number; body: Body }>;
  /** Returns the groups of items that have the same key. */
  groupBy<T>(items: readonly T[], keyOf: (item: T) => unknown): T[][];
}

interface StandInCalls {
  /** The calls to stand-ins that took effect, in their order: `mail`, and the names of the answers under `outside`. */
  readonly calls: { readonly [name: string]: RecordedCall[] };
  /** The calls to stand-ins, also those that a fault has refused or that an idempotency key has repeated. */
  readonly allCalls: { readonly [name: string]: RecordedCall[] };
}

type Fields = { readonly [name: string]: Json | undefined };

/** A request that a client has sent, with its inputs. */
export interface SentRequest<R extends ApiRequests = ApiRequests, N extends keyof R = keyof R & string> {
  readonly name: N;
  /** Its number. A second copy and a retry have the same one. */
  readonly request: number;
  /** The index of its invocation in the history. */
  readonly operation: number;
  readonly inputs: InputsOf<R[N]>;
  /** The requests whose values it has used. It has only those that its placeholders and `after` name. */
  readonly earlier: { readonly [M in keyof R]: AcknowledgedRequest<R, M> };
  /** A request that is still in progress is `unknown`. */
  readonly outcome: 'ok' | 'fail' | 'unknown';
  readonly status?: number;
  /** The JSON of an acknowledged answer, or its text. It has the type of an object: cast lists and texts. */
  readonly body?: Fields;
  /** Only those that placeholders of other requests name. */
  readonly headers?: { readonly [name: string]: string | undefined };
  /** Since the start of the run. */
  readonly sentMs: number;
  readonly answeredMs?: number;
}

/** A request that has succeeded, with its answer. */
export interface AcknowledgedRequest<R extends ApiRequests = ApiRequests, N extends keyof R = keyof R & string>
  extends SentRequest<R, N> {
  readonly outcome: 'ok';
  readonly status: number;
  readonly body: Fields;
  readonly answeredMs: number;
}

type InputsOf<Q extends ApiRequest> = Q extends { readonly inputs: infer I }
  ? { readonly [K in keyof I]: InputValue<I[K]> } & Omit<BuiltInInputs, keyof I>
  : 'inputs' extends keyof Q
    ? Fields
    : BuiltInInputs;

/** A request has them if it uses their placeholders. */
type BuiltInInputs = { readonly key: string; readonly unique: number; readonly uuid: string };

type InputValue<I> = I extends readonly (infer One)[] ? One : I extends 'uuid' | 'pool' ? string : number;

/** Reads the databases and the API for rules, from outside of the faults. */
export interface Inspector {
  /** Never rejects. */
  ask(question: Question): Promise<Reply>;
  close(): void;
}

export type Question =
  | {
      readonly kind: 'sql';
      readonly database?: string | undefined;
      readonly query: string;
      readonly values: readonly Json[];
      /** Asks for the parse tree of the query, as text, in place of its rows. */
      readonly wantsTree?: boolean;
    }
  | { readonly kind: 'redis'; readonly database?: string | undefined; readonly words: readonly (string | number)[] }
  | { readonly kind: 'get'; readonly path: string; readonly headers: { readonly [name: string]: string } };

/** `outage`: it may work later. `missing`: a table does not exist, or not yet. `mistake`: it will never work. */
export type Reply =
  | { readonly value: Json }
  | {
      readonly problem: 'outage' | 'missing' | 'mistake';
      readonly error: string;
      /** What to do, as a clause, if the error does not show it. */
      readonly advice?: string;
    };
