/**
 * The settings of Raft: parts that implementations leave out or choose differently. The defaults are what the thesis
 * recommends.
 */

import type { Runtime } from '../runtime.ts';
import {
  type ChoiceSetting,
  foundersOf,
  membersSetting,
  type Setting,
  type Settings,
  tooFewNodes,
} from '../settings.ts';
import type { RefusedPlan } from '../target.ts';
import type { Witness } from './core-state.ts';
import { inOrder, type Reconfiguration } from './members.ts';
import { ELECTION_TIMEOUT_MS, type NodeOptions } from './node.ts';
import type { ReadMode } from './rules.ts';
import { type SizedOptions, sizedOptions, sizeSettings } from './sizes.ts';

const choice = (describe: string, ...values: readonly [string, ...string[]]): ChoiceSetting => {
  return { kind: 'choice', describe, values, fallback: values[0] };
};

export const raftSettings = {
  'pre-vote': choice(
    'Ask before an election whether it could be won, so that no node deposes a leader in vain',
    'on',
    'off',
  ),
  'check-quorum': choice('A leader steps down if it does not hear from a majority', 'on', 'off'),
  backtracking: choice('After a refusal, the leader goes back by a whole term, or by one entry', 'term', 'entry'),
  'election-timeout': {
    kind: 'whole',
    describe: 'The shortest election timeout in milliseconds; each one is random, up to twice as long',
    low: 50,
    high: 60_000,
    fallback: ELECTION_TIMEOUT_MS,
  },
  reads: choice(
    'How reads are answered: after a round of heartbeats (index), through the log, by any node with an index of the leader (follower), by a leader with a lease, or from the state of any node (local)',
    'index',
    'log',
    'follower',
    'lease',
    'local',
  ),
  ...sizeSettings,
  pipeline: {
    kind: 'whole',
    describe: 'How many batches of entries a leader sends to a follower without waiting for an answer',
    low: 1,
    high: 1_000,
    fallback: 1,
  },
  apply: choice('Entries are applied when they are committed, or some time later', 'at-once', 'later'),
  members: membersSetting,
  reconfiguration: choice(
    'How members change: one at a time, through joint consensus, or directly, which is unsafe',
    'one',
    'joint',
    'direct',
  ),
  witness: choice(
    'The last node has no state machine. It only votes (vote-only), keeps no commands (index-only), or keeps them until all have them (tail)',
    'none',
    'vote-only',
    'index-only',
    'tail',
  ),
} as const satisfies { readonly [name: string]: Setting };

/** Returns the options of a node, and the rules, that the settings determine. Missing settings have their defaults. */
export function optionsOf(
  chosen: Settings,
  { self, peers }: Pick<Runtime, 'self' | 'peers'>,
): NodeOptions & SizedOptions {
  const of = (name: keyof typeof raftSettings): string | number => chosen[name] ?? raftSettings[name].fallback;
  const nodes = inOrder([self, ...peers]);
  const isWitness = of('witness') !== 'none' && self === nodes.at(-1);
  return {
    ...sizedOptions(chosen, {
      preVotes: of('pre-vote') !== 'off',
      checksQuorum: of('check-quorum') !== 'off',
      skipsTerms: of('backtracking') !== 'entry',
      reads: of('reads') as ReadMode,
      pipeline: Number(of('pipeline')),
      reconfiguration: of('reconfiguration') as Reconfiguration,
    }),
    electionTimeoutMs: Number(of('election-timeout')),
    members: foundersOf(nodes, chosen),
    appliesLater: of('apply') === 'later',
    witness: isWitness ? (of('witness') as Witness) : undefined,
  };
}

export function refuse(settings: Settings, { nodes, workload }: RefusedPlan): string | undefined {
  const { members, witness } = settings;
  const problem = tooFewNodes(settings, nodes);
  if (problem !== undefined) return problem;
  if (members !== 0 && workload !== 'register')
    return `the workload ${workload} asks all nodes, and --members leaves some out: choose --workload register`;
  if (witness === 'none') return undefined;
  if (nodes < 3) return `--witness needs at least 3 nodes, and there are ${nodes}`;
  return members === 0 ? undefined : '--witness cannot be combined with --members';
}
