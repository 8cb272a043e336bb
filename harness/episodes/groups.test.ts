import { expect, test } from 'vitest';
import { randomOf } from '../core/random.ts';
import { shapesOf } from '../workloads/api/shapes.ts';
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
