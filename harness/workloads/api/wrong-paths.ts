/** Finds the named requests that reach no route of the API, so that this one mistake is told once. */
import type { AnyChecker } from '../../../checkers/checker.ts';
import type { Op } from '../../../histories/op.ts';
import { printable } from '../../core/wording.ts';
import { answerIn } from './ledger.ts';
import type { RequestShape } from './shapes.ts';

interface WrongPath {
  readonly name: string;
  readonly because: string;
}

/** The requests that never succeeded, and whose answers were all 404 or 405. Faults explain timeouts and 5xx. */
export function wrongPaths(history: readonly Op[], shapes: readonly RequestShape[]): readonly WrongPath[] {
  return shapes.flatMap(({ name, definition }) => {
    const own = history.filter(({ process, f }) => process !== 'nemesis' && f === name);
    if (own.some(({ type }) => type === 'ok')) return [];
    const answers = own.flatMap((op) => answerIn(op) ?? []).filter(({ status }) => status < 500);
    const [first] = answers;
    if (first === undefined || answers.some(({ status }) => status !== 404 && status !== 405)) return [];
    const because = `The request ${name} never succeeded, so the rules say nothing about it. ${definition.request} was answered ${first.status}${first.text && `: ${first.text}`}. Check its method and path.`;
    return [{ name, because: printable(because) }];
  });
}

/** The checker still counts these requests, and leaves their verdict to the checker `requests`. */
export const withoutWrongPaths = (checker: AnyChecker, shapes: readonly RequestShape[]): AnyChecker => ({
  ...checker,
  async check(history, signal) {
    const whole = await checker.check(history, signal);
    const wrong = new Set(whole.valid === 'unknown' ? wrongPaths(history, shapes).map(({ name }) => name) : []);
    if (wrong.size === 0) return whole;
    const rest = history.filter(({ process, f }) => process === 'nemesis' || !wrong.has(f));
    const hasOthers = rest.some(({ process }) => process !== 'nemesis');
    const verdict = hasOthers ? await checker.check(rest, signal) : { valid: true as const };
    return { ...verdict, ...(whole.evidence && { evidence: whole.evidence }) };
  },
});
