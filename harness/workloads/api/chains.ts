/**
 * Which earlier requests belong together. A chain is a request with the steps that its user has sent before it, and the
 * shared objects that these have used. It has each name once: a purchase takes the quote of its own cart.
 */
import type { RequestInput } from '../../../histories/api-requests.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { ownUses, type RequestShape, repeatingInputs, shapeNamed, stepsBefore, usesOf } from './shapes.ts';

/** The numbers of requests, by their names. */
export type Chain = ReadonlyMap<string, number>;

/** After so many refusals without a success, a request also tries references from different chains. */
const REFUSALS_OF_ONE_CHAIN = 3;

/** Where chains mix, the other requests keep to one chain. */
export const MIXED_SHARE = 0.5;

/** The chains of the answers under load. */
export class Chains {
  readonly #shapes: readonly RequestShape[];
  readonly #chains = new Map<number, Chain>();
  /** Of requests in one chain, by name. */
  readonly #refusals = new Map<string, number>();
  readonly #working = new Set<string>();
  readonly #mixedShare: number;

  constructor(shapes: readonly RequestShape[], mixedShare: number) {
    this.#mixedShare = mixedShare;
    this.#shapes = shapes;
  }

  note(shape: RequestShape, { request, uses = {} }: RequestInput, outcome: 'ok' | 'fail'): void {
    const parts = shape.uses.map((name) => this.through(shape, name, uses[name] ?? 0));
    const chain = new Map([...parts.flatMap((part) => [...part]), [shape.name, request]]);
    if (outcome === 'ok') this.#chains.set(request, chain);
    if (!parts.every((part) => agree(chain, part))) return;
    if (outcome === 'ok') this.#working.add(shape.name);
    else this.#refusals.set(shape.name, (this.#refusals.get(shape.name) ?? 0) + 1);
  }

  /** What a request takes into its chain if it uses this answer. The steps of another user stay out. */
  through({ foreign }: RequestShape, name: string, request: number): Chain {
    const all = [...(this.#chains.get(request) ?? [])];
    const taken = foreign.includes(name) ? all.filter(([one]) => shapeNamed(one, this.#shapes).definition.shared) : all;
    return new Map([...taken, [name, request]]);
  }

  /** The share of these requests that draw each reference by itself. */
  mixedShareOf(shape: RequestShape): number {
    if (this.#mixedShare > 0 && joinsChains(shape, this.#shapes)) return this.#mixedShare;
    return this.#needsOtherUser(shape) ? MIXED_SHARE : 0;
  }

  /** A target without `after` and `shared` cannot have said that a bid needs the auction of another user. */
  #needsOtherUser(shape: RequestShape): boolean {
    return (
      ownUses(shape).length > 1 &&
      !this.#working.has(shape.name) &&
      (this.#refusals.get(shape.name) ?? 0) >= REFUSALS_OF_ONE_CHAIN &&
      this.#shapes.every(({ after, definition }) => after.length === 0 && !definition.shared)
    );
  }
}

/** Whether two references lead back to the same step, as the post and the user of a like both lead to a signup. */
export function joinsChains(shape: RequestShape, shapes: readonly RequestShape[]): boolean {
  const used = ownUses(shape).map((name) => shapeNamed(name, shapes));
  const steps = used.flatMap((step) => [...stepsBefore(step, shapes), step]);
  return new Set(steps).size < steps.length;
}

/** Whether the references of a request lead to two different requests of one name. */
export function isMixed(request: SentRequest): boolean {
  const before = ({ earlier }: SentRequest): SentRequest[] =>
    Object.values(earlier).flatMap((one) => [one, ...before(one)]);
  const steps = before(request);
  return new Set(steps.map((one) => one.request)).size > new Set(steps.map(({ name }) => name)).size;
}

export const agree = (a: Chain, b: Chain): boolean =>
  [...b].every(([name, request]) => (a.get(name) ?? request) === request);

/** A user whose steps are planned together, for an episode or a meeting. */
export interface User {
  /** The keys of pools are equal for users with the same number here. */
  readonly key: number;
  readonly made: Map<string, number>;
  /** The other user, who makes the shared objects. */
  readonly maker?: User;
}

/** The references of a request of this user. `plan` adds a step that is missing, and returns its number. */
export function plannedUses(
  shape: RequestShape,
  user: User,
  { shapes, plan }: { readonly shapes: readonly RequestShape[]; plan(step: RequestShape, user: User): number },
): Pick<RequestInput, 'uses'> {
  return usesOf(shape, (name) => {
    const step = shapeNamed(name, shapes);
    const owner = shape.foreign.includes(name) || step.definition.shared ? (user.maker ?? user) : user;
    const request = owner.made.get(name) ?? plan(step, owner);
    owner.made.set(name, request);
    return request;
  });
}

/** Whether its user is the one who has made a shared object. */
export const isOfMaker = (shape: RequestShape, shapes: readonly RequestShape[]): boolean =>
  stepsBefore(shape, shapes).some(({ definition }) => definition.shared);

/**
 * What two users can have in common when they reach this step: shared objects, values of inputs, and all that the target
 * does not show. Empty for a first step, whose rivals are different users anyway.
 */
export function meetingPointsOf(shape: RequestShape, shapes: readonly RequestShape[]): readonly string[] {
  const steps = [...stepsBefore(shape, shapes), shape];
  if (steps.length === 1 || isOfMaker(shape, shapes)) return [];
  return steps.flatMap((step) => [
    ...step.foreign,
    ...Object.keys(step.setup),
    ...step.after,
    // The inputs of a first step say who the user is.
    ...(step.uses.length === 0 ? [] : repeatingInputs(step)),
  ]);
}
