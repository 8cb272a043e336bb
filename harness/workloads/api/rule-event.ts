/**
 * The event of a history that says what a rule has seen. Each rule has one, from the moment at which it was decided. A rule
 * that has held gets a second one if it fails after a fresh start.
 */
import { kindNamed } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import type { Json } from '../../core/json.ts';

export const RULE_EVENT = 'rule';

export type RuleResult = {
  readonly rule: string;
  /** How often it was evaluated, and how often that was impossible, for example because the database was down. */
  readonly checks: number;
  readonly skipped: number;
  /** The time since the last request. Missing if it was decided earlier. */
  readonly waitedMs?: number;
} & RuleOutcome;

export type RuleOutcome = {
  /** The requests that always lead to one page, which this rule has read. */
  readonly checkedPages?: readonly string[];
} & (
  | {
      readonly outcome: 'held';
      /** What it has read although that never existed: `the table audits, which never had a row`. */
      readonly unseen?: readonly string[];
    }
  | {
      /** `missed`: a rule `in the end` did not come to hold. `catching-up`: it still made progress when the time was over. */
      readonly outcome: 'broken' | 'missed' | 'catching-up';
      readonly count: number;
      readonly rows: readonly Json[];
      readonly operations: readonly number[];
      /** The rule has read the requests with their outcomes. */
      readonly readsRequests?: true;
      /** For how long the number of rows had not fallen. */
      readonly stalledMs?: number;
      /** A sentence about a mistake in the rule that explains its rows. */
      readonly hint?: string;
    }
  | {
      readonly outcome: 'outage' | 'missing' | 'mistake';
      readonly error: string;
      readonly where: string;
      readonly advice?: string;
    }
);

export const isRuleEvent = ({ process, f }: Op): boolean => process === 'nemesis' && f === RULE_EVENT;

export function resultOf(history: readonly Op[], rule: string): { op: Op; result: RuleResult } | undefined {
  const op = history.findLast((one) => isRuleEvent(one) && (one.value as RuleResult | null)?.rule === rule);
  return op && { op, result: op.value as RuleResult };
}

export const checkerOfRule = (rule: string): string => `rule:${kindNamed(rule)}`;
