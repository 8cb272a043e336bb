/**
 * The rule of all checkers for a history whose initial state nobody has named. A checker assumes that objects begin
 * empty. If only that makes the history illegal, the verdict is unknown, and names the flag for each state. If the
 * history is illegal from the states that it suggests too, it stays invalid. `guesses.ts` suggests the states.
 */
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import { shellWord } from '../../harness/core/wording.ts';
import type { Validity } from '../checker.ts';

/** The value of `--model` that names a state: `cas-register:0`. */
export const named = (object: string, state: Json): string => `${object}:${stringifyJson(state)}`;

interface Outcome {
  readonly valid: Validity;
  readonly because?: string | undefined;
}

/** The outcome of a check from another state. */
export interface Trial<R> {
  readonly state: Json;
  readonly result: R;
}

/**
 * Judges a history from other states, if it did not pass from the assumed one. Returns the first state from which it
 * passes, or else one from which it may. If it fails from all, returns the violation of the last state, which explains
 * the most. Undefined if no state changes anything. After an unknown verdict, a violation counts only if `isCertain` says
 * that it holds from every state.
 */
export async function otherState<R extends Outcome>(
  assumed: R,
  guess: () => readonly Json[],
  judge: (state: Json) => R | Promise<R>,
  isCertain?: (result: R) => boolean,
): Promise<Trial<R> | undefined> {
  if (assumed.valid === true) return undefined;
  const trials: Trial<R>[] = [];
  for (const state of new Map(guess().map((one) => [stringifyJson(one), one])).values()) {
    const result = await judge(state);
    if (result.valid === true) return { state, result };
    trials.push({ state, result });
  }
  if (assumed.valid === 'unknown') return trials.find(({ result }) => isCertain?.(result));
  const last = trials.at(-1)?.result.because;
  return (
    trials.find(({ result }) => result.valid === 'unknown') ??
    // Of states with the same violation, the first one is the shortest.
    trials.find(({ result }) => result.because === last && last !== assumed.because)
  );
}

const MOST_SHOWN = 60;

interface Dependence {
  /** Completes "The history is". */
  readonly claim: string;
  /** The name before the colon of `--model`. */
  readonly object: string;
  readonly state: Json;
  /** The verdicts from that state, and from the assumed one. */
  readonly valid: Validity;
  readonly assumed: Validity;
  /** Other flags that the advice needs, each with a space in front. */
  readonly flags?: string;
  /** False if `--model` does not take this state. */
  readonly canBeNamed?: boolean;
}

/** The reason of the unknown verdict. */
export function dependsOnState(dependence: Dependence): string {
  const { claim, object, state, valid, assumed, flags = '', canBeNamed = true } = dependence;
  const text = stringifyJson(state);
  const shown = text.length > MOST_SHOWN ? `${text.slice(0, MOST_SHOWN - 3)}...` : text;
  const use = (one: Json): string => `; use --model ${shellWord(named(object, one))}${flags}`;
  const advice = canBeNamed ? use(state) : ', which --model cannot name';
  const other = `The history ${valid === true ? 'is' : 'may be'} ${claim} if it began at ${shown}${advice}.`;
  if (assumed !== false) return other;
  const [how, usual] = usualStateOf(object);
  return `${other} It is not ${claim} if it began ${how}${use(usual)}.`;
}

/** The note on a violation that was found from another state than the assumed one. */
export function takenState(claim: string, object: string, state: Json): string {
  const text = stringifyJson(state);
  const which =
    text.length > MOST_SHOWN
      ? 'with what was read before any write'
      : `at ${text}, as with --model ${shellWord(named(object, state))}, because that was read first`;
  return `The object was taken to begin ${which}. No other start makes it ${claim}.`;
}

/** The assumed state in words, and as it follows the colon. `{}` gives no key another state. */
function usualStateOf(object: string): readonly [how: string, state: Json] {
  if (object.endsWith('register')) return ['unset', object === 'rw-register' ? {} : null];
  if (object === 'counter') return ['at 0', 0];
  if (object === 'semaphore') return ['with 2 permits', 2];
  return [/mutex|lock/.test(object) ? 'free' : 'empty', {}];
}
