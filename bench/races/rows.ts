/**
 * The sets of `npm run bench races`. A row takes its target from a folder of the field suite, or names another folder.
 * Do not change a program or its target so that a campaign finds its race.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bugsOfFolder, type Release, release, type Subject } from '../field/bugs.ts';
import type { Kinds } from '../field/campaign.ts';

export const SIDES = ['own', 'control', 'repaired', 'other'] as const;
export type Side = (typeof SIDES)[number];

/** `system` is a folder of examples/field, and `program` any other, as a path from the root of the repository. */
export type Row = Race & ({ readonly system: string } | { readonly program: string });

interface Race extends Pick<Subject, 'name' | 'workload' | 'affected' | 'repaired' | 'base' | 'build'> {
  /** In place of the target of its folder. */
  readonly target?: string;
  /** The functions in which the race needs a thread to be late, or its lines as `FILE:LINE`. */
  readonly cause?: readonly string[];
  /** In place of `cause`: the lines of the program from the first of these texts to the next occurrence of the second. */
  readonly window?: { readonly file: string; readonly from: string; readonly to: string };
  /** What the race does to a run. */
  readonly symptom?: Pick<Kinds, 'findings' | 'quote'>;
  /** The report or the repair. */
  readonly source?: string;
}

export type Until = 'first violation' | 'published race' | 'limit';

interface RowSet {
  /** The limit of each row, in processor time. */
  readonly seconds: number;
  readonly seeds: readonly number[];
  readonly sides: readonly Side[];
  readonly until: Until;
  readonly rows: readonly Row[];
}

const PROGRAMS = 'bench/races/programs';
const SMALL_PROGRAMS = 'harness/testing/unchanged/races';

const etcd = (version: string): Release => release.parse({ go: { etcd: `go.etcd.io/etcd/server/v3@v${version}` } });

const raft = (version: string, fastHeartbeats: 'on' | 'off', store = 'v2.3.1'): Release =>
  release.parse({
    goModules: { 'github.com/hashicorp/raft': `v${version}`, 'github.com/hashicorp/raft-boltdb/v2': store },
    settings: { snapshots: 'usual', 'fast-heartbeats': fastHeartbeats },
  });

/** With its default interval of syncs, a power failure would end the search. */
const nats = (version: string): Release =>
  release.parse({
    go: { 'nats-server': `github.com/nats-io/nats-server/v2@v${version}` },
    settings: { sync: 'always' },
  });

/** A heartbeat raises the term while the main loop appends entries as the leader, or grants a vote. */
const HEARTBEAT: Row = {
  name: 'hashicorp-raft-heartbeat',
  system: 'hashicorp-raft',
  affected: raft('1.7.3', 'on'),
  repaired: raft('1.7.3', 'off'),
  cause: ['dispatchLogs', 'requestVote'],
};

/** A periodic commit stores the index of an entry that is not yet applied, and then the node crashes. */
const INDEX: Row = {
  name: 'etcd-index',
  system: 'etcd',
  affected: etcd('3.5.2'),
  repaired: etcd('3.5.37'),
  cause: ['applyEntryNormal', 'applierV3backend.Apply'],
};

const flaw = (name: string): Release => release.parse({ settings: { flaw: name } });

const wrapped = (program: string, language: 'go' | 'rust', library: string, versions: readonly [string, string?]) => {
  const of = (version: string) =>
    release.parse({ [language === 'go' ? 'goModules' : 'cargo']: { [library]: version } });
  const [affected, repaired] = versions;
  return {
    program: `${PROGRAMS}/${program}`,
    base: `../${language}`,
    affected: of(affected),
    ...(repaired && { repaired: of(repaired) }),
  };
};

const APPLIER = { program: SMALL_PROGRAMS, build: 'go build -o server applier.go wire.go' };

/** A language model wrote the first six after common kinds of published races. The three of `applier` have one twin. */
const SMALL: readonly Row[] = [
  {
    name: 'split-cas',
    program: SMALL_PROGRAMS,
    build: 'cc -std=gnu23 -g -O2 -pthread -o server registers.c',
    affected: flaw('split-cas'),
    repaired: flaw('none'),
    window: { file: 'registers.c', from: 'get(key) != from', to: 'pthread_mutex_lock' },
  },
  {
    name: 'early-ack',
    ...APPLIER,
    affected: flaw('early-ack'),
    repaired: flaw('none'),
    window: { file: 'applier.go', from: 'p.done <- true', to: 'cacheLock.Lock' },
  },
  {
    name: 'stale-fill',
    ...APPLIER,
    affected: flaw('stale-fill'),
    window: { file: 'applier.go', from: 'tableLock.RUnlock', to: 'cacheLock.Lock' },
  },
  {
    name: 'closed-feed',
    ...APPLIER,
    affected: flaw('closed-feed'),
    window: { file: 'applier.go', from: 'feedLock.Unlock', to: 'open <- key' },
  },
  {
    name: 'lost-copy',
    program: SMALL_PROGRAMS,
    build: 'rustc --edition 2024 -O -C debuginfo=line-tables-only -o server snapshots.rs',
    affected: flaw('lost-copy'),
    repaired: flaw('none'),
    window: { file: 'snapshots.rs', from: 'let base =', to: 'self.current.write' },
  },
  {
    name: 'threaded-server',
    program: 'examples/threaded-server',
    build: 'cc -g -O1 -pthread -o server server.c',
    affected: release.parse({ settings: { mistake: 'split-cas' } }),
    repaired: release.parse({ settings: { mistake: 'none' } }),
    window: { file: 'server.c', from: 'if (holds && !is_split)', to: 'put(record)' },
  },
  // Store has linked a new node and not yet marked it. Another Store returns at once, and Load does not see its value.
  {
    name: 'skipmap',
    ...wrapped('skipmap', 'go', 'github.com/bytedance/gg', ['v1.1.0', 'v1.2.0']),
    source: 'https://github.com/bytedance/gg/pull/37',
    cause: [177, 178, 179, 180].map((line) => `gen_ordered.go:${line}`),
  },
];

const natsServer = (version: string): Release =>
  release.parse({ go: { 'nats-server': `github.com/nats-io/nats-server/v2@v${version}` }, npm: { nats: '2.29.3' } });

/** Chosen from their repairs, before any of them ran with stalls. A row that is missed stays. */
const RELEASED: readonly Row[] = [
  // A read looks up the last sequence of a subject, and then loads it. A write in between removes that message.
  {
    name: 'nats-last-message',
    program: `${PROGRAMS}/nats`,
    target: 'last-message.mjs',
    affected: natsServer('2.8.4'),
    repaired: natsServer('2.9.0'),
    source: 'https://github.com/nats-io/nats-server/pull/3159',
    cause: ['LoadLastMsg'],
    symptom: { findings: ['linearizable'] },
  },
  // A batch takes the read lock of its stream twice. A write that asks for the lock in between blocks both for ever.
  {
    name: 'nats-batch-deadlock',
    program: `${PROGRAMS}/nats`,
    target: 'batches.mjs',
    affected: natsServer('2.12.1'),
    repaired: natsServer('2.12.2'),
    source: 'https://github.com/nats-io/nats-server/pull/7458',
    cause: ['getDirectRequest'],
    symptom: { findings: ['liveness', 'readiness'] },
  },
  // A writer resizes the table that it saw before it released its bucket, although another one has replaced that table.
  {
    name: 'xsync-resize',
    ...wrapped('xsync', 'go', 'github.com/puzpuzpuz/xsync/v3', ['v3.0.0', 'v3.0.1']),
    source: 'https://github.com/puzpuzpuz/xsync/pull/111',
    cause: ['MapOf.doCompute', 'MapOf.resize'],
    symptom: { findings: ['lost-element'] },
  },
  // Set cancels the loads of its key before it stores its value. A load that begins in between overwrites that value.
  {
    name: 'otter-load',
    ...wrapped('otter', 'go', 'github.com/maypok86/otter/v2', ['v2.3.0', 'v2.4.0']),
    source: 'https://github.com/maypok86/otter/pull/240',
    cause: ['cache.set', 'cache.atomicSet', 'cache.Get', 'group.startCall'],
    symptom: { findings: ['linearizable'] },
  },
  // A caller misses the key, and registers its closure after another caller has finished, so both closures run.
  {
    name: 'moka-get-with',
    ...wrapped('moka', 'rust', 'moka', ['0.9.5', '0.9.6']),
    source: 'https://github.com/moka-rs/moka/pull/195',
    cause: ['get_or_insert_with_hash_and_fun', 'insert_with_hash_and_fun', 'init_or_read', 'do_try_init'],
    symptom: { findings: ['linearizable'] },
  },
  // An insert replaces the placeholder of a load. The load then marks it as ended, and a woken waiter panics.
  {
    name: 'quick-cache-placeholder',
    ...wrapped('quick-cache', 'rust', 'quick_cache', ['0.6.1', '0.6.2']),
    source: 'https://github.com/arthurprs/quick-cache/pull/40',
    cause: ['PlaceholderGuard'],
    symptom: { findings: ['node-failed'] },
  },
];

export const SETS: { readonly [name: string]: RowSet } = {
  small: { seconds: 30, seeds: [1, 2, 3], sides: ['own', 'repaired', 'other'], until: 'first violation', rows: SMALL },
  released: { seconds: 300, seeds: [1], sides: ['own', 'repaired', 'other'], until: 'published race', rows: RELEASED },
  libraries: {
    seconds: 900,
    seeds: [1],
    sides: ['own'],
    until: 'limit',
    rows: [
      { name: 'scc', ...wrapped('scc', 'rust', 'scc', ['3.9.12']) },
      { name: 'fjall', ...wrapped('fjall', 'rust', 'fjall', ['3.1.14']) },
      { name: 'nutsdb', ...wrapped('nutsdb', 'go', 'github.com/nutsdb/nutsdb', ['v1.2.0']) },
    ],
  },
  published: {
    seconds: 300,
    seeds: [1, 2, 3, 4, 5],
    sides: SIDES,
    until: 'first violation',
    rows: [HEARTBEAT, INDEX],
  },
  // Chosen after the search was tuned.
  'held-out': {
    seconds: 300,
    seeds: [1],
    sides: ['own', 'control'],
    until: 'first violation',
    rows: [
      { name: 'etcd-leases', system: 'etcd', workload: 'lock', affected: etcd('3.5.2'), cause: ['raftNode.start'] },
      {
        name: 'etcd-progress',
        system: 'etcd',
        workload: 'watch',
        affected: { ...etcd('3.5.2'), settings: { progress: 'on' } },
        cause: ['sendLoop', 'syncWatchers'],
      },
      { name: 'nats-term', system: 'nats', affected: nats('2.11.8'), cause: ['sendAppendEntry'] },
    ],
  },
  newest: {
    seconds: 1_200,
    seeds: [1],
    sides: ['own'],
    until: 'first violation',
    rows: [
      { name: 'etcd', system: 'etcd', affected: etcd('3.7.5') },
      { name: 'nats', system: 'nats', affected: nats('2.15.3') },
      // The store 2.3.1 needs a package that the go-metrics of this release no longer has.
      { name: 'hashicorp-raft', system: 'hashicorp-raft', affected: raft('1.8.0', 'on', 'v2.3.0') },
    ],
  },
};

export function subjectOf(row: Row, root: string): Subject {
  if ('program' in row) {
    const folder = join(root, row.program);
    return { folder, dependencies: {}, installScripts: [], target: 'target.yaml', env: 'sim', ...row };
  }
  const [first] = bugsOfFolder(join(root, 'examples/field', row.system));
  if (first === undefined) throw new Error(`the field suite has no bug of ${row.system}`);
  const { folder, dependencies, installScripts, target } = first;
  return { folder, dependencies, installScripts, target, env: 'sim', ...row };
}

export function causeOf(row: Row, root: string): readonly string[] {
  if (row.window === undefined) return row.cause ?? [];
  const { file, from, to } = row.window;
  const lines = readFileSync(join(subjectOf(row, root).folder, file), 'utf8').split('\n');
  const first = lines.findIndex((line) => line.includes(from));
  const last = lines.findIndex((line, index) => index > first && line.includes(to));
  if (first < 0 || last < 0) throw new Error(`${file} no longer has the window of ${row.name}`);
  return lines.slice(first, last + 1).map((_, index) => `${file}:${first + index + 1}`);
}
