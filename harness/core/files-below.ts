/**
 * Lists the regular files below a folder, and follows no link. The option `recursive` of `readdir` follows links to
 * folders, in Node.js 26 also with `withFileTypes`, so a caller could change files that do not belong to the run.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Compares the texts, and follows no link. A folder is within itself. */
export const isWithin = (path: string, folder: string): boolean => join(path, '/').startsWith(join(folder, '/'));

/** The paths are relative to `root`, and those of higher folders come first. */
export function filesBelow(root: string): readonly string[] {
  const files: string[] = [];
  const folders = [''];
  for (const folder of folders)
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
      if (entry.isDirectory()) folders.push(join(folder, entry.name));
      else if (entry.isFile()) files.push(join(folder, entry.name));
    }
  return files;
}
