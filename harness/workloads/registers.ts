/**
 * The workloads `register`, `rw-register` and `exists`: reads, writes and optional compare-and-sets on several registers,
 * each of which must be linearizable. At the end, every client thread must complete an operation of each kind.
 */

import type { Checker } from '../../checkers/checker.ts';
import { consistency } from '../../checkers/consistency/index.ts';
import { type LinearizableOptions, linearizable, linearizableInWorkload } from '../../checkers/linearizable/index.ts';
import { lossesOfModel } from '../../checkers/losses/rollbacks.ts';
import { casRegister, type ReadWriteOps, register, registerWithExists } from '../../checkers/models/registers.ts';
import type { Invocation, Vocabulary } from '../../histories/op.ts';
import type { ExistenceOps, RegisterKey, RegisterOps, RegisterValue } from '../../histories/vocabularies.ts';
import { objectOf } from '../core/json.ts';
import { from, react, unfold } from '../generators/basic.ts';
import { sequence } from '../generators/composition.ts';
import type { ClientEvent, Generator, Thread } from '../generators/generator.ts';
import { rotatingKeys } from '../generators/keys.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { nothing } from '../generators/timing.ts';
import { hasWorked, retryAllSteps, retryIf, retryUntilOk } from './ending.ts';
import { withKeys } from './final-keys.ts';
import type { Forms, Inputs } from './forms.ts';
import { withHintAtEmpty, withHintAtNull, withoutIdleRefusals } from './register-hints.ts';
import type { Workload, WorkloadOptions } from './workload.ts';

export interface RegistersOptions {
  /** Default: `register`, and `rw-register` without compare-and-set. */
  readonly name?: string;
  /** Whether clients perform compare-and-sets. Default: true. */
  readonly cas?: boolean;
  /** Without compare-and-set: whether some writes are removals. Default: true. */
  readonly removals?: boolean;
}

/**
 * Reads, writes and compare-and-sets on several registers, each of which must be linearizable. With `cas: false` there
 * are no compare-and-sets, and some writes are removals (a write of null).
 */
export function registers(options: RegistersOptions & { readonly cas: false }): Workload<ReadWriteOps>;
export function registers(options?: RegistersOptions & { readonly cas?: true }): Workload<RegisterOps>;
export function registers({
  name,
  cas = true,
  removals = true,
}: RegistersOptions = {}): Workload<ReadWriteOps> | Workload<RegisterOps> {
  return cas ? casRegisters(name ?? 'register') : readWriteRegisters(name ?? 'rw-register', removals);
}

const registerKeys = withKeys('read', ['write', 'cas'], {
  write(key, { last, value }) {
    const { from: _from, to, value: written = to, ...rest } = objectOf(last.value);
    // A copy of the workload with another generator may write to a system that takes no numbers.
    return written === null || typeof written === 'number' ? { f: 'write', value: { ...rest, key, value } } : undefined;
  },
});

const casRegisters = (name: string): Workload<RegisterOps> => ({
  name,
  summary: 'Clients read, write and compare-and-set registers: each register must be linearizable.',
  inputs(forms) {
    const { fields, key, scalar } = forms;
    return { ...readWriteInputs(forms), cas: fields({ key, from: scalar, to: scalar }) };
  },
  model: casRegister.name,
  comparesAndSets: true,
  forModel: withoutIdleRefusals,
  losses: lossesOfModel(casRegister),
  independent: { reads: ['read'] },
  ...registerKeys,
  generator: (options) => rotating<RegisterOps>(options, registerKey),
  finalGenerator: ({ history = [] }) => finalRegisters<RegisterOps>(hasWorked(history, 'cas') ? finalSwap : nothing),
  checkers: ({ bounds }) => [withHintAtEmpty(withHintAtNull(linearizable(casRegister, bounds)))],
});

const readWriteRegisters = (name: string, removals: boolean): Workload<ReadWriteOps> => ({
  name,
  summary: `Clients ${removals ? 'read, write and remove' : 'read and write'} registers: each register must be linearizable.`,
  inputs: readWriteInputs,
  model: register.name,
  isIdempotent: true,
  losses: lossesOfModel(register),
  independent: { reads: ['read'] },
  ...registerKeys,
  generator: (options) => rotating<ReadWriteOps>(options, (key) => readWriteKey(key, removals)),
  kindOf: kindWithRemovals,
  finalGenerator: ({ history = [] }) =>
    finalRegisters<ReadWriteOps>(retryIf(hasWorked(history, REMOVAL, kindWithRemovals), finalRemovals)),
  // If the store is not linearizable, the second checker reports the strongest consistency level that held.
  checkers: ({ bounds }) => [linearizable(register, bounds), levelOfConsistency(bounds)].map(withHintAtEmpty),
});

/** Registers that are removed often. A store with tombstones must not take a tombstone for a value. */
export const existsWorkload: Workload<ExistenceOps> = {
  name: 'exists',
  summary: 'Clients write and remove keys, and ask whether they exist: each key must be linearizable.',
  inputs: (forms) => ({ ...readWriteInputs(forms), exists: forms.fields({ key: forms.key }) }),
  independent: { reads: ['read', 'exists'] },
  isIdempotent: true,
  losses: lossesOfModel(registerWithExists),
  ...registerKeys,
  answerFields: { read: ['value'], exists: ['exists'] },
  generator: (options) => rotating<ExistenceOps>(options, removedKey),
  kindOf: kindWithRemovals,
  finalGenerator: () =>
    finalRegisters<ExistenceOps>(
      sequence<Invocation<ExistenceOps>>(retryUntilOk(finalRemovals), retryUntilOk(finalQuestions)),
    ),
  checkers: ({ bounds }) => [linearizableInWorkload(registerWithExists, bounds)],
};

const REMOVAL = 'write of null';

function kindWithRemovals({ f, value }: Invocation): string {
  return f === 'write' && Object(value).value === null ? REMOVAL : f;
}

type KeyedOps = Vocabulary & { [f: string]: { input: { key?: RegisterKey } } };

function rotating<V extends KeyedOps>(
  { keyCount, opsPerKey }: WorkloadOptions,
  generatorOf: (options: RegisterKeyOptions) => Generator<Invocation<V>>,
): Generator<Invocation<V>> {
  return rotatingKeys<Invocation<V>>({
    keyCount,
    opsPerKey,
    // A key has at most opsPerKey operations, so the values of different keys never overlap.
    generatorOf: (key) => generatorOf({ key, firstValue: key * opsPerKey + 1 }),
    keyOf: (op) => op.value.key,
  });
}

/** Only names the level. A history without any is not linearizable either, and one bug must not be two violations. */
function levelOfConsistency(bounds: LinearizableOptions): Checker<ReadWriteOps> {
  const checker = consistency(bounds);
  return {
    ...checker,
    async check(history, signal) {
      const verdict = await checker.check(history, signal);
      const { evidence } = verdict;
      return evidence?.strongest === 'none' ? { valid: true, evidence } : verdict;
    },
  };
}

interface RegisterKeyOptions {
  readonly key: number;
  /**
   * The first value to write; the next ones follow. No value is written twice, on any key. So a read shows which write
   * it saw, and a value that appears under another key is detected.
   */
  readonly firstValue: number;
}

interface State {
  readonly nextValue: number;
  /**
   * Values that the register may have now: those of the latest writes, the newest last, without the ones that failed.
   */
  readonly recent: readonly RegisterValue[];
}

const RECENT_VALUES = 3;

/**
 * 40 % reads, 40 % writes and 20 % compare-and-sets on one register. A compare-and-set expects one of the latest
 * values, so that some succeed and some do not. With a random value, hardly any would succeed.
 */
function registerKey({ key, firstValue }: RegisterKeyOptions): Generator<Invocation<RegisterOps>> {
  return react<RegisterOps, State>(
    { nextValue: firstValue, recent: [null] },
    {
      next(state, { random }) {
        const draw = random.float();
        if (draw < 0.4) return { op: { f: 'read', value: { key } }, state };
        const value = state.nextValue;
        const after = { nextValue: value + 1, recent: [...state.recent, value].slice(-RECENT_VALUES) };
        if (draw < 0.8) return { op: { f: 'write', value: { key, value } }, state: after };
        return { op: { f: 'cas', value: { key, from: random.pick(state.recent), to: value } }, state: after };
      },
      update(state, event) {
        const failed = event.type === 'fail' ? valueWritten(event) : undefined;
        if (failed === undefined || !state.recent.includes(failed) || state.recent.length === 1) return state;
        return { ...state, recent: state.recent.filter((value) => value !== failed) };
      },
    },
  );
}

function valueWritten({ f, input }: ClientEvent<RegisterOps>): RegisterValue | undefined {
  if (f === 'write') return input.value;
  return f === 'cas' ? input.to : undefined;
}

/** Only every fourth key has removals: they all write null, so a read of null does not show which one it saw. */
const REMOVALS_EVERY = 4;
/** The share of removals on such a key. */
const REMOVAL_SHARE = 0.15;

/** 50 % reads and 50 % writes on one register. On some keys, a part of the writes are removals. */
function readWriteKey({ key, firstValue }: RegisterKeyOptions, removals: boolean): Generator<Invocation<ReadWriteOps>> {
  const hasRemovals = removals && key % REMOVALS_EVERY === REMOVALS_EVERY - 1;
  return unfold<number, Invocation<ReadWriteOps>>(firstValue, {
    next(value, { random }) {
      const draw = random.float();
      if (draw < 0.5) return { op: { f: 'read', value: { key } }, state: value };
      const isRemoval = hasRemovals && draw < 0.5 + REMOVAL_SHARE;
      if (isRemoval) return { op: { f: 'write', value: { key, value: null } }, state: value };
      return { op: { f: 'write', value: { key, value } }, state: value + 1 };
    },
  });
}

/** 40 % questions whether the key exists, and 20 % each of reads, writes and removals. */
function removedKey({ key, firstValue }: RegisterKeyOptions): Generator<Invocation<ExistenceOps>> {
  return unfold<number, Invocation<ExistenceOps>>(firstValue, {
    next(value, { random }) {
      const draw = random.float();
      if (draw < 0.4) return { op: { f: 'exists', value: { key } }, state: value };
      if (draw < 0.6) return { op: { f: 'read', value: { key } }, state: value };
      return { op: { f: 'write', value: { key, value: draw < 0.8 ? value : null } }, state: value + 1 };
    },
  });
}

/**
 * Every client thread must complete a write, a read and then `last`, on a key of its own. This shows that the cluster has
 * recovered.
 */
function finalRegisters<V extends ReadWriteOps>(last: Generator<Invocation<V>>): Generator<Invocation<V>> {
  const first = sequence(retryUntilOk(finalWrites), retryUntilOk(finalReads)) as Generator<Invocation<V>>;
  return clients(eachThread(sequence(first, last)));
}

/** Each attempt writes a new key first, so that the comparison holds. Some stores cannot swap a missing key. */
const finalSwap = retryAllSteps<RegisterOps>((attempt, _context, thread) => {
  const key = `${finalKey(thread)}-${attempt}`;
  return [
    { f: 'write', value: { key, value: 1 } },
    { f: 'cas', value: { key, from: 1, to: 2 } },
  ];
});

const finalRemovals = from<Invocation<ReadWriteOps>>((_context, thread) => ({
  f: 'write',
  value: { key: finalKey(thread), value: null },
}));

const finalQuestions = from<Invocation<ExistenceOps>>((_context, thread) => ({
  f: 'exists',
  value: { key: finalKey(thread) },
}));

/** Every attempt writes a new value, because the previous one may still take effect. */
const finalWrites = unfold<number, Invocation<ReadWriteOps>>(1, {
  next: (value, _context, thread) => ({
    op: { f: 'write', value: { key: finalKey(thread), value } },
    state: value + 1,
  }),
});

const finalReads = from<Invocation<ReadWriteOps>>((_context, thread) => ({
  f: 'read',
  value: { key: finalKey(thread) },
}));

/**
 * A key that the load does not use. The keys of the load can have many operations with unknown outcome, which would
 * make the last reads expensive to check.
 */
function finalKey(thread: Thread): string {
  return `final-${thread}`;
}

function readWriteInputs({ fields, key, level, scalar }: Forms): Inputs {
  return { read: fields({ key, level }), write: fields({ key, level, value: scalar }) };
}
