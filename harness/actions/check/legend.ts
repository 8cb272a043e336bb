/** Says how the clients, transactions and times of an explanation are found in a file that names them in another way. */
import { joinNames, printable } from '../../core/wording.ts';
import type { FileToJudge, Judgement } from './judgement.ts';

const MOST_ENTRIES = 12;

export function legendOf({ facts = {}, lineOf }: FileToJudge, { valid, finding }: Judgement): readonly string[] {
  if (valid !== false) return [];
  const shown = finding?.operations.slice(0, MOST_ENTRIES) ?? [];
  const clients = [...new Set(shown.map(({ process }) => Number(process)))].flatMap((process) => {
    const name = facts.processNames?.get(process);
    return name === undefined ? [] : [`client ${process} is ${printable(JSON.stringify(name))}`];
  });
  const lines = facts.lacksRealTime && lineOf ? shown.map(({ id }) => `T${id} begins on line ${lineOf(id)}`) : [];
  const rows = facts.hasRows && lineOf ? [...new Set(shown.map(({ id }) => lineOf(id)))].sort((a, b) => a - b) : [];
  // A whole file of JSON may be one line.
  const entries = [...clients, ...lines, ...(rows.length > 1 ? [`see the lines ${joinNames(rows)}`] : [])];
  return [
    ...(entries.length === 0 ? [] : [`In the file, ${entries.join(', ')}.`]),
    ...(facts.lacksTimes || facts.lacksRealTime ? ['The file has no times, so those above show only an order.'] : []),
  ];
}
