/** Writes a history as a home-made log, with a line for each call and one for each answer: in JSON, CSV or EDN. */
import type { Random } from '../../../core/random.ts';
import type { Call, Truth } from './objects.ts';
import type { Forms } from './rows.ts';

type Fields = { [name: string]: unknown };

export function logOf(truth: Truth, random: Random, forms: Forms) {
  const { kind, calls, clients, hasKeys } = truth;
  const { pick } = forms;
  const format = pick(['json', 'json', 'csv', 'edn']);
  const [event, op] = [pick(['type', 'event', 'Phase']), pick(['op', 'Method'], ['what'])];
  const [callWord, answerWord] = pick([['invoke'], ['call', 'return'], ['START', 'END']]);
  const pairing = pick(['client', 'id', 'both', 'counted'], ['ticket']);
  const [key, value] = [pick(['key', 'k'], ['path']), pick(['value', 'arg'], kind === 'register' ? ['data'] : [])];
  // An answer that equals its argument is an echo if both are in one field.
  const result = pick([
    'result',
    'ret',
    ...(kind === 'tally' || kind === 'map' ? [] : [value === 'data' ? 'out' : value]),
  ]);
  const nothing = pick<unknown>([null], ['<empty>', 'redis: nil', 'ErrEmpty', 'nichts, leer']);
  const [isNested, repeats, isSilent, isOld] = [
    format !== 'csv' && random.chance(0.3),
    random.chance(0.5),
    pick([false], [true]),
    random.chance(0.5),
  ];
  const clock = pick([undefined, 'time', 'ts_ns'], ['t', 'tick']);
  const timeOf = clock === 'tick' ? Number : pick(forms.times);
  const names: Fields = pick([
    {},
    { read: 'GET', write: 'Put', enqueue: 'offer', dequeue: 'poll', ...(kind !== 'set' && { add: 'incr' }) },
  ]);
  const fieldsOf = (call: Call, at: number, isEnd: boolean): Fields => {
    const client = call.process % clients;
    const id =
      pairing === 'counted'
        ? calls.filter((one) => one.process % clients === client && one.start < call.start).length
        : at;
    const who = {
      ...(pairing !== 'id' && pairing !== 'ticket' && { client }),
      ...(pairing !== 'client' && { [pairing === 'ticket' ? pairing : 'op_id']: id }),
    };
    const asked = { [op]: names[call.f] ?? call.f, ...(hasKeys && { [key]: call.key }) };
    const input = { ...asked, ...(call.argument !== null && { [value]: call.argument }) };
    if (!isEnd) return { ...who, [event]: callWord, ...(isNested ? { input } : input) };
    const hasAnswer =
      call.outcome === 'ok' && (call.argument === null || call.f === 'cas' || kind === 'tally' || kind === 'map');
    const answer = kind === 'tally' && isOld ? Number(call.result) - 1 : (call.result ?? nothing);
    return {
      ...who,
      ...(answerWord === undefined ? { [event]: call.outcome } : { [event]: answerWord, status: call.outcome }),
      ...(repeats && !isNested && asked),
      ...(hasAnswer && (isNested ? { output: { value: answer } } : { [result]: answer })),
    };
  };
  const isGrouped = clock !== undefined && pick([false], [true]);
  const records = calls
    .flatMap((call, at) =>
      (isSilent && call.outcome === 'info' ? [call.start] : [call.start, call.end]).map((time) => ({
        rank: (isGrouped ? (call.process % clients) * 1e6 : 0) + time,
        fields: { ...fieldsOf(call, at, time === call.end), ...(clock && { [clock]: timeOf(time) }) },
      })),
    )
    .sort((a, b) => a.rank - b.rank)
    .map(({ fields }) => fields);
  const meanings = {
    order: 'times',
    nil: 'seen',
    errors: 'fail',
    false: 'absent',
    deleted: 'found',
    unanswered: 'abandoned',
    'failed-cas': 'aborted',
    taken: nothing === null ? 'value' : `empty:${String(nothing).replace(',', '_')}`,
    'field.ticket': 'ignored',
    [`field.${isNested ? 'input.' : ''}path`]: 'key',
    ...((kind === 'map' || kind === 'tally') && {
      [`field.${isNested ? 'output' : result}`]: kind === 'map' || isOld ? 'previous' : 'new',
    }),
  };
  const isClear =
    !['cache', 'tally', 'map'].includes(kind) && !calls.some(({ f, outcome }) => f === 'cas' && outcome === 'fail');
  return { text: textOf(records, format, forms), meanings, isClear };
}

function textOf(records: readonly Fields[], format: string, { json }: Forms): string {
  if (format !== 'csv') return records.map((fields) => `${json(fields, format === 'edn')}\n`).join('');
  const names = [...new Set(records.flatMap(Object.keys))];
  const cellOf = (cell: unknown): string => (cell == null ? '' : `"${typeof cell === 'string' ? cell : json(cell)}"`);
  return [names, ...records.map((fields) => names.map((name) => cellOf(fields[name])))]
    .map((cells) => `${cells.join()}\n`)
    .join('');
}
