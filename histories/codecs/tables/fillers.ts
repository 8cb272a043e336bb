/**
 * Programs fill the fields that an operation does not use with 0, false or nil, and those are answers, too. The one rule:
 * a cell is a filler only if the plain writes and all rows of its own operation have that same cell. Otherwise the file is
 * judged with both meanings.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { unreadField } from '../doubts.ts';
import type { Cells } from './cells.ts';
import type { Column } from './table.ts';
import type { Verb, VerbOf } from './words.ts';

export class Fillers {
  readonly #cells: Cells;
  readonly #verbOf: VerbOf;
  readonly #isOpen: (row: number) => boolean;
  readonly #areFillers = new Map<Column, Map<Verb, boolean>>();

  constructor(cells: Cells, verbOf: VerbOf, isOpen: (row: number) => boolean) {
    this.#cells = cells;
    this.#verbOf = verbOf;
    this.#isOpen = isOpen;
  }

  /** Whether the cell may be an answer. */
  mayAnswer(column: Column | undefined, row: number): column is Column {
    const [cells, cell, verb] = [this.#cells, column?.at(row), this.#verbOf(row)];
    if (column === undefined || cell === undefined) return false;
    const known = this.#areFillers.get(column) ?? new Map<Verb, boolean>();
    if (!known.has(verb)) {
      const differs = (at: number): boolean =>
        column.at(at) !== cell && (this.#verbOf(at) === verb || this.#verbOf(at) === 'write') && this.#isAnswered(at);
      const isFiller =
        cells.find(differs) === undefined || cells.guesses.peek(unreadField(column.name, 0).name, 'ignored');
      this.#areFillers.set(column, known.set(verb, isFiller));
    }
    return !known.get(verb);
  }

  /** Whether the cell is an answer in this reading of the file. */
  answers(column: Column | undefined, row: number): boolean {
    const { guesses, table, of } = this.#cells;
    const meaning =
      this.mayAnswer(column, row) &&
      guesses.choose({
        name: 'fillers',
        subject: `the ${column.name} ${excerptOf(column.at(row))} of the ${of.op?.at(row)} on line ${table.answerLineOf(row)}`,
        meanings: { unused: 'that only fills the field', answers: 'it says what the operation found' },
      });
    if (meaning !== 'answers') this.#cells.skip(column, row);
    return meaning === 'answers';
  }

  #isAnswered(row: number): boolean {
    const outcome = this.#isOpen(row) ? 'info' : this.#cells.outcome(row);
    return outcome !== 'info' && (this.#verbOf(row) === 'cas' || (outcome !== 'fail' && outcome !== 'error'));
  }
}
