/** Follows the paths of system calls through the tree of a node, as path_resolution(7) describes. */
import type { Call } from './call.ts';
import type { Inode } from './inode.ts';
import { AT, fail, S } from './linux.ts';
import { OpenFile } from './open-file.ts';
import type { System } from './system.ts';

const [MAX_LINKS, MAX_NAME_BYTES, MAX_MISSED] = [40, 255, 1000];

export interface Place {
  readonly parent: Inode;
  readonly name: string;
  readonly inode: Inode | undefined;
  /** The path ends with a slash. */
  readonly needsDirectory: boolean;
}

export interface Lookup {
  /** The position of the argument with the directory of a relative path. Default: the working directory. */
  readonly at?: number | undefined;
  /** Default: the first path of the call. */
  readonly path?: string;
  /** AT.NOFOLLOW and AT.EMPTY_PATH count. */
  readonly flags?: number;
  /** `pass` if the program cannot learn whether the file exists. Default: `look`. */
  readonly use?: 'look' | 'pass';
}

export function placeOf(system: System, call: Call, lookup: Lookup): Place {
  const { at, path = call.path(), flags = 0, use = 'look' } = lookup;
  if (path === '' && !(flags & AT.EMPTY_PATH)) fail('ENOENT');
  const needsDirectory = path.endsWith('/');
  const names = namesIn(path);
  let parent = path.startsWith('/') ? system.tree.root : startOf(system, call, at);
  for (let links = 0, name = names.shift(); name !== undefined; name = names.shift()) {
    const inode = entryOf(parent, name, call);
    const isLast = names.length === 0;
    call.isQuiet = !(inode ?? parent).isOwn;
    if (isLast || inode === undefined) system.used([parent.pathOf(name), ...names].join('/'), use);
    if (inode === undefined && parent.isVolatile) noteMiss(system, [parent.path, name, ...names].join('/'));
    if (inode?.type === S.LNK && (!isLast || needsDirectory || !(flags & AT.NOFOLLOW))) {
      if (++links > MAX_LINKS) fail('ELOOP');
      if (inode.object instanceof OpenFile) parent = inode.object.inode;
      else if (inode.object !== undefined) parent = inode;
      else {
        names.unshift(...namesIn(inode.target));
        if (inode.target.startsWith('/')) parent = system.tree.root;
      }
    } else if (!isLast) parent = inode ?? fail('ENOENT');
    else
      return needsDirectory && inode && inode.type !== S.DIR
        ? fail('ENOTDIR')
        : { parent, name, inode, needsDirectory };
  }
  call.isQuiet = !parent.isOwn;
  return { parent, name: '.', inode: parent, needsDirectory };
}

export const inodeOf = (system: System, call: Call, lookup: Lookup = {}): Inode =>
  placeOf(system, call, lookup).inode ?? fail('ENOENT');

/** Where a new name can be made. */
export function freePlaceOf(system: System, call: Call, lookup: Lookup): Place {
  const place = placeOf(system, call, { ...lookup, flags: AT.NOFOLLOW });
  if (place.inode !== undefined) fail('EEXIST');
  checkWritable(place.parent);
  return place;
}

export function checkWritable(directory: Inode): void {
  if (directory.links === 0) fail('ENOENT');
  if (!(directory.mode & 0o200)) fail('EACCES');
}

const namesIn = (path: string): string[] => path.split('/').filter((name) => name !== '');

function startOf({ processes, objects }: System, call: Call, at: number | undefined): Inode {
  if (at === undefined || call.int(at) === AT.FDCWD) return processes.of(call).directory;
  const object = objects.at(call.objectAt(at));
  return object instanceof OpenFile ? object.inode : fail('ENOTDIR');
}

function entryOf(parent: Inode, name: string, call: Call): Inode | undefined {
  if (parent.type !== S.DIR) fail('ENOTDIR');
  if (Buffer.byteLength(name) > MAX_NAME_BYTES) fail('ENAMETOOLONG');
  if (name === '.') return parent;
  return name === '..' ? (parent.parent ?? parent) : parent.find(name, call);
}

/** A real Linux lacks these, too, depending on its configuration and hardware, or because a process has ended. */
const OPTIONAL = new RegExp(
  `^/(?:${[
    'sys|dev',
    'proc/(?:sys|cgroups|pressure|config.gz|device-tree|version_signature|vz|xen|net/if_inet6|net/ipv6_route)',
    'proc/\\d+/(?:cpuset|coredump_filter|attr|io|ns|numa_maps|fd|task/\\d+$)',
  ].join('|')})(?:/|$)`,
);

function noteMiss({ missed, gap, processes }: System, path: string): void {
  if (!/^\/(?:proc|sys|dev(?!\/shm))\//.test(path)) return;
  const [, id] = /^\/proc\/(\d+)/.exec(path) ?? [];
  if (id !== undefined && !processes.all.has(Number(id))) return;
  const shown = path.replace(/^\/proc\/\d+/, '/proc/self');
  if (!OPTIONAL.test(path)) gap(`the file ${shown}`, shown);
  else if (missed.size < MAX_MISSED) missed.add(shown);
}
