/**
 * Searches a target for bugs inside a test runner: `await expectValid(search(target, { seconds: 30 }))`. The runs are
 * those of the default campaign. Unlike a campaign, it ends at the first violation and keeps no journal.
 */

import { parseNemeses } from '../../nemesis/index.ts';
import { TRIALS } from '../../nemesis/scenarios/trials.ts';
import type { AnyDefinition } from '../../targets/definition.ts';
import { addReport } from '../actions/test.ts';
import { wantedNemeses, withWantedNames } from '../campaign/checklists.ts';
import type { DrawnPlan } from '../campaign/draws/index.ts';
import { FixedDraws } from '../campaign/draws/index.ts';
import type { Entry } from '../campaign/entry.ts';
import { RealLane, type RealLaneOptions, type RealTask } from '../campaign/real-lane.ts';
import { type Outcome, outcomeOf, plannedTrialsOf } from '../campaign/record.ts';
import { type TrialsOfRun, unplayedTrials } from '../campaign/trial-order.ts';
import { UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { count } from '../core/wording.ts';
import { nemesesOf } from '../definitions/names.ts';
import { partText } from '../report/campaign/parts.ts';
import { allowing } from '../runner/isolation.ts';
import type { TestResult } from '../runner/result.ts';
import { warnByNode } from '../runner/run.ts';
import { trialsAndWarningsIn } from '../runner/trials/trial-counts.ts';
import { checklistOf, withDoubt } from '../runner/verdict/checklist.ts';
import { type Checklist, type Decision, decide } from '../runner/verdict/decide.ts';
import type { Demands, Part } from '../runner/verdict/parts.ts';
import { type EngineOptions, type Finished, outcomeOrThrow, runMany } from '../search/engine.ts';
import type { UnstoredRun } from '../search/kept-runs.ts';
import { outcomeWithAnyVictim, runPool } from '../search/run-pool.ts';
import { carriedBy, carrying } from './carried-target.ts';
import {
  aborted,
  OPTIONS,
  RENAMED,
  refuseObjectOnRealNodes,
  refuseUnknownOptions,
  refuseUnlessCounts,
  resultOf,
  storedIfNotValid,
  type TestOptions,
  targetFrom,
} from './library.ts';

/** An option of `run` that is given is the same in all runs. The others vary. */
export interface SearchOptions extends Omit<TestOptions, 'seeds'> {
  /** No run begins after this time. The timeout of the test must leave room for the last run, and for shrinking. */
  readonly seconds?: number;
  /** The maximum number of runs. With it, a search does the same on every machine. */
  readonly runs?: number;
  /** Determines the plans of all runs. Default: 1. */
  readonly seed?: number;
}

/** What `search` returns: the result of one run, and the number of runs. */
export interface SearchResult extends TestResult {
  /** How many runs were made, and how many of them were valid. */
  readonly searched: { readonly runs: number; readonly valid: number };
  /** What some or all runs have not judged. */
  readonly parts?: readonly Part[];
}

const KNOWN = {
  known: [...OPTIONS.filter((name) => name !== 'seeds'), 'runs', 'seconds'].sort(),
  renamed: new Map([...RENAMED, ['testCount', 'runs'], ['seeds', 'runs'], ['minutes', 'seconds']]),
};

/**
 * Runs a target with varied clusters, loads and faults, on all cores. Resolves with the first invalid run, or else with
 * the first unknown one; both are stored. Otherwise it resolves with the last valid run. As in a campaign, the result
 * is unknown if a run could not decide, if a part that was really tried was never judged, or if `signal` ended the search
 * before `seconds` or `runs` did. Rejects as `run` does.
 */
export async function search(target: AnyDefinition | string, options: SearchOptions): Promise<SearchResult> {
  const { seconds, runs, seed = 1, bug, store = './store', jobs, signal, ...fixed } = checked(options);
  const definedTarget = await targetFrom(target);
  const draws = new FixedDraws(definedTarget, { ...fixed, bug: bug === undefined ? [] : [bug] }, { runs });
  const [first] = draws.plans(seed);
  if (first === undefined) throw new Error('no plan was drawn');
  refuseObjectOnRealNodes(definedTarget, first);
  const storing = { store, target: definedTarget, signal: signal ?? new AbortController().signal };
  const pool = runPool(jobs);
  const named = fixed.nemesis === undefined ? undefined : parseNemeses(first.nemesis, nemesesOf(definedTarget));
  const searched = new SearchedRuns(
    draws.entry,
    named?.map(({ name }) => name),
  );
  const found = new AbortController();
  let unstored: UnstoredRun | undefined;
  const add = (finished: Finished<DrawnPlan>): void => {
    const judged = outcomeOrThrow(finished);
    const outcome = fixed.nemesis === undefined ? outcomeWithAnyVictim(judged) : judged;
    searched.add(resultOf(finished.task.plan, outcome), outcomeOf(outcome));
    if (fixed.nemesis === undefined && finished.task.profile.trials)
      searched.addTrials({ ...trialsAndWarningsIn([outcome]), plannedTrials: plannedTrialsOf(finished.task) });
    unstored ??= outcome.unstored;
    if (outcome.valid === false) found.abort();
  };
  // A nemesis that the user has named is never left out.
  const nemeses = fixed.nemesis === undefined ? draws.entry.nemeses : [];
  function* tasks(): Generator<RealTask & DrawnPlan> {
    for (const run of draws.runs(seed)) {
      const plan = carrying(run.plan, definedTarget);
      const options = { keepsResult: true, target: carriedBy(plan) };
      yield { ...run, plan, options, nemeses, drawn: { ...run, entry: 0 } };
    }
  }
  const timeMs = seconds === undefined ? undefined : seconds * 1_000;
  const limits = { count: runs, timeMs, signal: AbortSignal.any([storing.signal, found.signal]) };
  try {
    if (!kindOfRun(first).hasVirtualTime)
      await allowing(fixed, () => runInRealTime(tasks(), { ...storing, ...limits, jobs: pool.jobs }, add));
    else {
      for await (const finished of runMany(tasks(), { pool, ...limits })) {
        add(finished);
        if (found.signal.aborted) break;
      }
    }
  } finally {
    await pool.close();
  }
  const { valid, parts, shown } = searched.conclude();
  const { counts } = searched;
  const isAborted = storing.signal.aborted && valid !== false && counts.runs !== runs;
  if (shown === undefined || isAborted) {
    const when = shown === undefined ? 'before a run had ended' : `after ${count(counts.runs, 'runs')}`;
    const result = await aborted(shown ?? carrying(first, definedTarget), `The search was aborted ${when}.`);
    return { ...result, searched: counts, parts };
  }
  const stored = { ...(await storedIfNotValid(shown, storing, unstored)), searched: counts, parts };
  const unjudged = parts.filter(({ state }) => state === 'not judged');
  return stored.valid === valid ? stored : withDoubt(stored, 'search', unjudged.map(partText).join(' '));
}

function runInRealTime<T extends RealTask>(
  tasks: Iterable<T>,
  options: RealLaneOptions & Pick<EngineOptions, 'count' | 'timeMs'>,
  add: (finished: Finished<T>) => void,
): Promise<void> {
  const { count: most = Number.POSITIVE_INFINITY, timeMs = Number.POSITIVE_INFINITY } = options;
  const endMs = performance.now() + timeMs;
  let taken = 0;
  function* counted(): Generator<T> {
    for (const task of tasks) {
      if (++taken > most) return;
      yield task;
    }
  }
  return new RealLane({ ...options, onImpossible: (_, because) => warnByNode(because) }).run(counted(), {
    mayBegin: () => taken === 1 || performance.now() < endMs,
    async onFinished(finished) {
      add(finished);
      const run = finished.task.stored?.run ?? null;
      if (run !== null) await addReport(run, warnByNode);
    },
  });
}

function checked(options: SearchOptions = {}): SearchOptions {
  refuseUnknownOptions('search', options, KNOWN);
  const { seconds, runs, jobs, seed = 0 } = options;
  refuseUnlessCounts({ runs, jobs });
  if (!Number.isSafeInteger(seed) || seed < 0) throw new UserError(`seed must be a whole number from 0, got ${seed}`);
  if (seconds !== undefined && !(Number.isFinite(seconds) && seconds > 0)) {
    throw new UserError(`seconds must be a number above 0, got ${seconds}`);
  }
  if (seconds === undefined && runs === undefined) {
    throw new UserError('search() needs a limit: add seconds or runs, such as { seconds: 30 }');
  }
  const { target: _replaced, ...rest }: SearchOptions & { readonly target?: unknown } = options;
  return rest;
}

const MOST_INCOMPLETE = 200;

/** The runs of a search, of which one stands for its verdict. */
class SearchedRuns {
  readonly counts = { runs: 0, valid: 0 };
  readonly #demands: Demands;
  readonly #lists: Checklist[] = [];
  readonly #trials: TrialsOfRun[] = [];
  /** The last valid run, and the first of each other outcome. */
  readonly #byOutcome = new Map<Outcome, TestResult>();
  /** The first runs that have not judged all, by their numbers. */
  readonly #incomplete = new Map<number | null, TestResult>();

  constructor(entry: Entry, named: readonly string[] | undefined) {
    this.#demands = {
      workloads: entry.workloads,
      nemeses: named ?? wantedNemeses(entry),
      needsEffects: named === undefined ? 'nowhere' : 'in each workload',
      needsCompleteRun: 'with faults',
      hasRealPrograms: kindOfRun(entry).hasRealPrograms,
    };
  }

  add(result: TestResult, outcome: Outcome): void {
    const drawn = { entry: 0, number: this.counts.runs++, workload: result.plan.workload };
    this.#lists.push({ role: 'drawn', items: withWantedNames(checklistOf(result), this.#demands.nemeses), drawn });
    if (outcome === 'valid') this.counts.valid++;
    if (outcome === 'idle' && this.#incomplete.size < MOST_INCOMPLETE) this.#incomplete.set(drawn.number, result);
    if (outcome === 'valid' || !this.#byOutcome.has(outcome)) this.#byOutcome.set(outcome, result);
  }

  addTrials(run: TrialsOfRun): void {
    this.#trials.push(run);
  }

  conclude(): Decision & { readonly shown: TestResult | undefined } {
    const decision = decide(this.#lists, [this.#demands]);
    const unjudged = decision.parts.find(({ state }) => state === 'not judged');
    const [invalid, unknown, valid, idle] = (['invalid', 'unknown', 'valid', 'idle'] as const).map((one) =>
      this.#byOutcome.get(one),
    );
    const because = 'The search ended before this trial: raise seconds, or give runs.';
    const untried = unplayedTrials(this.#trials).map((trial): Part => {
      return { kind: 'nemesis', name: `${TRIALS}:${trial}`, entry: 0, state: 'not tried', runs: 0, because, run: null };
    });
    const shown = invalid ?? unknown ?? this.#incomplete.get(unjudged?.run ?? null) ?? valid ?? idle;
    return { ...decision, parts: [...decision.parts, ...untried], shown };
  }
}
