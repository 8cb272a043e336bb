/** Decides what an entry of `logs` stands for on this machine. */
import { lstatSync, readlinkSync, realpathSync } from 'node:fs';

/** `/dev/stdout` would be the output of the harness, and not that of the node. */
const OF_THE_READER = /^\/(?:dev\/(?:std|fd\/|null|tty)|proc\/)/;

/** Follows the path if it is a link, so that a copy has the lines and not the link. Throws if nothing is there. */
export const behindLink = (path: string): string =>
  lstatSync(path).isSymbolicLink() && !OF_THE_READER.test(readlinkSync(path)) ? realpathSync(path) : path;
