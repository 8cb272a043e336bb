/** Says what the comparison with serial orders has found. It reads only the history. */

import type { AnyChecker } from '../../../checkers/checker.ts';
import { invalid, operationAt, type Violation, withAdvice } from '../../../checkers/violation.ts';
import { isRequestInput, requestLabel } from '../../../histories/api-requests.ts';
import {
  type ComparedEpisodes,
  comparedIn,
  type RaceKind,
  type SerialDifference,
  type SerialRace,
} from '../../../histories/episodes.ts';
import type { FindingOperation } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { count, joinNames, printable } from '../../core/wording.ts';
import { shownRequest } from '../../workloads/api/verdicts.ts';
import { listsOf, withEntries } from './ignore.ts';
import { NO_ANSWER } from './model.ts';

export const SERIAL = 'serial';

/** The reason of a run that has random load, and no rules to judge it. */
const WITHOUT_RULES = 'The target has no rules, so only episodes can judge its answers and data.';

export const serialChecker: AnyChecker = {
  name: SERIAL,
  summary: 'Racing requests give the answers and data of some order, one after the other.',
  async check(history) {
    const compared = comparedIn(history);
    if (compared === undefined) {
      const advice = 'Add rules, or run it with --episodes 500 and without --nemesis.';
      return withAdvice({ valid: 'unknown' as const, because: WITHOUT_RULES, nothingToJudge: true }, advice);
    }
    const [first, ...rest] = compared.races.map((race) => violationOf(race, history));
    const others = rest.map(({ finding }) => finding);
    if (first !== undefined) {
      return others.length === 0 ? first : { ...first, finding: { ...first.finding, others } };
    }
    const evidence = { episodes: compared.episodes };
    if (compared.doubt === undefined) return { valid: true, evidence };
    const because = `The comparison with serial orders decided nothing, because ${compared.doubt}.`;
    return {
      valid: 'unknown',
      because: printable(because),
      nothingToJudge: compared.nothingToJudge ?? false,
      evidence,
    };
  },
};

const SHOWN_DIFFERENCES = 5;

const EFFECTS: { readonly [kind in RaceKind]: string } = {
  data: 'leaves data that no serial order leaves',
  error: 'ends in an error that no serial order gives',
  answer: 'gives an answer that no serial order gives',
  intermediate: 'shows unfinished work that no serial order shows',
  record: 'differs from the serial orders only in a record of how the requests went',
};

const listed = (values: string): string => (values.includes(', ') ? `[${values}]` : values);

export const differenceText = ({ request, place, raced, serial }: SerialDifference): string =>
  `${place}${request === undefined ? '' : ' of an answer'}: ${listed(raced)}, not ${listed(serial)}`;

const ignoreAdvice = ({ allowedBy }: SerialRace): string =>
  allowedBy === undefined
    ? 'name the place under ignore'
    : printable(`add { ${listsOf(withEntries({}, allowedBy)).join(', ')} } to ignore`);

function errorAdvice(race: SerialRace): string {
  return `If clients expect this answer, list it under fail or unknown, or ${ignoreAdvice(race)}.`;
}

function headlineOf({ group, kind, errors: [error] = [], differences }: SerialRace): string {
  if (kind === undefined) return `Race of ${group}: no order of them, one after the other, gives this result.`;
  const first = differences.find(({ request }) => request === undefined) ?? differences[0];
  const what = (kind === 'error' && error) || (first && differenceText(first));
  // The data may look harmless, as a counter does, although a request has passed that should have been refused.
  const status =
    kind === 'data' && differences.find(({ request, place }) => request !== undefined && place === 'status');
  const also = status ? `, and answers ${status.raced} in place of ${status.serial}` : '';
  return `Race of ${group} ${EFFECTS[kind]}${what ? ` (${what})` : ''}${also}.`;
}

/** The outcome of a 500 is unknown, but here the answer itself may be the violation. */
export function shownWithError(operation: number, history: readonly Op[]): FindingOperation {
  const shown = shownRequest({ operation }, history);
  const end = history[operationAt(history, operation)?.completion ?? -1];
  if (end?.type !== 'info' || !('error' in end)) return shown;
  return {
    ...shown,
    toNs: end.time,
    completion: end.index,
    text: `${shown.text} -> ${end.error?.replace(/^answered /, '')}`,
  };
}

function violationOf(race: SerialRace, history: readonly Op[]): Violation {
  const { group, requests, nearest, differences, times, kind, key, errors = [] } = race;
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
  const operations = requests.map((operation) => shownWithError(operation, history));
  const advice = differences.some(({ raced }) => raced === NO_ANSWER)
    ? 'If the request only waits long, raise --op-timeout.'
    : kind === 'error'
      ? errorAdvice(race)
      : `If that is harmless, accept the race, or ${ignoreAdvice(race)}.`;
  const violation = invalid('no-serial-order', headlineOf(race), {
    details: [
      `The nearest serial order is ${order}.`,
      ...sentences.slice(0, SHOWN_DIFFERENCES).map((sentence) => `Differs in ${sentence}`),
      ...(hidden > 0 ? [`Differs in ${count(hidden, 'places')} more.`] : []),
      ...errors.slice(Number(kind === 'error')).map((error) => printable(`The database refused a statement: ${error}`)),
      `This order of statements differed ${times} of ${times} times. ${advice}`,
    ],
    operations,
    facts: { group, nearest, differences, ...(kind && { raceKind: kind, errors }) },
    ...(key !== undefined && { race: key }),
  });
  const timeNs = Math.max(...operations.map(({ fromNs, toNs = fromNs }) => toNs));
  return { ...violation, witness: { timeNs, requests: [...new Set(numbers)] } };
}

const SHOWN_NAMES = 6;

const listOf = (names: readonly string[]): string =>
  joinNames(
    names.length > SHOWN_NAMES ? [...names.slice(0, SHOWN_NAMES), `${names.length - SHOWN_NAMES} more`] : names,
  );

/** Beside rules, a comparison that has found nothing is not worth a line. */
export const serialLines = (result: ComparedEpisodes): readonly string[] => [
  ...resultLines(result),
  ...gapLines(result).map(printable),
  ...tableWarnings(result),
];

/** Those of its lines that are warnings. */
export const serialWarnings = (result: ComparedEpisodes): readonly string[] => [
  ...raceWarnings(result).map(printable),
  ...tableWarnings(result),
];

const tableWarnings = ({ unknownTables = [] }: ComparedEpisodes): readonly string[] =>
  unknownTables.map((name) => printable(`Warning: ignore.tables has ${name}, but no table has this name.`));

const raceWarnings = ({ decides, races, warnings = [] }: ComparedEpisodes): readonly string[] => [
  ...(decides ? [] : races).map(
    (race) => `Warning: ${headlineOf(race)} If that is wrong, add a rule; otherwise ${ignoreAdvice(race)}.`,
  ),
  ...warnings.map((race) => `Warning: ${headlineOf(race)}`),
];

function resultLines(result: ComparedEpisodes): readonly string[] {
  const { decides, episodes, compared, races, warnings = [], doubt } = result;
  const warned = raceWarnings(result);
  if (doubt !== undefined)
    return [
      ...warned,
      `the comparison with serial orders decided nothing${races.length > 0 ? ' more' : ''}, because ${doubt}`,
    ].map(printable);
  if (!decides) return warned.map(printable);
  const places = listOf(['the answers', ...compared]);
  return [
    races.length + warnings.length === 0
      ? `${count(episodes, 'episodes')} gave what a serial order gives, in ${places}`
      : `${count(episodes, 'episodes')} compared with serial orders, in ${places}`,
    ...warned,
    'without rules, nothing judges kills, or a mistake that a request also makes alone',
  ].map(printable);
}

/** A long paragraph would lose its middle. */
const PLACES_IN_LINE = 30;

/** Names each place, because a race can hide in any of them. */
function gapLines({ varying, records, tooLarge, leftOut = [] }: ComparedEpisodes): readonly string[] {
  const whole = Object.entries({ 'varies by itself': varying, 'log, session or lock': records, 'too large': tooLarge })
    .flatMap(([why, places]) => places.map((place) => ({ place, why })))
    .filter(({ place }) => !leftOut.some((one) => one.place === place));
  return [...Map.groupBy([...whole, ...leftOut], ({ why }) => why)].flatMap(([why, some]) => {
    const places = [...new Set(some.map(({ place }) => place))];
    return places.flatMap((_, at) =>
      at % PLACES_IN_LINE === 0 ? `not compared: ${joinNames(places.slice(at, at + PLACES_IN_LINE))} (${why})` : [],
    );
  });
}
