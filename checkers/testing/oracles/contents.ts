/** The oracles of sets, counters, queues and banks. */
import type { Random } from '../../../harness/core/random.ts';
import type { Vocabulary } from '../../../histories/op.ts';
import type { BankOps, CounterOps, Element, GrowOnlySetOps, QueueOps } from '../../../histories/vocabularies.ts';
import { bankTotals } from '../../contents/bank.ts';
import { finalCount } from '../../contents/counter.ts';
import { totalQueue } from '../../contents/queue.ts';
import { setElements } from '../../contents/set.ts';
import {
  afterEach,
  answered,
  before,
  byKey,
  type Calls,
  type Definition,
  has,
  same,
  somePair,
  tried,
} from './definition.ts';
import { keysOf, type Subject, statesOf, valuesOf } from './draw.ts';

/** Valid needs an object on which something may have happened, and a check of each such object. */
export function eachChecked<V extends Vocabulary>(isChecked: (calls: Calls<V>) => boolean) {
  return (objects: readonly Calls<V>[]): boolean => {
    const used = objects.filter((calls) => calls.some(({ outcome }) => outcome !== 'fail'));
    return used.length > 0 && used.every(isChecked);
  };
}

const setDefinition: Definition<GrowOnlySetOps> = {
  objectOf: byKey,
  violates: (shown, all) =>
    answered(shown, 'read').some((read) => {
      const { elements } = read.output;
      const isAdded = (element: Element) =>
        tried(all, 'add').some((add) => same(add.input.element, element) && !before(read, add));
      if (somePair(elements, same) || !elements.every(isAdded)) return true;
      const due = [
        ...answered(shown, 'add').map(({ input }) => input.element),
        ...answered(shown, 'read').flatMap((earlier) => (before(earlier, read) ? earlier.output.elements : [])),
      ];
      const later = answered(all, 'read').flatMap((other) => (before(read, other) ? other.output.elements : []));
      return afterEach(answered(all, 'add'), read) && due.some((one) => !has(elements, one) && !has(later, one));
    }),
  isChecked: eachChecked<GrowOnlySetOps>((calls) => {
    const adds = answered(calls, 'add');
    return adds.length > 0 && answered(calls, 'read').some((read) => afterEach(adds, read));
  }),
};

export function set(random: Random): Subject<GrowOnlySetOps> {
  const [keys, value, setOf] = [keysOf(random), valuesOf(random, { withNil: true }), statesOf((): Element[] => [])];
  return {
    checker: setElements,
    definition: setDefinition,
    system: {
      request: () =>
        random.chance(0.5)
          ? { f: 'add', value: { ...random.pick(keys), element: value() } }
          : { f: 'read', value: random.pick(keys) },
      apply(request) {
        const elements = setOf(request.value.key);
        if (request.f === 'read') return { elements: random.shuffle(elements) };
        if (!has(elements, request.value.element)) elements.push(request.value.element);
        return {};
      },
      last: (count) => (count < 3 ? { f: 'read', value: keys[count % keys.length] ?? {} } : undefined),
    },
  };
}

const finalReads = (calls: Calls<CounterOps>) =>
  answered(calls, 'read').filter(
    (read) =>
      afterEach(answered(calls, 'add'), read) &&
      !calls.some(({ process, id }) => process === read.process && id > read.id),
  );

const counterDefinition: Definition<CounterOps> = {
  objectOf: byKey,
  violates: (shown, all) =>
    answered(all, 'read').some((read) => {
      const isFinal = finalReads(all).includes(read);
      let sums = [0];
      for (const add of tried(all, 'add')) {
        const added = sums.map((sum) => sum + add.input.delta);
        if (!before(read, add)) sums = isFinal && add.outcome === 'ok' ? added : [...new Set([...sums, ...added])];
      }
      return shown.includes(read) && !sums.includes(read.output.value);
    }),
  isChecked: eachChecked<CounterOps>((calls) => answered(calls, 'add').length > 0 && finalReads(calls).length > 0),
};

export function counter(random: Random): Subject<CounterOps> {
  const [keys, counterOf] = [keysOf(random), statesOf(() => ({ value: 0 }))];
  return {
    checker: finalCount,
    definition: counterDefinition,
    system: {
      request: () =>
        random.chance(0.7)
          ? { f: 'add', value: { ...random.pick(keys), delta: random.between(-3, 4) } }
          : { f: 'read', value: random.pick(keys) },
      apply(request) {
        const state = counterOf(request.value.key);
        if (request.f === 'read') return { ...state };
        state.value += request.value.delta;
        return {};
      },
      last: (count) => (count < 3 ? { f: 'read', value: keys[count % keys.length] ?? {} } : undefined),
    },
  };
}

function queueDefinition(redelivers: boolean): Definition<QueueOps> {
  const deliveries = (calls: Calls<QueueOps>) =>
    answered(calls, 'dequeue').filter(({ output }) => output.value !== null);
  const enqueuesOf = (calls: Calls<QueueOps>, value: unknown) =>
    tried(calls, 'enqueue').filter(({ input }) => same(input.value, value));
  /** A value that was enqueued twice cannot be followed, and nil looks like an empty queue. */
  const isClear = (calls: Calls<QueueOps>, value: unknown) => value !== null && enqueuesOf(calls, value).length <= 1;
  const missing = (shown: Calls<QueueOps>, all: Calls<QueueOps>) =>
    answered(shown, 'enqueue').filter(
      ({ input: { value } }) => isClear(all, value) && !deliveries(all).some(({ output }) => same(output.value, value)),
    );
  const isDrained = (shown: Calls<QueueOps>, all: Calls<QueueOps>) =>
    !tried(all, 'enqueue').some(({ input }) => input.value === null) &&
    answered(shown, 'dequeue').some(
      (empty) => empty.output.value === null && afterEach([...answered(all, 'enqueue'), ...deliveries(all)], empty),
    );
  return {
    objectOf: byKey,
    violates(shown, all) {
      const taken = deliveries(shown).filter(({ output }) => isClear(all, output.value));
      const open = tried(all, 'dequeue').filter(({ outcome }) => outcome !== 'ok');
      return (
        taken.some((take) => enqueuesOf(all, take.output.value).every((enqueue) => before(take, enqueue))) ||
        (!redelivers && somePair(taken, (one, other) => same(one.output.value, other.output.value))) ||
        (missing(shown, all).length > open.length && isDrained(shown, all))
      );
    },
    isChecked: eachChecked<QueueOps>(
      (calls) =>
        answered(calls, 'enqueue').length > 0 &&
        tried(calls, 'enqueue').every(({ input }) => isClear(calls, input.value)) &&
        (missing(calls, calls).length === 0 || isDrained(calls, calls)),
    ),
  };
}

export function queue(random: Random): Subject<QueueOps> {
  const [keys, value, queueOf] = [keysOf(random), valuesOf(random, { withNil: true }), statesOf((): Element[] => [])];
  const redelivers = random.chance(0.3);
  const undrained = [...keys];
  let isEnding = false;
  return {
    checker: totalQueue({ redelivers }),
    definition: queueDefinition(redelivers),
    system: {
      request: () =>
        random.chance(0.55)
          ? { f: 'enqueue', value: { ...random.pick(keys), value: value() } }
          : { f: 'dequeue', value: random.pick(keys) },
      apply(request) {
        const values = queueOf(request.value.key);
        if (request.f === 'enqueue') {
          values.splice(random.int(values.length + 1), 0, request.value.value);
          return {};
        }
        if (isEnding && values.length === 0) undrained.pop();
        return { value: (redelivers && random.chance(0.2) ? values[0] : values.shift()) ?? null };
      },
      last() {
        isEnding = true;
        const key = undrained.at(-1);
        return key && { f: 'dequeue', value: key };
      },
    },
  };
}

const ACCOUNTS = [0, 1, 'a'];

function bankDefinition(total: number | undefined, allowNegative: boolean): Definition<BankOps> {
  return {
    violates(shown) {
      const cents = answered(shown, 'read').map(({ output }) => {
        let sum = 0;
        for (const account of ACCOUNTS) {
          const [balance = null, ...more] = output.balances.filter(([name]) => name === account).map(([, of]) => of);
          if (balance === null || more.length > 0 || (balance < 0 && !allowNegative)) return undefined;
          sum += Math.round(100 * balance);
        }
        return sum;
      });
      const expected = total === undefined ? cents[0] : Math.round(100 * total);
      return cents.some((sum) => sum === undefined || sum !== expected);
    },
    isChecked: ([calls = []]) => answered(calls, 'read').length > 0 && answered(calls, 'transfer').length > 0,
  };
}

export function bank(random: Random): Subject<BankOps> {
  // Whole amounts or cents, which a DECIMAL column adds exactly.
  const [scale, each, allowNegative] = [random.pick([1, 1, 100]), random.pick([0, 10, 100_010]), random.chance(0.5)];
  const total = random.chance(0.5) ? (ACCOUNTS.length * each) / scale : undefined;
  const mayOverdraw = allowNegative || random.chance(0.3);
  const accountOf = statesOf(() => ({ units: each }));
  return {
    checker: bankTotals({ accounts: ACCOUNTS, total, allowNegative }),
    definition: bankDefinition(total, allowNegative),
    isBroken: mayOverdraw && !allowNegative,
    system: {
      request() {
        if (random.chance(0.4)) return { f: 'read', value: {} };
        const amount = random.int(12) / scale;
        return { f: 'transfer', value: { from: random.pick(ACCOUNTS), to: random.pick(ACCOUNTS), amount } };
      },
      apply(request) {
        if (request.f === 'read')
          return { balances: random.shuffle(ACCOUNTS).map((name) => [name, accountOf(name).units / scale]) };
        const { from, to, amount } = request.value;
        const units = Math.round(amount * scale);
        if (!mayOverdraw && accountOf(from).units < units) return 'not enough money';
        accountOf(from).units -= units;
        accountOf(to).units += units;
        return {};
      },
    },
  };
}
