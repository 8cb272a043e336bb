/** Formats the result of `harness compare`: a row for each target, what the faults did to it, and why it failed. */
import wrapAnsi from 'wrap-ansi';
import type { Validity } from '../../checkers/checker.ts';
import { count, duration, milliseconds, number, trimmed } from '../core/wording.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { ComparedTarget } from '../search/comparison.ts';
import { type Canvas, type Column, fittingTable, labelledCommand, paragraph, verdictWord } from './layout.ts';
import { planParts } from './summary.ts';

type Rows = readonly ComparedTarget[];

interface Comparison {
  readonly valid: Validity;
  /** The number of seeds for each target. */
  readonly seeds: number;
  /** The number of targets without a row. */
  readonly left: number;
}

export function comparisonReport(compared: Rows, { valid, seeds, left }: Comparison, canvas: Canvas): string {
  const [first] = compared;
  const ending = `${verdictWord(valid, canvas.style)}  interrupted before ${count(left, 'targets')} had all runs`;
  if (first === undefined) return ending;
  const parts = compared.map(({ plan }) => partsOf(plan, seeds));
  const shared = partsOf(first.plan, seeds).filter((part) => parts.every((others) => others.includes(part)));
  const differences = compared.flatMap(({ name, plan }) => {
    // Settings are part of the name.
    const own = partsOf({ ...plan, settings: {}, bug: null }, seeds).filter((part) => !shared.includes(part));
    return own.length === 0 ? [] : [paragraph(`${name}: ${own.join(', ')}`, canvas.width)];
  });
  return [
    [paragraph(shared.join(', '), canvas.width), ...differences].join('\n'),
    costTable(compared, canvas),
    faultTable(compared, canvas),
    ...compared.map((one) => problemLines(one, canvas)),
    left > 0 ? ending : undefined,
  ]
    .filter((block) => block !== undefined)
    .join('\n\n');
}

function partsOf(plan: TestPlan, seeds: number): readonly string[] {
  const { seed, nemesis, latencyMs } = plan;
  return [
    ...planParts(plan, seeds === 1 ? undefined : `seeds ${seed} to ${seed + seeds - 1}`),
    ...(latencyMs === undefined ? [] : [`every message takes ${trimmed(latencyMs)} ms`]),
    `nemesis ${nemesis}`,
  ];
}

/** Longer names are wrapped, so that the numbers have room. */
const NAME_WIDTH = 20;
/** Narrow enough for a column for each family of nemeses. */
const UNIT_WIDTH = 10;
const NOT_MEASURED = '-';

const nameColumn: Column<ComparedTarget> = [
  'target',
  'left',
  ({ name }) => (name.length <= NAME_WIDTH ? name : paragraph(name.replaceAll(' --', '\n--'), NAME_WIDTH)),
];

const measured =
  (name: string, format: (value: number) => string) =>
  ({ measures }: ComparedTarget): string => {
    const value = measures[name];
    return typeof value === 'number' ? format(value) : NOT_MEASURED;
  };

/** Always one decimal, so that the numbers of a column are aligned. */
const decimal = (value: number): string => value.toFixed(1);

function costTable(compared: Rows, canvas: Canvas): string {
  const functions = [...new Set(compared.flatMap(({ ops }) => Object.keys(ops)))].sort();
  const hasDelays = compared.every(({ plan }) => plan.latencyMs !== undefined);
  const latencies = functions.flatMap((f): readonly Column<ComparedTarget>[] =>
    hasDelays
      ? [[`${f}\ndelays`, 'right', measured(`${f}Delays`, decimal)]]
      : [
          [`${f} ms\np50`, 'right', measured(`${f}MedianMs`, milliseconds)],
          [`${f} ms\np99`, 'right', measured(`${f}P99Ms`, milliseconds)],
        ],
  );
  const columns: readonly Column<ComparedTarget>[] = [
    nameColumn,
    ['verdict', 'left', (one) => verdictText(one, canvas)],
    ['ok', 'right', ({ ops }) => number(Object.values(ops).reduce((sum, { ok }) => sum + ok, 0))],
    ...latencies,
    ['messages\nper op', 'right', measured('messagesPerOperation', decimal)],
    ['syncs\nper op', 'right', measured('syncsPerOperation', decimal)],
    ['longest\noutage', 'right', measured('longestOutageMs', duration)],
  ];
  // A narrow terminal leaves out the last functions first.
  const dispensable = latencies.map(([head]) => head).toReversed();
  return fittingTable(
    columns,
    compared,
    [...dispensable.filter((head) => head.endsWith('p99')), ...dispensable],
    canvas,
  );
}

function verdictText({ valid, runs }: ComparedTarget, { style }: Canvas): string {
  const all = runs.valid + runs.invalid + runs.unknown;
  const word = verdictWord(valid, style);
  if (all === 1) return word;
  const most = valid === true ? runs.valid : valid === false ? runs.invalid : runs.unknown;
  return `${word} ${number(most)}/${number(all)}`;
}

/** How much each nemesis did to each target. Undefined if there were no faults. */
function faultTable(compared: Rows, canvas: Canvas): string | undefined {
  const nouns = new Map(
    compared.flatMap(({ nemesis }) => Object.entries(nemesis).map(([name, { noun }]) => [name, noun])),
  );
  if (nouns.size === 0) return undefined;
  const columns = [...nouns].map(([name, noun]): Column<ComparedTarget> => {
    const cell = ({ nemesis }: ComparedTarget): string =>
      nemesis[name] === undefined ? NOT_MEASURED : number(nemesis[name].bites);
    return [`${name.replace(':', ':\n')}\n${wrapAnsi(noun, UNIT_WIDTH)}`, 'right', cell];
  });
  return fittingTable([nameColumn, ...columns], compared, [], canvas);
}

function problemLines({ name, valid, problem, replay }: ComparedTarget, canvas: Canvas): string | undefined {
  if (problem === null) return undefined;
  const { seed, checker, verdict } = problem;
  const text = `${verdictWord(valid, canvas.style)}  ${name}, seed ${seed}, ${checker}: ${verdict.because}`;
  return [paragraph(text, canvas.width), labelledCommand('  Replay', replay, canvas)].join('\n');
}
