/**
 * Tests how clocks of processes can be set on this machine: through the vDSO or with libfaketime. Gives the reason if
 * neither works.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { NS_PER_S } from '../../core/time.ts';
import { clockAdvice, thisPlatform, vdsoPlatformObstacle } from '../platform.ts';
import { type ClockMethod, OffsetClock } from '../real/clock-control.ts';
import { vdso } from '../real/vdso.ts';

export type ClockChoice =
  | { readonly ok: true; readonly method: ClockMethod; readonly detail: string }
  | { readonly ok: false; readonly reason: string };

/** `node` stands for processes of Node.js. Other programs support only the vDSO method. */
export async function chooseClock(program: 'node' | 'other', platform = thisPlatform()): Promise<ClockChoice> {
  const why = await vdsoObstacle(platform);
  if (why === undefined) return { ok: true, method: vdso, detail: 'clocks of all programs, through the vDSO' };
  const method = program === 'node' ? faketime() : undefined;
  if (method === undefined) return { ok: false, reason: `${why}; and ${clockAdvice(platform, program)}` };
  return { ok: true, method, detail: 'clocks of Node.js processes, through libfaketime' };
}

/**
 * Tests the vDSO method on an idle process, because some kernels forbid writing to the code of another process. Returns
 * the reason if it does not work.
 */
export async function vdsoObstacle(platform = thisPlatform()): Promise<string | undefined> {
  const obstacle = vdsoPlatformObstacle(platform);
  if (obstacle !== undefined) return obstacle;
  // The shell must print before the test: a process has no vDSO during an exec.
  const child = spawn('sh', ['-c', 'echo; read -r line'], { stdio: ['pipe', 'pipe', 'ignore'] });
  try {
    await once(child.stdout, 'data');
    vdso.control(child.pid ?? 0, '').close();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  } finally {
    child.stdin.end();
  }
}

/** Usual places of the variant for programs with threads. */
const LIBRARY_PATHS: readonly string[] =
  process.platform === 'darwin'
    ? ['/opt/homebrew/lib/faketime/libfaketime.1.dylib', '/usr/local/lib/faketime/libfaketime.1.dylib']
    : ['/usr/lib/x86_64-linux-gnu', '/usr/lib/aarch64-linux-gnu', '/usr/lib', '/usr/lib64', '/usr/local/lib'].map(
        (folder) => `${folder}/faketime/libfaketimeMT.so.1`,
      );

/**
 * Shifts the clock of a Node.js process with libfaketime, for machines where its vDSO cannot be changed. The library
 * must be loaded at the start, and reads the offset from a file on each call. It does not work for other programs:
 * Redis hangs, and Go programs ignore it. Returns undefined if the library is not installed.
 */
export function faketime(): ClockMethod | undefined {
  const library = LIBRARY_PATHS.find(existsSync);
  if (library === undefined) return undefined;
  return {
    environment(file) {
      // The file must exist when the process reads the time for the first time.
      writeOffset(file, 0);
      return {
        ...(process.platform === 'darwin'
          ? { DYLD_INSERT_LIBRARIES: library, DYLD_FORCE_FLAT_NAMESPACE: '1' }
          : { LD_PRELOAD: library }),
        FAKETIME_TIMESTAMP_FILE: file,
        FAKETIME_NO_CACHE: '1',
        // Node.js aborts when its monotonic clock goes backward.
        FAKETIME_DONT_FAKE_MONOTONIC: '1',
        DONT_FAKE_MONOTONIC: '1',
      };
    },
    control(pid, file) {
      const hold = (of: number) => ({
        write: (offsetNs: number) => writeOffset(file, offsetNs),
        release: () => removeSharedMemory(of),
      });
      return new OffsetClock((of) => (isRunning(of) ? hold(of) : undefined), pid);
    },
  };
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Removes the shared memory of the library, which a killed process leaves behind. */
function removeSharedMemory(pid: number): void {
  for (const name of [`faketime_shm_${pid}`, `sem.faketime_sem_${pid}`]) rmSync(`/dev/shm/${name}`, { force: true });
}

/**
 * Writes to a temporary file and renames it, because the file can be read at any time. Returns false if the folder of
 * the process is gone.
 */
function writeOffset(file: string, offsetNs: number): boolean {
  const sign = offsetNs < 0 ? '-' : '+';
  try {
    writeFileSync(`${file}.new`, `${sign}${Math.abs(offsetNs) / NS_PER_S}\n`);
    renameSync(`${file}.new`, file);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
