/**
 * What ext4 has stored when the power fails, with its default mount options: data=ordered, delayed allocation,
 * auto_da_alloc and commit=5. It watches every disk of a service. If the target names ext4, the disk obeys it. Otherwise it
 * tells which losses ext4 would have avoided. The sources are Documentation/admin-guide/ext4.rst and fs/ext4 of Linux.
 *
 * Names and truncations are in one journal, of which a prefix survives. Changes have the numbers of their disk, so that
 * prefix is a number, too. Data is not in the journal: it waits for its own sync, unless auto_da_alloc has flushed it.
 */
import type { ByteRange, FileData } from './file-data.ts';

/** The default of the mount option `commit` in ext4(5). Names and truncations are durable after this time. */
const COMMIT_MS = 5_000;
/** With this range, `makeDurable` stores only truncations. */
const NO_BYTES: ByteRange = { start: 0, end: 0 };

interface FileState {
  /** The first and the last change of its names. */
  created: number;
  named: number;
  /** It was truncated to nothing, and has not been closed with new data since. */
  isEmptied: boolean;
  /** At each of these, all its earlier writes were flushed. */
  flushes: number[];
}

export class Ext4Journal {
  readonly #nowMs: () => number;
  readonly #files = new WeakMap<FileData, FileState>();
  #committed = 0;
  #truncations: number[] = [];
  /** The changes up to these numbers are committed by these times, even without a sync. */
  readonly #due: { readonly atMs: number; upTo: number }[] = [];

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** No power failure undoes the journal up to this change. */
  get committed(): number {
    for (let [next] = this.#due; next !== undefined && next.atMs <= this.#nowMs(); [next] = this.#due) {
      this.#due.shift();
      this.commit(next.upTo);
    }
    return this.#committed;
  }

  commit(upTo: number): void {
    this.#committed = Math.max(this.#committed, upTo);
    if ((this.#truncations[0] ?? Infinity) <= upTo) this.#truncations = this.truncationsAfter(upTo);
  }

  /** The journal can end before each of them, although all names survive. */
  truncationsAfter(change: number): number[] {
    return this.#truncations.filter((number) => number > change);
  }

  /**
   * What a sync commits that begins after the change `last`. That of a regular file waits only for the transaction which
   * has changed this file (`ext4_fsync_journal`), so the sync of a clean file stores no later rename of another one.
   * For `fdatasync`, only the creation, a new size and new blocks count as changes.
   */
  commitOfSync(file: FileData | 'directory', last: number, { onlyData }: { readonly onlyData: boolean }): number {
    if (file === 'directory') return last;
    if (onlyData) return file.hasOnlyOverwrites ? this.#stateOf(file).created : last;
    return file.isDurable(last) ? this.#stateOf(file).named : last;
  }

  /** Only a rename that replaces a file flushes the renamed one (`ext4_rename`). One to a new name does not. */
  named(number: number, file: FileData | undefined, { replaces }: { readonly replaces: boolean }): void {
    this.#add(number);
    if (file === undefined) return;
    const state = this.#stateOf(file);
    state.created ||= number;
    state.named = number;
    if (replaces) this.#flush(number, file);
  }

  truncated(number: number, file: FileData, { empties }: { readonly empties: boolean }): void {
    this.#add(number);
    this.#truncations.push(number);
    if (empties) this.#stateOf(file).isEmptied = true;
  }

  /** Flushes a file that was emptied and written again (`ext4_release_file`). Until then, a power failure can leave it empty. */
  closed(file: FileData, nextNumber: () => number): void {
    const state = this.#files.get(file);
    if (state?.isEmptied !== true || !file.needsBlocks) return;
    state.isEmptied = false;
    const number = nextNumber();
    this.#add(number);
    this.#flush(number, file);
  }

  /** If the journal survives up to the change `end`, so do the writes of this file up to the returned change. */
  flushedUpTo(file: FileData, end: number): number {
    return this.#files.get(file)?.flushes.findLast((number) => number <= end) ?? 0;
  }

  /** Stores the changes of this file that the journal up to `end` brings with it. */
  store(file: FileData, end: number): void {
    file.makeDurable(this.flushedUpTo(file, end));
    file.makeDurable(end, NO_BYTES);
  }

  /** Overwrites need no new block, and then nothing is flushed (`ext4_alloc_da_blocks`). */
  #flush(number: number, file: FileData): void {
    if (!file.needsBlocks) return;
    const [state, { committed }] = [this.#stateOf(file), this];
    state.flushes = [...state.flushes.filter((_, at) => (state.flushes[at + 1] ?? Infinity) > committed), number];
  }

  /** Whole milliseconds keep the list short. */
  #add(number: number): void {
    const [atMs, last] = [Math.floor(this.#nowMs()) + COMMIT_MS, this.#due.at(-1)];
    if (last?.atMs === atMs) last.upTo = number;
    else if (this.committed < number) this.#due.push({ atMs, upTo: number });
  }

  #stateOf(file: FileData): FileState {
    return this.#files.getOrInsertComputed(file, () => ({ created: 0, named: 0, isEmptied: false, flushes: [] }));
  }
}
