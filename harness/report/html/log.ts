/** Chooses the lines of the nodes' logs that fit into a report. */
import type { LogLine, MergedLog } from '../../../histories/runs/merged-log.ts';
import { number } from '../../core/wording.ts';
import { kindOfLine, shownLine } from '../../explain/log-lines.ts';
import type { ReportedLog } from './data.ts';

const MAX_LINES = 5_000;
const MAX_CHARACTERS = 500_000;
const MAX_LINE_LENGTH = 1_000;
/** Less than half of the room, even if all these lines are long. */
const MAX_KINDS = 200;

export function reportedLog({ lines, gaps }: MergedLog, focusNs: number): ReportedLog {
  const kept = fitting(lines).size === lines.length ? lines : chosen(lines, focusNs);
  const notes = [...gaps];
  if (kept.length < lines.length)
    notes.push(
      `The report has ${number(kept.length)} of ${number(lines.length)} lines: the first of each rare kind, and those nearest to ${(focusNs / 1e9).toFixed(3)} s. The others are in the folder of the run.`,
    );
  if (kept.some(({ isUntimed }) => isUntimed))
    notes.push('Lines without a time follow the line before them on their node, and may be much later.');
  return { lines: kept.map((line) => ({ ...line, text: shownLine(line.text, MAX_LINE_LENGTH) })), notes, focusNs };
}

/** A node that repeats one line all the time must not displace a rare one. */
function chosen(lines: readonly LogLine[], focusNs: number): readonly LogLine[] {
  const rare = [...Map.groupBy(lines, kindOfLine).values()].sort((a, b) => a.length - b.length).slice(0, MAX_KINDS);
  const nearest = lines.toSorted((a, b) => Math.abs(a.timeNs - focusNs) - Math.abs(b.timeNs - focusNs));
  const kept = fitting([...rare.flatMap((same) => same.slice(0, 1)), ...nearest]);
  return lines.filter((line) => kept.has(line));
}

function fitting(lines: readonly LogLine[]): ReadonlySet<LogLine> {
  const kept = new Set<LogLine>();
  let characters = 0;
  for (const line of lines) {
    characters += Math.min(line.text.length, MAX_LINE_LENGTH);
    if (kept.size === MAX_LINES || characters > MAX_CHARACTERS) break;
    kept.add(line);
  }
  return kept;
}
