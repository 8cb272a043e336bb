/** How a command gets the filter of sync-filter.ts: filter-main.ts runs before it, in the same process. */
import { readFileSync } from 'node:fs';
import { compiledFile } from '../../real/closure.ts';

/** A lookup of this name and a number tells the disk that the process has its listener at that descriptor. */
export const LISTENER_NAME = '.harness-sync-listener-';
/** Has the variables of the command as JSON, because those of Node.js must not reach the launcher. */
export const VARIABLES = 'HARNESS_VARIABLES';
export const WITH_FFI = '--disable-warning=ExperimentalWarning';
const LAUNCHER = 'harness/environments/local/disk/filter-main.js';

export const withFilter = (disk: string, command: readonly string[]): readonly string[] => [
  process.execPath,
  WITH_FFI,
  compiledFile(LAUNCHER),
  disk,
  ...command,
];

/** The command line is empty during an exec. Throws if the process has ended. */
export function isLauncher(pid: number | undefined): boolean {
  const [program, , script] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  return program === '' || script?.endsWith(LAUNCHER) === true;
}
