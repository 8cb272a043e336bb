/**
 * All models that the fuzzer tests, with scripts that generate their operations. Case i of a seed uses subject i modulo
 * their number, so changing the order changes all cases.
 */

import type { Random } from '../../../../harness/core/random.ts';
import type {
  AppendListOps,
  BankOps,
  ConsensusOps,
  CounterOps,
  Element,
  FencedLockOps,
  GrowOnlySetOps,
  Key,
  KvOps,
  ListAppendOps,
  ListMicroOp,
  LockOps,
  MutableSetOps,
  PriorityQueueOps,
  QueueOps,
  RegisterMicroOp,
  RegisterOps,
  RegisterValue,
  SemaphoreOps,
  SetOps,
  StackOps,
  TxnRegisterOps,
  TxnValue,
  UniqueIdsOps,
} from '../../../../histories/vocabularies.ts';
import { appendList } from '../../../models/append-list.ts';
import { consensus } from '../../../models/consensus.ts';
import { counter } from '../../../models/counter.ts';
import { kv } from '../../../models/kv.ts';
import { type Fence, fencedLock, mutex, ownerAwareMutex, reentrantMutex, semaphore } from '../../../models/locks.ts';
import { fifoQueue, priorityQueue, stack, unorderedQueue } from '../../../models/queues.ts';
import { casRegister, type ReadWriteOps, register } from '../../../models/registers.ts';
import { gSet, mutableSet, set } from '../../../models/sets.ts';
import type { Bag } from '../../../models/states/bag.ts';
import type { Fifo } from '../../../models/states/fifo.ts';
import type { Path } from '../../../models/states/path.ts';
import {
  type Accounts,
  bank,
  type Lists,
  listAppend,
  multiRegister,
  type Registers,
  rwRegister,
} from '../../../models/transactions.ts';
import { uniqueIds } from '../../../models/unique-ids.ts';
import { answered } from '../draws/locks.ts';
import { type CoinOps, coin } from '../draws.ts';
import { type AnySubject, type Script, subject, type Values } from './subject.ts';
import {
  bare,
  type DialOps,
  dial,
  lossy,
  NOTCHES,
  named,
  overwritten,
  reaching,
  type WheelOps,
  wheel,
} from './test-models.ts';

// Registers and maps.

function registerScript(random: Random, values: Values): Script<ReadWriteOps, RegisterValue> {
  return {
    invocation: () =>
      random.chance(0.5) ? { f: 'read', input: {} } : { f: 'write', input: { value: values.freshElement() } },
    outputs: (f, input, state) => (f === 'read' ? readOutputs(random, values, state) : [input]),
  };
}

export function casRegisterScript(random: Random, values: Values): Script<RegisterOps, RegisterValue> {
  let latest: RegisterValue = null;
  return {
    invocation() {
      const kind = random.float();
      if (kind < 0.4) return { f: 'read', input: {} };
      const to = values.freshElement();
      const from = random.chance(0.5) ? latest : random.chance(0.2) ? null : values.knownElement();
      latest = to;
      return kind < 0.7 ? { f: 'write', input: { value: to } } : { f: 'cas', input: { from, to } };
    },
    outputs(f, input, state) {
      if (f === 'read') return readOutputs(random, values, state);
      return f === 'write' ? [input] : [true, false].map((applied) => ({ ...(input as object), applied }));
    },
  };
}

/** Writes, deletes and cas that say what they found. A wrong answer may also contradict itself. */
function answeringScript(random: Random, values: Values): Script<RegisterOps, RegisterValue> {
  const plain = casRegisterScript(random, values);
  const deletes = random.pick([0, 0.25]);
  return {
    invocation: () => (random.chance(deletes) ? { f: 'write', input: { value: null } } : plain.invocation()),
    outputs(f, input, state) {
      const outputs = plain.outputs(f, input, state);
      if (f === 'read') return outputs;
      const some = (found: RegisterValue, existed: boolean) =>
        random.pick([{}, { found }, { existed }, { found, existed }]);
      const answers = [
        some(state, state !== null),
        some(random.pick([null, values.knownElement()]), random.chance(0.5)),
      ];
      return answers.flatMap((answer) => outputs.map((output) => ({ ...(output as object), ...answer })));
    },
  };
}

function readOutputs(random: Random, values: Values, state: RegisterValue): readonly unknown[] {
  const lie = random.chance(0.1) ? null : values.knownElement();
  return [{ value: state }, { value: lie }];
}

export function kvScript(random: Random, values: Values): Script<KvOps, string> {
  const text = (value: number): string => (values.areUnique ? `${value}.` : 'ab'.charAt(value % 3));
  return {
    invocation() {
      const key = random.chance(0.8) ? 'x' : 'y';
      const f = random.pick(['get', 'get', 'get', 'put', 'append', 'append', 'delete', 'cas'] as const);
      if (f === 'get' || f === 'delete') return { f, input: { key } };
      if (f === 'cas') return { f, input: { key, from: text(values.known()), to: text(values.fresh()) } };
      return { f, input: { key, value: text(values.fresh()) } };
    },
    outputs(f, input, state) {
      if (f === 'cas') return [true, false].map((applied) => ({ ...(input as object), applied }));
      if (f !== 'get') return [input];
      const one = text(values.known());
      return [state, state + one, state.slice(0, -1), one].map((value) => ({ ...(input as object), value }));
    },
  };
}

const registers = [
  subject(register, registerScript),
  subject(casRegister, casRegisterScript),
  { ...subject(casRegister, answeringScript), name: 'answering-register' },
  subject(kv, kvScript, { isKeyed: false }),
];

// Counters, sets, queues, stacks, lists and unique identifiers.

export function counterScript(random: Random, values: Values): Script<CounterOps, number> {
  const delta = (): number => (values.areUnique ? random.between(-20, 20) : random.between(-1, 2));
  return {
    invocation: () => (random.chance(0.4) ? { f: 'read', input: {} } : { f: 'add', input: { delta: delta() } }),
    outputs(f, input, state) {
      return f === 'read' ? [{ value: state }, { value: state + delta() }] : [input];
    },
  };
}

function setScript(random: Random, values: Values): Script<SetOps, boolean> {
  return {
    invocation() {
      const f = random.pick(['add', 'add', 'remove', 'contains'] as const);
      return { f, input: { element: f === 'add' ? values.freshElement() : values.knownElement() } };
    },
    outputs(f, input) {
      const field = f === 'add' ? 'added' : f === 'remove' ? 'removed' : 'found';
      return [true, false].map((answer) => ({ ...(input as object), [field]: answer }));
    },
  };
}

function growOnlySetScript(random: Random, values: Values): Script<GrowOnlySetOps, Bag> {
  return {
    invocation: () =>
      random.chance(0.5) ? { f: 'read', input: {} } : { f: 'add', input: { element: values.freshElement() } },
    outputs(f, input, state) {
      if (f === 'add') return [input];
      const elements = random.shuffle(state.toArray());
      return listOutputs(elements, random, values);
    },
  };
}

function mutableSetScript(random: Random, values: Values): Script<MutableSetOps, Bag> {
  return {
    invocation() {
      const f = random.pick(['add', 'add', 'remove', 'contains', 'read'] as const);
      if (f === 'read') return { f, input: {} };
      return { f, input: { element: f === 'add' ? values.freshElement() : values.knownElement() } };
    },
    outputs(f, input, state) {
      if (f === 'contains') return [true, false].map((found) => ({ ...(input as object), found }));
      return f === 'read' ? listOutputs(random.shuffle(state.toArray()), random, values) : [input];
    },
  };
}

function appendListScript(random: Random, values: Values): Script<AppendListOps, Path> {
  return {
    invocation: () =>
      random.chance(0.5) ? { f: 'read', input: {} } : { f: 'append', input: { element: values.freshElement() } },
    outputs: (f, input, state) => (f === 'append' ? [input] : listOutputs(state.toArray(), random, values)),
  };
}

/** Returns the correct output of a read, and a wrong one. */
function listOutputs(elements: readonly Element[], random: Random, values: Values): readonly unknown[] {
  const mistaken = [
    elements.slice(0, -1),
    [...elements, values.knownElement()],
    random.shuffle(elements),
    elements.length > 0 ? [...elements, ...elements.slice(-1)] : elements,
  ];
  return [{ elements }, { elements: random.pick(mistaken) }];
}

const queueScript = (random: Random, values: Values): Script<QueueOps, Fifo> =>
  containerScript('enqueue', 'dequeue', random, values, ({ front }) => front);

const unorderedQueueScript = (random: Random, values: Values): Script<QueueOps, Bag> =>
  containerScript('enqueue', 'dequeue', random, values, (state) =>
    state.size > 0 ? random.pick(state.toArray()) : null,
  );

const stackScript = (random: Random, values: Values): Script<StackOps, Path> =>
  containerScript('push', 'pop', random, values, ({ last }) => last);

/**
 * The script of a container with one function that puts a value in and one that takes a value out. Taking from an empty
 * container returns null.
 */
function containerScript<V extends QueueOps | StackOps, S>(
  put: keyof V & string,
  take: keyof V & string,
  random: Random,
  values: Values,
  next: (state: S) => Element | null | undefined,
): Script<V, S> {
  return {
    invocation() {
      return random.chance(0.5) ? { f: take, input: {} } : { f: put, input: { value: values.freshElement() } };
    },
    outputs(f, input, state) {
      if (f === put) return [input];
      return [{ value: next(state) ?? null }, { value: random.chance(0.2) ? null : values.knownElement() }];
    },
  };
}

/** Makes priorities unique without sorting them. */
const STRIDE = 37;
const RANGE = 101;

function priorityQueueScript(random: Random, values: Values): Script<PriorityQueueOps, Bag> {
  const priority = (value: number): number => values.number(values.areUnique ? (value * STRIDE) % RANGE : value);
  return {
    invocation: () =>
      random.chance(0.5) ? { f: 'poll', input: {} } : { f: 'insert', input: { value: priority(values.fresh()) } },
    outputs(f, input, state) {
      if (f === 'insert') return [input];
      return [{ value: state.least ?? null }, { value: random.chance(0.2) ? null : priority(values.known()) }];
    },
  };
}

function uniqueIdsScript(random: Random, values: Values): Script<UniqueIdsOps, boolean> {
  return {
    invocation: () => ({ f: 'generate', input: {} }),
    outputs: () => [{ id: random.int(40) }, { id: values.knownElement() }],
  };
}

function consensusScript(random: Random, values: Values): Script<ConsensusOps, Element | null> {
  return {
    invocation: () =>
      random.chance(0.3) ? { f: 'learn', input: {} } : { f: 'propose', input: { value: values.freshElement() } },
    outputs(f, input, state) {
      const decided = f === 'propose' ? (state ?? (input as { readonly value: Element }).value) : state;
      return [
        { ...(input as object), decided },
        { ...(input as object), decided: values.knownElement() },
      ];
    },
  };
}

const containers = [
  subject(counter, counterScript),
  subject(set, setScript),
  subject(gSet, growOnlySetScript),
  subject(mutableSet, mutableSetScript),
  subject(fifoQueue, queueScript),
  subject(unorderedQueue, unorderedQueueScript),
  subject(stack, stackScript),
  subject(priorityQueue, priorityQueueScript),
  subject(appendList, appendListScript),
  subject(uniqueIds, uniqueIdsScript),
  subject(consensus, consensusScript),
];

// Locks and semaphores.

const OWNERS = ['a', 'b', 1, '1'];

function lockScript(random: Random): Script<LockOps, unknown> {
  const owner = ownerOf(random);
  return {
    invocation: () => ({ f: random.pick(['acquire', 'release'] as const), input: { owner: owner() } }),
    outputs: answered,
  };
}

function semaphoreScript(random: Random): Script<SemaphoreOps, unknown> {
  const owner = ownerOf(random);
  return {
    invocation() {
      const input = { owner: owner(), permits: random.between(1, 3) };
      return { f: random.pick(['acquire', 'release'] as const), input };
    },
    outputs: answered,
  };
}

/** Most tokens are one greater than the one before, so that a release can guess a token. */
export function fencedLockScript(random: Random): Script<FencedLockOps, Fence> {
  const owner = ownerOf(random);
  let latest = 0;
  return {
    invocation() {
      if (random.chance(0.55)) return { f: 'acquire', input: { owner: owner() } };
      const token = random.chance(0.7) ? latest : random.between(Math.max(0, latest - 1), latest + 1);
      return { f: 'release', input: { owner: owner(), token } };
    },
    outputs(f, input, { holder, last }) {
      if (f === 'release') return answered(f, input);
      const next = Math.max(0, last) + random.between(1, 2);
      if (holder === null) latest = next;
      return [null, next, latest].map((token) => ({ ...(input as object), token }));
    },
  };
}

function ownerOf(random: Random): () => number | string {
  const count = random.between(1, OWNERS.length);
  return () => OWNERS[random.int(count)] ?? '';
}

const locks = [
  subject(mutex, lockScript),
  subject(ownerAwareMutex, lockScript),
  subject(reentrantMutex, lockScript),
  subject(semaphore(2), semaphoreScript),
  subject(semaphore(3), semaphoreScript),
  subject(fencedLock, fencedLockScript),
];

// Transactions and banks.

const nameIn = (random: Random): string => (random.chance(0.6) ? 'x' : 'y');

const registersIn =
  (read: 'r' | 'read', write: 'w' | 'write') =>
  (random: Random, values: Values): Script<TxnRegisterOps, Registers> => ({
    invocation: () => ({
      f: 'txn',
      input: Array.from({ length: random.between(1, 3) }, (): RegisterMicroOp => {
        return random.chance(0.5) ? [read, nameIn(random), null] : [write, nameIn(random), values.fresh()];
      }),
    }),
    outputs: (_f, input, state) => [
      transacted(input as readonly RegisterMicroOp[], read, (key) => state.get(key) ?? null),
      transacted(input as readonly RegisterMicroOp[], read, () => (random.chance(0.2) ? null : values.known())),
    ],
  });

/** Returns the output of a transaction. Its reads return its own writes, and otherwise what `seen` returns. */
function transacted(
  input: readonly RegisterMicroOp[],
  read: string,
  seen: (key: Key) => TxnValue | null,
): RegisterMicroOp[] {
  const own = new Map<Key, TxnValue | null>();
  return input.map((op): RegisterMicroOp => {
    const [f, key, value] = op;
    if (f === read) return [f, key, own.get(key) ?? seen(key)];
    own.set(key, value);
    return op;
  });
}

function listAppendScript(random: Random, values: Values): Script<ListAppendOps, Lists> {
  const answer = (input: readonly ListMicroOp[], { byKey }: Lists, isRight: boolean): ListMicroOp[] => {
    const lists = new Map(Array.from(byKey, ([key, list]) => [key, list.toArray()]));
    return input.map((op): ListMicroOp => {
      const [f, key, value] = op;
      const list = lists.get(key) ?? [];
      if (f === 'append') {
        lists.set(key, [...list, value]);
        return op;
      }
      return ['r', key, isRight ? list : random.chance(0.5) ? list.slice(0, -1) : [...list, values.known()]];
    });
  };
  return {
    invocation: () => ({
      f: 'txn',
      input: Array.from({ length: random.between(1, 3) }, (): ListMicroOp => {
        return random.chance(0.5) ? ['r', nameIn(random), null] : ['append', nameIn(random), values.fresh()];
      }),
    }),
    outputs: (_f, input, state) =>
      [true, false].map((isRight) => answer(input as readonly ListMicroOp[], state, isRight)),
  };
}

function bankScript(random: Random): Script<BankOps, Accounts> {
  return {
    invocation() {
      if (random.chance(0.5)) return { f: 'read', input: {} };
      const [from, to] = random.shuffle(['a', 'b', 'c']);
      return { f: 'transfer', input: { from, to, amount: random.between(1, 3) } };
    },
    outputs(f, input, state) {
      if (f === 'transfer') return [input];
      const held = ['a', 'b', 'c'].map((account) => [account, state.get(account) ?? 10] as const);
      // A wrong read may or may not keep the total.
      const lost = random.chance(0.5) ? 1 : 0;
      const wrong = held.map(([account, balance]) => {
        return [account, balance + (account === 'a' ? 1 : account === 'b' ? -lost : 0)] as const;
      });
      return [{ balances: held }, { balances: wrong }];
    },
  };
}

const transactions = [
  subject(multiRegister, registersIn('read', 'write'), { isKeyed: false }),
  subject(rwRegister, registersIn('r', 'w'), { isKeyed: false }),
  subject(listAppend, listAppendScript, { isKeyed: false }),
  subject(bank, bankScript, { isKeyed: false }),
];

// Models that only exist for tests.

const coinScript = (random: Random): Script<CoinOps, number> => ({
  invocation: () => ({ f: random.chance(0.5) ? 'toss' : 'look', input: null }),
  outputs: (f, _input, state) => (f === 'toss' ? [null] : [state, random.int(4)]),
});

const dialScript = (random: Random): Script<DialOps, number> => ({
  invocation: () => ({ f: random.pick(['toss', 'toss', 'reset', 'look', 'look', 'peek'] as const), input: null }),
  outputs(f, _input, state) {
    if (f === 'toss' || f === 'reset') return [null];
    return f === 'look' ? [state, random.int(4)] : [state > 1, random.chance(0.5)];
  },
});

const wheelScript = (random: Random): Script<WheelOps, number> => ({
  invocation() {
    const f = random.pick(['turn', 'set', 'set', 'read', 'read'] as const);
    return { f, input: f === 'read' ? null : random.int(3) };
  },
  outputs: (f, _input, state) => (f === 'read' ? [state, random.int(NOTCHES)] : [null]),
});

const unusual = [
  subject(coin, coinScript, { isKeyed: false }),
  subject(dial, dialScript, { isKeyed: false }),
  subject(wheel, wheelScript, { isKeyed: false }),
  subject(lossy, casRegisterScript),
  subject(bare, casRegisterScript, { isKeyed: false }),
  subject(named, casRegisterScript),
  subject(reaching, casRegisterScript),
  subject(overwritten, casRegisterScript),
];

export const subjects: readonly AnySubject[] = [...registers, ...containers, ...locks, ...transactions, ...unusual];
