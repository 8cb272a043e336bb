/** Puts into words what a client sent, and what the answer was. */

import { valueText } from '../../../checkers/models/texts.ts';
import {
  answerText,
  isRequestInput,
  type RequestAnswer,
  type RequestInput,
  requestDetails,
  requestLabel,
} from '../../../histories/api-requests.ts';
import { type Json, type JsonObject, stringifyJson } from '../../core/json.ts';
import type { Attempt, MicroOp } from '../attempts.ts';
import { descriptionFor } from '../objects/index.ts';
import { nameText } from '../telling.ts';
import { onKey, type Phrase, phraseFor, plainPhrase } from './phrases.ts';

/** Puts an operation into words. `all` are the operations of the run, from which the kind of the object is known. */
export function phraseOf(attempt: Attempt, all: readonly Attempt[]): Phrase {
  const { f, input, output } = attempt;
  if (isRequestInput(input)) return requestPhrase(f, input, output);
  const own = phraseFor(attempt);
  if (own !== undefined) return own;
  if (attempt.steps !== undefined) return transactionPhrase(attempt.steps);
  const description = descriptionFor([attempt], all);
  if (description === undefined) {
    const answer = fieldsText(changedFields(input, output)).trim() || 'ok';
    return plainPhrase(f, fieldsText(input), answer);
  }
  const { request, answer } = description.parts(attempt);
  return plainPhrase(request, onKey(input), answer === '' ? 'ok' : answer);
}

/** How clients say that nothing came. `etcdserver: request timed out` and `answered 504` are answers. */
const SILENCE = /^(?:\S+ did not answer |(?:\S+ \S+: )?no answer (?:within|from) |timeout$|timed out\b)/i;

/** Continues `Client 0 sends read` if its outcome is unknown. The client may have got an error, or a malformed answer. */
export const unknownOutcomeText = ({ error }: Attempt): string =>
  error === undefined || SILENCE.test(error)
    ? ', and gets no answer.'
    : `. Its outcome is unknown: ${error.replace(/\.$/, '')}.`;

/** `sends refund #15 for pay #12`, answered by `201 {"id":3}` */
function requestPhrase(f: string, input: RequestInput, output: JsonObject | undefined): Phrase {
  const answer = output === undefined ? 'ok' : answerText(output as RequestAnswer, valueText);
  const phrase = plainPhrase(requestLabel(f, input.request), requestDetails(input, valueText), answer);
  const request = input.retry === undefined ? phrase.request : `${phrase.request} again`;
  return { ...phrase, request, answerLabel: String(output?.status ?? answer) };
}

const changedFields = (input: JsonObject, output: JsonObject = {}): JsonObject =>
  Object.fromEntries(
    Object.entries(output).filter(
      ([name, value]) => stringifyJson(value ?? null) !== stringifyJson(input[name] ?? null),
    ),
  );

/** `sends txn (read 0, append 1 3)`, answered by `0 = [1 2]` */
export function transactionPhrase(
  steps: readonly MicroOp[],
  { foundText = ([, , value]: MicroOp) => valueText(value), more = [] as readonly string[] } = {},
): Phrase {
  const texts = steps.map(([f, key, value]) => {
    return f === 'r' ? `read ${nameText(key)}` : `${f === 'w' ? 'write' : f} ${nameText(key)} ${valueText(value)}`;
  });
  const reads = steps.filter(([f]) => f === 'r');
  const found = reads.map((step) => `${nameText(step[1])} = ${foundText(step)}`);
  return plainPhrase('txn', ` (${[...texts, ...more].join(', ')})`, found.join(', ') || 'ok');
}

const MAX_LENGTH = 60;

function fieldsText(fields: JsonObject): string {
  const text = Object.entries(fields)
    .map(([name, value]: [string, Json | undefined]) => ` ${name} ${valueText(value)}`)
    .join(',');
  return text.length <= MAX_LENGTH ? text : `${text.slice(0, MAX_LENGTH)}…`;
}
