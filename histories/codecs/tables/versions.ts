/**
 * Translates the versioned puts of MIT 6.5840 to a register with cas. A put succeeds only if it names the version of its
 * key, and increases it by 1. A missing key has version 0. The value of the register is the pair, `a (version 2)`.
 *
 * A cas needs the value that it replaces, and a put names only its version. But versions never repeat, so each has one
 * value: the one that a successful put or a get shows. If nothing shows it, the value cannot matter.
 */
import type { Json } from '../../../harness/core/json.ts';
import { canonical } from '../../values.ts';
import { type Cells, isEmpty, isZero, type Operation, type Translation } from './cells.ts';
import { type Outcome, truthOf, type VerbOf } from './words.ts';

const NOTE = 'A put with a version was judged as a cas from that version to the next, as in MIT 6.5840.';

export class Versions implements Translation {
  readonly isNilSeen = true;
  readonly notes = [NOTE];
  readonly #cells: Cells;
  readonly #verbOf: VerbOf;
  /** The state of each key and version. */
  readonly #states = new Map<string, string>();
  /** The version that each key and value gets. Null if there are several. */
  readonly #versions = new Map<string, number | null>();

  constructor(cells: Cells, verbOf: VerbOf, isOpen: (row: number) => boolean) {
    this.#cells = cells;
    this.#verbOf = verbOf;
    const rows = Array.from({ length: cells.table.length }, (_, row) => row);
    const isOk = (row: number): boolean => !isOpen(row) && this.#outcome(row) === 'ok';
    for (const row of rows.filter((one) => verbOf(one) !== 'read')) {
      if (verbOf(row) !== 'write')
        throw cells.expected('a get or a put, because puts have versions', cells.of.op?.at(row), row);
      const version = this.#expected(row) + 1;
      if (isOk(row)) this.#learn(row, version);
      if (!isOpen(row) && this.#outcome(row) === 'mismatch') continue;
      const name = this.#name(row, this.#value(row));
      this.#versions.set(name, this.#versions.has(name) && this.#versions.get(name) !== version ? null : version);
    }
    for (const row of rows) if (verbOf(row) === 'read' && isOk(row)) this.#learn(row, this.#seen(row));
    if (/^expected/i.test(cells.of.version?.name ?? ''))
      this.#doubtSteps(rows.filter((row) => verbOf(row) === 'write'));
  }

  /** Outside of the labs, a version that no put reached may be a revision of the whole store, as in etcd. */
  #doubtSteps(puts: readonly number[]): void {
    const { guesses, table } = this.#cells;
    const applied = puts.filter((row) => this.#outcome(row) !== 'mismatch' && this.#outcome(row) !== 'fail');
    const reached = new Set(applied.map((row) => this.#name(row, this.#expected(row) + 1)));
    const row = applied.find(
      (one) =>
        this.#outcome(one) === 'ok' && this.#expected(one) > 0 && !reached.has(this.#name(one, this.#expected(one))),
    );
    if (row === undefined) return;
    guesses.choose({
      name: 'versions',
      subject: `the version ${this.#expected(row)} on line ${table.lineOf(row)}, which no other put has reached`,
      meanings: { counted: 'each key begins at version 0, and each put adds 1' },
      isUnread: true,
    });
  }

  #name(row: number, part: Json): string {
    return canonical([this.#cells.key(row) ?? null, part]);
  }

  #learn(row: number, version: number): void {
    const name = this.#name(row, version);
    if (!this.#states.has(name)) this.#states.set(name, stateOf(this.#value(row), version));
  }

  #value(row: number): Json {
    const { value, result } = this.#cells.of;
    return this.#cells.datum((this.#verbOf(row) === 'read' ? (result ?? value) : value)?.at(row)) ?? '';
  }

  #outcome(row: number): Outcome {
    const said = this.#cells.outcome(row) ?? 'ok';
    return said === 'ok' && truthOf(this.#cells.of.applied?.at(row)) === false ? 'error' : said;
  }

  #expected(row: number): number {
    const column = this.#cells.of.version;
    // Go may leave out a zero. In other tables, a put without a version may have no condition.
    const version = column?.at(row) ?? (/^input\./i.test(column?.name ?? '') ? 0 : undefined);
    if (typeof version === 'number' && Number.isSafeInteger(version) && version >= 0) return version;
    throw this.#cells.expected('a version from 0', version, row);
  }

  /** The version that a get found. */
  #seen(row: number): number {
    const cell = this.#cells.of['read-version']?.at(row);
    const value = this.#value(row);
    if (typeof cell === 'number' && cell > 0) return cell;
    const known = this.#versions.get(this.#name(row, value));
    if (!isZero(cell) || (known === null && value !== ''))
      throw this.#cells.expected('the version that the get found', cell, row);
    // The model of the labs does not look at the version of a get, so it need not be recorded.
    return value === '' && (cell === 0 || known === undefined) ? 0 : (known ?? 0);
  }

  #state(row: number, version: number): string | null {
    return version === 0 ? null : (this.#states.get(this.#name(row, version)) ?? `version ${version}`);
  }

  operation(row: number, isOpen: boolean): Operation {
    const cells = this.#cells;
    const key = cells.key(row);
    const keyed = key === undefined ? {} : { key };
    const outcome = isOpen ? 'info' : this.#outcome(row);
    const read = (value: Json): Operation => ({ f: 'read', input: keyed, type: 'ok', output: { ...keyed, value } });
    for (const column of [cells.of.from, cells.of.to]) cells.unused(column, row);
    if (this.#verbOf(row) === 'read') {
      if (outcome === 'absent') return read(null);
      if (outcome !== 'ok') return { f: 'read', input: keyed, type: cells.failure(outcome, row, true), output: keyed };
      const [value, version] = [this.#value(row), this.#seen(row)];
      return read(version === 0 && value === '' ? null : stateOf(value, version));
    }
    const version = this.#expected(row);
    const { result, error, 'read-version': returned } = cells.of;
    if (!isEmpty(result?.at(row)) && cells.datum(result?.at(row)) !== this.#value(row)) cells.unused(result, row);
    if (outcome === 'ok' && returned !== cells.of.version && returned?.at(row) !== version + 1)
      cells.unused(returned, row);
    const isShown = this.#states.has(this.#name(row, version + 1));
    const to = isShown ? stateOf(this.#value(row), version + 1) : this.#state(row, version + 1);
    const input = { ...keyed, from: this.#state(row, version), to };
    const cas = (applied: boolean): Operation => ({ f: 'cas', input, type: 'ok', output: { ...input, applied } });
    if (outcome === 'ok' || outcome === 'mismatch') return cas(outcome === 'ok');
    if (outcome === 'absent') {
      // A put of version 0 creates its key.
      if (version === 0) cells.unread(error, row);
      return read(null);
    }
    const failed: Operation = { f: 'cas', input, type: cells.failure(outcome, row, false), output: input };
    // ErrMaybe means that a repeated request was refused. So when the put returned, the key had another version.
    return !isOpen && cells.reason(row) === 'ErrMaybe' ? { ...failed, also: cas(false) } : failed;
  }
}

const stateOf = (value: Json, version: number): string =>
  `${typeof value === 'string' ? value : canonical(value)} (version ${version})`;
