/**
 * Checks that the operations of a reproduction still work. A request that always ends with an error cannot show its race.
 * The reproduction itself cannot tell, because a correct system may refuse an operation during a fault or a race. So its
 * operations run one after the other, without faults.
 */
import type { JsonObject } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import { nsToMs } from '../../core/time.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import {
  isScripted,
  type Reproduction,
  type ScriptedOperation,
  threadCount,
} from '../../plan/reproduction/reproduction.ts';

/** Time for the first election. */
const START_MS = 1_000;
/** A reproduction that was hardly shrunk gets smaller gaps. */
const LONGEST_MS = 30_000;
/** Longer than a slow request. */
export const CALM_GAP_MS = 2_000;

export function calmPlan(plan: ReproductionPlan, { readyMs, gapMs }: { readyMs: number; gapMs: number }) {
  const { reproduction, opTimeoutSeconds } = plan;
  const stepMs = Math.min(gapMs, LONGEST_MS / reproduction.operations.length);
  const operations = inOrder(reproduction).map((one, index) => ({ ...one, atMs: readyMs + START_MS + index * stepMs }));
  const untilMs = (operations.at(-1)?.atMs ?? 0) + opTimeoutSeconds * 1000;
  const calm = { operations, faults: [], messages: [], healAtMs: undefined, untilMs };
  return { ...plan, reproduction: { ...reproduction, ...calm } } satisfies ReproductionPlan;
}

export const inOrder = ({ operations }: Reproduction) => operations.toSorted((a, b) => a.atMs - b.atMs);

export interface Ending {
  readonly operation: ScriptedOperation;
  /** `open`: it had not ended, or not begun, when the run ended. */
  readonly type: Exclude<Op['type'], 'invoke'> | 'open';
  readonly error?: string | undefined;
  readonly isUnapplied?: boolean;
  /** Missing if it is `open`. */
  readonly sentMs?: number;
  readonly tookMs: number;
}

/** How each operation has ended, in the order of the reproduction. */
export function endingsIn(history: readonly Op[], reproduction: Reproduction): readonly Ending[] {
  const threads = threadCount(reproduction);
  const ofThreads = Array.from({ length: threads }, (): Omit<Ending, 'operation'>[] => []);
  const invoked = new Map<number, number>();
  for (const op of history.filter(isScripted)) {
    const { process, type, time } = op;
    if (type === 'invoke') invoked.set(process, time);
    else {
      const sentNs = invoked.get(process) ?? time;
      const times = { sentMs: nsToMs(sentNs), tookMs: nsToMs(time - sentNs) };
      const isUnapplied = op.f === 'cas' && (op.value === false || (op.value as JsonObject | null)?.applied === false);
      ofThreads[process % threads]?.push({ type, ...times, isUnapplied, error: 'error' in op ? op.error : undefined });
    }
  }
  return inOrder(reproduction).map((operation) => ({
    operation,
    ...(ofThreads[operation.client]?.shift() ?? { type: 'open', tookMs: 0 }),
  }));
}

interface Runs {
  readonly calm: readonly (readonly Ending[])[];
  readonly exact: readonly Ending[];
  readonly timeoutMs: number;
}

/**
 * The operations that have succeeded in no calm run, without a good reason. An operation may be refused, or wait for
 * other clients, as long as its function has taken effect somewhere. No reason explains an unknown outcome.
 */
export function suspects({ calm, exact, timeoutMs }: Runs): readonly Ending[] {
  const working = new Set([...calm.flat(), ...exact].filter(tookEffect).map(({ operation }) => operation.f));
  return (calm.at(-1) ?? []).filter(({ type, operation, tookMs }, index) => {
    if (calm.some((endings) => endings[index]?.type === 'ok')) return false;
    return (type === 'info' && tookMs < timeoutMs) || !working.has(operation.f);
  });
}

/** A compare-and-set that finds another value is `ok`, but does not reach the code that writes. */
export const tookEffect = ({ type, isUnapplied }: Ending): boolean => type === 'ok' && isUnapplied !== true;
