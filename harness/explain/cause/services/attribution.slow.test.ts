/** No way to send a message gives it to the wrong request or line, or changes the run that is recorded. */
import { expect, test } from 'vitest';
import { attributedIn, expectNoneWrong, runSenders } from '../../../testing/explain/services.ts';

test.each(['retry', 'agent', 'socket', 'pipeline', 'websocket'])('knows all messages of: %s', async (way) => {
  const { records, hash } = await runSenders(way);
  const messages = attributedIn(records);
  expect(expectNoneWrong(messages)).toBe(1);
  expect(messages.filter(({ code }) => code.length === 0)).toEqual([]);
  expect((await runSenders(way, { isRecorded: false })).hash).toBe(hash);
});

test.each(['forget', 'forget-others', 'forget-refused', 'limit', 'lock', 'debounce', 'interval', 'driver'])(
  'does not guess if one request sends for others: %s',
  async (way) => {
    expect(expectNoneWrong(attributedIn((await runSenders(way)).records))).toBeLessThan(1);
  },
);
