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

/** The search was tuned on these. */
export const TUNED = { register, revisions, queue, lease, accounts, stock };
/** These were written after the tuning. */
export const HELD_OUT = { cache, files };

export type ObjectName = keyof typeof TUNED | keyof typeof HELD_OUT;
export const OBJECTS: { readonly [name in ObjectName]: OwnObject } = { ...TUNED, ...HELD_OUT };

export function ownModel(name: ObjectName): Model<OwnOps, unknown> {
  const { fs, initial, isPartitioned, answer, next } = OBJECTS[name];
  return {
    name,
    summary: 'A model without hints.',
    fs,
    init: () => initial,
    step(state, operation) {
      const { f, input } = operation;
      return operation.outcome === 'ok' && operation.output !== answer(state, f, input) ? [] : [next(state, f, input)];
    },
    key: (state) => JSON.stringify(state),
    ...(isPartitioned && { partition: ({ input }) => String(input.key) }),
    describe: ({ f }) => f,
  };
}
