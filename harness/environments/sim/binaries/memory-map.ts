/** Writes /proc/self/maps. It is the list of the real process, without the layer and without the facts of this machine. */
import { realpathSync } from 'node:fs';
import { RANDOM_DEVICE } from './host-paths.ts';
import { Inode } from './inode.ts';
import { O, S, STACK } from './linux.ts';
import { OpenFile } from './open-file.ts';
import { LIMITS } from './protocol.ts';
import type { System } from './system.ts';

export interface Region {
  readonly start: number;
  end: number;
  readonly access: string;
  readonly offset: number;
  readonly path: string;
}

/** native/start.c keeps all files of a node in this one, each in its slot. */
const STORE = '/memfd:files (deleted)';
const LINE = /^(\w+)-(\w+) (\S+) (\w+) \S+ \d+ *(.*)$/gm;

/** That of the calling process. `randomDevice` is the path of that library on this machine. */
export function memoryMap(system: System, randomDevice: string): string {
  const regions: Region[] = [];
  const library = realpathSync(randomDevice);
  for (const { start, end, access, offset: position, path: real } of realRegions(realMap(system))) {
    const own = fileOfNode(system, { path: real, offset: position });
    const file = own?.path ?? (real === library ? RANDOM_DEVICE : system.paths.shown(real));
    const [path, last] = [end === STACK.end ? '[stack]' : file, regions.at(-1)];
    // Kernels differ in which neighbours they join.
    if (path === '' && last?.path === '' && last.end === start && last.access === access) last.end = end;
    else regions.push({ start, end, access, offset: position % LIMITS.fileSize, path });
  }
  const hex = (number: number): string => number.toString(16).padStart(8, '0');
  return regions
    .map(
      ({ start, end, access, offset, path }) => `${hex(start)}-${hex(end)} ${access} ${hex(offset)} 00:00 0 ${path}\n`,
    )
    .join('');
}

/** The regions of the calling process that show files of this machine, with their real paths. */
export const mappedFiles = (system: System): readonly Region[] => mappedFilesIn(realMap(system));

/** The same for the text of any /proc/PID/maps. */
export const mappedFilesIn = (map: string): readonly Region[] =>
  realRegions(map).filter(({ path }) => path.startsWith('/') && path !== STORE);

/** Also those that show files of the node, with their paths there. */
export const allMappedFiles = (system: System): readonly (Region & { readonly isOfNode: boolean })[] =>
  realRegions(realMap(system))
    .filter(({ path }) => path.startsWith('/'))
    .map((one) => ({ ...one, path: fileOfNode(system, one)?.path ?? one.path, isOfNode: one.path === STORE }));

const fileOfNode = ({ tree }: System, { path, offset }: Pick<Region, 'path' | 'offset'>): Inode | undefined =>
  path === STORE ? tree.inSlot(Math.floor(offset / LIMITS.fileSize)) : undefined;

const realRegions = (map: string): readonly Region[] =>
  [...map.matchAll(LINE)]
    .map(([, from = '', to = '', access = '', at = '', path = '']) => ({
      start: Number.parseInt(from, 16),
      end: Number.parseInt(to, 16),
      access,
      offset: Number.parseInt(at, 16),
      path,
    }))
    .filter(({ end }) => end <= STACK.end);

/** The layer opens the file, so `self` is the process that has made the call. */
function realMap(system: System): string {
  const file = new OpenFile(system, new Inode(S.REG | 0o444, { realPath: '/proc/self/maps' }), O.RDONLY);
  const parts: Buffer[] = [];
  for (let size = 0; parts.at(-1)?.length !== 0;) {
    const part = Buffer.from(file.fetch(size, LIMITS.chunk));
    parts.push(part);
    size += part.length;
  }
  file.drop();
  return String(Buffer.concat(parts));
}
