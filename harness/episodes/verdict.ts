/** Says what the episodes of a run have proved. Violations are the matter of the rules. */
import type { AnyChecker } from '../../checkers/checker.ts';
import { type TriedEpisodes, type TriedGroup, triedIn } from '../../histories/episodes.ts';
import { count, joinNames, number, printable } from '../core/wording.ts';
import { MAX_REPEATS } from './edges.ts';
import { serialLines } from './serial/verdict.ts';

export const EPISODES = 'episodes';

export const episodesChecker: AnyChecker = {
  name: EPISODES,
  summary: 'Requests have raced in chosen orders of their statements.',
  async check(history) {
    const tried = triedIn(history);
    if (tried === undefined)
      return {
        valid: 'unknown',
        because: 'The run ended before its episodes did: run it again.',
        nothingToJudge: false,
      };
    const evidence = { tried };
    // A run that is read back from disk has no report that names the failed part.
    if (tried.failedStart !== undefined) {
      const because = `The fresh start that the harness made for a race on the first data failed: ${tried.failedStart}. Keep the state of each service in its databases or in {{directory}}.`;
      return { valid: 'unknown', because: printable(because), nothingToJudge: false, evidence };
    }
    const [[obstacle], hasTried] = [tried.obstacles, tried.groups.some((group) => group.tried > 0)];
    if (hasTried && obstacle === undefined) return { valid: true, evidence };
    const why = obstacle ?? tried.groups.find(({ doubt }) => doubt)?.doubt ?? 'none went as planned';
    return {
      valid: 'unknown',
      because: `${hasTried ? 'Some statements were not ordered' : 'No order of statements was tried'}, because ${why}.`,
      nothingToJudge: true,
      evidence,
    };
  },
};

export const isComplete = ({ left, strayed, doubt }: TriedGroup, { obstacles }: TriedEpisodes): boolean =>
  left === 0 && strayed === 0 && doubt === undefined && obstacles.length === 0;

const MAX_LINES = 12;

/** One line for each group, such as `all 6 orders of pay and pay`, and then what was left out. */
export const episodeLines = (tried: TriedEpisodes, { hasAdvice } = { hasAdvice: true }): readonly string[] => [
  ...groupLines(tried),
  ...limitLines(tried, hasAdvice),
];

export function groupLines(tried: TriedEpisodes): readonly string[] {
  const { groups } = tried;
  const complete = groups.filter((group) => isComplete(group, tried));
  // Those with a gap matter most, so they are never among the hidden ones while a complete one is shown.
  const hidden = [...groups.filter((group) => !complete.includes(group)), ...complete].slice(MAX_LINES);
  const whole = hidden.filter((group) => complete.includes(group)).length;
  return [
    ...groups.filter((group) => !hidden.includes(group)).map((group) => lineOf(group, complete.includes(group))),
    ...(hidden.length === 0
      ? []
      : [`${count(hidden.length, 'groups')} of requests not listed, ${number(whole)} of them fully tried`]),
  ];
}

/** What the episodes have left out, and what they have compared. */
export function limitLines(tried: TriedEpisodes, hasAdvice = true): readonly string[] {
  const { groups, groupsLeft, namesLeft = [], neverRefused = [], obstacles, isOutOfTime } = tried;
  const more = namesLeft.length < groupsLeft ? '; ...' : '';
  const names = namesLeft.length === 0 ? '' : `: ${namesLeft.join('; ')}${more}`;
  const hasGaps = groupsLeft > 0 || groups.some(({ left, doubt }) => left > 0 && doubt === undefined);
  return [
    ...(groupsLeft === 0 ? [] : [`${count(groupsLeft, 'groups')} of requests not begun${names}`]),
    ...(neverRefused.length === 0
      ? []
      : [`never refused in ${MAX_REPEATS} repetitions, so not raced at a limit: ${joinNames(neverRefused)}`]),
    ...(tried.freshStarts === undefined
      ? []
      : [`${count(tried.freshStarts, 'fresh starts')} of all services with their first data`]),
    ...obstacles.map((obstacle) => `${obstacle}, so its statements were not ordered`),
    ...(tried.serial === undefined ? [] : serialLines(tried.serial)),
    ...(tried.hasBrokenRule ? ['the broken rule has ended the episodes'] : []),
    ...(hasGaps && hasAdvice && !tried.hasBrokenRule
      ? [`harness test with a higher ${isOutOfTime ? '--time-limit' : '--episodes'} tries more`]
      : []),
  ];
}

function lineOf({ name, kind, tried, left, strayed, doubt }: TriedGroup, isWhole: boolean): string {
  const what = `${count(tried, kind)} ${kind === 'orders' ? 'of' : 'in'} ${name}`;
  if (isWhole) return tried === 1 ? what.replace('1', 'the only') : `all ${what}`;
  const gaps = [
    ...(left === 0 ? [] : [`${kind === 'orders' ? 'at least ' : ''}${number(left)} left`]),
    ...(strayed === 0 ? [] : [`${number(strayed)} more did not go as planned`]),
    ...(doubt === undefined ? [] : [doubt]),
  ];
  return gaps.length === 0 ? what : `${what} (${gaps.join('; ')})`;
}
