/**
 * Decides what a put or an increment answers: the previous value, the new one, or nothing that matters. Only a name such
 * as `getAndAdd` says which. Otherwise that is one doubt for the column.
 */
import { canonical } from '../../values.ts';
import { unreadField } from '../doubts.ts';
import { type Cells, isEmpty, isZero } from './cells.ts';
import { type Cell, type Column, cellOf } from './table.ts';
import { answerNamed, outcomeNamed, truthOf, verbOf } from './words.ts';

const [PREVIOUS, NEW, IGNORED] = [
  'it is the value before the change',
  'it is the value after the change',
  'it is only an echo or a status',
];

/** Fewer previous counts may be legal as new ones because of one wrong answer. */
const MANY_COUNTS = 10;

/** Redis answers a count as text. */
export const countIn = (cell: Cell): Cell => (typeof cell === 'string' ? (cellOf(cell) ?? null) : cell);

function doubtAbout({ of, table }: Cells, { name }: Column, row: number) {
  const subject = `the field ${JSON.stringify(name)} of the ${of.op?.at(row)} on line ${table.answerLineOf(row)}`;
  return { name: unreadField(name, 0).name, subject, isAboutAnswers: true };
}

/** Whether the changes among these rows, which are those of one verb, answer the previous value. */
export function answersPrevious(cells: Cells, isChange: (row: number) => boolean, isWrite: boolean): boolean {
  const { op, value, result } = cells.of;
  if (result === undefined) return false;
  const find = (test: (row: number) => boolean) =>
    cells.find(
      (row) =>
        isChange(row) &&
        test(row) &&
        !answerNamed(op?.at(row)) &&
        (cells.outcome(row) ?? 'ok') === 'ok' &&
        (cells.of.end ?? cells.of.duration)?.at(row) !== undefined,
    );
  // Go answers 0 in all rows. If only some do, it may be the 0 that was written.
  const hasZero = [(row: number) => value?.at(row) === 0, (row: number) => result.at(row) !== 0].every(
    (test) => find(test) !== undefined,
  );
  const isValue = (cell: Cell): boolean => (cell === 0 ? hasZero : !isZero(cell) && !outcomeNamed(cell));
  const isNamed = isWrite && /^previous$/i.test(result.name);
  const first = find((row) => {
    const cell = result.at(row);
    return (
      isNamed ||
      (isValue(cell) && (truthOf(cell) === undefined || (typeof cell === 'number' && !isEmpty(value?.at(row)))))
    );
  });
  const isEcho = (row: number): boolean =>
    canonical(cells.datum(result.at(row))) === canonical(cells.datum(value?.at(row)));
  // SQL answers with the number of rows. A map that loses every value answers nothing, so the flag must work there, too.
  if (
    first === undefined ||
    find((row) => !isEcho(row)) === undefined ||
    find((row) => result.at(row) !== 1) === undefined
  )
    return isWrite && cells.guesses.requested({ ...doubtAbout(cells, result, 0), meanings: { previous: PREVIOUS } });
  const written = new Set(value && cells.table.cellsOf(value));
  const doubt = doubtAbout(cells, result, first);
  const meaning = cells.guesses.choose(
    find((row) => isNamed || (isValue(result.at(row)) && written.has(result.at(row)))) === undefined
      ? { ...doubt, meanings: { ignored: IGNORED, previous: PREVIOUS }, isUnread: true }
      : { ...doubt, meanings: { previous: PREVIOUS, ignored: IGNORED }, isStrictestFirst: true },
  );
  return meaning === 'previous';
}

/** Returns a function that gives the amount of an increment, and the count after it if the row shows that. */
export function incrementsOf(cells: Cells, isIncrement: (row: number) => boolean) {
  const { op, value, result } = cells.of;
  const find = (test: (row: number) => boolean) => cells.find((row) => isIncrement(row) && test(row));
  const hasOneColumn = !result && !cells.table.paired;
  // `incrementAndGet` takes no amount.
  const namedValue = (row: number) =>
    hasOneColumn && /crement/i.test(String(op?.at(row))) ? answerNamed(op?.at(row)) : undefined;
  const first = find((row) => !isZero(value?.at(row)) && !namedValue(row));
  const isSigned = find((row) => /decr/.test(verbOf(op?.at(row)) ?? '') && Number(value?.at(row)) < 0) !== undefined;
  // Without a column for results, the value of a read is its answer. So may be that of an increment.
  const meanings = {
    ...(!isSigned && { amount: 'it is the amount' }),
    new: NEW,
    ...(find((row) => value?.at(row) === 0) !== undefined && { previous: PREVIOUS }),
  };
  const ofValues =
    value && first !== undefined && hasOneColumn
      ? cells.guesses.choose<string>({
          ...doubtAbout(cells, value, first),
          meanings,
          isExcuse: true,
          isUnread: isSigned,
          ...(isSigned && { advice: 'If it is a signed amount, write the operation as incr.' }),
        })
      : 'amount';
  const differs = (row: number) => typeof result?.at(row) === 'number' && result.at(row) !== value?.at(row);
  const mayEcho = result?.name === value?.name && find(differs) === undefined;
  let counts = 0;
  const isExcuse = find((row) => !isZero(result?.at(row)) && ++counts === MANY_COUNTS) !== undefined;
  return (row: number, sign: number, isAnswered: boolean): { readonly delta: number; readonly count?: number } => {
    const ofValue = namedValue(row) ?? ofValues;
    const column = ofValue === 'amount' ? result : value;
    const hasAmount = ofValue === 'amount' && (first !== undefined || /add|by/i.test(String(op?.at(row))));
    const amount = (hasAmount ? cells.datum(value?.at(row)) : null) ?? 1;
    if (typeof amount !== 'number' || !Number.isSafeInteger(amount))
      throw cells.expected('a whole number as the amount', amount, row);
    if (sign < 0 && amount < 0) throw cells.expected('an amount from 0 (write a signed change as incr)', amount, row);
    const [delta, answer] = [sign * amount, countIn(cells.datum(column?.at(row)))];
    if (!isAnswered || column === undefined || typeof answer !== 'number') return { delta };
    const named = answerNamed(op?.at(row));
    const all = { new: NEW, previous: PREVIOUS, ignored: IGNORED };
    const meaning =
      column === value
        ? ofValue
        : ((mayEcho ? undefined : named) ??
          cells.guesses.choose<string>({
            ...doubtAbout(cells, column, row),
            meanings: named ? { [named]: all[named], ignored: IGNORED } : all,
            isExcuse: isExcuse || named !== undefined,
          }));
    return meaning === 'ignored'
      ? { delta }
      : { delta, count: ((mayEcho && named) || meaning) === 'new' ? answer : answer + delta };
  };
}
