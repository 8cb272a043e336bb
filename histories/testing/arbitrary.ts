/**
 * Random well-formed histories for property tests. Processes invoke and complete operations in any order, several
 * events can have the same time, and nemesis events occur in between.
 */
import * as fc from 'fast-check';
import type { Json } from '../../harness/core/json.ts';
import type { Op } from '../op.ts';

/** An operation with its input, and its output if it completes with `ok`. */
export type Call = { readonly f: string; readonly input: Json; readonly output: Json };

export const text = fc.oneof(
  fc.string(),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('', '"\\', 'ä\n\t;}', 'nil', ':k'),
);
const number = fc.oneof(fc.integer({ min: -3, max: 9 }), fc.maxSafeInteger());
const scalar = fc.oneof(number, text, fc.constant(null));
const keyed = fc.option(fc.oneof(number, text), { nil: undefined }).map((key) => (key === undefined ? {} : { key }));

export const registerCall: fc.Arbitrary<Call> = fc.oneof(
  fc
    .record({ key: keyed, value: scalar })
    .map(({ key, value }) => ({ f: 'read', input: key, output: { ...key, value } })),
  fc.record({ key: keyed, value: scalar }).map(({ key, value }) => {
    return { f: 'write', input: { ...key, value }, output: { ...key, value } };
  }),
  fc.record({ key: keyed, from: scalar, to: scalar, applied: fc.boolean() }).map(({ key, from, to, applied }) => {
    return { f: 'cas', input: { ...key, from, to }, output: { ...key, from, to, applied } };
  }),
);

export const kvCall: fc.Arbitrary<Call> = fc.oneof(
  fc.record({ key: text, value: text }).map(({ key, value }) => ({ f: 'get', input: { key }, output: { key, value } })),
  fc.record({ f: fc.constantFrom('put', 'append'), key: text, value: text }).map(({ f, key, value }) => {
    return { f, input: { key, value }, output: { key, value } };
  }),
);

export const swappedKvCall: fc.Arbitrary<Call> = fc.oneof(
  fc.record({ key: text }).map((input) => ({ f: 'delete', input, output: input })),
  fc.record({ key: text, from: text, to: text, applied: fc.boolean() }).map(({ applied, ...input }) => {
    return { f: 'cas', input, output: { ...input, applied } };
  }),
);

const element = fc.oneof(number, text);
export const queueCall: fc.Arbitrary<Call> = fc.oneof(
  fc.record({ key: keyed, value: element }).map(({ key, value }) => {
    return { f: 'enqueue', input: { ...key, value }, output: { ...key, value } };
  }),
  fc.record({ key: keyed, value: fc.oneof(element, fc.constant(null)) }).map(({ key, value }) => {
    return { f: 'dequeue', input: key, output: { ...key, value } };
  }),
);
export const counterCall: fc.Arbitrary<Call> = fc.oneof(
  fc.record({ delta: number }).map((input) => ({ f: 'add', input, output: input })),
  fc.record({ value: number }).map((output) => ({ f: 'read', input: {}, output })),
);
export const growOnlySetCall: fc.Arbitrary<Call> = fc.oneof(
  fc.record({ element: text }).map((input) => ({ f: 'add', input, output: input })),
  fc.record({ elements: fc.array(element, { maxLength: 4 }) }).map((output) => ({ f: 'read', input: {}, output })),
);
export const lockCall: fc.Arbitrary<Call> = fc
  .record({ f: fc.constantFrom('acquire', 'release'), owner: element, answer: fc.boolean() })
  .map(({ f, owner, answer }) => {
    return { f, input: { owner }, output: { owner, [f === 'acquire' ? 'acquired' : 'released']: answer } };
  });

/** Operations without a Jepsen format. `read` and `acquire` also exist in other vocabularies. */
export const plainCall: fc.Arbitrary<Call> = fc.oneof(
  fc.record({ resource: text, token: number }).map(({ resource, token }) => {
    return { f: 'acquire', input: { resource }, output: { resource, token } };
  }),
  fc
    .record({ resource: text, value: scalar, effects: fc.array(number, { maxLength: 2 }) })
    .map(({ resource, ...held }) => {
      return { f: 'read', input: { resource }, output: { resource, ...held } };
    }),
  fc
    .record({ resource: text })
    .map((input) => ({ f: 'tryAcquire', input, output: { ...input, 'held by': [null, true] } })),
);

const microOp = fc.oneof(fc.tuple(fc.constant('read'), text, number), fc.tuple(fc.constant('write'), text, number));
export const txnCall: fc.Arbitrary<Call> = fc.array(microOp, { maxLength: 3 }).map((micros) => ({
  f: 'txn',
  input: micros.map(([f, key, value]) => [f, key, f === 'read' ? null : value]),
  output: micros,
}));

interface Step {
  readonly process: number;
  readonly call: Call;
  readonly end: 'ok' | 'fail' | 'info';
  readonly error: string | undefined;
  readonly pauseNs: number;
  readonly nemesis: boolean;
}

export function arbitraryHistory(call: fc.Arbitrary<Call>): fc.Arbitrary<Op[]> {
  const step: fc.Arbitrary<Step> = fc.record({
    process: fc.nat({ max: 4 }),
    call,
    end: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info'),
    error: fc.option(text, { nil: undefined }),
    pauseNs: fc.constantFrom(0, 0, 1, 1_000_000),
    nemesis: fc.boolean(),
  });
  return fc.array(step, { maxLength: 40 }).map(play);
}

/** A step of a process that has an operation open ends it; else it begins one. */
function play(steps: readonly Step[]): Op[] {
  const history: Op[] = [];
  const open = new Map<number, Call>();
  const generation = new Map<number, number>();
  let time = 0;
  for (const { process: worker, call, end, error, pauseNs, nemesis } of steps) {
    time += pauseNs;
    const process = worker + 5 * (generation.get(worker) ?? 0);
    const base = { index: history.length, time, process };
    const begun = open.get(worker);
    if (nemesis && pauseNs > 1) {
      history.push({ ...base, process: 'nemesis', type: 'info', f: 'kill', value: { nodes: ['n1'], sparing: null } });
    } else if (begun === undefined) {
      history.push({ ...base, type: 'invoke', f: call.f, value: call.input });
      open.set(worker, call);
    } else {
      const { f } = begun;
      if (end === 'ok') history.push({ ...base, type: 'ok', f, value: begun.output });
      else history.push({ ...base, type: end, f, value: begun.input, ...(error === undefined ? {} : { error }) });
      open.delete(worker);
      if (end === 'info') generation.set(worker, (generation.get(worker) ?? 0) + 1);
    }
  }
  return history;
}
