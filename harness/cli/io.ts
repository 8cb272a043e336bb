/**
 * What the command line uses of its process: output, environment, working directory, signals and exit codes. Tests pass
 * their own `Io`, so that most of them do not need to start a process.
 */
import type { Readable } from 'node:stream';
import { setImmediate as afterEvents } from 'node:timers/promises';
import { INTERRUPTIONS, type Interruption, oncePerRequest } from '../core/interruptions.ts';
import { AS_LINES, PROGRESS_VARIABLE } from '../serve/progress-lines.ts';

export interface Output {
  write(text: string): void;
  readonly isTTY: boolean;
  /** Undefined if the output is not a terminal. */
  readonly columns: number | undefined;
}

export interface Io {
  readonly stdout: Output;
  readonly stderr: Output;
  /** The stream for a progress bar: stderr, if it is a terminal. */
  readonly bar: NodeJS.WritableStream | undefined;
  readonly env: { readonly [name: string]: string | undefined };
  /** The working directory. The search for a configuration file starts here. */
  readonly cwd: string;
  /** Aborted by Ctrl-C, SIGTERM or SIGHUP; the reason is the name of the signal. */
  readonly interrupted: AbortSignal;
  /** Opened only by commands that read it. */
  stdin(): Readable;
  /** Only in a thread that is started again if it runs out of memory in a step. */
  readonly steps?: Steps;
}

/** Lets a command that does one thing after the other go on where its last thread ended. */
export interface Steps {
  /** The results of the steps that earlier threads finished. */
  readonly finished: readonly unknown[];
  /** Why the step after these has no result, if an earlier thread began it. */
  readonly whyLost: string | undefined;
  begin(): void;
  finish(result: unknown): void;
}

/**
 * The `Io` of the real process. If the reader of the output goes away (`| head`, a closed terminal), later output is
 * dropped, and the exit code still shows the verdict. The first Ctrl-C, SIGTERM or SIGHUP lets the command heal, stop
 * and store what it has. Another signal at least half a second later ends the process at once.
 */
export function processIo(): Io {
  const { stdout, stderr, env } = process;
  // The program that started this run and read its progress has ended, so nobody needs the result.
  if (env[PROGRESS_VARIABLE] === AS_LINES) stderr.once('error', () => process.emit('SIGTERM', 'SIGTERM'));
  return {
    stdout: outputOf(stdout),
    stderr: outputOf(stderr),
    bar: stderr.isTTY && env.TERM !== 'dumb' ? stderr : undefined,
    env,
    cwd: process.cwd(),
    interrupted: interruptions(),
    stdin: () => process.stdin,
  };
}

/** Errors that mean that the other end of the pipe, or the terminal, was closed. */
const READER_CLOSED: ReadonlySet<string | undefined> = new Set(['EPIPE', 'EIO', 'ECONNRESET']);

function outputOf(stream: NodeJS.WriteStream): Output {
  let isClosed = false;
  stream.on('error', (error: NodeJS.ErrnoException) => {
    const isFirst = !isClosed;
    isClosed = true;
    if (!isFirst || stream !== process.stdout || READER_CLOSED.has(error.code)) return;
    process.stderr.write(`cannot write to the standard output: ${error.message}\n`);
    // `exitWhenWritten` exits with this code later. Exiting here would stop a run in the middle of its work.
    process.exitCode = EXIT.badArguments;
  });
  return {
    write: (chunk) => {
      if (!isClosed) stream.write(chunk);
    },
    isTTY: stream.isTTY === true,
    get columns() {
      return stream.isTTY ? stream.columns : undefined;
    },
  };
}

function interruptions(): AbortSignal {
  const controller = new AbortController();
  const interrupt = oncePerRequest((signal) => {
    if (controller.signal.aborted) end(INTERRUPTED[signal]);
    // Removes the progress bar first, because it would overwrite the message.
    controller.abort(signal);
    // The terminal may have printed ^C on the current line.
    const start = process.stderr.isTTY ? '\n' : '';
    process.stderr.write(
      `${start}interrupted: stopping cleanly and keeping the results; press Ctrl-C again to quit immediately\n`,
    );
  });
  for (const signal of INTERRUPTIONS) process.on(signal, () => interrupt(signal));
  return controller.signal;
}

/**
 * Exits after all output was written, even if timers or sockets are still open. If output could not be written, the
 * exit code is that of an error, unless the verdict is invalid.
 */
export async function exitWhenWritten(code: number): Promise<void> {
  await Promise.all([process.stdout, process.stderr].map(drained));
  // Streams report errors only after the last write.
  await afterEvents();
  end(code === EXIT.invalid ? code : Number(process.exitCode ?? code));
}

/**
 * Ends the process. After SIGHUP the process kills itself with the same signal, which gives the same exit code in a
 * shell, because Node aborts if it exits normally after its terminal was closed.
 */
function end(code: number): never {
  if (code === INTERRUPTED.SIGHUP) {
    process.removeAllListeners('SIGHUP');
    process.kill(process.pid, 'SIGHUP');
  }
  process.exit(code);
}

function drained(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    if (stream.destroyed || stream.errored !== null) resolve();
    else stream.write('', () => resolve());
  });
}

/** 254 is a mistake of the user, such as an unknown flag. 255 is a bug of the harness. */
export const EXIT = { valid: 0, invalid: 1, unknown: 2, badArguments: 254, crash: 255 } as const;

/** Exit codes after a signal: 128 plus the number of the signal. */
export const INTERRUPTED: { readonly [signal in Interruption]: number } = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };
