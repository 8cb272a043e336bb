/** Tells from its status whether a real file has changed, such as a program or one of its modules. */
import fs from 'node:fs';

// The thread of a process replaces it later.
const { statSync } = fs;

export const FOLDER = 'folder ';

/** Changes when the file is written or replaced. For a folder, it changes with the list of its entries. */
export function stampOf(path: string): string {
  try {
    const status = statSync(path, { bigint: true, throwIfNoEntry: false });
    if (status === undefined) return 'ENOENT';
    return `${status.isDirectory() ? FOLDER : ''}${status.ino} ${status.size} ${status.mtimeNs} ${status.ctimeNs}`;
  } catch (error) {
    return String(Object(error).code);
  }
}
