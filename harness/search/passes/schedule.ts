/**
 * Shrinking passes that change the times in a reproduction: they end it earlier, remove time in which nothing happens,
 * replace random latencies by constant ones, and round times.
 */

import { stepOf } from '../../../histories/faults.ts';
import { isStop } from '../../../nemesis/decisions/decision.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { isService } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import { messageNameOf } from '../../environments/sim/message-name.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import {
  addressesOf,
  type MessageEvent,
  mapAddresses,
  mapChoices,
  mapTimes,
  msOf,
  type Reproduction,
  type ScriptedFault,
  type Timing,
} from '../../plan/reproduction/reproduction.ts';
import { LATENCY_NS } from '../../runner/replay/script.ts';
import { type Search, tryCandidate } from '../search.ts';
import { waitOf } from '../short-recovery.ts';

/** Time that remains after the failure in the first rounds, because a changed run may fail a little later. */
export const SLACK_MS = 500;
/** The same if no other seeds are tried, which would give other election timeouts. */
const SLACK_OF_SEED_MS = 50;
/** The same in the final passes. */
const PRECISION_MS = 5;

/** Ends the reproduction soon after its failure. */
export async function endSoonAfterFailure(search: Search): Promise<void> {
  await endAfter(search, search.triesSeeds ? SLACK_MS : SLACK_OF_SEED_MS);
}

/** Ends the reproduction right after its failure. */
export async function endAtFailure(search: Search): Promise<void> {
  await endAfter(search, PRECISION_MS);
}

async function endAfter(search: Search, slackMs: number): Promise<void> {
  if (hasRecovery(search)) return;
  const failedAt = failureTimeMs(search);
  if (failedAt !== undefined && failedAt + slackMs >= search.reproduction.untilMs) return;
  if (failedAt !== undefined && (await search.try(cutAt(search.reproduction, failedAt + slackMs)))) return;
  // The witness has no time, or the end was too early: find the earliest end by binary search.
  let [early, late] = [0, search.reproduction.untilMs];
  while (late - early > Math.max(slackMs, late / 20) && !search.isFinished) {
    const middle = (early + late) / 2;
    if (await search.try(cutAt(search.reproduction, middle))) late = middle;
    else early = middle;
  }
}

/**
 * Whether the reproduction is about recovery. Then its end stays, because the cluster must have its full recovery time.
 */
const hasRecovery = ({ reproduction }: Search): boolean => reproduction.healAtMs !== undefined;

/** The time of the last event in the checker's witness; undefined if the witness has no times. */
function failureTimeMs({ result, reproduction }: Pick<Search, 'result' | 'reproduction'>): number | undefined {
  const verdict = result.checkers[reproduction.failure.checker];
  const times = verdict?.valid === false ? timesIn(verdict.witness) : [];
  return times.length === 0 ? undefined : msOf(Math.max(...times));
}

const TIME_FIELDS = new Set(['returnTime', 'timeNs']);

function timesIn(value: Json | undefined): number[] {
  if (typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value)) return (value as readonly Json[]).flatMap(timesIn);
  return Object.entries(value).flatMap(([name, field]) =>
    typeof field === 'number' && TIME_FIELDS.has(name) ? [field] : timesIn(field),
  );
}

/** The change that ends the reproduction soon after its failure, also before its healing. Undefined if that is no cut. */
export function cutAfterFailure(search: Pick<Search, 'result' | 'reproduction'>): Partial<Reproduction> | undefined {
  const untilMs = (failureTimeMs(search) ?? Number.POSITIVE_INFINITY) + SLACK_MS;
  return untilMs < search.reproduction.untilMs ? cutAt(search.reproduction, untilMs) : undefined;
}

export function cutAt(
  { operations, faults, messages, choices, healAtMs }: Reproduction,
  untilMs: number,
): Partial<Reproduction> {
  return {
    operations: operations.filter(({ atMs }) => atMs <= untilMs),
    faults: faults.filter(({ atMs }) => atMs <= untilMs),
    messages: messages.filter((event) => addressesOf(event).every(({ afterMs }) => afterMs <= untilMs)),
    ...mapChoices(choices, (choice) => (choice.afterMs <= untilMs ? choice : [])),
    healAtMs: healAtMs !== undefined && healAtMs > untilMs ? undefined : healAtMs,
    untilMs,
  };
}

/** The share of a gap that remains. */
const SHARES = [0, 0.5];
/** Shorter gaps are not worth a run. */
const SHORT_MS = 20;
const ROUNDINGS_MS = [100, 50, 10, 5, 1];

/** Removes time between events, gap by gap. */
export async function shortenGaps(search: Search): Promise<void> {
  for (let index = 0; !search.isFinished && index < eventTimes(search).length; index++) {
    for (const share of SHARES) {
      const times = eventTimes(search);
      const at = times[index] ?? 0;
      const gap = at - (times[index - 1] ?? 0);
      if (gap < SHORT_MS || search.isFinished) break;
      const shift = gap * (1 - share);
      if (await search.try(mapTimes(search.reproduction, (ms) => (ms >= at ? ms - shift : ms)))) break;
    }
  }
}

/** Rounds all times at once, to the coarsest step at which the run still fails. */
export async function roundTimes(search: Search): Promise<void> {
  for (const roundingMs of ROUNDINGS_MS) {
    const round = (ms: number): number => Math.round(ms / roundingMs) * roundingMs;
    const up = (ms: number): number => Math.ceil(ms / roundingMs) * roundingMs;
    const { untilMs } = search.reproduction;
    if (await search.try({ ...mapTimes(search.reproduction, round), untilMs: up(untilMs) })) return;
  }
}

/** The times of all events, sorted. If the reproduction is about recovery, times after the healing stay as they are. */
function eventTimes(search: Search): number[] {
  const { operations, faults, messages, choices = [], healAtMs, untilMs } = search.reproduction;
  const all = [
    ...operations.map(({ atMs }) => atMs),
    ...faults.map(({ atMs }) => atMs),
    ...[...messages.flatMap(addressesOf), ...choices].map(({ afterMs }) => afterMs),
    ...(healAtMs === undefined ? [] : [healAtMs]),
    ...(hasRecovery(search) ? [] : [untilMs]),
  ];
  const last = hasRecovery(search) ? (healAtMs ?? 0) : untilMs;
  return [...new Set(all)].filter((ms) => ms <= last).sort((a, b) => a - b);
}

/** This pass may try more seeds than others, because constant latencies simplify a reproduction most. */
const LATENCY_BUDGET_FACTOR = 12;
/** How far faults may move. With constant latencies messages arrive at other times, and a fault may miss them. */
const SHIFT_MS = 40;
/** Exponents for the random shift: 1 makes all sizes equally likely, 5 makes most shifts very small. */
const POWERS = [1, 5];
const CONSTANT: Timing = { messages: 'constant', syncs: 'constant' };

/**
 * Makes messages and disk syncs take constant time, because a failure that depends on random latencies is hard to
 * understand.
 */
export async function useConstantLatency(search: Search): Promise<void> {
  const { timing } = search.reproduction;
  if (isConstant(timing)) return;
  const vary = isService(search.target) ? tightened : shifted;
  if (await search.try({ timing: CONSTANT }, { budgetFactor: LATENCY_BUDGET_FACTOR, vary })) return;
  if (timing.syncs === 'drawn') await search.try({ timing: { ...timing, syncs: 'constant' } });
}

function shifted(reproduction: Reproduction, random: Random): Reproduction {
  const power = random.pick(POWERS);
  const faults = reproduction.faults.map((fault) => {
    const atMs = fault.atMs + (2 * random.float() - 1) ** power * SHIFT_MS;
    return { ...fault, atMs: Math.min(Math.max(0, atMs), reproduction.untilMs) };
  });
  return { ...reproduction, faults };
}

/**
 * Also shortens the small gaps between operations. A request to a service needs many messages, so it ends much earlier
 * with constant latencies, and two requests that raced would no longer overlap.
 */
function tightened(reproduction: Reproduction, random: Random): Reproduction {
  let last = { wasMs: Number.NEGATIVE_INFINITY, atMs: 0 };
  const operations = reproduction.operations.map((operation) => {
    const gapMs = operation.atMs - last.wasMs;
    last = { wasMs: operation.atMs, atMs: gapMs < SHORT_MS ? last.atMs + gapMs * random.float() : operation.atMs };
    return { ...operation, atMs: last.atMs };
  });
  // Operations must stay behind the healing, and a failure of recovery is no race.
  return shifted(reproduction.healAtMs === undefined ? { ...reproduction, operations } : reproduction, random);
}

const isConstant = ({ messages, syncs }: Timing): boolean => messages === 'constant' && syncs === 'constant';

const WINDOWS = 16;
/** Shorter reproductions are left to `shortenGaps`. */
const LONG_MS = 2_000;
/** The remaining runs are short, so more seeds can be tried at the same cost. */
const WINDOW_BUDGET_FACTOR = 2;

interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Divides the reproduction into windows of equal length and removes windows with all their events. Later events move
 * forward.
 */
export async function removeTimeWindows(search: Search): Promise<void> {
  const { reproduction } = search;
  // Windows end at the healing, because the time after it belongs to the recovery.
  const durationMs = reproduction.healAtMs ?? reproduction.untilMs;
  if (durationMs < LONG_MS) return;
  const windows = Array.from({ length: WINDOWS }, (_, index): Window => {
    return { fromMs: (index * durationMs) / WINDOWS, toMs: ((index + 1) * durationMs) / WINDOWS };
  });
  await search.minimize(windows, (kept) =>
    search.try(keepWindows(reproduction, kept, durationMs), { budgetFactor: WINDOW_BUDGET_FACTOR }),
  );
}

/**
 * Keeps the events of these windows, which then follow each other without a gap, and the events after the last window.
 */
function keepWindows(
  { operations, faults, messages, choices, healAtMs, untilMs }: Reproduction,
  kept: readonly Window[],
  durationMs: number,
): Partial<Reproduction> {
  const tail = { fromMs: durationMs, toMs: Number.POSITIVE_INFINITY };
  const newTime = (ms: number): number | undefined => {
    let before = 0;
    for (const { fromMs, toMs } of [...kept, tail]) {
      if (ms < fromMs) return undefined;
      if (ms < toMs) return before + ms - fromMs;
      before += toMs - fromMs;
    }
    return undefined;
  };
  return {
    operations: operations.flatMap((one) => eventAt(newTime(one.atMs), (atMs) => ({ ...one, atMs }))),
    faults: faults.flatMap((one) =>
      eventAt(newTime(one.atMs) ?? (lastsWholeRun(one) ? 0 : undefined), (atMs) => ({ ...one, atMs })),
    ),
    messages: messages
      .filter((one) => addressesOf(one).every(({ afterMs }) => newTime(afterMs) !== undefined))
      .map((one) => mapAddresses(one, ({ afterMs }) => ({ afterMs: newTime(afterMs) ?? 0 }))),
    ...mapChoices(choices, (one) => eventAt(newTime(one.afterMs), (afterMs) => ({ ...one, afterMs }))),
    healAtMs: healAtMs === undefined ? undefined : newTime(healAtMs),
    untilMs: newTime(untilMs) ?? 0,
  };
}

const traitsIn = ({ f }: ScriptedFault) => traitsOf(stepOf(f).family);
const lastsWholeRun = (fault: ScriptedFault): boolean => traitsIn(fault).lastsWholeRun === true && !isStop(fault);

function eventAt<T>(ms: number | undefined, make: (ms: number) => T): T[] {
  return ms === undefined ? [] : [make(ms)];
}

/**
 * A result with more message events is rejected, because it explains less than the random latencies and lossy links
 * that it replaces.
 */
const MAX_MESSAGES = 6;
/** The same during the search, when later passes may still remove message events. */
const MAX_MESSAGES_DURING_SEARCH = 40;
/** With more message events the search would take too long. */
const MAX_CANDIDATES = 600;

/**
 * Replaces random latencies by constant ones and a few recorded delays, if constant latencies alone hide the failure.
 */
export async function replaceDrawnLatency(search: Search): Promise<void> {
  // Few operations are left now, so it is easier to make them overlap.
  if (isService(search.target)) await useConstantLatency(search);
  if (search.reproduction.timing.messages === 'drawn') await recordFates(search, MAX_MESSAGES_DURING_SEARCH);
}

/** Does the same, and also replaces faults that drop or delay messages at random. */
export async function replaceRandomFates(search: Search): Promise<void> {
  const { faults, timing } = search.reproduction;
  if (timing.messages === 'drawn' || faults.some(isRandom)) await recordFates(search, MAX_MESSAGES);
}

/**
 * Records the fate of each message in the best run, uses these fates instead of random ones, and removes those that the
 * failure does not need.
 */
async function recordFates(search: Search, limit: number): Promise<void> {
  if (search.isFinished) return;
  const { best, result, reproduction } = search;
  // A short recovery has other times than the plan.
  const untilMs = (search.tried === best ? undefined : waitOf(best)?.fromMs) ?? Infinity;
  const messages = (await fatesIn(search.tried, search)).filter(({ afterMs }) => afterMs <= untilMs);
  if (messages.length > MAX_CANDIDATES) return;
  const faults = reproduction.faults.filter((fault) => !isRandom(fault)).map(withoutLatency);
  const timing = { ...reproduction.timing, messages: 'constant' } as const;
  // Only with the same seed is this nearly the same run, in which the recorded messages exist.
  if (!(await search.try({ faults, messages, timing }, { budgetFactor: 0 }))) return;
  await search.minimize(search.reproduction.messages, (rest) => search.try({ messages: rest }, { budgetFactor: 0 }));
  if (search.reproduction.messages.length > limit) search.restore({ best, result });
}

/** Whether a fault affects messages at random. */
const isRandom = (fault: ScriptedFault): boolean => traitsIn(fault).drawsFates !== undefined;

function withoutLatency(fault: ScriptedFault): ScriptedFault {
  const { latencyAmount } = traitsIn(fault);
  return latencyAmount === undefined ? fault : { ...fault, value: { ...Object(fault.value), [latencyAmount]: 0 } };
}

interface SentMessage {
  readonly timeNs: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly name: string | undefined;
  readonly arrivedNs: number[];
  isLost: boolean;
}

async function fatesIn(plan: ReproductionPlan, search: Search): Promise<MessageEvent[]> {
  const program = search.target.run({ bug: plan.bug ?? undefined, settings: plan.settings });
  const nameOf = messageNameOf(program);
  const sent: SentMessage[] = [];
  await tryCandidate(plan, search, {
    observer: {
      sent(timeNs, number, from, to, bytes) {
        const name = nameOf(bytes);
        sent[number] = { timeNs, from, to, name, arrivedNs: [], isLost: false };
      },
      delivered: (timeNs, number) => sent[number]?.arrivedNs.push(timeNs),
      dropped(_timeNs, number, why) {
        const message = sent[number];
        if (message !== undefined && why === 'loss') message.isLost = true;
      },
      state: () => undefined,
    },
  });
  // A slow message that never arrived would arrive with a constant latency.
  const { faults, messages } = plan.reproduction;
  const hasSlowMessages = messages.length > 0 || faults.some(lastsWholeRun);
  const events = sent.flatMap((one) =>
    fateOf(hasSlowMessages && one.arrivedNs.length === 0 ? { ...one, isLost: true } : one),
  );
  // The healing and the last rules still send messages after the end.
  return events.filter(({ afterMs }) => afterMs <= plan.reproduction.untilMs);
}

/** A copy that is nearer to its original counts as arriving with it. */
const TOGETHER_MS = 3;

function fateOf({ timeNs, from, to, name, arrivedNs, isLost }: SentMessage): MessageEvent[] {
  const link = { afterMs: msOf(timeNs), from, to, ...(name === undefined ? {} : { name }) };
  if (isLost) return [{ ...link, fate: 'drop' }];
  const [first, second] = arrivedNs;
  if (first === undefined) return [];
  const delayMs = msOf(first - timeNs - LATENCY_NS);
  const delay = delayMs > 0 ? { delayMs } : {};
  const againMs = msOf((second ?? first) - first);
  if (againMs > TOGETHER_MS) return [{ ...link, fate: 'duplicate', ...delay, againMs }];
  if (second !== undefined) return [{ ...link, fate: 'duplicate', ...delay }];
  return delayMs > 0 ? [{ ...link, fate: 'delay', delayMs }] : [];
}
