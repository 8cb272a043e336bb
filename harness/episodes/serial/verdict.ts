/** Says what the comparison with serial orders has found. It reads only the history. */
import type { AnyChecker, Verdict } from '../../../checkers/checker.ts';
import { invalid, withAdvice } from '../../../checkers/violation.ts';
import { isRequestInput, requestLabel } from '../../../histories/api-requests.ts';
import { type ComparedEpisodes, comparedIn, type SerialRace } from '../../../histories/episodes.ts';
import type { Op } from '../../../histories/op.ts';
import { count, joinNames, printable } from '../../core/wording.ts';
import { shownRequest } from '../../workloads/api/verdicts.ts';

export const SERIAL = 'serial';

/** Begins the reason of a run that has random load, and no rules to judge it. */
export const WITHOUT_RULES = 'The target has no rules, so only episodes can judge its answers and data.';

export const serialChecker: AnyChecker = {
  name: SERIAL,
  summary: 'Racing requests give the answers and data of some order, one after the other.',
  async check(history) {
    const compared = comparedIn(history);
    if (compared === undefined) {
      const advice = 'Add rules, or run it with --episodes 500 and without --nemesis.';
      return withAdvice({ valid: 'unknown' as const, because: WITHOUT_RULES }, advice);
    }
    const [race] = compared.races;
    if (race !== undefined) return violationOf(race, history);
    const evidence = { episodes: compared.episodes };
    if (compared.doubt === undefined) return { valid: true, evidence };
    const because = `The comparison with serial orders decided nothing, because ${compared.doubt}.`;
    return { valid: 'unknown', because: printable(because), evidence };
  },
};

const SHOWN_DIFFERENCES = 5;

function violationOf({ group, requests, nearest, differences, times }: SerialRace, history: readonly Op[]): Verdict {
  const calls = requests.map((index) => history[index]);
  const numbers = calls.map((call) => (isRequestInput(call?.value) ? call.value.request : 0));
  const labels = calls.map((call, place) => {
    const number = numbers[place] ?? 0;
    return `${numbers.indexOf(number) < place ? 'the copy of ' : ''}${requestLabel(call?.f ?? '', number)}`;
  });
  const sentences = differences.map(({ request, place, raced, serial }) => {
    const where = request === undefined ? place : `${place} of the answer to ${labels[request]}`;
    return printable(`${where}: ${raced} in the race, ${serial} in that order.`);
  });
  const order = nearest.length === 0 ? 'no request at all' : nearest.map((place) => labels[place]).join(', then ');
  const hidden = sentences.length - SHOWN_DIFFERENCES;
  const operations = requests.map((operation) => shownRequest({ operation }, history));
  const violation = invalid(
    'no-serial-order',
    `Race of ${group}: no order of them, one after the other, gives this result.`,
    {
      details: [
        `The nearest serial order is ${order}.`,
        ...sentences.slice(0, SHOWN_DIFFERENCES).map((sentence) => `Differs in ${sentence}`),
        ...(hidden > 0 ? [`Differs in ${count(hidden, 'places')} more.`] : []),
        `This order of statements differed ${times} of ${times} times. If that is harmless, name the place under ignore, or list the answer under fail.`,
      ],
      operations,
      facts: { group, nearest, differences },
    },
  );
  const timeNs = Math.max(...operations.map(({ fromNs, toNs = fromNs }) => toNs));
  return { ...violation, witness: { timeNs, requests: [...new Set(numbers)] } };
}

const SHOWN_NAMES = 6;

const listOf = (names: readonly string[]): string =>
  joinNames(
    names.length > SHOWN_NAMES ? [...names.slice(0, SHOWN_NAMES), `${names.length - SHOWN_NAMES} more`] : names,
  );

/** Beside rules, only races and a comparison that failed are worth a line. */
export const serialLines = (result: ComparedEpisodes): readonly string[] => [
  ...resultLines(result),
  ...(result.unknownTables ?? []).map((name) =>
    printable(`Warning: ignore.tables has ${name}, but no table has this name.`),
  ),
];

function resultLines(result: ComparedEpisodes): readonly string[] {
  const { decides, episodes, compared, varying, records, tooLarge, races, doubt } = result;
  const warnings = races.map(({ group, differences: [first] }) => {
    const where = first?.request === undefined ? first?.place : `${first.place} of an answer`;
    return `Warning: no serial order gives the result of ${group} (${where}: ${first?.raced}, not ${first?.serial}). No rule is broken: add one, or name the place under ignore.`;
  });
  if (doubt !== undefined) return [printable(`the comparison with serial orders decided nothing, because ${doubt}`)];
  if (!decides) return warnings.map(printable);
  if (races.length > 0) return [];
  const gaps = Object.entries({ 'varies by itself': varying, 'log, session or lock': records, 'too large': tooLarge })
    .filter(([, names]) => names.length > 0)
    .map(([why, names]) => `${listOf(names)} (${why})`);
  return [
    `${count(episodes, 'races')} gave what a serial order gives, in ${listOf(['the answers', ...compared])}`,
    ...(gaps.length === 0 ? [] : [`not compared: ${gaps.join('; ')}`]),
    'without rules, nothing judges kills, or a mistake that a request also makes alone',
  ].map(printable);
}
