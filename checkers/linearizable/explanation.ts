/**
 * Explains why a history is illegal: one or two sentences, and the witness for reports. Names the first operation that
 * no legal order can contain, the state after the longest legal order before it, and why the pending operations do not
 * help. `kinds/` finds a more precise sentence for most objects.
 */
import type { Json } from '../../harness/core/json.ts';
import { type Clock, clockOf } from '../../harness/core/time.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Keyed } from '../../histories/vocabularies.ts';
import { isBuiltIn } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import type { CoreProgress } from './core.ts';
import type { Limits } from './limits.ts';
import { outputOf } from './operation-classes.ts';
import type { StateSpace } from './states.ts';
import { latestChanges, witnessOf } from './witness.ts';

/** An operation as a report shows it. Operations of unknown outcome have no return. */
export type WitnessOperation = {
  readonly id: number;
  readonly process: number;
  readonly f: string;
  readonly input: Json;
  readonly output?: Json;
  readonly outcome: 'ok' | 'info';
  readonly call: number;
  readonly return?: number;
  readonly callTime: number;
  readonly returnTime?: number;
  readonly text: string;
};

export type Witness = {
  readonly key?: string;
  /** The id of the operation that no legal order contains. */
  readonly blocked: number;
  /** A small history that is illegal for the same reason as the whole one, in the order of calls. */
  readonly operations: readonly WitnessOperation[];
  /** Whether every operation that must happen is needed for the proof. */
  readonly minimal: boolean;
  /** The longest legal order before the failure: its length, its last operations, and the possible states after it. */
  readonly prefix: {
    readonly length: number;
    readonly last: readonly WitnessOperation[];
    readonly states: readonly string[];
  };
  /** The operations that were pending at the failure, and why they do not make the blocked operation legal. */
  readonly rejected: readonly { readonly operation: WitnessOperation; readonly why: string }[];
};

export interface Explanation {
  /** The first sentence of `because` and the others, if it has more. */
  readonly headline?: string;
  readonly details?: readonly string[];
  readonly because: string;
  readonly witness: Witness;
}

const MAX_PREFIX_OPERATIONS = 10;
const MAX_STATES_IN_SENTENCE = 3;

export async function explainSearch<V extends Vocabulary, S>(
  part: Part<V>,
  progress: CoreProgress,
  model: Model<V, S>,
  space: StateSpace<V, S>,
  { limits, hasClassifier }: { readonly limits: Limits; readonly hasClassifier: boolean },
): Promise<Explanation> {
  const { operations, key } = part;
  const show = (i: number): WitnessOperation => witnessOperationOf(at(operations, i), model);
  const blocked = at(operations, progress.blocked);
  const { rejected, refusal, changes } = limits.callModel(() => ({
    rejected: rejectedOperations(operations, progress, model, space),
    refusal: space.describeRefusal(progress.state, blocked),
    // A classifier looks for the wrong answer among the latest operations, and adds the writes that matter.
    changes: hasClassifier ? undefined : latestChanges(operations, progress, space),
  }));
  const states = [progress.state, ...progress.states.filter((state) => state !== progress.state)];
  const core = await witnessOf(operations, { blocked: progress.blocked, changes }, space, limits);
  const shownOperations = core.operations.map((i) => at(operations, i));
  const reached = describeStates(states, progress.prefix.length, rejected.length - 1, space);
  const where = states.length > 1 ? ` at ${space.describe(progress.state)}` : '';
  // In the headline, because the summary of a run shows no details.
  const reason = refusal === undefined ? '' : ` The model refuses it${where}: ${refusal}.`;
  const headline = describeBlocked(blocked, key, model, clockOf(shownOperations)) + reason;
  return {
    headline,
    details: [reached],
    because: `${headline} ${reached}`,
    witness: {
      ...(key === undefined || key === '' ? {} : { key }),
      blocked: blocked.id,
      operations: core.operations.map(show),
      minimal: core.minimal,
      prefix: {
        length: progress.prefix.length,
        last: progress.prefix.slice(-MAX_PREFIX_OPERATIONS).map(show),
        states: states.map((state) => space.describe(state)),
      },
      rejected,
    },
  };
}

/**
 * Explains what an algorithm refuted. If a search found a minimal witness for the same part, its explanation is used.
 */
export function explainRefutation<V extends Vocabulary, S>(
  { operations, key }: Part<V>,
  refutation: { readonly because: string; readonly operations: readonly number[]; readonly isPartial?: boolean },
  model: Model<V, S>,
  searched: Explanation | undefined,
): Explanation {
  const named = refutation.operations.map((i) => at(operations, i)).sort((a, b) => a.call - b.call);
  const last = named.reduce((latest, one) => (one.outcome === 'ok' && one.return > latest.return ? one : latest), {
    id: named[0]?.id ?? 0,
    return: -Infinity,
  });
  // A part can have several violations, so the sentence and the operations must come from the same source.
  if (searched?.witness.minimal) return searched;
  return {
    because: key === undefined || key === '' ? refutation.because : `Key ${key}: ${refutation.because}`,
    witness: {
      ...(key === undefined || key === '' ? {} : { key }),
      blocked: last.id,
      operations: named.map((operation) => witnessOperationOf(operation, model)),
      minimal: refutation.isPartial !== true,
      prefix: searched?.witness.prefix ?? { length: 0, last: [], states: [] },
      rejected: searched?.witness.rejected ?? [],
    },
  };
}

function describeBlocked<V extends Vocabulary, S>(
  blocked: Operation<V>,
  key: string | undefined,
  model: Model<V, S>,
  clock: Clock,
): string {
  const where = [`operation ${blocked.id}`];
  if (key !== undefined && key !== '') where.push(`key ${key}`);
  if (clock.isTimed) {
    const [from, to] = [blocked.callTime, blocked.returnTime].map((time) => `${clock.instant(time)} ${clock.unit}`);
    where.push(`called at ${from}`, `returned at ${to}`);
  }
  // In `read 0 -> 26`, the key looks like a value. Only a model of ours is known to describe an operation without its key.
  const input: Keyed = Object(blocked.input);
  const isKeyed = Boolean(key) && input.key !== undefined && isBuiltIn(model);
  const keyless = { ...blocked, input: { ...input, key: undefined } } as unknown as Operation<V>;
  const text = isKeyed ? `"${textOf(keyless, model)}"` : textOf(blocked, model);
  return `No legal order of the operations explains ${text} by client ${blocked.process} (${where.join(', ')}).`;
}

function describeStates<V extends Vocabulary, S>(
  states: readonly number[],
  placed: number,
  pending: number,
  space: StateSpace<V, S>,
): string {
  const some = states.slice(0, MAX_STATES_IN_SENTENCE).map((state) => space.describe(state));
  if (states.length > some.length) some.push('another value');
  const at = some.join(' or at ');
  const before =
    placed === 0
      ? `The object begins at ${at}.`
      : `${placed === 1 ? 'The operation' : `The ${placed} operations`} before it left the object at ${at}.`;
  if (pending === 0) return before;
  const others = pending === 1 ? 'The concurrent operation does' : `The ${pending} concurrent operations do`;
  return `${before} ${others} not explain it either.`;
}

function rejectedOperations<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  progress: CoreProgress,
  model: Model<V, S>,
  space: StateSpace<V, S>,
): Witness['rejected'] {
  const placed = new Set(progress.prefix);
  const blocked = at(operations, progress.blocked);
  const here = space.describe(progress.state);
  const rejected: { operation: WitnessOperation; why: string }[] = [];
  for (const [i, operation] of operations.entries()) {
    if (placed.has(i) || operation.call > blocked.return) continue;
    const next = space.step(progress.state, space.classOf(operation));
    let why = `changes the state to ${next < 0 ? '' : space.describe(next)}, where operation ${blocked.id} is illegal too`;
    const refusal = space.describeRefusal(progress.state, operation);
    if (next < 0) why = `is illegal while the state is ${here}${refusal === undefined ? '' : `: ${refusal}`}`;
    else if (next === progress.state) why = `changes nothing while the state is ${here}`;
    rejected.push({ operation: witnessOperationOf(operation, model), why });
  }
  return rejected;
}

export function witnessOperationOf<V extends Vocabulary>(
  operation: Operation<V>,
  model: Pick<Model<V, unknown>, 'describe'>,
): WitnessOperation {
  const output = outputOf(operation);
  return {
    id: operation.id,
    process: operation.process,
    f: operation.f,
    input: operation.input,
    ...(output === undefined ? {} : { output }),
    outcome: operation.outcome,
    call: operation.call,
    callTime: operation.callTime,
    // JSON has no Infinity.
    ...(Number.isFinite(operation.return) ? { return: operation.return, returnTime: operation.returnTime } : {}),
    text: textOf(operation, model),
  };
}

/** An error in `describe` must not hide the verdict. */
function textOf<V extends Vocabulary>(operation: Operation<V>, model: Pick<Model<V, unknown>, 'describe'>): string {
  try {
    return model.describe(operation);
  } catch {
    return operation.f;
  }
}

function at<V extends Vocabulary>(operations: readonly Operation<V>[], i: number): Operation<V> {
  const operation = operations[i];
  if (operation === undefined) throw new RangeError(`no operation at ${i}`);
  return operation;
}

export interface Part<V extends Vocabulary> {
  /** The result of the model's `partition`. Undefined if the history is checked as a whole. */
  readonly key: string | undefined;
  readonly operations: readonly Operation<V>[];
}
