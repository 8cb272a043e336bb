/** Adds the databases that only variables name, such as one in a cloud. A run must not write to the real ones. */
import { hostsIn } from './addresses.ts';
import { databaseIn } from './built-in.ts';
import { type Container, plainContainer } from './container.ts';
import type { Reader } from './project.ts';

const HOSTED = [
  { use: 'postgres', port: '5432', scheme: /^postgres(?:ql)?\b/, prefix: /^(?:PG|POSTGRES(?:QL)?_)$/ },
  { use: 'redis', port: '6379', scheme: /^rediss?$/, prefix: /^REDIS_$/ },
] as const;

export function hostedDatabases(containers: readonly Container[], { note }: Reader): readonly Container[] {
  const variables = containers
    .filter(({ build }) => build)
    .map(({ ownVariables, environment }) => new Map([...ownVariables, ...environment]));
  const named = variables.flatMap((environment) => [
    ...hostsIn(environment).map((one) => ({ ...one, scheme: '', place: environment.get(one.variable)?.place ?? '' })),
    ...[...environment].flatMap(([variable, { place, value }]) => {
      const [, scheme, host = '', port] = /^([\w+]+):\/\/(?:[^\s/]*@)?([\w.-]+)(?::(\d+))?(?:[/?]|$)/.exec(value) ?? [];
      return scheme === undefined ? [] : [{ variable, prefix: '', host, port, scheme, place }];
    }),
  ]);
  return HOSTED.flatMap(({ use, port: usual, scheme, prefix }) => {
    const has = (one: Container) => (databaseIn(one) === 'valkey' ? 'redis' : databaseIn(one)) === use;
    const own = named.filter((one) => scheme.test(one.scheme) || prefix.test(one.prefix) || one.port === usual);
    const [first] = own;
    const isService = ({ hosts }: Container) => own.some(({ host }) => hosts.includes(host));
    if (first === undefined || containers.some((one) => has(one) || isService(one))) return [];
    const { place, variable } = first;
    note(first, `the built-in ${use} stands in for the server in ${variable}, which is no service; it starts empty`);
    const ports = own.map(({ port = usual }) => ({ place, port: Number(usual), published: port }));
    return [{ ...plainContainer(use, place), image: use, hosts: own.map(({ host }) => host), ports }];
  });
}
