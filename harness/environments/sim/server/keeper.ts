/**
 * Talks to the keeper of one server (native/keeper.c). All calls are synchronous, so no virtual time passes in them.
 * The keeper owns the real folder of the server, and removes it when this process ends in any way.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  realpathSync,
  rmSync,
  statfsSync,
  writeSync,
} from 'node:fs';
import { endianness, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { StartFailure } from '../../../core/errors.ts';
import type { NativePrograms } from './native-programs.ts';

/** In the order of `enum kind` in native/turns.h. The comments name the fields. */
const KINDS = [
  /** id: of the first process; number: its user, or 0; first: seed; second: number of arguments; bytes: directory, arguments, variables. */
  'start',
  'kill',
  /** id: process; number: limit in ms; first: wall clock in µs; second: monotonic clock in ns. */
  'turn',
  /** number: signal for the first process. */
  'signal',
  /** id: connection; number: listener; bytes: local address and port, remote address and port. */
  'connect',
  /** id: connection, here and in the next three. The client sends no more. */
  'finish',
  /** Ends `held`. */
  'resume',
  'data',
  'close',
  /** id: new process. */
  'forked',
  /** id: process that has got a signal or a semaphore. */
  'woken',
  /** id: listener; number: port; first: IPv6 only; second: backlog; bytes: address. */
  'listens',
  /** id: listener. */
  'unlistens',
  /** id: connection that this process watches. */
  'reads',
  /** id: connection; number: probes; first: idle seconds; second: seconds between probes. */
  'keepsAlive',
  /** id: connection with so much data that the keeper reads no more. */
  'held',
  'printed',
  /** bytes: absolute path of a file that the server reads, or none if it cannot tell what it reads. */
  'opens',
  /** bytes: what the server does, as a clause. */
  'unsupported',
  /** first: deadline on the monotonic clock in ns, or -1. This kind and all later ones end a turn. */
  'waits',
  /** bytes: real path of the file. */
  'syncs',
  /** A transaction is about to commit without a sync. */
  'commits',
  /** number: exit code, or the negative number of a signal. Only for the first process. */
  'ended',
  'stuck',
] as const;

const FIRST_END = KINDS.indexOf('waits');
const HEADER_SIZE = 32;
const READ_SIZE = 65_536;
const IS_LITTLE = endianness() === 'LE';
const EMPTY = Buffer.alloc(0);

export interface Message {
  readonly kind: (typeof KINDS)[number];
  readonly id: number;
  readonly number: number;
  readonly first: number;
  readonly second: number;
  readonly bytes: Buffer;
}

type Command = Pick<Message, 'kind'> & Partial<Omit<Message, 'bytes'>> & { readonly bytes?: Uint8Array };

export const textsOf = (texts: readonly (string | number)[]): Buffer =>
  Buffer.from(texts.map((text) => `${text}\0`).join(''));

export interface ServerLaunch {
  readonly processId: number;
  /** Undefined for the user of the harness. */
  readonly user: number | undefined;
  readonly seed: number;
  readonly directory: string;
  readonly command: readonly string[];
  readonly environment: { readonly [name: string]: string };
}

/** The keeper has ended before the run, for example because somebody killed it. */
export class KeeperLost extends Error {
  override readonly name = 'KeeperLost';
}

export class Keeper {
  /** The real directory of the node. */
  readonly directory: string;
  readonly #child: ChildProcess;
  readonly #commands: number;
  readonly #notes: number;
  readonly #chunk = Buffer.allocUnsafe(READ_SIZE);
  #unsent: Uint8Array[] = [];

  /** Throws StartFailure. */
  constructor({ keeper, library }: NativePrograms) {
    const folder = join(scratchFolder(), `harness-server-${randomBytes(8).toString('hex')}`);
    this.directory = join(folder, 'node');
    this.#child = spawn(keeper, [folder, library], { stdio: ['pipe', 'ignore', 'inherit'], detached: true, env: {} });
    this.#child.on('error', () => undefined).unref();
    if (!awaitPath(this.directory, this.#child.pid)) {
      throw new StartFailure(`${keeper} did not start in ${folder}: choose --env local or --env docker`);
    }
    this.#commands = openFifo(join(folder, 'commands'), 'w');
    this.#notes = openFifo(join(folder, 'notes'), 'r');
  }

  /** The process begins in its first turn. */
  start({ processId, user = 0, seed, directory, command, environment }: ServerLaunch): void {
    const variables = Object.entries({ ...environment, LD_PRELOAD: '/proc/self/fd/5' }).map((pair) => pair.join('='));
    const bytes = textsOf([directory, ...command, ...variables]);
    this.send({ kind: 'start', id: processId, number: user, first: seed, second: command.length, bytes });
  }

  /** The keeper gets the command with the next turn. */
  send({ kind, id = 0, number = 0, first = 0, second = 0, bytes = EMPTY }: Command): void {
    const header = Buffer.allocUnsafe(HEADER_SIZE);
    const view = new DataView(header.buffer, header.byteOffset);
    view.setInt32(0, KINDS.indexOf(kind), IS_LITTLE);
    view.setInt32(4, id, IS_LITTLE);
    view.setInt32(8, number, IS_LITTLE);
    view.setInt32(12, bytes.length, IS_LITTLE);
    view.setFloat64(16, first, IS_LITTLE);
    view.setFloat64(24, second, IS_LITTLE);
    this.#unsent.push(header, bytes);
  }

  /** Returns what happened. The last note says how the turn ended. Throws KeeperLost. */
  turn(id: number, limitMs: number, now: { readonly wallUs: number; readonly monotonicNs: number }): Message[] {
    this.send({ kind: 'turn', id, number: limitMs, first: now.wallUs, second: now.monotonicNs });
    if (!this.#flush()) throw new KeeperLost();
    const notes: Message[] = [];
    for (let unread = EMPTY; ;) {
      const size = readSync(this.#notes, this.#chunk);
      if (size === 0) throw new KeeperLost();
      unread = Buffer.concat([unread, this.#chunk.subarray(0, size)]);
      for (let note = noteIn(unread); note !== undefined; note = noteIn(unread)) {
        notes.push(note);
        if (KINDS.indexOf(note.kind) >= FIRST_END) return notes;
        unread = unread.subarray(HEADER_SIZE + note.bytes.length);
      }
    }
  }

  /** Sends SIGKILL to all processes of the server. Its files stay. */
  kill(): void {
    this.#unsent = [];
    this.send({ kind: 'kill' });
    this.#flush();
  }

  /** Resolves when the processes and the folder are gone. */
  async end(): Promise<void> {
    closeSync(this.#commands);
    closeSync(this.#notes);
    const child = this.#child;
    child.ref();
    child.stdin?.destroy();
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    // Only a keeper that was killed leaves it.
    rmSync(dirname(this.directory), { recursive: true, force: true });
  }

  #flush(): boolean {
    const bytes = Buffer.concat(this.#unsent);
    this.#unsent = [];
    try {
      for (let sent = 0; sent < bytes.length;) sent += writeSync(this.#commands, bytes, sent);
      return true;
    } catch {
      return false;
    }
  }
}

function noteIn(bytes: Buffer): Message | undefined {
  if (bytes.length < HEADER_SIZE) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const end = HEADER_SIZE + view.getInt32(12, IS_LITTLE);
  if (bytes.length < end) return undefined;
  const kind = KINDS[view.getInt32(0, IS_LITTLE)];
  if (kind === undefined) throw new Error('the keeper sent a note of an unknown kind');
  return {
    kind,
    id: view.getInt32(4, IS_LITTLE),
    number: view.getInt32(8, IS_LITTLE),
    first: view.getFloat64(16, IS_LITTLE),
    second: view.getFloat64(24, IS_LITTLE),
    bytes: bytes.subarray(HEADER_SIZE, end),
  };
}

const MEMORY_FOLDER = '/dev/shm';
/** Containers often have only 64 MB there. */
const MIN_FREE_BYTES = 2 ** 30;

/** A folder in memory makes the copy of a database several times faster. */
function scratchFolder(): string {
  return realpathSync(process.env.TMPDIR === undefined && hasRoom(MEMORY_FOLDER) ? MEMORY_FOLDER : tmpdir());
}

function hasRoom(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize >= MIN_FREE_BYTES;
  } catch {
    return false;
  }
}

/** Returns false if the process has ended without making it. Node.js reaps it only later, so it stays in /proc. */
export function awaitPath(path: string, processId: number | undefined): boolean {
  const never = new Int32Array(new SharedArrayBuffer(4));
  while (!existsSync(path)) {
    if (processId === undefined || /\) Z /.test(readFileSync(`/proc/${processId}/stat`, 'latin1'))) return false;
    Atomics.wait(never, 0, 0, 0.5);
  }
  return true;
}

/** Opening one end would wait for ever if the keeper had just ended. */
export function openFifo(path: string, mode: 'r' | 'w'): number {
  const both = openSync(path, 'r+');
  try {
    return openSync(path, mode);
  } finally {
    closeSync(both);
  }
}
