/** One system call that the native layer has passed on: its arguments, the memory of its process, and its answer. */
import type { Channel } from './channel.ts';
import { errorOf, fail, MSG, O, readLong, unsupported } from './linux.ts';
import { LIMITS, type Note } from './protocol.ts';

/** A result, the result of the last `install` or `map`, a wait after which the call comes again, or a new program. */
export type Answer =
  | number
  | 'last'
  | { readonly waitsFor: number; readonly timeoutNs: number; readonly result: number }
  | { readonly entry: number; readonly stack: number };

/** Until the process is woken. */
export const WAIT: Answer = { waitsFor: -1, timeoutNs: -1, result: 0 };

/** `paths` are the positions of the arguments that are paths. */
export type Handler = ((call: Call) => Answer) & { readonly paths?: readonly number[] };
export type CallTable = { readonly [name: string]: Handler };

export const withPaths = (paths: readonly number[], handler: (call: Call) => Answer): Handler =>
  Object.assign((call: Call) => handler(call), { paths });

/** Where the fields of the request in native/channel.c begin. */
const AT = { objects: 48, flags: 96, offset: 104, texts: 112 } as const;

export class Call {
  readonly processId: number;
  readonly threadId: number;
  readonly isRetry: boolean;
  readonly spentNs: number;
  /** It takes no time and is not traced, because it may differ between machines. */
  isQuiet = false;
  readonly #channel: Channel;
  readonly #bytes: Buffer;

  constructor({ values, bytes }: Note, channel: Channel) {
    this.processId = values[1];
    this.threadId = values[2];
    this.isRetry = values[4] !== 0;
    this.spentNs = values[5];
    this.#channel = channel;
    this.#bytes = bytes;
  }

  int(position: number): number {
    return this.#bytes.readInt32LE(8 * position);
  }

  long(position: number): number {
    return readLong(this.#bytes, 8 * position);
  }

  /** The first or second path of the call. A null pointer is an empty one. */
  path(index = 0): string {
    const path = this.#bytes.toString('utf8', AT.texts).split('\0')[index] ?? '';
    return path.includes('\uFFFD') ? unsupported('with a name that is not UTF-8') : path;
  }

  /** For people: it leaves out empty ones, and takes any bytes. */
  get paths(): readonly string[] {
    return this.#bytes.toString('utf8', AT.texts).split('\0').filter(Boolean);
  }

  /** The index of the object of a descriptor, or -1. */
  objectAt(position: number): number {
    return readLong(this.#bytes, AT.objects + 8 * position);
  }

  /** The offset of the file in the first argument. */
  get offset(): number {
    return readLong(this.#bytes, AT.offset);
  }

  /** Whether the descriptor in the first argument is blocking. */
  get mayWait(): boolean {
    return !(readLong(this.#bytes, AT.flags) & O.NONBLOCK);
  }

  /** The index of the object for each descriptor of the process. */
  descriptors(): readonly number[] {
    this.#channel.send('listDescriptors', []);
    return intsIn(this.#reply());
  }

  threadsOf(processId: number): readonly number[] {
    this.#channel.send('listThreads', [processId]);
    return intsIn(this.#reply());
  }

  /** The memory at which an argument points. */
  read(position: number, size: number): Buffer {
    if (size < 0 || size > LIMITS.chunk) fail('EINVAL');
    this.#channel.send('peek', [this.long(position), size]);
    return this.#reply();
  }

  /** A list such as `argv`. Each character is one byte. */
  readTexts(position: number): string[] {
    this.#channel.send('peekTexts', [this.long(position)]);
    return this.#reply().toString('latin1').split('\0').slice(0, -1);
  }

  /** Does nothing for a null pointer. A bad one turns the answer into EFAULT. */
  write(position: number, bytes: Uint8Array): 0 {
    if (this.long(position) !== 0) this.writeAt(this.long(position), bytes);
    return 0;
  }

  writeAt(address: number, bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length; done += LIMITS.chunk)
      this.#channel.send('poke', [address + done], bytes.subarray(done, done + LIMITS.chunk));
  }

  /** Waits for a change of the object in the first argument, unless it is non-blocking. A timeout of 0 is none. */
  wait({ flags = 0, timeoutNs = 0, result = errorOf('EAGAIN') } = {}): Answer {
    if (!this.mayWait || flags & MSG.DONTWAIT) return result;
    return { waitsFor: this.objectAt(0), timeoutNs: timeoutNs || -1, result };
  }

  answer(answer: Answer): void {
    if (typeof answer === 'number') this.#channel.send('answer', [answer, Number(this.isQuiet)]);
    else if (answer === 'last') this.#channel.send('answerLast', [0, Number(this.isQuiet)]);
    else if ('entry' in answer) this.#channel.send('jump', [answer.entry, answer.stack]);
    else this.#channel.send('block', [answer.waitsFor, answer.timeoutNs, answer.result]);
  }

  #reply(): Buffer {
    const { values, bytes } = this.#channel.until('reply');
    if (values[0] === errorOf('ENAMETOOLONG')) unsupported(`with more than ${LIMITS.chunk} bytes of texts`, 'E2BIG');
    return values[0] < 0 ? fail('EFAULT') : bytes;
  }
}

const intsIn = (bytes: Buffer): number[] =>
  Array.from({ length: bytes.length / 4 }, (_, i) => bytes.readInt32LE(4 * i));
