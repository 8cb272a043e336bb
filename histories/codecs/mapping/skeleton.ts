/** Writes the skeleton of a mapping, with examples of the records of a file. It proposes no meaning. */
import { type JsonObject, stringifyJson } from '../../../harness/core/json.ts';
import { printable } from '../../../harness/core/wording.ts';
import { canonical } from '../../values.ts';
import type { TextSink } from '../pieces.ts';
import { cellsOf } from './field-use.ts';
import { RecordReader } from './record-reader.ts';

/** A field with at most this many values may tell kinds of records apart. */
const FEW_VALUES = 8;
const [MOST_EXAMPLES, MOST_FIELDS, LONGEST_EXAMPLE] = [20, 200, 400];

export class Skeleton {
  readonly #header: readonly string[] | undefined;
  /** The first record with each set of filled fields. */
  readonly #byFields = new Map<string, JsonObject>();
  /** For each field, the first record with each of its values. */
  readonly #byValue = new Map<string, Map<string, JsonObject>>();

  constructor(header: readonly string[] | undefined) {
    this.#header = header;
  }

  open(file: string, warn: (text: string) => void): TextSink {
    return new RecordReader({ file, header: this.#header, warn, onRecord: (record) => this.#add(record) });
  }

  #add(record: JsonObject): void {
    const cells = cellsOf(record).filter(([, cell]) => cell !== '' && cell !== null);
    const keep = (examples: Map<string, JsonObject>, name: string, most: number) =>
      examples.size > most || examples.has(name) ? examples : examples.set(name, record);
    keep(this.#byFields, cells.map(([name]) => name).join(), MOST_EXAMPLES);
    for (const [name, cell] of cells)
      if (this.#byValue.size < MOST_FIELDS || this.#byValue.has(name))
        this.#byValue.set(name, keep(this.#byValue.get(name) ?? new Map(), canonical(cell), FEW_VALUES));
  }

  /** `fs` are the operations of the user's model. Without them, it has those of a register. */
  text(fs?: readonly string[]): string {
    const telling = [...this.#byValue.values()]
      .filter(({ size }) => size <= FEW_VALUES || this.#byValue.size === 1)
      .sort((a, b) => a.size - b.size);
    const examples = [...new Set([this.#byFields, ...telling].flatMap((some) => [...some.values()]))];
    const comment = (record: JsonObject): string =>
      `//   ${printable(stringifyJson(record).slice(0, LONGEST_EXAMPLE)).replaceAll(/\s/g, ' ')}`;
    return [
      '// Replace the words in capitals, and check the file with --mapping. These are its kinds of records:',
      ...examples.slice(0, MOST_EXAMPLES).map(comment),
      this.#header
        ? `export const header = ${JSON.stringify(this.#header)};`
        : "// If a table has no header: export const header = ['NAME', 'NAME'];",
      '// If answers have their own records, read gets { call, answer } with: export const pair = (record) => record.ID;',
      BEGINNING,
      ...(fs === undefined ? [REGISTER] : ownOperations(fs)),
      '}',
    ].join('\n');
  }
}

const BEGINNING = `export const ignore = []; // Fields that vary and mean nothing, such as the node.
export function read(record) {
  // The outcome is 'ok', 'fail' (it certainly did not happen) or 'unknown' (a timeout).`;

const REGISTER = `  const row = { client: record.CLIENT, key: record.KEY, start: record.START, end: record.END, outcome: 'ok' };
  if (record.OP === 'GET') return { op: 'read', value: record.RESULT, ...row }; // null if there was none
  if (record.OP === 'PUT') return { op: 'write', value: record.VALUE, ...row };
  if (record.OP === 'DELETE') return { op: 'write', value: null, existed: record.EXISTED, ...row };
  if (record.OP === 'CAS') return { op: 'cas', from: record.OLD, to: record.NEW, applied: record.APPLIED, ...row };`;

const ownOperations = (fs: readonly string[]): readonly string[] => [
  "  const row = { client: record.CLIENT, start: record.START, end: record.END, outcome: 'ok' };",
  ...fs
    .map((f) => JSON.stringify(f))
    .map(
      (f) => `  if (record.OP === ${f}) return { op: ${f}, input: record.ARGUMENT, output: record.RESULT, ...row };`,
    ),
];
