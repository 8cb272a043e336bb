import { expect, test } from 'vitest';
import { randomOf } from '../core/random.ts';
import { drawnOf, shapesOf } from '../workloads/api/shapes.ts';
import { Groups } from './groups.ts';

const shapes = shapesOf({
  cart: { request: 'POST /carts' },
  book: { request: 'POST /carts/{{cart.body.id}}/seats/{{seat}}', inputs: { seat: '5..7' } },
  pay: { request: 'POST /bookings/{{book.body.id}}', headers: { key: '{{key}}' }, retry: 1 },
  empty: { request: 'DELETE /carts/{{cart.body.id}}' },
});
const [, book, pay, empty] = shapes;
if (!book || !pay || !empty) throw new Error('a request is missing');

test('each episode has new keys, and new seats only once these get used up', () => {
  const groups = new Groups(shapes, randomOf(1));
  const group = groups.of([pay, pay], 'meeting');
  const inputsOf = (first: number, name: string) => {
    const { before, racing } = groups.fresh(group, first);
    return [...before, ...racing].flatMap(({ value }) => value.inputs[name] ?? []);
  };
  expect([inputsOf(10, 'key'), inputsOf(20, 'key')]).toEqual([Array(2).fill('key-14'), Array(2).fill('key-24')]);
  expect(inputsOf(30, 'seat')).toEqual(inputsOf(40, 'seat'));
  expect([groups.rotateValues(group), groups.rotateValues(group)]).toEqual([true, false]);
  expect([50, 60, 70, 80].map((first) => inputsOf(first, 'seat').join())).toEqual(['5,5', '6,6', '7,7', '5,5']);
});

test('a request is never prepared by one that needs it first', () => {
  const groups = new Groups(shapes, randomOf(1));
  expect(groups.related(book)).toEqual([empty]);
  groups.preparers.set(empty, pay);
  expect(groups.related(book)).toEqual([]);
});

test('requests on one object also meet with different values', () => {
  const groups = new Groups(shapes, randomOf(1)).all(2, 'varied');
  expect(groups.map(({ name }) => name)).toEqual(['book and book with different values']);
  const racing = groups.flatMap((group) => group.racing.map(({ value }) => value));
  expect(new Set(racing.map(({ inputs }) => inputs.seat)).size).toBe(2);
  expect(racing.map(({ uses }) => uses)).toEqual([{ cart: 1 }, { cart: 1 }]);
});

test('different users meet on a fresh shared object, which a third one has made', () => {
  const all = shapesOf({
    tenant: { request: 'POST /tenants', once: true },
    login: { request: 'POST /{{tenant.body.id}}/login/{{name}}', inputs: { name: ['ann', 'bob', 'cy'] } },
    show: { request: 'POST /shows', after: 'login', shared: true },
    hold: { request: 'POST /{{show.body.id}}/{{seat}}/{{key}}', after: 'login', inputs: { seat: '1..99' } },
    buy: { request: 'POST /buy', after: 'hold' },
  });
  const groups = new Groups(drawnOf(all), randomOf(1));
  const [first] = groups.all(2, 'sharing');
  expect(first?.name).toBe('buy and buy of different users');
  const before = first ? groups.fresh(first, 10).before : [];
  const named = (name: string) => before.filter(({ f }) => f === name).map(({ value }) => value);
  const kinds = (values: readonly unknown[]) => new Set(values).size;
  const [holds, [show]] = [named('hold'), named('show')];
  expect(named('login').map(({ uses }) => uses)).toEqual(Array(3).fill({ tenant: 1 }));
  expect(kinds(named('login').map(({ inputs }) => inputs.name))).toBe(3);
  expect(kinds([show, ...holds].map((one) => one?.uses?.login))).toBe(3);
  expect(holds.map(({ uses }) => uses?.show)).toEqual([show?.request, show?.request]);
  expect(['seat', 'key'].map((input) => kinds(holds.map(({ inputs }) => inputs[input])))).toEqual([1, 2]);
});
