/**
 * Compiles the sources to dist for tests that start processes, because processes run the compiled code. Takes a second
 * if nothing has changed. A lock makes test processes wait for each other.
 */
import { mkdirSync, rmSync, statSync, utimesSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

export const root = fileURLToPath(new URL('../../', import.meta.url));
const lock = join(root, 'dist', '.building');
/** The holder renews the lock this often. A lock that is much older was left by a killed process. */
const RENEWED_MS = 1_000;
const STALE_MS = 120_000;

/** The global set-up of the slow suites has built already. */
export async function build(): Promise<void> {
  if (process.env.HARNESS_IS_BUILT !== '1') await runBuild([]);
}

/** For tests that compile a program against the package. */
export const buildWithDeclarations = (): Promise<void> => runBuild(['--declarations']);

async function runBuild(flags: readonly string[]): Promise<void> {
  await acquireLock();
  const renewal = setInterval(() => utimesSync(lock, new Date(), new Date()), RENEWED_MS);
  try {
    // The build script skips its work if it is started through npx; this variable makes it run.
    const options = { cwd: root, env: { npm_command: 'test' }, reject: false, all: true } as const;
    const { exitCode, all } = await execa('node', ['scripts/build.mjs', ...flags], options);
    if (exitCode !== 0) throw new Error(`the sources do not compile:\n${all}`);
  } finally {
    clearInterval(renewal);
    rmSync(lock, { recursive: true, force: true });
  }
}

async function acquireLock(): Promise<void> {
  for (;;) {
    try {
      mkdirSync(dirname(lock), { recursive: true });
      mkdirSync(lock);
      return;
    } catch {
      const stats = statSync(lock, { throwIfNoEntry: false });
      if (stats !== undefined && Date.now() - stats.mtimeMs > STALE_MS) rmSync(lock, { recursive: true, force: true });
      await sleep(50);
    }
  }
}
