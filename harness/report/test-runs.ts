/** The words for a test that has made several runs. The terminal, the report and the page of the store share them. */
import { isObject, type Json, objectOf } from '../core/json.ts';
import { count, joinNames, number } from '../core/wording.ts';
import { numberOf, storedVerdict, textOf } from '../explain/stored-verdicts.ts';
import type { ShortRuns, TestResult } from '../runner/result.ts';

type TestRuns = Pick<TestResult, 'firstRun' | 'shortRuns' | 'episodeRun'>;

/** Results that are older than these fields, or edited, are those of a single run. */
export function storedTestRuns(results: Json | undefined): TestRuns {
  const { firstRun, shortRuns, episodeRun } = objectOf(results);
  const { seed, nemesis, keptRuns } = objectOf(firstRun);
  const { runs, valid, unknown, operations, faults, doubt } = objectOf(shortRuns);
  const areTexts = (...values: readonly (Json | undefined)[]) => values.every((one) => textOf(one) !== undefined);
  const areNumbers = (...values: readonly (Json | undefined)[]) => values.every((one) => numberOf(one) !== undefined);
  return {
    ...(areNumbers(seed) && Array.isArray(keptRuns) && areTexts(nemesis, ...keptRuns) && { firstRun }),
    ...(areNumbers(runs, valid, unknown, operations, faults) &&
      areTexts(objectOf(doubt).because ?? '') && { shortRuns }),
    ...(isObject(episodeRun) && areTexts(episodeRun.because ?? '') && { episodeRun }),
  } as unknown as TestRuns;
}

/** Which run has the result, if it is not the first one. */
export const laterRunName = ({ shortRuns }: TestRuns, valid: TestResult['valid'] | 'none'): string =>
  shortRuns && (valid === false || shortRuns.isLast) ? `short run ${number(shortRuns.runs)}` : 'second run';

export function passedRunsText({ shortRuns, episodeRun }: TestRuns): string {
  const others = [
    ...(episodeRun?.valid === true ? ['1 run with episodes'] : []),
    ...(shortRuns?.valid ? [count(shortRuns.valid, 'short runs')] : []),
  ];
  const unknown = (shortRuns?.unknown ?? 0) + Number(episodeRun?.valid === 'unknown');
  return [
    `no violation in ${others.length === 0 ? '1 run' : joinNames(['1 long run', ...others])}`,
    ...(unknown === 0 ? [] : [`${count(unknown, 'other runs')} could not be judged`]),
  ].join('; ');
}

export function shortRunsText({ runs, valid, unknown, operations, faults }: ShortRuns): string {
  if (runs === 0) return 'none';
  const work = `${count(operations, 'operations')} and ${count(faults, 'faults')}`;
  const undecided = unknown === 0 ? '' : `, ${number(unknown)} unknown`;
  return `${number(runs)} more with other loads and timing, ${work} in all: ${number(valid)} valid${undecided}`;
}

/** What the pages say about the other runs of a test. Undefined if it had only one. */
export function testText(results: Json | undefined): string | undefined {
  const [runs, valid] = [storedTestRuns(results), storedVerdict(results)];
  const { firstRun, shortRuns, episodeRun } = runs;
  if (firstRun !== undefined) {
    const test = `the test with nemesis ${firstRun.nemesis} and seed ${firstRun.seed}`;
    return `The result of ${test} is that of its ${laterRunName(runs, valid)}. Its first run showed no violation.`;
  }
  if ((shortRuns ?? episodeRun) === undefined) return undefined;
  if (valid === true) return `The test found ${passedRunsText(runs)}.`;
  return [
    episodeRun && `The run with episodes ${episodeRun.valid === true ? 'was valid' : 'could not decide'}.`,
    episodeRun?.because?.split('\n', 1),
    shortRuns && `Short runs: ${shortRunsText(shortRuns)}.`,
    shortRuns?.doubt?.because.split('\n', 1),
  ]
    .filter(Boolean)
    .join(' ');
}
