/** The messages of a service get their requests and lines. attribution.slow.test.ts has all ways to send them. */
import { expect, test } from 'vitest';
import { attributedIn, expectNoneWrong, runSenders } from '../../../testing/explain/services.ts';

test('a message of fetch has its request, its line and the line of the caller, and recording does not change the run', async () => {
  const { records, hash } = await runSenders('fetch');
  const messages = attributedIn(records);
  expect(expectNoneWrong(messages)).toBe(1);
  expect(new Set(messages.map(({ code }) => code[1]))).toEqual(new Set(['await send(value); // calls']));
  expect(await runSenders('fetch', { isRecorded: false })).toEqual({ records: [], hash });
}, 60_000);

test('a request that works off a queue does not get the messages of the others', async () => {
  expect(expectNoneWrong(attributedIn((await runSenders('drain')).records))).toBeLessThan(1);
}, 60_000);
