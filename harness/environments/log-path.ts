/** Decides which files an entry of `logs` stands for. */
import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';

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

/** A symbolic link inside a folder of logs. No copy follows it, because only the user knows whether it leads to a log. */
export interface InnerLink {
  readonly entry: string;
  /** The absolute paths by which the node may name the folder of that entry. */
  readonly folders: readonly string[];
  /** Its path from that folder on. */
  readonly name: string;
  readonly target: string;
}

export type OnInnerLink = (link: InnerLink) => void;

/** Whether the copy of its folder may lack the lines behind a link. */
export function leadsOut({ folders, name, target }: InnerLink): boolean {
  if (OF_THE_READER.test(target)) return false;
  const paths = isAbsolute(target) ? folders.map((folder) => relative(folder, target)) : [join(dirname(name), target)];
  return paths.every((path) => path.split(sep)[0] === '..');
}

/** The source and the options of the `cp` that copies an entry. */
export function copyOf(directory: string, entry: string, onLink: OnInnerLink | undefined): LogCopy {
  const named = join(directory, entry);
  const source = behindLink(named);
  // `cp` fails at a socket or a pipe, and at a link where another entry has left its copy.
  const filter = (path: string): boolean => {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink())
      onLink?.({ entry, folders: [named, source], name: relative(source, path), target: readlinkSync(path) });
    // `cp` says best what is missing.
    return stats === undefined || stats.isFile() || stats.isDirectory();
  };
  return { source, options: { recursive: true, filter } };
}

interface LogCopy {
  readonly source: string;
  readonly options: { readonly recursive: true; filter(path: string): boolean };
}
