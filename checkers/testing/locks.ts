/**
 * Short notation for operations on locks, for the tests of this folder. The lock is always lock-1, with a TTL of 1 s.
 */
import type { Op, Process, Vocabulary } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import { type EventLine, historyFrom } from './operations.ts';

const TTL_MS = 1_000;

/** The events of one operation: the call, and the return if there is one. */
export type Lines = readonly EventLine[];
type Times = readonly [callMs: number, returnMs: number];

const claimed = (process: Process) => ({ resource: 'lock-1', owner: String(process) });
const leased = (process: Process) => ({ ...claimed(process), ttlMs: TTL_MS });

function operation(f: keyof LockServiceOps, process: number, [call, end]: Times, input: object, output: object): Lines {
  return [
    [call, process, 'invoke', f, input],
    [end, process, 'ok', f, { ...input, ...output }],
  ];
}

/** An operation that failed, or whose outcome is unknown. */
function unanswered(
  f: keyof LockServiceOps,
  process: number,
  [call, end]: Times,
  input: object,
  type: 'fail' | 'info',
  error = 'because',
): Lines {
  return [
    [call, process, 'invoke', f, input],
    [end, process, type, f, input, error],
  ];
}

export const got = (process: number, times: Times, token: number, waitedMs = 0): Lines =>
  operation('tryAcquire', process, times, leased(process), { token, waitedMs });
export const refused = (process: number, times: Times, error = 'lock-1 is held by another client'): Lines =>
  unanswered('tryAcquire', process, times, leased(process), 'fail', error);
export const maybeGot = (process: number, times: Times): Lines =>
  unanswered('tryAcquire', process, times, leased(process), 'info');
export const renewed = (process: number, times: Times, token: number): Lines =>
  operation('renew', process, times, leased(process), { token });
export const lost = (process: number, times: Times): Lines =>
  unanswered('renew', process, times, leased(process), 'fail');
export const released = (process: number, times: Times, token: number): Lines =>
  operation('release', process, times, claimed(process), { token });
export const stored = (process: number, times: Times, token: number): Lines =>
  operation('store', process, times, claimed(process), { token });
export const crashed = (process: number, ms: number, token: number): Lines =>
  operation('crash', process, [ms, ms], claimed(process), { token });
export const seen = (process: number, times: Times, holder: { owner: string; token: number } | null): Lines =>
  operation('info', process, times, { resource: 'lock-1' }, { holder });
export const counted = (process: number, times: Times, value: number, token = value): Lines =>
  operation('increment', process, times, leased(process), { token, value });
export const maybeCounted = (process: number, times: Times, type: 'fail' | 'info'): Lines =>
  unanswered('increment', process, times, leased(process), type);
export const ran = (process: number, times: Times, outcome: 'ran' | 'done', token: number): Lines =>
  operation('runJob', process, times, leased(process), { token, outcome });
export const read = (process: number, times: Times, value: number, ...effects: number[]): Lines =>
  operation(
    'read',
    process,
    times,
    { resource: 'lock-1' },
    {
      value,
      effects: effects.map((token) => ({ owner: `o${token}`, token })),
    },
  );
/** Adds `beliefMs` to the completion. */
export const saying = (beliefMs: number | string, lines: Lines): Lines =>
  lines.map((line, i) => (i === 0 ? line : (line.with(4, { ...Object(line[4]), beliefMs }) as unknown as EventLine)));
export const nemesis = (ms: number, f: string, phase = 'done'): Lines => [[ms, 'nemesis', 'info', f, { phase }]];

/** The events in the order of their times. Events with equal times keep the order in which they are written. */
export function lockHistory<V extends Vocabulary>(...operations: readonly Lines[]): Op<V>[] {
  const lines = operations.flat().sort(([a], [b]) => a - b);
  // The functions above create operations of lock services, and each test uses only those that its checker knows.
  return historyFrom(lines) as unknown as Op<V>[];
}
