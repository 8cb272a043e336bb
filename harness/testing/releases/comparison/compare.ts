/** Compares the results of two builds row by row, and their differences with the list of corrected results. */
import type { Json } from '../../../core/json.ts';
import { hasAnswer, isUnjudged, REFUSED, type Result, type Row, type Side } from './side.ts';

export interface Correction {
  /** Why the result has changed. */
  readonly because: string;
  /** As the command prints them, such as `exit 0 -> 1` or `lost checkers.isolation.level`. Each row must show each. */
  readonly differences: readonly string[];
  readonly rows: readonly string[];
}

interface Comparison {
  readonly before: Side;
  readonly now: Side;
  readonly corrected: readonly Correction[];
  /** Matches the fields that are gone on purpose. */
  readonly removed?: RegExp;
  readonly only: RegExp;
  hasTime(): boolean;
  print(line: string): void;
}

type State = 'same' | 'corrected' | 'not run' | 'to do' | 'FAILED';

/**
 * In real time, the timing decides which warnings a run has, which violation it shows, and which kinds of operations
 * succeed and so have a latency. Other rows compare these fields.
 */
const BY_TIMING = /^lost (?:tested\.|steps\[\]\.|checkers\.[^.]+\.(?:finding|witness|evidence\.latencyMs)[.[])/;

/** One version has ended before its first fault, or only one has had a fault with an effect. */
const OF_FAULTS = /^lost checkers\.nemesis(?:\.nothingToJudge)?$/;

/** The fields that say why a nemesis had no effect. */
const NO_EFFECT = [
  'lost checkers.nemesis.because',
  'lost checkers.nemesis.nothingToJudge',
  'lost checklist[].because',
  'lost checklist[].attempts',
];

/** These keys are values of one run, and another run has others. The object that holds them must stay. */
const KEYS_OF_ONE_RUN = [
  // A seed draws other ways in another version. The first runs, whose names have a colon, are not drawn.
  /^lost totals\.ways\.[^.:]+$/,
  // The ids that a system gave out twice.
  /^lost checkers\.linearizable\.evidence\.duplicated\./,
];

/** Returns the exit code. */
export async function compareRows(rows: readonly Row[], comparison: Comparison): Promise<number> {
  const { corrected, only, print } = comparison;
  const counts: Record<State, number> = { same: 0, corrected: 0, 'not run': 0, 'to do': 0, FAILED: 0 };
  const report = (name: string, [state, ...details]: readonly [State, ...string[]]): void => {
    counts[state]++;
    if (details.length > 0) print([`${state.padEnd(9)} ${name}`, ...details].join(`\n${' '.repeat(12)}`));
  };
  for (const row of rows.filter(({ name }) => only.test(name))) report(row.name, await compareRow(row, comparison));
  for (const name of corrected.flatMap((one) => one.rows)) {
    if (!rows.some((row) => row.name === name)) report(name, ['FAILED', 'stale in corrected.ts: there is no such row']);
  }
  print(
    `Rows: ${Object.entries(counts)
      .map(([state, count]) => `${count} ${state.toLowerCase()}`)
      .join(', ')}.`,
  );
  if (counts.FAILED > 0) return 1;
  return counts['to do'] > 0 || counts.same + counts.corrected === 0 ? 2 : 0;
}

async function compareRow(row: Row, comparison: Comparison): Promise<[State, ...string[]]> {
  if (row.obstacle !== undefined) return ['not run', row.obstacle];
  const resultOf = async (side: Side) => side.saved(row) ?? (comparison.hasTime() ? await side.run(row) : undefined);
  const before = await resultOf(comparison.before);
  if (before === undefined) return ['to do'];
  if (row.isNew && before.code === REFUSED) return ['not run', `the other version cannot read it: ${before.error}`];
  const now = await resultOf(comparison.now);
  if (now === undefined) return ['to do'];
  if (!hasAnswer(now, row)) {
    const isRefused = before.code === REFUSED && now.code === REFUSED;
    if (isRefused) return ['not run', `both versions refuse it: ${now.error}`];
    if (now.code !== REFUSED) return ['FAILED', `no result today, exit ${now.code}: ${now.error}`];
  }
  const differences = differencesOf(before, now);
  // A failure, or the gap that excuses it, ends a real run before or after the first fault that has an effect.
  const isFaultByTiming = before.code === 1 && now.code !== 0 && differences.some((one) => OF_FAULTS.test(one));
  const isByTiming = (one: string): boolean =>
    BY_TIMING.test(one) || (isFaultByTiming && (OF_FAULTS.test(one) || NO_EFFECT.includes(one)));
  const isByChance = (one: string): boolean =>
    KEYS_OF_ONE_RUN.some((key) => key.test(one)) || (row.words.includes('local') && isByTiming(one));
  const found = differences.filter((one) => !isByChance(one) && !comparison.removed?.test(one));
  const listed = comparison.corrected.flatMap(({ rows, differences }) => (rows.includes(row.name) ? differences : []));
  const wrong = [
    ...found.filter((one) => !listed.includes(one)),
    ...listed.filter((one) => !found.includes(one)).map((one) => `stale in corrected.ts: ${one}`),
  ];
  if (wrong.length > 0) return ['FAILED', ...wrong, `(harness ${row.words.join(' ')})`];
  if (found.length > 0) return ['corrected', ...found];
  return isUnjudged(now, row) ? ['not run', 'both versions call it unknown'] : ['same'];
}

function differencesOf(before: Result, now: Result): readonly string[] {
  const exits = before.code === now.code ? [] : [`exit ${before.code} -> ${now.code}`];
  // A refusal or a crash has none of the fields of a verdict.
  if (exits.length > 0 && [before, now].some(({ code }) => Number(code) >= REFUSED)) return exits;
  return [...exits, ...lostFields([before.json], [now.json], '').map((path) => `lost ${path.slice(1)}`)];
}

type Fields = { readonly [name: string]: Json };
const hasFields = (value: Json): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Takes all values at one path, because the elements of a list count together. Null and an empty list lose no field. */
function lostFields(before: readonly Json[], now: readonly Json[], path: string): readonly string[] {
  if (before.length === 0 || now.every((value) => value === null)) return [];
  const elements = (values: readonly Json[]): readonly Json[] => values.filter(Array.isArray).flat();
  const at = (values: readonly Json[], name: string): readonly Json[] =>
    values.filter(hasFields).flatMap((fields) => (Object.hasOwn(fields, name) ? [fields[name] ?? null] : []));
  const names = new Set(before.filter(hasFields).flatMap(Object.keys));
  return [
    ...lostFields(elements(before), elements(now), `${path}[]`),
    ...[...names].flatMap((name) =>
      at(now, name).length === 0 ? `${path}.${name}` : lostFields(at(before, name), at(now, name), `${path}.${name}`),
    ),
  ];
}
