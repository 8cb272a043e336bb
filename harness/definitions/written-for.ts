/** Finds the release whose meaning a definition has. core/changed-meanings.ts lists where releases differ. */
import type { Ignored } from '../../targets/api-definition.ts';
import type { AnyDefinition } from '../../targets/definition.ts';

/** Undefined if it may be either. In 0.2.0, requests could not describe their users, and they needed rules. */
export function releaseOf({ writtenFor, requests, rules }: AnyDefinition): AnyDefinition['writtenFor'] {
  const describesUsers = Object.values(requests ?? {}).some(({ after, shared }) => after !== undefined || shared);
  const lacksRules = requests !== undefined && rules === undefined;
  return writtenFor ?? (describesUsers || lacksRules ? '0.3.0' : undefined);
}

/**
 * Before 0.4.0, the loser of a race could answer 503 without listing it. Only the field brings that back, and not `releaseOf`,
 * because a file of 0.4.0 looks the same.
 */
export function ignoredBy({ writtenFor, requests = {}, ignore = {} }: AnyDefinition): Ignored {
  if (writtenFor !== '0.2.0' && writtenFor !== '0.3.0') return ignore;
  const busy = Object.keys(requests).map((name) => `${name}.503`);
  return { ...ignore, statuses: [...new Set([...(ignore.statuses ?? []), ...busy])] };
}

/** Since 0.5.0, a target promises `nodesReturn` unless it says otherwise. */
export const predatesNodesReturn = ({ writtenFor }: AnyDefinition): boolean =>
  writtenFor === '0.2.0' || writtenFor === '0.3.0' || writtenFor === '0.4.0';
