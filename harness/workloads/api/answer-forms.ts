/**
 * Groups the answers to each request by their form: the status, the fields of the body, and the values that name a kind
 * of result. The summary shows them, because an API can refuse every request with status 200. They change no verdict.
 */
import { underLoad } from '../../../checkers/nemesis.ts';
import type { RequestAnswer } from '../../../histories/api-requests.ts';
import type { Op } from '../../../histories/op.ts';
import { type ExchangeAnswer, parsedJson } from '../../../targets/exchange.ts';
import type { QuotedAnswer } from '../../core/answer-errors.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { printable } from '../../core/wording.ts';
import { answerIn } from './ledger.ts';

/** How often each request got each form of answer: `{ pay: { '201 {id, state: paid}': 12 } }`. */
export type AnswerForms = { readonly [request: string]: { readonly [form: string]: number } };

/** Stands for the rare forms, which are not stored one by one. */
const OTHER_FORMS = 'other';
const MAX_FORMS = 8;

/** Like the table of operations, it counts the answers under load, if the request was sent then. */
export function answerForms(history: readonly Op[]): AnswerForms {
  const loaded = underLoad(history);
  const all = new Map([...formsIn(history.slice(loaded.length)), ...formsIn(loaded)]);
  return Object.fromEntries([...all].map(([name, forms]) => [name, mostFrequent(forms, MAX_FORMS)]));
}

export function mostFrequent(forms: Iterable<readonly [string, number]>, most: number): AnswerForms[string] {
  const sorted = [...forms].sort(([a, m], [b, n]) => Number(a === OTHER_FORMS) - Number(b === OTHER_FORMS) || n - m);
  if (sorted.length <= most + 1) return Object.fromEntries(sorted);
  const others = sorted.slice(most).reduce((sum, [, n]) => sum + n, 0);
  return Object.fromEntries([...sorted.slice(0, most), [OTHER_FORMS, others]]);
}

function formsIn(history: readonly Op[]): ReadonlyMap<string, ReadonlyMap<string, number>> {
  const all = new Map<string, Map<string, number>>();
  for (const op of history) {
    if (op.process === 'nemesis' || op.type === 'invoke') continue;
    const forms = all.get(op.f) ?? new Map<string, number>();
    const form = printable(formOfEvent(op).trim());
    all.set(op.f, forms.set(form, (forms.get(form) ?? 0) + 1));
  }
  return all;
}

function formOfEvent(op: Op): string {
  if (op.type === 'ok') {
    const { status, body } = op.value as RequestAnswer;
    return `${status} ${formOf(body)}`;
  }
  const answer = answerIn(op);
  if (answer === undefined) return op.type === 'fail' ? 'no answer (fail)' : 'no answer';
  const { form = formOf(parsedJson(answer.text) ?? answer.text) } = answer;
  return `${answer.status} ${form} (${op.type})`.replace('  ', ' ');
}

const MAX_EXCERPT = 80;

/** What the history keeps of an answer that is not `ok`. JSON that is too long is followed by its form. */
export function quoted({ status, text, body }: ExchangeAnswer): QuotedAnswer {
  const isStructure = typeof body === 'object' && body !== null;
  const whole = hideSecrets(text).trim();
  const [line = ''] = (isStructure ? whole.replace(/\n\s*/g, '') : whole).split('\n');
  const form = isStructure && line.length > MAX_EXCERPT ? hideSecrets(formOf(body)) : undefined;
  return { status, text: line.slice(0, MAX_EXCERPT), form };
}

const MAX_FIELDS = 4;
const MAX_DEPTH = 4;
const NAMES_A_KIND =
  /^(?:__typename|(?:error_?)?(?:code|type)|error|status|state|kind|ok|success|result|outcome|reason)$/i;
/** Ids and tokens have digits, or are longer. */
const WORDS = /^[A-Za-z][A-Za-z_ .-]{0,39}$/;

/** `{id, amount, state: paid}`, `{data.pay.__typename: PaymentError}`, `[...]`, `"sold out"` or `text`. */
function formOf(body: Json): string {
  if (typeof body === 'string') return body === '' ? '' : WORDS.test(body.trim()) ? `"${body.trim()}"` : 'text';
  if (typeof body !== 'object' || body === null) return typeof body === 'number' ? 'number' : stringifyJson(body);
  if (Array.isArray(body)) return body.length === 0 ? '[]' : '[...]';
  const fields = Object.entries(body).map(([name, value = null]) => ({ name, kinds: kindsIn(value, [name]) }));
  const plain = fields.filter(({ kinds }) => kinds.length === 0).map(({ name }) => fieldText(name));
  const shown = [...new Set([...fields.flatMap(({ kinds }) => kinds), ...plain])];
  return `{${[...shown.slice(0, MAX_FIELDS), ...(shown.length > MAX_FIELDS ? ['...'] : [])].join(', ')}}`;
}

/** The values in a field that tell one kind of answer from another, each with its path. */
function kindsIn(value: Json, path: readonly string[]): readonly string[] {
  const name = path.at(-1) ?? '';
  const found = (text: string) => [`${path.map(fieldText).join('.')}: ${text}`];
  // GraphQL answers null for a field that has failed.
  if (value === null) return path[0] === 'data' && path.length <= 2 ? found('null') : [];
  if (typeof value === 'object') {
    if (path.length >= MAX_DEPTH) return [];
    if (!Array.isArray(value))
      return Object.entries(value).flatMap(([key, one = null]) => kindsIn(one, [...path, key]));
    if (!/errors$/i.test(name) || value.length === 0) return [];
    const kinds = kindsIn(value[0], [...path, '0']);
    return kinds.length > 0 ? kinds : found('[...]');
  }
  if (!NAMES_A_KIND.test(name) && !(name === 'message' && /error/i.test(path.join()))) return [];
  const isWord = typeof value === 'string' ? WORDS.test(value) : Math.abs(Number(value)) < 1_000;
  return isWord ? found(String(value)) : [];
}

/** An object can have ids as the names of its fields. */
const fieldText = (name: string): string => (/\d\d|.{31}/s.test(name) ? '*' : name);
