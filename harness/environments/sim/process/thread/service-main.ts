/** The thread of a simulated service: runs its program as `node FILE` would. */

import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { extname, isAbsolute, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { StartOptions } from '../protocol.ts';
import { boot } from './boot.ts';

const require = createRequire(import.meta.url);
const TYPESCRIPT = ['.ts', '.mts', '.cts'];

/** Finds a module as Node.js does: a path from the working directory, or a package beside the program. */
function preloadPath(preload: string, program: string): string {
  if (isAbsolute(preload) || preload.startsWith('.')) return resolve(preload);
  return createRequire(program).resolve(preload);
}

boot(async ({ program = '', parameters, preloads, environmentFiles }: StartOptions) => {
  process.argv = [process.argv[0] ?? 'node', program, ...parameters];
  // As in Node.js, the last file wins.
  for (const { path, isOptional } of environmentFiles.toReversed()) {
    if (!isOptional || existsSync(path)) process.loadEnvFile(path);
  }
  for (const preload of preloads) await import(pathToFileURL(preloadPath(preload, program)).href);
  if (TYPESCRIPT.includes(extname(program))) {
    // Node.js 20 does not run TypeScript, and a run must be the same in every version.
    const { createJiti } = await import('jiti');
    await createJiti(pathToFileURL(program).href, { fsCache: false }).import(program);
    return;
  }
  const module = require('node:module') as { runMain(path: string): void };
  module.runMain(program);
}).run();
