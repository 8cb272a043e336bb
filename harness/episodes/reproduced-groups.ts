/** Which requests of a reproduction race, when their orders or kills are enumerated. */
import { isRequestInput } from '../../histories/api-requests.ts';
import { joinNames } from '../core/wording.ts';
import type { Reproduction, ScriptedOperation } from '../plan/reproduction/reproduction.ts';
import type { Exploration } from './explorer.ts';
import type { Group } from './groups.ts';
import type { Request } from './stage.ts';

const MAX_RACING = 3;

type Timed = Request & { readonly atMs: number };

export interface ReproducedGroups extends NonNullable<Exploration['only']> {
  /** One of the groups has all requests of the reproduction. */
  readonly isWhole: boolean;
}

export const requestOf = ({ client, f, value, atMs }: ScriptedOperation): Timed[] =>
  isRequestInput(value) ? [{ client, f, value, atMs }] : [];

/**
 * An episode has its own group. Of a random run, the requests race whose answers no other one uses, and at each step of
 * the chains the two that were sent closest together. Undefined if the failure needed a fault at a chosen time.
 */
export function groupsIn({ operations, episodes = [], faults, messages }: Reproduction): ReproducedGroups | undefined {
  const all = operations.flatMap(requestOf);
  if (all.length < operations.length || episodes.length > 1 || faults.length + messages.length > 0) return undefined;
  const [episode] = episodes;
  const used = new Set(all.flatMap(({ value }) => Object.values(value.uses ?? {})));
  const racing = all.filter(({ value }, at) => episode?.requests.includes(at) ?? !used.has(value.request));
  const whole = groupOf(
    all.filter((request) => !racing.includes(request)),
    racing,
  );
  if (episode?.kill !== undefined) return { kind: 'kills', groups: [whole], isWhole: true };
  const isWhole = canRace(racing);
  const pairs = episode
    ? []
    : closestPairs(all).filter((pair) => !isWhole || pair.some((one) => !racing.includes(one)));
  const groups = [
    ...(isWhole ? [{ ...whole, fromStart: episode?.fromStart }] : []),
    ...pairs.map((pair) => groupOf(usedBy(pair, all), pair)),
  ];
  return groups.length === 0 ? undefined : { kind: 'orders', groups, isWhole };
}

const groupOf = (before: readonly Request[], racing: readonly Request[]): Group => ({
  name: joinNames(racing.map(({ f }) => f)),
  before,
  racing,
});

const canRace = (racing: readonly Request[]): boolean =>
  racing.length > 1 &&
  racing.length <= MAX_RACING &&
  new Set(racing.map(({ client }) => client)).size === racing.length;

/** The requests that these need, in their order. Of a request and its copies, only the first. */
function usedBy(requests: readonly Timed[], all: readonly Timed[]): readonly Timed[] {
  const numbers = requests.flatMap(({ value }) => Object.values(value.uses ?? {}));
  const direct = numbers.flatMap((number) => all.find(({ value }) => value.request === number) ?? []);
  const earlier =
    direct.length === 0 ? [] : usedBy(direct, all.slice(0, Math.max(...direct.map((one) => all.indexOf(one)))));
  return all.filter((one) => direct.includes(one) || earlier.includes(one));
}

/** One for each length of chain, the longest first. */
function closestPairs(all: readonly Timed[]): readonly (readonly Timed[])[] {
  const depths = new Map<number, number>();
  const latest: Timed[] = [];
  const closest: { readonly pair: readonly Timed[]; readonly gapMs: number }[] = [];
  for (const request of all) {
    const depth = Math.max(0, ...Object.values(request.value.uses ?? {}).map((one) => 1 + (depths.get(one) ?? 0)));
    depths.set(request.value.request, depth);
    const before = latest[depth];
    latest[depth] = request;
    if (before === undefined || !canRace([before, request])) continue;
    const gapMs = request.atMs - before.atMs;
    if (gapMs <= (closest[depth]?.gapMs ?? gapMs)) closest[depth] = { pair: [before, request], gapMs };
  }
  return closest.flatMap(({ pair }) => [pair]).reverse();
}
