/**
 * One blind search: the default campaign of a target, which knows nothing of the defect that it is to find. It tells
 * when the campaign failed first, and when the checkers of the history would have failed without any monitor.
 *
 * The campaign runs as it is until a monitor ends a run. That run is repeated without monitors, and so are all later
 * ones. Monitors only read, so these are the runs of a target that never had any.
 */
import type { Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { targetNamed } from '../../definitions/names.ts';
import { DEFAULTS, defaultsFor, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { replayLine } from '../../plan/replay-line.ts';
import { targetIn } from '../../plan/test.ts';
import { runTest } from '../../runner/run.ts';
import type { RunProgress } from '../../runner/run-options.ts';
import { outcomeOf, type PoolRunOptions, type RunOutcome } from '../../search/run-pool.ts';
import { CAMPAIGN_VERSION, type Campaign } from '../campaign.ts';
import { drawRun, entriesOf } from '../draws/index.ts';
import { driveCampaign } from '../drive.ts';
import { Journal } from '../journal.ts';

export interface SearchRequest {
  /** A built-in name, or the path of a user's file. */
  readonly target: string;
  /** Null if the defect is in the code that runs the search. */
  readonly bug: string | null;
  readonly seed: number;
  readonly maxRuns: number | null;
  /** For mechanical mutants: begins with a run without faults, and ends if that run fails or any code throws. */
  readonly isScreened: boolean;
}

/** The first run that showed the defect. */
export interface Sighting {
  /** Processor time from the start of the search to the verdict. */
  readonly ms: number;
  /** Counted from 1. */
  readonly run: number;
  readonly checker: string;
  readonly replay: string;
}

export interface Sightings {
  readonly withMonitors: Sighting | null;
  readonly byHistory: Sighting | null;
  /** The replay lines of runs that also fail without the defect. */
  readonly falseAlarms: readonly string[];
  /** The first error of the harness itself. The campaign goes on after it. */
  readonly error: string | null;
}

export const NO_SIGHTINGS: Sightings = { withMonitors: null, byHistory: null, falseAlarms: [], error: null };

/** `found`: the history showed the defect. `obvious`: the run without faults did. `missed`: a limit was reached. */
export const ENDINGS = ['found', 'missed', 'obvious', 'crashed', 'hung'] as const;

export interface SearchEnd {
  readonly ending: (typeof ENDINGS)[number];
  readonly because: string | null;
}

export interface SearchHost {
  /** An empty folder for the journal of the campaign. */
  readonly folder: string;
  /** The processor time of this search so far. */
  usedMs(): number;
  /** Takes time off `usedMs`. */
  refund(ms: number): void;
  /** Runs the plan with correct code. Must not add to `usedMs`. */
  passesWithoutDefect(plan: TestPlan): Promise<boolean>;
  onProgress(phase: RunProgress['phase']): void;
  onRunEnded(): void;
  onSightings(sightings: Sightings): void;
}

/** The campaign of `harness campaign --target T --bug B --seed N`. Throws UserError. */
export function blindCampaign(
  { target, bug, seed, maxRuns }: Omit<SearchRequest, 'isScreened'>,
  env?: string[],
): Campaign {
  const entries = entriesOf({ target: [target], ...(env && { env }), ...(bug !== null && { bug: [bug] }) }, () => '');
  if (entries.some((entry) => !kindOfRun(entry).hasVirtualTime)) {
    throw new UserError(`a blind search needs the simulation, which cannot run ${target}: leave out --blind`);
  }
  const shard = { index: 1, of: 1 };
  return { version: CAMPAIGN_VERSION, name: 'blind', seed, entries, minutes: null, runs: maxRuns, shard };
}

/** The plans of that campaign, by the numbers of its runs. Throws UserError. */
export function campaignPlans(request: Pick<SearchRequest, 'target' | 'bug' | 'seed'>): (run: number) => TestPlan {
  const campaign = blindCampaign({ ...request, maxRuns: null }, [DEFAULTS.env]);
  return (number) => drawRun(campaign, { lane: 'simulated', number }).plan;
}

/** Searches until the history shows the defect, or for `maxRuns` runs. The host has to enforce a time limit. */
export function searchBlind(request: SearchRequest, host: SearchHost): Promise<SearchEnd> {
  return new BlindSearch(request, host).complete();
}

const MONITORS = 'invariants';
/** These verdicts come from inside the nodes, or from what the environment counts. All others judge the history. */
const NOT_OF_HISTORY = [MONITORS, 'nodes', 'logs', 'assertions', 'limits'];
const OF_THROWN_ERRORS = ['nodes', 'exceptions'];
const MAX_FALSE_ALARMS = 5;
const PLAIN_RUN = { timeLimitSeconds: 2, failFast: true, seed: 1 };

class BlindSearch {
  readonly #request: SearchRequest;
  readonly #host: SearchHost;
  readonly #stop = new AbortController();
  #sightings = NO_SIGHTINGS;
  #end: SearchEnd = { ending: 'missed', because: null };
  #runs = 0;
  #hasNodeFailed = false;

  constructor(request: SearchRequest, host: SearchHost) {
    this.#request = request;
    this.#host = host;
  }

  async complete(): Promise<SearchEnd> {
    const campaign = blindCampaign(this.#request);
    if (this.#request.isScreened) await this.#screen();
    const { folder } = this.#host;
    const journal = Journal.create(folder, campaign);
    try {
      await driveCampaign({
        journal,
        pool: { jobs: 1, run: (plan, _signal, options) => this.#runOfCampaign(plan, options), close: async () => {} },
        store: folder,
        signal: this.#stop.signal,
        refused: new Set(),
        now: () => this.#host.usedMs(),
        onRecord: ({ outcome, cause }) => {
          if (outcome === 'crashed') this.#onError(cause?.because ?? outcome);
        },
      });
    } finally {
      journal.close();
    }
    return this.#end;
  }

  /** This run is not drawn, so the same mutants are obvious however campaigns draw. */
  async #screen(): Promise<void> {
    const { target } = this.#request;
    const plan = planOf({ ...defaultsFor(targetNamed(target)), ...PLAIN_RUN, target });
    const outcome = await this.#run(plan);
    if (outcome.valid !== false || !(await this.#isCausedByDefect(plan))) return;
    const thrown = thrownError(outcome);
    this.#finish(thrown === undefined ? 'obvious' : 'crashed', thrown ?? failedCheckers(outcome).join(', '));
  }

  async #runOfCampaign(plan: TestPlan, options: PoolRunOptions = {}): Promise<RunOutcome> {
    this.#runs++;
    try {
      if (this.#sightings.withMonitors === null) return await this.#runWithMonitors(plan, options);
      const outcome = await this.#runUnwatched(plan, options);
      if (historyChecker(outcome) !== undefined && (await this.#isCausedByDefect(plan))) {
        this.#judgeByHistory(plan, outcome);
      }
      return outcome;
    } finally {
      this.#host.onRunEnded();
    }
  }

  async #runWithMonitors(plan: TestPlan, options: PoolRunOptions): Promise<RunOutcome> {
    const startedMs = this.#host.usedMs();
    const outcome = await this.#run(plan, options);
    const failed = failedCheckers(outcome);
    const [checker] = failed;
    if (checker === undefined || !(await this.#isCausedByDefect(plan))) return outcome;
    const thrown = this.#request.isScreened ? thrownError(outcome) : undefined;
    if (thrown !== undefined) {
      this.#finish('crashed', thrown);
      return outcome;
    }
    this.#note({ withMonitors: this.#sighting(plan, checker) });
    if (!failed.includes(MONITORS) && historyChecker(outcome) !== undefined) return this.#judgeByHistory(plan, outcome);
    // A target without monitors would have made this run only once.
    this.#host.refund(this.#host.usedMs() - startedMs);
    return this.#judgeByHistory(plan, await this.#runUnwatched(plan, options));
  }

  #judgeByHistory(plan: TestPlan, outcome: RunOutcome): RunOutcome {
    const checker = historyChecker(outcome);
    if (checker === undefined) return outcome;
    // In a replay with --fail-fast, a monitor could end the run before its history shows the defect.
    this.#note({ byHistory: this.#sighting({ ...plan, failFast: false }, checker) });
    this.#finish('found', null);
    return outcome;
  }

  /** A node that throws or logs a defect also ends a run early. Once that has happened, all runs go to their end. */
  async #runUnwatched(plan: TestPlan, options: PoolRunOptions): Promise<RunOutcome> {
    const startedMs = this.#host.usedMs();
    const failFast = plan.failFast && !this.#hasNodeFailed;
    const outcome = await this.#run({ ...plan, failFast }, { ...options, target: withoutMonitors(targetIn(plan)) });
    if (!failFast || outcome.valid !== false || historyChecker(outcome) !== undefined) return outcome;
    this.#hasNodeFailed = true;
    this.#host.refund(this.#host.usedMs() - startedMs);
    return this.#runUnwatched(plan, options);
  }

  async #run(plan: TestPlan, options: PoolRunOptions = {}): Promise<RunOutcome> {
    const onProgress = ({ phase }: RunProgress): void => this.#host.onProgress(phase);
    return outcomeOf(await runTest(plan, { ...options, store: null, onProgress }));
  }

  async #isCausedByDefect(plan: TestPlan): Promise<boolean> {
    const correct = { ...plan, bug: null };
    if (await this.#host.passesWithoutDefect(correct)) return true;
    this.#note({ falseAlarms: [...this.#sightings.falseAlarms, replayLine(correct)].slice(0, MAX_FALSE_ALARMS) });
    return false;
  }

  #onError(because: string): void {
    if (this.#request.isScreened && this.#sightings.withMonitors === null) this.#finish('crashed', because);
    else if (this.#sightings.error === null) this.#note({ error: because });
  }

  #sighting(plan: TestPlan, checker: string): Sighting {
    return { ms: Math.round(this.#host.usedMs()), run: this.#runs, checker, replay: replayLine(plan) };
  }

  #note(change: Partial<Sightings>): void {
    this.#sightings = { ...this.#sightings, ...change };
    this.#host.onSightings(this.#sightings);
  }

  #finish(ending: SearchEnd['ending'], because: string | null): void {
    this.#end = { ending, because };
    this.#stop.abort();
  }
}

/** Also switches off the invariants that the nodes state. */
export function withoutMonitors(target: Target): Target {
  return {
    ...target,
    run(options) {
      const program = target.run(options);
      if (program.kind !== 'program') return program;
      const { monitor: _monitor, ...unwatched } = program;
      return { ...unwatched, start: ({ invariant: _invariant, ...runtime }) => program.start(runtime) };
    },
  };
}

const failedCheckers = ({ problems }: RunOutcome): readonly string[] =>
  Object.keys(problems).filter((name) => problems[name]?.valid === false);

const historyChecker = (outcome: RunOutcome): string | undefined =>
  failedCheckers(outcome).find((name) => !NOT_OF_HISTORY.includes(name));

/** The error, if code threw and nothing else was found. That the cluster then serves nobody is only a consequence. */
function thrownError(outcome: RunOutcome): string | undefined {
  const failed = failedCheckers(outcome).filter((name) => name !== 'liveness');
  const [first] = failed;
  if (first === undefined || !failed.every((name) => OF_THROWN_ERRORS.includes(name))) return undefined;
  return outcome.problems[first]?.because;
}
