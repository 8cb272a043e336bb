/**
 * Explains a violation that no cycle of known dependencies shows, because it depends on the order of writes. It removes
 * transactions from the proof of the search as long as the rest breaks the rule, names the anomaly after the weakest rule
 * that they break, and shows the cycle in the order of writes that comes closest to keeping that rule.
 */
import type { Key } from '../../histories/vocabularies.ts';
import { outOfRange } from '../out-of-range.ts';
import { Analysis } from './analysis.ts';
import { type Budget, unlessGivenUp } from './budget.ts';
import { type Excerpt, excerptOf } from './excerpt.ts';
import { type CycleText, explainCycle, reasonOf, transactionsOfStep, VERBS } from './explanation.ts';
import { REALTIME, RW, type Step, WW } from './graph.ts';
import { FIRST_VALUE, type Version } from './inferred.ts';
import type { AnomalyName } from './levels.ts';
import { withOrder } from './order/search.ts';
import { anomalyOf, includedIn, levelOf, questionOf, type Rule, type Shape } from './rules.ts';
import { listed, nameOf, valueText } from './words.ts';

/** An anomaly whose transactions are identified by their positions. */
export interface Finding {
  readonly name: AnomalyName;
  readonly because: string;
  readonly transactions: readonly number[];
  /** The keys that matter. Missing: all that several of the transactions use. */
  readonly keys?: readonly Key[] | undefined;
  readonly steps?: CycleText['steps'];
}

type Text = Omit<Finding, 'name'>;

/** The steps for each of the three parts: two reductions, and the text. About half a second. */
const MOST_STEPS = 50_000_000;

/** `proof` is from the decision that the rule does not hold. */
export function explainRefutation(analysis: Analysis, rule: Rule, proof: readonly number[], limit: Budget): Finding {
  const { seenBy } = analysis.inferred;
  const withReaders = [...new Set(proof.flatMap((txn) => [txn, seenBy.get(txn) ?? txn]))].sort((a, b) => a - b);
  let shown = reduced(analysis, rule, withReaders, limit.withSteps(MOST_STEPS));
  const explained = unlessGivenUp((): Finding => {
    const budget = limit.withSteps(MOST_STEPS);
    const small = new Analysis(excerptOf(analysis, shown).txns, budget);
    const weakest = includedIn(rule).find((weaker) => !small.decide(weaker, budget).holds);
    if (weakest === undefined) throw new Error(`the proof against ${levelOf(rule)} does not break it`);
    if (anomalyOf(weakest) !== anomalyOf(rule)) shown = reduced(analysis, weakest, shown, limit.withSteps(MOST_STEPS));
    const excerpt = excerptOf(analysis, shown);
    const text = textOfExcerpt(excerpt, weakest, budget);
    const mentioned = text.transactions.map((txn) => excerpt.origins[txn] ?? outOfRange());
    return { ...text, keys: undefined, name: anomalyOf(weakest), transactions: [...new Set([...shown, ...mentioned])] };
  });
  const because = `No order of the writes of these ${shown.length} transactions explains their reads at ${levelOf(rule)}.`;
  return explained ?? { name: anomalyOf(rule), because, transactions: shown };
}

/** Removes halves, then quarters and so on, and at last single transactions. */
function reduced(analysis: Analysis, rule: Rule, proof: readonly number[], budget: Budget): readonly number[] {
  let kept = proof;
  unlessGivenUp(() => {
    for (let size = Math.max(1, proof.length >> 1); size > 0; size >>= 1) {
      for (let end = kept.length; end > 0; end -= size) {
        const rest = kept.toSpliced(Math.max(0, end - size), Math.min(size, end));
        const { txns } = excerptOf(analysis, rest);
        budget.spend(5_000 + 200 * txns.count);
        if (!new Analysis(txns, budget).decide(rule, budget).holds) kept = rest;
      }
    }
  });
  return kept;
}

function textOfExcerpt({ txns }: Excerpt, rule: Rule, budget: Budget): Text {
  const open = new Analysis(txns, budget);
  const { ambiguous, writes } = open.inferred;
  if (ambiguous.length === 0) return textOf(open, rule, budget);
  const reading = open.likelyReading(budget);
  const text = textOf(new Analysis(txns, budget, reading), rule, budget);
  const seen = ambiguous.map((read, at) => {
    const write = reading[at] ?? outOfRange();
    const source = write === FIRST_VALUE ? 'the first value' : `${nameOf(txns, writes.txnOf(write))}'s write`;
    return `${nameOf(txns, read.reader)} saw ${source} in key ${valueText(writes.keys[read.key] ?? null)}`;
  });
  const supposed = `This supposes that ${listed(seen)}. No other write of the same value explains the reads either.`;
  return { ...text, because: `${text.because} ${supposed}` };
}

/** The next weaker shape. An order that it allows has only cycles of the kind that gives the anomaly its name. */
const WEAKER: { readonly [shape in Shape]?: Shape } = { serial: 'snapshot', snapshot: 'single', single: 'cursor' };

function textOf(analysis: Analysis, rule: Rule, budget: Budget): Text {
  const { txns, inferred } = analysis;
  const observation = analysis.observationAgainst(rule, budget);
  if (observation !== undefined) return observation;
  const known = analysis.cycleAgainst(rule, budget);
  if (known !== undefined) return explainCycle(known, inferred, txns);
  const nearly = analysis.decide({ ...rule, shape: WEAKER[rule.shape] ?? 'reads' }, budget);
  const places = nearly.holds ? nearly.places() : inferred.graph.places(questionOf({ ...rule, shape: 'reads' }));
  const { graph, before } = withOrder(inferred, places ?? outOfRange());
  if (rule.shape === 'cursor') return lostUpdateText(analysis, rule, before);
  const question = questionOf(rule);
  const found = rule.shape === 'single' ? graph.cycleWithOneRw(question.relations, budget) : graph.cycle(question);
  const cycle = found ?? outOfRange();
  const text = explainCycle(cycle, inferred, txns);
  const supposed = new Set(cycle.filter(({ isSupposed }) => isSupposed).map(({ write }) => write));
  const orders = Array.from(supposed, (write) =>
    orderOf(analysis, rule, (before.get(write) ?? outOfRange()).write, write),
  );
  const explained = withOrders(analysis, text, orders);
  return { ...explained, because: staleText(analysis, cycle, orders) ?? explained.because };
}

/** Shows a write that comes between the read and the write of another transaction in this order. */
function lostUpdateText(analysis: Analysis, rule: Rule, before: ReadonlyMap<number, Version>): Text {
  const { txns, inferred } = analysis;
  const { writes } = inferred;
  const updates = inferred.open.flatMap(({ chains, isFirstKnown }) =>
    chains.flatMap((chain, number) =>
      chain.map((own, at) => ({ own, read: chain[at - 1] })).slice(isFirstKnown && number === 0 ? 0 : 1),
    ),
  );
  const { own, read } = updates.find((update) => before.get(update.own.write) !== update.read) ?? outOfRange();
  const between = before.get(own.write) ?? outOfRange();
  const [noun, verb] = VERBS[txns.kind];
  const [value, other] = [own, between].map(({ write }) => valueText(writes.values[write] ?? null));
  const update = `${nameOf(txns, own.writer)} read ${writes.keyText(own.write)} and then ${verb} ${value} to it`;
  const because = `${update}, but ${nameOf(txns, between.writer)}'s ${noun} of ${other} came between.`;
  const orders = [orderOf(analysis, rule, between.write, own.write)];
  if (read !== undefined) orders.unshift(orderOf(analysis, rule, read.write, between.write));
  return withOrders(analysis, { because, transactions: [own.writer] }, orders);
}

/** An order of two writes to a key on which an explanation depends. */
interface WriteOrder {
  readonly first: number;
  readonly second: number;
  /** The dependencies that lead from the first writer to the second. Undefined if there are none. */
  readonly reasons: readonly Step[] | undefined;
}

function orderOf({ inferred }: Analysis, rule: Rule, first: number, second: number): WriteOrder {
  const question = questionOf({ ...rule, shape: 'reads' });
  const reversed = inferred.graph.copy();
  reversed.add(inferred.writes.txnOf(second), inferred.writes.txnOf(first), WW);
  const cycle = reversed.cycle(question);
  const at = cycle?.findIndex(({ isSupposed }) => isSupposed) ?? 0;
  return { first, second, reasons: cycle && [...cycle.slice(at + 1), ...cycle.slice(0, at)] };
}

/** The most common violation: a read of a value that had been replaced before. */
function staleText(
  { txns, inferred: { writes } }: Analysis,
  cycle: readonly Step[],
  orders: readonly WriteOrder[],
): string | undefined {
  const [{ first, second, reasons } = outOfRange()] = orders;
  const missed = cycle.find(({ relation }) => relation === RW);
  const isLate = cycle.length === 2 && cycle.some(({ relation }) => relation === REALTIME);
  if (missed === undefined || !isLate || reasons === undefined) return undefined;
  const [reader, writer] = [nameOf(txns, missed.from), nameOf(txns, missed.to)];
  const [old, next] = [first, second].map((write) => valueText(writes.values[write] ?? null));
  return `${reader} read ${writes.keyText(second)} as ${old} although ${writer} had replaced that with ${next} before ${reader} began.`;
}

/** Puts the orders of writes on which a text depends before it. */
function withOrders({ txns, inferred }: Analysis, text: Text, orders: readonly WriteOrder[]): Text {
  const { writes } = inferred;
  const verb = txns.kind === 'register' ? 'wrote' : `${VERBS[txns.kind][1]} to`;
  const sentences = orders.map(({ first, second, reasons }) => {
    const [one, other] = [first, second].map((write) => nameOf(txns, writes.txnOf(write)));
    const key = writes.keyText(first);
    if (reasons === undefined) return `${one} and ${other} both ${verb} ${key}. Suppose that ${one} was first.`;
    return `${one} ${verb} ${key} before ${other}, because ${listed(reasons.map((step) => reasonOf(step, inferred, txns)))}.`;
  });
  const isSupposed = orders.some(({ reasons }) => reasons === undefined);
  const mentioned = orders.flatMap(({ first, second, reasons = [] }) => [
    writes.txnOf(first),
    writes.txnOf(second),
    ...reasons.flatMap((step) => transactionsOfStep(step, inferred)),
  ]);
  return {
    ...text,
    because: [...sentences, text.because, ...(isSupposed ? ['Every other order of the writes fails too.'] : [])].join(
      ' ',
    ),
    transactions: [...text.transactions, ...mentioned],
  };
}
