import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { OldExchanges } from './old-exchanges.ts';

test('an exchange is a request, and the next two messages for each peer that was asked', () => {
  const exchanges = new OldExchanges();
  const [request, ...later] = [0, 1, 2, 3].map((id) => Object({ id }));
  exchanges.begin('n1', [request], 1);
  for (const message of later) for (const node of ['n1', 'n2']) exchanges.add(node, message);
  expect(exchanges.draw('n1', randomOf(1))).toEqual([{ id: 0 }, { id: 1 }, { id: 2 }]);
  expect(exchanges.draw('n2', randomOf(1))).toEqual([]);
});
