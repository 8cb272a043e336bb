/** What rules and stored files get of a call to a stand-in. */
import { expect, test } from 'vitest';
import { callsIn } from '../../../histories/outside-calls.ts';
import { hiddenHistory } from '../storing/hidden-run.ts';
import { eventOfCall } from './outside-calls.ts';

test('rules get the credential headers of a call, and stored files do not', () => {
  const headers = { authorization: 'Bearer key-of-a-test', 'x-session-id': '17' };
  const event = eventOfCall({ call: 1, name: 'charge', host: 'pay.example', node: 'api', outcome: 'ok', headers });
  const history = [{ index: 0, time: 0, process: 'nemesis', type: 'info', ...event } as const];
  expect(callsIn(history)[0]?.headers).toEqual(headers);
  expect(callsIn(hiddenHistory(history, []))[0]?.headers?.authorization).toMatch(/^Bearer \{\{token\.\w+\}\}$/);
});
