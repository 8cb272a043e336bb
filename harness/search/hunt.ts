/**
 * Hunts planted bugs: runs a target with a bug planted, seed after seed, until a checker finds a violation. This tests
 * the harness itself. Several runs execute in parallel, and the result is the same as if they had run one after the
 * other.
 */
import type { PlantedBug } from '../../targets/target.ts';
import { targetNamed } from '../definitions/names.ts';
import { DEFAULTS, defaultsFor, type TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { replayLine } from '../plan/replay-line.ts';
import { outcomeOrThrow, runMany } from './engine.ts';
import { type RunOutcome, type RunPool, sameThreadPool } from './run-pool.ts';

/** The result of the hunt for one planted bug. */
export interface HuntedBug {
  readonly name: string;
  readonly target: string;
  readonly rule: string;
  readonly found: boolean;
  /** The checker that found the violation. */
  readonly checker: string | null;
  readonly seed: number | null;
  /** Number of runs up to the first failing one, which is included. */
  readonly runs: number;
  /** Total time of these runs. */
  readonly virtualMs: number;
  readonly wallMs: number;
  /** Client operations in the failing run. */
  readonly operations: number;
  readonly replay: string | null;
  /** The replay line of the first drawn run that also failed without the bug. Such runs do not count. */
  readonly failsWithoutBug?: string;
}

/** A planted bug, and the target that it is planted in. */
export interface HuntTarget {
  readonly target: string;
  readonly bug: PlantedBug;
  /** @internal Draws the plan of each run, in place of `huntPlan`. */
  readonly draw?: (run: number) => TestPlan;
}

interface HuntOptions {
  /** Default: the simulation. */
  readonly env?: string;
  readonly fabric?: string | undefined;
  readonly seed: number;
  /** The maximum number of runs for each bug. */
  readonly maxRuns: number;
  readonly signal?: AbortSignal;
}

interface HuntsOptions extends HuntOptions {
  readonly pool: RunPool;
  /** Called when a run begins. `over` is the number of bugs that were found or given up. */
  onRun?(begun: { readonly bug: string; readonly run: number; readonly over: number }): void;
}

/** Hunts one bug in this thread, one run after the other. */
export async function huntBug(
  target: string,
  bug: PlantedBug,
  { onRun, ...options }: HuntOptions & { onRun?(run: number): void },
): Promise<HuntedBug> {
  const hunt = new Hunt({ target, bug }, options);
  await runHunts([hunt], { ...options, pool: sameThreadPool, onRun: ({ run }) => onRun?.(run) });
  return hunt.result();
}

/**
 * Hunts several bugs. Returns the results in the order of the bugs. After an abort, bugs that were not found may have
 * fewer runs than `maxRuns`.
 */
export async function huntBugs(bugs: readonly HuntTarget[], options: HuntsOptions): Promise<readonly HuntedBug[]> {
  const hunts = bugs.map((bug) => new Hunt(bug, options));
  await runHunts(hunts, options);
  return hunts.map((hunt) => hunt.result());
}

/** The plan of a hunt: the defaults of the target, changed by the options under which the bug shows. */
export function huntPlan(
  { target, bug }: HuntTarget,
  { seed, env = DEFAULTS.env, fabric }: Pick<HuntOptions, 'env' | 'fabric' | 'seed'>,
): TestPlan {
  return planOf({
    ...defaultsFor(targetNamed(target), bug.hunt),
    env,
    fabric,
    ...bug.hunt,
    failFast: true,
    target,
    seed,
    bug: [bug.name],
  });
}

/** The bugs take turns, because most are found in their first run, and a later seed that runs beside it is wasted. */
async function runHunts(hunts: readonly Hunt[], { pool, signal, maxRuns, onRun }: HuntsOptions): Promise<void> {
  const open = new Set(hunts);
  function* tasks() {
    for (let run = 0; run < maxRuns && open.size > 0; run++) {
      for (const hunt of open) {
        onRun?.({ bug: hunt.huntTarget.bug.name, run, over: hunts.length - open.size });
        yield { hunt, run, plan: hunt.plan(run) };
      }
    }
  }
  for await (const finished of runMany(tasks(), { pool, signal })) {
    const { hunt, run, plan } = finished.task;
    // Later seeds of a bug that was found would make the result depend on the number of cores.
    if (!open.has(hunt)) continue;
    const outcome = outcomeOrThrow(finished);
    // A drawn plan can also meet a real bug of the target.
    const needsControl = outcome.valid === false && hunt.huntTarget.draw !== undefined;
    const control = needsControl ? await pool.run({ ...plan, bug: null }, signal) : undefined;
    if (needsControl && control === undefined) break;
    hunt.add(plan, outcome, control);
    if (hunt.isFound || run === maxRuns - 1) open.delete(hunt);
    if (open.size === 0) break;
  }
}

class Hunt {
  readonly huntTarget: HuntTarget;
  readonly #options: HuntOptions;
  readonly #outcomes: RunOutcome[] = [];
  #failure: { readonly plan: TestPlan; readonly failing: RunOutcome } | undefined;
  #failsWithoutBug: string | undefined;

  constructor(huntTarget: HuntTarget, options: HuntOptions) {
    this.huntTarget = huntTarget;
    this.#options = options;
  }

  get isFound(): boolean {
    return this.#failure !== undefined;
  }

  plan(run: number): TestPlan {
    return (
      this.huntTarget.draw?.(run) ?? huntPlan(this.huntTarget, { ...this.#options, seed: this.#options.seed + run })
    );
  }

  add(plan: TestPlan, outcome: RunOutcome, control: RunOutcome | undefined): void {
    this.#outcomes.push(outcome);
    if (control?.valid === false) this.#failsWithoutBug ??= replayLine({ ...plan, bug: null });
    else if (outcome.valid === false) this.#failure = { plan, failing: outcome };
  }

  result(): HuntedBug {
    const { target, bug } = this.huntTarget;
    const total = (of: (outcome: RunOutcome) => number) => this.#outcomes.reduce((sum, one) => sum + of(one), 0);
    const { plan, failing } = this.#failure ?? {};
    return {
      name: bug.name,
      target,
      rule: bug.rule,
      found: failing !== undefined,
      checker: failing === undefined ? null : failingChecker(failing),
      seed: plan?.seed ?? null,
      runs: this.#outcomes.length,
      virtualMs: total(({ virtualMs }) => virtualMs),
      wallMs: total(({ wallMs }) => wallMs),
      operations: failing?.operations ?? 0,
      replay: plan === undefined ? null : replayLine(plan),
      ...(this.#failsWithoutBug !== undefined && { failsWithoutBug: this.#failsWithoutBug }),
    };
  }
}

function failingChecker({ problems }: RunOutcome): string | null {
  return Object.entries(problems).find(([, { valid }]) => valid === false)?.[0] ?? null;
}
