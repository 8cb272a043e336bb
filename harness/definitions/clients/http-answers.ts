/** Turns an HTTP answer into the outcome of its operation, by the statuses and the tests of the body in a definition. */
import type { Answers, BodyTest, ValueTest } from '../../../targets/definition.ts';
import { at, type ExchangeAnswer } from '../../../targets/exchange.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import { answerError, isOutage, NOT_LISTED, type QuotedAnswer, unexplainedAnswer } from '../../core/answer-errors.ts';
import { shortened } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { quoted } from '../../workloads/api/answer-forms.ts';
import { kindOfPage } from '../../workloads/api/pages.ts';
import { meaningOf, patternsOf, valueAt } from '../services/questions.ts';
import { textOf } from './http-body.ts';

export interface HttpAnswer extends ExchangeAnswer {
  readonly hasGraphQlErrors?: boolean;
  /** The path of this answer, if the request itself was answered with 301, 302 or 303. */
  readonly redirectedTo?: string;
  /** The request, if errors should quote it. */
  readonly request?: string;
}

/** Whether an answer, or one of a batch, has a list `errors` that is not empty. */
export const hasErrors = ({ body }: ExchangeAnswer): boolean =>
  (Array.isArray(body) ? body : [body]).some((one) => {
    const errors = at(one, 'errors');
    return Array.isArray(errors) && errors.length > 0;
  });

/**
 * Tests of the body come before statuses, and those under `ok` last. The errors of GraphQL leave the outcome unknown, even
 * without `data`: a mutation can commit before one of its fields fails.
 */
export function meaningOfAnswer<M extends string>(
  answer: HttpAnswer,
  lists: { readonly [meaning in M]: Answers | undefined },
): M | 'unknown' | undefined {
  const meanings = (Object.keys(lists) as M[]).sort((a, b) => Number(a === 'ok') - Number(b === 'ok'));
  const tested = meanings.find((meaning) => passesAny(answer, lists[meaning], meaning));
  if (tested !== undefined) return tested;
  if (answer.hasGraphQlErrors && isSuccess(answer)) return 'unknown';
  const meaning = meaningOf(answer.status, lists);
  if (answer.redirectedTo === undefined) return meaning;
  // A page that cannot be shown does not undo the request before it.
  return meaning === 'fail' ? 'unknown' : meaning;
}

/** The kind of page after a redirect, unless a test under `ok` has accepted the answer. */
export const untestedPage = (answer: HttpAnswer, ok: Answers): string | undefined =>
  answer.redirectedTo === undefined || passesAny(answer, ok, 'ok') ? undefined : kindOfPage(answer.redirectedTo);

const passesAny = (answer: HttpAnswer, list: Answers | undefined, meaning: string): boolean =>
  patternsOf(list).some((test) => typeof test === 'object' && passes(answer, test, meaning));

/** A server that fails may send the same body as one that refuses, so such a status has to be named. */
function passes(answer: HttpAnswer, { status, page, ...places }: BodyTest, meaning: string): boolean {
  const byDefault = meaning === 'ok' ? isSuccess(answer) : !isOutage(answer.status);
  return (
    (status === undefined ? byDefault : meaningOf(answer.status, { status }) !== undefined) &&
    (page === undefined || (answer.redirectedTo !== undefined && isPage(answer.redirectedTo, page))) &&
    Object.entries<ValueTest>(places).every(([place, test]) => matches(valueAt(answer, place) ?? null, test))
  );
}

function isPage(path: string, test: ValueTest): boolean {
  if (typeof test === 'object' && test !== null && 'not' in test) return !isPage(path, test.not);
  return matches(path, test) || matches(kindOfPage(path), test);
}

function matches(value: Json, test: ValueTest): boolean {
  if (typeof test !== 'object' || test === null) return value === test;
  if ('not' in test) return !matches(value, test.not);
  if ('contains' in test) return value !== null && textOf(value).includes(test.contains);
  return test.some((one) => value === one);
}

/** Throws DidNotHappen if the operation certainly failed, and another error if its outcome is unknown. */
export function throwUnlessOk(
  answer: HttpAnswer,
  meaning: 'ok' | 'fail' | 'unknown' | undefined,
  fields: string,
): void {
  if (meaning === 'ok') return;
  if (meaning === 'fail') throw new DidNotHappen(describe(answer));
  if (meaning === 'unknown' || isOutage(answer.status)) throw new Error(describe(answer));
  const page = answer.redirectedTo === undefined ? '' : ` of the page ${kindOfPage(answer.redirectedTo)}`;
  const what = `${isSuccess(answer) ? 'answer' : 'status'}${page}`;
  const advice = answer.request === undefined ? 'add it' : 'correct that request, or add the status';
  throw unexplained(answer, `${NOT_LISTED} this ${what}: ${advice} to ${fields}`);
}

const isSuccess = ({ status }: ExchangeAnswer): boolean => status >= 200 && status < 300;

export const unexplained = (answer: HttpAnswer, problem: string): Error => unexplainedAnswer(quote(answer), problem);

const describe = (answer: HttpAnswer): string => answerError(quote(answer));

/** A server often says only at the end of a long sentence what is wrong with a request. */
const MAX_COMPLAINT = 160;

function quote(answer: HttpAnswer): QuotedAnswer {
  const { status, text, request } = answer;
  if (request === undefined) return quoted(answer);
  return { status, request, text: shortened(hideSecrets(text).trim().replaceAll(/\s+/g, ' '), MAX_COMPLAINT) };
}
