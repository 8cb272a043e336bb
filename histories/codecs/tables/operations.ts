/**
 * Translates the rows of registers, maps of strings, counters, queues, stacks and sets. A result may be a value, an
 * answer such as `false`, a status, or a field that Go filled with zero. Where the file does not show which, that is a doubt.
 */

import { excerptOf } from '../../../harness/core/errors.ts';
import { isObject, type Json, objectOf } from '../../../harness/core/json.ts';
import { nilDoubt } from '../../nil-reads.ts';
import { whole } from '../../shape.ts';
import { canonical } from '../../values.ts';
import { unreadField } from '../doubts.ts';
import { isWordForEmpty } from '../empty-answers.ts';
import { RepeatedValues } from '../repeated-values.ts';
import { CasAnswers } from './cas-answers.ts';
import { type Cells, isEmpty, isZero, type Operation, type Translation } from './cells.ts';
import { answersPrevious, countIn, incrementsOf } from './changes.ts';
import { positionsOf } from './columns.ts';
import { Fillers } from './fillers.ts';
import { type Cell, type Column, cellOf } from './table.ts';
import { answerNamed, type Kind, type Outcome, outcomeNamed, truthOf, type Verb, type VerbOf } from './words.ts';

const ANSWERS = { add: 'added', remove: 'removed', contains: 'found' } as const;
/** Errors with which libraries say that there was no value, such as `redis: nil`. */
const NOTHING_THERE = /not.?found|not.?exist|no.?such.?(?!host)\w{3}|no.?(?:rows|node|key|value)|missing|empty|\bnil$/i;
const FOUND_ADVICE = 'If it is the value that the cas found, use --assume cas-result=found.';
/** With fewer rows, a flag that is never true may be chance. */
const MANY_ROWS = 10;

export class Operations implements Translation {
  readonly isNilSeen: boolean;
  notes: readonly string[] | undefined;
  hasCounts: boolean;
  /** The verbs that answer the previous value. */
  readonly #swaps: readonly Verb[];
  readonly #increments: ReturnType<typeof incrementsOf> | undefined;
  readonly #cells: Cells;
  readonly #fillers: Fillers;
  readonly #kind: Kind;
  readonly #verbOf: VerbOf;
  readonly #values = new RepeatedValues();
  /** The values are texts, and a missing key reads as the empty one. */
  readonly #isMap: boolean;
  /** The column with the values that were read. */
  readonly #read: Column | undefined;
  /** The file has no other way to say that a key is missing, as in Go. */
  readonly #isEmptyTextNil: boolean;
  /** All changes return this, so it says nothing. */
  readonly #constantResult: Cell;
  /** Only a cas sets the flag `Ok`, as in Porcupine's model of etcd. */
  readonly #isFlagOfCas: boolean;
  readonly #casAnswers: CasAnswers | undefined;
  readonly #hasDeletes: boolean;
  /** Some delete says that it found a value, so a `false` of another is certainly an answer. */
  readonly #isFoundOfDelete: boolean;
  readonly #confirms = new Map<Verb, boolean | undefined>();
  readonly #written = new Map<Cell, boolean>();

  constructor(cells: Cells, kind: Kind, verbOf: VerbOf, verbs: ReadonlySet<Verb>, isOpen: (row: number) => boolean) {
    this.#fillers = new Fillers(cells, verbOf, isOpen);
    this.#cells = cells;
    this.#kind = kind;
    this.#verbOf = verbOf;
    const { result, value, found, op } = cells.of;
    const isPorcupine = /^input\./i.test(op?.name ?? '');
    const hasResults = cells.find((row) => this.#isRead(row) && this.#isValue(result?.at(row))) !== undefined;
    const hasValues = cells.find((row) => this.#isRead(row) && !isEmpty(value?.at(row))) !== undefined;
    this.#read = isPorcupine || hasResults || cells.table.paired ? result : hasValues ? value : (result ?? value);
    this.#isMap = verbs.has('append') || cells.table.model === 'kv';
    this.#isEmptyTextNil =
      kind === 'register' &&
      found === undefined &&
      cells.find((row) => this.#isRead(row) && this.#read?.at(row) === null) === undefined;
    this.#hasDeletes = verbs.has('delete');
    this.isNilSeen = this.#hasDeletes || cells.find((row) => this.#isBareNil(row)) === undefined;
    for (let row = 0; row < cells.table.length; row++) if (verbOf(row) === 'write') cells.noteWritten(row);
    const isFound = (row: number): boolean => verbOf(row) === 'delete' && truthOf(found?.at(row)) === true;
    this.#isFoundOfDelete = this.#hasDeletes && cells.find(isFound) !== undefined;
    this.hasCounts = verbs.has('size');
    this.#swaps = (['write', 'delete'] as const).filter(
      (verb) => verbs.has(verb) && answersPrevious(cells, (row) => verbOf(row) === verb, verb === 'write'),
    );
    this.#increments = kind === 'counter' ? incrementsOf(cells, (row) => verbOf(row) !== 'read') : undefined;
    this.#constantResult = this.#findConstantResult();
    this.#isFlagOfCas = verbs.has('cas') && this.#findFlagOfCas();
    this.#casAnswers = verbs.has('cas') ? new CasAnswers(cells, verbOf, this.#fillers) : undefined;
  }

  #isRead(row: number): boolean {
    const verb = this.#verbOf(row);
    return verb === 'read' || verb === 'take' || verb === 'size';
  }

  /** A read without a value, and without a sign that there was none. Its value may not have been recorded. */
  #isBareNil(row: number): boolean {
    const cell = this.#read?.at(row);
    if (cell === '' || !isEmpty(cell) || !this.#isRead(row) || this.#cells.of.found?.at(row) !== undefined)
      return false;
    return (this.#cells.outcome(row) ?? 'ok') === 'ok';
  }

  #isValue(cell: Cell): boolean {
    return !isEmpty(cell) && (typeof cell !== 'string' || outcomeNamed(cell) === undefined || this.#isWritten(cell));
  }

  #isWritten(cell: Cell): boolean {
    const { value, to } = this.#cells.of;
    const writes = (row: number): boolean => !this.#isRead(row) && (value?.at(row) === cell || to?.at(row) === cell);
    if (!this.#written.has(cell)) this.#written.set(cell, this.#cells.find(writes) !== undefined);
    return this.#written.get(cell) === true;
  }

  #findConstantResult(): Cell {
    const { result } = this.#cells.of;
    const isChange = (row: number): boolean =>
      ['write', 'put', 'append'].includes(this.#verbOf(row)) && !isEmpty(result?.at(row));
    const row = result && this.#cells.find(isChange);
    const first = row === undefined ? undefined : result?.at(row);
    if (first !== 0 && first !== 1) return undefined;
    return this.#cells.find((other) => isChange(other) && result?.at(other) !== first) === undefined
      ? first
      : undefined;
  }

  #findFlagOfCas(): boolean {
    const cells = this.#cells;
    const { applied, to } = cells.of;
    const isOther = (row: number): boolean => this.#verbOf(row) !== 'cas' && !isEmpty(applied?.at(row));
    const first = applied && cells.find(isOther);
    if (first === undefined || cells.find((row) => isOther(row) && !isZero(applied?.at(row))) !== undefined)
      return false;
    let others = 0;
    if (/arg2/i.test(to?.name ?? '') || cells.find((row) => isOther(row) && ++others === MANY_ROWS) !== undefined)
      return true;
    const meaning = cells.guesses.choose({
      name: 'flag',
      subject: `${applied?.name} on line ${cells.table.lineOf(first)}, which is false for all reads and writes`,
      meanings: { cas: 'only a cas sets it', failure: 'they failed' },
    });
    return meaning === 'cas';
  }

  operation(row: number, isOpen: boolean): Operation {
    const verb = this.#verbOf(row);
    const [f, input] = [this.#nameOf(verb), this.#input(verb, row)];
    const isRead = this.#isRead(row);
    if (isOpen) {
      const answer = isRead ? this.#read?.at(row) : undefined;
      if (this.#isValue(answer) && !isWordForEmpty(answer)) this.#cells.unused(this.#read, row);
      return { f, input, type: 'info', output: input };
    }
    const given = this.#cells.outcome(row);
    const said = isRead && (given === 'error' || given === 'fail') && this.#failedAsAbsent(row) ? 'absent' : given;
    if (verb !== 'cas' && said !== undefined && said !== 'ok' && said !== 'absent')
      return { f, input, type: this.#cells.failure(said, row, verb === 'read' || verb === 'contains'), output: input };
    if (isRead) return this.#observation(f, input, said, row);
    if (verb === 'cas') return this.#withPrevious(this.#cas(input, said, row), row);
    if (verb === 'add' || verb === 'remove' || verb === 'contains') return this.#ofSet(verb, input, said, row);
    const answered = said === 'absent' ? undefined : this.#withCountOrPrevious(verb, input, row);
    if (answered !== undefined) return answered;
    const isFound = verb === 'delete' ? this.#flag(this.#cells.of.found, row) : undefined;
    const told = said === 'absent' ? said : this.#outcomeOfChange(input, row);
    const outcome =
      told === 'ok' && isFound === false && (this.#isFoundOfDelete || this.#fillers.answers(this.#cells.of.found, row))
        ? 'absent'
        : told;
    if (outcome === 'ok' && this.#isUnconfirmed(verb, said, row)) return { f, input, type: 'info', output: input };
    if (outcome === 'ok' && verb === 'delete' && this.#hasFound(isFound, row))
      return { f, input, type: 'ok', output: input, hasFound: true };
    if (outcome === 'ok') return { f, input, type: 'ok', output: input };
    if (verb === 'delete' && (outcome === 'absent' || (outcome === 'error' && this.#isAbsent(row))))
      return this.#readOfNothing(row);
    return { f, input, type: this.#cells.failure(outcome, row, false), output: input };
  }

  /** A change that answers a value. Undefined if its result is to be read as a status. */
  #withCountOrPrevious(verb: Verb, input: Json, row: number): Operation | undefined {
    const { op, result, applied } = this.#cells.of;
    const cell = result?.at(row);
    if (
      (!result && !this.#increments) ||
      (!isEmpty(cell) && !this.#isValue(cell)) ||
      this.#flag(applied, row) === false
    )
      return undefined;
    if (this.#increments !== undefined) {
      const { count } = this.#increments(row, verb === 'decr' ? -1 : 1, true);
      this.hasCounts ||= count !== undefined;
      return count === undefined
        ? undefined
        : { f: 'add', input, type: 'ok', output: { ...objectOf(input), value: count } };
    }
    const isSwap = this.#swaps.includes(verb);
    if (!isSwap && !(verb === 'write' && answerNamed(op?.at(row)))) return undefined;
    this.#note('A change that answers the previous value was judged, and is shown, as a cas from that value.');
    return this.#withAnswer(this.#casInput(row, cell, objectOf(input).value), true);
  }

  /** A change without a status, while others of its kind say `ok`. Redis answers so if SET NX finds a value. */
  #isUnconfirmed(verb: Verb, said: Outcome | undefined, row: number): boolean {
    const cells = this.#cells;
    const { status, result, applied } = cells.of;
    if (said !== undefined || !isEmpty(result?.at(row)) || !isEmpty(applied?.at(row))) return false;
    const saysOk = (at: number): boolean =>
      this.#verbOf(at) === verb &&
      ((!isEmpty(status?.at(at)) && cells.outcome(at) === 'ok') || outcomeNamed(result?.at(at)) === 'ok');
    if (!this.#confirms.has(verb)) this.#confirms.set(verb, (status ?? result) && cells.find(saysOk) !== undefined);
    return this.#confirms.get(verb) === true && cells.isBlankUnknown(row);
  }

  #readOfNothing(row: number): Operation {
    this.#note('A delete that found no value was judged, and is shown, as a read of its key.');
    const output = this.#entry(row, this.#datum(null, row));
    return { f: this.#nameOf('read'), input: this.#keyOnly(row), type: 'ok', output };
  }

  #keyOnly(row: number): Json {
    const key = this.#key(row);
    return key === undefined ? {} : this.#values.key(key);
  }

  /** Whether a delete says that there was a value, and not only that it is done. */
  #hasFound(isFound: boolean | undefined, row: number): boolean {
    const cells = this.#cells;
    const { found, result, applied } = cells.of;
    const column = isFound ? found : truthOf(result?.at(row)) ? result : applied;
    if (truthOf(column?.at(row)) !== true) return false;
    if (column === applied && !this.#fillers.mayAnswer(applied, row) && !cells.guesses.peek('deleted', 'found'))
      return false;
    if (this.#isMap && cells.guesses.peek(unreadField(column?.name ?? '', 0).name, 'ignored')) return false;
    const meaning = cells.guesses.choose({
      name: 'deleted',
      subject: `the answer ${excerptOf(column?.at(row))} to the delete on line ${cells.table.lineOf(row)}`,
      meanings: { found: 'it means that there was a value', done: 'it only means success' },
      isStrictestFirst: true,
    });
    return meaning === 'found';
  }

  #nameOf(verb: Verb): string {
    if (verb === 'incr' || verb === 'decr') return 'add';
    if (verb === 'put') return this.#kind === 'stack' ? 'push' : 'enqueue';
    if (verb === 'take') return this.#kind === 'stack' ? 'pop' : 'dequeue';
    if (this.#isMap) return verb === 'read' ? 'get' : verb === 'write' ? 'put' : verb;
    return verb === 'delete' ? 'write' : verb;
  }

  #key(row: number): Json | undefined {
    const key = this.#cells.key(row);
    if (this.#kind === 'register' && this.#verbOf(row) === 'size') {
      if (!this.#cells.of.key) throw this.#cells.missing('key', 'a key, because a size counts the keys of a map', row);
      if (isZero(key)) return undefined;
      throw this.#cells.expected('no key, because a size counts the keys of the map', key, row);
    }
    if (this.#isMap) return typeof key === 'string' ? key : String(key ?? '');
    // A spreadsheet leaves the other cells of a merged one empty.
    if (key === undefined && this.#cells.of.key !== undefined && this.#cells.table.isText)
      this.#cells.unread(this.#cells.of.key, row);
    return key;
  }

  #datum(cell: Cell, row: number): Json {
    if (!this.#isMap)
      return typeof cell === 'number' ? cell : cell === '' && this.#isEmptyTextNil ? null : this.#cells.datum(cell);
    if (typeof cell === 'string' || cell === undefined || cell === null) return cell ?? '';
    if (!this.#cells.table.isText) throw this.#cells.expected('a text, because the file appends to texts', cell, row);
    return String(cell);
  }

  #entry(row: number, value: Json): Json {
    const key = this.#key(row);
    return key === undefined ? { value } : this.#values.entry(key, value);
  }

  #input(verb: Verb, row: number): Json {
    const cells = this.#cells;
    const { value, from, to, found, 'read-version': version } = cells.of;
    cells.unused(version, row);
    if (verb === 'cas') return this.#casInput(row, ...this.#pairOf(row));
    cells.unused(from, row);
    const argument = to !== undefined && isEmpty(value?.at(row)) && verb === 'write' ? to : value;
    if (argument !== to) cells.unused(to, row);
    if (this.#increments && verb !== 'read')
      return { ...objectOf(this.#keyOnly(row)), delta: this.#increments(row, verb === 'decr' ? -1 : 1, false).delta };
    if (this.#isRead(row) || verb === 'delete') {
      if (verb === 'delete') cells.unused(value, row);
      if (verb === 'delete' && !this.#isMap) return this.#entry(row, null);
      return this.#keyOnly(row);
    }
    if (verb !== 'contains') cells.unused(found, row);
    const cell = argument?.at(row);
    const datum = this.#datum(cell, row);
    if (argument === undefined) throw cells.missing('value', `the value of the ${cells.of.op?.at(row)}`, row);
    if ((datum === null && verb !== 'write') || (cell === undefined && cells.table.isText && !this.#isMap))
      throw cells.expected(`the value of the ${cells.of.op?.at(row)}`, cell, row);
    if (this.hasCounts && datum === this.#datum(null, row))
      throw cells.expected('a value that is not empty, because a size may count its key or not', cell, row);
    if (this.#kind !== 'set') return this.#entry(row, datum);
    const key = this.#key(row);
    return key === undefined ? { element: datum } : { key, element: datum };
  }

  #pairOf(row: number): readonly [from: Cell, to: Cell] {
    const cells = this.#cells;
    const { value, from, to } = cells.of;
    const cell = value?.at(row);
    if (from !== undefined && to !== undefined && cell !== to.at(row) && to.at(row) !== undefined)
      cells.unused(value, row);
    if (from !== undefined) return [from.at(row), to?.at(row) === undefined ? cell : to.at(row)];
    if (to !== undefined) return [cell, to.at(row)];
    const datum = cells.datum(cell);
    if (isObject(datum) && Object.keys(datum).length === 2) {
      const { from: expected, to: next = 1 - Number(expected) } = positionsOf(Object.keys(datum));
      if (expected !== undefined) return [Object.values(datum)[expected], Object.values(datum)[next]];
    }
    const pair: unknown =
      typeof datum === 'string'
        ? datum
            .replaceAll(/^[[(]|[\])]$/g, '')
            .split(/\s*(?:->|=>|[\s,;:])\s*/)
            .map(cellOf)
        : datum;
    if (Array.isArray(pair) && pair.length === 2) return [pair[0], pair[1]];
    if (!Array.isArray(datum) && cells.guesses.doubts.some(({ isUnread }) => isUnread))
      throw cells.missing('from', 'the value that the cas expects', row);
    throw cells.expected('the two values of a cas, as [from, to] or in the columns from and to', cell, row);
  }

  #casInput(row: number, from: Cell, to: Cell): Json {
    const [key, pair] = [this.#key(row), { from: this.#datum(from, row), to: this.#datum(to, row) }];
    return key === undefined ? pair : { key, from: pair.from, to: pair.to };
  }

  #withAnswer(input: Json, applied: boolean): Operation {
    return { f: 'cas', input, type: 'ok', output: Object.assign({}, input, { applied }) };
  }

  /** Undefined if the cell is empty, or no truth value. */
  #flag(column: Column | undefined, row: number): boolean | undefined {
    if (column === undefined || (this.#isFlagOfCas && column === this.#cells.of.applied && this.#verbOf(row) !== 'cas'))
      return undefined;
    const truth = truthOf(column.at(row));
    if (truth === undefined) this.#cells.unused(column, row);
    return truth;
  }

  /** Go returns `value, ok` or an error, both for a failure and for a missing key. */
  #failedAsAbsent(row: number): boolean {
    const { status, error } = this.#cells.of;
    const reason = error?.at(row);
    if (!isZero(reason)) return NOTHING_THERE.test(String(reason)) && this.#isAbsent(row, reason);
    return /^ok$/i.test(status?.name ?? '') && truthOf(status?.at(row)) === false && this.#isAbsent(row);
  }

  /** Whether the answer says that there was no value. */
  #isAbsent(row: number, answer: Cell = false): boolean {
    const meaning = this.#cells.guesses.choose({
      name: 'false',
      subject: `the answer ${excerptOf(answer)} on line ${this.#cells.table.lineOf(row)}`,
      meanings: { absent: 'it means that there was no value', failure: 'it means that the operation failed' },
      isStrictestFirst: true,
    });
    return meaning === 'absent';
  }

  #observation(f: string, input: Json, said: Outcome | undefined, row: number): Operation {
    const cells = this.#cells;
    const { value, result, found, applied } = cells.of;
    const cell = this.#read?.at(row);
    const worded = isEmpty(result?.at(row)) ? this.#read : result;
    const word = this.#outcomeIn(worded, said, row);
    const isRefused = this.#flag(applied, row) === false;
    const outcome = isRefused && !this.#isAbsent(row) ? 'error' : (word ?? 'ok');
    if (outcome !== 'ok' && outcome !== 'absent')
      return { f, input, type: cells.failure(outcome, row, f === 'read' || f === 'get'), output: input };
    const isFound = this.#flag(found, row);
    const isAbsent = said === 'absent' || outcome === 'absent' || isRefused || isFound === false;
    if (this.#read === undefined && !isAbsent) throw cells.missing('result', 'the value that was read', row);
    if (this.#read === result && value?.at(row) !== cell) cells.unused(value, row);
    const isWord = word !== undefined && this.#read === worded;
    if (isAbsent && !isWord) cells.unused(this.#read, row);
    if (isWord && !isAbsent) cells.unread(worded, row);
    // Go leaves out a zero, and so a key may be found without a value.
    if (isFound === true && cell === undefined) cells.unread(found, row);
    if (f === 'size' || this.#kind === 'counter') {
      const count = isAbsent ? 0 : countIn(cells.datum(cell));
      if (count === null && f === 'read') {
        const isSeen =
          cells.guesses.choose(nilDoubt(`the read of nil on line ${cells.table.answerLineOf(row)}`)) === 'seen';
        if (!isSeen) return { f, input, type: 'fail', output: input };
      } else if (!whole(count)) throw cells.expected(`a whole number as the result of the ${f}`, cell, row);
      return { f, input, type: 'ok', output: this.#entry(row, count ?? 0) };
    }
    const isNone =
      isAbsent ||
      (cells.table.definesEmpty &&
        (f !== 'read' || this.#hasDeletes) &&
        isWordForEmpty(cell) &&
        !this.#isWritten(cell));
    return { f, input, type: 'ok', output: this.#entry(row, this.#datum(isNone ? undefined : cell, row)) };
  }

  /** A word such as `timeout` that nobody wrote. It may be a value among the values, or if the status is ok. */
  #outcomeIn(column: Column | undefined, said: Outcome | undefined, row: number): Outcome | undefined {
    const cells = this.#cells;
    const cell = column?.at(row);
    const word = typeof cell === 'string' && !this.#isValue(cell) ? outcomeNamed(cell) : undefined;
    const isPlain = column === cells.of.result && (said !== 'ok' || word === 'ok' || word === 'absent');
    if (word === undefined || word === said || isPlain) return word;
    const meaning = cells.guesses.choose({
      name: 'outcomes',
      subject: `the answer ${excerptOf(cell)} on line ${cells.table.lineOf(row)}`,
      meanings: { value: 'that is a value', outcome: 'it says how the operation ended' },
    });
    return meaning === 'outcome' ? word : undefined;
  }

  #outcomeOfChange(input: Json, row: number): Outcome {
    const cells = this.#cells;
    const { result, applied } = cells.of;
    if (this.#flag(applied, row) === false) return 'error';
    const cell = result?.at(row);
    const isDelete = this.#verbOf(row) === 'delete';
    if (isEmpty(cell) || cell === this.#constantResult || (isObject(input) && cells.datum(cell) === input.value)) {
      if (!isDelete) cells.skip(result, row);
      return isDelete && cell === 0 && this.#fillers.answers(result, row) ? 'absent' : 'ok';
    }
    const truth = typeof cell === 'number' && !isDelete ? undefined : truthOf(cell);
    const outcome = truth === undefined ? outcomeNamed(cell) : truth ? 'ok' : 'error';
    if (outcome === undefined) cells.unread(result, row);
    // A bounded queue answers false if it is full.
    return truth === false && this.#kind !== 'register' ? 'fail' : (outcome ?? 'ok');
  }

  #ofSet(verb: keyof typeof ANSWERS, input: Json, said: Outcome | undefined, row: number): Operation {
    const { result, found, applied } = this.#cells.of;
    const answer =
      this.#flag(result, row) ??
      this.#flag(found, row) ??
      this.#flag(applied, row) ??
      (said === 'absent' ? false : undefined);
    for (const column of [found, applied])
      if (this.#flag(column, row) === true && !answer) this.#cells.unread(column, row);
    if (answer === undefined)
      throw this.#cells.expected(`true or false as the result of the ${verb}`, result?.at(row), row);
    return { f: verb, input, type: 'ok', output: Object.assign({}, input, { [ANSWERS[verb]]: answer }) };
  }

  #cas(input: Json, said: Outcome | undefined, row: number): Operation {
    const cells = this.#cells;
    const { result, applied, op } = cells.of;
    const word = outcomeNamed(result?.at(row));
    const outcome = said === undefined || said === 'ok' ? (word ?? said) : said;
    const isPlain = word === undefined && (outcome ?? 'ok') === 'ok' && isEmpty(applied?.at(row));
    if (isPlain && this.#casAnswers?.hasFoundValue(row)) return this.#withFoundValue(input, row);
    if (isPlain && this.#casAnswers?.hasZeroBesideOk(row)) {
      if (objectOf(input).from !== 0) cells.unread(result, row);
      return this.#withAnswer(input, true);
    }
    const answer = this.#flag(applied, row) ?? (word === undefined ? this.#flag(result, row) : undefined);
    const line = cells.table.lineOf(row);
    // Beside a flag or a status, the result may be the value that the cas found.
    const cell = result?.at(row);
    const isKnown =
      (answer ?? outcome === 'ok') && isObject(input) && [input.from, input.to].includes(cells.datum(cell));
    if (word === undefined && (answer === undefined || truthOf(cell) !== answer) && !isKnown)
      cells.unused(result, row, isPlain ? FOUND_ADVICE : undefined);
    if (outcome === 'mismatch' || outcome === 'absent') return this.#withAnswer(input, false);
    if (outcome === 'fail' || outcome === 'error') {
      const meaning = cells.guesses.choose({
        name: 'failed-cas',
        subject: `the failed cas on line ${line}`,
        meanings: { compared: 'it found another value', aborted: 'it failed for another reason' },
        isStrictestFirst: true,
      });
      if (meaning === 'compared') return this.#withAnswer(input, false);
    }
    if (outcome !== undefined && outcome !== 'ok')
      return { f: 'cas', input, type: cells.failure(outcome, row, false), output: input };
    if (answer !== undefined) return this.#withAnswer(input, answer);
    const isUnconfirmed = applied === undefined && this.#casAnswers?.isUnconfirmed(row) === true;
    if (applied === undefined && !isUnconfirmed && (outcome === 'ok' || !/^input\./i.test(op?.name ?? '')))
      return this.#withAnswer(input, true);
    const meaning = cells.guesses.choose<string>({
      name: 'silent-cas',
      subject: `the cas on line ${line}, which does not say whether it was applied`,
      meanings: {
        refused: 'it found another value',
        applied: 'it was applied',
        ...(isUnconfirmed && { unknown: 'it may have been applied' }),
      },
    });
    if (meaning === 'unknown') return { f: 'cas', input, type: 'info', output: input };
    return this.#withAnswer(input, meaning === 'applied');
  }

  /** Adds what a cas says about the value that it found, beside whether it was applied. */
  #withPrevious(cas: Operation, row: number): Operation {
    if (cas.f !== 'cas' || cas.type !== 'ok') return cas;
    const { result, found } = this.#cells.of;
    const output = objectOf(cas.output);
    const existed = truthOf(found?.at(row));
    const hasExisted = existed !== undefined && this.#fillers.answers(found, row);
    const hasValue =
      !output.applied && existed !== false && this.#casAnswers?.hasSpareZero(row) && this.#fillers.answers(result, row);
    if (!hasExisted && !hasValue) return cas;
    const value = this.#datum(hasValue ? result?.at(row) : null, row);
    if (!this.#isMap)
      return { ...cas, output: { ...output, ...(hasExisted && { existed }), ...(hasValue && { found: value }) } };
    // A map of strings has no such answers.
    if (existed && !hasValue) return { ...cas, hasFound: true };
    return { ...cas, also: { f: 'get', input: this.#keyOnly(row), type: 'ok', output: this.#entry(row, value) } };
  }

  #withFoundValue(input: Json, row: number): Operation {
    const found = this.#datum(this.#cells.of.result?.at(row), row);
    if (canonical(found) === canonical(objectOf(input).from ?? null)) return this.#withAnswer(input, true);
    this.#note('A cas that found another value was judged, and is shown, as a read of that value.');
    return { f: this.#nameOf('read'), input: this.#keyOnly(row), type: 'ok', output: this.#entry(row, found) };
  }

  #note(text: string): void {
    if (!this.notes?.includes(text)) this.notes = [...(this.notes ?? []), text];
  }
}
