/**
 * Reads from the section .eh_frame where a function keeps the frame of its caller. The format is in the Linux Standard Base
 * ("Exception Frames") and in DWARF 5, section 6.4. Only the stack pointer and the frame pointer are followed.
 */

/** Reads the memory of a process. Bytes that are missing give a RangeError, at the latest when they are read. */
export type Peek = (address: number, size: number) => Buffer;

/** The stack of the caller is `size` above the register `base`. The return address is right below it. */
export interface FrameRule {
  readonly base: 'stack' | 'frame' | 'unknown';
  readonly size: number;
  /** Where the frame pointer of the caller is, relative to its stack. Undefined while it is in its register. */
  readonly savedFrameAt: number | undefined;
}

const REGISTER = { frame: 6, stack: 7, returnAddress: 16 } as const;
/** Version 1 with addresses of four bytes, which all linkers write for x86-64. */
const INDEX = { usualStart: 0x3b031b01, countAt: 8, headerSize: 12, entrySize: 8 } as const;
const RELATIVE_FOUR_BYTES = 0x1b;
const NO_RULE: FrameRule = { base: 'unknown', size: 0, savedFrameAt: undefined };

/** `index` is the address of the section .eh_frame_hdr. Undefined if no entry has this code. */
export function frameRuleAt(code: number, index: number, peek: Peek): FrameRule | undefined {
  const found = entryBefore(code, index, peek);
  if (found === undefined) return undefined;
  const recordAt = (address: number): Reader => new Reader(peek(address + 4, peek(address, 4).readUInt32LE(0)));
  const entry = recordAt(found.entry);
  const common = recordAt(found.entry + 4 - entry.fixed(4));
  entry.skip(4);
  if (code >= found.start + entry.fixed(4)) return undefined;
  common.skip(5);
  if (!common.text().startsWith('z')) return NO_RULE;
  const program = new RuleProgram({ code: common.unsigned(), data: common.signed() }, code - found.start);
  common.skip(1);
  for (const record of [common, entry]) {
    record.skip(record.unsigned());
    program.run(record);
  }
  return program.rule;
}

/** The code of each entry of the section .eh_frame at this address. An entry with an unusual kind of pointer is left out. */
export function unwoundRanges(section: Buffer, address: number): readonly { start: number; end: number }[] {
  const ranges: { start: number; end: number }[] = [];
  const usual = new Set<number>();
  for (let at = 0; at + 8 <= section.length && section.readUInt32LE(at) > 0; at += 4 + section.readUInt32LE(at)) {
    const toCommon = section.readUInt32LE(at + 4);
    if (toCommon === 0 && hasUsualPointers(new Reader(section.subarray(at + 9)))) usual.add(at);
    if (toCommon === 0 || !usual.has(at + 4 - toCommon)) continue;
    const start = address + at + 8 + section.readInt32LE(at + 8);
    ranges.push({ start, end: start + section.readUInt32LE(at + 12) });
  }
  return ranges;
}

/** Their kind is the last byte of the augmentation. That of a signal frame ends with S, and begins before its code. */
function hasUsualPointers(common: Reader): boolean {
  if (!/^z\w*R$/.test(common.text())) return false;
  common.unsigned();
  common.signed();
  common.skip(1);
  common.skip(common.unsigned() - 1);
  return common.fixed(1) === RELATIVE_FOUR_BYTES;
}

function entryBefore(code: number, index: number, peek: Peek): { start: number; entry: number } | undefined {
  const header = peek(index, INDEX.headerSize);
  if (header.readUInt32LE(0) !== INDEX.usualStart) return undefined;
  let found: ReturnType<typeof entryBefore>;
  for (let [low, high] = [0, header.readUInt32LE(INDEX.countAt)]; low < high;) {
    const middle = (low + high) >>> 1;
    const pair = peek(index + INDEX.headerSize + middle * INDEX.entrySize, INDEX.entrySize);
    const start = index + pair.readInt32LE(0);
    if (start > code) high = middle;
    else [low, found] = [middle + 1, { start, entry: index + pair.readInt32LE(4) }];
  }
  return found;
}

/** The last three have their first operand in the low six bits. */
const INSTRUCTION = {
  nop: 0,
  advance1: 2,
  advance2: 3,
  advance4: 4,
  isUndefined: 7,
  remember: 10,
  recall: 11,
  define: 12,
  defineBase: 13,
  defineSize: 14,
  argumentsSize: 46,
  advance: 0x40,
  save: 0x80,
  restore: 0xc0,
} as const;

interface Units {
  readonly code: number;
  readonly data: number;
}

/** Follows the instructions of a function up to one offset in its code. */
class RuleProgram {
  rule = NO_RULE;
  readonly #units: Units;
  readonly #remembered: FrameRule[] = [];
  #bytesLeft: number;

  constructor(units: Units, offset: number) {
    this.#units = units;
    this.#bytesLeft = offset;
  }

  run(reader: Reader): void {
    while (this.#bytesLeft >= 0 && !reader.isAtEnd) {
      const byte = reader.fixed(1);
      this.rule = { ...this.rule, ...this.#changeBy(byte & 0xc0 || byte, byte & 0x3f, reader) };
    }
  }

  #changeBy(instruction: number, operand: number, reader: Reader): Partial<FrameRule> {
    switch (instruction) {
      case INSTRUCTION.nop:
        return {};
      case INSTRUCTION.advance:
        return this.#advance(operand);
      case INSTRUCTION.advance1:
      case INSTRUCTION.advance2:
      case INSTRUCTION.advance4:
        return this.#advance(reader.fixed(2 ** (instruction - INSTRUCTION.advance1)));
      case INSTRUCTION.define:
        return { base: baseOf(reader.unsigned()), size: reader.unsigned() };
      case INSTRUCTION.defineBase:
        return { base: baseOf(reader.unsigned()) };
      case INSTRUCTION.defineSize:
        return { size: reader.unsigned() };
      case INSTRUCTION.save: {
        const savedFrameAt = reader.unsigned() * this.#units.data;
        return operand === REGISTER.frame ? { savedFrameAt } : {};
      }
      case INSTRUCTION.restore:
        return operand === REGISTER.frame ? { savedFrameAt: undefined } : {};
      case INSTRUCTION.remember:
        this.#remembered.push(this.rule);
        return {};
      case INSTRUCTION.recall:
        return this.#remembered.pop() ?? this.#giveUp();
      case INSTRUCTION.argumentsSize:
        reader.unsigned();
        return {};
      case INSTRUCTION.isUndefined:
        return reader.unsigned() === REGISTER.returnAddress ? this.#giveUp() : {};
      default:
        return this.#giveUp();
    }
  }

  #advance(units: number): FrameRule {
    this.#bytesLeft -= units * this.#units.code;
    return this.rule;
  }

  /** At the first function of a thread, and at expressions, which only signal handlers and realigned stacks need. */
  #giveUp(): FrameRule {
    this.#bytesLeft = -1;
    return NO_RULE;
  }
}

function baseOf(register: number): FrameRule['base'] {
  if (register === REGISTER.stack) return 'stack';
  return register === REGISTER.frame ? 'frame' : 'unknown';
}

class Reader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  skip(size: number): void {
    this.#at += size;
  }

  fixed(size: number): number {
    this.skip(size);
    return this.#bytes.readUIntLE(this.#at - size, size);
  }

  text(): string {
    const byte = this.fixed(1);
    return byte === 0 ? '' : String.fromCharCode(byte) + this.text();
  }

  /** LEB128. */
  unsigned(): number {
    const byte = this.fixed(1);
    return byte < 128 ? byte : byte - 128 + 128 * this.unsigned();
  }

  signed(): number {
    const byte = this.fixed(1);
    if (byte >= 128) return byte - 128 + 128 * this.signed();
    return byte < 64 ? byte : byte - 128;
  }
}
