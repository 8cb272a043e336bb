/** The words with which tables name operations and their outcomes. Letter case and separators do not matter. */
import type { Cell } from './table.ts';

const compact = (cell: Cell): string =>
  String(cell)
    .toLowerCase()
    .replaceAll(/[^\p{L}\d]/gu, '');

function lookUpIn<Meaning extends string>(names: { readonly [M in Meaning]: string }) {
  const entries = Object.entries<string>(names) as [Meaning, string][];
  const meanings = new Map(entries.flatMap(([meaning, words]) => words.split(' ').map((word) => [word, meaning])));
  // A file has few spellings, and millions of cells.
  const known = new Map<Cell, Meaning | null>();
  return (cell: Cell): Meaning | undefined => {
    if (cell === undefined || typeof cell === 'object') return undefined;
    let meaning = known.get(cell);
    if (meaning === undefined) {
      meaning = meanings.get(compact(cell)) ?? null;
      if (known.size < 1_000 && String(cell).length < 13) known.set(cell, meaning);
    }
    return meaning ?? undefined;
  };
}

const SIZE = 'size len length';
const OF_REGISTERS = {
  read: 'read get load r lookup',
  write: 'write put set store w getset getandset getandput',
  cas: 'cas compareandswap compareandset rmw readmodifywrite',
  delete: 'delete del remove',
  append: 'append',
  size: SIZE,
};
const OF_CONTAINERS = {
  put: 'enq enqueue push offer add put insert',
  take: 'deq dequeue pop poll rem remove take get',
  size: SIZE,
};
const OF_SETS = { add: 'add insert', remove: 'remove delete', contains: 'contains', size: SIZE };
const OF_COUNTERS = {
  read: OF_REGISTERS.read,
  incr: 'incr inc increment incrby add fetchadd fetchandadd faa getandadd addandget getandincrement incrementandget',
  decr: 'decr dec decrement decrby getanddecrement decrementandget',
};

export type Verb = keyof (typeof OF_REGISTERS & typeof OF_CONTAINERS & typeof OF_SETS & typeof OF_COUNTERS);
/** The verb of each row of a table. */
export type VerbOf = (row: number) => Verb;
/** The objects whose operations a table can name in its own words. */
export type Kind = 'register' | 'queue' | 'stack' | 'set' | 'counter';

export const VERBS: { readonly [K in Kind]: (cell: Cell) => Verb | undefined } = {
  register: lookUpIn(OF_REGISTERS),
  queue: lookUpIn(OF_CONTAINERS),
  stack: lookUpIn(OF_CONTAINERS),
  set: lookUpIn(OF_SETS),
  counter: lookUpIn(OF_COUNTERS),
};

/** What the word means for the first object that has it. */
export const verbOf = (cell: Cell): Verb | undefined =>
  VERBS.register(cell) ?? VERBS.queue(cell) ?? VERBS.set(cell) ?? VERBS.counter(cell);
export const isObservation = (cell: Cell): boolean => /read|take|size/.test(verbOf(cell) ?? '');

/** The answer that a name such as `getAndAdd` promises. */
export const answerNamed = (cell: Cell): 'previous' | 'new' | undefined =>
  /^(?:get|fetch|faa)/i.test(String(cell)) ? 'previous' : /get$/i.test(String(cell)) ? 'new' : undefined;

/** The words of a log for its two events. An answer may also have the word for its outcome. */
export const sideNamed = lookUpIn({
  call: 'invoke invoked invocation inv call called callevent start started begin request req send',
  answer:
    'answer answered return returned returnevent ret response respond responded resp res reply replied result end finish finished complete completed completion done receive recv',
});

/** The first that one of the operations matches. */
const KINDS: readonly (readonly [name: RegExp, kind: Kind])[] = [
  [/^(?:enq|deq|offer)/, 'queue'],
  [/^(?:push|pop)/, 'stack'],
  [/^contains/, 'set'],
  [/^(?:inc|dec|faa)|.add|addand|crement/, 'counter'],
];

export const likelyKindOf = (operations: readonly Cell[]): Kind =>
  KINDS.find(([name]) => operations.some((op) => name.test(compact(op))))?.[1] ?? 'register';

/** Undefined unless one object has all these operations. */
export function kindOf(operations: readonly Cell[], kind = likelyKindOf(operations)): Kind | undefined {
  return operations.every((op) => VERBS[kind](op) !== undefined) ? kind : undefined;
}

/** The operations that the dialects of Jepsen's events know. */
export const JEPSEN_WORDS =
  'read write cas get put append delete add remove contains enqueue dequeue drain push pop insert poll acquire release txn transfer generate echo broadcast final-read send assign subscribe crash init await-init'.split(
    ' ',
  );

/**
 * `fail` certainly did not happen, and `error` may have. `absent` found no value, and `mismatch` another one than it
 * expected.
 */
export type Outcome = 'ok' | 'fail' | 'info' | 'error' | 'absent' | 'mismatch';

export const outcomeNamed = lookUpIn<Outcome>({
  ok: 'ok okay success successful succeeded done complete completed committed applied ack acked acknowledged stored void putok writeok casok deleteok getok readok',
  fail: 'fail aborted rejected',
  info: 'info unknown timeout timedout errtimeout maybe errmaybe indeterminate pending deadlineexceeded',
  error: 'error err failed failure exception',
  absent: 'notfound keynotfound errnotfound nokey errnokey nosuchkey keydoesnotexist',
  mismatch: 'mismatch valuemismatch errversion',
});

/** The client gave up, or lost its connection. A connection that was refused is not among these. */
const INTERRUPTED = new RegExp(
  [
    'time.{0,2}out|deadline|zeitüberschreitung|cancell?(?:ed|ation)|interrupted|abort.?(?:error|signal)|(?:request|operation) (?:was )?aborted',
    '(?:\\b|conn|connection)reset|broken|epipe|eof(?:\\b|error|exception)|end.of.(?:file|stream)|hang.?up|hung.up|disconnect|goaway|gone.away|rst.stream',
    '(?:conn|socket|stream|channel|transport|link|session).{0,24}(?:clos|lost|loss|abort|terminat|drop|fail)|(?:closed|lost|terminat).{0,24}(?:conn|socket|channel)',
    '(?:no|empty|incomplete).?(?:http)?(?:response|reply|answer|read)|premature|other.side.closed|network.?(?:error|exception)|fetch.failed|failed.to.fetch|\\bi/?o.?(?:error|exception)|socket.?(?:error|exception)|ambiguous|(?:outcome|result).{0,12}unknown|unknown.{0,20}(?:outcome|result)',
  ].join('|'),
  'i',
);
const REFUSED = /conn.{0,8}refused/i;
const OF_SERVER = /\b5\d\d\b|internal|unavailable|gateway|leader.{0,8}(?:lost|changed)/i;

/** Whether the text of an error says that the answer did not arrive, so that the outcome is unknown. */
export const isInterruption = (error: Cell): boolean =>
  typeof error === 'string' && INTERRUPTED.test(error) && (!REFUSED.test(error) || /time.{0,2}out/i.test(error));

/** Whether a server or proxy may give this error after the request took effect. */
export const isServerError = (error: Cell): boolean => OF_SERVER.test(String(error)) && !REFUSED.test(String(error));

/** The outcome that a status of HTTP means. */
export function outcomeOfCode(code: Cell): Outcome | undefined {
  if (typeof code !== 'number' || code < 200 || code > 599) return undefined;
  // 202 only promises that the request was accepted.
  if (code < 300) return code === 202 ? 'info' : 'ok';
  return code === 404 ? 'absent' : code === 408 || code === 504 ? 'info' : 'error';
}

const truthNamed = lookUpIn({ yes: 'true t yes y wahr', no: 'false f no n falsch' });

export function truthOf(cell: Cell): boolean | undefined {
  if (typeof cell === 'number') return cell === 1 || (cell === 0 ? false : undefined);
  const truth = truthNamed(cell);
  return truth && truth === 'yes';
}
