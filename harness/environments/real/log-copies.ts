/**
 * Copies the log files of one real node again and again, and sets aside the lines that they have lost in between. So the
 * stored run has each line that a copy has seen. It judges nothing: runner/watchers/node-logs.ts reads what is stored.
 */
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { cp, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { filesBelow } from '../../core/files-below.ts';
import { LogPaths, type OnInnerLink, type OnLogPath } from '../log-path.ts';

export interface LogSource {
  /** A temporary folder of this node on this machine. The store must not get the copies early, because they may have secrets. */
  readonly scratch: string;
  /** False while the files exist but cannot be read. */
  isReachable?(): boolean;
  /** Copies a file or folder of the node's directory to the same path in `folder`. Rejects with `AbsentEntry` if there is none. */
  copy(path: string, folder: string, onLink: OnInnerLink): Promise<void>;
}

export class AbsentEntry extends Error {}

interface Options extends LogSource {
  readonly paths: readonly string[];
  /** The folder of the node in the stored run. */
  readonly stored: string;
  log(line: string): void;
  /** A path is unread only if its last copy has failed. */
  readonly onLogPath?: OnLogPath | undefined;
  /** The copies could not be kept on this machine. */
  onFailure(why: string): void;
}

const POLL_MS = 1_000;
/** Large logs are copied less often, so that this takes at most a twentieth of the time. */
const PAUSE_FACTOR = 20;
const CHUNK_BYTES = 2 ** 16;
const LOST = 'lost-lines-';

export class LogCopies {
  readonly #options: Options;
  readonly #latest: string;
  readonly #lost: string;
  #losses = 0;
  #last: Promise<void> = Promise.resolve();

  constructor(options: Options) {
    this.#options = options;
    this.#latest = join(options.scratch, 'latest');
    this.#lost = join(options.scratch, 'lost');
  }

  /** Call this before the files may lose lines. Like the other methods, it never rejects. */
  update(): Promise<void> {
    return this.#enqueue(() => this.#copy(() => undefined));
  }

  /** For programs that rotate their logs while they run. */
  async updateWhile(isRunning: () => boolean): Promise<void> {
    for (let tookMs = 0; ;) {
      await sleep(Math.max(POLL_MS, tookMs * PAUSE_FACTOR), undefined, { ref: false });
      if (!isRunning()) return;
      const beganMs = performance.now();
      await this.update();
      tookMs = performance.now() - beganMs;
    }
  }

  /** Moves all lines to the stored run. The node must be down, and never start on these files again. */
  store(): Promise<void> {
    const { stored, scratch, log, onLogPath } = this.#options;
    return this.#enqueue(async () => {
      await this.#copy((path, error) => {
        log(`${path} was not kept: ${textOf(error)}`);
        if (!(error instanceof AbsentEntry)) onLogPath?.(path, 'unread');
      });
      for (const folder of [this.#latest, this.#lost])
        if (filesIn(folder).length > 0) await cp(folder, stored, { recursive: true, verbatimSymlinks: true });
      await rm(scratch, { recursive: true, force: true });
    });
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#last = this.#last.then(work).catch((error: unknown) => this.#options.onFailure(textOf(error)));
    return this.#last;
  }

  async #copy(complain: (path: string, error: unknown) => void): Promise<void> {
    const { scratch, copy, isReachable, onLogPath } = this.#options;
    if (isReachable?.() === false) return;
    const next = join(scratch, 'next');
    await mkdir(scratch, { recursive: true, mode: 0o700 });
    await mkdir(next, { recursive: true });
    const paths = new LogPaths(this.#options.paths);
    for (const path of paths) {
      await copy(path, next, paths.onLink).then(
        () => onLogPath?.(path, 'read'),
        (error: unknown) => complain(path, error),
      );
    }
    await this.#setAsideWhatLacksIn(next);
    await rm(this.#latest, { recursive: true, force: true });
    await rename(next, this.#latest);
  }

  async #setAsideWhatLacksIn(next: string): Promise<void> {
    const [names, aside] = [filesIn(next), join(this.#lost, `${LOST}${this.#losses + 1}`)];
    for (const name of filesIn(this.#latest)) {
      const file = join(this.#latest, name);
      const { size } = await stat(file);
      let start = names.includes(name) ? await bytesKept(file, join(next, name)) : 0;
      // A rotation gives the lines another name.
      for (const other of names) if (start < size) start = Math.max(start, await bytesKept(file, join(next, other)));
      if (start === size) continue;
      await mkdir(dirname(join(aside, name)), { recursive: true });
      await pipeline(createReadStream(file, { start }), createWriteStream(join(aside, name)));
    }
    if (existsSync(aside)) this.#losses++;
  }
}

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

const filesIn = (folder: string): readonly string[] => (existsSync(folder) ? filesBelow(folder) : []);

/** The size of the earlier file if the later one begins with it, and otherwise that of the whole lines with which both begin. */
async function bytesKept(earlier: string, later: string): Promise<number> {
  const file = await open(later);
  try {
    let [position, lineStart] = [0, 0];
    const chunks: AsyncIterable<Buffer> = createReadStream(earlier, { highWaterMark: CHUNK_BYTES });
    for await (const chunk of chunks) {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(chunk.length), 0, chunk.length, position);
      const other = buffer.subarray(0, bytesRead);
      const same = chunk.equals(other) ? chunk.length : chunk.findIndex((byte, at) => byte !== other[at]);
      const newline = chunk.subarray(0, same).lastIndexOf('\n');
      if (newline >= 0) lineStart = position + newline + 1;
      if (same < chunk.length) return lineStart;
      position += same;
    }
    return position;
  } finally {
    await file.close();
  }
}
