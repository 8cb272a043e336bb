/** The clients of `key-value` return to their replicas after the healing. The store is an object that they call directly. */
import { expect, test } from 'vitest';
import { apply, EMPTY } from '../../../checkers/testing/mvcc/fuzz/sequential-store.ts';
import type { Invocation } from '../../../histories/op.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import { targetOf } from '../../definitions/target.ts';
import { planWith } from '../../testing/runner.ts';
import { keyValue } from '../../workloads/key-value.ts';
import { runTest } from '../run.ts';

test.each([
  ['serves', true],
  ['refuses', 'unknown'],
  ['hangs', false],
])('a replica that %s after its restart makes liveness %s', async (behaviour, expected) => {
  let [state, starts] = [EMPTY, 0];
  const target = targetOf({
    name: 'replicas',
    workloads: [keyValue],
    start() {
      starts++;
      return {};
    },
    open: ({ node, timers, timeoutMs }) => ({
      async invoke(operation: Invocation) {
        const isStuck = node === 'n3' && starts > 3 && operation.f === 'range' && behaviour !== 'serves';
        await new Promise<void>((resolve) => timers.after(isStuck && behaviour === 'hangs' ? timeoutMs : 1, resolve));
        if (isStuck || (node !== 'n1' && operation.f !== 'range')) throw new DidNotHappen('not here');
        const done = apply(state, operation as Parameters<typeof apply>[1]);
        if (done === undefined) throw new DidNotHappen('refused');
        state = done.state;
        return done.answer;
      },
    }),
  });
  const options = { nodes: 3, timeLimitSeconds: 3, recoverySeconds: 5, rate: 200, opTimeoutSeconds: 1 };
  const plan = planWith({ target, ...options, workload: keyValue.name, nemesis: 'kill:n3@1' });
  const { liveness } = (await runTest(plan, { store: null, target })).checkers;
  expect(liveness?.valid, JSON.stringify(liveness)).toBe(expected);
});
