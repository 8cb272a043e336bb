/** The calls that open, make, move and remove names. */
import { accessSync, constants } from 'node:fs';
import type { FileUse } from '../../os/file-uses.ts';
import { type Answer, type Call, type CallTable, withPaths } from '../call.ts';
import { Inode, symbolicLink } from '../inode.ts';
import { AT, fail, O, padded, S, unsupported } from '../linux.ts';
import { checkWritable, freePlaceOf, inodeOf, type Lookup, placeOf } from '../lookup.ts';
import { mayRead, mayWrite, OpenFile } from '../open-file.ts';
import { type System, takeRoom } from '../system.ts';

const RENAME_NOREPLACE = 1;

export function nameCalls(system: System): CallTable {
  const { tree, processes, objects } = system;
  const make = (call: Call, lookup: Lookup, inode: Inode): 0 => {
    const { parent, name, needsDirectory } = freePlaceOf(system, call, lookup);
    if (needsDirectory && inode.type !== S.DIR) fail('ENOENT');
    if (!parent.isVolatile) takeRoom(system);
    if (inode.type === S.DIR) inode.mode &= ~processes.of(call).umask;
    system.used(parent.pathOf(name), inode.type === S.DIR ? 'make' : 'change');
    tree.create(parent, name, inode);
    return 0;
  };
  const newDirectory = (mode: number): Inode => new Inode(S.DIR | (mode & 0o1777));
  const newLink = (call: Call): Inode => symbolicLink(call.path() || fail('ENOENT'));
  const enter = (call: Call, inode: Inode): 0 => {
    processes.of(call).directory = inode.type === S.DIR ? inode : fail('ENOTDIR');
    return 0;
  };
  return {
    open: withPaths([0], (call) => open(system, call, { flags: call.int(1), mode: call.int(2) })),
    openat: withPaths([1], (call) => open(system, call, { at: 0, flags: call.int(2), mode: call.int(3) })),
    creat: withPaths([0], (call) => open(system, call, { flags: O.CREAT | O.WRONLY | O.TRUNC, mode: call.int(1) })),
    mkdir: withPaths([0], (call) => make(call, {}, newDirectory(call.int(1)))),
    mkdirat: withPaths([1], (call) => make(call, { at: 0 }, newDirectory(call.int(2)))),
    symlink: withPaths([0, 1], (call) => make(call, { path: call.path(1) }, newLink(call))),
    symlinkat: withPaths([0, 2], (call) => make(call, { at: 1, path: call.path(1) }, newLink(call))),
    link: withPaths([0, 1], (call) => link(system, call, { flags: 0 })),
    linkat: withPaths([1, 3], (call) => link(system, call, { from: 0, to: 2, flags: call.int(4) })),
    rename: withPaths([0, 1], (call) => rename(system, call, { flags: 0 })),
    renameat: withPaths([1, 3], (call) => rename(system, call, { from: 0, to: 2, flags: 0 })),
    renameat2: withPaths([1, 3], (call) => rename(system, call, { from: 0, to: 2, flags: call.int(4) })),
    unlink: withPaths([0], (call) => remove(system, call, {})),
    rmdir: withPaths([0], (call) => remove(system, call, { flags: AT.REMOVEDIR })),
    unlinkat: withPaths([1], (call) => remove(system, call, { at: 0, flags: call.int(2) })),
    chdir: withPaths([0], (call) => enter(call, inodeOf(system, call))),
    fchdir: (call) => enter(call, objects.of(call, OpenFile, 'ENOTDIR').inode),
    getcwd(call) {
      const { directory } = processes.of(call);
      const path = directory.links === 0 ? fail('ENOENT') : padded(directory.path);
      return path.length > call.long(1) ? fail('ERANGE') : call.write(0, path) + path.length;
    },
    umask(call) {
      const process = processes.of(call);
      const before = process.umask;
      process.umask = call.int(0) & 0o777;
      return before;
    },
  };
}

interface Opening {
  readonly at?: number;
  readonly flags: number;
  readonly mode: number;
}

function open(system: System, call: Call, { at, flags, mode }: Opening): Answer {
  if (flags & O.TMPFILE) {
    if (inodeOf(system, call, { at }).type !== S.DIR) fail('ENOTDIR');
    return new OpenFile(system, new Inode(S.REG | (mode & 0o777), { links: 0, isVolatile: true }), flags).handOver(
      flags,
    );
  }
  const isExclusive = flags & O.CREAT && flags & O.EXCL;
  const use = useOf(flags) === 'append' && flags & O.CREAT ? 'pass' : 'look';
  const place = placeOf(system, call, { at, flags: isExclusive || flags & O.NOFOLLOW ? AT.NOFOLLOW : 0, use });
  const { parent, name, inode } = place;
  if ((inode?.type ?? S.REG) === S.REG) system.used(parent.pathOf(name), useOf(flags));
  if (inode === undefined) {
    if (!(flags & O.CREAT)) fail('ENOENT');
    if (place.needsDirectory) fail('EISDIR');
    checkWritable(parent);
    const created = new Inode(S.REG | (mode & 0o7777 & ~system.processes.of(call).umask));
    return new OpenFile(system, system.tree.create(parent, name, created), flags).handOver(flags);
  }
  if (isExclusive) fail('EEXIST');
  if (flags & O.DIRECTORY && inode.type !== S.DIR) fail('ENOTDIR');
  if (inode.type === S.LNK && inode.object !== undefined && !(flags & O.NOFOLLOW)) return inode.object.install(flags);
  if (!(flags & O.PATH)) checkOpening(inode, flags);
  if (flags & O.TRUNC && inode.type === S.REG) system.tree.resize(inode, 0);
  if (/\.(?:so[.\d]*|jar)$/.test(inode.name)) system.loaded(inode);
  return new OpenFile(system, inode, flags).handOver(flags);
}

function useOf(flags: number): FileUse {
  if (flags & O.APPEND && !(flags & (O.EXCL | O.TRUNC)) && !mayRead(flags)) return 'append';
  return mayWrite(flags) || flags & O.CREAT ? 'change' : 'read';
}

export function checkOpening({ type, mode, name, realPath }: Inode, flags: number): void {
  if (type === S.LNK) fail('ELOOP');
  if (type === S.SOCK || (type === S.CHR && name === 'tty')) fail('ENXIO');
  if (type === S.DIR && (mayWrite(flags) || flags & O.CREAT)) fail('EISDIR');
  if ((mayRead(flags) && !(mode & 0o400)) || (mayWrite(flags) && !(mode & 0o200))) fail('EACCES');
  try {
    if (realPath !== undefined) accessSync(realPath, constants.R_OK);
  } catch {
    fail('EACCES');
  }
}

/** The positions of the two directories, if the call has them. */
interface TwoPaths {
  readonly from?: number;
  readonly to?: number;
  readonly flags: number;
}

function link(system: System, call: Call, { from, to, flags }: TwoPaths): 0 {
  const inode = inodeOf(system, call, { at: from, flags: flags & AT.FOLLOW ? flags : flags | AT.NOFOLLOW });
  const { parent, name } = freePlaceOf(system, call, { at: to, path: call.path(1) });
  if (inode.parent === undefined && inode.type === S.REG) unsupported('for a file that never had a name');
  if (inode.isVolatile !== parent.isVolatile) fail('EXDEV');
  if (inode.type === S.DIR) fail('EPERM');
  if (inode.links === 0) fail('ENOENT');
  system.used(parent.pathOf(name), 'change');
  system.tree.link(parent, name, inode);
  return 0;
}

const isWithin = (inode: Inode | undefined, top: Inode): boolean =>
  inode !== undefined && (inode === top || isWithin(inode.parent, top));

function rename(system: System, call: Call, { from, to, flags }: TwoPaths): 0 {
  if (flags & ~RENAME_NOREPLACE) unsupported(`with the flags ${flags}`);
  const source = placeOf(system, call, { at: from, flags: AT.NOFOLLOW });
  const target = placeOf(system, call, { at: to, path: call.path(1), flags: AT.NOFOLLOW });
  const inode = source.inode ?? fail('ENOENT');
  if (inode.isVolatile !== target.parent.isVolatile) fail('EXDEV');
  if ([source, target].some(({ name }) => name === '.' || name === '..')) fail('EBUSY');
  if (target.inode !== undefined && flags & RENAME_NOREPLACE) fail('EEXIST');
  if (target.needsDirectory && inode.type !== S.DIR) fail('ENOTDIR');
  if (target.inode === inode) return 0;
  if (isWithin(target.parent, inode)) fail('EINVAL');
  if (target.inode !== undefined && isWithin(source.parent, target.inode)) fail('ENOTEMPTY');
  if (target.inode !== undefined) checkRemoval(target.inode, inode.type === S.DIR, call);
  for (const { parent } of [source, target]) checkWritable(parent);
  system.used(target.parent.pathOf(target.name), 'change');
  system.tree.rename(inode, [source.parent, source.name], [target.parent, target.name]);
  return 0;
}

function remove(system: System, call: Call, { at, flags = 0 }: Lookup): 0 {
  if (flags & ~AT.REMOVEDIR) fail('EINVAL');
  const { parent, name, inode } = placeOf(system, call, { at, flags: AT.NOFOLLOW });
  if (flags !== 0 && name === '.') fail('EINVAL');
  checkRemoval(inode ?? fail('ENOENT'), flags !== 0, call);
  checkWritable(parent);
  system.used(parent.pathOf(name), 'change');
  system.tree.unlink(parent, name);
  return 0;
}

function checkRemoval(inode: Inode, asDirectory: boolean, call: Call): void {
  if (asDirectory !== (inode.type === S.DIR)) fail(asDirectory ? 'ENOTDIR' : 'EISDIR');
  if (asDirectory && inode.list(call).length > 0) fail('ENOTEMPTY');
}
