/** The rows of the merged log: the lines of the nodes, between the faults and the operations of the witness. */
import type { Report, ReportedLog } from '../html/data.ts';

export type LogRow = ReportedLog['lines'][number] & { readonly mark?: 'fault' | 'witness' | 'violation' };

export function logRows({ log, faults, story, endNs }: Report): readonly LogRow[] {
  const ofFaults = faults.flatMap(({ fromNs, toNs, text, lasts }): LogRow[] => {
    const start = { timeNs: fromNs, node: 'fault', text, mark: 'fault' } as const;
    return lasts && toNs < endNs ? [start, { ...start, timeNs: toNs, text: `ends: ${text}` }] : [start];
  });
  const ofWitness = story.witness.map(
    ({ process, fromNs, toNs = fromNs, text, node, isCulprit }): LogRow => ({
      timeNs: toNs,
      node: typeof process === 'number' ? `client ${process}` : process,
      text: node === undefined ? text : `${text}, through ${node}`,
      mark: isCulprit ? 'violation' : 'witness',
    }),
  );
  return [...ofFaults, ...log.lines, ...ofWitness].sort((a, b) => a.timeNs - b.timeNs);
}

/** A line must have all words, and none that follows a minus. Faults and operations always stay. */
export function chosenRows(rows: readonly LogRow[], node: string, filter: string): readonly LogRow[] {
  const words = filter.toLowerCase().split(/\s+/);
  const fits = (text: string): boolean =>
    words.every((word) => (/^-./.test(word) ? !text.includes(word.slice(1)) : text.includes(word)));
  return rows.filter(
    (row) => row.mark !== undefined || ((node === '' || row.node === node) && fits(row.text.toLowerCase())),
  );
}
