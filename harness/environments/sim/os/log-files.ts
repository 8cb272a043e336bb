/** Turns the writes to the log files of a host into lines, so that no later fate of a file takes a line back. */
import { LogPaths } from '../../log-path.ts';
import type { SparseBuffer } from '../sparse-buffer.ts';
import type { DataChange, FileData } from './file-data.ts';
import { resolveIn, type Tree } from './real-path.ts';

interface File {
  readonly type: string;
  readonly target: string;
  readonly data: FileData;
  readonly names: { readonly current: ReadonlyMap<string, File> };
}

interface Options {
  onFound?(path: string): void;
  /** Where the programs see the root. Their absolute links begin with it. */
  readonly mountedAt?: string;
}

export class LogFiles {
  readonly #paths: readonly string[];
  readonly #onLine: (line: string) => void;
  readonly #options: Options;
  readonly #followed = new Map<File, Lines>();

  /** `paths` are those of files and directories, from the root on. They may lead through links. */
  constructor(paths: readonly string[], onLine: (line: string) => void, options: Options = {}) {
    this.#paths = paths;
    this.#options = options;
    this.#onLine = onLine;
  }

  /** Reads the files that have come to one of the paths. They stay log files if they are renamed or deleted. */
  findIn(root: File): void {
    const tree: Tree<File> = {
      root,
      childOf: (directory, name) => directory.names.current.get(name),
      targetOf: ({ type, target }) => (type === 'symlink' ? this.#fromRoot(target) : undefined),
    };
    const paths = new LogPaths(this.#paths);
    for (const entry of paths) {
      const found = resolveIn(tree, entry);
      if (found === undefined) continue;
      this.#options.onFound?.(entry);
      this.#follow(found.file, '.', (name, target) =>
        paths.onLink({ directory: '/', entry, folder: found.path, name, target }),
      );
    }
  }

  /** Call this before the content changes. */
  change(file: File, change: DataChange): void {
    this.#followed.get(file)?.change(change, file.data.read());
  }

  /** Reports the last lines that have no newline. */
  flush(): void {
    for (const lines of this.#followed.values()) lines.flush();
  }

  #fromRoot(target: string): string {
    const { mountedAt = '' } = this.#options;
    return target.startsWith(`${mountedAt}/`) ? target.slice(mountedAt.length) : target;
  }

  #follow(file: File, path: string, onLink: (path: string, target: string) => void): void {
    if (file.type === 'symlink') onLink(path, this.#fromRoot(file.target));
    for (const [name, child] of file.names.current) this.#follow(child, `${path}/${name}`, onLink);
    if (this.#followed.has(file)) return;
    this.#followed.set(file, new Lines(this.#onLine));
    this.change(file, { position: 0, bytes: file.data.read().copy() });
  }
}

class Lines {
  readonly #onLine: (line: string) => void;
  readonly #decoder = new TextDecoder();
  #unfinished = '';
  /** The position behind the last text that was written. */
  #end = 0;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  change(change: DataChange, before: SparseBuffer): void {
    if ('bytes' in change) this.#write(change.position, change.bytes, before);
    else if (change.length < this.#end) {
      this.flush();
      this.#end = change.length;
    }
  }

  flush(): void {
    const line = this.#unfinished + this.#decoder.decode();
    this.#unfinished = '';
    if (line !== '') this.#onLine(line);
  }

  /** A mapped file is written in whole pages: the earlier text, the new text, and zeros. */
  #write(position: number, padded: Uint8Array, before: SparseBuffer): void {
    const bytes = padded.subarray(0, padded.findLastIndex((byte) => byte !== 0) + 1);
    if (bytes.length === 0) return;
    const overlap = bytes.subarray(0, Math.max(0, this.#end - position));
    const isRepeated =
      overlap.length > 0 &&
      this.#end <= before.length &&
      Buffer.compare(overlap, before.copy(position, position + overlap.length)) === 0;
    if (!isRepeated && position !== this.#end) this.flush();
    this.#end = Math.max(position + bytes.length, isRepeated ? this.#end : 0);
    const lines = this.#decoder.decode(bytes.subarray(isRepeated ? overlap.length : 0), { stream: true }).split('\n');
    lines[0] = this.#unfinished + lines[0];
    this.#unfinished = lines.pop() ?? '';
    for (const line of lines) this.#onLine(line.replace(/\r$/, ''));
  }
}
