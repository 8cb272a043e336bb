/**
 * Runs the searches of the core on one history until one of them decides it. Several searches take turns, each in its own
 * instance, so that none begins again. Turns are measured in counted work, so every machine gets the same result.
 */
import { outOfRange } from '../out-of-range.ts';
import type { CoreHistory, CoreSearch, CoreStatus, HashSeeds, SearchName, Transition } from './core.ts';
import { type Limits, TimeIsUp, type Work } from './limits.ts';
import { StatesExhausted } from './model-error.ts';

export interface SearchOptions {
  /** The most promising one first. */
  readonly searches: readonly SearchName[];
  readonly rules: number;
  readonly initial: number;
  readonly transition: Transition;
  readonly limits: Limits;
  readonly memoryLimitBytes: number;
  /** The number of configurations to visit before the end is `out-of-budget`. */
  readonly budget: number;
  readonly seeds: HashSeeds;
  readonly onConfigurations: (explored: number) => void;
}

type End = Exclude<CoreStatus, 'continue'> | 'out-of-budget' | { readonly reason: string };

interface Runner {
  readonly search: SearchName;
  readonly core: CoreSearch;
  /** Its work so far, with a discount for the turns in which it led. */
  charged: number;
}

export interface Finish {
  readonly end: End;
  /** The search that decided, or that came furthest. Undefined if the history does not fit into the memory. */
  readonly by: Pick<Runner, 'search' | 'core'> | undefined;
}

/** A step of `wgl` looks at one entry of the history, one of `lazy` makes a choice, and one of `jit` ranks all choices. */
const STEPS_ALONE: { readonly [name in SearchName]: number } = { wgl: 200_000, jit: 20_000, lazy: 20_000 };
const STEPS_PER_TURN: typeof STEPS_ALONE = { wgl: 5_000, jit: 200, lazy: 1_000 };
/** The first search decides most histories within this work, and then no other instance is needed. */
const HEAD_START = 300_000;
const HEAD_START_PER_OPERATION = 1_000;
/** The search that has come furthest gets this many times the work of each other one. */
const LEADER_SHARE = 8;

export function* searchInTurns(core: CoreSearch, history: CoreHistory, options: SearchOptions): Work<Finish> {
  const { searches } = options;
  const turns = new Turns(core, history, options);
  let finish = turns.run();
  while (finish === undefined) {
    yield;
    finish = turns.run();
  }
  options.onConfigurations(turns.configurations);
  // Each search had only a share of the memory.
  if (searches.length > 1 && !turns.areStatesExhausted)
    for (const search of searches)
      if (finish.end === 'out-of-memory')
        finish = yield* searchInTurns(core, history, { ...options, searches: [search] });
  return finish;
}

class Turns {
  configurations = 0;
  areStatesExhausted = false;
  readonly #history: CoreHistory;
  readonly #options: SearchOptions;
  readonly #waiting: SearchName[];
  readonly #runners: Runner[] = [];

  constructor(core: CoreSearch, history: CoreHistory, options: SearchOptions) {
    this.#history = history;
    this.#options = options;
    this.#waiting = options.searches.slice(1);
    this.#start(options.searches[0] ?? outOfRange(), core, 0);
  }

  /** Returns undefined when it is time to let the event loop run. */
  run(): Finish | undefined {
    const { limits, budget } = this.#options;
    const runners = this.#runners;
    if (runners.length === 0) return { end: 'out-of-memory', by: undefined };
    do {
      const runner = runners.reduce((best, one) => (one.charged < best.charged ? one : best));
      const status = this.#takeTurn(runner);
      if (status === 'out-of-memory' && runners.length > 1 && !this.areStatesExhausted)
        runners.splice(runners.indexOf(runner), 1);
      else if (status !== 'continue') return { end: status, by: runner };
      const reason = limits.stopReason();
      if (reason !== undefined) return { end: { reason }, by: this.#leader };
      if (this.configurations >= budget) return { end: 'out-of-budget', by: this.#leader };
      if (runner.core.work > HEAD_START + HEAD_START_PER_OPERATION * this.#history.classes.length)
        for (const search of this.#waiting.splice(0)) this.#start(search, runner.core.another(), runner.charged);
    } while (!limits.isPauseDue);
    return undefined;
  }

  get #leader(): Runner {
    return this.#runners.reduce((best, one) => (one.core.furthestEntry > best.core.furthestEntry ? one : best));
  }

  #start(search: SearchName, core: CoreSearch, charged: number): void {
    const { transition, memoryLimitBytes, searches, initial, rules, seeds } = this.#options;
    if (!core.prepare(search, this.#history, transition, memoryLimitBytes / searches.length)) return;
    core.start(initial, rules, seeds);
    this.#runners.push({ search, core, charged });
  }

  #takeTurn(runner: Runner): CoreStatus {
    const { searches, budget } = this.#options;
    const { core, search } = runner;
    const { work, configurations } = core;
    try {
      return core.run(Math.min((searches.length > 1 ? STEPS_PER_TURN : STEPS_ALONE)[search], budget));
    } catch (error) {
      // `run` sees the limit next.
      if (error instanceof TimeIsUp) return 'continue';
      if (!(error instanceof StatesExhausted)) throw error;
      this.areStatesExhausted = true;
      return 'out-of-memory';
    } finally {
      this.configurations += core.configurations - configurations;
      runner.charged += (core.work - work) / (runner === this.#leader ? LEADER_SHARE : 1);
    }
  }
}
