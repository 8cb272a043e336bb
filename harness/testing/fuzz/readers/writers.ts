/**
 * Writes a history in a random one of the forms that people have: its format, the order of its lines, its times, its
 * keys, its way to report a failure, and fields that mean something or nothing.
 */
import type { Random } from '../../../core/random.ts';
import { logOf } from './logs.ts';
import type { Call, Truth, Value } from './objects.ts';
import { rowsText } from './rows.ts';

export interface Written {
  readonly text: string;
  /** The file has only one meaning, so it must get a verdict. */
  readonly isClear: boolean;
  /** What its author would answer to the questions of `--assume`. */
  readonly meanings?: { readonly [name: string]: string };
}

/** Text that is written as it is. */
class Raw {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

type Fields = { [name: string]: unknown };
type Format = 'edn' | 'log' | 'json' | 'own';

/** One of the clear choices, or less often one of the others. */
type Pick = <T>(clear: readonly T[], unclear?: readonly T[]) => T;

const EPOCH_MS = 1_772_359_200_000;
const iso = (ms: number): string => new Date(EPOCH_MS + ms).toISOString();
const TIMES: readonly ((ms: number) => unknown)[] = [
  (ms) => ms * 1e6,
  (ms) => ms / 1_000,
  (ms) => ms / 4 - 100.125,
  (ms) => EPOCH_MS + ms,
  (ms) => (EPOCH_MS + ms) / 1_000,
  (ms) => new Raw(`${BigInt(EPOCH_MS) * 1_000_000n + BigInt(ms)}`),
  (ms) => `${EPOCH_MS + ms}`,
  iso,
  (ms) => `01.03.2026 ${iso(ms).slice(11, -1).replace('.', ',')}`,
  (ms) => (ms % 3 === 0 ? iso(ms) : iso(ms + 7_200_000).replace('Z', '+02:00')),
  (ms) => `2026-03-01 10:00:00.${String(ms).padStart(9, '0')}`,
];

interface Line {
  readonly call: Call;
  readonly time: number;
  readonly fields: Fields;
}

export function write(truth: Truth, random: Random, isLog: boolean): Written {
  const hasDrain = truth.calls.some(({ f }) => f === 'drain');
  // The order of the values in a drain may mean nothing.
  let isClear = truth.isLegal || !hasDrain;
  const pick: Pick = (clear, unclear = []) => {
    if (unclear.length === 0 || random.chance(0.8)) return random.pick(clear);
    isClear = false;
    return random.pick(unclear);
  };
  if (isLog) {
    const log = logOf(truth, random, { pick, times: TIMES, json: spelled });
    return { ...log, isClear: isClear && log.isClear };
  }
  // No model has the answers of these rows, or the columns that they need.
  const hasOtherAnswers = ['cache', 'tally', 'lock', 'txn'].includes(truth.kind);
  if (truth.kind === 'cache' || truth.kind === 'tally' || random.chance(0.3)) {
    if (hasOtherAnswers) isClear = false;
    const text = rowsText(truth, random, { pick, times: TIMES, json: (value) => spelled(value, false) });
    // In a table, a cas that failed may have found another value.
    return { text, isClear: isClear && !truth.calls.some(({ f, outcome }) => f === 'cas' && outcome === 'fail') };
  }
  const hasOwnForm = truth.kind !== 'lock' && !hasDrain;
  const format = pick<Format>(['edn', 'edn', 'json', 'json', 'log', hasOwnForm ? 'own' : 'json']);
  const fieldsOf =
    truth.kind === 'txn' ? txnFields(format) : format === 'own' ? ownFields(truth) : jepsenFields(truth, format, pick);
  const clock = format === 'log' ? undefined : pick([undefined, 'time', 'time', 'time_ns'], ['t', 'ts', 'seq', 'zeit']);
  const timeOf = clock === 'seq' ? Number : pick(TIMES);
  const lines = truth.calls.flatMap((call) =>
    [call.start, call.end].map((time): Line => {
      const fields = { process: call.process, f: call.f, ...fieldsOf(call, time === call.end) };
      return { call, time, fields: clock === undefined ? fields : { ...fields, [clock]: timeOf(time) } };
    }),
  );
  const ranks: readonly ((line: Line) => number)[] = [
    ({ time }) => time,
    ({ call, time }) => call.process * 1e6 + time,
    ({ call, time }) => call.end * 1e6 + time,
  ];
  const otherRanks: typeof ranks = [
    ({ call, time }) => (call.process % 2) * 1e6 + time,
    ({ call, time }) => -call.end * 1e6 + time,
    ({ time }) => -time,
    () => random.int(1e6),
  ];
  const rankOf = clock === undefined ? ({ time }: Line) => time : pick(ranks, otherRanks);
  const ranked = lines.map((line) => ({ ...line, rank: rankOf(line) })).sort((a, b) => a.rank - b.rank);
  const harmless =
    format === 'log' ? undefined : pick([undefined, undefined, 'node', 'latencyMs', 'request_id', 'index']);
  const events = ranked.map(({ fields }, index) => {
    return harmless === undefined ? fields : { ...fields, [harmless]: harmless === 'node' ? random.int(3) : index };
  });
  // Our own format with an index and whole times has no other fields and no other order.
  if (format === 'own' && harmless === 'index' && clock === 'time') isClear = false;
  return { text: textOf(events, format, pick), isClear };
}

type FieldsOf = (call: Call, isEnd: boolean) => Fields;

function txnFields(format: Format): FieldsOf {
  const [r, w] = ['r', 'w'].map((f) => (format === 'edn' || format === 'log' ? new Raw(`:${f}`) : f));
  return ({ argument, outcome, result }, isEnd) => {
    const [read, written, value] = argument as readonly number[];
    const steps = [[r, read, isEnd ? (result ?? null) : null], ...(value === 0 ? [] : [[w, written, value]])];
    return { type: isEnd ? outcome : 'invoke', value: steps };
  };
}

export function ownFields({ kind, hasKeys }: Truth): FieldsOf {
  return ({ f, key, argument, outcome, result }, isEnd) => {
    const [from, to] = Array.isArray(argument) ? argument : [];
    const name = f !== 'add' ? 'value' : kind === 'set' ? 'element' : 'delta';
    const input = {
      ...(hasKeys && { key }),
      ...(f === 'cas' ? { from, to } : argument !== null && { [name]: argument }),
    };
    const answer = f === 'cas' ? 'applied' : kind === 'set' ? 'elements' : 'value';
    const hasAnswer = isEnd && outcome === 'ok' && (f === 'cas' || argument === null);
    return { type: isEnd ? outcome : 'invoke', value: hasAnswer ? { ...input, [answer]: result } : input };
  };
}

function jepsenFields({ kind, hasKeys, clients, isLegal }: Truth, format: Format, pick: Pick): FieldsOf {
  const hasFields = format !== 'log';
  // A wrong answer may be a value of another region, which shows one object.
  const keyFields = hasFields ? ['k', 'register', 'account_id', 'Key', ...(isLegal ? ['region', 'session'] : [])] : [];
  const spellings = ['pair', ...(hasFields ? ['key'] : []), ...(kind === 'register' ? ['alone', 'first'] : [])];
  const keyForm = hasKeys ? pick(spellings, keyFields) : undefined;
  const mismatch = pick<Fields>(
    [
      { type: 'fail', error: 'precondition-failed' },
      { type: 'ok', value: false },
    ],
    [{ type: 'fail' }, { type: 'fail', error: 'conflict' }],
  );
  const abort = { type: 'fail', error: 'no-leader' };
  const abortedCas = pick<Fields>([abort], [{ type: 'fail' }, { type: 'fail', error: 'term-mismatch' }]);
  const inFields = hasFields
    ? [{ success: false }, { status: 503 }, { Err: 'ErrWrongLeader' }, { applied: false }]
    : [];
  const failedChange = pick<Fields>(
    [abort],
    [{ value: false }, { error: 'rejected' }, ...inFields].map((fields) => ({ type: 'ok', ...fields })),
  );
  const isCollection = kind === 'set' || kind === 'counter';
  const isEmptyNil = pick([false], isCollection ? [true] : []);
  const failedRead = pick<Fields>([abort], isCollection && !isEmptyNil ? [{ type: 'ok', value: null }] : []);
  const requestId = pick([(start: number) => start, (start: number) => `request-${start}`]);
  const completion = ({ f, outcome, argument, result, process, start }: Call): Fields => {
    if (outcome === 'info') return { type: 'info', error: 'timeout' };
    if (kind === 'lock') {
      const value = { client: `c${process % clients}`, fence: f === 'acquire' ? result : 0, uid: requestId(start) };
      return outcome === 'ok' ? { type: 'ok', value } : { type: 'fail' };
    }
    if (outcome === 'fail')
      return f === 'cas' ? abortedCas : f === 'read' ? failedRead : argument === null ? abort : failedChange;
    if (f === 'cas') return result ? { type: 'ok' } : mismatch;
    if (argument !== null) return { type: 'ok' };
    return { type: 'ok', value: isEmptyNil && Number(result) === 0 ? null : result };
  };
  return (call, isEnd) => {
    const { f, key, argument, start } = call;
    const asked: Value | string = kind === 'lock' ? requestId(start) : argument;
    const fields: Fields = { value: asked, ...(isEnd ? completion(call) : { type: 'invoke' }) };
    const { value } = fields;
    if (keyForm === undefined) return fields;
    if (keyForm === 'alone' && f === 'read' && !isEnd) return { ...fields, value: key };
    if (keyForm === 'first' && Array.isArray(value)) return { ...fields, value: [key, ...value] };
    return ['pair', 'alone', 'first'].includes(keyForm)
      ? { ...fields, value: [key, value] }
      : { ...fields, [keyForm]: key };
  };
}

function textOf(events: readonly Fields[], format: Format, pick: Pick): string {
  if (format === 'log') {
    const header = pick(['', 'INFO  jepsen.util - ']);
    const lineOf = ({ process, type, f, value, error }: Fields): string =>
      `${header}${process}\t:${type}\t:${f}\t${spelled(value, true)}${error === undefined ? '' : `\t:${error}`}\n`;
    return events.map(lineOf).join('');
  }
  const isEdn = format === 'edn' || (format === 'own' && pick([false, false, true]));
  const keywords = (fields: Fields): Fields => ({
    ...fields,
    type: new Raw(`:${fields.type}`),
    f: new Raw(`:${fields.f}`),
  });
  const lines = events.map((fields) => spelled(isEdn ? keywords(fields) : fields, isEdn));
  return pick([true, false]) ? `${lines.join('\n')}\n` : `[${lines.join(',\n')}]\n`;
}

function spelled(value: unknown, isEdn = false): string {
  if (value instanceof Raw) return value.text;
  if (value === null) return isEdn ? 'nil' : 'null';
  if (Array.isArray(value)) return `[${value.map((one) => spelled(one, isEdn)).join(', ')}]`;
  if (typeof value !== 'object') return JSON.stringify(value);
  const entries = Object.entries(value).map(
    ([name, of]) => `${isEdn ? `:${name}` : `"${name}":`} ${spelled(of, isEdn)}`,
  );
  return `{${entries.join(', ')}}`;
}
