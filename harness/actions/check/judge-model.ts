/**
 * Checks a history file for linearizability. A file contains only operations, so this module has to infer the start
 * state of the objects. If the verdict depends on it, it says so and names the flag that decides it.
 */
import { attemptsIn } from '../../../checkers/initial-state/guesses.ts';
import { type FittingState, stateThatFits } from '../../../checkers/initial-state/of-models.ts';
import { dependsOnState, named, takenState } from '../../../checkers/initial-state/rule.ts';
import { checkLinearizable } from '../../../checkers/linearizable/index.ts';
import { withOrigin } from '../../../checkers/linearizable/kinds/index.ts';
import { withAllAccounts } from '../../../histories/bank-reads.ts';
import { operationsOf } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import { canonical } from '../../../histories/values.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { type JudgedHistory, judgeFittingHistory } from '../../runner/verdict/judge.ts';
import { isStateAssumed } from './initial-state.ts';
import type { FileToJudge, Judgement } from './judgement.ts';
import { checkWithCounts, withOtherAnswers } from './other-answers.ts';

/** Other models that have the same operations as the inferred one. The verdict can differ between them. */
const ALTERNATIVES: { readonly [model: string]: readonly string[] } = {
  'fifo-queue': ['unordered-queue'],
  mutex: ['owner-aware-mutex'],
};

/** A holder that acquires again is a bug of one kind of lock, and the purpose of the other. */
const REENTRANT: { readonly [model: string]: string } = {
  mutex: 'reentrant-mutex',
  'fenced-lock': 'reentrant-fenced-mutex',
  'fenced-mutex': 'reentrant-fenced-mutex',
};

/** Expects that the history fits the model, and that its equal values are shared. */
export async function judgeByModel(file: FileToJudge, model: string): Promise<Judgement> {
  const { name, judging } = file;
  const history = file.assumed?.accounts === 'some' ? file.history : withAllAccounts(file.history);
  const judge = async (read: readonly Op[], by = model): Promise<JudgedHistory> =>
    withOtherAnswers(await judgeFittingHistory(read, { ...judging, model: by }), file);

  let judged: JudgedHistory & Pick<Judgement, 'hasOtherStart'> = await judge(history);
  const notes: string[] = [];
  if (judged.valid === false && file.model === undefined && readsOnlyEmpty(history))
    return { ...withoutVerdict(judged, ONLY_EMPTY), source: name, notes };
  const reentrant = judged.valid === false && file.model === undefined ? REENTRANT[model] : undefined;
  if (reentrant !== undefined) {
    const other = await judge(history, reentrant);
    const because = `The history is not linearizable if a holder must not acquire the lock again (--model ${model}). It ${other.valid === true ? 'is' : 'may be'} linearizable if it may (--model ${reentrant}).`;
    if (other.valid !== false) return { ...withoutVerdict(judged, because), source: name, notes };
    // A violation that comes later does not blame a holder for acquiring again.
    if (blockedOf(other) > blockedOf(judged)) judged = other;
  }
  if (judged.valid === false && judged.model === model && isStateAssumed(file)) {
    const blocked = blockedOf(judged);
    const counted = model === 'counter' ? file.counted : undefined;
    const events = counted ?? history;
    const fits = await stateThatFits(
      { operations: operationsOf(events), attempts: attemptsIn(events), blocked, model },
      (operations, by) => (counted ? checkWithCounts : checkLinearizable)(operations, by, judging),
    );
    if (fits !== undefined && 'valid' in fits) return { ...undecidedByState(judged, fits), source: name, notes };
    if (fits !== undefined) {
      const { because, finding, witness } = withOrigin(fits.violation, history);
      judged = { ...judged, because, finding, witness: witness as unknown as Json };
      if (blockedOf(judged) !== blocked) judged = { ...judged, hasOtherStart: true };
      if (fits.state !== undefined) notes.push(takenState('linearizable', model, fits.state));
    }
  }
  if (judged.valid === true && judged.model === 'bank') notes.push(ANY_BALANCES);
  if (file.model === undefined) notes.push(...(await otherModels(judged, history, judge)));
  return { source: name, ...judged, ...(notes.length === 0 ? {} : { notes }) };
}

export const blockedOf = ({ witness }: Pick<JudgedHistory, 'witness'>): number =>
  Number(objectOf(witness).blocked ?? -1);

/** An empty set, list or counter is no unset register, but nothing else shows which object it is. */
function readsOnlyEmpty(history: readonly Op[]): boolean {
  const events = history.filter(({ process }) => process !== 'nemesis');
  if (events.some(({ f }) => f !== 'read')) return false;
  const answers = new Set(
    events.flatMap(({ type, value }) => (type === 'ok' ? canonical(objectOf(value).value ?? null) : [])),
  );
  return answers.size === 1 && (answers.has('[]') || answers.has('0'));
}

const ONLY_EMPTY =
  'The history has only reads that found nothing, so it does not show which object was tested. Run a test with writes, or name the object with --model.';

const withoutVerdict = (
  { witness: _, finding: _finding, ...judged }: JudgedHistory,
  because: string,
): JudgedHistory => ({
  ...judged,
  valid: 'unknown',
  because,
});

const ANY_BALANCES =
  'The accounts may have begun with any balances. To name them, use --model as in: --model \'bank:{"0":10,"1":10}\'.';

/** The verdict if the history is linearizable only with another start state, or may be. */
function undecidedByState(judged: JudgedHistory, fits: FittingState): JudgedHistory & Pick<Judgement, 'legalAs'> {
  const because = dependsOnState({ claim: 'linearizable', object: judged.model, assumed: false, ...fits });
  return {
    ...withoutVerdict(judged, because),
    ...(fits.valid === true && { legalAs: named(judged.model, fits.state) }),
  };
}

/** Notes for other models with the same operations whose verdict differs. */
async function otherModels(
  judged: JudgedHistory,
  history: readonly Op[],
  judge: (history: readonly Op[], model: string) => Promise<JudgedHistory>,
): Promise<readonly string[]> {
  // A history that is valid for a FIFO queue is also valid for an unordered queue.
  const isSettled = judged.valid === 'unknown' || (judged.valid === true && judged.model === 'fifo-queue');
  const others = isSettled ? [] : (ALTERNATIVES[judged.model] ?? []);
  const notes: string[] = [];
  for (const other of others) {
    const { valid } = await judge(history, other);
    if (valid === 'unknown' || valid === judged.valid) continue;
    const what = valid ? 'linearizable' : 'not linearizable';
    notes.push(`Judged as ${judged.model}. As ${other} the history is ${what}: use --model ${other} if it is one.`);
  }
  return notes;
}
