/** Turns work that was asked for and not done into an undecided item, so that `decide` cannot pass the rest. */

import type { Item, Validity } from '../../../checkers/checker.ts';
import { COMPLETION } from '../result.ts';
import { type Checked, undecided, validityOf, withDoubt } from './checklist.ts';

export const unfinished = (because: string): Item => undecided(COMPLETION, because);

/** A violation stays as it is. The reasons of the run come first, because a longer run may not remove them. */
export function asUnfinished<T extends Checked>(run: T, because: string): T {
  if (run.valid === false) return run;
  const doubted = withDoubt(run, COMPLETION, because);
  return { ...doubted, checkers: { ...run.checkers, ...doubted.checkers } };
}

export const asInterrupted = <T extends Checked>(run: T, because: string): T & { readonly interrupted: true } => ({
  ...asUnfinished(run, because),
  interrupted: true,
});

const STATES = { true: 'held', false: 'broken', unknown: 'undecided' } as const;

/** The verdict of a command on several things, such as files or claims. `done` has the verdicts of those that got one. */
export const validityOfAll = (done: readonly Validity[], planned: number): Validity =>
  validityOf([
    ...done.map((valid, at): Item => ({ kind: 'check', name: String(at), state: STATES[`${valid}`] })),
    ...(done.length < planned ? [unfinished(`Only ${done.length} of ${planned} were checked.`)] : []),
  ]);
