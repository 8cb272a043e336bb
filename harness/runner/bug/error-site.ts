/** Finds the error and its place in the witness of a verdict. */
import { type Json, objectOf } from '../../core/json.ts';
import { siteIn } from '../../plan/reproduction/printed-error.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';

/** `witnessed` is one crash of `nodes`, or one line of `logs`. */
export function siteOf(checker: string, witnessed: Json | undefined): Pick<Failure, 'site'> {
  const { node, error, message } = objectOf(witnessed);
  if (checker === 'nodes' && typeof error === 'string') return { site: siteIn(error) };
  // These words are part of the identities of stored bugs. They stay if the sentence of the verdict changes.
  if (checker === 'logs' && typeof message === 'string') return { site: siteIn(`${node} logged a defect: ${message}`) };
  return {};
}
