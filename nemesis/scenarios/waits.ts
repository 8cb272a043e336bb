/** The steps of a scenario that wait for the cluster, such as `wait for 50 writes within 10`. Each has a limit. */

import { excerptOf, UserError } from '../../harness/core/errors.ts';
import { parseDecimal } from '../../harness/core/input.ts';
import { type Check, READ_BACK, READY, SERVICE } from '../../histories/trials.ts';
import type { NodeId } from '../../targets/runtime.ts';

const MAX_WAIT_SECONDS = 3_600;

/** What the runner has seen of clients and nodes. Times are milliseconds of the run. */
export interface Progress {
  readonly nowMs: number;
  /** The limit of a wait that names none. */
  readonly limitMs: number;
  /** Whether the keys in use have been read since the last fault. */
  readonly isReadBack: boolean;
  /** Whether any node has reported that it leads. */
  readonly hasLeaders: boolean;
  /** The promise `majorityServes` of the target. */
  readonly majorityServes: boolean | undefined;
  /** The longest time from a fault to its failover so far, or 0. */
  readonly failoverMs: number;
  /** Whether no other nemesis can be to blame for what a trial finds. */
  readonly hasOnlyTrials: boolean;
  hasTakenOver(node: NodeId, sinceMs: number): boolean;
  /** Begins a check, or asks for the one that has begun. Undefined as long as it lasts. */
  check(name: Check): CheckResult | undefined;
  termOf(node: NodeId): number | undefined;
  /** When the writes succeeded that were sent since then, and answered by other nodes than these. */
  writesSince(ms: number, except: readonly NodeId[]): readonly number[];
  hasLogged(text: string, sinceMs: number): boolean;
}

/** A check that is `skipped` had nothing to do, and leaves no event. */
export type CheckResult = 'passed' | 'failed' | 'skipped';

export interface Situation {
  readonly progress: Progress;
  /** The writes since the wait began, and the leaders. Both are without the nodes that the scenario has taken out. */
  readonly writes: number;
  readonly leaders: readonly NodeId[];
  /** Those of the leaders that have taken over since the former leader was hit. */
  readonly successors: readonly NodeId[];
  readonly members: readonly NodeId[] | undefined;
  readonly wantedMembers: readonly NodeId[] | undefined;
  /** When the latest fault began or ended. */
  readonly faultMs: number;
}

export interface Wait {
  /** Continues `wait for`. */
  readonly text: string;
  readonly limitMs: number | undefined;
  readonly logText?: string;
  /** Then the runner decides when the wait ends. */
  readonly check?: Check;
  isMet(situation: Situation): boolean;
}

export const NEW_LEADER = 'new leader';

/** Without a status, a write shows that somebody leads. */
const CONDITIONS = new Map<string, Wait['isMet']>([
  ['leader', ({ progress, leaders, writes }) => (progress.hasLeaders ? leaders.length > 0 : writes > 0)],
  [NEW_LEADER, ({ progress, successors, writes }) => (progress.hasLeaders ? successors.length > 0 : writes > 0)],
  [SERVICE, ({ progress, writes }) => writes > 0 && progress.isReadBack],
  [
    'members',
    ({ members, wantedMembers }) =>
      !members || !wantedMembers || members.toSorted().join() === wantedMembers.toSorted().join(),
  ],
]);

/** Parses what follows `wait for`. Throws UserError. */
export function parseWait(step: string, isTrial: boolean): Wait {
  if (isTrial && (step === READY || step === READ_BACK))
    return { text: step, limitMs: undefined, check: step, isMet: () => false };
  const [, text = step, limit] = /^(.*\S)\s+within\s+([^\s"]+)$/s.exec(step) ?? [];
  const wait = { text, limitMs: limit === undefined ? undefined : waitMsOf(limit, 'within') };
  const [, logText] = /^log\s+"(.+)"$/.exec(text) ?? [];
  if (logText !== undefined)
    return { ...wait, logText, isMet: ({ progress, faultMs }) => progress.hasLogged(logText, faultMs) };
  const [, wanted] = /^([1-9]\d{0,5})\s+writes?$/.exec(text) ?? [];
  if (wanted !== undefined) return { ...wait, isMet: ({ writes }) => writes >= Number(wanted) };
  const isMet = CONDITIONS.get(text.replaceAll(/\s+/g, ' '));
  if (isMet !== undefined) return { ...wait, isMet };
  throw new UserError(
    `cannot wait for ${excerptOf(text)}: wait for ${[...CONDITIONS.keys()].join(', ')}, 50 writes or log "TEXT"`,
  );
}

export function waitMsOf(text: string, word = 'wait'): number {
  const seconds = parseDecimal(text) ?? Number.NaN;
  if (seconds >= 0.001 && seconds <= MAX_WAIT_SECONDS) return seconds * 1_000;
  throw new UserError(
    `${word} takes seconds from 0.001 to ${MAX_WAIT_SECONDS}, as in ${word} 2.5, got ${excerptOf(text)}`,
  );
}
