/**
 * Checks of a definition that the schema cannot express: unknown placeholders and ports, operations that a workload
 * needs, and fields that contradict each other. Every problem is reported before anything starts.
 */

import type {
  Answers,
  AnyDefinition,
  Commands,
  HttpRequest,
  Operations,
  Wrapper,
} from '../../../targets/definition.ts';
import { excerptOf } from '../../core/errors.ts';
import { didYouMean } from '../../core/input.ts';
import { isSecret } from '../../core/secret-variables.ts';
import { contactsIn } from '../../placeholders/named-services.ts';
import {
  FOLDER,
  hasInvalidPlaceholder,
  hasOpenQuote,
  NodePlaceholders,
  OPERATION_NAMES,
  placeholdersIn,
  portsOf,
} from '../../placeholders/placeholders.ts';
import { bodyTexts } from '../../workloads/api/shapes.ts';
import { leaderProblems } from '../clients/follows-leader.ts';
import { NEEDED_OPERATIONS } from '../clients/http-client.ts';
import { scenarioProblems } from '../faults/scenarios.ts';
import { nameOfEntry } from '../promises/chosen-workloads.ts';
import { lostSecondsProblems } from '../promises/lost-seconds.ts';
import { patternsOf } from '../services/questions.ts';
import { commandsOf, joined } from '../services/service.ts';
import { partsOf, pathInFile } from '../services/services.ts';
import { wrapperProblems } from '../wrapper/checks.ts';
import { WRAPPER_NAMES } from '../wrapper/client.ts';
import { clientPartOf, LISTEN, servedServices } from '../wrapper/program.ts';
import { apiProblems } from './api-checks.ts';
import { outsideProblems } from './outside-checks.ts';
import type { FieldPath, Problem } from './problems.ts';
import { namedServiceProblems } from './service-checks.ts';

/** The first problem of a definition, or undefined if it is correct. */
export function firstProblem(definition: AnyDefinition): Problem | undefined {
  const [first] = problems(definition);
  return first;
}

/** Not all built-in targets, because a new one must not break the target file of a user that has its name. */
const RESERVED_NAMES = ['raft', 'locks', 'quorum', 'etcd', 'redis'];

function* problems(definition: AnyDefinition): Generator<Problem> {
  const { name, start, operations, open, requests, wrapper } = definition;
  if (RESERVED_NAMES.includes(name)) {
    yield { path: ['name'], text: `${name} is the name of a built-in target: choose another name` };
  }
  if (start !== undefined) yield* programProblems(definition);
  else if (definition.services === undefined) yield* serviceProblems(definition);
  else yield* namedServiceProblems(definition);
  for (const [i, node] of (definition.services === undefined ? (definition.contacts ?? []) : []).entries()) {
    if (/^n[1-9]\d*$/.test(node)) continue;
    yield { path: ['contacts', i], text: `expected a node such as n2, got ${excerptOf(node)}` };
  }
  if (wrapper !== undefined) {
    yield* wrapperProblems(definition, wrapper);
    yield* requestProblems(definition, ['wrapper'], wrapper, WRAPPER_NAMES);
    yield* clientProgramProblems(definition, wrapper);
  }
  yield* leaderProblems(definition);
  yield* lostSecondsProblems(definition);
  yield* outsideProblems(definition);
  yield* apiProblems(definition);
  for (const [request, fields] of Object.entries(requests ?? {})) {
    yield* unknownPort(['requests', request, 'port'], fields.port, definition);
    yield* ambiguousStatuses(['requests', request], fields);
  }
  // `harness init` writes services without a client. They load, and `workloadOf` refuses to run them.
  if ((operations ?? wrapper ?? open ?? requests ?? definition.services) === undefined) {
    const text =
      'there is no client: add operations or wrapper (HTTP requests) or the function open, or for your own API requests';
    yield { path: [], text };
  }
  if (operations !== undefined && open !== undefined) {
    yield { path: [], text: 'there are two clients: remove either operations or the function open' };
  }
  yield* workloadProblems(definition);
  yield* partProblems(definition);
  yield* scenarioProblems(definition);
  if (definition.operator?.joining !== undefined) {
    // Problems of the fields that `joining` does not change were found before.
    for (const { path, text } of nodeProblems(joined(definition, definition.operator.joining))) {
      yield { path: ['operator', 'joining', ...path], text };
    }
  }
  if (operations !== undefined) yield* operationProblems(definition, operations);
}

function* serviceProblems(definition: AnyDefinition): Generator<Problem> {
  const { ports, local, docker, upgrade } = definition;
  // Without a command only an existing cluster is possible, and its addresses have the ports.
  if (ports === undefined && (local ?? docker) !== undefined) {
    yield {
      path: [],
      text: 'add ports: the port that each node listens on, such as ports: 8080',
    };
  }
  if (upgrade !== undefined && upgrade.local === undefined && upgrade.docker === undefined) {
    yield { path: ['upgrade'], text: 'add local or docker, to say how the other version starts' };
  }
}

const SERVICE_FIELDS = [
  'services',
  'outside',
  'ports',
  'local',
  'docker',
  'founding',
  'files',
  'ready',
  'setup',
  'status',
  'followsLeader',
  'fileSystem',
  'proto',
  'operations',
  'wrapper',
  'requests',
  'upgrade',
] as const;

function* programProblems(definition: AnyDefinition): Generator<Problem> {
  for (const field of SERVICE_FIELDS) {
    if (definition[field] === undefined) continue;
    yield {
      path: [field],
      text: `${field} is only for real systems, and the function start is only for protocols: remove one of them`,
    };
  }
  for (const field of ['founders', 'joining'] as const) {
    if (definition.operator?.[field] === undefined) continue;
    yield {
      path: ['operator', field],
      text: 'only real systems have it: a protocol decides itself who its members are',
    };
  }
}

function* workloadProblems({ workloads, operations, open }: AnyDefinition): Generator<Problem> {
  if (workloads === undefined && open !== undefined) {
    yield { path: [], text: "add the workloads that your client supports, such as workloads: ['register']" };
  }
  for (const [i, workload] of (operations === undefined ? [] : (workloads ?? [])).entries()) {
    const name = nameOfEntry(workload);
    const needed = typeof workload === 'string' || 'use' in workload ? NEEDED_OPERATIONS[name] : undefined;
    const path = ['workloads', i];
    if (needed === undefined)
      yield {
        path,
        text: `workload ${name} needs another client: replace operations by wrapper, or by the function open`,
      };
    const missing = needed?.find((operation) => operations?.[operation] === undefined);
    if (missing !== undefined)
      yield { path, text: `workload ${name} needs operations.${missing}: add it, or remove the workload` };
  }
}

function* partProblems(definition: AnyDefinition): Generator<Problem> {
  const parts = partsOf(definition);
  for (const part of parts) {
    for (const { path, text } of [...nodeProblems(part), ...foundingProblems(part)]) {
      yield { path: pathInFile(definition, part.name, path), text };
    }
  }
  // Each service gets the variables whose placeholders it has, so a misspelt one would reach none.
  const known = [...new Set(parts.flatMap((part) => new NodePlaceholders(part, '').names))];
  for (const [name, value] of Object.entries(definition.environment ?? {})) {
    yield* unknownPlaceholders(['environment', name], String(value), known);
  }
}

function* nodeProblems(definition: AnyDefinition): Generator<Problem> {
  const { local, docker, environment = {}, files = {}, lists = {}, ready, status } = definition;
  const own = Object.keys(lists);
  const builtIn = new NodePlaceholders({ ports: definition.ports }, '').names;
  const taken = own.find((name) => builtIn.includes(name));
  if (taken !== undefined) {
    yield { path: ['lists', taken], text: `{{${taken}}} is a built-in placeholder: choose another name` };
  }
  const placeholders = new NodePlaceholders(definition, '');
  for (const [name, { each }] of Object.entries(lists)) {
    yield* unknownPlaceholders(['lists', name, 'each'], each, placeholders.namesInLists);
  }
  const sharedTexts: readonly Text[] = [
    ...Object.entries(environment).map(([name, value]): Text => [['environment', name], String(value)]),
    ...Object.entries(files).flatMap(([name, text]): Text[] =>
      typeof text === 'string' ? [[['files', name], text]] : [],
    ),
  ];
  const foundingTexts = commandTexts(['founding'], definition.founding);
  const localTexts = [
    ...commandTexts(['local', 'command'], local?.command),
    ...Object.entries(local?.nodes ?? {}).flatMap(([node, commands]) =>
      commandTexts(['local', 'nodes', node], commands),
    ),
    ...commandTexts(['local', 'prepare'], local?.prepare),
    ...foundingTexts,
  ];
  const directoryTexts: readonly Text[] = [[['local', 'workingDirectory'], local?.workingDirectory ?? '']];
  for (const [path, text] of [...sharedTexts, ...localTexts, ...directoryTexts]) {
    yield* unknownPlaceholders(path, text, placeholders.names);
  }
  const dockerTexts = [
    ...(docker === undefined ? [] : [...sharedTexts, ...foundingTexts]),
    ...commandTexts(['docker', 'command'], docker?.command),
    ...commandTexts(['docker', 'entrypoint'], docker?.entrypoint),
  ];
  for (const [path, text] of dockerTexts) {
    if (placeholdersIn(text).includes(FOLDER)) {
      yield { path, text: `containers cannot read {{${FOLDER}}}, which is on this machine: use a path in the image` };
    }
    yield* unknownPlaceholders(path, text, placeholders.names);
  }
  for (const [path, text] of [...localTexts, ...dockerTexts.filter(([[field]]) => field === 'docker')]) {
    // The words of a list are not split.
    if (typeof path.at(-1) === 'number' || !hasOpenQuote(text)) continue;
    yield { path, text: OPEN_QUOTE };
  }
  for (const file of Object.keys(files)) {
    if (!/^(?!\/)(?!.*(?:^|\/)\.\.(?:\/|$))/.test(file)) {
      yield {
        path: ['files', file],
        text: 'expected a relative path without .., because the file belongs to the directory of the node',
      };
    }
  }
  if (typeof ready === 'object') yield* unknownPort(['ready', 'port'], ready.port, definition);
  if (typeof status === 'object') yield* unknownPort(['status', 'port'], status.port, definition);
}

function* clientProgramProblems(definition: AnyDefinition, { command, environment = {} }: Wrapper): Generator<Problem> {
  if (command === undefined) return;
  const path = ['wrapper', 'command'];
  const texts = [
    ...commandTexts(path, command),
    ...Object.entries(environment).map(([name, value]): Text => [['wrapper', 'environment', name], String(value)]),
  ];
  for (const node of servedServices(definition) ?? [undefined]) {
    const known = [...Object.keys(LISTEN), ...new NodePlaceholders(clientPartOf(definition, node) ?? {}, '').names];
    for (const [where, text] of texts) yield* unknownPlaceholders(where, text, known);
  }
  if (typeof command === 'string' && hasOpenQuote(command)) yield { path, text: OPEN_QUOTE };
  if (!texts.some(([, text]) => placeholdersIn(text).some((name) => name === 'listen' || name === 'listen.port'))) {
    yield { path, text: 'the client program does not learn where to listen: give it {{listen}} or {{listen.port}}' };
  }
}

const OPEN_QUOTE = 'a quote is not closed: close it, or write the command as a list of words';

/** Arguments that would reach no process. */
function* foundingProblems({ name, founding, local, docker }: AnyDefinition): Generator<Problem> {
  if (founding === undefined) return;
  const [path, inContainer] = [['founding'], docker?.entrypoint ?? docker?.command];
  if (docker !== undefined && inContainer === undefined) {
    yield { path, text: 'these arguments cannot follow the command of the image: write it into docker.command' };
  }
  for (const commands of [local?.nodes?.n1 ?? local?.command, inContainer]) {
    const processes = commandsOf(name, commands ?? founding).map(([process]) => process);
    if (commandsOf(name, founding).every(([process]) => processes.includes(process))) continue;
    const form = processes.includes(name)
      ? 'as text or as a list'
      : `by the name of a process: ${processes.join(', ')}`;
    yield { path, text: `give the arguments in the same form as the command, ${form}` };
  }
}

/** A text that can contain placeholders, and its place in the definition. */
type Text = readonly [path: FieldPath, text: string];

function commandTexts(path: FieldPath, commands: Commands | undefined): readonly Text[] {
  if (commands === undefined) return [];
  if (typeof commands === 'string') return [[path, commands]];
  return commandsOf('', commands).flatMap(([name, command]) => {
    const at = name === '' ? path : [...path, name];
    if (typeof command === 'string') return [[at, command]];
    return command.map((word, i): Text => [[...at, i], word]);
  });
}

function* operationProblems(definition: AnyDefinition, operations: Operations): Generator<Problem> {
  for (const [name, operation] of Object.entries(operations) as [keyof Operations, HttpRequest | undefined][]) {
    if (operation !== undefined)
      yield* requestProblems(definition, ['operations', name], operation, OPERATION_NAMES[name]);
  }
}

function* requestProblems(
  definition: AnyDefinition,
  path: readonly string[],
  operation: HttpRequest,
  placeholders: readonly string[],
): Generator<Problem> {
  const { request, headers = {}, body, port } = operation;
  const texts: readonly Text[] = [
    [[...path, 'request'], request],
    ...Object.entries(headers).map(([header, text]): Text => [[...path, 'headers', header], text]),
    ...bodyTexts([...path, 'body'], body),
  ];
  for (const [where, text] of texts) yield* unknownPlaceholders(where, text, placeholders);
  yield* unknownPort([...path, 'port'], port, definition);
  yield* ambiguousStatuses(path, operation);
}

/** Statuses that are listed under two meanings, such as `ok` and `fail`. */
function* ambiguousStatuses(path: FieldPath, operation: HttpRequest): Generator<Problem> {
  const meanings = new Map<string, string>();
  for (const meaning of ['ok', 'absent', 'refused', 'fail', 'unknown']) {
    const answers: Answers | undefined = Object.entries(operation).find(([name]) => name === meaning)?.[1];
    for (const pattern of patternsOf(answers)) {
      const listed = typeof pattern === 'object' ? `the test ${JSON.stringify(pattern)}` : `status ${pattern}`;
      const other = meanings.get(listed);
      if (other !== undefined)
        yield {
          path: [...path, meaning],
          text: `${listed} is already listed under ${other}: remove it from one of them`,
        };
      meanings.set(listed, meaning);
    }
  }
}

function* unknownPlaceholders(path: FieldPath, text: string, known: readonly string[]): Generator<Problem> {
  if (hasInvalidPlaceholder(text)) {
    yield { path, text: 'invalid placeholder: write a name between {{ and }}, such as {{port}}' };
  }
  // `{{db.url.main}}` is the same as `{{db.url}}`.
  const shown = known.filter((name) => !/\..*\.main$/.test(name));
  for (const name of placeholdersIn(text)) {
    if (known.includes(name) || isSecret(name)) continue;
    yield {
      path,
      text: `unknown placeholder {{${name}}}${didYouMean(name, known)}; available: ${shown.join(', ')}`,
    };
  }
}

function* unknownPort(path: FieldPath, name: string | undefined, definition: AnyDefinition): Generator<Problem> {
  const contacts = definition.ports === undefined ? contactsIn(definition) : undefined;
  for (const node of contacts ?? [undefined]) {
    const known = portsOf(definition, node).map(([port]) => port);
    if (name === undefined || known.includes(name)) continue;
    yield { path, text: `unknown port ${name}${didYouMean(name, known)}; available: ${known.join(', ')}` };
  }
}
