/** The results of the field suite as a table in Markdown, with totals and the reasons for rows without a verdict. */
import type { Cause } from '../../harness/campaign/record.ts';
import { type Bug, labelOf, SIDES } from './bugs.ts';
import { type Explained, isPublished, type Search } from './campaign.ts';

export interface Result {
  /** The day, seed and time limit. */
  readonly measured: string;
  readonly notInstalled?: string;
  readonly affected?: Search;
  readonly explained?: Explained;
  readonly repaired?: Search;
}

export type Results = { readonly [bug: string]: Result };

const HEAD = ['bug', 'affected', 'repaired', 'from promise', 'found', 'seconds', 'finding', 'explained', 'false alarm'];

export function tablesOf(bugs: readonly Bug[], results: Results): string {
  return Object.entries({ 'Replicated systems': true, 'Backends and drivers': false })
    .map(
      ([title, is]) =>
        `### ${title}\n\n${tableOf(
          bugs.filter(({ replicated }) => replicated === is),
          results,
        )}`,
    )
    .join('\n\n');
}

export function tableOf(bugs: readonly Bug[], results: Results): string {
  const rows = [HEAD, HEAD.map(() => '---'), ...bugs.map((bug) => rowOf(bug, results[bug.name]))];
  const widths = HEAD.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const conditions = new Set(bugs.flatMap(({ name }) => results[name]?.measured ?? []));
  const fromPromise = bugs.filter((bug) => bug.fromPromise);
  const others = bugs.filter((bug) => !bug.fromPromise);
  return [
    ...rows.map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`),
    '',
    `- All: ${totalsOf(bugs, results)}`,
    `- Targets written from the promise alone: ${totalsOf(fromPromise, results)}`,
    `- Targets written with knowledge of the bug: ${totalsOf(others, results)}`,
    ...[...conditions].map((measured) => `- Measured on ${measured}.`),
    ...bugs.flatMap((bug) => notesOf(bug, results[bug.name])),
  ].join('\n');
}

/** If the repaired version fails in the same way, the finding may be another bug. */
const isFound = (bug: Bug, result: Result | undefined): boolean =>
  isPublished(bug, result?.affected?.finding) && !isPublished(bug, result?.repaired?.finding);

function rowOf(bug: Bug, result: Result | undefined): string[] {
  const start = [bug.name, ...SIDES.map((side) => labelOf(bug, side)), bug.fromPromise ? 'yes' : 'no'];
  const { affected, repaired, explained = 'no' } = result ?? {};
  if (affected === undefined) return [...start, result === undefined ? 'not run' : 'not installed', '', '', '', ''];
  const alarm = bug.repaired === undefined ? '' : alarmIn(repaired);
  const seconds = affected.seconds.toFixed(1);
  if (affected.finding === undefined) return [...start, noFindingIn(affected), seconds, '', '', alarm];
  const found = isFound(bug, result) ? 'yes' : isPublished(bug, affected.finding) ? 'in both' : 'another kind';
  return [...start, found, seconds, kindOf(affected.finding), explained, alarm];
}

function alarmIn(repaired: Search | undefined): string {
  if (repaired === undefined) return 'not measured';
  return repaired.finding
    ? `YES, ${kindOf(repaired.finding)}`
    : noFindingIn(repaired, `, ${repaired.seconds.toFixed(0)} s`);
}

/** The checker of a rule has the kind in its name. */
const kindOf = ({ checker, shape }: Cause): string => (checker.endsWith(shape) ? checker : `${checker}: ${shape}`);
const noFindingIn = (search: Search, more = ''): string =>
  search.problem !== undefined ? 'no verdict' : `no (${search.judged} of ${search.runs} runs judged${more})`;

/** Rows without a result count as not found. */
function totalsOf(bugs: readonly Bug[], results: Results): string {
  const count = (is: (result: Result | undefined, bug: Bug) => unknown): number =>
    bugs.filter((bug) => is(results[bug.name], bug)).length;
  const found = count((result, bug) => isFound(bug, result));
  const explained = count((result, bug) => isFound(bug, result) && result?.explained === 'yes');
  const tried = count((result, bug) => isFound(bug, result) && result?.explained !== 'not measured');
  const alarms = count((result) => result?.repaired?.finding);
  const checked = count((result) => result?.repaired?.finding || (result?.repaired && !result.repaired.problem));
  const systems = new Set(bugs.map(({ system }) => system)).size;
  return (
    `found ${found} of ${bugs.length} (systems: ${systems}), explained ${explained} of ${tried}, ` +
    `false alarms ${alarms} of ${checked}, not run or not installed ${count((result) => !result?.affected)}.`
  );
}

function notesOf(bug: Bug, result: Result | undefined): string[] {
  if (result?.notInstalled !== undefined) return [`- ${bug.name}: ${result.notInstalled}`];
  return SIDES.flatMap((side) => {
    const { finding, earlier, problem } = result?.[side] ?? {};
    const isExpected = side === 'affected' && isFound(bug, result);
    const note = (isExpected ? earlier : finding)?.because.split('\n', 1)[0] ?? problem;
    return note === undefined ? [] : [`- ${bug.name}, ${side}: ${note}`];
  });
}
