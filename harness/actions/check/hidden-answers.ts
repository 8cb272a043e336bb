/**
 * A stored history lacks the real values of secrets and tokens, and hiding them can make a correct answer look wrong.
 * The results of a run name the checkers to which that has happened. This module is for a run without results.
 */

import { mayBeNamed } from '../../../checkers/checker.ts';
import { unknown } from '../../../checkers/unknown.ts';
import type { Op } from '../../../histories/op.ts';
import { objectOf } from '../../core/json.ts';
import { hasPlaceholder } from '../../core/secrets.ts';
import type { Verdicts } from '../../runner/result.ts';
import { checkerOfRule, isRuleEvent } from '../../workloads/api/rule-event.ts';

const HIDDEN =
  'The stored history hides secrets or tokens, so this violation may not exist in the real values. Repeat the test.';

/** Makes the violations of the checkers in `ofWorkload` unknown if a part of an operation is hidden. */
export function withHiddenAnswers(judged: Verdicts, ofWorkload: readonly string[], history: readonly Op[]): Verdicts {
  if (!history.some((op) => op.process !== 'nemesis' && hasPlaceholder(op))) return judged;
  // A rule is evaluated during the run, on the real values, and the history has its result.
  const ofRules = history.filter(isRuleEvent).map(({ value }) => checkerOfRule(String(objectOf(value).rule)));
  const doubtful = ofWorkload.filter((name) => !ofRules.includes(name));
  return Object.fromEntries(
    Object.entries(judged).map(([name, verdict]) => {
      const isDoubtful = verdict.valid === false && doubtful.some((one) => mayBeNamed(one, name));
      return [name, isDoubtful ? unknown(`${verdict.because.split('\n', 1)[0]} ${HIDDEN}`) : verdict];
    }),
  );
}
