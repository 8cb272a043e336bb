/**
 * The options of a run. Each is declared once, as a field of `RunValues` and a row of `RUN_OPTIONS`. Plans, flags,
 * replay lines, the library, campaigns, the form of `harness serve` and target files all read these rows.
 * The options of single environments are in environments/options.ts.
 */
import { excerptOf, UserError } from './errors.ts';
import { shellWord } from './wording.ts';

/** The options that a plan stores as they were given. Names of fields contain their units. */
export interface RunValues {
  /** Where the cluster runs: `sim`, `local`, `docker`, `ssh` or `existing`. */
  readonly env: string;
  /** The network between real processes, for environments that have several. Default: `auto`, the best one that works. */
  readonly fabric?: string;
  /** The program, or the container image, that the nemesis `upgrade` installs. */
  readonly upgradeTo?: string;
  /** A comma-separated list of nemeses, or `none`. */
  readonly nemesis: string;
  /** Average seconds between two decisions of a nemesis. */
  readonly nemesisIntervalSeconds: number;
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of nodes in each zone, such as `3-2-2` or `eu:3,us:2`; as an option also the number of zones. Left out: there are no zones. */
  readonly zones?: string;
  /** Round-trip times between zones in milliseconds, such as `80` or `eu-us:80,eu-asia:160`. Left out: as within a zone. */
  readonly rttMs?: string;
  /** The share of the clients that only read under load, and stay with their node. Left out: none. */
  readonly readerShare?: number;
  /** Operations per second, of all clients together. */
  readonly rate: number;
  /** Seconds in which clients begin operations. Faults continue until the last of these operations has ended. */
  readonly timeLimitSeconds: number;
  /**
   * For simulated protocols: the load also ends after so many steps in which a node receives, sends or writes. With fewer
   * than ten successes, it gets up to twice as many. Left out: only the time limit ends it.
   */
  readonly stepLimit?: number;
  /**
   * For targets with `requests`: in place of random load and faults, the run tries orders of the statements of two or three
   * requests, and kills between them, in at most this many episodes. Left out: it has none.
   */
  readonly episodes?: number;
  /** The number of keys in use at the same time. */
  readonly keyCount: number;
  /** Operations on a key before a new key replaces it. */
  readonly opsPerKey: number;
  /** If a client gets no answer within this time, the outcome of its operation is unknown. */
  readonly opTimeoutSeconds: number;
  /**
   * Clients leave a node that does not answer for this time, and new clients read from each node when a fault of it
   * ends. With 0, which a plan may leave out, every client stays with its node. Default: 0.5 for real processes
   * and unchanged servers. In other simulated runs it is 0, or 0.2 with `crash:points`.
   */
  readonly failoverSeconds?: number;
  /** Time that the cluster has to serve every client again after the faults were healed. */
  readonly recoverySeconds: number;
  /** If a smaller share of the operations under load succeeds, the verdict is unknown. */
  readonly minOkRate: number;
  /** Whether the run ends when the first violation is found. */
  readonly failFast: boolean;
  /**
   * In the simulation: every message takes exactly this time, and syncs take none, so that `writeDelays` and `readDelays`
   * count message delays. Left out: times are random. With `protocol`, the mean latency between servers.
   */
  readonly latencyMs?: number;
  /** The seed of all random choices. */
  readonly seed: number;
}

/** The options that `planOf` converts, such as the concurrency `2n` to a number. plan/plan.ts has both forms. */
type Converted = 'target' | 'workload' | 'bug' | 'concurrency' | 'readBack' | 'level' | 'limits';

export interface Range {
  readonly low: number;
  readonly high: number;
  readonly isWhole?: true;
  /** 0 is allowed although it is below `low`, and turns the option off. */
  readonly orZero?: true;
  /** Replaces "a number from 1 to 9" in errors. */
  readonly expected?: string;
}

/**
 * Where an option appears, beside `harness test`, the configuration file, the library, campaigns, plans and replay lines.
 * `form`: the form of `harness serve`. `hunts`: planted bugs and claims in target files. `summary`: the sentences
 * about a run in results, explanations and reports name it, unless it has its default.
 */
type Place = 'form' | 'hunts' | 'summary';

export interface Option<Value = string | number | boolean> {
  readonly flag: string;
  /** A `switch` is a flag without a value, and off by default. An `on-off` flag takes one of these two words. */
  readonly kind: 'number' | 'switch' | 'on-off' | 'text' | 'repeated' | 'limits';
  readonly range?: Range;
  /** The default. Without one, a plan has the field only if it is given, or if `planOf` works it out. */
  readonly fallback?: Value;
  /** For --help, if `planOf` or the command works out the default. */
  readonly fallbackText?: string;
  readonly group: (typeof OPTION_GROUPS)[number];
  readonly describe: string;
  /** Its label in the form. Default: `describe`. */
  readonly label?: string;
  /** It fixes the load or the length of a run, or depends on them. With it, `harness test` makes no short runs. */
  readonly fixesLoad?: true;
  /** A campaign chooses it for each run. Each other option is a flag and a field of campaigns, with one value for all runs. */
  readonly isDrawn?: true;
  /** Default: all places. */
  readonly only?: readonly Place[];
}

/** Smaller values leave no time to wait. With larger ones, times in nanoseconds are no longer exact. */
const QUANTITY: Range = { low: 0.001, high: 1_000_000 };
const COUNT: Range = { low: 1, high: 1_000_000, isWhole: true };

/** In the order of --help. */
export const OPTION_GROUPS = ['What to test', 'Faults', 'Load', 'Time', 'Repetition', 'Zones', 'Real systems'] as const;

/** In the order of replay lines. */
export const RUN_OPTIONS = {
  target: {
    flag: 'target',
    kind: 'text',
    fallback: 'raft',
    group: 'What to test',
    describe: 'System to test: a built-in target, or your own target file; with --help also its settings',
    isDrawn: true,
    only: [],
  },
  workload: {
    flag: 'workload',
    kind: 'text',
    fallbackText: "the target's first workload",
    group: 'What to test',
    describe: 'Operations that the clients run',
    isDrawn: true,
    only: [],
  },
  env: {
    flag: 'env',
    kind: 'text',
    fallback: 'sim',
    group: 'What to test',
    describe:
      'Where the cluster runs: sim is the simulation, local starts real processes, and is the default for programs other than Node.js',
    isDrawn: true,
    only: [],
  },
  fabric: {
    flag: 'fabric',
    kind: 'text',
    fallbackText: 'auto',
    group: 'Real systems',
    describe: 'Network between real processes (--env local)',
    only: [],
  },
  nemesis: {
    flag: 'nemesis',
    kind: 'text',
    fallback: 'none',
    group: 'What to test',
    describe:
      'Faults to inject: none, all, or a list such as partition,kill. Add a shape as in partition:majorities-ring, or an interval in seconds as in kill@0.5',
    isDrawn: true,
    only: [],
  },
  upgradeTo: {
    flag: 'upgrade-to',
    kind: 'text',
    group: 'Faults',
    describe: 'Program of the version that --nemesis upgrade installs; with --env docker, its image',
    only: [],
  },
  nemesisIntervalSeconds: {
    flag: 'nemesis-interval',
    kind: 'number',
    range: QUANTITY,
    fallback: 5,
    group: 'Faults',
    describe: 'Average seconds between two steps of a nemesis, such as a partition and its healing',
    label: 'Seconds between nemesis decisions',
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  bug: {
    flag: 'bug',
    kind: 'repeated',
    group: 'Faults',
    describe: 'Plant this bug in the target; harness list bugs shows all',
    isDrawn: true,
    only: [],
  },
  // Its range is that of the target.
  nodes: {
    flag: 'nodes',
    kind: 'number',
    fallback: 5,
    group: 'What to test',
    describe: 'Number of nodes in the cluster',
    label: 'Nodes',
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  zones: {
    flag: 'zones',
    kind: 'text',
    group: 'Zones',
    describe:
      'Spread nodes and clients over zones, such as data centers: a number of zones, or the nodes in each, as 3-2-2 or eu:3,us:2,asia:2',
    isDrawn: true,
    only: ['hunts'],
  },
  rttMs: {
    flag: 'rtt',
    kind: 'text',
    group: 'Zones',
    describe: 'Milliseconds of a round trip between zones: 80, or eu-us:80,eu-asia:160,us-asia:120',
    isDrawn: true,
    only: ['hunts'],
  },
  concurrency: {
    flag: 'concurrency',
    kind: 'text',
    fallback: '2n',
    group: 'Load',
    describe: 'Number of clients, such as 10, or 2n for two per node',
    label: 'Clients, such as 10 or 2n',
    fixesLoad: true,
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  readerShare: {
    flag: 'readers',
    kind: 'number',
    range: { low: 0, high: 0.9, expected: 'a share from 0 to 0.9, such as 0.25 for a quarter of the clients' },
    group: 'Load',
    describe: 'Share of the clients that only read and stay with their node, such as 0.25',
    fixesLoad: true,
    only: ['hunts', 'summary'],
  },
  rate: {
    flag: 'rate',
    kind: 'number',
    range: QUANTITY,
    fallback: 100,
    group: 'Load',
    describe: 'Operations per second of all clients together, not counting the extra reads around faults',
    label: 'Operations per second',
    fixesLoad: true,
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  timeLimitSeconds: {
    flag: 'time-limit',
    kind: 'number',
    range: QUANTITY,
    fallback: 60,
    group: 'Time',
    describe: 'Seconds of load; faults continue until its last operation ends',
    label: 'Time limit in seconds',
    fixesLoad: true,
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  stepLimit: {
    flag: 'step-limit',
    kind: 'number',
    range: { ...COUNT, high: Number.MAX_SAFE_INTEGER, expected: 'a whole number above 0' },
    group: 'Time',
    describe: 'Also end the load after this many steps of the nodes of a simulated protocol',
    fixesLoad: true,
    only: [],
  },
  episodes: {
    flag: 'episodes',
    kind: 'number',
    range: COUNT,
    group: 'Load',
    describe:
      'Replace random load with up to this many episodes; each runs the database statements of two or three requests in another order',
    fixesLoad: true,
    isDrawn: true,
    only: [],
  },
  keyCount: {
    flag: 'key-count',
    kind: 'number',
    range: COUNT,
    fallback: 5,
    group: 'Load',
    describe: 'Number of keys in use at the same time',
    label: 'Keys',
    fixesLoad: true,
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  opsPerKey: {
    flag: 'ops-per-key',
    kind: 'number',
    range: COUNT,
    fallback: 200,
    group: 'Load',
    describe: 'Operations on a key before a new key replaces it',
    label: 'Operations per key',
    fixesLoad: true,
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  opTimeoutSeconds: {
    flag: 'op-timeout',
    kind: 'number',
    range: QUANTITY,
    fallback: 5,
    group: 'Time',
    describe: 'Seconds that a client waits for a response',
    label: 'Timeout of an operation in seconds',
    isDrawn: true,
    only: ['form', 'hunts'],
  },
  failoverSeconds: {
    flag: 'failover',
    kind: 'number',
    range: { ...QUANTITY, orZero: true },
    fallbackText: '0.5 for real processes and unchanged servers; otherwise 0, or 0.2 with crash:points',
    group: 'Time',
    describe: 'Seconds without an answer after which a client switches to another node; 0 means never',
    only: [],
  },
  readBack: {
    flag: 'read-back',
    kind: 'on-off',
    fallbackText: 'on, for built-in targets in the simulation off',
    group: 'Time',
    describe: 'After each fault, read the keys in use before new writes can hide a loss: on or off',
    only: [],
  },
  recoverySeconds: {
    flag: 'recovery',
    kind: 'number',
    range: QUANTITY,
    fallback: 30,
    group: 'Time',
    describe:
      'Seconds that the cluster has to recover after the last fault is healed; a target can state its own default',
    label: 'Recovery in seconds',
    only: ['form'],
  },
  minOkRate: {
    flag: 'min-ok-rate',
    kind: 'number',
    range: { low: 0, high: 1, expected: 'a share from 0 to 1, such as 0.05 for 5%' },
    fallback: 0.01,
    group: 'Load',
    describe: 'Share of operations under load that must succeed; with fewer the verdict is unknown',
    only: [],
  },
  failFast: {
    flag: 'fail-fast',
    kind: 'switch',
    fallback: false,
    group: 'Time',
    describe:
      'Stop the run, or the series of --test-count, at the first violation; lost data, recovery and --at-most are still judged only at the end of a run',
    label: 'Stop at the first violation',
    isDrawn: true,
    only: ['form'],
  },
  latencyMs: {
    flag: 'latency',
    kind: 'number',
    range: QUANTITY,
    group: 'Time',
    describe:
      'In the simulation, let every message take exactly this many milliseconds; writeDelays and readDelays then count message delays',
    fixesLoad: true,
    only: ['hunts'],
  },
  level: {
    flag: 'level',
    kind: 'text',
    group: 'Load',
    describe: 'Isolation level that transactions must have; default: the one that the target promises',
    only: ['hunts'],
  },
  limits: {
    flag: 'at-most',
    kind: 'limits',
    group: 'Load',
    describe: 'Make the run invalid if a figure exceeds its limit, such as longestGapMs=500,messagesPerOperation=9',
    fixesLoad: true,
    only: ['hunts'],
  },
  seed: {
    flag: 'seed',
    kind: 'number',
    range: { low: 0, high: Number.MAX_SAFE_INTEGER, isWhole: true },
    fallbackText: 'a new one, printed',
    group: 'Repetition',
    describe: 'Seed of all random choices; in the simulation the same seed repeats the run',
    label: 'Seed',
    isDrawn: true,
    only: ['form'],
  },
} as const satisfies { readonly [field in keyof RunValues]-?: RowOf<field> } & Record<Converted, Option>;

/** Ties a row to its field: the kind fits the type, and a field that all plans have has a default. */
type RowOf<F extends keyof RunValues> = Option<NonNullable<RunValues[F]>> &
  KindOf<NonNullable<RunValues[F]>> &
  (F extends RequiredField
    ? unknown
    : undefined extends RunValues[F]
      ? { readonly fallback?: never }
      : Required<Pick<Option, 'fallback'>>);

type KindOf<Value> = Value extends boolean
  ? { readonly kind: 'on-off' } | { readonly kind: 'switch'; readonly fallback?: false }
  : { readonly kind: Value extends number ? 'number' : 'text' };

/** The options that a program must give to `planOf`, and that each stored plan must have. */
const REQUIRED_FIELDS = [
  ...(['target', 'workload', 'env', 'nemesis', 'nemesisIntervalSeconds', 'nodes', 'concurrency', 'rate'] as const),
  ...([
    'timeLimitSeconds',
    'keyCount',
    'opsPerKey',
    'opTimeoutSeconds',
    'recoverySeconds',
    'failFast',
    'seed',
  ] as const),
];

type RequiredField = (typeof REQUIRED_FIELDS)[number];
export type OptionalField = Exclude<keyof RunValues, RequiredField>;
type Table = typeof RUN_OPTIONS;
export type Field = keyof Table;
export type FieldIn<P extends Place> = {
  [field in Field]: Table[field] extends { readonly only: readonly (infer Only)[] }
    ? P extends Only
      ? field
      : never
    : field;
}[Field];

/** `RunValues` as a program gives them. */
export type GivenValues = Pick<RunValues, RequiredField & keyof RunValues> &
  OrUndefined<Pick<RunValues, OptionalField>>;
type OrUndefined<T> = { readonly [field in keyof T]?: T[field] | undefined };
export type Defaults = {
  readonly [field in Field as Table[field] extends { readonly fallback: unknown } ? field : never]: (Table[field] &
    Pick<Option<unknown>, 'fallback'>)['fallback'];
};

export interface Row extends Option {
  readonly field: Field;
  readonly isRequired: boolean;
}

export const ROWS: readonly Row[] = (Object.keys(RUN_OPTIONS) as Field[]).map((field) => ({
  ...RUN_OPTIONS[field],
  field,
  isRequired: REQUIRED_FIELDS.some((required) => required === field),
}));

export const rowsIn = (place: Place): readonly Row[] => ROWS.filter(({ only }) => only?.includes(place) ?? true);

export const CAMPAIGN_ROWS: readonly Row[] = ROWS.filter(({ isDrawn }) => !isDrawn);

/** Options or a plan, also one from a file that nobody has checked. */
export type Fields = { readonly [field in Field]?: unknown };

/** Collects the options for which `read` has a value. `planOf` checks them. */
export function valuesOf<T = Fields>(rows: readonly Row[], read: (row: Row) => unknown): T {
  return Object.fromEntries(rows.map((row) => [row.field, read(row)]).filter(([, value]) => value !== undefined)) as T;
}

/** Throws UserError, which begins with `name`. */
export function checkRange(name: string, value: number, { low, high, isWhole, orZero, expected }: Range): void {
  if ((value >= low && value <= high && (!isWhole || Number.isSafeInteger(value))) || (orZero && value === 0)) return;
  const range = `a ${isWhole ? 'whole ' : ''}number from ${low} to ${high}`;
  const isSignWrong = !isWhole && low > 0 && !(value > 0);
  throw new UserError(`${name} must be ${expected ?? (isSignWrong ? 'a number above 0' : range)}, got ${value}`);
}

/** Throws UserError. The types of the required options are not checked, because programs may pass `rate: '100'`. */
export function checkOption({ flag, range, fallback, isRequired }: Row, value: unknown): void {
  if (value === undefined && !isRequired) return;
  if (!isRequired && fallback !== undefined && typeof value !== typeof fallback) {
    throw new UserError(`--${flag} must be a ${typeof fallback}, got ${excerptOf(value)}`);
  }
  if (range !== undefined) checkRange(`--${flag}`, value as number, range);
}

/** A value as it is typed after its flag. */
export function valueText(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'on' : 'off';
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return String(value);
  return Object.entries(value)
    .map((entry) => entry.join('='))
    .join();
}

/** An option as part of a command line, such as `--rate 50`. */
export const flagText = ({ flag, kind }: { readonly flag: string; readonly kind: string }, value: unknown): string =>
  kind === 'switch' ? `--${flag}` : `--${flag} ${shellWord(valueText(value))}`;

/** The rows of the options that a plan has, and whose values are not those of `defaults`. */
export const changedRows = (rows: readonly Row[], plan: Fields, defaults: Fields = {}): readonly Row[] =>
  rows.filter(
    ({ field, kind, fallback }) =>
      plan[field] !== undefined &&
      plan[field] !== (field in defaults ? defaults[field] : fallback) &&
      (kind !== 'switch' || plan[field]),
  );

/** The options that sentences about a run name after their own choice, such as `think-time 2`. */
export const otherOptions = (plan: Fields): readonly string[] =>
  changedRows(rowsIn('summary'), plan).map(({ flag, field }) => `${flag} ${valueText(plan[field])}`);
