/**
 * The settings of the store: a consistency profile, and flags that override its parts. This module turns them into a
 * configuration and refuses invalid combinations. R + W <= N is allowed, because such stores exist; the checkers show
 * its effects.
 */

import type { Level } from '../../histories/vocabularies.ts';
import type { Zone } from '../runtime.ts';
import type { Setting, Settings } from '../settings.ts';
import type { RefusedPlan, Variant } from '../target.ts';
import { type Need, ZONE_LEVELS } from './quorums.ts';
import { QUORUM_RULES, type Rules } from './rules.ts';

export interface StoreConfig {
  /** The number of replicas of a key, and which of them a read and a write wait for. */
  readonly n: number;
  readonly r: Need;
  readonly w: Need;
  /** Riak's PR and PW: how many of the answers must come from the replicas themselves, and not from stand-ins. */
  readonly pr: number;
  readonly pw: number;
  /** The zones that each have the same number of replicas of a key. Empty: zones do not matter. */
  readonly zones: readonly Zone[];
  readonly versions: 'timestamp' | 'lamport' | 'vector';
  /** A read writes the newest value to W replicas before it returns it (ABD). */
  readonly writeBack: boolean;
  /** After a read, replicas that returned an older state receive the newest one. */
  readonly readRepair: boolean;
  /** Other nodes can stand in for replicas that do not answer, and count towards the quorum. */
  readonly sloppy: boolean;
  /** Other nodes keep the writes that a replica missed, and deliver them later. */
  readonly hints: boolean;
  /** Replicas compare Merkle trees in the background. */
  readonly antiEntropy: boolean;
  /** How long a tombstone is kept, in milliseconds. */
  readonly graceMs: number;
  /** Whether a coordinator asks all replicas, or only as many as have to answer. */
  readonly fanOut: 'all' | 'quorum';
}

interface Profile extends Omit<StoreConfig, 'r' | 'w' | 'pr' | 'pw' | 'zones' | 'graceMs' | 'fanOut'> {
  readonly summary: string;
  readonly r: number | 'majority' | 'all';
  readonly w: number | 'majority' | 'all';
}

const LAST_WRITE_WINS = {
  n: 3,
  versions: 'timestamp',
  writeBack: false,
  readRepair: true,
  sloppy: false,
  hints: true,
  antiEntropy: true,
} as const;

const PROFILES = {
  strong: {
    ...LAST_WRITE_WINS,
    summary: 'ABD: majorities, Lamport pairs, reads write back',
    r: 'majority',
    w: 'majority',
    versions: 'lamport',
    writeBack: true,
    hints: false,
  },
  dynamo: { ...LAST_WRITE_WINS, summary: 'N=3 R=2 W=2, last write wins, sloppy', r: 2, w: 2, sloppy: true },
  'read-one': { ...LAST_WRITE_WINS, summary: 'R=1 W=N', r: 1, w: 'all' },
  'write-one': { ...LAST_WRITE_WINS, summary: 'R=N W=1', r: 'all', w: 1 },
  eventual: { ...LAST_WRITE_WINS, summary: 'R=W=1, sloppy', r: 1, w: 1, sloppy: true },
  custom: { ...LAST_WRITE_WINS, summary: 'N=3 R=2 W=2, last write wins; other flags change it', r: 2, w: 2 },
} as const satisfies { readonly [name: string]: Profile };

type ProfileName = keyof typeof PROFILES;
const NAMES = Object.keys(PROFILES) as ProfileName[];
const AS_PROFILE = 'profile';
/** Ten days, as in Cassandra. */
const GRACE_MS = 864_000_000;

const count = (describe: string): Setting => ({ kind: 'whole', describe, low: 0, high: 64, fallback: 0 });
const part = (describe: string, ...values: string[]): Setting => ({
  kind: 'choice',
  describe,
  values: [AS_PROFILE, ...values],
  fallback: AS_PROFILE,
});
const LEVELS = ['ONE', 'QUORUM', 'ALL', ...ZONE_LEVELS] as const;
const level = (of: string): Setting =>
  part(`consistency level of ${of}, as in Cassandra; levels that name zones need --replicas-per-zone`, ...LEVELS);
const onOff = (describe: string): Setting => part(describe, 'on', 'off');

export const settings = {
  consistency: {
    kind: 'choice',
    describe: `consistency profile of the store: ${NAMES.map((name) => `${name} (${PROFILES[name].summary})`).join('; ')}`,
    values: NAMES,
    fallback: 'strong',
  },
  n: count('number of replicas of each key; 0 takes the value of the profile'),
  r: count('replicas that a read waits for; 0 takes the value of the profile'),
  w: count('replicas that a write waits for; 0 takes the value of the profile'),
  pr: count('primary replicas that a read waits for, as in Riak: stand-ins of a sloppy quorum do not count'),
  pw: count('primary replicas that a write waits for, as in Riak: stand-ins of a sloppy quorum do not count'),
  'replicas-per-zone': count('number of replicas of each key in every zone (--zones); 0 ignores zones'),
  'read-level': level('reads'),
  'write-level': level('writes'),
  versions: part(
    'how writes are ordered: by timestamps, Lamport pairs or version vectors',
    'timestamp',
    'lamport',
    'vector',
  ),
  'write-back': onOff('reads write the newest value back before they return it'),
  'read-repair': onOff('replicas that returned an old state to a read receive the newest one'),
  sloppy: onOff('other nodes stand in for replicas that do not answer (sloppy quorum)'),
  hints: onOff('other nodes keep the writes that a replica missed (hinted handoff)'),
  'anti-entropy': onOff('nodes compare Merkle trees in the background'),
  'fan-out': {
    kind: 'choice',
    describe: 'which replicas a coordinator asks: all, or only as many as have to answer (quorum)',
    values: ['all', 'quorum'],
    fallback: 'all',
  },
  'grace-ms': {
    kind: 'whole',
    describe: 'milliseconds until a tombstone is deleted',
    low: 1,
    high: GRACE_MS,
    fallback: GRACE_MS,
  },
} as const satisfies { readonly [name: string]: Setting };

type SettingName = keyof typeof settings;

/** Returns the configuration for these settings, in a cluster with these zones. */
export function configOf(
  chosen: Settings,
  { majority }: Pick<Rules, 'majority'>,
  zones: readonly Zone[] = [],
): StoreConfig {
  const profile: Profile = PROFILES[profileOf(chosen)];
  const perZone = numberOf(chosen, 'replicas-per-zone');
  const n = perZone * zones.length || numberOf(chosen, 'n') || profile.n;
  const quorum = (size: Profile['r']): number => (size === 'majority' ? majority(n) : size === 'all' ? n : size);
  const needOf = (name: 'read-level' | 'write-level', count: number): Need => {
    const chosenLevel = LEVELS.find((each) => each === chosenFor(chosen, name));
    if (chosenLevel === undefined) return count;
    return isFlat(chosenLevel) ? quorumOf(chosenLevel, count, n, { majority }) : chosenLevel;
  };
  const isOn = (name: SettingName, standard: boolean): boolean => {
    const value = chosenFor(chosen, name);
    return value === AS_PROFILE ? standard : value === 'on';
  };
  const versions = VERSIONS.find((each) => each === chosenFor(chosen, 'versions')) ?? profile.versions;
  return {
    n,
    r: needOf('read-level', numberOf(chosen, 'r') || quorum(profile.r)),
    w: needOf('write-level', numberOf(chosen, 'w') || quorum(profile.w)),
    pr: numberOf(chosen, 'pr'),
    pw: numberOf(chosen, 'pw'),
    zones: perZone === 0 ? [] : zones,
    versions,
    writeBack: isOn('write-back', profile.writeBack),
    readRepair: isOn('read-repair', profile.readRepair),
    sloppy: isOn('sloppy', profile.sloppy),
    hints: isOn('hints', profile.hints),
    antiEntropy: isOn('anti-entropy', profile.antiEntropy),
    graceMs: numberOf(chosen, 'grace-ms'),
    fanOut: chosenFor(chosen, 'fan-out') === 'quorum' ? 'quorum' : 'all',
  };
}

const VERSIONS = ['timestamp', 'lamport', 'vector'] as const;

/** Returns an error message if the settings do not fit together, otherwise undefined. */
export function refuse(chosen: Settings, { nodes, workload, zones = [] }: RefusedPlan): string | undefined {
  const name = chosenFor(chosen, 'consistency');
  if (!NAMES.some((known) => known === name)) {
    return `unknown consistency profile ${name}: known are ${NAMES.join(', ')}`;
  }
  const config = configOf(chosen, { majority: (n) => Math.floor(n / 2) + 1 }, zones);
  const { n, r, w, pr, pw, versions, sloppy, hints } = config;
  const objection = refuseZones(chosen, config, zones);
  if (objection !== undefined) return objection;
  if (n > nodes)
    return `${n} copies of each key (N) need ${n} nodes, and the cluster has ${nodes}: raise --nodes or lower --n`;
  for (const [flag, what, size] of [
    ['r', 'read', r],
    ['w', 'write', w],
    ['pr', 'read', pr],
    ['pw', 'write', pw],
  ] as const) {
    if (typeof size === 'number' && size > n)
      return `a ${what} cannot wait for ${size} replicas of ${n} (N): lower --${flag} or raise --n`;
  }
  if (versions === 'vector' && REGISTERS.includes(workload)) {
    return `version vectors keep siblings, and ${workload} reads one value: choose --workload siblings or another --versions`;
  }
  if (versions !== 'vector' && workload === 'siblings') {
    return `the workload siblings needs version vectors, not ${versions}: choose --versions vector`;
  }
  if (sloppy && !hints)
    return 'a sloppy quorum stores writes as hints, but hints are off: choose --hints on or --sloppy off';
  return undefined;
}

/** A majority of the nodes serves only if the others, whichever they are, leave each key enough replicas. */
export function waivesMajority(chosen: Settings, { nodes, workload }: RefusedPlan): boolean {
  // The other workloads also ask single replicas, or all of them.
  if (!['rw-register', 'exists'].includes(workload) || numberOf(chosen, 'replicas-per-zone') > 0) return true;
  const { n, r, w, pr, pw, fanOut } = configOf(chosen, QUORUM_RULES);
  // Such a coordinator asks no other replica if one is silent.
  if (fanOut === 'quorum') return true;
  return [r, w, pr, pw].some((need) => typeof need !== 'number' || need > n - Math.floor((nodes - 1) / 2));
}

function refuseZones(
  chosen: Settings,
  { r, w, pr, pw, sloppy }: StoreConfig,
  zones: readonly Zone[],
): string | undefined {
  const perZone = numberOf(chosen, 'replicas-per-zone');
  const zoneLevel = [r, w].find((need) => typeof need !== 'number');
  if (perZone === 0) {
    if (zoneLevel === undefined) return undefined;
    return `the level ${zoneLevel} counts the replicas in a zone: add --replicas-per-zone, such as 3`;
  }
  if (zones.length === 0) return '--replicas-per-zone needs zones: say how many there are, such as --zones 3-3';
  if (numberOf(chosen, 'n') > 0) return '--n and --replicas-per-zone both say how many replicas a key has: choose one';
  const small = zones.find(({ nodes }) => nodes.length < perZone);
  if (small !== undefined) {
    return `the zone ${small.name} has ${small.nodes.length} nodes, too few for ${perZone} replicas: lower --replicas-per-zone or change --zones`;
  }
  if (sloppy && zoneLevel !== undefined) {
    return `the level ${zoneLevel} counts only replicas, and a sloppy quorum also other nodes: choose --sloppy off`;
  }
  if (pr + pw > 0 && zoneLevel !== undefined) {
    return `the level ${zoneLevel} counts only primary replicas already: leave out --pr and --pw`;
  }
  return undefined;
}

/** Workloads that read one value per key, so they cannot handle siblings. */
const REGISTERS: readonly string[] = ['rw-register', 'last-write', 'exists'];

const isFlat = (name: (typeof LEVELS)[number]): name is 'ONE' | 'QUORUM' | 'ALL' =>
  !(ZONE_LEVELS as readonly string[]).includes(name);

/**
 * Returns what a request with this level waits for: without one, for `standard`. The result can be greater than `n`.
 */
export function quorumOf<N extends Need>(
  level: Level | null,
  standard: N,
  n: number,
  { majority }: Pick<Rules, 'majority'>,
): N | number {
  switch (level) {
    case null:
      return standard;
    case 'ONE':
      return 1;
    case 'TWO':
      return 2;
    case 'THREE':
      return 3;
    case 'QUORUM':
      return majority(n);
    case 'ALL':
      return n;
  }
}

function profileOf(chosen: Settings): ProfileName {
  return NAMES.find((name) => name === chosenFor(chosen, 'consistency')) ?? 'custom';
}

function chosenFor(chosen: Settings, name: SettingName): string | number {
  return chosen[name] ?? settings[name].fallback;
}

function numberOf(chosen: Settings, name: SettingName): number {
  return Number(chosenFor(chosen, name));
}

/**
 * The settings that must be correct under faults, each with the workloads that test its guarantee. Registers are
 * linearizable only with majorities and write-back. Replicas converge if hints, read repair or anti-entropy deliver
 * missed writes. Last write wins keeps the last write if clocks agree.
 */
export const quorumVariants: readonly Variant[] = [
  {
    workloads: ['rw-register'],
    // Most bugs appear in this variant first.
    weight: 6,
    settings: {
      w: [0, 3],
      hints: ['profile', 'on'],
      'read-repair': ['profile', 'off'],
      'anti-entropy': ['profile', 'off'],
    },
    nodes: [3, 4, 5, 7],
  },
  // Writes that reach only some replicas while other clients read. Write-back protects against them.
  { workloads: ['rw-register'], settings: {}, faults: ['packet:loss'], nodes: [3, 5], weight: 2 },
  { workloads: ['last-write'], settings: { hints: ['profile', 'on'], 'read-repair': ['profile', 'off'] } },
  {
    workloads: ['convergence'],
    settings: { consistency: ['strong', 'dynamo', 'eventual'], hints: ['profile', 'on'] },
    nodes: [3, 4, 5, 7],
  },
  // One replica of each key: a write that the replica missed exists only as a hint. Faults disconnect replicas and
  // restart the nodes that keep the hints.
  {
    workloads: ['convergence'],
    settings: { consistency: ['eventual'], n: [1] },
    faults: ['partition', 'kill', 'pause'],
    nodes: [3, 4, 5, 7],
    weight: 2,
  },
  // The same for the adversary, which prefers variants with many faults, and would hardly ever test hints.
  {
    isExtreme: true,
    isFocus: true,
    workloads: ['convergence'],
    settings: { consistency: ['eventual'], n: [1] },
    faults: ['partition', 'kill', 'disk:lose-unsynced'],
    nodes: [3],
    weight: 3,
  },
  // Only anti-entropy delivers missed writes.
  {
    workloads: ['convergence'],
    settings: { consistency: ['dynamo', 'eventual'], sloppy: ['off'], hints: ['off'], 'read-repair': ['off'] },
    nodes: [3, 5, 7, 7],
  },
  {
    workloads: ['last-write'],
    settings: { versions: ['timestamp'] },
    faults: ['kill', 'packet'],
    nodes: [3, 5],
  },
  {
    workloads: ['siblings'],
    settings: { consistency: ['dynamo'], versions: ['vector'] },
    nodes: [3, 4, 5, 7],
  },
  // Reads wait for one zone, and writes for all of them.
  {
    workloads: ['rw-register'],
    settings: {
      'replicas-per-zone': [2, 3],
      'read-level': [AS_PROFILE, 'LOCAL_QUORUM'],
      'write-level': ['EACH_QUORUM'],
      hints: ['profile', 'on'],
    },
    nodes: [6, 9],
    needsZones: true,
    weight: 6,
  },
  {
    workloads: ['convergence'],
    settings: { 'replicas-per-zone': [2, 3], 'read-level': ['LOCAL_QUORUM'], 'write-level': ['LOCAL_QUORUM'] },
    nodes: [6, 9],
    needsZones: true,
    weight: 2,
  },
  {
    isExtreme: true,
    workloads: ['rw-register'],
    settings: { 'fan-out': ['quorum', 'all'], n: [0, 3] },
    nodes: [3, 5],
    weight: 2,
  },
  { workloads: ['exists'], settings: { hints: ['on'], sloppy: ['off', 'on'], pr: [2], pw: [2] }, nodes: [3, 5] },
];
