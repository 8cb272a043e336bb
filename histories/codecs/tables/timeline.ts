/**
 * Puts the starts and ends of the rows of a table into the order of time, and gives each operation a process. The
 * order of the rows means nothing. Intervals are closed: operations that share an instant overlap.
 */
import { type Facts, malformed } from '../decoded.ts';
import type { Guesses } from '../doubts.ts';
import { Clock, type Instant, unitOfField } from '../times.ts';
import type { Cells } from './cells.ts';
import type { Cell, Column, Table } from './table.ts';

/** What Go programs write as the end of an operation that did not return. */
const NEVER = 2n ** 63n - 1n;
const LONGEST_SAFE = Number.MAX_SAFE_INTEGER;

export interface Listener<Call> {
  /** Returns the operations of the row. */
  operations(row: number, isOpen: boolean): readonly Call[];
  call(operation: Call, row: number, process: number, time: number): void;
  /** Returns whether the process may go on. */
  complete(operation: Call, row: number, process: number, time: number): boolean;
}

interface Client {
  readonly name: Cell;
  process: number;
  /** The row whose end the process waits for. */
  row: number | undefined;
}

interface Running<Call> {
  readonly operations: readonly Call[];
  readonly processes: readonly number[];
  readonly client: Client | undefined;
}

/** When each row began and ended, and whose it is. */
interface Spans {
  readonly rows: Pick<Table, 'file' | 'length' | 'lineOf' | 'answerLineOf'> & {
    readonly paired: { readonly lacksTimes: boolean } | undefined;
  };
  readonly starts: readonly Instant[];
  readonly ends: readonly (Instant | undefined)[];
  /** It has got all these times. */
  readonly clock: Clock;
  readonly clients: Column | undefined;
}

export function spansOf(cells: Cells): Spans {
  const clock = new Clock();
  const { table, of } = cells;
  const [start, end] = [of.start as Column, (of.end ?? of.duration) as Column];
  const isDate = table.dateLine !== undefined;
  const [startUnit, endUnit] = [isDate ? 1 : unitOfField(start.name), isDate && of.end ? 1 : unitOfField(end.name)];
  if (of.end === undefined && (startUnit === undefined || endUnit === undefined))
    throw malformed(
      table.file,
      table.lineOf(0),
      `expected units in the names ${start.name} and ${end.name}, as in start_ms and duration_us, or a column for the end`,
    );
  const isMixed = startUnit !== undefined && endUnit !== undefined && (startUnit !== endUnit || of.end === undefined);
  clock.unitNs = isMixed ? 1 : (startUnit ?? endUnit);
  const slack = isMixed ? slackOf(cells, startUnit, endUnit) : 0n;
  const starts = new Array<Instant>(table.length);
  const ends = new Array<Instant | undefined>(table.length);
  for (let row = 0; row < table.length; row++) {
    let [from, to] = [start.at(row) as Instant | undefined, end.at(row) as Instant | undefined];
    if (from === undefined) throw cells.expected(`a time as ${start.name}`, from, row);
    const isUnset = of.end === undefined ? to === -1 : !isDate && (to === -1 ? from >= 0 : to === 0 && from > 0);
    if (isUnset || (to !== undefined && (to === LONGEST_SAFE || (to > LONGEST_SAFE && to >= NEVER)))) to = undefined;
    if (isMixed) {
      from = inNanoseconds(from, startUnit);
      if (to !== undefined) to = inNanoseconds(to, endUnit) + (of.end === undefined ? from : 0n) + slack;
    }
    if (to === undefined) {
      const outcome = cells.outcome(row) ?? 'info';
      if (outcome === 'fail' || outcome === 'error') to = from;
      else if (outcome !== 'info')
        throw cells.expected(`a time as ${end.name}, because the operation has an answer`, end.at(row), row);
    }
    if (to !== undefined && to < from)
      throw malformed(table.file, table.lineOf(row), `${end.name} is before ${start.name}: all times need one clock`);
    starts[row] = from;
    ends[row] = to;
    clock.add(from);
    if (to !== undefined) clock.add(to);
  }
  return { rows: table, starts, ends, clock, clients: of.client };
}

export class Timeline {
  /** The clients of the processes that have another number. */
  readonly names = new Map<number, string>();
  readonly rows: Spans['rows'];
  readonly #spans: Spans;
  readonly #guesses: Guesses;
  readonly #clients = new Map<Cell, Client>();
  #freeProcess = 0;
  #ties: 'rows' | 'overlap' | undefined;

  constructor(spans: Spans, guesses: Guesses) {
    this.rows = spans.rows;
    this.#spans = spans;
    this.#guesses = guesses;
    for (let row = 0; row < spans.rows.length; row++) {
      const client = spans.clients?.at(row) ?? row;
      if (isProcess(client) && client >= this.#freeProcess) this.#freeProcess = client + 1;
    }
    spans.clock.doubtUnits(guesses);
  }

  /** Complete after `play`. */
  get facts(): Facts {
    return {
      hasRows: true,
      ...(this.rows.paired?.lacksTimes && { lacksTimes: true }),
      ...(this.names.size > 0 && { processNames: this.names }),
      ...(this.#spans.clients === undefined && { lacksSessions: true }),
    };
  }

  readonly isOpen = (row: number): boolean => this.#spans.ends[row] === undefined;

  play<Call>(listener: Listener<Call>): void {
    const [starts, ends] = [this.#spans.starts, this.#spans.ends as Instant[]];
    const byStart = sortedBy(starts);
    const byEnd = sortedBy(this.#spans.ends);
    const running = new Array<Running<Call> | undefined>(starts.length);
    const timeOf = this.#converter();
    const complete = (row: number): void => {
      const found = running[row];
      if (found === undefined) return;
      running[row] = undefined;
      const { operations, processes, client } = found;
      for (let at = 0; at < operations.length; at++) {
        const process = processes[at] as number;
        const goesOn = listener.complete(operations[at] as Call, row, process, timeOf(ends[row] as Instant));
        if (client?.process !== process) continue;
        client.row = undefined;
        if (!goesOn) client.process = this.#newProcess(client);
      }
    };
    // If all times are equal, checkers take the order of the events as real time.
    const isOneInstant = byEnd.length > 0 && starts[byStart[0] as number] === ends[byEnd.at(-1) as number];
    let next = 0;
    for (const row of byStart) {
      const start = starts[row] as Instant;
      while (next < byEnd.length && (ends[byEnd[next] as number] as Instant) < start) complete(byEnd[next++] as number);
      const client = this.#clientOf(row);
      const isTied = client?.row !== undefined && (ends[client.row] ?? Number.POSITIVE_INFINITY) <= start;
      if (isTied && !isOneInstant && this.#areTiesOrdered(client.row as number, row)) complete(client.row as number);
      const operations = listener.operations(row, this.isOpen(row));
      const processes = operations.map((operation, at) => {
        const process = this.#spans.clients === undefined && at === 0 ? row : this.#take(client, row);
        listener.call(operation, row, process, timeOf(start));
        return process;
      });
      if (!this.isOpen(row)) running[row] = { operations, processes, client };
    }
    while (next < byEnd.length) complete(byEnd[next++] as number);
  }

  /** With a coarse clock, a client begins in the instant in which its last operation ended. Checkers keep their order. */
  #areTiesOrdered(last: number, row: number): boolean {
    const { paired, answerLineOf, lineOf } = this.rows;
    if (paired !== undefined && answerLineOf(last) < lineOf(row)) return true;
    this.#ties ??= this.#guesses.choose({
      name: 'ties',
      subject: `operations of one client that share an instant, as on line ${this.rows.lineOf(row)}`,
      meanings: { rows: 'they ran one after the other, in the order of their rows', overlap: 'they may overlap' },
      isStrictestFirst: true,
    });
    return this.#ties === 'rows';
  }

  /** Times that differ stay different, also if the difference is below a nanosecond. */
  #converter(): (instant: Instant) => number {
    const convert = this.#spans.clock.converter();
    let last: Instant = Number.NEGATIVE_INFINITY;
    let time = -1;
    return (instant) => {
      if (instant > last) time = Math.max(time + 1, convert(instant));
      last = instant;
      return time;
    };
  }

  #clientOf(row: number): Client | undefined {
    const name = this.#spans.clients?.at(row) ?? undefined;
    if (name === undefined) return undefined;
    let client = this.#clients.get(name);
    if (client === undefined) {
      client = { name, process: 0, row: undefined };
      client.process = isProcess(name) ? name : this.#newProcess(client);
      this.#clients.set(name, client);
    }
    return client;
  }

  /** A client that still waits for an answer goes on as another process. */
  #take(client: Client | undefined, row: number): number {
    if (client === undefined) return this.#freeProcess++;
    if (client.row !== undefined) client.process = this.#newProcess(client);
    client.row = row;
    return client.process;
  }

  #newProcess({ name }: Client): number {
    this.names.set(this.#freeProcess, String(name));
    return this.#freeProcess++;
  }
}

const isProcess = (cell: Cell): cell is number => typeof cell === 'number' && cell >= 0 && (cell | 0) === cell;

/**
 * How many nanoseconds later an operation may have ended. A start that is cut to whole seconds, plus a duration, is too
 * early by up to a second. So is an end in seconds beside a start in milliseconds.
 */
function slackOf({ table, of, guesses }: Cells, startUnit: number, endUnit: number): bigint {
  const tickOf = (column: Column, unitNs: number): bigint => {
    // A spreadsheet drops the seconds of dates, and a program may write whole seconds as milliseconds since 1970.
    const isDate = table.dateLine !== undefined || Number(column.at(0)) * unitNs >= 1e18;
    let tick = isDate && column === of.start && table.length > 1 ? MINUTE_NS : unitNs;
    for (let row = 0; row < table.length && tick > 1; row++)
      while (!isMultiple((column.at(row) ?? 0) as Instant, unitNs, tick)) tick = tick === MINUTE_NS ? 1e9 : tick / 10;
    return BigInt(tick);
  };
  const [start, end] = [of.start as Column, (of.end ?? of.duration) as Column];
  const [startTick, endTick] = [tickOf(start, startUnit), tickOf(end, endUnit)];
  const slack = of.end === undefined ? startTick + endTick - 2n : endTick - startTick;
  if (slack <= 0n) return 0n;
  const isShort = (row: number): boolean => Number(end.at(row) ?? 0) * endUnit < startTick;
  const isCoarse = of.end === undefined && startTick > endTick && mostShareTheirStart(start, table.length, isShort);
  const why = isCoarse ? ', because most operations share their start with others, so that their order is lost' : '';
  const meaning = guesses.choose({
    name: 'precision',
    subject: `the precision of ${start.name} and ${end.name}${why}`,
    mayHideViolations: isCoarse,
    meanings: {
      exact: 'the times are exact',
      rounded: `they were rounded${isCoarse ? ', and you accept that this can hide a violation' : ''}`,
    },
    isStrictestFirst: true,
  });
  return meaning === 'rounded' ? slack : 0n;
}

const MINUTE_NS = 60e9;

function isMultiple(time: Instant, unitNs: number, tickNs: number): boolean {
  if (tickNs === 1) return true;
  if (typeof time === 'bigint' || Number.isInteger(time)) return inNanoseconds(time, unitNs) % BigInt(tickNs) === 0n;
  // A decimal fraction is not exact in binary.
  const scale = unitNs / tickNs;
  return scale > 1 && Math.round(time * scale) / scale === time;
}

function mostShareTheirStart(start: Column, rows: number, isCounted: (row: number) => boolean): boolean {
  const isShared = new Map<Cell, boolean>();
  let sharing = 0;
  for (let row = 0; row < rows; row++) {
    if (!isCounted(row)) continue;
    const known = isShared.get(start.at(row));
    isShared.set(start.at(row), known !== undefined);
    if (known !== undefined) sharing += known ? 1 : 2;
  }
  return 2 * sharing > rows;
}

function inNanoseconds(time: Instant, unitNs: number): bigint {
  if (typeof time === 'bigint') return time * BigInt(unitNs);
  const whole = Math.floor(time);
  return BigInt(whole) * BigInt(unitNs) + BigInt(Math.round((time - whole) * unitNs));
}

/** The rows that have a time. Most files are nearly sorted, and then this is fast. */
function sortedBy(times: readonly (Instant | undefined)[]): readonly number[] {
  const rows = new Array<number>(times.length);
  let length = 0;
  for (let row = 0; row < times.length; row++) if (times[row] !== undefined) rows[length++] = row;
  rows.length = length;
  return rows.sort((a, b) => {
    const [one, other] = [times[a] as Instant, times[b] as Instant];
    return one < other ? -1 : one > other ? 1 : 0;
  });
}
