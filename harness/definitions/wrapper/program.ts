/** Turns `wrapper.command` into the process of a client program. environments/launch/client-programs.ts runs it. */
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Endpoint, hostAndPort, type Service } from '../../../targets/target.ts';
import { contactsIn, nodesNamed, serviceNamed } from '../../placeholders/named-services.ts';
import { fill, portsOf, wordsOf } from '../../placeholders/placeholders.ts';
import { chosenWorkload, nameOfEntry } from '../promises/chosen-workloads.ts';
import { type ServiceOptions, serviceOf } from '../services/service.ts';
import { rulesOf } from './answers.ts';

/** The placeholders that a client program has beside those of its node. */
export const LISTEN: { readonly [name: string]: (listen: Endpoint) => string } = {
  listen: hostAndPort,
  'listen.host': ({ host }) => host,
  'listen.port': ({ port }) => String(port),
};

/** The client program of a node, as the definition of a node that runs nothing else. Undefined if there is none. */
export function clientPartOf(definition: AnyDefinition, node?: NodeId, listen?: Endpoint): AnyDefinition | undefined {
  const { wrapper, settings, lists, services, outside, bugs } = definition;
  if (wrapper?.command === undefined) return undefined;
  const filled = (text: string): string =>
    fill(text, (name) => (listen && Object.hasOwn(LISTEN, name) ? LISTEN[name]?.(listen) : undefined) ?? `{{${name}}}`);
  const variables = Object.entries(wrapper.environment ?? {}).map(([name, value]) => [name, filled(String(value))]);
  return {
    name: 'client',
    ports: Object.fromEntries(portsOf(definition, node)),
    local: { command: wordsOf(wrapper.command).map(filled) },
    environment: Object.fromEntries(variables),
    settings,
    lists,
    services,
    outside,
    bugs,
  };
}

/** The nodes of named services that have a program. Their ports and placeholders differ. */
export const servedServices = (definition: AnyDefinition): readonly NodeId[] | undefined =>
  definition.services && contactsIn(definition);

/** Undefined for all nodes. The operator and `whoLeads` also ask nodes that are no contacts. */
function servedNodes(definition: AnyDefinition, workload: string | undefined): readonly NodeId[] | undefined {
  const { wrapper, workloads = [] } = definition;
  const named = workloads.filter((entry) => nameOfEntry(entry) === workload);
  const asksWhoLeads = (named.length > 0 ? named : workloads).some(
    (entry) => rulesOf(chosenWorkload(entry))?.shapes?.whoLeads !== undefined,
  );
  return asksWhoLeads || wrapper?.operator?.length ? undefined : contactsIn(definition);
}

export function clientProgramIn(
  definition: AnyDefinition,
  options: ServiceOptions,
  workload: string | undefined,
): Pick<Service, 'clientProgram'> {
  if (definition.wrapper?.command === undefined) return {};
  return {
    clientProgram: {
      only: servedNodes(definition, workload),
      process({ node, nodes, listen, directory, route }) {
        const part = clientPartOf(definition, node, listen);
        const [service] = serviceNamed(definition, node) ?? [];
        const members = service === undefined ? nodes : nodesNamed(definition, service);
        const [process] = (part && serviceOf(part, options))?.processes({
          node,
          nodes,
          members,
          listen: route,
          route: (_from, to, port) => route(to, port),
          directory: () => directory,
        }) ?? [undefined];
        if (process === undefined) throw new Error('the command of a client program is no process');
        return process;
      },
    },
  };
}
