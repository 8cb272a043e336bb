/**
 * Splits a definition into one definition for each of its named services, and joins what service.ts makes of them to
 * one system. A definition without `services` is its own only part.
 */

import { resolve } from 'node:path';
import type { AnyDefinition, Deployment, OwnService } from '../../../targets/definition.ts';
import type { NamedService } from '../../../targets/named-service.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Inquiry, Service, ServiceContainer, ServiceContext, ServiceStart } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { isSecret } from '../../core/secret-variables.ts';
import { clusterContext, nodeContext } from '../../environments/launch/contexts.ts';
import {
  portsOfService,
  type ServiceFields,
  serviceEntries,
  serviceNamed,
  servicesOf,
} from '../../placeholders/named-services.ts';
import { NodePlaceholders, placeholdersIn } from '../../placeholders/placeholders.ts';
import { withSetupAtLeader } from '../clients/follows-leader.ts';
import { databaseDeployment, postgresCheck, setUpPostgres } from '../databases/databases.ts';
import { sqlFilesAt } from '../databases/schema-files.ts';
import type { FieldPath } from '../fields/problems.ts';
import { readyCheckOf, type ServiceOptions, serviceOf } from './service.ts';

/** A built-in database has no field `ready`, and on a busy machine `initdb` alone can take half a minute. */
const DATABASE_START_S = 120;

/** Every node has connections to all others, so one machine cannot run larger clusters. */
export const MAX_NODES = 64;

/** A part has the name of its service. It keeps `services` for the placeholders of the others. */
export const partsOf = (definition: AnyDefinition): readonly AnyDefinition[] =>
  definition.services === undefined
    ? [definition]
    : serviceEntries(definition).map(([name, fields]) => partOf(definition, name, fields));

function partOf(definition: AnyDefinition, name: string, fields: ServiceFields): AnyDefinition {
  const { settings, services, outside, contacts, sharesAddresses, bugs, environment = {} } = definition;
  const base = {
    name,
    settings,
    bugs,
    services,
    outside,
    contacts,
    sharesAddresses,
    ports: portsOfService(fields) ?? {},
  };
  if (fields.use !== undefined) return { ...base, ...databaseDeployment(fields) };
  // `PORT: "{{port}}"` for all services says nothing to a worker.
  const known = new NodePlaceholders({ ...base, lists: fields.lists }, '').names;
  const shared = Object.entries(environment).filter(([, value]) =>
    placeholdersIn(String(value)).every((placeholder) => known.includes(placeholder) || isSecret(placeholder)),
  );
  return {
    ...base,
    ...ownDeployment(name, fields),
    unchangedServer: definition.unchangedServer,
    environment: { ...Object.fromEntries(shared), ...fields.environment },
  };
}

function ownDeployment(name: string, fields: OwnService): Deployment {
  const { command, prepare, workingDirectory = '.', user, image, docker, founding, files, lists, status } = fields;
  const { check, ...ready } = readyCheckOf(fields.ready);
  return {
    local: command === undefined ? undefined : { command, prepare, workingDirectory, user },
    docker:
      image === undefined ? undefined : { image, ...(docker?.entrypoint === undefined && { command }), ...docker },
    files,
    lists,
    status,
    founding,
    ready: {
      ...ready,
      check:
        check &&
        (async (cluster) => {
          const answers = await Promise.all(cluster.nodesOf(name).map((node) => check(nodeContext(cluster, node))));
          return answers.every((answer) => answer === true);
        }),
    },
  };
}

/** Where the file has a field of the part of a service, such as `local.command`. */
export function pathInFile(definition: AnyDefinition, name: string, path: FieldPath): FieldPath {
  const [, fields] = serviceNamed(definition, name) ?? [];
  if (fields === undefined) return path;
  if (fields.use !== undefined) return ['services', name, ...(fields.options ? ['options'] : [])];
  const [field, inner = ''] = path;
  if (field === 'environment' && !Object.hasOwn(fields.environment ?? {}, inner)) return path;
  const isOwn = field === 'local' || (field === 'docker' && !Object.hasOwn(fields.docker ?? {}, inner));
  return ['services', name, ...path.slice(isOwn ? 1 : 0)];
}

/** The absolute paths of the schema files. */
export const schemaFiles = (definition: AnyDefinition, folder: string): readonly string[] =>
  serviceEntries(definition).flatMap(([, fields]) => schemaOf(fields, folder));

const schemaOf = (fields: ServiceFields, folder: string): readonly string[] =>
  [(fields.use && fields.schema) ?? []].flat().flatMap((path) => sqlFilesAt(resolve(folder, path)));

/** For other threads, which do not know the folder of the target file. */
export function withSchemaPaths(definition: AnyDefinition, folder: string): AnyDefinition {
  if (definition.services === undefined) return definition;
  const located = serviceEntries(definition).map(([name, fields]) => {
    return [name, fields.use && fields.schema ? { ...fields, schema: schemaOf(fields, folder) } : fields];
  });
  return { ...definition, services: Object.fromEntries(located) };
}

interface Part {
  readonly named: NamedService;
  readonly fields: ServiceFields;
  readonly definition: AnyDefinition;
  readonly service: Service;
}

/** All nodes of a real system. */
export const systemOf = (definition: AnyDefinition, options: ServiceOptions): Service =>
  withSetupAtLeader(definition, joinedParts(definition, options));

function joinedParts(definition: AnyDefinition, options: ServiceOptions): Service {
  const whole = serviceOf(definition, options);
  const all = servicesOf(definition);
  if (all === undefined) return whole;
  const fieldsOf = new Map(serviceEntries(definition));
  const parts = all.map((named): Part => {
    const fields = fieldsOf.get(named.name) ?? {};
    const part = partOf(definition, named.name, fields);
    return { named, fields, definition: part, service: serviceOf(part, options) };
  });
  const partAt = (node: NodeId): Part => {
    const part = parts.find(({ named }) => named.nodes.includes(node));
    if (part === undefined) throw new UserError(`${definition.name} has no service with a node ${node}`);
    return part;
  };
  const within = (context: ServiceContext): ServiceContext => {
    return { ...context, members: present(partAt(context.node).named, context) };
  };
  const services = parts.map((part) => startOf(part, parts, options));
  const complaint = async (inquiry: Inquiry): Promise<string | undefined> =>
    (await Promise.all(services.map((service) => service.complaint(inquiry)))).find((text) => text !== undefined);
  const binaries = parts.flatMap(({ service }) => service.binaries);
  const containers = parts.flatMap(({ service }) => service.container ?? []);
  const containerAt = (node: NodeId): ServiceContainer => {
    const { container } = partAt(node).service;
    if (container === undefined) throw new Error(`the plan did not refuse ${node}, which has no image`);
    return container;
  };
  return {
    ...whole,
    services,
    binaries: [...new Set(binaries)],
    ports: [...new Set(services.flatMap(({ ports }) => ports))],
    processes: (context) => partAt(context.node).service.processes(within(context)),
    prepare: (context) => partAt(context.node).service.prepare?.(within(context)),
    ...(containers[0] && {
      container: {
        ...containers[0],
        at: containerAt,
        processes: (context) => containerAt(context.node).processes?.(within(context)) ?? [],
      },
    }),
    // The function `ready` of the target asks about the whole system, when each service is ready.
    ...(definition.ready === undefined && { ready: async (inquiry) => !(await complaint(inquiry)), complaint }),
    ...(parts.some(({ service }) => service.status) && {
      status: async (inquiry, node) => partAt(node).service.status?.(inquiry, node),
    }),
  };
}

/** A reproduction may have lost some replicas. */
const present = ({ nodes }: NamedService, cluster: { readonly nodes: readonly NodeId[] }): readonly NodeId[] =>
  nodes.filter((node) => cluster.nodes.includes(node));

function startOf(part: Part, all: readonly Part[], { folder }: ServiceOptions): ServiceStart {
  const { named, fields, definition, service } = part;
  const addressIn = (inquiry: Inquiry) => clusterContext(definition, inquiry, {}).addressOf(named.name);
  const databases = all.flatMap((other) => (other.named.use === undefined ? [] : [other.named.name]));
  const { check, log } = readyCheckOf(fields.use === undefined ? fields.ready : undefined);
  const schema = schemaOf(fields, folder);
  const postgresProblem = postgresCheck();
  return {
    ...named,
    dependsOn: fields.use === undefined ? [...databases, ...(fields.dependsOn ?? [])] : [],
    restart: fields.restart ?? 'no',
    ports: service.ports,
    hasFounder: definition.founding !== undefined,
    readyLog: log,
    startsWithinSeconds: fields.use === undefined ? service.startsWithinSeconds : DATABASE_START_S,
    async complaint(inquiry) {
      const own = { ...inquiry, nodes: present(named, inquiry) };
      if (own.nodes.length === 0 || (service.ports.length === 0 && check === undefined)) return undefined;
      if (named.use === 'postgres') {
        const problem = await postgresProblem(addressIn(inquiry), inquiry.timeoutMs);
        return problem && `${named.name} ${problem}`;
      }
      if (check === undefined) return service.complaint?.(own);
      return (await service.ready(inquiry)) ? undefined : `${named.name}: ${await service.complaint?.(inquiry)}`;
    },
    ...(fields.use === 'postgres' &&
      (schema.length > 0 || (fields.database ?? fields.user) !== undefined) && {
        setup: (inquiry) => setUpPostgres(named.name, { ...fields, schema }, addressIn(inquiry)),
      }),
  };
}
