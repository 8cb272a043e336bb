/** The constants and structures of Linux on x86-64 that several calls use, and the ways in which a call fails. */
import { constants } from 'node:os';
import { NS_PER_S } from '../../../core/time.ts';

export const O = {
  ACCESS: 3,
  RDONLY: 0,
  WRONLY: 1,
  RDWR: 2,
  CREAT: 0x40,
  EXCL: 0x80,
  NOCTTY: 0x100,
  TRUNC: 0x200,
  APPEND: 0x400,
  NONBLOCK: 0x800,
  LARGEFILE: 0x8000,
  DIRECTORY: 0x1_0000,
  NOFOLLOW: 0x2_0000,
  CLOEXEC: 0x8_0000,
  PATH: 0x20_0000,
  TMPFILE: 0x40_0000,
} as const;
export const S = {
  TYPE: 0xf000,
  FIFO: 0x1000,
  CHR: 0x2000,
  DIR: 0x4000,
  REG: 0x8000,
  LNK: 0xa000,
  SOCK: 0xc000,
} as const;
export const AT = { FDCWD: -100, NOFOLLOW: 0x100, REMOVEDIR: 0x200, FOLLOW: 0x400, EMPTY_PATH: 0x1000 } as const;
export const POLL = { IN: 1, OUT: 4, ERR: 8, HUP: 0x10, RDHUP: 0x2000 } as const;
export const MSG = { PEEK: 2, DONTWAIT: 0x40, NOSIGNAL: 0x4000 } as const;
export const MAP = { SHARED: 1, PRIVATE: 2, FIXED: 0x10, ANONYMOUS: 0x20 } as const;
export const PROT = { READ: 1, WRITE: 2, EXEC: 4 } as const;
export const SIGNALS = constants.signals;
export const PAGE = 4096;

/** The machine that every program sees. Its one user owns all files. */
export const MACHINE = { user: 1000, processors: 2, memory: 2 ** 32, disk: 2 ** 38, release: '6.1.0' } as const;
export const STACK = { end: 0x5fff_0000_0000, size: 2 ** 23 } as const;

export type ErrorCode = keyof typeof constants.errno;
export const errorOf = (code: ErrorCode): number => -constants.errno[code];

export class CallFailed extends Error {
  readonly result: number;
  /** Set if Linux would not have failed. It follows the name of the call: `with the flags 4`. */
  readonly gap: string | undefined;

  constructor(code: ErrorCode, gap?: string) {
    super(code);
    this.result = errorOf(code);
    this.gap = gap;
  }
}

/** Calls fail often, and a new error would take a stack trace each time. */
const failures = new Map<ErrorCode, CallFailed>();

export function fail(code: ErrorCode): never {
  if (!failures.has(code)) failures.set(code, new CallFailed(code));
  throw failures.get(code);
}

export function unsupported(form: string, code: ErrorCode = 'EINVAL'): never {
  throw new CallFailed(code, form);
}

/** Exact up to 2^53, which holds for addresses, sizes and monotonic times. */
export const readLong = (bytes: Buffer, at = 0): number => bytes.readInt32LE(at + 4) * 2 ** 32 + bytes.readUInt32LE(at);

export function writeLong(bytes: Buffer, value: number | bigint, at: number): void {
  if (typeof value === 'bigint') bytes.writeBigInt64LE(value, at);
  else {
    bytes.writeInt32LE(value | 0, at);
    bytes.writeInt32LE(Math.floor(value / 2 ** 32) | 0, at + 4);
  }
}

/** A structure whose `layout` has the size of each field, such as `448`. Fields without a value are zero. */
export function pack(layout: string, ...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(8 * layout.length);
  let end = 0;
  for (let index = 0; index < layout.length; end += Number(layout[index++])) writeLong(bytes, values[index] ?? 0, end);
  return bytes.subarray(0, end);
}

export const longs = (...values: readonly number[]): Buffer => pack('8'.repeat(values.length), ...values);

/** A text in a field of this size, which ends with a null byte. */
export function padded(text: string, size = Buffer.byteLength(text) + 1): Buffer {
  const bytes = Buffer.alloc(size);
  bytes.write(text, 0, size - 1);
  return bytes;
}

export const textIn = (bytes: Buffer): string => bytes.toString().split('\0', 1).join('');
export const roundUp = (size: number, unit: number): number => Math.ceil(size / unit) * unit;

/** The fields of a timespec, or of a timeval if the unit is 1000. */
export const timeFields = (ns: number, unitNs = 1): [number, number] => [
  Math.floor(ns / NS_PER_S),
  Math.floor((ns % NS_PER_S) / unitNs),
];

export function readTime(bytes: Buffer, at: number, unitNs = 1): number {
  const [seconds, ns] = [readLong(bytes, at), readLong(bytes, at + 8) * unitNs];
  return seconds < 0 || ns < 0 || ns >= NS_PER_S ? fail('EINVAL') : seconds * NS_PER_S + ns;
}

/** For the calls that set users and groups. With real processes, root may choose others. */
export const keepsUser = (...ids: readonly number[]): 0 =>
  ids.every((id) => id === -1 || id === MACHINE.user) ? 0 : unsupported('for another user', 'EPERM');
