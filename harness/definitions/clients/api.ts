/** Turns the fields `requests` and `rules` of a definition into its workload, and its access to the running system. */

import type { ApiRequests } from '../../../targets/api-definition.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Service } from '../../../targets/target.ts';
import { callNames } from '../../placeholders/stand-ins.ts';
import { joinsChains, MIXED_SHARE } from '../../workloads/api/chains.ts';
import type { NamedRule } from '../../workloads/api/evaluation.ts';
import { apiWorkload } from '../../workloads/api/index.ts';
import { isAlways } from '../../workloads/api/rule-watch.ts';
import { shapesOf } from '../../workloads/api/shapes.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { databasesOf, SystemInspector } from '../databases/inspector.ts';
import type { Source } from '../fields/problems.ts';
import type { UserCode } from '../user-code/user-code.ts';
import { ApiClient } from './api-client.ts';
import { withConstantAddresses } from './stand-in-addresses.ts';

interface RuleOrigin {
  readonly source: Source;
  readonly code?: UserCode | undefined;
}

export function workloadOfApi(definition: AnyDefinition, written: ApiRequests, origin?: RuleOrigin): AnyWorkload {
  const requests = withConstantAddresses(written, definition.outside);
  const { source, code } = origin ?? {};
  const rules = Object.entries(definition.rules ?? {}).map(([name, rule]): NamedRule => {
    const line = source?.lineOf(['rules', name]);
    const where = `${source?.file ?? definition.name}${line === undefined ? '' : `:${line}`}`;
    return {
      ...rule,
      name,
      where,
      call: (work) => (code === undefined ? work() : code.call('rules', work)),
      whereOf: (error) => (code?.appearsIn(error) ? code.whereOf(error, 'rules') : where),
    };
  });
  const [decides, databases] = [rules.length === 0, databasesOf(definition)];
  const serial = {
    decides,
    ignore: definition.ignore ?? {},
    databases,
    hasInvariants: rules.some(isAlways),
  };
  const calls = callNames(definition.outside);
  const mixing = (mixedShare: number) => ({ ...apiWorkload(requests, rules, { calls, mixedShare }), serial });
  const shapes = shapesOf(requests);
  const isOpen = leavesUsersOpen(definition) && shapes.some((shape) => joinsChains(shape, shapes));
  return { ...mixing(0), ...(isOpen && { mixed: mixing(MIXED_SHARE) }) };
}

/** Whether only the probe of mixed users can tell if they meet on each other's objects. Without rules, it could judge nothing. */
const leavesUsersOpen = ({ writtenFor, requests = {}, rules }: AnyDefinition): boolean =>
  writtenFor === undefined &&
  rules !== undefined &&
  Object.values(requests).every(({ after, shared }) => after === undefined && !shared);

export function accessOfApi(definition: AnyDefinition, settings: Settings): Pick<Service, 'httpClient' | 'inspector'> {
  const { requests } = definition;
  if (requests === undefined) return {};
  return {
    httpClient: ({ node, route, nodes = [node], ...rest }) =>
      new ApiClient({ route, nodes }, node, { ...rest, definition, requests }),
    inspector: (inquiry) => new SystemInspector(definition, inquiry, settings),
  };
}
