/**
 * The environment variables that target files read. A file is evaluated in the command, in its workers and in the thread of
 * the simulated clients, and again for a replay. This module remembers what the command saw, and what of it may be stored.
 */
import { namesCredential } from './secret-parts.ts';
import { hideSecrets, knownSecrets } from './secrets.ts';

export type Variables = { readonly [name: string]: string };

/** What the text of a target file and of its imports shows. */
export interface Sources {
  readonly words: ReadonlySet<string>;
  /** The texts in quotes. */
  readonly literals: ReadonlySet<string>;
}

/** One evaluation of a target file in this thread. */
export interface Evaluation {
  /** Counts from 0. A file is evaluated again if a variable that it reads has changed. */
  readonly number: number;
  /** The environment before and after it. They differ if the file sets variables itself, for example from `.env`. */
  readonly before: NodeJS.ProcessEnv;
  readonly after: NodeJS.ProcessEnv;
  readonly cwd: string;
  sources(): Sources;
  /** This set and the next one may have `ALL_VARIABLES`. */
  readonly readAtLoad: ReadonlySet<string>;
  /** Those that its source names, and those that its clients have read so far. */
  readLater(): Set<string>;
  /** A hash for each field of the definition. */
  readonly fields: Variables;
}

/** Stands for a copy or a list of all variables. Nobody sees which of them the code takes from it. */
export const ALL_VARIABLES = '*';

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
/** The same for the certificates that a machine trusts. Its administrator sets them, and other machines have other ones. */
const OF_TRUST = /(?:^|_)(?:SSL_CERT_(?:FILE|DIR)|SSL_ROOTS_FILE_PATH|CA_BUNDLE|CA_CERTS(?:_FILE)?|CAINFO)$/;
/** The simulated network has no proxy, and the size of the thread pool would change the run of a seed. */
const NOT_SIMULATED = /^(?:\w+_proxy|UV_THREADPOOL_SIZE)$/i;

export const isOfTools = (name: string): boolean => OF_TOOLS.test(name) || OF_TRUST.test(name);

/**
 * Carries the values that come from stored files to workers and nodes, as JSON. They are never set under their own
 * names, because the harness and its programs would obey them. See definitions/loading/watched-variables.ts.
 */
const RESTORED = 'HARNESS_RESTORED_VARIABLES';

export const restoredVariables = (): Variables => JSON.parse(process.env[RESTORED] ?? '{}');

export function setRestoredVariables(variables: Variables): void {
  if (Object.keys(variables).length > 0) process.env[RESTORED] = JSON.stringify(variables);
  else Reflect.deleteProperty(process.env, RESTORED);
}

/** Those that a run of a file with these sources could have recorded. */
export function restoredFor(sources: () => Sources): Variables {
  const isGiven = (name: string): boolean => !OF_MACHINE.test(name) && (!isOfTools(name) || sources().words.has(name));
  return Object.fromEntries(Object.entries(restoredVariables()).filter(([name]) => isGiven(name)));
}

/** The environment as a file with these sources sees it. */
export function environmentFor(sources: () => Sources): NodeJS.ProcessEnv {
  const { [RESTORED]: _, ...own } = process.env;
  return { ...own, ...restoredFor(sources) };
}

const isAmong = (read: ReadonlySet<string>, name: string, sources: () => Sources): boolean =>
  read.has(name) || (read.has(ALL_VARIABLES) && sources().words.has(name));

export const readsVariable = ({ readAtLoad, readLater, sources }: Evaluation, name: string): boolean =>
  !OF_MACHINE.test(name) && (isAmong(readAtLoad, name, sources) || isAmong(readLater(), name, sources));

/** The variables that were given to the file: as they were when it read them at its top level, and else as they are now. */
function givenTo({ before, after, readAtLoad, sources }: Evaluation): (readonly [name: string, value: string])[] {
  const now = environmentFor(sources);
  return Object.keys({ ...before, ...now }).flatMap((name) => {
    const value = isAmong(readAtLoad, name, sources) || before[name] !== after[name] ? before[name] : now[name];
    return value === undefined ? [] : [[name, value] as const];
  });
}

/** The environment of the simulated clients, in whose thread the file is evaluated again. */
export function variablesOfClients(evaluation: Evaluation): Variables {
  const isGiven = (name: string): boolean => !NOT_SIMULATED.test(name) || readsVariable(evaluation, name);
  return { ...Object.fromEntries(givenTo(evaluation).filter(([name]) => isGiven(name))), ...expectedFields('clients') };
}

export const placeholderOf = (name: string): string => `{{secret.${name}}}`;

const variablesReadIn = (evaluation: Evaluation | undefined) =>
  evaluation ? givenTo(evaluation).filter(([name]) => readsVariable(evaluation, name)) : [];

/** The environment of a container in which the file is evaluated again. */
export function variablesOfContainer(file: string): Variables {
  const restored = restoredVariables();
  const own = variablesReadIn(evaluations.get(file)).filter(([name]) => !Object.hasOwn(restored, name));
  return { ...Object.fromEntries(own), [RESTORED]: JSON.stringify(restored) };
}

/** The variables that the file reads and that are set, with a placeholder for each value that is not known to be harmless. */
export function storedVariables(file: string | undefined): { readonly variables?: Variables } {
  const evaluation = file === undefined ? undefined : evaluations.get(file);
  if (evaluation === undefined) return {};
  const stored = variablesReadIn(evaluation).map(([name, value]) => [
    name,
    isHarmless(name, value, evaluation.sources()) ? value : placeholderOf(name),
  ]);
  return stored.length === 0 ? {} : { variables: Object.fromEntries(stored.sort()) };
}

/** Too few values for a secret, whatever the name is. A PIN has more digits. */
const FLAG_OR_COUNT = /^(?:true|false|yes|no|on|off|\d{0,3})$/i;
const WORD_OR_NUMBER = /^(?:[a-z]{1,12}|-?\d{1,5}(?:\.\d{1,3})?)$/;
/** Also inside a word, as in `PGPASSWORD`. */
const CREDENTIAL = /pass|secret|token|key|auth|cred|private|cookie|session|login|bearer|hmac|jwt/i;

function isHarmless(name: string, value: string, { literals }: Sources): boolean {
  if (Object.hasOwn(knownSecrets(), name) || hideSecrets(value) !== value) return false;
  if (FLAG_OR_COUNT.test(value)) return true;
  if (CREDENTIAL.test(name) || name.split(/[^a-z]+/i).some(namesCredential)) return false;
  return literals.has(value) || value.split(',').every((item) => WORD_OR_NUMBER.test(item) || literals.has(item));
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
