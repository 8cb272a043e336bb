/** Reads from the definition of a request what it needs: which inputs are drawn, and which earlier requests it uses. */
import type { RequestInput } from '../../../histories/api-requests.ts';
import type { ApiInput, ApiRequest, ApiRequests, BodyTemplate } from '../../../targets/api-definition.ts';
import { isSecret } from '../../core/secret-variables.ts';
import { placeholdersIn } from '../../placeholders/placeholders.ts';

export interface RequestShape {
  readonly name: string;
  readonly definition: ApiRequest;
  readonly placeholders: readonly string[];
  /** Those of the definition, and the built-in ones that it uses. */
  readonly inputs: ReadonlyMap<string, ApiInput>;
  /** The names of the requests that it comes after, or whose values it uses. Those that run once are in `setup`. */
  readonly uses: readonly string[];
  /** Those of `uses` that another user has sent. */
  readonly foreign: readonly string[];
  /** The same for the requests that run once, with their numbers, which are equal in all runs. */
  readonly setup: { readonly [name: string]: number };
  /** The names in its field `after`. */
  readonly after: readonly string[];
  /** The names of its inputs that are keys of a pool. */
  readonly pools: readonly string[];
}

export const BUILT_IN_INPUTS: ReadonlyMap<string, ApiInput> = new Map([
  ['key', 'pool'],
  ['unique', 'unique'],
  ['uuid', 'uuid'],
]);

export function shapeOf(name: string, definition: ApiRequest, requests: ApiRequests): RequestShape {
  const placeholders = [...new Set(textsOf(definition).flatMap(([, text]) => placeholdersIn(text)))].filter(
    (name) => !isSecret(name),
  );
  const builtIn = [...BUILT_IN_INPUTS].filter(([input]) => placeholders.includes(input));
  const heads = placeholders.flatMap((one) => (one.includes('.') ? one.split('.', 1) : []));
  const inputs = new Map([...builtIn, ...Object.entries(definition.inputs ?? {})]);
  const after = [definition.after ?? []].flat();
  const named = [...new Set([...heads, ...after].filter((head) => Object.hasOwn(requests, head)))];
  const once = onceIn(requests);
  const uses = named.filter((used) => !once.includes(used));
  const isForeign = (used: string): boolean => requests[used]?.shared === true || isSecondWay(used, placeholders);
  return {
    name,
    definition,
    placeholders,
    inputs,
    pools: [...inputs.keys()].filter((input) => inputs.get(input) === 'pool'),
    uses,
    foreign: uses.filter((used) => !after.includes(used) && isForeign(used)),
    setup: Object.fromEntries(once.map((used, at) => [used, at + 1] as const).filter(([used]) => named.includes(used))),
    after,
  };
}

/** The names of the requests that run once. The first one has the number 1. */
export const onceIn = (requests: ApiRequests): readonly string[] =>
  Object.keys(requests).filter((name) => requests[name]?.once === true);

/** A transfer from `{{open.body.id}}` to `{{pick.open.body.id}}` means two accounts. In one chain, both would be the same. */
function isSecondWay(used: string, placeholders: readonly string[]): boolean {
  const endOf = (placeholder: string) => /[^.]+\.(?:body|headers)(?:\..*)?$/.exec(placeholder)?.[0];
  return placeholders.some(
    (one, at) =>
      one.startsWith(`${used}.`) &&
      (endOf(one) ?? one) !== one &&
      placeholders.some(
        (other, place) =>
          endOf(other) === endOf(one) && !other.startsWith(`${used}.`) && (other === endOf(one) || place < at),
      ),
  );
}

/** The requests of the load, of episodes and of the recovery. */
export const drawnOf = (shapes: readonly RequestShape[]): readonly RequestShape[] =>
  shapes.filter(({ definition }) => definition.once !== true);

/** What an invocation stores of its earlier requests. `numberOf` chooses those that do not run once. */
export function usesOf({ uses, setup }: RequestShape, numberOf: (name: string) => number): Pick<RequestInput, 'uses'> {
  const all = [...Object.entries(setup), ...uses.map((name) => [name, numberOf(name)])];
  return all.length === 0 ? {} : { uses: Object.fromEntries(all) };
}

/** The names of all requests that it names, also of those that run once. */
export const namedBy = ({ uses, setup }: RequestShape): readonly string[] => [...Object.keys(setup), ...uses];

/** Each request comes after those that it uses. Requests that wait for each other are left out. */
export function shapesOf(requests: ApiRequests): readonly RequestShape[] {
  const all = Object.entries(requests).map(([name, definition]) => shapeOf(name, definition, requests));
  const ordered = new Map<string, RequestShape>();
  for (;;) {
    const ready = all.filter((shape) => !ordered.has(shape.name) && namedBy(shape).every((used) => ordered.has(used)));
    const next = ready.find(({ definition }) => definition.once) ?? ready[0];
    if (next === undefined) return [...ordered.values()];
    ordered.set(next.name, next);
  }
}

export function shapeNamed(name: string, shapes: readonly RequestShape[]): RequestShape {
  const shape = shapes.find((one) => one.name === name);
  if (shape === undefined) throw new RangeError(`there is no request ${name}`);
  return shape;
}

/** The requests that have to succeed before this one can be sent, in the order of `shapesOf`. */
export function usedBy({ uses }: RequestShape, shapes: readonly RequestShape[]): readonly RequestShape[] {
  const names = new Set(uses);
  for (const shape of shapes.toReversed()) {
    if (names.has(shape.name)) for (const used of shape.uses) names.add(used);
  }
  return shapes.filter(({ name }) => names.has(name));
}

/** Those of `usedBy` that the same user sends. */
export function stepsBefore(last: RequestShape, shapes: readonly RequestShape[]): readonly RequestShape[] {
  const names = new Set(ownUses(last));
  for (const shape of shapes.toReversed()) {
    if (names.has(shape.name)) for (const used of ownUses(shape)) names.add(used);
  }
  return shapes.filter(({ name }) => names.has(name));
}

export const ownUses = ({ uses, foreign }: RequestShape): readonly string[] =>
  uses.filter((name) => !foreign.includes(name));

/** Pools, lists and ranges: two requests can have the same value. */
export const repeatingInputs = ({ inputs }: RequestShape): readonly string[] =>
  [...inputs].flatMap(([name, kind]) => (kind === 'unique' || kind === 'uuid' ? [] : [name]));

type Text = readonly [path: readonly string[], text: string];

/** The texts of a request that can contain placeholders, each with its place in the request. */
export function textsOf({ request, headers = {}, body }: ApiRequest): readonly Text[] {
  return [
    [['request'], request],
    ...Object.entries(headers).map(([header, text]): Text => [['headers', header], text]),
    ...bodyTexts(['body'], body),
  ];
}

export function bodyTexts(path: readonly string[], body: BodyTemplate | undefined): readonly Text[] {
  if (typeof body === 'string') return [[path, body]];
  if (typeof body !== 'object' || body === null) return [];
  return Object.entries(body).flatMap(([name, value]) => bodyTexts([...path, name], value));
}

/** The ends of a range such as `1..100`. Undefined for other inputs. */
export function rangeOf(input: unknown): readonly [low: number, high: number] | undefined {
  const [, low, high] = (typeof input === 'string' && /^(-?\d{1,15})\.\.(-?\d{1,15})$/.exec(input)) || [];
  return low === undefined ? undefined : [Number(low), Number(high)];
}

/** The headers of the answers to this request that other requests use. */
export function usedHeaders(name: string, requests: ApiRequests): readonly string[] {
  const steps = shapesOf(requests).flatMap(({ placeholders }) => placeholders.map((one) => one.split('.')));
  const own = steps.filter((one) => one.at(-3) === name && one.at(-2) === 'headers');
  return [...new Set(own.map((one) => String(one.at(-1)).toLowerCase()))];
}
