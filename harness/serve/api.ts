/**
 * The JSON types of the API between the server and its page. Both import this file. Texts can come from the files of a
 * run, so the page must never interpret them as markup.
 */
import type { CampaignPoint, Trends } from '../campaign/trends.ts';
import type { RunDifference } from '../explain/difference.ts';
import type { Story } from '../explain/story.ts';

/** The name of a run in the store. */
export interface RunRef {
  /** `<target>-<workload>` */
  readonly test: string;
  /** `<timestamp>-<seed>` */
  readonly name: string;
}

/**
 * `none`: the run is still running, or it ended before it was judged. `unreadable`: the directory is damaged, or not a
 * run.
 */
export const VERDICTS = ['invalid', 'unknown', 'valid', 'none', 'unreadable'] as const;
export type RunVerdict = (typeof VERDICTS)[number];

/** A run in the list. Fields that its plan does not have are left out. */
export interface RunRow extends RunRef {
  readonly verdict: RunVerdict;
  /** An ISO date, from the name of the run. */
  readonly startedAt?: string;
  readonly target?: string;
  readonly workload?: string;
  readonly env?: string;
  readonly nemesis?: string;
  readonly bug?: string;
  readonly seed?: string;
  readonly nodes?: number;
  readonly timeLimitSeconds?: number;
  readonly operations?: number;
  readonly isInterrupted?: boolean;
  /** About the other runs of its test, if there were any. */
  readonly testText?: string;
  /** Set if this later run has the result of a test: what the test was asked for, and its other runs in the store. */
  readonly firstRun?: { readonly nemesis: string; readonly seed: string; readonly keptRuns: readonly RunRef[] };
  /** Then also which run it is, such as `short run 2`. */
  readonly laterRun?: string;
  /** Set for any other later run: the earlier runs of its test, one of which stands for it in the list. */
  readonly follows?: readonly RunRef[];
  /**
   * The first checker that is not valid, and its reason in the run that tells the cause. For an unreadable run, `because`
   * says why it cannot be read.
   */
  readonly checker?: string;
  readonly because?: string;
}

export const FILTERS = ['verdict', 'target', 'workload', 'nemesis', 'bug', 'env', 'seed'] as const;
export type FilterName = (typeof FILTERS)[number];

export interface Choice {
  readonly value: string;
  readonly count: number;
}

export interface RunPage {
  readonly rows: readonly RunRow[];
  /** The position of the first row among all matching runs. */
  readonly offset: number;
  readonly matching: number;
  /** The number of runs in the store, and how many of them have been read so far. */
  readonly total: number;
  readonly read: number;
  /** The folders of the latest campaigns. */
  readonly campaigns?: readonly string[];
  /** The possible values of each filter, among the runs that have been read. */
  readonly choices: { readonly [name in FilterName]?: readonly Choice[] };
}

interface CheckerVerdict {
  readonly checker: string;
  readonly verdict: Exclude<RunVerdict, 'none' | 'unreadable'>;
  readonly because?: string;
}

export interface Latency {
  readonly f: string;
  readonly count: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

/** Everything that the page shows about one run. */
export interface RunDetails {
  readonly row: RunRow;
  /** The fields of the plan. Nested fields have names such as `settings.consistency`. */
  readonly plan: readonly { readonly what: string; readonly value: string }[];
  readonly replay?: string;
  /** That of the run which tells the cause, as in the terminal. All other fields are about the stored run. */
  readonly story?: Story;
  readonly cause?: { readonly sentence: string; readonly steps: readonly string[] };
  /** How the stored run differs from that of the story, if they are two. */
  readonly otherRun?: string;
  readonly checkers: readonly CheckerVerdict[];
  /** For each function the number of events by type: invoke, ok, fail, info. */
  readonly ops: readonly { readonly f: string; readonly counts: { readonly [type: string]: number } }[];
  readonly faults: readonly { readonly nemesis: string; readonly decisions: string; readonly bites: string }[];
  readonly counts: { readonly [name: string]: number };
  readonly latencyMs: readonly Latency[];
  readonly wallMs?: number;
  readonly virtualMs?: number;
  readonly files: readonly { readonly name: string; readonly bytes: number }[];
  /** One sentence for each part of the run that cannot be read. */
  readonly notes: readonly string[];
}

/** The words of all pages for the types of events. */
export const EVENT_WORDS: { readonly [type: string]: string } = {
  invoke: 'invoked',
  ok: 'ok',
  fail: 'failed',
  info: 'unknown',
};

/** A line of a comparison. `a` or `b` is left out if that run does not have the value. */
export interface Difference {
  readonly what: string;
  readonly a?: string;
  readonly b?: string;
}

export interface Comparison {
  readonly a: RunDetails;
  readonly b: RunDetails;
  /** Whether the histories are identical byte by byte; undefined if one of them cannot be read. */
  readonly sameHistory?: boolean;
  /** The first events that differ, for two runs of the simulation with the same seed. */
  readonly difference?: RunDifference;
  /** Only the fields in which the plans differ. */
  readonly plan: readonly Difference[];
  readonly checkers: readonly Difference[];
  readonly counts: readonly Difference[];
  readonly latency: readonly Difference[];
}

const JOB_STATES = ['queued', 'running', 'done', 'failed', 'cancelled'] as const;

/** A run that was started from the page. */
export interface Job {
  readonly id: string;
  readonly kind: 'test' | 'replay';
  /** The equivalent command line. */
  readonly command: string;
  readonly state: (typeof JOB_STATES)[number];
  readonly isCancelling: boolean;
  readonly progress?: JobProgress;
  readonly verdict?: 'valid' | 'invalid' | 'unknown';
  readonly isInterrupted?: boolean;
  readonly run?: RunRef;
  /** As in the row of that run. */
  readonly testText?: string;
  /** For a finished replay: whether its history is identical to the original one, byte by byte. */
  readonly isIdentical?: boolean;
  /** Why it failed. */
  readonly problem?: string;
}

export interface JobProgress {
  readonly phase: string;
  readonly nowSeconds: number;
  readonly totalSeconds: number;
  readonly operations: number;
  /** The share of the whole test, from 0 to 1. It never falls. */
  readonly done: number;
  /** The work after the first run, such as `short run 3`. */
  readonly step?: string;
}

/** A request to start a run. */
export type JobRequest =
  | { readonly kind: 'test'; readonly options: { readonly [flag: string]: string | true } }
  | { readonly kind: 'replay'; readonly run: RunRef };

/** The choices in the form that starts a test. */
export interface StartOptions {
  readonly targets: readonly TargetOption[];
  readonly environments: readonly NamedOption[];
  readonly nemeses: readonly NamedOption[];
  readonly defaults: { readonly [flag: string]: string };
  /** The options of a run that the form has a field for. `name` is the flag, and `summary` the label. */
  readonly fields: readonly (SettingOption & { readonly isSwitch: boolean })[];
}

export interface NamedOption {
  readonly name: string;
  readonly summary: string;
}

export interface TargetOption extends NamedOption {
  readonly workloads: readonly string[];
  readonly bugs: readonly NamedOption[];
  readonly settings: readonly SettingOption[];
  /** The default environment. */
  readonly env: string;
}

export interface SettingOption extends NamedOption {
  readonly fallback: string;
  /** Undefined if the setting is a number. */
  readonly values?: readonly string[];
}

/** All campaigns, the oldest first. The course of a campaign needs a separate request. */
export interface CampaignTrends extends Pick<Trends, 'remarks'> {
  readonly campaigns: readonly Campaign[];
}

export type Campaign = Omit<CampaignPoint, 'course'> & {
  /** The address of its page, if its folder is in the store. */
  readonly report?: string;
};
export type CampaignCourse = Pick<CampaignPoint, 'course'>;

/** Events that the server pushes to open pages. */
export interface ServerEvents {
  /** The list of runs has changed. */
  readonly store: { readonly total: number; readonly read: number };
  readonly job: Job;
}

export interface ErrorBody {
  readonly error: string;
}

export const runPath = ({ test, name }: RunRef): string => `${encodeURIComponent(test)}/${encodeURIComponent(name)}`;
export const campaignAddress = (folder: string): string => `/campaigns/${encodeURIComponent(folder)}/report.html`;
export const runText = ({ test, name }: RunRef): string => `${test}/${name}`;
