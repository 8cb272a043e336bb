/** What the module of `--mapping` exports. This file contains only types. */
import type { Json, JsonObject } from '../../../harness/core/json.ts';

/** What one record of a file means. Its other fields are those of the operation, such as `key` and `value`. */
export interface MappedOperation {
  /** The name of the operation in the model, such as `read`, `write` or `cas`. */
  readonly op: string;
  /** `ok`: it was answered. `fail`: it certainly did not happen. `unknown`: it may have happened. */
  readonly outcome: 'ok' | 'fail' | 'unknown';
  /** A number or a date, also as text. With `pair`, the order of the lines counts if no operation has times. */
  readonly start?: number | bigint | string | Date | undefined;
  /** Needed if the outcome is `ok`. */
  readonly end?: number | bigint | string | Date | null | undefined;
  /** Who sent it. */
  readonly client?: number | string | undefined;
  /** The whole input, in place of single fields: for transactions, and for your own model. */
  readonly input?: Json | undefined;
  /** The whole output, beside `input`. */
  readonly output?: Json | undefined;
  readonly [field: string]: Json | Date | undefined;
}

/** What `read` gets if the mapping exports `pair`. */
export interface PairedRecords<Record = JsonObject> {
  /** The first record with an id. */
  readonly call: Record;
  /** The next record with that id. Missing if the file has none. */
  readonly answer?: Record;
}

/** Says what the records of a history file mean. With `pair`, `Row` is `PairedRecords<Record>`. */
export interface Mapping<Record = JsonObject, Row = Record> {
  /** Returns `null` for a record that is no operation. If it returns nothing, the file is refused. */
  read(row: Row): MappedOperation | null | undefined;
  /** The fields that vary and mean nothing, such as `node` or `output.latency`. */
  readonly ignore?: readonly string[];
  /** For a log of events: the id that a call shares with its answer, or `null` for a record that is neither. */
  pair?(record: Record): Json | undefined;
  /** The names of the columns of a table without a header. With one name, that field has the whole line. */
  readonly header?: readonly string[];
  /** The state in which the objects of a built-in model begin. Default: unset or empty. */
  readonly first?: Json;
  /** The name of a built-in model, or your own `Model`. Default: `cas-register`. */
  readonly model?: string | object;
}
