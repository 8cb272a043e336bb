/**
 * All checkers by name. `harness check --checker` chooses from this table, `harness list checkers` prints it, and the
 * library exports it. Workloads import their checkers directly. A new checker needs a file and an entry here.
 */

import { type Json, objectOf } from '../harness/core/json.ts';
import type { LevelName as IsolationLevel } from '../histories/isolation-levels.ts';
import type { Op } from '../histories/op.ts';
import type { BankOps, Key } from '../histories/vocabularies.ts';
import { availability } from './availability.ts';
import type { AnyChecker, Checker } from './checker.ts';
import { consistency, levelNames } from './consistency/index.ts';
import { bankTotals, sumOf } from './contents/bank.ts';
import { finalCountFrom } from './contents/counter.ts';
import { echo } from './contents/echo.ts';
import { logOffsets } from './contents/log.ts';
import { totalQueue } from './contents/queue.ts';
import { setElementsWith } from './contents/set.ts';
import { barrierChecker } from './coordination/barrier.ts';
import { configurationChecker } from './coordination/configuration.ts';
import { discoveryChecker } from './coordination/discovery.ts';
import { exceptions } from './exceptions.ts';
import { isolation } from './isolation/index.ts';
import { agreedLeader, leaderReturns, oneLeader } from './leadership.ts';
import { type LinearizableOptions, linearizable } from './linearizable/index.ts';
import { type LivenessOptions, liveness } from './liveness.ts';
import { belief } from './locks/belief.ts';
import { exactlyOnce, lostUpdatesFrom } from './locks/effects.ts';
import { expiryWith } from './locks/expiry.ts';
import { fencedWrites } from './locks/fenced-writes.ts';
import { tokenOrder } from './locks/tenures.ts';
import type { AnyModel } from './models/index.ts';
import { leasesWith } from './mvcc/leases.ts';
import type { InitialStore } from './mvcc/requests.ts';
import { revisionsWith } from './mvcc/revisions.ts';
import { watch } from './mvcc/watch.ts';
import { type NemesisPromise, nemesisBites } from './nemesis.ts';
import { acknowledgedWritesFrom, convergenceFrom, lastWriteFrom, siblingsFrom } from './replication.ts';
import { stats } from './stats.ts';

/** What a checker can depend on. */
export interface CheckerContext {
  readonly model: AnyModel;
  /** Client threads. */
  readonly concurrency: number;
  /** Time after which a client gives up a request. Default: 5. */
  readonly opTimeoutSeconds?: number;
  /** The nemeses of the plan. */
  readonly nemeses: readonly NemesisPromise[];
  readonly linearizable?: LinearizableOptions;
  readonly level?: IsolationLevel | undefined;
  readonly options?: CheckerOptions;
  /** The initial state, as after the colon of `--model`. Default: that of `model`. */
  readonly initial?: Json | undefined;
  /** @internal The history has only the order of each process. */
  readonly lacksRealTime?: boolean | undefined;
  /** The indices of the events that a file marks as final. */
  readonly finalEvents?: ReadonlySet<number> | undefined;
}

/** The values of the options that entries declare, by name. A switch is true or missing. */
export type CheckerOptions = { readonly [name: string]: true | number | string | undefined };

/** An option of a checker. `harness check` has a flag of the same name. */
export interface CheckerOption {
  readonly describe: string;
  /** A whole number, or one of some words. Default: a switch. */
  readonly takes?: 'number' | readonly string[];
}

/** An entry of `checkers`: what it judges, its options, and how to create it. */
export interface CheckerEntry {
  readonly summary: string;
  /** The operations that it understands: a name in `histories/shapes.ts`. Missing: all. */
  readonly vocabulary?: string;
  /** It judges a file by default if no model fits, and the file has one of these functions. */
  readonly chosenBy?: readonly string[];
  /** The same for a checker that needs more than a function. */
  readonly chosenIf?: (op: Op) => boolean;
  readonly options?: { readonly [name: string]: CheckerOption };
  /** @internal It describes the test, and finds no violation. So it cannot pass a history by itself. */
  readonly onlyReports?: true;
  /** @internal What it can do with a history that has only completions. Missing: nothing. */
  readonly withoutRealTime?: 'decides' | 'finds violations';
  create(context: CheckerContext): AnyChecker;
}

const initialIn = (context?: Partial<CheckerContext>): Json | undefined =>
  context?.initial === undefined ? context?.model?.begins?.state : context.initial;

/** The entry of a checker that depends on nothing but its own options and the history's beginning and end. */
function entry(
  make: AnyChecker | ((options: CheckerOptions, given: Pick<CheckerContext, 'initial' | 'finalEvents'>) => AnyChecker),
  about: Pick<CheckerEntry, 'vocabulary' | 'chosenBy' | 'chosenIf' | 'options' | 'withoutRealTime'> = {},
) {
  const create = (context: Partial<CheckerContext> = {}): AnyChecker =>
    typeof make === 'function'
      ? make(context.options ?? {}, { initial: initialIn(context), finalEvents: context.finalEvents })
      : make;
  return { summary: create().summary, ...about, create };
}

const from =
  (make: (initial?: Json) => AnyChecker) =>
  (_: CheckerOptions, { initial }: Pick<CheckerContext, 'initial'>): AnyChecker =>
    make(initial);

const storeOf = ({ writers }: CheckerOptions, { initial }: Pick<CheckerContext, 'initial'>) => ({
  hasOtherWriters: writers === 'others',
  initial: initial as InitialStore | undefined,
});

const isGrantWith = (field: string, { type, f, value }: Op): boolean =>
  type === 'ok' && f === 'grant' && Object.hasOwn(Object(value), field);

/** The checkers that `harness check --checker` accepts, by name. */
export const checkers = {
  linearizable: {
    summary: 'Operations took effect one at a time, between call and return, as the model says.',
    create: (context) => linearizable(context.model, context.linearizable),
  },
  isolation: {
    summary: isolation().summary,
    create: (context?: CheckerContext) =>
      isolation(context?.level, { timeLimitMs: context?.linearizable?.timeLimitMs, first: initialIn(context) }),
  },
  consistency: {
    summary: consistency().summary,
    vocabulary: 'cas-register',
    options: { 'at-least': { describe: 'Consistency level that registers must have', takes: levelNames } },
    withoutRealTime: 'decides',
    create: (context) =>
      consistency({
        ...context.linearizable,
        atLeast: levelNames.find((name) => name === context.options?.['at-least']),
        initial: initialIn(context),
        lacksRealTime: context.lacksRealTime,
      }),
  },
  stats: { summary: stats.summary, onlyReports: true, withoutRealTime: 'decides', create: () => stats },
  availability: { summary: availability.summary, onlyReports: true, create: () => availability },
  exceptions: { summary: exceptions.summary, onlyReports: true, withoutRealTime: 'decides', create: () => exceptions },
  liveness: {
    summary: liveness({ concurrency: 1 }).summary,
    create: (context: CheckerContext | LivenessOptions) => liveness(context),
  },
  nemesis: { summary: nemesisBites([]).summary, onlyReports: true, create: (context) => nemesisBites(context.nemeses) },

  set: entry((_, { initial, finalEvents }) => setElementsWith(finalEvents, { initial }), {
    vocabulary: 'g-set',
    withoutRealTime: 'decides',
  }),
  counter: entry(from(finalCountFrom), { vocabulary: 'counter', withoutRealTime: 'decides' }),
  'total-queue': entry(({ redelivers }, given) => totalQueue({ redelivers: redelivers === true, ...given }), {
    vocabulary: 'fifo-queue',
    withoutRealTime: 'decides',
    options: { redelivers: { describe: 'The queue delivers at least once, so a value may come several times' } },
  }),
  log: entry(
    ({ duplicates, unread }, { initial }) =>
      logOffsets({ duplicates: duplicates === true, unread: unread === true, initial }),
    {
      vocabulary: 'log',
      withoutRealTime: 'finds violations',
      chosenBy: ['append', 'poll'],
      options: {
        duplicates: { describe: 'Producers retry, so a record may be at several offsets' },
        unread: { describe: 'The test may end before the last records of a log are polled' },
      },
    },
  ),
  bank: entry(totalOfAllAccounts, {
    vocabulary: 'bank',
    withoutRealTime: 'decides',
    options: {
      'total-amount': { describe: 'Sum of all accounts; default: the sum in the first read', takes: 'number' },
      'allow-negative-balances': { describe: 'Accounts may be overdrawn' },
    },
  }),
  echo: entry(echo, { vocabulary: 'echo', chosenBy: ['echo'], withoutRealTime: 'decides' }),

  revisions: entry((options, given) => revisionsWith(storeOf(options, given)), {
    vocabulary: 'mvcc',
    chosenBy: ['put', 'remove', 'range', 'txn', 'revoke', 'compact'],
    chosenIf: (op) => isGrantWith('revision', op),
    options: {
      writers: {
        describe: 'Who writes to the store: the history alone (default), or others too',
        takes: ['alone', 'others'],
      },
    },
  }),
  watch: entry(
    (options, given) => watch({ ...storeOf(options, given), isImmediate: options['immediate-watches'] === true }),
    {
      vocabulary: 'mvcc',
      chosenBy: ['watch'],
      options: {
        'immediate-watches': { describe: 'Watchers must have each change by the time the write is acknowledged' },
      },
    },
  ),
  leases: entry((options, given) => leasesWith(storeOf(options, given)), {
    vocabulary: 'mvcc',
    chosenIf: (op) => isGrantWith('ttlMs', op),
  }),

  tokens: entry(tokenOrder, { vocabulary: 'lock-service' }),
  belief: entry((options) => belief({ areCareful: options['trusting-holders'] !== true }), {
    vocabulary: 'lock-service',
    options: { 'trusting-holders': { describe: 'Holders keep using a lock although their lease may have expired' } },
  }),
  expiry: entry(
    from((initial) => expiryWith(false, initial)),
    { vocabulary: 'lock-service' },
  ),
  'fenced-writes': entry(fencedWrites, { vocabulary: 'lock-service', chosenBy: ['store'] }),
  'lost-updates': entry(from(lostUpdatesFrom), { vocabulary: 'lock-service', chosenBy: ['increment'] }),
  'exactly-once': entry(exactlyOnce, { vocabulary: 'lock-service', chosenBy: ['runJob'] }),

  'acknowledged-writes': entry(from(acknowledgedWritesFrom), { vocabulary: 'versions' }),
  convergence: entry(from(convergenceFrom), { vocabulary: 'versions' }),
  'last-write': entry(from(lastWriteFrom), { vocabulary: 'versions' }),
  siblings: entry(from(siblingsFrom), { vocabulary: 'versions' }),

  'one-leader': entry((options) => oneLeader({ per: options['leader-per'] === 'term' ? 'term' : 'time' }), {
    vocabulary: 'leadership',
    options: {
      'leader-per': {
        describe: 'Allow one leader at a time (time, the default), or one in each term (term)',
        takes: ['time', 'term'],
      },
    },
  }),
  'agreed-leader': entry((options) => agreedLeader({ isGreatest: options['greatest-leads'] === true }), {
    vocabulary: 'leadership',
    options: { 'greatest-leads': { describe: 'The leader must be the greatest node that answered' } },
  }),
  'leader-returns': entry(leaderReturns(), { vocabulary: 'leadership' }),

  barrier: entry(barrierChecker, { vocabulary: 'barrier', chosenBy: ['enter'] }),
  discovery: entry(discoveryChecker, { vocabulary: 'discovery', chosenBy: ['announce', 'find'] }),
  configuration: entry(configurationChecker, { vocabulary: 'configuration', chosenBy: ['change', 'follow'] }),
} as const satisfies Record<string, CheckerEntry>;

/** A name in `checkers`. */
export type CheckerName = keyof typeof checkers;
/** The names in `checkers`. */
export const checkerNames = Object.keys(checkers) as CheckerName[];

/** `bankTotals` of every account that some read returns, because a file does not list its accounts. */
function totalOfAllAccounts(options: CheckerOptions, { initial }: Pick<CheckerContext, 'initial'>): Checker<BankOps> {
  const total = options['total-amount'];
  const rules = {
    total: typeof total === 'number' ? total : undefined,
    allowNegative: options['allow-negative-balances'] === true,
  };
  const accountsIn = (history: readonly Op<BankOps>[]): readonly Key[] => {
    const reads = history.flatMap((op) => (op.type === 'ok' && op.f === 'read' ? op.value.balances : []));
    return [...new Map(reads.map(([account]) => [String(account), account])).values()];
  };
  return {
    ...bankTotals({ ...rules, accounts: [] }),
    check(history, signal) {
      const accounts = accountsIn(history);
      const balances = accounts.map((account) => objectOf(initial)[String(account).replace(/^:/, '')]);
      // As in the model, an account that is not named may have begun with any balance.
      const began = balances.includes(undefined) ? undefined : sumOf(balances as number[]);
      return bankTotals({ ...rules, accounts, total: rules.total ?? began }).check(history, signal);
    },
  };
}
