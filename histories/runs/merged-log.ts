/**
 * Reads the logs of all nodes of a stored run as one, in the order of time. Real processes have merged.log for this,
 * because their lines in nodes/*.log have no time of the run. Runs without that file are merged from
 * nodes/*.log.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NS_PER_S } from '../../harness/core/time.ts';
import { withStoreError } from './json-file.ts';
import { mergedLogFile } from './run-directory.ts';
import { OMISSION, partsOf } from './writers.ts';

export interface LogLine {
  readonly timeNs: number;
  readonly node: string;
  readonly text: string;
  /** Its time is not known. `timeNs` is that of the line before it. */
  readonly isUntimed?: true;
}

export interface MergedLog {
  readonly lines: readonly LogLine[];
  /** One sentence for each part of the logs that the lines lack. */
  readonly gaps: readonly string[];
}

const STAMP = /^(\d+\.\d{6}) /;

function stampOf(line: string): { readonly timeNs: number | undefined; readonly text: string } {
  const [stamp = '', seconds] = STAMP.exec(line) ?? [];
  const timeNs = seconds === undefined ? undefined : Math.round(Number(seconds) * NS_PER_S);
  return { timeNs, text: line.slice(stamp.length) };
}

/** `1.250000 n1 text`. The lines of the harness have the time already. Any other number at the start is text. */
export function mergedLines(nowNs: number, node: string, line: string): readonly string[] {
  const own = stampOf(line);
  const isStamped = own.timeNs !== undefined && Math.abs(nowNs - own.timeNs) < NS_PER_S;
  const start = `${((isStamped ? own.timeNs : nowNs) / NS_PER_S).toFixed(6)} ${node} `;
  return (isStamped ? own.text : line).split('\n').map((text) => start + text);
}

/** `run` is the folder of the run. */
export function readMergedLog(run: string): MergedLog {
  const [own, ofNodes] = [entriesIn(run), entriesIn(join(run, 'nodes'))];
  const files = [
    ...own.filter((one) => one.isFile()).map(({ name }) => name),
    ...ofNodes.filter((one) => one.isFile()).map(({ name }) => `nodes/${name}`),
  ].filter((file) => file.endsWith('.log'));
  const ends = files.flatMap((file) => partsOf(file).slice(1));
  const logs = files.includes(mergedLogFile)
    ? [mergedLogFile]
    : files.filter((file) => file.startsWith('nodes/') && !ends.includes(file)).sort();
  const parsed = logs.map((log) => {
    const paths = partsOf(log).flatMap((part) => (files.includes(part) ? join(run, part) : []));
    const { lines, gaps } = parse(log, paths.map(textOf).join(''));
    return { lines, gaps: paths.length > 2 ? [`${log} was not closed, and may lack its middle.`] : gaps };
  });
  const gaps = parsed.flatMap((one) => one.gaps);
  if (ofNodes.some((one) => one.isDirectory()))
    gaps.push('Log files that the nodes wrote themselves have no time of the run. They are in the folder nodes.');
  return { lines: parsed.flatMap((one) => one.lines).sort((a, b) => a.timeNs - b.timeNs), gaps };
}

const textOf = (path: string): string => withStoreError('read', path, () => readFileSync(path, 'utf8'));

const entriesIn = (folder: string) =>
  existsSync(folder) ? withStoreError('read', folder, () => readdirSync(folder, { withFileTypes: true })) : [];

function parse(file: string, content: string): MergedLog {
  const [lines, gaps]: [LogLine[], string[]] = [[], []];
  const owner = /^nodes\/(.*)\.log$/.exec(file)?.[1];
  let lastNs = 0;
  for (const line of content.split('\n')) {
    const { timeNs, text } = stampOf(line);
    lastNs = timeNs ?? lastNs;
    if (timeNs !== undefined) {
      const node = owner ?? text.split(' ', 1).join();
      lines.push({ timeNs, node, text: owner === undefined ? text.slice(node.length + 1) : text });
    } else if (OMISSION.test(line)) {
      gaps.push(`${file} reached its limit, and lacks lines after ${(lastNs / NS_PER_S).toFixed(3)} s.`);
    } else if (line !== '') lines.push({ timeNs: lastNs, node: owner ?? '?', text, isUntimed: true });
  }
  return { lines, gaps };
}
