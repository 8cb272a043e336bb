/**
 * Types and texts for violations of consistency levels, and `checkLevel`, which decides one level and tries the
 * possible sources of ambiguous reads. `Budget` limits the cost of a search.
 */

import type { Finding as VerdictFinding } from '../../histories/finding.ts';
import type { Operation } from '../../histories/op.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { type WitnessOperation, witnessOperationOf } from '../linearizable/explanation.ts';
import type { Limits } from '../linearizable/limits.ts';
import { casRegister } from '../models/registers.ts';
import { scalarText } from '../models/texts.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Attribution, Execution, Sources } from './execution.ts';
import type { Graph, Step } from './graph.ts';

/** A violation of a consistency level. */
export interface Finding {
  /** The name of the pattern in the literature, or our own. */
  readonly pattern: string;
  readonly because: string;
  /** Numbers of events. */
  readonly events: readonly number[];
  /** Set if these events show where the violation became visible, but are not enough to prove it. */
  readonly isPartial?: boolean;
}

/** A finding, or the reason why the search for one ended early. */
export type SearchResult = Finding | { readonly gaveUp: string } | undefined;

/** A finding with operations in place of the event numbers of its execution. */
interface Reason {
  readonly pattern: string;
  readonly because: string;
  /** In the order of their calls. */
  readonly operations: readonly WitnessOperation[];
  readonly isPartial: boolean;
  /** The finding of the checker `linearizable`, for that level. */
  readonly found?: VerdictFinding;
}

/** Whether the history has a level. */
export type Answer =
  | { readonly valid: true }
  | { readonly valid: false; readonly reason: Reason }
  | { readonly valid: 'unknown'; readonly because: string };

/** Turns a violation into the answer for a level. */
export function violatedBy(execution: Execution, finding: Finding): Answer {
  const { operations, operation } = execution;
  const { pattern, events, isPartial = false } = finding;
  const because = `${finding.because}${isPartial ? '' : restOfProof(execution, finding)}`;
  const positions = [...new Set(events.map((event) => intAt(operation, event)))].sort((a, b) => a - b);
  const named = positions.flatMap((position) => operations[position] ?? []);
  return {
    valid: false,
    reason: { pattern, because, operations: named.map((one) => witnessOperationOf(one, casRegister)), isPartial },
  };
}

/** Of more operations, only the numbers are listed. */
const MOST_DESCRIBED = 8;

/**
 * A sentence with the operations that the proof needs and that its text does not name. For example, a read of one key can
 * be illegal only because of a lost write on another key.
 */
function restOfProof(execution: Execution, { because, events }: Finding): string {
  const idOf = (event: number): number => (execution.operations[intAt(execution.operation, event)] ?? outOfRange()).id;
  const rest = events.filter((event) => !because.includes(`(operation ${idOf(event)})`));
  rest.sort((a, b) => idOf(a) - idOf(b));
  const ids = [...new Set(rest.map(idOf))];
  if (ids.length === 0) return '';
  const named = ids.length > MOST_DESCRIBED ? `operations ${ids.join(', ')}` : describeEvents(execution, rest);
  return ` The proof also needs ${named}.`;
}

export const unknown = (because: string): Answer => ({ valid: 'unknown', because });

/** `read of 1 on key x by process 2 (operation 17)`. */
export function describeEvent({ operations, operation }: Execution, event: number): string {
  const of = operations[intAt(operation, event)];
  if (of === undefined) throw new RangeError(`no event ${event}`);
  const { key } = of.input;
  const where =
    key === undefined ? '' : ` on key ${typeof key === 'string' && /^\w{1,20}$/.test(key) ? key : scalarText(key)}`;
  return `${deedOf(of)}${where} by process ${of.process} (operation ${of.id})`;
}

function deedOf(of: Operation<RegisterOps>): string {
  if (of.f === 'read') return of.outcome === 'ok' ? `read of ${scalarText(of.output.value)}` : 'read';
  const unknown = of.outcome === 'ok' ? '' : 'unanswered ';
  if (of.f === 'write') return `${unknown}write of ${scalarText(of.input.value)}`;
  const refused = of.outcome === 'ok' && !of.output.applied ? 'refused ' : '';
  return `${unknown}${refused}cas from ${scalarText(of.input.from)} to ${scalarText(of.input.to)}`;
}

/** Describes several events, each once. */
export const describeEvents = (execution: Execution, events: Iterable<number>): string =>
  [...new Set(Array.from(events, (event) => describeEvent(execution, event)))].join(', ');

/**
 * All events that are needed to prove these steps. If a read r of w puts w' before w, this includes the path from w' to
 * r; if r comes before w', the path from w to w'. These paths use only edges that existed earlier.
 */
export function evidenceOf(graph: Graph, steps: readonly Step[], sources: Sources): number[] {
  const events = new Set<number>();
  const done = new Set<number>();
  const todo = [...steps];
  for (const { from, to, why, edge } of todo) {
    events.add(from).add(to);
    if (why < 0 || done.has(edge)) continue;
    done.add(edge);
    const source = sources[why] ?? outOfRange();
    if (why !== from) todo.push(...graph.path(from, why, edge));
    else if (source >= 0) todo.push(...graph.path(source, to, edge));
    events.add(why);
    if (source >= 0) events.add(source);
  }
  return [...events];
}

/** Explains the steps of a cycle that come from reads. */
export function explainCycle(execution: Execution, cycle: readonly Step[]): string {
  const texts = cycle.flatMap(({ from, to, why }) => {
    if (why < 0) return [];
    const [first, second] = [describeEvent(execution, from), describeEvent(execution, to)];
    return [
      why === from
        ? `${first} has to come before ${second}`
        : `${describeEvent(execution, why)} puts ${first} before ${second}`,
    ];
  });
  return texts.length === cycle.length
    ? texts.join('; ')
    : `${texts.join('; ')}; the other steps follow from the order of the sessions and from reads`;
}

/** Limits the cost of deciding one level: a number of steps, and the time limit of the caller. */
export class Budget {
  readonly #limits: Limits;
  readonly #steps: number;
  #left: number;

  constructor(limits: Limits, steps: number) {
    this.#limits = limits;
    this.#steps = steps;
    this.#left = steps;
  }

  /** Uses up steps. Returns a reason to stop, if there is one. */
  spend(steps: number): string | undefined {
    this.#left -= steps;
    if (this.#left < 0) return `the limit of ${this.#steps} steps was reached`;
    return this.#limits.stopReason();
  }
}

/** Searches a violation of one level, given the sources of the reads. */
export type LevelCheck = (sources: Sources) => SearchResult;

/** Limit for the events in all combinations of sources that are tried. */
const MOST_EVENTS = 500_000;
/** Limit for the combinations that are tried if there are too many to try all. */
const MOST_GUIDED = 64;

/**
 * Decides one level. A violation that is found with the certain sources alone is real. Otherwise the history has the
 * level if some combination of sources for the ambiguous reads has no violation.
 */
export function checkLevel(execution: Execution, { settled, open }: Attribution, check: LevelCheck): Answer {
  const certain = check(settled);
  if (certain !== undefined) return 'pattern' in certain ? violatedBy(execution, certain) : unknown(certain.gaveUp);
  if (execution.hasCas) return unknown('this level is not defined for compare-and-sets');
  if (open.length === 0) return { valid: true };
  const affordable = Math.max(1, Math.floor(MOST_EVENTS / Math.max(1, execution.size)));
  const all = open.reduce((product, { candidates }) => Math.min(Infinity, product * candidates.length), 1);
  if (all > affordable) return tryGuided(affordable, { settled, open }, check);
  const found = tryAll(all, { settled, open }, check);
  if (found === undefined) return { valid: true };
  // A violation with one choice of sources proves nothing about the other choices.
  if ('gaveUp' in found) return unknown(found.gaveUp);
  const because = `${found.because} This assumes one choice among the writes of equal values; every other choice fails too.`;
  return violatedBy(execution, { ...found, because, isPartial: true });
}

type ReadSources = Pick<Attribution, 'settled' | 'open'>;

/** Tries all combinations of sources. Undefined if one of them has no violation. */
function tryAll(all: number, { settled, open }: ReadSources, check: LevelCheck): SearchResult {
  let last: SearchResult;
  let gaveUp: SearchResult;
  for (let number = 0; number < all; number++) {
    const sources = settled.slice();
    let rest = number;
    for (const { read, candidates } of open) {
      sources[read] = candidates[rest % candidates.length] ?? outOfRange();
      rest = Math.floor(rest / candidates.length);
    }
    last = check(sources);
    if (last === undefined) return undefined;
    if ('gaveUp' in last) gaveUp = last;
  }
  return gaveUp ?? last;
}

/** Tries combinations of sources. After each violation it changes the source of one read that is part of it. */
function tryGuided(affordable: number, { settled, open }: ReadSources, check: LevelCheck): Answer {
  const sources = settled.slice();
  const byRead = new Map(open.map((one) => [one.read, one]));
  const chosen = new Map<number, number>();
  for (const { read, candidates } of open) sources[read] = candidates[0] ?? outOfRange();
  for (let tries = 0; tries < Math.min(MOST_GUIDED, affordable); tries++) {
    const found = check(sources);
    if (found === undefined) return { valid: true };
    if ('gaveUp' in found) return unknown(found.gaveUp);
    // Changes the read with the fewest tried sources.
    const at = (read: number): number => chosen.get(read) ?? 0;
    const [read] = found.events
      .filter((event) => at(event) + 1 < (byRead.get(event)?.candidates.length ?? 0))
      .sort((a, b) => at(a) - at(b));
    if (read === undefined) break;
    chosen.set(read, at(read) + 1);
    sources[read] = byRead.get(read)?.candidates[at(read)] ?? outOfRange();
  }
  return unknown(`${open.length} reads returned values that were written more than once`);
}
