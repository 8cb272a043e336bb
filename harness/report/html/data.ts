/**
 * The data types of an HTML report. `index.ts` writes this data into the file and `../app` draws it; both import these
 * types. Times are nanoseconds since the start of the run, unless a name says otherwise.
 */

import type { Validity } from '../../../checkers/checker.ts';
import type { Affected } from '../../../histories/finding.ts';
import type { LogLine } from '../../../histories/runs/merged-log.ts';
import type { Json } from '../../core/json.ts';
import type { Activity } from '../../explain/activity/activity.ts';
import type { Cause } from '../../explain/cause/steps.ts';
import type { StoredCause } from '../../explain/cause/stored-cause.ts';
import type { Story } from '../../explain/story.ts';

/** Everything except the long columns (operations, values, messages), which are separate blocks. */
export interface Report {
  /** `<target>-<workload>/<timestamp>-<seed>` */
  readonly run: string;
  /** Set for a history that was recorded elsewhere. `run` is then its name. */
  readonly file?: ReportedFile;
  /** The plan in one line: `raft, workload register, environment sim, seed 3, ...` */
  readonly summary: string;
  /** How hard the system was tested, and the versions of its servers. Stored results may lack all of this. */
  readonly tested: readonly (readonly [label: string, text: string])[];
  /** About the other runs of its test, if there were any. */
  readonly test?: string | undefined;
  /** How the run differs from the one that the cause tells, if that is another. */
  readonly otherRun?: string | undefined;
  /** Why a verdict without a violation says little. */
  readonly warning: string | undefined;
  readonly plan: { readonly [name: string]: Json | undefined };
  /** The command line that runs it again; undefined if results.json does not have it. */
  readonly replay: string | undefined;
  readonly story: Story;
  /** All operations that the violation of the story affects, if its checker lists them. */
  readonly affected: Affected | undefined;
  /** Undefined if the run has not failed, or if its cause was not searched. */
  readonly cause: ReportedCause | undefined;
  readonly verdicts: readonly ReportedVerdict[];
  /** One sentence for each part of the run that is missing or cannot be read. */
  readonly notes: readonly string[];
  readonly endNs: number;
  /** The name of the model that describes the operations, if there is one. */
  readonly model: string | undefined;
  readonly faults: readonly FaultBand[];
  readonly nodes: readonly NodeLane[];
  readonly log: ReportedLog;
  readonly operations: OperationsHead | undefined;
  readonly messages: MessagesHead | undefined;
}

interface ReportedFile {
  /** The time of the first event. The clock of a file need not begin at 0. */
  readonly startNs: number;
  /** If false, the times show only an order. */
  readonly hasClock: boolean;
  /** The texts of a user's model, by the index of the invocation. */
  readonly texts: { readonly [id: number]: string } | undefined;
}

/** The clients of a file: the name and the row of each process, and the label of each row. */
export interface Clients {
  readonly names: readonly string[];
  readonly rows: readonly number[];
  readonly labels: readonly string[];
}

export interface ReportedLog {
  /** In the order of time. */
  readonly lines: readonly LogLine[];
  /** What is left out, or has no time. */
  readonly notes: readonly string[];
  /** The time of the violation, or else the end of the run. */
  readonly focusNs: number;
}

/** The block `activity`, for the lists of the nodes. */
export interface ReportedActivity {
  /** Of the original run. The page adds its messages and its log. */
  readonly outline: Activity;
  /** The time before the violation, with all fields. */
  readonly shrunk: Activity | undefined;
  readonly original: Activity | undefined;
  /** The run that the steps of the cause tell. */
  readonly causeOf: Activity['of'];
  /** `harness inspect` for this run. */
  readonly command: string;
}

export interface ReportedCause extends Cause {
  /** Undefined for real processes, which cannot be repeated: their steps are from the recorded run. */
  readonly smallest: SmallestRun | undefined;
}

/** The simulation tells the cause with the smallest run that fails. */
interface SmallestRun {
  readonly operations: number;
  readonly faults: StoredCause['faults'];
}

interface ReportedVerdict {
  readonly checker: string;
  readonly valid: Validity;
  readonly because: string | undefined;
  readonly evidence: { readonly [name: string]: Json | undefined };
}

/** The time of one fault. */
export interface FaultBand {
  readonly nemesis: string;
  readonly fromNs: number;
  readonly toNs: number;
  /** `n3 is partitioned from n1 and n2` */
  readonly text: string;
  /** The shape that the nemesis has drawn: `halves`. */
  readonly kind: string | undefined;
  /** If false, it is drawn as a mark, because its band would have no width. */
  readonly lasts: boolean;
}

/** The state of one node over time, as intervals without a change. */
export interface NodeLane {
  readonly node: string;
  readonly intervals: readonly NodeInterval[];
}

export interface NodeInterval {
  readonly fromNs: number;
  readonly toNs: number;
  readonly up: boolean;
  readonly paused: boolean;
  readonly role?: string | undefined;
  readonly primary?: boolean | undefined;
  readonly term?: number | undefined;
  /** The error of its clock: the offset at the start of the interval, and the drift and strobe from then on. */
  readonly clock?: { readonly offsetMs: number; readonly ppm: number; readonly strobeMs: number } | undefined;
}

/** The data that is needed to decode the blocks `operations` and `values`. */
export interface OperationsHead {
  readonly count: number;
  readonly events: number;
  /** Times in the blocks are multiples of this. */
  readonly unitNs: number;
  /** The number of client threads. After an unknown outcome a thread continues as another process, in the same row. */
  readonly rows: number;
  /** Names of functions. The operations have indexes into this list. */
  readonly fs: readonly string[];
  readonly errors: readonly string[];
  readonly shapes: readonly string[];
  /** Strings, fractions and large numbers in values. The values have indexes into this list. */
  readonly atoms: readonly Json[];
  /** Whether each operation has its line in a file. */
  readonly hasLines: boolean;
  readonly clients?: Clients;
}

export interface MessagesHead {
  /** The number that its first message has in the run. */
  readonly first: number;
  readonly count: number;
  /** The number of messages in the run. Some of them are left out if the report would get too large. */
  readonly of: number;
  /** The report has all messages that were sent between these times. */
  readonly fromNs: number;
  readonly toNs: number;
  /** Times in the block are multiples of this. */
  readonly unitNs: number;
}

/** Types of events, in the order of their codes in the block `operations`. */
export const KINDS = ['invoke', 'ok', 'fail', 'info'] as const;

/** The blocks of data in the page. Each one is compressed separately and decoded when it is needed. */
export const BLOCKS = ['report', 'operations', 'values', 'messages', 'activity'] as const;
export type Block = (typeof BLOCKS)[number];

/** The id of the element of a block, and the placeholder for its data in the template. */
export const elementOf = (block: Block): string => `harness-${block}`;
export const placeOf = (block: Block): string => `harness:${block}:here`;
