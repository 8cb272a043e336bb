import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { CALL_EVENT } from '../../../histories/outside-calls.ts';
import { apiProblems } from '../../definitions/fields/api-checks.ts';
import { mailOf } from '../../environments/outside/contents.ts';
import { guessesOf } from './guessed-values.ts';
import { shapeOf } from './shapes.ts';

const TOKEN = 'Zx81kq0PbWn3Ad7Yt2aa';
const TEXT = `Sign-in on 3 May 2031. Your code is 483920. https://a.test/verify/${TOKEN} https://a.test/unsubscribe?token=zzzz`;
const mailWith = (text: string) => mailOf(`Content-Type: text/plain\r\n\r\n${text}`);

test('a mail has all candidates, and the guesses of the releases', () => {
  expect(mailWith(TEXT)).toMatchObject({
    code: '2031',
    codes: ['2031', '483920'],
    token: 'zzzz',
    tokens: [TOKEN, 'zzzz'],
  });
});

test.each([
  ['code', TEXT, ['{{ask.mail.codes.0}} (4 digits, taken), {{ask.mail.codes.1}} (6 digits)']],
  ['token', TEXT, ['{{ask.mail.tokens.0}} (/verify/*), {{ask.mail.tokens.1}} (/unsubscribe?token=*, taken)']],
  ['link', TEXT, ['{{ask.mail.links.0}} (/verify/*), {{ask.mail.links.1}} (/unsubscribe?token=*, taken)']],
  ['codes.1', TEXT, []],
  ['tokens.0', TEXT, []],
  ['query.token', TEXT, []],
  ['code', '483920, again: 483920', []],
])('the candidates for %s are named if it is a guess', (field, text, expected) => {
  const requests = { ask: { request: 'POST /ask' }, use: { request: `POST /{{ask.mail.${field}}}` } };
  const value = { name: 'mail', ...mailWith(text) };
  const history: Op[] = [{ index: 0, time: 0, process: 'nemesis', type: 'info', f: CALL_EVENT, value }];
  expect([
    ...apiProblems({ name: 'it', requests, outside: { 'a.test': 'mail' }, rules: { it: { never: () => [] } } }),
  ]).toEqual([]);
  expect(guessesOf(shapeOf('use', requests.use, requests), history).map((one) => one.split(' among ')[1])).toEqual(
    expected,
  );
});
