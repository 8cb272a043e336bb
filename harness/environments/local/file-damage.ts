/** Damages a file that a real node has written. The node must be down. */
import { open, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { FileDamage } from '../../../nemesis/faults.ts';
import { filesBelow } from '../../core/files-below.ts';
import type { Random } from '../../core/random.ts';
import { drawDamage, drawFiles, type WrittenFile } from '../damage.ts';

interface Files {
  readonly directory: string;
  /** Absolute paths of files and folders that stay as they are, such as the configuration. */
  readonly except: readonly string[];
  readonly pattern?: string | undefined;
}

/** Resolves with a description of the change, or undefined if no file can be damaged in this way. */
export async function damageFile(files: Files, damage: FileDamage, random: Random): Promise<string | undefined> {
  const { directory, pattern } = files;
  const except = files.except.map((path) => relative(directory, path));
  for (const { path } of drawFiles(await filesIn(directory), { except, pattern }, random)) {
    const what = await changeFile(join(directory, path), damage, random);
    if (what !== undefined) return `${path}: ${what}`;
  }
  return undefined;
}

function filesIn(directory: string): Promise<readonly WrittenFile[]> {
  return Promise.all(
    filesBelow(directory).map(async (path) => {
      const { size, mtimeMs } = await stat(join(directory, path));
      return { path, size, modifiedMs: mtimeMs };
    }),
  );
}

async function changeFile(path: string, damage: FileDamage, random: Random): Promise<string | undefined> {
  const file = await open(path, 'r+');
  try {
    const change = drawDamage(await file.readFile(), damage, random);
    if (change === undefined) return undefined;
    const { position, bytes } = change;
    if (bytes === undefined) await file.truncate(position);
    else await file.write(bytes, 0, bytes.length, position);
    return change.description;
  } finally {
    await file.close();
  }
}
