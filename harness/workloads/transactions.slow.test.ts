/** The workloads of transactions, on a store in memory that handles one request at a time. */
import { describe, expect, test } from 'vitest';
import type { TransactionOps } from '../../histories/vocabularies.ts';
import { type State, store } from '../testing/workloads/memory-objects.ts';
import { type Apply, runOnMemoryServer } from '../testing/workloads/memory-server.ts';
import { listAppend, longFork, predicate, txnRegister, writeSkew } from './transactions.ts';
import type { Workload } from './workload.ts';

const workloads = [listAppend(), txnRegister, writeSkew, longFork, predicate] as readonly unknown[];

describe.each(workloads as readonly Workload<TransactionOps>[])('$name', (workload) => {
  test.each([false, true])('is valid on a correct store (paused: %s)', async (isPaused) => {
    const { checkers } = await runOnMemoryServer(workload, () => store((states) => states.at(-1)), {
      seed: 1,
      isPaused,
    });
    expect(checkers.isolation).toMatchObject({ valid: true, evidence: { strongest: ['strict-serializable'] } });
    expect(Number(checkers.isolation?.evidence?.committed)).toBeGreaterThan(200);
  });

  test('finds transactions that read an old state', async () => {
    // Every tenth transaction does not see the one before it.
    const stale = (states: readonly State[]) => states.at(states.length % 10 === 0 ? -2 : -1);
    const { checkers } = await runOnMemoryServer(workload, () => store(stale), { seed: 1, isPaused: false });
    expect(checkers.isolation).toMatchObject({ valid: false, because: expect.stringMatching(/^[A-Z].+: T\d+/) });
  });
});

describe('at a level without real time', () => {
  const workload = listAppend({ level: 'serializable' }) as unknown as Workload<TransactionOps>;
  const run = (create: () => Apply<TransactionOps>) =>
    runOnMemoryServer(workload, create, { seed: 1, isPaused: false });

  test('a store that forgets every tenth transaction that only appends has lost commits', async () => {
    const { valid, checkers } = await run(() => {
      const apply = store((states) => states.at(-1));
      let blind = 0;
      return (txn) => (txn.value.every(([f]) => f === 'append') && ++blind % 10 === 0 ? txn.value : apply(txn));
    });
    expect([valid, checkers.isolation?.valid]).toEqual([false, true]);
    expect(checkers.durability).toMatchObject({ because: expect.stringMatching(/^Lost commit: \d+ acknowledged/) });
  });

  test('a store whose reads are late by 100 transactions is valid', async () => {
    const { valid } = await run(() => {
      let isReading = false;
      const apply = store((states) => states.at(isReading ? Math.max(-100, -states.length) : -1));
      return (txn) => {
        isReading = txn.value.every(([f]) => f === 'r');
        return apply(txn);
      };
    });
    expect(valid).toBe(true);
  });
});
