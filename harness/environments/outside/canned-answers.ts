/** The canned answers of one host: which one a call gets, its values, and the idempotency keys that were seen. */
import { at } from '../../../targets/exchange.ts';
import type { CannedAnswer, StandIn } from '../../../targets/outside-definition.ts';
import { isObject, type Json, stringifyJson } from '../../core/json.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { fill, singlePlaceholder } from '../../placeholders/placeholders.ts';
import { answersOf } from '../../placeholders/stand-ins.ts';
import type { CallFields } from './session.ts';

export interface Answer {
  readonly status: number;
  /** With names in lower case. */
  readonly headers?: { readonly [name: string]: string };
  readonly body: Json;
}

type Request = Required<Pick<CallFields, 'method' | 'path' | 'query' | 'headers' | 'body'>>;

interface Match {
  readonly label: string;
  take(isRefused: boolean): Pick<CallFields, 'name' | 'outcome' | 'params'> & { readonly answer: Answer };
}

/** The values of `{{unique}}` and `{{uuid}}` for one call. */
export type NewIds = () => { readonly unique: number; readonly uuid: string };

const failure = (status: number, message: string): Answer => ({ status, body: { error: { message } } });

export function withoutAnswer({ method, path }: Request): Match {
  const answer = failure(501, `the target has no answer to ${method} ${path} under outside`);
  return { label: '(no answer)', take: () => ({ name: null, outcome: 'fail', answer }) };
}

export class CannedAnswers {
  readonly #all: readonly { name: string; canned: CannedAnswer; pattern: RegExp; params: readonly string[] }[];
  readonly #newIds: NewIds;
  /** The first answer, by name and idempotency key. */
  readonly #known = new Map<string, Answer>();

  constructor(standIn: StandIn, newIds: NewIds) {
    this.#all = answersOf(standIn).map(([name, canned]) => ({ name, canned, ...patternOf(canned.request) }));
    this.#newIds = newIds;
  }

  /** The first one of the file that matches. */
  find(request: Request): Match {
    const line = `${request.method} ${request.path}`;
    const found = this.#all.find(({ pattern }) => pattern.test(line));
    if (found === undefined) return withoutAnswer(request);
    const { name, canned, pattern } = found;
    const [, ...parts] = pattern.exec(line) ?? [];
    const params = Object.fromEntries(found.params.map((param, i) => [param, percentDecoded(parts[i] ?? '')]));
    const take: Match['take'] = (isRefused) => {
      if (isRefused) return { name, params, outcome: 'fail', answer: failure(503, 'Service Unavailable') };
      const key = canned.idempotencyKey && (valueAt({ ...request, params }, canned.idempotencyKey) ?? '');
      const place = key === undefined || key === '' ? undefined : `${name} ${stringifyJson(key)}`;
      const first = this.#known.get(place ?? '');
      if (first !== undefined) return { name, params, outcome: 'repeated', answer: first };
      const answer = filledAnswer(canned, { ...request, params, ...this.#newIds() });
      if (place !== undefined) this.#known.set(place, answer);
      return { name, params, outcome: 'ok', answer };
    };
    return { label: canned.request, take };
  }
}

function patternOf(request: string): { readonly pattern: RegExp; readonly params: readonly string[] } {
  const params: string[] = [];
  const source = request.replaceAll(/(?<=\/):(\w+)|\*|[^\w/ ]/g, (found, param?: string) => {
    if (param === undefined) return found === '*' ? '\\S*' : `\\${found}`;
    params.push(param);
    return '([^/]+)';
  });
  return { pattern: new RegExp(`^${source}$`), params };
}

const valueAt = (values: Json, place: string): Json | undefined =>
  at(values, ...(place.startsWith('headers.') ? place.toLowerCase() : place).split('.'));

/** A value that the call does not have is null, or in a text nothing. */
function filledAnswer({ status = 200, headers = {}, answer = {} }: CannedAnswer, values: Json): Answer {
  const text = (template: string): string =>
    fill(template, (name) => {
      const value = valueAt(values, name) ?? '';
      return typeof value === 'string' ? value : stringifyJson(value);
    });
  const filled = (template: Json | undefined): Json => {
    if (Array.isArray(template)) return template.map(filled);
    if (isObject(template)) return Object.fromEntries(Object.entries(template).map(([key, one]) => [key, filled(one)]));
    if (typeof template !== 'string') return template ?? null;
    const name = singlePlaceholder(template);
    return name === undefined ? text(template) : (valueAt(values, name) ?? null);
  };
  const lines = Object.entries(headers).map(([name, template]) => [name.toLowerCase(), text(template)]);
  return { status, headers: Object.fromEntries(lines), body: filled(answer) };
}
