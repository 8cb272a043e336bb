/** Lists the callers of a thread that is in a call: by the unwind tables of its code, and else by frame pointers, as in Go. */
import type { CodeAddress } from '../../../environment.ts';
import { readLong } from '../linux.ts';
import type { Region } from '../memory-map.ts';
import type { System } from '../system.ts';
import { type FrameRule, frameRuleAt, type Peek } from './unwind-table.ts';

export interface Registers {
  /** The address after the instruction that made the call. */
  readonly code: number;
  readonly stack: number;
  readonly frame: number;
}

const MAX_CALLERS = 32;
const BY_FRAME_POINTER: FrameRule = { base: 'frame', size: 16, savedFrameAt: -16 };
const ELF = { headerSize: 64, segmentsAt: 32, countAt: 56, segmentSize: 56, addressAt: 16 } as const;
const SEGMENT = { LOAD: 1, UNWIND_INDEX: 0x6474e550 } as const;

/** The innermost comes first. The list ends at code without a file, such as that of a just-in-time compiler. */
export const callersOf = (system: System, regions: readonly Region[], innermost: Registers): readonly CodeAddress[] =>
  walk(peekIn(system), regions, innermost, MAX_CALLERS);

export function walk(
  peek: Peek,
  regions: readonly Region[],
  innermost: Registers,
  most: number,
): readonly CodeAddress[] {
  const callers: CodeAddress[] = [];
  try {
    for (let registers = innermost; callers.length < most;) {
      const code = registers.code - 1;
      const region = regions.find(({ start, end, access }) => code >= start && code < end && access.includes('x'));
      const first = regions.findLast(({ path, start, offset }) => path === region?.path && start <= code && !offset);
      if (first === undefined) break;
      const { bias, unwindIndex } = layoutOf(first.start, peek);
      callers.push({ file: first.path, address: code - bias });
      const rule = (unwindIndex === undefined ? undefined : frameRuleAt(code, unwindIndex, peek)) ?? BY_FRAME_POINTER;
      if (rule.base === 'unknown') break;
      const stack = registers[rule.base] + rule.size;
      const saved = (offset: number): number => readLong(peek(stack + offset, 8), 0);
      const frame = rule.savedFrameAt === undefined ? registers.frame : saved(rule.savedFrameAt);
      registers = { code: saved(-8), stack, frame };
    }
  } catch (error) {
    // The end of a chain of frame pointers, or a table that is cut short.
    if (!(error instanceof RangeError)) throw error;
  }
  return callers;
}

const MAX_PEEKED = 2 ** 16;

const peekIn = ({ channel }: System): Peek =>
  checkedPeek((address, size) => {
    channel.send('peek', [address, size]);
    return channel.until('reply').bytes;
  });

export const checkedPeek =
  (peek: Peek): Peek =>
  (address, size) => {
    if (!Number.isSafeInteger(address) || address <= 0 || size < 0 || size > MAX_PEEKED)
      throw new RangeError(`${size} bytes at ${address} are not part of a stack or table`);
    return peek(address, size);
  };

/** `bias` is the distance between the addresses in memory and those in the file. */
export function layoutOf(
  start: number,
  peek: Peek,
): { readonly bias: number; readonly unwindIndex: number | undefined } {
  const header = peek(start, ELF.headerSize);
  const length = header.readUInt16LE(ELF.countAt);
  const table = peek(start + readLong(header, ELF.segmentsAt), length * ELF.segmentSize);
  const segments = Array.from({ length }, (_, index) => table.subarray(index * ELF.segmentSize));
  const addressOf = (type: number): number | undefined => {
    const segment = segments.find((one) => one.readUInt32LE(0) === type);
    return segment && readLong(segment, ELF.addressAt);
  };
  const [bias, index] = [start - (addressOf(SEGMENT.LOAD) ?? 0), addressOf(SEGMENT.UNWIND_INDEX)];
  return { bias, unwindIndex: index === undefined ? undefined : bias + index };
}
