/**
 * Finds the fields that the function of a rule reads in vain, such as `row.ballance`. The function gets copies of its
 * data whose prototype notes each field that is missing. A field that some other row or answer has is optional.
 */
import type { RuleContext, SentRequest } from '../../../targets/api-definition.ts';
import type { Patterns } from './rule-lookups.ts';

/** Values that have the same fields, such as the rows of one query. */
interface Family {
  readonly members: unknown[];
  clause(path: readonly string[]): string;
}

/** A step of a path that stands for each element of a list. */
const EACH = '*';
/** `await`, JSON.stringify and `pg` ask for these. */
const PROBED = ['then', 'toJSON', 'toPostgres'];

export const answerClause = (names: readonly string[], path: readonly string[]): string =>
  `the field ${path.join('.')}, which no answer to ${names.join(' or ')} has`;

function requestClause(name: string, path: readonly string[]): string {
  const [part, ...rest] = path;
  if (part === 'body' && rest.length > 0) return answerClause([name], rest);
  if (part === 'inputs') return `the input ${rest.join('.')}, which no request ${name} has`;
  if (part === 'headers' && rest.length > 0) return `the header ${rest[0]}, which was kept of no answer to ${name}`;
  return `the field ${path.join('.')}, which no request ${name} has`;
}

const rowClause = (path: readonly string[]): string =>
  path.length > 2
    ? `the field ${path.slice(1).join('.')}, which no row of its query has`
    : path.length === 2
      ? `the column ${path[1]}, which its query does not return`
      : `the field ${path[0]}, which a list of rows does not have`;

export class FieldWatch {
  /** The names of the requests of which the function has read the body of an answer. */
  readonly readBodies = new Set<string>();
  /** The names of the lists under `ok` that it has read. */
  readonly readSuccesses = new Set<string>();
  readonly #patterns: Patterns;
  readonly #families = new Map<string, Family>();
  readonly #copies = new Map<SentRequest, SentRequest>();
  readonly #missed = new Map<string, { readonly family: Family; readonly path: readonly string[] }>();

  constructor(requests: readonly SentRequest[], patterns: Patterns) {
    this.#patterns = patterns;
    // All of them, because an answer that the function does not look at may have the field too.
    for (const request of requests) this.#request(request);
  }

  around(context: RuleContext): RuleContext {
    const lists = (all: object) => {
      const family = {
        members: [],
        clause: ([name]: readonly string[]) => `the request ${name}, which does not exist`,
      };
      const entries = Object.entries(all).map(([name, list]) => [name, list.map(this.#request, this)]);
      return this.#noting(Object.fromEntries(entries), family, []);
    };
    const ok = lists(context.ok);
    for (const [name, list] of Object.entries(ok))
      Object.defineProperty(ok, name, { get: () => this.readSuccesses.add(name) && list });
    const { of } = this.#patterns;
    return {
      ...context,
      ok,
      sent: lists(context.sent),
      sql: async (query, values) => this.#member(await context.sql(query, values), `sql ${of(query)}`, rowClause),
      redis: async (...words) => {
        const name = of(words.slice(0, 2).join(' '));
        return this.#member(await context.redis(...words), `redis ${name}`, (path) => answerClause([name], path));
      },
      get: async (path, headers) => {
        const [answer, name] = [await context.get<never>(path, headers), `GET ${of(path)}`];
        // The status of the others is named in place of their fields.
        if (answer.status >= 300) return answer;
        return this.#member(answer, name, (steps) => answerClause([name], steps.slice(steps.length > 1 ? 1 : 0)));
      },
    };
  }

  /** Such as `the column ballance, which its query does not return`. */
  clauses(): readonly string[] {
    return [...this.#missed.values()]
      .filter(({ family, path }) => !family.members.some((member) => has(member, path)))
      .map(({ family, path }) => family.clause(path));
  }

  #request(request: SentRequest): SentRequest {
    const known = this.#copies.get(request);
    if (known !== undefined) return known;
    const { name } = request;
    const shallow = Object.fromEntries(Object.keys(request.earlier).map((used) => [used, null]));
    const clause = (path: readonly string[]) => requestClause(name, path);
    const copy = this.#member({ ...request, earlier: shallow as object }, `request ${name}`, clause) as SentRequest;
    for (const [used, one] of Object.entries(request.earlier))
      Object.assign(copy.earlier, { [used]: this.#request(one) });
    if (request.body !== undefined) {
      const { body } = copy;
      Object.defineProperty(copy, 'body', { get: () => this.readBodies.add(name) && body });
    }
    this.#copies.set(request, copy);
    return copy;
  }

  #member<T>(value: T, name: string, clause: Family['clause']): T {
    const family = this.#families.getOrInsertComputed(name, () => ({ members: [], clause }));
    family.members.push(value);
    return this.#copy(value, family, []) as T;
  }

  #copy(value: unknown, family: Family, path: readonly string[]): unknown {
    // An answer that is empty or no JSON has no fields, but only an object can note that.
    if (typeof value === 'string' && path.join() === 'body') return this.#noting(Object(value), family, path);
    if (typeof value !== 'object' || value === null) return value;
    const inner = (one: unknown, step: string) => this.#copy(one, family, [...path, step]);
    const copy = Array.isArray(value)
      ? value.map((one) => inner(one, EACH))
      : Object.fromEntries(Object.entries(value).map(([name, one]) => [name, inner(one, this.#stepOf(name))]));
    return this.#noting(copy, family, path);
  }

  /** In `balances['key-7']`, the name of the field is data. */
  #stepOf(field: string): string {
    return this.#patterns.isData(field) ? EACH : field;
  }

  #noting<T extends object>(copy: T, family: Family, path: readonly string[]): T {
    const get = (prototype: object, field: string | symbol, receiver: unknown): unknown => {
      if (
        typeof field === 'string' &&
        !(field in prototype) &&
        !PROBED.includes(field) &&
        this.#stepOf(field) !== EACH
      ) {
        this.#missed.set(family.clause([...path, field]), { family, path: [...path, field] });
      }
      return Reflect.get(prototype, field, receiver);
    };
    return Object.setPrototypeOf(copy, new Proxy(Object.getPrototypeOf(copy), { get }));
  }
}

function has(value: unknown, [step, ...rest]: readonly string[]): boolean {
  if (step === undefined) return true;
  if (typeof value !== 'object' || value === null) return false;
  return Object.entries(value).some(([name, inner]) => (step === EACH || step === name) && has(inner, rest));
}
