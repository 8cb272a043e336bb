/**
 * One process of a lockstep program, with which lines are exchanged synchronously, because a simulated step cannot
 * await. This module knows nothing about the content of the lines.
 */

import { execFileSync, spawn } from 'node:child_process';
import { closeSync, constants, ftruncateSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codeOf } from '../../../histories/runs/json-file.ts';
import { excerptOf } from '../../core/errors.ts';
import { temporaryFolder } from '../machine-errors.ts';
import { inOwnNetwork } from '../own-network.ts';
import { addProcessorMs, processorMsOf } from '../sim/process/thread-time.ts';

export interface Launch {
  readonly command: readonly string[];
  readonly folder: string;
  readonly environment: { readonly [name: string]: string };
  readonly stepSeconds: number;
}

/** The program has broken the protocol. The message continues a sentence whose subject is the program. */
export class ProtocolError extends Error {}

const MAX_MIB = 16;
const MAX_BYTES = MAX_MIB * 2 ** 20;
/** The first step includes the start of a virtual machine or a compiler. */
const FIRST_STEP_FACTOR = 3;
/** PIPE_BUF: a pipe takes so many bytes whole, or none of them. */
const ATOMIC_BYTES = process.platform === 'linux' ? 4_096 : 512;
const [HEARTBEAT, LINE_FEED] = [0, 10];

/**
 * A blocking read has no time limit, so the loop wakes it each second with a zero byte, which JSON never contains. That
 * write fails when the harness is gone, even by SIGKILL, and the loop then ends the process group. Descriptor 3 gets the
 * id of the program, and later its exit code.
 */
const GUARD = `
(trap '' PIPE; while command -p sleep 1 && printf '\\0'; do :; done; kill -9 0) 2>/dev/null &
/bin/sh -c 'echo $$ >&3; exec "$@" 3>&-' program "$@"
echo $? >&3
kill -9 0`;

const buffer = Buffer.allocUnsafe(64 * 1024);
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

export class LockstepProcess {
  /** The number of lines that it has answered. */
  steps = 0;
  isClosed = false;
  readonly #files: Descriptors;
  readonly #stepSeconds: number;
  /** Undefined once the group has ended, because its id may be given to another one. */
  #group: number | undefined;
  #countedMs = 0;
  /** Undefined until the first heartbeat of a step, so that a quick step reads no clock. */
  #checkedAtMs: number | undefined;
  #waitedMs = 0;
  #errorOutput = '';

  constructor({ command, folder, environment, stepSeconds }: Launch) {
    const { own, ofChild } = openDescriptors();
    const child = spawn('/bin/sh', ['-c', GUARD, 'lockstep', ...inOwnNetwork(command)], {
      cwd: folder,
      env: { ...process.env, ...environment },
      stdio: [...ofChild, own.errors, own.status],
      detached: true,
    });
    const forget = (): void => {
      this.#group = undefined;
    };
    child.on('error', forget).on('exit', forget).unref();
    for (const descriptor of ofChild) closeSync(descriptor);
    this.#files = own;
    this.#group = child.pid;
    this.#stepSeconds = stepSeconds;
  }

  /**
   * Returns the answer to a line, or undefined if the process has ended. Several `lines` must fit into a pipe together, and
   * get as many in one answer. Throws ProtocolError.
   */
  exchange(line: string, lines = 1): string | undefined {
    this.#checkedAtMs = undefined;
    this.#waitedMs = 0;
    this.#errorOutput = '';
    try {
      this.#write(line);
      const answer = this.#readLines(lines);
      this.#readErrors();
      if (answer !== undefined) this.steps += lines;
      return answer;
    } catch (error) {
      // Any other error would count as a failure of the node.
      if (codeOf(error) === undefined) throw error;
      throw new ProtocolError(`lost its pipes (${codeOf(error)}): check the memory of this machine, and ${tmpdir()}`);
    }
  }

  /** What the last step has written to the standard error. */
  get errorOutput(): string {
    return this.#errorOutput;
  }

  /** As a shell gives it, with 128 added to the number of a signal. Undefined if the whole group was killed. */
  get exitCode(): number | undefined {
    return this.#status()[1];
  }

  /** Adds the processor time that the program has used since the last call to that of the harness. */
  countTime(): void {
    const [pid] = this.#status();
    const usedMs = (pid === undefined ? undefined : processorMsOf(pid)) ?? this.#countedMs;
    addProcessorMs(usedMs - this.#countedMs);
    this.#countedMs = usedMs;
  }

  close(): void {
    if (this.isClosed) return;
    this.countTime();
    this.isClosed = true;
    try {
      if (this.#group !== undefined) process.kill(-this.#group, 'SIGKILL');
    } catch {
      // It has ended by itself.
    }
    for (const descriptor of Object.values(this.#files)) closeSync(descriptor);
  }

  #write(line: string): void {
    const { input } = this.#files;
    const text = `${line}\n`;
    // A character has at most three bytes.
    const bytes = 3 * text.length > ATOMIC_BYTES ? Buffer.from(text) : undefined;
    for (let written = 0; ;) {
      try {
        written += bytes === undefined ? writeSync(input, text) : writeSync(input, bytes, written);
        if (bytes === undefined || written === bytes.length) return;
      } catch (error) {
        if (codeOf(error) === 'EPIPE') return;
        if (codeOf(error) !== 'EAGAIN') throw error;
        Atomics.wait(neverNotified, 0, 0, 0.2);
        this.#checkLimits();
      }
    }
  }

  #readLines(lines: number): string | undefined {
    const parts: Uint8Array[] = [];
    for (let total = 0, missing = lines; total <= MAX_BYTES; this.#checkLimits()) {
      const size = this.#read();
      if (size === 0) return undefined;
      if (total === 0 && lines === 1 && buffer[size - 1] === LINE_FEED) {
        const line = buffer.toString(undefined, 0, size - 1);
        if (!line.includes('\n') && !line.includes('\0')) return line;
      }
      const chunk = buffer.subarray(0, size);
      const part = chunk.includes(HEARTBEAT) ? chunk.filter((byte) => byte !== HEARTBEAT) : Buffer.from(chunk);
      total += part.length;
      parts.push(part);
      for (let at = part.indexOf(LINE_FEED); at >= 0; at = part.indexOf(LINE_FEED, at + 1)) missing--;
      if (missing > 0 || total > MAX_BYTES) continue;
      const text = Buffer.concat(parts).toString();
      return lines === 1 ? onlyLine(text) : text.slice(0, -1);
    }
    throw new ProtocolError(`wrote a line of more than ${MAX_MIB} MiB: send or write less in one step`);
  }

  #read(): number {
    try {
      return readSync(this.#files.output, buffer, 0, buffer.length, null);
    } catch (error) {
      if (codeOf(error) === 'EINTR') return this.#read();
      throw error;
    }
  }

  /** A long gap between two heartbeats means that the machine was suspended, and does not count. */
  #checkLimits(): void {
    this.#readErrors();
    const nowMs = performance.now();
    this.#waitedMs += Math.min(nowMs - (this.#checkedAtMs ?? nowMs), 2_000);
    this.#checkedAtMs = nowMs;
    const seconds = this.#stepSeconds * (this.steps === 0 ? FIRST_STEP_FACTOR : 1);
    if (this.#waitedMs < seconds * 1_000) return;
    throw new ProtocolError(
      `gave no answer within ${seconds} s: end each step with one line and a flush, or raise lockstep.stepSeconds`,
    );
  }

  #readErrors(): void {
    const { errors } = this.#files;
    const parts: Buffer[] = [];
    for (let total = 0; this.#errorOutput.length + total <= MAX_BYTES;) {
      const size = readSync(errors, buffer, 0, buffer.length, total);
      if (size === 0 && total === 0) return;
      if (size === 0) {
        ftruncateSync(errors);
        this.#errorOutput += Buffer.concat(parts).toString();
        return;
      }
      total += size;
      parts.push(Buffer.from(buffer.subarray(0, size)));
    }
    throw new ProtocolError(`wrote more than ${MAX_MIB} MiB to its standard error: log less in one step`);
  }

  #status(): readonly number[] {
    const size = readSync(this.#files.status, buffer, 0, 64, 0);
    return (buffer.toString('latin1', 0, size).match(/\d+/g) ?? []).map(Number);
  }
}

export const strayOutput = (line: string): ProtocolError =>
  new ProtocolError(
    `wrote ${excerptOf(line)}: answer with exactly one line, such as {"step":0,"effects":[]}, and print all else to the standard error`,
  );

function onlyLine(text: string): string {
  const end = text.indexOf('\n');
  if (end === text.length - 1) return text.slice(0, end);
  const [first = '', second = ''] = text.split('\n', 2);
  throw strayOutput(first.includes('"effects"') ? second : first);
}

type Descriptors = { readonly [name in 'input' | 'output' | 'errors' | 'status']: number };

/** The pipes of `spawn` can only be read asynchronously. The standard error is a file, because a full pipe would block the program. */
function openDescriptors(): { readonly own: Descriptors; readonly ofChild: readonly number[] } {
  const folder = temporaryFolder('lockstep');
  const opened: number[] = [];
  const open = (name: string, flags: string | number): number => {
    const descriptor = openSync(join(folder, name), flags);
    opened.push(descriptor);
    return descriptor;
  };
  try {
    execFileSync('mkfifo', ['input', 'output'], { cwd: folder });
    // Without these, opening one end would wait for the other.
    const bothEnds = [open('input', 'r+'), open('output', 'r+')];
    const ofChild = [open('input', 'r'), open('output', 'w')];
    const input = open('input', constants.O_WRONLY | constants.O_NONBLOCK);
    const own = { input, output: open('output', 'r'), errors: open('errors', 'a+'), status: open('status', 'a+') };
    for (const descriptor of bothEnds) closeSync(descriptor);
    return { own, ofChild };
  } catch (error) {
    for (const descriptor of opened) closeSync(descriptor);
    throw error;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
