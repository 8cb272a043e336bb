/** Finds packages in the code of a service that hide a kind of mistake from every test, in every environment. */
import { realpathSync } from 'node:fs';
import { extname } from 'node:path';
import { codeOf } from '../../../histories/runs/json-file.ts';
import { ANY_IMPORT, importedBy } from '../../environments/launch/imports.ts';
import { TARGET_FILES } from '../loading/target-files.ts';

/** The beginning of the name of a package, and what a test cannot try with it. */
const BLIND_SPOTS: readonly (readonly [name: string, clause: string])[] = [
  ['@electric-sql/pglite', 'races between transactions (PGlite has one session, so they never overlap)'],
];

/** `programs` are the absolute paths of the files that the commands name. */
export function blindSpotsOf(programs: readonly string[]): readonly string[] {
  const used = programs.flatMap(packagesOf);
  return BLIND_SPOTS.filter(([name]) => used.some((one) => one.includes(name))).map(([, clause]) => clause);
}

/** The path is included, because the program may be a part of a package. */
function packagesOf(program: string): readonly string[] {
  try {
    const file = realpathSync(program);
    return TARGET_FILES.code.includes(extname(file)) ? [file, ...importedBy(file, ANY_IMPORT).packages] : [];
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return [];
  }
}
