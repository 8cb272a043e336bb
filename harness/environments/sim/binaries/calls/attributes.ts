/** The calls that read and set the attributes of files. */
import { NS_PER_MS } from '../../../../core/time.ts';
import { type Call, type CallTable, withPaths } from '../call.ts';
import { Inode } from '../inode.ts';
import { AT, fail, keepsUser, longs, MACHINE, PAGE, pack, readLong, roundUp, S } from '../linux.ts';
import { inodeOf } from '../lookup.ts';
import type { OpenObject } from '../objects.ts';
import { OpenFile } from '../open-file.ts';
import type { System } from '../system.ts';

const { user } = MACHINE;
const [UTIME_NOW, UTIME_OMIT] = [2 ** 30 - 1, 2 ** 30 - 2];
const [EXT4, STATX_BASIC_STATS] = [0xef53, 0x7ff];
const DEVICES: { readonly [name: string]: number } = {
  null: 0x103,
  zero: 0x105,
  full: 0x107,
  random: 0x108,
  urandom: 0x109,
};

/** `next` is the position of the first argument behind the file. */
type OnFile = (call: Call, inode: Inode, next: number) => number;

const inodeOfObject = (object: OpenObject): Inode =>
  object instanceof OpenFile
    ? object.inode
    : new Inode(object.fileType | 0o600, { shownNumber: object.index + 1, isVolatile: true });

/** The four ways in which a call names its file. */
function formsOf(system: System) {
  const opened = (call: Call): Inode => {
    const inode = inodeOfObject(system.objects.at(call.objectAt(0)));
    call.isQuiet = !inode.isOwn;
    return inode;
  };
  const named = (call: Call, flags: number, at?: number): Inode => {
    if (flags & AT.EMPTY_PATH && call.path() === '' && call.int(0) !== AT.FDCWD) return opened(call);
    const inode = inodeOf(system, call, { at, flags });
    return inode.type === S.LNK && inode.object && !(flags & AT.NOFOLLOW) ? inodeOfObject(inode.object) : inode;
  };
  return {
    byFd: (act: OnFile) => (call: Call) => act(call, opened(call), 1),
    byPath: (act: OnFile) => withPaths([0], (call) => act(call, named(call, 0), 1)),
    byLink: (act: OnFile) => withPaths([0], (call) => act(call, named(call, AT.NOFOLLOW), 1)),
    at: (act: OnFile, flagsOf: (call: Call) => number = () => 0) =>
      withPaths([1], (call) => act(call, named(call, flagsOf(call), 0), 2)),
  };
}

export function attributeCalls(system: System): CallTable {
  const { byFd, byPath, byLink, at } = formsOf(system);
  const stat: OnFile = (call, inode, next) => call.write(next, statOf(statusOf(system, inode)));
  const statfs: OnFile = (call) => {
    const [blocks, files] = [MACHINE.disk / PAGE, 2 ** 24];
    const free = system.host.incarnation.host.disk.isFull ? 0 : 0.75 * blocks;
    return call.write(1, longs(EXT4, PAGE, blocks, free, free, files, files / 2, 1, 255, PAGE, 0x20, 0, 0, 0, 0));
  };
  const chmod: OnFile = (call, inode, next) => {
    system.tree.setAttributes(inode, { mode: inode.type | (call.int(next) & 0o7777) });
    return 0;
  };
  const noAttribute: OnFile = () => fail('ENODATA');
  return {
    stat: byPath(stat),
    lstat: byLink(stat),
    fstat: byFd(stat),
    newfstatat: at(stat, (call) => call.int(3)),
    statx: at(
      (call, inode) => call.write(4, statxOf(statusOf(system, inode))),
      (call) => call.int(2),
    ),
    statfs: byPath(statfs),
    fstatfs: byFd(statfs),
    access: byPath(access),
    faccessat: at(access),
    faccessat2: at(access, (call) => call.int(3)),
    readlink: byLink(readlink),
    readlinkat: at(readlink, () => AT.NOFOLLOW | AT.EMPTY_PATH),
    chmod: byPath(chmod),
    fchmod: byFd(chmod),
    fchmodat: at(chmod),
    fchmodat2: at(chmod, (call) => call.int(3)),
    chown: byPath(chown),
    lchown: byLink(chown),
    fchown: byFd(chown),
    fchownat: at(chown, (call) => call.int(4)),
    utimensat: at(
      (call, inode) => setTimes(system, call, inode),
      (call) => call.int(3) | AT.EMPTY_PATH,
    ),
    // No file has extended attributes, because none can be set.
    getxattr: byPath(noAttribute),
    lgetxattr: byLink(noAttribute),
    fgetxattr: byFd(noAttribute),
    listxattr: byPath(() => 0),
    llistxattr: byLink(() => 0),
    flistxattr: byFd(() => 0),
  };
}

const access: OnFile = (call, { mode }, next) => (call.int(next) & ~(mode >> 6) & 7 ? fail('EACCES') : 0);
const chown: OnFile = (call, _inode, next) => keepsUser(call.int(next), call.int(next + 1));

const readlink: OnFile = (call, { type, target }, next) => {
  if (type !== S.LNK || call.int(next + 1) <= 0) fail('EINVAL');
  const bytes = Buffer.from(target).subarray(0, call.int(next + 1));
  return call.write(next, bytes) + bytes.length;
};

const fieldsOf = (ms: number): readonly [number, number] => [
  Math.floor(ms / 1000),
  Math.floor((ms % 1000) * NS_PER_MS),
];

function setTimes(system: System, call: Call, inode: Inode): 0 {
  const given = call.long(2) === 0 ? longs(0, UTIME_NOW, 0, UTIME_NOW) : call.read(2, 32);
  const timeAt = (at: number, before: readonly [number, number]): readonly [number, number] => {
    const ns = readLong(given, at + 8);
    if (ns === UTIME_OMIT) return before;
    if (ns === UTIME_NOW) return fieldsOf(system.wallMs());
    return ns < 0 || ns >= 1e9 ? fail('EINVAL') : [readLong(given, at), ns];
  };
  const before = statusOf(system, inode);
  const modified = timeAt(16, before.modified);
  inode.givenTimes = [timeAt(0, before.accessed), modified];
  system.tree.setAttributes(inode, { modifiedMs: modified[0] * 1000 + modified[1] / NS_PER_MS });
  return 0;
}

function statusOf({ tree }: System, inode: Inode) {
  const { mode, links, type, givenTimes } = inode;
  const [size, changed] = [type === S.DIR ? PAGE : inode.size, fieldsOf(inode.modifiedMs)];
  const [accessed = changed, modified = changed] = givenTimes;
  const [disk, device] = [inode.isVolatile ? 2 : 1, (type === S.CHR && DEVICES[inode.name]) || 0];
  return {
    mode,
    links,
    size,
    blocks: roundUp(size, PAGE) / 512,
    number: tree.numberOf(inode),
    disk,
    device,
    accessed,
    modified,
  };
}

type Status = ReturnType<typeof statusOf>;

const statOf = ({ disk, number, links, mode, device, size, blocks, accessed, modified }: Status): Buffer =>
  Buffer.concat([
    pack('8884444', disk, number, links, mode, user, user),
    longs(device, size, PAGE, blocks, ...accessed, ...modified, ...modified, 0, 0, 0),
  ]);

const statxOf = ({ disk, number, links, mode, device, size, blocks, accessed, modified }: Status): Buffer =>
  Buffer.concat(
    [
      pack('4484444', STATX_BASIC_STATS, PAGE, 0, links, user, user, mode),
      longs(number, size, blocks, 0, ...accessed, 0, 0, ...modified, ...modified),
      pack('4444', device >> 8, device & 255, 0, disk),
    ],
    256,
  );
