/**
 * Encodes the operations of a history into compact columns for a report, and decodes them in the browser. Events keep
 * the exact order that the checkers use, although times are rounded, because the page runs the linearizability checker
 * on them.
 */
import { Reader, Writer } from '../../../histories/codecs/messages.ts';
import type { Op } from '../../../histories/op.ts';
import { ranksOf } from '../../../histories/operations.ts';
import { isObject, type Json, stringifyJson } from '../../core/json.ts';
import { type Clients, KINDS, type OperationsHead } from './data.ts';

export interface PackedOperations {
  readonly head: OperationsHead;
  readonly operations: Uint8Array;
  readonly values: Uint8Array;
}

/** Codes for the output of an operation: none, equal to the input, or written separately. */
const NO_OUTPUT = 0;
const SAME_OUTPUT = 1;
const OTHER_OUTPUT = 2;
/**
 * Histories have few different errors. If there are more than this, the others are replaced by the last one of the
 * list.
 */
const MAX_ERRORS = 1_000;

interface FileColumns {
  /** Replaces the numbers of the processes. */
  readonly numberOf?: (process: number) => number;
  readonly lineOf?: ((index: number) => number) | undefined;
}

export function packOperations(
  history: readonly Op[],
  unitNs: number,
  concurrency: number,
  { numberOf = Number, lineOf }: FileColumns = {},
): PackedOperations {
  // One pass fills all columns, because a million events do not fit into the processor's cache.
  const [times, kinds, functions, ids, lines, values] = [
    new Writer(),
    new Writer(),
    new Writer(),
    new Writer(),
    new Writer(),
    new Writer(),
  ];
  const [fs, errors, writer] = [new Numbering<string>(), new Numbering<string>(MAX_ERRORS), new ValueWriter(values)];
  const completionAt = completionsOf(history);
  const last = { units: 0, index: 0, line: 0 };
  let [count, events, threads] = [0, 0, 1];
  for (const at of inRealTime(history)) {
    const op = history[at];
    if (op === undefined || op.process === 'nemesis') continue;
    const [units, process] = [Math.floor(op.time / unitNs), numberOf(op.process)];
    events++;
    times.varint(units - last.units);
    last.units = units;
    kinds.varint(process * KINDS.length + KINDS.indexOf(op.type));
    if (op.type !== 'invoke') continue;
    count++;
    threads = Math.max(threads, process + 1);
    functions.varint(fs.of(op.f));
    // Indexes and lines are nearly sorted, so their differences are small numbers and need few bytes.
    ids.varint(zigzag(op.index - last.index));
    last.index = op.index;
    if (lineOf !== undefined) {
      const line = lineOf(op.index);
      lines.varint(zigzag(line - last.line));
      last.line = line;
    }
    writeValues(op, history[completionAt[at] ?? history.length], { values, writer, errors });
  }
  for (const column of [kinds, functions, ids, lines]) times.raw(column.taken());
  const { shapes, atoms } = writer;
  const rows = Math.max(1, Math.min(concurrency, threads));
  return {
    head: {
      count,
      events,
      unitNs,
      rows,
      fs: fs.names,
      errors: errors.names,
      shapes,
      atoms,
      hasLines: lineOf !== undefined,
    },
    operations: times.taken(),
    values: values.taken(),
  };
}

interface ValueColumns {
  readonly values: Writer;
  readonly writer: ValueWriter;
  readonly errors: Numbering<string>;
}

function writeValues(call: Op, completion: Op | undefined, { values, writer, errors }: ValueColumns): void {
  writer.write(call.value);
  if (completion?.type !== 'ok') {
    const error = completion?.type === 'invoke' ? undefined : completion?.error;
    values.varint(NO_OUTPUT);
    values.varint(error === undefined ? 0 : 1 + errors.of(error));
    return;
  }
  const output: Json = completion.value;
  const isSame = isEqual(output, call.value);
  values.varint(isSame ? SAME_OUTPUT : OTHER_OUTPUT);
  if (!isSame) writer.write(output);
}

function isEqual(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((item, at) => isEqual(item, b[at]));
  if (!isObject(a) || !isObject(b)) return false;
  for (const name in a) if (!Object.hasOwn(b, name) || !isEqual(a[name], b[name])) return false;
  return Object.keys(a).length === Object.keys(b).length;
}

/** The positions of the events in the order of the checkers: at the same instant, invocations come before completions. */
function inRealTime(history: readonly Op[]): Int32Array {
  const order = new Int32Array(history.length);
  ranksOf(history).forEach((rank, at) => {
    order[rank] = at;
  });
  return order;
}

/** For the position of each invocation that of its completion, or else the length of the history. */
function completionsOf(history: readonly Op[]): Int32Array {
  const calls = new Map<Op['process'], number>();
  const completionAt = new Int32Array(history.length).fill(history.length);
  history.forEach(({ process, type }, at) => {
    if (type === 'invoke') calls.set(process, at);
    else completionAt[calls.get(process) ?? at] = at;
  });
  return completionAt;
}

/**
 * The open invocations of each process. A process can have two, because invocations are sorted before the completions
 * of the same instant. The first one completes first.
 */
class Begun<P, T> {
  readonly #of = new Map<P, T[]>();

  begin(process: P, one: T): void {
    const open = this.#of.get(process);
    if (open) open.push(one);
    else this.#of.set(process, [one]);
  }

  end(process: P): T | undefined {
    return this.#of.get(process)?.shift();
  }
}

/** Assigns consecutive numbers to values. */
class Numbering<T> {
  readonly #numbers = new Map<T, number>();
  readonly #most: number;

  constructor(most = Number.POSITIVE_INFINITY) {
    this.#most = most;
  }

  get names(): readonly T[] {
    return [...this.#numbers.keys()];
  }

  of(name: T): number {
    const known = this.#numbers.get(name);
    if (known !== undefined) return known;
    if (this.#numbers.size >= this.#most) return this.#most - 1;
    this.#numbers.set(name, this.#numbers.size);
    return this.#numbers.size - 1;
  }
}

/**
 * The operations as columns with one entry per operation. `callAt` and `endAt` are positions in the order of all
 * events.
 */
export interface Operations {
  readonly count: number;
  readonly fs: readonly string[];
  readonly rows: number;
  readonly process: Uint32Array;
  readonly row: Uint16Array;
  /** Indexes into `fs`. */
  readonly f: Uint16Array;
  /** Indexes into KINDS; `invoke` means that the operation never completed. */
  readonly kind: Uint8Array;
  /** The index of the invocation in the history. */
  readonly id: Int32Array;
  /** For a history file: the line of each invocation, and the clients. */
  readonly line?: Int32Array | undefined;
  readonly clients?: Clients | undefined;
  readonly callNs: Float64Array;
  /** The end of the run if the operation never completed. */
  readonly endNs: Float64Array;
  readonly callAt: Int32Array;
  /** The number of events if the operation never completed. */
  readonly endAt: Int32Array;
  /** The operations of each client thread, in the order of their invocations. */
  readonly ofRow: readonly Int32Array[];
}

export function readOperations(packed: Uint8Array, head: OperationsHead, runEndNs: number): Operations {
  const { count, events, unitNs, fs, rows, clients } = head;
  const reader = new Reader(packed, 0, 'the operations of this report');
  const times = new Float64Array(events);
  let last = 0;
  for (let i = 0; i < events; i++) {
    last += reader.varint();
    times[i] = last * unitNs;
  }
  const [process, row, f] = [new Uint32Array(count), new Uint16Array(count), new Uint16Array(count)];
  const [kind, id] = [new Uint8Array(count), new Int32Array(count)];
  const [callNs, endNs] = [new Float64Array(count), new Float64Array(count).fill(runEndNs)];
  const [callAt, endAt] = [new Int32Array(count), new Int32Array(count).fill(events)];
  const open = new Begun<number, number>();
  const ofRow: number[][] = Array.from({ length: rows }, () => []);
  for (let at = 0, next = 0; at < events; at++) {
    const code = reader.varint();
    const [who, what] = [Math.floor(code / KINDS.length), code % KINDS.length];
    if (what === 0) {
      open.begin(who, next);
      process[next] = who;
      const own = clients?.rows[who] ?? who % rows;
      row[next] = own;
      callNs[next] = times[at] ?? 0;
      callAt[next] = at;
      ofRow[own]?.push(next);
      next++;
      continue;
    }
    const started = open.end(who);
    if (started === undefined) continue;
    kind[started] = what;
    endNs[started] = times[at] ?? 0;
    endAt[started] = at;
  }
  for (let i = 0; i < count; i++) f[i] = reader.varint();
  const line = head.hasLines ? new Int32Array(count) : undefined;
  for (const column of line === undefined ? [id] : [id, line])
    for (let i = 0; i < count; i++) column[i] = (column[i - 1] ?? 0) + unzigzag(reader.varint());
  const byRow = ofRow.map((operations) => Int32Array.from(operations));
  return { count, fs, rows, process, row, f, kind, id, line, clients, callNs, endNs, callAt, endAt, ofRow: byRow };
}

/** The input and the output of each operation, as JSON text. */
export interface OperationValues {
  readonly inputs: readonly string[];
  /** Undefined unless the outcome is `ok`. */
  readonly outputs: readonly (string | undefined)[];
  readonly errors: readonly (string | undefined)[];
}

export function readValues(packed: Uint8Array, head: OperationsHead): OperationValues {
  const bytes = new Reader(packed, 0, 'the values of this report');
  const reader = new ValueReader(bytes, head);
  const inputs: string[] = [];
  const outputs: (string | undefined)[] = [];
  const errors: (string | undefined)[] = [];
  for (let i = 0; i < head.count; i++) {
    const input = reader.read();
    inputs.push(input);
    const output = bytes.varint();
    const error = output === NO_OUTPUT ? bytes.varint() : 0;
    outputs.push(output === OTHER_OUTPUT ? reader.read() : output === SAME_OUTPUT ? input : undefined);
    errors.push(error === 0 ? undefined : head.errors[error - 1]);
  }
  return { inputs, outputs, errors };
}

/** Larger numbers are atoms, because their differences would not be exact. */
const LARGEST = 2 ** 50;

/** The shapes that begin with the same tokens. Following it is faster than building the text of each shape. */
interface ShapeTree {
  /** By the name of a field, by a constant such as null, or by one of TOKENS. */
  readonly next: Map<string | number | boolean | null, ShapeTree>;
  shape: number | undefined;
}

const TOKENS = { number: 0, atom: 1, list: 2, object: 3, end: 4 } as const;

function after(tree: ShapeTree, token: string | number | boolean | null): ShapeTree {
  const known = tree.next.get(token);
  if (known !== undefined) return known;
  const added = { next: new Map(), shape: undefined };
  tree.next.set(token, added);
  return added;
}

/**
 * Encodes JSON values in few bytes. A value is split into its shape, such as `{"key":$,"value":#}`, and its numbers. A $
 * is the number of an atom, such as a string. Shapes and atoms are stored once, and each number as the difference to the
 * previous number in the same place of the same shape.
 */
export class ValueWriter {
  readonly shapes: string[] = [];
  readonly #tree: ShapeTree = { next: new Map(), shape: undefined };
  readonly #atoms = new Numbering<Json>();
  readonly #last: number[][] = [];
  readonly #bytes: Writer;

  constructor(bytes: Writer) {
    this.#bytes = bytes;
  }

  get atoms(): readonly Json[] {
    return this.#atoms.names;
  }

  write(value: Json): void {
    const numbers: number[] = [];
    const leaf = this.#follow(this.#tree, value, numbers);
    leaf.shape ??= this.shapes.push(shapeOf(value)) - 1;
    this.#bytes.varint(leaf.shape);
    const last = this.#last[leaf.shape] ?? [];
    numbers.forEach((number, slot) => {
      this.#bytes.varint(zigzag(number - (last[slot] ?? 0)));
    });
    this.#last[leaf.shape] = numbers;
  }

  #follow(from: ShapeTree, value: Json | undefined, numbers: number[]): ShapeTree {
    if (value === undefined || value === null || typeof value === 'boolean') return after(from, value ?? null);
    if (typeof value !== 'object') {
      const isNumber = isSmall(value);
      numbers.push(isNumber ? Number(value) : this.#atoms.of(value));
      return after(from, isNumber ? TOKENS.number : TOKENS.atom);
    }
    let tree = after(from, isObject(value) ? TOKENS.object : TOKENS.list);
    if (isObject(value)) {
      for (const name of Object.keys(value))
        if (value[name] !== undefined) tree = this.#follow(after(tree, name), value[name], numbers);
    } else for (const item of value) tree = this.#follow(tree, item, numbers);
    return after(tree, TOKENS.end);
  }
}

export class ValueReader {
  readonly #parts: readonly (readonly string[])[];
  readonly #atoms: readonly Json[];
  readonly #last: number[][] = [];
  readonly #bytes: Reader;

  constructor(bytes: Reader, { shapes, atoms }: Pick<OperationsHead, 'shapes' | 'atoms'>) {
    this.#bytes = bytes;
    this.#parts = shapes.map(partsOf);
    this.#atoms = atoms;
  }

  /** The next value, as JSON. */
  read(): string {
    const shape = this.#bytes.varint();
    const last = this.#last[shape] ?? [];
    this.#last[shape] = last;
    const texts = this.#parts[shape]?.map((part, at) => {
      if (at % 2 === 0) return part;
      const number = (last[at >> 1] ?? 0) + unzigzag(this.#bytes.varint());
      last[at >> 1] = number;
      return part === '#' ? number : stringifyJson(this.#atoms[number]);
    });
    return texts?.join('') ?? '';
  }
}

const isSmall = (value: Json): boolean => Number.isInteger(value) && Math.abs(Number(value)) < LARGEST;

function shapeOf(value: Json | undefined): string {
  if (value === undefined || value === null || typeof value === 'boolean') return String(value ?? null);
  if (typeof value !== 'object') return isSmall(value) ? '#' : '$';
  if (Array.isArray(value)) return `[${Array.from(value, shapeOf).join(',')}]`;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${shapeOf(field)}`).join(',')}}`;
}

/** Texts and the marks # and $, in turns. A mark inside the name of a field is text. */
function partsOf(shape: string): string[] {
  const parts = [''];
  for (const [token] of shape.matchAll(/"(?:[^"\\]|\\.)*"|[#$]|[^"#$]+/g)) {
    if (token === '#' || token === '$') parts.push(token, '');
    else parts.push((parts.pop() ?? '') + token);
  }
  return parts;
}

const zigzag = (n: number): number => (n < 0 ? -2 * n - 1 : 2 * n);
const unzigzag = (n: number): number => (n % 2 === 0 ? n / 2 : -(n + 1) / 2);
