/**
 * Lists the goroutines of a Go process, also of a stripped one. Its variables have no names there, so each is found among the
 * addresses that a known function of the runtime uses. The program's own description of the type `runtime.g` gives the fields.
 */
import type { CodeAddress, Stack } from '../../../snapshot.ts';
import { readLong } from '../linux.ts';
import type { Region } from '../memory-map.ts';
import { CodeFile } from '../sites/code-file.ts';
import { layoutOf, type Registers } from './callers.ts';
import { GoTable } from './go-table.ts';
import type { Peek } from './unwind-table.ts';

interface Process {
  /** Its path on this machine. */
  readonly program: string | undefined;
  readonly peek: Peek;
  readonly regions: readonly Region[];
  readonly threads: readonly { readonly state: string; readonly registers: Registers }[];
  readonly maxDepth: number;
}

const FIELDS = [
  'stackguard0',
  'sched',
  'syscallsp',
  'syscallpc',
  'atomicstatus',
  'goid',
  'waitreason',
  'gopc',
] as const;
type Offsets = Record<(typeof FIELDS)[number], number>;

/** `StructType` and `StructField` in internal/abi/type.go. `runtime.g` has about 60 fields. */
const STRUCT = { fieldsAt: 56, countAt: 64, fieldSize: 24, offsetAt: 16, mostFields: 200 } as const;
/** `gobuf` begins with these. */
const SAVED = { stackAt: 0, codeAt: 8, ownerAt: 16 } as const;
const STATUS = { running: 2, inCall: 3, waiting: 4, whileScanned: 0x1000 } as const;
/** The others are idle or dead. */
const STATES: { readonly [status: number]: string } = {
  1: 'runnable',
  2: 'running',
  3: 'syscall',
  4: 'waiting',
  8: 'copystack',
  9: 'preempted',
  10: 'leaked',
};
const [MAX_GOROUTINES, PER_PEEK] = [2 ** 24, 4096];
/** The return address of these is the instruction that they have interrupted, and follows no call. */
const INTERRUPTS = /^runtime\.(?:asyncPreempt|sigpanic0?)$/;

export function goroutinesOf(process: Process): { readonly goroutines: readonly Stack[]; readonly missing?: string } {
  const { regions, program } = process;
  const image = regions.find(({ path, offset }) => offset === 0 && path === program);
  const file = image && unlessUnreadable(() => new CodeFile(image.path));
  const table = file && unlessUnreadable(() => GoTable.of(file));
  const goroutines = image && table && unlessUnreadable(() => new Goroutines(process, table, image).all());
  return goroutines || !file?.isOfGo
    ? { goroutines: goroutines ?? [] }
    : { goroutines: [], missing: 'no goroutines were found, because it is still starting or older than Go 1.18' };
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

class Goroutines {
  readonly #process: Process;
  readonly #table: GoTable;
  readonly #path: string;
  readonly #bias: number;
  readonly #at: Offsets;
  /** The array `waitReasonStrings`. */
  readonly #reasons: number | undefined;

  constructor(process: Process, table: GoTable, { start, path }: Region) {
    this.#process = process;
    this.#table = table;
    this.#path = path;
    this.#bias = layoutOf(start, process.peek).bias;
    this.#at = this.#first(['runtime.malg'], (type) => this.#offsetsIn(type)) ?? notFound('the type runtime.g');
    this.#reasons = this.#first(['runtime.waitReason.String', 'runtime.goroutineheader'], (list) =>
      this.#textAt(list + 16) === 'GC assist marking' ? list : undefined,
    );
  }

  all(): readonly Stack[] {
    const all = this.#first(['runtime.allgadd'], (slice) => this.#listAt(slice)) ?? notFound('the list of goroutines');
    return all.flatMap((address) => this.#stackOf(address) ?? []);
  }

  /** The first address in the code of these functions that `read` accepts. */
  #first<T>(functions: readonly string[], read: (address: number) => T | undefined): T | undefined {
    return new Set(this.#table.addressesIn(...functions))
      .values()
      .filter((address) => address % 8 === 0)
      .map((address) => unlessUnreadable(() => read(address + this.#bias)))
      .find((found) => found !== undefined);
  }

  #offsetsIn(type: number): Offsets | undefined {
    const [fields, count] = [this.#long(type + STRUCT.fieldsAt), this.#long(type + STRUCT.countAt)];
    if (count > STRUCT.mostFields) return undefined;
    const offsets = new Map<string, number>();
    for (let field = fields; field < fields + count * STRUCT.fieldSize; field += STRUCT.fieldSize) {
      // A byte of flags and the length come before the name.
      const name = this.#process.peek(this.#long(field) + 1, 128);
      offsets.set(name.toString('latin1', 1, 1 + name.readUInt8(0)), this.#long(field + STRUCT.offsetAt));
    }
    if (!FIELDS.every((name) => offsets.has(name))) return undefined;
    // Go 1.18 doubles all offsets. That of the guard is 16 in every release.
    const scale = 16 / Number(offsets.get('stackguard0'));
    return Object.fromEntries(FIELDS.map((name) => [name, Number(offsets.get(name)) * scale])) as Offsets;
  }

  /** Each goroutine points to itself, which tells the slice `allgs` from any other variable. */
  #listAt(slice: number): readonly number[] | undefined {
    const [start, length, capacity] = [this.#long(slice), this.#long(slice + 8), this.#long(slice + 16)];
    if (length < 1 || length > capacity || capacity > MAX_GOROUTINES) return undefined;
    const all: number[] = [];
    while (all.length < length) {
      const count = Math.min(PER_PEEK, length - all.length);
      const part = this.#process.peek(start + 8 * all.length, 8 * count);
      for (let index = 0; index < count; index++) all.push(readLong(part, 8 * index));
      const [main = 0] = all;
      if (this.#long(main + this.#at.sched + SAVED.ownerAt) !== main) return undefined;
    }
    return all;
  }

  #stackOf(address: number): Stack | undefined {
    const at = this.#at;
    const fields = this.#process.peek(address, Math.max(...Object.values(at)) + 8);
    const status = fields.readUInt32LE(at.atomicstatus) & ~STATUS.whileScanned;
    const usual = STATES[status];
    if (usual === undefined) return undefined;
    const hasThread = status === STATUS.running || status === STATUS.inCall;
    const live = hasThread ? this.#threadOn(readLong(fields, 0), readLong(fields, 8)) : undefined;
    const [codeAt, stackAt] =
      status === STATUS.inCall ? [at.syscallpc, at.syscallsp] : [at.sched + SAVED.codeAt, at.sched + SAVED.stackAt];
    const reason =
      status === STATUS.waiting && this.#reasons && this.#textAt(this.#reasons + 16 * fields.readUInt8(at.waitreason));
    const creator = readLong(fields, at.gopc) - this.#bias - 1;
    const id = readLong(fields, at.goid);
    return {
      kind: 'goroutine',
      id,
      state: live?.state ?? (reason || usual),
      callers: this.#callersFrom(live?.code ?? readLong(fields, codeAt), live?.stack ?? readLong(fields, stackAt)),
      ...(id !== 1 && this.#table.frameAt(creator) && { creator: { file: this.#path, address: creator } }),
    };
  }

  /**
   * The thread that runs on this stack. For a look at the clock it changes to its own stack and saves nothing in the goroutine,
   * so its frame pointers have to lead back.
   */
  #threadOn(low: number, high: number): { state: string; code: number; stack: number } | undefined {
    const isInside = (address: number): boolean => address >= low && address < high;
    for (const { state, registers } of this.#process.threads) {
      if (isInside(registers.stack)) return { state, code: registers.code, stack: registers.stack };
      let { frame } = registers;
      for (let depth = 0; depth < this.#process.maxDepth && frame !== 0 && !isInside(frame); depth++)
        frame = unlessUnreadable(() => this.#long(frame)) ?? 0;
      if (isInside(frame)) return { state, code: this.#long(frame + 8), stack: frame + 16 };
    }
    return undefined;
  }

  /** By the sizes of the frames, because functions in assembly have no frame pointer. */
  #callersFrom(innermost: number, top: number): readonly CodeAddress[] {
    const callers: CodeAddress[] = [];
    let [code, stack, followsCall] = [innermost - this.#bias, top, true];
    while (callers.length < this.#process.maxDepth) {
      // A goroutine that has not run yet stands at the start of its function.
      const address = followsCall && this.#table.frameAt(code)?.start !== code ? code - 1 : code;
      const frame = this.#table.frameAt(address);
      if (frame === undefined) break;
      callers.push({ file: this.#path, address });
      if (frame.isOutermost) break;
      followsCall = !INTERRUPTS.test(frame.name ?? '');
      stack += frame.size + 8;
      code = (unlessUnreadable(() => this.#long(stack - 8)) ?? 0) - this.#bias;
    }
    return callers;
  }

  #textAt(header: number): string | undefined {
    return unlessUnreadable(() => String(this.#process.peek(this.#long(header), this.#long(header + 8))));
  }

  #long(address: number): number {
    return readLong(this.#process.peek(address, 8), 0);
  }
}

function notFound(what: string): never {
  throw new RangeError(`${what} was not found`);
}
