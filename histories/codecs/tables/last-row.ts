/** Finds the other endings of a last row without a line break (../last-line.ts), and puts the chosen one into the table. */
import type { Guesses } from '../doubts.ts';
import { Endings } from '../last-line.ts';
import { parseTime } from '../times.ts';
import { isEmpty } from './cells.ts';
import { type Column, cellOf, type Table } from './table.ts';
import { outcomeNamed, VERBS } from './words.ts';

/** The cell with which the file ends. */
export interface LastCell {
  readonly position: number;
  readonly text: string;
  /** The longest text in its column. Only times need it, because the table does not keep their texts. */
  readonly longest: string;
}

/** The result must be called before each reading. */
export function endingChooser(table: Table, cell: LastCell): (guesses: Guesses) => void {
  const { position } = cell;
  const isTime = table.isTime(position);
  const endings = isTime ? endingsOfTime(cell) : endingsOfValue(table, cell);
  let current = cell.text;
  return (guesses) => {
    const text = endings.choose(table.lineOf(table.length - 1), guesses);
    table.lostRow = text === undefined ? table.length - 1 : undefined;
    if ((text ?? cell.text) === current) return;
    current = text ?? cell.text;
    if (isTime) table.setTime(position, cellOf(current));
    else table.set(position, cellOf(current));
  };
}

/** The latest time that begins with the text, and is as long as another one. */
function endingsOfTime({ text, longest }: LastCell): Endings {
  const endings = new Endings(text, '');
  const nines = (digits: string): string => digits.replaceAll(/\d/g, '9').replaceAll(':9', ':5');
  const latest = text + longest.slice(text.length).replace(/^[\d.,:]*/, nines);
  if (text !== '' && parseTime(latest) !== undefined) endings.add('', [latest]);
  return endings;
}

function endingsOfValue(table: Table, { position, text }: LastCell): Endings {
  const { op, key, value, from, to, result, status, error } = table.end();
  const [column, last] = [table.columns[position] as Column, table.length - 1];
  const values = [value, from, to, result];
  const isValue = values.includes(column);
  const endings = new Endings(text, isValue ? op?.at(last) : '');
  let isEverEmpty = false;
  for (let row = 0; row < last; row++) {
    isEverEmpty ||= isEmpty(column.at(row));
    if (!isValue) endings.add('', [column.at(row)]);
    else if (key?.at(last) === undefined || key.at(row) === key?.at(last))
      endings.add(
        op?.at(row),
        values.map((one) => one?.at(row)),
      );
  }
  if (column === status && text !== '') endings.add('', ['timeout']);
  if (text === '')
    endings.isOpen ||= column === status ? !isEverEmpty : isValue && VERBS.register(op?.at(last)) === 'cas';
  // The text of an error shows whether a failed request may have arrived. Its cell may be missing as a whole.
  const errorAt = error === undefined ? -1 : table.columns.indexOf(error);
  if (error !== undefined && errorAt >= position)
    endings.isOpen ||= status
      ? outcomeNamed(status.at(last)) === 'fail'
      : errorAt > position && !table.cellsOf(error).every(isEmpty);
  return endings;
}
