/**
 * Keeps each line of the log files of one real node for the stored run. A disk with faults reports each written line, and
 * log-watch.ts follows other files on this machine. Elsewhere it copies the files again and again, and sets aside the lines
 * that they have lost in between. It judges nothing: runner/watchers/node-logs.ts reads what is stored.
 */
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { cp, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { filesBelow, isWithin } from '../../core/files-below.ts';
import { LOST_LINES, LogPaths, type OnInnerLink, type OnLogPath } from '../log-path.ts';
import { LogWatch } from './log-watch.ts';

export interface LogSource {
  /** A temporary folder of this node on this machine. The store must not get the copies early, because they may have secrets. */
  readonly scratch: string;
  /** The directory of the node, if it is on this machine. */
  readonly directory?: string;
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
  /** See `MachineDisk`. A disk with faults could hold a read of a running node, and with it the next power failure. */
  readonly takeLogLines?: (() => Promise<Map<string, number>>) | undefined;
  log(line: string): void;
  /** A path is unread only if its last copy has failed. */
  readonly onLogPath?: OnLogPath | undefined;
  /** The copies could not be kept on this machine. */
  onFailure(why: string): void;
}

const POLL_MS = 1_000;
/** Large logs are copied less often, so that this takes at most a twentieth of the time. */
const PAUSE_FACTOR = 20;
/** Nobody asks a node that was started again whether it is ready. It gets so much more time than the first start took. */
const START_FACTOR = 3;
const SHORTEST_START_MS = 1_000;
const CHUNK_BYTES = 2 ** 16;

export class LogCopies {
  readonly #options: Options;
  readonly #latest: string;
  readonly #lost: string;
  #losses = 0;
  #last: Promise<void> = Promise.resolve();
  #watch: LogWatch | undefined;
  #startedAtMs = performance.now();
  /** How long a start may take, and when the latest one is over. The first lasts until the cluster is ready. */
  #startMs = Infinity;
  #startingUntilMs = Infinity;
  /** The files of the latest copy that have not changed since the node was down. */
  #settled: ReadonlySet<string> = new Set();
  /** Those that had not changed since the copy before, while others had. */
  #idle: ReadonlySet<string> = new Set();
  /** The names that a rotation has given to files. */
  readonly #rotated = new Set<string>();

  constructor(options: Options) {
    this.#options = options;
    this.#latest = join(options.scratch, 'latest');
    this.#lost = join(options.scratch, 'lost');
  }

  /** Call this before each start of the node. */
  follow(): void {
    const { directory, takeLogLines, paths: entries, scratch, onLogPath, onFailure } = this.#options;
    if (directory === undefined || takeLogLines !== undefined) return;
    const given = { directory, entries, scratch: join(scratch, 'followed'), onLogPath };
    const isStarting = (): boolean => performance.now() < this.#startingUntilMs;
    this.#watch ??= new LogWatch({ ...given, isStarting, onFailure: (error) => onFailure(textOf(error)) });
    this.#watch.settle();
    this.#startedAtMs = performance.now();
    this.#startingUntilMs = this.#startedAtMs + this.#startMs;
  }

  clusterStarted(): void {
    this.#watch?.look();
    this.#startMs = Math.max(SHORTEST_START_MS, START_FACTOR * (performance.now() - this.#startedAtMs));
    this.#startingUntilMs = 0;
  }

  /** Call this while the node is down, before the files may lose lines. Like the other methods, it never rejects. */
  update(): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#watch === undefined) return this.#copy('down');
      this.#watch.settle();
      // A power failure may shorten the files now.
      this.#startingUntilMs = Infinity;
    });
  }

  /** For programs that rotate their logs while they run. */
  async updateWhile(isRunning: () => boolean): Promise<void> {
    if (this.#watch !== undefined || this.#options.takeLogLines !== undefined) return;
    for (let tookMs = 0; ;) {
      await sleep(Math.max(POLL_MS, tookMs * PAUSE_FACTOR), undefined, { ref: false });
      if (!isRunning()) return;
      const beganMs = performance.now();
      await this.updateRunning();
      tookMs = performance.now() - beganMs;
    }
  }

  updateRunning(): Promise<void> {
    return this.#enqueue(() => this.#copy('running'));
  }

  /** Moves all lines to the stored run. The node must be down, and never start on these files again. */
  store(): Promise<void> {
    const { stored, scratch, log, onLogPath } = this.#options;
    return this.#enqueue(async () => {
      await this.#watch?.finish(stored);
      this.#watch = undefined;
      await this.#copy('down', (path, error) => {
        log(`${path} was not kept: ${textOf(error)}`);
        if (!(error instanceof AbsentEntry)) onLogPath?.(path, 'unread');
      });
      await this.#setAsideWrittenLines();
      for (const folder of [this.#latest, this.#lost])
        if (filesIn(folder).length > 0) await cp(folder, stored, { recursive: true, verbatimSymlinks: true });
      await rm(scratch, { recursive: true, force: true });
    });
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#last = this.#last.then(work).catch((error: unknown) => this.#options.onFailure(textOf(error)));
    return this.#last;
  }

  async #copy(node: 'running' | 'down', complain?: (path: string, error: unknown) => void): Promise<void> {
    const { scratch, copy, isReachable, onLogPath } = this.#options;
    if (isReachable?.() === false) return;
    const next = join(scratch, 'next');
    await mkdir(scratch, { recursive: true, mode: 0o700 });
    await mkdir(next, { recursive: true });
    const paths = new LogPaths(this.#options.paths);
    for (const path of paths) {
      await copy(path, next, paths.onLink).then(
        () => onLogPath?.(path, 'read'),
        (error: unknown) => complain?.(path, error),
      );
    }
    const [names, unchanged] = [new Set(filesIn(next)), await this.#setAsideWhatLacksIn(next)];
    this.#settled = node === 'down' ? names : this.#settled.intersection(unchanged);
    this.#idle = unchanged.size < names.size ? unchanged : this.#idle.intersection(unchanged);
    await rm(this.#latest, { recursive: true, force: true });
    await rename(next, this.#latest);
  }

  /** Returns the names of the files that have not changed. */
  async #setAsideWhatLacksIn(next: string): Promise<ReadonlySet<string>> {
    const [names, unchanged] = [filesIn(next), new Set<string>()];
    const aside = join(this.#lost, `${LOST_LINES}${this.#losses + 1}`);
    for (const name of filesIn(this.#latest)) {
      const file = join(this.#latest, name);
      const [{ size }, isThere] = [await stat(file), names.includes(name)];
      let start = isThere ? await bytesKept(file, join(next, name)) : 0;
      if (isThere && start === size && (await stat(join(next, name))).size === size) unchanged.add(name);
      // A rotation gives the lines another name.
      for (const other of names) {
        if (start === size) break;
        start = Math.max(start, await bytesKept(file, join(next, other)));
        if (start === size) this.#rotated.add(other);
      }
      if (start === size) continue;
      const hadEnded = this.#settled.has(name) || this.#rotated.has(name) || (!isThere && this.#idle.has(name));
      await mkdir(dirname(join(aside, name)), { recursive: true });
      await pipeline(createReadStream(file, { start }), createWriteStream(join(aside, name)));
      if (!hadEnded) await this.#addLastLines(name, size, join(aside, name));
    }
    if (existsSync(aside)) this.#losses++;
    return unchanged;
  }

  /** The node may have written more before this file lost its lines. A rotation leaves that beside the file. */
  async #addLastLines(name: string, size: number, aside: string): Promise<void> {
    const { scratch, copy, paths, onLogPath } = this.#options;
    const beside = join(scratch, 'beside');
    await mkdir(beside);
    try {
      // The data beside a log changes during the copy, which can make a part of it fail.
      await copy(dirname(name), beside, () => undefined).catch(() => undefined);
      for (const other of filesIn(beside).map((one) => join(beside, one))) {
        if ((await bytesKept(join(this.#latest, name), other)) < size) continue;
        return await pipeline(createReadStream(other, { start: size }), createWriteStream(aside, { flags: 'a' }));
      }
      onLogPath?.(paths.find((path) => isWithin(join('/', name), join('/', path))) ?? name, 'erased');
    } finally {
      await rm(beside, { recursive: true, force: true });
    }
  }

  /** Of the lines that the disk has seen, those that no copy has. */
  async #setAsideWrittenLines(): Promise<void> {
    const lacking = await this.#options.takeLogLines?.();
    if (lacking === undefined) return;
    for (const file of [this.#latest, this.#lost].flatMap((one) => filesIn(one).map((name) => join(one, name)))) {
      for await (const line of createInterface({ input: createReadStream(file) })) {
        const times = lacking.get(line) ?? 0;
        if (times > 1) lacking.set(line, times - 1);
        else lacking.delete(line);
      }
    }
    if (lacking.size === 0) return;
    const folder = join(this.#lost, `${LOST_LINES}${++this.#losses}`);
    await mkdir(folder, { recursive: true });
    const texts = lacking.entries().map(([line, times]) => `${line}\n`.repeat(times));
    await pipeline(texts, createWriteStream(join(folder, 'written')));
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
