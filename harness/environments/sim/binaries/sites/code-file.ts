/** Reads from the file of a program or library where its functions are, and what its calls into libraries lead to. */
import { readFileSync } from 'node:fs';
import { readLong } from '../linux.ts';
import { unwoundRanges } from '../stack/unwind-table.ts';

export interface CodeFunction {
  readonly start: number;
  readonly end: number;
  readonly name?: string;
}

/** A segment or a section. */
interface Range {
  readonly address: number;
  readonly offset: number;
  readonly size: number;
}

interface Section extends Range {
  readonly name: string;
  readonly type: number;
  /** The index of its symbols or names. */
  readonly link: number;
}

const HEADER = { segmentsAt: 32, sectionsAt: 40, segmentCountAt: 56, sectionCountAt: 60, namesIndexAt: 62 } as const;
const SIZE = { segment: 56, section: 64, symbol: 24, relocation: 24 } as const;
const SECTION = { symbols: 2, relocations: 4, dynamicSymbols: 11 } as const;
const RELOCATION = { globalData: 6, jumpSlot: 7, relative: 8 } as const;
const [LOAD, EXECUTABLE, FUNCTION] = [1, 1, 2];
/** `jmp *SLOT(%rip)`, and what may precede it in a stub: `endbr64` and `bnd`. */
const STUB = { jump: Buffer.from('ff25', 'hex'), size: 6, landing: 0xfa1e0ff3, bound: 0xf2 } as const;

/** All methods throw RangeError if the file is damaged. */
export class CodeFile {
  /** With the pointers that the loader would write at the base address 0. */
  readonly bytes: Buffer;
  /** The names of the functions of other files, by their slots in the GOT and their stubs in the PLT. */
  readonly imports = new Map<number, string>();
  readonly #segments: readonly (Range & { readonly isCode: boolean })[];
  readonly #sections: readonly Section[];

  constructor(path: string) {
    const bytes = readFileSync(path);
    this.bytes = bytes;
    const table = (at: number, countAt: number, size: number): readonly number[] =>
      Array.from({ length: bytes.readUInt16LE(countAt) }, (_, index) => readLong(bytes, at) + index * size);
    this.#segments = table(HEADER.segmentsAt, HEADER.segmentCountAt, SIZE.segment)
      .filter((at) => bytes.readUInt32LE(at) === LOAD)
      .map((at) => ({
        isCode: (bytes.readUInt32LE(at + 4) & EXECUTABLE) !== 0,
        offset: readLong(bytes, at + 8),
        address: readLong(bytes, at + 16),
        size: readLong(bytes, at + 32),
      }));
    const headers = table(HEADER.sectionsAt, HEADER.sectionCountAt, SIZE.section);
    const namesHeader = headers[bytes.readUInt16LE(HEADER.namesIndexAt)] ?? 0;
    this.#sections = headers.map((at) => ({
      name: this.textAt(readLong(bytes, namesHeader + 24) + bytes.readUInt32LE(at)),
      type: bytes.readUInt32LE(at + 4),
      address: readLong(bytes, at + 16),
      offset: readLong(bytes, at + 24),
      size: readLong(bytes, at + 32),
      link: bytes.readUInt32LE(at + 40),
    }));
    for (const section of this.#sections) if (section.type === SECTION.relocations) this.#relocate(section);
    for (const section of this.#stubSections) this.#nameStubs(section);
  }

  /** Those of the symbols, with each alias, and then those of the unwind table, which a stripped file still has. */
  functions(): readonly CodeFunction[] {
    const found: CodeFunction[] = [];
    for (const section of this.#sections) {
      if (section.type !== SECTION.symbols && section.type !== SECTION.dynamicSymbols) continue;
      for (let at = section.offset; at < section.offset + section.size; at += SIZE.symbol) {
        if ((this.bytes.readUInt8(at + 4) & 15) !== FUNCTION) continue;
        const start = readLong(this.bytes, at + 8);
        found.push({ start, end: start + readLong(this.bytes, at + 16), name: this.#nameOf(section, at) });
      }
    }
    const frames = this.#sections.find(({ name }) => name === '.eh_frame');
    const stubs = this.#stubSections;
    return [...found, ...(frames ? unwoundRanges(this.#bytesOf(frames), frames.address) : [])].filter(
      ({ start, end }) =>
        end > start &&
        this.#segments.some((one) => one.isCode && holds(one, start) && holds(one, end - 1)) &&
        !stubs.some((one) => holds(one, start)),
    );
  }

  get isOfGo(): boolean {
    return this.#sections.some(({ name }) => /^\.(?:note\.)?go[.p]/.test(name));
  }

  /** From an address to the end of its segment. Empty if the file has nothing there. */
  from(address: number): Buffer {
    const segment = this.#segments.find((one) => holds(one, address));
    return segment ? this.#bytesOf(segment).subarray(address - segment.address) : Buffer.alloc(0);
  }

  offsetOf(address: number): number {
    return this.from(address).byteOffset - this.bytes.byteOffset;
  }

  addressOf(offset: number): number | undefined {
    const segment = this.#segments.find((one) => offset >= one.offset && offset < one.offset + one.size);
    return segment && segment.address + offset - segment.offset;
  }

  textAt(offset: number): string {
    return this.bytes.toString('latin1', offset, this.bytes.indexOf(0, offset));
  }

  get #stubSections(): readonly Section[] {
    return this.#sections.filter(({ name }) => name.startsWith('.plt'));
  }

  #bytesOf({ offset, size }: Range): Buffer {
    return this.bytes.subarray(offset, offset + size);
  }

  #nameOf(symbols: Section, at: number): string {
    return this.textAt((this.#sections[symbols.link]?.offset ?? 0) + this.bytes.readUInt32LE(at));
  }

  #relocate({ offset, size, link }: Section): void {
    const { bytes } = this;
    const symbols = this.#sections[link];
    for (let at = offset; at < offset + size; at += SIZE.relocation) {
      const [address, type] = [readLong(bytes, at), bytes.readUInt32LE(at + 8)];
      if (type === RELOCATION.relative) bytes.copy(this.from(address), 0, at + 16, at + 24);
      else if (symbols && (type === RELOCATION.globalData || type === RELOCATION.jumpSlot))
        this.imports.set(address, this.#nameOf(symbols, symbols.offset + bytes.readUInt32LE(at + 12) * SIZE.symbol));
    }
  }

  #nameStubs(section: Section): void {
    const bytes = this.#bytesOf(section);
    for (let at = bytes.indexOf(STUB.jump); at >= 0; at = bytes.indexOf(STUB.jump, at + 1)) {
      if (at + STUB.size > bytes.length) return;
      const name = this.imports.get(section.address + at + STUB.size + bytes.readInt32LE(at + 2));
      let start = bytes[at - 1] === STUB.bound ? at - 1 : at;
      if (start >= 4 && bytes.readUInt32LE(start - 4) === STUB.landing) start -= 4;
      if (name !== undefined) this.imports.set(section.address + start, name);
    }
  }
}

const holds = (range: Range, address: number): boolean =>
  address >= range.address && address < range.address + range.size;
