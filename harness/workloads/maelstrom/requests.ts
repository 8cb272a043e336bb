/**
 * Asks a node, and turns its answer into an outcome: a body of the expected form, a definite error, or an unknown outcome.
 * An answer of another form is unknown, too, and the checker `answers` reports it.
 */
import type { Op } from '../../../histories/op.ts';
import { DidNotHappen, isDefect } from '../../../targets/client.ts';
import { excerptOf, shortened, UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';

export type Body = { readonly [field: string]: Json | undefined };

/** Sends a body to the node of a client, and resolves with the body of the answer. Rejects if none comes in time. */
export type Request = (body: Body) => Promise<Body>;

/** Says what is wrong with a value, which is at this path in the answer. Undefined if it has the form. */
export type Form = (value: Json | undefined, path: string) => string | undefined;

interface Question {
  readonly body: Body & { readonly type: string };
  /** All fields of the answer, except `type`, `msg_id` and `in_reply_to`. */
  readonly answer?: { readonly [field: string]: Form };
  /** The request changes nothing, so it has failed if its outcome is unknown. */
  readonly isRead?: boolean;
  /** Errors with these codes tell something about the data, and are returned as answers. */
  readonly observations?: readonly number[];
}

const ERRORS: ReadonlyMap<unknown, readonly [name: string, isDefinite: boolean]> = new Map([
  [0, ['timeout', false]],
  [1, ['node-not-found', true]],
  [10, ['not-supported', true]],
  [11, ['temporarily-unavailable', true]],
  [12, ['malformed-request', true]],
  [13, ['crash', false]],
  [14, ['abort', true]],
  [20, ['key-does-not-exist', true]],
  [21, ['key-already-exists', true]],
  [22, ['precondition-failed', true]],
  [30, ['txn-conflict', true]],
]);

const ERROR = 'error ';
const MALFORMED = 'malformed answer to ';
const MAX_TEXT = 200;

export class MalformedAnswer extends Error {}

/** Throws DidNotHappen if the request certainly had no effect, and another error if that is unknown. */
export async function ask(request: Request, question: Question): Promise<Body> {
  const { body, isRead = false, observations = [] } = question;
  const answer = await request(body).catch((error: unknown) => {
    const isTimeout = error instanceof Error && !(error instanceof UserError) && !isDefect(error);
    throw isRead && isTimeout ? new DidNotHappen(error.message) : error;
  });
  if (answer.type !== 'error') {
    const problem = problemOf(answer, question);
    if (problem === undefined) return answer;
    throw new MalformedAnswer(`${MALFORMED}${body.type}: ${problem}`);
  }
  const { code, text } = answer;
  if (observations.some((one) => one === code)) return answer;
  const [name, isDefinite] = ERRORS.get(code) ?? ['unknown', false];
  const said = text === undefined || text === null || text === '' ? '' : `: ${shortened(String(text), MAX_TEXT)}`;
  const message = `${ERROR}${code === undefined ? 'without a code' : excerptOf(code)} (${name})${said}`;
  throw isDefinite || isRead ? new DidNotHappen(message) : new Error(message);
}

function problemOf(answer: Body, { body, answer: forms = {} }: Question): string | undefined {
  const type = `${body.type}_ok`;
  if (answer.type !== type) return mismatch('type', `"${type}" or "error"`, answer.type);
  const fields = Object.keys(forms);
  const missing = fields.find((field) => answer[field] === undefined);
  const allowed = ['type', 'in_reply_to', 'msg_id', ...fields];
  const extra = Object.keys(answer).find((field) => !allowed.includes(field));
  if (missing !== undefined) {
    return `the field ${missing} is missing${extra === undefined ? '' : `, and ${excerptOf(extra)} is not allowed`}`;
  }
  if (extra !== undefined)
    return `the field ${excerptOf(extra)} is not allowed; ${type} has only ${allowed.join(', ')}`;
  return (
    (answer.msg_id === undefined ? undefined : whole(answer.msg_id, 'msg_id')) ??
    firstProblem(Object.entries(forms), ([field, form]) => form(answer[field], field))
  );
}

const errorOf = (op: Op): string => ('error' in op && op.process !== 'nemesis' ? (op.error ?? '') : '');

/** `to read: the field value is missing`, if this event ends an operation with a malformed answer. */
export const malformationIn = (op: Op): string | undefined =>
  errorOf(op).startsWith(MALFORMED) ? `to ${errorOf(op).slice(MALFORMED.length)}` : undefined;

/** Whether this event ends an operation to which no answer came. */
export const isUnanswered = (op: Op): boolean =>
  op.process !== 'nemesis' &&
  (op.type === 'fail' || op.type === 'info') &&
  ![ERROR, MALFORMED].some((start) => errorOf(op).startsWith(start));

/** Whether the answer has error 11, temporarily-unavailable, with which a follower refuses its clients. */
export const isUnavailable = (op: Op): boolean => errorOf(op).startsWith(`${ERROR}11 `);

const mismatch = (path: string, expected: string, value: Json | undefined): string =>
  `${path} must be ${expected}, got ${excerptOf(value)}`;

function firstProblem<T>(all: readonly T[], find: (one: T, at: number) => string | undefined): string | undefined {
  for (const [at, one] of all.entries()) {
    const problem = find(one, at);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

export const anything: Form = () => undefined;

export const whole: Form = (value, path) =>
  Number.isInteger(value) || typeof value === 'bigint' ? undefined : mismatch(path, 'a whole number', value);

export const exactly =
  (expected: string | number): Form =>
  (value, path) =>
    value === expected ? undefined : mismatch(path, `${excerptOf(expected)}, as in the request`, value);

export const orNull =
  (form: Form): Form =>
  (value, path) =>
    value === null ? undefined : form(value, path);

/** Go writes an empty slice as null. */
export const listOf = (form: Form): Form =>
  orNull((value, path) => {
    if (!Array.isArray(value)) return mismatch(path, 'a list', value);
    // Reads return thousands of elements, so only a wrong one gets its path.
    const at = value.findIndex((one) => form(one, path) !== undefined);
    return at < 0 ? undefined : form(value[at], `${path}[${at}]`);
  });

export const tupleOf =
  (...forms: readonly Form[]): Form =>
  (value, path) =>
    Array.isArray(value) && value.length === forms.length
      ? firstProblem(forms, (form, at) => form(value[at], `${path}[${at}]`))
      : mismatch(path, `a list of length ${forms.length}`, value);

export const mapOf =
  (form: Form): Form =>
  (value, path) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? firstProblem(Object.entries(value), ([key, one]) => form(one, `${path}[${excerptOf(key)}]`))
      : mismatch(path, 'an object', value);
