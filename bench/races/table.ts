/** Prints results as Markdown: a line for each kind of violation or campaign without one, and the sums of each row and side. */
import { type Failure, isPublishedRace, namesCause, type Progress } from './measure.ts';

export interface Cell {
  readonly name: string;
  readonly side: string;
  readonly seed: number;
  readonly result: Progress;
  /** Whether only the published race counts. */
  readonly seeksRace?: boolean;
}

const HEAD = 'row,side,seed,verdict,runs,with stalls,seconds,failing run,symptom,names,headline'.split(',');

export function tableOf(cells: readonly Cell[]): string {
  const groups = [...Map.groupBy(cells, ({ name, side }) => `${name}, ${side}`)];
  const lines = [HEAD, HEAD.map(() => '---'), ...groups.flatMap(([, group]) => group.flatMap(linesOf))];
  const sums = groups.map(([title, group]) => {
    const ended = group.map(({ result }) => result).filter(({ isOpen }) => !isOpen);
    const count = (verdict: Progress['verdict']): number => ended.filter((one) => one.verdict === verdict).length;
    const having = (test: (failure: Failure) => boolean): number =>
      ended.filter((one) => one.failures.some(test)).length;
    const found = group.some(({ seeksRace }) => seeksRace) ? `, ${having(isPublishedRace)} found the race` : '';
    return `- ${title}: of ${ended.length} finished, ${count('valid')} passed, ${count('invalid')} failed, ${having(namesCause)} named the cause${found}`;
  });
  return [...lines.map((columns) => `| ${columns.join(' | ')} |`), '', ...sums].join('\n');
}

/** Runs at which the search has stopped stay single. The others are grouped by their kind. */
export const alikeIn = (failures: readonly Failure[]): Failure[][] => [
  ...Map.groupBy(failures, ({ hasStopped, number, kind }) => (hasStopped ? number : kind)).values(),
];

function linesOf({ name, side, seed, result }: Cell): (string | number)[][] {
  const start = [name, side, seed, result.isOpen ? 'unfinished' : result.verdict, result.runs, result.stalled];
  if (result.failures.length === 0) {
    return [[...start, Math.max(result.seconds, result.reachedSeconds).toFixed(0), '', '', '', result.because ?? '']];
  }
  return alikeIn(result.failures).flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const { seconds, number, way, headline } = first;
    const run = `${number}${way === undefined ? '' : ` (${way})`}${others.length > 0 ? ` and ${others.length} more` : ''}`;
    return [[...start, seconds.toFixed(0), run, symptomOf(first), namesOf(first), headline]];
  });
}

function symptomOf({ hasSymptom, passesRepaired }: Failure): string {
  if (hasSymptom === undefined) return '';
  if (passesRepaired === undefined) return hasSymptom ? 'yes' : 'no';
  return `yes, and the repaired version ${passesRepaired ? 'passes' : 'does not pass'}`;
}

function namesOf({ shrunk }: Failure): string {
  if (shrunk === undefined) return 'not shrunk';
  if (shrunk.named.length === 0) return shrunk.isConfirmed ? 'another place' : 'none';
  return `${shrunk.named.join(', ')}${shrunk.isConfirmed ? '' : ' (not confirmed)'}`;
}
