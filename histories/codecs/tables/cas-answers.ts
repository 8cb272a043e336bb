/**
 * Decides what the results of the cas rows of a table are: a flag, the value that the cas found, or no answer at all. One
 * row cannot show that, because a result of 1 may be either, and an empty one may be how the file says "applied".
 */
import { unreadField } from '../doubts.ts';
import { type Cells, isEmpty } from './cells.ts';
import type { VerbOf } from './operations.ts';
import { outcomeNamed, truthOf } from './words.ts';

const [FLAG, FOUND] = ['it says whether the cas was applied', 'it is the value that the cas found'];

/** Where the file says that an operation has succeeded. */
interface Confirmations {
  readonly inStatus: boolean;
  readonly inResult: boolean;
  readonly inResultOfCas: boolean;
}

export class CasAnswers {
  /** Each cas without another flag answers the value that it found, as `compareAndExchange` does. */
  readonly areFoundValues: boolean;
  readonly #cells: Cells;
  readonly #verbOf: VerbOf;
  #confirmations: Confirmations | undefined;

  constructor(cells: Cells, verbOf: VerbOf) {
    this.#cells = cells;
    this.#verbOf = verbOf;
    this.areFoundValues = answersFoundValues(cells, verbOf);
  }

  /** Whether the row lacks the answer with which others confirm their success. Redis answers nil if a condition fails. */
  isUnconfirmed(row: number): boolean {
    const cell = this.#cells.of.result?.at(row);
    if (!isEmpty(cell)) return false;
    this.#confirmations ??= confirmationsIn(this.#cells, this.#verbOf);
    const { inStatus, inResult, inResultOfCas } = this.#confirmations;
    if (this.#cells.outcome(row) === undefined) return inStatus || inResult;
    // The status may only say that the request was answered.
    return cell === undefined ? inResultOfCas : inResult;
  }
}

function confirmationsIn(cells: Cells, verbOf: VerbOf): Confirmations {
  const { result, status } = cells.of;
  const has = (test: (row: number) => boolean): boolean => cells.find(test) !== undefined;
  const saysOk = (row: number): boolean => outcomeNamed(result?.at(row)) === 'ok';
  const inResultOfCas = has((row) => verbOf(row) === 'cas' && (saysOk(row) || truthOf(result?.at(row)) === true));
  return {
    inStatus: has((row) => !isEmpty(status?.at(row)) && cells.outcome(row) === 'ok'),
    inResult: inResultOfCas || has((row) => verbOf(row) !== 'read' && saysOk(row)),
    inResultOfCas,
  };
}

function answersFoundValues(cells: Cells, verbOf: VerbOf): boolean {
  const { result, applied } = cells.of;
  if (result === undefined) return false;
  const first = cells.find((row) => {
    const cell = result.at(row);
    const isValue = typeof cell === 'number' || !(isEmpty(cell) || outcomeNamed(cell) || truthOf(cell) !== undefined);
    return verbOf(row) === 'cas' && isValue && isEmpty(applied?.at(row)) && (cells.outcome(row) ?? 'ok') === 'ok';
  });
  if (first === undefined) return false;
  const isNamed =
    /^previous$/i.test(result.name) && cells.guesses.given(unreadField(result.name, 0).name) !== 'ignored';
  const meaning = cells.guesses.choose({
    name: 'cas-result',
    subject: `the field ${JSON.stringify(result.name)} of the cas on line ${cells.table.answerLineOf(first)}`,
    meanings: isNamed ? { found: FOUND, flag: FLAG } : { flag: FLAG, found: FOUND },
    isExcuse: true,
    isAboutAnswers: true,
  });
  return meaning === 'found';
}
