/**
 * Loads packages that only some commands need. They are optional dependencies, which `npm install --omit=optional`
 * leaves out. If one is missing, the error names the package to install.
 */
import { UserError } from './errors.ts';

/**
 * `load` imports `packages`, or a module that imports them. `purpose` is a plural noun that starts the error message,
 * such as `pictures`.
 */
export async function withPackages<T>(
  purpose: string,
  packages: readonly string[],
  load: () => Promise<T>,
): Promise<T> {
  try {
    return await load();
  } catch (error) {
    const message = error instanceof Error ? error.message : '';
    const [, missing] = /^Cannot find (?:package|module) '((?:@[^/']+\/)?[^/']+)/.exec(message) ?? [];
    if (missing === undefined || !packages.includes(missing)) throw error;
    const names = packages.join(' ');
    const what = packages.length === 1 ? `the package ${names}` : `the packages ${packages.join(', ')}`;
    throw new UserError(
      `${purpose} need ${what}: npm install ${names} --save-dev (add --omit=optional to get no others)`,
    );
  }
}
