/**
 * Finds the initial state of a model that makes a history linearizable. Each key is linearizable by itself, so the
 * states of `guesses.ts` are tried key by key.
 */

import { UserError } from '../../harness/core/errors.ts';
import { type Json, objectOf, stringifyJson } from '../../harness/core/json.ts';
import type { Operation } from '../../histories/op.ts';
import type { LinearizabilityResult } from '../linearizable/index.ts';
import { isSame } from '../linearizable/kinds/suspect.ts';
import { type AnyModel, modelFor } from '../models/index.ts';
import { byKey, guessesOfModels } from './guesses.ts';
import { named } from './rule.ts';

type Judge = (operations: readonly Operation[], model: AnyModel) => Promise<LinearizabilityResult>;

interface IllegalHistory {
  readonly operations: readonly Operation[];
  /** `operations`, and failed ones: the value of a failed write did not come from the initial state. */
  readonly attempts: readonly Operation[];
  /** The id of the operation that fits into no order. */
  readonly blocked: number | undefined;
  readonly model: string;
}

/** A state from which the history is linearizable, or may be. */
export interface FittingState {
  readonly state: Json;
  readonly valid: true | 'unknown';
  readonly canBeNamed: boolean;
}

/** An object is not linearizable, however it began. */
interface ViolatedAnyway {
  /** The violation with the state that explains the most, and the operation that rules out the others. */
  readonly violation: Extract<LinearizabilityResult, { valid: false }>;
  /** That state. Undefined if it is the default. */
  readonly state: Json | undefined;
}

/**
 * If no state makes the history linearizable, it returns a violation that does not depend on the state, or undefined if
 * the known one is as good.
 */
export async function stateThatFits(
  { operations, attempts, blocked, model }: IllegalHistory,
  judge: Judge,
): Promise<FittingState | ViolatedAnyway | undefined> {
  const guess = Object.hasOwn(guessesOfModels, model) ? guessesOfModels[model] : undefined;
  if (guess === undefined) return undefined;
  // All semaphores of a history have the same number of permits.
  const keyOf = ({ input }: Operation) => (model === 'semaphore' ? undefined : objectOf(input).key);
  const states = new Map(Array.from(byKey(attempts, keyOf), ([key, part]) => [key, guess(part)]));
  // In most cases no operation suggests another initial state for the object with the violation, so there is nothing to
  // try.
  const culprit = operations.find(({ id }) => id === blocked);
  if (culprit !== undefined && states.get(keyOf(culprit))?.length === 0) return undefined;
  const found = new Map<Json | undefined, Json>();
  let isProven = true;
  const parts = byKey(operations, keyOf);
  for (const [key, part] of parts) {
    const plain = await judge(part, modelFor(model));
    isProven &&= plain.valid !== 'unknown';
    if (plain.valid !== false) continue;
    const tried: ViolatedAnyway[] = [{ violation: plain, state: undefined }];
    let isLegal = false;
    for (const state of states.get(key) ?? []) {
      const starting = modelAt(model, state);
      const result = starting && (await judge(part, starting));
      if (result?.valid === false) tried.push({ violation: result, state });
      else found.set(key, state);
      isLegal = result?.valid === true;
      if (isLegal) break;
    }
    if (!found.has(key)) return violatedAnyway(tried, blocked);
    isProven &&= isLegal;
  }
  const [first] = found.values();
  if (first === undefined) return undefined;
  // In most cases all keys have the same initial state.
  const isAlike = found.values().every((state) => stringifyJson(state) === stringifyJson(first));
  const shared = isAlike && found.size < parts.size ? modelAt(model, first) : undefined;
  const isShared =
    isAlike && (found.size === parts.size || (shared && (await judge(operations, shared)).valid) === true);
  const state = isShared ? first : Object.fromEntries(Array.from(found, ([key, own]) => [String(key), own]));
  return { state, valid: isProven || 'unknown', canBeNamed: modelAt(model, state) !== undefined };
}

/** Undefined if the model does not take this state, such as a queue of maps. */
export function modelAt(model: string, state: Json): AnyModel | undefined {
  try {
    return modelFor(named(model, state));
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/** `tried` begins with the default state. */
function violatedAnyway(tried: readonly ViolatedAnyway[], blocked: number | undefined): ViolatedAnyway | undefined {
  const reachOf = ({ violation }: ViolatedAnyway): number => violation.witness.blocked;
  const best = tried.reduce((one, other) => (reachOf(other) > reachOf(one) ? other : one));
  const { finding } = best.violation;
  // The witness alone may be legal with a state that an earlier answer rules out.
  const rival = tried.find(
    (one) => reachOf(one) < reachOf(best) && (one.state === undefined || isSame(one.state, finding.facts.value)),
  );
  const earlier = rival?.violation.finding.operations.filter(
    ({ role, id }) => role === 'culprit' && !finding.operations.some((one) => one.id === id),
  );
  if (rival === undefined) return reachOf(best) === blocked ? undefined : best;
  const operations = [...(earlier ?? []).map((one) => ({ ...one, role: 'first-state' })), ...finding.operations];
  const whole = { ...finding, operations: operations.sort((a, b) => a.id - b.id) };
  return { ...best, violation: { ...best.violation, finding: whole } };
}
