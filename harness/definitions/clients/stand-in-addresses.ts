/**
 * The addresses of stand-ins in `requests`, such as the URL of a webhook that a user registers. They differ between
 * runs, so only the client fills them in. For the workload and its checks they are constant text.
 */
import type { ApiRequests } from '../../../targets/api-definition.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Addresses } from '../../../targets/target.ts';
import { fill } from '../../placeholders/placeholders.ts';
import { addressPlaceholders, portOfStandIn } from '../../placeholders/stand-ins.ts';

type Outside = AnyDefinition['outside'];

/** By placeholder. `{{feed.url}}` stays the value of a request or an input `feed`, also beside a host of that name. */
export function standInAddresses(
  requests: ApiRequests,
  outside: Outside = {},
  route: Addresses['route'] = (_from, host, port) => ({ host, port }),
): ReadonlyMap<string, string | number> {
  const taken = Object.entries(requests).flatMap(([name, { inputs = {} }]) => [name, ...Object.keys(inputs)]);
  const hosts = Object.entries(outside).filter(([host]) => !taken.includes(host));
  return new Map(
    hosts.flatMap(([host, standIn]) => {
      const endpoint = route('client', host, portOfStandIn(standIn));
      return addressPlaceholders(host, standIn).map(([name, valueAt]) => [name, valueAt(endpoint)] as const);
    }),
  );
}

/** Otherwise `{{pay.example.url}}` would wait for an answer to the request `pay`. */
export function withConstantAddresses(requests: ApiRequests, outside: Outside): ApiRequests {
  const addresses = standInAddresses(requests, outside);
  if (addresses.size === 0) return requests;
  const filled = (value: unknown): unknown => {
    if (typeof value === 'string') return fill(value, (name) => String(addresses.get(name) ?? `{{${name}}}`));
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map(filled);
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, filled(one)]));
  };
  return Object.fromEntries(
    Object.entries(requests).map(([name, one]) => {
      const texts = Object.entries(one).filter(([field]) => ['request', 'headers', 'body'].includes(field));
      return [name, { ...one, ...Object.fromEntries(texts.map(([field, value]) => [field, filled(value)])) }];
    }),
  );
}
