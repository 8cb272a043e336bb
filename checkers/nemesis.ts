/**
 * Checks that the faults had an effect. A partition that dropped no message tested nothing, so such a run is `unknown`.
 * So is a run in which a fault did not work as intended: a kill that left processes alive, or a partition that
 * connections avoided.
 */

import { count } from '../harness/core/wording.ts';
import {
  beginsFault,
  faultEventsIn,
  fieldsIn,
  HEAL_ALL,
  isHealing,
  LOAD_OVER,
  nemesisValue,
  outcomesIn,
} from '../histories/faults.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import type { Checker, Item } from './checker.ts';
import { nothingToJudge } from './unknown.ts';

/** A nemesis of the plan, and the unit in which it counts its effect. */
export interface NemesisPromise {
  readonly name: string;
  /** What `bites` counts, in the plural: `messages dropped`. */
  readonly bites: string;
  /** A sentence that says what to try if its faults had no effect. */
  readonly noEffectAdvice?: string;
}

/** Creates the checker `nemesis`, which makes a run unknown if a fault had no effect. */
export function nemesisBites(plan: readonly NemesisPromise[]): Checker {
  return {
    name: 'nemesis',
    summary: 'Every nemesis of the plan had an effect on the cluster.',
    async check(history) {
      const counts = new Map(plan.map(({ name }) => [name, { faults: 0, bites: 0 }]));
      const events = outcomesIn(history);
      for (const event of events) {
        const { nemesis, outcome } = event;
        const sum = counts.get(nemesis) ?? { faults: 0, bites: 0 };
        counts.set(nemesis, { faults: sum.faults + Number(beginsFault(event)), bites: sum.bites + outcome.bites });
      }
      const evidence = { nemeses: Object.fromEntries(counts) };
      const hasBitten = (name: string): boolean => (counts.get(name)?.bites ?? 0) > 0;
      const hasEffect = (name: string): boolean =>
        hasBitten(name) ||
        events.some(({ nemesis, decision }) => fieldsIn(decision)?.aimedBy === name && hasBitten(nemesis));
      const noEffect = (idle: readonly NemesisPromise[]): string => {
        const texts = idle.map(({ name, bites }) => {
          const told = events.findLast(({ nemesis, outcome }) => nemesis === name && outcome.detail.noEffect);
          return `${name} (${told?.outcome.detail.noEffect ?? `${count(counts.get(name)?.faults ?? 0, 'faults')}, 0 ${bites}`})`;
        });
        const advice = idle.flatMap(({ name, noEffectAdvice = [] }) =>
          counts.get(name)?.faults ? noEffectAdvice : [],
        );
        return [`These nemeses had no effect: ${texts.join(', ')}.`, ...new Set(advice)].join(' ');
      };
      const checklist = [...counts].flatMap(([name, { faults }]): readonly Item[] => {
        // The others are the steps of a scenario, or carry out the decisions of the adversary.
        const planned = plan.find((one) => one.name === name);
        const [failure] = events.flatMap(({ nemesis, outcome }) => (nemesis === name ? outcome.missed : []));
        const isOptional = planned === undefined && failure === undefined;
        const item = { kind: 'nemesis', name, ...(isOptional && { isOptional }) } as const;
        if (failure === undefined && hasEffect(name)) return [{ ...item, state: 'held' }];
        if (isOptional && faults === 0) return [];
        const because = failure ?? noEffect([planned ?? { name, bites: 'effects' }]);
        return [{ ...item, state: 'nothing to judge', because, attempts: faults }];
      });
      const [missed, ...others] = new Set(events.flatMap(({ outcome }) => outcome.missed));
      if (missed !== undefined) {
        const more = others.length === 0 ? '' : ` ${others.length} more faults did not work either.`;
        return { ...nothingToJudge(`${missed}${more}`), evidence, checklist };
      }
      const withoutEffect = plan.filter(({ name }) => !hasEffect(name));
      if (withoutEffect.length === 0) return { valid: true, evidence, checklist };
      return { ...nothingToJudge(noEffect(withoutEffect)), evidence, checklist };
    },
  };
}

/** Whether a nemesis has begun a fault. A run without faults has a phase of healing, too. */
export const hadFaults = <V extends Vocabulary>(history: readonly Op<V>[]): boolean =>
  faultEventsIn(history).some(({ phase }) => phase !== 'heal');

/** Continues `before` or `after`: the moment at which the final phase begins. */
export const healingText = <V extends Vocabulary>(history: readonly Op<V>[]): string =>
  hadFaults(history) ? 'all faults were healed' : 'the load ended';

/**
 * The position in the history of the event that ended the healing of all faults, or undefined if there was none. A checker
 * of what holds only in the end needs it, because a run that was stopped or shrunk may end in the middle of a fault.
 */
export function healedAt<V extends Vocabulary>(history: readonly Op<V>[]): number | undefined {
  const at = history.findLastIndex((op) => isHealing(op, 'done'));
  return at < 0 ? undefined : at;
}

export interface EndedNodes {
  readonly nodes: readonly string[];
  /** Whether the files of a majority are intact. */
  readonly isMinority: boolean;
}

/** The nodes that have ended by themselves because a nemesis had damaged their files. */
export function endedAfterDamage<V extends Vocabulary>(history: readonly Op<V>[]): EndedNodes {
  const events = outcomesIn(history);
  const reports = events.flatMap(({ nemesis, outcome: { detail } }) =>
    Array.isArray(detail.ended) ? [{ nemesis, nodes: detail.ended.map(String) }] : [],
  );
  // An aimed fault records how many nodes a minority has.
  const minorities = events
    .map(({ decision }) => fieldsIn(decision)?.minority)
    .filter((one) => typeof one === 'number');
  const damaged = changedNodes(history);
  const areFew = minorities.length > 0 && minorities.every((size) => damaged.size <= size);
  return {
    nodes: [...new Set(reports.flatMap(({ nodes }) => nodes))],
    isMinority: reports.every(({ nemesis }) => nemesis === 'disk:corrupt') || areFew,
  };
}

const changedNodes = <V extends Vocabulary>(history: readonly Op<V>[]): ReadonlySet<string> =>
  new Set(outcomesIn(history).flatMap(({ outcome }) => Object.keys(fieldsIn(outcome.detail.changed) ?? {})));

/** The nodes whose synced files a nemesis has changed. */
export const damagedNodes = <V extends Vocabulary>(history: readonly Op<V>[]): ReadonlySet<string> =>
  changedNodes(history).union(new Set(endedAfterDamage(history).nodes));

/** Whether a nemesis has changed files that were synced. */
export const hadDamage = <V extends Vocabulary>(history: readonly Op<V>[]): boolean => damagedNodes(history).size > 0;

/** The events before the last healing began. Later successes show nothing about the behaviour under faults. */
export function underLoad<V extends Vocabulary>(history: readonly Op<V>[]): readonly Op<V>[] {
  const at = history.findLastIndex(beginsHealing);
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

export const loadOverNs = <V extends Vocabulary>(history: readonly Op<V>[]): number | undefined =>
  history.findLast((op) => op.process === 'nemesis' && op.f === LOAD_OVER.f)?.time;

export const RECOVERY_OVER = 'recovery-over';

export function isRecoveryOver<V extends Vocabulary>(history: readonly Op<V>[]): boolean {
  return history.some((op) => op.f === RECOVERY_OVER && nemesisValue(op) !== undefined);
}

/** Whether a run of the harness began to heal, and ended before its recovery was over. Files of other tools never are. */
export const isCutShort = <V extends Vocabulary>(history: readonly Op<V>[]): boolean =>
  !isRecoveryOver(history) && history.some(beginsHealing);

const beginsHealing = <V extends Vocabulary>(op: Op<V>): boolean => isHealing(op, 'start');

/**
 * The history of a run that is still under load, or was killed, as if it had been stopped now. Without the event of the
 * healing, checkers could not tell it from a file whose last reads are its final ones.
 */
export function asStopped(history: readonly Op[]): readonly Op[] {
  const last = history.at(-1);
  if (last === undefined || history.findLast(beginsHealing)) return history;
  const [index, time] = [last.index + 1, last.time];
  return [...history, { index, time, process: 'nemesis', type: 'info', f: HEAL_ALL, value: { phase: 'start' } }];
}

/** Delay of the runner's timers in milliseconds; 0 in the simulation. */
export function latenessIn<V extends Vocabulary>(history: readonly Op<V>[]): number {
  const over = history.findLast((op) => op.f === RECOVERY_OVER);
  const lateMs = over && nemesisValue(over)?.lateMs;
  return typeof lateMs === 'number' ? lateMs : 0;
}
