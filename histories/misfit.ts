/**
 * Finds the first event of a file that a model or checker does not understand, and says which field is wrong. Checkers
 * trust the types of their histories, so this must come before them.
 */
import { excerptOf, UserError } from '../harness/core/errors.ts';
import { isObject, type Json } from '../harness/core/json.ts';
import type { Op } from './op.ts';
import { serviceShapes } from './service-shapes.ts';
import type { ShapePair } from './shape.ts';
import { shapes, shapesOfModel } from './shapes.ts';
import { canonical } from './values.ts';

export interface Misfit {
  /** The index of the event. */
  readonly index: number;
  readonly problem: string;
}

type Shapes = { readonly [f: string]: ShapePair };

/** `vocabulary` is the name of a model, or a name in `serviceShapes`. `user` is for the message: `model counter`. */
export function misfitOf(history: readonly Op[], vocabulary: string, user: string): Misfit | undefined {
  const known = Object.hasOwn(serviceShapes, vocabulary) ? serviceShapes[vocabulary] : shapesOfModel(vocabulary);
  return known === undefined ? undefined : firstMisfit(history, known, user);
}

/** Throws a UserError for the first event that a built-in model would misread. Accepts everything for other models. */
export function assertUnderstood(history: readonly Op[], model: string): void {
  const misfit = misfitOf(history, model, `model ${model}`) ?? changedArgument(history);
  if (misfit !== undefined) throw new UserError(`op ${misfit.index}: ${misfit.problem}`);
}

function firstMisfit(history: readonly Op[], known: Shapes, user: string): Misfit | undefined {
  for (const { index, process, type, f, value } of history) {
    if (process === 'nemesis') continue;
    const pair = Object.hasOwn(known, f) ? known[f] : undefined;
    if (pair === undefined)
      return { index, problem: `expected an operation of ${user} (${Object.keys(known).join(', ')}), got ${f}` };
    const [side, fits] = type === 'ok' ? ['output', pair.output] : ['input', pair.input];
    if (fits(value)) continue;
    const complaint = fits.complaintAbout?.(value);
    const why = complaint === undefined ? '' : `: ${complaint}`;
    return { index, problem: `expected a valid ${side} of ${f} for ${user}, got ${excerptOf(value)}${why}` };
  }
  return undefined;
}

/**
 * For a history that fits nothing: the misfit of the vocabulary that has the most of its functions and, among those,
 * fits the most events. Undefined if no vocabulary has any of its functions.
 */
export function nearestMisfit(history: readonly Op[]): Misfit | undefined {
  const sample = history.slice(0, SAMPLE_SIZE).filter(({ process }) => process !== 'nemesis');
  const candidates = [
    ...Object.entries(shapes).map(([name, known]) => ({ known, user: `model ${name}` })),
    ...Object.entries(serviceShapes).map(([name, known]) => ({ known, user: `a history of kind ${name}` })),
  ].map(({ known, user }) => {
    const named = sample.filter(({ f }) => Object.hasOwn(known, f));
    const fitting = named.filter(({ f, type, value }) => known[f]?.[type === 'ok' ? 'output' : 'input'](value));
    return { known, user, named: named.length, fitting: fitting.length };
  });
  const best = candidates.filter(({ named }) => named > 0).sort((a, b) => b.named - a.named || b.fitting - a.fitting);
  const equal = best.filter(({ named, fitting }) => named === best[0]?.named && fitting === best[0].fitting);
  const misfits = equal.flatMap(({ known, user }) => firstMisfit(history, known, user) ?? []);
  return misfits.sort((a, b) => b.index - a.index)[0];
}

const SAMPLE_SIZE = 2_000;

/**
 * Finds a successful completion that has another key or argument than its invocation. Checkers read arguments from the
 * invocation, so they would judge the answer for one key as the answer for another.
 */
export function changedArgument(history: readonly Op[]): Misfit | undefined {
  const open = new Map<Op['process'], Json>();
  for (const { index, process, type, f, value } of history) {
    if (type === 'invoke') {
      open.set(process, value);
      continue;
    }
    const input = open.get(process) ?? null;
    if (type !== 'ok' || input === value || !isObject(input) || !isObject(value)) continue;
    for (const field in value) {
      const [asked, answered] = [input[field], value[field]];
      if (asked === answered || (asked === undefined && field !== 'key') || canonical(asked) === canonical(answered))
        continue;
      const expected = asked === undefined ? 'no key' : `${field} to be ${excerptOf(asked)}`;
      return { index, problem: `ok ${f}: expected ${expected}, as in the invocation, got ${excerptOf(answered)}` };
    }
  }
  return undefined;
}
