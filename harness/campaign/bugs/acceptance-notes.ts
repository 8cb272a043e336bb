/** What a night says about its acceptances: why one does not cover a finding, and what it may hide. */
import { count, joinNames, number } from '../../core/wording.ts';
import { type RunRecord, situationsOf } from '../record.ts';
import { conditionOf, marksOf } from './condition.ts';
import { type Group, lacksFor } from './grouping.ts';
import { faultsAmong, needsOf } from './identity.ts';
import type { KnownBug } from './known-bugs.ts';

export function acceptanceNotes(group: Group, records: readonly RunRecord[]): readonly string[] {
  const { known, isAccepted, lapse, beside } = group;
  if (known && isAccepted) return [...commonMarks(known, records), ...withoutCondition(known, group)];
  return [...(lapse === undefined ? [] : [lapse]), ...beside.flatMap((bug) => uncovered(bug, group))];
}

function uncovered(bug: KnownBug, { members, known }: Group): readonly string[] {
  const lacks = Map.groupBy(
    members.flatMap((one) => lacksFor(bug, one)),
    String,
  );
  const clauses = [...lacks].map(
    ([part, { length }]) => `${count(length, 'runs')} ${length === 1 ? 'lacks' : 'lack'} ${part}`,
  );
  if (clauses.length > 0) return [`It breaks the rule of the accepted ${bug.name}, but ${joinNames(clauses)}.`];
  return known?.file
    ? [`Accepting ${bug.name} does not cover another file. If both have one cause, accept or delete this one.`]
    : [];
}

const NEARLY_ALL = { share: 0.8, fewestRuns: 3 };

function commonMarks(bug: KnownBug, records: readonly RunRecord[]): readonly string[] {
  const passing = records.filter(
    ({ target, env, outcome }) =>
      target === bug.target && env === bug.plan?.env && (outcome === 'valid' || outcome === 'idle'),
  );
  return marksOf(conditionOf(bug)).flatMap(({ text, situation }) => {
    const { length } = passing.filter((record) => situationsOf(record).includes(situation));
    const share = `${number(length)} of ${count(passing.length, 'passing runs')} had ${text}, too`;
    if (length >= Math.max(NEARLY_ALL.fewestRuns, NEARLY_ALL.share * passing.length))
      return `Warning: ${share}, so it hardly narrows the acceptance. Report it only where the mistake has its effect.`;
    return length === 0 ? [] : `${share}.`;
  });
}

/** A run with further faults may have another bug, which needs them. */
function withoutCondition({ when, identity: { needs = [], race } }: KnownBug, { members }: Group): readonly string[] {
  if (when !== undefined || race !== undefined) return [];
  const further = members.filter(
    ({ proves, faults }) => !proves && needsOf(faults, []).join() !== faultsAmong(needs).join(),
  );
  if (further.length === 0) return [];
  const faults = needsOf(
    further.flatMap((one) => one.faults),
    [],
  ).filter((fault) => !needs.includes(fault));
  return [
    `Warning: its file has no condition, and may accept too much: it covers ${count(further.length, 'runs')} with further faults (${faults.join(', ')}). Accept the file again to confirm that, or narrow it.`,
  ];
}
