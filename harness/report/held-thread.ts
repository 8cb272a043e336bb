/** Quotes the source at which a thread stood still, for the terminal. */

import type { HeldThread } from '../explain/cause/stalled-threads.ts';
import { cutTo } from './episode-fit.ts';
import { type Canvas, paragraph } from './layout.ts';
import { type Part, RANK } from './screen.ts';

/** Its forms have ever fewer lines around the marked one. It names the place even without a source, because a screen may leave out its step. */
export function sourcePart(thread: HeldThread | undefined, { style, width }: Canvas): Part | undefined {
  const { text: place, line, excerpt } = thread?.frames[0] ?? {};
  if (place === undefined) return undefined;
  const title = thread?.isConfirmed ? 'The stall that causes it' : 'The likeliest stall (shrink can confirm it)';
  const head = paragraph(`${title}: ${place}`, width, 2);
  if (line === undefined || excerpt === undefined) return { rank: RANK.story, forms: [head] };
  const all = excerpt.lines.map((text, at) => ({ number: excerpt.firstLine + at, text }));
  const digits = String(excerpt.firstLine + all.length - 1).length;
  const forms = [3, 2, 1, 0].map((around) => {
    const shown = all.filter(({ number }) => Math.abs(number - line) <= around);
    const indent = Math.min(...shown.map(({ text }) => text.search(/\S/)).filter((at) => at >= 0));
    const rows = shown.map(({ number, text }) => {
      const row = `  ${number === line ? '>' : ' '} ${String(number).padStart(digits)} | ${text.slice(indent)}`;
      return (number === line ? style.bold : String)(cutTo(width, row.trimEnd()));
    });
    return [head, ...rows].join('\n');
  });
  return { rank: RANK.story, forms, essential: forms.at(-1) ?? '' };
}
