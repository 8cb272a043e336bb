/**
 * What follows from the field `services` of a definition: the names of the nodes, their roles, their ports and their
 * URLs. A definition without the field is one service, whose nodes are n1, n2 and so on.
 */
import type { DatabaseService, Deployment, OwnService } from '../../targets/definition.ts';
import { requestTo } from '../../targets/exchange.ts';
import type { DatabaseName, NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { type Endpoint, hostAndPort } from '../../targets/target.ts';

type Services = Pick<Deployment, 'services' | 'contacts'>;
export type ServiceFields = DatabaseService | OwnService;

const DATABASE_PORTS: { readonly [name in DatabaseName]: number } = { postgres: 5432, redis: 6379, valkey: 6379 };

/** The services in the order of the file, with short forms resolved. */
export const serviceEntries = ({ services = {} }: Services): readonly (readonly [string, ServiceFields])[] =>
  Object.entries(services).map(([name, fields]) => [name, typeof fields === 'string' ? { use: fields } : fields]);

export const replicaNames = (name: string, { replicas = 1 }: ServiceFields): readonly NodeId[] =>
  replicas === 1 ? [name] : Array.from({ length: replicas }, (_, index) => `${name}-${index + 1}`);

export const portsOfService = (fields: ServiceFields): Deployment['ports'] =>
  fields.use === undefined ? fields.port : DATABASE_PORTS[fields.use];

/** The service with this name, or that of this replica. */
export const serviceNamed = (definition: Services, name: string): readonly [string, ServiceFields] | undefined =>
  serviceEntries(definition).find(([own, fields]) => own === name || replicaNames(own, fields).includes(name));

/** The replicas of a service. Any other name stands for itself. */
export function nodesNamed(definition: Services, name: string): readonly NodeId[] {
  const found = serviceNamed(definition, name);
  return found?.[0] === name ? replicaNames(...found) : [name];
}

/** Undefined if the definition has no named services. */
export function servicesOf(definition: Services): readonly NamedService[] | undefined {
  if (definition.services === undefined) return undefined;
  const contacts = contactsIn(definition) ?? [];
  return serviceEntries(definition).map(([name, fields]) => {
    const nodes = replicaNames(name, fields);
    const isContacted = nodes.some((node) => contacts.includes(node));
    const isStore = fields.use !== undefined || backends(definition).has(name);
    const role = isOnce(fields) ? 'once' : isContacted ? 'server' : isStore ? 'store' : 'worker';
    return { name, nodes, role, ...(fields.use && { use: fields.use }) };
  });
}

/** The nodes that clients contact. Undefined for all nodes. */
export function contactsIn(definition: Services): readonly NodeId[] | undefined {
  const { services, contacts } = definition;
  if (services === undefined) return contacts;
  const behind = backends(definition);
  const fronts = serviceEntries(definition).filter(([name, fields]) => listens(fields) && !behind.has(name));
  return [...new Set((contacts ?? fronts.map(([name]) => name)).flatMap((name) => nodesNamed(definition, name)))];
}

const isOnce = (fields: ServiceFields): boolean => fields.use === undefined && fields.once === true;
const listens = (fields: ServiceFields): boolean => fields.use === undefined && fields.port !== undefined;

/** The services with a port on which another service with a port depends, such as a store of the user's own. */
function backends(definition: Services): ReadonlySet<string> {
  const all = new Map(serviceEntries(definition));
  const dependenciesOf = (fields: ServiceFields | undefined) => (fields?.use ? [] : (fields?.dependsOn ?? []));
  const found = new Set([...all.values()].filter(listens).flatMap(dependenciesOf));
  for (const name of found) for (const next of dependenciesOf(all.get(name))) found.add(next);
  return new Set([...all].flatMap(([name, fields]) => (found.has(name) && listens(fields) ? [name] : [])));
}

/** The superuser of a built-in PostgreSQL, the database of its URL, and its other databases. */
export function loginOf({ user = 'postgres', database: named = [] }: Pick<DatabaseService, 'user' | 'database'>) {
  const [database = 'postgres', ...others] = new Set([named].flat());
  return { user, database, others };
}

export const postgresUrl = (user: string, address: string, database: string): string =>
  `postgres://${encodeURIComponent(user)}@${address}/${encodeURIComponent(database)}`;

/** Services of the user's own are taken for HTTP servers. */
export function urlAt(fields: ServiceFields | undefined, endpoint: Endpoint): string {
  const address = hostAndPort(endpoint);
  if (fields?.use === undefined) return requestTo(endpoint, '').url;
  const { user, database } = loginOf(fields);
  return fields.use === 'postgres' ? postgresUrl(user, address, database) : `redis://${address}`;
}
