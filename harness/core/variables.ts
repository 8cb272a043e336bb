/**
 * The environment variables that target files read. A file is evaluated in the command, in its workers and in the thread of
 * the simulated clients, and again for a replay. This module remembers what the command saw, and what of it may be stored.
 */
import { namesCredential, partsOf } from './secret-parts.ts';
import { hideSecrets, knownSecrets } from './secrets.ts';

export type Variables = { readonly [name: string]: string };

/** One evaluation of a target file in this thread. */
export interface Evaluation {
  /** Counts from 0. A file is evaluated again if a variable that it reads has changed. */
  readonly number: number;
  /** The environment before and after it. They differ if the file sets variables itself, for example from `.env`. */
  readonly before: NodeJS.ProcessEnv;
  readonly after: NodeJS.ProcessEnv;
  readonly cwd: string;
  readonly readAtLoad: ReadonlySet<string>;
  /** Those that its source names, and those that its clients have read so far. */
  readLater(): Set<string>;
  /** A hash for each field of the definition. */
  readonly fields: Variables;
}

/** By the absolute path of the file. */
export const evaluations = new Map<string, Evaluation>();

/** Tells a worker or a thread which `fields` each target file has in the command. */
export const EXPECTED_FIELDS = 'HARNESS_EXPECTED_FIELDS';

/** Only the nodes use these fields, so the thread of the clients may compute other ones, such as a new folder. */
const FOR_NODES = /^(?:local|docker|environment|files|founding|upgrade|services)$/;

export function expectedFields(where: 'worker' | 'clients'): Variables {
  const files = [...evaluations].map(([file, { fields }]) => {
    const compared = Object.entries(fields).filter(([name]) => where === 'worker' || !FOR_NODES.test(name));
    return [file, Object.fromEntries(compared)];
  });
  return { [EXPECTED_FIELDS]: JSON.stringify(Object.fromEntries(files)) };
}

/** They describe the machine, and a replay must keep its own. */
const OF_MACHINE = /^(?:_|PATH|HOME|PWD|TMPDIR|USER|LOGNAME|SHELL|HOSTNAME|HARNESS_\w+)$/;
/** Node.js and packages read these by themselves. They count only if the source of the target names them. */
const OF_TOOLS = /^(?:CI|LANG|TZ|\w*COLOR\w*|TERM\w*|(?:NODE(?!_ENV)|UV|LC|XDG|GITHUB|npm)_\w+|\w+_(?:proxy|PROXY))$/;
/** The simulated network has no proxy, and the size of the thread pool would change the run of a seed. */
const NOT_SIMULATED = /^(?:\w+_proxy|UV_THREADPOOL_SIZE)$/i;
const SECRET_NAME = /secret|token|passw|credential|private|cookie/i;

/** Returns `env` with a listener for each variable that code asks for. A copy of all variables asks for none. */
export function watchedVariables(env: NodeJS.ProcessEnv, onRead: (name: string) => void): NodeJS.ProcessEnv {
  // A copy reads the variables in the order of their list, and may read each of them twice.
  let listed: readonly string[] = [];
  let copied = 0;
  return new Proxy(env, {
    get(_, name) {
      if (name === listed[copied]) copied++;
      else if (typeof name === 'string' && name !== listed[copied - 1] && !OF_TOOLS.test(name)) onRead(name);
      return Reflect.get(env, name);
    },
    set: (_, name, value) => Reflect.set(env, name, value),
    ownKeys() {
      listed = Object.keys(env);
      copied = 0;
      queueMicrotask(() => {
        listed = [];
      });
      return Reflect.ownKeys(env);
    },
  });
}

export const readsVariable = ({ readAtLoad, readLater }: Evaluation, name: string): boolean =>
  !OF_MACHINE.test(name) && (readAtLoad.has(name) || readLater().has(name));

/** The variables that were given to the file: as they were when it read them at its top level, and else as they are now. */
function givenTo({ before, after, readAtLoad }: Evaluation): (readonly [name: string, value: string])[] {
  const now = { ...process.env };
  return Object.keys({ ...before, ...now }).flatMap((name) => {
    const value = readAtLoad.has(name) || before[name] !== after[name] ? before[name] : now[name];
    return value === undefined ? [] : [[name, value] as const];
  });
}

/** The environment of the simulated clients, in whose thread the file is evaluated again. */
export function variablesOfClients(evaluation: Evaluation): Variables {
  const isGiven = (name: string): boolean => !NOT_SIMULATED.test(name) || readsVariable(evaluation, name);
  return { ...Object.fromEntries(givenTo(evaluation).filter(([name]) => isGiven(name))), ...expectedFields('clients') };
}

export const placeholderOf = (name: string): string => `{{secret.${name}}}`;

/** The variables that the file reads and that are set. */
export function variablesReadBy(file: string): Variables {
  const evaluation = evaluations.get(file);
  return Object.fromEntries(evaluation ? givenTo(evaluation).filter(([name]) => readsVariable(evaluation, name)) : []);
}

/** The same, with a placeholder for each that may be a secret. */
export function storedVariables(file: string | undefined): { readonly variables?: Variables } {
  const read = file === undefined ? [] : Object.entries(variablesReadBy(file));
  const stored = read.map(([name, value]) => [name, maybeSecret(name, value) ? placeholderOf(name) : value]);
  return stored.length === 0 ? {} : { variables: Object.fromEntries(stored.sort()) };
}

function maybeSecret(name: string, value: string): boolean {
  if (value === '') return false;
  if (Object.hasOwn(knownSecrets(), name) || hideSecrets(value) !== value) return true;
  // `partsOf` leaves out the whole text, so a value that looks random is found only as a field.
  return namesCredential(name) || SECRET_NAME.test(name) || [value, `value=${value}`].flatMap(partsOf).length > 0;
}

/** One clause for each variable that differs, such as `the variable READS was "any" and is not set now`. */
export function changedVariables(before: Variables = {}, now: Variables = {}): readonly string[] {
  const shown = (name: string, value: string): string =>
    value === placeholderOf(name) ? 'set' : JSON.stringify(value);
  return Object.keys({ ...before, ...now }).flatMap((name) => {
    const [old, present] = [before[name], now[name]];
    if (old === present) return [];
    const was = old === undefined ? 'was not recorded' : `was ${shown(name, old)}`;
    return `the variable ${name} ${was} and is ${present === undefined ? 'not set' : shown(name, present)} now`;
  });
}
