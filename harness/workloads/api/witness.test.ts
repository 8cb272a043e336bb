import { expect, test } from 'vitest';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { shapesOf } from './shapes.ts';
import { witnessOf } from './witness.ts';

const sent = (request: number, name: string, id: number | string, earlier = {}) =>
  ({ request, operation: request, name, outcome: 'ok', inputs: {}, body: { id }, earlier }) as unknown as SentRequest;

const [coupon, other] = [sent(1, 'create', 12), sent(2, 'create', 14)];

test.each([
  ['two tables have the same serial id', 12, [coupon, other, sent(3, 'redeem', 12, { create: other })], true],
  ['a request returns the id of the one that it uses', 12, [coupon, sent(3, 'redeem', 12, { create: coupon })], false],
  ['two kinds return the same long id', 'a1b2c3d4', [sent(1, 'pay', 'a1b2c3d4'), sent(2, 'find', 'a1b2c3d4')], false],
])('knows whether the requests of a row are certain if %s', (_, id, requests, isAmbiguous) => {
  const witness = witnessOf({ row: { id }, operations: [], isMissed: false }, requests, []);
  expect(witness).toMatchObject({ requests, isAmbiguous });
});

const shapes = shapesOf({
  create: { request: 'POST /plans', body: { name: 'plan of {{user}}' }, inputs: { user: '1..9' } },
  apply: { request: 'POST /graphql', body: { query: '{ apply(code: "C{{coupon}}") }' }, inputs: { coupon: '1..9' } },
});
const history = [
  { ...sent(1, 'create', 26), inputs: { user: 7 } },
  { ...sent(2, 'apply', 3), inputs: { coupon: 5 } },
  { ...sent(3, 'create', 2), inputs: { user: 8 } },
  { ...sent(4, 'apply', 4), inputs: { coupon: 6 } },
];

test.each([
  [{ couponCodes: 'C5' }, 'shared', [2]],
  [{ name: 'plan of 8' }, 'exact', [3]],
  [{ plan: 26, count: 2 }, 'exact', [1]],
  [{ voucher: 3 }, 'loose', [1, 2, 3, 4]],
  [{ count: 2 }, 'none', [1, 2, 3, 4]],
])('finds the requests of %o in their rendered text and their answers', (row, match, numbers) => {
  const witness = witnessOf({ row, operations: [], isMissed: false }, history, shapes);
  expect([witness.match, witness.requests.map(({ request }) => request)]).toEqual([match, numbers]);
});

test('finds the requests of a row that has the number of the request that they use', () => {
  const uses = [sent(3, 'redeem', 7, { create: other }), sent(4, 'redeem', 8, { create: coupon })];
  const witness = witnessOf({ row: { create: 2 }, operations: [], isMissed: false }, [coupon, other, ...uses], []);
  expect([witness.match, witness.requests.map(({ request }) => request)]).toEqual(['exact', [2, 3]]);
});
