/** Turns a container that is no built-in service into a service of the target. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { CommandLine, OwnService } from '../../../targets/definition.ts';
import { SECRET } from '../../core/secrets.ts';
import { canExecute } from '../../environments/executables.ts';
import { lacksPackages, nodeStepsOf } from '../../environments/launch/node-steps.ts';
import { inProject } from '../../environments/launch/project.ts';
import { type Addresses, type Peer, portName } from './addresses.ts';
import { isContainerPath, localSteps, type Source, startOf, textsIn } from './command.ts';
import type { Listener } from './ports.ts';
import type { Project } from './project.ts';
import type { Variable } from './variables.ts';

export interface Own extends Listener {
  readonly peer: Peer;
  readonly source: Source;
  readonly addresses: Addresses;
}

/** A target has no way to write two braces that begin no placeholder. */
const hasBraces = (text: string): boolean => text.replaceAll(SECRET, '').includes('{{');

/** Compose sets no limit, and a migration that compiles TypeScript first may need longer than the default. */
const STEP_SECONDS = 300;

export const MIGRATES = /migrat|alembic/i;

export interface Translated {
  readonly service: OwnService;
  /** The steps of its start script that run once before it, in their order. */
  readonly before: readonly OwnService[];
}

/** `workingDirectory` is absolute, and `dependsOn` is left to the caller. */
export function ownServiceOf(own: Own, project: Project): Translated {
  const { container, peer, health, isOnce, source } = own;
  const { name, build, replicas, restart } = container;
  const { note } = project;
  const environment = environmentOf(own, project);
  const [port, ...others] = peer.ports;
  const isChecked = health?.port !== undefined && health.port === port;
  if (health !== undefined && !isChecked) {
    const instead = isOnce ? 'it runs once' : 'add ready: { http: PATH } or ready: { log: TEXT }';
    note(health, `${name}: its healthcheck is left out; ${instead}`);
  }
  if (isOnce && replicas > 1) note(container, `${name} has one replica, because it runs once`);
  if (isOnce && restart !== 'no') note(container, `${name} does not restart, because it runs once`);
  const { docker, earlier = [], ...local } = commandsOf(own, environment, project);
  if (
    port !== undefined &&
    local.command !== undefined &&
    !/\{\{(?:port|address)\}\}/.test(JSON.stringify([environment, local]))
  ) {
    environment.PORT ??= '{{port}}';
  }
  const service = {
    ...local,
    ...(source.folder !== undefined && local.command !== undefined && { workingDirectory: source.folder }),
    // Compose gives this name to an image that it builds.
    ...((container.image ?? build) && {
      image: container.image ?? `${project.name.toLowerCase().replaceAll(/[^\w-]/g, '')}-${name.toLowerCase()}`,
    }),
    ...(docker && (container.image ?? build) && { docker }),
    ...(isOnce ? { once: true } : { ...(replicas > 1 && { replicas }), ...(restart !== 'no' && { restart }) }),
    ...(port !== undefined && {
      port:
        others.length === 0 ? port : { main: port, ...Object.fromEntries(others.map((one) => [portName(one), one])) },
    }),
    ...(isChecked && health.path !== undefined && { ready: { http: health.path } }),
    environment,
  };
  return { service, before: earlier.map((command) => stepBefore(service, command)) };
}

/** A service that runs the command once, in the folder and with the variables of another one. */
export function stepBefore(
  { workingDirectory, image, environment = {} }: OwnService,
  command: CommandLine,
): OwnService {
  const shared = Object.entries(environment).filter(([, value]) => !/\{\{(?:port|address)\b/.test(String(value)));
  return {
    command,
    workingDirectory,
    ...(image && { image, docker: { entrypoint: command } }),
    once: true,
    ready: { within: STEP_SECONDS },
    environment: Object.fromEntries(shared),
  };
}

const FILE_URL = /^(?:jdbc:)?(?:sqlite[\w+]*|file):/i;

function environmentOf({ container, source, addresses }: Own, { note }: Project): { [name: string]: string } {
  const { name, build, environment } = container;
  const isPath = ({ value }: Variable): boolean => /^\/[\w.]/.test(value);
  const written = new Map([...(build?.stage?.environment ?? []), ...environment]);
  const { folder } = source;
  if (folder !== undefined) {
    const { place, words } = startOf(container);
    const exported = (variables: { readonly [name: string]: string }): void => {
      for (const [variable, value] of Object.entries(variables)) written.set(variable, { place, value });
    };
    localSteps(words, { ...source, folder, environment: valuesOf(written), note() {}, exported });
  }
  for (const [variable, entry] of written) {
    // The paths of an image mean something else on this machine.
    const isOfImage =
      source.folder !== undefined && (variable === 'PATH' || (!environment.has(variable) && isPath(entry)));
    const why = hasBraces(entry.value)
      ? '{{ begins a placeholder in a target'
      : isOfImage && 'it is a path in the image';
    if (why === false) {
      if (folder !== undefined && (FILE_URL.test(entry.value) || isContainerPath(entry.value, source))) {
        const advice = FILE_URL.test(entry.value)
          ? 'give it the URL of a service such as db: postgres, or a file in {{directory}}'
          : 'change it, for example to one in {{directory}}';
        note(entry, `${name}: ${variable} names a path of the container: ${advice}`, 'missing');
      }
      continue;
    }
    note(entry, `${name}: ${variable} is left out, because ${why}`);
    written.delete(variable);
  }
  const ofFile = new Map(
    [...container.ownVariables].filter(([one, { value }]) => !written.has(one) && !hasBraces(value)),
  );
  // The program reads its own file, in which a variable that is set already does not count. So only the changes are needed.
  const isNeeded = ([variable, { value }]: readonly [string, Variable]): boolean =>
    !ofFile.has(variable) || (value !== ofFile.get(variable)?.value && !value.includes('{{secret.'));
  return valuesOf([...addresses.environment(new Map([...written, ...ofFile]))].filter(isNeeded));
}

const valuesOf = (variables: Iterable<readonly [string, Variable]>): { [name: string]: string } =>
  Object.fromEntries([...variables].map(([name, { value }]) => [name, value]));

function commandsOf(
  { container, source, addresses }: Own,
  environment: { readonly [name: string]: string },
  project: Project,
): Pick<OwnService, 'command' | 'prepare' | 'docker'> & { readonly earlier?: readonly CommandLine[] } {
  const start = startOf(container);
  const note = (text: string, kind?: 'missing'): void => project.note(start, `${container.name}: ${text}`, kind);
  if (start.words.some(hasBraces)) {
    note('its command is left out, because {{ begins a placeholder in a target', 'missing');
    return {};
  }
  const lineOf = (words: readonly string[]): CommandLine => {
    const filled = addresses.words(words, start.place);
    return filled.every((word) => /^[^\s"']+$/.test(word)) ? filled.join(' ') : filled;
  };
  const docker =
    start.docker &&
    Object.fromEntries(
      Object.entries(start.docker).map(([field, words]) => [field, lineOf(words as readonly string[])]),
    );
  const { folder } = source;
  // A variable that is left out of the target still has its value in the command.
  const ofImage = valuesOf(
    [...(container.build?.stage?.environment ?? [])].filter(([, { value }]) => /^\/[^{]*$/.test(value)),
  );
  const steps =
    folder === undefined
      ? []
      : localSteps(start.words, {
          ...source,
          folder,
          environment: { ...ofImage, ...environment },
          note,
          exported() {},
        });
  const earlier = steps.map(lineOf);
  const command = earlier.pop();
  // A service has room for one earlier step. Each replica runs it, so migrations there would collide.
  const prepare = earlier.length === 1 && !MIGRATES.test(String(earlier)) ? earlier.pop() : undefined;
  if (prepare !== undefined)
    note('each replica runs prepare; if that changes a database, move it into a service with once: true');
  if (folder === undefined || command === undefined) {
    note(
      `only --env docker can run it, because ${folder === undefined ? 'its code is in an image' : 'its command is unknown'}; add command, or remove the service`,
      'missing',
    );
    return { ...(docker && { docker }) };
  }
  if (lacksPackages(folder)) note('its packages are not installed: run npm install in its folder', 'missing');
  const wanted = textsIn(folder, 'engines').get('node') ?? '';
  const lowest = Math.min(...wanted.split('||').map((range) => Number(/^[\s>=^~v]*(\d+)/.exec(range)?.[1] ?? 0)));
  if (Number.parseInt(process.versions.node, 10) < lowest) {
    note(
      `its package.json asks for Node.js ${wanted}, and this is ${process.version}: run the test with that`,
      'missing',
    );
  }
  for (const [program = '', ...words] of steps) {
    const found = nodeStepsOf(
      inProject({ command: [program, ...words], environment, workingDirectory: folder }, folder),
    );
    if ('obstacle' in found && !found.obstacle.includes('npm install'))
      note(
        `the simulation cannot run ${program}, ${found.obstacle.replaceAll(folder, 'its folder')}; --env local runs it outside of a container`,
      );
    const isThere = program.includes('/') ? existsSync(resolve(folder, program)) : canExecute(program);
    if ('obstacle' in found && !isThere && !program.startsWith('/')) {
      note(`${program} is not on this machine: build or install it as the Dockerfile does`, 'missing');
    }
    const programs = 'steps' in found ? found.steps.filter((step) => !('server' in step)) : [];
    for (const step of programs) {
      const path = resolve(step.workingDirectory ?? folder, step.program);
      if (['', '.js', '.ts'].some((ending) => existsSync(path + ending)) || /node_modules/.test(step.program)) continue;
      note(`${step.program} does not exist yet: build it as the Dockerfile does, or change command`, 'missing');
    }
  }
  return {
    earlier,
    command,
    ...(prepare && { prepare }),
    ...(docker && !isDeepStrictEqual(docker, { command }) && { docker }),
  };
}
