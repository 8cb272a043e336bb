/**
 * Hides where the project lies on this machine, and what its PATH is. A longer path would change the memory of a
 * program, and with it the run of a seed.
 */
import { realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { candidatePaths, isExecutable } from '../../executables.ts';

/** Each folder above it shows the real one, so that paths such as `../bin` work. */
export const PROJECT = '/host/_/_/_/_/project';
/** The only folder on the PATH of a node. It has a link for each program on the PATH of the harness. */
export const PROGRAMS = '/host/bin';
export const TEMPORARY = '/tmp/of-node';
export const RANDOM_DEVICE = '/host/random-device.so';

export class HostPaths {
  /** Undefined for a folder such as /tmp, whose name means something else on a node. */
  readonly project: string | undefined;
  readonly #inTexts: RegExp | undefined;
  readonly #found = new Map<string, string | undefined>();

  constructor(folder: string | undefined) {
    if (folder === undefined || dirname(resolve(folder)) === '/') return;
    this.project = realpathSync(folder);
    const names = [resolve(folder), this.project].map(RegExp.escape);
    this.#inTexts = new RegExp(`(?<![\\w.-])(?:${names.join('|')})(?=$|[/\\s:;,'")])`, 'g');
  }

  /** A word of a command, a variable or a file of the target, as a node gets it. */
  shown(text: string): string {
    return this.#inTexts === undefined ? text : text.replaceAll(this.#inTexts, PROJECT);
  }

  /** The path on this machine for one of a node. */
  real(path: string): string {
    return this.project !== undefined && path.startsWith('/host/_/')
      ? resolve(this.project, relative(PROJECT, path))
      : path;
  }

  programNamed(name: string): string | undefined {
    if (!this.#found.has(name)) {
      const path = candidatePaths(name, process.env.PATH ?? '').find(isExecutable);
      this.#found.set(name, path && this.shown(join(realpathSync(dirname(path)), name)));
    }
    return this.#found.get(name);
  }
}
