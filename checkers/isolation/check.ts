/**
 * Judges the isolation of transactions: which levels held, and which anomalies prove that the others did not. Works on
 * lists (`append`), registers (`w`) and rows that are read by a condition (`add`).
 *
 * Sources: Adya, Weak Consistency (1999), for levels and cycles; Kingsbury, Alvaro, Elle (PVLDB 14(3), 2020), for the
 * inference from lists; Cerone, Gotsman, Analysing Snapshot Isolation (JACM 2018).
 */
import type { Json } from '../../harness/core/json.ts';
import type { Op } from '../../histories/op.ts';
import { intAt } from '../out-of-range.ts';
import { type CycleText, explainCycle } from './explanation.ts';
import {
  DEPENDENCIES,
  type DependencyGraph,
  nameOfCycle,
  PROCESS,
  type Question,
  REALTIME,
  RW,
  SEEN_BEFORE,
  type Step,
  WR,
  WW,
} from './graph.ts';
import type { Inferred } from './inferred.ts';
import {
  ANOMALIES,
  type AnomalyName,
  implies,
  LevelFindings,
  type LevelName,
  type Levels,
  levelNames,
  strongestOf,
  weakestViolated,
} from './levels.ts';
import { inferFromLists } from './lists.ts';
import { hasOrder, isOrder } from './order-search.ts';
import { addRealTime } from './real-time.ts';
import { inferFromRegisters } from './registers.ts';
import { inferFromSets } from './sets.ts';
import { COMMITTED, type Transactions, transactionsOf, Unjudgeable } from './transactions.ts';
import { strictPlaces, whyNoOrder } from './unseen-orders.ts';

/** An anomaly, with one example of it. */
export interface Anomaly {
  /** The name in Elle, such as `G-single-item`. */
  readonly name: AnomalyName;
  /** How many were found. Missing for cycles, of which one is searched. */
  readonly count?: number;
  readonly because: string;
  /** The transactions of the example, as indices of their invocations in the history. */
  readonly transactions: readonly number[];
  /** The dependencies of a cycle. Each one leads to the transaction at which the next one begins. */
  readonly cycle?: CycleText['steps'];
}

export interface IsolationResult {
  readonly levels: Levels;
  /** The levels that held and that no other one that held implies. */
  readonly strongest: readonly LevelName[];
  readonly anomalies: readonly Anomaly[];
  /** The number of transactions that took effect. */
  readonly committed: number;
  /** Why levels are unknown. */
  readonly unknownBecause?: string;
}

export interface IsolationOptions {
  /** The value of registers before their first write: one for all, or an object with that of each key. Default: null. */
  readonly first?: Json | undefined;
  /** Levels that are not decided within this time are unknown. */
  readonly timeLimitMs?: number | undefined;
}

const ALL = DEPENDENCIES;

/** The cycles that each level forbids, from the weakest to the strongest. */
const TESTS = [
  {
    question: { relations: WW, isSnapshot: false },
    levels: ['read-uncommitted', 'strong-session-read-uncommitted', 'strong-read-uncommitted'],
  },
  {
    question: { relations: WW | WR, isSnapshot: false },
    levels: ['read-committed', 'strong-session-read-committed', 'strong-read-committed'],
  },
  {
    question: { relations: ALL, isSnapshot: true },
    levels: ['snapshot-isolation', 'strong-session-snapshot-isolation', 'strong-snapshot-isolation'],
  },
  {
    question: { relations: ALL, isSnapshot: false },
    levels: ['serializable', 'strong-session-serializable', 'strict-serializable'],
  },
] as const satisfies readonly { readonly question: Question; readonly levels: readonly LevelName[] }[];

/** Never throws because of the history. */
export function checkTransactions(history: readonly Op[], options: IsolationOptions = {}): IsolationResult {
  const deadline = performance.now() + (options.timeLimitMs ?? Number.POSITIVE_INFINITY);
  try {
    const txns = transactionsOf(history, options.first);
    const result = judge(txns, history);
    if (txns.kind !== 'register' || performance.now() > deadline) return result;
    return BEGINNINGS.reduce((known, events) => decideByBeginning(known, history, events), result);
  } catch (error) {
    if (!(error instanceof Unjudgeable)) throw error;
    const levels = new LevelFindings().all();
    return { levels, strongest: [], anomalies: [], committed: 0, unknownBecause: error.message };
  }
}

/** Numbers of events for which the search for an order of the writes usually succeeds. */
const BEGINNINGS = [200, 2_000];

/**
 * The search for an order of the writes gives up on long histories. What their beginning rules out is ruled out for the
 * whole: later transactions cannot repair it.
 */
function decideByBeginning(result: IsolationResult, history: readonly Op[], length: number): IsolationResult {
  const unknown = levelNames.filter((level) => result.levels[level] === 'unknown');
  if (unknown.length === 0 || history.length <= length) return result;
  const events = history.slice(0, length);
  const { levels, anomalies } = judge(transactionsOf(events), events);
  // The beginning alone does not explain a read of a later write.
  if (anomalies.some(({ name }) => name === 'garbage-read')) return result;
  const ruledOut = unknown.filter((level) => levels[level] === false);
  const known = new Set(result.anomalies.map(({ name }) => name));
  return {
    ...result,
    levels: { ...result.levels, ...Object.fromEntries(ruledOut.map((level) => [level, false])) },
    anomalies: [...result.anomalies, ...anomalies.filter(({ name }) => !known.has(name))],
  };
}

const INFERENCE = {
  list: inferFromLists,
  register: inferFromRegisters,
  set: inferFromSets,
  row: inferFromSets,
} as const;

function judge(txns: Transactions, history: readonly Op[]): IsolationResult {
  const inferred = INFERENCE[txns.kind](txns);
  addSessions(inferred.graph, txns, inferred.isCommitted);
  addRealTime(inferred.graph, txns, inferred.isCommitted);
  const { findings, cycles } = new Judgement(txns, inferred, history).run();
  const levels = findings.all();
  const seen = new Set(inferred.observations.first.keys());
  const anomalies: Anomaly[] = [
    ...Array.from(inferred.observations.first.values(), ({ name, because, transactions }) => ({
      name,
      count: inferred.observations.counts.get(name) ?? 1,
      because,
      transactions: transactions.map((txn) => intAt(txns.ids, txn)),
    })),
    ...cycles
      .filter((cycle) => !seen.has(nameOfCycle(cycle) as AnomalyName))
      .map((cycle) => anomalyOf(cycle, inferred, txns)),
  ];
  const [weakest] = weakestViolated(levels);
  if (
    weakest !== undefined &&
    !anomalies.some(({ name }) => ANOMALIES[name].some((level) => implies(weakest, level)))
  ) {
    const explained = whyNoOrder(history) ?? { because: 'The writes fit into no order.', transactions: [] };
    anomalies.push({ name: WITHOUT_CYCLE[weakest] ?? 'G2-item', ...explained });
  }
  const committed = inferred.isCommitted.reduce((sum, one) => sum + one, 0);
  return { levels, strongest: strongestOf(levels), anomalies, committed };
}

function anomalyOf(cycle: readonly Step[], inferred: Inferred, txns: Transactions): Anomaly {
  const { because, transactions, steps } = explainCycle(cycle, inferred, txns);
  return {
    name: nameOfCycle(cycle) as AnomalyName,
    because,
    transactions: transactions.map((txn) => intAt(txns.ids, txn)),
    cycle: steps,
  };
}

/** The name of an anomaly whose cycle depends on the order of writes, by the weakest level that it rules out. */
const WITHOUT_CYCLE: { readonly [level in LevelName]?: AnomalyName } = {
  'snapshot-isolation': 'G-nonadjacent-item',
  'strong-session-snapshot-isolation': 'G-nonadjacent-item-process',
  'strong-snapshot-isolation': 'G-nonadjacent-item-realtime',
  'strong-session-serializable': 'G2-item-process',
  'strict-serializable': 'G2-item-realtime',
};

class Judgement {
  readonly #txns: Transactions;
  readonly #inferred: Inferred;
  readonly #history: readonly Op[];
  readonly #findings = new LevelFindings();
  readonly #cycles = new Map<string, readonly Step[]>();

  constructor(txns: Transactions, inferred: Inferred, history: readonly Op[]) {
    this.#txns = txns;
    this.#inferred = inferred;
    this.#history = history;
  }

  run(): { readonly findings: LevelFindings; readonly cycles: readonly (readonly Step[])[] } {
    for (const name of this.#inferred.observations.first.keys()) this.#ruleOutBy(name);
    const strongest = { relations: ALL | PROCESS | REALTIME, isSnapshot: false };
    const isOpen = this.#findings.of('strict-serializable') !== false;
    if (isOpen && this.#isStrict(strongest)) this.#findings.holds('strict-serializable');
    else for (const { question, levels } of TESTS) this.#test(question, levels);
    this.#testBetween();
    return { findings: this.#findings, cycles: [...this.#cycles.values()] };
  }

  #isStrict(strongest: Question): boolean {
    if (this.#txns.kind !== 'register') return this.#inferred.graph.isAcyclic(strongest);
    const places = strictPlaces(this.#history, this.#txns);
    return places !== undefined && isOrder(this.#inferred, strongest, places);
  }

  /** Tests a level, and its forms with sessions and with real time. */
  #test(question: Question, levels: readonly LevelName[]): void {
    const { graph } = this.#inferred;
    const relations = [0, PROCESS, PROCESS | REALTIME];
    for (const [at, level] of levels.entries()) {
      const asked = { ...question, relations: question.relations | (relations[at] ?? 0) };
      const cycle = graph.cycle(asked);
      if (cycle !== undefined) {
        this.#found(cycle);
        this.#findings.ruleOut(level);
        return;
      }
      if (this.#findings.of(level) === false) continue;
      // Any order of writes that follows the other dependencies closes no cycle without rw edges.
      const result = (asked.relations & RW) === 0 ? true : this.#hasOrder(asked);
      if (result === true) this.#hold(level);
      else if (result === false) this.#findings.ruleOut(level);
    }
  }

  /** The levels between read committed and snapshot isolation, and repeatable read. */
  #testBetween(): void {
    const { graph, open } = this.#inferred;
    const isOpen = (level: LevelName): boolean => this.#findings.of(level) === 'unknown';
    if (this.#findings.of('read-committed') === true) {
      if (isOpen('cursor-stability')) this.#hold('cursor-stability');
      if (isOpen('read-atomic')) {
        const isPossible = graph.isAcyclic({ relations: WW | WR | SEEN_BEFORE, isSnapshot: false });
        if (isPossible) this.#hold('read-atomic');
        else this.#findings.ruleOut('read-atomic');
      }
    }
    if (isOpen('repeatable-read')) {
      const { kind } = this.#txns;
      if (kind === 'set') this.#hold('repeatable-read');
      // It allows what reads by a condition have missed, but not what reads by a key have. Rows are read in both ways.
      else if (kind !== 'row' && this.#findings.of('serializable') === false) this.#findings.ruleOut('repeatable-read');
    }
    if (isOpen('parallel-snapshot-isolation') && this.#findings.of('read-atomic') === true) {
      const single = graph.cycleWithOneRw();
      if (single !== undefined && single !== 'unknown') {
        this.#found(single);
        this.#findings.ruleOut('parallel-snapshot-isolation');
      } else if (single === undefined && open.length === 0) this.#hold('parallel-snapshot-isolation');
    }
  }

  #hasOrder(question: Question): boolean | 'unknown' {
    // Appends that nobody read can follow any order of their transactions.
    const isFree = this.#txns.kind !== 'register' && !question.isSnapshot;
    return isFree ? this.#inferred.graph.isAcyclic(question) : hasOrder(this.#inferred, this.#txns, question);
  }

  #hold(level: LevelName): void {
    if (this.#findings.of(level) !== false) this.#findings.holds(level);
  }

  #found(cycle: readonly Step[]): void {
    const name = nameOfCycle(cycle);
    const known = this.#cycles.get(name);
    if (known === undefined || known.length > cycle.length) this.#cycles.set(name, cycle);
    this.#ruleOutBy(name as AnomalyName);
  }

  #ruleOutBy(name: AnomalyName): void {
    for (const level of ANOMALIES[name]) this.#findings.ruleOut(level);
  }
}

/** Each transaction comes after the one before it in its session. Nothing comes after an unknown outcome. */
function addSessions(graph: DependencyGraph, txns: Transactions, isCommitted: Uint8Array): void {
  const last = new Map<number, number>();
  for (let txn = 0; txn < txns.count; txn++) {
    if (isCommitted[txn] !== 1) continue;
    const process = intAt(txns.processes, txn);
    const before = last.get(process);
    if (before !== undefined) graph.add(before, txn, PROCESS);
    if (txns.outcomes[txn] === COMMITTED) last.set(process, txn);
  }
}
