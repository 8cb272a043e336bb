/** Tells whether a service needed a native addon that the simulation has refused. `thread/addons.ts` refuses them. */

/** The addon whose refusal is in this text. Packages wrap the error, often with the advice to install them again. */
export const refusedAddonIn = (text: string): string | undefined =>
  /(the native addon [^\n]+?\.node) cannot be simulated/.exec(text)?.[1];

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
