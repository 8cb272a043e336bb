/** The errors that users see, and the formatting of quoted user input in their messages. */
import { shareError } from './copies.ts';
import { stringifyJson } from './json.ts';
import { hideSecrets } from './secrets.ts';

/**
 * A mistake of the user, such as an unknown name, an invalid file, or a store that cannot be written. The message is
 * one sentence: what is wrong, where, and what to do. The command line prints it without a stack trace and exits with
 * 254. Any other error counts as a bug of the harness (exit code 255).
 */
export class UserError extends Error {
  static {
    shareError(UserError, 'UserError');
  }

  override readonly name = 'UserError';

  constructor(message = '', options?: ErrorOptions) {
    super(asOneLine(message), options);
  }
}

/** A fault or a client has named a node that the cluster does not have. */
export class MissingHost extends Error {
  static {
    shareError(MissingHost, 'MissingHost');
  }

  readonly host: string;

  constructor(host: string, known?: Iterable<string>) {
    super(`no node ${host} in this cluster${known ? `: it has ${[...known].join(', ')}` : ''}`);
    this.host = host;
  }
}

/** Characters. Longer words are shortened, because they are usually data and not names. */
const MAX_WORD_LENGTH = 200;
const MAX_LENGTH = 800;

/**
 * Makes a message one readable line. It may quote user input with line breaks, control characters, or a megabyte of
 * text.
 */
function asOneLine(message: string): string {
  const line = hideSecrets(message.slice(0, 100_000))
    .replaceAll(/[\s\p{Cc}]+/gu, ' ')
    .replaceAll(/\S+/g, (word) => shortened(word, MAX_WORD_LENGTH));
  return shortened(line, MAX_LENGTH).trim();
}

/** Cuts out the middle, because a message starts with the place of the error and ends with the advice. */
export function shortened(text: string, most: number): string {
  if (text.length <= most) return text;
  const half = Math.floor((most - 3) / 2);
  return `${text.slice(0, half)}...${text.slice(-half)}`;
}

/** Advice for missing build files. They are missing in a clone that was not built and in a damaged installation. */
export const REBUILD = 'install consistency-harness again, or run `npm run build` in a clone of its repository';

/** The cluster did not start. The logs of its nodes are stored. In a series this affects only one run. */
export class StartFailure extends UserError {
  static {
    shareError(StartFailure, 'StartFailure');
  }

  /** The node that has failed, if it is known. The logs of the others are not quoted. */
  node: string | undefined;

  /** `details` are printed below the message, one per line: where the logs are, and their last lines. */
  constructor(message: string, details: readonly string[] = []) {
    super(message);
    this.message = [this.message, ...details.map((line) => `  ${asOneLine(line)}`)].join('\n');
  }
}

/** The arguments of a StartFailure. The first line of the error has the reason, which its output would repeat. */
export function crashAtStart({ node, error }: { readonly node: string; readonly error: string }) {
  const [headline = '', ...output] = error.split('\n');
  const others = output.filter((line) => !headline.endsWith(`: ${line}`)).map((line) => `${node}: ${line}`);
  return [`node ${node} crashed during its start: ${headline}`, others] as const;
}

/**
 * The client in a user's target file broke its contract before any operation succeeded. In a series this affects only
 * one run.
 */
export class ClientMistake extends UserError {
  static {
    shareError(ClientMistake, 'ClientMistake');
  }
}

/** A program in lockstep has broken the protocol. That can depend on a rare state, as an endless loop does. */
export class ProgramMistake extends ClientMistake {}

/** Another function of a user's file has thrown, has returned something unusable, or never ends. */
export class CodeMistake extends ClientMistake {}

const MAX_EXCERPT = 60;

/** Formats any value briefly, to quote it in a message. */
export function excerptOf(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (typeof value === 'function') return 'a function';
  const text = hideSecrets(jsonOf(value));
  return text.length > MAX_EXCERPT ? `${text.slice(0, MAX_EXCERPT - 3)}...` : text;
}

/**
 * Some objects cannot be converted to JSON: they contain themselves, are nested too deeply, or throw when they are
 * read.
 */
function jsonOf(value: unknown): string {
  try {
    return stringifyJson(value) ?? String(value);
  } catch {
    return Array.isArray(value) ? 'a list that JSON cannot express' : 'an object that JSON cannot express';
  }
}

/** Begins the error of an operation whose answer was definite, but not understood. Such a run cannot be valid. */
export const UNEXPLAINED = 'unexplained:';

/** For work that may fail without ending the command: a UserError becomes a warning, and the result is undefined. */
export function warnIfRefused<T>(work: () => T, warn: (text: string) => void): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn(error.message);
    return undefined;
  }
}

/** Undefined if `read` throws a UserError. */
export function unlessRefused<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/** For an expected outcome, such as a timeout. Only its message is recorded, and a stack costs more than the request. */
export function withoutStack(Kind: new (message: string) => Error, message: string): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new Kind(message);
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}
