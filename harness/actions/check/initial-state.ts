/** Says what is known about the initial state of a file, and applies the rule of checkers/initial-state to a checker. */

import { type AnyChecker, checkSafely, type Verdict } from '../../../checkers/checker.ts';
import { beginnings, hasModel, type NamedState, stateIn } from '../../../checkers/initial-state/objects.ts';
import { modelAt } from '../../../checkers/initial-state/of-models.ts';
import { dependsOnState, named, otherState, takenState } from '../../../checkers/initial-state/rule.ts';
import { type CheckerEntry, type CheckerName, checkers } from '../../../checkers/table.ts';
import { unknown } from '../../../checkers/unknown.ts';
import { UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import type { Choices, FileToJudge } from './judgement.ts';

export const namedStateOf = ({ initial, model }: Choices): NamedState | undefined => initial ?? stateIn(model);

/** Neither the user nor the file says how the objects began. */
export const isStateAssumed = (file: FileToJudge): boolean =>
  namedStateOf(file) === undefined && file.facts?.beginsEmpty !== true && file.facts?.initial === undefined;

function beginningOf(name: CheckerName) {
  const { vocabulary = '' }: CheckerEntry = checkers[name];
  return beginnings[vocabulary];
}

/** Throws UserError if the state is that of another kind of object, because the checker would ignore it. */
export function assertTakesState(file: FileToJudge, name: CheckerName): void {
  const { object } = namedStateOf(file) ?? {};
  const { vocabulary }: CheckerEntry = checkers[name];
  const names = beginningOf(name)?.names;
  if (object === undefined || vocabulary === undefined || names?.includes(object)) return;
  throw new UserError(
    names === undefined
      ? `the checker ${name} allows any initial state: remove --model`
      : `the checker ${name} takes its initial state as --model ${names[0]}:STATE, got a state of ${object}`,
  );
}

interface Checked {
  readonly verdict: Verdict;
  readonly note?: string;
  readonly legalAs?: string;
}

/** `checkerFrom` creates the checker of this name with an initial state. */
export async function checkFromItsState(
  file: FileToJudge,
  { name, signal }: { readonly name: CheckerName; readonly signal: AbortSignal },
  checkerFrom: (initial: Json | undefined) => AnyChecker,
): Promise<Checked> {
  const check = (initial: Json | undefined) => checkSafely(checkerFrom(initial), file.history, signal);
  const assumed = await check(namedStateOf(file)?.state);
  const beginning = beginningOf(name);
  if (beginning === undefined || !isStateAssumed(file)) return { verdict: assumed };
  const { names, certain } = beginning;
  const [object] = names;
  const canBeNamed = (state: Json): boolean => !hasModel(object) || modelAt(object, state) !== undefined;
  const isCertain = certain && ((one: Verdict) => one.valid === false && certain.includes(one.finding?.kind ?? ''));
  const checkFrom = (state: Json) => (canBeNamed(state) ? check(state) : unknown('The state cannot be named.'));
  const suggested = await otherState<Verdict>(assumed, () => beginning.guess(file.history), checkFrom, isCertain);
  // Without real time, every read overlaps the first change.
  const isOpen = (suggested?.result ?? assumed).valid === false && !file.facts?.lacksRealTime;
  const early = isOpen
    ? await otherState<Verdict>(assumed, () => beginning.ofModel?.(file.history) ?? [], checkFrom)
    : undefined;
  const other = early?.result.valid === true ? early : suggested;
  if (other === undefined) return { verdict: assumed };
  const { state, result } = other;
  if (result.valid === false && (isCertain?.(result) ?? true))
    return { verdict: result, note: takenState('valid', object, state) };
  // With only --model, the model would judge the history.
  const flags = file.checkers === undefined && hasModel(object) ? ` --checker ${name}` : '';
  const { valid } = result;
  const dependence = { object, state, valid, assumed: assumed.valid, flags, canBeNamed: canBeNamed(state) };
  const verdict = unknown(dependsOnState({ claim: 'valid', ...dependence }));
  return { verdict, ...(valid === true && { legalAs: named(object, state) }) };
}
