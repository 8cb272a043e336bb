/** Decides what an entry of `logs` stands for on this machine. */
import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/** `/dev/stdout` would be the output of the harness, and not that of the node. */
const OF_THE_READER = /^\/(?:dev\/(?:std|fd\/|null|tty)|proc\/)/;

const isLink = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;

/** Follows the path if it is a link to a file or folder of the node, so that a copy has the lines and not the link. */
export function behindLink(path: string): string {
  if (!existsSync(path)) return path;
  let behind = path;
  while (isLink(behind)) {
    behind = resolve(realpathSync(dirname(behind)), readlinkSync(behind));
    if (OF_THE_READER.test(behind)) return path;
  }
  return behind;
}

/** Options of `cp`. Nothing reads a copied link, and it could collide with the copy of another entry. */
export const WITHOUT_LINKS = { recursive: true, filter: (path: string): boolean => !isLink(path) } as const;
