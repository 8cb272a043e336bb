/** The sets of `npm run bench races`. Each row takes its target from a folder of the field suite. */
import { join } from 'node:path';
import { bugsOfFolder, type Release, release, type Subject } from '../field/bugs.ts';

export const SIDES = ['own', 'control', 'repaired', 'other'] as const;
export type Side = (typeof SIDES)[number];

export interface Row extends Pick<Subject, 'name' | 'workload' | 'affected' | 'repaired'> {
  /** A folder of examples/field. */
  readonly system: string;
  /** In place of the target of that folder. */
  readonly target?: string;
  /** The functions in which the published race needs a thread to be late. */
  readonly cause?: readonly string[];
}

interface RowSet {
  /** The limit of each row, in processor time. */
  readonly seconds: number;
  readonly seeds: readonly number[];
  readonly sides: readonly Side[];
  readonly rows: readonly Row[];
}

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

export const SETS: { readonly [name: string]: RowSet } = {
  published: {
    seconds: 300,
    seeds: [1, 2, 3, 4, 5],
    sides: SIDES,
    rows: [HEARTBEAT, INDEX],
  },
  // Chosen after the search was tuned.
  'held-out': {
    seconds: 300,
    seeds: [1],
    sides: ['own', 'control'],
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
    rows: [
      { name: 'etcd', system: 'etcd', affected: etcd('3.7.5') },
      { name: 'nats', system: 'nats', affected: nats('2.15.3') },
      // The store 2.3.1 needs a package that the go-metrics of this release no longer has.
      { name: 'hashicorp-raft', system: 'hashicorp-raft', affected: raft('1.8.0', 'on', 'v2.3.0') },
    ],
  },
};

export function subjectOf(row: Row, root: string): Subject {
  const [first] = bugsOfFolder(join(root, 'examples/field', row.system));
  if (first === undefined) throw new Error(`the field suite has no bug of ${row.system}`);
  const { folder, dependencies, installScripts, target } = first;
  return { folder, dependencies, installScripts, target, env: 'sim', ...row };
}
