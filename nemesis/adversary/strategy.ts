/**
 * Draws what the adversary does for a while, and the rule for each kind of step. Most things are off in each strategy,
 * because each of them can prevent the progress that another one needs.
 */
import { type Random, randomOf } from '../../harness/core/random.ts';
import type { NodeStep } from '../aiming/steps.ts';
import type { Means } from './means.ts';
import { spread } from './time-scale.ts';

export const RESTARTS = ['power', 'power', 'power', 'torn', 'kill'] as const;

/** An action needs one of these means. */
const ACTIONS = {
  isolate: ['partition'],
  cutLink: ['partition'],
  restart: RESTARTS,
  restartAll: RESTARTS,
  pause: ['pause'],
  collide: ['pause'],
  pauseClient: ['clients'],
  skew: ['clock'],
  stallDisk: ['disk'],
} as const satisfies { [action: string]: readonly Means[] };

export type Action = keyof typeof ACTIONS;
const ALL_ACTIONS = Object.keys(ACTIONS) as readonly Action[];

/** The values from which a strategy draws, unless its theme has others. */
const USUAL = {
  /** The share of the kinds of step whose node gets old answers, whose peers get old requests, or that bring many old messages. */
  answers: [0, 0, 0.5, 1],
  requests: [0, 0, 0.5, 1],
  floods: [0, 0, 0.15, 0.4],
  /** The share of the kinds of message that are held for some time, or until a timer of their receiver. */
  holds: [0, 0, 0, 0.3],
  deadlines: [0, 0, 0, 0.3],
  /** The share of the kinds of which most messages are a little late, so that one phase lasts while others pass. */
  lags: [0, 0, 0.3],
  /** The probabilities that one of the rarest messages is held, and that it comes again later. */
  rareHolds: [0, 0, 0.4],
  rareCopies: [0, 0.7],
  /** The share of the kinds of step that have a fault. */
  density: [0.1, 0.25, 0.5],
  /** The share with a restart among the kinds that send with un-synced writes, and among those that send after a sync. */
  unsynced: [0, 0, 0, 0.3],
  synced: [0, 0, 0, 0.5],
  /** The share of the kinds of answer to a client after which all nodes restart, if several have un-synced writes. */
  blackouts: [0],
  /** The share with a pause of the client among the kinds that answer one, if clients have sessions. */
  answered: [0, 0.5, 1],
  /** The probability that a rule also applies at another occurrence than its own. */
  routine: [0.01, 0.03, 0.1],
  /** The probability that faults follow the rarest steps. */
  rare: [0, 0.3, 0.6],
  /** The probability that a round cuts off a follower in place of the leader, which then gets several writes. */
  laggards: [0, 0, 0.3],
  /** With 1, the ordinary clients wait meanwhile, and until a majority with that follower has served. */
  quiet: [0, 1, 1, 1],
  /** A round ends after at most so many answers to clients. With 0 it ends by the clock. */
  roundAnswers: [0, 4, 20],
  /** The probability that a round begins with a new partition, and that a partition cuts off clients, too. */
  partitions: [0, 0.6, 0.9],
  withClients: [0, 0, 0.7],
  /** The probability that a round begins with several requests at once. */
  bursts: [0, 0.3, 0.8],
  /** The longest mean delays of all messages and of all syncs. */
  latencyMs: [0, 0, 10],
  syncMs: [0, 0, 0, 20],
  /** With 1, all messages or all syncs take about as long as a timer of the nodes. Each round draws that time anew. */
  slowMessages: [0],
  slowSyncs: [0],
  /** The probability that the wall clock of a node jumps when it is isolated. */
  skews: [0, 0, 0.6],
  /** The probability that a round pauses the leader in place of a partition. */
  pauses: [0, 0, 0, 0.6],
};

type Values = { readonly [field in keyof typeof USUAL]: readonly number[] };

const NEEDED_MEANS: { readonly [field in keyof Values]?: readonly Means[] } = {
  answers: ['twice'],
  requests: ['twice'],
  floods: ['twice'],
  rareCopies: ['twice'],
  rareHolds: ['once'],
  holds: ['once'],
  lags: ['once'],
  deadlines: ['once'],
  unsynced: RESTARTS,
  synced: RESTARTS,
  blackouts: RESTARTS,
  answered: ['clients'],
  partitions: ['partition'],
  withClients: ['client-links'],
  latencyMs: ['network'],
  syncMs: ['disk'],
  slowMessages: ['network'],
  slowSyncs: ['disk'],
  skews: ['clock'],
  pauses: ['pause'],
};

interface Theme extends Partial<Values> {
  readonly weight: number;
  /** All that it does not name is off, so it is drawn only with all of these means. */
  readonly pureWith?: readonly Means[];
  /** A strategy takes three of these. */
  readonly actions: readonly Action[];
}

const THEMES: { readonly [name: string]: Theme } = {
  // Each leader is cut off as soon as it has served, so former leaders return and meet their old messages.
  failovers: {
    weight: 5,
    actions: ['isolate', 'restart', 'restart', 'pause'],
    density: [0, 0, 0.1],
    partitions: [1],
    rare: [0, 0, 0.5],
    laggards: [0],
    rareHolds: [0],
    roundAnswers: [2, 8, 12],
    answers: [0, 1],
    requests: [0, 1, 1, 1],
    floods: [0, 0, 0, 0.3],
    unsynced: [0],
    synced: [0],
    answered: [0, 0, 0.5],
    withClients: [0],
    lags: [0],
    syncMs: [0],
    holds: [0],
    deadlines: [0],
    latencyMs: [0],
  },
  // Leaders are cut off in the middle of their work, so logs differ.
  interruptions: {
    weight: 3,
    actions: ['isolate', 'isolate', 'isolate', 'restart', 'cutLink'],
    density: [0.25, 0.5],
    partitions: [0.9],
    roundAnswers: [2, 6],
    bursts: [0.5, 1],
  },
  // A sync outlasts a round trip, so others can act on what a power failure then takes away.
  crashes: {
    weight: 4,
    actions: ['restart', 'restart', 'restartAll', 'isolate'],
    density: [0, 0, 0.25],
    unsynced: [0, 0, 0.6],
    synced: [0, 0, 0.5],
    blackouts: [0.6],
    lags: [0],
    answers: [0, 0, 1],
    requests: [0],
    floods: [0, 0, 0.15],
    answered: [0],
    partitions: [0, 0, 0.5],
    roundAnswers: [4, 8],
    bursts: [1],
    holds: [0],
    deadlines: [0],
    latencyMs: [0],
    syncMs: [30],
  },
  // Many nodes time out at once, and their requests overtake each other.
  collisions: {
    weight: 3,
    actions: ['collide', 'collide', 'collide', 'restart', 'isolate'],
    density: [0.25, 0.5],
    synced: [0, 0.6],
    roundAnswers: [1, 4],
    requests: [0, 1],
    answers: [0, 1],
    floods: [0, 0.4],
    lags: [0, 0.4, 0.4],
    latencyMs: [0, 30],
    slowMessages: [0, 0, 1],
  },
  // Faults outlast timeouts and leases.
  deadlines: {
    weight: 3,
    actions: ['pause', 'cutLink', 'cutLink', 'isolate', 'restart', 'skew', 'stallDisk'],
    answered: [0, 1, 1],
    roundAnswers: [0, 0, 20],
    partitions: [0, 0, 0.5],
    withClients: [0, 1],
    holds: [0, 0.4],
    deadlines: [0, 0.3, 0.6],
    slowMessages: [0, 0, 1],
  },
  // Followers fall behind and return, and faults wait for what is rare, such as their way to catch up.
  recoveries: {
    weight: 5,
    actions: ['isolate', 'restart', 'pause'],
    density: [0],
    rare: [0.4, 0.7],
    laggards: [0.6, 0.9],
    partitions: [1],
    roundAnswers: [2, 4],
    holds: [0],
    lags: [0],
    unsynced: [0],
    synced: [0],
    withClients: [0],
    deadlines: [0],
  },
  // The same alone, because a copy of an old message or a new leader ends most standstills.
  standstills: {
    weight: 7,
    pureWith: ['partition', 'kill'],
    actions: [],
    rare: [0, 0.7, 0.7],
    laggards: [1],
    quiet: [1],
    partitions: [1],
    roundAnswers: [2, 4],
  },
  // Retries overtake a slow sync, and all nodes fail right after an answer. Clients with sessions are paused there.
  answers: {
    weight: 3,
    pureWith: ['power', 'disk'],
    actions: [],
    blackouts: [1],
    answered: [1],
    routine: [0.3],
    roundAnswers: [4, 8],
    bursts: [1],
    syncMs: [20],
    slowSyncs: [0, 1],
  },
  mixed: { weight: 2, actions: ALL_ACTIONS },
};

export type Strategy = { readonly [field in keyof Values]: number } & {
  readonly theme: string;
  readonly actions: readonly Action[];
};

/** With so few means, a strategy that leaves them out would often do nothing. */
const FEW_MEANS = 2;

export function strategyOf(seed: number, means: readonly Means[]): Strategy {
  const random = randomOf(seed).fork('strategy');
  const has = (needs = means): boolean => needs.some((one) => means.includes(one));
  const themes = Object.entries(THEMES)
    .filter(([, { pureWith = [] }]) => pureWith.every((one) => means.includes(one)))
    .flatMap((entry) => Array.from({ length: entry[1].weight }, () => entry));
  const [name, theme] = random.pick(themes);
  const draw = (field: keyof Values): number => {
    if (!has(NEEDED_MEANS[field])) return 0;
    const values = theme[field] ?? (theme.pureWith ? [0] : USUAL[field]);
    const isWanted = means.length <= FEW_MEANS && (field in NEEDED_MEANS || !has(['partition']));
    const positive = [values, USUAL[field]].map((some) => some.filter(Boolean)).find((some) => some.length > 0);
    return random.pick(isWanted ? (positive ?? values) : values);
  };
  const fields = Object.keys(USUAL) as (keyof Values)[];
  const values = Object.fromEntries(fields.map((field) => [field, draw(field)])) as Pick<Strategy, keyof Values>;
  const [actions = []] = [theme.actions, theme.pureWith ? [] : ALL_ACTIONS]
    .map((some) => some.filter((action) => has(ACTIONS[action])))
    .filter((some) => some.length > 0);
  const upTo = (ms: number): number => ms && spread(ms / 8, ms, random);
  const times = { latencyMs: upTo(values.latencyMs), syncMs: upTo(values.syncMs) };
  return { ...values, ...times, theme: name, actions: random.sample(actions, 3) };
}

export interface Rule {
  readonly action: Action;
  /** It applies at this occurrence of its kind, counted from the node's last change of role or the last round. */
  readonly nth: number;
  readonly chance: number;
  /** The fault comes before the messages of the step have arrived. */
  readonly isEarly: boolean;
}

export function drawRule(strategy: Strategy, step: NodeStep, answersClient: boolean, random: Random): Rule | undefined {
  const action = drawAction(strategy, step, answersClient, random);
  const nth = random.pick([1, 1, 1, 1, 2, 3]);
  const chance = random.pick([0.2, 0.5, 0.9]);
  return action && { action, nth, chance, isEarly: random.chance(action === 'pauseClient' ? 0.8 : 0.5) };
}

function drawAction(strategy: Strategy, step: NodeStep, answersClient: boolean, random: Random): Action | undefined {
  const { actions, density, unsynced, synced, answered } = strategy;
  const { sent, hasUnsyncedWrites, hasTruncated, cause } = step;
  // The node may have told what it can still lose.
  if (sent.length > 0 && hasUnsyncedWrites && random.chance(unsynced)) return 'restart';
  // The node has probably promised something, and must remember it.
  if (sent.length > 0 && cause === 'sync' && random.chance(synced)) return 'restart';
  if (answersClient && random.chance(answered)) return 'pauseClient';
  return actions.length > 0 && random.chance(hasTruncated ? 0.8 : density) ? random.pick(actions) : undefined;
}
