/** Says how the clients, transactions and times of an explanation are found in a file that names them in another way. */

import type { Facts } from '../../../histories/codecs/decoded.ts';
import { placeIn } from '../../../histories/codecs/mapping/joined-lines.ts';
import type { Finding, FindingOperation } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { printable } from '../../core/wording.ts';
import { withClientNames } from '../../explain/telling.ts';
import type { FileToJudge, Judgement } from './judgement.ts';

const MOST_ENTRIES = 12;
export const ONLY_AN_ORDER = 'The file has no times, so those above show only an order.';

export function legendOf(
  { facts = {}, lineOf }: FileToJudge,
  { valid, finding, isolation }: Judgement,
): readonly string[] {
  if (valid !== false) return [];
  const shown = finding?.operations.slice(0, MOST_ENTRIES) ?? [];
  // The owner of a lock may be the number of a process.
  const numbered = shown.filter(
    ({ process, text }) => shownProcess(facts, process) === process || text.includes(`by ${process}`),
  );
  const clients = [...new Set(numbered.map(({ process }) => Number(process)))].flatMap((process) => {
    const name = facts.processNames?.get(process);
    return name === undefined ? [] : [`client ${process} is ${printable(JSON.stringify(name))}`];
  });
  const lines =
    facts.lacksRealTime && isolation && lineOf ? shown.map(({ id }) => `T${id} begins on line ${lineOf(id)}`) : [];
  const entries = [...clients, ...lines];
  return [
    ...(entries.length === 0 ? [] : [`In the file, ${entries.join(', ')}.`]),
    ...(facts.lacksTimes || facts.lacksRealTime ? [ONLY_AN_ORDER] : []),
  ];
}

/** `line 5`, or `b.csv:2` if files were joined. */
export const placeText = (files: Facts['files'], line: number): string =>
  files ? placeIn(files, line).join(':') : `line ${line}`;

/** For joined files: where the lines of a violation are, or else where each file begins. */
export function linesOfFiles({ facts: { files } = {} }: FileToJudge, { valid, finding }: Judgement): readonly string[] {
  if (files === undefined || valid === true) return [];
  const shown =
    finding?.operations.flatMap(({ lines = [] }) => lines.slice(0, 1)) ??
    files.map(({ linesBefore }) => linesBefore + 1);
  const places = [...new Set(shown)].slice(0, MOST_ENTRIES).map((line) => `line ${line} is ${placeText(files, line)}`);
  return [printable(`Lines are counted through all files: ${places.join(', ')}.`)];
}

export const isNumber = (name: string): boolean => /^(?:0|[1-9]\d{0,14})$/.test(name);

/** Programs read the process of a finding as a number, except for tables. */
function shownProcess({ processNames, hasRows }: Facts, process: number | string): number | string {
  const name = typeof process === 'number' ? processNames?.get(process) : undefined;
  if (name === undefined) return process;
  return isNumber(name) ? Number(name) : hasRows ? printable(name) : process;
}

/** Gives a violation the lines and the clients of the file. Checkers know only processes, and a client may have several. */
export function inTermsOfFile({ facts = {}, lineOf }: FileToJudge, judged: Judgement): Judgement {
  const names = facts.processNames;
  if (judged.valid !== false) return judged;
  const located = (one: FindingOperation): FindingOperation => ({
    ...one,
    process: shownProcess(facts, one.process),
    ...(lineOf && one.id >= 0 && { lines: [...new Set([lineOf(one.id), lineOf(one.completion ?? one.id)])] }),
  });
  const told = (text: string): string =>
    withClientNames(text, (process) => {
      const name = names?.get(process);
      return name === undefined || isNumber(name) ? name : printable(JSON.stringify(name));
    });
  const renamed = <T extends { readonly because?: string; readonly finding?: Finding }>(found: T): T => {
    const { because, finding } = found;
    const own = finding && {
      ...finding,
      headline: told(finding.headline),
      details: finding.details.map(told),
      operations: finding.operations.map(located),
      ...(finding.dependencies && {
        dependencies: finding.dependencies.map((step) => ({ ...step, because: told(step.because) })),
      }),
    };
    return { ...found, ...(because !== undefined && { because: told(because) }), ...(own && { finding: own }) };
  };
  const verdicts = Object.entries(judged.checkers ?? {}).map(([name, one]) => [
    name,
    one.valid === false ? renamed(one) : one,
  ]);
  return { ...renamed(judged), ...(judged.checkers && { checkers: Object.fromEntries(verdicts) }) };
}

const COARSE_TIMES =
  'The times are coarse: most operations begin and end in an instant that they share with others. They count as overlapping, which can hide a violation. Record finer times.';

export function coarseTimesOf({ history, facts = {} }: FileToJudge, { valid }: Judgement): readonly string[] {
  // If all times of events are equal, their order counts.
  const hasClock = facts.hasRows || history[0]?.time !== history.at(-1)?.time;
  if (valid !== true || facts.lacksRealTime || !hasClock) return [];
  let [blurred, calls, from] = [0, 0, 0];
  for (let at = 0; at < history.length; at++) {
    const { time, type } = history[at] as Op;
    if (type === 'invoke') calls++;
    if (history[at + 1]?.time === time) continue;
    // Two clients with a call and a return each are four events.
    if (at - from >= 3) blurred += blurredAmong(history.slice(from, at + 1));
    from = at + 1;
  }
  return 2 * blurred > calls ? [COARSE_TIMES] : [];
}

/** How many operations lie within these events of one instant. The order of one client's operations is known. */
function blurredAmong(events: readonly Op[]): number {
  const called = new Set<Op['process']>();
  let within = 0;
  for (const { type, process } of events) {
    if (type === 'invoke') called.add(process);
    else if (called.has(process)) within++;
  }
  return called.size > 1 ? within : 0;
}
