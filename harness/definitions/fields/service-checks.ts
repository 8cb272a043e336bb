/**
 * Checks of the field `services` that the schema cannot express: names, dependencies, contacts, and fields that
 * contradict each other. checks.ts checks the commands and placeholders of each service.
 */

import { resolve } from 'node:path';
import { WORDS_OF_SHAPES } from '../../../nemesis/families/named-families.ts';
import type { AnyDefinition, DatabaseService, OwnService } from '../../../targets/definition.ts';
import { UserError } from '../../core/errors.ts';
import { didYouMean } from '../../core/input.ts';
import { isFile } from '../../environments/executables.ts';
import { readProtoFiles } from '../../environments/wire/proto-files.ts';
import {
  contactsIn,
  portsOfService,
  replicaNames,
  serviceEntries,
  serviceNamed,
} from '../../placeholders/named-services.ts';
import { NodePlaceholders } from '../../placeholders/placeholders.ts';
import { FIXED_OPTIONS } from '../databases/databases.ts';
import { sqlFilesAt } from '../databases/schema-files.ts';
import { commandsOf } from '../services/service.ts';
import { MAX_NODES } from '../services/services.ts';
import type { Problem } from './problems.ts';

/** The fields of a target whose nodes are all alike, with their names in a service. */
const MOVED_FIELDS = {
  nodes: 'replicas',
  ports: 'port',
  local: 'command',
  docker: 'image',
  founding: 'founding',
  files: 'files',
  lists: 'lists',
  status: 'status',
} as const;

export function* namedServiceProblems(definition: AnyDefinition): Generator<Problem> {
  for (const [field, name] of Object.entries(MOVED_FIELDS)) {
    if (definition[field as keyof typeof MOVED_FIELDS] === undefined) continue;
    yield { path: [field], text: `a target with services has no ${field}: give each service its own ${name}` };
  }
  if (typeof definition.ready === 'object' && definition.ready.check === undefined) {
    yield { path: ['ready'], text: 'services answer in different ways: give each service its own ready' };
  }
  for (const field of ['upgrade', 'operator'] as const) {
    if (definition[field] === undefined) continue;
    yield {
      path: [field],
      text: `${field} needs nodes that are all alike: remove it, or use local in place of services`,
    };
  }
  const all = serviceEntries(definition);
  if (all.length === 0) yield { path: ['services'], text: 'expected at least one service, such as db: postgres' };
  yield* nameProblems(definition);
  for (const [name, fields] of all) {
    const problems = fields.use === undefined ? ownProblems(definition, name, fields) : databaseProblems(fields);
    for (const { path, text } of problems) yield { path: ['services', name, ...path], text };
  }
  yield* cycles(definition);
  yield* contactProblems(definition);
}

const NAME = /^[a-z][a-z0-9]*(?:[-_][a-z0-9]+)*$/;
/** A name is also a host name, with a number after it. */
const MAX_NAME_LENGTH = 40;

function* nameProblems(definition: AnyDefinition): Generator<Problem> {
  const placeholders = [...new NodePlaceholders({ ports: 1 }, '').names, 'settings', 'secret'];
  const taken = new Set<string>();
  let count = 0;
  for (const [name, fields] of serviceEntries(definition)) {
    const path = ['services', name];
    if (!NAME.test(name) || name.length > MAX_NAME_LENGTH) {
      yield { path, text: `expected a name in lower case of at most ${MAX_NAME_LENGTH} characters, such as order-api` };
    }
    const use = /^(?:c\d+|client|harness|nemesis|localhost)$/.test(name)
      ? 'the harness has a host of this name'
      : WORDS_OF_SHAPES.includes(name) || name.startsWith('zone')
        ? 'it would be read as a shape of a nemesis'
        : placeholders.includes(name) && `{{${name}}} is a built-in placeholder`;
    if (use) yield { path, text: `choose another name, because ${use}` };
    for (const node of new Set([name, ...replicaNames(name, fields)])) {
      if (taken.has(node)) yield { path, text: `${node} is the name of both a service and a replica: rename one` };
      taken.add(node);
    }
    count += fields.replicas ?? 1;
    if (count > MAX_NODES) yield { path, text: `all services together may have ${MAX_NODES} replicas: use fewer` };
  }
}

/** PostgreSQL would cut off a longer name. */
const MAX_NAME_BYTES = 63;

export const isPostgresName = (name: string): boolean =>
  /^[\p{L}\p{N}_][\p{L}\p{N}_. -]*$/u.test(name) && Buffer.byteLength(name) <= MAX_NAME_BYTES;

function* databaseProblems(service: DatabaseService): Generator<Problem> {
  const { use, schema, replicas = 1, options = {} } = service;
  for (const field of ['database', 'user'] as const) {
    const names = [service[field] ?? []].flat();
    if (use !== 'postgres' && names.length > 0) yield { path: [field], text: `only postgres has ${field}: remove it` };
    if (names.every(isPostgresName)) continue;
    yield {
      path: [field],
      text: `expected a name of at most ${MAX_NAME_BYTES} letters, digits and _ . -, such as shop`,
    };
  }
  if (use !== 'postgres' && schema !== undefined) {
    yield { path: ['schema'], text: `${use} has no schema: remove it, or add a service with once: true` };
  }
  if (use === 'postgres' && replicas > 1) {
    yield { path: ['replicas'], text: 'the built-in postgres is one server without replication: remove replicas' };
  }
  for (const name of Object.keys(options)) {
    const path = ['options', name];
    if (!/^[A-Za-z][\w.-]*$/.test(name)) yield { path, text: `expected the name of a setting of ${use}` };
    if (FIXED_OPTIONS[use].includes(name.toLowerCase())) yield { path, text: 'the harness sets it: remove it' };
  }
}

function* ownProblems(definition: AnyDefinition, name: string, fields: OwnService): Generator<Problem> {
  const { command, image, docker, port, ready, status, dependsOn = [] } = fields;
  if (command === undefined && image === undefined) {
    yield { path: [], text: 'add command or image, or use: postgres for a built-in service' };
  }
  if (docker !== undefined && image === undefined) yield { path: ['docker'], text: 'add image to the service' };
  const names = Object.keys(definition.services ?? {});
  for (const [i, other] of dependsOn.entries()) {
    if (names.includes(other)) continue;
    const others = names.filter((one) => one !== name);
    const text = `unknown service ${other}${didYouMean(other, others)}; available: ${others.join(', ') || 'none'}`;
    yield { path: ['dependsOn', i], text };
  }
  const check = typeof ready === 'object' ? ready : {};
  if (fields.once) yield* onceProblems(fields);
  if (port === undefined && (check.http ?? check.tcp ?? check.port) !== undefined) {
    yield {
      path: ['ready'],
      text: `${name} has no port to ask: add port, or wait for a line with ready: { log: ... }`,
    };
  }
  if (port === undefined && typeof status === 'object') {
    yield { path: ['status'], text: `${name} has no port to ask: add port` };
  }
}

function* onceProblems({ command = [], replicas = 1, restart = 'no', port, ready }: OwnService): Generator<Problem> {
  const refused = {
    replicas: replicas > 1,
    restart: restart !== 'no',
    port: port !== undefined,
    ready: typeof ready === 'function' || Object.keys(ready ?? {}).some((field) => field !== 'within'),
  };
  for (const [field, isGiven] of Object.entries(refused)) {
    if (isGiven) yield { path: [field], text: `a service with once: true runs to its end one time: remove ${field}` };
  }
  if (commandsOf('', command).length > 1) {
    yield { path: ['command'], text: 'a service with once: true has one command: make a service of each' };
  }
}

function* cycles(definition: AnyDefinition): Generator<Problem> {
  const all = new Map(serviceEntries(definition));
  const checked = new Set<string>();
  function* visit(name: string, above: readonly string[]): Generator<Problem> {
    const fields = all.get(name);
    if (above.includes(name)) {
      const cycle = [...above.slice(above.indexOf(name)), name].join(' -> ');
      yield { path: ['services', above.at(-1) ?? name, 'dependsOn'], text: `${cycle} is a cycle: remove a dependency` };
    } else if (fields !== undefined && fields.use === undefined && !checked.has(name)) {
      for (const next of fields.dependsOn ?? []) yield* visit(next, [...above, name]);
      checked.add(name);
    }
  }
  for (const name of all.keys()) yield* visit(name, []);
}

function* contactProblems(definition: AnyDefinition): Generator<Problem> {
  const listening = serviceEntries(definition).flatMap(([name, fields]) => (portsOfService(fields) ? [name] : []));
  for (const [i, name] of (definition.contacts ?? []).entries()) {
    const [path, found] = [['contacts', i], serviceNamed(definition, name)];
    const available = `${didYouMean(name, listening)}; available: ${listening.join(', ') || 'none'}`;
    if (found === undefined) yield { path, text: `unknown service ${name}${available}` };
    else if (!listening.includes(found[0])) yield { path, text: `${name} has no port: add one, or remove it here` };
  }
  if (contactsIn(definition)?.length !== 0) return;
  const or = listening[0] === undefined ? '' : `, or add contacts: [${listening[0]}]`;
  yield { path: ['services'], text: `clients have no service to contact: give one of your own a port${or}` };
}

const OF_TARGETS = [
  'outside',
  'requests',
  'rules',
  'ignore',
  'operations',
  'wrapper',
  'open',
  'contacts',
  'environment',
  'settings',
];
const OF_SERVICES = ['use', 'port', 'ready', 'dependsOn', 'once', 'replicas', 'workingDirectory', 'docker'];

/** A Compose file has `services`, too, but no field that only a target has, and each of its services is an image. */
export function isComposeFile(value: unknown): boolean {
  const has = (fields: unknown, names: readonly string[]) => names.some((name) => Object.hasOwn(Object(fields), name));
  const services = Object.values(Object(Object(value).services));
  if (has(value, OF_TARGETS) || services.some((one) => typeof one === 'string' || has(one, OF_SERVICES))) return false;
  return has(value, ['include']) || services.some((one) => has(one, ['image', 'build', 'extends']));
}

/** A schema file that is missing. */
export function schemaProblem(definition: AnyDefinition, folder: string): Problem | undefined {
  for (const [name, fields] of serviceEntries(definition)) {
    if (fields.use === undefined || fields.schema === undefined) continue;
    const missing = [fields.schema].flat().find((path) => !sqlFilesAt(resolve(folder, path)).some(isFile));
    if (missing === undefined) continue;
    const text = `${missing} is no file, and no folder with files of SQL: give a path from the folder of the target file`;
    return { path: ['services', name, 'schema'], text };
  }
  return undefined;
}

/** A `.proto` file that is missing or wrong. */
export function protoProblem({ proto }: AnyDefinition, folder: string): Problem | undefined {
  try {
    if (proto !== undefined) readProtoFiles([proto].flat(), folder);
    return undefined;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { path: ['proto'], text: error.message };
  }
}
