/**
 * Reads the databases and the API of a running system for its rules. It keeps one connection to each database, and tells
 * an outage, after which a rule is tried again, from a mistake in the rule. It refuses writes, and a query from which
 * row-level security would hide rows.
 */
import type { Redis } from 'ioredis';
import type { Client, CustomTypesConfig } from 'pg';
import type { Inspector, Question, Reply } from '../../../targets/api-definition.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import { exchange, requestTo } from '../../../targets/exchange.ts';
import * as postgres from '../../../targets/postgres/connection.ts';
import * as redis from '../../../targets/redis/connection.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Endpoint, Inquiry } from '../../../targets/target.ts';
import { answerError, isOutage } from '../../core/answer-errors.ts';
import { exactNumber, parseJson } from '../../core/input.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { withSecrets, withSecretValues } from '../../core/secret-variables.ts';
import { contactsIn, loginOf, postgresUrl, serviceEntries } from '../../placeholders/named-services.ts';
import { NodePlaceholders, placeholdersIn, portNamed, portsOf } from '../../placeholders/placeholders.ts';
import { isHeaderText } from '../clients/api-client.ts';
import { textOf } from '../user-code/user-code.ts';
import { NotReading, RedisReads } from './redis-reads.ts';

export interface Database {
  readonly name: string;
  readonly kind: 'sql' | 'redis';
  /** With placeholders. Missing for a service without a user or database of its own. */
  readonly url?: string;
  /** The service that has it, if its URL names one. */
  readonly service?: string | undefined;
}

/** Those of the field `databases`, and the services that are one. */
export function databasesOf(definition: AnyDefinition): readonly Database[] {
  const own = Object.entries(definition.databases ?? {}).map(
    ([name, url]): Database => ({
      name,
      url,
      kind: url.startsWith('redis') ? 'redis' : 'sql',
      service: serviceIn(url, definition),
    }),
  );
  const ofServices = serviceEntries(definition).flatMap(([name, fields]): Database[] => {
    if (fields.use === undefined) return [];
    if (fields.use !== 'postgres') return [{ name, kind: 'redis', service: name }];
    if (fields.user === undefined && fields.database === undefined) return [{ name, kind: 'sql', service: name }];
    const { user, database, others } = loginOf(fields);
    return [database, ...others].map((one) => ({
      name: one === database ? name : `${name}.${one}`,
      kind: 'sql',
      service: name,
      url: postgresUrl(user, `{{${name}.address}}`, one),
    }));
  });
  return [...own, ...ofServices.filter(({ name }) => !own.some((one) => one.name === name))];
}

function serviceIn(url: string, definition: AnyDefinition): string | undefined {
  const names = serviceEntries(definition).map(([name]) => name);
  const used = placeholdersIn(url);
  if (used.some((one) => /^first(?:\.|$)/.test(one))) return names[0];
  return names.find((name) => used.some((one) => one.startsWith(`${name}.address`) || one.startsWith(`${name}.host`)));
}

/** The database of this kind that a rule reads, or why there is none. A rule may name one of the other kind. */
export function databaseFor(all: readonly Database[], kind: Database['kind'], name?: string): Database | string {
  const fitting = all.filter((one) => one.kind === kind);
  const found = fitting.length === 1 ? fitting[0] : fitting.find((one) => one.name === name);
  if (found !== undefined) return found;
  const system = kind === 'sql' ? 'PostgreSQL' : 'Redis';
  if (fitting.length > 1) return `choose one of ${fitting.map((one) => one.name).join(', ')} with the field database`;
  return `it needs ${system}: add a service such as db: ${kind === 'sql' ? 'postgres' : 'redis'}, or its URL to databases`;
}

const DEFAULT_PORTS = { sql: 5432, redis: 6379 };

/** Without `row_security`, a query fails if a policy applies to it, also behind a view. */
const SESSION = 'set default_transaction_read_only = on; set row_security = off';

/** The name of a second connection. */
const secondOf = ({ name }: Database): string => `${name} 2`;

type Asked<K> = Extract<Question, { kind: K }>;

export class SystemInspector implements Inspector {
  readonly #definition: AnyDefinition;
  readonly #inquiry: Inquiry;
  readonly #settings: Settings;
  readonly #postgres = new Connections<Client>(postgres.disconnect);
  readonly #redis = new Connections<Redis>((connection) => connection.disconnect());
  readonly #reads = new Map<string, RedisReads>();
  /** The contact that gets the next GET. */
  #contact = 0;

  constructor(definition: AnyDefinition, inquiry: Inquiry, settings: Settings) {
    this.#definition = definition;
    this.#inquiry = inquiry;
    this.#settings = settings;
  }

  async ask(question: Question): Promise<Reply> {
    if (question.kind === 'get') return this.#get(question);
    const database = databaseFor(databasesOf(this.#definition), question.kind, question.database);
    if (typeof database === 'string') return { problem: 'mistake', error: database };
    try {
      return {
        value: await (question.kind === 'sql' ? this.#query(database, question) : this.#command(database, question)),
      };
    } catch (error) {
      const problem = question.kind === 'sql' ? problemOfPostgres(error) : problemOfRedis(error);
      const connections = question.kind === 'sql' ? this.#postgres : this.#redis;
      if (problem === 'outage') for (const name of [database.name, secondOf(database)]) connections.drop(name);
      const advice = adviceOn(error);
      return { problem, error: `${database.name}: ${textOf(error)}`, ...(advice !== undefined && { advice }) };
    }
  }

  close(): void {
    this.#postgres.close();
    this.#redis.close();
  }

  async #query(database: Database, { query, values, wantsTree }: Asked<'sql'>): Promise<Json> {
    const { timeoutMs } = this.#inquiry;
    const db = await this.#postgres.get(database.name, async () => {
      const { endpoint, path } = this.#placeOf(database);
      const opened = await postgres.connect(endpoint, {
        database: path,
        connectTimeoutMs: timeoutMs,
        queryTimeoutMs: 2 * timeoutMs,
      });
      await opened.query(`${SESSION}; set statement_timeout = ${Math.ceil(timeoutMs)}`).catch((error: unknown) => {
        postgres.disconnect(opened);
        throw error;
      });
      return opened;
    });
    // With the extended protocol, a text is one statement, also if it has no parameters.
    const config = { text: query, rowMode: 'array' as const, queryMode: 'extended', types: typesOf(db) };
    if (wantsTree) return parseTreeOf(db, () => db.query(config, [...values]));
    const { fields, rows } = await db.query<Json[], Json[]>(config, [...values]);
    const columns = fields.map(({ name }, index) =>
      fields.findIndex((other) => other.name === name) === index ? name : `${name} ${index + 1}`,
    );
    return rows.map((row) => Object.fromEntries(columns.map((name, index) => [name, row[index]])));
  }

  async #command(database: Database, { words }: Asked<'redis'>): Promise<Json> {
    const { timeoutMs } = this.#inquiry;
    const connect = async () => {
      const { endpoint, path } = this.#placeOf(database);
      const opened = await redis.connect(endpoint, { connectTimeoutMs: timeoutMs, commandTimeoutMs: timeoutMs });
      if (path === undefined) return opened;
      await opened.select(path).catch((error: unknown) => {
        opened.disconnect();
        throw error;
      });
      return opened;
    };
    const connection = await this.#redis.get(database.name, connect);
    const reads = this.#reads.get(database.name) ?? new RedisReads(() => this.#redis.get(secondOf(database), connect));
    this.#reads.set(database.name, reads);
    return (await reads.send(connection, words)) as Json;
  }

  async #get({ path, headers }: Asked<'get'>): Promise<Reply> {
    if (!/^\/\S*$/.test(path) || !Object.entries(headers).flat().every(isHeaderText)) {
      return { problem: 'mistake', error: `get needs a path such as /orders, and headers in plain ASCII, got ${path}` };
    }
    const { nodes, route, timeoutMs } = this.#inquiry;
    const contacts = (contactsIn(this.#definition) ?? nodes).filter((node) => nodes.includes(node));
    const node = contacts[this.#contact % contacts.length] ?? '';
    try {
      const endpoint = route('client', node, portNamed(this.#definition, undefined, node));
      const answer = await exchange({ ...requestTo(endpoint, path), headers: withSecretValues(headers), timeoutMs });
      if (isOutage(answer.status)) throw new Error(answerError({ status: answer.status }));
      const { status, text, body = text } = answer;
      return { value: { status, body } };
    } catch (error) {
      this.#contact++;
      return { problem: 'outage', error: `GET ${path} of ${node}: ${textOf(error)}` };
    }
  }

  /** `path` names a database of the server. The address of a node may bring TLS and a password. */
  #placeOf({ name, kind, url: written }: Database): { readonly endpoint: Endpoint; readonly path?: string } {
    const { nodes, route } = this.#inquiry;
    const addressOf = (node: string) => route('client', node, portNamed(this.#definition, undefined, node));
    if (written === undefined) return { endpoint: addressOf(name) };
    const placeholders = new NodePlaceholders(this.#definition, '', this.#settings);
    const context = { ...this.#inquiry, node: 'client', directory: () => '' };
    const url = new URL(placeholders.fill(withSecrets(written, encodeURIComponent), context));
    const host = url.hostname.replaceAll(/[[\]]/g, '');
    const port = Number(url.port || DEFAULT_PORTS[kind]);
    const own = nodes
      .filter((node) => portsOf(this.#definition, node).length > 0)
      .map(addressOf)
      .find((address) => address.host === host && address.port === port);
    const isSecure = url.protocol === 'rediss:' || /^(?:require|verify-)/.test(url.searchParams.get('sslmode') ?? '');
    const endpoint = {
      ...(isSecure && { tls: { rejectUnauthorized: true } as const }),
      ...own,
      ...(url.username !== '' && { user: percentDecoded(url.username) }),
      ...(url.password !== '' && { password: percentDecoded(url.password) }),
      host,
      port,
    };
    return { endpoint, ...(url.pathname.length > 1 && { path: percentDecoded(url.pathname.slice(1)) }) };
  }
}

/** One connection for each database. */
class Connections<C> {
  readonly #open = new Map<string, Promise<C>>();
  readonly #disconnect: (connection: C) => void;
  #isClosed = false;

  constructor(disconnect: (connection: C) => void) {
    this.#disconnect = disconnect;
  }

  get(name: string, connect: () => Promise<C>): Promise<C> {
    if (this.#isClosed) throw new Error('the run is over');
    const connection = this.#open.get(name) ?? connect();
    this.#open.set(name, connection);
    connection.catch(() => this.#open.get(name) === connection && this.#open.delete(name));
    return connection;
  }

  drop(name: string): void {
    void this.#open.get(name)?.then(this.#disconnect, () => undefined);
    this.#open.delete(name);
  }

  close(): void {
    this.#isClosed = true;
    for (const name of [...this.#open.keys()]) this.drop(name);
  }
}

/** The server sends the tree as a notice. Only a superuser can keep it out of the log of the server. */
const PRINT_TREES = `begin;
  select set_config('log_min_messages', 'fatal', true) where current_setting('is_superuser')::boolean;
  set local client_min_messages = log; set local debug_pretty_print = off; set local debug_print_parse = on`;

async function parseTreeOf(db: Client, run: () => Promise<unknown>): Promise<Json> {
  let tree: string | null = null;
  const take = ({ detail }: { readonly detail?: string | undefined }): void => {
    if (detail?.startsWith('{QUERY')) tree ??= detail;
  };
  try {
    await db.query(PRINT_TREES);
    db.on('notice', take);
    await run();
    return tree;
  } finally {
    db.off('notice', take);
    await db.query('rollback');
  }
}

/** By the number of the type: bigint and numeric, json and jsonb. */
const EXACT_TYPES = [20, 1700];
const JSON_TYPES = [114, 3802];
/** `pg` would round the elements of numeric[], so they are split as those of text[]. */
const [NUMERIC_LIST, TEXT_LIST]: [number, number] = [1231, 1009];

function exactly(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(exactly);
  const isNumber = typeof value === 'string' && /^-?\d{1,300}(?:\.\d+)?$/.test(value);
  return isNumber ? exactNumber(value.replace(/\.0+$/, '')) : value;
}

/** Rows are stored as JSON. So times and bytes stay the text that the server has sent, and large numbers stay exact. */
function typesOf(db: Client): CustomTypesConfig {
  const parserOf = (type: number) => (text: string) => {
    if (EXACT_TYPES.includes(type)) return exactly(text);
    if (type === NUMERIC_LIST) return exactly(db.getTypeParser(TEXT_LIST)(text));
    if (JSON_TYPES.includes(type)) return parseJson(text);
    const value: unknown = db.getTypeParser(type)(text);
    if (Array.isArray(value)) return parseJson(stringifyJson(value));
    return typeof value === 'boolean' || Number.isFinite(value) ? value : text;
  };
  return { getTypeParser: parserOf as CustomTypesConfig['getTypeParser'] };
}

type Problem = Extract<Reply, { problem: string }>['problem'];

/** The classes of SQLSTATE: connection, rollback, resources, locks, operator and timeouts, system, internal. */
const OUTAGE_CLASSES = ['08', '40', '53', '55', '57', '58', 'XX'];
/** A table, a schema or a database. */
const MISSING_CODES = ['42P01', '3F000', '3D000'];

function problemOfPostgres(error: unknown): Problem {
  const { code, severity } = Object(error) as { readonly code?: string; readonly severity?: string };
  if (severity === undefined || code === undefined) return 'outage';
  if (MISSING_CODES.includes(code)) return 'missing';
  // 08P01 is a wrong number of parameters.
  return OUTAGE_CLASSES.includes(code.slice(0, 2)) && code !== '08P01' ? 'outage' : 'mistake';
}

const problemOfRedis = (error: unknown): Problem =>
  error instanceof NotReading ||
  (error instanceof Error &&
    error.name === 'ReplyError' &&
    !/^(?:LOADING|BUSY|MASTERDOWN|TRYAGAIN|MISCONF)\b/.test(error.message))
    ? 'mistake'
    : 'outage';

function adviceOn(error: unknown): string | undefined {
  if (Object(error).routine === 'check_enable_rls') {
    return 'let the rule see all rows: put the URL of a superuser or of a role with BYPASSRLS into databases, and read no view whose owner is neither';
  }
  if (!/ can write$|not allowed from read-only scripts|with write flag using/.test(textOf(error))) return undefined;
  return 'use commands that only read, such as lrange in place of lpop, or write to a key that only rules use (outside of scripts, from Redis 7 on)';
}
