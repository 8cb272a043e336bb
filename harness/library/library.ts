/**
 * Runs tests inside a test runner: `await expectValid(run(target, { nemesis: 'partition', seeds: 20 }))`. It works in
 * Vitest, node:test and any other test runner, because a run that is not valid throws an error that explains the
 * violation.
 */

import { openRun } from '../../histories/index.ts';
import type { AnyDefinition } from '../../targets/definition.ts';
import { isService, type Target } from '../../targets/target.ts';
import { CauseFinder } from '../actions/explain.ts';
import { addReport, runAndReport, storeResult } from '../actions/test.ts';
import { shareError } from '../core/copies.ts';
import { UserError } from '../core/errors.ts';
import { didYouMean } from '../core/input.ts';
import { type Field, RUN_OPTIONS } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { count } from '../core/wording.ts';
import { findTarget } from '../definitions/loading/loaded.ts';
import { isBuiltIn } from '../definitions/names.ts';
import { ENVIRONMENT_OPTIONS } from '../environments/options.ts';
import type { Cause } from '../explain/cause/steps.ts';
import { planLine, storyOf } from '../explain/story.ts';
import { defaultEnvironment, defaultsFor, type PlanOptions, type TestPlan } from '../plan/plan.ts';
import { episodesByDefault, planOf } from '../plan/plan-of.ts';
import { replayLine } from '../plan/replay-line.ts';
import { styleOf } from '../report/layout.ts';
import { replayLines } from '../report/reproduction.ts';
import { page } from '../report/terminal/page.ts';
import { allowing } from '../runner/isolation.ts';
import { exactText } from '../runner/replay/calls.ts';
import { COMPLETION, notValid, type TestResult } from '../runner/result.ts';
import { type RunOptions, warnByNode } from '../runner/run-options.ts';
import { asInterrupted } from '../runner/verdict/completion.ts';
import { outcomeOrThrow, runMany, type Task } from '../search/engine.ts';
import { keepByRepeating, keepOrDrop, type UnstoredRun } from '../search/kept-runs.ts';
import { outcomeWith, type RunOutcome, runPool, unjudgedOutcome } from '../search/run-pool.ts';
import { carriedBy, carrying } from './carried-target.ts';

/**
 * The options of the command line, with the same defaults, except for `seed` and `env`: a service that is not
 * simulated by default gets `local`, where the command asks for `--env`.
 */
export interface TestOptions extends Partial<Omit<PlanOptions, 'target' | 'bug' | 'reproduction' | 'finalProbe'>> {
  /** The maximum number of runs; each uses the next seed. The first run that is not valid ends the test. Default: 1. */
  readonly seeds?: number;
  /** The first seed. Default: 1, so that a test does the same each time. */
  readonly seed?: number;
  /** A planted bug of the target, by its name. */
  readonly bug?: string;
  /**
   * The folder in which a run that is not valid is stored. Outside the simulation, `run` keeps valid runs there, too.
   * Default: `./store`.
   */
  readonly store?: string;
  /** The number of simulated runs in parallel; 1 keeps them in this process. Default: one per core, for long tests. */
  readonly jobs?: number;
  /** Ends the test early. The result is then unknown, unless the part that ran has a violation. */
  readonly signal?: AbortSignal;
}

/**
 * Tests a target: the return value of `defineTarget`, the path of a target file, or the name of a built-in target.
 * Resolves with the first run that is not valid, which is stored, or else with the last run. Rejects with a UserError
 * if the options or the definition are wrong, or if the cluster does not start.
 */
export async function run(target: AnyDefinition | string, options: TestOptions = {}): Promise<TestResult> {
  refuseUnknownOptions('run', options, { known: OPTIONS, renamed: RENAMED });
  const { seeds = 1, seed = 1, bug, store = './store', jobs, signal, ...rest } = options;
  refuseUnlessCounts({ seeds, jobs });
  const definedTarget = await targetFrom(target);
  const planWith = (number: number): TestPlan =>
    carrying(
      planOf({
        ...defaultsFor(definedTarget, rest),
        env: defaultEnvironment(definedTarget),
        ...episodesByDefault(definedTarget, rest),
        ...rest,
        target: definedTarget,
        bug: bug === undefined ? [] : [bug],
        seed: number,
      }),
      definedTarget,
    );
  refuseObjectOnRealNodes(definedTarget, planWith(seed));
  const storing = { store, target: definedTarget, ...(signal && { signal }) };
  function* tasks(): Generator<Task> {
    for (let number = seed; ; number++) {
      const plan = planWith(number);
      const isSimulated = kindOfRun(plan).hasVirtualTime;
      const keeping = { ...storing, store: isSimulated ? null : store, keepsValid: true, keepsCutShort: true };
      const runHere = async (): Promise<RunOutcome> => {
        let history: UnstoredRun['history'] = [];
        const onHistory = (recorded: typeof history): void => {
          history = recorded;
        };
        const made = await runAndReport(plan, { ...keeping, onHistory });
        const result = keepOrDrop(made, keeping);
        return { ...outcomeWith(result), ...(result.valid === false && { unstored: { result, history } }) };
      };
      // A pool drops a run that is aborted. If it is the first, the part that was judged is all there is to return.
      const staysHere = !isSimulated || (signal !== undefined && number === seed);
      yield staysHere
        ? { plan, runHere: () => allowing(options, runHere) }
        : { plan, options: { keepsResult: true, target: carriedBy(plan) } };
    }
  }
  const pool = runPool(jobs);
  let result: TestResult | undefined;
  let unstored: UnstoredRun | undefined;
  let passed = 0;
  try {
    for await (const finished of runMany(tasks(), { pool, count: seeds, signal })) {
      result = resultOf(finished.task.plan, outcomeOrThrow(finished));
      unstored = finished.outcome?.unstored;
      if (result.valid !== true) break;
      passed++;
    }
  } finally {
    await pool.close();
  }
  if (result !== undefined && (result.valid !== true || passed === seeds))
    return storedIfNotValid(result, storing, unstored);
  return aborted(result ?? planWith(seed), `The test was aborted after ${passed} of ${count(seeds, 'seeds')}.`);
}

/** The result of a test that was aborted between its runs. Takes the run that stands for it, or else the first plan. */
export async function aborted(last: TestResult | TestPlan, because: string): Promise<TestResult> {
  if (!('plan' in last)) return { ...resultOf(last, unjudgedOutcome(COMPLETION, because)), interrupted: true };
  const result = asInterrupted(last, because);
  storeResult(result, {});
  if (result.run !== null) await addReport(result.run, warnByNode);
  return result;
}

export const targetFrom = (target: AnyDefinition | string): Promise<Target> =>
  typeof target === 'string' ? findTarget(target, process.cwd()) : checkedDefinition(target);

/** The result of a run, or one without operations if the run was not judged. */
export function resultOf(plan: TestPlan, { result, valid, problems }: RunOutcome): TestResult {
  const nothing = { ops: {}, nemesis: {}, counts: {}, operations: 0, virtualMs: 0, wallMs: 0, interrupted: false };
  const { version, seed } = plan;
  return result ?? { version, valid, seed, run: null, replay: replayLine(plan), checkers: problems, ...nothing, plan };
}

export const storedIfNotValid = (
  result: TestResult,
  options: RunOptions,
  unstored: UnstoredRun | undefined,
): Promise<TestResult> =>
  keepByRepeating(result, { ...options, unstored }, (compared) =>
    runAndReport(result.plan, { ...options, ...compared }),
  );

export function refuseUnlessCounts(counts: { readonly [name: string]: number | undefined }): void {
  for (const [name, value] of Object.entries(counts)) {
    if (value === undefined || (Number.isSafeInteger(value) && value > 0)) continue;
    throw new UserError(`${name} must be a whole number above 0, got ${value}`);
  }
}

/** An object, so that the compiler finds a missing option. */
const OWN_OPTIONS = { jobs: true, seeds: true, settings: true, signal: true, store: true } satisfies Record<
  Exclude<keyof TestOptions, Field | keyof typeof ENVIRONMENT_OPTIONS>,
  true
>;

export const OPTIONS = [
  ...Object.keys(ENVIRONMENT_OPTIONS),
  ...Object.keys({ ...RUN_OPTIONS, ...OWN_OPTIONS })
    .filter((name) => name !== 'target')
    .sort((a, b) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1)),
];

/** Flags of the command line whose options have another word. */
export const RENAMED: ReadonlyMap<string, string> = new Map([
  ['testCount', 'seeds'],
  ['atMost', 'limits'],
]);

/** No compiler checks a test in JavaScript, and a run that ignores `nemeses` would be valid without any fault. */
export function refuseUnknownOptions(
  caller: string,
  options: object,
  { known, renamed }: { readonly known: readonly string[]; readonly renamed: ReadonlyMap<string, string> },
): void {
  // Programs spread DEFAULTS, whose `target` the first argument replaces. `planOf` understands `reproduction`.
  const tolerated = caller === 'run' ? ['target', 'reproduction'] : ['target'];
  const unknown = Object.keys(options).find((name) => ![...known, ...tolerated].includes(name));
  if (unknown === undefined) return;
  const name = unknown.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  const meant = renamed.get(name) ?? known.find((option) => option.replace(/(?:Seconds|Ms)$/, '') === name);
  const hint = meant === undefined ? didYouMean(unknown, known) : ` (did you mean ${meant}?)`;
  throw new UserError(`${caller}(): unknown option ${unknown}${hint}; available: ${known.join(', ')}`);
}

/** Applies the checks of target files to a definition that was passed as an object. */
async function checkedDefinition(definition: AnyDefinition): Promise<Target> {
  const { checkedTarget } = await import('../definitions/loading/load.ts');
  const file = `target ${String(definition.name)}`;
  // Without a file, a plan could not tell this target from the built-in one.
  if (isBuiltIn(definition.name)) {
    throw new UserError(`${file}: name: ${definition.name} is the name of a built-in target: choose another name`);
  }
  return checkedTarget({ file, value: definition, lineOf: () => undefined }, process.cwd());
}

/**
 * Refuses a target that exists only as an object, if its nodes are real processes: they can load a program only from a
 * file. The same holds for the functions of a simulated service, whose clients run in another thread.
 */
export function refuseObjectOnRealNodes(target: Target, { env }: TestPlan): void {
  const isSimulated = kindOfRun({ env }).hasVirtualTime;
  const needsFile = isService(target) ? isSimulated && target.data === undefined : !isSimulated;
  if (!needsFile || target.location !== undefined || isBuiltIn(target.name)) return;
  throw new UserError(
    `target ${target.name} is an object of this script, which the processes of --env ${env} cannot load: ` +
      "export it from a file of its own, and test that: run('./my-target.ts', ...)",
  );
}

/** The options of `expectValid`. */
export interface ExpectOptions {
  /** Whether an invalid run of the simulation is shrunk, to tell why it happened. Default: true. */
  readonly shrink?: boolean;
  /**
   * A time limit for that, after which the steps are from one more replay. Default: none, because a counted amount of work
   * ends the search.
   */
  readonly shrinkSeconds?: number;
  /** Ends the shrinking early. */
  readonly signal?: AbortSignal;
}

const EXPECT_OPTIONS = Object.keys({
  shrink: true,
  shrinkSeconds: true,
  signal: true,
} satisfies Record<keyof ExpectOptions, true>);
const MAX_SHRINK_SECONDS = 86_400;

/**
 * Resolves with the result of a valid run. Throws a NotValid error, which explains the violation, for any other run.
 */
export function expectValid(run: TestResult | Promise<TestResult>, options: ExpectOptions): Promise<TestResult>;
export function expectValid(run: TestResult | Promise<TestResult>): Promise<TestResult>;
export async function expectValid(
  run: TestResult | Promise<TestResult>,
  options: ExpectOptions = {},
): Promise<TestResult> {
  const result = await run;
  const { shrink, shrinkSeconds, signal } = checkedExpectOptions(options);
  if (result.valid === true) return result;
  const warnings: string[] = [];
  const finder = new CauseFinder(
    { signal, warn: (text) => warnings.push(text) },
    { isOn: shrink, timeLimitMs: shrinkSeconds && shrinkSeconds * 1000 },
  );
  // The plan of a result has only what the user has allowed for its run.
  const cause = await allowing(result.plan, () => finder.find(result, carriedBy(result.plan)));
  throw new NotValid(errorMessage(result, cause, warnings), result);
}

function checkedExpectOptions(options: ExpectOptions) {
  // In `results.map(expectValid)`, the second argument is an index.
  const given = typeof options === 'object' ? options : {};
  const { shrink = true, shrinkSeconds, signal } = given;
  const unknown = Object.keys(given).find((name) => !EXPECT_OPTIONS.includes(name));
  if (unknown !== undefined) {
    const hint = didYouMean(unknown, EXPECT_OPTIONS);
    throw new UserError(`expectValid(): unknown option ${unknown}${hint}; available: ${EXPECT_OPTIONS.join(', ')}`);
  }
  if (typeof shrink !== 'boolean') throw new UserError(`expectValid(): shrink must be true or false, got ${shrink}`);
  const isInRange = typeof shrinkSeconds === 'number' && shrinkSeconds > 0 && shrinkSeconds <= MAX_SHRINK_SECONDS;
  if (shrinkSeconds !== undefined && !isInRange) {
    throw new UserError(
      `expectValid(): shrinkSeconds must be a number above 0 and at most ${MAX_SHRINK_SECONDS}, got ${shrinkSeconds}`,
    );
  }
  return { shrink, shrinkSeconds, signal };
}

/** The error that `expectValid` throws. Its message explains the verdict. */
export class NotValid extends Error {
  static {
    shareError(NotValid, 'NotValid');
  }

  override readonly name = 'NotValid';
  readonly result: TestResult;

  constructor(message: string, result: TestResult) {
    super(message);
    this.result = result;
  }
}

const WIDTH = 100;

/** The same explanation as `harness inspect`, and the line that repeats the run. */
function errorMessage(result: TestResult, cause: Cause | undefined, warnings: readonly string[]): string {
  const { run: path, replay } = result;
  if (path === null) {
    const reasons = notValid(result.checkers).map(([checker, { because }]) => `\n${checker}: ${because}`);
    if (result.valid === false && result.calls) reasons.push(`\nExact: ${exactText(result.calls)}`);
    return `seed ${result.seed} is ${result.valid === false ? 'invalid' : 'unknown'}; replay: ${replay}${reasons.join('')}`;
  }
  const opened = openRun(path);
  const story = storyOf(opened);
  const text = page(
    { story, cause, run: path, plan: planLine(opened), pictureWidth: WIDTH },
    { style: styleOf(false), width: WIDTH },
  );
  const replayed = replayLines(result, { style: styleOf(false), width: WIDTH });
  return [
    text,
    ...(replayed === undefined ? [] : [replayed]),
    ...warnings.map((warning) => `Warning       ${warning}`),
    `Replay        ${replay}`,
  ].join('\n');
}
