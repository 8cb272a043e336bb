/**
 * Counts which situations a run reached, how often, and under which faults. Nodes and clients report situations by the
 * names that their target declares. Active faults are derived from the history. Counting does not change the run.
 */

import { FaultTimeline } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';

interface SituationCount {
  readonly times: number;
  /** How often the situation was reached while a fault of this nemesis family was active. */
  readonly under: { readonly [family: string]: number };
}

export type Situations = { readonly [situation: string]: SituationCount };

export class Coverage {
  readonly #reached = new Map<string, { times: number; readonly under: { [family: string]: number } }>();
  readonly #timeline = new FaultTimeline();
  /** Those of the active faults. Undefined after a change, until a situation needs them. */
  #families: readonly string[] | undefined;

  reached(situation: string): void {
    const counts = this.#reached.getOrInsertComputed(situation, () => ({ times: 0, under: {} }));
    counts.times++;
    this.#families ??= [...new Set(this.#timeline.active.map(({ event }) => event.family))];
    for (const family of this.#families) counts.under[family] = (counts.under[family] ?? 0) + 1;
  }

  /** Takes every event of the history. Events of nemeses start and stop faults. */
  record(op: Op): void {
    if (op.process !== 'nemesis') return;
    this.#timeline.record(op);
    this.#families = undefined;
  }

  /** Number of faults that were started or changed so far. */
  get faults(): number {
    return this.#timeline.faults.filter(({ lasts, event }) => lasts && event.outcome !== undefined).length;
  }

  situations(): Situations {
    return Object.fromEntries([...this.#reached].map(([name, { times, under }]) => [name, { times, under }]));
  }
}
