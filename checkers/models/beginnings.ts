/**
 * The initial states of models, such as `register:0` or `mutex:5`: what may follow the colon of a model's name. A model
 * with an initial state is the plain model after some operations that had completed before the history began (its
 * *preamble*). So everything that holds for the plain model holds for it: the search begins in the resulting state, and
 * algorithms get the preamble in front of the history.
 */

import { UserError } from '../../harness/core/errors.ts';
import { isObject, type Json } from '../../harness/core/json.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Element } from '../../histories/vocabularies.ts';
import type { Model, Replayer } from './model.ts';

const isArray = (value: Json): value is readonly Json[] => Array.isArray(value);
const isName = (value: Json): boolean => ['number', 'string', 'boolean', 'bigint'].includes(typeof value);
const isWhole = (value: Json): boolean => Number.isSafeInteger(value) || typeof value === 'bigint';
const isNumber = (value: Json): boolean => typeof value === 'number' || typeof value === 'bigint';

const register: InitialState = {
  expects: 'its value, as in register:0, or the value of each key, as in register:{"x":0}',
  isKeyed: true,
  steps: (value) => [['write', { value }]],
};

/** The initial state of a container: each element was added by one operation, in this order. */
const holding = (name: string, put: (element: Json) => Step, fits = isName): InitialState => ({
  expects: `what it holds, as in ${name}:[1,2], or that of each key, as in ${name}:{"x":[1,2]}`,
  isKeyed: true,
  steps: (value) => (isArray(value) && value.every(fits) ? value.map(put) : undefined),
});

const heldLock = (name: string): InitialState => ({
  expects: `the owner who holds it, as in ${name}:5, or that of each key, as in ${name}:{"x":5}`,
  isKeyed: true,
  steps: (owner) => (isName(owner) ? [['acquire', { owner }, { owner, acquired: true }]] : undefined),
});

/** For objects whose elements are judged separately: only the element of the given operation is relevant. */
const elementOf = (of: Operation | undefined, field: string): Json | undefined =>
  ({ ...(of?.input as object), ...(of?.outcome === 'ok' ? (of.output as object) : {}) })[field as never];

/** Keys of a JSON object are always texts, but in the history the same key may be a number or a keyword. */
function entriesOf(value: Json): readonly (readonly [key: Json, value: Json])[] | undefined {
  if (typeof value !== 'object' || value === null || isArray(value)) return undefined;
  return Object.entries(value).flatMap(([key, of = null]) => {
    const names = [key, `:${key}`, ...(String(Number(key)) === key ? [Number(key)] : [])];
    return names.map((name) => [name, of] as const);
  });
}

const txnRegisters = (name: string, write: string): InitialState => ({
  expects: `the values of its registers, as in ${name}:{"x":1,"y":2}`,
  isKeyed: false,
  steps(value) {
    const registers = entriesOf(value);
    if (registers === undefined || !registers.every(([, of]) => isName(of))) return undefined;
    return [['txn', registers.map(([register, of]): Json => [write, register, of])]];
  },
});

export const initialStates: { readonly [model: string]: InitialState } = {
  register,
  'cas-register': { ...register, expects: register.expects.replaceAll('register:', 'cas-register:') },
  kv: {
    expects: 'a text that every key has, as in kv:a, or the text of each key, as in kv:{"x":"a"}',
    isKeyed: true,
    steps: (value) => (typeof value === 'string' ? [['put', { value }]] : undefined),
  },
  'multi-register': txnRegisters('multi-register', 'write'),
  'rw-register': txnRegisters('rw-register', 'w'),
  'list-append': {
    expects: 'the elements of its lists, as in list-append:{"x":[1,2]}',
    isKeyed: false,
    steps(value) {
      const lists = entriesOf(value);
      if (lists === undefined || !lists.every(([, list]) => isArray(list) && list.every(isName))) return undefined;
      return [['txn', lists.flatMap(([key, list]) => [list].flat().map((element): Json => ['append', key, element]))]];
    },
  },
  bank: {
    expects: 'the balance of each account, as in bank:{"0":10,"1":10}',
    isKeyed: false,
    steps(value) {
      const balances = entriesOf(value);
      if (balances === undefined || !balances.every(([, balance]) => isNumber(balance))) return undefined;
      return [['read', {}, { balances }]];
    },
  },
  counter: {
    expects: 'a whole number, as in counter:5, or that of each key, as in counter:{"x":5}',
    isKeyed: true,
    steps: (delta) => (isWhole(delta) ? [['add', { delta }]] : undefined),
  },
  set: {
    ...holding('set', (element) => ['add', { element }, { element, added: true }]),
    steps(value, of) {
      if (!isArray(value) || !value.every(isName)) return undefined;
      const element = elementOf(of, 'element');
      return element !== undefined && value.includes(element) ? [['add', { element }, { element, added: true }]] : [];
    },
  },
  'g-set': holding('g-set', (element) => ['add', { element }]),
  'mutable-set': holding('mutable-set', (element) => ['add', { element }]),
  'fifo-queue': holding('fifo-queue', (value) => ['enqueue', { value }]),
  'unordered-queue': holding('unordered-queue', (value) => ['enqueue', { value }]),
  stack: holding('stack', (value) => ['push', { value }]),
  'priority-queue': holding('priority-queue', (value) => ['insert', { value }], isNumber),
  'append-list': holding('append-list', (element) => ['append', { element }]),
  mutex: heldLock('mutex'),
  'owner-aware-mutex': heldLock('owner-aware-mutex'),
  'reentrant-mutex': heldLock('reentrant-mutex'),
  'fenced-mutex': heldLock('fenced-mutex'),
  'reentrant-fenced-mutex': heldLock('reentrant-fenced-mutex'),
  'fenced-lock': {
    expects: 'its holder and token, as in fenced-lock:[5,17], or those of each key, as in fenced-lock:{"x":[5,17]}',
    isKeyed: true,
    steps(value) {
      const [owner = null, token = null, ...rest] = isArray(value) ? value : [];
      return isName(owner) && isWhole(token) && rest.length === 0
        ? [['acquire', { owner }, { owner, token }]]
        : undefined;
    },
  },
  consensus: {
    expects: 'the decision, as in consensus:5, or that of each key, as in consensus:{"x":5}',
    isKeyed: true,
    steps: (value) => (isName(value) ? [['propose', { value }, { value, decided: value }]] : undefined),
  },
  'unique-ids': {
    ...holding('unique-ids', (id) => ['generate', {}, { id }]),
    expects: 'the identifiers that were handed out before, as in unique-ids:[1,2]',
    steps(value, of) {
      if (!isArray(value) || !value.every(isName)) return undefined;
      const id = elementOf(of, 'id');
      return id !== undefined && value.includes(id) ? [['generate', {}, { id }]] : [];
    },
  },
};

/** The operations that completed before the history began, on the object of the given operation. */
type Preamble<V extends Vocabulary> = (of: Operation<V> | undefined) => readonly Operation<V>[];

/** One operation of a preamble: function, input, and output if it differs from the input. */
type Step = readonly [f: string, input: Json, output?: Json];

/** The possible initial states of a model, and the operations that lead to them. */
interface InitialState {
  /** A description with an example: `the value that it holds, as in register:0`. */
  readonly expects: string;
  /** Whether a JSON object after the colon has a value for each key. Otherwise the object itself is the value. */
  readonly isKeyed: boolean;
  /**
   * Undefined if the object cannot have this value. `of` is an operation on the object, if its elements are judged
   * separately.
   */
  steps(value: Json, of: Operation | undefined): readonly Step[] | undefined;
}

/** An object has the state of each key. Any other value is the state of all keys. */
export function stateOfKey(state: Json | undefined, key: Json | undefined): Json | undefined {
  if (!isObject(state)) return state;
  return key !== undefined && Object.hasOwn(state, String(key)) ? state[String(key)] : undefined;
}

/** The elements with which the collection of this key began. */
export function elementsOfKey(state: Json | undefined, key: Json | undefined): readonly Element[] {
  const own = stateOfKey(state, key);
  return Array.isArray(own) ? own : [];
}

/** Returns the model with an initial value. For a history with keys, a JSON object has the value of each key. */
export function withInitialState<V extends Vocabulary, S>(
  model: Model<V, S>,
  initial: InitialState,
  { name, value }: { readonly name: string; readonly value: Json },
): Model<V, S> {
  const whole = (): UserError => new UserError(`model ${model.name} begins with ${initial.expects}, got ${name}`);
  const byKey = initial.isKeyed && isObject(value) ? value : undefined;
  const parts = byKey === undefined ? [value] : Object.values(byKey);
  for (const part of parts) if (part === undefined || initial.steps(part, undefined) === undefined) throw whole();

  const preamble: Preamble<V> = (of) => {
    const key = (of?.input as { readonly key?: Json } | undefined)?.key;
    const own = initial.isKeyed ? stateOfKey(value, key) : value;
    const steps = own === undefined ? [] : (initial.steps(own, of as Operation | undefined) ?? []);
    return steps.map((step, i) => operationOf(step, i - steps.length, key)) as unknown as readonly Operation<V>[];
  };
  const { reach, replayer } = model;
  return {
    ...model,
    name,
    begins: { as: model, state: value, preamble },
    init: (of) => preamble(of).reduce((state, operation) => after(model, state, operation), model.init(of)),
    ...(reach === undefined ? {} : { reach: (operations) => reach([...preamble(operations[0]), ...operations]) }),
    ...(replayer === undefined ? {} : { replayer: (of) => replayed(replayer(of), preamble(of)) }),
  };
}

/** Positions and ids before the history are negative, to distinguish them from operations of the history. */
function operationOf([f, input, output = input]: Step, place: number, key: Json | undefined) {
  const keyed = (of: Json): Json => (key === undefined || !isObject(of) ? of : { key, ...of });
  return {
    id: place,
    process: 0,
    f,
    input: keyed(input),
    output: keyed(output),
    outcome: 'ok',
    call: place,
    return: place,
    callTime: 0,
    returnTime: 0,
  };
}

function after<V extends Vocabulary, S>(model: Model<V, S>, state: S, operation: Operation<V>): S {
  const next = model.step(state, operation);
  if (next.length !== 1) throw new Error(`model ${model.name} cannot begin with ${model.describe(operation)}`);
  return next[0] as S;
}

function replayed<V extends Vocabulary>(replayer: Replayer<V>, preamble: readonly Operation<V>[]): Replayer<V> {
  for (const operation of preamble) replayer.apply(operation);
  return replayer;
}

/**
 * Parses the text after the colon of a model's name: JSON (`0`, `"a"`, `[1,2]`, `{"x":1,"y":2}`), or a plain word
 * without quotes. Whole numbers keep all their digits.
 */
export function valueNamed(text: string): Json {
  try {
    return JSON.parse(text.replace(STRING_OR_NUMBER, withDigits), withBigints) as Json;
  } catch {
    return text;
  }
}

/**
 * JSON.parse rounds whole numbers above 2^53, and browsers cannot load the package with the exact parser from here. So
 * such a number is parsed as an object that contains its digits.
 */
const STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

const withDigits = (token: string): string =>
  /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `{"":"${token}"}` : token;

function withBigints(_name: string, value: Json): Json {
  const digits = isObject(value) ? value[''] : undefined;
  return typeof digits === 'string' && withDigits(digits) !== digits ? BigInt(digits) : value;
}
