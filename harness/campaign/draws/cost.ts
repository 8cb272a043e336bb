/**
 * Estimates from a plan what its run costs. The unit is one operation on three simulated nodes, or one second of a real
 * cluster. Only the ratios between the plans of one target matter, and a factor of two does no harm.
 */

import { kindOfRun } from '../../core/run-kind.ts';
import type { ClusterKind, TestPlan } from '../../plan/plan.ts';

export type Size = ClusterKind & Pick<TestPlan, 'nodes' | 'concurrency' | 'rate' | 'timeLimitSeconds'>;

const REAL_START_SECONDS = 8;
/** The start, the recovery and the checkers. */
const SET_UP = { run: 40, perClient: 3 };
/** Heartbeats and faults cost as much as this many operations in each second. */
const IDLE_RATE = 12;

export function costOf(size: Size): number {
  if (kindOfRun(size).hasRealPrograms) return REAL_START_SECONDS + size.timeLimitSeconds;
  const { nodes, concurrency, rate, timeLimitSeconds } = size;
  return ((SET_UP.run + SET_UP.perClient * concurrency + (rate + IDLE_RATE) * timeLimitSeconds) * (nodes + 1)) / 4;
}
