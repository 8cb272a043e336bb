/** Infers the dependencies of transactions, and decides whether they keep a rule. It explains nothing. */
import { intAt, outOfRange } from '../out-of-range.ts';
import { type Budget, GivenUp } from './budget.ts';
import { transactionsOfStep } from './explanation.ts';
import type { Step } from './graph.ts';
import { type AmbiguousRead, FIRST_VALUE, type Inferred, type Observation } from './inferred.ts';
import { inferFromLists } from './lists.ts';
import { type Decision, searchOrder } from './order/search.ts';
import { addRealTime, addSessions } from './real-time.ts';
import { inferFromRegisters, type Reading } from './registers.ts';
import { levelOf, questionOf, type Rule, rulesOut } from './rules.ts';
import { inferFromSets } from './sets.ts';
import { COMMITTED, type Transactions } from './transactions.ts';

const INFERENCE = { list: inferFromLists, register: inferFromRegisters, set: inferFromSets, row: inferFromSets };

/** If ambiguous reads can be explained in more ways than this, the weak levels try only two of them. */
const MOST_READINGS = 256;

export class Analysis {
  readonly txns: Transactions;
  readonly inferred: Inferred;
  #hasFracturedReads = false;

  /** Throws Unjudgeable or GivenUp. */
  constructor(txns: Transactions, budget: Budget, reading?: Reading) {
    this.txns = txns;
    this.inferred = INFERENCE[txns.kind](txns, budget, reading);
    addSessions(this.inferred.graph, txns, this.inferred.isCommitted);
    addRealTime(this.inferred.graph, txns, this.inferred.isCommitted);
  }

  /** Throws GivenUp. */
  decide(rule: Rule, budget: Budget): Decision {
    const decision = this.#decideCertainReads(rule, budget);
    // The search for the strong levels chooses among the writes itself, and dirty writes need no read to be explained.
    const isComplete = this.inferred.ambiguous.length === 0 || ['writes', 'snapshot', 'serial'].includes(rule.shape);
    return !decision.holds || isComplete ? decision : this.#decideEachReading(rule, budget);
  }

  /** An anomaly that breaks the rule and that the reads show directly. Throws GivenUp. */
  observationAgainst(rule: Rule, budget: Budget): Observation | undefined {
    if (rule.shape === 'atomic' && !this.#hasFracturedReads) {
      this.inferred.findFracturedReads(budget);
      this.#hasFracturedReads = true;
    }
    return [...this.inferred.observations.first.values()].find(({ name }) => rulesOut(name, levelOf(rule)));
  }

  /** A cycle that breaks the rule in every order of the writes. Throws GivenUp. */
  cycleAgainst(rule: Rule, budget: Budget): readonly Step[] | undefined {
    const { graph } = this.inferred;
    const question = questionOf(rule);
    budget.spend(10 * graph.size);
    const cycle = graph.cycle(question);
    return cycle === undefined && rule.shape === 'single' ? graph.cycleWithOneRw(question.relations, budget) : cycle;
  }

  /** The writes that a read can have seen. */
  sourcesOf({ reader, sources }: AmbiguousRead): readonly number[] {
    return [...sources].filter((write) => write === FIRST_VALUE || this.inferred.writes.txnOf(write) !== reader);
  }

  /** Takes each ambiguous read to have seen the last write of its value that had returned before the read did. */
  likelyReading(budget: Budget): Reading {
    const { returns, calls, outcomes } = this.txns;
    const timeOf = (write: number): number => {
      const writer = write === FIRST_VALUE ? undefined : this.inferred.writes.txnOf(write);
      return writer === undefined ? -1 : intAt(outcomes[writer] === COMMITTED ? returns : calls, writer);
    };
    return this.inferred.ambiguous.map((read) => {
      budget.spend(20 * read.sources.size);
      const sources = this.sourcesOf(read).toSorted((a, b) => timeOf(a) - timeOf(b));
      return sources.findLast((write) => timeOf(write) < intAt(returns, read.reader)) ?? sources[0] ?? outOfRange();
    });
  }

  #decideCertainReads(rule: Rule, budget: Budget): Decision {
    const observation = this.observationAgainst(rule, budget);
    if (observation !== undefined) return { holds: false, proof: () => observation.transactions };
    const { graph, open } = this.inferred;
    const question = questionOf(rule);
    // Any order of the writes that follows the known edges will do, unless a write can close a cycle with an rw edge.
    const isFree =
      ['writes', 'reads', 'atomic'].includes(rule.shape) || (rule.shape === 'serial' && this.txns.kind === 'list');
    if (rule.shape === 'single' || (!isFree && open.length > 0))
      return searchOrder(this.txns, this.inferred, rule, budget);
    budget.spend(10 * graph.size);
    const places = graph.places(question);
    if (places !== undefined) return { holds: true, places: () => places };
    const proof = (): readonly number[] =>
      (graph.cycle(question) ?? outOfRange()).flatMap((step) => transactionsOfStep(step, this.inferred));
    return { holds: false, proof };
  }

  #decideEachReading(rule: Rule, budget: Budget): Decision {
    const { ambiguous } = this.inferred;
    const isFew = ambiguous.reduce((ways, { sources }) => ways * sources.size, 1) <= MOST_READINGS;
    const earliest = ambiguous.map(({ reader, sources }) => {
      const [first = outOfRange(), second = outOfRange()] = sources;
      return first !== FIRST_VALUE && this.inferred.writes.txnOf(first) === reader ? second : first;
    });
    const readings = isFew
      ? combinations(ambiguous.map((read) => this.sourcesOf(read)))
      : [earliest, this.likelyReading(budget)];
    const proof = new Set(ambiguous.map(({ reader }) => reader));
    for (const reading of readings) {
      const decision = new Analysis(this.txns, budget, reading).decide(rule, budget);
      if (decision.holds) return decision;
      if (isFew) for (const txn of decision.proof()) proof.add(txn);
    }
    if (!isFew) throw new GivenUp();
    return { holds: false, proof: () => [...proof] };
  }
}

const combinations = (choices: readonly (readonly number[])[]): readonly Reading[] =>
  choices.reduce<readonly Reading[]>((all, own) => all.flatMap((before) => own.map((one) => [...before, one])), [[]]);
