/**
 * What the nodes of a run saw and did, as data. `replayed.ts` and `recorded.ts` create it, `list.ts` and `loop.ts` choose
 * from it, and `words.ts` has its texts. The terminal and the page share all of these but the first.
 */
import type { Json, JsonObject } from '../../core/json.ts';

export interface Activity {
  /** A shrunk run has other times and values than the original one. */
  readonly of: 'shrunk' | 'original';
  /** Only a replay has timers, writes, syncs and the whole status. */
  readonly source: 'replay' | 'store';
  readonly nodes: readonly string[];
  /** In the order of time, and complete from `fromNs` to `toNs`. */
  readonly steps: readonly ActivityStep[];
  readonly fromNs: number;
  readonly toNs: number;
  /** The end of the run. */
  readonly endNs: number;
  /** When the violation was complete. Without one: the end of a run that is not valid. */
  readonly focusNs: number | undefined;
  /** One sentence for each thing that is not known. */
  readonly notes: readonly string[];
}

/** What woke a node up, and what it did then. */
export interface ActivityStep {
  readonly timeNs: number;
  /** Missing for faults and the violation, which the lists of all nodes have. */
  readonly node?: string;
  readonly entries: readonly Entry[];
}

export interface Entry {
  readonly kind:
    | 'start'
    | 'down'
    | 'fails'
    | 'timer'
    | 'in'
    | 'out'
    | 'write'
    | 'sync'
    | 'synced'
    | 'file'
    | 'query'
    | 'result'
    | 'answer'
    | 'log'
    | 'tcp'
    | 'status'
    | 'states'
    | 'breaks'
    | 'fault'
    | 'broken';
  /** Of a message, timer, file or invariant. */
  readonly name?: string | undefined;
  /** Of a message or a write. Of a status, those that have changed. */
  readonly fields?: Json | undefined;
  readonly text?: string | undefined;
  /** The delay of a timer. */
  readonly ms?: number | undefined;
  /** The other end of a message, and its number in the run, which is the same at both ends. */
  readonly peer?: string;
  readonly message?: number;
  readonly sentNs?: number;
  /** From 2. */
  readonly copy?: number;
  readonly isLate?: true;
  /** A later message of the same sender has arrived before it. */
  readonly isOvertaken?: true;
  readonly lost?: Loss;
  /** It belongs to an operation that proves the violation. */
  readonly isWitness?: true;
}

export type Loss = 'cut' | 'loss' | 'nobody';

/** A cluster that makes no progress: what it repeats, and the state in which it does so. */
export interface Standstill {
  readonly of: Activity['of'];
  /** The stored run replays a reproduction, so the reader does not know it as the original. */
  readonly isReproduction?: true;
  /** The replicas that never catch up, by the finding of the same run. */
  readonly behind?: readonly string[];
  /** The time of the statuses. */
  readonly atNs: number;
  readonly nodes: readonly { readonly node: string; readonly status: JsonObject }[];
  /** Missing if the messages are not known, as those of real nodes. */
  readonly loop?: Loop;
  /** From the logs of the stored run, also if all else is about its shrunk run. Missing if there are none. */
  readonly warnings?: Warnings;
}

/** The warnings and errors that nodes keep logging. */
export interface Warnings {
  /** They are counted from here to the end of the run. */
  readonly fromNs: number;
  /** `text` is the last line of its kind. */
  readonly kinds: readonly { readonly nodes: readonly string[]; readonly count: number; readonly text: string }[];
}

export interface Loop extends Pick<Activity, 'source'> {
  /** The time that was searched for repetitions. */
  readonly fromNs: number;
  readonly toNs: number;
  /** Each kind of message that repeats, in the order of one period. */
  readonly messages: readonly LoopMessage[];
  /** The number of messages in that time whose kind does not repeat. */
  readonly others: number;
  /** The nodes that sent nothing in that time. */
  readonly silent: readonly string[];
  /** The last message to another node that each node sent and does not repeat. It got stuck after that. */
  readonly lastOthers: readonly (Pick<LoopMessage, 'timeNs' | 'from' | 'name'> & {
    /** The text of an error of gRPC or HTTP/2. Its status alone does not say which check has refused the call. */
    readonly error?: string;
  })[];
}

export interface LoopMessage extends Pick<Entry, 'name' | 'fields' | 'lost'> {
  readonly timeNs: number;
  /** A node, or `clients`. */
  readonly from: string;
  readonly to: string;
  /** The mean time between two such messages. */
  readonly everyMs: number;
  /** The paths of the fields that differ between periods: numbers that only grow, and all others. */
  readonly growing: readonly string[];
  readonly varying: readonly string[];
}

export const inOrder = (...lists: readonly (readonly ActivityStep[])[]): ActivityStep[] =>
  lists.flat().sort((a, b) => a.timeNs - b.timeNs);
