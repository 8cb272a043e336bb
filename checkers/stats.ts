/**
 * Counts operations under load, by function. Successes after healing do not count, because they show nothing about
 * faults. The run is `unknown` if a function never succeeded, or if hardly any operation did.
 */
import type { Op, OpType, Vocabulary } from '../histories/op.ts';
import type { Checker, Verdict } from './checker.ts';
import { mostFrequentError } from './exceptions.ts';
import { hadFaults, healingText, underLoad } from './nemesis.ts';

type Counts = { readonly [type in OpType]: number };

interface StatsOptions {
  /** The share of the operations invoked under load that must succeed, from 0 to 1. */
  readonly minOkRate: number;
}

/**
 * Chosen by measurement over all targets and nemeses: useful runs are far above it, and runs that tested nothing are
 * below.
 */
export const MIN_OK_RATE = 0.01;

/** If a function was tried less often than this under load, successes after healing count, too. */
const FEW = 10;

export const statsWith = ({ minOkRate }: StatsOptions): Checker => ({
  name: 'stats',
  summary: 'Under load, enough operations succeeded, and at least one of every function that was tried.',
  async check(history) {
    const loaded = underLoad(history);
    const all = totalOf(countsByF(loaded));
    const everSucceeded = new Set([...countsByF(history)].filter(([, { ok }]) => ok > 0).map(([f]) => f));
    return statsVerdict(all, countsToJudge(history), {
      minOkRate,
      when: loaded.length < history.length ? ` before ${healingText(history)}` : '',
      hasFaults: hadFaults(history),
      everSucceeded,
      errorOf: (fs) =>
        mostFrequentError(
          (loaded.some(({ f }) => fs.includes(f)) ? loaded : history).filter(({ f }) => fs.includes(f)),
        ),
    });
  },
});

/** The checker `stats`, which makes a run unknown if too few operations succeeded. */
export const stats: Checker = statsWith({ minOkRate: MIN_OK_RATE });

/**
 * Counts operations before healing. Functions that were tried only afterwards, such as a final read, are counted there.
 */
export function countsToJudge<V extends Vocabulary>(history: readonly Op<V>[]): Map<string, Counts> {
  const loaded = underLoad(history);
  return new Map([...countsByF(history.slice(loaded.length)), ...countsByF(loaded)]);
}

/** Counts client events by function and type. */
function countsByF<V extends Vocabulary>(history: readonly Op<V>[]): Map<string, Counts> {
  const byF = new Map<string, { [type in OpType]: number }>();
  for (const { process, f, type } of history) {
    if (process === 'nemesis') continue;
    const counts = byF.get(f) ?? { invoke: 0, ok: 0, fail: 0, info: 0 };
    counts[type]++;
    byF.set(f, counts);
  }
  return byF;
}

interface Circumstances extends StatsOptions {
  /** Empty if the history has no final phase. */
  readonly when: string;
  readonly hasFaults: boolean;
  readonly everSucceeded: ReadonlySet<string>;
  /** The sentence about the most frequent error of these functions. */
  errorOf(fs: readonly string[]): string;
}

function statsVerdict(
  all: Counts,
  byF: ReadonlyMap<string, Counts>,
  { minOkRate, when, hasFaults, everSucceeded, errorOf }: Circumstances,
): Verdict {
  const evidence = { all, byF: Object.fromEntries(byF) };
  const unknown = (because: string): Verdict => ({ valid: 'unknown', because, evidence });
  if (all.invoke === 0) return unknown(`No operation was tried${when}.`);
  if (all.ok < all.invoke * minOkRate) {
    const advice = hasFaults
      ? 'Leave the cluster more time between faults (--nemesis-interval) or fault fewer nodes at once; if'
      : 'If';
    return unknown(
      `Only ${all.ok} of ${all.invoke} operations succeeded${when}, fewer than the ${percent(minOkRate)} that a run needs ` +
        `to show anything. ${advice} you expect so few successes, lower --min-ok-rate.${errorOf([...byF.keys()])}`,
    );
  }
  const never = [...byF].filter(
    ([f, { invoke, ok }]) => invoke > 0 && ok === 0 && (invoke >= FEW || !everSucceeded.has(f)),
  );
  if (never.length === 0) return { valid: true, evidence };
  const tried = never.map(([f, { invoke, fail, info }]) => `${f} (${invoke} tried, ${fail} failed, ${info} unknown)`);
  return unknown(`Never succeeded${when}: ${tried.join(', ')}.${errorOf(never.map(([f]) => f))}`);
}

const percent = (share: number): string => `${Number((share * 100).toPrecision(3))}%`;

function totalOf(byF: ReadonlyMap<string, Counts>): Counts {
  const sum = (type: OpType): number => [...byF.values()].reduce((total, counts) => total + counts[type], 0);
  return { invoke: sum('invoke'), ok: sum('ok'), fail: sum('fail'), info: sum('info') };
}
