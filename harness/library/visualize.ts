/** The page of `harness report` for a history and a model in a program. It writes no file. */
import { check, type LibraryOptions, type LinearizabilityResult } from '../../checkers/index.ts';
import { type AnyModel, isBuiltIn } from '../../checkers/models/index.ts';
import type { Model } from '../../checkers/models/model.ts';
import type { Op, Vocabulary } from '../../histories/op.ts';
import { UserError } from '../core/errors.ts';

/** The options of `visualize`: those of `check`, and a title. */
export interface VisualizeOptions extends LibraryOptions {
  /** The name of the history on the page. Default: `history`. */
  readonly title?: string;
}

/**
 * Judges events against a built-in model or your own, as `check` does. The result also has `html`: a page with the
 * violation and the timeline, which opens without a server. Its bars have the texts of the model's `describe`.
 */
export async function visualize<V extends Vocabulary, S>(
  history: readonly Op<V>[],
  model: Model<V, S>,
  { title = 'history', ...options }: VisualizeOptions = {},
): Promise<LinearizabilityResult & { readonly html: string }> {
  const result = await check(history, model, options);
  // Op<V> is always an Op, but the compiler cannot see this through the mapped union.
  const events = history as unknown as readonly Op[];
  assertDrawable(events);
  const { judgedFileOf } = await import('../actions/check/judged-file.ts');
  const { fileHtml } = await import('../report/html/file.ts');
  const { valid, algorithm, operations, elapsedMs } = result;
  const reason = {
    ...(result.valid !== true && { because: result.because }),
    ...(result.valid === false && { finding: result.finding }),
  };
  const file = judgedFileOf(
    { source: title, model: model.name, valid, algorithm, operations, elapsedMs, ...reason },
    { history: events, ownModel: isBuiltIn(model) ? undefined : (model as unknown as AnyModel) },
  );
  return { ...result, html: fileHtml(file) };
}

function assertDrawable(history: readonly Op[]): void {
  const at = history.findIndex(
    ({ index, time }, i) => !(Number.isInteger(index) && Number.isFinite(time) && time >= (history[i - 1]?.time ?? 0)),
  );
  if (at >= 0)
    throw new UserError(
      `visualize: event ${at} needs an index, and a time in nanoseconds from 0 that is not before the last one`,
    );
}
