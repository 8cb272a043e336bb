/**
 * Reads the histories of Elle's workload closed-predicate, whose transactions read rows by their key (`[:r 3 5]`) and by
 * a condition (`[:rp [:mod 2 1] {3 5}]`). `:init` writes the first rows, and then each row is changed at most once, by
 * `:insert`, `:w` or `:delete`. So each row has two versions, and a read shows which one it saw, also if the row does not
 * match the condition. For example, row 3 had the value 1 and got the value 4: a read of the odd values without row 3 has
 * seen the change.
 *
 * Each change becomes `['change', row, value]`, and each read becomes one `['r', row, changes]` for every row whose
 * version it shows, with the change or with nothing. Refuses histories that break the rules of the workload, because
 * their reads do not show a version.
 */
import { type ChangeMicroOp, type Key, LOST_ROW, type TxnValue, UNMATCHED_ROW } from '../../vocabularies.ts';
import { type Edn, type RawEvent, toJson, toNumber } from '../edn.ts';
import { atLineOf, DialectMismatch, excerptOfEdn, Translated } from './dialect.ts';
import { untagged } from './independent-keys.ts';

/** The value of a row. Null if there is no such row. */
type Version = number | null;

interface Row {
  readonly before: Version;
  /** Undefined if no transaction changes the row. */
  readonly after?: Version;
  /** The transaction with the change has failed. */
  readonly hasFailed?: boolean;
}

const CHANGES: ReadonlySet<Edn> = new Set(['insert', 'w', 'delete']);
const ONLY_HERE: ReadonlySet<Edn> = new Set(['rp', 'insert', 'delete']);
/** `:await-init` reads until the first rows have reached a node. */
const PREPARATIONS: ReadonlySet<string> = new Set(['init', 'await-init']);

/** Translates all events. Undefined if the history is not of this workload. */
export function translateRows(events: readonly RawEvent[], file: string): readonly RawEvent[] | undefined {
  const isOfWorkload = events.some(({ f, value }) => {
    if (f === 'init') return splitTable(value).value instanceof Map;
    return f === 'txn' && microOpsOf(value).ops.some((op) => Array.isArray(op) && ONLY_HERE.has(op[0]));
  });
  if (!isOfWorkload) return undefined;
  const at = <T>(event: RawEvent, translate: () => T): T => atLineOf(event, file, translate);
  const tables = new Tables();
  const calls = new Map<RawEvent['process'], RawEvent>();
  const answers = new Map<RawEvent, RawEvent>();
  for (const event of events) {
    if (event.process === 'nemesis') continue;
    at(event, () => tables.learn(event));
    if (event.type === 'invoke') calls.set(event.process, event);
    const call = calls.get(event.process);
    if (event.type === 'fail' && event.f === 'txn' && call !== undefined) tables.markFailed(call);
    if (event.type !== 'ok' || call === undefined) continue;
    at(event, () => checkAnswer(call, event));
    answers.set(call, event);
  }
  return events.map((event) => {
    if (event.process === 'nemesis') return event;
    if (PREPARATIONS.has(event.f)) return { ...event, f: 'txn', value: new Translated([]) };
    // The checker expects the same operations in the call and in the answer. Reads without an answer show nothing.
    const answer = event.type === 'invoke' ? answers.get(event) : event;
    const steps = at(answer ?? event, () => tables.steps(answer ?? event));
    if (event.type === 'ok') return { ...event, value: new Translated(steps) };
    return {
      ...event,
      value: new Translated(steps.map((step) => (step[0] === 'r' ? [step[0], step[1], null] : step))),
    };
  });
}

/** Otherwise a change that is missing in the answer would make reads of it look invented. */
function checkAnswer({ value: asked }: RawEvent, { value: done }: RawEvent): void {
  const namesIn = (value: Edn): string => {
    const { table, ops } = microOpsOf(value);
    return JSON.stringify([table, ops.map((op) => (Array.isArray(op) ? [op[0], toJson(op[1])] : null))]);
  };
  if (namesIn(asked) !== namesIn(done))
    throw new DialectMismatch(`the operations of the call, with what the reads found, got ${excerptOfEdn(done)}`);
}

/** The micro-operations of a transaction. With independent keys, the value is `[table micro-operations]`. */
function microOpsOf(rawValue: Edn): { readonly table: string; readonly ops: readonly Edn[] } {
  const { table, value } = splitTable(rawValue);
  return { table, ops: Array.isArray(value) ? value : [] };
}

function splitTable(rawValue: Edn): { readonly table: string; readonly value: Edn } {
  const value = untagged(rawValue);
  const isKeyed = Array.isArray(value) && value.length === 2 && !Array.isArray(value[0]);
  return isKeyed ? { table: `${nameOf(value[0])}/`, value: value[1] } : { table: '', value };
}

/** All rows, by the names of their table and key. */
class Tables {
  readonly #rows = new Map<string, Map<string, Row>>();
  /** Tables whose first rows are being written, and tables that any operation has used. */
  readonly #preparing = new Set<string>();
  readonly #used = new Set<string>();

  /** Collects the versions of the rows. */
  learn(event: RawEvent): void {
    const { f, type, value: rawValue } = event;
    if (f === 'await-init') return;
    const { table, value } = splitTable(rawValue);
    if (f === 'init') {
      if (type === 'invoke') {
        if (this.#used.has(table) || !(value instanceof Map))
          throw new DialectMismatch(`:init with a map of rows before all transactions, got ${excerptOfEdn(value)}`);
        this.#preparing.add(table);
        this.#used.add(table);
        for (const [key, first] of value) this.#of(table).set(nameOf(key), { before: wholeNumberOf(first) });
      } else if (type === 'ok') this.#preparing.delete(table);
      return;
    }
    if (f !== 'txn') throw new DialectMismatch(`:init or :txn, got ${f}`);
    if (type !== 'invoke') return;
    if (this.#preparing.has(table))
      throw new DialectMismatch('no transaction before :init has succeeded, because the first rows are unknown');
    this.#used.add(table);
    for (const op of microOpsOf(rawValue).ops) if (Array.isArray(op) && CHANGES.has(op[0])) this.#change(table, op);
  }

  #change(table: string, op: readonly Edn[]): void {
    const [f, key, value] = op;
    const rows = this.#of(table);
    const { before, after } = rows.get(nameOf(key)) ?? { before: null };
    if (after !== undefined)
      throw new DialectMismatch(`one change of each row, because reads show no order of two, got ${excerptOfEdn(op)}`);
    if (f !== 'w' && (f === 'insert') !== (before === null))
      throw new DialectMismatch(`:insert of a new row, or :delete of a row of :init, got ${excerptOfEdn(op)}`);
    rows.set(nameOf(key), { before, after: f === 'delete' ? null : wholeNumberOf(value) });
  }

  markFailed({ value }: RawEvent): void {
    const { table, ops } = microOpsOf(value);
    for (const op of ops) {
      const [f, key] = Array.isArray(op) ? op : [];
      if (CHANGES.has(f)) this.#of(table).set(nameOf(key), { ...this.#row(table, nameOf(key)), hasFailed: true });
    }
  }

  #of(table: string): Map<string, Row> {
    return this.#rows.getOrInsert(table, new Map<string, Row>());
  }

  steps({ type, value }: RawEvent): readonly ChangeMicroOp[] {
    const { table, ops } = microOpsOf(value);
    return ops.flatMap((op): readonly ChangeMicroOp[] => {
      const [f, key, found] = Array.isArray(op) ? op : [];
      if (CHANGES.has(f)) return [['change', rowName(table, nameOf(key)), changeOf(this.#row(table, nameOf(key)))]];
      if (f !== 'r' && f !== 'rp')
        throw new DialectMismatch(
          `[:r key value], [:rp condition rows], :insert, :w or :delete, got ${excerptOfEdn(op)}`,
        );
      if (type !== 'ok') return [];
      return f === 'r' ? this.#read(table, nameOf(key), found) : this.#readAll(table, key, found);
    });
  }

  #row(table: string, key: string): Row {
    return this.#of(table).get(key) ?? { before: null };
  }

  #read(table: string, key: string, found: Edn): readonly ChangeMicroOp[] {
    const version = found === null ? null : wholeNumberOf(found);
    return seen(rowName(table, key), this.#row(table, key), (one) => one === version, version);
  }

  #readAll(table: string, condition: Edn, found: Edn): readonly ChangeMicroOp[] {
    if (!(found instanceof Map)) throw new DialectMismatch(`a map of rows, got ${excerptOfEdn(found)}`);
    const matches = matcherOf(condition);
    const values = new Map(Array.from(found, ([key, value]) => [nameOf(key), wholeNumberOf(value)]));
    const keys = new Set([...this.#of(table).keys(), ...values.keys()]);
    return [...keys].flatMap((key): readonly ChangeMicroOp[] => {
      const value = values.get(key) ?? null;
      if (value !== null && !matches(value)) return [['r', rowName(table, key), [UNMATCHED_ROW]]];
      const isPossible = (version: Version): boolean =>
        value === null ? version === null || !matches(version) : version === value;
      return seen(rowName(table, key), this.#row(table, key), isPossible, value);
    });
  }
}

/** What a read shows about a row: its change, no change, or nothing if both versions would look the same. */
function seen(
  name: Key,
  row: Row,
  isPossible: (version: Version) => boolean,
  found: Version,
): readonly ChangeMicroOp[] {
  const isBefore = isPossible(row.before);
  const isAfter = row.after !== undefined && isPossible(row.after);
  if (isBefore) return isAfter || row.after === undefined ? [] : [['r', name, []]];
  // A row that is missing after a failed change can be an aborted read or a lost row. Only a value shows which.
  if (isAfter && (found !== null || row.hasFailed !== true)) return [['r', name, [changeOf(row)]]];
  // Nobody wrote this value, which the checker reports.
  if (found !== null) return [['r', name, [found]]];
  return [['r', name, [LOST_ROW]]];
}

const rowName = (table: string, key: string): Key => (table === '' && /^-?\d+$/.test(key) ? Number(key) : table + key);

const changeOf = ({ after }: Row): TxnValue => after ?? ':deleted';

function matcherOf(condition: Edn): (value: number) => boolean {
  if (Array.isArray(condition)) {
    const [f, first, second] = condition;
    if (nameOf(f) === '=') return (value) => value === wholeNumberOf(first);
    // As in Clojure, the remainder of a negative number is not negative.
    const divisor = nameOf(f) === 'mod' ? wholeNumberOf(first) : 0;
    if (divisor > 0) return (value) => ((value % divisor) + divisor) % divisor === wholeNumberOf(second);
  } else if (nameOf(condition) === 'true') return () => true;
  throw new DialectMismatch(`the condition :true, [:= n] or [:mod n m], got ${excerptOfEdn(condition)}`);
}

/** The text of a number or keyword. Keywords have their colon only inside some micro-operations. */
function nameOf(value: Edn): string {
  const plain = toNumber(value);
  if (typeof plain === 'string') return plain.replace(/^:/, '');
  if (Number.isSafeInteger(plain)) return String(plain);
  throw new DialectMismatch(`a whole number or a keyword, got ${excerptOfEdn(value)}`);
}

function wholeNumberOf(value: Edn): number {
  const plain = toNumber(value);
  if (typeof plain === 'number' && Number.isSafeInteger(plain)) return plain;
  throw new DialectMismatch(`a whole number, got ${excerptOfEdn(value)}`);
}
