/**
 * Tests the checkers of this folder on random histories of a simulated store. A correct store must be valid, whatever
 * the outcomes and times of its requests are. Every planted bug must be found.
 */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { SEED } from '../../harness/testing/seed.ts';
import type { Invocation, Vocabulary } from '../../histories/op.ts';
import type { BankOps, Element, GrowOnlySetOps, LogOps, LogRecord, QueueOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { type Clients, randomHistory, type SimulatedStore } from '../testing/contents/simulated-store.ts';
import { bankTotals } from './bank.ts';
import { logOffsets } from './log.ts';
import { totalQueue } from './queue.ts';
import { setElements } from './set.ts';

/** The kind of the planted bug, and the number of the request that it affects; undefined for a correct store. */
type PlantedBug<Kind extends string> = { readonly kind: Kind; readonly at: number } | undefined;

const HISTORIES = 400;
const withUnknownOutcomes: Clients = { count: 4, requests: 40, open: 0.15, failed: 0.1 };
/** For planted bugs, because a loss can look like an operation of unknown outcome. */
const withoutUnknownOutcomes: Clients = { ...withUnknownOutcomes, open: 0 };

const dequeue: Invocation<QueueOps> = { f: 'dequeue', value: {} };
const readAll: Invocation<GrowOnlySetOps> = { f: 'read', value: {} };

function queueWith(bug: PlantedBug<'loses' | 'repeats' | 'invents'>): SimulatedStore<QueueOps> {
  const values: Element[] = [];
  let count = 0;
  return {
    draw: (random, n) => (random.chance(0.6) ? { f: 'enqueue', value: { value: n } } : dequeue),
    apply({ f, value }) {
      if (f === 'enqueue') {
        const isAffected = count++ === bug?.at;
        if (!isAffected || bug?.kind !== 'loses') values.push(value.value);
        if (isAffected && bug?.kind === 'repeats') values.push(value.value);
        if (isAffected && bug?.kind === 'invents') values.push(-1);
        return value;
      }
      return { value: values.shift() ?? null };
    },
    last: (answer) => (answer?.value === null ? undefined : { f: 'dequeue', value: {} }),
  };
}

function setWith(bug: PlantedBug<'loses' | 'forgets' | 'invents'>): SimulatedStore<GrowOnlySetOps> {
  const elements: Element[] = [];
  let [count, isOver] = [0, false];
  return {
    draw: (random, n) => (random.chance(0.7) ? { f: 'add', value: { element: n } } : readAll),
    apply({ f, value }) {
      // Reads before the end may be stale.
      if (f === 'read') return { elements: isOver ? [...elements] : elements.slice(0, elements.length - (count % 3)) };
      const isAffected = count++ === bug?.at;
      if (isAffected && bug?.kind === 'forgets') elements.length = 0;
      if (isAffected && bug?.kind === 'invents') elements.push(-1);
      if (!isAffected || bug?.kind !== 'loses') elements.push(value.element);
      return value;
    },
    last(answer) {
      isOver = true;
      return answer === undefined ? { f: 'read', value: {} } : undefined;
    },
  };
}

function bankWith(bug: PlantedBug<'half a transfer'>): SimulatedStore<BankOps> {
  const balances = [100, 100, 100];
  const snapshots = [[...balances]];
  let count = 0;
  return {
    draw: (random) =>
      random.chance(0.7)
        ? { f: 'transfer', value: { from: random.int(3), to: random.int(3), amount: random.between(1, 2) } }
        : ({ f: 'read', value: {} } as const),
    apply(invocation) {
      if (invocation.f === 'read') {
        // A read may return any earlier snapshot.
        const snapshot = snapshots[(count * 7) % snapshots.length] ?? balances;
        return { balances: (count % 2 === 0 ? snapshot : balances).map((balance, account) => [account, balance]) };
      }
      const { from, to, amount } = invocation.value;
      balances[Number(from)] = (balances[Number(from)] ?? 0) - amount;
      if (count++ !== bug?.at) balances[Number(to)] = (balances[Number(to)] ?? 0) + amount;
      if (bug === undefined) snapshots.push([...balances]);
      else snapshots[0] = [...balances];
      return invocation.value;
    },
    last: (answer) => (answer === undefined ? { f: 'read', value: {} } : undefined),
  };
}

function logWith(bug: PlantedBug<'loses' | 'overwrites' | 'repeats' | 'skips'>): SimulatedStore<LogOps> {
  const records: LogRecord[] = [];
  let [count, offset] = [0, 0];
  return {
    draw: (random, n) =>
      random.chance(0.6)
        ? { f: 'append', value: { value: n } }
        : ({ f: 'poll', value: { from: random.int(10) } } as const),
    apply({ f, value }) {
      if (f === 'poll') {
        const found = records.filter(([at]) => at >= value.from).slice(0, 5);
        return { ...value, records: bug?.kind === 'skips' && found.length > 2 ? found.toSpliced(1, 1) : found };
      }
      const isAffected = count++ === bug?.at;
      // Some offsets are used by transaction markers.
      if (count % 7 === 0) offset++;
      if (!isAffected || bug?.kind !== 'loses') records.push([offset, value.value]);
      if (isAffected && bug?.kind === 'repeats') records.push([++offset, value.value]);
      if (isAffected && bug?.kind === 'overwrites') records.splice(-2, 1, [offset - 1, -1]);
      return { ...value, offset: offset++ };
    },
    last: (answer) => {
      if (answer === undefined) return { f: 'poll', value: { from: 0 } };
      if (!('records' in answer)) return undefined;
      const end = answer.records.at(-1);
      return end === undefined ? undefined : { f: 'poll', value: { from: end[0] + 1 } };
    },
  };
}

const { signal } = new AbortController();

/** The number of histories with each verdict. */
async function verdictsOf<V extends Vocabulary>(
  checker: Checker<V>,
  create: (at: number) => SimulatedStore<V>,
  clients: Clients,
): Promise<{ readonly [valid: string]: number }> {
  const counts = { true: 0, false: 0, unknown: 0 };
  for (let seed = 0; seed < HISTORIES; seed++) {
    const random = randomOf(SEED - 1 + seed);
    const { valid } = await checker.check(randomHistory(create(random.int(8) + 2), random, clients), signal);
    counts[`${valid}`]++;
  }
  return counts;
}

describe('a correct store is valid', () => {
  test.each([
    ['queue', () => verdictsOf(totalQueue(), () => queueWith(undefined), withUnknownOutcomes)],
    [
      'queue that may redeliver',
      () => verdictsOf(totalQueue({ redelivers: true }), () => queueWith(undefined), withUnknownOutcomes),
    ],
    ['set', () => verdictsOf(setElements, () => setWith(undefined), withUnknownOutcomes)],
    [
      'bank',
      () => verdictsOf(bankTotals({ accounts: [0, 1, 2], total: 300 }), () => bankWith(undefined), withUnknownOutcomes),
    ],
    ['log', () => verdictsOf(logOffsets(), () => logWith(undefined), withUnknownOutcomes)],
  ])('%s', async (_name, verdicts) => {
    expect(await verdicts()).toEqual({ true: HISTORIES, false: 0, unknown: 0 });
  });
});

describe('a planted bug is found in every history', () => {
  const queue = (kind: 'loses' | 'repeats' | 'invents') =>
    verdictsOf(totalQueue(), (at) => queueWith({ kind, at }), withoutUnknownOutcomes);
  const set = (kind: 'loses' | 'forgets' | 'invents') =>
    verdictsOf(setElements, (at) => setWith({ kind, at }), withoutUnknownOutcomes);
  const log = (kind: 'loses' | 'overwrites' | 'repeats' | 'skips') =>
    verdictsOf(logOffsets(), (at) => logWith({ kind, at }), withoutUnknownOutcomes);
  test.each([
    ['queue that loses', () => queue('loses')],
    ['queue that repeats', () => queue('repeats')],
    ['queue that invents', () => queue('invents')],
    ['set that loses', () => set('loses')],
    ['set that forgets', () => set('forgets')],
    ['set that invents', () => set('invents')],
    [
      'bank with half a transfer',
      () =>
        verdictsOf(
          bankTotals({ accounts: [0, 1, 2], total: 300 }),
          (at) => bankWith({ kind: 'half a transfer', at }),
          withoutUnknownOutcomes,
        ),
    ],
    ['log that loses', () => log('loses')],
    ['log that overwrites', () => log('overwrites')],
    ['log that repeats', () => log('repeats')],
    ['log that skips', () => log('skips')],
  ])('%s', async (_name, verdicts) => {
    expect(await verdicts()).toEqual({ true: 0, false: HISTORIES, unknown: 0 });
  });
});
