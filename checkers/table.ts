/**
 * All checkers by name. `harness check --checker` chooses from this table, `harness list checkers` prints it, and the
 * library exports it. Workloads import their checkers directly. A new checker needs a file and an entry here.
 */

import type { LevelName as IsolationLevel } from '../histories/isolation-levels.ts';
import type { Op } from '../histories/op.ts';
import type { BankOps, Key } from '../histories/vocabularies.ts';
import { availability } from './availability.ts';
import type { AnyChecker, Checker } from './checker.ts';
import { consistency, levelNames } from './consistency/index.ts';
import { bankTotals } from './contents/bank.ts';
import { finalCount } from './contents/counter.ts';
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
import { exactlyOnce, lostUpdates } from './locks/effects.ts';
import { expiry } from './locks/expiry.ts';
import { fencedWrites } from './locks/fenced-writes.ts';
import { tokenOrder } from './locks/tenures.ts';
import type { AnyModel } from './models/index.ts';
import { leasesWith } from './mvcc/leases.ts';
import { revisionsWith } from './mvcc/revisions.ts';
import { watch } from './mvcc/watch.ts';
import { type NemesisPromise, nemesisBites } from './nemesis.ts';
import { acknowledgedWrites, convergence, lastWrite, siblings } from './replication.ts';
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
  create(context: CheckerContext): AnyChecker;
}

/** The entry of a checker that depends on nothing but its own options. */
function entry(
  make: AnyChecker | ((options: CheckerOptions, finalEvents?: ReadonlySet<number>) => AnyChecker),
  about: Pick<CheckerEntry, 'vocabulary' | 'chosenBy' | 'chosenIf' | 'options'> = {},
) {
  const create = ({ options = {}, finalEvents }: Partial<CheckerContext> = {}): AnyChecker =>
    typeof make === 'function' ? make(options, finalEvents) : make;
  return { summary: create().summary, ...about, create };
}

const writersOf = ({ writers }: CheckerOptions) => ({ hasOtherWriters: writers === 'others' });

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
      isolation(context?.level, { timeLimitMs: context?.linearizable?.timeLimitMs }),
  },
  consistency: {
    summary: consistency().summary,
    vocabulary: 'cas-register',
    options: { 'at-least': { describe: 'Consistency level that registers must have', takes: levelNames } },
    create: ({ linearizable, options }) =>
      consistency({ ...linearizable, atLeast: levelNames.find((name) => name === options?.['at-least']) }),
  },
  stats: { summary: stats.summary, onlyReports: true, create: () => stats },
  availability: { summary: availability.summary, onlyReports: true, create: () => availability },
  exceptions: { summary: exceptions.summary, onlyReports: true, create: () => exceptions },
  liveness: {
    summary: liveness({ concurrency: 1 }).summary,
    create: (context: CheckerContext | LivenessOptions) => liveness(context),
  },
  nemesis: { summary: nemesisBites([]).summary, onlyReports: true, create: (context) => nemesisBites(context.nemeses) },

  set: entry((_, finalEvents) => setElementsWith(finalEvents), { vocabulary: 'g-set' }),
  counter: entry(finalCount, { vocabulary: 'counter' }),
  'total-queue': entry(({ redelivers }, finalEvents) => totalQueue({ redelivers: redelivers === true, finalEvents }), {
    vocabulary: 'fifo-queue',
    options: { redelivers: { describe: 'The queue delivers at least once, so a value may come several times' } },
  }),
  log: entry(({ duplicates, unread }) => logOffsets({ duplicates: duplicates === true, unread: unread === true }), {
    vocabulary: 'log',
    chosenBy: ['append', 'poll'],
    options: {
      duplicates: { describe: 'Producers retry, so a record may be at several offsets' },
      unread: { describe: 'The test may end before the last records of a log are polled' },
    },
  }),
  bank: entry(totalOfAllAccounts, {
    vocabulary: 'bank',
    options: {
      'total-amount': { describe: 'Sum of all accounts; default: the sum in the first read', takes: 'number' },
      'allow-negative-balances': { describe: 'Accounts may be overdrawn' },
    },
  }),
  echo: entry(echo, { vocabulary: 'echo', chosenBy: ['echo'] }),

  revisions: entry((options) => revisionsWith(writersOf(options)), {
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
  watch: entry((options) => watch({ ...writersOf(options), isImmediate: options['immediate-watches'] === true }), {
    vocabulary: 'mvcc',
    chosenBy: ['watch'],
    options: {
      'immediate-watches': { describe: 'Watchers must have each change by the time the write is acknowledged' },
    },
  }),
  leases: entry((options) => leasesWith(writersOf(options)), {
    vocabulary: 'mvcc',
    chosenIf: (op) => isGrantWith('ttlMs', op),
  }),

  tokens: entry(tokenOrder, { vocabulary: 'lock-service' }),
  belief: entry((options) => belief({ areCareful: options['trusting-holders'] !== true }), {
    vocabulary: 'lock-service',
    options: { 'trusting-holders': { describe: 'Holders keep using a lock although their lease may have expired' } },
  }),
  expiry: entry(expiry, { vocabulary: 'lock-service' }),
  'fenced-writes': entry(fencedWrites, { vocabulary: 'lock-service', chosenBy: ['store'] }),
  'lost-updates': entry(lostUpdates, { vocabulary: 'lock-service', chosenBy: ['increment'] }),
  'exactly-once': entry(exactlyOnce, { vocabulary: 'lock-service', chosenBy: ['runJob'] }),

  'acknowledged-writes': entry(acknowledgedWrites, { vocabulary: 'versions' }),
  convergence: entry(convergence, { vocabulary: 'versions' }),
  'last-write': entry(lastWrite, { vocabulary: 'versions' }),
  siblings: entry(siblings, { vocabulary: 'versions' }),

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
function totalOfAllAccounts(options: CheckerOptions): Checker<BankOps> {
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
    check: (history, signal) => bankTotals({ ...rules, accounts: accountsIn(history) }).check(history, signal),
  };
}
