/** Evaluates one rule once: sends its query or calls its function, and returns what it has found. */

import { requestLabel } from '../../../histories/api-requests.ts';
import type { RecordedCall } from '../../../histories/outside-calls.ts';
import type { AnyRule, Inspector, Question, Reply, RuleContext, SentRequest } from '../../../targets/api-definition.ts';
import { excerptOf } from '../../core/errors.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { addTo } from '../../core/lists.ts';
import { type CallsByName, MAX_ROWS, ruleQuery, TOTAL, tablesIn } from './rule-query.ts';
import type { RequestShape } from './shapes.ts';

export interface NamedRule extends AnyRule {
  readonly name: string;
  /** For messages: `payments.yaml:21`. */
  readonly where: string;
  /** Runs the function of the rule as code of its file. */
  call<T>(work: () => T): T;
  /** The file and line of an error that the function threw. */
  whereOf(error: unknown): string;
}

export interface Found {
  readonly count: number;
  /** The first ones. */
  readonly rows: readonly Json[];
  /** The invocations of the requests that the function has put into its first row. */
  readonly operations: readonly number[];
}

export type Problem = Extract<Reply, { problem: string }> & { readonly where?: string };

export interface Asked {
  readonly question: Question;
  readonly reply: Reply;
}

/** `sent` includes requests that were not acknowledged. */
type Source = 'ok' | 'sent' | 'system' | `calls ${string}`;

export type Evaluation = (Found | Problem) & {
  /** What the rule has read. */
  readonly sources: ReadonlySet<Source>;
  /** What a function that returned has got: the requests, and the replies to its questions. */
  readonly requests?: readonly SentRequest[];
  readonly asked?: readonly Asked[];
};

export interface Scene {
  readonly shapes: readonly RequestShape[];
  /** As they were before the first question to the system. */
  readonly requests: readonly SentRequest[];
  readonly calls?: CallsByName;
  readonly inspector: Inspector;
}

export function evaluate(rule: NamedRule, scene: Scene): Promise<Evaluation> {
  return typeof rule.never === 'string' ? evaluateQuery(rule, rule.never, scene) : evaluateFunction(rule, scene);
}

async function evaluateQuery({ database }: NamedRule, sql: string, scene: Scene): Promise<Evaluation> {
  const { shapes, requests, calls = {} } = scene;
  const tables = tablesIn(sql).map((table): Source => {
    const [name = '', sent] = table.split('.');
    return Object.hasOwn(calls, name) ? `calls ${name}` : sent === undefined ? 'ok' : 'sent';
  });
  const sources = new Set(['system', ...tables] as const);
  const reply = await scene.inspector.ask({ kind: 'sql', database, ...ruleQuery(sql, shapes, requests, calls) });
  if ('problem' in reply) return { ...reply, sources };
  const all = reply.value as readonly { readonly [column: string]: Json }[];
  const rows = all.map(({ [TOTAL]: _total, ...row }) => plain(row, []));
  return { count: Number(all[0]?.[TOTAL] ?? 0), rows, operations: [], sources };
}

async function evaluateFunction(
  rule: NamedRule,
  { shapes, requests, calls = {}, inspector }: Scene,
): Promise<Evaluation> {
  const sources = new Set<Source>();
  const { database } = rule;
  const asked: Asked[] = [];
  let outage: Problem | undefined;
  let [open, hasReturned] = [0, false];
  const ask = async <T>(question: Question): Promise<T> => {
    sources.add('system');
    open++;
    const reply = await inspector.ask(question);
    open--;
    // Nobody would catch an error any more.
    if (hasReturned) return new Promise<T>(() => undefined);
    asked.push({ question, reply });
    // The function may empty the list.
    if ('value' in reply) return (Array.isArray(reply.value) ? [...reply.value] : reply.value) as T;
    if (reply.problem === 'outage') outage ??= reply;
    throw new Unanswered(reply);
  };
  const listed = (source: 'ok' | 'sent') => {
    sources.add(source);
    const some = source === 'ok' ? requests.filter(({ outcome }) => outcome === 'ok') : requests;
    return Object.fromEntries(shapes.map(({ name }) => [name, some.filter((one) => one.name === name)]));
  };
  const lists: { ok?: object; sent?: object } = {};
  const seen: RuleContext = {
    get ok() {
      lists.ok ??= listed('ok');
      return lists.ok as RuleContext['ok'];
    },
    get sent() {
      lists.sent ??= listed('sent');
      return lists.sent as RuleContext['sent'];
    },
    calls: callLists(calls, sources, ({ outcome }) => outcome === 'ok'),
    allCalls: callLists(calls, sources, () => true),
    sql: (query, values = []) => ask({ kind: 'sql', database, query, values }),
    redis: (...words) => ask({ kind: 'redis', database, words }),
    get: (path, headers = {}) => ask({ kind: 'get', path, headers }),
    groupBy,
  };
  try {
    const result = await rule.call(() => (rule.never as (context: RuleContext) => unknown)(seen));
    hasReturned = true;
    if (open > 0) return { problem: 'mistake', error: NOT_AWAITED, sources };
    // A function that has caught the error has not seen the system either.
    return { ...(outage ?? foundIn(result)), sources, requests, asked };
  } catch (error) {
    if (outage !== undefined) return { ...outage, sources };
    if (error instanceof Unanswered) return { ...error.reply, sources };
    return { problem: 'mistake', error: `it threw ${String(error)}`, where: rule.whereOf(error), sources };
  } finally {
    // A function may turn policies on to test them. The next rule has the same session, and must see all rows.
    if (asked.some(({ question }) => question.kind === 'sql' && CHANGES_POLICIES.test(question.query))) {
      await inspector.ask({ kind: 'sql', database, query: 'set row_security = off', values: [] });
    }
  }
}

/** Notes which lists a rule reads. */
function callLists(calls: CallsByName, sources: Set<Source>, isListed: (call: RecordedCall) => boolean) {
  const lists: RuleContext['calls'] = {};
  for (const [name, all] of Object.entries(calls)) {
    const get = () => sources.add(`calls ${name}`) && all.filter(isListed);
    Object.defineProperty(lists, name, { get, enumerable: true });
  }
  return lists;
}

/** To `filter`, every promise is true, so such a rule can never fail. */
const NOT_AWAITED =
  'it returned before its calls of sql(), redis() or get() were answered: await them, and pass no async function to filter or forEach';

const CHANGES_POLICIES = /\brow_security\b|\b(?:reset|discard)\s+all\b/i;

class Unanswered extends Error {
  readonly reply: Problem;

  constructor(reply: Problem) {
    super(reply.error);
    this.reply = reply;
  }
}

/** Only a list counts, because a function without `return` would otherwise pass every run. */
function foundIn(result: unknown): Found | Problem {
  if (!Array.isArray(result)) {
    const error = `it returned ${excerptOf(result)}, and not the list of what breaks the rule, which is empty if it holds`;
    return { problem: 'mistake', error };
  }
  const operations: number[] = [];
  const rows = result.slice(0, MAX_ROWS).map((row, index) => plain(row, index === 0 ? operations : []));
  return { count: result.length, rows, operations };
}

const MAX_DEPTH = 6;
const MAX_ELEMENTS = 50;
const MAX_TEXT = 1_000;

/** A row as JSON of a bounded size. Requests become their labels, and are added to `operations`. */
function plain(value: unknown, operations: number[], depth = 0): Json {
  if (typeof value === 'string') return value.length > MAX_TEXT ? `${value.slice(0, MAX_TEXT)}...` : value;
  if (typeof value === 'boolean' || typeof value === 'bigint') return value;
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  if (typeof value !== 'object' || value === null) return null;
  if (isRequest(value)) {
    operations.push(value.operation);
    return requestLabel(value.name, value.request);
  }
  if (value instanceof Date) return value.toJSON();
  if (depth === MAX_DEPTH) return '...';
  const inner = (one: unknown): Json => plain(one, operations, depth + 1);
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)].slice(0, MAX_ELEMENTS).map(inner);
  const fields = Object.entries(value).slice(0, MAX_ELEMENTS);
  return Object.fromEntries(fields.map(([name, field]) => [name, inner(field)]));
}

const isRequest = (value: object): value is SentRequest =>
  'operation' in value && 'request' in value && 'earlier' in value;

/** A misspelt field would put everything into one group, or hide a difference. */
export function groupBy<T>(items: readonly T[], keyOf: (item: T) => unknown): T[][] {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key === undefined) throw new TypeError('the key for groupBy is undefined');
    const text = stringifyJson(key);
    addTo(groups, text, item);
  }
  return [...groups.values()];
}
