/**
 * Reads the table of functions that a Go program keeps for its stack traces, also if it is stripped. The layouts are
 * `pcHeader`, `moduledata` and `_func` in runtime/symtab.go, from Go 1.18 on.
 */
import { longs, readLong } from '../linux.ts';
import type { CodeFile, CodeFunction } from './code-file.ts';

/** The start of the table, without the first byte, which is its version. */
const MAGIC = Buffer.from('ffffff00000108', 'hex');
const VERSIONS = [0xf0, 0xf1];
const HEADER = { size: 72, countAt: 8, namesAt: 32, functionsAt: 64 } as const;
const MODULE = { firstCodeAt: 160, textAt: 176 } as const;

/** The offsets of the table and of the module in the file, and the address of the code. */
export interface TablePlace {
  readonly header: number;
  readonly module: number;
  readonly text: number;
}

/** Empty for any other program. */
export function goFunctions(file: CodeFile): readonly CodeFunction[] {
  const place = goTablePlace(file);
  if (place === undefined) return [];
  const [{ bytes }, { header, text }] = [file, place];
  const [names, functions] = [readLong(bytes, header + HEADER.namesAt), readLong(bytes, header + HEADER.functionsAt)];
  const word = (offset: number): number => bytes.readUInt32LE(header + functions + offset);
  return Array.from({ length: readLong(bytes, header + HEADER.countAt) }, (_, index) => ({
    start: text + word(8 * index),
    end: text + word(8 * index + 8),
    name: file.textAt(header + names + word(word(8 * index + 4) + 4)),
  }));
}

/** It searches the bytes, because the table has no section of its own in some programs. */
export function goTablePlace(file: CodeFile): TablePlace | undefined {
  const { bytes } = file;
  for (let at = bytes.indexOf(MAGIC, 1); at > 0; at = bytes.indexOf(MAGIC, at + 1)) {
    const [header, address] = [at - 1, file.addressOf(at - 1)];
    if (address === undefined || !VERSIONS.includes(bytes.readUInt8(header)) || header + HEADER.size > bytes.length)
      continue;
    const [names, functions] = [readLong(bytes, header + HEADER.namesAt), readLong(bytes, header + HEADER.functionsAt)];
    // The module begins with pointers to the table and to its names. Since Go 1.26, only it has the start of the code.
    const module = names > 0 && names < bytes.length ? bytes.indexOf(longs(address, address + names)) : -1;
    if (module < 0) continue;
    const text = readLong(bytes, module + MODULE.textAt);
    // A later release may move these fields, and breakpoints at wrong addresses would break the program.
    if (readLong(bytes, module + MODULE.firstCodeAt) === text + bytes.readUInt32LE(header + functions))
      return { header, module, text };
  }
  return undefined;
}
