/** Damages a file of a simulated node, which must be down. damage.ts chooses the file and the place. */
import { posix } from 'node:path';
import type { FileDamage } from '../../../../nemesis/faults.ts';
import type { Random } from '../../../core/random.ts';
import { drawDamage, drawFiles, type FileChoice } from '../../damage.ts';
import { entriesBelow, realPathIn } from '../os/file-image.ts';
import type { HostFiles } from '../os/file-system.ts';
import { DIRECTORY } from './service.ts';

/** Returns a description of the change, or undefined if no file can be damaged in this way. */
export function damageFile(
  files: HostFiles,
  choice: FileChoice,
  damage: FileDamage,
  random: Random,
): string | undefined {
  const image = files.sparseImage();
  const all = entriesBelow(image, DIRECTORY).map(([path, { inode, content, modifiedMs = 0 }]) => ({
    path: path.slice(DIRECTORY.length + 1),
    size: content.length,
    modifiedMs,
    inode,
    content,
  }));
  const except = choice.except
    .flatMap((path) => realPathIn(image, `${DIRECTORY}/${path}`) ?? [])
    .map((real) => posix.relative(DIRECTORY, real));
  for (const { path, inode, content } of drawFiles(all, { ...choice, except }, random)) {
    const change = drawDamage(content.copy(), damage, random);
    if (change === undefined) continue;
    const { position, bytes, description } = change;
    files.apply(bytes === undefined ? ['truncate', inode, position] : ['write', inode, position, bytes]);
    // Otherwise a power failure would repair the file.
    files.syncAll();
    return `${path}: ${description}`;
  }
  return undefined;
}
