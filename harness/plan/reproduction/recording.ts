/**
 * Reads from a history what the times of operations and faults do not tell: the order within an instant, the closing of
 * clients, and the course of the healing. Most failures need none of it, so shrinking removes it first.
 */
import { RECOVERY_OVER } from '../../../checkers/nemesis.ts';
import { faultEventOf, faultEventsIn, isHealing } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { isScripted, msOf, type RecordedEnd, type Recording } from './reproduction.ts';

export const invocationLabel = (client: number): string => `c${client}`;
export const endLabel = (label: string): string => `${label} ends`;
export const isEndLabel = (label: string): boolean => label.endsWith(endLabel(''));
export const isInvocationLabel = (label: string): boolean => /^c\d+$/.test(label);

export const HEALING = { begins: 'healing', ends: endLabel('healing') } as const;

/** `c3`, `c3 ends`, `start-kill`, `start-kill ends`. Undefined for notes, which do nothing to the system. */
export function labelOf(op: Op): string | undefined {
  if (isScripted(op)) return op.type === 'invoke' ? invocationLabel(op.process) : endLabel(invocationLabel(op.process));
  if (isHealing(op)) return isHealing(op, 'start') ? HEALING.begins : HEALING.ends;
  const fault = faultEventOf(op);
  if (fault?.decision === undefined) return undefined;
  return fault.outcome === undefined ? fault.f : endLabel(fault.f);
}

export function recordingOf(history: readonly Op[], untilMs: number): Recording {
  const end = endOf(history, untilMs);
  const instants = [...Map.groupBy(history, ({ time }) => time)]
    .map(([timeNs, ops]) => ({ atMs: msOf(timeNs), events: ops.flatMap((op) => labelOf(op) ?? []) }))
    .filter(({ atMs, events }) => events.length > (atMs === end?.atMs ? 0 : 1));
  const closed = history.flatMap(({ closes, process }) =>
    closes === undefined ? [] : [{ client: closes, ...(process !== closes && { before: Number(process) }) }],
  );
  return { instants, closed, ...(end && { end }) };
}

function endOf(history: readonly Op[], untilMs: number): RecordedEnd | undefined {
  const start = history.find((op) => isHealing(op, 'start'));
  const done = history.findLast((op) => isHealing(op, 'done'));
  if (start === undefined || done === undefined) return undefined;
  const faults = faultEventsIn(history);
  return {
    lastFaultMs: msOf(faults.findLast(({ index }) => index < start.index)?.time ?? 0),
    healingMs: msOf(start.time),
    healedMs: msOf(done.time),
    nemeses: [...new Set(faults.filter(({ decision }) => decision === undefined).map(({ nemesis }) => nemesis))],
    atMs: msOf((history.findLast((op) => op.f === RECOVERY_OVER || labelOf(op) !== undefined) ?? done).time),
    untilMs,
  };
}
