/** Writes a history with a row for each operation: as CSV, as JSON, or as the operations of Porcupine. */
import type { Random } from '../../../core/random.ts';
import type { Call, Truth, Value } from './objects.ts';

type Fields = { [name: string]: unknown };

/** What the writers of events and of rows share. */
export interface Forms {
  /** One of the clear choices, or less often one of the others. */
  pick<T>(clear: readonly T[], unclear?: readonly T[]): T;
  readonly times: readonly ((ms: number) => unknown)[];
  json(value: unknown, isEdn?: boolean): string;
}

/** A start that is cut to a tick, with an exact duration. The short history lies in one second, or in two. */
function withDuration({ start, end }: Call, isShort: boolean, offsetMs: number): Fields {
  const [scale, tick] = isShort ? [1_000, 1_000] : [1, offsetMs % 2 === 0 ? 1_000 : 100];
  const at = Date.UTC(2026, 2, 1) + start / scale + offsetMs;
  return { start: new Date(at - (at % tick)).toISOString(), duration_ms: (end - start) / scale };
}

/** Numbers with two digits can be cut. */
function withLongValues(call: Call): Call {
  const long = (value: Value): Value =>
    typeof value === 'number' ? 11 * value : Array.isArray(value) ? value.map((one) => 11 * one) : value;
  return { ...call, argument: long(call.argument), result: call.result && long(call.result) };
}

export function rowsText(given: Truth, random: Random, forms: Forms): string {
  const { pick, json } = forms;
  // An illegal history may lose its violation with a part of its last line, or in intervals that are too wide.
  const ending = pick(['break', 'break', ...(given.isLegal ? ['whole'] : [])], [given.isLegal ? 'cut' : 'whole']);
  const rounding = pick([undefined], given.isLegal ? ['short', 'long'] : ['short']);
  const offsetMs = 997 + random.int(4);
  const truth = ending === 'cut' ? { ...given, calls: given.calls.map(withLongValues) } : given;
  const exact = pick(forms.times);
  // A coarse clock only adds overlaps, so a legal history stays legal.
  const tick = truth.isLegal ? pick([1], [200, 1_000]) : 1;
  const timeOf = (ms: number): unknown => exact(ms - (ms % tick) + 1_000);
  const isPorcupine = truth.kind === 'register' && random.chance(0.3);
  const fieldsOf = (isPorcupine ? porcupineFields : truth.kind === 'lock' ? lockFields : flatFields)(truth, forms);
  const [start, end] = pick([
    ['start', 'end'],
    ['Call', 'Return'],
    ['Invoked at', 'completed_time'],
  ] as const);
  // Without clients, a release by the wrong one would not show.
  const needsClients = truth.kind === 'lock' && !truth.isLegal;
  const [client, isOpen] = [
    pick(['client', 'ClientId', 'Thread', needsClients ? 'client' : 'node']),
    pick([true, false]),
  ];
  const rows = truth.calls.flatMap(statementsOf).map((call) => ({
    [client]: call.process % truth.clients,
    ...fieldsOf(call),
    ...(rounding === undefined
      ? { [start]: timeOf(call.start), [end]: call.outcome === 'info' && isOpen ? null : timeOf(call.end) }
      : withDuration(call, rounding === 'short', offsetMs)),
  }));
  // A writer that is killed has written its rows in order.
  const mixed = ending === 'cut' ? rows : shuffled(rows, random);
  if (isPorcupine || random.chance(0.3)) return mixed.map((row) => `${json(row)}\n`).join('');
  const names = shuffled([...new Set(rows.flatMap(Object.keys))], random);
  const isValue = (name: string): number => Number(/^(?:value|result|Output)$/.test(name));
  if (ending === 'cut' && random.chance(0.6)) names.sort((a, b) => isValue(a) - isValue(b));
  const delimiter = pick([',', ';', '\t']);
  const cellOf = (value: unknown): string => {
    const plain = value === null || value === undefined ? '' : typeof value === 'string' ? value : json(value);
    const text = delimiter === ';' && typeof value === 'number' ? plain.replace('.', ',') : plain;
    return text.includes(delimiter) ? `"${text}"` : text;
  };
  const lines = [names, ...mixed.map((row) => names.map((name) => row[name]))].map((cells) =>
    cells.map(cellOf).join(delimiter),
  );
  const lineBreak = pick(['\n', '\r\n']);
  const text = [...pick([[], ['Results of the test', '']]), ...lines].join(lineBreak);
  if (ending === 'break') return text + lineBreak;
  // Nothing shows that an unknown column had a value, if its only one is lost.
  const cuttable = ending === 'whole' || names.at(-1) === 'dropped' ? 0 : text.length - text.lastIndexOf(delimiter) - 1;
  return text.slice(0, text.length - random.between(Math.min(1, cuttable), cuttable));
}

/** A transaction has a row for its read, and one for its write. */
function statementsOf(call: Call, id: number): readonly (Call & { readonly id?: number })[] {
  if (call.f !== 'txn') return [call];
  const [read, written, value = 0] = call.argument as readonly number[];
  const first = { ...call, id, f: 'read', key: `k${read}`, argument: null };
  if (value === 0) return [first];
  return [
    { ...first, end: call.start + 1 },
    { ...call, id, f: 'write', key: `k${written}`, argument: value, start: call.start + 2 },
  ];
}

/** Tokens, or only whether it was acquired. A wrong token would not show in the latter. */
function lockFields({ isLegal }: Truth, { pick }: Forms): (call: Call) => Fields {
  const name = pick(['result', 'token']);
  const flags = pick<readonly unknown[] | undefined>([undefined, ...(isLegal ? FLAGS : [])]);
  return ({ f, outcome, result }) => {
    if (outcome === 'info') return { op: f, status: 'timeout' };
    if (flags !== undefined) return { op: f, status: 'ok', result: flags[Number(outcome === 'fail')] };
    // The token 1 in all rows would be a flag.
    return { op: f, status: outcome, [name]: f === 'acquire' && outcome === 'ok' ? Number(result) + 10 : null };
  };
}

/** For success and for a refusal. */
const FLAGS = [
  [true, false],
  ['True', 'False'],
  [1, 0],
];

const shuffled = <T>(list: readonly T[], random: Random): T[] =>
  list
    .map((one) => ({ one, rank: random.int(1e6) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ one }) => one);

const LOST = ['timed out', 'read ECONNRESET', 'broken pipe', 'unexpected EOF', 'socket hang up', '502 Bad Gateway'];

function flatFields({ kind, hasKeys, isLegal }: Truth, { pick }: Forms): (call: Call & { id?: number }) => Fields {
  const [casName, readName] = [pick(['cas'], ['put']), pick(['read', 'get'])];
  const keyName = pick(['key', 'Register'], ['account', 'id2', ...(isLegal ? ['zone'] : [])]);
  const [resultName, hasPairs] = [pick(['value', 'result', 'Output']), pick([true, false])];
  const failure = pick<Fields>(
    [{ status: 'fail' }],
    [{ status: 'error' }, { status: 503 }, { status: 'ok', dropped: 1 }],
  );
  const unknown = pick<Fields>(
    [{ status: 'timeout' }, { status: 'info' }],
    [{ status: 'error' }, { status: 'lost' }, ...LOST.map((error) => ({ status: 'fail', error }))],
  );
  const mismatch = pick<Fields>([{ status: 'mismatch' }, { status: 'ok', result: false }], [{ status: 'fail' }]);
  return ({ f, key, argument, outcome, result, id }) => {
    const pair =
      Array.isArray(argument) && (!hasPairs || casName === 'put') ? { from: argument[0], to: argument[1] } : undefined;
    const op = f === 'cas' ? casName : f === 'read' ? readName : f;
    const asked = {
      op,
      ...(id !== undefined && { txn_id: id, key }),
      ...(hasKeys && { [keyName]: key }),
      value: null,
      ...(pair ?? { value: argument }),
    };
    if (outcome !== 'ok') return { ...asked, ...(outcome === 'fail' ? failure : unknown) };
    if (f === 'cas' && result === false)
      return resultName === 'Output' ? { ...asked, status: 'mismatch' } : { ...asked, ...mismatch };
    const name =
      ('result' in mismatch || kind === 'cache' || kind === 'tally') && resultName === 'value' ? 'result' : resultName;
    return { ...asked, status: 'ok', ...((argument === null || kind === 'tally') && { [name]: result }) };
  };
}

/** As Go writes structs: with all fields, and zero in those that an operation does not use. */
function porcupineFields(_: Truth, { pick }: Forms): (call: Call) => Fields {
  const failure = pick<Fields>([{ Err: 'aborted' }], [{ Err: 'ErrWrongLeader' }, { Dropped: true }]);
  const unknown = pick<Fields>([{ Unknown: true }, { Err: 'ErrMaybe' }], [{ Err: 'connection reset' }]);
  const text = (value: unknown): string => (typeof value === 'number' ? `v${value}` : '');
  return ({ f, key, argument, outcome, result }) => {
    const [from, to] = Array.isArray(argument) ? argument : [undefined, argument];
    const Input = { Op: { read: 0, write: 1, cas: 2 }[f], Key: key, From: text(from), Value: text(to) };
    const Output = { Value: text(result), Ok: outcome === 'ok' && result !== false, Unknown: false, Err: '' };
    return { Input, Output: { ...Output, ...(outcome === 'ok' ? {} : outcome === 'fail' ? failure : unknown) } };
  };
}
