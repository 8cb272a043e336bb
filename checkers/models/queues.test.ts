import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Operation } from '../../histories/op.ts';
import type { Element, PriorityQueueOps, QueueOps, StackOps } from '../../histories/vocabularies.ts';
import { testRules } from '../testing/models/rules.ts';
import { type Line, operationsFrom } from '../testing/operations.ts';
import { fifoQueue, priorityQueue, stack, UnorderedReplayer, unorderedQueue } from './queues.ts';

const enqueue = (value: Element): Line<QueueOps> => ['enqueue', { value }, { value }, 0, 1];
const dequeue = (value: Element | null): Line<QueueOps> => ['dequeue', {}, { value }, 0, 1];

testRules(fifoQueue, [
  [[], dequeue(null), ['[]'], 'dequeue -> empty'],
  [[], dequeue(1), [], 'dequeue -> 1'],
  [[enqueue(1)], enqueue(2), ['[1 2]'], 'enqueue 2'],
  [[enqueue(1), enqueue(2)], dequeue(1), ['[2]'], 'dequeue -> 1'],
  [[enqueue(1), enqueue(2)], dequeue(2), [], 'dequeue -> 2'],
  [[enqueue(1)], dequeue('1'), [], 'dequeue -> "1"'],
  [[enqueue(1)], dequeue(null), [], 'dequeue -> empty'],
  [[enqueue(1), enqueue(2), dequeue(1)], enqueue(1), ['[2 1]'], 'enqueue 1'],
  [[enqueue(1)], ['enqueue', { key: 'k', value: 'x' }, undefined, 0], ['[1 "x"]'], 'enqueue k "x" -> ?'],
  [[enqueue(1), enqueue(2)], ['dequeue', {}, undefined, 0], ['[2]'], 'dequeue -> ?'],
  [[], ['dequeue', {}, undefined, 0], [], 'dequeue -> ?'],
]);

const insert = (value: number): Line<PriorityQueueOps> => ['insert', { value }, { value }, 0, 1];
const poll = (value: number | null): Line<PriorityQueueOps> => ['poll', {}, { value }, 0, 1];

testRules(priorityQueue, [
  [[], poll(null), ['[]'], 'poll -> empty'],
  [[], poll(1), [], 'poll -> 1'],
  [[insert(10)], insert(9), ['[9 10]'], 'insert 9'],
  [[insert(10), insert(9)], poll(9), ['[10]'], 'poll -> 9'],
  [[insert(10), insert(9)], poll(10), [], 'poll -> 10'],
  [[insert(1), insert(1)], poll(1), ['[1]'], 'poll -> 1'],
  [[insert(1)], poll(null), [], 'poll -> empty'],
  [[insert(2)], ['insert', { key: 'k', value: -1.5 }, undefined, 0], ['[-1.5 2]'], 'insert k -1.5 -> ?'],
  [[insert(2), insert(1)], ['poll', {}, undefined, 0], ['[2]'], 'poll -> ?'],
  [[], ['poll', {}, undefined, 0], [], 'poll -> ?'],
]);

const push = (value: Element): Line<StackOps> => ['push', { value }, { value }, 0, 1];
const pop = (value: Element | null): Line<StackOps> => ['pop', {}, { value }, 0, 1];

testRules(stack, [
  [[], pop(null), ['[]'], 'pop -> empty'],
  [[], pop(1), [], 'pop -> 1'],
  [[push(1)], push(2), ['[1 2]'], 'push 2'],
  [[push(1), push(2)], pop(2), ['[1]'], 'pop -> 2'],
  [[push(1), push(2)], pop(1), [], 'pop -> 1'],
  [[push(1)], pop('1'), [], 'pop -> "1"'],
  [[push(1)], pop(null), [], 'pop -> empty'],
  [[push(1)], ['push', { key: 'k', value: 'x' }, undefined, 0], ['[1 "x"]'], 'push k "x" -> ?'],
  [[push(1), push(2)], ['pop', {}, undefined, 0], ['[1]'], 'pop -> ?'],
  [[], ['pop', {}, undefined, 0], [], 'pop -> ?'],
]);

testRules(unorderedQueue, [
  [[], dequeue(null), ['[]'], 'dequeue -> empty'],
  [[enqueue(2)], enqueue(1), ['[1 2]'], 'enqueue 1'],
  [[enqueue(1)], enqueue(1), ['[1 1]'], 'enqueue 1'],
  [[enqueue(1), enqueue(2)], dequeue(2), ['[1]'], 'dequeue -> 2'],
  [[enqueue(1), enqueue(1)], dequeue(1), ['[1]'], 'dequeue -> 1'],
  [[enqueue(1)], dequeue(2), [], 'dequeue -> 2'],
  [[enqueue(1)], dequeue('1'), [], 'dequeue -> "1"'],
  [[enqueue(1)], dequeue(null), [], 'dequeue -> empty'],
  [[enqueue(1)], ['enqueue', { value: 'x' }, undefined, 0], ['[1 "x"]'], 'enqueue "x" -> ?'],
  [[enqueue(1), enqueue(2), enqueue(2)], ['dequeue', {}, undefined, 0], ['[2 2]', '[1 2]'], 'dequeue -> ?'],
  [[], ['dequeue', {}, undefined, 0], [], 'dequeue -> ?'],
]);

const value = fc.constantFrom(1, 2, 3);
const put = value.map((it): Line<QueueOps> => ['enqueue', { value: it }, { value: it }, 0, 1]);
const take = value.map((it): Line<QueueOps> => ['dequeue', {}, { value: it }, 0, 1]);
const empty = fc.constant<Line<QueueOps>>(['dequeue', {}, { value: null }, 0, 1]);
const claim = fc.constant<Line<QueueOps>>(['dequeue', {}, undefined, 0]);
const line = fc.oneof(
  { weight: 5, arbitrary: put },
  { weight: 2, arbitrary: take },
  { weight: 2, arbitrary: claim },
  empty,
);

function replayed(operations: readonly Operation<QueueOps>[]): boolean {
  const replayer = new UnorderedReplayer();
  return operations.every((operation) => replayer.apply(operation));
}

test('the replayer of unordered queues agrees with step, with dequeues of unknown outcome', async () => {
  const seen = { illegal: 0, behindClaims: 0 };
  await fc.assert(
    fc.property(fc.array(line, { minLength: 3, maxLength: 14 }), (lines) => {
      const initial = unorderedQueue.init();
      let states = new Map([[unorderedQueue.key(initial), initial]]);
      const legal: Operation<QueueOps>[] = [];
      for (const operation of operationsFrom<QueueOps>(lines)) {
        const after = [...states.values()].flatMap((state) => unorderedQueue.step(state, operation));
        expect(replayed([...legal, operation])).toBe(after.length > 0);
        if (legal.filter(({ outcome }) => outcome === 'info').length > 1) seen.behindClaims++;
        if (after.length === 0) seen.illegal++;
        else {
          legal.push(operation);
          states = new Map(after.map((state) => [unorderedQueue.key(state), state]));
        }
      }
    }),
    { numRuns: 1_500, seed: 7 },
  );
  expect(Math.min(seen.illegal, seen.behindClaims)).toBeGreaterThan(1_000);
});
