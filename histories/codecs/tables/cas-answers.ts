/**
 * Decides what the results of the cas rows of a table are: a flag, the value that the cas found, or no answer at all. One
 * row cannot show that, because a result of 1 may be either, and an empty one may be how the file says "applied".
 */

import { unreadField } from '../doubts.ts';
import { type Cells, isEmpty } from './cells.ts';
import type { Fillers } from './fillers.ts';
import type { Cell } from './table.ts';
import { outcomeNamed, truthOf, type VerbOf } from './words.ts';

const DOUBT = 'cas-result';
const [FLAG, FOUND] = ['it or the status says whether the cas was applied', 'it is the value that the cas found'];

/** Where the file says that an operation has succeeded. */
interface Confirmations {
  readonly inStatus: boolean;
  readonly inResult: boolean;
  readonly inResultOfCas: boolean;
}

export class CasAnswers {
  readonly #cells: Cells;
  readonly #fillers: Fillers;
  readonly #verbOf: VerbOf;
  readonly #areFoundValues: boolean;
  readonly #isInDoubt: boolean;
  #known: Confirmations | undefined;
  #isOkApplied: boolean | undefined;

  constructor(cells: Cells, verbOf: VerbOf, fillers: Fillers) {
    this.#fillers = fillers;
    this.#cells = cells;
    this.#verbOf = verbOf;
    this.#areFoundValues = answersFoundValues(cells, verbOf);
    this.#isInDoubt = cells.guesses.doubts.some(({ name }) => name === DOUBT);
  }

  /** Whether the result of this row, which has no other flag, is the value that it found, as with `compareAndExchange`. */
  hasFoundValue(row: number): boolean {
    if (!this.#areFoundValues) return false;
    const isBlank = isEmpty(this.#cells.of.result?.at(row)) && this.#cells.outcome(row) === undefined;
    return !(isBlank && this.#confirmations().inStatus);
  }

  /** Whether the result of this row is a 0 that may be a value, and so does not overrule its status `ok`. */
  hasZeroBesideOk(row: number): boolean {
    if (this.#cells.of.result?.at(row) !== 0 || this.#cells.outcome(row) !== 'ok') return false;
    this.#isOkApplied ??= namesPrevious(this.#cells) || namesMismatch(this.#cells);
    return this.#isOkApplied;
  }

  /** Whether the result of a refused cas is a 0 or a nil that is not needed to say that it was refused. */
  hasSpareZero(row: number): boolean {
    const { result, applied } = this.#cells.of;
    const cell = result?.at(row);
    if (cell === undefined || (cell !== 0 && !isEmpty(cell))) return false;
    const isRefused = (this.#cells.outcome(row) ?? 'ok') !== 'ok' || !isEmpty(applied?.at(row));
    return isRefused && (namesPrevious(this.#cells) || !this.#confirmations().inResultOfCas);
  }

  /** Whether the row lacks the answer with which others confirm their success. Redis answers nil if a condition fails. */
  isUnconfirmed(row: number): boolean {
    const cell = this.#cells.of.result?.at(row);
    if (!isEmpty(cell)) return false;
    const { inStatus, inResult, inResultOfCas } = this.#confirmations();
    // With a doubt about found values, the nil is judged as an answer in that reading.
    const mayAnswer = !this.#isInDoubt && this.#fillers.mayAnswer(this.#cells.of.result, row);
    if (this.#cells.outcome(row) === undefined)
      return (mayAnswer || inStatus || inResult) && !this.#cells.guesses.peek('blank', 'ok');
    // The status may only say that the request was answered.
    return cell === undefined ? inResultOfCas : mayAnswer || inResult;
  }

  #confirmations(): Confirmations {
    this.#known ??= confirmationsIn(this.#cells, this.#verbOf);
    return this.#known;
  }
}

const namesPrevious = ({ of }: Cells): boolean => /^previous$/i.test(of.result?.name ?? '');

/** In such a file, `ok` says that a cas was applied, whatever it found. */
const namesMismatch = (cells: Cells): boolean =>
  cells.find((row) => outcomeNamed(cells.of.status?.at(row)) === 'mismatch') !== undefined;

function confirmationsIn(cells: Cells, verbOf: VerbOf): Confirmations {
  const { result, status } = cells.of;
  const has = (test: (row: number) => boolean): boolean => cells.find(test) !== undefined;
  const saysOk = (row: number): boolean => outcomeNamed(result?.at(row)) === 'ok' || truthOf(result?.at(row)) === true;
  return {
    inStatus: has((row) => !isEmpty(status?.at(row)) && cells.outcome(row) === 'ok'),
    inResult: has((row) => verbOf(row) !== 'read' && saysOk(row)),
    inResultOfCas: has((row) => verbOf(row) === 'cas' && saysOk(row)),
  };
}

function answersFoundValues(cells: Cells, verbOf: VerbOf): boolean {
  const { result, applied, status } = cells.of;
  if (result === undefined) return false;
  const isNamed = namesPrevious(cells);
  const isValue = (cell: Cell): boolean =>
    isEmpty(cell)
      ? cell !== undefined && (isNamed || cells.guesses.peek(DOUBT, 'found'))
      : typeof cell === 'number' || (outcomeNamed(cell) === undefined && truthOf(cell) === undefined);
  const first = cells.find(
    (row) =>
      verbOf(row) === 'cas' &&
      isEmpty(applied?.at(row)) &&
      isValue(result.at(row)) &&
      (cells.outcome(row) ?? 'ok') === 'ok',
  );
  if (first === undefined || namesMismatch(cells)) return false;
  if (cells.guesses.peek(unreadField(result.name, 0).name, 'ignored') && !cells.guesses.given(DOUBT)) return false;
  const meaning = cells.guesses.choose({
    name: DOUBT,
    subject: `the field ${JSON.stringify(result.name)} of the cas on line ${cells.table.answerLineOf(first)}`,
    meanings: isNamed ? { found: FOUND, flag: FLAG } : { flag: FLAG, found: FOUND },
    // A status may mean "applied", and a cas that is read as refused would then hide a lost update.
    isExcuse: !isNamed || status === undefined,
    isAboutAnswers: true,
  });
  return meaning === 'found';
}
