/** The steps of each trial. trials.ts adds the healing and the checks, and plays them. */
import { READ_BACK, READY, SERVICE } from '../../histories/trials.ts';

/** One may follow a fault of a trial: it waits for a write of its victim to a file, or many clients then write to that node. */
export const [AT_WRITE, WITH_BURST] = [' at a write', ' with a burst'] as const;
export type Manner = typeof AT_WRITE | typeof WITH_BURST;

const FAILOVER = ['wait for new leader', 'wait for 10 writes'];

export interface Trial {
  readonly summary: string;
  readonly steps: readonly string[];
  /** It takes one node out, which has to count again afterwards. */
  readonly hasVictim?: true;
  /** The same, but the probe comes before the checks, whose writes could repair the victim. */
  readonly probesAtOnce?: true;
  /** It aims at a race within the nodes, so it is played several times more after all others. */
  readonly needsLuck?: true;
  /** Default: 3, so that a majority remains. */
  readonly fewestNodes?: number;
}

type Trials = { readonly [name: string]: Trial };

/** A primary and its standby are enough. */
const OF_PAIRS = { hasVictim: true, fewestNodes: 2 } as const;

/** Those that have found most bugs come first. */
const OF_REPLICAS: Trials = {
  'isolate-leader': {
    summary: 'the leader is isolated until another one has served',
    steps: ['partition:leader', 'wait for new leader', 'wait for 30 writes'],
    ...OF_PAIRS,
  },
  'kill-leader': {
    summary: 'the leader is killed, and restarted under its successor',
    steps: ['kill:leader', ...FAILOVER],
    ...OF_PAIRS,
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
  'kill-then-power': {
    summary: 'the leader is killed at a write, and soon after its recovery all nodes lose power',
    steps: [
      `kill:leader${AT_WRITE}`,
      'heal all',
      `wait for ${READY}`,
      `wait for ${SERVICE}`,
      `wait for ${READ_BACK}`,
      'wait for 30 writes',
      'wait 1',
      'disk:lose-unsynced+all',
    ],
    fewestNodes: 1,
  },
  'late-requests': {
    summary: 'a follower pauses with requests under way, and repeats them to a leader that is deposed meanwhile',
    steps: [
      'pause:leader',
      'wait 0.1',
      'pause:follower',
      'heal pause:leader',
      'wait 0.02',
      'pause:former-leader',
      'partition:former-leader',
      'wait 0.6',
      'heal pause:follower',
      ...FAILOVER,
      'heal pause',
      'wait 0.02',
    ],
    needsLuck: true,
  },
  'late-follower': {
    summary: 'a deposed leader returns to the late messages of a follower, while its successor is isolated',
    steps: [
      'pause:leader',
      'wait 0.02',
      'pause:follower',
      'heal pause:leader',
      'wait 0.05',
      'partition:former-leader',
      'pause:former-leader',
      'wait 0.6',
      'heal pause:follower',
      ...FAILOVER,
      'partition:leader',
      'heal pause',
      'wait 0.02',
      'heal partition:former-leader',
      'wait 1',
    ],
    needsLuck: true,
  },
  'lagging-successor': {
    summary: 'a follower misses writes, and returns when the leader is isolated',
    steps: [
      'partition:follower',
      'wait for 30 writes within 3',
      'partition:former-leader',
      'heal partition:follower',
      ...FAILOVER,
    ],
  },
  'snapshot-in-partition': {
    summary: 'an isolated leader gets many writes, and its successor takes a snapshot',
    steps: [`partition:leader${WITH_BURST}`, ...FAILOVER, 'operator:snapshot+leader', 'wait 0.2'],
    probesAtOnce: true,
    needsLuck: true,
  },
  'transfer-in-partition': {
    summary: 'the leader is deposed while it hands over to an isolated follower, and is then asked to lead again',
    steps: [
      'partition:follower',
      ...Array.from({ length: 6 }, () => ['operator:transfer+victim', 'wait 0.5']).flat(),
      'operator:transfer+victim',
      'partition:former-leader',
      'heal partition:follower',
      ...FAILOVER,
      'heal all',
      'wait 1',
      'operator:transfer+former-leader',
      'wait 1',
    ],
    needsLuck: true,
  },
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
    ...OF_PAIRS,
  },
  'stop-leader': {
    summary: 'the leader is stopped gracefully',
    steps: ['kill:graceful+leader', ...FAILOVER],
    ...OF_PAIRS,
  },
  'hung-disk': {
    summary: 'the syncs of all nodes hang, and then the power fails',
    steps: ['disk:hang+all', 'wait 0.5', 'disk:lose-unsynced+all', 'heal disk:hang+all'],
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
  'members-in-partition': {
    summary: 'the operator removes an isolated follower, and adds it after the partition',
    steps: [
      'partition:follower',
      'operator:remove+victim',
      'wait for members within 10',
      'wait 1',
      'heal all',
      'wait for 30 writes',
      'operator:add',
      'wait for members within 20',
      'wait 2',
    ],
  },
};

/** For a service beside the replicas, such as their coordinator. A correct system may stall without it. */
const trialsOfService = (name: string): Trials => ({
  [`leader-without-${name}`]: {
    summary: `the leader loses its links to ${name}, and still reaches its followers`,
    steps: [`partition:leader-${name}`, ...FAILOVER],
    fewestNodes: 2,
  },
  [`kill-${name}`]: { summary: `a node of ${name} is killed`, steps: [`kill:${name}`, 'wait 2'], fewestNodes: 1 },
  [`isolate-${name}`]: {
    summary: `${name} is cut off for longer than a failover takes`,
    steps: [`partition:${name}`, 'wait 2', 'wait for new leader within 3'],
    fewestNodes: 1,
  },
});

/** The failovers of the leader and the two restarts of all nodes come before the faults of other services. */
const FIRST = 5;

export function trialsFor(otherServices: readonly string[]): ReadonlyMap<string, Trial> {
  const ofServices = otherServices
    .flatMap((name) => Object.entries(trialsOfService(name)))
    .filter(([name]) => !Object.hasOwn(OF_REPLICAS, name));
  return new Map(Object.entries(OF_REPLICAS).toSpliced(FIRST, 0, ...ofServices));
}
