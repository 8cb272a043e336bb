/**
 * Makes one history of several files without a mapping. Their records go to one of the usual readers, because the file of
 * a single client may not show what its columns mean.
 */
import { excerptOf, UserError } from '../../../harness/core/errors.ts';
import type { JsonObject } from '../../../harness/core/json.ts';
import { type Decoded, MalformedLine, malformed } from '../decoded.ts';
import type { DecodeOptions } from '../index.ts';
import { isOwnFormat, SAMPLE_SIZE } from '../jsonl.ts';
import type { FilesDecoder, TextSink } from '../pieces.ts';
import { readerOf } from '../records.ts';
import { hasTimes, isHeader, positionsOf } from '../tables/columns.ts';
import { Rows } from '../tables/csv.ts';
import { eventColumn } from '../tables/events.ts';
import { historyOf } from '../tables/history.ts';
import { cellOf, refuseManyColumns, Table } from '../tables/table.ts';
import { parseTime } from '../times.ts';
import { JoinedLines } from './joined-lines.ts';
import { RecordReader } from './record-reader.ts';

interface Located {
  readonly object: JsonObject;
  readonly line: number;
}

export class JoinedHistory implements FilesDecoder {
  readonly #options: DecodeOptions;
  readonly #lines = new JoinedLines();
  readonly #records: Located[] = [];
  readonly #lists = new Set<string>();
  readonly #warnings: string[] = [];
  /** What the first file has, in words. */
  #form: string | undefined;
  #isTable = false;

  constructor(options: DecodeOptions) {
    this.#options = options;
  }

  open(file: string): TextSink {
    const { columns } = this.#options;
    const before = this.#records.length;
    this.#lines.begin(file);
    const reader: RecordReader = new RecordReader({
      file,
      header: isHeader(columns) ? columns : undefined,
      lists: this.#lists,
      warn: (text) => this.#warnings.push(text),
      onRecord: (object, line) => {
        if (this.#records.push({ object, line: this.#lines.count(line) }) > before + 1) return;
        const form = reader.isTable ? `the columns ${Object.keys(object).sort().join(', ')}` : 'JSON or EDN';
        this.#isTable = reader.isTable;
        this.#form ??= form;
        if (form !== this.#form)
          throw malformed(
            file,
            line,
            `expected ${this.#form}, as in the first file, got ${form}; --mapping can join different forms`,
          );
      },
    });
    return reader;
  }

  end(): Decoded {
    if (this.#records.length === 0)
      throw new UserError(`${this.#lines.name}: expected at least one operation, got none`);
    try {
      const names = [...new Set(this.#records.slice(0, SAMPLE_SIZE).flatMap(({ object }) => Object.keys(object)))];
      const records = this.#inOrder(names);
      const decoded = this.#isTable ? this.#readTable(names, records) : this.#readObjects(records);
      if (decoded.facts?.lacksTimes) this.#lines.refuseWithoutTimes();
      return {
        ...decoded,
        warnings: [...this.#warnings, ...decoded.warnings],
        facts: { ...decoded.facts, ...this.#lines.facts },
      };
    } catch (error) {
      throw MalformedLine.moved(error, (line) => this.#lines.placeOf(line));
    }
  }

  /** Events are sorted by their times. The order of rows means nothing. */
  #inOrder(names: readonly string[]): readonly Located[] {
    const { columns } = this.#options;
    const clock = names[positionsOf(names, columns, true).time ?? -1];
    if (clock === undefined || hasTimes(positionsOf(names, columns))) return this.#records;
    const timed = this.#records.map(({ object, line }) => {
      const time = parseTime(object[clock]);
      if (time !== undefined) return { object, line, time };
      throw malformed(
        this.#lines.name,
        line,
        `expected a time as ${clock}, to join the files, got ${excerptOf(object[clock])}`,
      );
    });
    if (timed.every(({ time }) => time === timed[0]?.time)) this.#lines.refuseWithoutTimes();
    return timed.sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time));
  }

  #readTable(names: readonly string[], records: readonly Located[]): Decoded {
    refuseManyColumns(names.length, this.#lines.name, 1);
    const { columns, model } = this.#options;
    const cellsOf = ({ object }: Located): readonly string[] => names.map((name) => String(object[name]));
    const event = eventColumn(
      names,
      records.slice(0, SAMPLE_SIZE).map((one) => cellsOf(one).map(cellOf)),
      columns,
    );
    const rows = new Rows(
      new Table({ file: this.#lines.name, line: 1, names, columns, event, isText: true, model }),
      names,
    );
    for (const record of records) rows.add(cellsOf(record), record.line);
    return historyOf(rows.table);
  }

  #readObjects(records: readonly Located[]): Decoded {
    const { columns, model } = this.#options;
    const sample = records.slice(0, SAMPLE_SIZE).map(({ object }) => object);
    const reader = readerOf(sample, 1, { file: this.#lines.name, model, columns });
    // Each file numbers its events from 0.
    for (const [index, { object, line }] of records.entries())
      reader.add({ object: reader.hasEvents && 'index' in object ? { ...object, index } : object, line });
    const decoded = reader.end();
    return reader.hasEvents && isOwnFormat(sample) ? { ...decoded, facts: { isNilSeen: true } } : decoded;
  }
}
