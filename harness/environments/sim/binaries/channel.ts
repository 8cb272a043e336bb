/** Starts the native layer of one node, and exchanges messages with it. All is synchronous, so no virtual time passes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, readSync, writeSync } from 'node:fs';
import { awaitPath, openFifo } from '../server/keeper.ts';
import { writeLong } from './linux.ts';
import { COMMANDS, type Commands, FD, NOTES, type Note } from './protocol.ts';

const HEADER_SIZE = 56;
const BLOCK_SIZE = 2 ** 17;
const LEAST_ROOM = 2 ** 14;
const NO_BYTES = Buffer.alloc(0);
const COMMAND_NUMBERS = new Map(COMMANDS.map((kind, number) => [kind, number]));

/** The node cannot go on. */
export class LayerStuck extends Error {
  override readonly name = 'LayerStuck';

  constructor(what: string, program = 'a program') {
    super(`${program} ${what}`);
  }
}

const LOST = 'was ended from outside of the simulation, perhaps for lack of memory';

export class Channel {
  readonly #child: ChildProcess;
  readonly #commands: number;
  readonly #notes: number;
  readonly #onNote: (note: Note) => void;
  #out = Buffer.allocUnsafe(BLOCK_SIZE);
  #outEnd = 0;
  /** Notes keep views of it, so it is replaced and never overwritten. */
  #in = Buffer.alloc(0);
  #inView: DataView = new DataView(this.#in.buffer);
  #inStart = 0;
  #inEnd = 0;

  /** `onNote` gets the notes for which nobody waits. */
  constructor(layer: string, onNote: (note: Note) => void) {
    this.#onNote = onNote;
    this.#child = spawn(layer, [], { stdio: ['pipe', 'ignore', 'ignore'], detached: true, env: {}, cwd: '/' });
    this.#child.on('error', () => undefined).unref();
    const descriptors = `/proc/${this.#child.pid}/fd`;
    if (!awaitPath(`${descriptors}/${FD.notes}`, this.#child.pid))
      throw new LayerStuck(`cannot start, because ${layer} does not run on this machine`);
    try {
      this.#commands = openFifo(`${descriptors}/${FD.commands}`, 'w');
      this.#notes = openFifo(`${descriptors}/${FD.notes}`, 'r');
    } catch (error) {
      this.#child.stdin?.destroy();
      throw error;
    }
  }

  /** The layer gets the command with the next `until`. */
  send<Kind extends keyof Commands>(kind: Kind, values: Commands[Kind], bytes?: Uint8Array): void {
    const [start, size] = [this.#outEnd, bytes?.length ?? 0];
    this.#outEnd += HEADER_SIZE + size;
    if (this.#outEnd > this.#out.length) this.#out = Buffer.concat([this.#out], 2 * this.#outEnd);
    this.#out.writeInt32LE(COMMAND_NUMBERS.get(kind) ?? -1, start);
    this.#out.writeInt32LE(size, start + 4);
    for (let i = 0; i < values.length; i++) writeLong(this.#out, values[i] ?? 0, start + 8 + 8 * i);
    if (bytes !== undefined) this.#out.set(bytes, start + HEADER_SIZE);
  }

  get hasUnsent(): boolean {
    return this.#outEnd > 0;
  }

  /** Lets the layer work until it sends this note. Throws LayerStuck. */
  until(kind: 'waits' | 'reply'): Note {
    this.#flush();
    for (;;) {
      const note = this.#next();
      if (note.kind === kind) return note;
      this.#onNote(note);
      if (note.kind === 'call') this.#flush();
    }
  }

  /** Asks between two turns. The unsent commands stay unsent, because they decide when the next turn begins. */
  askAhead<Kind extends keyof Commands>(kind: Kind, values: Commands[Kind]): Note {
    const [unsent, end] = [this.#out, this.#outEnd];
    [this.#out, this.#outEnd] = [Buffer.alloc(HEADER_SIZE), 0];
    this.send(kind, values);
    const reply = this.until('reply');
    [this.#out, this.#outEnd] = [unsent, end];
    return reply;
  }

  /** Resolves when no process of the node is left. */
  async end(): Promise<void> {
    closeSync(this.#commands);
    closeSync(this.#notes);
    const child = this.#child;
    child.ref();
    child.stdin?.destroy();
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
  }

  #flush(): void {
    try {
      for (let sent = 0; sent < this.#outEnd;) sent += writeSync(this.#commands, this.#out, sent, this.#outEnd - sent);
    } catch {
      // The layer has ended. Its last note may say why.
    }
    this.#outEnd = 0;
  }

  #next(): Note {
    this.#fill(HEADER_SIZE);
    const size = HEADER_SIZE + this.#inView.getInt32(this.#inStart + 4, true);
    this.#fill(size);
    const view = this.#inView;
    const start = this.#inStart;
    const kind = NOTES[view.getInt32(start, true)];
    if (kind === undefined) throw new LayerStuck('has overwritten the memory of the simulation');
    this.#inStart += size;
    const value = (index: number): number =>
      view.getInt32(start + 12 + 8 * index, true) * 2 ** 32 + view.getUint32(start + 8 + 8 * index, true);
    const values = [value(0), value(1), value(2), value(3), value(4), value(5)] as const;
    return {
      kind,
      values,
      bytes: size === HEADER_SIZE ? NO_BYTES : this.#in.subarray(start + HEADER_SIZE, start + size),
    };
  }

  #fill(size: number): void {
    while (this.#inEnd - this.#inStart < size) {
      if (this.#inStart + Math.max(size, LEAST_ROOM) > this.#in.length) {
        const block = Buffer.allocUnsafe(Math.max(size, BLOCK_SIZE));
        this.#inEnd = this.#in.copy(block, 0, this.#inStart, this.#inEnd);
        this.#inStart = 0;
        this.#in = block;
        this.#inView = new DataView(block.buffer, block.byteOffset, block.length);
      }
      const count = readSync(this.#notes, this.#in, this.#inEnd, this.#in.length - this.#inEnd, null);
      if (count === 0) throw new LayerStuck(LOST);
      this.#inEnd += count;
    }
  }
}
