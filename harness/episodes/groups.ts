/**
 * Chooses which requests meet in episodes. A group is a pattern of requests, of which each episode sends a copy with new
 * numbers and new keys. Its other inputs stay unless they get used up, so that the same order of statements can be reached again.
 */
import type { RequestInput } from '../../histories/api-requests.ts';
import type { ApiInput } from '../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../core/json.ts';
import type { Random } from '../core/random.ts';
import { joinNames } from '../core/wording.ts';
import { isOfMaker, plannedUses, type User } from '../workloads/api/chains.ts';
import { Inputs } from '../workloads/api/inputs.ts';
import {
  type RequestShape,
  rangeOf,
  repeatingInputs,
  shapeNamed,
  stepsBefore,
  usedBy,
} from '../workloads/api/shapes.ts';
import type { Request } from './stage.ts';

export interface Group {
  /** Such as `pay and refund`. */
  readonly name: string;
  /** They make the objects, one after the other. */
  readonly before: readonly Request[];
  readonly racing: readonly Request[];
  /** Each episode begins with a fresh start of the system. */
  readonly fromStart?: boolean | undefined;
}

/**
 * `same`: on one object or key. `varied`: also, but with different values from a list or range, as two doctors who leave one
 * ward. `copy`: one request, sent twice. `sharing`: of different users, on an object that is `shared`, as two carts with one
 * coupon. `meeting`: on objects of their own that have a key in common. `apart`: they can collide only on what all requests share.
 */
export type Relation = 'same' | 'varied' | 'copy' | 'sharing' | 'meeting' | 'apart';

const SUFFIXES = {
  same: '',
  varied: ' with different values',
  copy: '',
  sharing: ' of different users',
  meeting: ' with one key',
  apart: ' on different objects',
};

export class Groups {
  /** For a request that a fresh object refuses, the request that has to come first, as a capture before a refund. */
  readonly preparers = new Map<RequestShape, RequestShape>();
  /** For each list or range whose values get used up, such as seats: how many were taken. */
  readonly #taken = new Map<string, number>();
  readonly #shapes: readonly RequestShape[];
  readonly #inputs: Inputs;
  readonly #random: Random;

  constructor(shapes: readonly RequestShape[], random: Random) {
    this.#shapes = shapes;
    this.#inputs = new Inputs(shapes);
    this.#random = random;
  }

  /** The requests that may prepare an object for this one. */
  related(shape: RequestShape): readonly RequestShape[] {
    const isBefore = (other: RequestShape): boolean => this.#shapes.indexOf(other) < this.#shapes.indexOf(shape);
    const needed = usedBy(shape, this.#shapes);
    return this.#shapes
      .filter((other) => other !== shape && !needed.includes(other) && this.#share([shape, other]))
      .filter((other) => !this.#needs(other, shape))
      .sort((a, b) => Number(isBefore(b)) - Number(isBefore(a)));
  }

  /** Whether `first` is sent before this request, as one that it uses or as a preparer. */
  #needs(shape: RequestShape, first: RequestShape): boolean {
    const preparer = this.preparers.get(shape);
    const before = [...shape.uses.map((name) => this.#shapeNamed(name)), ...(preparer ? [preparer] : [])];
    return before.some((one) => one === first || this.#needs(one, first));
  }

  /** From now on, each episode takes the next value of the lists and ranges that these requests have. False if none is new. */
  rotateValues({ before, racing }: Group): boolean {
    const shapes = [...before, ...racing].map(({ f }) => this.#shapeNamed(f));
    const lasting = shapes.flatMap((shape) => [...shape.inputs.keys()].filter((input) => !isNewEachTime(shape, input)));
    const added = lasting.filter((input) => !this.#taken.has(input));
    for (const input of added) this.#taken.set(input, 0);
    return added.length > 0;
  }

  /** All groups of this size in which the requests have this relation. */
  all(size: number, relation: Relation): readonly Group[] {
    // Users compete for a shared object in their last steps.
    return multisets(relation === 'sharing' ? this.#shapes.toReversed() : this.#shapes, size)
      .filter((members) => this.#fits(members, relation))
      .map((members) => this.of(members, relation));
  }

  of(members: readonly RequestShape[], relation: Relation): Group {
    const before: Request[] = [];
    let numbers = 0;
    const draft = (shape: RequestShape, user: User, client: number): Request => {
      const first = this.preparers.get(shape);
      if (first !== undefined && !user.made.has(first.name)) user.made.set(first.name, plan(first, user));
      const uses = plannedUses(shape, user, { shapes: this.#shapes, plan });
      const request = ++numbers;
      // Equal requests get equal values from lists and ranges, so that they meet on a seat or an account.
      const random = this.#random.fork(relation === 'apart' ? `${shape.name}/${user.key}` : shape.name);
      const drawn = this.#inputs.draw(shape, { request, random, keyOf: () => user.key });
      // The inputs of a first step say who the user is.
      const isOther = shape.uses.length === 0 && (relation === 'sharing' || user.maker === undefined);
      const inputs = laterValues(shape, drawn, isOther ? user.key : relation === 'varied' ? client : 0);
      return { client, f: shape.name, value: { request, inputs, ...uses } };
    };
    const plan = (shape: RequestShape, user: User): number => {
      const request = draft(shape, user, 0);
      before.push(request);
      return request.value.request;
    };
    const makerOf = (client: number): User => ({ key: members.length + client, made: new Map() });
    const common = { key: 0, made: new Map(), maker: makerOf(0) };
    const userOf = (client: number): Required<User> => {
      if (relation === 'apart') return { key: client, made: new Map(), maker: makerOf(client) };
      if (relation === 'sharing') return { ...common, key: client, made: new Map() };
      return relation === 'meeting' ? { ...common, made: new Map() } : common;
    };
    const racing: Request[] = [];
    for (const [client, shape] of members.entries()) {
      const user = userOf(client);
      const [original] = relation === 'copy' ? racing : [];
      racing.push(
        original ? { ...original, client } : draft(shape, isOfMaker(shape, this.#shapes) ? user.maker : user, client),
      );
    }
    const hasTwin = relation === 'copy' && this.#fits(members, 'same');
    const names = joinNames(members.map(({ name }, at) => (hasTwin && at > 0 ? 'its copy' : name)));
    return { name: `${names}${SUFFIXES[relation]}`, before, racing };
  }

  /** The relations in which this request can use up a limit: of its own object, of a shared one, or of the whole system. */
  limitsOf(shape: RequestShape): readonly Relation[] {
    return ['same', ...(['sharing', 'meeting'] as const).filter((relation) => this.#fits([shape, shape], relation))];
  }

  /** Two of these requests race, after so many others of them. */
  after(times: number, shape: RequestShape, relation: Relation): Group {
    const { before, racing } = this.of(Array(times + 2).fill(shape), relation);
    return {
      name: `${shape.name} and ${shape.name}${SUFFIXES[relation]}`,
      before: [...before, ...racing.slice(0, times).map((request) => ({ ...request, client: 0 }))],
      racing: racing.slice(times).map((request, client) => ({ ...request, client })),
    };
  }

  /** A copy of the pattern whose requests have the numbers from `first` on, and keys that no request had. */
  fresh({ name, before, racing }: Group, first: number): Group {
    const numbers = [...new Set([...before, ...racing].map(({ value }) => value.request))];
    const numberOf = (old: number): number => first + numbers.indexOf(old);
    const keys = new Map<string, number>();
    const turns = new Map<string, Json>();
    const renew = ({ client, f, value: { request: old, inputs, uses } }: Request): Request => {
      const [shape, request] = [this.#shapeNamed(f), numberOf(old)];
      const keyOf = (pool: string): number => {
        const key = stringifyJson([pool, inputs[pool] ?? null]);
        keys.set(key, keys.get(key) ?? request);
        return keys.get(key) ?? request;
      };
      const drawn = Object.entries(this.#inputs.draw(shape, { request, random: this.#random.fork('new'), keyOf }));
      const renewed = drawn.filter(([input]) => isNewEachTime(shape, input) || !(input in inputs));
      const renumbered = ([used, one]: [string, number]) => [
        used,
        Object.hasOwn(shape.setup, used) ? one : numberOf(one),
      ];
      const value: RequestInput = {
        request,
        inputs: { ...this.#rotated(shape, inputs, turns), ...Object.fromEntries(renewed) },
        ...(uses && { uses: Object.fromEntries(Object.entries(uses).map(renumbered)) }),
      };
      return { client, f, value };
    };
    return { name, before: before.map(renew), racing: racing.map(renew) };
  }

  /** `turns` keeps the values equal that are equal in the pattern. */
  #rotated(shape: RequestShape, inputs: RequestInput['inputs'], turns: Map<string, Json>): RequestInput['inputs'] {
    const rotated = Object.entries(inputs).map(([input, old]) => {
      const [kind, taken, key] = [shape.inputs.get(input), this.#taken.get(input), stringifyJson([input, old])];
      if (kind === undefined || taken === undefined || isNewEachTime(shape, input)) return [input, old];
      if (!turns.has(key)) {
        turns.set(key, valuesOf(kind).at(taken));
        this.#taken.set(input, taken + 1);
      }
      return [input, turns.get(key)];
    });
    return Object.fromEntries(rotated);
  }

  #fits(members: readonly RequestShape[], relation: Relation): boolean {
    const [first] = members;
    if (first === undefined) return false;
    const isCopied = members.every((one) => one === first) && Boolean(first.definition.twice || first.definition.retry);
    if (relation === 'copy') return isCopied;
    if (relation === 'apart') return !haveOnlySetup(members);
    if (relation === 'sharing') {
      // Without a step in common, they are of different users in each group.
      const steps = members.map((one) => (isOfMaker(one, this.#shapes) ? [] : namesOf(stepsBefore(one, this.#shapes))));
      const shared = members.map((one) => namesOf(usedBy(one, this.#shapes).filter((used) => used.definition.shared)));
      return haveOneInCommon(steps) && haveOneInCommon(shared);
    }
    if (relation === 'varied') {
      const choicesOf = (shape: RequestShape): readonly string[] =>
        [...shape.inputs].flatMap(([name, kind]) =>
          !isNewEachTime(shape, name) && valuesOf(kind).count > 1 ? [name] : [],
        );
      const objectsOf = (shape: RequestShape) =>
        this.#chainOf(shape).flatMap(({ uses, pools, setup }) => [...uses, ...pools, ...Object.keys(setup)]);
      return haveOneInCommon(members.map(choicesOf)) && haveOneInCommon(members.map(objectsOf));
    }
    if (relation === 'meeting') {
      // A key that the first request of a chain has would make the objects the same.
      const inputsOf = this.#fits(members, 'sharing') ? ({ pools }: RequestShape) => pools : sharedInputs;
      const keysOf = (shape: RequestShape): readonly string[] =>
        [...stepsBefore(shape, this.#shapes), shape].flatMap((one) => (one.uses.length === 0 ? [] : inputsOf(one)));
      return haveOneInCommon(members.map(keysOf));
    }
    const isLikeCopy = isCopied && ![...first.inputs.values()].some((kind) => kind === 'unique' || kind === 'uuid');
    return !isLikeCopy && this.#share(members);
  }

  #share(members: readonly RequestShape[]): boolean {
    const objectsOf = (shape: RequestShape): readonly string[] => this.#chainOf(shape).flatMap(ownObjectsOf);
    return haveOneInCommon(members.map(objectsOf)) || haveOnlySetup(members);
  }

  #chainOf(shape: RequestShape): readonly RequestShape[] {
    return [...usedBy(shape, this.#shapes), shape];
  }

  #shapeNamed(name: string): RequestShape {
    return shapeNamed(name, this.#shapes);
  }
}

const isNewEachTime = ({ inputs }: RequestShape, name: string): boolean =>
  ['pool', 'unique', 'uuid'].some((kind) => inputs.get(name) === kind);

/** The values of a list or range. After the last one comes the first. */
function valuesOf(kind: ApiInput): { readonly count: number; at(place: number): Json } {
  const [low, high] = rangeOf(kind) ?? [0, kind.length - 1];
  const count = high - low + 1;
  return { count, at: (place) => (typeof kind === 'string' ? low + (place % count) : (kind[place % count] ?? null)) };
}

/** Moves each value of a list or range on by so many places. */
function laterValues(shape: RequestShape, inputs: RequestInput['inputs'], by: number): RequestInput['inputs'] {
  if (by === 0) return inputs;
  const moved = [...shape.inputs].flatMap(([name, kind]) => {
    if (isNewEachTime(shape, name)) return [];
    const values = valuesOf(kind);
    const place =
      typeof kind === 'string'
        ? Number(inputs[name]) - Number(values.at(0))
        : kind.findIndex((one) => Object.is(one, inputs[name]));
    return [[name, values.at(place + by)]];
  });
  return { ...inputs, ...Object.fromEntries(moved) };
}

const sharedInputs = (shape: RequestShape): readonly string[] => repeatingInputs(shape).map((name) => `input ${name}`);

const ownObjectsOf = (shape: RequestShape): readonly string[] => [...shape.uses, ...sharedInputs(shape)];

/** Such as two withdrawals from an account that was opened before the load. */
const haveOnlySetup = (members: readonly RequestShape[]): boolean =>
  haveOneInCommon(members.map((one) => (ownObjectsOf(one).length > 0 ? [] : Object.keys(one.setup))));

const namesOf = (shapes: readonly RequestShape[]): readonly string[] => shapes.map(({ name }) => name);

const haveOneInCommon = ([first = [], ...others]: readonly (readonly string[])[]): boolean =>
  first.some((one) => others.every((list) => list.includes(one)));

function multisets<T>(items: readonly T[], size: number): readonly (readonly T[])[] {
  if (size === 0) return [[]];
  return items.flatMap((item, at) => multisets(items.slice(at), size - 1).map((rest) => [item, ...rest]));
}
