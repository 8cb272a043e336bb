/** Tests which outcomes of a race fit the serial orders, from answers and changed rows. */
import { expect, test } from 'vitest';
import type { Ignored, SentRequest } from '../../../targets/api-definition.ts';
import type { Json, JsonObject } from '../../core/json.ts';
import { shapesOf } from '../../workloads/api/shapes.ts';
import type { Change } from './changes.ts';
import type { TracedStep } from './interleaving.ts';
import { isViolation, ordersFor, SerialModel } from './model.ts';
import { Outcomes, unknownTables } from './outcome.ts';

const SHAPES = shapesOf({ write: { request: 'POST /{{unique}}', unknown: 503 }, read: { request: 'GET /{{unique}}' } });

type Said = readonly [status: number, body?: JsonObject];
/** `n` is another number in each episode, and `inputs` are the unique numbers of the requests in their order. */
type Script = (n: number, inputs: readonly number[]) => { answers?: readonly Said[]; changes?: readonly Change[] };

/** In `0 read a, 1 miss b`, request 0 reads a, and then request 1 tries to change b in vain. */
const stepsOf = (text: string): readonly TracedStep[] =>
  [...text.matchAll(/(\d) ((\w+) ([^,]+))/g)].map(([, request, label = '', verb, place = '']) => ({
    request: Number(request),
    label,
    isEmpty: verb === 'miss',
    access:
      verb === 'run'
        ? 'all'
        : { reads: new Set(verb === 'add' ? [] : place.split('+')), writes: new Set(verb === 'read' ? [] : [place]) },
  }));

/** The places at which the race has a violation. `serial` also gets how many requests run. */
function differences(
  serial: Script,
  raced: Script,
  { ignore = {} as Ignored, name = 'write', steps = '' } = {},
): readonly string[] {
  const outcomes = new Outcomes(SHAPES, ignore, new Set());
  let n = 0;
  const play = (script: Script, order: readonly number[]) => {
    n += 2;
    const all = [0, 1].map((place) => ({ name, inputs: { unique: 100_000 + n + place } }));
    const { answers = [], changes = [] } = script(
      n,
      order.map((place) => 100_000 + n + place),
    );
    const sent = order.map((place, at) => {
      const [status, body = {}] = answers[at] ?? [200];
      const outcome = status < 300 ? 'ok' : status < 500 ? 'fail' : 'unknown';
      return [place, { name, status, outcome, ...(outcome === 'ok' && { body }) } as SentRequest] as const;
    });
    return outcomes.of({ all, sent: new Map(sent), changes, steps: stepsOf(steps) });
  };
  const [model, outcome] = [new SerialModel(new Set()), play(raced, [0, 1])];
  for (const order of [...ordersFor(outcome), ...ordersFor(outcome)]) model.add(order, play(serial, order));
  return (
    model
      .nearest(outcome)
      ?.differences.filter(isViolation)
      .map(({ place }) => place) ?? ['no order']
  );
}

const row = (name: string, before: Json | undefined, after?: Json): Change => ({ kind: 'table', name, before, after });
const key = (name: string, before: Json | undefined, after?: Json): Change => ({ kind: 'key', name, before, after });
const rows = (name: string, n: number, length: number): readonly Change[] =>
  Array.from({ length }, (_, at) => row(name, undefined, { id: n + at, at: `2026-01-01T00:00:0${at}Z` }));
const changing =
  (changes: (n: number, inputs: readonly number[]) => readonly Change[]): Script =>
  (n, inputs) => ({ changes: changes(n, inputs) });
const answering =
  (...answers: readonly Said[]): Script =>
  () => ({ answers });

test('a second row differs, and ids and times do not', () => {
  const [one, two] = [changing((n) => rows('users', n, 1)), changing((n) => rows('users', n, 2))];
  expect(differences(one, one)).toEqual([]);
  expect(differences(one, two)).toContain('new rows of users');
  expect(differences(one, two, { ignore: { tables: ['us*'] } })).toEqual([]);
  expect(unknownTables({ tables: ['us*', 'bills', 'usres'] }, ['users', 'old.bills'])).toEqual(['usres']);
});

test.each(['audit_events', 'public2.LoginLog', 'user_sessions', 'cache'])('the table %s is compared', (name) => {
  const found = differences(
    changing((n) => rows(name, n, 1)),
    changing((n) => rows(name, n, 2)),
  );
  expect(found).toContain(`new rows of ${name}`);
});

test('a shared counter is compared by its change, whatever its name', () => {
  const add = (n: number, by: number, versions: number) => [
    row('totals', { sum: n, lockVersion: n }, { sum: n + by, lockVersion: n + versions }),
  ];
  const serial = changing((n) => add(n, 2, 2));
  const [retried, lost] = [changing((n) => add(n, 2, 3)), changing((n) => add(n, 1, 2))];
  expect(differences(serial, retried)).toEqual(['change of totals.lockVersion']);
  expect(differences(serial, lost)).toEqual(['change of totals.sum']);
  for (const field of ['sum', 'totals.sum'])
    expect(differences(serial, lost, { ignore: { fields: [field] } })).toEqual([]);
  expect(differences(serial, lost, { ignore: { fields: ['other.sum'] } })).toHaveLength(1);
});

test('numbers that vary must still differ from each other', () => {
  const numbered = (step: number) => changing((n) => [0, step].map((at) => row('bills', undefined, { no: n + at })));
  expect(differences(numbered(1), numbered(0))).toEqual(['duplicate bills.no among new rows']);
});

test('a list in Redis is compared by the inputs that it has, whatever its key', () => {
  const list = (items: (inputs: readonly number[]) => readonly number[]) =>
    changing((n, inputs) => [key(`cart:${n}`, '[]', JSON.stringify(items(inputs)))]);
  const [whole, reversed] = [list((all) => all), list((all) => all.toReversed())];
  const doubled = list(([first = 0]) => [first, first]);
  expect(differences(whole, reversed)).toEqual([]);
  expect(differences(whole, doubled)).toEqual(['cart:*[] of changed keys']);
  expect(differences(whole, doubled, { ignore: { keys: ['cart:*'] } })).toEqual([]);
});

test.each([409, 503])('a request with %i may be left out, but only with its rows', (status) => {
  const serial = changing((n, { length }) => [...rows('orders', n, length), ...rows('items', n, length)]);
  const raced =
    (items: number): Script =>
    (n) => ({ answers: [[200], [status]], changes: [...rows('orders', n, 1), ...rows('items', n, items)] });
  expect(differences(serial, raced(1))).toEqual([]);
  expect(differences(serial, raced(2))).not.toEqual([]);
});

test('a listed 5xx may have happened, a refusal may not, and another 5xx is an error', () => {
  const serial = changing((n, { length }) => rows('orders', n, length));
  const raced =
    (status: number): Script =>
    (n) => ({ answers: [[200], [status]], changes: rows('orders', n, 2) });
  expect(differences(serial, raced(503))).toEqual([]);
  expect(differences(serial, raced(500))).toEqual(['status']);
  expect(differences(serial, raced(409))).not.toEqual([]);
});

test('a rate limit may count a refused request', () => {
  const counted = (n: number, by: number) => [key('rate:all', `${n}`, `${n + by}`)];
  const serial = changing((n, { length }) => [...rows('orders', n, length), ...counted(n, length)]);
  const raced: Script = (n) => ({ answers: [[200], [409]], changes: [...rows('orders', n, 1), ...counted(n, 2)] });
  const won = '0 change rate:all, 0 change orders, 1 miss orders';
  expect(differences(serial, raced, { steps: `1 change rate:all, 1 read orders, ${won}` })).toEqual([]);
  // After a stale read, the same write is work that the refusal has not undone.
  expect(differences(serial, raced, { steps: `1 read orders, 1 change rate:all, ${won}` })).not.toEqual([]);
});

test('a cache may be empty or filled twice, but not stale', () => {
  const cached = (price: string) => changing((n) => [{ ...key(`cache:item:${n}`, undefined, price), expires: true }]);
  expect(differences(cached('7'), () => ({}))).toEqual([]);
  expect(differences(cached('7'), cached('6'))).toEqual(['cache:item:* of new keys']);
  const [miss, hit]: readonly [Said, Said] = [
    [200, { from: 'db' }],
    [200, { from: 'cache' }],
  ];
  expect(differences(answering(miss, hit), answering(miss, miss), { steps: '0 read a, 1 read a' })).toEqual([]);
});

test('a key with a lifetime may be lost or expire, but not survive its deletion', () => {
  const gone = (isDeleted: boolean) =>
    changing((n) => [{ kind: 'key', name: `session:${n}`, before: 'ann', expires: true, isDeleted }]);
  const back = { steps: '0 read session:1, 1 add session:1, 0 add session:1' };
  const found = ['deleted keys of session:* that come back'];
  expect(differences(gone(true), () => ({}), back)).toEqual(found);
  expect(differences(gone(false), () => ({}), back)).toEqual([]);
  expect(differences(gone(true), gone(false), back)).toEqual([]);
  expect(differences(() => ({}), gone(true), back)).toEqual([]);
  const refill = { steps: '1 add session:1, 0 miss session:1, 0 read users, 0 add session:1' };
  expect(differences(gone(true), () => ({}), refill)).toEqual([]);
  const orGuest: Script = (n, [first = 0]) =>
    first % 2 ? gone(true)(n, [first]) : { changes: [{ ...key(`session:${n}`, 'ann', 'guest'), expires: true }] };
  expect(differences(orGuest, () => ({}), back)).toEqual(found);
});

test.each([
  [true, '0 read s:1, 1 change s:1, 0 miss s:2, 0 add s:1'],
  [true, '0 read s:1+s:2, 1 change s:1, 0 add s:1'],
  [true, '0 read s:1, 1 run script, 0 add s:1'],
  [true, '0 read s:1, 1 change s:1, 0 run script'],
  [true, '0 change s:1, 1 change s:1, 0 run script'],
  [true, '0 change s:1, 1 change s:1, 0 run script, 0 read s:1'],
  [true, '0 change s:1, 1 read s:1, 1 change s:1, 0 run script'],
  [false, '1 change s:1, 0 read s:1+s:2, 0 change s:1, 1 run script'],
  [false, '1 change s:1, 0 run script, 1 run script, 0 miss s:1, 0 add s:1'],
  [false, '1 change s:1, 0 read s:1, 0 add s:1, 1 run script'],
  [false, '1 change s:1, 0 miss s:1, 0 add s:1, 1 change s:2'],
  [false, '1 change s:1, 0 miss s:1, 0 add s:1, 1 run script'],
  [false, '1 change s:1, 0 read s:1+s:2, 1 change s:2, 1 run script, 0 add s:1, 0 run script'],
  [false, '0 read s:1, 1 change s:1, 0 miss s:1, 0 add s:1'],
])('a deleted key is written back (%s) in: %s', (isBack, steps) => {
  const deleted = changing((n) => [{ ...key(`s:${n}`, 'ann'), expires: true, isDeleted: true }]);
  expect(differences(deleted, () => ({}), { steps })).toHaveLength(isBack ? 1 : 0);
});

test('a write may answer with what its rival wrote, but two cannot both be the first', () => {
  const counts = (...all: readonly number[]) => answering(...all.map((items): Said => [200, { items }]));
  const steps = '0 add a, 1 add a, 0 read a, 1 read a';
  expect(differences(counts(1, 2), counts(2, 2), { steps })).toEqual([]);
  expect(differences(counts(1, 2), counts(1, 1), { steps })).toEqual(['body.items']);
  expect(differences(counts(1, 2), counts(1, 1), { ignore: { fields: ['write.body.items'] } })).toEqual([]);
  expect(differences(counts(1, 2), counts(2, 2), { steps: '0 read a, 1 add a, 0 read a' })).toEqual(['body.items']);
  expect(differences(answering([200], [409]), answering([200], [200]))).toEqual(['status']);
  const ignore = { fields: ['write.status'] };
  expect(differences(answering([200], [409]), answering([200], [200]), { ignore })).toEqual([]);
});

test.each([
  ['0 add a, 1 change a, 0 read a', 'add', []],
  ['0 add a, 0 read a, 1 change a', 'add', ['body.items']],
  ['0 read a, 1 change a, 0 read a', 'add', ['body.items']],
  ['0 add b, 0 read a, 1 change a, 0 read a', 'add', ['body.items']],
  ['0 add a, 1 read a, 0 read a', 'add', ['body.items']],
  ['0 add a, 1 change a, 0 read a', 'clear', ['body.items']],
])('after %s, an answer to %s that no serial order gives', (statements, name, expected) => {
  const outcomeOf = (items: number) => {
    const first = { name, status: 200, outcome: 'ok', body: { items } };
    const sent = [first, { ...first, name: 'clear', body: {} }] as unknown as readonly SentRequest[];
    return new Outcomes(SHAPES, {}, new Set()).of({
      all: [],
      sent: new Map(sent.entries()),
      changes: [],
      steps: stepsOf(statements),
    });
  };
  const model = new SerialModel(new Set());
  model.add([0, 1], outcomeOf(2));
  model.add([1, 0], outcomeOf(1));
  const nearest = model.nearest(outcomeOf(0));
  expect(nearest?.differences.filter(isViolation).map(({ place }) => place)).toEqual(expected);
});
