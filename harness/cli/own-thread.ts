/**
 * Runs a command in a thread of its own, and passes its input, output and interruptions through. If the heap of the
 * main thread is full, Node.js aborts the process; if that of another thread is full, only this thread ends. So
 * `harness check` can answer "unknown", whichever reader or checker needed the memory.
 */
import { Writable } from 'node:stream';
import { setFlagsFromString } from 'node:v8';
import { type MessagePort, parentPort, Worker, workerData } from 'node:worker_threads';
import { moreMemoryAdvice } from '../runner/ending/memory-watch.ts';
import { loadCheckBundle } from './check-bundle.ts';
import { EXIT, exitWhenWritten, type Io, type Output, type Steps } from './io.ts';
import { smallFilesIn } from './small-check.ts';

type Terminal = Pick<Output, 'isTTY' | 'columns'>;

interface Setup extends Pick<Steps, 'finished' | 'whyLost'> {
  readonly words: readonly string[];
  readonly stdout: Terminal;
  readonly stderr: Terminal;
  readonly hasBar: boolean;
}

type Request =
  | { readonly kind: 'write'; readonly to: 'stdout' | 'stderr' | 'bar'; readonly text: string }
  | { readonly kind: 'stdin' | 'begin' }
  | { readonly kind: 'finish'; readonly result: unknown }
  | { readonly kind: 'exit'; readonly code: number };

const UNCOLLECTED_MEBIBYTES = 400;
/** Half of the default. */
const YOUNG_MEBIBYTES = 24;
const ERASE_LINE = '\r\u001b[K';

/** Starts the command line again in a new thread, and returns its exit code. */
export function runInOwnThread(words: readonly string[], io: Io): Promise<number> {
  const terminalOf = ({ isTTY, columns }: Output): Terminal => ({ isTTY, columns });
  const terminals = { stdout: terminalOf(io.stdout), stderr: terminalOf(io.stderr), hasBar: !!io.bar };
  // A history stays in memory until the end, so full collections while it grows would find nothing.
  // Small files do without, because a thread compiles the code of Node.js again if a flag has changed.
  if (smallFilesIn(words) === 0) setFlagsFromString(`--initial-old-space-size=${UNCOLLECTED_MEBIBYTES}`);
  return runThread({ words, ...terminals, finished: [], whyLost: undefined }, io);
}

function runThread(setup: Setup, io: Io): Promise<number> {
  const thread = new Worker(new URL('../../../bin/harness.js', import.meta.url), {
    workerData: { setup },
    stdin: true,
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MEBIBYTES },
  });
  const interrupt = (): void => {
    io.bar?.write(ERASE_LINE);
    thread.postMessage(io.interrupted.reason);
  };
  if (io.interrupted.aborted) interrupt();
  io.interrupted.addEventListener('abort', interrupt);
  const finished = [...setup.finished];
  let isInStep = false;
  return new Promise<number>((resolve) => {
    thread.on('message', (request: Request) => {
      if (request.kind === 'exit') resolve(request.code);
      else if (request.kind === 'stdin') passInput(io, thread);
      else if (request.kind !== 'write') {
        isInStep = request.kind === 'begin';
        if (request.kind === 'finish') finished.push(request.result);
      } else if (request.to !== 'bar') io[request.to].write(request.text);
      else if (!io.interrupted.aborted) io.bar?.write(request.text);
    });
    let failure: NodeJS.ErrnoException | undefined;
    thread.on('error', (error: Error) => {
      failure = error;
    });
    // All messages have arrived by now. The code of a user may call process.exit, which ends only the thread.
    thread.on('exit', (exitCode) => {
      io.interrupted.removeEventListener('abort', interrupt);
      if (failure === undefined) return resolve(exitCode);
      io.bar?.write(ERASE_LINE);
      if (isInStep && failure.code === OUT_OF_MEMORY)
        resolve(runThread({ ...setup, finished, whyLost: outOfMemory() }, io));
      else resolve(reportFailure(failure, setup.words, io));
    });
  });
}

const OUT_OF_MEMORY = 'ERR_WORKER_OUT_OF_MEMORY';
const outOfMemory = (): string => `The check ran out of memory: check a shorter history, or ${moreMemoryAdvice()}.`;

function passInput(io: Io, { stdin }: Worker): void {
  if (stdin === null) throw new Error('the thread has no standard input');
  io.stdin()
    .on('error', ({ message }) => {
      io.stderr.write(`cannot read the standard input: ${message}\n`);
      void exitWhenWritten(EXIT.badArguments);
    })
    .pipe(stdin);
}

async function reportFailure(error: NodeJS.ErrnoException, words: readonly string[], io: Io): Promise<number> {
  if (error.code !== OUT_OF_MEMORY) {
    const { crashReport } = await import('./crash.ts');
    io.stderr.write(`${crashReport(error)}\n`);
    return EXIT.crash;
  }
  const because = outOfMemory();
  const isJson = words.includes('--json') || words.includes('--json=true');
  io.stdout.write(isJson ? `${JSON.stringify({ valid: 'unknown', because })}\n` : `UNKNOWN  ${because}\n`);
  return EXIT.unknown;
}

/** In a thread of `runInOwnThread`, runs the command and returns true. */
export async function runAsOwnThread(): Promise<boolean> {
  const setup = (workerData as { readonly setup?: Setup } | null)?.setup;
  if (parentPort === null || setup === undefined) return false;
  const io = threadIo(parentPort, setup);
  const bundle = loadCheckBundle((name) => import(name));
  let code = await bundle.checkFiles(setup.words, io);
  if (code === undefined) code = await (await import('./main.ts')).main(setup.words, io);
  else bundle.keepCompiled();
  parentPort.postMessage({ kind: 'exit', code } satisfies Request);
  return true;
}

function threadIo(port: MessagePort, { stdout, stderr, hasBar, finished, whyLost }: Setup): Io {
  const send = (request: Request): void => port.postMessage(request);
  const controller = new AbortController();
  port.once('message', (signal) => controller.abort(signal));
  const bar = new Writable({
    write(chunk, _encoding, done) {
      send({ kind: 'write', to: 'bar', text: String(chunk) });
      done();
    },
  });
  return {
    stdout: { ...stdout, write: (text) => send({ kind: 'write', to: 'stdout', text }) },
    stderr: { ...stderr, write: (text) => send({ kind: 'write', to: 'stderr', text }) },
    bar: hasBar ? Object.assign(bar, stderr) : undefined,
    env: process.env,
    cwd: process.cwd(),
    interrupted: controller.signal,
    stdin() {
      send({ kind: 'stdin' });
      return process.stdin;
    },
    steps: {
      finished,
      whyLost,
      begin: () => send({ kind: 'begin' }),
      finish: (result) => send({ kind: 'finish', result }),
    },
  };
}
