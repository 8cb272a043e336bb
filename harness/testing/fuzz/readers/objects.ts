/**
 * Random tiny histories with their true verdict. The verdict comes from trying all orders against the few rules in this
 * file, so it shares no code with the readers, the models or the checker.
 */
import type { Random } from '../../../core/random.ts';

/**
 * A `cache` is a register whose deletes say whether there was a value, and the writes of a `map` return the previous one.
 * The adds of a `tally` return its new count, and a `sized` queue tells its length.
 */
export type Kind = 'register' | 'map' | 'sized' | 'cache' | 'tally' | 'counter' | 'set' | 'queue' | 'lock' | 'txn';
export type Value = number | boolean | null | readonly number[];

export interface Call {
  readonly process: number;
  readonly f: string;
  readonly key: string;
  readonly argument: Value;
  readonly outcome: 'ok' | 'fail' | 'info';
  /** Undefined if it is not known. For a cas, whether it was applied. */
  readonly result: Value | undefined;
  readonly start: number;
  readonly end: number;
}

export interface Truth {
  readonly kind: Kind;
  readonly clients: number;
  readonly hasKeys: boolean;
  readonly calls: readonly Call[];
  readonly isLegal: boolean;
}

/** A register has at most one number, a counter its adds, and a lock its last fence and then its holder for each hold. */
type State = readonly number[];
type Step = readonly [next: State, result: Value];

function step(kind: Kind, state: State, { f, argument, process }: Omit<Call, 'result'>, clients: number): Step {
  const number = Number(argument);
  if (f === 'write') return [[number], kind === 'map' ? (state[0] ?? null) : null];
  if (f === 'size') return [state, state.length];
  if (f === 'delete') return [[], state.length > 0];
  if (kind === 'tally') return [[(state[0] ?? 0) + 1], (state[0] ?? 0) + 1];
  if (f === 'add' || f === 'enqueue') return [[...state, number], null];
  if (f === 'dequeue') return [state.slice(1), state[0] ?? null];
  if (f === 'drain') return [[], state];
  if (f === 'txn') {
    // It reads one of two registers, and then writes one. The value 0 stands for no write, and for unset.
    const [read = 0, written = 0, value = 0] = argument as readonly number[];
    return [[0, 1].map((at) => (at === written && value) || (state[at] ?? 0)), state[read] || null];
  }
  if (f === 'cas') {
    const [from, to = 0] = argument as readonly number[];
    return state[0] === from ? [[to], true] : [state, false];
  }
  if (kind === 'register' || kind === 'map' || kind === 'cache') return [state, state[0] ?? null];
  if (kind === 'counter') return [state, state.reduce((sum, one) => sum + one, 0)];
  if (kind === 'set') return [state, state.toSorted((a, b) => a - b)];
  const [fence = 0, ...holds] = state;
  const client = process % clients;
  if (f === 'release') return holds[0] === client ? [[fence, ...holds.slice(1)], true] : [state, false];
  if (holds.length === 0) return [[fence + 1, client], fence + 1];
  return holds[0] === client ? [[...state, client], fence] : [state, false];
}

const FUNCTIONS: { readonly [K in Kind]: readonly string[] } = {
  register: ['write', 'write', 'read', 'read', 'cas'],
  cache: ['write', 'read', 'delete', 'delete'],
  map: ['write', 'write', 'read'],
  sized: ['enqueue', 'dequeue', 'size'],
  tally: ['add'],
  counter: ['add', 'read'],
  set: ['add', 'read'],
  queue: ['enqueue', 'dequeue'],
  lock: ['acquire', 'release'],
  txn: ['txn'],
};

export function randomTruth(random: Random, isLog: boolean): Truth {
  const without = isLog ? ['lock', 'txn'] : ['map', 'sized'];
  const kind = random.pick([
    'register',
    'register',
    ...Object.keys(FUNCTIONS).filter((one) => !without.includes(one)),
  ] as Kind[]);
  const hasKeys = kind !== 'lock' && kind !== 'txn' && random.chance(0.5);
  const clients = random.between(1, 3);
  const processes = Array.from({ length: clients }, (_, process) => process);
  const free = processes.map(() => 0);
  const count = random.between(clients + 1, 6);
  const planned = Array.from({ length: count }, (_, at) => {
    const client = at < clients ? at : random.int(clients);
    const process = processes[client] ?? 0;
    const isDrain = !isLog && kind === 'queue' && at === count - 1 && random.chance(0.5);
    const f = isDrain ? 'drain' : at === 0 ? (FUNCTIONS[kind][0] ?? '') : random.pick(FUNCTIONS[kind]);
    const argument = kind === 'tally' ? 1 : argumentOf(f, at, random);
    const outcome = at === 0 ? 'ok' : random.pick<Call['outcome']>(['ok', 'ok', 'ok', 'ok', 'ok', 'fail', 'info']);
    if (outcome === 'info') processes[client] = process + clients;
    // The last two digits make all instants different.
    const first = (isDrain ? Math.max(...free) : (free[client] ?? 0)) + random.between(1, 6);
    const last = first + random.between(1, 4);
    free[client] = last;
    const key = hasKeys ? random.pick(['a', 'b']) : 'a';
    const [start, end] = [100 * first + 2 * at, 100 * last + 2 * at + 1];
    return { call: { process, f, key, argument, outcome, start, end } as const, at: random.between(start, end) };
  });
  const states = new Map<string, State>();
  let calls = planned
    .sort((a, b) => a.at - b.at)
    .map(({ call }): Call => {
      if (call.outcome === 'fail' || (call.outcome === 'info' && random.chance(0.5)))
        return { ...call, result: undefined };
      const [next, result] = step(kind, states.get(call.key) ?? [], call, clients);
      states.set(call.key, next);
      // Jepsen's clients report a refusal of a lock as a failure.
      if (call.outcome === 'ok' && kind === 'lock' && result === false)
        return { ...call, outcome: 'fail', result: undefined };
      return { ...call, result: call.outcome === 'ok' ? result : undefined };
    });
  if (random.chance(0.7)) calls = withWrongAnswer(calls, kind, random);
  return { kind, clients, hasKeys, calls, isLegal: isLegal(kind, calls.flatMap(asDequeues), clients) };
}

function argumentOf(f: string, at: number, random: Random): Value {
  if (f === 'cas') return [random.between(1, at), at + 1];
  if (f === 'txn') return [random.int(2), random.int(2), at === 0 || random.chance(0.6) ? at + 1 : 0];
  return ['read', 'dequeue', 'drain', 'delete', 'size'].includes(f) ? null : at + 1;
}

/** A drain comes last, and dequeues one value after the other until it finds none. */
function asDequeues(call: Call): readonly Call[] {
  if (call.f !== 'drain' || !Array.isArray(call.result)) return [call];
  return [...call.result, null].map((result, at) => {
    return { ...call, f: 'dequeue', result, start: call.start + at, end: call.start + at };
  });
}

function withWrongAnswer(calls: readonly Call[], kind: Kind, random: Random): Call[] {
  const answers = calls.filter(({ f, outcome }) =>
    kind === 'lock'
      ? f === 'acquire' && outcome !== 'info'
      : outcome === 'ok' &&
        (kind === 'tally' ||
          kind === 'map' ||
          ['size', 'read', 'cas', 'dequeue', 'drain', 'txn', 'delete'].includes(f)),
  );
  const wrong = answers.length === 0 ? undefined : random.pick(answers);
  return calls.map((call) => {
    if (call !== wrong) return call;
    if (call.f === 'cas' || call.f === 'delete') return { ...call, result: !call.result };
    const number = random.between(kind === 'lock' || kind === 'tally' ? 1 : 0, 4);
    // Writes that all answer nothing, their own value or 1 show no previous value.
    if (call.f === 'write') return { ...call, result: Number(call.argument) + 1 };
    const some = [1, 2, 3, 4].filter(() => random.chance(0.3));
    if (call.f === 'drain') return { ...call, result: random.chance(0.5) ? some : some.toReversed() };
    return {
      ...call,
      outcome: 'ok',
      result: kind === 'set' ? some : kind === 'counter' || call.f === 'size' ? number : number || null,
    };
  });
}

function isLegal(kind: Kind, calls: readonly Call[], clients: number): boolean {
  const fits = (state: State, left: readonly Call[]): boolean =>
    left.every(({ outcome }) => outcome === 'info') ||
    left.some((call) => {
      if (left.some((other) => other.outcome === 'ok' && other.end < call.start)) return false;
      const others = left.filter((other) => other !== call);
      // A lock may skip fences, and may begin with any.
      const isFree = call.f === 'acquire' && state.length <= 1;
      const skips = isFree ? [0, 1, 2, 3, 4, 5, 6, 7, 8] : [0];
      return skips.some((skip) => {
        const [next, result] = step(kind, isFree ? [(state[0] ?? 0) + skip] : state, call, clients);
        return (call.result === undefined || `${result}` === `${call.result}`) && fits(next, others);
      });
    });
  return ['a', 'b'].every((key) =>
    fits(
      kind === 'lock' ? [-2] : [],
      calls.filter((call) => call.key === key && call.outcome !== 'fail'),
    ),
  );
}
