/** The groups at the edges, which fresh objects on different replicas never reach. */

import type { RequestShape } from '../workloads/api/shapes.ts';
import type { Group, Relation } from './groups.ts';
import type { Lines } from './lines.ts';
import type { Outcome } from './serial/outcome.ts';
import { EXACT } from './serial/values.ts';
import type { Stage } from './stage.ts';

/** How often a request is repeated in search of its refusal. */
export const MAX_REPEATS = 25;

/** Whether the first run of a request has done something else than the second and the third, which agree on it. */
export function isFirstSpecial([first, second, third]: readonly (Outcome | undefined)[]): boolean {
  if (!(first && second && third)) return false;
  const textsOf = ({ facts, answers }: Outcome): ReadonlyMap<string, string> =>
    new Map([...[...facts].map(([id, { text }]) => [id, text] as const), ['status', `${answers.get(0)?.status}`]]);
  const [a, b, c] = [textsOf(first), textsOf(second), textsOf(third)];
  return [...a.keys(), ...b.keys()].some(
    (id) => !id.includes(EXACT) && a.get(id) !== b.get(id) && b.get(id) === c.get(id),
  );
}

export const atTheStart = (group: Group): Group => ({
  ...group,
  name: `${group.name} on the first data`,
  fromStart: true,
});

/** None if the first two clients contact one replica anyway. */
export function onOneReplica(group: Group, stage: Stage): readonly Group[] {
  const clients = Array.from({ length: stage.clients }, (_, client) => client);
  const twin = clients.find((client) => client > 0 && stage.contactOf(client) === stage.contactOf(0));
  if (twin === undefined || twin === 1) return [];
  const racing = group.racing.map((request, at) => ({ ...request, client: at === 0 ? 0 : twin }));
  return [{ ...group, name: `${group.name} on one replica`, racing }];
}

/** Where a request may have a limit. With `fromStart`, it is one of the whole system, as a stock is. */
export interface Limit {
  readonly shape: RequestShape;
  readonly relation: Relation;
  readonly fromStart?: true;
}

/**
 * The pair of which only one can still succeed. None if the pair on fresh objects is that one. `used up`: fresh objects bring
 * no new successes, so only a fresh start can.
 */
export async function atTheLimit(
  { shape, relation, fromStart }: Limit,
  lines: Lines,
): Promise<readonly Group[] | 'never refused' | 'used up'> {
  const repeated = { ...lines.groups.of(Array(MAX_REPEATS).fill(shape), relation), fromStart };
  const successes = await lines.successesOf(repeated);
  if (successes === MAX_REPEATS) return 'never refused';
  if (!fromStart && (successes === 0 || (await lines.successesOf(repeated)) === 0)) return 'used up';
  if (successes < 2) return [];
  const group = lines.groups.after(successes - 1, shape, relation);
  return [{ ...group, name: `${group.name} at the limit`, fromStart }];
}
