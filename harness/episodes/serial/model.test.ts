/** Tests which outcomes of a race fit the serial orders, from answers and changed rows. */
import { expect, test } from 'vitest';
import type { Ignored, SentRequest } from '../../../targets/api-definition.ts';
import type { Json, JsonObject } from '../../core/json.ts';
import { shapesOf } from '../../workloads/api/shapes.ts';
import type { RacedStep } from '../race.ts';
import type { Change } from './copy.ts';
import { entriesFor, withEntries } from './ignore.ts';
import { type Difference, ordersFor, SerialModel } from './model.ts';
import { Outcomes, unknownTables } from './outcome.ts';

const SHAPES = shapesOf({ write: { request: 'POST /{{unique}}', unknown: 503 }, read: { request: 'GET /{{unique}}' } });

type Said = readonly [status: number, body?: JsonObject];
/** `n` is another number in each episode, and `inputs` are the unique numbers of the requests in their order. */
type Script = (n: number, inputs: readonly number[]) => { answers?: readonly Said[]; changes?: readonly Change[] };

/** Such as `0 1 0`: the requests whose statements pass. */
const stepsOf = (text: string): readonly RacedStep[] =>
  text.split(' ').map((one) => ({ request: Number(one), access: 'all' }));

function compare(
  serial: Script,
  raced: Script,
  { ignore = {} as Ignored, name = 'write', steps = '0 1 0 1', sequenced = new Set<string>() } = {},
): readonly Difference[] {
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
  const [model, outcome] = [new SerialModel(new Set(), ignore, sequenced), play(raced, [0, 1])];
  for (const order of [...ordersFor(outcome), ...ordersFor(outcome)]) model.add(order, play(serial, order));
  model.addIntermediate(outcome);
  return model.nearest(outcome)?.differences ?? expect.unreachable('no order');
}

/** The places at which the race has a violation. `serial` also gets how many requests run. */
const differences = (...all: Parameters<typeof compare>): readonly string[] =>
  compare(...all).map(({ place }) => place);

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

test('after fresh starts, a gap in a sequence is no difference, but a wrong reference is', () => {
  const made = (id: number, role: number) =>
    changing(() => [
      row('roles', undefined, { id: 1 }),
      row('roles', undefined, { id }),
      row('users', undefined, { role }),
    ]);
  const sequenced = new Set(['roles.id']);
  expect(differences(made(2, 2), made(3, 3), { sequenced })).toEqual([]);
  expect(differences(made(2, 2), made(3, 1), { sequenced })).toEqual(['users.role of new rows']);
  expect(differences(made(2, 2), made(3, 3))).toContain('roles.id of new rows');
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

test.each([
  ['9007199254740993', '9007199254740994', '9007199254740995'],
  ['0.5', '0.50000001', '0.50000002'],
  ['7', '7.000000000000000001', '7.000000000000000002'],
])('the step of a counter from %s to %s is exact', (from, one, two) => {
  const to = (sum: string) => changing(() => [row('totals', { sum: from }, { sum })]);
  expect(differences(to(two), to(one))).toContain('change of totals.sum');
});

test('a changed key or table that was not read is named, unless it is ignored', () => {
  const outcomes = new Outcomes(SHAPES, { keys: ['cache:*'], tables: ['events_1'] }, new Set());
  const changes = [
    key('cart:7', undefined),
    key('cache:7', undefined),
    { ...row('events', undefined), partition: 'events_1' },
  ];
  outcomes.of({
    all: [],
    sent: new Map(),
    changes: changes.map((change) => ({ ...change, unread: 'is odd: mend it' })),
  });
  expect([...outcomes.unread.values()]).toEqual([
    'the key cart:* has changed, and is odd: mend it, or name it under ignore.keys',
  ]);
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

test('elements of a list that move are compared by their old positions', () => {
  const moved = (...to: readonly number[]) =>
    changing((n) => [row('lists', { songs: [n, n + 1, n + 2] }, { songs: to.map((at) => n + at) })]);
  expect(differences(moved(2, 1, 0), moved(2, 1, 0))).toEqual([]);
  expect(differences(moved(2, 1, 0), moved(2, 0, 1))).toEqual(['lists.songs[] (order) of changed rows']);
  expect(differences(moved(2, 1, 0), moved(2, 0, 1), { ignore: { fields: ['lists.songs (order)'] } })).toEqual([]);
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

const states = (...all: readonly string[]) =>
  changing((n) => all.map((state, at) => row('payments', undefined, { id: n + at, amount: 60, state })));
const cached = (price: string) => changing((n) => [{ ...key(`item:${n}`, undefined, price), expires: true }]);
const gone = (isDeleted: boolean) => changing((n) => [{ ...key(`item:${n}`, 'ann'), expires: true, isDeleted }]);
const counts = (...all: readonly number[]) => answering(...all.map((items): Said => [200, { items }]));
const card = (tries: number, bonus: number) => changing(() => [row('cards', { tries: 0, bonus: 0 }, { tries, bonus })]);
const call = (name: string) => changing(() => [{ kind: 'call', name, after: { path: '/' } }]);
const list = (...items: readonly number[]) => answering([200, { items }]);
const nothing: Script = () => ({});

test.each<[Ignored, serial: Script, raced: Script, worse: Script]>([
  [{ extraRows: ['payments.state=declined'] }, states('done'), states('done', 'declined'), states('done', 'done')],
  [{ extraRows: ['payments.state=declined'] }, states('done'), states('done', 'declined'), states('void', 'declined')],
  [{ fields: ['payments.state'] }, states('done'), states('void'), states('done', 'done')],
  [{ fields: ['cards.tries'] }, card(2, 2), card(3, 2), card(3, 3)],
  [{ fields: ['write.body.items'] }, counts(1, 2), counts(2, 2), answering([200], [201])],
  [{ fields: ['write.body.items.length', 'write.body.items'] }, list(1), list(1, 2), answering([201])],
  [{ missing: ['item:*'] }, cached('7'), nothing, cached('6')],
  [{ missing: ['item:*'] }, nothing, gone(true), cached('6')],
  [{ missing: ['payments'] }, states('a', 'b'), states('a'), states('c')],
  [{ keys: ['item:*'] }, gone(true), nothing, states('done')],
  [{ keys: ['item:*'] }, nothing, cached('7'), states('done')],
  [{ tables: ['payments'] }, states('a'), states('b', 'c'), cached('7')],
  [{ calls: ['token'] }, nothing, call('token'), call('charge')],
  [{ statuses: ['write.204'] }, answering([204], [404]), answering([204], [204]), answering([204], [500])],
  [{ statuses: ['write.502'] }, nothing, answering([200], [502]), answering([200], [500])],
])('%j is offered for a difference, and allows no worse one (%#)', (ignore, serial, raced, worse) => {
  const offered = entriesFor(compare(serial, raced)).map(([entry]) => entry);
  expect(withEntries({}, offered)).toEqual(ignore);
  expect(differences(serial, raced, { ignore })).toEqual([]);
  expect(differences(serial, worse, { ignore })).not.toEqual([]);
});

test('a pending state may be allowed without a skewed read of the same field', () => {
  const [serial, raced, ignore] = [counts(1, 1), counts(1, 5), { pending: ['write.*'] }];
  expect(compare(serial, raced, { steps: '0 1 0' })).toMatchObject([{ kind: 'intermediate' }]);
  expect(differences(serial, raced, { steps: '0 1 0', ignore })).toEqual([]);
  expect(differences(serial, raced, { steps: '1 0 1', ignore })).toEqual(['body.items']);
});

test('a key may expire, but not have a wrong value', () => {
  const brief = (price: string) =>
    changing(() => [{ ...key('item', undefined, price), expires: true, endsSoon: true }]);
  expect(differences(brief('7'), nothing)).toEqual([]);
  expect(differences(nothing, brief('7'))).toEqual([]);
  expect(differences(brief('7'), brief('6'))).toEqual(['item of new keys']);
  expect(differences(gone(false), nothing)).toEqual([]);
  expect(differences(nothing, gone(false))).toEqual([]);
});

test('the field status leaves out all answers to a request', () => {
  const ignore = { fields: ['write.status'] };
  expect(differences(answering([200], [409]), answering([200], [200]), { ignore })).toEqual([]);
});

test.each([
  [['leader', 'guest'], true],
  [['leader', 'guest', 'guest'], true],
  [['leader', 'guest', 'host'], false],
])('after requests in a row have written %j, the column is compared: %s', (roles, isCompared) => {
  const [outcomes, model] = [new Outcomes(SHAPES, {}, new Set()), new SerialModel(new Set(), {})];
  const runs = roles.map((role) =>
    outcomes.of({ all: [], sent: new Map(), changes: [row('members', undefined, { role })] }),
  );
  model.addSuccessive(runs);
  expect(runs.flatMap(({ facts }) => [...facts]).every(([id, fact]) => model.compares(id, fact))).toBe(isCompared);
});
