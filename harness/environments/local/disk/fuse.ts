/**
 * The FUSE protocol: translates the requests of the Linux kernel into operations on the files of a disk. The structures
 * are those of `linux/fuse.h`, on little-endian machines. Optional requests that are missing here are refused with
 * ENOSYS, and the kernel does without them: it keeps the locks itself, for example.
 *
 * The kernel passes each write on at once, and those to memory-mapped files at `msync` and when the process ends. It
 * does not pass on `sync` and `syncfs`: sync-calls.ts gets those.
 */
import { isUtf8 } from 'node:buffer';
import { constants as files } from 'node:fs';
import { constants as system } from 'node:os';
import type { FaultyDisk } from './faulty-disk.ts';
import { FileError, type Inode, ROOT } from './files.ts';
import { LISTENER_NAME } from './sync-launch.ts';

const MAJOR = 7;
/** The last change of a structure that is used here. */
const MINOR = 31;
const HEADER_SIZE = 40;
const REPLY_HEADER_SIZE = 16;
const PAGE = 4096;
const MAX_NAME_BYTES = 255;
const MAX_WRITE = 256 * PAGE;
/** The largest request is a write. */
export const MAX_REQUEST = MAX_WRITE + PAGE;
/** ASYNC_READ, BIG_WRITES, ASYNC_DIO, PARALLEL_DIROPS and MAX_PAGES. */
const FEATURES = (1 << 0) | (1 << 5) | (1 << 15) | (1 << 18) | (1 << 22);
/**
 * Only the kernel changes the files, so it may remember names, attributes and contents for ever. After a power failure
 * the disk is mounted again.
 */
const VALID_S = 2 ** 31;
const KEEP_CACHE = 2;

const INIT = 26;
const FORGET = 2;
const INTERRUPT = 36;
const BATCH_FORGET = 42;

interface Request {
  readonly operation: number;
  readonly unique: bigint;
  readonly inode: number;
  readonly user: number;
  readonly group: number;
  readonly thread: number;
  /** Valid only until the next request is read. */
  readonly body: Buffer;
}

type Reply = Uint8Array | Promise<Uint8Array>;
type Operation = (disk: FaultyDisk, request: Request) => Reply;

/** Answers one request. `send` gets the parts of the reply, now or when a sync has ended. */
export function serve(disk: FaultyDisk, message: Buffer, send: (reply: readonly Uint8Array[]) => void): void {
  const request = readRequest(message);
  const { operation, unique, body } = request;
  const answer = (error: number, content: Uint8Array = EMPTY): void => {
    const size = REPLY_HEADER_SIZE + content.length;
    const header = new Struct(REPLY_HEADER_SIZE).u32(size).u32(error === 0 ? 0 : 2 ** 32 - error);
    send([header.u64(unique).bytes, content]);
  };
  const refuse = (error: unknown): void => {
    if (!(error instanceof FileError)) throw error;
    answer(system.errno[error.code]);
  };
  if (operation === FORGET) disk.files.forget(request.inode, u64(body, 0));
  else if (operation === BATCH_FORGET) forgetAll(disk, body);
  // A sync cannot be interrupted, as on a real disk.
  else if (operation !== INTERRUPT) {
    try {
      const reply = execute(disk, request);
      if (reply instanceof Promise) reply.then((content) => answer(0, content)).catch(refuse);
      else answer(0, reply);
    } catch (error) {
      refuse(error);
    }
  }
}

/** The reply waits if the request is the event of a fault. */
function execute(disk: FaultyDisk, request: Request): Reply {
  const before = disk.watch.hold;
  const reply = (OPERATIONS[request.operation] ?? unsupported)(disk, request);
  const { hold } = disk.watch;
  // The runner writes files, too, and could not end the hold while it waits.
  if (hold === before || hold === undefined || request.thread === process.ppid) return reply;
  return Promise.all([reply, hold.callReturns]).then(([content]) => content);
}

const FUSE_FSYNC_FDATASYNC = 1;

const OPERATIONS: { readonly [operation: number]: Operation } = {
  // LOOKUP
  1(disk, { inode, thread, body }) {
    const name = nameIn(body, 0);
    const lookUp = () => entryOf(disk.files.lookUp(inode, name));
    if (disk.onListener === undefined || !name.startsWith(LISTENER_NAME)) return lookUp();
    return disk.onListener(thread, Number(name.slice(LISTENER_NAME.length))).then(lookUp);
  },
  // GETATTR
  3: ({ files }, { inode }) => attributesOf(files.find(inode)),
  // SETATTR
  4: setAttributes,
  // READLINK
  5: ({ files }, { inode }) => bytesOf(files.find(inode).target),
  // SYMLINK: the new name, and the target
  6(disk, request) {
    const name = nameIn(request.body, 0);
    const target = textIn(request.body, bytesOf(name).length + 1);
    return entryOf(create(disk, request, { name, mode: files.S_IFLNK | 0o777, target }));
  },
  // MKNOD
  8: (disk, request) => entryOf(create(disk, request, { name: nameIn(request.body, 16), mode: u32(request.body, 0) })),
  // MKDIR
  9: (disk, request) =>
    entryOf(create(disk, request, { name: nameIn(request.body, 8), mode: files.S_IFDIR | u32(request.body, 0) })),
  // UNLINK and RMDIR
  10: (disk, request) => remove(disk, request, false),
  11: (disk, request) => remove(disk, request, true),
  // RENAME and RENAME2
  12: (disk, request) => rename(disk, request, { flags: 0, namesAt: 8 }),
  45: (disk, request) => rename(disk, request, { flags: u32(request.body, 8), namesAt: 16 }),
  // LINK
  13: (disk, { inode, body }) => entryOf(disk.use((all) => all.link(inode, nameIn(body, 8), u64(body, 0)))),
  // OPENDIR. OPEN is missing, so that the kernel opens files by itself.
  27: ({ files }) => new Struct(16).u64(files.openListing()).bytes,
  // READ
  15({ files }, { inode, body }) {
    const position = u64(body, 8);
    return files.find(inode).content.copy(position, position + u32(body, 16));
  },
  // WRITE
  16(disk, { inode, thread, body }) {
    const [start, size] = [u64(body, 8), u32(body, 16)];
    disk.use((all) => all.write(inode, start, body.subarray(40, 40 + size)));
    const reply = new Struct(8).u32(size).bytes;
    const flags = u32(body, 32);
    if ((flags & files.O_DSYNC) === 0) return reply;
    const pages = disk.syncRanges.wroteThrough(thread, { start, end: start + size });
    // Only a write with O_DIRECT can be asynchronous.
    const getsSync = disk.syncRanges.syncsAfterWrites && (flags & files.O_DIRECT) === 0;
    return getsSync ? reply : disk.writeThrough(inode, pages).then(() => reply);
  },
  // STATFS
  17: ({ isFull }) => statistics(isFull),
  // RELEASE, for files that CREATE has opened, and RELEASEDIR
  18: () => EMPTY,
  29({ files }, { body }) {
    files.closeListing(u64(body, 0));
    return EMPTY;
  },
  // FLUSH, which comes with each `close`. Other disks save this round trip.
  25({ files, fileSystem }, { inode }) {
    if (fileSystem !== 'ext4') unsupported();
    files.closed(inode);
    return EMPTY;
  },
  // FSYNC and FSYNCDIR
  async 20(disk, request) {
    const onlyData = (u32(request.body, 8) & FUSE_FSYNC_FDATASYNC) !== 0;
    await disk.sync(request.inode, await disk.syncRanges.of(request, { onlyData }));
    return EMPTY;
  },
  30: (disk, { inode }) => disk.sync(inode).then(() => EMPTY),
  [INIT]: (_, { body }) => greeting(body),
  // READDIR
  28: list,
  // CREATE
  35(disk, request) {
    const inode = create(disk, request, { name: nameIn(request.body, 16), mode: u32(request.body, 4) });
    return Buffer.concat([entryOf(inode), new Struct(16).u64(0).u32(KEEP_CACHE).bytes]);
  },
  // FALLOCATE
  43: allocate,
};

function unsupported(): never {
  throw new FileError('ENOSYS');
}

function readRequest(message: Buffer): Request {
  return {
    operation: u32(message, 4),
    unique: message.readBigUInt64LE(8),
    inode: u64(message, 16),
    user: u32(message, 24),
    group: u32(message, 28),
    thread: u32(message, 32),
    body: message.subarray(HEADER_SIZE),
  };
}

function greeting(body: Buffer): Uint8Array {
  const maxReadahead = u32(body, 8);
  const features = u32(body, 12) & FEATURES;
  const reply = new Struct(64).u32(MAJOR).u32(MINOR).u32(maxReadahead).u32(features);
  // The limits of background requests, the size of writes, and the resolution of times in nanoseconds.
  return reply
    .u16(64)
    .u16(48)
    .u32(MAX_WRITE)
    .u32(1e6)
    .u16(MAX_WRITE / PAGE).bytes;
}

function forgetAll(disk: FaultyDisk, body: Buffer): void {
  for (let i = 0; i < u32(body, 0); i++) disk.files.forget(u64(body, 8 + 16 * i), u64(body, 16 + 16 * i));
}

interface Creation {
  readonly name: string;
  readonly mode: number;
  readonly target?: string;
}

function create(disk: FaultyDisk, { inode, user, group }: Request, { name, ...file }: Creation): Inode {
  return disk.use((all) => all.create(inode, name, { ...file, user, group }));
}

function remove({ files }: FaultyDisk, { inode, body }: Request, isDirectory: boolean): Uint8Array {
  files.remove(inode, nameIn(body, 0), isDirectory);
  return EMPTY;
}

const KEEP_OTHER = 1;

function rename(
  { files }: FaultyDisk,
  { inode, body }: Request,
  { flags, namesAt }: { readonly flags: number; readonly namesAt: number },
): Uint8Array {
  // The other flags exchange two names, or leave a mark for overlays.
  if ((flags & ~KEEP_OTHER) !== 0) throw new FileError('EINVAL');
  const from = nameIn(body, namesAt);
  const to = nameIn(body, namesAt + bytesOf(from).length + 1);
  files.rename([inode, from], [u64(body, 0), to], flags === KEEP_OTHER);
  return EMPTY;
}

/** The bits that say which attributes to set. */
const [SET_MODE, SET_USER, SET_GROUP, SET_SIZE, SET_TIME, SET_PRESENT_TIME] = [1, 2, 4, 8, 32, 256];

function setAttributes(disk: FaultyDisk, { inode, body }: Request): Uint8Array {
  const which = u32(body, 0);
  const isSet = (bit: number): boolean => (which & bit) !== 0;
  if (isSet(SET_SIZE)) disk.use((all) => all.resize(inode, u64(body, 16)));
  const { mode } = disk.files.find(inode).attributes;
  disk.files.setAttributes(inode, {
    ...(isSet(SET_MODE) && { mode: (mode & files.S_IFMT) | (u32(body, 68) & ~files.S_IFMT) }),
    ...(isSet(SET_USER) && { user: u32(body, 76) }),
    ...(isSet(SET_GROUP) && { group: u32(body, 80) }),
    ...(isSet(SET_TIME) && { modifiedMs: Number(body.readBigInt64LE(40)) * 1000 + Math.floor(u32(body, 60) / 1e6) }),
    ...(isSet(SET_PRESENT_TIME) && { modifiedMs: Date.now() }),
  });
  return attributesOf(disk.files.find(inode));
}

const [KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE] = [1, 2, 16];

/** Reserves space, or replaces a part of the file by zeros. */
function allocate(disk: FaultyDisk, { inode, body }: Request): Uint8Array {
  const [start, length, mode] = [u64(body, 8), u64(body, 16), u32(body, 24)];
  if ((mode & ~(KEEP_SIZE | PUNCH_HOLE | ZERO_RANGE)) !== 0) throw new FileError('EOPNOTSUPP');
  const { content } = disk.files.find(inode);
  const end = start + length;
  disk.use((all) => {
    if ((mode & KEEP_SIZE) === 0 && end > content.length) all.resize(inode, end);
    if ((mode & (PUNCH_HOLE | ZERO_RANGE)) === 0) return;
    for (const [position, bytes] of content.dataIn(start, end))
      all.write(inode, position, new Uint8Array(bytes.length));
  });
  return EMPTY;
}

const ENTRY_SIZE = 24;

function list({ files }: FaultyDisk, { inode: directory, body }: Request): Buffer {
  const records: Uint8Array[] = [];
  let left = u32(body, 16);
  for (const { name, inode, next } of files.list(directory, { handle: u64(body, 0), position: u64(body, 8) })) {
    const bytes = bytesOf(name);
    const record = new Struct(Math.ceil((ENTRY_SIZE + bytes.length) / 8) * 8);
    record
      .u64(inode.number)
      .u64(next)
      .u32(bytes.length)
      .u32(inode.attributes.mode >>> 12);
    record.bytes.set(bytes, ENTRY_SIZE);
    left -= record.bytes.length;
    if (left < 0) break;
    records.push(record.bytes);
  }
  return Buffer.concat(records);
}

function statistics(isFull: boolean): Uint8Array {
  const [blocks, files] = [2 ** 28, 2 ** 24];
  const free = isFull ? 0 : blocks / 2;
  return new Struct(80).u64(blocks).u64(free).u64(free).u64(files).u64(files).u32(PAGE).u32(MAX_NAME_BYTES).u32(PAGE)
    .bytes;
}

/** The answer to a lookup, which the kernel will forget some time. */
function entryOf(inode: Inode): Uint8Array {
  inode.lookups++;
  const validity = new Struct(128).u64(inode.number).u64(0).u64(VALID_S).u64(VALID_S).u64(0);
  return appendAttributes(validity, inode).bytes;
}

const attributesOf = (inode: Inode): Uint8Array => appendAttributes(new Struct(104).u64(VALID_S).u64(0), inode).bytes;

function appendAttributes(struct: Struct, { number, type, target, content, links, attributes }: Inode): Struct {
  const { mode, user, group, modifiedMs } = attributes;
  const size = type === 'symlink' ? bytesOf(target).length : content.length;
  const seconds = Math.floor(modifiedMs / 1000);
  const nanoseconds = Math.floor(modifiedMs - seconds * 1000) * 1e6;
  struct
    .u64(number)
    .u64(size)
    .u64(Math.ceil(size / 512));
  // The times of the last access, of the last change of the content, and of the last change of anything.
  for (let i = 0; i < 3; i++) struct.u64(seconds);
  for (let i = 0; i < 3; i++) struct.u32(nanoseconds);
  // Programs know that a directory with one link does not tell how many directories are in it.
  return struct
    .u32(mode)
    .u32(number === ROOT ? 1 : links)
    .u32(user)
    .u32(group)
    .u32(0)
    .u32(PAGE);
}

const EMPTY = new Uint8Array(0);

const u32 = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at);
/** Positions, sizes, times and inodes are small enough for a number. */
const u64 = (bytes: Buffer, at: number): number => u32(bytes, at) + u32(bytes, at + 4) * 2 ** 32;

/** Linux allows any bytes in a name. One that is not UTF-8 is kept byte by byte, after this mark that no name can have. */
const RAW = '\0';

function textIn(body: Buffer, at: number): string {
  const bytes = body.subarray(at, body.indexOf(0, at));
  return isUtf8(bytes) ? bytes.toString() : RAW + bytes.toString('latin1');
}

const bytesOf = (text: string): Buffer =>
  text.startsWith(RAW) ? Buffer.from(text.slice(1), 'latin1') : Buffer.from(text);

function nameIn(body: Buffer, at: number): string {
  if (body.indexOf(0, at) - at > MAX_NAME_BYTES) throw new FileError('ENAMETOOLONG');
  return textIn(body, at);
}

/** A structure that is filled field by field. The rest is zero. */
class Struct {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  #end = 0;

  constructor(size: number) {
    this.bytes = new Uint8Array(size);
    this.#view = new DataView(this.bytes.buffer);
  }

  u16(value: number): this {
    this.#view.setUint16(this.#end, value, true);
    this.#end += 2;
    return this;
  }

  u32(value: number): this {
    this.#view.setUint32(this.#end, value, true);
    this.#end += 4;
    return this;
  }

  u64(value: number | bigint): this {
    this.#view.setBigUint64(this.#end, BigInt(value), true);
    this.#end += 8;
    return this;
  }
}
