/** The requests of an operator, which all use the endpoint of the nemeses. */
import { expect, test } from 'vitest';
import type { OperatorContext } from '../definition.ts';
import type { Runtime } from '../runtime.ts';
import { ClientCodec, ManualRuntime } from '../testing/replication-runtime.ts';
import type { ClientMessage } from './messages.ts';
import { operatorOf } from './operator.ts';
import { type RegisterTypes, registers } from './registers.ts';

test('a late answer to an earlier request does not end the next one', async () => {
  const codec = new ClientCodec(registers.codec);
  const runtime = new ManualRuntime<ClientMessage<RegisterTypes>>({ self: 'nemesis', peers: ['n1', 'n2'], codec });
  const operator = operatorOf<RegisterTypes>(codec);
  const change = (nodes: readonly string[]) => {
    const outcome = operator.changeMembers?.({ runtime: runtime as Runtime, node: 'n1' } as OperatorContext, nodes);
    const message = runtime.takeSent()[0]?.message;
    if (message?.type !== 'operate') throw new Error('the operator sent no request');
    const answer = (isDone: boolean) => runtime.deliver('n1', { type: 'begun', sequence: message.sequence, isDone });
    return { outcome, answer };
  };
  const first = change(['n1']);
  first.answer(true);
  const second = change(['n1', 'n2']);
  first.answer(true);
  second.answer(false);
  expect([await first.outcome, await second.outcome]).toEqual([true, false]);
});
