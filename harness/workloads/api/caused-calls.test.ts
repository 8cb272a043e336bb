/** Tests which call a request gets for a placeholder such as `{{ask.mail.token}}`. */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { CALL_EVENT } from '../../../histories/outside-calls.ts';
import type { CompanionHost } from '../workload.ts';
import { CausedCalls } from './caused-calls.ts';
import { Ledger } from './ledger.ts';
import { shapesOf } from './shapes.ts';

const shapes = shapesOf({
  ask: { request: 'POST /ask', body: { email: 'U{{user}}@x.test' }, inputs: { user: '1..9' } },
  order: { request: 'POST /orders' },
});

function run() {
  const history: Op[] = [];
  const add = (op: object) => history.push({ index: history.length, time: 0, ...op } as Op);
  let nowNs = 0;
  const waiting: (() => void)[] = [];
  const at = (timeNs: number, fire: () => void) => {
    nowNs = timeNs;
    waiting.shift()?.();
    fire();
    return { cancel() {} };
  };
  const host = { history, clock: { now: () => nowNs, at }, opTimeoutSeconds: 1 } as unknown as CompanionHost;
  const ledger = new Ledger(history);
  const calls = new CausedCalls(['mail', 'charge'], { shapes, ledger, host });
  return {
    /** Happens when a request waits. */
    waiting,
    /** Returns a function that answers it. */
    send(f: string, request: number, inputs = {}) {
      add({ process: request, type: 'invoke', f, value: { request, inputs } });
      return (body = {}) => add({ process: request, type: 'ok', f, value: { request, inputs, status: 200, body } });
    },
    call: (value: object) =>
      add({
        process: 'nemesis',
        type: 'info',
        f: CALL_EVENT,
        value: { call: history.length, outcome: 'ok', ...value },
      }),
    value(placeholder: string, request: number) {
      const answer = ledger.answerTo(request);
      return calls.valueOf(placeholder, answer ? { [answer.name]: answer } : {});
    },
  };
}

const mail = (user: number, token: string) => ({ name: 'mail', recipients: [`u${user}@x.test`], token });

test('a request gets a mail to its address that came after it, and waits for it', async () => {
  const { send, call, value, waiting } = run();
  call(mail(1, 'old'));
  for (const [request, user] of [1, 2, 1].entries()) send('ask', request + 1, { user })();
  for (const one of [mail(2, 'b'), { ...mail(1, 'refused'), outcome: 'fail' }, mail(11, 'other')]) call(one);
  waiting.push(() => call(mail(1, 'a')) + call(mail(1, 'c')));
  const tokens = [];
  for (const request of [1, 2, 3, 1]) tokens.push(await value('ask.mail.token', request));
  expect(tokens).toEqual(['a', 'b', 'c', 'a']);
  await expect(value('ask.mail.code', 1)).rejects.toThrow('{{ask.mail.code}} has no value');
  send('ask', 4, { user: 2 })();
  await expect(value('ask.mail.token', 4)).rejects.toThrow('no mail to an address of ask came in time');
});

test('a quantity of 1 in the call of another order is not taken for the id 1', async () => {
  const { send, call, value, waiting } = run();
  const [first, second] = [send('order', 1), send('order', 2)];
  for (const order of [2, 1]) call({ name: 'charge', body: { order, quantity: 1 }, answer: { id: `ch_${order}` } });
  first({ id: 1 });
  waiting.push(() => second({ id: 2 }));
  expect(await value('order.charge.answer.id', 1)).toBe('ch_1');
  expect(await value('order.charge.answer.id', 2)).toBe('ch_2');
});
