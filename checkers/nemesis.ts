/**
 * Checks that the faults had an effect. A partition that dropped no message tested nothing, so such a run is `unknown`.
 * So is a run in which a fault did not work as intended: a kill that left processes alive, or a partition that
 * connections avoided.
 */

import type { Json } from '../harness/core/json.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import type { Checker } from './checker.ts';

/** A nemesis of the plan, and the unit in which it counts its effect. */
export interface NemesisPromise {
  readonly name: string;
  /** What `bites` counts, in the plural: `messages dropped`. */
  readonly bites: string;
}

/** Creates the checker `nemesis`, which makes a run unknown if a fault had no effect. */
export function nemesisBites(plan: readonly NemesisPromise[]): Checker {
  return {
    name: 'nemesis',
    summary: 'Every nemesis of the plan had an effect on the cluster.',
    async check(history) {
      const counts = new Map(plan.map(({ name }) => [name, { faults: 0, bites: 0 }]));
      for (const { nemesis, begins, bites } of bitesOf(history)) {
        const count = counts.get(nemesis) ?? { faults: 0, bites: 0 };
        counts.set(nemesis, { faults: count.faults + Number(begins), bites: count.bites + bites });
      }
      const evidence = { nemeses: Object.fromEntries(counts) };
      const [missed, ...others] = new Set(missesOf(history));
      if (missed !== undefined) {
        const more = others.length === 0 ? '' : ` ${others.length} more faults did not work either.`;
        return { valid: 'unknown', because: `${missed}${more}`, evidence };
      }
      const withoutEffect = plan.filter(({ name }) => (counts.get(name)?.bites ?? 0) === 0);
      if (withoutEffect.length === 0) return { valid: true, evidence };
      const texts = withoutEffect.map(
        ({ name, bites }) => `${name} (${counts.get(name)?.faults ?? 0} faults, 0 ${bites})`,
      );
      return { valid: 'unknown', because: `These nemeses had no effect: ${texts.join(', ')}.`, evidence };
    },
  };
}

/**
 * The recorded result of one fault. A nemesis records two events for each fault: the decision, and then the result with
 * `bites`.
 */
interface Bite {
  readonly nemesis: string;
  /** False if the fault changes, ends or is healed. */
  readonly begins: boolean;
  readonly bites: number;
  /** More counts, by their unit: `{ 'nodes removed': 1 }`. */
  readonly effects: { readonly [unit: string]: number };
}

/** The results of all faults. Skips events of another form. */
export function bitesOf<V extends Vocabulary>(history: readonly Op<V>[]): Bite[] {
  return nemesisEvents(history).flatMap((op) => {
    const value = nemesisValue(op);
    if (typeof value?.nemesis !== 'string' || typeof value.bites !== 'number') return [];
    const effects = Object.entries(value.effects ?? {}).filter((entry): entry is [string, number] => {
      return typeof entry[1] === 'number';
    });
    const begins = !/^(?:change|stop|heal)-/.test(op.f);
    return [{ nemesis: value.nemesis, begins, bites: value.bites, effects: Object.fromEntries(effects) }];
  });
}

/** `filter` skips the events of clients ten times as fast as `flatMap`. */
const nemesisEvents = <V extends Vocabulary>(history: readonly Op<V>[]): readonly Op<V>[] =>
  history.filter(({ process }) => process === 'nemesis');

/** Describes each fault that did not work as intended, in a sentence. */
function missesOf<V extends Vocabulary>(history: readonly Op<V>[]): string[] {
  return nemesisEvents(history).flatMap((op) => {
    const missed = nemesisValue(op)?.missed;
    return Array.isArray(missed) ? missed.map(String) : [];
  });
}

/** Whether a nemesis has begun a fault. A run without faults has a phase of healing, too. */
export const hadFaults = <V extends Vocabulary>(history: readonly Op<V>[]): boolean =>
  nemesisEvents(history).some((op) => typeof nemesisValue(op)?.nemesis === 'string' && !op.f.startsWith('heal-'));

/** Follows a history and tells whether no fault is active. A fault that has no end, such as a jump of a clock, stays. */
export class ActiveFaults {
  readonly #nemeses = new Set<string>();

  get isQuiet(): boolean {
    return this.#nemeses.size === 0;
  }

  record(op: Op): void {
    const { nemesis, bites, phase } = nemesisValue(op) ?? {};
    if (op.f === 'heal-all' && phase === 'done') this.#nemeses.clear();
    if (typeof nemesis !== 'string') return;
    if (!/^(?:stop|heal)-/.test(op.f)) this.#nemeses.add(nemesis);
    else if (bites !== undefined) this.#nemeses.delete(nemesis);
  }
}

/** Continues `before` or `after`: the moment at which the final phase begins. */
export const healingText = <V extends Vocabulary>(history: readonly Op<V>[]): string =>
  hadFaults(history) ? 'all faults were healed' : 'the load ended';

/** Index of the event that ended the last healing; undefined if there was none. */
export function healedAt<V extends Vocabulary>(history: readonly Op<V>[]): number | undefined {
  const at = history.findLastIndex((op) => op.f === 'heal-all' && nemesisValue(op)?.phase === 'done');
  return at < 0 ? undefined : at;
}

export interface EndedNodes {
  readonly nodes: readonly string[];
  /** Whether the files of a majority are intact. */
  readonly isMinority: boolean;
}

/** The nodes that have ended by themselves because a nemesis had damaged their files. */
export function endedAfterDamage<V extends Vocabulary>(history: readonly Op<V>[]): EndedNodes {
  const reports = nemesisEvents(history).flatMap((op) => {
    const value = nemesisValue(op);
    const { ended } = fieldsOf(value?.detail) ?? {};
    return Array.isArray(ended) ? [{ nemesis: value?.nemesis, nodes: ended.map(String) }] : [];
  });
  return {
    nodes: [...new Set(reports.flatMap(({ nodes }) => nodes))],
    isMinority: reports.every(({ nemesis }) => nemesis === 'disk:corrupt'),
  };
}

/** The events before the last healing began. Later successes show nothing about the behaviour under faults. */
export function underLoad<V extends Vocabulary>(history: readonly Op<V>[]): readonly Op<V>[] {
  const at = history.findLastIndex(isHealing);
  return at < 0 ? history : history.slice(0, at);
}

/**
 * The event that ends the recovery time of the plan. `lateMs` is the largest delay of the runner's own timers in this
 * time. On real processes it distinguishes a busy machine from a cluster that does not recover.
 */
export const recoveryOver = (lateMs: number) => ({
  f: RECOVERY_OVER,
  value: { phase: 'done', ...(lateMs > 0 ? { lateMs } : {}) },
});

const RECOVERY_OVER = 'recovery-over';

export function isRecoveryOver<V extends Vocabulary>(history: readonly Op<V>[]): boolean {
  return history.some((op) => op.f === RECOVERY_OVER && nemesisValue(op) !== undefined);
}

/** Whether a run of the harness began to heal, and ended before its recovery was over. Files of other tools never are. */
export const isCutShort = <V extends Vocabulary>(history: readonly Op<V>[]): boolean =>
  !isRecoveryOver(history) && history.some(isHealing);

const isHealing = <V extends Vocabulary>(op: Op<V>): boolean =>
  op.f === 'heal-all' && nemesisValue(op)?.phase === 'start';

/**
 * The history of a run that is still under load, or was killed, as if it had been stopped now. Without the event of the
 * healing, checkers could not tell it from a file whose last reads are its final ones.
 */
export function asStopped(history: readonly Op[]): readonly Op[] {
  const last = history.at(-1);
  if (last === undefined || history.findLast(isHealing)) return history;
  const [index, time] = [last.index + 1, last.time];
  return [...history, { index, time, process: 'nemesis', type: 'info', f: 'heal-all', value: { phase: 'start' } }];
}

/** Delay of the runner's timers in milliseconds; 0 in the simulation. */
export function latenessIn<V extends Vocabulary>(history: readonly Op<V>[]): number {
  const over = history.findLast((op) => op.f === RECOVERY_OVER);
  const lateMs = over && nemesisValue(over)?.lateMs;
  return typeof lateMs === 'number' ? lateMs : 0;
}

export function nemesisValue<V extends Vocabulary>(
  op: Op<V>,
): { readonly [name: string]: Json | undefined } | undefined {
  return op.process === 'nemesis' && op.type === 'info' ? fieldsOf(op.value) : undefined;
}

function fieldsOf(value: Json | undefined): { readonly [name: string]: Json | undefined } | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  return value as { readonly [name: string]: Json | undefined };
}
