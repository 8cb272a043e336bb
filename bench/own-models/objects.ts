/**
 * Models as users write them: plain states that are copied, JSON as the key, and no hints. peers/porcupine/own.go has
 * the same ones in Go. The first function of each is its read.
 */
import type { Model } from '../../checkers/models/model.ts';
import type { Random } from '../../harness/core/random.ts';

export type Input = { readonly key: number; readonly a: number; readonly b: number };
export type OwnOps = { [f: string]: { input: Input; output: number } };

export interface OwnObject<S = unknown> {
  readonly fs: readonly string[];
  readonly initial: S;
  readonly isPartitioned?: boolean;
  /** After a timeout, `step` returns the old and the new state, as Porcupine's nondeterministic models do. */
  readonly keepsBoth?: boolean;
  key?(state: S): string;
  /** The arguments of a request. `serial` is a value that no other one has. */
  draw(random: Random, state: S, serial: number): Partial<Input>;
  answer(state: S, f: string, input: Input): number;
  next(state: S, f: string, input: Input): S;
}

const NONE = -1;

const register: OwnObject<number> = {
  fs: ['read', 'write', 'cas'],
  initial: 0,
  draw: (random, value, serial) => ({ a: serial, b: value - random.int(2) }),
  answer: (value, f, { b }) => (f === 'read' ? value : Number(f === 'write' || value === b)),
  next: (value, f, { a, b }) => (f === 'write' || (f === 'cas' && value === b) ? a : value),
};

/** Four keys share one revision. `txn` writes if the key was last changed at revision b. */
const revisions: OwnObject<{ revision: number; values: number[]; changed: number[] }> = {
  fs: ['get', 'put', 'txn'],
  initial: { revision: 0, values: [0, 0, 0, 0], changed: [0, 0, 0, 0] },
  draw: (random, { changed }, serial) => ({ key: random.int(4), a: serial, b: random.pick(changed) }),
  answer({ revision, values, changed }, f, { key, b }) {
    if (f === 'get') return values[key] ?? NONE;
    return f === 'put' || changed[key] === b ? revision + 1 : NONE;
  },
  next(store, f, { key, a, b }) {
    if (f === 'get' || (f === 'txn' && store.changed[key] !== b)) return store;
    const revision = store.revision + 1;
    return { revision, values: store.values.with(key, a), changed: store.changed.with(key, revision) };
  },
};

const CAPACITY = 4;

const queue: OwnObject<number[]> = {
  fs: ['size', 'offer', 'poll'],
  initial: [],
  draw: (_random, _items, serial) => ({ a: serial }),
  answer(items, f) {
    if (f === 'size') return items.length;
    return f === 'offer' ? Number(items.length < CAPACITY) : (items[0] ?? NONE);
  },
  next(items, f, { a }) {
    if (f === 'poll') return items.slice(1);
    return f === 'offer' && items.length < CAPACITY ? [...items, a] : items;
  },
};

/** Owner a gets the next token if the lease is free. Token b renews or releases it, and `expire` ends any lease. */
const lease: OwnObject<{ holder: number; token: number }> = {
  fs: ['holder', 'acquire', 'renew', 'release', 'expire'],
  initial: { holder: 0, token: 0 },
  draw: (random, { token }) => ({ a: random.between(1, 5), b: token - random.int(2) }),
  answer({ holder, token }, f, { b }) {
    if (f === 'holder') return holder;
    if (f === 'acquire') return holder === 0 ? token + 1 : NONE;
    return Number(f === 'expire' || (holder !== 0 && token === b));
  },
  next(state, f, { a, b }) {
    if (f === 'acquire' && state.holder === 0) return { holder: a, token: state.token + 1 };
    return f === 'expire' || (f === 'release' && state.token === b) ? { ...state, holder: 0 } : state;
  },
};

/** Moves the amount a from the account `key` to account b, unless that overdraws it. */
const accounts: OwnObject<number[]> = {
  fs: ['balance', 'transfer'],
  initial: [20, 20, 20, 20],
  draw: (random) => ({ key: random.int(4), a: random.between(1, 15), b: random.int(4) }),
  answer: (all, f, { key, a }) => (f === 'balance' ? (all[key] ?? NONE) : Number((all[key] ?? NONE) >= a)),
  next(all, f, { key, a, b }) {
    if (f === 'balance' || (all[key] ?? NONE) < a) return all;
    return all.map((balance, at) => balance + (at === b ? a : 0) - (at === key ? a : 0));
  },
};

/** Two articles, which both checkers judge separately. */
const stock: OwnObject<number> = {
  fs: ['count', 'add', 'take'],
  initial: 0,
  isPartitioned: true,
  draw: (random) => ({ key: random.int(2), a: random.between(1, 5) }),
  answer: (count, f, { a }) => (f === 'count' ? count : Number(f === 'add' || count >= a)),
  next: (count, f, { a }) => (f === 'add' ? count + a : f === 'take' && count >= a ? count - a : count),
};

const CACHED = 3;

/** Keeps the keys that were used last, so a hit of `get` changes the state. `put` answers the key that it evicts. */
const cache: OwnObject<number[]> = {
  fs: ['has', 'get', 'put'],
  initial: [],
  draw: (random) => ({ key: random.between(1, 6) }),
  answer(keys, f, { key }) {
    if (f !== 'put') return Number(keys.includes(key));
    return keys.includes(key) ? 0 : (keys[CACHED - 1] ?? 0);
  },
  next(keys, f, { key }) {
    if (f === 'has' || (f === 'get' && !keys.includes(key))) return keys;
    return [key, ...keys.filter((other) => other !== key)].slice(0, CACHED);
  },
};

/** Four names, each with the number of its file or 0. `create` is exclusive, and `rename` replaces the file at name b. */
const files: OwnObject<number[]> = {
  fs: ['stat', 'create', 'rename', 'unlink'],
  initial: [0, 0, 0, 0],
  draw: (random, _names, serial) => ({ key: random.int(4), a: serial, b: random.int(4) }),
  answer: (names, f, { key }) =>
    f === 'stat' ? (names[key] ?? NONE) : Number((names[key] === 0) === (f === 'create')),
  next(names, f, { key, a, b }) {
    const file = names[key] ?? NONE;
    if (f === 'stat' || (file === 0) !== (f === 'create')) return names;
    return f === 'rename' ? names.with(key, 0).with(b, file) : names.with(key, f === 'create' ? a : 0);
  },
};

/** Remembers which of 200 request ids it has seen. Its set keeps the order of insertion, and its key does not. */
const requests: OwnObject<ReadonlySet<number>> = {
  fs: ['count', 'send'],
  initial: new Set(),
  key: (seen) => String([...seen].sort()),
  draw: (random) => ({ a: random.int(200) }),
  answer: (seen, f) => (f === 'count' ? seen.size : 1),
  next: (seen, f, { a }) => (f === 'count' || seen.has(a) ? seen : new Set(seen).add(a)),
};

const sum: OwnObject<number> = {
  fs: ['read', 'add'],
  initial: 0,
  keepsBoth: true,
  draw: (random) => ({ a: random.between(1, 5) }),
  answer: (total, f, { a }) => (f === 'add' ? total + a : total),
  next: (total, f, { a }) => (f === 'add' ? total + a : total),
};

/** Eight names. `create` is conditional, and a listing has a bit for each name. */
const bucket: OwnObject<number[]> = {
  fs: ['list', 'create', 'delete'],
  initial: [],
  draw: (random) => ({ key: random.int(8) }),
  answer: (names, f, { key }) =>
    f === 'list' ? names.reduce((bits, name) => bits | (1 << name), 0) : Number(f === 'delete' || !names.includes(key)),
  next(names, f, { key }) {
    if (f === 'list' || names.includes(key) === (f === 'create')) return names;
    return f === 'create' ? [...names, key].sort() : names.filter((name) => name !== key);
  },
};

/** Owner a may lock again. */
const lock: OwnObject<{ by: number }> = {
  fs: ['holder', 'lock', 'unlock'],
  initial: { by: 0 },
  draw: (random) => ({ a: random.between(1, 3) }),
  answer: ({ by }, f, { a }) => (f === 'holder' ? by : Number(by === a || (f === 'lock' && by === 0))),
  next: (state, f, { a }) =>
    f === 'lock' && state.by === 0 ? { by: a } : f === 'unlock' && state.by === a ? { by: 0 } : state,
};

/** The search was tuned on these. */
export const TUNED = { register, revisions, queue, lease, accounts, stock };
/** These were written after the tuning. */
export const HELD_OUT = { cache, files };
/** These follow the models of public projects. */
export const PORTED = { requests, sum, bucket, lock };

export type ObjectName = keyof typeof TUNED | keyof typeof HELD_OUT | keyof typeof PORTED;
export const OBJECTS: { readonly [name in ObjectName]: OwnObject } = { ...TUNED, ...HELD_OUT, ...PORTED };

export function ownModel(name: ObjectName): Model<OwnOps, unknown> {
  const { fs, initial, isPartitioned, keepsBoth, key, answer, next } = OBJECTS[name];
  return {
    name,
    summary: 'A model without hints.',
    fs,
    init: () => initial,
    step(state, operation) {
      const { f, input } = operation;
      if (keepsBoth && operation.outcome === 'info') return [state, next(state, f, input)];
      return operation.outcome === 'ok' && operation.output !== answer(state, f, input) ? [] : [next(state, f, input)];
    },
    key: key ?? ((state) => JSON.stringify(state)),
    ...(isPartitioned && { partition: ({ input }) => String(input.key) }),
    describe: ({ f }) => f,
  };
}
