/**
 * A checker turns a history into a verdict. It returns `true` only for what it has checked. If it cannot decide,
 * because of a limit, an error or a run in which nothing happened, it returns `unknown` with the reason.
 */

import { UserError } from '../harness/core/errors.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import { ReplayError } from './linearizable/replay.ts';
import type { Verdict } from './verdict.ts';
import { withFinding } from './violation.ts';

export type { Evidence, Verdict } from './verdict.ts';
/** `true`, `false` or `'unknown'`. */
export type Validity = Verdict['valid'];

/** A checker in a list of checkers for different objects. Its history must contain the operations that it knows. */
export interface AnyChecker {
  readonly name: string;
  /** One sentence for `harness list checkers`. */
  readonly summary: string;
  /** Never rejects because of the history. Returns `unknown` if the signal is aborted. */
  check(history: readonly Op[], signal: AbortSignal): Promise<Verdict>;
}

/** Turns a history with the operations of `V` into a verdict. */
export interface Checker<V extends Vocabulary = Vocabulary> extends AnyChecker {
  check(history: readonly Op<V>[], signal: AbortSignal): Promise<Verdict>;
}

/** Returns false if one is false, else `unknown` if one is unknown, else true. */
export function mergeValidity(validities: Iterable<Validity>): Validity {
  let merged: Validity = true;
  for (const validity of validities) {
    if (validity === false) return false;
    if (validity === 'unknown') merged = 'unknown';
  }
  return merged;
}

/** The verdict of each checker by its name. */
export interface Verdicts {
  readonly valid: Validity;
  readonly verdicts: { readonly [checker: string]: Verdict };
}

/**
 * Runs several checkers, one after the other, because each may use all of the machine. A checker that throws counts as
 * `unknown`, so it does not hide the verdicts of the others. Defects of the harness are thrown: a proof that does not
 * hold, or a package that was not built.
 */
export async function checkAll<V extends Vocabulary>(
  checkers: readonly Checker<V>[],
  history: readonly Op<V>[],
  signal: AbortSignal,
): Promise<Verdicts> {
  const verdicts: { [checker: string]: Verdict } = {};
  for (const checker of checkers) {
    if (Object.hasOwn(verdicts, checker.name)) throw new Error(`two checkers are named ${checker.name}`);
    verdicts[checker.name] = await safely(checker, history, signal);
  }
  return { valid: mergeValidity(Object.values(verdicts).map(({ valid }) => valid)), verdicts };
}

/** Combines several checkers into one. Its evidence contains the verdict of each. */
export function compose<V extends Vocabulary>(name: string, checkers: readonly Checker<V>[]): Checker<V> {
  return {
    name,
    summary: `All of: ${checkers.map((checker) => checker.name).join(', ')}.`,
    async check(history, signal) {
      const { valid, verdicts } = await checkAll(checkers, history, signal);
      return merged(valid, verdicts);
    },
  };
}

async function safely<V extends Vocabulary>(
  checker: Checker<V>,
  history: readonly Op<V>[],
  signal: AbortSignal,
): Promise<Verdict> {
  try {
    const verdict = await checker.check(history, signal);
    return verdict.valid === false ? withFinding(verdict, history) : verdict;
  } catch (error) {
    if (error instanceof ReplayError || error instanceof UserError) throw error;
    const what = error instanceof Error ? error.message : String(error);
    return { valid: 'unknown', because: `The checker ${checker.name} threw: ${what}` };
  }
}

function merged(valid: Validity, verdicts: Verdicts['verdicts']): Verdict {
  const evidence = { ...verdicts };
  if (valid === true) return { valid, evidence };
  const reasons: string[] = [];
  for (const [name, verdict] of Object.entries(verdicts)) {
    if (verdict.valid !== true && verdict.valid === valid) reasons.push(`${name}: ${verdict.because}`);
  }
  const because = reasons.join(' ');
  const first = Object.values(verdicts).find((verdict) => verdict.valid === false);
  if (valid !== false || first?.finding === undefined) return { valid, because, evidence };
  return { valid, because, finding: { ...first.finding, headline: because }, evidence };
}
