/** The figures of the benchmark, and their table. Each figure is a sum over rows. */
import Table from 'cli-table3';
import { count } from '../../harness/core/wording.ts';

const FIGURES = {
  hit: 'mistakes that the first night hits',
  findings: 'findings for a bug',
  same: 'same night green after accept',
  sameWithSituation: '  with a situation',
  seeds: 'nights with other seeds green',
  seedsHit: '  of those that hit the mistake',
  otherRule: 'second mistake red: another rule',
  sameRule: '  same rule',
  sameRuleWithSituation: '  same rule, with a situation',
  editFailing: 'files after an edit: still failing',
  editRepaired: '  repaired (wrong)',
  editGood: '  good in a bisection (wrong)',
  repaired: 'files after the repair: repaired',
  good: '  good in a bisection',
  search: 'share of a night that is search',
} as const;
type Figure = keyof typeof FIGURES;

export type Ratio = readonly [part: number, whole: number];

export interface Row {
  readonly figures: { readonly [figure in Figure]?: Ratio };
  /** Why it is red, hidden, or not counted. */
  readonly notes: readonly string[];
}

export function figuresTable(columns: readonly { readonly head: string; readonly rows: readonly Row[] }[]): string {
  const table = new Table({
    head: ['', ...columns.map(({ head }) => head)],
    style: { head: [], border: [], compact: true },
  });
  for (const figure of Object.keys(FIGURES) as Figure[])
    table.push([FIGURES[figure], ...columns.map(({ rows }) => cellOf(figure, rows))]);
  return table.toString();
}

function cellOf(figure: Figure, rows: readonly Row[]): string {
  const ratios = rows.map(({ figures }) => figures[figure]).filter((ratio) => ratio !== undefined);
  const [part, whole] = ratios.reduce((sum, ratio) => [sum[0] + ratio[0], sum[1] + ratio[1]], [0, 0]);
  if (whole === 0) return '0 rows';
  if (figure === 'findings') return `${(part / whole).toFixed(2)} in ${count(whole, 'rows')}`;
  if (figure === 'search') return `${Math.round((100 * part) / whole)} % in ${count(ratios.length, 'rows')}`;
  return `${part} of ${whole}`;
}
