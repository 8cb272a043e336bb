/** Reads the headers of a program, and builds the stack with which it starts, as the System V ABI for x86-64 says. */
import { fail, longs, MACHINE, PAGE, PROT, readLong, STACK, unsupported } from './linux.ts';
import type { OpenFile } from './open-file.ts';
import { VDSO_ADDRESS } from './protocol.ts';

const [X86_64, IS_MOVABLE, HEADER_SIZE] = [62, 3, 56];
const SEGMENT = { LOAD: 1, INTERPRETER: 3 } as const;

export interface Segment {
  readonly address: number;
  readonly offset: number;
  readonly fileSize: number;
  readonly size: number;
  readonly protection: number;
}

export interface Elf {
  readonly file: OpenFile;
  readonly base: number;
  readonly entry: number;
  readonly segments: readonly Segment[];
  readonly headers: { readonly address: number; readonly count: number };
  readonly interpreter: string | undefined;
}

/** `start` is the first page of the file. `place` is its address, if it can have any. */
export function elfOf(file: OpenFile, start: Buffer, place: number): Elf {
  if (start.length < 64 || start.toString('latin1', 0, 4) !== '\x7fELF') fail('ENOEXEC');
  if (start[4] !== 2 || start.readUInt16LE(18) !== X86_64) unsupported('for a program of another processor', 'ENOEXEC');
  const bytesAt = (at: number, size: number): Buffer => {
    if (at < 0 || size < 0 || size > 16 * PAGE || at + size > file.inode.size) fail('ENOEXEC');
    return at + size <= start.length ? start.subarray(at, at + size) : file.fetch(at, size);
  };
  const [base, tableAt, count] = [
    start.readUInt16LE(16) === IS_MOVABLE ? place : 0,
    readLong(start, 32),
    start.readUInt16LE(56),
  ];
  const table = bytesAt(tableAt, count * HEADER_SIZE);
  const all = Array.from({ length: count }, (_, index) => {
    const header = table.subarray(index * HEADER_SIZE);
    const flags = header.readUInt32LE(4);
    return {
      type: header.readUInt32LE(0),
      protection: PROT.READ | (flags & 2 ? PROT.WRITE : 0) | (flags & 1 ? PROT.EXEC : 0),
      offset: readLong(header, 8),
      address: base + readLong(header, 16),
      fileSize: readLong(header, 32),
      size: readLong(header, 40),
    };
  });
  const segments = all.filter(({ type, size }) => type === SEGMENT.LOAD && size > 0);
  const named = all.find(({ type }) => type === SEGMENT.INTERPRETER);
  const holder = segments.find(({ offset, fileSize }) => tableAt >= offset && tableAt < offset + fileSize);
  return {
    file,
    base,
    entry: base + readLong(start, 24),
    segments,
    headers: { address: holder === undefined ? 0 : holder.address + tableAt - holder.offset, count },
    interpreter: named && bytesAt(named.offset, named.fileSize).toString().split('\0')[0],
  };
}

interface Start {
  readonly program: Elf;
  readonly interpreter: Elf | undefined;
  readonly path: string;
  /** Each character is one byte. */
  readonly words: readonly string[];
  readonly variables: readonly string[];
  readonly random: Uint8Array;
}

/** The texts get a multiple of this, so that a longer path does not move the stack. */
const TEXTS_UNIT = 4 * PAGE;

export function firstStack({ program, interpreter, path, words, variables, random }: Start): {
  address: number;
  bytes: Buffer;
} {
  const texts = [...words, ...variables, Buffer.from(path).toString('latin1'), 'x86_64'];
  const data = Buffer.concat([random, Buffer.from(`${texts.join('\0')}\0`, 'latin1')]);
  const dataAt = STACK.end - Math.ceil((data.length + 8) / TEXTS_UNIT) * TEXTS_UNIT;
  let next = dataAt + random.length;
  const pointers = texts.map(({ length }) => {
    next += length + 1;
    return next - length - 1;
  });
  const [pathAt = 0, platformAt = 0] = pointers.slice(-2);
  const auxiliary = {
    PHDR: [3, program.headers.address],
    PHENT: [4, HEADER_SIZE],
    PHNUM: [5, program.headers.count],
    PAGESZ: [6, PAGE],
    BASE: [7, interpreter?.base ?? 0],
    ENTRY: [9, program.entry],
    IDS: [11, 12, 13, 14].flatMap((type) => [type, MACHINE.user]),
    PLATFORM: [15, platformAt],
    CLKTCK: [17, 100],
    SECURE: [23, 0],
    RANDOM: [25, dataAt],
    EXECFN: [31, pathAt],
    SYSINFO_EHDR: [33, VDSO_ADDRESS],
    MINSIGSTKSZ: [51, PAGE],
    NULL: [0, 0],
  };
  const vectors = [words.length, ...pointers.slice(0, words.length), 0, ...pointers.slice(words.length, -2), 0];
  const head = longs(...vectors, ...Object.values(auxiliary).flat(), ...(vectors.length % 2 === 0 ? [] : [0]));
  return { address: dataAt - head.length, bytes: Buffer.concat([head, data]) };
}
