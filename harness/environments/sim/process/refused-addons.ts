/** Tells whether a service needed a native addon that the simulation has refused. `thread/addons.ts` refuses them. */

/** A service passes the error on only as text, so its message names the file with this mark. */
export const markOfRefused = (file: string): string => `[ERR_NOT_SIMULATED ${file}]`;

/** The addon whose mark is in this text. Packages wrap the error, often with the advice to install them again. */
export function refusedAddonIn(text: string): string | undefined {
  const file = /\[ERR_NOT_SIMULATED (.+?\.node)\]/.exec(text)?.[1];
  return file && `the native addon ${file}`;
}

/**
 * A service that prints a refusal during its start, and starts all the same, has a replacement. One that prints it later
 * has caught the error of a request or a job, which would have worked on a real machine.
 */
export class RefusedAddons {
  isStarting = true;
  readonly #known = new Set<string>();

  /** Returns an addon that the service has needed, once. */
  neededIn(line: string): string | undefined {
    const addon = refusedAddonIn(line);
    if (addon === undefined || this.#known.has(addon)) return undefined;
    this.#known.add(addon);
    return this.isStarting ? undefined : addon;
  }
}
