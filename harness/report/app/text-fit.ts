/** Breaks and shortens texts for SVG and canvases, which do neither by themselves. */

/** The width of a text in pixels. */
export type Measure = (text: string) => number;

/** The longest beginning that fits, and at least one letter. */
function beginning(text: string, room: number, measure: Measure): string {
  let fitting = '';
  for (const letter of text) {
    if (fitting !== '' && measure(fitting + letter) > room) break;
    fitting += letter;
  }
  return fitting;
}

export const shortened = (text: string, room: number, measure: Measure): string =>
  measure(text) <= room ? text : `${beginning(text, room - measure('…'), measure)}…`;

/** Breaks at spaces, and within a word that is longer than a line. */
export function wrapped(text: string, room: number, measure: Measure): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && measure(longer) <= room) lines[lines.length - 1] = longer;
    else
      for (let rest = word; rest !== ''; rest = rest.slice(lines.at(-1)?.length))
        lines.push(beginning(rest, room, measure));
  }
  return lines;
}
