/**
 * The system calls behind a seccomp filter that hands `sync` and `syncfs` to the harness, as seccomp_unotify(2) describes.
 * FUSE does not pass these calls on. The filter works for every program, also for a static one.
 */
import { dlopen, getRawPointer } from 'node:ffi';

const NUMBERS: { readonly [architecture: string]: Numbers } = {
  x64: { audit: 0xc000_003e, seccomp: 317, ioctl: 16, ppoll: 271, sigaction: 13, sync: 162, syncfs: 306 },
  arm64: { audit: 0xc000_00b7, seccomp: 277, ioctl: 29, ppoll: 73, sigaction: 134, sync: 81, syncfs: 267 },
};
type Numbers = { readonly [name in 'audit' | 'seccomp' | 'ioctl' | 'ppoll' | 'sigaction' | 'sync' | 'syncfs']: number };
const [PIDFD_OPEN, PIDFD_GETFD] = [434, 438];

function numbers(): Numbers {
  const found = NUMBERS[process.arch];
  if (found === undefined) throw new Error(`the harness has no seccomp filter for ${process.arch}`);
  return found;
}

const { functions } = dlopen(null, { syscall: { arguments: ['i64', 'i64', 'i64', 'i64', 'i64'], return: 'i64' } });

/** Returns -1 after an error. */
function syscall(number: number, ...given: readonly (number | ArrayBuffer)[]): number {
  const [a = 0n, b = 0n, c = 0n, d = 0n] = given.map((one) =>
    typeof one === 'number' ? BigInt(one) : getRawPointer(one),
  );
  return Number(functions.syscall(BigInt(number), a, b, c, d));
}

const [LOAD, JUMP_IF_EQUAL, RETURN] = [0x20, 0x15, 0x06];
const [NUMBER_AT, ARCHITECTURE_AT] = [0, 4];
const [ALLOW, NOTIFY] = [0x7fff_0000, 0x7fc0_0000];
const SET_MODE_FILTER = 1;
/** SPEC_ALLOW and NEW_LISTENER. */
const FLAGS = (1 << 2) | (1 << 3);
/** Since Linux 5.19: a signal cannot interrupt the call, as on a real disk. */
const WAIT_KILLABLE = 1 << 5;

/** Puts the filter on this thread and all programs that it starts. Returns the descriptor that gets their calls. */
export function installFilter(): number {
  const { audit, sync, syncfs, seccomp } = numbers();
  const instructions = [
    [LOAD, 0, 0, ARCHITECTURE_AT],
    [JUMP_IF_EQUAL, 0, 3, audit],
    [LOAD, 0, 0, NUMBER_AT],
    [JUMP_IF_EQUAL, 2, 0, sync],
    [JUMP_IF_EQUAL, 1, 0, syncfs],
    [RETURN, 0, 0, ALLOW],
    [RETURN, 0, 0, NOTIFY],
  ] as const;
  // The header, which has their number and their address, and then the instructions.
  const program = new ArrayBuffer(16 + 8 * instructions.length);
  new BigUint64Array(program).set([BigInt(instructions.length), getRawPointer(program) + 16n]);
  const words = instructions.flatMap(([code, ifTrue, ifFalse, value]) => [
    code | (ifTrue << 16) | (ifFalse << 24),
    value,
  ]);
  new Uint32Array(program, 16).set(words);
  for (const flags of [FLAGS | WAIT_KILLABLE, FLAGS]) {
    const listener = syscall(seccomp, SET_MODE_FILTER, flags, program);
    if (listener >= 0) return listener;
  }
  throw new Error('the kernel has refused a seccomp filter');
}

export function restoreDefaultAction(signal: number): void {
  syscall(numbers().sigaction, signal, new ArrayBuffer(32), 0, 8);
}

/** A descriptor for the process, and one for its listener. They are negative if the kernel refuses them. */
export function takeListener(pid: number, listener: number): readonly [process: number, listener: number] {
  const owner = syscall(PIDFD_OPEN, pid, 0);
  return [owner, syscall(PIDFD_GETFD, owner, listener, 0)];
}

export interface SyncCall {
  readonly id: bigint;
  readonly thread: number;
  /** The argument of `syncfs`. Undefined for `sync`. */
  readonly descriptor: number | undefined;
}

const [RECEIVE, SEND] = [0xc050_2100, 0xc018_2101];
const POLLIN = 1;

/** Blocks the thread until the next call. Ends when no process has the filter any more. */
export function* callsAt(listener: number): Generator<SyncCall> {
  const { ppoll, ioctl, syncfs } = numbers();
  for (;;) {
    const [polled, call] = [Int32Array.of(listener, POLLIN), new DataView(new ArrayBuffer(80))];
    if (syscall(ppoll, polled.buffer, 1, 0, 0) < 0) continue;
    if ((new DataView(polled.buffer).getUint16(6, true) & POLLIN) === 0) return;
    // The caller may have been killed.
    if (syscall(ioctl, listener, RECEIVE, call.buffer) < 0) continue;
    const descriptor = call.getInt32(16, true) === syncfs ? call.getInt32(32, true) : undefined;
    yield { id: call.getBigUint64(0, true), thread: call.getUint32(8, true), descriptor };
  }
}

/** Ends the call with an error number or 0, or lets the kernel make it. */
export function answer(listener: number, { id }: SyncCall, error: number | 'continue'): void {
  const reply = new DataView(new ArrayBuffer(24));
  reply.setBigUint64(0, id, true);
  if (error === 'continue') reply.setUint32(20, 1, true);
  else reply.setInt32(16, -error, true);
  syscall(numbers().ioctl, listener, SEND, reply.buffer);
}
