/**
 * Keeps what the processes of a program have learned about its CommonJS packages, for later threads: V8's compiled code,
 * and the file to which each `require` leads. thread/package-loader.ts fills and uses it. Nothing is kept on disk.
 */
import { dirname } from 'node:path';
import { stringifyJson } from '../../../core/json.ts';
import { stampOf } from '../os/file-stamp.ts';
import type { PackageModules, StartOptions } from './protocol.ts';
import { RealFiles } from './real-files.ts';

/** A large application needs about 10 MB. */
const MAX_PROGRAMS = 16;

/** Shared by all runs of this thread. The one that was used last comes last. */
const caches = new Map<string, PackageCache>();

type Command = Pick<StartOptions, 'program' | 'workingDirectory' | 'flags' | 'preloads'>;

export function packageCacheOf({ program, workingDirectory, flags, preloads }: Command): PackageCache {
  const key = stringifyJson([program, workingDirectory, flags, preloads]);
  const known = caches.get(key);
  const cache = known === undefined || known.realFiles.haveChanged ? new PackageCache() : known;
  caches.delete(key);
  caches.set(key, cache);
  for (const oldest of [...caches.keys()].slice(0, -MAX_PROGRAMS)) caches.delete(oldest);
  return cache;
}

export class PackageCache {
  readonly modules: PackageModules = { compiled: new Map(), resolved: new Map() };
  /** The folders and manifests that decide where a request leads. Compiled code has the hash of its source. */
  readonly realFiles = new RealFiles();
  readonly #folders = new Set<string>();

  add({ compiled, resolved }: PackageModules): void {
    for (const [file, code] of compiled) this.modules.compiled.set(file, code);
    for (const [request, file] of resolved) {
      this.modules.resolved.set(request, file);
      this.#watch(request.slice(0, request.indexOf('\0')));
      this.#watch(dirname(file));
    }
  }

  #watch(folder: string): void {
    if (this.#folders.has(folder) || !folder.includes('/node_modules')) return;
    this.#folders.add(folder);
    this.realFiles.add(folder, stampOf(folder));
    // A new manifest changes its folder.
    const manifest = stampOf(`${folder}/package.json`);
    if (manifest !== 'ENOENT') this.realFiles.add(`${folder}/package.json`, manifest);
    this.#watch(dirname(folder));
  }
}
