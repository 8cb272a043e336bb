/**
 * Searches for an execution of a sequential store that gives every answer of a history, revision by revision. It guesses
 * only where no answer claims a revision, so the time is near linear for most histories. If it runs out of steps, the
 * result is unknown.
 */

import type { Undecided, Violation } from '../contents/history.ts';
import { unknown } from '../unknown.ts';
import type { Mismatch } from './evidence.ts';
import { Execution, type Expiry } from './execution.ts';
import { type Move, type MoveOptions, Moves } from './moves.ts';
import { obstacleOf } from './obstacle.ts';
import type { RevisionLog } from './revision-log.ts';
import type { Pool } from './unknowns.ts';

export type Outcome =
  | { readonly valid: true; readonly expiries: readonly Expiry[] }
  | (Violation & { readonly reached: number })
  | Undecided;

/** Limits of time and of memory. They are counted, so that a verdict is the same on every machine. */
const MOST_MOVES = 2_000_000;
const MOVES_PER_REQUEST = 50;
const MOST_STATES = 300_000;
const MOVES_BETWEEN_PAUSES = 10_000;

/**
 * A state is a dead end if at least so many requests of these pools are used. Most dead ends need none, and then rule
 * out all guesses that lead to the same keys.
 */
type Needs = ReadonlyMap<Pool, number>;
const NO_NEEDS: Needs = new Map();

interface Frame {
  readonly state: string;
  readonly undo: () => void;
  readonly moves: Iterator<Move>;
  /** The pool of the move that led here. */
  readonly pool: Pool | undefined;
  needs: Needs;
  /** Why the first move that fitted so far was rejected. */
  rejected?: Mismatch;
}

export async function search(log: RevisionLog, options: MoveOptions, signal?: AbortSignal): Promise<Outcome> {
  if (log.violation !== undefined) return { ...log.violation, reached: 0 };
  const running = new Search(log, options);
  let outcome = running.start();
  for (let moves = 1; outcome === undefined; moves++) {
    outcome = running.step();
    if (outcome !== undefined || moves % MOVES_BETWEEN_PAUSES !== 0) continue;
    // A timer can abort the signal only during a pause.
    await new Promise((resolve) => setTimeout(resolve));
    if (signal?.aborted) return unknown(`The check was stopped at revision ${running.reached}.`);
    if (
      moves >= MOST_MOVES + MOVES_PER_REQUEST * log.requests.length ||
      running.states >= MOST_STATES + log.requests.length
    ) {
      return unknown(
        `The answers fit up to revision ${running.reached}. Too many operations have unknown outcomes to decide the rest: ` +
          'use fewer clients, or a longer timeout.',
      );
    }
  }
  return outcome;
}

class Search {
  states = 0;
  /** The highest revision of any execution so far. */
  reached = 0;
  readonly #execution: Execution;
  readonly #moves: Moves;
  readonly #stack: Frame[] = [];
  readonly #dead = new Map<string, Needs[]>();
  /** The dead end that got furthest. */
  #best: { readonly revision: number; readonly waiting: number; readonly obstacle: Mismatch } | undefined;
  #hadChoice = false;

  constructor(log: RevisionLog, options: MoveOptions) {
    this.#execution = new Execution(log);
    this.#moves = new Moves(this.#execution, options);
  }

  start(): Outcome | undefined {
    const wrong = this.#execution.evidence.wrongOldRead();
    if (wrong !== undefined) return this.#invalid(wrong.explain());
    this.#moves.settle();
    return this.#enter(this.#state(), undefined);
  }

  /** Tries one move. Returns undefined while the search goes on. */
  step(): Outcome | undefined {
    const frame = this.#stack.at(-1);
    if (frame === undefined) return this.#exhausted();
    frame.undo();
    const next = frame.moves.next();
    if (next.done) return this.#leave(frame);
    const { pool, isSpent, make } = next.value;
    const wrong = make();
    if (wrong?.isLookahead) frame.rejected ??= wrong;
    if (wrong !== undefined) return undefined;
    this.#moves.settle();
    const state = this.#state();
    const known = this.#dead.get(state)?.find((needs) => [...needs].every(([{ used }, least]) => used >= least));
    this.#hadChoice ||= this.#best !== undefined;
    if (known !== undefined) frame.needs = merged(frame.needs, known, pool);
    else if (isSpent && pool !== undefined) frame.needs = merged(frame.needs, new Map([[pool, pool.used]]), pool);
    else return this.#enter(state, pool);
    return undefined;
  }

  #state(): string {
    const { store, trail } = this.#execution;
    return `${store.revision} ${store.compacted} ${trail.fingerprint}`;
  }

  #enter(state: string, pool: Pool | undefined): Outcome | undefined {
    const { store, schedule, trail, expiries } = this.#execution;
    if (schedule.isDone(store.revision)) return { valid: true, expiries };
    this.reached = Math.max(this.reached, store.revision);
    this.states++;
    this.#stack.push({ state, pool, undo: trail.mark(), moves: this.#moves.all(), needs: NO_NEEDS });
    return undefined;
  }

  #leave({ state, needs, pool, rejected }: Frame): Outcome | undefined {
    const { store, schedule, guesses } = this.#execution;
    const [{ revision }, { waiting }, best] = [store, schedule, this.#best];
    if (best === undefined || revision > best.revision || (revision === best.revision && waiting < best.waiting)) {
      const obstacle = obstacleOf(this.#execution, rejected);
      if (obstacle.since > (guesses.at(-1) ?? 0)) return this.#invalid(obstacle.explain());
      this.#best = { revision, waiting, obstacle };
    }
    this.#dead.set(state, [...(this.#dead.get(state) ?? []), needs]);
    this.#stack.pop();
    const parent = this.#stack.at(-1);
    if (parent !== undefined) parent.needs = merged(parent.needs, needs, pool);
    return undefined;
  }

  #exhausted(): Outcome {
    if (this.#best === undefined) throw new Error('defect in a checker: a search ended without a dead end');
    const violation = this.#best.obstacle.explain();
    if (!this.#hadChoice) return this.#invalid(violation);
    const others =
      'This is the order that fits longest. No other order or choice of unknown outcomes fits all answers.';
    return this.#invalid({ ...violation, because: `${violation.because} ${others}` });
  }

  #invalid(violation: Violation): Outcome {
    return { ...violation, reached: this.reached };
  }
}

/** Adds the needs of a state that a move leads to. The move itself uses one request of its pool. */
function merged(needs: Needs, later: Needs, taken: Pool | undefined): Needs {
  if (later.size === 0) return needs;
  if (needs.size === 0 && (taken === undefined || !later.has(taken))) return later;
  const all = new Map(needs);
  for (const [pool, least] of later) {
    const before = pool === taken ? least - 1 : least;
    if (before > (all.get(pool) ?? 0)) all.set(pool, before);
  }
  return all;
}
