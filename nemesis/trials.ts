/**
 * The nemesis `trials` plays built-in scenarios one after the other in one cluster. Each waits for the cluster and not for
 * the clock, so it takes as long as the system needs, and the next one begins with a cluster that serves.
 */
import { UserError } from '../harness/core/errors.ts';
import { familyOf } from './decision.ts';
import type { NemesisFamilies } from './index.ts';
import type { Nemesis, RoundCounter, TrialsFamily } from './nemesis.ts';
import { parseShape } from './parameters.ts';
import { PROBE } from './probe.ts';
import { type Round, scenarioNemesis, stepsIn } from './scenario.ts';
import { movesOf, StepError } from './scenario-steps.ts';

export const TRIALS = 'trials';
export const NO_PROBE = 'no-probe';
const FAILOVER = ['wait for new leader', 'wait for 10 writes'];

interface Trial {
  readonly summary: string;
  readonly steps: readonly string[];
  /** It takes one node out, which has to count again afterwards. */
  readonly hasVictim?: true;
  /** Default: 3, so that a majority remains. */
  readonly fewestNodes?: number;
}

/** Those that have found most bugs come first. */
const ALL: { readonly [name: string]: Trial } = {
  'isolate-leader': {
    summary: 'the leader is isolated until another one has served',
    steps: ['partition:leader', 'wait for new leader', 'wait for 30 writes'],
    hasVictim: true,
  },
  'kill-leader': {
    summary: 'the leader is killed, and restarted under its successor',
    steps: ['kill:leader', ...FAILOVER],
    hasVictim: true,
  },
  'pause-leader': {
    summary: 'the leader pauses with answers of a follower under way, and resumes in isolation',
    steps: [
      'pause:follower',
      'wait 0.02',
      'pause:leader',
      'heal pause:follower',
      'wait 0.05',
      'partition:former-leader',
      ...FAILOVER,
      'heal pause',
      'wait 0.2',
    ],
    hasVictim: true,
  },
  'kill-all': { summary: 'all nodes are killed at once', steps: ['kill:all'], fewestNodes: 1 },
  'power-failure': { summary: 'all nodes lose power at once', steps: ['disk:lose-unsynced+all'], fewestNodes: 1 },
  'lagging-follower': {
    summary: 'a follower is isolated, and misses many writes',
    steps: ['partition:follower', 'wait for 300 writes within 8'],
    hasVictim: true,
  },
  transfer: {
    summary: 'the operator hands leadership over',
    steps: ['operator:transfer', 'wait for new leader within 3'],
  },
  snapshot: {
    summary: 'the leader takes a snapshot while a follower is down',
    steps: ['kill:follower', 'wait for 30 writes', 'operator:snapshot+leader', 'wait for 30 writes'],
    hasVictim: true,
  },
  'two-failovers': {
    summary: 'the successor of an isolated leader is isolated at once, while the old one returns',
    steps: ['partition:leader', 'wait for new leader', 'heal all', 'partition:leader', ...FAILOVER],
  },
  'skewed-failover': {
    summary: 'clocks are skewed, and then the leader is isolated',
    steps: ['clock', 'partition:leader', 'wait for 10 writes within 5'],
  },
  'bad-network': {
    summary: 'packets are late, lost or repeated',
    steps: ['packet', 'wait for 50 writes within 2'],
    fewestNodes: 2,
  },
  'torn-leader': {
    summary: 'the leader loses power during a write',
    steps: ['disk:torn-write+leader', ...FAILOVER],
    hasVictim: true,
  },
  'stop-leader': {
    summary: 'the leader is stopped gracefully',
    steps: ['kill:graceful+leader', ...FAILOVER],
    hasVictim: true,
  },
  'hung-disk': {
    summary: 'the syncs of all nodes hang, and then the power fails',
    steps: ['disk:hang+all', 'wait for 5 writes within 0.5', 'disk:lose-unsynced+all', 'heal disk:hang+all'],
    fewestNodes: 1,
  },
  'cut-link': {
    summary: 'the leader and one follower lose their link',
    steps: ['partition:leader-follower', 'wait for new leader within 3'],
  },
  members: {
    summary: 'the operator removes a member, and adds a node',
    steps: [
      'operator:remove',
      'wait for members within 10',
      'wait 1',
      'wait for 30 writes',
      'operator:add',
      'wait for members within 20',
      'wait 2',
    ],
  },
};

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

/** It has the trials whose faults are among `families`. */
export function trialsFamily(families: NemesisFamilies): TrialsFamily {
  const trials = Object.entries(ALL).flatMap(([name, { fewestNodes = 3 }]) => {
    try {
      return { name, fewestNodes, faults: stepsIn(roundOf(name, families, false)) };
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
    shapes: Object.fromEntries(names.map((name) => [name, ALL[name]?.summary ?? name])),
    drawnShapes: [],
    mustBeNamed: true,
    isCombination: true,
    trials,
    of(text) {
      const shape = parseShape(text, grammar);
      const lacking = text?.split('+').find((word) => Object.hasOwn(ALL, word) && !names.includes(word));
      if (lacking !== undefined)
        throw new UserError(
          `this target cannot play the trial ${lacking} (${ALL[lacking]?.steps.join(', ')}): add that to its operator, or choose another trial`,
        );
      if (shape === undefined || names.length === 0) return undefined;
      const [name, { rounds: most }] = [trialsWith(text === undefined ? [] : [text]), shape.numbers];
      if (!Number.isInteger(most ?? 1)) throw new UserError(`nemesis "${name}": rounds must be a whole number`);
      const named = wordsOfTrials(name).names;
      const probes = !shape.words.includes(NO_PROBE) && families.pause !== undefined;
      return trialsNemesis(
        name,
        (named.length > 0 ? named : names).map((one) => roundOf(one, families, probes)),
        most,
      );
    },
  };
}

const SUMMARY = 'hits one node, waits for the failover, heals, waits for service, and goes on with another fault';

function trialsNemesis(name: string, rounds: readonly Round[], mostRounds: number | undefined): Nemesis | undefined {
  if (rounds.length === 0) return undefined;
  const nemesis = scenarioNemesis(name, SUMMARY, rounds, mostRounds);
  return {
    ...nemesis,
    startsAtOnce: true,
    bites: 'steps with an effect',
    fewestNodes: Math.max(...rounds.map(({ trial = '' }) => ALL[trial]?.fewestNodes ?? 3)),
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
function roundOf(trial: string, families: NemesisFamilies, probes: boolean): Round {
  const { steps = [], hasVictim } = ALL[trial] ?? {};
  const heals = movesOf(steps, families).some(({ phase }) => phase === 'start') ? ['heal all'] : [];
  const all = [
    'wait for 5 writes',
    'wait 0.3',
    ...steps,
    ...heals,
    'wait for service',
    ...(probes && hasVictim ? PROBE : []),
  ];
  return { trial, moves: movesOf(all, families).map((move) => ({ ...move, waitMs: move.waitMs ?? 0 })) };
}
