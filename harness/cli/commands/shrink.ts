/**
 * `harness shrink`: reduces a failing run of the simulation to the smallest run that still fails in the same way, writes
 * it as a reproduction into the folder of the run, and tells why it fails. A run of real processes only loses
 * nemeses and time.
 */

import { dirname, resolve } from 'node:path';
import { failedIn } from '../../../histories/episodes.ts';
import { type OpenedRun, openRun } from '../../../histories/index.ts';
import { reproductionPath } from '../../../histories/runs/opened-run.ts';
import { explainRun } from '../../actions/explain.ts';
import { addReport, runAndReport } from '../../actions/test.ts';
import { type ShrunkFile, shrinkToFile, storeSeededFile } from '../../campaign/bugs/seeded-file.ts';
import { UserError, unlessRefused, warnIfRefused } from '../../core/errors.ts';
import { unknownName } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import { objectOf } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { causeFields } from '../../explain/cause/steps.ts';
import { type CauseSearch, EFFORT_TIME, shrinkCommand } from '../../explain/cause-search.ts';
import { storedFailure, storedPlace } from '../../explain/stored-failure.ts';
import { toldVerdicts } from '../../explain/stored-verdicts.ts';
import { repeatsOnlyBySeed, type TestPlan, withFabric } from '../../plan/plan.ts';
import { planOfRun, replayLineOf } from '../../plan/stored-plan.ts';
import { loadTargetOfRun } from '../../plan/target-file.ts';
import { targetIn } from '../../plan/test.ts';
import { causeText } from '../../report/cause.ts';
import { paragraph } from '../../report/layout.ts';
import { realShrinkReport, seededShrinkReport, shrinkParts, shrinkReport } from '../../report/reproduction.ts';
import { leftOut } from '../../report/screen.ts';
import { callsIn } from '../../runner/replay/calls.ts';
import { START } from '../../runner/result.ts';
import { runTest } from '../../runner/run.ts';
import { MOST_PLANS, shrinkRealRun } from '../../search/real-runs.ts';
import { CONFIG_FLAGS, type Command, OUTPUT_FLAGS, type Session, STORE_FLAG, VERBOSE_FLAG } from '../command.ts';
import type { Values } from '../config.ts';
import { searchContextOf } from '../explaining.ts';
import { prepareFabric } from '../fabric.ts';
import { EXIT } from '../io.ts';
import { storeOf, writableStoreOf } from '../output-file.ts';
import { replayLineWithConfig } from '../plan-flags.ts';
import { printScreen } from '../print-result.ts';

const DEFAULT_EFFORT = 12;
const MAX_EFFORT = 1_000;
const DEFAULT_RUNS = 3;
const MAX_RUNS = 1_000;
/** The result needs the rest of the screen. */
const ROWS_OF_RUNS = 12;

export const shrink: Command = {
  name: 'shrink',
  summary: 'Reduce a failing run to a small one that still fails',
  positional: {
    name: 'run',
    describe: 'Run directory, its path in the store, or "latest"',
    ifMissing: 'harness shrink needs a run: name a run directory or "latest"',
  },
  flags: {
    checker: {
      group: 'Shrinking:',
      describe: 'Checker that must still fail; default: the first one that found the run invalid',
      isConfigurable: false,
    },
    effort: {
      group: 'Shrinking:',
      describe: `Limit in millions of simulated events; ${EFFORT_TIME}`,
      fallback: DEFAULT_EFFORT,
    },
    runs: {
      group: 'Shrinking:',
      describe: `With real processes: how often to run each smaller plan; the whole search makes at most ${MOST_PLANS} times this many runs`,
      fallback: DEFAULT_RUNS,
      isConfigurable: false,
    },
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...VERBOSE_FLAG,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['latest', 'Shrink the newest run'],
    ['latest --checker linearizable', 'Choose the checker if several failed'],
    ['latest --effort 50', 'Search longer'],
  ],
  async run({ positional = '', values }, session) {
    const effort = values.wholeNumber('effort', { low: 1, high: MAX_EFFORT }) ?? DEFAULT_EFFORT;
    const run = openRun(positional, storeOf(values));
    const { own, remark } = await loadTargetOfRun(run, session.io.cwd);
    const plan = planOfRun(run, own);
    refuseUnknownChecker(run.results, values.text('checker'));
    if (storedFailure(run.results)?.checker === START) {
      throw new UserError(`${run.path} failed before its first operation, so there is nothing to shrink: replay it`);
    }
    const isRandom = !kindOfRun(plan).hasVirtualTime && failedIn(run.history().history) === undefined;
    if (isRandom) return shrinkRealProcesses({ run, plan, remark }, values, session);
    if (values.text('runs') !== undefined)
      throw new UserError('--runs is for real processes under random load: use --effort');
    if (remark !== undefined) session.warn(remark);
    const failed = { run, plan, target: targetIn(plan), checker: values.text('checker') };
    if (repeatsOnlyBySeed(plan))
      return shrinkUnchangedPrograms({ ...failed, effort, shrinks: 'always' }, values, session);
    const longer = `Search longer: ${shrinkCommand(failed)} --effort ${Math.min(4 * effort, MAX_EFFORT)}`;
    const goOn = effort < MAX_EFFORT ? longer : 'Try another seed.';
    const { shrunk, cause, doubt } = await explainRun(
      { ...failed, effort, goOn, shrinks: 'always' },
      searchContextOf(session),
    );
    if (shrunk === undefined) return reportNoFailure(session, run.path);
    // The report of shrinking says if it has not finished.
    if (cause === undefined && doubt !== undefined) session.warn(doubt);
    const file = reproductionPath(run.path, storedPlace(run.results, shrunk.plan.reproduction.failure));
    const replay = replayLineOf(file);
    const story = cause === undefined ? [] : [causeText(cause, session)];
    if (!session.isVerbose) printScreen(shrinkParts(shrunk, { replay, cause }, session), session);
    else session.print([shrinkReport(shrunk, { file, replay }, session), ...story].join('\n\n'));
    session.printJson({ ...shrunk, ...(cause && causeFields(cause)), file, replay } as unknown as Json);
    return EXIT.valid;
  },
};

async function shrinkUnchangedPrograms(search: CauseSearch, values: Values, session: Session): Promise<number> {
  const shrunk = await shrinkToFile(search, searchContextOf(session));
  if (shrunk === undefined) return reportNoFailure(session, search.run.path);
  const { plan, before, after, runs, cutShort, interrupted, calls, hitRate, file } = shrunk;
  const replay = replayLineOf(file);
  const run = await storeShorterRun(shrunk, search, values, session);
  session.print(seededShrinkReport(search.plan, { ...shrunk, replay, run }, session));
  session.printJson({
    plan,
    before,
    after,
    runs,
    cutShort,
    interrupted,
    calls,
    hitRate,
    stalledThread: shrunk.stalledThread,
    lastStall: shrunk.lastStall,
    file,
    run,
    replay,
  } as unknown as Json);
  return EXIT.valid;
}

/**
 * The shorter run has another seed or other options, so it gets its own folder, which `latest` then names. That folder has
 * the reproduction, too. Null if the original run stays the one to read.
 */
async function storeShorterRun(shrunk: ShrunkFile, search: CauseSearch, values: Values, session: Session) {
  const { plan, calls, interrupted } = shrunk;
  if (interrupted || calls?.isExact === false || calls?.hash === callsIn(search.run.results)?.hash) return null;
  const warn = (text: string): void => session.warn(text);
  const { path } = search.run;
  // A run that was named by its path may be in another store, which then also gets this one.
  const own = values.has('store') ? undefined : dirname(dirname(resolve(path)));
  const isInStore = own !== undefined && own !== resolve(storeOf(values)) && hasRuns(own);
  const store = isInStore ? own : warnIfRefused(() => writableStoreOf(values), warn);
  if (store === undefined) return null;
  const replay = replayLineWithConfig(plan, values);
  const { run } = await runAndReport(plan, { store, warn, replay, signal: session.io.interrupted });
  if (run !== null) storeSeededFile(reproductionPath(run, 0), shrunk, search);
  return run;
}

const hasRuns = (store: string): boolean => unlessRefused(() => openRun('latest', store)) !== undefined;

async function shrinkRealProcesses(
  { run, plan, remark }: { readonly run: OpenedRun; readonly plan: TestPlan; readonly remark: string | undefined },
  values: Values,
  session: Session,
): Promise<number> {
  const runs = values.wholeNumber('runs', { low: 1, high: MAX_RUNS }) ?? DEFAULT_RUNS;
  const checker = values.text('checker');
  const failure = storedFailure(run.results, checker);
  if (failure === undefined)
    throw new UserError(
      `${run.path}: ${checker ?? 'the checkers'} found no violation in this run: name one that failed`,
    );
  const stored = { store: writableStoreOf(values), warn: (text: string) => session.warn(text) };
  const prepared = await prepareFabric(plan.fabric);
  if ('code' in prepared) return prepared.code;
  if (remark !== undefined) session.warn(remark);
  const signal = session.io.interrupted;
  session.print(`Trying each smaller plan up to ${runs} times, in at most ${MOST_PLANS * runs} runs.\n`);
  const trial = objectOf(objectOf(objectOf(run.results).tested).trials).failedIn;
  let isListed = true;
  const shrunk = await shrinkRealRun(
    {
      plan: withFabric(plan, prepared.fabric),
      target: targetIn(plan),
      failure,
      trial: typeof trial === 'string' ? trial : undefined,
    },
    {
      runs,
      signal,
      ...stored,
      async run(smaller) {
        const result = await runTest(smaller, { ...stored, signal, replay: replayLineWithConfig(smaller, values) });
        const outcome = result.valid === false ? 'fails' : result.valid === true ? 'passes' : 'is unknown';
        if (isListed)
          session.print(
            paragraph(`${smaller.timeLimitSeconds} s with ${smaller.nemesis} ${outcome}`, session.width, 2),
          );
        if (isListed && !session.isVerbose && session.rowsUsed() >= ROWS_OF_RUNS) {
          session.print(leftOut('further runs are', session));
          isListed = false;
        }
        return result;
      },
    },
  );
  const { smallest, ...counts } = shrunk;
  if (smallest?.run) await addReport(smallest.run, stored.warn);
  session.print(`\n${realShrinkReport(plan, shrunk, session)}`);
  const { plan: smaller = null, run: path = null, replay = null } = smallest ?? {};
  session.printJson({ plan: smaller, ...counts, run: path, replay } as unknown as Json);
  return smallest === undefined ? EXIT.unknown : EXIT.valid;
}

/** Checks the name against the stored results, before the run is repeated. */
function refuseUnknownChecker(results: Json | undefined, asked: string | undefined): void {
  if (asked === undefined || typeof results !== 'object' || results === null || !('checkers' in results)) return;
  const known = toldVerdicts(results).map(({ checker }) => checker);
  if (!known.includes(asked)) throw unknownName('checker', asked, known);
}

function reportNoFailure(session: Session, path: string): number {
  const why = session.io.interrupted.aborted
    ? 'interrupted; nothing was written'
    : 'this run did not fail when it was repeated: it was valid, or the code has changed since';
  session.print(`${path}: ${why}`);
  session.printJson({ error: `${path}: ${why}` });
  return EXIT.unknown;
}
