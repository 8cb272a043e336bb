/**
 * Checks at run time that events fit the vocabulary of a model, and suggests a model for a history. The compiler checks
 * the events that the harness records, but not those in a file: a model that expects `{ value: 5 }` and gets `5` would
 * give a wrong verdict. Vocabularies of other workloads are unknown here and are not checked.
 */

import type { Json } from '../harness/core/json.ts';
import type { Op } from './op.ts';
import type { ShapePair } from './shape.ts';
import * as shape from './shape.ts';
import type {
  AppendListOps,
  BankOps,
  ConsensusOps,
  CounterOps,
  FencedLockOps,
  GrowOnlySetOps,
  KvOps,
  ListAppendOps,
  LockOps,
  MutableSetOps,
  PriorityQueueOps,
  QueueOps,
  RegisterOps,
  SemaphoreOps,
  SetOps,
  StackOps,
  TxnRegisterOps,
  UniqueIdsOps,
} from './vocabularies.ts';

type Shapes = { readonly [f: string]: ShapePair };

/** Returns the function names of each model with a known vocabulary. */
export function knownVocabularies(): ReadonlyMap<string, readonly string[]> {
  return new Map(Object.entries(shapes).map(([model, vocabulary]) => [model, Object.keys(vocabulary)]));
}

/** Returns the most likely model for a history, or undefined if no known vocabulary fits. */
export function suggestModel(history: readonly Op[]): string | undefined {
  if (history.every(({ process }) => process === 'nemesis')) return undefined;
  return Object.entries(shapes).find(([, vocabulary]) => fitsAll(history, vocabulary))?.[0];
}

/** Returns all models whose vocabulary fits the history, the most likely first. */
export function fittingModels(history: readonly Op[]): readonly string[] {
  if (history.every(({ process }) => process === 'nemesis')) return [];
  return Object.entries(shapes).flatMap(([model, vocabulary]) => (fitsAll(history, vocabulary) ? [model] : []));
}

function fitsAll(history: readonly Op[], vocabulary: Shapes): boolean {
  const known = new Map(Object.entries(vocabulary));
  return history.every(({ process, type, f, value }) => {
    const pair = known.get(f);
    return process === 'nemesis' || (pair !== undefined && (type === 'ok' ? pair.output(value) : pair.input(value)));
  });
}

/** What a model accepts if the user chose it. Undefined for an unknown model. */
export function shapesOfModel(model: string): Shapes | undefined {
  // The part after the colon is the size of the object, as in semaphore:3. It does not change the vocabulary.
  const [name = model] = model.split(':', 1);
  return lockShapes[name] ?? (Object.hasOwn(shapes, name) ? shapes[name] : undefined);
}

// The shapes of all vocabularies. They must match the types in vocabularies.ts.

const key = shape.optional(shape.name);
const keyObject = shape.object({ key });
const element = shape.object({ key, element: shape.datum });
const elements = shape.object({ key, elements: shape.listOf(shape.datum) });
const value = shape.object({ key, value: shape.datum });
const number = shape.object({ key, value: shape.number });
const owner = { key, owner: shape.name };
const permits = { ...owner, permits: shape.positive };
const pair = { key: shape.text, from: shape.text, to: shape.text };
const sameShape = (both: shape.Shape): shape.ShapePair => ({ input: both, output: both });

export const previous: { readonly [name: string]: shape.Shape } = {
  found: (found) => typeof found !== 'boolean',
  existed: shape.optional(shape.boolean),
};
const written = { key, value: shape.orNull(shape.datum) };

const register: shape.ShapesOf<Pick<RegisterOps, 'read' | 'write'>> = {
  read: { input: keyObject, output: shape.object({ key, value: shape.orNull(shape.datum) }) },
  write: { input: shape.object(written), output: shape.object({ ...written, ...previous }) },
};

const casRegister: shape.ShapesOf<RegisterOps> = {
  ...register,
  cas: {
    input: shape.object({ key, from: shape.orNull(shape.datum), to: shape.orNull(shape.datum) }),
    output: shape.object({
      key,
      from: shape.orNull(shape.datum),
      to: shape.orNull(shape.datum),
      applied: shape.boolean,
      ...previous,
    }),
  },
};

const kv: shape.ShapesOf<KvOps> = {
  get: { input: shape.object({ key: shape.text }), output: shape.object({ key: shape.text, value: shape.text }) },
  put: sameShape(shape.object({ key: shape.text, value: shape.text })),
  append: sameShape(shape.object({ key: shape.text, value: shape.text })),
  delete: sameShape(shape.object({ key: shape.text })),
  cas: { input: shape.object(pair), output: shape.object({ ...pair, applied: shape.boolean }) },
};

const multiRegister: shape.ShapesOf<TxnRegisterOps> = {
  txn: sameShape(microOps({ read: shape.orNull(shape.name), write: shape.name })),
};

const listAppend: shape.ShapesOf<ListAppendOps> = {
  txn: sameShape(microOps({ r: shape.orNull(shape.listOf(shape.name)), append: shape.name })),
};

const rwRegister: shape.ShapesOf<TxnRegisterOps> = {
  txn: sameShape(microOps({ r: shape.orNull(shape.name), w: shape.orNull(shape.name) })),
};

const transfer = shape.object({ from: shape.name, to: shape.name, amount: shape.number });
const bank: shape.ShapesOf<BankOps> = {
  transfer: sameShape(transfer),
  read: { input: shape.object({}), output: shape.object({ balances: shape.listOf(isBalance) }) },
};

const counter: shape.ShapesOf<CounterOps> = {
  add: sameShape(shape.object({ key, delta: shape.whole })),
  read: { input: keyObject, output: shape.object({ key, value: shape.whole }) },
};

const set: shape.ShapesOf<SetOps> = {
  add: { input: element, output: shape.object({ key, element: shape.datum, added: shape.boolean }) },
  remove: { input: element, output: shape.object({ key, element: shape.datum, removed: shape.boolean }) },
  contains: { input: element, output: shape.object({ key, element: shape.datum, found: shape.boolean }) },
};

const gSet: shape.ShapesOf<GrowOnlySetOps> = { add: sameShape(element), read: { input: keyObject, output: elements } };
const mutableSet: shape.ShapesOf<MutableSetOps> = { ...gSet, remove: sameShape(element), contains: set.contains };
const queue: shape.ShapesOf<QueueOps> = {
  enqueue: sameShape(value),
  dequeue: { input: keyObject, output: shape.object({ key, value: shape.orNull(shape.datum) }) },
};

const stack: shape.ShapesOf<StackOps> = { push: queue.enqueue, pop: queue.dequeue };
const priorityQueue: shape.ShapesOf<PriorityQueueOps> = {
  insert: sameShape(number),
  poll: { input: keyObject, output: shape.object({ key, value: shape.orNull(shape.number) }) },
};

const appendList: shape.ShapesOf<AppendListOps> = {
  append: sameShape(element),
  read: { input: keyObject, output: elements },
};
const lock: shape.ShapesOf<LockOps> = {
  acquire: { input: shape.object(owner), output: shape.object({ ...owner, acquired: shape.boolean }) },
  release: { input: shape.object(owner), output: shape.object({ ...owner, released: shape.boolean }) },
};

const semaphore: shape.ShapesOf<SemaphoreOps> = {
  acquire: { input: shape.object(permits), output: shape.object({ ...permits, acquired: shape.boolean }) },
  release: { input: shape.object(permits), output: shape.object({ ...permits, released: shape.boolean }) },
};

const fencedLock: shape.ShapesOf<FencedLockOps> = {
  acquire: { input: shape.object(owner), output: shape.object({ ...owner, token: shape.orNull(shape.whole) }) },
  release: {
    input: shape.object({ ...owner, token: shape.whole }),
    output: shape.object({ ...owner, token: shape.whole, released: shape.boolean }),
  },
};

const fencedMutex: shape.ShapesOf<LockOps> = { acquire: fencedLock.acquire, release: lock.release };

const uniqueIds: shape.ShapesOf<UniqueIdsOps> = {
  generate: { input: keyObject, output: shape.object({ key, id: shape.datum }) },
};

const consensus: shape.ShapesOf<ConsensusOps> = {
  propose: {
    input: shape.object({ key, value: shape.datum }),
    output: shape.object({ key, value: shape.datum, decided: shape.datum }),
  },
  learn: { input: keyObject, output: shape.object({ key, decided: shape.orNull(shape.datum) }) },
};

/**
 * The shapes by model. If several models fit a history, the first one is suggested, because the events cannot tell them
 * apart. For example, a queue is assumed to be ordered, and a lock is assumed not to be reentrant.
 */
export const shapes: { readonly [model: string]: { readonly [f: string]: shape.ShapePair } } = {
  'cas-register': casRegister,
  register,
  kv,
  'multi-register': multiRegister,
  'list-append': listAppend,
  'rw-register': rwRegister,
  bank,
  counter,
  set,
  'g-set': gSet,
  'mutable-set': mutableSet,
  'fifo-queue': queue,
  'unordered-queue': queue,
  stack,
  'priority-queue': priorityQueue,
  'append-list': appendList,
  mutex: lock,
  'owner-aware-mutex': lock,
  'reentrant-mutex': lock,
  semaphore,
  'fenced-lock': fencedLock,
  'fenced-mutex': fencedMutex,
  'reentrant-fenced-mutex': fencedMutex,
  'unique-ids': uniqueIds,
  consensus,
};

/**
 * A wider vocabulary that all lock models accept if the user selects them. A mutex can check the history of a fenced
 * lock, because it ignores tokens. A semaphore assumes one permit if an operation has no number of permits.
 */
const anyLock: shape.ShapesOf<LockOps> = {
  acquire: lockShape({ acquired: shape.optional(shape.boolean), token: shape.optional(shape.orNull(shape.whole)) }),
  release: lockShape({ released: shape.optional(shape.boolean), token: shape.optional(shape.whole) }),
};

const lockShapes: { readonly [model: string]: typeof anyLock | undefined } = Object.assign(Object.create(null), {
  mutex: anyLock,
  'owner-aware-mutex': anyLock,
  'reentrant-mutex': anyLock,
  'fenced-mutex': anyLock,
  'reentrant-fenced-mutex': anyLock,
  semaphore: anyLock,
});

function lockShape(response: { readonly [field: string]: shape.Shape }): shape.ShapePair {
  const request = { ...owner, permits: shape.optional(shape.positive), token: shape.optional(shape.whole) };
  return { input: shape.object(request), output: shape.object({ ...request, ...response }) };
}

/** A list of micro-operations `[f key value]`. `values` has the shape of the value for each f. */
function microOps(values: { readonly [f: string]: shape.Shape }): shape.Shape {
  return shape.listOf((op) => {
    if (!Array.isArray(op) || op.length !== 3) return false;
    const [f, key, value] = op;
    return shape.name(key) && typeof f === 'string' && Object.hasOwn(values, f) && values[f]?.(value) === true;
  });
}

function isBalance(pair: Json | undefined): boolean {
  return Array.isArray(pair) && pair.length === 2 && shape.name(pair[0]) && shape.orNull(shape.number)(pair[1]);
}
