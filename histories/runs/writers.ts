/**
 * Writes the files of a run while it is running: text files that grow line by line, history.jsonl, and the logs of the
 * nodes. Lines are buffered and written as whole lines when the buffer has 256 KiB or when the owner calls `flush`. So
 * if the process is killed, the file contains everything up to the last flush. After a failed write, all later writes
 * fail too, because they would follow an incomplete line.
 */

import { closeSync, openSync, readFileSync, renameSync, rmSync, writeSync } from 'node:fs';
import { encodeOp } from '../codecs/jsonl.ts';
import type { Op, Vocabulary } from '../op.ts';
import { codeOf, storeError, withStoreError, writeFileAtomically } from './json-file.ts';

const bufferedChars = 256 * 1024;

/** A file of a run that grows at its end. */
export class AppendFile {
  readonly path: string;
  readonly #fd: number;
  #buffer = '';
  /** Number of complete lines that were written to the file. */
  #savedLines = 0;
  #failure: unknown;
  #closed = false;

  constructor(path: string) {
    this.path = path;
    try {
      this.#fd = openSync(path, 'a');
    } catch (cause) {
      throw storeError(cause, 'write', path);
    }
  }

  /** Appends a line. It must not contain a newline. */
  write(line: string): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.#buffer += `${line}\n`;
    if (this.#buffer.length >= bufferedChars) this.flush();
  }

  /** Passes all lines to the operating system, so that they survive a crash of this process. */
  flush(): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#buffer === '') return;
    const bytes = Buffer.from(this.#buffer);
    this.#buffer = '';
    let written = 0;
    try {
      while (written < bytes.length) written += writeSync(this.#fd, bytes, written);
    } catch (cause) {
      const saved = `the first ${this.#savedLines + countLines(bytes, written)} lines are saved`;
      this.#failure = storeError(cause, 'write', this.path, saved);
      throw this.#failure;
    } finally {
      this.#savedLines += countLines(bytes, written);
    }
  }

  /** Flushes and closes the file. Does not report a failed write again. May be called twice. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    try {
      if (this.#failure === undefined) this.flush();
    } finally {
      closeSync(this.#fd);
    }
  }
}

function countLines(bytes: Buffer, end: number): number {
  let lines = 0;
  for (let at = bytes.indexOf(10); at >= 0 && at < end; at = bytes.indexOf(10, at + 1)) lines++;
  return lines;
}

/**
 * Writes history.jsonl during a run. The owner flushes it on a timer, so that the history of a killed run can be
 * checked.
 */
export class HistoryWriter {
  readonly #file: AppendFile;

  constructor(path: string) {
    this.#file = new AppendFile(path);
  }

  get path(): string {
    return this.#file.path;
  }

  append<V extends Vocabulary>(op: Op<V>): void {
    this.#file.write(encodeOp(op));
  }

  flush(): void {
    this.#file.flush();
  }

  close(): void {
    this.#file.close();
  }
}

/** Maximum size of the beginning of a node log, and of each of the two parts of its end. */
const PART_BYTES = 4 * 2 ** 20;
/** The line in place of the middle of a log. */
export const OMISSION = /^\.\.\. \d+ bytes omitted \.\.\.$/;

/** The files of a log that is not closed, the oldest first. */
export const partsOf = (path: string) =>
  [path, path.replace(/\.log$/, '.end-older.log'), path.replace(/\.log$/, '.end.log')] as const;

/**
 * The log of a node with a limited size. It keeps the beginning and the end, with a line in between that says how many
 * bytes are missing. During the run, the end is stored in two extra files, so that a killed run has it too. When the
 * newer file is full, it replaces the older one.
 */
export class NodeLog {
  readonly path: string;
  readonly #partBytes: number;
  readonly #beginning: AppendFile;
  readonly #newer: string;
  readonly #older: string;
  #end: AppendFile | undefined;
  /** Size of the current part. */
  #bytes = 0;
  #olderBytes = 0;
  #omittedBytes = 0;
  #isClosed = false;

  constructor(path: string, partBytes = PART_BYTES) {
    this.path = path;
    this.#partBytes = partBytes;
    [, this.#older, this.#newer] = partsOf(path);
    this.#beginning = new AppendFile(path);
  }

  /** Appends a line. Truncates it if it is larger than a part. */
  write(line: string): void {
    const text = line.length > this.#partBytes ? `${line.slice(0, this.#partBytes)}...` : line;
    const bytes = Buffer.byteLength(text) + 1;
    if (this.#bytes > 0 && this.#bytes + bytes > this.#partBytes) this.#startNextPart();
    this.#bytes += bytes;
    (this.#end ?? this.#beginning).write(text);
  }

  flush(): void {
    this.#beginning.flush();
    this.#end?.flush();
  }

  /** Joins the parts into one file. May be called twice. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      this.#end?.close();
      if (this.#end !== undefined) this.#appendEnd();
    } finally {
      this.#beginning.close();
    }
  }

  /** Changes the text of a closed log. */
  rewrite(change: (text: string) => string): void {
    const text = readIfExists(this.path);
    const changed = change(text);
    if (changed !== text) writeFileAtomically(this.path, changed);
  }

  #startNextPart(): void {
    if (this.#end !== undefined) {
      this.#end.close();
      this.#omittedBytes += this.#olderBytes;
      this.#olderBytes = this.#bytes;
      withStoreError('write', this.#older, () => renameSync(this.#newer, this.#older));
    }
    this.#end = new AppendFile(this.#newer);
    this.#bytes = 0;
  }

  #appendEnd(): void {
    if (this.#omittedBytes > 0) this.#beginning.write(`... ${this.#omittedBytes} bytes omitted ...`);
    for (const part of [this.#older, this.#newer]) {
      const text = readIfExists(part);
      if (text !== '') this.#beginning.write(text.replace(/\n$/, ''));
    }
    this.#beginning.flush();
    for (const part of [this.#older, this.#newer]) rmSync(part, { force: true });
  }
}

function readIfExists(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return '';
    throw cause;
  }
}
