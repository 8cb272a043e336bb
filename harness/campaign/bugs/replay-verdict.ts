/**
 * Decides what the replay of a failure has shown, for a file, a folder or night, and `--bisect`. It runs nothing:
 * `replay-failure.ts` collects the evidence. All differences between the three are in `REPLAY_RULES`.
 */
import type { Failure } from '../../plan/reproduction/reproduction.ts';

export interface ReplayRules {
  /** Which violation of the recorded events is the failure. With `own`, the others are reported as other bugs. */
  readonly symptom: 'any' | 'own';
  /** Whether a run counts if its faults found no leader, and hit random nodes. */
  readonly allowsAnyVictim: boolean;
  /** Which reproductions of real processes are decided by the orders of their statements, and not by repeats. */
  readonly ordersDecide: 'all' | 'races';
  /** The default of `--runs`, if the timing decides and if the orders do. */
  readonly realRuns: { readonly timed: number; readonly ordered: number };
  /** Goes on after a failure of real processes, to say how often it shows. */
  readonly countsFailures: boolean;
  /** How many of so many runs of real processes must pass to show a repair. */
  passesNeeded(runs: number): number;
}

/** With fewer runs, even a failure that shows in one of seven runs is missed too often. */
const CONVINCING_RUNS = 20;

export const REPLAY_RULES = {
  file: {
    symptom: 'any',
    allowsAnyVictim: false,
    ordersDecide: 'all',
    realRuns: { timed: 5, ordered: 1 },
    countsFailures: true,
    passesNeeded: () => CONVINCING_RUNS,
  },
  folder: {
    symptom: 'own',
    allowsAnyVictim: true,
    ordersDecide: 'races',
    realRuns: { timed: 3, ordered: 1 },
    countsFailures: false,
    passesNeeded: () => Infinity,
  },
  bisect: {
    symptom: 'own',
    allowsAnyVictim: true,
    ordersDecide: 'races',
    realRuns: { timed: CONVINCING_RUNS, ordered: CONVINCING_RUNS },
    countsFailures: false,
    passesNeeded: (runs) => Math.ceil(runs / 2),
  },
} as const satisfies Record<string, ReplayRules>;

/** What a replay has seen. A replay that has not run has none of it. */
export interface ReplayEvidence {
  /** The failure, as a run has shown it again. */
  readonly failure?: Failure | undefined;
  /** The runs of the recorded plan. `hiding` counts the failed ones that may have ended before the failure was due. */
  readonly counts?: {
    readonly runs: number;
    readonly passed: number;
    readonly failed: number;
    readonly hiding: number;
  };
  /** Set if the timing of real processes decides, so that only many passes say something. */
  readonly passesNeeded?: number;
  /** Otherwise: whether a run of the recorded events was judged, and is free of the failure. */
  readonly hasPassed?: boolean;
  /** A run near it has failed before the search was complete. */
  readonly isHiddenNearby?: boolean;
  /** Why the runs have not tested the failure, whatever their verdicts are. */
  readonly doubt?: string | undefined;
  /** Why the runs near it were too unlikely to hit the failure. */
  readonly weakness?: string | undefined;
  /** The reason of a checker that could not decide. */
  readonly undecided?: string | undefined;
}

export type ReplayVerdict =
  | { readonly state: 'repaired'; readonly because?: never }
  | { readonly state: 'still fails' | 'not seen' | 'not judged'; readonly because: string };

/**
 * The first rule that fits decides. Only an accepted bug may stay hidden behind another failure: otherwise the acceptance
 * of that other failure would make a night green.
 */
export function judgeReplay(evidence: ReplayEvidence, { isAccepted = false } = {}): ReplayVerdict {
  const { failure, doubt, passesNeeded, undecided = 'It has no valid run.' } = evidence;
  const { runs = 0, passed = 0, failed = 0, hiding = 0 } = evidence.counts ?? {};
  const judged = passed + failed;
  if (failure !== undefined) return { state: 'still fails', because: failure.because };
  if (doubt !== undefined) return { state: 'not judged', because: doubt };
  if (hiding > 0) {
    const which = runs === 1 ? 'Its run now fails' : `${hiding} of its tries failed`;
    const state = isAccepted || judged > hiding ? 'not seen' : 'not judged';
    return { state, because: `${which} in another way, which may hide it.` };
  }
  if (passesNeeded !== undefined && judged > 0) {
    if (failed === 0 && passed >= passesNeeded) return { state: 'repaired' };
    return { state: 'not seen', because: tooFewPasses(passed, runs, passesNeeded) };
  }
  if (evidence.hasPassed) {
    const { isHiddenNearby, weakness } = evidence;
    if (!isHiddenNearby)
      return weakness === undefined ? { state: 'repaired' } : { state: 'not seen', because: weakness };
    const state = isAccepted ? 'not seen' : 'not judged';
    return { state, because: 'Another order of its statements fails in another way.' };
  }
  return { state: 'not judged', because: undecided };
}

function tooFewPasses(passed: number, runs: number, needed: number): string {
  const timing = 'The timing of real processes differs each time';
  if (needed === Infinity) return `${timing}, so runs that pass do not show a repair.`;
  return (
    `The original run failed, and ${passed} of ${runs} runs of its plan passed now. ` +
    `${timing}, so this does not show a repair: try --runs ${Math.max(needed, 2 * runs)}.`
  );
}
