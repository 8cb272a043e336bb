/** Compiles the native code of the simulation from its sources, once for each version and platform. */
import { spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { StartFailure } from '../../../core/errors.ts';
import { findCompiler } from '../../launch/server-command.ts';
import { cached } from './cache.ts';

/** The build does not copy the sources to dist. */
export const sourcesOf = (folder: 'server' | 'binaries'): string =>
  fileURLToPath(
    new URL(
      `${import.meta.url.endsWith('.ts') ? '..' : '../../../../../harness/environments/sim'}/${folder}/native`,
      import.meta.url,
    ),
  );

/** With _FORTIFY_SOURCE, headers define some of the functions that the library replaces. */
const FLAGS = ['-std=gnu23', '-O1', '-U_FORTIFY_SOURCE'];
const LIBRARY = ['processes.c', 'waits.c', 'sockets.c', 'machine.c', 'random.c', 'commits.c', '-ldl', '-pthread'];
const OUTPUTS = {
  keeper: [...FLAGS, 'keeper.c'],
  library: [...FLAGS, '-shared', '-fPIC', '-fvisibility=hidden', ...LIBRARY],
};
const COMPILE_TIMEOUT_MS = 120_000;

export type NativePrograms = { readonly [name in keyof typeof OUTPUTS]: string };

/** Throws StartFailure. */
export const nativePrograms = (): NativePrograms =>
  compiled({ name: 'turns', purpose: 'databases', sources: sourcesOf('server'), outputs: OUTPUTS });

interface Build<Output extends string> {
  /** Of its folder in the cache. */
  readonly name: string;
  readonly purpose: string;
  readonly sources: string;
  /** The arguments of the compiler for each. */
  readonly outputs: { readonly [name in Output]: readonly string[] };
}

/** Containers with different C libraries may share a home. */
function systemName(): string {
  try {
    return readFileSync('/etc/os-release', 'utf8');
  } catch {
    return '';
  }
}

/** Returns the path of each output. Throws StartFailure. */
export function compiled<Output extends string>(build: Build<Output>): { readonly [name in Output]: string } {
  const { sources, outputs, purpose } = build;
  const texts = readdirSync(sources)
    .toSorted()
    .map((name) => readFileSync(join(sources, name)));
  const inputs = [process.arch, systemName(), JSON.stringify(outputs), ...texts];
  const folder = cached({ name: build.name, inputs }, (unfinished) => {
    const compiler = findCompiler() ?? 'cc';
    for (const [name, parameters] of Object.entries<readonly string[]>(outputs)) {
      const output = join(unfinished, name);
      const options = { cwd: sources, encoding: 'utf8', timeout: COMPILE_TIMEOUT_MS } as const;
      const { status, stderr, error } = spawnSync(compiler, ['-o', output, ...parameters], options);
      if (status !== 0) {
        const lines = (error?.message ?? stderr).trim().split('\n');
        const reason = lines.find((line) => /error/.test(line)) ?? lines[0] ?? '';
        const advice = reason.includes('gnu23')
          ? 'the code is C23, so install gcc-14, or let cc be GCC 14 or Clang 18 or newer'
          : 'install the headers of the C library (apt-get install libc6-dev)';
        throw new StartFailure(
          `${compiler} cannot compile the ${name} for ${purpose} in the simulation (${reason}): ${advice}, or choose --env local or --env docker`,
        );
      }
      // PostgreSQL may run as another user. It gets the open file, and never enters the cache.
      chmodSync(output, 0o755);
    }
  });
  return Object.fromEntries(Object.keys(outputs).map((name) => [name, join(folder, name)])) as Record<Output, string>;
}
