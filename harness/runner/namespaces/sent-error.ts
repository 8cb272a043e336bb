/** Carries the error of a run from the process that made it. An error loses its class on the way, so the message names it. */
import { ClientMistake, CodeMistake, ProgramMistake, StartFailure, UserError } from '../../core/errors.ts';
import { ImpossibleNemeses } from '../faults/impossible.ts';

export interface SentError {
  readonly kind: ErrorKind | undefined;
  readonly fields: { readonly message: string; readonly stack?: string };
}

/** Subclasses come first. */
const ERRORS = {
  impossible: { of: ImpossibleNemeses, create: () => new ImpossibleNemeses([]) },
  start: { of: StartFailure, create: () => new StartFailure('') },
  program: { of: ProgramMistake, create: () => new ProgramMistake() },
  code: { of: CodeMistake, create: () => new CodeMistake() },
  client: { of: ClientMistake, create: () => new ClientMistake() },
  user: { of: UserError, create: () => new UserError() },
};
type ErrorKind = keyof typeof ERRORS;

export function sentErrorOf(thrown: unknown): SentError {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const kind = (Object.keys(ERRORS) as ErrorKind[]).find((name) => error instanceof ERRORS[name].of);
  const { message, stack = message } = error;
  return { kind, fields: { message, stack, ...(error instanceof ImpossibleNemeses && { nemeses: error.nemeses }) } };
}

export const errorIn = ({ kind, fields }: SentError): Error =>
  Object.assign(kind === undefined ? new Error() : ERRORS[kind].create(), fields);
