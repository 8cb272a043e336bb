/**
 * Reads the rows of objects that have no words in `words.ts` as Jepsen's events. An event has only one value, so this
 * module reports each cell that does not get into it. The dialects report the values that they do not read.
 */

import { UserError } from '../../../harness/core/errors.ts';
import { canonical } from '../../values.ts';
import type { Decoded } from '../decoded.ts';
import { recognise } from '../dialects/index.ts';
import { withoutResults } from '../dialects/processes.ts';
import { type Edn, type RawEvent, toEdn, toJson } from '../edn.ts';
import { importInOrder } from '../importer.ts';
import { type Cells, isEmpty } from './cells.ts';
import { ReadRows } from './read-rows.ts';
import type { Column } from './table.ts';
import type { Timeline } from './timeline.ts';
import { isObservation, outcomeNamed, truthOf } from './words.ts';

/** Their value is what they return. */
const WITHOUT_ARGUMENT: ReadonlySet<string> = new Set(['read', 'get', 'dequeue', 'pop', 'poll', 'drain', 'generate']);

const isOfLock = (f: string): boolean => f === 'acquire' || f === 'release';

type Fields = Pick<RawEvent, 'type' | 'value' | 'error'>;

export function asJepsenEvents(cells: Cells, timeline: Timeline): Decoded {
  const { file, lineOf, answerLineOf, model, isText } = cells.table;
  const { op } = cells.of;
  const events: RawEvent[] = [];
  const add = (f: string, row: number, { process, time }: { process: number; time: number }, fields: Fields): void => {
    const key = cells.key(row);
    // A spreadsheet leaves the other cells of a merged one empty.
    if (key === undefined && isText) cells.unread(cells.of.key, row);
    events.push({
      line: (fields.type === 'invoke' ? lineOf : answerLineOf)(row),
      process,
      time,
      f,
      ...fields,
      ...(key !== undefined && { key }),
    });
  };
  const isBlank = blanksIn(cells);
  const rows = new ReadRows(cells);
  const count = (f: string, row: number, { type, value }: Fields): void =>
    rows.add(row, {
      f,
      type: type === 'invoke' ? 'info' : type,
      input: toJson(argumentOf(cells, f, row)),
      output: toJson(value),
    });
  timeline.play<string>({
    operations: (row) => [String(op?.at(row)).trim().toLowerCase().replace(/^:/, '')],
    call(f, row, process, time) {
      const fields: Fields = { type: 'invoke', value: argumentOf(cells, f, row) };
      add(f, row, { process, time }, fields);
      if (timeline.isOpen(row)) count(f, row, fields);
    },
    complete(f, row, process, time) {
      const stated = completionOf(cells, f, row);
      const isInDoubt = stated.type === 'ok' && isBlank(f, row) && cells.isBlankUnknown(row);
      const fields: Fields = isInDoubt ? { type: 'info', value: argumentOf(cells, f, row) } : stated;
      add(f, row, { process, time }, fields);
      count(f, row, fields);
      return fields.type !== 'info';
    },
  });
  try {
    const decoded = importInOrder(events, { file, model, guesses: cells.guesses, recogniser: recognise });
    return { ...decoded, facts: { ...decoded.facts, rowKinds: rows.kinds } };
  } catch (error) {
    // The importer names the field as EDN does.
    throw error instanceof UserError
      ? new UserError(error.message.replace('expected :f ', () => `expected ${op?.name} `))
      : error;
  }
}

/**
 * Finds the changes that lack the answer which others of their kind have. PHP prints `false` as the empty text.
 * `lock-answers.ts` decides this for an acquire, in all formats.
 */
function blanksIn(cells: Cells): (f: string, row: number) => boolean {
  const { op, result, applied } = cells.of;
  const answered = new Map<string, boolean>();
  const hasAnswer = (row: number): boolean =>
    !isEmpty(applied?.at(row)) || (!isEmpty(result?.at(row)) && outcomeNamed(result?.at(row)) === undefined);
  return (f, row) => {
    if (WITHOUT_ARGUMENT.has(f) || f === 'acquire' || !isEmpty(result?.at(row)) || hasAnswer(row)) return false;
    const isOfKind = (at: number): boolean => String(op?.at(at)).trim().toLowerCase() === f;
    if (!answered.has(f)) answered.set(f, cells.find((at) => hasAnswer(at) && isOfKind(at)) !== undefined);
    return answered.get(f) === true;
  };
}

const valueIn = (cells: Cells, column: Column | undefined, row: number): Edn => toEdn(cells.datum(column?.at(row)));

/** Jepsen calls the read of a key with `[key nil]`. */
export function isKeyOfRead(cells: Cells, row: number): boolean {
  const value = cells.table.paired && isObservation(cells.of.op?.at(row)) && cells.datum(cells.of.value?.at(row));
  return Array.isArray(value) && value.length === 2 && value[1] === null;
}

function argumentOf(cells: Cells, f: string, row: number): Edn {
  const { value, from, to, found, version, 'read-version': readVersion } = cells.of;
  const given = valueIn(cells, value, row);
  if (truthOf(found?.at(row)) === false && isKeyOfRead(cells, row)) cells.unread(found, row);
  for (const column of [found, version, readVersion]) cells.unused(column, row);
  if (f === 'transfer' && from !== undefined && to !== undefined && !(given instanceof Map)) {
    const amount = cells.fields.get('amount') ?? value;
    if (amount !== value) cells.unused(value, row);
    return new Map(Object.entries({ from, to, amount }).map(([name, column]) => [name, valueIn(cells, column, row)]));
  }
  for (const column of [from, to, ...(isOfLock(f) ? [] : cells.fields.values())]) cells.unused(column, row);
  if (!isOfLock(f))
    return WITHOUT_ARGUMENT.has(f) && !isKeyOfRead(cells, row) ? null : f === 'txn' ? withoutResults(given) : given;
  if (given instanceof Map) {
    for (const column of cells.fields.values()) cells.unused(column, row);
    return given;
  }
  const map = lockFields(cells, row, f === 'release');
  // Jepsen writes the permits of a semaphore so. In a table, a number may as well be the owner or a token.
  if (given !== null && cells.table.model?.startsWith('semaphore') && !map.has('permits')) map.set('permits', given);
  else if (given !== null) cells.unread(value, row);
  // Only an owner can give back its token or its permits.
  if (map.has('client')) return map;
  for (const column of cells.fields.values()) cells.unread(column, row);
  // Any two rows may be those of one client, and the lock may be reentrant.
  return cells.table.model === undefined ? map.set('client', 'any') : map;
}

/** A client keeps its locks after a timeout, although it goes on as another process. */
function lockFields(cells: Cells, row: number, hasToken: boolean): Map<string, Edn> {
  const columns = [['client', cells.of.client] as const, ...cells.fields];
  const filled = columns.filter(([name, of]) => !isEmpty(of?.at(row)) && (hasToken || name !== 'token'));
  return new Map(filled.map(([name, column]) => [name, valueIn(cells, column, row)]));
}

function completionOf(cells: Cells, f: string, row: number): Fields {
  const { value, result, applied, error, status } = cells.of;
  const word = outcomeNamed(result?.at(row));
  const said = cells.outcome(row) ?? 'ok';
  const outcome = said === 'ok' ? (word ?? said) : said;
  if (outcome === 'absent') cells.unread(error ?? status ?? result, row);
  if (outcome !== 'ok') {
    const [type, reason] = [cells.failure(outcome, row, f === 'read' || f === 'get'), cells.reason(row)];
    return { type, value: argumentOf(cells, f, row), ...(reason !== undefined && { error: reason }) };
  }
  const hasResult = word === undefined && !isEmpty(result?.at(row));
  const column = hasResult ? result : WITHOUT_ARGUMENT.has(f) ? undefined : applied;
  if (column !== applied && !isEmpty(applied?.at(row)) && truthOf(applied?.at(row)) !== true)
    cells.unread(applied, row);
  if (WITHOUT_ARGUMENT.has(f) || (f === 'txn' && !hasResult)) {
    if (f === 'txn' && truthOf(applied?.at(row)) === false) cells.unread(applied, row);
    if (hasResult && !isKeyOfRead(cells, row) && canonical(value?.at(row)) !== canonical(result?.at(row)))
      cells.unused(value, row);
    return { type: 'ok', value: valueIn(cells, hasResult ? result : value, row) };
  }
  return { type: 'ok', value: answerOf(cells, f, row, isEmpty(column?.at(row)) ? undefined : column) };
}

/** The value of a change that completed. `column` has its answer. */
function answerOf(cells: Cells, f: string, row: number, column: Column | undefined): Edn {
  const [argument, cell] = [argumentOf(cells, f, row), column?.at(row)];
  const isFlag = typeof cell !== 'number' || column === cells.of.applied || f === 'contains';
  const answer = (isFlag ? truthOf(cell) : undefined) ?? valueIn(cells, column, row);
  const token = isOfLock(f) ? cells.fields.get('token') : undefined;
  if (token !== undefined && f === 'acquire' && answer !== false) {
    const map = lockFields(cells, row, true);
    // Without a token, or with 0, the lock may have been refused.
    if (!(Number(map.get('token')) > 0)) cells.unread(token, row);
    if (answer !== null && answer !== true && answer !== 1 && answer !== map.get('token')) cells.unread(column, row);
    return map;
  }
  const word = cells.of.result === undefined ? cells.outcome(row) : outcomeNamed(cells.of.result.at(row));
  if (column === undefined) return (f === 'acquire' && word === 'ok' && cells.of.applied === undefined) || argument;
  return answer;
}
