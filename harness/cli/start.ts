/**
 * The first module that bin/harness.js loads. A run on a namespace fabric is the same command, started again inside new
 * namespaces. If the arguments clearly ask for such a run, this module starts it before it loads the rest of the
 * program, because loading takes most of the start-up time. In all other cases the command decides it later.
 * `harness check` of a large file runs in a thread of its own, and `harness --version` loads nothing else.
 */
import { enableCompileCache } from 'node:module';
import { fileURLToPath } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { kindOfRun } from '../core/run-kind.ts';
import { PACKAGE_VERSION } from '../core/versions.ts';
import { ANY_FABRIC } from '../environments/environment.ts';
import { currentNamespaces } from '../environments/real/inside.ts';
import { EXIT, exitWhenWritten, processIo } from './io.ts';
import { showsLargeHistory, trySmallCheck } from './small-check.ts';

export async function start(words: readonly string[] = process.argv.slice(2)): Promise<void> {
  if (words.length === 1 && words[0] === '--version') return console.log(PACKAGE_VERSION);
  // This saves a fifth of the start-up time. Node.js ignores a folder that it cannot write.
  enableCompileCache(fileURLToPath(new URL('../../bundles/compiled', import.meta.url)));
  if (words[0] === 'check' && isMainThread) {
    const io = processIo();
    const code =
      (await trySmallCheck(words, io)) ?? (await (await import('./own-thread.ts')).runInOwnThread(words, io));
    return await exitWhenWritten(code);
  }
  if (isMainThread && showsLargeHistory(words))
    return await exitWhenWritten(await (await import('./own-thread.ts')).runInOwnThread(words, processIo()));
  if (!isMainThread && (await (await import('./own-thread.ts')).runAsOwnThread())) return;
  const fabric = currentNamespaces() === undefined ? requestedFabric(words) : undefined;
  const code = fabric === undefined ? undefined : await runInNamespaces(fabric);
  if (code !== undefined) process.exit(code);
  const { runCommandLine } = await import('./main.ts');
  process.once('beforeExit', reportStandstill);
  await runCommandLine();
  process.off('beforeExit', reportStandstill);
}

/** Node.js exits with 0 if it has nothing left to do, also while the command still waits for a promise. */
function reportStandstill(): void {
  process.stderr.write(
    'There is no verdict, because the command waits for a promise that never settles: look for it in the checkers and other functions of your target.\n',
  );
  process.exitCode = EXIT.unknown;
}

const COMMANDS_WITH_FABRIC = ['test', 'bugs'];
const NAMESPACE_FABRICS = [ANY_FABRIC, 'netns', 'rootless'];

/** The requested fabric if the arguments clearly ask for real processes in namespaces; otherwise undefined. */
export function requestedFabric(words: readonly string[]): string | undefined {
  const [command = ''] = words;
  const envs = valuesOf('env', words);
  const [fabric = ANY_FABRIC, ...others] = valuesOf('fabric', words);
  const isPlain =
    COMMANDS_WITH_FABRIC.includes(command) && envs.length === 1 && others.length === 0 && !words.includes('--help');
  return isPlain && envs.every((env) => kindOfRun({ env }).hasLocalProcesses) && NAMESPACE_FABRICS.includes(fabric)
    ? fabric
    : undefined;
}

/** The values of a flag, written as `--env local` or `--env=local`. */
function valuesOf(flag: string, words: readonly string[]): readonly string[] {
  return words.flatMap((word, i) => {
    if (word === `--${flag}`) return words[i + 1] ?? [];
    return word.startsWith(`--${flag}=`) ? word.slice(flag.length + 3) : [];
  });
}

/**
 * Returns the exit code of the command in the namespaces, or undefined if the command has to run in this process. An
 * error is ignored here, because the command meets it again and reports it.
 */
async function runInNamespaces(fabric: string): Promise<number | undefined> {
  try {
    const { prepareFabric } = await import('./fabric.ts');
    const prepared = await prepareFabric(fabric);
    return 'code' in prepared ? prepared.code : undefined;
  } catch {
    return undefined;
  }
}
