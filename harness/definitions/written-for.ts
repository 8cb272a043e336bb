/** Finds the release whose meaning a definition has. core/changed-meanings.ts lists where releases differ. */
import type { AnyDefinition } from '../../targets/definition.ts';

/** Undefined if it may be either. In 0.2.0, requests could not describe their users, and they needed rules. */
export function releaseOf({ writtenFor, requests, rules }: AnyDefinition): AnyDefinition['writtenFor'] {
  const describesUsers = Object.values(requests ?? {}).some(({ after, shared }) => after !== undefined || shared);
  const lacksRules = requests !== undefined && rules === undefined;
  return writtenFor ?? (describesUsers || lacksRules ? '0.3.0' : undefined);
}
