/**
 * Puts an operation of a recorded run into words, with only the keys and elements that matter to the violation. Such a
 * run is not shrunk, so a read has many keys and long lists.
 */
import { listBeside } from '../../../checkers/contents/transaction-texts.ts';
import { valueText } from '../../../checkers/models/texts.ts';
import { txnValueText } from '../../../checkers/models/transactions.ts';
import type { TxnValue } from '../../../histories/vocabularies.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { count, joinNames } from '../../core/wording.ts';
import type { Attempt, MicroOp } from '../attempts.ts';
import { listOf } from '../stored-verdicts.ts';
import { nameText } from '../telling.ts';
import { phraseOf, transactionPhrase } from './operation-text.ts';
import { type Phrase, plainPhrase } from './phrases.ts';

interface Context {
  /** The operations of the run. */
  readonly attempts: readonly Attempt[];
  readonly witness: readonly Attempt[];
  /** How the checker has described this operation, if it is in the witness. */
  readonly text: string | undefined;
}

const MAX_ELEMENTS = 12;

export function witnessPhrase(attempt: Attempt, context: Context): Phrase {
  const { f, input, output, steps, toNs } = attempt;
  if (steps !== undefined) return ofTransaction(attempt, steps, context);
  if (f === 'poll' && input.offsets !== undefined) return ofPoll(attempt, context.witness);
  const elements = listOf(output?.elements);
  if (elements.length <= MAX_ELEMENTS) return phraseOf(attempt, context.attempts);
  const named = context.witness.filter(({ fromNs }) => fromNs < toNs).flatMap((one) => one.input.element ?? []);
  const found = named.filter((one) => elements.includes(one));
  const answer = [count(elements.length, 'elements'), ...listed('with', found), ...lacking(elements, named)].join(', ');
  return { ...phraseOf(attempt, context.attempts), answer, deed: `answers ${f} with ${answer}` };
}

const listed = (word: string, values: readonly Json[]): readonly string[] =>
  values.length === 0 ? [] : [`${word} ${joinNames([...new Set(values)].map(valueText))}`];

const lacking = (list: readonly Json[], values: readonly Json[]): readonly string[] =>
  listed(
    'without',
    values.filter((one) => !list.includes(one)),
  );

const otherKeys = (size: number): string => count(size, 'keys').replace(' ', ' other ');

function ofTransaction({ id, toNs }: Attempt, steps: readonly MicroOp[], { witness, text = '' }: Context): Phrase {
  const isNamed = ([, key]: MicroOp): boolean =>
    [...text.matchAll(/[:,] \w+ (\S+) /g)].some(([, name]) => name === txnValueText(key as TxnValue));
  const shown = steps.some(isNamed) ? steps.filter(isNamed) : steps;
  const hidden = new Set(steps.filter((one) => !shown.includes(one)).map(([, key]) => key)).size;
  const on = (key: Json, some: readonly Attempt[]): readonly MicroOp[] =>
    some.flatMap((one) => one.steps ?? []).filter((step) => step[1] === key);
  const earlier = witness.filter((one) => one.id !== id && one.fromNs < toNs);
  const foundText = ([, key, value]: MicroOp): string => {
    if (!Array.isArray(value)) return valueText(value);
    const written = on(key, earlier).flatMap(([does, , element]) => (does === 'r' ? [] : [element]));
    return [listBeside(on(key, witness), value), ...lacking(value, written)].join(' ');
  };
  return transactionPhrase(shown, { foundText, more: hidden === 0 ? [] : [`and ${otherKeys(hidden)}`] });
}

/** A consumer polls several logs at once. */
function ofPoll({ input, output }: Attempt, witness: readonly Attempt[]): Phrase {
  const all = Object.entries(objectOf(input.offsets));
  const own = all.filter(([key]) => witness.some((one) => one.input.key === key));
  const shown = own.length > 0 ? own : all;
  const more = shown.length < all.length ? [otherKeys(all.length - shown.length)] : [];
  const logs = [...shown.map(([key, from]) => `key ${nameText(key)} from offset ${valueText(from)}`), ...more];
  const answers = shown.map(([key]) => {
    const records = listOf(objectOf(output?.msgs)[key]);
    return `${records.length === 0 ? 'no record' : valueText(records)} of key ${nameText(key)}`;
  });
  return plainPhrase('poll', logs.length === 0 ? '' : ` (${logs.join(', ')})`, answers.join(', ') || 'ok');
}
