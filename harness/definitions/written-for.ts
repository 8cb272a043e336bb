/** Finds the release whose meaning a definition has. core/changed-meanings.ts lists where releases differ. */
import type { AnyDefinition } from '../../targets/definition.ts';

/** Undefined if it may be either. A definition that 0.2.0 would have refused is of a later release. */
export function releaseOf(definition: AnyDefinition): AnyDefinition['writtenFor'] {
  const { writtenFor, requests, rules, outside, ignore, scenarios, founding } = definition;
  const ofRequests = Object.values(requests ?? {}).flatMap(({ after, shared, once }) => [after, shared, once]);
  const hasLaterField = [outside, ignore, scenarios, founding, ...ofRequests].some((field) => field !== undefined);
  const lacksRules = requests !== undefined && rules === undefined;
  return writtenFor ?? (hasLaterField || lacksRules ? '0.3.0' : undefined);
}
