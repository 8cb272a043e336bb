/** The standard streams of a simulated process. What it prints becomes an effect, and its input comes as events. */
import { Readable } from 'node:stream';
import { format } from 'node:util';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';

export function simulateStandardOutput(kernel: ProcessKernel): void {
  for (const [index, stream] of [process.stdout, process.stderr].entries()) {
    replace(stream, {
      fd: index + 1,
      write(chunk: string | Uint8Array, ...rest: unknown[]): boolean {
        kernel.emit('print', typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString(), index === 0);
        const done = rest.at(-1);
        if (typeof done === 'function') process.nextTick(done);
        return true;
      },
    });
  }
  replace(process, { _rawDebug: (...values: unknown[]) => kernel.emit('print', `${format(...values)}\n`, false) });
}

/** Gives the process a standard input that never ends. As a pipe does, it keeps the process alive while it is read. */
export function simulateStandardInput(kernel: ProcessKernel): void {
  let [isRead, hasReference, counted] = [false, true, 0];
  const update = (change: () => void): Readable => {
    change();
    // A thread that is used again has forgotten the references of this process.
    if (process.stdin !== (input as unknown)) return input;
    kernel.references += Number(isRead && hasReference) - counted;
    counted = Number(isRead && hasReference);
    return input;
  };
  const setRead = (value: boolean): void =>
    void update(() => {
      isRead = value;
    });
  const setReference = (value: boolean): Readable =>
    update(() => {
      hasReference = value;
    });
  const input: Readable = new Readable({ read: () => setRead(true) });
  input
    .on('resume', () => setRead(true))
    .on('pause', () => setRead(false))
    .on('close', () => setRead(false));
  replace(input, { fd: 0, ref: () => setReference(true), unref: () => setReference(false) });
  replace(process, { stdin: input, openStdin: () => input.resume() });
  kernel.on('input', (text) => void input.push(Buffer.from(text)));
}
