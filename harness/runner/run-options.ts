/** Options that a run takes beside its plan, and what it reports while it runs. */
import type { LinearizableOptions } from '../../checkers/index.ts';
import type { Op } from '../../histories/op.ts';
import type { Target } from '../../targets/target.ts';
import type { Breakpoint, CallTrace, ClusterObserver, DeployRequest, RunStep } from '../environments/environment.ts';
import type { Calls } from './replay/calls.ts';

export interface FirstRun {
  /** The seed of the test. */
  readonly seed: number;
  /** The nemesis of the test. */
  readonly nemesis: string;
  /** The folders of the earlier runs of the test that stay in the store, because they could not decide. */
  readonly keptRuns: readonly string[];
}

/** The options of `runTest`. */
export interface RunOptions {
  /** The folder of recorded runs; null stores nothing. */
  readonly store: string | null;
  /** The target as an object. Needed only if it has neither a built-in name nor a file that the plan names. */
  readonly target?: Target | undefined;
  /** An abort ends the run early: it heals the faults, stores the history, and is unknown unless that has a violation. */
  readonly signal?: AbortSignal;
  /** @internal A valid run gets no results.json, because more has to pass. The caller stores the verdict afterwards. */
  readonly holdsBackValid?: boolean | undefined;
  /** @internal For a later run of a test. Until the test has ended, `keptRuns` has all of its earlier runs. */
  readonly firstRun?: FirstRun | undefined;
  /** For runs of a search. An abort ends a simulated run at once, without healing: the run rejects with the reason. */
  readonly abandon?: AbortSignal | undefined;
  /** The command line that repeats the run, if the plan alone does not determine it. */
  readonly replay?: string;
  /** Replaces the observer that writes messages and node states to the store. */
  readonly observer?: ClusterObserver;
  readonly console?: DeployRequest['console'];
  /** Stops the run in the code of a node, until a debugger lets it go on. */
  readonly breakpoint?: Breakpoint;
  /**
   * The run is one of many in a search. If it fails in threads that were used before, it is not repeated in new ones:
   * the caller confirms what it has found.
   */
  readonly isTrial?: boolean;
  /** @internal The run only takes a closer look at a failure that new threads have shown, so used threads will do. */
  readonly isCloserLook?: boolean | undefined;
  /** Receives each entry of the history when it is recorded, with secrets hidden. */
  onOp?(op: Op): void;
  /** Receives the whole history before it is judged, with secrets hidden. */
  onHistory?(history: readonly Op[]): void;
  /** @internal Receives the statements and answers of real processes in a run with episodes. */
  readonly onTraffic?: DeployRequest['onTraffic'];
  /** @internal */
  readonly onPlace?: DeployRequest['onPlace'];
  /** @internal Texts for which a line of a log counts as a situation, because an acceptance names them. */
  readonly watchedLogs?: readonly string[] | undefined;
  /** @internal A value of `Date.now()` at which the load of a run with trials ends. */
  readonly endsTrialsAt?: number | undefined;
  /** @internal Those of a failure that this run repeats with the same programs. Other calls show that it is not exact. */
  readonly firstCalls?: Calls | undefined;
  /** @internal The same from a file. The programs may have been built again since. */
  readonly storedCalls?: Calls | undefined;
  /** @internal */
  readonly signals?: DeployRequest['signals'];
  /** @internal */
  readonly listing?: DeployRequest['listing'];
  /** @internal */
  readonly snapshot?: DeployRequest['snapshot'];
  /** @internal Receives each line of a log. Secrets are not hidden. */
  readonly onLog?: DeployRequest['log'];
  /** Limits which checkers judge the run, and how much they may cost. */
  readonly judging?: CheckingOptions;
  onProgress?(progress: RunProgress): void;
  /** @internal Called once a second of real time while simulated services start. */
  onStarting?(progress: StartProgress): void;
  /** Reports problems that do not change the verdict, such as a full disk. */
  warn?(text: string): void;
  /** Called when a slow part of the deployment begins. */
  readonly onStep?: OnStep;
}

/** The default of `warn`. */
export const warnByNode = (text: string): void => process.emitWarning(text);

export interface LiveOptions extends RunOptions, Pick<DeployRequest, 'onThreadReuse' | 'inTurn' | 'folders' | 'traps'> {
  /** @internal Asked when the cluster has stopped. If so, the run ends with `NodesHaveMet`, and nothing of it is stored. */
  isReplaced?(): boolean;
  /** @internal Called when the cluster has stopped. */
  onCalls?(calls: CallTrace): void;
  /** Ignores `failFast` of the plan. */
  readonly runsToEnd?: boolean;
  /** The same plan has failed in lockstep processes that were used before. */
  readonly unconfirmed?: { readonly because: string; readonly attempt: number };
}

/** How far a run has come. */
export interface RunProgress {
  readonly phase: 'running' | 'healing' | 'recovering' | 'checking';
  /** Time on the run's own clock, which is virtual in the simulation. */
  readonly nowSeconds: number;
  readonly totalSeconds: number;
  readonly operations: number;
  /** In a run with episodes: the share of them that it has made, from 0 to 1. The times then say nothing. */
  readonly spent?: number;
  /** @internal The run has failed, and is replayed to compare its calls. */
  readonly isReplay?: true;
}

/** @internal */
export interface StartProgress {
  readonly realSeconds: number;
  readonly simulatedSeconds: number;
  /** The simulated time after which the start fails. Named services can take longer, because each has its own. */
  readonly limitSeconds: number;
  readonly logFolder: string | undefined;
}

/** A part of the deployment that may take long, such as pulling an image. */
export interface DeploymentStep {
  readonly title: string;
  readonly ms: number;
}

/** Called when a step begins; `done` settles when it ends. */
export type OnStep = (title: string, done: Promise<void>) => void;

/** Reports the steps of a deployment as they begin, for progress, and measures them, for the summary. */
export class DeploymentSteps {
  /** In the order in which they ended. Steps that failed are not included. */
  readonly finished: DeploymentStep[] = [];
  readonly #onStep: OnStep | undefined;

  constructor(onStep?: OnStep) {
    this.#onStep = onStep;
  }

  readonly step: RunStep = async (title, work) => {
    const startedAt = performance.now();
    const done = work();
    this.#onStep?.(
      title,
      done.then(() => undefined),
    );
    const result = await done;
    this.finished.push({ title, ms: performance.now() - startedAt });
    return result;
  };
}

export interface CheckingOptions extends LinearizableOptions {
  /** Runs only this checker, and keeps the verdicts of the cluster. The other checkers may take long. */
  readonly only?: string | undefined;
  /** @internal If that checker finds a violation, the others run, too. */
  readonly thenAll?: boolean;
}

/** What all runs of a search share. */
export interface Trying {
  readonly target: Target;
  /** @internal See `closerLook`. */
  readonly isCloserLook?: boolean | undefined;
  /** Ends the search early. */
  readonly signal?: AbortSignal | undefined;
}
