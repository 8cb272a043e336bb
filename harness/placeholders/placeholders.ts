/**
 * Placeholders such as `{{address}}` in target files: finds them, lists the known names for checks, and fills in their
 * values. Commands, files and environment variables use placeholders of a node; HTTP requests use those of an
 * operation. There are no conditions, loops or expressions.
 */
import type { Invocation } from '../../histories/op.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import type { AnyDefinition, Deployment, List } from '../../targets/definition.ts';
import type { StandIn } from '../../targets/outside-definition.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Settings } from '../../targets/settings.ts';
import { type Endpoint, hostAndPort, type ServiceContext } from '../../targets/target.ts';
import { isSecret, secretValue, withSecrets } from '../core/secret-variables.ts';
import {
  contactsIn,
  portsOfService,
  replicaNames,
  type ServiceFields,
  serviceEntries,
  serviceNamed,
  urlAt,
} from './named-services.ts';
import { addressPlaceholders, portOfStandIn } from './stand-ins.ts';

type Port = readonly [name: string, number: number];

export type PortFields = Pick<Deployment, 'ports' | 'services' | 'contacts'>;

/**
 * The ports of a node or a service by name. The first one is for clients. Without `node`: those of the definition, or of
 * the first service that clients contact.
 */
export function portsOf(definition: PortFields, node?: NodeId): readonly Port[] {
  const name = node ?? (definition.ports === undefined ? contactsIn(definition)?.[0] : undefined);
  const [, service] = (name !== undefined && serviceNamed(definition, name)) || [];
  const ports = (service === undefined ? definition.ports : portsOfService(service)) ?? {};
  return typeof ports === 'number' ? [['main', ports]] : Object.entries(ports);
}

/** The port with this name, or the one for clients if `name` is undefined. */
export function portNamed(definition: PortFields, name: string | undefined, node?: NodeId): number {
  const ports = portsOf(definition, node);
  const [, port] = name === undefined ? (ports[0] ?? []) : (ports.find(([own]) => own === name) ?? []);
  if (port !== undefined) return port;
  const known = ports.map(([own]) => own).join(', ') || 'none';
  throw new TypeError(
    name === undefined ? `${node ?? 'this target'} has no ports` : `no port is named ${name}; available: ${known}`,
  );
}

/** Returns the value of a placeholder. */
type Resolver = (scope: Scope) => string;

interface Scope {
  /** The node whose command, file or environment contains the placeholder. */
  readonly self: NodeId;
  /** The node that the placeholder describes. It differs from `self` only in lists, which go through several nodes. */
  readonly node: NodeId;
  readonly context: ServiceContext;
  /** Whether a node has the same address for all others, because nodes pass addresses on to each other. */
  readonly isShared: boolean;
  /** The nodes among which `{{index}}` counts: the replicas of a named service, or all. */
  readonly numbered: readonly NodeId[];
}

/** The nodes that placeholders for the whole cluster stand for. */
const membersOf = ({ members, nodes }: ServiceContext): readonly NodeId[] => members ?? nodes;

/** Placeholders that describe one node. Lists can use them, too. */
const NODE_PLACEHOLDERS: { readonly [name: string]: Resolver } = {
  node: ({ node }) => node,
  index: ({ node, numbered }) => String(numbered.indexOf(node) + 1),
  index0: ({ node, numbered }) => String(numbered.indexOf(node)),
};

/**
 * Placeholders that describe a port of one node: `{{address}}` for the first port, `{{address.peer}}` for the one named
 * peer.
 */
const PORT_PLACEHOLDERS: { readonly [name: string]: (scope: Scope, port: number) => string } = {
  host: (scope, port) => endpointOf(scope, scope.node, port).host,
  port: (scope, port) => String(endpointOf(scope, scope.node, port).port),
  address: (scope, port) => hostAndPort(endpointOf(scope, scope.node, port)),
};

/** Placeholders that describe a port of several nodes. Lists cannot use them. */
const CLUSTER_PORT_PLACEHOLDERS: typeof PORT_PLACEHOLDERS = {
  peers: (scope, port) => joinedAddresses(scope, port, (node) => node !== scope.self),
  addresses: (scope, port) => joinedAddresses(scope, port, () => true),
  first: (scope, port) => hostAndPort(endpointOf(scope, membersOf(scope.context)[0] ?? scope.self, port)),
};

/** Other placeholders that lists cannot use. */
const CLUSTER_PLACEHOLDERS: { readonly [name: string]: Resolver } = {
  count: ({ context }) => String(membersOf(context).length),
  directory: ({ self, context }) => context.directory(self),
};

/** Whether a placeholder tells a node about other nodes. */
export function isAboutOthers(name: string): boolean {
  const [stem = ''] = name.split('.');
  return stem === 'count' || Object.hasOwn(CLUSTER_PORT_PLACEHOLDERS, stem);
}

/** The placeholder for the folder of the target file. Containers cannot use it. */
export const FOLDER = 'folder';

/** The placeholders for the commands, environment variables and files of nodes. */
export class NodePlaceholders {
  readonly #resolvers: ReadonlyMap<string, Resolver>;
  /** Those that the texts of lists can use. */
  readonly #listResolvers: ReadonlyMap<string, Resolver>;
  readonly #isShared: boolean;
  readonly #hasServices: boolean;

  constructor(
    definition: Pick<
      AnyDefinition,
      'ports' | 'lists' | 'settings' | 'sharesAddresses' | 'services' | 'outside' | 'bugs'
    >,
    folder: string,
    settings: Settings = {},
    bug = '',
  ) {
    this.#isShared = definition.sharesAddresses === true;
    this.#hasServices = definition.services !== undefined;
    const ports = portsOf(definition);
    this.#listResolvers = new Map([...Object.entries(NODE_PLACEHOLDERS), ...forPorts(PORT_PLACEHOLDERS, ports)]);
    const lists = Object.entries(definition.lists ?? {});
    this.#resolvers = new Map([
      ...this.#listResolvers,
      ...forPorts(CLUSTER_PORT_PLACEHOLDERS, ports),
      ...Object.entries(CLUSTER_PLACEHOLDERS),
      [FOLDER, () => folder],
      ...(definition.bugs === undefined ? [] : [['bug', () => bug] as const]),
      ...Object.keys(definition.settings ?? {}).map((name): [string, Resolver] => {
        return [`settings.${name}`, () => withSecrets(String(settings[name]))];
      }),
      ...serviceEntries(definition).flatMap(([name, fields]) => servicePlaceholders(name, fields)),
      ...Object.entries(definition.outside ?? {}).flatMap(([host, standIn]) => standInPlaceholders(host, standIn)),
      ...lists.map(([name, list]) => [name, (scope: Scope) => this.#listed(list, scope)] as const),
    ]);
  }

  get names(): readonly string[] {
    return [...this.#resolvers.keys()];
  }

  /** The names that the texts of lists can use. */
  get namesInLists(): readonly string[] {
    return [...this.#listResolvers.keys()];
  }

  fill(text: string, context: ServiceContext): string {
    const numbered = this.#hasServices ? membersOf(context) : context.nodes;
    const scope = { self: context.node, node: context.node, context, isShared: this.#isShared, numbered };
    return fill(text, (name) => resolverOf(this.#resolvers, name)(scope));
  }

  #listed({ each, of = 'nodes', join = ',' }: List, scope: Scope): string {
    const members = membersOf(scope.context).filter((node) => of === 'nodes' || node !== scope.self);
    return members
      .map((node) => fill(each, (name) => resolverOf(this.#listResolvers, name)({ ...scope, node })))
      .join(join);
  }
}

/** `{{db.url}}` and the like describe the first replica of a service, and `{{db.urls}}` all of them. */
function servicePlaceholders(name: string, fields: ServiceFields): readonly (readonly [string, Resolver])[] {
  const replicas = replicaNames(name, fields);
  const [first = name] = replicas;
  const one = (scope: Scope, port: number, node = first): Endpoint => endpointOf(scope, node, port);
  const all = (scope: Scope, port: number): readonly Endpoint[] =>
    replicas.filter((node) => scope.context.nodes.includes(node)).map((node) => one(scope, port, node));
  const url = (endpoint: Endpoint): string => urlAt(fields, endpoint);
  const placeholders: typeof PORT_PLACEHOLDERS = {
    url: (scope, port) => url(one(scope, port)),
    host: (scope, port) => one(scope, port).host,
    port: (scope, port) => String(one(scope, port).port),
    address: (scope, port) => hostAndPort(one(scope, port)),
    urls: (scope, port) => all(scope, port).map(url).join(','),
    addresses: (scope, port) => all(scope, port).map(hostAndPort).join(','),
  };
  return forPorts(placeholders, portsOf({ ports: portsOfService(fields) })).map(([own, resolve]) => [
    `${name}.${own}`,
    resolve,
  ]);
}

/** `{{pay.example.url}}` and the like. Environments route to a stand-in by its host name, as they do to a node. */
function standInPlaceholders(host: string, standIn: StandIn): readonly (readonly [string, Resolver])[] {
  return addressPlaceholders(host, standIn).map(([name, valueAt]) => [
    name,
    ({ self, context }) => String(valueAt(context.route(self, host, portOfStandIn(standIn)))),
  ]);
}

/** One placeholder for each port, such as `port.peer`, and one without a suffix for the first port. */
function forPorts(
  placeholders: typeof PORT_PLACEHOLDERS,
  ports: readonly Port[],
): readonly (readonly [string, Resolver])[] {
  const [first] = ports;
  return Object.entries(placeholders).flatMap(([name, resolve]) => [
    ...(first === undefined ? [] : [[name, (scope: Scope) => resolve(scope, first[1])] as const]),
    ...ports.map(([port, number]) => [`${name}.${port}`, (scope: Scope) => resolve(scope, number)] as const),
  ]);
}

function resolverOf(resolvers: ReadonlyMap<string, Resolver>, name: string): Resolver {
  if (isSecret(name)) return () => secretValue(name);
  const resolver = resolvers.get(name);
  if (resolver === undefined) throw new Error(`the checks did not refuse the unknown placeholder ${name}`);
  return resolver;
}

/**
 * The address of a node as `self` sees it: where `self` listens, or where it reaches another node, possibly through a
 * proxy.
 */
function endpointOf({ self, context, isShared }: Scope, node: NodeId, port: number): Endpoint {
  return isShared || node === self ? context.listen(node, port) : context.route(self, node, port);
}

const joinedAddresses = (scope: Scope, port: number, includes: (node: NodeId) => boolean): string =>
  membersOf(scope.context)
    .filter(includes)
    .map((node) => hostAndPort(endpointOf(scope, node, port)))
    .join(',');

/** The placeholders that the HTTP request of each operation can use. */
export const OPERATION_NAMES = {
  read: ['key', 'node'],
  write: ['key', 'value', 'node'],
  remove: ['key', 'node'],
  cas: ['key', 'from', 'to', 'node'],
} as const satisfies { readonly [operation: string]: readonly string[] };

export type OperationValue = string | number | null;

/** The values of the placeholders of an operation. */
export function operationValues(
  { f, value }: Invocation<RegisterOps>,
  node: NodeId,
): { readonly [name: string]: OperationValue } {
  const key = value.key ?? 'register';
  if (f === 'read') return { node, key };
  return f === 'write' ? { node, key, value: value.value } : { node, key, from: value.from, to: value.to };
}

const PLACEHOLDER = /\{\{\s*([\w.-]+)\s*\}\}/g;

/** The names of the placeholders in a text, in their order. */
export const placeholdersIn = (text: string): readonly string[] =>
  [...text.matchAll(PLACEHOLDER)].map(([, name = '']) => name);

/** Whether a text has invalid placeholders, such as `{{ address`, `{{}}` or `{{a b}}`. */
export const hasInvalidPlaceholder = (text: string): boolean => text.replaceAll(PLACEHOLDER, '').includes('{{');

/** The name, if the text is nothing but one placeholder: `value` for `{{value}}`. */
export function singlePlaceholder(text: string): string | undefined {
  const [, name] = /^\{\{\s*([\w.-]+)\s*\}\}$/.exec(text) ?? [];
  return name;
}

/** Replaces every placeholder by its value. */
export const fill = (text: string, resolve: (name: string) => string): string =>
  text.replaceAll(PLACEHOLDER, (_, name: string) => resolve(name));

/** Quotes count at the beginning of a word and after `--name=`. Others are text, as in `--options={"a":1}`. */
const WORD = /(?=\S)(?:([\w.-]+=)?(?:"((?:\\.|[^"\\])*)"|'([^']*)'))?((?:\{\{.*?\}\}|\S)*)/gs;

/**
 * Splits a command at the spaces outside of quotes. Call this before `fill`, because values can contain spaces. A list
 * stays as it is.
 */
export const wordsOf = (command: string | readonly string[]): readonly string[] =>
  typeof command === 'string'
    ? [...command.matchAll(WORD)].map(
        ([, name = '', double, single = '', rest]) =>
          `${name}${double?.replaceAll(/\\(["\\])/g, '$1') ?? single}${rest}`,
      )
    : command;

export const hasOpenQuote = (command: string): boolean =>
  [...command.matchAll(WORD)].some(([word, , , , rest = '']) => word === rest && /^(?:[\w.-]+=)?["']/.test(rest));
