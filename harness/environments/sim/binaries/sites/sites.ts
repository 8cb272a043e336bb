/**
 * Finds the sites of a program or library: the addresses before and after its locks, channel operations and atomic
 * instructions. Only functions whose bytes can hold one are disassembled, and the result is cached by the file's content.
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { contentHash } from '../../../program-file.ts';
import { cached } from '../../server/cache.ts';
import { CodeFile, type CodeFunction } from './code-file.ts';
import { CannotDisassemble, type Instruction, reachableCode } from './disassembly.ts';
import { goFunctions } from './go-functions.ts';

const LOCK = 'a lock operation';
/** What a thread does at a site. The step of a site is twice the index, plus 1 if the site comes after it. */
export const ACTIONS = ['an atomic instruction', LOCK, 'a channel operation', 'starting a goroutine'];

/** `struct site_record` in native/protocol.h. */
export const RECORD = { size: 16, keyAt: 4, stepAt: 8, bytesAt: 9 } as const;
/** Increase it if a file gets other records. */
const VERSION = '4';
const KEYS = 2 ** 30;

/** An `xchg` with memory is atomic without the prefix. */
const ATOMIC = /(?:^| )lock |^xchg.*\(/;
/** A function with an atomic instruction on this is a lock, whatever its name is, and also in a stripped file. */
const FIRST_ARGUMENT = /[ ,]\(%rdi\)/;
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

/** Node.js defines it. V8 may copy its built-in functions, and would copy their breakpoints. A user's program may be called `node`, too. */
const OF_NODE = 'napi_module_register';

/** Returns the records, by ascending offset in the file. Throws CannotDisassemble. */
export function sitesOf(path: string): Buffer {
  try {
    const inputs = [VERSION, contentHash(path).digest()];
    const entry = cached({ name: 'sites', inputs }, (folder) => {
      const found = recordsIn(new CodeFile(path), folder);
      writeFileSync(join(folder, typeof found === 'string' ? 'reason' : 'sites'), found);
    });
    if (existsSync(join(entry, 'reason'))) throw new CannotDisassemble(readFileSync(join(entry, 'reason'), 'utf8'));
    return readFileSync(join(entry, 'sites'));
  } catch (error) {
    if (!(error instanceof RangeError || Object(error).syscall)) throw error;
    throw new CannotDisassemble(`its code cannot be read (${Object(error).code ?? 'damaged file'})`);
  }
}

/** Or the reason why the file has none on any machine. */
function recordsIn(file: CodeFile, folder: string): Buffer | string {
  const found = functionsOf(file);
  if (typeof found === 'string') return found;
  const { own, callees } = found;
  const records = new Map<number, Buffer>();
  const unnamedLocks = new Set<number>();
  const add = (functions: readonly CodeFunction[]): void => {
    for (const [code, instructions] of reachableCode(file, functions, folder)) {
      if (!callees.has(code.start) && instructions.some(({ text }) => ATOMIC.test(text) && FIRST_ARGUMENT.test(text)))
        unnamedLocks.add(code.start);
      // With a name, the key stays the same when other functions change.
      for (const [index, [address, step]] of [...stepsIn(instructions, callees)].entries())
        records.set(address, recordOf(file, { address, step, name: `${code.name ?? code.start} ${index}` }));
    }
  };
  const wanted = new Set(callees.keys());
  add(own.filter((one) => mayBeAtomic(codeOf(file, one)) || mayUse(codeOf(file, one), one.start, wanted)));
  // Two calls of one lock function can have the same depth of the stack, so each needs a site of its own.
  for (const start of unnamedLocks) callees.set(start, ACTIONS.indexOf(LOCK));
  if (unnamedLocks.size > 0) add(own.filter((one) => mayUse(codeOf(file, one), one.start, unnamedLocks)));
  return Buffer.concat([...records].toSorted(([one], [other]) => one - other).map(([, record]) => record));
}

function recordOf(file: CodeFile, site: { address: number; step: number; name: string }): Buffer {
  const record = Buffer.alloc(RECORD.size);
  record.writeUInt32LE(file.offsetOf(site.address));
  record.writeUInt32LE(hash('sha1', site.name, 'buffer').readUInt32LE() % KEYS, RECORD.keyAt);
  record.writeUInt8(site.step, RECORD.stepAt);
  file.from(site.address).copy(record, RECORD.bytesAt);
  return record;
}

/** `callees` has the index in ACTIONS for the address of a function, a stub or a slot. */
function functionsOf(file: CodeFile): { own: readonly CodeFunction[]; callees: Map<number, number> } | string {
  const ofGo = goFunctions(file);
  const all = [...ofGo, ...file.functions()];
  if (all.length === 0) return 'it has neither symbols nor an unwind table';
  if (all.some(({ name }) => name === OF_NODE)) return 'it contains Node.js, which copies its code';
  const callees = new Map<number, number>();
  for (const [address, name] of [...file.imports, ...all.map(({ start, name }) => [start, name] as const)]) {
    const action = name === undefined ? -1 : CALLEES.findIndex((names) => names.some((one) => one.test(name)));
    if (action >= 0) callees.set(address, action);
  }
  const byStart = new Map(all.toReversed().map((one) => [one.start, one]));
  // Some assembly functions of the runtime have no package.
  for (const { start, name } of ofGo) if (!name?.includes('.')) byStart.delete(start);
  const isGo = all.some(({ name }) => name === 'runtime.main');
  if (file.isOfGo && !isGo) return 'it is stripped, and its release of Go is older than 1.18 or too new';
  return { own: [...byStart.values()].filter(({ name = '' }) => !(isGo && OF_GO.test(name))), callees };
}

const BYTE = { lock: 0xf0, escape: 0x0f, call: 0xe8, jump: 0xe9 } as const;
/** The byte that describes an operand relative to `%rip`. */
const OPERAND = { mask: 0xc7, relative: 0x05 } as const;
/** The opcodes that can be locked, after prefixes. Those behind the escape byte count as one. */
const LOCKABLE = new Set(Buffer.from('00010809101118192021282930318081838687f6f7feff0f', 'hex'));
const isPrefix = (byte: number): boolean => byte >> 4 === 4 || (byte >= 0x64 && byte <= 0x67);
const isExchange = (byte: number): boolean => byte >> 1 === 0x86 >> 1;
const FIRST_REGISTER_OPERAND = 0xc0;

function codeOf(file: CodeFile, { start, end }: CodeFunction): DataView {
  const bytes = file.from(start);
  return new DataView(bytes.buffer, bytes.byteOffset, Math.min(end - start, bytes.length));
}

/** This function and the next one look at each byte as if an instruction began there. */
function mayBeAtomic(code: DataView): boolean {
  const size = code.byteLength;
  for (let at = 0, previous = 0; at + 1 < size; previous = code.getUint8(at++)) {
    const byte = code.getUint8(at);
    if (isExchange(byte) && previous !== BYTE.escape && code.getUint8(at + 1) < FIRST_REGISTER_OPERAND) return true;
    if (byte !== BYTE.lock) continue;
    let opcode = at + 1;
    while (opcode + 1 < size && isPrefix(code.getUint8(opcode))) opcode++;
    if (LOCKABLE.has(code.getUint8(opcode))) return true;
  }
  return false;
}

function mayUse(code: DataView, start: number, addresses: ReadonlySet<number>): boolean {
  for (let at = 0; at + 5 <= code.byteLength; at++) {
    const byte = code.getUint8(at);
    const isRelative = byte === BYTE.call || byte === BYTE.jump || (byte & OPERAND.mask) === OPERAND.relative;
    if (isRelative && addresses.has(start + at + 5 + code.getInt32(at + 1, true))) return true;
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
