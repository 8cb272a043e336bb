/**
 * `code`, `token` and `link` of a mail or a call are guesses. This names the candidates where a request has used such a
 * guess, so that the target can choose one. It changes no verdict.
 */
import type { Op } from '../../../histories/op.ts';
import { callsIn, type RecordedCall } from '../../../histories/outside-calls.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { printable } from '../../core/wording.ts';
import { callPlace } from './caused-calls.ts';
import { kindOfPage } from './pages.ts';
import type { RequestShape } from './shapes.ts';

/** For each guess, the field with all its candidates. */
export const CANDIDATES = { code: 'codes', token: 'tokens', link: 'links' } as const;

type Guess = keyof typeof CANDIDATES;

const SHOWN = 6;

/** Clauses such as `{{ask.mail.code}} is a guess among {{ask.mail.codes.0}} (4 digits, taken), {{ask.mail.codes.1}} (6 digits)`. */
export function guessesOf({ placeholders }: RequestShape, history: readonly Op[]): readonly string[] {
  return placeholders.flatMap((placeholder) => {
    const guess = (Object.keys(CANDIDATES) as Guess[]).find((field) => placeholder.endsWith(`.${field}`));
    if (guess === undefined) return [];
    const list = CANDIDATES[guess];
    const call = callsIn(history).find(
      (one) => new Set(one[list]).size > 1 && callPlace(placeholder, [one.name ?? ''])?.fields.length === 1,
    );
    if (call === undefined) return [];
    const candidates = (call[list] ?? []).map((value, at) => {
      const name = `${placeholder.slice(0, -guess.length)}${list}.${at}`;
      return `{{${name}}} (${formOf(guess, value, call)}${value === call[guess] ? ', taken' : ''})`;
    });
    const more = candidates.length > SHOWN ? ', and more' : '';
    return printable(`{{${placeholder}}} is a guess among ${candidates.slice(0, SHOWN).join(', ')}${more}`);
  });
}

/** Without the value, which is a credential, and differs in each run. */
function formOf(guess: Guess, value: string, { links = [], tokens = [] }: RecordedCall): string {
  if (guess === 'code') return `${value.length} digits`;
  const link = links.find((one) => (guess === 'link' ? one === value : percentDecoded(one).includes(value))) ?? '';
  const path = percentDecoded(link)
    .replace(/^[^/]*\/\/[^/?#]*/, '')
    .replaceAll(/=[^&]*/g, '=*');
  return kindOfPage(tokens.reduce((text, token) => text.replaceAll(`/${token}`, '/*'), path)) || '/';
}
