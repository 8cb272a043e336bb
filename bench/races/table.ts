/** Prints results as Markdown: a line for each violation or campaign without one, and the sums of each row and side. */
import type { Progress } from './measure.ts';

export interface Cell {
  readonly name: string;
  readonly side: string;
  readonly seed: number;
  readonly result: Progress;
}

const HEAD = ['row', 'side', 'seed', 'verdict', 'runs', 'with stalls', 'seconds', 'failing run', 'names', 'headline'];

export function tableOf(cells: readonly Cell[]): string {
  const groups = [...Map.groupBy(cells, ({ name, side }) => `${name}, ${side}`)];
  const lines = [HEAD, HEAD.map(() => '---'), ...groups.flatMap(([, group]) => group.flatMap(linesOf))];
  const sums = groups.map(([title, group]) => {
    const ended = group.map(({ result }) => result).filter(({ isOpen }) => !isOpen);
    const count = (verdict: Progress['verdict']): number => ended.filter((one) => one.verdict === verdict).length;
    const naming = ended.filter(({ failures }) => failures.some(({ named = [] }) => named.length > 0));
    return `- ${title}: of ${ended.length} finished, ${count('valid')} passed, ${count('invalid')} failed, ${naming.length} named the cause`;
  });
  return [...lines.map((columns) => `| ${columns.join(' | ')} |`), '', ...sums].join('\n');
}

function linesOf({ name, side, seed, result }: Cell): (string | number)[][] {
  const start = [name, side, seed, result.isOpen ? 'unfinished' : result.verdict, result.runs, result.stalled];
  if (result.failures.length === 0) {
    return [[...start, Math.max(result.seconds, result.reachedSeconds).toFixed(0), '', '', result.because ?? '']];
  }
  return result.failures.map(({ seconds, number, way, named, headline }) => [
    ...start,
    seconds.toFixed(0),
    way === undefined ? number : `${number} (${way})`,
    named === undefined ? 'not shrunk' : named.join(', ') || 'none',
    headline,
  ]);
}
