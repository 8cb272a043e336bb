/**
 * Parses shapes that consist of words and parameters, such as `power+send+down=5` in `crash:power+send+down=5`. What a
 * shape leaves out is drawn.
 */
import { UserError } from '../../harness/core/errors.ts';
import { didYouMean, parseDecimal } from '../../harness/core/input.ts';
import { hideSecrets } from '../../harness/core/secrets.ts';

interface Grammar<Word extends string, Name extends string> {
  readonly family: string;
  readonly words: readonly Word[];
  /** The lowest and the highest value of each parameter, and its unit. */
  readonly numbers: { readonly [name in Name]: readonly [low: number, high: number, unit: string] };
  /** Whether `kind=Vote` selects a kind of message or a file. */
  readonly hasKind?: boolean;
}

export interface Shape<Word extends string, Name extends string> {
  readonly words: readonly Word[];
  readonly numbers: { readonly [name in Name]?: number };
  readonly kind?: string;
}

/** Returns undefined if a word is unknown. Throws UserError if a parameter is wrong. */
export function parseShape<Word extends string, Name extends string>(
  text: string | undefined,
  grammar: Grammar<Word, Name>,
): Shape<Word, Name> | undefined {
  const refuse = (problem: string): never => {
    throw new UserError(`nemesis "${grammar.family}:${text}": ${problem}`);
  };
  const names = Object.keys(grammar.numbers) as Name[];
  const words: Word[] = [];
  const numbers: { [name in Name]?: number } = {};
  const seen = new Set<string>();
  let kind: string | undefined;
  for (const part of text?.split('+') ?? []) {
    const [, name = part, value] = /^([^=]*)=(.*)$/s.exec(part) ?? [];
    if (seen.has(name)) refuse(`${name} is given twice: remove one of them`);
    seen.add(name);
    const [word, numeric] = [grammar.words.find((one) => one === name), names.find((one) => one === name)];
    if (value === undefined) {
      if (word === undefined) return undefined;
      words.push(word);
    } else if (numeric !== undefined) {
      const [low, high, unit] = grammar.numbers[numeric];
      const number = parseDecimal(value) ?? Number.NaN;
      if (!(number >= low && number <= high)) refuse(`${name} must be ${unit} from ${low} to ${high}, got "${value}"`);
      numbers[numeric] = number;
    } else if (name === 'kind' && grammar.hasKind) {
      if (!/^[\w./#-]+$/.test(value)) refuse(`kind must be one word, such as kind=PUT, got "${value}"`);
      kind = value;
    } else {
      const known = [...names, ...(grammar.hasKind ? ['kind'] : [])];
      refuse(`unknown parameter "${name}"${didYouMean(name, known)}; available: ${known.join(', ')}`);
    }
  }
  return { words, numbers, ...(kind !== undefined && { kind }) };
}

/** Whether `kind=PUT` selects a kind such as `PUT /kv/#`: it is the whole kind, or one of its words. */
export const selectsKind = (word: string | undefined, kind: string): boolean =>
  word === undefined || isKind(word, kind) || kind.split(' ').some((one) => isNamed(word, one));

/** `DATA` also means the messages of databases, because stored plans and reproductions have no other name for them. */
export const isKind = (wanted: string | undefined, kind: string | undefined): boolean =>
  isNamed(wanted, kind) || (wanted === 'DATA' && /^(?:sql|redis) /.test(kind ?? ''));

/** The name of a message has no secret in it, also if the secret is only a word such as `users` in `GET /users`. */
const isNamed = (wanted: string | undefined, name: string | undefined): boolean =>
  wanted === name || (wanted !== undefined && name?.includes('{{') === true && hideSecrets(wanted) === name);

/** The words of a group that a shape names, or the whole group if it names none. */
export function namedOrAll<Word extends string>(words: readonly string[], group: readonly Word[]): readonly Word[] {
  const named = group.filter((word) => words.includes(word));
  return named.length > 0 ? named : group;
}
