/**
 * Lets objdump decode functions, and keeps the instructions that can be reached from their entries. Assembly code has
 * tables between its instructions, as that of OpenSSL does, and a breakpoint in one would change the results.
 */
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { canExecute } from '../../../executables.ts';
import { readLong } from '../linux.ts';
import type { CodeFile, CodeFunction } from './code-file.ts';

export interface Instruction {
  readonly address: number;
  readonly next: number;
  /** In the syntax of AT&T. Its addresses are not those of the program. */
  readonly text: string;
  readonly flow: 'goes on' | 'call' | 'branch' | 'jump' | 'ends' | 'invalid';
  /** Where a direct call or jump leads. */
  readonly target: number | undefined;
  /** The address of an operand in memory. */
  readonly operand: number | undefined;
}

/** The message is a clause that says why. */
export class CannotDisassemble extends Error {
  override readonly name = 'CannotDisassemble';
}

export const disassemblerObstacle = (): string | undefined =>
  canExecute('objdump') ? undefined : 'objdump is not on the PATH (apt-get install binutils)';

/** The functions of a batch are copied into one file. Its address keeps all relative targets positive. */
const BATCH = { size: 2 ** 21, address: 2 ** 32 } as const;
/** More `nop` than an instruction has bytes, so that each function is decoded from its entry. */
const GAP = Buffer.alloc(16, 0x90);
const FLAGS = ['-D', '-z', '-b', 'binary', '-m', 'i386:x86-64', '--no-show-raw-insn', `--adjust-vma=${BATCH.address}`];

/** Yields each function with its reachable instructions, in ascending order. Throws CannotDisassemble. */
export function* reachableCode(
  file: CodeFile,
  functions: readonly CodeFunction[],
  folder: string,
): Generator<readonly [CodeFunction, readonly Instruction[]]> {
  for (const batch of batchesOf(functions)) {
    const code = batch.flatMap(({ start, end }) => [file.from(start).subarray(0, end - start), GAP]);
    const lines = linesOf(Buffer.concat(code), join(folder, 'code'));
    let [position, line] = [BATCH.address, lines.next().value];
    for (const one of batch) {
      const [shift, all] = [one.start - position, new Map<number, Instruction>()];
      while (line && line.address + shift < one.end) {
        const following = lines.next().value;
        const [address, next] = [line.address + shift, (following?.address ?? Infinity) + shift];
        if (address >= one.start && next <= one.end)
          all.set(address, instructionOf(line.text, { address, next }, shift));
        line = following;
      }
      yield [one, reachable(file, one, all)];
      position += one.end - one.start + GAP.length;
    }
  }
}

function* batchesOf(functions: readonly CodeFunction[]): Generator<readonly CodeFunction[]> {
  let [batch, size]: [CodeFunction[], number] = [[], 0];
  for (const one of functions) {
    batch.push(one);
    size += one.end - one.start;
    if (size < BATCH.size && one !== functions.at(-1)) continue;
    yield batch;
    [batch, size] = [[], 0];
  }
}

function* linesOf(code: Buffer, path: string): Generator<{ address: number; text: string }, undefined> {
  const obstacle = disassemblerObstacle();
  if (obstacle !== undefined) throw new CannotDisassemble(obstacle);
  writeFileSync(path, code);
  const { status, stdout, stderr, error } = spawnSync('objdump', [...FLAGS, path], { maxBuffer: 2 ** 29 });
  rmSync(path);
  const text = status === 0 ? stdout.toString('latin1') : '';
  if (!text.includes(`${BATCH.address.toString(16)}:\t`))
    throw new CannotDisassemble(`objdump failed (${error?.message ?? (String(stderr).split('\n')[0] || 'no output')})`);
  for (const [, address = '', rest = ''] of text.matchAll(/^ *([\da-f]+):\t(.*)/gm))
    yield { address: Number.parseInt(address, 16), text: rest };
}

const TRANSFER = /(?:^| )(j[a-z]+|loop[a-z]*|xbegin|call)\S* +(?:\*|0x([\da-f]+))/;
const END = /(?:^| )(?:[il]?ret|ud[012]|hlt|int3|ljmp)/;
const INVALID = /\(bad\)|^\.byte/;
const OPERAND = /# 0x([\da-f]+)|0x([\da-f]+)\(,%\w+,8\)/;

function instructionOf(text: string, at: Pick<Instruction, 'address' | 'next'>, shift: number): Instruction {
  const [transfer, operand] = [TRANSFER.exec(text), OPERAND.exec(text)];
  const number = (hex: string | undefined, added: number) => (hex ? Number.parseInt(hex, 16) + added : undefined);
  return {
    address: at.address,
    next: at.next,
    text,
    flow: flowOf(text, transfer?.[1]),
    target: number(transfer?.[2], shift),
    operand: number(operand?.[1], shift) ?? number(operand?.[2], 0),
  };
}

function flowOf(text: string, transfer: string | undefined): Instruction['flow'] {
  if (INVALID.test(text)) return 'invalid';
  if (transfer === undefined) return END.test(text) ? 'ends' : 'goes on';
  if (transfer === 'call') return 'call';
  return transfer.startsWith('jmp') ? 'jump' : 'branch';
}

/** Empty if a path leads to bytes that are no instruction, because then the other paths are doubtful, too. */
function reachable(file: CodeFile, code: CodeFunction, all: ReadonlyMap<number, Instruction>): readonly Instruction[] {
  const isInside = (address: number): boolean => address > code.start && address < code.end;
  const data = new Set(all.values().flatMap(({ operand }) => (operand === undefined ? [] : [operand])));
  const seen = new Set([code.start]);
  let hasSwitch = false;
  for (const address of seen) {
    const one = all.get(address);
    // Old C libraries jump over the prefix `lock` while they have one thread.
    if (one === undefined && all.get(address - 1)?.text.startsWith('lock ')) continue;
    if (one === undefined || one.flow === 'invalid') return [];
    const { flow, target, next, text } = one;
    const staysInside = target !== undefined && isInside(target);
    if (staysInside) seen.add(target);
    // A table may follow a call that never returns, and a call within the function may only push the address of one.
    const goesOn = flow === 'goes on' || flow === 'branch' || (flow === 'call' && !staysInside);
    if (goesOn && isInside(next) && !data.has(next)) seen.add(next);
    if (flow !== 'jump' || target !== undefined || text.includes('%rip') || hasSwitch) continue;
    hasSwitch = true;
    if ([...data].some(isInside)) continue;
    for (const table of data) for (const entry of casesAt(file, table, { all, data })) seen.add(entry);
  }
  return [...all.values()].filter(({ address }) => seen.has(address));
}

/** The table of a switch has addresses, or distances from its start. It ends where an entry names no instruction. */
function* casesAt(
  file: CodeFile,
  table: number,
  { all, data }: { readonly all: ReadonlyMap<number, Instruction>; readonly data: ReadonlySet<number> },
): Generator<number> {
  const bytes = file.from(table);
  for (const size of [4, 8])
    for (let at = 0; at + size <= bytes.length && (at === 0 || !data.has(table + at)); at += size) {
      const entry = size === 4 ? table + bytes.readInt32LE(at) : readLong(bytes, at);
      if (!all.has(entry)) break;
      yield entry;
    }
}
