/** Numbers the lines of several files as if they were one, because an event has one number as its place. */
import { UserError } from '../../../harness/core/errors.ts';
import type { Facts } from '../decoded.ts';

type Files = NonNullable<Facts['files']>;

/** The name of the history in messages. */
export const joinedName = (names: readonly string[]): string =>
  (names.length > 3 ? [names[0], `${names.length - 1} more files`] : names).join(' + ');

export function placeIn(files: Files, line: number): readonly [file: string, line: number] {
  const file = files.findLast(({ linesBefore }) => linesBefore < line);
  if (file === undefined) throw new Error(`no file has line ${line}`);
  return [file.name, line - file.linesBefore];
}

export class JoinedLines {
  readonly #files: Files[number][] = [];
  #before = 0;
  #last = 0;

  begin(name: string): void {
    this.#before = this.#last;
    this.#files.push({ name, linesBefore: this.#before });
  }

  /** Gets a line of the current file. */
  count(line: number): number {
    this.#last = this.#before + line;
    return this.#last;
  }

  placeOf(line: number): ReturnType<typeof placeIn> {
    return placeIn(this.#files, line);
  }

  get name(): string {
    return joinedName(this.#files.map(({ name }) => name));
  }

  get facts(): Facts {
    return this.#files.length > 1 ? { files: this.#files } : {};
  }

  refuseWithoutTimes(): void {
    if (this.#files.length > 1)
      throw new UserError(
        `${this.name}: --join needs times from one clock, because the lines of different files have no order`,
      );
  }
}
