/**
 * Counts operations under load, by function. Successes after healing do not count, because they show nothing about
 * faults. The run is `unknown` if a kind of operation never succeeded or mostly ended with an error although there was no
 * fault, or if hardly any operation succeeded.
 */

import { RUN_OPTIONS } from '../harness/core/options.ts';
import type { Invocation, Op, OpType, Vocabulary } from '../histories/op.ts';
import type { Checker, Item, Verdict } from './checker.ts';
import { brokenKinds, FEW, functionOf, type KindOptions, unhealthyKind } from './each-kind.ts';
import { mostFrequentError } from './exceptions.ts';
import { hadFaults, healingText, underLoad } from './nemesis.ts';
import { nothingToJudge } from './unknown.ts';
import { withAdvice } from './violation.ts';

type Counts = { readonly [type in OpType]: number };

interface StatsOptions extends KindOptions {
  /** The share of the operations invoked under load that must succeed, from 0 to 1. */
  readonly minOkRate: number;
  /** The number of client threads. Without it, the errors of each kind are not judged. */
  readonly concurrency?: number;
  /** The functions that change nothing. */
  readonly reads?: readonly string[] | undefined;
}

/**
 * Chosen by measurement over all targets and nemeses: useful runs are far above it, and runs that tested nothing are
 * below.
 */
const MIN_OK_RATE = RUN_OPTIONS.minOkRate.fallback;

export const statsWith = (options: StatsOptions): Checker => ({
  name: 'stats',
  summary: 'Under load, enough operations succeeded, and at least one of every function that was tried.',
  async check(history) {
    const { minOkRate, concurrency, kindOf = functionOf } = options;
    const loaded = underLoad(history);
    const byF = countsToJudge(history);
    const evidence = { all: countsUnderLoad(history), byF: Object.fromEntries(byF) };
    const working = new Set([...countsByF(history)].filter(([, { ok }]) => ok > 0).map(([f]) => f));
    // A rare kind may have met only outages. It is enough then that its function has succeeded.
    const everSucceeded = new Set(history.filter(({ f }) => working.has(f)).map(kindOf));
    const verdict = statsVerdict(evidence.all, options.kindOf ? countsToJudge(history, kindOf) : byF, {
      minOkRate,
      when: loaded.length < history.length ? ` before ${healingText(history)}` : '',
      hasFaults: hadFaults(history),
      isExcused: (kind) => everSucceeded.has(kind) && !brokenKinds(history, options).has(kind),
      errorOf(kinds) {
        const isOfKind = (op: Op): boolean => op.process !== 'nemesis' && kinds.includes(kindOf(op));
        return mostFrequentError((loaded.some(isOfKind) ? loaded : history).filter(isOfKind));
      },
    });
    if (verdict.valid !== true || concurrency === undefined || minOkRate < MIN_OK_RATE) return { ...verdict, evidence };
    const because = unhealthyKind(history, { ...options, concurrency });
    if (because === undefined) return { ...verdict, evidence };
    return withAdvice(
      { ...verdict, ...nothingToJudge(because), evidence },
      'If you expect that, pass --min-ok-rate 0.',
    );
  },
});

/** The checker `stats`, which makes a run unknown if too few operations succeeded. */
export const stats: Checker = statsWith({ minOkRate: MIN_OK_RATE });

export const countsUnderLoad = (history: readonly Op[]): Counts => totalOf(countsByF(underLoad(history)));

/**
 * Counts operations before healing. Functions that were tried only afterwards, such as a final read, are counted there.
 */
export function countsToJudge<V extends Vocabulary>(
  history: readonly Op<V>[],
  kindOf = functionOf,
): Map<string, Counts> {
  const loaded = underLoad(history);
  return new Map([...countsByF(history.slice(loaded.length), kindOf), ...countsByF(loaded, kindOf)]);
}

/** Counts client events by function and type. */
function countsByF<V extends Vocabulary>(history: readonly Op<V>[], kindOf = functionOf): Map<string, Counts> {
  const byF = new Map<string, { [type in OpType]: number }>();
  for (const op of history) {
    if (op.process === 'nemesis') continue;
    const f = kindOf(op as Invocation);
    const counts = byF.get(f) ?? { invoke: 0, ok: 0, fail: 0, info: 0 };
    counts[op.type]++;
    byF.set(f, counts);
  }
  return byF;
}

interface Circumstances extends StatsOptions {
  /** Empty if the history has no final phase. */
  readonly when: string;
  readonly hasFaults: boolean;
  /** Whether a kind that was rarely tried need not have succeeded under load. */
  isExcused(kind: string): boolean;
  /** The sentence about the most frequent error of these functions. */
  errorOf(fs: readonly string[]): string;
}

function statsVerdict(
  all: Counts,
  byF: ReadonlyMap<string, Counts>,
  { minOkRate, when, hasFaults, isExcused, errorOf }: Circumstances,
): Verdict {
  const neverSucceeded = (kinds: readonly (readonly [string, Counts])[]): string => {
    const tried = kinds.map(([f, { invoke, fail, info }]) => `${f} (${invoke} tried, ${fail} failed, ${info} unknown)`);
    return `Never succeeded${when}: ${tried.join(', ')}.${errorOf(kinds.map(([f]) => f))}`;
  };
  const invoked = [...byF].filter(([, { invoke }]) => invoke > 0);
  // If a kind was tried only a few times under load, successes after healing count, too.
  const never = invoked.filter(([f, { invoke, ok }]) => ok === 0 && (invoke >= FEW || !isExcused(f)));
  const checklist = invoked.map((one): Item => {
    const [name, { invoke, ok }] = one;
    if (ok > 0) return { kind: 'operation', name, state: 'held' };
    const lack = { because: neverSucceeded([one]), attempts: invoke };
    return {
      kind: 'operation',
      name,
      state: 'nothing to judge',
      ...lack,
      ...(!never.includes(one) && { isOptional: true }),
    };
  });
  const unknown = (because: string): Verdict => ({ ...nothingToJudge(because), checklist });
  if (all.invoke === 0) return unknown(`No operation was tried${when}.`);
  if (all.ok < all.invoke * minOkRate) {
    const advice = hasFaults
      ? 'Leave the cluster more time between faults (--nemesis-interval), raise --time-limit, or fault fewer nodes at once; if'
      : 'If';
    return unknown(
      `Only ${all.ok} of ${all.invoke} operations succeeded${when}, fewer than the ${percent(minOkRate)} that a run needs ` +
        `to show anything. ${advice} you expect so few successes, lower --min-ok-rate.${errorOf([...byF.keys()])}`,
    );
  }
  return never.length === 0 ? { valid: true, checklist } : unknown(neverSucceeded(never));
}

const percent = (share: number): string => `${Number((share * 100).toPrecision(3))}%`;

function totalOf(byF: ReadonlyMap<string, Counts>): Counts {
  const sum = (type: OpType): number => [...byF.values()].reduce((total, counts) => total + counts[type], 0);
  return { invoke: sum('invoke'), ok: sum('ok'), fail: sum('fail'), info: sum('info') };
}
