/**
 * The expected result for each file in this folder. Each file covers one rule, which its name describes. An operation
 * is written as `process f input -> output [call, return]`, with `?` for an unknown outcome.
 */
import type { HistoryFormat } from '../codecs/index.ts';

interface Expected {
  readonly format: HistoryFormat;
  readonly model: string | undefined;
  readonly operations: readonly string[];
  readonly warnings?: readonly string[];
}

const register = 'cas-register';

export const good: { readonly [file: string]: Expected } = {
  'register.jsonl': {
    format: 'jsonl',
    model: register,
    operations: [
      '0 write {"value":1} -> {"value":1} [0, 2]',
      '1 read {} -> {"value":1} [1, 3]',
      '1 cas {"from":0,"to":2} -> {"from":0,"to":2,"applied":false} [4, 5]',
    ],
  },
  'closed-intervals.jsonl': {
    format: 'jsonl',
    model: register,
    operations: ['0 write {"value":1} -> {"value":1} [0, 2]', '1 read {} -> {"value":null} [1, 3]'],
  },
  'outcomes.jsonl': {
    format: 'jsonl',
    model: register,
    operations: [
      '1 write {"key":"x","value":2} -> ? [2, Infinity] (timed out)',
      '2 write {"key":"y","value":3} -> ? [3, Infinity]',
    ],
  },
  'torn-last-line.jsonl': {
    format: 'jsonl',
    model: register,
    operations: ['0 write {"value":1} -> {"value":1} [0, 1]'],
    warnings: ['torn-last-line.jsonl:3: ignored the incomplete last line (the run was interrupted while writing it)'],
  },
  'no-final-newline.jsonl': {
    format: 'jsonl',
    model: register,
    operations: ['0 write {"value":1} -> {"value":1} [0, 1]'],
  },
  'windows-line-ends.jsonl': {
    format: 'jsonl',
    model: register,
    operations: ['0 write {"value":1} -> {"value":1} [0, 1]'],
  },
  'own-vocabulary.jsonl': { format: 'jsonl', model: undefined, operations: ['0 lease null -> 7 [0, 1]'] },
  'vector.edn': {
    format: 'edn',
    model: register,
    operations: [
      '0 write {"value":1} -> {"value":1} [0, 1]',
      '1 cas {"from":1,"to":2} -> {"from":1,"to":2,"applied":true} [2, 3]',
    ],
  },
  'list-with-comments.edn': {
    format: 'edn',
    model: register,
    operations: ['0 write {"value":"a } b"} -> {"value":"a } b"} [0, 1]'],
  },
  'lines.edn': { format: 'edn', model: register, operations: ['3 read {} -> {"value":"none"} [0, 1]'] },
  'records.edn': { format: 'edn', model: register, operations: ['0 write {"value":4} -> {"value":4} [0, 1]'] },
  'read-of-nil.edn': {
    format: 'edn',
    model: register,
    operations: ['0 write {"value":1} -> {"value":1} [0, 1]', '0 read {} -> {"value":null} [2, 3]'],
  },
  'failed-cas-met-another-value.edn': {
    format: 'edn',
    model: register,
    operations: [
      '0 cas {"from":1,"to":2} -> {"from":1,"to":2,"applied":false} [0, 1]',
      '0 write {"value":1} -> {"value":1} [2, 3]',
    ],
  },
  'independent-keys.edn': {
    format: 'edn',
    model: register,
    operations: [
      '0 write {"key":7,"value":1} -> {"key":7,"value":1} [0, 1]',
      '0 cas {"key":"k","from":1,"to":2} -> {"key":"k","from":1,"to":2,"applied":true} [2, 3]',
      '0 read {"key":7} -> {"key":7,"value":1} [4, 5]',
    ],
  },
  'clock-runs-backwards.edn': {
    format: 'edn',
    model: register,
    operations: [
      '0 write {"value":1} -> {"value":1} [0, 2]',
      '1 write {"value":2} -> ? [1, Infinity]',
      '2 read {} -> {"value":1} [3, 4]',
    ],
    warnings: [
      'clock-runs-backwards.edn:2: times go backwards from this line; kept the order of the file and increased the times',
    ],
  },
  'process-goes-on-after-info.edn': {
    format: 'edn',
    model: register,
    operations: [
      '0 write {"value":1} -> ? [0, Infinity] (timed-out)',
      '2 read {} -> {"value":1} [2, 4]',
      '1 read {} -> {"value":1} [3, 5]',
    ],
  },
  'nemesis.edn': {
    format: 'edn',
    model: register,
    operations: ['0 write {"value":1} -> ? [1, Infinity] (timeout)'],
  },
  'transactions.edn': {
    format: 'edn',
    model: 'multi-register',
    operations: [
      '0 txn [["write",":x",1],["read",":y",null]] -> [["write",":x",1],["read",":y",0]] [0, 1]',
      '1 txn [["read",5,null]] -> [["read",5,null]] [2, 3]',
    ],
  },
  'list-append.edn': {
    format: 'edn',
    model: 'list-append',
    operations: [
      '0 txn [["append",3,1],["append","3","a"],["r",":3",null]] -> [["append",3,1],["append","3","a"],["r",":3",[]]] [0, 1]',
      '1 txn [["append",":3",":a"],["append",3,"9007199254740993N"]] -> ? [2, Infinity]',
      '2 txn [["r",":3",null]] -> [["r",":3",[":a"]]] [4, 5]',
    ],
  },
  'rw-register.edn': {
    format: 'edn',
    model: 'rw-register',
    operations: ['0 txn [["w",":x",1],["r",":y",null]] -> [["w",":x",1],["r",":y",null]] [0, 1]'],
  },
  'closed-predicate.edn': {
    format: 'edn',
    model: undefined,
    operations: [
      '0 txn [] -> [] [0, 1]',
      '1 txn [] -> [] [2, 3]',
      '0 txn [["change","7/1",2],["r","7/2",null],["r","7/3",null]] -> [["change","7/1",2],["r","7/2",[":deleted"]],["r","7/3",[3]]] [4, 6]',
      '1 txn [["change","7/2",":deleted"],["change","7/3",3]] -> ? [5, Infinity] (timeout)',
    ],
  },
  'bank.edn': {
    format: 'edn',
    model: 'bank',
    operations: [
      '0 transfer {"from":0,"to":"b","amount":5} -> {"from":0,"to":"b","amount":5} [0, 1]',
      '1 read {} -> {"balances":[[0,5],["b",15]]} [2, 3]',
      '1 read {} -> {"balances":[[0,5],[1,15]]} [4, 5]',
    ],
  },
  'queue.edn': {
    format: 'edn',
    model: 'fifo-queue',
    operations: [
      '0 enqueue {"value":1} -> {"value":1} [0, 2]',
      '1 dequeue {} -> {"value":1} [1, 3]',
      '1 dequeue {} -> {"value":null} [4, 5]',
      '3 dequeue {} -> ? [8, Infinity] (timed-out)',
    ],
  },
  'keyed-queue.edn': {
    format: 'edn',
    model: 'fifo-queue',
    operations: [
      '0 enqueue {"key":"a","value":"x"} -> {"key":"a","value":"x"} [0, 1]',
      '0 dequeue {"key":"a"} -> {"key":"a","value":"x"} [2, 3]',
    ],
  },
  'counter.edn': {
    format: 'edn',
    model: 'counter',
    operations: [
      '0 add {"delta":5} -> {"delta":5} [0, 1]',
      '1 add {"delta":-2} -> ? [2, Infinity] (timeout)',
      '0 read {} -> {"value":3} [4, 5]',
    ],
  },
  'keyed-counter.edn': {
    format: 'edn',
    model: 'counter',
    operations: [
      '0 add {"key":7,"delta":5} -> {"key":7,"delta":5} [0, 1]',
      '0 read {"key":7} -> {"key":7,"value":5} [2, 3]',
    ],
  },
  'set.edn': {
    format: 'edn',
    model: 'g-set',
    operations: [
      '0 add {"element":5} -> {"element":5} [0, 1]',
      '0 add {"element":6} -> {"element":6} [2, 3]',
      '1 read {} -> {"elements":[5,6]} [4, 5]',
      '2 read {} -> {"elements":[5]} [6, 7]',
    ],
  },
  'keyed-set.edn': {
    format: 'edn',
    model: 'g-set',
    operations: [
      '0 add {"key":"k","element":"a"} -> {"key":"k","element":"a"} [0, 1]',
      '1 read {"key":"k"} -> {"key":"k","elements":["a"]} [2, 3]',
    ],
  },
  'mutex.edn': {
    format: 'edn',
    model: 'mutex',
    operations: [
      '0 acquire {"owner":0} -> {"owner":0,"acquired":true} [0, 2]',
      '0 release {"owner":0} -> ? [4, Infinity] (timeout)',
      '2 acquire {"owner":0} -> {"owner":0,"acquired":true} [6, 7]',
    ],
  },
  'keyed-lock.edn': {
    format: 'edn',
    model: 'mutex',
    operations: ['4 acquire {"key":"k","owner":4} -> {"key":"k","owner":4,"acquired":true} [0, 1]'],
  },
  'lock-in-own-words.edn': {
    format: 'edn',
    model: 'fenced-lock',
    operations: [
      '5 acquire {"owner":"a"} -> {"owner":"a","token":3} [0, 1]',
      '5 release {"owner":"a","token":3} -> {"owner":"a","token":3,"released":true} [2, 3]',
    ],
  },
  'kv-swapped.edn': {
    format: 'porcupine-kv',
    model: 'kv',
    operations: [
      '0 delete {"key":"a"} -> {"key":"a"} [0, 1]',
      '1 cas {"key":"a","from":"","to":"x"} -> {"key":"a","from":"","to":"x","applied":true} [2, 3]',
    ],
  },
  'etcd.log': {
    format: 'jepsen-log',
    model: register,
    operations: [
      '0 read {} -> {"value":null} [0, 1]',
      '1 write {"value":3} -> ? [2, Infinity] (timed-out)',
      '2 cas {"from":1,"to":2} -> {"from":1,"to":2,"applied":false} [5, 6]',
      '3 cas {"from":3,"to":4} -> {"from":3,"to":4,"applied":true} [11, 12]',
    ],
    warnings: ['etcd.log: skipped 2 lines that are not operations'],
  },
  'history.txt': {
    format: 'jepsen-log',
    model: register,
    operations: [
      '0 write {"value":1} -> {"value":1} [0, 4]',
      '1 read {} -> ? [2, Infinity] (indeterminate: took too long)',
      '2 read {} -> {"value":1} [5, 6]',
    ],
  },
  'set-in-log.log': {
    format: 'jepsen-log',
    model: 'g-set',
    operations: ['0 add {"element":5} -> {"element":5} [0, 1]', '1 read {} -> {"elements":[5,6]} [2, 3]'],
    warnings: ['set-in-log.log: skipped 2 lines that are not operations'],
  },
  'jepsen-events.json': {
    format: 'jepsen-json',
    model: register,
    operations: [
      '0 write {"key":"x","value":3} -> {"key":"x","value":3} [0, 1]',
      '1 read {"key":"x"} -> {"key":"x","value":3} [2, 3]',
    ],
  },
  'wrapped-events.json': {
    format: 'jepsen-json',
    model: 'fifo-queue',
    operations: ['0 enqueue {"value":1} -> {"value":1} [0, 1]'],
  },
  'jepsen-lines.jsonl': {
    format: 'jepsen-json',
    model: register,
    operations: ['0 write {"value":3} -> {"value":3} [0, 1]'],
    warnings: ['jepsen-lines.jsonl:3: ignored the incomplete last line (the run was interrupted while writing it)'],
  },
  'intervals.log': {
    format: 'intervals',
    model: 'fifo-queue',
    operations: [
      '0 enqueue {"value":5} -> {"value":5} [0, 1]',
      '1 enqueue {"value":6} -> {"value":6} [2, 3]',
      '2 dequeue {} -> {"value":6} [4, 5]',
      '3 dequeue {} -> {"value":null} [6, 7]',
    ],
  },
  'intervals-by-process.log': {
    format: 'intervals',
    model: 'stack',
    operations: ['0 push {"value":1} -> {"value":1} [0, 2]', '1 pop {} -> {"value":1} [1, 3]'],
  },
  'calls-and-returns.hist': {
    format: 'intervals',
    model: 'fifo-queue',
    operations: [
      '0 enqueue {"value":7} -> {"value":7} [0, 2]',
      '1 dequeue {} -> {"value":7} [1, 3]',
      '2 enqueue {"value":8} -> ? [4, Infinity]',
    ],
  },
  'kv.txt': {
    format: 'porcupine-kv',
    model: 'kv',
    operations: [
      '0 append {"key":"a","value":"x y"} -> {"key":"a","value":"x y"} [0, 2]',
      '1 get {"key":"a"} -> {"key":"a","value":"x y"} [1, 3]',
      '1 put {"key":"b","value":""} -> {"key":"b","value":""} [4, 5]',
    ],
  },
};

/** The message without the name of the file, with which every message begins. */
export const bad: { readonly [file: string]: string } = {
  'blank.edn': ': expected a history, got an empty file',
  'bracket-closes-nothing.edn': ':2: expected a map like {:process 0, :type :invoke, :f :read, :value nil}, got "]"',
  'bracket-mismatch.edn': ':2: expected "]" to close the "[" of line 2, got "}"',
  'cas-without-pair.edn': ':1: invoke cas: expected [from to], got 1',
  'completion-of-another-function.jsonl':
    ':2: completion of another operation: process 0 has ok read, but its open operation is write at index 0',
  'completion-without-invocation.edn':
    ':1: completion without an invocation: process 0 has ok write, but no open operation',
  'completion-without-invocation.jsonl':
    ':2: completion without an invocation: process 1 has ok write, but no open operation',
  'completion-without-invocation.txt':
    ':1: completion without an invocation: process 0 has ok cas, but no open operation',
  'completion-without-invocation.log':
    ':1: completion without an invocation: process 0 has ok read, but no open operation',
  'counter-not-whole.edn': ':3: ok read: expected a whole number, got 1.5',
  'cut-off.log':
    ':2: expected PROCESS :TYPE :F VALUE with the type :invoke, :ok, :fail or :info, got "INFO  jepsen.util - 0\\t:o"',
  'dequeue-of-something.edn': ':1: invoke dequeue: expected nil, or [key nil], got 3',
  'empty.jsonl': ': expected a history, got an empty file',
  'enqueue-of-nil.edn': ':1: invoke enqueue: expected a value other than nil, got null',
  'error-on-invoke.jsonl': ':1: expected error to be a string, and only in fail and info events, got "x"',
  'escape-unknown.edn':
    ':1: expected a map in EDN, got "{:process 0, :type :invoke, :f :write, :value \\"\\\\q\\"}" (Unexpected escape character: \\q)',
  'f-missing.jsonl': ':1: expected f to be the name of a function, got nothing',
  'field-unknown.jsonl':
    ':1: unknown field "host"; expected only index, time, process, type, f, value, error, node, closes',
  'function-unknown.edn':
    ':1: expected :f to be one of read, write, cas, get, put, append, delete, txn, enqueue, dequeue, push, pop, insert, poll, generate, acquire, release, echo, got frobnicate; say what the file means with --mapping (harness check FILE --skeleton prints one to fill in)',
  'gap-in-index.jsonl': ':2: expected index 1, got 2: indices must be consecutive',
  'index-not-whole.jsonl': ':1: expected index to be a whole number from 0, got 0.5',
  'json-array.json':
    ':1: expected a column for op, start, end, got "index, time"; name it with --columns op=NAME,start=NAME,end=NAME, or with event=NAME if answers have their own lines, or say what the file means with --mapping (harness check FILE --skeleton prints one to fill in)',
  'key-not-a-string.txt': ':1: invoke put: expected a string as :key, got 1',
  'micro-op-unknown.edn': ':1: invoke txn: expected [:r key value] or [:w key value], got ["increment","x",1]',
  'lock-with-a-word.edn': ':1: invoke acquire: expected nil, a number of permits, or a map with :client, got "now"',
  'more-behind-the-end.edn': ':2: expected the end of the file after the history, got more text',
  'nemesis-invokes.jsonl': ':1: nemesis events must have the type info, got invoke kill',
  'no-events.edn': ': expected at least one event in format edn, got none',
  'not-a-map.edn': ':2: expected a map like {:process 0, :type :invoke, :f :read, :value nil}, got ":oops"',
  'not-an-object.jsonl': ':2: expected an event as a JSON object, got 5',
  'only-a-torn-line.jsonl':
    ': expected at least one event in format jsonl, got none; only-a-torn-line.jsonl:1: ignored the incomplete last line (the run was interrupted while writing it)',
  'process-goes-on-after-info.jsonl':
    ':3: process 0 must not continue: its write at index 0 has an unknown outcome (info), got invoke read',
  'process-missing.edn': ':1: expected a process, as on line 2, got nothing',
  'process-unknown.jsonl': ':1: expected process to be a whole number from 0, or "nemesis", got "n1"',
  'prose.txt':
    ':2: expected a history in one of the formats jsonl, edn, jepsen-log, jepsen-json, intervals, porcupine-kv, polysi, csv, got "This is no history."; name its columns, as in --columns op=NAME,start=NAME,end=NAME, list them if it has no header, as in --columns op,key,value,start,end, or say what the file means with --mapping (harness check FILE --skeleton prints one to fill in)',
  'row-changed-twice.edn':
    ':2: invoke txn: expected one change of each row, because reads show no order of two, got ["w",1,3]',
  'string-not-closed.edn': ':2: expected a closing quote for the string that starts here, got the end of the file',
  'time-backwards.jsonl': ':2: time must not go backwards: got 4 after 5',
  'time-negative.jsonl': ':1: expected time to be a whole number of nanoseconds from 0, got -1',
  'torn-in-the-middle.jsonl': ':2: expected one event as a JSON object, got "{\\"index\\":1,\\"ti"',
  'truncated.edn': ':2: expected "}" to close the "{" of this line, got the end of the file: the file is incomplete',
  'truncated.txt': ':2: expected "}" to close the "{" of this line, got the end of the file: the file is incomplete',
  'two-open-operations.edn': ':3: process 0 invokes write, but its write at index 0 is not completed',
  'two-open-operations.jsonl': ':2: process 0 invokes read, but its write at index 0 is not completed',
  'two-open-operations.log': ':2: process 0 invokes read, but its read at index 0 is not completed',
  'type-unknown.edn': ':1: expected :type to be one of :invoke, :ok, :fail, :info, got "done"',
  'type-unknown.jsonl': ':1: expected type to be one of "invoke", "ok", "fail", "info", got "okay"',
  'type-unknown.log':
    ':2: expected PROCESS :TYPE :F VALUE with the type :invoke, :ok, :fail or :info, got "INFO  jepsen.util - 0\\t:done\\t:read\\tnil"',
  'value-missing.edn': ':1: invoke write: expected a value, got nothing',
  'value-missing.jsonl': ':1: expected value to be a JSON value, got nothing',
  'value-not-closed.log': ':1: expected a value in EDN, got "[1 2"',
  'damaged-last-line.jsonl': ':2: expected one event as a JSON object, got "{\\"index\\":1,\\"time\\":"',
  'peek.log':
    ':2: expected an operation of a queue, got "peek"; say what the file means with --mapping (harness check FILE --skeleton prints one to fill in)',
  'results.edn': ': this file has results, not a history; use history.edn or history.jsonl in the same folder',
  'vector-not-closed.edn':
    ':1: expected "]" to close the "[" of this line, got the end of the file: the file is incomplete',
};
