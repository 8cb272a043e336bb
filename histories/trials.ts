/** The events that scenarios add to a history beside their faults: the beginning of each trial, and the end of each wait. */
import { faultEventOf, fieldsIn, nemesisValue } from './faults.ts';
import type { Op } from './op.ts';

/** The waits with which each trial ends, in their order. */
export const [READY, SERVICE, READ_BACK] = ['ready', 'service', 'read-back'] as const;
/** Those of them for which the runner asks the nodes. */
export type Check = typeof READY | typeof READ_BACK;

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
  /** When its first fault was decided, and when the next trial began. Infinity if that never happened. */
  faultNs: number;
  toNs: number;
  readonly waits: EndedWait[];
}

export function trialsIn(history: readonly Op[]): readonly RecordedTrial[] {
  const trials: RecordedTrial[] = [];
  for (const op of history) {
    if (op.process !== 'nemesis') continue;
    const name = nemesisValue(op)?.trial;
    const wait = waitOf(op);
    const last = trials.at(-1);
    if (typeof name === 'string') trials.push({ name, fromNs: op.time, faultNs: Infinity, toNs: Infinity, waits: [] });
    if (last === undefined) continue;
    if (typeof name === 'string') last.toNs = op.time;
    if (wait !== undefined) last.waits.push(wait);
    if (fieldsIn(faultEventOf(op)?.decision)?.scenario !== undefined) last.faultNs = Math.min(last.faultNs, op.time);
  }
  return trials;
}

/** What shows before the first fault of a trial still belongs to the one before. */
export const trialAt = (trials: readonly RecordedTrial[], timeNs: number): RecordedTrial | undefined =>
  trials.findLast(({ faultNs }) => faultNs <= timeNs && Number.isFinite(faultNs));

/** Whether these trials have looked for their own losses. Some workloads cannot. */
export const haveReadBack = (trials: readonly RecordedTrial[]): boolean =>
  trials.some(({ waits }) => waits.some((wait) => wait.for === READ_BACK));

export const failedCheckOf = ({ waits }: RecordedTrial): EndedWait | undefined =>
  waits.find((wait) => !wait.isMet && [READY, SERVICE, READ_BACK].some((name) => name === wait.for));
