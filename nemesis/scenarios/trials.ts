/**
 * The nemesis `trials` plays built-in scenarios one after the other in one cluster. Each waits for the cluster and not for
 * the clock, so it takes as long as the system needs, and the next one begins with a cluster that has passed its checks.
 */

import { UserError } from '../../harness/core/errors.ts';
import { READ_BACK, READY, SERVICE } from '../../histories/trials.ts';
import { familyOf } from '../decisions/decision.ts';
import { parseShape } from '../decisions/parameters.ts';
import type { NemesisFamilies } from '../index.ts';
import type { Nemesis, RoundCounter, TrialsFamily } from '../nemesis.ts';
import { PROBE } from './probe.ts';
import { type Round, scenarioNemesis, stepsIn } from './scenario.ts';
import { movesOf, StepError } from './scenario-steps.ts';
import { type Trial, trialsFor } from './trial-list.ts';

export const TRIALS = 'trials';
export const NO_PROBE = 'no-probe';
/** A trial that aims at a race may miss it, so it comes so many more times after the others. */
const REPEATS = 3;

/** A target may have its own nemesis of this name. */
export const isTrials = (name: string, own: NemesisFamilies): boolean =>
  familyOf(name) === TRIALS && !Object.hasOwn(own, TRIALS);

export const trialsWith = (words: readonly string[]): string =>
  words.length === 0 ? TRIALS : `${TRIALS}:${words.join('+')}`;

/** The words of a shape such as that of `trials:kill-all+rounds=3@2`. */
export function wordsOfTrials(text: string): {
  readonly names: readonly string[];
  readonly options: readonly string[];
} {
  const [, ...words] = text.replace(/@.*/, '').split(/[:+]/);
  const isOption = (word: string): boolean => word === NO_PROBE || word.includes('=');
  return { names: words.filter((word) => !isOption(word)), options: words.filter(isOption) };
}

/** The rounds of one pass through these trials. */
export function withRepeats(names: readonly string[]): readonly string[] {
  const all = trialsFor([]);
  const again = names.filter((name) => all.get(name)?.needsLuck);
  return [...names, ...Array.from({ length: REPEATS }, () => again).flat()];
}

/** What trials need to know of a system with named services. */
interface Services {
  readonly replicas: number;
  /** The names of the services that have no replicas. */
  readonly others: readonly string[];
}

type TrialRound = Round & { readonly fewestNodes: number };

/** It has the trials whose faults are among `families`. */
export function trialsFamily(families: NemesisFamilies, services?: Services): TrialsFamily {
  const all = trialsFor(services?.others ?? []);
  const isTooLarge = ({ fewestNodes = 3 }: Trial): boolean => services !== undefined && fewestNodes > services.replicas;
  const trials = [...all].flatMap(([name, trial]) => {
    const { fewestNodes = 3 } = trial;
    try {
      const faults = stepsIn(roundOf(name, trial, families, false));
      return isTooLarge(trial) ? [] : { name, fewestNodes, faults };
    } catch (error) {
      if (error instanceof StepError) return [];
      throw error;
    }
  });
  const names = trials.map(({ name }) => name);
  const grammar = {
    family: TRIALS,
    words: [...names, NO_PROBE],
    numbers: { rounds: [1, 1_000_000, 'a whole number'] },
  } as const;
  return {
    summary: SUMMARY,
    needs: ['process'],
    shapes: Object.fromEntries(names.map((name) => [name, all.get(name)?.summary ?? name])),
    drawnShapes: [],
    mustBeNamed: true,
    isCombination: true,
    trials,
    of(text) {
      const shape = parseShape(text, grammar);
      for (const [name, trial] of all) {
        if (names.includes(name) || !text?.split('+').includes(name)) continue;
        const advice = isTooLarge(trial) ? 'give it more replicas' : 'add that to its operator';
        throw new UserError(
          `this target cannot play the trial ${name} (${trial.steps.join(', ')}): ${advice}, or choose another trial`,
        );
      }
      if (shape === undefined || names.length === 0) return undefined;
      const [name, { rounds: most }] = [trialsWith(text === undefined ? [] : [text]), shape.numbers];
      if (!Number.isInteger(most ?? 1)) throw new UserError(`nemesis "${name}": rounds must be a whole number`);
      const named = wordsOfTrials(name).names;
      const probes = !shape.words.includes(NO_PROBE) && families.pause !== undefined && services === undefined;
      const chosen = named.length > 0 ? named : names;
      return trialsNemesis(
        name,
        withRepeats(chosen).map((one) => roundOf(one, all.get(one), families, probes)),
        most,
      );
    },
  };
}

const SUMMARY = 'hits one node, waits for the failover, heals, waits for service, and goes on with another fault';

function trialsNemesis(
  name: string,
  rounds: readonly TrialRound[],
  mostRounds: number | undefined,
): Nemesis | undefined {
  if (rounds.length === 0) return undefined;
  const nemesis = scenarioNemesis(name, SUMMARY, rounds, mostRounds);
  return {
    ...nemesis,
    startsAtOnce: true,
    bites: 'steps with an effect',
    fewestNodes: Math.max(...rounds.map(({ fewestNodes }) => fewestNodes)),
    scenario: {
      ...nemesis.scenario,
      countRounds: effectCounter,
      without: (isImpossible) =>
        trialsNemesis(
          name,
          rounds.filter((round) => !stepsIn(round).some(isImpossible)),
          mostRounds,
        ),
    },
  };
}

/** Unlike the author of a scenario, trials expect nothing of a system: one without failover meets few of their waits. */
function effectCounter(): RoundCounter {
  let bites = 0;
  return {
    add(_op, outcome) {
      bites += Number(outcome.bites > 0);
    },
    total: () => ({ bites }),
  };
}

/** The first waits leave writes that the fault can lose, and let the status show the leader and its term. */
function roundOf(name: string, trial: Trial | undefined, families: NemesisFamilies, probes: boolean): TrialRound {
  const { steps = [], hasVictim, probesAtOnce, fewestNodes = 3 } = trial ?? {};
  const parse = (texts: readonly string[]) => movesOf(texts, families, { isTrial: true });
  const [ready, readBack] = [`wait for ${READY}`, `wait for ${READ_BACK}`];
  const leavesFaults = parse([...steps, ready]).at(-1)?.phase === 'stop';
  const all = [
    ...[ready, 'wait for 5 writes', 'wait 0.3', 'wait for leader within 2'],
    ...steps,
    ...(leavesFaults ? ['heal all'] : []),
    ...(probes && probesAtOnce ? PROBE : []),
    ...[ready, `wait for ${SERVICE}`, readBack],
    ...(probes && hasVictim ? [...PROBE, readBack] : []),
  ];
  return { trial: name, fewestNodes, moves: parse(all).map((move) => ({ ...move, waitMs: move.waitMs ?? 0 })) };
}
