/** The thread of a simulated service: runs its program as `node FILE` would. */

import { existsSync, realpathSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { StartOptions } from '../protocol.ts';
import { boot } from './boot.ts';
import { runLogTransportsInThread } from './log-transports.ts';
import { isPath, ModuleHooks } from './module-hooks.ts';
import { PackageLoader } from './package-loader.ts';
import { internalModule } from './replace.ts';
import {
  declaredFormat,
  fileAt,
  isTypeScript,
  stripTypesInSimulation,
  TypeScriptModules,
} from './typescript-modules.ts';

const packages = new PackageLoader();
packages.install();
const hooks = new ModuleHooks();
hooks.install();
runLogTransportsInThread();
stripTypesInSimulation();
const kernel = boot(runProgram);
packages.reportTo(kernel);
kernel.run();

async function runProgram(options: StartOptions): Promise<void> {
  const { parameters, preloads, environmentFiles, workingDirectory, flags = [] } = options;
  hooks.language = undefined;
  packages.known = options.packages;
  if (workingDirectory !== undefined) process.chdir(workingDirectory);
  const program = resolve(options.program ?? '');
  process.argv = [process.argv[0] ?? 'node', program, ...parameters];
  // As in Node.js, the last file wins.
  for (const { path, isOptional } of environmentFiles.toReversed()) {
    if (!isOptional || existsSync(path)) process.loadEnvFile(path);
  }
  const typescript = options.typescript && new TypeScriptModules(options.typescript);
  hooks.language = typescript;
  process.setSourceMapsEnabled(typescript !== undefined || flags.includes('--enable-source-maps'));
  const require = createRequire(workingDirectory === undefined ? program : join(workingDirectory, 'package.json'));
  for (const preload of [...(typescript?.preloads ?? []), ...preloads]) {
    const isUrl = /^(?:file|data|node):/.test(preload);
    await import(isUrl ? preload : pathToFileURL(require.resolve(isPath(preload) ? resolve(preload) : preload)).href);
  }
  await runMain(program, typescript);
}

/** Node.js cannot tell the format of TypeScript, or of a file that is not on the real disk. */
async function runMain(program: string, typescript: TypeScriptModules | undefined): Promise<void> {
  const loader = Module as unknown as {
    _findPath(path: string, paths: null, isMain: true): string | false;
    _load(path: string, parent: null, isMain: true): void;
  };
  const isForNode = typescript === undefined && loader._findPath(program, null, true) !== false;
  const found = isForNode ? undefined : fileAt(program, false);
  // Only the tools of TypeScript find `main.ts` under another name.
  const isGuess = typescript === undefined && found !== program && isTypeScript(found ?? '');
  if (found === undefined || isGuess) return Module.runMain(program);
  const file = realpathSync(found);
  const format = typescript && isTypeScript(file) ? typescript.compiled(file).format : declaredFormat(file);
  if (format === 'module') await importAsMain(pathToFileURL(file).href);
  else loader._load(file, null, true);
}

/** A module without a parent is the main one, which `import.meta.main` tells. `import()` would name this file. */
function importAsMain(url: string): Promise<unknown> {
  const { getOrInitializeCascadedLoader } = internalModule<{
    getOrInitializeCascadedLoader(): { import(url: string, parent: undefined, attributes: object): Promise<unknown> };
  }>('modules/esm/loader');
  return getOrInitializeCascadedLoader().import(url, undefined, Object.create(null));
}
