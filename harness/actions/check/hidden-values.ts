/**
 * A stored history lacks the real values of secrets and tokens. Hiding them can make a correct operation look wrong,
 * and a wrong one look correct. So a check of such a history can repeat a verdict of its run, but cannot give a new one.
 * The checkers that a run lists in `judgedWithSecrets` arrive here with their stored verdicts.
 */

import { mayBeNamed, type Validity, type Verdict } from '../../../checkers/checker.ts';
import { unknown } from '../../../checkers/unknown.ts';
import type { Op } from '../../../histories/op.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { hasPlaceholder } from '../../core/secrets.ts';
import type { Verdicts } from '../../runner/result.ts';
import { checkerOfRule, isRuleEvent } from '../../workloads/api/rule-event.ts';
import type { Judgement } from './judgement.ts';

const MAY_NOT_EXIST =
  'The stored history hides secrets or tokens, so this violation may not exist in the real values. Repeat the test.';
const MAY_BE_MISSED =
  'This checker found no violation, but the stored history hides secrets or tokens, so the real values may have one. ' +
  'Repeat the test.';

interface StoredRun {
  readonly history: readonly Op[];
  /** The verdicts on the real values. There are none if the run has no results. */
  readonly stored: Verdicts;
  /** The names of the checkers that its workload brings or adjusts. */
  readonly ofWorkload: readonly string[];
}

/** If the history has hidden values, a checker of the workload is unknown where it would change the verdict of the run. */
export function withDoubtOnHiddenValues(judged: Verdicts, { history, stored, ofWorkload }: StoredRun): Verdicts {
  // A rule is evaluated during the run, on the real values, and the history has its result.
  const ofRules = history.filter(isRuleEvent).map(({ value }) => checkerOfRule(String(objectOf(value).rule)));
  const withoutRules = ofWorkload.filter((name) => !ofRules.includes(name));
  // A run without results cannot pass anyway, and its reason should name the missing results.
  const deciding: readonly Validity[] = Object.keys(stored).length > 0 ? [true, false] : [false];
  const changed = Object.entries(judged).filter(
    ([name, { valid }]) =>
      deciding.includes(valid) && valid !== stored[name]?.valid && withoutRules.some((one) => mayBeNamed(one, name)),
  );
  if (changed.length === 0 || !history.some(hasPlaceholder)) return judged;
  return { ...judged, ...Object.fromEntries(changed.map(([name, verdict]) => [name, doubted(verdict)])) };
}

const doubted = (verdict: Verdict): Verdict =>
  unknown(verdict.valid === false ? `${verdict.because.split('\n', 1)[0]} ${MAY_NOT_EXIST}` : MAY_BE_MISSED);

const HIDDEN_VALUES =
  'This check compares the placeholders of secrets and tokens, and the real values may give another verdict. ' +
  'The verdict of harness test is based on the real values.';

/** For a check of the history alone, which has no stored verdict to repeat. */
export function withoutHiddenVerdict(judged: Judgement, history: readonly Op[]): Judgement {
  const isHidden = ({ process, value }: Op): boolean => process !== 'nemesis' && hidesValue(value);
  if (judged.valid === 'unknown' || !history.some(isHidden)) return judged;
  const { finding: _finding, witness: _witness, checkers: _checkers, isolation: _isolation, ...rest } = judged;
  const because = judged.valid ? 'No violation was found, but the history hides some values.' : judged.because;
  return { ...rest, valid: 'unknown', ...(because && { because }), notes: [...(judged.notes ?? []), HIDDEN_VALUES] };
}

/** It looks at each event of each file, so it makes no JSON of them. */
function hidesValue(value: Json | undefined): boolean {
  if (typeof value === 'string') return value.includes('{{') && hasPlaceholder([value]);
  if (typeof value !== 'object' || value === null) return false;
  if (Array.isArray(value)) return value.some(hidesValue);
  for (const name in value) if (hidesValue(name) || hidesValue(objectOf(value)[name])) return true;
  return false;
}
