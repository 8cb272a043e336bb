/**
 * Finds the first event of a file that a model or checker does not understand, and says which field is wrong. Checkers
 * trust the types of their histories, so this must come before them.
 */
import { excerptOf, UserError } from '../harness/core/errors.ts';
import { isObject, type Json, objectOf } from '../harness/core/json.ts';
import type { Op, Operation } from './op.ts';
import { serviceShapes } from './service-shapes.ts';
import type { Shape, ShapePair } from './shape.ts';
import { previous, shapes, shapesOfModel } from './shapes.ts';
import { canonical, isOpaque, OPAQUE } from './values.ts';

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

/** Throws a UserError if an event does not fit the vocabulary of the model. Accepts everything for unknown models. */
export function assertFits(history: readonly Op[], model: string, file: string): void {
  const misfit = shapesOfModel(model) && misfitOf(history, model, `model ${model}`);
  if (misfit !== undefined) throw new UserError(`${file}: op ${misfit.index}: ${misfit.problem}`);
}

/**
 * Throws a UserError for the first operation that a built-in model would misread. Programs may pass more than files:
 * other fields, fractions, and answers that do not repeat their arguments. No model reads those.
 */
export function assertUnderstood(operations: readonly Operation[], model: string): void {
  const readers = new Map(Object.entries(shapesOfModel(model) ?? {}).map(([f, pair]) => [f, problemFinder(pair)]));
  for (const operation of operations) {
    const problem = readers.get(operation.f)?.(operation);
    if (problem !== undefined) throw new UserError(`op ${operation.id}: ${operation.f} of model ${model}: ${problem}`);
  }
}

function problemFinder({ input: call, output: answer }: ShapePair): (operation: Operation) => string | undefined {
  const { fields } = call;
  if (fields === undefined) {
    return (one) => {
      const steps = one.outcome === 'ok' ? one.output : one.input;
      if (isOpaque(steps)) return `a step has ${OPAQUE}`;
      if (Array.isArray(steps) && steps.every(Array.isArray)) return undefined;
      return `expected a list of [f, key, value], got ${excerptOf(steps)}`;
    };
  }
  const asked = Object.entries(fields).filter(([name]) => name !== 'key');
  // With another type, `found` and `existed` are fields of the program.
  const answered = Object.entries(answer.fields ?? {}).filter(
    ([name, fits]) => !Object.hasOwn(fields, name) && fits !== previous[name],
  );
  return (one) => {
    const { key } = objectOf(one.input);
    const problem = isOpaque(key) ? `the key has ${OPAQUE}` : wrongField(one.input, asked, 'input');
    if (problem !== undefined || one.outcome !== 'ok') return problem;
    const other = objectOf(one.output).key;
    if (other !== key && other != null && canonical(other) !== canonical(key))
      return `expected ${key === undefined ? 'no key' : `the key ${excerptOf(key)}`}, as in the invocation, got ${excerptOf(other)}`;
    return wrongField(one.output, answered, 'output');
  };
}

function wrongField(value: Json, fields: readonly (readonly [string, Shape])[], side: string): string | undefined {
  const object = objectOf(value);
  for (const [name, fits] of fields) {
    const field = object[name];
    if (isOpaque(field)) return `the field ${name} of the ${side} has ${OPAQUE}`;
    if (fits(field) || (typeof field === 'number' && Number.isFinite(field) && fits(1))) continue;
    return `the field ${name} of the ${side} ${field === undefined ? 'is missing' : 'has the wrong type'} in ${excerptOf(value)}`;
  }
  return undefined;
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
