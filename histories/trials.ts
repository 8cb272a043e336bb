/** The events that scenarios add to a history beside their faults: the beginning of each trial, and the end of each wait. */
import { nemesisValue } from './faults.ts';
import type { Op } from './op.ts';

export type EndedWait = {
  /** Continues `wait for`. */
  readonly for: string;
  readonly isMet: boolean;
  readonly ms: number;
};

export const trialEvent = (name: string) => ({ f: 'trial', value: { trial: name } });
export const waitEvent = (wait: EndedWait) => ({ f: 'waited', value: wait });

export function waitOf(op: Op): EndedWait | undefined {
  const value = op.f === 'waited' ? nemesisValue(op) : undefined;
  return typeof value?.for === 'string'
    ? { for: value.for, isMet: value.isMet === true, ms: Number(value.ms) }
    : undefined;
}

export interface RecordedTrial {
  readonly name: string;
  readonly fromNs: number;
  readonly waits: EndedWait[];
}

export function trialsIn(history: readonly Op[]): readonly RecordedTrial[] {
  const trials: RecordedTrial[] = [];
  for (const op of history) {
    if (op.process !== 'nemesis') continue;
    const [name, wait] = [nemesisValue(op)?.trial, waitOf(op)];
    if (typeof name === 'string') trials.push({ name, fromNs: op.time, waits: [] });
    if (wait !== undefined) trials.at(-1)?.waits.push(wait);
  }
  return trials;
}
