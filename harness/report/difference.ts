/** Writes the differences of two runs for the terminal. */

import { count } from '../core/wording.ts';
import type { RunDifference, RunEvent } from '../explain/difference.ts';
import type { DifferentField } from '../explain/plan-fields.ts';
import { type Canvas, paragraph, table } from './layout.ts';

export function planDifferenceText(fields: readonly DifferentField[], canvas: Canvas): string {
  if (fields.length === 0) return 'The plans are the same.\n';
  const rows = fields.map(({ what, a = '', b = '' }) => [what, a, b]);
  return `${table(['plan', 'A', 'B'], rows, {}, canvas)}\n`;
}

export function differenceText(difference: RunDifference | undefined, canvas: Canvas): string {
  if (difference === undefined) return 'Both runs have the same events.';
  const { same, before, a, b } = difference;
  const rows = (run: string, events: readonly RunEvent[]) =>
    events.length === 0
      ? [[run, '', 'has no more events.']]
      : events.map(({ timeNs, text }) => [run, secondsOf(timeNs), text]);
  return [
    paragraph(`The first ${count(same, 'events')} are the same. Then the runs differ:`, canvas.width),
    '',
    table(
      ['run', 'at (s)', 'event'],
      [...(same === 0 ? [] : rows('both', before)), ...rows('A', a), ...rows('B', b)],
      {},
      canvas,
    ),
    ...(hasSharedInstant(difference) ? ['', paragraph(SHARED_INSTANT, canvas.width)] : []),
  ].join('\n');
}

const SHARED_INSTANT =
  'The events of one instant are sorted by kind, so the last one need not be the cause. For all of them in their real order, run harness inspect RUN --node NODE.';

const hasSharedInstant = ({ before, a, b }: RunDifference): boolean =>
  before.filter(({ timeNs }) => timeNs === a[0]?.timeNs || timeNs === b[0]?.timeNs).length > 1;

const secondsOf = (timeNs: number): string => (timeNs / 1e9).toFixed(6);
