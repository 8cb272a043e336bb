/**
 * Reads from the table of a Go program the size of a frame, and the functions and lines of an address. The layouts are `_func`
 * in runtime/runtime2.go, `step` in runtime/symtab.go and `inlinedCall` in runtime/symtabinl.go.
 */
import type { Frame } from '../../../../../histories/runs/stalls.ts';
import { readLong } from '../linux.ts';
import type { CodeFile, CodeFunction } from '../sites/code-file.ts';
import { goFunctions, goTablePlace, type TablePlace } from '../sites/go-functions.ts';

export type Source = Pick<Frame, 'function' | 'file' | 'line'>;

const HEADER = { namesAt: 32, unitsAt: 40, filesAt: 48, valuesAt: 56, functionsAt: 64 } as const;
const FUNCTION = { sizesAt: 16, filesAt: 20, linesAt: 24, tableCountAt: 28, unitAt: 32 } as const;
/** By the first byte of the table: up to Go 1.19, and from 1.20 on. */
const LAYOUTS = {
  old: { functionSize: 40, callSize: 20, nameAt: 12, parentAt: 16 },
  new: { functionSize: 44, callSize: 16, nameAt: 4, parentAt: 8 },
} as const;
const INLINED = { table: 2, data: 3 } as const;
const [IS_OUTERMOST, NONE] = [1, 2 ** 32 - 1];
/** `gofunc` in `moduledata` moves with the releases of Go, within this range. So many functions tell which word it is. */
const DATA_BASE = { fromAt: 304, toAt: 400, samples: 32 } as const;
const MAX_INLINED = 64;

/** All methods throw RangeError if the file is damaged. */
export class GoTable {
  readonly file: CodeFile;
  readonly #functions: readonly CodeFunction[];
  readonly #place: TablePlace;
  readonly #layout: (typeof LAYOUTS)[keyof typeof LAYOUTS];
  readonly #dataBase: number | undefined;

  /** Undefined for any other program. */
  static of(file: CodeFile): GoTable | undefined {
    const place = goTablePlace(file);
    return place && new GoTable(file, place);
  }

  private constructor(file: CodeFile, place: TablePlace) {
    this.file = file;
    this.#place = place;
    this.#functions = goFunctions(file);
    this.#layout = file.bytes[place.header] === 0xf0 ? LAYOUTS.old : LAYOUTS.new;
    this.#dataBase = this.#findDataBase();
  }

  /** The targets of all that may be a displacement from RIP in the code of these functions. */
  addressesIn(...names: readonly string[]): readonly number[] {
    return this.#functions
      .filter(({ name = '' }) => names.includes(name))
      .flatMap(({ start, end }) => {
        const code = this.file.from(start);
        return Array.from({ length: end - start - 3 }, (_, at) => start + at + 4 + code.readInt32LE(at));
      });
  }

  /** `size` is the distance from the stack pointer to the return address. Undefined outside of Go code. */
  frameAt(address: number): (CodeFunction & { readonly size: number; readonly isOutermost: boolean }) | undefined {
    const index = this.#indexAt(address);
    const found = this.#functions[index];
    if (found === undefined) return undefined;
    const record = this.#recordOf(index);
    const size = this.#valueAt(this.#word(record + FUNCTION.sizesAt), address - found.start);
    const flags = this.file.bytes.readUInt8(record + this.#layout.functionSize - 3);
    return { ...found, size, isOutermost: size < 0 || (flags & IS_OUTERMOST) !== 0 };
  }

  /** The function of the address, after those that were inlined there. Empty outside of Go code. */
  sourcesAt(address: number): readonly Source[] {
    const index = this.#indexAt(address);
    const found = this.#functions[index];
    if (found === undefined) return [];
    const [record, sources] = [this.#recordOf(index), [] as Source[]];
    const inlined = this.#dataBase === undefined ? undefined : this.#inlinedIn(record, this.#dataBase);
    let offset = address - found.start;
    while (inlined !== undefined && sources.length < MAX_INLINED) {
      const number = this.#valueAt(inlined.table, offset);
      if (number < 0) break;
      const call = inlined.calls.subarray(number * this.#layout.callSize);
      const name = this.#textIn(HEADER.namesAt, call.readInt32LE(this.#layout.nameAt));
      sources.push({ function: name, ...this.#lineAt(record, offset) });
      offset = call.readInt32LE(this.#layout.parentAt);
    }
    const name = this.#textIn(HEADER.namesAt, this.#word(record + 4));
    return [...sources, { function: name, ...this.#lineAt(record, offset) }];
  }

  #lineAt(record: number, offset: number): Source {
    const [number = -1, line = 0] = [FUNCTION.filesAt, FUNCTION.linesAt].map((at) =>
      this.#valueAt(this.#word(record + at), offset),
    );
    if (number < 0 || line <= 0) return {};
    const name = this.#word(this.#part(HEADER.unitsAt) + 4 * (this.#word(record + FUNCTION.unitAt) + number));
    return name === NONE ? {} : { file: this.#textIn(HEADER.filesAt, name), line };
  }

  #inlinedIn(record: number, dataBase: number): { readonly table: number; readonly calls: Buffer } | undefined {
    const [tables, lists] = [this.#word(record + FUNCTION.tableCountAt), record + this.#layout.functionSize];
    if (tables <= INLINED.table || this.file.bytes.readUInt8(lists - 1) <= INLINED.data) return undefined;
    const data = this.#word(lists + 4 * (tables + INLINED.data));
    return data === NONE
      ? undefined
      : { table: this.#word(lists + 4 * INLINED.table), calls: this.file.from(dataBase + data) };
  }

  /** With the right base, the first inlined call of each function has the start of a name, and a place in that function. */
  #findDataBase(): number | undefined {
    const { bytes } = this.file;
    const { callSize, nameAt, parentAt } = this.#layout;
    const samples = [
      ...this.#functions
        .entries()
        .filter(([index]) => this.#inlinedIn(this.#recordOf(index), 0))
        .take(DATA_BASE.samples),
    ];
    for (let at = DATA_BASE.fromAt; at <= DATA_BASE.toAt; at += 8) {
      const base = readLong(bytes, this.#place.module + at);
      const fits = samples.every(([index, { start, end }]) => {
        const calls = this.#inlinedIn(this.#recordOf(index), base)?.calls;
        if (calls === undefined || calls.length < callSize) return false;
        const name = calls.readInt32LE(nameAt);
        return (
          name > 0 && bytes[this.#part(HEADER.namesAt) + name - 1] === 0 && calls.readUInt32LE(parentAt) < end - start
        );
      });
      if (fits) return base;
    }
    return undefined;
  }

  /** A table has pairs of a change of the value, and the length of the code that has it. -1 is no value. */
  #valueAt(table: number, offset: number): number {
    let at = this.#part(HEADER.valuesAt) + table;
    const next = (): number => {
      for (let [sum, unit] = [0, 1]; ; unit *= 128) {
        const byte = this.file.bytes.readUInt8(at++);
        sum += (byte & 127) * unit;
        if (byte < 128) return sum;
      }
    };
    for (let [value, end] = [-1, 0]; table !== 0;) {
      const change = next();
      if (change === 0 && end > 0) break;
      value += -(change & 1) ^ (change >>> 1);
      end += next();
      if (offset < end) return value;
    }
    return -1;
  }

  #indexAt(address: number): number {
    for (let [low, high] = [0, this.#functions.length]; low < high;) {
      const middle = (low + high) >>> 1;
      const { start = 0, end = 0 } = this.#functions[middle] ?? {};
      if (address < start) high = middle;
      else if (address >= end) low = middle + 1;
      else return middle;
    }
    return -1;
  }

  #recordOf(index: number): number {
    const functions = this.#part(HEADER.functionsAt);
    return functions + this.#word(functions + 8 * index + 4);
  }

  #textIn(partAt: number, offset: number): string {
    return Buffer.from(this.file.textAt(this.#part(partAt) + offset), 'latin1').toString();
  }

  #part(at: number): number {
    return this.#place.header + readLong(this.file.bytes, this.#place.header + at);
  }

  #word(at: number): number {
    return this.file.bytes.readUInt32LE(at);
  }
}
