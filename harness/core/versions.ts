/**
 * The versions that stored files record in their field `madeWith`, and the sentences that say what has changed since.
 * They never decide whether a file can be read: the field `version` of each format does.
 */
import { isObject } from './json.ts';
import { changedVariables } from './variables.ts';

/** The same as in package.json. */
export const PACKAGE_VERSION = '0.7.0';

/** Increase this number when a seed gives another run than before. simulation-version.slow.test.ts notices that. */
export const SIMULATION_VERSION = 23;

export type Versions = { readonly [name: string]: string };

/** The versions of the harness, of Node.js and of the tested code that made a file. */
export type MadeWith = {
  readonly package: string;
  readonly node: string;
  /** Left out for runs outside of the simulation. */
  readonly simulation?: number;
  /** The versions of the tested servers by program, or the ids of their images by name. */
  readonly servers?: Versions;
  /** For each program of a user's target, a hash of its file and of all that it imports. */
  readonly code?: Versions;
  /** What unchanged programs saw of the machine in the simulation: the processor, and hashes of programs and libraries. */
  readonly machine?: Versions;
  /** The environment variables that a target file in code has read. One that may be a secret has a placeholder. */
  readonly variables?: { readonly [name: string]: string };
};

export const harnessVersions = (): MadeWith => ({
  package: PACKAGE_VERSION,
  node: process.versions.node,
  simulation: SIMULATION_VERSION,
});

/**
 * One clause for each difference. `stored` is the field of a file, which may have been edited.
 * A version that only one side knows is not compared.
 */
export function changesSince(stored: unknown, now: MadeWith): readonly string[] {
  if (stored === undefined) return [`the harness was one that recorded no versions, and is ${now.package} now`];
  if (!isMadeWith(stored)) return ['the field madeWith is damaged, so the earlier versions are unknown'];
  const [before, after] = [versionsByName(stored), versionsByName(now)];
  return [
    ...differingNames(stored.code, now.code).map((file) => `the code of ${file} or of its imports has changed`),
    ...namesOnlyIn(stored.code, now.code).map((file) => `${file} is no longer used`),
    ...namesOnlyIn(now.code, stored.code).map((file) => `${file} is new`),
    ...changedVariables(stored.variables, now.variables),
    ...differingNames(stored.machine, now.machine).map((name) => `${name} is another one now`),
    ...differingNames(before, after).map((name) => `${name} was ${before[name]} and is ${after[name]} now`),
  ];
}

const versionsByName = ({ package: harness, node, simulation, servers }: MadeWith): Versions => ({
  ...servers,
  'the harness': harness,
  ...(simulation !== undefined && { 'the simulation': `version ${simulation}` }),
  'Node.js': node,
});

const differingNames = (before: Versions = {}, after: Versions = {}): readonly string[] =>
  Object.keys(before).filter((name) => Object.hasOwn(after, name) && before[name] !== after[name]);

const namesOnlyIn = (one: Versions = {}, other: Versions = {}): readonly string[] =>
  Object.keys(one).filter((name) => !Object.hasOwn(other, name));

/** Allows other fields, which later versions may add. */
export function isMadeWith(value: unknown): value is MadeWith {
  if (!isObject(value)) return false;
  const { simulation = 0, servers = {}, code = {}, machine = {}, variables = {} } = value;
  if (
    typeof simulation !== 'number' ||
    !isObject(servers) ||
    !isObject(code) ||
    !isObject(machine) ||
    !isObject(variables)
  )
    return false;
  const texts = [value.package, value.node, ...[servers, code, machine, variables].flatMap(Object.values)];
  return texts.every((text) => typeof text === 'string');
}
