import { expect, test } from 'vitest';
import { mayContain } from './race-list.ts';

test.each([
  ['data of pay: wallets.n', 'data of pay: wallets.n', true],
  ['data of pay: wallets.credit, wallets.n', 'data of pay: wallets.n', true],
  ['data of pay: wallets.n', 'data of pay: wallets.credit, wallets.n', true],
  ['data of pay: audit', 'answer of pay: body', true],
  ['data of pay: wallets.n', 'data of pay, refund: wallets.n', true],
  ['data of pay: wallets.credit', 'data of pay: wallets.n', false],
  ['data of refund: wallets.n', 'data of pay: wallets.n', false],
  ['answer of pay: body', 'data of pay: wallets.n', false],
])('whether "%s" may contain "%s": %s', (now, earlier, expected) => {
  expect(mayContain(now, earlier)).toBe(expected);
});
