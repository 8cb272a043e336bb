/**
 * Programs answer with any word if nothing is there: `<empty>`, `redis: nil`, -1. So an answer that nobody wrote is a
 * doubt. This module looks at the finished history, and so serves all imported formats.
 */
import { excerptOf } from '../../harness/core/errors.ts';
import { type Json, objectOf } from '../../harness/core/json.ts';
import type { Op } from '../op.ts';
import type { Decoded } from './decoded.ts';
import type { Guesses } from './doubts.ts';

const READS: ReadonlySet<string> = new Set(['read', 'get', 'dequeue', 'pop', 'poll']);

/** The answers that `--assume taken=empty` covers together. */
export const isWordForEmpty = (value: unknown): boolean =>
  value === -1 ||
  value === false ||
  (typeof value === 'string' && /^(?:|empty|exhausted|false|none|null|nil|not.?found)$/i.test(value));

export function withEmptyAnswers(read: Decoded, guesses: Guesses): Decoded {
  const unwritten = unwrittenAnswers(read.history);
  const decoded = unwrapped(read, unwritten, guesses);
  const words = [...unwritten.keys()].filter((one) => typeof one !== 'number' || one <= 0);
  // Go reads a deleted register as 0.
  const usual = words.filter((one) => isWordForEmpty(one) || (one === 0 && unwritten.get(0)?.f === 'read'));
  const word = usual[0] ?? words[0];
  const first = unwritten.get(word);
  if (first === undefined) return decoded;
  // The flag separates its parts with commas and equals signs.
  const meaningOf = (one: unknown): string =>
    `empty:${String(one)
      .trim()
      .replace(/[,=\p{C}]/gu, '_')}`;
  // If the flag for the usual words fits no answer, it has not said what this one means.
  const name = guesses.given('taken') === 'empty' && usual.length === 0 ? 'unwritten' : 'taken';
  const given = guesses.given(name) ?? '';
  const empty = /^empty(?::|$)/.test(given) ? given : usual.length > 0 ? 'empty' : meaningOf(word);
  const meaning = guesses.choose<string>({
    name,
    subject: `the answer ${excerptOf(word)} to the ${first.f} on line ${decoded.lineOf?.(first.index)}`,
    meanings: { value: 'that is a value', [empty]: 'it means that nothing was there' },
    isExcuse: true,
    isAboutAnswers: true,
  });
  const meant = meaning === 'empty' ? usual : words.filter((one) => meaningOf(one) === meaning);
  if (meant.length === 0) return decoded;
  const nothing = decoded.history.some(({ f }) => f === 'get' || f === 'put' || f === 'append') ? '' : null;
  const history = replaced(decoded.history, new Map(Array.from(meant, (one) => [one, nothing])));
  return { ...decoded, history, facts: { ...decoded.facts, isNilSeen: true } };
}

const replaced = (history: readonly Op[], answers: ReadonlyMap<unknown, Json | undefined>): readonly Op[] =>
  history.map((op): Op => {
    const [fields, name] = [objectOf(op.value), op.f === 'cas' ? 'from' : 'value'];
    if (op.process === 'nemesis' || !answers.has(fields[name])) return op;
    return { ...op, value: { ...fields, [name]: answers.get(fields[name]) } };
  });

/** `"5"`, `Some(5)` and `get_ok:5` may be the 5 that was written. Removes such answers from `unwritten`. */
function unwrapped(decoded: Decoded, unwritten: Map<Json | undefined, Op>, guesses: Guesses): Decoded {
  if (unwritten.size === 0) return decoded;
  const sent = decoded.history.flatMap(
    ({ type, value }) => (type === 'invoke' && (objectOf(value).to ?? objectOf(value).value)) ?? [],
  );
  const written = new Map(
    sent.filter((one) => typeof one === 'string' || typeof one === 'number').map((one) => [String(one), one]),
  );
  const innerOf = (word: unknown) =>
    written.get(String(word)) ?? written.get(/^(?:[a-z_]+[:(=] ?)+"?([^")]+)"?\)*$/i.exec(String(word))?.[1] ?? '\0');
  const words = [...unwritten.keys()].filter((word) => innerOf(word) !== undefined);
  const first = unwritten.get(words[0]);
  if (first === undefined) return decoded;
  for (const word of words) unwritten.delete(word);
  const meaning = guesses.choose({
    name: 'wrapped',
    subject: `the answer ${excerptOf(words[0])} on line ${decoded.lineOf?.(first.index)}`,
    meanings: { whole: 'it is another value', inner: `it stands for ${excerptOf(innerOf(words[0]))}` },
    isExcuse: true,
    isAboutAnswers: true,
  });
  if (meaning === 'whole') return decoded;
  return { ...decoded, history: replaced(decoded.history, new Map(words.map((word) => [word, innerOf(word)]))) };
}

/** Each word that was found and never sent, with its first event. */
function unwrittenAnswers(history: readonly Op[]): Map<Json | undefined, Op> {
  const answers = new Map<Json | undefined, Op>();
  let hasTexts = false;
  for (const op of history) {
    const { value, from, applied } = objectOf(op.value);
    hasTexts ||= op.type === 'invoke' && typeof value === 'string';
    if (op.type !== 'ok') continue;
    const seen = applied === true ? from : READS.has(op.f) ? value : undefined;
    const isWord = typeof seen === 'string' || seen === false || (typeof seen === 'number' && (seen <= 0 || hasTexts));
    if (isWord && !answers.has(seen) && !(op.f === 'get' && seen === '')) answers.set(seen, op);
  }
  const [appended, asTexts] = [new Set<string>(), new Set<unknown>()];
  let isEmptied = false;
  for (const { type, f, value: fields } of history) {
    if (answers.size === 0) break;
    if (type !== 'invoke') continue;
    const { value, to = value } = objectOf(fields);
    answers.delete(to);
    if (typeof to === 'string' && to !== '') asTexts.add(to === 'false' ? false : Number(to));
    if (f === 'append') appended.add(String(to));
    isEmptied ||= to === null || (f !== 'read' && READS.has(f));
  }
  const lengths = [...new Set(Array.from(appended, (text) => text.length))];
  // In an object that is never emptied, such a number is its start state.
  for (const word of answers.keys())
    if (
      typeof word === 'string'
        ? lengths.some((length) => appended.has(word.slice(-length)))
        : !isEmptied && !asTexts.has(word)
    )
      answers.delete(word);
  return answers;
}
