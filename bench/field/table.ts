/** The results of the field suite as tables in Markdown, with their totals and conditions. */
import { type Bug, labelOf, SIDES, TABLES } from './bugs.ts';
import type { Seen } from './campaign.ts';
import type { Measured, Result, Results } from './results.ts';

const HEAD = ['bug', 'affected', 'repaired', 'from promise', 'found', 'seconds', 'finding', 'explained', 'false alarm'];
const NOT_MEASURED = 'not measured';
const END = '<!-- end of results -->';

/** Replaces what stands between the markers of each table. */
export function withTables(page: string, bugs: readonly Bug[], results: Results): string {
  return TABLES.reduce((text, table) => {
    const marker = `<!-- results ${table} -->`;
    const start = text.indexOf(marker);
    const end = text.indexOf(END, start);
    if (start < 0 || end < 0) throw new Error(`The page of the field suite needs the lines ${marker} and ${END}.`);
    const rows = bugs.filter((bug) => bug.table === table).sort((a, b) => (a.name < b.name ? -1 : 1));
    return `${text.slice(0, start)}${marker}\n${tableOf(rows, results)}\n\n${text.slice(end)}`;
  }, page);
}

export function tableOf(bugs: readonly Bug[], results: Results): string {
  const measuredOf = ({ name }: Bug): Measured[] => SIDES.flatMap((side) => results[name]?.[side] ?? []);
  const all = bugs.flatMap(measuredOf);
  const conditions = [...new Set(all.map(conditionsOf))].sort();
  const letterOf = (text: string): string => (conditions.indexOf(text) + 10).toString(36).toUpperCase();
  const lettersOf = (bug: Bug): string => [...new Set(measuredOf(bug).map(conditionsOf))].map(letterOf).join(', ');
  const loadAt = (text: string): string => loadOf(all.filter((one) => conditionsOf(one) === text));
  const head = [...HEAD, 'measured'];
  const body = bugs.map((bug) => [...rowOf(bug, results[bug.name]), lettersOf(bug)]);
  const isShown = head.map((_, at) => !isUnmeasured(body.map((row) => row[at])));
  const rows = [head, head.map(() => '---'), ...body].map((row) => row.filter((_, at) => isShown[at]));
  return [
    totalsOf(bugs, results),
    '',
    ...rows.map((row) => `|${row.map((cell) => (cell === '' ? ' ' : ` ${cell} `)).join('|')}|`),
    '',
    ...conditions.map((text) => `- **${letterOf(text)}**: ${text}${loadAt(text)}.`),
  ].join('\n');
}

/** A cell is empty if its row has nothing to measure. */
const isUnmeasured = (column: readonly (string | undefined)[]): boolean =>
  column.includes(NOT_MEASURED) && column.every((cell) => cell === NOT_MEASURED || cell === '');

const conditionsOf = ({ conditions: { day, harness, options, machine } }: Measured): string =>
  `${day}, ${harness}, \`${options}\`, on ${machine}`;

function loadOf(campaigns: readonly Measured[]): string {
  const loads = campaigns.map(({ load }) => load);
  return `, at a load of ${[...new Set([Math.min(...loads), Math.max(...loads)])].join(' to ')}`;
}

/** If the repaired version fails in the same way, the finding may be another bug. */
const isFound = (result: Result | undefined): boolean =>
  result?.affected?.finding?.published === true && !result.repaired?.finding?.published;

function rowOf(bug: Bug, result: Result | undefined): string[] {
  const start = [bug.name, ...SIDES.map((side) => labelOf(bug, side)), bug.fromPromise ? 'yes' : 'no'];
  const { affected, repaired, explained = 'no' } = result ?? {};
  if (affected === undefined)
    return [
      ...start,
      result?.notInstalled ? 'not installed' : 'not run',
      '',
      '',
      '',
      repaired ? alarmIn(repaired) : '',
    ];
  const alarm = bug.repaired === undefined ? '' : alarmIn(repaired);
  const seconds = affected.seconds.toFixed(1);
  if (affected.finding === undefined) return [...start, noFindingIn(affected), seconds, '', '', alarm];
  const found = isFound(result) ? 'yes' : affected.finding.published ? 'in both' : 'another kind';
  return [...start, found, seconds, kindOf(affected.finding), explained, alarm];
}

function alarmIn(repaired: Measured | undefined): string {
  if (repaired === undefined) return NOT_MEASURED;
  const { finding, seconds, accepted } = repaired;
  const time = `, ${seconds.toFixed(0)} s`;
  const alarm = finding ? `YES, ${kindOf(finding)}` : noFindingIn(repaired, time);
  return accepted === undefined ? alarm : `${alarm}, ${accepted.length} accepted`;
}

/** The checker of a rule has the kind in its name. */
const kindOf = ({ checker, shape }: Seen): string => (checker.endsWith(shape) ? checker : `${checker}: ${shape}`);
const noFindingIn = (search: Measured, more = ''): string =>
  search.problem !== undefined ? 'no verdict' : `no (${search.judged} of ${search.runs} runs judged${more})`;

/** Rows without a result count as not found. */
function totalsOf(bugs: readonly Bug[], results: Results): string {
  const foundOf = (some: readonly Bug[]): string =>
    `${some.filter(({ name }) => isFound(results[name])).length} of ${some.length}`;
  const fromPromise = bugs.filter((bug) => bug.fromPromise);
  const more = fromPromise.length === 0 ? '' : `, and ${foundOf(fromPromise)} whose targets are from the promise`;
  const judged = bugs.flatMap(({ name }) => results[name]?.repaired ?? []).filter((one) => one.finding || !one.problem);
  const alarms = judged.filter(({ finding }) => finding).length;
  return `The campaign finds ${foundOf(bugs)}${more}. It fails ${alarms} of ${judged.length} repaired versions.`;
}

export function failoversOf(bug: Bug, result: Result | undefined): string[] {
  return SIDES.flatMap((side) => {
    const { failovers, loggedFailovers, seconds = 0 } = result?.[side] ?? {};
    if ((failovers ?? loggedFailovers) === undefined) return [];
    const logged = loggedFailovers ? `; in the logs of each cluster: ${loggedFailovers.join(', ')}` : '';
    return [`- ${bug.name}, ${side}: ${failovers ?? 0} checked failovers in ${seconds.toFixed(0)} s${logged}`];
  });
}

/** Unexpected findings, and the reasons for campaigns without a verdict. */
export function notesOf(bug: Bug, result: Result | undefined): string[] {
  if (result?.notInstalled !== undefined) return [`- ${bug.name}: ${result.notInstalled}`];
  return SIDES.flatMap((side) => {
    const { finding, earlier, problem } = result?.[side] ?? {};
    const isExpected = side === 'affected' && isFound(result);
    const note = (isExpected ? earlier : finding)?.headline ?? problem;
    return note === undefined ? [] : [`- ${bug.name}, ${side}: ${note}`];
  });
}
