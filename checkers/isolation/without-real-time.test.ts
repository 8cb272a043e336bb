import { expect, test } from 'vitest';
import { decodeHistory } from '../../histories/index.ts';
import { checkTransactions } from './check.ts';

const event = (process: number, type: string, value: string) =>
  `{:process ${process} :type :${type} :f :txn :value ${value}}`;
const [APPEND, READ] = ['[[:append 1 5]]', '[[:r 1 []]]'];

test.each([
  ['only completions', [event(0, 'ok', APPEND), event(1, 'ok', READ)], 'unknown'],
  [
    'a read after the append',
    [event(0, 'invoke', APPEND), event(0, 'ok', APPEND), event(1, 'invoke', '[[:r 1 nil]]'), event(1, 'ok', READ)],
    false,
  ],
  [
    'a read during the append',
    [event(0, 'invoke', APPEND), event(1, 'invoke', '[[:r 1 nil]]'), event(0, 'ok', APPEND), event(1, 'ok', READ)],
    true,
  ],
])('transactions with %s are serializable, but not always strictly', (_what, lines, isStrict) => {
  const { levels } = checkTransactions(decodeHistory(lines.join('\n'), 'history.edn').history);
  expect([levels.serializable, levels['strict-serializable']]).toEqual([true, isStrict]);
});
