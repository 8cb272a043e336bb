/** Decides what an entry of `logs` stands for on this machine. */
import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';

/** `/dev/stdout` would be the output of the harness, and not that of the node. */
export const OF_THE_READER = /^\/(?:dev\/(?:std|fd\/|null|tty)|proc\/)/;

/** The path must exist, so that its links end. They are joined as text, because `x/..` is not `.` if `x` is a link. */
function leadsToReader(path: string): boolean {
  const inRealFolder = join(realpathSync.native(dirname(path)), basename(path));
  if (OF_THE_READER.test(path) || OF_THE_READER.test(inRealFolder)) return true;
  if (!lstatSync(path).isSymbolicLink()) return false;
  const target = readlinkSync(path);
  return leadsToReader(isAbsolute(target) ? target : `${dirname(path)}/${target}`);
}

/** Follows the links of a path to a file or folder of the node, so that a copy has the lines and not a link. */
export const behindLink = (path: string): string =>
  existsSync(path) && !leadsToReader(path) ? realpathSync.native(path) : path;

function canHaveLines(path: string): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  // `cp` says best what is missing.
  return stats === undefined || stats.isFile() || stats.isDirectory();
}

/** Options of `cp`, which fails at a socket or a pipe, and at a link where another entry has left its copy. */
export const FILES_AND_FOLDERS = { recursive: true, filter: canHaveLines } as const;
