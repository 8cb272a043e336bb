/**
 * Turns a log with one line for each call and one for each answer into a table with a row for each operation. An id or
 * the client pairs the two. What the cells mean is decided later, as for any table.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { canonical } from '../../values.ts';
import { malformed } from '../decoded.ts';
import { type Guesses, MAPPING_ADVICE, unreadField } from '../doubts.ts';
import { Extent, isClock, otherClock } from '../event-order.ts';
import { type Instant, parseTime } from '../times.ts';
import { isEmpty, isZero } from './cells.ts';
import { type Columns, hasTimes, isAnswerRole, isHeader, isNameOf, positionsOf } from './columns.ts';
import { type Cell, Column, type Roles, Table } from './table.ts';
import { answerNamed, isObservation, outcomeNamed, sideNamed, verbOf } from './words.ts';

/** The name of the column that tells calls from answers. Undefined if the first records are whole operations. */
export function eventColumn(
  names: readonly string[],
  sample: readonly (readonly Cell[])[],
  columns: Columns = {},
): string | undefined {
  if (!isHeader(columns) && columns.event !== undefined) return columns.event;
  const positions = positionsOf(names, columns);
  const { start, end = positions.duration ?? -1 } = positions;
  const hasBothTimes = hasTimes(positions) && start !== end;
  return names.find((name, at) => {
    const calls = sample.filter((cells) => sideNamed(cells[at]) === 'call');
    if (hasBothTimes) return isNameOf('event', name) && calls.length > 0 && calls.every((cells) => isZero(cells[end]));
    // Porcupine's kind of an event is false for a call.
    if (/^kind$/i.test(name) && sample.every((cells) => typeof cells[at] === 'boolean')) return true;
    const hasAnswers = sample.some((cells) => sideNamed(cells[at]) === 'answer' || outcomeNamed(cells[at]));
    return calls.length > 0 && (hasAnswers || /^(?:event|type)$/i.test(name));
  });
}

/** The rows of the log that belong to one operation. */
interface Pair {
  readonly call: number;
  answer?: number;
}

/** With the first answer without a call, the first call while another is open, and the first other event. */
type Pairing = { readonly pairs: Pair[]; stray?: number; again?: number; other?: number };

const isComplete = ({ stray, again }: Pairing): boolean => (stray ?? again) === undefined;

export class EventLog {
  readonly warnings: string[] = [];
  readonly #log: Table;
  readonly #guesses: Guesses;
  readonly #of: Roles;
  readonly #event: Column;
  readonly #isCall: (row: number) => boolean;
  /** The events of clients. */
  readonly #rows: number[];
  /** The columns without a role. One with the same value in all events tells no operation from another. */
  readonly #others: readonly Column[];

  constructor(log: Table, event: Column, guesses: Guesses) {
    this.#log = log;
    this.#guesses = guesses;
    this.#event = event;
    const of = log.end();
    const isFault = (row: number): boolean =>
      [of.client, event].some((one) => /^:?nemesis$/i.test(String(one?.at(row))));
    const rows = Array.from({ length: log.length }, (_, row) => row).filter((row) => !isFault(row));
    if (rows.length < log.length)
      this.warnings.push(`${log.file}: ignored the events of the nemesis (${log.length - rows.length})`);
    const [first = 0] = rows;
    const isNamed = (row: number): boolean => sideNamed(event.at(row)) === 'call';
    this.#isCall = rows.some(isNamed) ? isNamed : (row) => event.at(row) === event.at(first);
    // An id may also number the events.
    const ids = new Set(of.id && rows.filter(this.#isCall).map((row) => of.id?.at(row)));
    const isPairing = rows.some((row) => !this.#isCall(row) && !isEmpty(of.id?.at(row)) && ids.has(of.id?.at(row)));
    this.#of = isPairing ? of : { ...of, id: undefined };
    this.#rows = rows;
    const known = Object.values(this.#of);
    this.#others = log.columns.filter(
      (one) =>
        !known.includes(one) &&
        rows.some((row) => one.at(row) !== one.at(first) && (one.at(row) !== undefined || this.#isCall(row))),
    );
  }

  /** The table with a row for each operation. */
  operations(): Table {
    const [log, rows, of] = [this.#log, this.#rows, this.#of];
    const calls = rows.filter(this.#isCall).length;
    const clock =
      of.time ??
      (of.end && of.start) ??
      this.#others.find((one) =>
        isClock(
          one.name,
          rows.map((row) => one.at(row)),
          calls,
        ),
      );
    const { pairs, times } = this.#ordered(clock);
    const table = new Table({ ...log, names: [], columns: log.named });
    for (const { call } of pairs) table.addRow(log.lineOf(call));
    const column: Derive = (name, cellOf) => {
      const made = new Column(name);
      for (const [row, { call, answer = -1 }] of pairs.entries()) made.set(row, cellOf(call, answer));
      return made;
    };
    const { event: _, time: _time, id: _id, start: _start, end: _end, ...copied } = of;
    const roles = Object.entries(copied).map(([role, one]) => [
      role,
      one &&
        column(one.name, (call, answer) =>
          isAnswerRole(role)
            ? one.at(answer)
            : role === 'value' || one.at(call) !== undefined
              ? one.at(call)
              : one.at(answer),
        ),
    ]);
    // The id may be that of the object, so it stays, unless each operation of a client has its own.
    const nameOf = this.#namer(of.id);
    const isReused =
      new Set(pairs.map(({ call }) => nameOf(call))).size < pairs.length && of.client && !of.key && !log.named.id;
    for (const one of [...this.#others, ...(isReused && of.id ? [of.id] : [])].filter((other) => other !== clock))
      table.columns.push(
        column(one.name, (call, answer) => (isZero(one.at(call)) ? (one.at(answer) ?? one.at(call)) : one.at(call))),
      );
    const timeName = (times && clock?.name) ?? 'line';
    table.paired = {
      roles: {
        ...Object.fromEntries(roles),
        ...this.#answers(pairs, column),
        start: column(timeName, (call) => (times ? times[call] : call + 1)),
        end: column(timeName, (_, answer) => (times ? times[answer] : answer + 1 || undefined)),
      },
      answerLines: column('', (_, answer) => log.lineOf(answer)),
      lacksTimes: times === undefined,
    };
    table.dateLine = times && log.dateLine;
    table.lostRow = log.lostRow && pairs.findIndex(({ answer }) => answer === log.lostRow);
    return table;
  }

  /** Orders the events by the rules for Jepsen's. There are no times if only the order of the lines counts. */
  #ordered(clock: Column | undefined): { readonly pairs: readonly Pair[]; readonly times?: readonly Instant[] } {
    const [log, rows, { start, end, id }] = [this.#log, this.#rows, this.#of];
    let pairing = this.#pairsBy(id);
    if (clock === undefined) return { pairs: this.#checked(pairing) };
    const extent = new Extent(otherClock(clock.name, log.named.time !== undefined));
    const [times, calls] = [new Array<Instant>(log.length), new Int32Array(log.length)];
    for (const { call, answer = call } of pairing.pairs) calls[call] = calls[answer] = call + 1;
    for (const row of rows) {
      const type = this.#isCall(row) ? 'invoke' : 'ok';
      const time = parseTime((clock === start && type === 'ok' ? end : clock)?.at(row));
      if (time !== undefined) times[row] = time;
      const event = { line: log.lineOf(row), process: calls[row] as number, type, f: '', value: null } as const;
      if (event.process > 0 || pairing.stray !== undefined) extent.add(time === undefined ? event : { time, ...event });
    }
    const isAfter = (a: number, b: number): number => Number((times[a] as Instant) > (times[b] as Instant));
    const isSorted = extent.whyToSort(this.#guesses) !== undefined;
    if (isSorted && !isComplete(pairing)) {
      rows.sort((a, b) => isAfter(a, b) - isAfter(b, a));
      pairing = this.#pairsBy(id);
    }
    const pairs = this.#checked(pairing);
    const isRising =
      extent.hasTimes && extent.backwardsLine === undefined && rows.some((row) => isAfter(row, pairs[0]?.call ?? 0));
    return isSorted || isRising ? { pairs, times } : { pairs };
  }

  /** Gives a call and its answer the same name. Each client may count its own ids. */
  #namer(id: Column | undefined): (row: number) => string {
    const { client, op } = this.#of;
    if (!id && !client && this.#rows.every((row) => op?.at(row) !== undefined)) return (row) => String(op?.at(row));
    const isScoped = id === undefined || this.#rows.every((row) => isEmpty(id.at(row)) || !isEmpty(client?.at(row)));
    return (row) => `${isScoped && canonical(client?.at(row))} ${canonical(id?.at(row))}`;
  }

  #checked({ pairs, stray, again, other }: Pairing): readonly Pair[] {
    const [log, { id, client }] = [this.#log, this.#of];

    const wrong = stray ?? (id === undefined && client !== undefined ? undefined : again);
    if (wrong !== undefined) {
      const problem =
        wrong === stray ? 'an open call with the operation and key of this answer' : 'an answer before this call';
      const advice = `if a column pairs calls and answers, name it with --columns id=NAME, or ${MAPPING_ADVICE}`;
      throw malformed(log.file, log.lineOf(wrong), `expected ${problem}, got none; ${advice}`);
    }
    if (again !== undefined) {
      const subject = `the call on line ${log.lineOf(again)}, whose client still waits for an answer`;
      this.#guesses.choose({
        name: 'unanswered',
        subject,
        meanings: { abandoned: 'an answer belongs to the last call of its client' },
        isUnread: true,
      });
    }
    if (other !== undefined) {
      const subject = `the event ${excerptOf(this.#event.at(other))} on line ${log.lineOf(other)}, which is no call and no answer`;
      this.#guesses.choose({
        name: 'other-events',
        subject,
        meanings: { ignored: 'such events change no value' },
        isUnread: true,
      });
    }
    return pairs;
  }

  #pairsBy(id: Column | undefined): Pairing {
    // One column may have the key in a call, and the result in its answer.
    const repeated = [this.#of.op, this.#of.key].filter((one) => one !== this.#of.result);
    const [open, nameOf] = [new Map<string, Pair>(), this.#namer(id)];
    const found: Pairing = { pairs: [] };
    for (const row of this.#rows) {
      const [name, word] = [nameOf(row), this.#event.at(row)];
      const pair = open.get(name);
      if (this.#isCall(row)) {
        if (pair !== undefined) found.again ??= row;
        const next = { call: row };
        open.set(name, next);
        found.pairs.push(next);
      } else if (pair && repeated.every((one) => this.#repeats(one, pair.call, row))) {
        pair.answer = row;
        open.delete(name);
      } else if (sideNamed(word) ?? outcomeNamed(word) ?? verbOf(this.#of.op?.at(row))) found.stray ??= row;
      else found.other ??= row;
    }
    return found;
  }

  /** An answer may leave out what its call has, and may spell the operation in another way. */
  #repeats(column: Column | undefined, call: number, answer: number): boolean {
    const [asked, said] = [column?.at(call), column?.at(answer)];
    if ((asked ?? said) === said || isZero(said)) return true;
    return column === this.#of.op && verbOf(said) !== undefined && verbOf(said) === verbOf(asked);
  }

  /** The word of an answer may be its status, and its value is its result unless it repeats that of the call. */
  #answers(pairs: readonly Pair[], column: Derive): Roles {
    const { op, value, result, status, error, found, applied } = this.#of;
    const event = this.#event;
    const isSame = (one: Cell, other: Cell): boolean => one === other || canonical(one) === canonical(other);
    const words = new Set(pairs.flatMap(({ answer }) => (answer === undefined ? [] : [event.at(answer)])));
    const isNeutral = (word: Cell): boolean =>
      sideNamed(word) === 'answer' ||
      (words.size === 1 && !outcomeNamed(word) && !sideNamed(event.at(pairs[0]?.call ?? 0)));
    const wordOf = (answer: number): Cell => (isNeutral(event.at(answer)) ? undefined : event.at(answer));
    const isFailure = (answer: number): boolean => outcomeNamed(wordOf(answer) ?? 'ok') !== 'ok';
    // `result` is a name for the status, too.
    const isStatus =
      status === undefined &&
      pairs.every(
        ({ call, answer = -1 }) =>
          (isEmpty(result?.at(answer)) || outcomeNamed(result?.at(answer))) && !outcomeNamed(value?.at(call)),
      );
    const [said, returned] = isStatus ? [result, undefined] : [status, result];
    const isValue = (cell: Cell): boolean => !outcomeNamed(cell) && !/^(?:true|false)$/i.test(String(cell));
    const differs = ({ call, answer = call }: Pair): boolean =>
      !isFailure(answer) &&
      !isSame(value?.at(call), value?.at(answer)) &&
      (isValue(value?.at(answer)) || !isValue(value?.at(call)));
    const answering = new Set(pairs.filter(differs).map(({ call }) => op?.at(call)));
    // Without a column of its own, the answer that a name promises is the value, even if it equals the argument.
    if (!(returned ?? found ?? applied) && (!result || pairs.some(({ answer = -1 }) => result.at(answer))))
      for (const f of new Set(pairs.map(({ call }) => op?.at(call))))
        if (answerNamed(f) || /incr|decr/.test(verbOf(f) ?? '') || (verbOf(f) === 'contains' && answering.size > 0))
          answering.add(f);
    const answerOf = (call: number, answer: number): Cell => {
      const f = op?.at(call);
      const mayEqual = isObservation(f) || (answering.has(f) && verbOf(f) !== 'cas');
      return mayEqual || !isSame(value?.at(call), value?.at(answer)) ? value?.at(answer) : undefined;
    };
    const resultOf = (call: number, answer: number): Cell => {
      const [own, other] = [returned?.at(answer), answerOf(call, answer)];
      if (
        result &&
        !this.#log.named.result &&
        !isZero(result.at(call)) &&
        !outcomeNamed(result.at(call)) &&
        !isSame(result.at(call), own)
      )
        this.#guesses.choose(unreadField(result.name, this.#log.lineOf(call)));
      if (isEmpty(own) || (outcomeNamed(own) === 'ok' && isObservation(op?.at(call))))
        return other === undefined ? own : other;
      if (value && !isZero(other) && !isSame(own, other) && !isSame(other, value.at(call)))
        this.#guesses.choose(unreadField(value.name, this.#log.lineOf(answer)));
      return own;
    };
    const hasResults =
      returned !== undefined ||
      this.#others.length === 0 ||
      pairs.some(({ call, answer = -1 }) => answerOf(call, answer) !== undefined);
    return {
      status: column((said ?? event).name, (_, answer) =>
        isFailure(answer) || isEmpty(said?.at(answer)) ? wordOf(answer) : said?.at(answer),
      ),
      error: column(
        (error ?? said ?? event).name,
        (_, answer) => error?.at(answer) ?? (isFailure(answer) ? said?.at(answer) : undefined),
      ),
      result: hasResults ? column((returned ?? value ?? event).name, resultOf) : undefined,
    };
  }
}

/** Makes a column with a cell for each operation. `answer` is -1 if there is none. */
type Derive = (name: string, cellOf: (call: number, answer: number) => Cell) => Column;
