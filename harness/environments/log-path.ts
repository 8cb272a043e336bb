/** Decides which files an entry of `logs` stands for. */
import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { isWithin } from '../core/files-below.ts';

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

/** A symbolic link inside a folder of logs. The copy of that folder skips it. */
export interface InnerLink {
  /** The directory of the node, and the path in it that names the folder. */
  readonly directory: string;
  readonly entry: string;
  /** The absolute path of that folder. If the entry is a link, it is the path behind it. */
  readonly folder: string;
  /** The path of the link from that folder on. */
  readonly name: string;
  readonly target: string;
}

export type OnInnerLink = (link: InnerLink) => void;

/**
 * `read`: a node has a file or a folder at this path. `unread`: it may have lines there that the run has not seen.
 * `erased`: it may have erased lines there before the run saw them.
 */
export type OnLogPath = (path: string, state: 'read' | 'unread' | 'erased') => void;

export type OnNodeLogPath = (node: string, ...report: Parameters<OnLogPath>) => void;

/** With a number, it names a folder of a node in the stored run, for lines that its files no longer have. */
export const LOST_LINES = 'lost-lines-';

const pathBehind = ({ folder, name, target }: InnerLink): string => resolve(folder, dirname(name), target);

/**
 * The paths to read on one node: the entries, and then each link that was reported meanwhile and leads to other files. A
 * link to a folder above its own is left out, because that has the data and the programs, too.
 */
export class LogPaths {
  readonly #paths: string[];
  /** They are absolute. */
  readonly #behindLinks = new Set<string>();

  constructor(entries: readonly string[]) {
    this.#paths = [...entries];
  }

  [Symbol.iterator](): Iterator<string> {
    return this.#paths.values();
  }

  readonly onLink: OnInnerLink = (link) => {
    const { directory, entry, folder, name } = link;
    const [path, behind] = [join(entry, name), pathBehind(link)];
    const listed = this.#paths.map((one) => join(directory, one));
    this.#behindLinks.add(folder);
    const isListed = listed.some((one) => relative(one, join(directory, path)) === '');
    const isRead = isListed || [...listed, ...this.#behindLinks].some((one) => isWithin(behind, one));
    if (isRead || OF_THE_READER.test(behind) || isWithin(folder, behind)) return;
    this.#behindLinks.add(behind);
    this.#paths.push(path);
  };
}

/** Undefined if the node has removed the link in the meantime. */
function targetOf(link: string): string | undefined {
  try {
    return readlinkSync(link);
  } catch {
    return undefined;
  }
}

/** The source and the options of the `cp` that copies an entry. */
export function copyOf(directory: string, entry: string, onLink: OnInnerLink): LogCopy {
  const source = behindLink(join(directory, entry));
  // `cp` fails at a socket or a pipe, and at a link where another entry has left its copy.
  const filter = (path: string): boolean => {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    const target = stats?.isSymbolicLink() ? targetOf(path) : undefined;
    if (target !== undefined) onLink({ directory, entry, folder: source, name: relative(source, path), target });
    // `cp` says best what is missing.
    return stats === undefined || stats.isFile() || stats.isDirectory();
  };
  return { source, options: { recursive: true, filter } };
}

interface LogCopy {
  readonly source: string;
  readonly options: { readonly recursive: true; filter(path: string): boolean };
}
