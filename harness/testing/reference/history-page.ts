/**
 * The page of the reference about history files: each format, each column of a table, and each name of `--assume`. The
 * compiler demands a description of every format and column, and reference.slow.test.ts one of every name.
 */
import type { HistoryFormat } from '../../../histories/codecs/index.ts';
import { COLUMN_NAMES, type Role, roles } from '../../../histories/codecs/tables/columns.ts';
import { code, codes, page, type Row, table } from '../docs/markdown.ts';

const FORMATS: { readonly [format in HistoryFormat]: readonly string[] } = {
  jsonl: [
    'The format of the harness: [one event on each line](../4-histories/check-a-history.md#logs-of-events). It supports every model and checker.',
  ],
  edn: [
    "Jepsen's history.edn: `{:process 0, :type :invoke, :f :write, :value 1}`, one after another or in a vector. `test.jepsen` and `results.edn` are refused, and the message names the file to use.",
    'It supports every model except `set`. That model needs to know whether an add or a remove changed the set, which Jepsen does not record. For `kv`, `:key` stands beside the value.',
  ],
  'jepsen-log': [
    'history.txt, jepsen.log or the console output of Jepsen: `0  :invoke  :write  1`, after any prefix. It supports the models of `edn`, except `kv`.',
  ],
  'jepsen-json': [
    '`{"process": 0, "type": "invoke", "f": "write", "value": 1}`: in an array, one on each line, or in an object such as `{"history": [...]}`. It supports the models of `edn`. The objects may also be the rows or events of a [table](#columns-of-tables), or operations of Porcupine:',
    '    {"ClientId": 0, "Input": {"op": "put", "key": "x", "value": 1}, "Call": 1, "Output": null, "Return": 2}',
    '`Input` may have `Op`, `Key`, `Value`, `From`, `To` and `Version`. `Output` may have `Value`, `Ok`, `Exists`, `Unknown`, `Err` and `Version`. `Op` is a name, or 0 for get, 1 for put and 2 for append. With `arg1` and `arg2`, as in Porcupine\'s model of etcd, 2 is a cas. A `Return` of -1 or 2^63 - 1 means an unknown outcome. A read of `""` found no value, unless the file uses `null` or `Exists` for that.',
    'A put with a `Version`, as in the labs of MIT 6.5840, succeeds only at that version and increases it. It is judged and shown as a cas between values such as `"x (version 1)"`. `ErrVersion` means that it found another version, and `ErrNoKey` that it found no key. `ErrMaybe` counts as two operations: a cas that may have happened, and its repetition, which was refused. Unlike the model of the labs, the harness also checks the version that a get returns.',
  ],
  csv: [
    'A [table](#columns-of-tables) with a row for each operation, in any order, or for each event. Commas, semicolons, tabs, bars or blanks separate the cells. Title rows above the header, empty rows and lines with `#` are skipped.',
    "It supports registers, `kv`, counters, queues, stacks and `set`. For other models, use Jepsen's names of the operations, and its values as JSON. A lock may have the columns `owner`, `token` and `permits`, and a transfer `from`, `to` and `amount`.",
  ],
  intervals: [
    'Lines in one of three forms: `enq 5 1 2` (method, value, call, return), `0 1 2 ENQ 5` (process, call, return, method, value), or `[1] call enq(5)` with `[1] return`. `# queue` in the first line names the object, and `true` or `false` after the values is the result.',
    'It supports queues, stacks, sets and compare-and-set registers. Priority queues are not supported, because tools disagree whether the smallest or the greatest value comes first.',
  ],
  polysi: [
    '`w(1,5,0,0)`: `r` or `w` with key, value, session and transaction. Keys begin with the value 0, and the transaction -1 has the aborted writes.',
  ],
  'porcupine-kv': [
    'The logs of Porcupine\'s key-value tests: `{:process 0, :type :invoke, :f :put, :key "a", :value "x"}`.',
  ],
};

const EVENTS = [
  'A process may have a name in place of a number. Only the formats `jsonl` (the one that the harness writes) and `jepsen-log` need numbers. Explanations use these names in their sentences. If no event has a process, a completion belongs to the open invocation of the same function.',
  'A time is a number, digits in a string, or a date such as `2026-03-01T10:00:00.5Z`. All dates of a file must have a zone, or none. The field is `time`, or has a name like `time_ns`, `timestamp` or `t`. Without times, or with -1, the order of the lines counts.',
  'The unit of times changes only the durations in explanations. It comes from the name of the field, or from the size of times since 1970. Otherwise whole numbers are nanoseconds, and fractions are seconds.',
  'A file is sorted by time if it lists one whole operation after the other, for example by client, or if its completions do not follow their invocations.',
  '`check` and `checkTransactions` of the library follow these rules if times go backwards. Where a file would need `--assume order`, their result is unknown.',
  'A valid verdict has a note if most operations begin and end in an instant that they share with others.',
  'Whole numbers above 2^53 keep all their digits.',
  'UTF-8, UTF-16 and Latin-1 are recognised. A file that goes on in another encoding is refused. LF, CR LF and CR all end a line.',
];

const COLUMNS: { readonly [role in Role]: string } = {
  event:
    'Makes the file a [log of events](../4-histories/check-a-history.md#logs-of-events). It is found by its words, under any name: `invoke`, `call`, `start` or `request` for a call, and `return`, `end`, `response` or a status for an answer. With other words, name the column: the first event is then a call.',
  time: 'In a log: the time of the event, also as `ts`, `timestamp` or `time_ns`. Without it, the order of the lines counts.',
  id: 'In a log: pairs a call with its answer. Each client may count its own. Without it, the client pairs them.',
  op: '`read` or `get`; `write`, `put` or `set`; `cas`, `delete`, `append`, `enqueue`, `dequeue`, `push`, `pop`, `add`, `remove`, `contains`, `incr`, `decr`, `size`.',
  start:
    'A number, also with a decimal comma, or a date: ISO, `27.12.2026 10:00:00,5`, `27/Dec/2026:10:00:00`. Times that cannot be ordered with certainty are refused: `01/03/2026`, `1.77236E+12`, or `1.200` beside `999`.',
  end: 'As `start`. In JSON, one field such as `times` or `interval` may have both, as in `[1, 2]`. Without an end, the outcome is unknown. Operations that share an instant overlap.',
  duration: 'In place of `end`. It needs a unit in its name, and so does a `start` that is no date.',
  client: 'Who sent the operation. Optional.',
  key: 'Which of several independent objects it uses. Optional.',
  value:
    'What was written, or what was read if there is no `result`. For a cas, `[1, 2]` or `1->2`. An empty cell, `null` and `NaN` are nil.',
  from: 'The value that a cas expects.',
  to: 'The value that a cas writes.',
  result:
    'What was read, the previous value of a put, or the count of an increment. For a cas, a delete, a lock and for sets, `true` or `false`. A cas may also answer the value that it found.',
  status:
    '`ok` (the default); `fail` (it did not happen); `unknown` or `timeout`; `error`; `not found`; `mismatch` (a cas found another value); or a status of HTTP.',
  error:
    'Empty, one of the words of `status`, or any other reason for an error. After a timeout or a lost connection, such as `ECONNRESET` or `EOF`, the outcome is unknown.',
  applied: 'Whether a cas changed the value.',
  found: 'Whether the key had a value.',
  unknown: 'Whether the outcome is unknown.',
  version: 'The version that a [versioned put](#jepsen-json) expects.',
  'read-version': 'The version that a get returned.',
};

/** The name in `--assume`, what the file has, and its meanings. */
const AMBIGUOUS: readonly Row[] = [
  [
    'order',
    'times in another order than the lines',
    '`lines`, as Jepsen writes; `times`, as for the logs of two machines',
  ],
  [
    'failed-cas',
    'a cas that failed without a reason, or with a word such as `:conflict` or `:term-mismatch`',
    '`compared`: it found another value; `aborted`: it shows nothing',
  ],
  [
    'nil',
    'a read or a drain of nil; `--nil` chooses, too',
    '`unknown`: the read is ignored; `seen`, which comes first for registers: the object was unset, empty or 0',
  ],
  [
    'errors',
    'a row of a table that failed with an error; also `fail` with a timeout, a lost connection or an error such as 502',
    '`fail`: it did not happen; `unknown`: it may have',
  ],
  ['ties', 'rows of one client that share an instant', '`rows`: they ran in the order of their rows; `overlap`'],
  ['fractions', 'a cell such as `2.50`', '`numbers`: it equals `2.5`; `texts`'],
  ['words', 'a write of `none`, `NA` or `-` in a cell', '`texts`, `nil`'],
  ['false', '`false` as the answer to a read or a delete, or an error such as `no rows`', '`absent`, `failure`'],
  ['outcomes', 'a row that read `timeout` or the like, which nobody wrote', '`value`, `outcome`'],
  [
    'precision',
    'a start with a duration, or an end in a larger unit',
    '`exact`, `rounded`. If starts are coarser than durations, and most operations share theirs with others, a valid history is unknown until you choose',
  ],
  [
    'last-line',
    'a last line without a line break, whose last cell may be incomplete',
    '`whole`; `cut`, `cut-2` and so on: it ended like another cell; `lost`: its outcome is unknown',
  ],
  [
    'blank-condition',
    'writes that expect null, `-` or 0 beside writes that expect other values',
    '`none`: such a write has no condition; `condition`',
  ],
  [
    'fillers',
    'a 0, false or nil in the answer of a cas or a delete',
    '`unused`: it only fills the field; `answers`: it says what the operation found',
  ],
  ['silent-cas', 'a cas without an answer', '`refused`, `applied`; beside operations that say `ok`, also `unknown`'],
  [
    'cas-result',
    'a cas that answers a number or another value',
    '`flag`: it says whether the cas was applied; `found`: it is the value that the cas found, which is the default for a column `previous`',
  ],
  ['flag', 'only a few reads and writes, all with `Ok: false`', '`cas`: only a cas sets `Ok`; `failure`'],
  [
    'taken',
    'an answer that nobody wrote',
    '`value`; `empty:WORD`: that word means nothing was there (write `_` for a comma or `=`); `empty`: so do usual words such as `empty` and -1, and 0 from a register with deletes',
  ],
  [
    'field.NAME',
    'a put, a delete or an increment that answers a value',
    '`previous`, `ignored`; for an increment also `new`, and `amount` if the table has no column for results',
  ],
  [
    'field.NAME',
    "in Jepsen's events, a field that may be the key or a part of it, or one such as `success` or `timed_out` that contradicts the outcome",
    '`ignored`, `key`, `failed`, `unknown`',
  ],
  ['unwritten', 'an answer that nobody wrote, if `taken=empty` fits no answer', '`value`, `empty:WORD`'],
  ['wrapped', 'an answer such as `"5"`, `Some(5)` or `ok:5`, where 5 was written', '`whole`, `inner`'],
  ['drain-order', 'a drain of several values, while no other operation begins or ends', '`any`, `dequeued`'],
  [
    'values',
    'writes of pairs or of maps with `:key`, and reads that are called with nil',
    '`whole`: they are values of one register; `keyed`',
  ],
  ['accounts', 'a read of a bank that lacks accounts', '`all`: they were empty; `some`: it did not ask for them'],
  ['deleted', 'a row of a delete with the answer `true` or 1', '`found`: there was a value; `done`'],
  ['blank', 'a row of a write without a status, while others say `ok`', '`ok`, `unknown`'],
  ['refusals', '`false` as the answer of a lock', '`state`: it shows who had the lock; `failure`: it shows nothing'],
  ['acquire-zero', 'acquires that answer 1 or 0', '`refused`, `success`: what 0 means, unless the releases show it'],
  ['silent-acquire', 'an acquire without an answer, while others have one', '`refused`, `acquired`, `unknown`'],
  ['release-zero', 'releases that answer 0', '`refused`, `success`'],
  ['grants', 'acquires that answer other numbers; if they repeat, you must choose', '`tokens`, `ignored`'],
  ['object', 'locks of Hazelcast with the fence 0', '`semaphore`, `lock`'],
];

const NOT_UNDERSTOOD: readonly Row[] = [
  [
    'unanswered',
    'a log without ids, in which a client calls again before its answer',
    '`abandoned`: an answer belongs to the last call',
  ],
  ['other-events', 'a line of a log that is neither a call nor an answer', '`ignored`'],
  ['no-key', 'a change without a key, where only completions have keys', '`separate`: it used an object of its own'],
  ['versions', 'an `expected_version` that no put reached', '`counted`: each put adds 1'],
  [
    'field.NAME',
    'an unknown column such as `ttl` (in a log, unless all events have the same value), or a `txn_id` or `request_id` that several operations share',
    '`ignored`; `key`; `condition` for a column `version`, or for the `expected` of a write',
  ],
  ['field.value.NAME', 'an unknown field in the value of a lock or a transfer', '`ignored`'],
  ['status.WORD', 'an unknown status in a table', '`unknown`, `ok`, `fail`, `mismatch`'],
  [
    'answer',
    'an answer to a change that is neither its value nor empty, `true` or `ok`; `true` from a delete, a remove or a repeated add',
    '`ignored`, `failed`',
  ],
  ['argument', 'a read or a delete that is called with an argument', '`ignored`'],
  ['drain', 'a drain whose answer is no list', '`unknown`'],
  ['nil', 'a generated identifier that is nil', '`unknown`'],
  ['units', 'times since 1970 in different units', '`same`'],
  ['order', 'times that go backwards, or events without a time', '`lines`'],
];

const JEPSEN_VALUES: readonly Row[] = [
  [
    'a read of nil',
    'An unset register, if nil was read before the first write. Otherwise, and for sets, lists, counters and banks, [both meanings](#values-of---assume) are judged. The result counts the reads that were ignored.',
  ],
  [
    'a failed cas',
    'It found another value if its error says exactly that, as `:precondition-failed`, `:value-mismatch`, `:cas-failed` and `:did-not-succeed` do, or if it is `ok` with `false`. It did not happen if it has an error such as `:no-leader`, or if it has no error and reads or writes also fail without one. Otherwise both meanings are judged.',
  ],
  [
    '`[1 2]`',
    'An independent key and its value, if reads are called with `[1 nil]` or with the key alone. Otherwise a vector. A cas may be `[key from to]`, and the key may be in the field `:key`.',
  ],
  ['`#{1 2}`', 'A set: the order of its elements does not matter.'],
  [
    'the owner of a lock',
    'The process, or the `:client`, `:owner` or `:holder` in the value of the invocation or completion. `:fence` and `:token` are the token of a `fenced-lock`.',
  ],
  [
    '`:acquire 7`, completed with `{:client "a", :fence 3, :uid 7}`',
    "A lock of Jepsen's Hazelcast test, where 7 is the number of the request. The model is `fenced-mutex` if a client may have released a fence that it never saw, or a later one after a timeout.",
  ],
  [
    '`:drain [1 2]`',
    'Dequeues of 1 and 2, and one that found the queue empty, at any time between its call and its return. Their order is judged only if no other operation begins or ends meanwhile.',
  ],
  ['`:final-read`', 'A read with `:final? true`.'],
  [
    '`:get`, `:put`, `:delete` with `[key value]`',
    'Registers with independent keys. A get of nil found no value. With `:append`, the model is `kv`.',
  ],
  ['`:write` of elements, `:read` of collections', "`g-set`, as in Jepsen's causal-reverse test."],
  ['`:generate`', '`unique-ids`.'],
  [
    '`:add`, `:read` or `:get`',
    'A counter if whole numbers are added and a number is read, and a set if a collection is read. With `:remove` or `:contains`, a `mutable-set`.',
  ],
  ['`:append`, `:read`', '`append-list`.'],
  ['`:push`, `:pop`', '`stack`.'],
  ['`:insert`, `:poll`', '`priority-queue`.'],
  [
    '`:send`, `:poll`',
    "Maelstrom's `kafka`. `[[:send key value]]` completes with `[[:send key [offset value]]]`, and `[[:poll]]` with `[[:poll {key [[offset value] ...]}]]`. An offset may be nil. Transactions of Kafka are refused.",
  ],
];

/** The fields inside `Input` and `Output` of Porcupine have their own paragraph. */
const namesOf = (role: Role): readonly string[] =>
  COLUMN_NAMES[role].split(' ').filter((name) => name !== role && !/^(?:input|output)./.test(name));

const assumeTable = (rows: readonly Row[]): string =>
  table(
    ['name', 'the file has', 'meanings'],
    rows.map(([name = '', ...others]) => [code(name), ...others]),
  );

export const historyPage = (): string =>
  page(
    'History files',
    'This page lists what `harness check` reads. [The guide](../4-histories/check-a-history.md) says how such files are judged.',
    '## Values of --format',
    ...Object.entries(FORMATS).flatMap(([format, paragraphs]) => [`### ${format}`, ...paragraphs]),
    '## Processes and times',
    EVENTS.map((line) => `- ${line}`).join('\n'),
    '## Columns of tables',
    'Columns come in any order, letter case and spelling: `start_ms`, `Start time (s)`, `startedAt`. `--columns` gives a role to a column with another name. In spans of OpenTelemetry it names attributes; other attributes except keys are ignored, and so are spans without the one for `op`.',
    table(
      ['role', 'other names', ''],
      roles.map((role) => [code(role), codes(namesOf(role)), COLUMNS[role]]),
    ),
    '## Values of --assume',
    'If a file leaves one of these open, each meaning is judged. If the verdicts differ, the result is unknown until you choose with `--assume NAME=MEANING`:',
    assumeTable(AMBIGUOUS),
    'These parts may mean anything, so the result is always unknown until you choose:',
    assumeTable(NOT_UNDERSTOOD),
    "## Jepsen's operations and values",
    table(['in the file', 'meaning'], JEPSEN_VALUES),
  );
