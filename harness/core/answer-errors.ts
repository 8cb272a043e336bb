/**
 * Writes and reads the error that stands for an HTTP answer, such as `answered 409: sold out`. A history has an answer
 * that is not `ok` only in this text, so stored runs depend on its wording.
 */
import { UNEXPLAINED } from './errors.ts';

export interface QuotedAnswer {
  readonly status: number;
  /** The beginning of the body. */
  readonly text?: string;
  /** The form of a body that is too long to quote, such as `{id, state: paid}`. */
  readonly form?: string | undefined;
  /** The request, if the status says that it may be wrong. Named requests have none. */
  readonly request?: string | undefined;
}

const FORM = '... of the form ';

export const answerError = ({ status, text = '', form, request }: QuotedAnswer): string =>
  `answered ${status}${request === undefined ? '' : ` to ${request}`}${text === '' ? '' : `: ${text}`}${form === undefined ? '' : FORM + form}`;

export const unexplainedAnswer = (answer: QuotedAnswer, problem: string): Error =>
  new Error(`${UNEXPLAINED} ${answerError(answer)}, but ${problem}`);

/** The problem of an answer that no list of the target file has. */
export const NOT_LISTED = 'the target file does not list';

/** For people. The form of a body only tells answers apart. */
export const withoutForm = (error: string): string => error.replace(/\.\.\. of the form .*?(?=, but |$)/, '...');

/** For a short quotation, which has no room for the advice. */
export const withoutAdvice = (error: string): string => error.split(`, but ${NOT_LISTED} `, 1)[0] ?? error;

const HEAD = new RegExp(`^(?:${UNEXPLAINED} )?answered (\\d{3})\\b`);

/** The beginning of an error up to its status, which the harness has written itself. */
export const headOfAnswer = (error: string): string | undefined => HEAD.exec(error)?.[0];

export function answerInError(error: string): (QuotedAnswer & { readonly text: string }) | undefined {
  const [head, status] = HEAD.exec(error) ?? [];
  if (head === undefined) return undefined;
  const [quoted = ''] = error.slice(head.length).replace(/^: /, '').split(`, but ${NOT_LISTED} `);
  const [text = '', form] = quoted.split(FORM);
  return { status: Number(status), text, form };
}

export const TOO_MANY_REQUESTS = 429;

/** Errors of the server, Request Timeout and Too Many Requests say nothing about the data. */
export const isOutage = (status: number): boolean => status >= 500 || status === 408 || status === TOO_MANY_REQUESTS;
