/**
 * The linearizability checker as a library function, for Node and browsers. It reads no files: the caller loads the
 * compiled core. `index.ts` does so for Node, and `browser.ts` for browsers.
 */
import { UserError } from '../harness/core/errors.ts';
import type { Json } from '../harness/core/json.ts';
import { assertUnderstood } from '../histories/misfit.ts';
import type { Op, Operation, Vocabulary } from '../histories/op.ts';
import { operationsOf } from '../histories/operations.ts';
import { valueSharer, withSharedValues } from '../histories/values.ts';
import { type CheckOptions, checkEvents, checkOperations, type LinearizabilityResult } from './linearizable/check.ts';
import type { Core } from './linearizable/core.ts';
import { assertModel, isBuiltIn } from './models/index.ts';
import type { Model } from './models/model.ts';
import { doubtAboutAnswers } from './observed.ts';

/** Recorded events, or operations that are already paired. */
export type CheckableHistory<V extends Vocabulary> = readonly Op<V>[] | readonly Operation<V>[];

/** The options of `check`: the algorithm, and the limits of its search. */
export type LibraryOptions = Pick<
  CheckOptions,
  'algorithm' | 'signal' | 'timeLimitMs' | 'memoryLimitBytes' | 'onProgress'
>;

/** Judges a history. Throws if the events cannot be paired, or lack a field that a built-in model reads. */
export async function checkWithCore<V extends Vocabulary, S>(
  core: Core,
  history: CheckableHistory<V>,
  model: Model<V, S>,
  options: LibraryOptions & Pick<CheckOptions, 'interrupter'> = {},
): Promise<LinearizabilityResult> {
  assertModel(model);
  if (!isListOfObjects(history))
    throw new UserError('expected the history as an array of events; decodeHistory reads one from a text');
  const check = (operations: readonly Operation<V>[]): Promise<LinearizabilityResult> => {
    if (isBuiltIn(model)) assertUnderstood(operations as readonly Operation[], model.name);
    return checkOperations(isBuiltIn(model) ? withValuesShared(operations) : operations, model, {
      ...options,
      core,
    });
  };
  const paired = isPaired(history) ? history : operationsOf(history);
  const result = await (isPaired(history) ? check(history) : checkEvents(history, paired, check));
  // The checker has already asked an own model for evidence.
  if (result.valid !== true || !isBuiltIn(model)) return result;
  const because = doubtAboutAnswers(paired as readonly Operation[]);
  const { linearizations: _, ...report } = result;
  return because === undefined ? result : { ...report, valid: 'unknown', because, progress: [], nothingToJudge: true };
}

/** Built-in models compare values with `===`, but the search compares states by their contents. */
export const withValuesShared = <V extends Vocabulary>(operations: readonly Operation<V>[]): readonly Operation<V>[] =>
  withEqualValuesShared(withStepsShared(operations));

function withEqualValuesShared<V extends Vocabulary>(operations: readonly Operation<V>[]): readonly Operation<V>[] {
  if (!operations.some((one) => hasCollection(one.input) || (one.outcome === 'ok' && hasCollection(one.output))))
    return operations;
  const values = operations.flatMap((one) => [one.input, one.outcome === 'ok' ? one.output : null]);
  const shared = withSharedValues(
    values.map((value, index) => ({ index, time: 0, process: 0, type: 'ok', f: '', value })),
  );
  // Each value is replaced by an equal one, which the compiler cannot see.
  return operations.map((one, at) => ({
    ...one,
    input: shared[2 * at]?.value,
    ...(one.outcome === 'ok' ? { output: shared[2 * at + 1]?.value } : {}),
  })) as Operation<V>[];
}

/** The same for the keys and values of transactions. A list is read as its elements. */
function withStepsShared<V extends Vocabulary>(operations: readonly Operation<V>[]): readonly Operation<V>[] {
  const needsSharing = (step: Json): boolean =>
    Array.isArray(step) && (isCollection(step[1]) || (step[0] !== 'r' && isCollection(step[2])));
  const stepsOf = (value: Json): readonly Json[] => (Array.isArray(value) ? value : []);
  if (!operations.some(({ input }) => Array.isArray(input) && input.some(needsSharing))) return operations;
  const hasLists = operations.some(({ input }) => stepsOf(input).some((step) => stepsOf(step)[0] === 'append'));
  const share = valueSharer();
  const shared = (steps: Json): Json =>
    stepsOf(steps).map((step) => {
      const [f = null, key = null, value = null] = stepsOf(step);
      return [f, share(key), hasLists && f === 'r' && Array.isArray(value) ? value.map(share) : share(value)];
    });
  return operations.map((one) => ({
    ...one,
    input: shared(one.input),
    ...(one.outcome === 'ok' ? { output: shared(one.output) } : {}),
  })) as Operation<V>[];
}

function hasCollection(fields: Json): boolean {
  if (typeof fields !== 'object' || fields === null) return false;
  const { value, element, id, from, to, found, decided } = fields as { readonly [field: string]: Json | undefined };
  return (
    isCollection(value) ||
    isCollection(element) ||
    isCollection(id) ||
    isCollection(from) ||
    isCollection(to) ||
    isCollection(found) ||
    isCollection(decided)
  );
}

const isCollection = (value: Json | undefined): boolean => typeof value === 'object' && value !== null;

function isPaired<V extends Vocabulary>(history: CheckableHistory<V>): history is readonly Operation<V>[] {
  const [first] = history;
  return first === undefined || 'call' in first;
}

const isListOfObjects = (list: unknown): boolean => Array.isArray(list) && list.every(isCollection);
