/**
 * Decides whose an unexpected error is: that of the user's code, of this machine, or of the harness. It goes by the
 * stack and the code of an error, and never by its words.
 */
import { CodeMistake, excerptOf, UserError } from '../../core/errors.ts';
import { INTERRUPTIONS } from '../../core/interruptions.ts';
import { latestUserFile, placeInUserCode } from '../../definitions/user-code/user-code.ts';
import { problemOfMachine } from '../../environments/machine-errors.ts';

/** Returns a UserError, or else the same error, which is a bug of the harness. */
export function withOwner(error: unknown): unknown {
  if (error instanceof UserError || INTERRUPTIONS.some((signal) => signal === error)) return error;
  // The harness itself throws nothing but errors, and the signal that has interrupted it.
  if (!(error instanceof Error)) {
    const file = Object(error).stack === undefined ? latestUserFile() : undefined;
    const text = `${file}: your code threw ${excerptOf(error)}; throw an Error to see its line`;
    return file === undefined ? error : new CodeMistake(text);
  }
  const place = placeInUserCode(error);
  if (place !== undefined)
    return new CodeMistake(`${place}: your code threw ${error.name}: ${error.message}; fix or catch this error`, {
      cause: error,
    });
  const problem = problemOfMachine(error);
  return problem === undefined ? error : new UserError(problem, { cause: error });
}
