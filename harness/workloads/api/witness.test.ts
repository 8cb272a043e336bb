import { expect, test } from 'vitest';
import type { SentRequest } from '../../../targets/api-definition.ts';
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
