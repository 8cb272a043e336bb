/**
 * A checker turns a history into a verdict. It returns `true` only for what it has checked. If it cannot decide,
 * because of a limit, an error or a run in which nothing happened, it returns `unknown` with the reason.
 */

import { excerptOf, UserError } from '../harness/core/errors.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import { ReplayError } from './linearizable/replay.ts';
import { unknown } from './unknown.ts';
import type { Verdict } from './verdict.ts';
import { withFinding } from './violation.ts';

export type { Evidence, Item, Verdict } from './verdict.ts';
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

/** Returns false if one is false, true if all are true, and else `unknown`. */
export function mergeValidity(validities: Iterable<Validity>): Validity {
  const all = [...validities];
  if (all.includes(false)) return false;
  return all.every((validity) => validity === true) || 'unknown';
}

/** The verdict of each checker by its name. */
export interface Verdicts {
  readonly valid: Validity;
  readonly verdicts: { readonly [checker: string]: Verdict };
}

/**
 * Runs several checkers, one after the other, because each may use all of the machine. A checker that throws or
 * returns no verdict counts as `unknown`, and the second one of a name is listed as `name (2)`. Defects of the harness are
 * thrown: a proof that does not hold, or a package that was not built. Without any checker, the result is `unknown`.
 */
export async function checkAll<V extends Vocabulary>(
  checkers: readonly Checker<V>[],
  history: readonly Op<V>[],
  signal: AbortSignal,
): Promise<Verdicts> {
  const verdicts = new Map<string, Verdict>();
  for (const checker of checkers)
    verdicts.set(freeName(checker.name, verdicts), await checkSafely(checker, history, signal));
  return {
    valid: verdicts.size === 0 ? 'unknown' : mergeValidity([...verdicts.values()].map(({ valid }) => valid)),
    verdicts: Object.fromEntries(verdicts),
  };
}

/** The name itself, or `name (2)` and so on if it is taken. */
export function freeName(name: string, taken: Pick<ReadonlySet<string>, 'has'>): string {
  let free = name;
  for (let number = 2; taken.has(free); number++) free = `${name} (${number})`;
  return free;
}

/** Whether `freeName` can make `listed` of this name. */
export const mayBeNamed = (name: string, listed: string): boolean =>
  name === listed || name === listed.replace(/ \(\d+\)$/, '');

/** Combines several checkers into one. Its evidence contains the verdict of each. */
export function compose<V extends Vocabulary>(name: string, checkers: readonly Checker<V>[]): Checker<V> {
  return {
    name,
    summary: `All of: ${checkers.map((checker) => checker.name).join(', ')}.`,
    async check(history, signal) {
      if (checkers.length === 0) return unknown(`${name} combines no checkers, so every system would pass.`);
      const { valid, verdicts } = await checkAll(checkers, history, signal);
      return merged(valid, verdicts);
    },
  };
}

/** Gives a verdict, whatever the code of a user returns or throws. */
export async function checkSafely<V extends Vocabulary>(
  checker: Checker<V>,
  history: readonly Op<V>[],
  signal: AbortSignal,
): Promise<Verdict> {
  try {
    const verdict = await checker.check(history, signal);
    if (verdict?.valid === true) return verdict;
    if (verdict?.valid === false) return withFinding(verdict, history);
    if (verdict?.valid === 'unknown')
      return { ...verdict, because: String(verdict.because ?? 'The checker gave no reason.') };
    const because = `The checker ${checker.name} returned ${excerptOf(verdict)}, which is no verdict: return { valid: true }, or { valid: false, because } for a violation.`;
    return { ...unknown(because), isMalformed: true };
  } catch (error) {
    if (error instanceof ReplayError || error instanceof UserError) throw error;
    const what = error instanceof Error ? error.message : String(error);
    return unknown(`The checker ${checker.name} threw: ${what}`);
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
  if (valid === 'unknown') {
    const open = Object.values(verdicts).filter((verdict) => verdict.valid === 'unknown');
    const isMalformed = open.some((verdict) => verdict.isMalformed);
    const nothingToJudge = open.every((verdict) => verdict.nothingToJudge !== false);
    return { valid, because, nothingToJudge, ...(isMalformed && { isMalformed }), evidence };
  }
  const first = Object.values(verdicts).find((verdict) => verdict.valid === false);
  if (first?.finding === undefined) return { valid, because, evidence };
  return { valid, because, finding: { ...first.finding, headline: because }, evidence };
}
