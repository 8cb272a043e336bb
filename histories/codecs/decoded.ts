/**
 * The result type of all decoders, and their common error format `file:line: expected ..., got ...`. Decoders take
 * text, not paths. The file name is only used in messages.
 */

import { UserError } from '../../harness/core/errors.ts';
import { countWhile } from '../../harness/core/lists.ts';
import { WellFormedness } from '../history.ts';
import type { LevelName } from '../isolation-levels.ts';
import type { Op } from '../op.ts';
import type { Assumptions, Doubt } from './doubts.ts';
import type { RowKind, UnreadField } from './row-kinds.ts';

/** A history that was read from a file, with the line of each event. */
export interface Decoded {
  readonly history: readonly Op[];
  /** One message for each ignored or changed part of the file, with file and line. */
  readonly warnings: readonly string[];
  /** The line of the file on which the event with this index begins. */
  readonly lineOf?: (index: number) => number;
  readonly facts?: Facts;
  /** What the reader had to guess, or did not understand. `history` has the first meaning of each. */
  readonly doubts?: readonly Doubt[];
  /** An assumption with one of these names needs `reread`, whatever its meaning. */
  readonly peeked?: ReadonlySet<string>;
  /** Reads the file with other meanings, such as `{ order: 'times' }`. Only present if it may have others. */
  readonly reread?: (assumed: Assumptions) => Decoded;
}

/** What a file says about its test, beyond the events. */
export interface Facts {
  /** The file has no invocations, so all operations overlap. */
  readonly lacksRealTime?: true;
  /** The position of each event stands for its time. */
  readonly lacksTimes?: true;
  /** The names that the file has for processes. */
  readonly processNames?: ReadonlyMap<number, string>;
  /** The indices of the events that the file marks as final. */
  readonly finalEvents?: ReadonlySet<number>;
  /** The indices of the invocations of writes of nil that say that they removed a value. */
  readonly foundValues?: ReadonlySet<number>;
  /** The history has operations `size`, or adds whose answer has the new count in `value`. No built-in model has them. */
  readonly hasCounts?: true;
  /** Transactions have no process, so each one got its own. */
  readonly lacksSessions?: true;
  /** Each operation is one row of the file. */
  readonly hasRows?: true;
  /** How the rows of a table were read. */
  readonly rowKinds?: readonly RowKind[];
  /** The fields that a mapping may have forgotten. With one of them, no verdict is definite. */
  readonly unreadFields?: readonly UnreadField[];
  /** @internal The fields that a mapping returns among the others, but that an own model does not get. */
  readonly withheldFields?: readonly string[];
  /** The files that were joined. Lines are counted through all of them. */
  readonly files?: readonly { readonly name: string; readonly linesBefore: number }[];
  /** A read of nil found no value. */
  readonly isNilSeen?: true;
  /** All objects began empty, so no other start state is tried. */
  readonly beginsEmpty?: true;
  /** The value at which all registers begin. */
  readonly initial?: number;
  /** Why the test seems to promise only that the reads at its end are up to date: `it marks its final reads`. */
  readonly eventual?: string;
  /** The isolation levels that the test asked for. */
  readonly levels?: readonly LevelName[];
  /** Assumptions in reading the events, one sentence each. */
  readonly notes?: readonly string[];
}

export class MalformedLine extends UserError {
  readonly #line: number;
  readonly #problem: string;

  constructor(file: string, line: number, problem: string) {
    super(`${file}:${line}: ${problem}`);
    this.#line = line;
    this.#problem = problem;
  }

  /** The same error for a line of joined files. Any other error stays as it is. */
  static moved(error: unknown, placeOf: (line: number) => readonly [file: string, line: number]): unknown {
    return error instanceof Error && #line in error && error.#line > 0
      ? malformed(...placeOf(error.#line), error.#problem)
      : error;
  }
}

export function malformed(file: string, line: number, problem: string): UserError {
  return new MalformedLine(file, line, problem);
}

const BLOCK_EVENTS = 8_192;

/** Builds a history, and reports a broken rule with the file and line of the event. */
export class HistoryReader {
  length = 0;
  readonly #file: string;
  readonly #rules = new WellFormedness();
  /** One array that grows would leave copies of three times its size as garbage. */
  readonly #blocks: Op[][] = [];
  #block: Op[] = [];
  #line = 0;
  /** The indices and lines of the events that are not on the line after the event before them. */
  readonly #jumps = { indices: [] as number[], lines: [] as number[] };

  constructor(file: string) {
    this.#file = file;
  }

  /** Returns all events, and forgets them. */
  end(): readonly Op[] {
    this.#block.length = this.length % BLOCK_EVENTS || this.#block.length;
    return ([] as Op[]).concat(...this.#blocks.splice(0));
  }

  readonly lineOf = (index: number): number => {
    const at = countWhile(this.#jumps.indices, (first) => first <= index) - 1;
    return (this.#jumps.lines[at] ?? 1) + index - (this.#jumps.indices[at] ?? 0);
  };

  append(op: Op, line: number): void {
    if (line !== this.#line + 1) {
      this.#jumps.indices.push(op.index);
      this.#jumps.lines.push(line);
    }
    this.#line = line;
    const violation = this.#rules.violation(op);
    if (violation !== undefined) throw malformed(this.#file, line, violation);
    const at = this.length++ % BLOCK_EVENTS;
    if (at === 0) {
      this.#block = new Array<Op>(BLOCK_EVENTS);
      this.#blocks.push(this.#block);
    }
    this.#block[at] = op;
  }
}
