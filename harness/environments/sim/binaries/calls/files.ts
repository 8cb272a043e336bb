/** The calls on open files that the native layer leaves to the simulation: sizes, listings and locks. */
import { posix } from 'node:path';
import { type Answer, type Call, type CallTable, WAIT, withPaths } from '../call.ts';
import type { FileLock } from '../file-locks.ts';
import type { Inode } from '../inode.ts';
import { fail, O, PAGE, pack, padded, readLong, roundUp, S, unsupported } from '../linux.ts';
import { inodeOf } from '../lookup.ts';
import { mayRead, mayWrite, OpenFile } from '../open-file.ts';
import type { Process } from '../processes.ts';
import { type System, takeRoom } from '../system.ts';
import { checkOpening } from './names.ts';

const FALLOCATE = { KEEP_SIZE: 1, PUNCH_HOLE: 2, ZERO_RANGE: 16 } as const;
const FLOCK = { SHARED: 1, EXCLUSIVE: 2, NONBLOCKING: 4, UNLOCK: 8 } as const;
const RANGE = { READ: 0, WRITE: 1, UNLOCK: 2 } as const;
const ZEROS = new Uint8Array(16 * PAGE);

export function fileCalls(system: System): CallTable {
  const { objects, tree } = system;
  const resize = (inode: Inode, size: number): 0 => {
    if (size < 0 || inode.type !== S.REG) fail('EINVAL');
    tree.resize(inode, size);
    return 0;
  };
  const hint = (call: Call): 0 => objects.of(call, OpenFile, 'ESPIPE') && 0;
  return {
    truncate: withPaths([0], (call) => {
      const inode = inodeOf(system, call);
      checkOpening(inode, O.WRONLY);
      return resize(inode, call.long(1));
    }),
    ftruncate(call) {
      const { inode, flags } = objects.of(call, OpenFile);
      return mayWrite(flags) ? resize(inode, call.long(1)) : fail('EINVAL');
    },
    fallocate: (call) => allocate(system, call),
    getdents64: (call) => list(system, call),
    lseek(call) {
      const file = objects.of(call, OpenFile, 'ESPIPE');
      if (file.inode.type === S.DIR) file.position = call.long(1) + (call.int(2) === 0 ? 0 : file.position);
      return file.position;
    },
    flock: (call) => lockFile(system, call),
    refused: () => takeRoom(system),
    // These only make later calls faster. sync_file_range(2) promises no durability.
    fadvise64: hint,
    readahead: hint,
    sync_file_range: hint,
  };
}

function allocate(system: System, call: Call): 0 {
  const { objects, tree, channel } = system;
  const { inode, flags } = objects.of(call, OpenFile, 'ESPIPE');
  const [mode, start, end] = [call.int(1), call.long(2), call.long(2) + call.long(3)];
  const zeroes = mode & (FALLOCATE.PUNCH_HOLE | FALLOCATE.ZERO_RANGE);
  if (start < 0 || end <= start) fail('EINVAL');
  if (mode === FALLOCATE.PUNCH_HOLE) fail('EOPNOTSUPP');
  if (!mayWrite(flags)) fail('EBADF');
  if (mode & ~(zeroes | FALLOCATE.KEEP_SIZE) || inode.type !== S.REG)
    unsupported(`with the mode ${mode}`, 'EOPNOTSUPP');
  if (end > inode.size && inode.isOwn && !(mode & FALLOCATE.PUNCH_HOLE)) takeRoom(system);
  for (let at = start; zeroes && at < Math.min(end, inode.size); at += ZEROS.length) {
    const bytes = ZEROS.subarray(0, Math.min(end, inode.size) - at);
    channel.send('store', [inode.slot, at], bytes);
    tree.wrote(inode, at, bytes);
  }
  if (end > inode.size && !(mode & FALLOCATE.KEEP_SIZE)) tree.resize(inode, end);
  return 0;
}

/** Python lists the folder of its script to find modules. For `-m app`, that is the working directory. */
function scriptFolderOf({ program, words, directory }: Process): string | undefined {
  if (!program?.name.startsWith('python')) return undefined;
  const script = words.find((word, i) => i > 0 && !word.startsWith('-') && !/^-[WX]$/.test(words[i - 1] ?? ''));
  return script && posix.dirname(posix.resolve(directory.path, Buffer.from(script, 'latin1').toString()));
}

function list({ objects, processes, tree, used }: System, call: Call): number {
  const file = objects.of(call, OpenFile, 'ENOTDIR');
  const { inode } = file;
  if (inode.type !== S.DIR) fail('ENOTDIR');
  if (inode.links === 0) fail('ENOENT');
  call.isQuiet = !inode.isOwn;
  used(inode.path, inode.path === scriptFolderOf(processes.of(call)) ? 'search' : 'list');
  if (file.position === 0 || file.listing === undefined)
    file.listing = [['.', inode], ['..', inode.parent ?? inode], ...inode.list(call)];
  const records: Buffer[] = [];
  let total = 0;
  for (const [name, entry] of file.listing.slice(file.position)) {
    const size = roundUp(20 + Buffer.byteLength(name), 8);
    if (total + size > call.int(2)) break;
    records.push(pack('8821', tree.numberOf(entry), ++file.position, size, entry.type >> 12), padded(name, size - 19));
    total += size;
  }
  return total === 0 && file.position < file.listing.length
    ? fail('EINVAL')
    : call.write(1, Buffer.concat(records)) + total;
}

function take({ locks }: System, call: Call, wanted: FileLock, waits: boolean): Answer {
  if (locks.conflict(wanted) === undefined) {
    locks.lock(wanted);
    return 0;
  }
  if (!waits) fail('EAGAIN');
  return locks.waitFor(wanted, call.processId) ? WAIT : fail('EDEADLK');
}

function lockFile(system: System, call: Call): Answer {
  const owner = system.objects.of(call, OpenFile);
  const kind = call.int(1) & ~FLOCK.NONBLOCKING;
  if (kind !== FLOCK.SHARED && kind !== FLOCK.EXCLUSIVE && kind !== FLOCK.UNLOCK) fail('EINVAL');
  const wanted: FileLock = {
    inode: owner.inode,
    family: 'flock',
    owner,
    isExclusive: kind === FLOCK.EXCLUSIVE,
    start: 0,
    end: Infinity,
  };
  if (wanted.isExclusive) system.used(owner.inode.path, 'change');
  system.locks.unlock(wanted);
  return kind === FLOCK.UNLOCK ? 0 : take(system, call, wanted, kind === call.int(1));
}

/** The commands of `fcntl` for locks. */
export function lockRange(
  system: System,
  call: Call,
  action: 'test' | 'try' | 'wait',
  holder: 'process' | 'file',
): Answer {
  const file = system.objects.of(call, OpenFile, 'EBADF');
  const { inode, flags } = file;
  const given = call.read(2, 32);
  const [kind, length] = [given.readInt16LE(0), readLong(given, 16)];
  const from = readLong(given, 8) + ([0, call.offset, inode.size][given.readInt16LE(2)] ?? fail('EINVAL'));
  const [start, end] = length < 0 ? [from + length, from] : [from, from + (length || Infinity)];
  const isKnown = kind === RANGE.READ || kind === RANGE.WRITE || (kind === RANGE.UNLOCK && action !== 'test');
  if (start < 0 || !isKnown || (holder === 'file' && given.readInt32LE(24) !== 0)) fail('EINVAL');
  const owner = holder === 'file' ? file : call.processId;
  const wanted: FileLock = { inode, family: 'range', owner, isExclusive: kind === RANGE.WRITE, start, end };
  if (action === 'test') return call.write(2, described(system.locks.conflict(wanted)));
  if (kind === RANGE.UNLOCK) {
    system.locks.unlock(wanted);
    return 0;
  }
  return (wanted.isExclusive ? mayWrite : mayRead)(flags)
    ? take(system, call, wanted, action === 'wait')
    : fail('EBADF');
}

function described(lock: FileLock | undefined): Buffer {
  if (lock === undefined) return pack('2', RANGE.UNLOCK);
  const { isExclusive, start, end, owner } = lock;
  return pack(
    '8884',
    Number(isExclusive),
    start,
    end > Number.MAX_SAFE_INTEGER ? 0 : end - start,
    typeof owner === 'number' ? owner : -1,
  );
}
