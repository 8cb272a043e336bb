/** The sets of `npm run bench disks`: what each row runs, and what it should show. */

/** The benchmark copies these folders into one. */
export const SOURCES = ['harness/testing/stores', 'bench/disks/programs'];

export interface Row {
  readonly name: string;
  /** A built-in target, or a file of `SOURCES`. */
  readonly target: string;
  readonly settings: { readonly [name: string]: string };
  readonly expected: 'valid' | 'invalid';
  /** The report should name a lost file that matches. */
  readonly file?: RegExp;
  /** A command of the shell that builds the program, in the folder of the target file. */
  readonly build?: string;
  /** A folder there to put in front of the PATH. */
  readonly programs?: string;
  readonly env?: 'sim' | 'local';
  readonly flags?: string;
  /** With this, the row is one `harness test`, and no campaign. */
  readonly nemesis?: string;
  /** The row with a tenth of the files or writes. */
  readonly tenth?: string;
}

export interface RowSet {
  /** The limit of each row, in processor time. */
  readonly seconds: number;
  readonly seeds: readonly number[];
  readonly rows: readonly Row[];
}

type Program = Pick<Row, 'name' | 'target' | 'build' | 'env'>;

const inC = (name: string, libraries = ''): Program => ({
  name,
  target: `${name}.yaml`,
  build: `cc -O1 ${name}.c -o ${name} ${libraries}`,
});

const C: Program = { ...inC('stores'), name: 'c', target: 'c.yaml' };
const NODE: Program = { name: 'node', target: 'node.yaml' };
const REAL: Program = { ...C, name: 'real', env: 'local' };
const SQLITE = inC('sqlite', '-lsqlite3');
const LMDB = inC('lmdb', '-llmdb');
const LEVELDB = inC('leveldb', '-lleveldb');
const BBOLT: Program = { name: 'bbolt', target: 'bbolt.yaml', build: 'cd bbolt && go build -buildvcs=false' };

/** A row is faulty if it has a file to lose. */
const losing = (file?: RegExp): Pick<Row, 'expected' | 'file'> =>
  file ? { expected: 'invalid', file } : { expected: 'valid' };

function rowOf(program: Program, mode: string, file?: RegExp): Row {
  return { ...program, name: `${program.name}-${mode}`, settings: { mode }, ...losing(file) };
}

const LOST_BY_MODE: { readonly [mode: string]: RegExp } = {
  'no-sync': /^log$/,
  'answer-first': /^log$/,
  'wrong-range': /^slots$/,
  'no-dir-sync': /^state/,
  truncates: /^state$/,
  'old-data': /^(segment-|compacted)/,
  'rename-first': /^state/,
  'two-files': /^data$/,
  'head-first': /^data$/,
  'torn-tail': /^log$/,
  'cut-first': /^state/,
  'recovery-rewrites': /^log$/,
  'segment-name': /^segment-/,
  'recovery-no-sync': /^log$/,
};

const stores: readonly Row[] = [
  ...Object.entries(LOST_BY_MODE).map(([mode, file]) => rowOf(C, mode, file)),
  // Its disk loses nothing.
  { ...rowOf(C, 'forgets-old'), expected: 'invalid' },
  rowOf(SQLITE, 'off-full', /^kv\.db$/),
];

/** One node, because a failover of Redis or PostgreSQL loses writes without any fault of a disk. */
function server(target: string, settings: Row['settings'], file?: RegExp): Row {
  const name = [target, ...Object.values(settings)].join('-');
  return { name, target, settings, flags: '--nodes 1 --workload register', ...losing(file) };
}

/** The built-in target has no setting for this flag. */
const ETCD_WITHOUT_SYNC = [
  'mkdir -p no-fsync',
  `printf '#!/bin/sh\\nexec "%s" --unsafe-no-fsync "$@"\\n' "$(command -v etcd)" > no-fsync/etcd`,
  'chmod +x no-fsync/etcd',
].join(' && ');

const engines: readonly Row[] = [
  rowOf(SQLITE, 'wal-full'),
  rowOf(SQLITE, 'delete-extra'),
  rowOf(SQLITE, 'wal-normal', /^kv\.db-wal$/),
  // The removal of the journal is the commit, and only EXTRA syncs it.
  rowOf(SQLITE, 'delete-full', /^kv\.db-journal$/),
  rowOf(SQLITE, 'delete-off', /^kv\.db(-journal)?$/),
  rowOf(SQLITE, 'memory-full', /^kv\.db$/),
  rowOf(LMDB, 'sync'),
  rowOf(LMDB, 'no-meta-sync', /^data\.mdb$/),
  rowOf(LMDB, 'no-sync', /^data\.mdb$/),
  rowOf(LEVELDB, 'sync'),
  rowOf(LEVELDB, 'no-sync', /^\d+\.log$/),
  rowOf(BBOLT, 'sync'),
  rowOf(BBOLT, 'no-sync', /^kv\.db$/),
  server('redis', { appendfsync: 'always' }),
  server('redis', { appendfsync: 'everysec' }, /\.aof$/),
  { ...server('etcd', {}), name: 'etcd-fsync' },
  { ...server('etcd', {}, /\.wal$/), name: 'etcd-no-fsync', build: ETCD_WITHOUT_SYNC, programs: 'no-fsync' },
  server('postgres', { 'synchronous-commit': 'on' }),
  server('postgres', { 'synchronous-commit': 'off' }, /pg_wal\//),
];

const load = (seconds: number): string =>
  `--rate 100 --concurrency 3 --key-count 1 --ops-per-key 10 --time-limit ${seconds} --fail-fast`;

const IN_ALL_LANGUAGES = [
  'ok-slots',
  'ok-head',
  'ok-replace',
  'wrong-range',
  'head-first',
  'rename-first',
  'no-dir-sync',
];

const languages = IN_ALL_LANGUAGES.flatMap((mode) =>
  [C, NODE, REAL].map(
    (program): Row => ({ ...rowOf(program, mode, LOST_BY_MODE[mode]), nemesis: 'crash:points', flags: load(20) }),
  ),
);

function tenfold(sized: (factor: number) => Row): readonly Row[] {
  return [sized(1), { ...sized(10), tenth: sized(1).name }].map((row) => ({ ...row, nemesis: 'crash:points' }));
}

const SHARDS: readonly Program[] = [
  { ...inC('shards'), name: 'c', target: 'shards-c.yaml' },
  { name: 'node', target: 'shards-node.yaml' },
];

const scale: readonly Row[] = [
  ...SHARDS.flatMap((program) =>
    tenfold((factor) => ({ ...rowOf(program, `files-${100 * factor}`), flags: load(20) })),
  ),
  ...[C, NODE].flatMap((program) =>
    tenfold((factor) => ({
      ...rowOf(program, 'ok-checkpoint'),
      name: `${program.name}-writes-${1000 * factor}`,
      flags: load(20 * factor),
    })),
  ),
];

/** For mistakes that were written after the search was tuned. */
const heldOut: readonly Row[] = [];

export const SETS: { readonly [name: string]: RowSet } = {
  stores: { seconds: 20, seeds: [1, 2, 3], rows: stores },
  'held-out': { seconds: 60, seeds: [1], rows: heldOut },
  engines: { seconds: 180, seeds: [1], rows: engines },
  languages: { seconds: 60, seeds: [1], rows: languages },
  scale: { seconds: 300, seeds: [1], rows: scale },
};
