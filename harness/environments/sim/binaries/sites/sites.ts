/**
 * Finds the sites of a program or library: the addresses before and after its locks, channel operations and atomic
 * instructions. Only functions whose bytes can hold one are disassembled, and the result is cached by the file's content.
 */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { contentHash } from '../../../program-file.ts';
import { cached } from '../../server/cache.ts';
import { CodeFile, type CodeFunction } from './code-file.ts';
import { CannotDisassemble, type Instruction, reachableCode } from './disassembly.ts';
import { goFunctions } from './go-functions.ts';

/** What a thread does at a site. The step of a site is twice the index, plus 1 if the site comes after it. */
export const ACTIONS = ['an atomic instruction', 'a lock operation', 'a channel operation', 'starting a goroutine'];

/** `struct site_record` in native/protocol.h. */
export const RECORD = { size: 16, keyAt: 4, stepAt: 8, bytesAt: 9 } as const;
/** Increase it if a file gets other records. */
const VERSION = '1';

/** An `xchg` with memory is atomic without the prefix. */
const ATOMIC = /(?:^| )lock |^xchg.*\(/;
const LOCKS = [
  /^_*pthread_(?:(?:mutex|rwlock|spin)_\w*lock|cond_(?:\w*wait|signal|broadcast))(?:@|$)/,
  /^_*(?:sem_(?:\w*wait|post)|mtx_\w*lock|cnd_(?:\w*wait|signal|broadcast))(?:@|$)/,
  // libatomic, and the wrappers of C++, which a build without optimisation does not inline.
  /^__atomic_(?:store|exchange|compare_exchange|fetch_|\w+_fetch)/,
  /^_ZNSt(?:3__1)?\d+(?:condition_variable|(?:\w+_)?mutex|lock_guard|(?:unique|shared|scoped)_lock)[\dI]/,
  /^(?:internal\/)?sync[./](?!.*[pP]ool)/,
];
/** The names of the functions that are called for each of ACTIONS. */
const CALLEES: readonly (readonly RegExp[])[] = [
  [],
  LOCKS,
  [/^runtime\.(?:chansend1|chanrecv[12]|closechan|selectgo|selectnb(?:send|recv2?))$/],
  [/^runtime\.newproc$/],
];

/** A thread that stands still in Go's runtime stops all others, and the standard library has thousands of sites. */
const GO_PACKAGES = `archive bufio bytes compress container context crypto database/sql debug embed encoding errors expvar
  flag fmt go hash html image internal io iter log maps math mime net os path reflect regexp runtime slices sort strconv
  strings sync syscall text time type unicode unique vendor weak`;
const OF_GO = new RegExp(`^(?:${GO_PACKAGES.split(/\s+/).join('|')})[./:]`);

/** Returns the records, by ascending offset in the file. Throws CannotDisassemble. */
export function sitesOf(path: string): Buffer {
  try {
    const inputs = [VERSION, contentHash(path).digest()];
    const fill = (folder: string): void => writeFileSync(join(folder, 'sites'), recordsOf(new CodeFile(path), folder));
    return readFileSync(join(cached({ name: 'sites', inputs }, fill), 'sites'));
  } catch (error) {
    if (!(error instanceof RangeError || Object(error).syscall)) throw error;
    throw new CannotDisassemble(`its code cannot be read (${Object(error).code ?? 'damaged file'})`);
  }
}

function recordsOf(file: CodeFile, folder: string): Buffer {
  const { own, callees } = functionsOf(file);
  const { codeEnd } = file;
  const candidates = own.filter((one) => mayHaveSite(file.from(one.start), one, { callees, codeEnd }));
  const records = new Map<number, Buffer>();
  for (const [code, instructions] of reachableCode(file, candidates, folder)) {
    if (instructions.some(({ operand, text }) => operand === codeEnd || text.includes(`$0x${codeEnd?.toString(16)},`)))
      throw new CannotDisassemble('it seems to read its own code, which breakpoints would change');
    for (const [index, [address, step]] of [...stepsIn(instructions, callees)].entries()) {
      const record = Buffer.alloc(RECORD.size);
      record.writeUInt32LE(file.offsetOf(address));
      // With a name, the key stays the same when other functions change.
      record.writeUInt32LE(
        hash('sha1', `${code.name ?? code.start} ${index}`, 'buffer').readUInt32LE() >>> 2,
        RECORD.keyAt,
      );
      record.writeUInt8(step, RECORD.stepAt);
      file.from(address).copy(record, RECORD.bytesAt);
      records.set(address, record);
    }
  }
  return Buffer.concat([...records].toSorted(([one], [other]) => one - other).map(([, record]) => record));
}

/** `callees` has the index in ACTIONS for the address of a function, a stub or a slot. */
function functionsOf(file: CodeFile): { own: readonly CodeFunction[]; callees: ReadonlyMap<number, number> } {
  const ofGo = goFunctions(file);
  const all = [...ofGo, ...file.functions()];
  if (all.length === 0) throw new CannotDisassemble('it has neither symbols nor an unwind table');
  const callees = new Map<number, number>();
  for (const [address, name] of [...file.imports, ...all.map(({ start, name }) => [start, name] as const)]) {
    const action = name === undefined ? -1 : CALLEES.findIndex((names) => names.some((one) => one.test(name)));
    if (action >= 0) callees.set(address, action);
  }
  const byStart = new Map(all.toReversed().map((one) => [one.start, one]));
  // Some assembly functions of the runtime have no package.
  for (const { start, name } of ofGo) if (!name?.includes('.')) byStart.delete(start);
  const isGo = all.some(({ name }) => name === 'runtime.main');
  return { own: [...byStart.values()].filter(({ name = '' }) => !(isGo && OF_GO.test(name))), callees };
}

const BYTE = { lock: 0xf0, escape: 0x0f, call: 0xe8, jump: 0xe9, callBySlot: 0x15, jumpBySlot: 0x25 } as const;
/** The opcodes that can be locked, after prefixes. Those behind the escape byte count as one. */
const LOCKABLE = new Set(Buffer.from('00010809101118192021282930318081838687f6f7feff0f', 'hex'));
const isPrefix = (byte: number): boolean => byte >> 4 === 4 || (byte >= 0x64 && byte <= 0x67);
const isExchange = (byte: number): boolean => byte >> 1 === 0x86 >> 1;
const FIRST_REGISTER_OPERAND = 0xc0;

/** Looks at each byte as if an instruction began there. It also finds the functions that use the end of the code. */
function mayHaveSite(
  bytes: Buffer,
  { start, end }: CodeFunction,
  { callees, codeEnd }: { readonly callees: ReadonlyMap<number, number>; readonly codeEnd: number | undefined },
): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const size = Math.min(end - start, bytes.length);
  for (let at = 0, previous = 0; at + 1 < size; previous = view.getUint8(at++)) {
    const [byte, next] = [view.getUint8(at), view.getUint8(at + 1)];
    if (isExchange(byte) && previous !== BYTE.escape && next < FIRST_REGISTER_OPERAND) return true;
    if (byte === BYTE.lock) {
      let opcode = at + 1;
      while (opcode + 1 < size && isPrefix(view.getUint8(opcode))) opcode++;
      if (LOCKABLE.has(view.getUint8(opcode))) return true;
    }
    if (at + 5 > size) continue;
    const value = view.getInt32(at + 1, true);
    const target = start + at + 5 + value;
    if (value === codeEnd || target === codeEnd) return true;
    const leaves = byte === BYTE.call || byte === BYTE.jump || byte === BYTE.callBySlot || byte === BYTE.jumpBySlot;
    if (leaves && callees.has(target)) return true;
  }
  return false;
}

/** By address. A site between two actions counts as the one after the first. */
function stepsIn(
  instructions: readonly Instruction[],
  callees: ReadonlyMap<number, number>,
): ReadonlyMap<number, number> {
  const steps = new Map<number, number>();
  for (const [index, { address, next, text, flow, target, operand }] of instructions.entries()) {
    const callee = flow === 'call' || flow === 'jump' ? callees.get(target ?? operand ?? -1) : undefined;
    const action = ATOMIC.test(text) ? 0 : callee;
    if (action === undefined) continue;
    steps.getOrInsert(address, 2 * action);
    if (flow !== 'jump' && instructions[index + 1]?.address === next) steps.set(next, 2 * action + 1);
  }
  return steps;
}
