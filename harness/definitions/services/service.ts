/**
 * Turns the definition of a real system into a service: the processes of each node, locally and in containers, the
 * check whether the cluster is ready, the set-up, and the status of nodes. It starts nothing; environments do that.
 */

import { isAbsolute, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDefect } from '../../../targets/client.ts';
import type {
  AnyDefinition,
  CommandLine,
  Commands,
  Deployment,
  DockerStart,
  Joining,
  ReadyCheck,
  ServiceReadyCheck,
  StatusCheck,
  Upgrade,
} from '../../../targets/definition.ts';
import { exceptionsOverHttp } from '../../../targets/exchange.ts';
import type { Settings } from '../../../targets/settings.ts';
import type {
  Inquiry,
  NodeStart,
  NodeStatus,
  Service,
  ServiceContainer,
  ServiceContext,
  ServiceProcess,
} from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import { canExecute } from '../../environments/executables.ts';
import { asUser } from '../../environments/launch/as-user.ts';
import { clusterContext, nodeContext } from '../../environments/launch/contexts.ts';
import { nodeStepsOf, watcherOf } from '../../environments/launch/node-steps.ts';
import { inProject, type Launch, PACKAGE_MANAGERS } from '../../environments/launch/project.ts';
import { termFields } from '../../environments/term-fields.ts';
import {
  FOLDER,
  fill,
  NodePlaceholders,
  placeholdersIn,
  portNamed,
  portsOf,
  wordsOf,
} from '../../placeholders/placeholders.ts';
import { HttpClient } from '../clients/http-client.ts';
import { textOf, type UserCode } from '../user-code/user-code.ts';
import { WrapperClient } from '../wrapper/client.ts';
import { connectionProblem, httpAnswer, httpProblem, tcpAnswer, valueAt } from './questions.ts';

/** The directory of a node in its container, unless the definition has another. */
const DEFAULT_DIRECTORY = '/data';

export interface ServiceOptions {
  /** The folder of the target file. */
  readonly folder: string;
  /** Runs the functions of the definition, if the file is code. */
  readonly code?: UserCode | undefined;
  readonly settings: Settings;
  /** The planted bug, for the placeholder `{{bug}}`. */
  readonly bug?: string | undefined;
  readonly workload?: string | undefined;
}

export function serviceOf(definition: AnyDefinition, options: ServiceOptions): Service {
  const { docker, status, setup, upgrade, logs, operator, operations, wrapper } = definition;
  const other = upgrade && upgraded(definition, upgrade);
  const joining = operator?.joining && joined(definition, operator.joining);
  return {
    kind: 'service',
    ...(options.folder !== '' && { folder: options.folder }),
    binaries: definition.local?.requires ?? [],
    ports: portsOf(definition).map(([, port]) => port),
    sharesAddresses: definition.sharesAddresses === true,
    ...localStart(definition, options),
    ...(other?.local && { upgraded: (context) => localProcesses(other, options, context) }),
    ...(joining && { joining: localStart(joining, options) }),
    founders: (nodes) => operator?.founders?.({ nodes, settings: options.settings }) ?? nodes,
    ...(docker && { container: containerOf(definition, options, { docker, other, joining }) }),
    ...(logs && { logs }),
    ...(definition.outside && { outside: definition.outside }),
    ...(operations && {
      httpClient: ({ node, route, nodes = [node], ...rest }) =>
        new HttpClient({ route, nodes }, node, { ...rest, definition, operations }),
    }),
    ...(wrapper && {
      httpClient: ({ node, route, nodes = [node], ...rest }) =>
        new WrapperClient({ route, nodes }, node, { ...rest, definition, wrapper, workload: options.workload }),
    }),
    ...readiness(definition, options),
    connectionProblem,
    checksOverHttp: options.code === undefined && checksOverHttp(definition),
    ...(setup && { setup: (inquiry) => setUp(definition, options, inquiry) }),
    ...(status !== undefined && { status: statusOf(definition, options, status) }),
  };
}

function checksOverHttp({ services, ready, status }: AnyDefinition): boolean {
  const long = readyCheckOf(ready);
  const isOverHttp = (check: ReadyCheck | ReadyCheck['check'] | Deployment['status']): boolean =>
    typeof check === 'function' ? exceptionsOverHttp(check) !== undefined : check?.tcp === undefined;
  return services === undefined && isOverHttp(long.check ?? long) && isOverHttp(status);
}

/**
 * The definition of the other version, for the nemesis `upgrade`. Fields that `upgrade` does not mention stay the same.
 */
function upgraded(definition: AnyDefinition, { local, docker, environment }: Upgrade): AnyDefinition {
  return {
    ...definition,
    local: local && { ...definition.local, ...local },
    docker: docker && { ...definition.docker, ...docker },
    environment: { ...definition.environment, ...environment },
  };
}

/** The definition of a node that joins a running cluster. Fields that `joining` does not mention stay the same. */
export function joined(definition: AnyDefinition, { local, docker, environment, files }: Joining): AnyDefinition {
  return {
    ...definition,
    local: definition.local && { ...definition.local, ...local },
    docker: definition.docker && { ...definition.docker, ...docker },
    environment: { ...definition.environment, ...environment },
    files: { ...definition.files, ...files },
  };
}

function localStart(definition: AnyDefinition, options: ServiceOptions): NodeStart {
  return {
    processes: (context) => localProcesses(definition, options, context),
    ...(definition.local?.prepare !== undefined && {
      prepare: (context) => preparation(definition, options, context),
    }),
  };
}

function localProcesses(
  definition: AnyDefinition,
  options: ServiceOptions,
  context: ServiceContext,
): readonly ServiceProcess[] {
  const { local, name } = definition;
  if (local === undefined) throw new Error(`${name} has no local.command`);
  // If there is a `prepare` command, the files were written before it, and it may have changed them.
  const paths = local.prepare === undefined ? Object.keys(definition.files ?? {}) : [];
  const spec = { definition, options, context, paths };
  return withFounding(spec, localProcessesOf(spec, commandsOf(name, local.nodes?.[context.node] ?? local.command)));
}

/** Gives the processes of the first node their founding arguments. The environment knows which start is the first. */
function withFounding(
  { definition, options, context }: NodeSpec,
  processes: readonly ServiceProcess[],
): readonly ServiceProcess[] {
  const { founding, name } = definition;
  if (founding === undefined || context.node !== (context.members ?? context.nodes)[0]) return processes;
  const placeholders = new NodePlaceholders(definition, options.folder, options.settings, options.bug);
  const byProcess = new Map(commandsOf(name, founding));
  return processes.map((process) => {
    const words = byProcess.get(process.name);
    return words ? { ...process, founding: wordsOf(words).map((word) => placeholders.fill(word, context)) } : process;
  });
}

function preparation(
  definition: AnyDefinition,
  options: ServiceOptions,
  context: ServiceContext,
): ServiceProcess | undefined {
  const paths = Object.keys(definition.files ?? {});
  const commands = [['prepare', definition.local?.prepare ?? []]] as const;
  const [process] = localProcessesOf({ definition, options, context, paths }, commands);
  return process;
}

function localProcessesOf(spec: NodeSpec, commands: NamedCommands): readonly ServiceProcess[] {
  const { definition, options, context } = spec;
  const { folder, settings } = options;
  const { user, workingDirectory: written } = definition.local ?? {};
  const placeholders = new NodePlaceholders(definition, folder, settings, options.bug);
  const workingDirectory = written === undefined ? undefined : resolve(folder, placeholders.fill(written, context));
  const { isRoot = process.getuid?.() === 0 } = context;
  const withProgram = ([program = '', ...words]: readonly string[]) => [programOf(program, folder), ...words];
  return processesOf(spec, commands, withProgram).map((process) => {
    const launch = inProject({ ...process, workingDirectory }, folder);
    return { ...process, ...launch, command: asUser(isRoot ? user : undefined, launch.command) };
  });
}

type NamedCommands = readonly (readonly [name: string, command: CommandLine])[];

interface ContainerDefinitions {
  readonly docker: DockerStart;
  /** The definition of the other version. */
  readonly other: AnyDefinition | undefined;
  /** The definition of a node that joins a running cluster. */
  readonly joining: AnyDefinition | undefined;
}

function containerOf(
  definition: AnyDefinition,
  options: ServiceOptions,
  { docker, other, joining }: ContainerDefinitions,
): ServiceContainer {
  const processesOfVersion = (version: AnyDefinition) => (context: ServiceContext) => {
    const paths = Object.keys(version.files ?? {});
    const commands = commandsOf(version.name, version.docker?.entrypoint ?? version.docker?.command ?? []);
    const spec = { definition: version, options, context, paths };
    return withFounding(
      spec,
      processesOf(spec, commands, (words) => words),
    );
  };
  return {
    image: docker.image,
    ...(other?.docker && { upgradedImage: other.docker.image }),
    directory: docker.directory ?? DEFAULT_DIRECTORY,
    entrypoint: entrypointMode(docker),
    ...(docker.user === undefined ? {} : { user: docker.user }),
    processes: processesOfVersion(definition),
    ...(other?.docker && { upgraded: processesOfVersion(other) }),
    ...(joining && { joining: { processes: processesOfVersion(joining) } }),
  };
}

const entrypointMode = ({ entrypoint, command }: DockerStart) =>
  entrypoint !== undefined ? 'replaced' : command !== undefined ? 'given' : 'kept';

/** The commands of a node with the names of their processes. A single process has the name of the target. */
export function commandsOf(name: string, commands: Commands): readonly (readonly [string, CommandLine])[] {
  if (typeof commands === 'string' || isList(commands)) return [[name, commands]];
  return Object.entries(commands);
}

const isList = (commands: Exclude<Commands, string>): commands is readonly string[] => Array.isArray(commands);

/** The commands of all processes that run outside of containers. */
export function localCommands({ name, local }: AnyDefinition): readonly CommandLine[] {
  if (local === undefined) return [];
  const all = [local.prepare ?? [], local.command, ...Object.values(local.nodes ?? {})];
  return all.flatMap((some) => commandsOf(name, some).map(([, command]) => command));
}

/** Why the simulation of Node.js cannot run the local commands. Undefined if they are all Node.js programs. */
export function simulationObstacle(definition: AnyDefinition, folder: string): string | undefined {
  const { name, local } = definition;
  const isNamed = definition.services !== undefined;
  if (local === undefined) return isNamed ? `${name} has no command` : undefined;
  const own = Object.entries(local.nodes ?? {});
  const others = own.length === 0 ? 'each node' : `each node but ${own.map(([node]) => node).join(' and ')}`;
  const owners: readonly (readonly [string, Commands])[] = [
    ...own,
    [isNamed ? name : others, local.command],
    [isNamed ? name : 'local.prepare', local.prepare ?? []],
  ];
  for (const [owner, commands] of owners) {
    for (const words of commandsOf(name, commands).map(([, command]) => wordsOf(command))) {
      const launch = writtenLaunch(definition, words, folder);
      const found = nodeStepsOf(launch);
      if (words.length === 0 || 'steps' in found) continue;
      // The name of a script or of its directory can depend on the node. Then the start of the node decides.
      const isOpen =
        placeholdersIn(found.obstacle).length > 0 || placeholdersIn(launch.workingDirectory ?? '').length > 0;
      if (isOpen && PACKAGE_MANAGERS.has(words[0] ?? '')) continue;
      const shown = words.length > MAX_SHOWN_WORDS ? [...words.slice(0, MAX_SHOWN_WORDS), '...'] : words;
      return `${owner} runs "${shown.join(' ')}", ${found.obstacle}`;
    }
  }
  return undefined;
}

const MAX_SHOWN_WORDS = 4;

/** A tool such as nodemon in the commands of the nodes. */
export function watcherOfNodes(definition: AnyDefinition, folder: string): string | undefined {
  const { name, local } = definition;
  const commands = local === undefined ? [] : [local.command, ...Object.values(local.nodes ?? {})];
  return commands
    .flatMap((some) => commandsOf(name, some))
    .map(([, command]) => watcherOf(writtenLaunch(definition, wordsOf(command), folder)))
    .find((watcher) => watcher !== undefined);
}

/** A local command before the run, when `{{folder}}` is the only placeholder with a value. */
export function writtenLaunch(
  { local, environment = {} }: AnyDefinition,
  words: readonly string[],
  folder: string,
): Launch {
  const [program = '', ...parameters] = words.map((word) => withFolder(word, folder));
  const directory = local?.workingDirectory;
  const launch = {
    command: [programOf(program, folder), ...parameters] as const,
    environment: mapped(environment, (value) => withFolder(String(value), folder)),
    workingDirectory: directory === undefined ? undefined : resolve(folder, withFolder(directory, folder)),
  };
  return inProject(launch, folder);
}

interface NodeSpec {
  readonly definition: AnyDefinition;
  readonly options: ServiceOptions;
  readonly context: ServiceContext;
  /** The paths of the files that must be written before the processes start. */
  readonly paths: readonly string[];
}

function processesOf(
  { definition, options, context, paths }: NodeSpec,
  commands: NamedCommands,
  wordsFor: (words: readonly string[]) => readonly string[],
): readonly ServiceProcess[] {
  const placeholders = new NodePlaceholders(definition, options.folder, options.settings, options.bug);
  const withValues = (text: string) => placeholders.fill(text, context);
  const isUsedBy = (command: CommandLine, path: string) => wordsOf(command).some((word) => word.includes(path));
  return commands.map(([name, command], i) => {
    // Several processes start at the same time, so each file is written together with the process whose command
    // contains its path. Other files are written with the first process.
    const own = paths.filter((path) => {
      return isUsedBy(command, path) || (i === 0 && !commands.some(([, other]) => isUsedBy(other, path)));
    });
    const [program = '', ...words] = wordsFor(wordsOf(command)).map(withValues);
    return {
      name,
      command: [program, ...words],
      environment: mapped(definition.environment ?? {}, (value) => withValues(String(value))),
      files: own.map((path) => {
        const text = definition.files?.[path] ?? '';
        return { path, text: typeof text === 'function' ? text(context) : withValues(text) };
      }),
    };
  });
}

/** The field `ready` of a target or a service in its long form. */
export function readyCheckOf<Context>(ready: LongReady<Context> | ReadyCheck<Context>['check']): LongReady<Context> {
  return typeof ready === 'function' ? { check: ready } : (ready ?? {});
}

type LongReady<Context> = ReadyCheck<Context> & Pick<ServiceReadyCheck, 'log'>;

function readiness(
  definition: AnyDefinition,
  options: ServiceOptions,
): Pick<Service, 'ready' | 'complaint' | 'startsWithinSeconds'> {
  const ready = readyCheckOf(definition.ready);
  const { check, within } = ready;
  const limit = within === undefined ? {} : { startsWithinSeconds: within };
  if (check !== undefined) {
    let complaint = 'the function ready returned false';
    return {
      async ready(inquiry) {
        const context = clusterContext(definition, inquiry, options.settings);
        const result = await callWithTimeout(userCall('ready', check, options, inquiry), () => check(context));
        complaint = 'failed' in result ? result.failed : `the function ready returned ${String(result.value)}`;
        return 'value' in result && result.value === true;
      },
      complaint: async () => complaint,
      ...limit,
    };
  }
  const complaints = async (inquiry: Inquiry): Promise<readonly string[]> => {
    const all = inquiry.nodes.map(async (node) => {
      const endpoint = inquiry.route('client', node, portNamed(definition, ready.port));
      const complaint = await readyProblem(ready, endpoint, inquiry.timeoutMs);
      return complaint === undefined ? [] : [`${node} ${complaint}`];
    });
    return (await Promise.all(all)).flat();
  };
  return {
    ready: async (inquiry) => (await complaints(inquiry)).length === 0,
    complaint: async (inquiry) => (await complaints(inquiry))[0],
    ...limit,
  };
}

/** Why one node is not ready, such as `answers GET ... with 503`. Undefined if it is ready. */
async function readyProblem(
  { http, status = '2xx', tcp, answer = '', headers }: ReadyCheck,
  endpoint: Parameters<typeof connectionProblem>[0],
  timeoutMs: number,
): Promise<string | undefined> {
  if (http !== undefined) return httpProblem({ endpoint, path: http, headers, timeoutMs }, status);
  if (tcp === undefined) return connectionProblem(endpoint, timeoutMs);
  const text = await tcpAnswer({ endpoint, text: tcp, timeoutMs });
  if (text === undefined) return `does not answer ${JSON.stringify(tcp)}`;
  return text.includes(answer) ? undefined : `answers ${JSON.stringify(tcp)} without ${JSON.stringify(answer)}`;
}

/** A function of a user may send several requests, so it gets this multiple of the timeout of one request. */
const REQUESTS_PER_CALL = 10;
/**
 * The time for the function `setup`, and for each of its requests. Creating tables takes longer than other requests.
 */
const SETUP_MS = 60_000;
const SETUP_REQUEST_MS = 20_000;

async function setUp(definition: AnyDefinition, options: ServiceOptions, inquiry: Inquiry): Promise<void> {
  const context = clusterContext(definition, { ...inquiry, timeoutMs: SETUP_REQUEST_MS }, options.settings);
  const call = { name: 'setup', code: options.code, timeoutMs: SETUP_MS } as const;
  const result = await callWithTimeout(call, () => definition.setup?.(context));
  if ('failed' in result) {
    throw new StartFailure(`the cluster is ready, but the function setup failed: ${result.failed}`);
  }
}

type StatusOf = NonNullable<Service['status']>;

/** For each node. The first calls may fail on the answer of a cluster that has no leader yet. */
const MAX_DEFECTS = 10;

function statusOf(
  definition: AnyDefinition,
  options: ServiceOptions,
  status: NonNullable<Deployment['status']>,
): StatusOf {
  if (typeof status !== 'function') return statusBy(definition, status);
  const { code } = options;
  let [hasReturned, defects] = [false, 0];
  return async (inquiry, node) => {
    const context = nodeContext(clusterContext(definition, inquiry, options.settings), node);
    const result = await callWithTimeout(userCall('status', status, options, inquiry), () => status(context));
    if ('value' in result) {
      hasReturned = true;
      return result.value;
    }
    // Otherwise a typing mistake would silently turn faults of the leader into faults of any node.
    if (!hasReturned && code?.isWatched && isDefect(result.error) && ++defects === MAX_DEFECTS * inquiry.nodes.length) {
      const text = `the function status has never returned, and throws: ${textOf(result.error)}`;
      code.report({ kind: 'uncaught', where: code.whereOf(result.error, 'status'), text });
    }
    return undefined;
  };
}

/** A call of a function in the definition. */
interface UserCall {
  readonly name: 'ready' | 'setup' | 'status';
  readonly code: UserCode | undefined;
  readonly timeoutMs: number | undefined;
}

const userCall = (name: UserCall['name'], work: object, { code }: ServiceOptions, { timeoutMs }: Inquiry): UserCall => {
  // Each request of such a function has a timeout, and a real timer must not decide a simulated run.
  if (exceptionsOverHttp(work) !== undefined) return { name, code, timeoutMs: undefined };
  return { name, code, timeoutMs: REQUESTS_PER_CALL * timeoutMs };
};

/** Calls a function of the definition. If it throws or does not return in time, `failed` says why. Never rejects. */
async function callWithTimeout<T>(
  { name, code, timeoutMs }: UserCall,
  work: () => T | Promise<T>,
): Promise<{ readonly value: T } | { readonly failed: string; readonly error?: unknown }> {
  const timer = new AbortController();
  const failed = `the function ${name} did not return within ${timeoutMs} ms`;
  const timeout = timeoutMs === undefined ? undefined : sleep(timeoutMs, { failed }, { signal: timer.signal });
  const result = async () => ({ value: await (code === undefined ? work() : code.call(name, work)) });
  try {
    return await (timeout === undefined ? result() : Promise.race([result(), timeout]));
  } catch (error) {
    return { failed: `${code?.whereOf(error, name) ?? name}: ${textOf(error)}`, error };
  } finally {
    if (timeout !== undefined) timer.abort();
    timeout?.catch(() => undefined);
  }
}

const statusBy =
  (definition: AnyDefinition, check: StatusCheck): StatusOf =>
  async (inquiry, node): Promise<NodeStatus | undefined> => {
    const endpoint = inquiry.route('client', node, portNamed(definition, check.port));
    const { timeoutMs } = inquiry;
    let valueIn: (path: string) => unknown;
    if (check.tcp === undefined) {
      const answer = await httpAnswer({ endpoint, path: check.http ?? '/', headers: check.headers, timeoutMs });
      valueIn = (path) => answer && valueAt(answer, path);
    } else {
      const text = await tcpAnswer({ endpoint, text: check.tcp, timeoutMs });
      valueIn = (pattern) => new RegExp(pattern).exec(text ?? '')?.[1];
    }
    const role = valueIn(check.role) ?? undefined;
    if (role === undefined) return undefined;
    const found = check.term === undefined ? undefined : valueIn(check.term);
    // `Number` would turn null, false and an empty text into the term 0.
    const isNumeric = typeof found === 'string' ? found.trim() !== '' : ['number', 'bigint'].includes(typeof found);
    const term = isNumeric ? Number(found) : Number.NaN;
    const shards = check.shards === undefined ? undefined : valueIn(check.shards);
    return {
      role: String(role),
      primary: String(role) === check.primary,
      ...(shards !== undefined && { shards: String(shards ?? '').match(/[^\s,]+/g) ?? [] }),
      ...(Number.isFinite(term) ? termFields(/^\d+$/.test(String(found)) ? BigInt(String(found)) : term) : {}),
    };
  };

const mapped = <A, B>(all: { readonly [name: string]: A }, to: (value: A) => B): { readonly [name: string]: B } =>
  Object.fromEntries(Object.entries(all).map(([name, value]) => [name, to(value)]));

const withFolder = (text: string, folder: string): string =>
  fill(text, (name) => (name === FOLDER ? folder : `{{${name}}}`));

/**
 * The program of a local command: a name on the PATH, or a path. Relative paths begin at the folder of the target file.
 */
export const programOf = (word: string, folder: string): string => {
  const withValues = withFolder(word, folder);
  return withValues.includes('/') && !isAbsolute(withValues) ? join(folder, withValues) : withValues;
};

/**
 * Why the program of a command cannot run on this machine, and what to do. Undefined if it can, or if its name depends
 * on the node.
 */
export function missingProgram(word: string, folder: string): string | undefined {
  const program = programOf(word, folder);
  if (placeholdersIn(program).length > 0 || canExecute(program)) return undefined;
  return program.includes('/')
    ? `${program} does not exist or is not executable`
    : `${program} is not on the PATH: install it, or give its path`;
}
