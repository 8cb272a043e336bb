/**
 * The tasks and results of the measuring process. They are plain data, because they are sent between processes as JSON.
 */
import type { HardModel, HardShape } from '../histories/index.ts';
import type { OwnHistory } from '../own-models/history.ts';

export type Source =
  | {
      readonly kind: 'generated';
      readonly model: HardModel;
      readonly shape: HardShape;
      /**
       * Number of histories with this shape and consecutive seeds, which are checked in turn. Default: 1. With enough
       * of them, short histories do not profit more from the processor caches than long ones.
       */
      readonly copies?: number;
    }
  /** With the model of its object, which has no hints. */
  | ({ readonly kind: 'own' } & OwnHistory)
  /** A file in any format that the harness reads. */
  | { readonly kind: 'file'; readonly path: string };

/** How often to repeat a check. Long checks run only once. */
export interface Repetition {
  /** Total time of the runs that are ignored at the start. Only for our checker. */
  readonly warmUpMs: number;
  readonly runs: number;
  readonly minMs: number;
  readonly maxMs: number;
}

export interface Task {
  readonly name: string;
  readonly source: Source;
  /** The name of a model of the checker, or `kv-map`. */
  readonly model: string;
  readonly algorithm: 'auto' | 'wgl';
  /** The correct verdict, if it is known. */
  readonly expected?: boolean | undefined;
  readonly repetition: Repetition;
  readonly timeLimitMs: number;
  readonly memoryLimitBytes: number;
  /** Write the history for the peer to this file. */
  readonly peerFile?: string | undefined;
}

export interface Outcome {
  readonly name: string;
  readonly operations: number;
  readonly valid: boolean | 'unknown';
  readonly because?: string;
  /** The algorithm that found the verdict. */
  readonly algorithm: string;
  readonly configurations: number;
  readonly medianMs: number;
  /** Mean processor time, with the threads of the compiler and the garbage collector. */
  readonly cpuMs: number;
  /** For an illegal history of an own model: the time of one more check that also explains the violation. */
  readonly explainedMs?: number;
  /** Time of the first run, without warm-up. */
  readonly firstMs: number;
  readonly runs: number;
  /** Memory of the process after it loaded the history, and at its peak. */
  readonly loadedBytes: number;
  readonly peakBytes: number;
  /** Memory of the process before it loaded the history. */
  readonly emptyBytes: number;
  /** The seed of a generated history. */
  readonly seed?: number;
}

export const MIB = 2 ** 20;
