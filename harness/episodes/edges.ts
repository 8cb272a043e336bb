/** The groups at the edges, which fresh objects on different replicas never reach. */
import type { RequestShape } from '../workloads/api/shapes.ts';
import type { Group, Relation } from './groups.ts';
import type { Lines } from './lines.ts';
import type { Stage } from './stage.ts';

/** How often a request is repeated in search of its refusal. */
export const MAX_REPEATS = 25;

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

/** The pair of which only one can still succeed. None if the pair on fresh objects is that one, and undefined if nothing was refused. */
export async function atTheLimit(
  shape: RequestShape,
  relation: Relation,
  lines: Lines,
): Promise<readonly Group[] | undefined> {
  const repeated = lines.groups.of(Array(MAX_REPEATS).fill(shape), relation);
  const first = await lines.successesOf(repeated);
  if (first === MAX_REPEATS) return undefined;
  // If fresh objects bring no new successes, the limit belongs to the whole system, as a stock does.
  const fromStart = first === 0 || (await lines.successesOf(repeated)) === 0;
  if (fromStart && !lines.startData.isSaved) return [];
  const successes = fromStart ? await lines.successesOf({ ...repeated, fromStart }) : first;
  if (successes === MAX_REPEATS) return undefined;
  if (successes < 2) return [];
  const group = lines.groups.after(successes - 1, shape, relation);
  return [{ ...group, name: `${group.name} at the limit`, fromStart }];
}
