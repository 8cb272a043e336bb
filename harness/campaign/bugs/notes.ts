/** What a night says about a failing bug: why no acceptance covers it, and what an acceptance may hide. */
import { count, joinNames, number } from '../../core/wording.ts';
import { type RunRecord, situationsOf } from '../record.ts';
import { conditionOf, marksOf } from './condition.ts';
import type { Group } from './grouping.ts';
import type { KnownBug } from './known-bugs.ts';

export function notesOn(group: Group, records: readonly RunRecord[]): readonly string[] {
  const { known, isAccepted, lapse, beside, passed, members } = group;
  if (known && isAccepted) return commonMarks(known, records);
  const earlier = new Set(members.flatMap(({ after }) => after?.name ?? []));
  return [
    lapse ?? [],
    beside.flatMap((one) => uncovered(one, group)),
    passed.map(({ name, accepted }) => {
      const lapsed = accepted === null ? '' : ', so its acceptance covers nothing';
      return `The file of ${name} has the same rule, and has passed${lapsed}. This is another mistake, or its fix is incomplete.`;
    }),
    [...earlier].map(
      (name) =>
        `It follows the accepted ${name}, whose condition does not name it. If both have one cause, accept this one, too.`,
    ),
  ].flat();
}

function uncovered(accepted: Group['beside'][number], { members, known }: Group): readonly string[] {
  const { bug } = accepted;
  const lacks = Map.groupBy(
    members.flatMap((one) => accepted.lacksIn(one)),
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
