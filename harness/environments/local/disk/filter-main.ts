/**
 * Entry point that gives a command the filter of sync-filter.ts, hands its listener to the disk at the first argument, and
 * then becomes that command.
 */
import { closeSync, lstatSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { candidatePaths, isExecutable, systemPath } from '../../executables.ts';
import { installFilter, restoreDefaultAction } from './sync-filter.ts';
import { LISTENER_NAME, VARIABLES } from './sync-launch.ts';

const [disk = '', ...command] = process.argv.slice(2);
const listener = installFilter();
lstatSync(join(disk, `${LISTENER_NAME}${listener}`), { throwIfNoEntry: false });
closeSync(listener);
// Node.js ignores these signals, and the command would inherit that.
for (const signal of [constants.signals.SIGPIPE, constants.signals.SIGXFSZ]) restoreDefaultAction(signal);
// Without options, unshare only searches the PATH of the command, and says why it cannot be run.
const unshare = candidatePaths('unshare', systemPath()).find(isExecutable) ?? 'unshare';
process.execve?.(unshare, ['unshare', '--', ...command], JSON.parse(process.env[VARIABLES] ?? '{}'));
