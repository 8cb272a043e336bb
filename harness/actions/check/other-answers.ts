/**
 * Checks the answers of a table that are kept apart: a delete that found a value, the count after an increment, and
 * a size. The model first judges the history without them, because it is faster and explains more. Then a second search
 * checks all answers.
 */
import { checkLinearizable, type LinearizabilityResult } from '../../../checkers/linearizable/index.ts';
import { type AnyModel, modelFor } from '../../../checkers/models/index.ts';
import { describeOperation, partitionByKey } from '../../../checkers/models/texts.ts';
import type { Op, Operation } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import { withSharedValues } from '../../../histories/values.ts';
import { type Json, objectOf } from '../../core/json.ts';
import type { JudgedHistory } from '../../runner/verdict/judge.ts';
import type { FileToJudge } from './judgement.ts';

/** Models skip the events of the nemesis, so a size becomes one, and all events keep their indices. */
export function withoutCounts(file: FileToJudge): FileToJudge {
  if (!file.facts?.hasCounts) return file;
  const history = file.history.map((op): Op => {
    if (op.f === 'size') return { ...op, process: 'nemesis', type: 'info' };
    const { value: _, ...input } = objectOf(op.value);
    return op.f === 'add' ? { ...op, value: input } : op;
  });
  return { ...file, history, counted: withSharedValues(file.history), fitting: undefined };
}

export async function withOtherAnswers(judged: JudgedHistory, file: FileToJudge): Promise<JudgedHistory> {
  if (judged.valid !== true || (!file.facts?.foundValues?.size && file.counted === undefined)) return judged;
  const builtIn = modelFor(judged.model);
  const { begins, ...plain } = builtIn;
  const { name } = begins?.as ?? plain;
  const operations = answeredOperations(file);
  const ofMap = name === 'kv' ? withExisted(plain) : undefined;
  const model =
    file.counted === undefined
      ? (ofMap ?? builtIn)
      : name === 'counter'
        ? withCounts(plain)
        : withSize(ofMap ?? plain, name, operations);
  const result = await checkLinearizable(operations, model, { ...file.judging, needsEvidence: false });
  const checked = {
    ...judged,
    algorithm: result.algorithm,
    operations: result.operations,
    elapsedMs: judged.elapsedMs + result.elapsedMs,
  };
  if (result.valid === true) return checked;
  if (result.valid === 'unknown') return { ...checked, valid: result.valid, because: result.because };
  const { because, finding, witness } = result;
  // A size also counts operations that the witness leaves out.
  const isSize = operations.some(({ id, f }) => id === witness.blocked && f === 'size');
  const facts = { ...finding.facts, ...(isSize && { minimal: false }) };
  return { ...checked, valid: false, because, finding: { ...finding, facts }, witness: witness as unknown as Json };
}

/** The operations of a file, in which a delete says if it found a value. */
export function answeredOperations({ counted, history, facts }: FileToJudge): readonly Operation[] {
  return operationsOf(counted ?? history).map((one) =>
    one.outcome === 'ok' && facts?.foundValues?.has(one.id)
      ? { ...one, output: { ...objectOf(one.output), existed: true } }
      : one,
  );
}

const hasExisted = (one: Operation): boolean => one.outcome === 'ok' && objectOf(one.output).existed === true;

/** In a map of strings, a missing key has the empty text. */
const withExisted = ({ avoids: _, requires: _requires, replayer: _replayer, ...map }: AnyModel): AnyModel => ({
  ...map,
  step: (state, one) => (state === '' && hasExisted(one) ? [] : map.step(state, one)),
  overwrites: (one) => !hasExisted(one) && map.overwrites?.(one) === true,
  operationClass: (one) => `${hasExisted(one)} ${map.operationClass?.(one) ?? one.id}`,
  describe: (one) => map.describe(one) + (hasExisted(one) ? ', which found a value' : ''),
});

const countOf = (one: Operation): Json | undefined => (one.outcome === 'ok' ? objectOf(one.output).value : undefined);

const withCounts = (counter: AnyModel): AnyModel => ({
  ...counter,
  step: (state, one) => counter.step(state, one).filter((next) => (countOf(one) ?? next) === next),
  operationClass: (one) => `${counter.operationClass?.(one)} ${countOf(one)}`,
  describe: (one) =>
    counter.describe(one) + (one.f === 'add' && countOf(one) !== undefined ? ` -> now ${countOf(one)}` : ''),
});

/** Checks some operations of `file.counted` from one state of a counter, in the same two steps. */
export async function checkWithCounts(
  operations: readonly Operation[],
  counter: AnyModel,
  judging: FileToJudge['judging'],
): Promise<LinearizabilityResult> {
  const plain = operations.map((one) =>
    one.f === 'add' && one.outcome === 'ok' ? { ...one, output: one.input } : one,
  );
  const result = await checkLinearizable(plain, counter, judging);
  if (result.valid !== true) return result;
  const { begins: _, ...model } = counter;
  return checkLinearizable(operations, withCounts(model), { ...judging, needsEvidence: false });
}

/** A size counts the keys of a map or the elements of a set, so those are no longer judged one by one. */
function withSize(model: AnyModel, name: string, operations: readonly Operation[]): AnyModel {
  const isContainer = /queue|stack/.test(name);
  const keyed = (one: Operation) => one as Parameters<typeof describeOperation>[0];
  const partition = (one: Operation): string => (isContainer || name === 'set' ? partitionByKey(keyed(one)) : '');
  const partOf = (one: Operation): string => model.partition?.(one) ?? '';
  // For each object, an operation on each of its parts.
  const objects = new Map<string, Operation[]>();
  const places = new Map<string, number>();
  for (const one of operations) {
    if ((one.f === 'size' && !isContainer) || places.has(partOf(one))) continue;
    const parts = objects.getOrInsert(partition(one), []);
    places.set(partOf(one), parts.push(one) - 1);
  }
  const nothing = name === 'set' ? false : name === 'kv' ? modelFor('kv').key(modelFor('kv').init()) : null;
  const sizeOf = (part: unknown): number =>
    isContainer
      ? (part as { toArray(): unknown[] }).toArray().length
      : Number((name === 'kv' ? model.key(part) : part) !== nothing);
  return {
    name: `${name} with size`,
    summary: model.summary,
    fs: [...model.fs, 'size'],
    partition,
    init: (of) => (objects.get(of ? partition(of) : '') ?? []).map((one) => model.init(one)),
    step(parts: unknown[], one) {
      if (one.f === 'size')
        return one.outcome === 'info' || countOf(one) === parts.reduce<number>((sum, part) => sum + sizeOf(part), 0)
          ? [parts]
          : [];
      const at = places.get(partOf(one)) as number;
      return model.step(parts[at], one).map((next) => parts.with(at, next));
    },
    key: (parts: unknown[]) => JSON.stringify(parts.map((part) => model.key(part))),
    operationClass: (one) =>
      one.f === 'size' ? `size ${countOf(one)}` : `${places.get(partOf(one))} ${model.operationClass?.(one) ?? one.id}`,
    readonly: (one) => one.f === 'size' || model.readonly?.(one) === true,
    describe: (one) =>
      one.f === 'size' ? describeOperation(keyed(one), '', String(countOf(one))) : model.describe(one),
    describeState: (parts: unknown[]) =>
      (isContainer && model.describeState?.(parts[0])) || `size ${parts.filter(sizeOf).length}`,
  };
}
