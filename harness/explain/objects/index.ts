/**
 * Short texts for the operations of well-known objects, without their keys: `write 5`, `read -> 4`. The object is chosen
 * by the functions in the history.
 */

import { previousText } from '../../../checkers/models/registers.ts';
import { valueText } from '../../../checkers/models/texts.ts';
import { previousIn } from '../../../histories/vocabularies.ts';
import { objectOf } from '../../core/json.ts';
import type { Attempt } from '../attempts.ts';
import { textOf } from '../stored-verdicts.ts';

export interface ObjectDescription {
  /** The functions of its operations. */
  readonly fs: readonly string[];
  text(attempt: Attempt): string;
  /** The two halves of that text. The answer is empty if there is nothing to say. */
  parts(attempt: Attempt): { readonly request: string; readonly answer: string };
}

/** `words` returns what follows the function in the request, and the answer. Either may be empty. */
function described(
  fs: readonly string[],
  words: (attempt: Pick<Attempt, 'f' | 'input'> & { output: Attempt['input'] }) => readonly [string, string],
): ObjectDescription {
  const parts = ({ f, input, output = {} }: Attempt) => {
    const [what, answer] = words({ f, input, output });
    return { request: `${f} ${what}`.trim(), answer };
  };
  const text = (attempt: Attempt): string => {
    const { outcome } = attempt;
    const { request, answer } = parts(attempt);
    if (outcome !== 'ok') return `${request} (${outcome === 'info' ? 'outcome unknown' : 'failed'})`;
    return answer === '' ? request : `${request} -> ${answer}`;
  };
  return { fs, text, parts };
}

const ifThere = (value: Attempt['input'][string]): string => (value === undefined ? '' : valueText(value));

const register = described(['read', 'write', 'cas'], ({ f, input, output }) => {
  const previous = previousText(previousIn(output) ?? {});
  if (f !== 'cas') return f === 'write' ? [valueText(input.value), previous] : ['', valueText(output.value)];
  return [
    `${valueText(input.from)} to ${valueText(input.to)}`,
    `${output.applied === false ? 'refused' : 'applied'}${previous && `, ${previous}`}`,
  ];
});

const counter = described(['increment', 'add', 'read'], ({ input, output }) => [
  textOf(input.resource) ?? ifThere(input.delta),
  ifThere(output.value),
]);

const queue = described(['enqueue', 'dequeue'], ({ f, input, output }) =>
  f === 'enqueue' ? [valueText(input.value), ''] : ['', output.value === null ? 'empty' : valueText(output.value)],
);

const set = described(['add', 'remove', 'contains', 'read'], ({ input, output }) => [
  ifThere(input.element),
  ifThere(output.elements ?? output.found ?? output.added ?? output.removed),
]);

const mutex = described(['acquire', 'release'], ({ input, output }) => [
  `by ${valueText(input.owner)}`,
  (output.acquired ?? output.released) === false ? 'refused' : '',
]);

const lease = described(
  ['tryAcquire', 'acquire', 'renew', 'release', 'info', 'crash', 'isLocked'],
  ({ input, output }) => {
    const token = output.token ?? objectOf(output.holder).token;
    return [textOf(input.resource) ?? '', token !== undefined ? `token ${token}` : output.locked ? 'held' : 'free'];
  },
);

const decision = described(['propose', 'learn'], ({ input, output }) => [
  ifThere(input.value),
  output.decided === null ? 'undecided' : valueText(output.decided),
]);

/**
 * Undefined for every other object. `others` are further operations of the run. They are needed because reads alone
 * could come from a register or from a counter.
 */
export function descriptionFor(
  shown: readonly Attempt[],
  others: readonly Pick<Attempt, 'f' | 'input'>[] = [],
): ObjectDescription | undefined {
  const [first] = shown;
  if (first === undefined) return undefined;
  const attempts = [...shown, ...others];
  const isOfResource = textOf(first.input.resource) !== undefined;
  const isCounted = attempts.some(({ f, input }) => f === 'increment' || input.delta !== undefined);
  const all = isOfResource
    ? [isCounted ? counter : lease]
    : [isCounted ? counter : register, queue, mutex, set, decision];
  return all.find(({ fs }) => attempts.every(({ f }) => fs.includes(f)));
}
