/**
 * `harness replay`: repeats a stored run with its plan and compares the two histories. In the simulation they are
 * identical byte for byte, unless the code has changed. For a reproduction, and for a failure of real processes, it
 * tells whether it fails, how many tries it has passed, or why it could not be tried.
 */

import { type JsonObject, type OpenedRun, openRun } from '../../../histories/index.ts';
import { lastingPath, openReproduction } from '../../../histories/runs/opened-run.ts';
import { replayAndStore } from '../../actions/replay.ts';
import { runAndReport } from '../../actions/test.ts';
import { findingIn, hasRegressions, isFolder } from '../../campaign/bugs/bug-file.ts';
import { REAL_RUNS } from '../../campaign/bugs/replay-failure.ts';
import type { StoredFinding } from '../../campaign/bugs/stored-finding.ts';
import { UserError, unlessRefused } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { number } from '../../core/wording.ts';
import { causeFields } from '../../explain/cause/steps.ts';
import { differenceIfReadable } from '../../explain/difference.ts';
import { storedFailure } from '../../explain/stored-failure.ts';
import { hasEpisodes, repeatsOnlyBySeed, type TestPlan, withFabric } from '../../plan/plan.ts';
import { changedAnswers } from '../../plan/reproduction/changed-answers.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { changesBetween, planIn, planOfRun, replayLineOf } from '../../plan/stored-plan.ts';
import { loadTargetOfPlan, loadTargetOfRun } from '../../plan/target-file.ts';
import type { Targeted } from '../../plan/test.ts';
import { targetIn } from '../../plan/test.ts';
import { differenceText } from '../../report/difference.ts';
import { type Canvas, labelled, labelledPath, verdictWord } from '../../report/layout.ts';
import { areSameCalls, type Calls, callsIn } from '../../runner/replay/calls.ts';
import type { TestResult } from '../../runner/result.ts';
import type { RunProgress } from '../../runner/run-options.ts';
import { CI_FLAGS, CiOutputs } from '../ci-outputs.ts';
import {
  CONFIG_FLAGS,
  type Command,
  exitCodeOf,
  OUTPUT_FLAGS,
  type Session,
  STORE_FLAG,
  VERBOSE_FLAG,
} from '../command.ts';
import type { Values } from '../config.ts';
import { guardedRun } from '../crash.ts';
import { CAUSE_FLAGS, causeFinderOf } from '../explaining.ts';
import { prepareFabric } from '../fabric.ts';
import { storeOf, writableStoreOf } from '../output-file.ts';
import { replayLineWithConfig } from '../plan-flags.ts';
import { printRun } from '../print-result.ts';
import { Progress, runProgress, startProgress, triesProgress } from '../progress.ts';
import { JOBS_FLAG, jobsOf } from '../shared-flags.ts';

const MAX_RUNS = 10_000;
const SEARCHING = 'the exact schedule did not reproduce it; trying variations of it (--exact skips this)';

const OF_INSTANT = { group: 'One instant of a simulated run:', isConfigurable: false } as const;
const INSTANT_FLAGS = {
  files: {
    ...OF_INSTANT,
    describe: 'Write out the files of each node, and for unchanged programs also the stacks',
    isSwitch: true,
  },
  stacks: {
    ...OF_INSTANT,
    describe: 'Print the stacks of all threads and goroutines of unchanged programs',
    isSwitch: true,
  },
  calls: {
    ...OF_INSTANT,
    describe: 'List the system calls of unchanged programs around it, as strace does',
    isSwitch: true,
  },
  signal: {
    ...OF_INSTANT,
    describe: 'Send this signal to unchanged programs, and show what they print; with QUIT, Java prints its stacks',
  },
  at: { ...OF_INSTANT, describe: 'The second of the run, as the steps print it; default: just before the violation' },
  node: {
    ...OF_INSTANT,
    describe: 'One node, or "all"; default: all, but for --signal and --calls the node of the violation',
  },
  original: {
    ...OF_INSTANT,
    describe: 'Take the files from the original run, and not from the shrunk one',
    isSwitch: true,
  },
  out: { ...OF_INSTANT, describe: 'A new or empty folder for the files and stacks; default: a temporary one' },
} as const;

export const replay: Command = {
  name: 'replay',
  summary: 'Repeat a stored run or a reproduction, and show whether it still fails',
  positional: {
    name: 'run',
    describe: 'Run directory, its path in the store, "latest", or reproduction files and folders of them',
    isList: true,
    ifMissing: 'harness replay needs a run: name a run directory, "latest", or a reproduction file',
  },
  flags: {
    exact: {
      group: 'Repetition:',
      describe: 'Run a reproduction only as recorded; if it passes, do not try similar timings',
      isSwitch: true,
      isConfigurable: false,
    },
    runs: {
      group: 'Repetition:',
      describe: 'How often to repeat a run of real processes that failed',
      fallback: REAL_RUNS,
      isConfigurable: false,
    },
    bisect: {
      group: 'Repetition:',
      describe: 'Exit as git bisect run expects: 0 without this bug, 1 with it, and 125 if the commit cannot be judged',
      isSwitch: true,
      isConfigurable: false,
    },
    ...INSTANT_FLAGS,
    ...JOBS_FLAG,
    ...CAUSE_FLAGS,
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...CI_FLAGS,
    ...VERBOSE_FLAG,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['latest', 'Repeat the newest run'],
    ['store/latest/reproduction.json', 'Check whether the failure that harness shrink wrote is still there'],
    ['latest --files --at 0.1', 'Write out the files that the nodes had after 0.1 s'],
  ],
  async run(input, session) {
    const { positionals, values } = input;
    if (values.isOn('files') || values.isOn('stacks'))
      return (await import('../replay-snapshot.ts')).replaySnapshot(input, session);
    if (values.isOn('calls')) return (await import('../replay-calls.ts')).replayCalls(input, session);
    if (Object.keys(INSTANT_FLAGS).some((flag) => values.has(flag)))
      return (await import('../replay-signal.ts')).replaySignal(input, session);
    const [first = ''] = positionals;
    const isMany = positionals.length > 1 || (isFolder(first) && !isRun(first, values) && hasRegressions(first));
    if (values.isOn('bisect')) return (await import('../replay-bisect.ts')).bisect(input, session, runsOf(values));
    if (isMany) return (await import('../replay-many.ts')).replayMany(input, session, runsOf(values));
    const stored = openReproduction(first);
    if (stored === undefined) return replayRun(openRun(first, storeOf(values)), values, session);
    return replayPlan(await replayOfFile(first, stored, session), values, session);
  },
};

const runsOf = (values: Values): number | undefined => values.wholeNumber('runs', { low: 1, high: MAX_RUNS });

const isRun = (folder: string, values: Values): boolean =>
  unlessRefused(() => openRun(folder, storeOf(values))) !== undefined;

async function replayOfFile(file: string, stored: JsonObject, session: Session): Promise<Replay> {
  const { own, choice } = await loadTargetOfPlan(stored, file, session.io.cwd);
  const { plan, target } = await applicable(planIn(stored, file, own), file);
  if (choice !== undefined) session.warn(choice);
  const { hasVirtualTime } = kindOfRun(plan);
  const hasFinding =
    plan.reproduction === undefined && (stored.finding !== undefined || kindOfRun(plan).hasRealPrograms);
  const finding = hasFinding ? findingIn(stored, plan, file) : undefined;
  const [realFailure, seeded] = hasVirtualTime ? [undefined, finding] : [finding?.failure, undefined];
  return { plan, target, stored, realFailure, seeded, calls: seeded?.calls, again: replayLineOf(lastingPath(file)) };
}

async function replayRun(original: OpenedRun, values: Values, session: Session): Promise<number> {
  const { own, remark } = await loadTargetOfRun(original, session.io.cwd);
  const { plan: stored, target } = await applicable(planOfRun(original, own), original.path);
  // Reads the recorded history first, because a run without one cannot be compared.
  const recorded = original.historyText();
  writableStoreOf(values);
  const prepared = await prepareFabric(stored.fabric);
  if ('code' in prepared) return prepared.code;
  // Warns only here: if the command was repeated in namespaces, the inner command has already printed the warning.
  if (remark !== undefined) session.warn(remark);
  const plan = withFabric(stored, prepared.fabric);
  const again = plan.reproduction ? replayLineOf(original.path) : replayLineWithConfig(plan, values);
  const failure = storedFailure(original.results);
  const realFailure = kindOfRun(plan).hasVirtualTime || hasEpisodes(plan) ? undefined : failure;
  const seeded = failure && repeatsOnlyBySeed(plan) ? { failure } : undefined;
  const calls = wasCutShort(original.results) ? undefined : callsIn(original.results);
  return replayPlan(
    { plan, target, stored: original.plan, again, realFailure, seeded, calls, original: { ...original, recorded } },
    values,
    session,
  );
}

interface Replay extends Targeted {
  /** The plan as its file has it. */
  readonly stored: JsonObject;
  /** The command line that repeats the new run. */
  readonly again: string;
  /** Set if real processes have failed. */
  readonly realFailure?: Failure | undefined;
  /** Set if a simulated failure has no reproduction, as that of unchanged programs. */
  readonly seeded?: Pick<StoredFinding, 'failure' | 'hitRate'> | undefined;
  readonly calls?: Calls | undefined;
  /** The stored run, and the text of its history. */
  readonly original?: OpenedRun & { readonly recorded: string };
}

async function replayPlan(replay: Replay, values: Values, session: Session): Promise<number> {
  const { stored, original } = replay;
  const outputs = await CiOutputs.prepare(values, session);
  let compared: ComparedRun | undefined;
  let answered: readonly string[] = [];
  let sameCalls: boolean | undefined;
  const result = await runAgain(replay, values, session, (repeated) => {
    if (replay.calls && repeated.calls && !repeated.interrupted) sameCalls = areSameCalls(replay.calls, repeated.calls);
    answered = changedAnswers(original === undefined ? stored : original.results, repeated);
    const changes = [...changesBetween(stored, repeated), ...answered];
    compared = original && compareWith(original, repeated, changes, session);
  });
  const isNew = result.nearby?.foundBy !== undefined || (replay.realFailure ?? replay.seeded) !== undefined;
  const explain = async () => (isNew ? causeFinderOf(values, session).find(result, replay.target) : undefined);
  const changed = [...changesBetween(stored, result), ...answered];
  const changes = changed.map((text, at) => labelled(at === 0 ? 'Changed' : '', text, session));
  const ofCalls = sameCalls === undefined ? [] : [callsLine(sameCalls, session)];
  const remarks = [
    [...(compared ? [compared.text] : []), ...ofCalls, ...changes].join('\n'),
    compared?.difference ?? '',
  ].filter(Boolean);
  const { cause, standstill } = await printRun(result, { remarks, explain }, session);
  session.printJson({
    ...compared?.fields,
    ...(sameCalls !== undefined && { sameCalls }),
    ...result,
    ...(cause && causeFields(cause)),
    ...(standstill && { standstill }),
    ...(changed.length > 0 && { changed }),
  } as unknown as Json);
  await outputs.writeRun(result);
  return outputs.exitCode(exitCodeOf(result.valid));
}

const callsLine = (areSame: boolean, canvas: Canvas): string =>
  labelled(
    'Calls',
    areSame
      ? canvas.style.green('their hash is the stored one')
      : canvas.style.yellow('their hash differs from the stored one, so the seed has made another run'),
    canvas,
  );

/** `onRepeated` gets the run of the unchanged plan. The result is another run if a search near it has found one. */
async function runAgain(
  { plan, target, again, realFailure, seeded, calls }: Replay,
  values: Values,
  session: Session,
  onRepeated: (result: TestResult) => void,
): Promise<TestResult> {
  const { reproduction } = plan;
  const isExact = values.isOn('exact');
  const runs = runsOf(values);
  if (runs !== undefined && realFailure === undefined)
    throw new UserError('--runs is for a run of real processes that failed: leave it out');
  const replay = isExact && reproduction !== undefined ? `${again} --exact` : again;
  let progress = new Progress(session);
  // Each repetition of a real run gives the same warnings, which would push its steps off the screen.
  const warned = new Set<string>();
  const options = {
    store: writableStoreOf(values),
    replay,
    storedCalls: calls,
    jobs: jobsOf(values),
    signal: session.io.interrupted,
    warn(text: string): void {
      if (!warned.has(text)) session.warn(text);
      warned.add(text);
    },
    onStarting: startProgress(progress, session),
    onProgress: (at: RunProgress) => runProgress(progress)(at),
  };
  let done = 0;
  const onResult = ({ valid }: TestResult): void => {
    progress.end();
    done++;
    if (session.isVerbose) session.print(`Run ${done}: ${verdictWord(valid, session.style)}`);
    progress = new Progress(session);
  };
  return guardedRun({ plan, ...options }, async () => {
    const sought = reproduction ?? seeded;
    if (sought !== undefined) {
      let isSilent = session.io.bar === undefined && !session.isJson;
      const show = triesProgress(progress, session);
      const onSearch = (at: { runs: number; spent: number }): void => {
        // Without a terminal there is no progress bar, and no prompt that needs the last row.
        if (isSilent) session.io.stderr.write(`${SEARCHING}\n`);
        isSilent = false;
        show(at.runs === 0 ? 'trying all orders of its statements' : 'trying variations of the run', at);
      };
      const { failure, hitRate } = sought;
      return replayAndStore(
        { plan, failure, hitRate, calls },
        { ...options, target, isExact, onSearch, onRun: onRepeated },
      );
    }
    const repeats = { ...options, target, isExact, runs, onRun: onResult };
    const result = await (realFailure === undefined
      ? runAndReport(plan, options)
      : replayAndStore({ plan, failure: realFailure }, repeats));
    if (done > 0 && session.isVerbose) session.print('');
    onRepeated(result);
    return result;
  }).finally(() => progress.end());
}

interface ComparedRun {
  readonly fields: Compared & { readonly original: string };
  readonly text: string;
  readonly difference: string | undefined;
}

function compareWith(
  original: NonNullable<Replay['original']>,
  result: TestResult,
  changed: readonly string[],
  canvas: Canvas,
): ComparedRun {
  const repeated = result.run === null ? undefined : openRun(result.run);
  const fields = { ...compareLines(original.recorded, repeated?.historyText() ?? ''), original: original.path };
  const isRealTime = !kindOfRun(result.plan).hasVirtualTime;
  const cutShort = result.interrupted ? 'this replay' : wasCutShort(original.results) ? 'that run' : undefined;
  const difference = repeated && differenceIfReadable(original, repeated);
  return {
    fields,
    text: comparison({ ...fields, cutShort, isRealTime, changed, showsEvents: difference !== undefined }, canvas),
    difference: difference && differenceText(difference, canvas),
  };
}

/** Checks that the reproduction in a plan, if it has one, can be applied to the target. */
async function applicable(plan: TestPlan, file: string): Promise<Targeted> {
  const targeted = { plan, target: targetIn(plan) };
  if (plan.reproduction === undefined) return targeted;
  const { assertApplicable } = await import('../../search/applicable.ts');
  await assertApplicable(targeted, file);
  return targeted;
}

/** True if the run was killed (it has no results) or interrupted (its results say so). */
function wasCutShort(results: Json | undefined): boolean {
  return !(typeof results === 'object' && results !== null && 'interrupted' in results && !results.interrupted);
}

/** The result of comparing two histories. */
interface Compared {
  readonly identical: boolean;
  /** The first line that differs, counted from 1; null if the histories are identical. */
  readonly firstDifferentLine: number | null;
}

function compareLines(a: string, b: string): Compared {
  if (a === b) return { identical: true, firstDifferentLine: null };
  let same = 0;
  while (same < a.length && same < b.length && a[same] === b[same]) same++;
  return { identical: false, firstDifferentLine: a.slice(0, same).split('\n').length };
}

interface Comparison {
  readonly identical: boolean;
  readonly firstDifferentLine: number | null;
  /** The directory of the run that was replayed. */
  readonly original: string;
  /** True outside the simulation, where a repeated run never has the same history. */
  readonly isRealTime: boolean;
  /** The run that ended early, if one did. The histories then differ in length. */
  readonly cutShort: 'that run' | 'this replay' | undefined;
  /** The versions and files that differ from those of the original. */
  readonly changed?: readonly string[];
  /** The first different events follow. After a change they say more than a line of the history, which has no messages. */
  readonly showsEvents?: boolean;
}

export function comparison(compared: Comparison, canvas: Canvas): string {
  return [
    labelled('Replayed', textOf(compared, canvas), canvas),
    labelledPath('Original', compared.original, canvas),
  ].join('\n');
}

function textOf(
  { identical, firstDifferentLine, cutShort, isRealTime, changed = [], showsEvents }: Comparison,
  { style }: Canvas,
): string {
  const { green, yellow } = style;
  if (isRealTime) return 'the same plan; outside the simulation the timing, and so the history, differs between runs';
  if (identical) return green('the history is identical');
  const differs =
    showsEvents && changed.length > 0
      ? 'the history differs'
      : `the history differs from line ${number(firstDifferentLine ?? 1)} on`;
  if (cutShort !== undefined) return yellow(`${differs}: ${cutShort} was cut short`);
  return yellow(changed.length > 0 ? differs : `${differs}, although the recorded versions and hashes are the same`);
}
