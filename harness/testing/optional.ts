/**
 * Decides whether to skip tests that need a browser, namespaces, disks with faults, a container engine or the package
 * registry. If it is missing, the tests are skipped with a reason. If HARNESS_REQUIRE lists it, as in CI, its absence is
 * an error.
 */
import { accessSync, constants } from 'node:fs';
import path from 'node:path';

/** The values of HARNESS_REQUIRE, which are separated by commas. */
type OptionalSuite = 'browser' | 'disk' | 'docker' | 'kubernetes' | 'local' | 'registry' | 'servers' | 'ssh';

/** Returns the first of these programs that is on the PATH; undefined if the tests should be skipped. */
export function programFor(suite: OptionalSuite, names: readonly string[]): string | undefined {
  const found = names.flatMap(onPath)[0];
  if (found === undefined && isRequired(suite)) {
    throw new Error(`HARNESS_REQUIRE lists ${suite}, but none of ${names.join(', ')} is on the PATH`);
  }
  return found;
}

/**
 * Returns `missing`, the reason to skip the tests, or undefined if they can run. Throws if HARNESS_REQUIRE lists the
 * suite.
 */
export function reasonToSkip(suite: OptionalSuite, missing: string | undefined): string | undefined {
  if (missing !== undefined && isRequired(suite)) {
    throw new Error(`HARNESS_REQUIRE lists ${suite}, but: ${missing}`);
  }
  return missing;
}

export function isRequired(suite: OptionalSuite): boolean {
  return (process.env.HARNESS_REQUIRE ?? '').split(',').includes(suite);
}

function onPath(name: string): readonly string[] {
  // An absolute path stands for itself.
  const places = (process.env.PATH ?? '').split(path.delimiter).map((folder) => path.resolve(folder, name));
  return places.filter(isExecutable).slice(0, 1);
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
