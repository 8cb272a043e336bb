/**
 * Shifts the clocks of any process on x86-64 Linux by changing its own copy of the vDSO, the library through which
 * programs read the time. New functions are written to the unused end of the mapping, and each old function starts with
 * a jump to its replacement. The new functions add an offset to the time of the kernel: a number for the wall clock, and
 * a slope (monotonic-slope.ts) for the monotonic ones. It needs no privilege beyond owning the process. It does not reach
 * programs that avoid the vDSO, nor the kernel, which measures timeouts and deadlines with the true clocks.
 */
import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { UserError } from '../../core/errors.ts';
import { printable } from '../../core/wording.ts';
import { followExecs } from './clock-after-exec.ts';
import { type ClockMethod, type ClockWriter, type Instant, OffsetClock } from './clock-control.ts';
import { decodeSlope, encodeSlope, nextSlope, SLOPE_BYTES, SLOPE_FIELDS } from './monotonic-slope.ts';
import { nameOf } from './process-tree.ts';

export const vdso: ClockMethod = {
  environment: () => ({}),
  control: (pid, _file, onLost = () => undefined) =>
    new OffsetClock((of) => followExecs(of, () => openWriter(of), onLost), pid),
  isPerProcess: true,
};

/** Also throws if the process has ended. */
function openWriter(pid: number): ClockWriter {
  let opened: number | undefined;
  try {
    const memory = openSync(`/proc/${pid}/mem`, 'r+');
    opened = memory;
    const at = patch(pid, memory);
    return {
      write: (offsetNs) => writeOffset(memory, at + OFFSET, offsetNs),
      driftMonotonic: (ppm, instant = process.hrtime.bigint) => writeSlope(memory, at, ppm, instant),
      release: () => closeSync(memory),
    };
  } catch (error) {
    if (opened !== undefined) closeSync(opened);
    throw error instanceof UserError ? error : refusal(pid, `its memory may not be written (${codeOf(error)})`);
  }
}

const refusal = (pid: number, why: string): UserError =>
  new UserError(`the clock of ${printable(nameOf(pid))} (process ${pid}) cannot be set: ${why}`);

function writeOffset(memory: number, at: number, offsetNs: number): boolean {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(offsetNs));
  try {
    return writeSync(memory, bytes, 0, bytes.length, at) === bytes.length;
  } catch (error) {
    if (isGone(error)) return false;
    throw error;
  }
}

/**
 * Changes the rate of the monotonic clock. Readers retry while the sequence number is odd. So every reading with the old
 * slope is older than the start of the new one, and the clock never goes backward.
 */
function writeSlope(memory: number, cave: number, ppm: number, instant: Instant): void {
  const [sequence, slope] = [Buffer.alloc(8), Buffer.alloc(SLOPE_BYTES)];
  const writeSequence = (value: bigint): void => {
    sequence.writeBigUInt64LE(value);
    writeSync(memory, sequence, 0, sequence.length, cave + SEQUENCE);
  };
  try {
    readSync(memory, sequence, 0, sequence.length, cave + SEQUENCE);
    readSync(memory, slope, 0, slope.length, cave + SLOPE);
    const nextAt = (atNs: bigint): Buffer => encodeSlope(nextSlope(decodeSlope(slope), ppm, atNs));
    const odd = sequence.readBigUInt64LE() | 1n;
    if (typeof instant === 'bigint' && odd !== sequence.readBigUInt64LE() && nextAt(instant).equals(slope)) return;
    writeSequence(odd);
    try {
      const next = nextAt(typeof instant === 'bigint' ? instant : instant());
      writeSync(memory, next, 0, next.length, cave + SLOPE);
    } finally {
      writeSequence(odd + 1n);
    }
  } catch (error) {
    if (!isGone(error)) throw error;
  }
}

/** Layout of the new part: a mark, the numbers on their own cache line, and the functions. */
const MARK = Buffer.from('harness clock 2\0', 'latin1');
const OFFSET = 64;
const SEQUENCE = 72;
const SLOPE = 80;
const CODE = 128;
const CACHE_LINE = 64;

/**
 * Patches the vDSO and returns the address of the new part. A process that was patched before keeps its functions and
 * its offset.
 */
function patch(pid: number, memory: number): number {
  const refuse = (why: string): never => {
    throw refusal(pid, why);
  };
  const maps = readFileSync(`/proc/${pid}/maps`, 'latin1');
  const range = /^([0-9a-f]+)-([0-9a-f]+) .*\[vdso\]$/m.exec(maps);
  if (range === null) return refuse('it has no vDSO');
  const [base, end] = [Number.parseInt(range[1] ?? '', 16), Number.parseInt(range[2] ?? '', 16)];
  const image = Buffer.alloc(end - base);
  readSync(memory, image, 0, image.length, base);
  const parsed = parseVdso(image);
  if ('refused' in parsed) return refuse(parsed.refused);
  const cave = Math.ceil(parsed.end / CACHE_LINE) * CACHE_LINE;
  const isPatched = image.subarray(cave, cave + MARK.length).equals(MARK);
  if (isPatched) return base + cave;
  const numbers = new Map([
    ['offset', cave + OFFSET],
    ['sequence', cave + SEQUENCE],
    ...SLOPE_FIELDS.map((name, i) => [name, cave + SLOPE + 8 * i] as const),
  ]);
  const { code, labels } = assemble(cave + CODE, FUNCTIONS, numbers);
  if (cave + CODE + code.length > image.length) return refuse('its vDSO has no room left');
  const write = (bytes: Buffer, at: number): void => {
    writeSync(memory, bytes, 0, bytes.length, base + at);
  };
  write(Buffer.concat([MARK, Buffer.alloc(CODE - MARK.length), code]), cave);
  // The jumps are written last, when the new functions are complete. A jump is short enough to fit into the old
  // function.
  for (const [name, label] of PATCHED_FUNCTIONS) {
    const entry = parsed.functions.get(name);
    if (entry === undefined) continue;
    write(assemble(entry, ['e9 >>to'], new Map([['to', labels.get(label) ?? 0]])).code, entry);
  }
  return base + cave;
}

const PATCHED_FUNCTIONS = [
  ['__vdso_clock_gettime', 'clock_gettime'],
  ['__vdso_gettimeofday', 'gettimeofday'],
  ['__vdso_time', 'time'],
] as const;

/**
 * Adds the offset to the nanoseconds in rax. Then rax holds whole seconds, and rdx the remaining 0 to 999,999,999 ns.
 */
const split = (label: string): readonly string[] => [
  '48 03 05 >>offset', // add rax, [offset]
  '48 99', // cqo
  'b9 00 ca 9a 3b', // mov ecx, 1000000000
  '48 f7 f9', // idiv rcx
  '48 85 d2', // test rdx, rdx
  `79 >${label}`, // jns
  '48 01 ca', // add rdx, rcx
  '48 ff c8', // dec rax
  `${label}:`,
];

/** Each function calls the kernel, as the old one does when it cannot answer by itself, and uses the same registers. */
const FUNCTIONS: readonly string[] = [
  'clock_gettime:', // (edi: clock, rsi: struct timespec *)
  '83 ff 01', // cmp edi, 1: CLOCK_MONOTONIC
  '74 >monotonic', // je
  '83 ff 06', // cmp edi, 6: CLOCK_MONOTONIC_COARSE, which gets the precise time
  '74 >monotonic', // je
  '83 ff 04', // cmp edi, 4: CLOCK_MONOTONIC_RAW
  '74 >other_monotonic', // je
  '83 ff 07', // cmp edi, 7: CLOCK_BOOTTIME
  '74 >other_monotonic', // je
  'b8 e4 00 00 00', // mov eax, 228
  '0f 05', // syscall
  '85 c0', // test eax, eax
  '75 >clock_gettime_out', // jnz: an error
  '85 ff', // test edi, edi: CLOCK_REALTIME
  '74 >shift', // jz
  '83 ff 0b', // cmp edi, 11: CLOCK_TAI
  '74 >shift', // je
  '83 ff 05', // cmp edi, 5: CLOCK_REALTIME_COARSE
  '75 >clock_gettime_out', // jne: all other clocks stay as they are
  'shift:',
  '48 8b 46 08', // mov rax, [rsi + 8]
  ...split('shifted'),
  '48 01 06', // add [rsi], rax
  '48 89 56 08', // mov [rsi + 8], rdx
  '31 c0', // xor eax, eax
  'clock_gettime_out:',
  'c3', // ret

  'monotonic:',
  'e8 >>error', // call
  '4c 01 c8', // add rax, r9
  'store:',
  '31 d2', // xor edx, edx
  'b9 00 ca 9a 3b', // mov ecx, 1000000000
  '48 f7 f1', // div rcx
  '48 89 06', // mov [rsi], rax
  '48 89 56 08', // mov [rsi + 8], rdx
  '31 c0', // xor eax, eax
  'c3', // ret

  // These get the error of CLOCK_MONOTONIC, which is read at another instant. A reading plus an earlier error is not
  // below the clock at the start of the call, and one plus a later error is not above it at the end. The loop waits
  // until one value is both, so that a slow clock never goes backward.
  'other_monotonic:',
  '53', // push rbx
  '41 54', // push r12
  '89 fb', // mov ebx, edi
  '49 bc ff ff ff ff ff ff ff 7f', // mov r12, the largest number
  'e8 >>error', // call
  'again:',
  '50', // push rax
  '89 df', // mov edi, ebx
  'e8 >>read', // call
  '49 89 c2', // mov r10, rax
  '58', // pop rax
  '4c 01 d0', // add rax, r10
  '4c 39 e0', // cmp rax, r12
  '4c 0f 4c e0', // cmovl r12, rax
  'e8 >>error', // call
  '49 01 c2', // add r10, rax
  '4d 39 e2', // cmp r10, r12
  '7c >again', // jl
  '4c 89 e0', // mov rax, r12
  '41 5c', // pop r12
  '5b', // pop rbx
  'eb >store', // jmp

  'read:', // Puts the true nanoseconds of the clock edi into rax.
  'b8 e4 00 00 00', // mov eax, 228
  '0f 05', // syscall
  '48 69 06 00 ca 9a 3b', // imul rax, [rsi], 1000000000
  '48 03 46 08', // add rax, [rsi + 8]
  'c3', // ret

  'error:', // Puts the true CLOCK_MONOTONIC into r9, and its error into rax.
  '4c 8b 05 >>sequence', // mov r8, [sequence]
  'bf 01 00 00 00', // mov edi, 1
  'e8 >>read', // call
  '49 89 c1', // mov r9, rax
  '48 3b 05 >>untilNs', // cmp rax, [untilNs]
  '48 0f 4f 05 >>untilNs', // cmovg rax, [untilNs]
  '48 2b 05 >>sinceNs', // sub rax, [sinceNs]
  '48 f7 2d >>rate', // imul qword [rate]
  '48 0f ac d0 20', // shrd rax, rdx, 32
  '48 03 05 >>offsetNs', // add rax, [offsetNs]
  '4c 3b 05 >>sequence', // cmp r8, [sequence]
  '75 >error', // jne: the slope has changed meanwhile
  '41 f6 c0 01', // test r8b, 1
  '75 >error', // jnz: it is being changed
  'c3', // ret

  'gettimeofday:', // (rdi: struct timeval *, rsi: struct timezone *)
  'b8 60 00 00 00', // mov eax, 96
  '0f 05', // syscall
  '85 c0', // test eax, eax
  '75 >gettimeofday_out', // jnz
  '48 85 ff', // test rdi, rdi
  '74 >gettimeofday_out', // jz: the zone alone was asked for
  '48 69 47 08 e8 03 00 00', // imul rax, [rdi + 8], 1000
  ...split('of_day'),
  '48 01 07', // add [rdi], rax
  '48 89 d0', // mov rax, rdx
  '31 d2', // xor edx, edx
  'b9 e8 03 00 00', // mov ecx, 1000
  '48 f7 f1', // div rcx
  '48 89 47 08', // mov [rdi + 8], rax
  '31 c0', // xor eax, eax
  'gettimeofday_out:',
  'c3', // ret

  'time:', // (rdi: time_t *)
  '57', // push rdi
  '48 83 ec 10', // sub rsp, 16
  '31 ff', // xor edi, edi
  '48 89 e6', // mov rsi, rsp
  'e8 >>clock_gettime', // call
  '48 8b 04 24', // mov rax, [rsp]
  '48 83 c4 10', // add rsp, 16
  '5f', // pop rdi
  '48 85 ff', // test rdi, rdi
  '74 >time_out', // jz
  '48 89 07', // mov [rdi], rax
  'time_out:',
  'c3', // ret
];

const GONE = ['ENOENT', 'ESRCH', 'EIO', 'EBADF'];
const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error);
const isGone = (error: unknown): boolean => GONE.includes(codeOf(error));
/**
 * The functions in a vDSO and the free space behind them. The parser reads only the necessary parts of the ELF format
 * and refuses anything unexpected, because the result decides which bytes are overwritten.
 */
interface Vdso {
  /** Offsets in the mapping, by name of the function. */
  readonly functions: ReadonlyMap<string, number>;
  /** End of the library in the mapping. The rest of the page is unused. */
  readonly end: number;
}

const [LOAD, DYNAMIC] = [1, 2];
const [STRTAB, SYMTAB] = [5, 6];
const FUNCTION = 2;

function parseVdso(image: Buffer): Vdso | { readonly refused: string } {
  if (image.readUInt32BE(0) !== 0x7f454c46 || image[4] !== 2 || image.readUInt16LE(18) !== 62) {
    return { refused: 'it is no 64-bit program for x86-64' };
  }
  const segments = segmentsOf(image);
  const load = segments.find(({ type }) => type === LOAD);
  const dynamic = segments.find(({ type }) => type === DYNAMIC);
  if (load === undefined || dynamic === undefined) return { refused: 'the vDSO has no dynamic segment' };
  const entries = dynamicOf(image, dynamic.offset);
  const symbols = (entries.get(SYMTAB) ?? 0) - load.address;
  const strings = (entries.get(STRTAB) ?? 0) - load.address;
  if (!(symbols > 0 && strings > symbols && strings < image.length)) return { refused: 'the vDSO has no symbols' };
  const functions = new Map<string, number>();
  for (let at = symbols; at + 24 <= strings; at += 24) {
    if ((image.readUInt8(at + 4) & 0xf) !== FUNCTION) continue;
    const name = strings + image.readUInt32LE(at);
    functions.set(image.toString('latin1', name, image.indexOf(0, name)), u64(image, at + 8) - load.address);
  }
  return { functions, end: load.offset + load.size };
}

function segmentsOf(image: Buffer) {
  const table = u64(image, 32);
  const size = image.readUInt16LE(54);
  return [...Array(image.readUInt16LE(56)).keys()].map((i) => {
    const at = table + i * size;
    return {
      type: image.readUInt32LE(at),
      offset: u64(image, at + 8),
      address: u64(image, at + 16) - u64(image, at + 8),
      size: u64(image, at + 40),
    };
  });
}

function dynamicOf(image: Buffer, offset: number): ReadonlyMap<number, number> {
  const entries = new Map<number, number>();
  for (let at = offset; at + 16 <= image.length; at += 16) {
    const tag = u64(image, at);
    if (tag === 0) break;
    entries.set(tag, u64(image, at + 8));
  }
  return entries;
}

const u64 = (image: Buffer, at: number): number => Number(image.readBigUInt64LE(at));

/**
 * An instruction as hexadecimal bytes. `label:` defines a label, `74 >out` ends with the distance to a label in one
 * byte, and `48 8b 05 >>offset` in four bytes.
 */
type Instruction = string;

interface Assembled {
  readonly code: Buffer;
  /** Address of each label. */
  readonly labels: ReadonlyMap<string, number>;
}

/** A minimal assembler: it only computes distances to labels. `known` contains labels outside of this code. */
function assemble(start: number, lines: readonly Instruction[], known: ReadonlyMap<string, number>): Assembled {
  const labels = new Map(known);
  let at = start;
  for (const line of lines) {
    if (line.endsWith(':')) labels.set(line.slice(0, -1), at);
    else at += sizeOf(line);
  }
  const code = Buffer.alloc(at - start);
  let to = 0;
  for (const line of lines.filter((text) => !text.endsWith(':'))) {
    for (const token of line.split(' ')) {
      if (!token.startsWith('>')) to = code.writeUInt8(Number.parseInt(token, 16), to);
      else {
        const label = labels.get(token.replace(/^>+/, ''));
        if (label === undefined) throw new Error(`no label for ${token}`);
        const width = widthOf(token);
        // Distances count from the end of the instruction. The distance is the last part of each instruction used here.
        to = code.writeIntLE(label - (start + to + width), to, width);
      }
    }
  }
  return { code, labels };
}

const widthOf = (token: string): number => (token.startsWith('>>') ? 4 : 1);
const sizeOf = (line: string): number => line.split(' ').reduce((sum, token) => sum + widthOf(token), 0);
