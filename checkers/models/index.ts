/** All models by name. A new model needs a file and an entry here. */
import { UserError } from '../../harness/core/errors.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Vocabulary } from '../../histories/op.ts';
import { outOfRange } from '../out-of-range.ts';
import { appendList } from './append-list.ts';
import { initialStates, valueNamed, withInitialState } from './beginnings.ts';
import { consensus } from './consensus.ts';
import { counter } from './counter.ts';
import { kv } from './kv.ts';
import {
  DEFAULT_CAPACITY,
  fencedLock,
  fencedMutex,
  mutex,
  ownerAwareMutex,
  reentrantFencedMutex,
  reentrantMutex,
  semaphore,
} from './locks.ts';
import type { Model } from './model.ts';
import { fifoQueue, priorityQueue, stack, unorderedQueue } from './queues.ts';
import { casRegister, register } from './registers.ts';
import { gSet, mutableSet, set } from './sets.ts';
import { bank, listAppend, multiRegister, rwRegister } from './transactions.ts';
import { uniqueIds } from './unique-ids.ts';

/** The built-in models, by name. */
export const models = {
  register,
  'cas-register': casRegister,
  'multi-register': multiRegister,
  'rw-register': rwRegister,
  'list-append': listAppend,
  bank,
  kv,
  counter,
  set,
  'g-set': gSet,
  'mutable-set': mutableSet,
  'fifo-queue': fifoQueue,
  'unordered-queue': unorderedQueue,
  stack,
  'priority-queue': priorityQueue,
  'append-list': appendList,
  mutex,
  'owner-aware-mutex': ownerAwareMutex,
  'reentrant-mutex': reentrantMutex,
  semaphore: semaphore(DEFAULT_CAPACITY),
  'fenced-lock': fencedLock,
  'fenced-mutex': fencedMutex,
  'reentrant-fenced-mutex': reentrantFencedMutex,
  'unique-ids': uniqueIds,
  consensus,
} as const;

/** The name of a built-in model. */
export type ModelName = keyof typeof models;
/** A model that is known only by its name. */
export type AnyModel = Model<Vocabulary, unknown>;

/** The names of the built-in models. */
export const modelNames = Object.keys(models) as ModelName[];

/** The text after `semaphore:` is the number of permits, which are all free at the beginning. */
const PERMITS = /^[1-9]\d{0,8}$/;

/**
 * Returns the model of this name. The text after a colon is the initial state, as JSON or a plain word:
 * `cas-register:0`, `fifo-queue:[1,2]`, `semaphore:3`. Throws UserError.
 */
export function modelFor(name: string): AnyModel {
  const colon = name.indexOf(':');
  const base = colon === -1 ? name : name.slice(0, colon);
  if (!Object.hasOwn(models, base))
    throw new UserError(`there is no model ${base}: use one of ${modelNames.join(', ')}`);
  const model = models[base as ModelName] as unknown as AnyModel;
  if (colon === -1) return model;
  const text = name.slice(colon + 1);
  if (base === 'semaphore') {
    if (PERMITS.test(text)) return semaphore(Number(text)) as unknown as AnyModel;
    throw new UserError(`model semaphore takes a whole number of permits from 1, as in semaphore:3, got ${name}`);
  }
  const initial = initialStates[base] ?? outOfRange();
  if (text === '') throw new UserError(`model ${base} begins with ${initial.expects}, got ${name}`);
  return withInitialState(model, initial, { name, value: valueNamed(text) });
}

/** A program in JavaScript may pass the name of a model, or an entry that `models` lacks. */
export function assertModel(model: unknown): void {
  if (typeof model === 'string')
    throw new UserError(`expected a model, got its name: use modelFor(${JSON.stringify(model)})`);
  if (typeof model !== 'object' || model === null)
    throw new UserError(
      `expected a model, got ${typeof model === 'function' ? 'a function' : String(model)}: models has ${modelNames.join(', ')}`,
    );
  if (!('step' in model))
    throw new UserError("expected a model such as models['cas-register'], got an object without step");
  if (!('fs' in model))
    throw new UserError("the model has no fs: list the functions that it knows, as in fs: ['read', 'write']");
}

/** Returns the model with another initial state: `startingAt(models.counter, 5)`. */
export function startingAt<V extends Vocabulary, S>(model: Model<V, S>, value: Json): Model<V, S> {
  assertModel(model);
  const initial = Object.hasOwn(initialStates, model.name) ? initialStates[model.name] : undefined;
  if (initial === undefined) throw new UserError(`model ${model.name} always begins in the same state`);
  return withInitialState(model, initial, { name: `${model.name}:${stringifyJson(value)}`, value });
}

/** Whether the model has one of the hints that the just-in-time search lives on. */
export const hasHints = <V extends Vocabulary, S>(model: Model<V, S>): boolean =>
  (model.readonly ?? model.overwrites ?? model.requires ?? model.produces ?? model.avoids ?? model.reach) !== undefined;

/** Whether this is a built-in model, with any initial state, and not a user's model with the same name. */
export function isBuiltIn<V extends Vocabulary, S>(
  model: Pick<Model<V, S>, 'name' | 'begins'> & Partial<Pick<Model<V, S>, 'step' | 'key'>>,
): boolean {
  const known: Readonly<Record<string, unknown>> = models;
  const plain = model.begins?.as ?? model;
  // A user's copy of a model with an initial state has its `begins`, too.
  return known[plain.name] === plain && model.step === plain.step && model.key === plain.key;
}
