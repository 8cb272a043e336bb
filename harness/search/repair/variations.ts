/**
 * Draws schedules near a reproduction. Shrinking has removed all slack, so one more request in the faulty code is enough
 * to hide the failure. A variation keeps the operations and faults, and changes their times, the delays, the seed,
 * and the instances that clients contact.
 */
import type { Target } from '../../../targets/target.ts';
import { isService } from '../../../targets/target.ts';
import type { Random } from '../../core/random.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import {
  addressesOf,
  mapAddresses,
  mapChoices,
  type Reproduction,
  type Timing,
} from '../../plan/reproduction/reproduction.ts';
import type { Targeted } from '../../plan/test.ts';
import { contactsOf } from '../../runner/clients/contacts.ts';

/** How fast the code is today. */
export interface Pace {
  /** When the cluster was ready for clients. Earlier events wait for this time. */
  readonly readyMs: number;
  /** The longest time that an operation takes without faults. */
  readonly operationMs: number;
}

/** Gets the times of all events in their order, and returns new ones. */
type Move = (times: readonly number[], random: Random, pace: Pace) => readonly number[];

/** Small distances are as likely as large ones, because races last microseconds and elections half a second. */
const logUniform = (low: number, high: number, random: Random): number => low * (high / low) ** random.float();
const reach = (random: Random, { operationMs }: Pace): number => logUniform(0.3, 100 + 2 * operationMs, random);
const signed = (ms: number, random: Random): number => (2 * random.float() - 1) * ms;

const moveEach: Move = (times, random, pace) => {
  const ms = reach(random, pace);
  return times.map((time) => time + signed(ms, random));
};

/** Two requests that race must move together. */
const moveGroup: Move = (times, random, pace) => {
  const first = random.int(times.length);
  const last = random.chance(0.5) ? times.length : random.between(first, times.length);
  const ms = signed(reach(random, pace), random);
  return times.map((time, index) => (index >= first && index <= last ? time + ms : time));
};

/** Keeps the order. Each event follows the one before at once, during it, after it has ended, or as it did. */
const drawGaps: Move = (times, random, { operationMs }) => {
  let now = times[0] ?? 0;
  return times.map((time, index) => {
    const before = times[index - 1];
    if (before === undefined) return now;
    const gap = time - before;
    const kept = gap > 2 * operationMs ? [gap, gap, gap, gap + operationMs] : [gap];
    now += random.pick([0, operationMs * random.float(), operationMs * (1 + random.float()), ...kept]);
    return now;
  });
};

/** For code that has become slower or faster as a whole. */
const stretch: Move = (times, random) => {
  const [first = 0] = times;
  const factor = logUniform(0.5, 4, random);
  return times.map((time) => first + (time - first) * factor);
};

const MOVES: readonly (readonly Move[])[] = [
  [],
  [moveEach],
  [moveEach],
  [moveGroup],
  [moveGroup, moveGroup],
  [drawGaps],
  [drawGaps],
  [drawGaps],
  [stretch],
  [stretch, moveEach],
];
const DRAWN: Timing = { messages: 'drawn', syncs: 'drawn' };

export function variationOf(
  { plan, target }: Targeted<ReproductionPlan>,
  pace: Pace,
  random: Random,
): ReproductionPlan {
  const { reproduction } = plan;
  const moves = random.pick(MOVES);
  const moved = withTimes(reproduction, pace, (times) => {
    if (times.length === 0) return times;
    const lateMs = Math.max(0, pace.readyMs - (times[0] ?? 0));
    const ready = random.chance(0.5)
      ? times.map((time) => time + lateMs)
      : times.map((time) => Math.max(time, pace.readyMs));
    return moves.reduce<readonly number[]>((now, move) => move(now, random, pace), ready);
  });
  const delayFactor = random.chance(0.7) ? 1 : logUniform(0.5, 4, random);
  const messages = moved.messages.map((event) =>
    event.delayMs === undefined ? event : { ...event, delayMs: rounded(event.delayMs * delayFactor) },
  );
  const operations = withOtherContacts({ ...plan, reproduction: moved }, target, random.fork('contacts'));
  return {
    ...plan,
    settings: settingsOf(plan),
    seed: moves.length > 0 && random.chance(0.5) ? plan.seed : random.int(2 ** 31),
    timeLimitSeconds: moved.untilMs / 1000,
    reproduction: { ...moved, operations, messages, timing: random.chance(0.35) ? DRAWN : reproduction.timing },
  };
}

/** A lock in one instance of a service hides a race between its requests, but not between those of two instances. */
function withOtherContacts(plan: ReproductionPlan, target: Target, random: Random): Reproduction['operations'] {
  const { operations, nodes } = plan.reproduction;
  const contacts = contactsOf({ plan, target }).filter((node) => nodes.includes(node));
  if (!isService(target) || contacts.length < 2 || random.chance(0.6)) return operations;
  return operations.map((one) => ({ ...one, contact: random.fork(String(one.client)).pick(contacts) }));
}

/**
 * A trusting holder of a lock is only safe while it renews in time. A moved renewal comes late, which is no fault of the
 * lock service, so the holder has to watch its lease.
 */
export function settingsOf({ settings, reproduction }: ReproductionPlan): ReproductionPlan['settings'] {
  const isTrusting = reproduction.failure.checker === 'belief' && settings.holder === 'trusting';
  return isTrusting ? { ...settings, holder: 'careful' } : settings;
}

const rounded = (ms: number): number => Math.max(0, Math.round(ms * 1000) / 1000);

/**
 * Moves the events before the healing. Faults keep their order, and so do the operations of each client. The recovery
 * moves as a whole and keeps its length, because its checkers rely on it.
 */
function withTimes(
  reproduction: Reproduction,
  { operationMs }: Pace,
  move: (times: readonly number[]) => readonly number[],
): Reproduction {
  const { operations, faults, messages, choices, healAtMs, untilMs } = reproduction;
  const events = [
    ...(choices ?? []).map((event) => ({ event, atMs: event.afterMs, lane: 'faults' })),
    ...faults.map((event) => ({ event, atMs: event.atMs, lane: 'faults' })),
    ...messages.flatMap((one, index) =>
      addressesOf(one).map((event) => ({ event, atMs: event.afterMs, lane: `message ${index}` })),
    ),
    ...operations.map((event) => ({ event, atMs: event.atMs, lane: `client ${event.client}` })),
  ]
    .filter(({ atMs }) => healAtMs === undefined || atMs < healAtMs)
    .sort((a, b) => a.atMs - b.atMs);
  const times = move(events.map(({ atMs }) => atMs));
  const newTimes = new Map<object, number>();
  const lastIn = new Map<string, number>();
  for (const [index, { event, lane }] of events.entries()) {
    lastIn.set(lane, Math.max(rounded(times[index] ?? 0), lastIn.get(lane) ?? 0));
    newTimes.set(event, lastIn.get(lane) ?? 0);
  }
  const laterMs = Math.max(0, Math.max(0, ...lastIn.values()) - (events.at(-1)?.atMs ?? 0));
  const timeOf = (event: object, ms: number): number => newTimes.get(event) ?? ms + laterMs;
  return {
    ...reproduction,
    operations: operations.map((event) => ({ ...event, atMs: timeOf(event, event.atMs) })),
    faults: faults.map((event) => ({ ...event, atMs: timeOf(event, event.atMs) })),
    messages: messages.map((one) => mapAddresses(one, (event) => ({ afterMs: timeOf(event, event.afterMs) }))),
    ...mapChoices(choices, (event) => ({ ...event, afterMs: timeOf(event, event.afterMs) })),
    healAtMs: healAtMs === undefined ? undefined : healAtMs + laterMs,
    untilMs: Math.ceil(untilMs + laterMs + (healAtMs === undefined ? SLACK_MS + 3 * operationMs : 0)),
  };
}

/** A reproduction ends right after its failure, and another schedule may fail a little later. */
const SLACK_MS = 200;
