/** Decides all isolation levels of a history with as few searches as possible, and collects an anomaly against each. */
import type { Analysis } from './analysis.ts';
import { Budget, stepsOfSearch, unlessGivenUp } from './budget.ts';
import { explainCycle } from './explanation.ts';
import { nameOfCycle, type Step } from './graph.ts';
import { ANOMALIES, type AnomalyName, implies, LevelFindings, type LevelName, type Levels } from './levels.ts';
import { withoutDetours } from './real-time.ts';
import { explainRefutation, type Finding } from './refutation.ts';
import { levelOf, type Rule, rulesOut, type Shape, STRICT, timings } from './rules.ts';

export interface Judged {
  readonly levels: Levels;
  readonly findings: readonly Finding[];
}

const withTimings = (shape: Shape): readonly Rule[] => timings.map((timing) => ({ shape, timing }));

/** From the strongest to the weakest. A stronger rule leaves fewer orders to search, and proves the weaker ones. */
const STRONG = timings.toReversed().flatMap((timing): readonly Rule[] => [
  { shape: 'serial', timing },
  { shape: 'snapshot', timing },
]);
const BETWEEN = (['atomic', 'cursor', 'single'] as const).map((shape): Rule => ({ shape, timing: 'none' }));
const WEAK = [...withTimings('writes'), ...withTimings('reads')];

/** The share of the steps for a level that does not settle the one that was asked for. */
const SHARE_OF_OTHERS = 0.1;
/** An explanation may take so long after the time limit, because the verdict needs one. */
const GRACE_MS = 250;

/**
 * `asked` is the level that matters. Its search ends only at the deadline if there is one, and those of the others end
 * sooner.
 */
export function judge(analysis: Analysis, asked: LevelName | undefined, deadlineMs: number): Judged {
  return new Judgement(analysis, asked, deadlineMs).run();
}

class Judgement {
  readonly #analysis: Analysis;
  readonly #asked: LevelName | undefined;
  readonly #deadlineMs: number;
  readonly #levels = new LevelFindings();
  readonly #cycles = new Map<AnomalyName, readonly Step[]>();
  readonly #explained: Finding[] = [];
  /** The proofs against rules that were searched, and that nothing explains yet. */
  readonly #refuted = new Map<Rule, readonly number[]>();

  constructor(analysis: Analysis, asked: LevelName | undefined, deadlineMs: number) {
    this.#analysis = analysis;
    this.#asked = asked;
    this.#deadlineMs = deadlineMs;
  }

  run(): Judged {
    this.#ruleOutByObservations();
    for (const rule of WEAK) if (levelOf(rule) === this.#asked) this.#decide(rule);
    // Most histories are strictly serializable, and then nothing else is needed.
    this.#decide(STRICT);
    if (this.#levels.of('strict-serializable') !== true) {
      for (const rules of [WEAK, withTimings('snapshot'), withTimings('serial')]) this.#findCycles(rules);
      for (const rule of [...WEAK.toReversed(), ...STRONG.slice(1)]) this.#decide(rule);
      this.#explainRefuted();
      this.#decideBetween();
      this.#explainRefuted();
      this.#decideRepeatableRead();
    }
    return { levels: this.#levels.all(), findings: this.#findings() };
  }

  /** Finds a cycle against the first rule of each shape that has one. It rules out the later ones. */
  #findCycles(rules: readonly Rule[]): void {
    const broken = new Set<Shape>();
    for (const rule of rules) {
      if (broken.has(rule.shape)) continue;
      const cycle = unlessGivenUp(() => this.#analysis.cycleAgainst(rule, this.#budgetOf(rule)));
      if (cycle === undefined) continue;
      broken.add(rule.shape);
      const name = nameOfCycle(cycle) as AnomalyName;
      if (cycle.length < (this.#cycles.get(name)?.length ?? Number.POSITIVE_INFINITY)) this.#cycles.set(name, cycle);
      this.#ruleOutBy(name);
    }
  }

  #decideBetween(): void {
    for (const rule of BETWEEN) {
      // An explanation of a stronger level may have ruled out read atomic, but a fractured read is the simpler one.
      if (this.#levels.of(levelOf(rule)) === true) continue;
      const observed = unlessGivenUp(() => [this.#analysis.observationAgainst(rule, this.#budgetOf(rule))]);
      this.#ruleOutByObservations();
      if (observed === undefined || !this.#isOpen(rule)) continue;
      this.#findCycles([rule]);
      this.#decide(rule);
    }
  }

  /** It allows what reads by a condition have missed, but not what reads by a key have. Rows are read in both ways. */
  #decideRepeatableRead(): void {
    const { kind } = this.#analysis.txns;
    if (kind === 'set' && this.#levels.of('read-atomic') === true) this.#levels.holds('repeatable-read');
  }

  #isOpen(rule: Rule): boolean {
    return this.#levels.of(levelOf(rule)) === 'unknown';
  }

  #decide(rule: Rule): void {
    if (!this.#isOpen(rule)) return;
    const decision = unlessGivenUp(() => this.#analysis.decide(rule, this.#budgetOf(rule)));
    if (decision === undefined) return;
    if (decision.holds) this.#levels.holds(levelOf(rule));
    else {
      this.#levels.ruleOut(levelOf(rule));
      this.#refuted.set(rule, decision.proof());
    }
  }

  #budgetOf(rule: Rule): Budget {
    const [level, asked] = [levelOf(rule), this.#asked === 'repeatable-read' ? 'serializable' : this.#asked];
    const steps = stepsOfSearch(this.#analysis.inferred.graph.size);
    if (level === asked && Number.isFinite(this.#deadlineMs)) return new Budget(undefined, this.#deadlineMs);
    const isNeeded = asked === undefined || (this.#levels.of(asked) === 'unknown' && implies(level, asked));
    // The search for parallel snapshot isolation is slow, and seldom succeeds if it does not succeed soon.
    const isFull = rule.shape === 'single' ? level === asked : isNeeded;
    return new Budget(isFull ? steps : SHARE_OF_OTHERS * steps, this.#deadlineMs);
  }

  /** Begins with the weakest rules, because their anomalies also explain the stronger ones. */
  #explainRefuted(): void {
    const levelsBelow = (rule: Rule): number =>
      [...this.#refuted.keys()].filter((other) => implies(levelOf(rule), levelOf(other))).length;
    for (const [rule, proof] of [...this.#refuted].sort(([a], [b]) => levelsBelow(a) - levelsBelow(b))) {
      if (this.#names().some((name) => rulesOut(name, levelOf(rule)))) continue;
      const limit = new Budget(undefined, this.#deadlineMs + GRACE_MS);
      // The time limit may have ended the search for cycles.
      const cycle = rule.shape === 'single' ? undefined : this.#analysis.cycleAgainst(rule, new Budget());
      const finding =
        cycle === undefined ? explainRefutation(this.#analysis, rule, proof, limit) : this.#findingOf(cycle);
      this.#explained.push(finding);
      this.#ruleOutBy(finding.name);
    }
    this.#refuted.clear();
  }

  #names(): readonly AnomalyName[] {
    const observed = this.#analysis.inferred.observations.first.keys();
    return [...observed, ...this.#cycles.keys(), ...this.#explained.map(({ name }) => name)];
  }

  #findingOf(cycle: readonly Step[]): Finding {
    const { inferred, txns } = this.#analysis;
    return { name: nameOfCycle(cycle) as AnomalyName, ...explainCycle(withoutDetours(cycle, txns), inferred, txns) };
  }

  /** One for each name. */
  #findings(): readonly Finding[] {
    const all = [
      ...this.#analysis.inferred.observations.first.values(),
      ...Array.from(this.#cycles.values(), (cycle) => this.#findingOf(cycle)),
      ...this.#explained,
    ];
    return all.filter(({ name }, at) => all.findIndex((other) => other.name === name) === at);
  }

  #ruleOutByObservations(): void {
    for (const name of this.#analysis.inferred.observations.first.keys()) this.#ruleOutBy(name);
  }

  #ruleOutBy(name: AnomalyName): void {
    for (const level of ANOMALIES[name]) this.#levels.ruleOut(level);
  }
}
