/**
 * Searches an order of the nodes of a graph that meets requirements of the form "a before b, or c before d". It repairs
 * the current order one requirement at a time, and learns a clause from each cycle, as SAT solvers do (Bayless et al.: SAT
 * modulo monotonic theories, AAAI 2015). Requirements are asked for only when the order violates them, so the many pairs
 * of writes that are far apart cost nothing.
 */
import { intAt, outOfRange } from '../../out-of-range.ts';
import type { Budget } from '../budget.ts';
import type { OrderedGraph } from './ordered-graph.ts';

export interface Requirement {
  /** In at least one of these pairs, the first node must come before the second. */
  readonly pairs: readonly (readonly [before: number, after: number])[];
  /** The transactions that make it necessary. */
  transactions(): Iterable<number>;
}

/** The edges and requirements that contradict each other. */
export interface Contradiction {
  readonly edges: readonly number[];
  readonly requirements: readonly Requirement[];
}

/** A literal says that one node comes before another. `literal ^ 1` is the opposite, and `literal >> 1` their variable. */
interface Clause {
  /** One of them holds. The first two of a learned clause are watched. */
  readonly literals: number[];
  /** What it follows from. */
  readonly parents?: readonly Clause[];
  readonly edges?: readonly number[];
  readonly requirement?: Requirement;
}

interface Assignment {
  readonly literal: number;
  /** The number of decisions up to this one. */
  readonly level: number;
  /** Undefined for a decision. */
  readonly reason: Clause | undefined;
}

/**
 * Leaves the graph in an order for which `violated` returns nothing, or returns why there is no such order. The graph
 * must be sorted. Throws GivenUp.
 */
export function solve(
  graph: OrderedGraph,
  violated: () => readonly Requirement[],
  budget: Budget,
): Contradiction | undefined {
  const solver = new Solver(graph, budget);
  for (let open = violated(); open.length > 0; open = violated()) {
    for (const requirement of open) {
      const impossible = solver.meet(requirement);
      if (impossible !== undefined) return contradictionOf(impossible);
    }
  }
  return undefined;
}

function contradictionOf(empty: Clause): Contradiction {
  const used = new Set([empty]);
  for (const { parents = [] } of used) for (const parent of parents) used.add(parent);
  return {
    edges: [...used].flatMap(({ edges = [] }) => edges),
    requirements: [...used].flatMap(({ requirement }) => requirement ?? []),
  };
}

class Solver {
  readonly #graph: OrderedGraph;
  readonly #budget: Budget;
  /** The number of edges that were given. Each later edge is the literal at the same position of the trail. */
  readonly #given: number;
  readonly #variables = new Map<number, number>();
  /** For each literal the node that comes first, and the clauses that watch it. */
  readonly #firstNodes: number[] = [];
  readonly #watchers: (Clause[] | undefined)[] = [];
  readonly #assignments: (Assignment | undefined)[] = [];
  readonly #trail: Assignment[] = [];
  #level = 0;

  constructor(graph: OrderedGraph, budget: Budget) {
    this.#graph = graph;
    this.#budget = budget;
    this.#given = graph.size;
  }

  /** Changes the order until it meets the requirement. Returns the empty clause if no order is left. */
  meet(requirement: Requirement): Clause | undefined {
    const { pairs } = requirement;
    while (!pairs.some(([before, after]) => this.#graph.isBefore(before, after))) {
      this.#budget.spend(100 + 20 * pairs.length);
      const open = pairs.filter(
        (pair) => this.#assignments[this.#variables.get(this.#nameOf(pair)) ?? -1] === undefined,
      );
      const clause = (): Clause => ({ literals: pairs.map((pair) => this.#literalOf(pair)), requirement });
      if (open.length > 1) this.#level++;
      if (open.length > 0) this.#assign(this.#literalOf(this.#nearest(open)), open.length > 1 ? undefined : clause());
      let conflict = open.length === 0 ? clause() : this.#propagate();
      while (conflict !== undefined) {
        const learned = this.#analyze(conflict);
        if (learned.literals.length === 0) return learned;
        this.#learn(learned);
        conflict = this.#propagate();
      }
    }
    return undefined;
  }

  /** The pair that needs the smallest change of the order. */
  #nearest(pairs: Requirement['pairs']): readonly [number, number] {
    const { places } = this.#graph;
    const distance = ([before, after]: readonly [number, number]): number =>
      intAt(places, before) - intAt(places, after);
    return pairs.reduce((best, pair) => (distance(pair) < distance(best) ? pair : best));
  }

  #nameOf([one, other]: readonly [number, number]): number {
    return Math.min(one, other) * this.#graph.nodes + Math.max(one, other);
  }

  #literalOf(pair: readonly [before: number, after: number]): number {
    let variable = this.#variables.get(this.#nameOf(pair));
    if (variable === undefined) {
      variable = this.#assignments.push(undefined) - 1;
      this.#variables.set(this.#nameOf(pair), variable);
      this.#firstNodes.push(...pair);
      this.#watchers.push(undefined, undefined);
    }
    return this.#firstNodes[2 * variable] === pair[0] ? 2 * variable : 2 * variable + 1;
  }

  #isTrue(literal: number): boolean {
    return this.#assignments[literal >> 1]?.literal === literal;
  }

  #assignmentOf(literal: number): Assignment {
    return this.#assignments[literal >> 1] ?? outOfRange();
  }

  #assign(literal: number, because: Clause | undefined): void {
    let reason = because;
    // What holds without a decision is left out of learned clauses, so it gets a proof of its own.
    if (this.#level === 0 && because !== undefined) {
      const others = because.literals.filter((other) => other !== literal);
      const parents = others.map((other) => this.#assignmentOf(other).reason ?? outOfRange());
      reason = { literals: [literal], parents: [because, ...parents] };
    }
    const assignment = { literal, level: this.#level, reason };
    this.#assignments[literal >> 1] = assignment;
    this.#trail.push(assignment);
  }

  /** Adds the edges of new assignments, and what the learned clauses conclude. Returns a clause that has become false. */
  #propagate(): Clause | undefined {
    const graph = this.#graph;
    while (graph.size - this.#given < this.#trail.length) {
      const { literal } = this.#trail[graph.size - this.#given] ?? outOfRange();
      const before = this.#firstNodes[literal] ?? outOfRange();
      const after = this.#firstNodes[literal ^ 1] ?? outOfRange();
      if (!graph.insert(before, after)) {
        const path = graph.path(after, before, { costly: this.#given });
        this.#budget.spend(50 * path.length);
        const assumed = path.filter((edge) => edge >= this.#given);
        const literals = assumed.map((edge) => (this.#trail[edge - this.#given] ?? outOfRange()).literal ^ 1);
        return { literals: [literal ^ 1, ...literals], edges: path.filter((edge) => edge < this.#given) };
      }
      const conflict = this.#visitWatchers(literal ^ 1);
      if (conflict !== undefined) return conflict;
    }
    return undefined;
  }

  #visitWatchers(refuted: number): Clause | undefined {
    const watchers = this.#watchers[refuted];
    if (watchers === undefined) return undefined;
    let conflict: Clause | undefined;
    this.#watchers[refuted] = watchers.filter((clause) => {
      const { literals } = clause;
      this.#budget.spend(5 + literals.length);
      const other = (literals[0] === refuted ? literals[1] : literals[0]) ?? outOfRange();
      if (conflict !== undefined || this.#isTrue(other)) return true;
      const at = literals.findIndex((literal, position) => position > 1 && !this.#isTrue(literal ^ 1));
      if (at !== -1) {
        const next = literals[at] ?? outOfRange();
        [literals[0], literals[1], literals[at]] = [other, next, refuted];
        this.#watch(next, clause);
        return false;
      }
      if (this.#isTrue(other ^ 1)) conflict = clause;
      else this.#assign(other, clause);
      return true;
    });
    return conflict;
  }

  #watch(literal: number, clause: Clause): void {
    const watchers = this.#watchers[literal] ?? [];
    watchers.push(clause);
    this.#watchers[literal] = watchers;
  }

  /** Resolves a false clause until only one of its literals depends on the last decision. That one comes first. */
  #analyze(conflict: Clause): Clause {
    const level = conflict.literals.reduce((last, literal) => Math.max(last, this.#assignmentOf(literal).level), 0);
    const seen = new Set<Assignment>();
    const earlier: Assignment[] = [];
    const parents: Clause[] = [];
    let pending = 0;
    const resolve = (clause: Clause): void => {
      this.#budget.spend(20 * clause.literals.length);
      parents.push(clause);
      for (const literal of clause.literals) {
        const assignment = this.#assignmentOf(literal);
        if (seen.has(assignment)) continue;
        seen.add(assignment);
        if (assignment.level === 0) parents.push(assignment.reason ?? outOfRange());
        else if (assignment.level === level) pending++;
        else earlier.push(assignment);
      }
    };
    resolve(conflict);
    if (level === 0) return { literals: [], parents };
    for (let at = this.#trail.length - 1; ; at--) {
      const assignment = this.#trail[at] ?? outOfRange();
      if (!seen.has(assignment)) continue;
      if (--pending > 0) resolve(assignment.reason ?? outOfRange());
      else {
        const kept = [assignment, ...earlier.sort((a, b) => b.level - a.level)];
        return { literals: kept.map(({ literal }) => literal ^ 1), parents };
      }
    }
  }

  /** Takes back the decisions that the clause does not need, and concludes its first literal. */
  #learn(clause: Clause): void {
    const [first = outOfRange(), second] = clause.literals;
    this.#level = second === undefined ? 0 : this.#assignmentOf(second).level;
    while ((this.#trail.at(-1)?.level ?? 0) > this.#level) {
      this.#assignments[(this.#trail.pop() ?? outOfRange()).literal >> 1] = undefined;
    }
    this.#graph.truncate(this.#given + this.#trail.length);
    if (second !== undefined) for (const literal of [first, second]) this.#watch(literal, clause);
    this.#assign(first, clause);
  }
}
