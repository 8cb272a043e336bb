/**
 * Gives the faults of a history the sentences of their nemeses (`n3 is partitioned from n1 and n2`), and lists what
 * happened to the cluster around a violation: faults, leader changes and crashes.
 */
import { type Fault, fieldsIn } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import { hasFinished, type StateChange } from '../../histories/states.ts';
import { classOf, POWER } from '../../nemesis/decisions/fault-class.ts';
import { traitsOf } from '../../nemesis/index.ts';
import { byInjection, faultsWithSentences, type ToldFault } from '../../nemesis/told-faults.ts';
import type { ClusterEvent } from './story-data.ts';

export type { ToldFault };

/** In the order of their decisions. The last ones may have no outcome, if the run ended during their injection. */
export function decidedFaults(history: readonly Op[], cluster?: readonly string[]): readonly ToldFault[] {
  return faultsWithSentences(history, cluster).filter(({ event, isVoid }) => !(isVoid && event.phase === 'change'));
}

/** The faults that were injected, in this order. */
export const toldFaults = (history: readonly Op[], cluster?: readonly string[]): readonly ToldFault[] =>
  decidedFaults(history, cluster)
    .filter(({ event }) => event.outcome !== undefined)
    .sort(byInjection);

/** The sentence for the end of a fault. Undefined if it does not last, or if its nemesis has changed it instead. */
export const endText = ({ lasts, key, event, toNs, over }: ToldFault, faults: readonly Fault[]): string | undefined =>
  lasts && !faults.some((other) => other.key === key && other.fromNs === toNs && other.event.index > event.index)
    ? over
    : undefined;

/** For the step in which the nodes of this fault start again. Only the simulation boots a node. */
export const bootText = ({ event }: Fault): string | undefined =>
  classOf({ f: event.f, value: event.decision ?? null }) === POWER ? 'The monotonic clock starts again.' : undefined;

export interface Window {
  readonly fromNs: number;
  readonly toNs: number;
}

const MAX_HAPPENINGS = 24;

/**
 * What happened to the cluster within the window: faults, leader changes, crashes and restarts. Faults and leaders that
 * were already active when the window starts are included with their earlier start times. If there are too many events,
 * those nearest to `focusNs` are kept.
 */
export function clusterEventsIn(
  window: Window,
  faults: readonly ToldFault[],
  states: readonly StateChange[],
  focusNs: number,
): readonly ClusterEvent[] {
  const { fromNs, toNs } = window;
  const isWithin = (timeNs: number): boolean => timeNs >= fromNs && timeNs <= toNs;
  const near = faults.filter((fault) => fault.fromNs <= toNs && fault.toNs >= fromNs);
  const ofFaults = near.flatMap((fault): ClusterEvent[] => {
    const start = { timeNs: fault.fromNs, text: fault.text, kind: 'fault' } as const;
    const over = isWithin(fault.toNs) ? endText(fault, faults) : undefined;
    return over === undefined ? [start] : [start, { timeNs: fault.toNs, text: over, kind: 'fault' }];
  });
  // A kill is listed as a fault already. A real node goes down before that is recorded, which would read as a second time.
  const isDuring = (
    { decidedNs, fromNs, endingNs, toNs, event }: ToldFault,
    { timeNs, node = '', change }: ClusterEvent,
  ) =>
    traitsOf(event.nemesis).stopsNodes &&
    [fieldsIn(event.decision)?.nodes].flat().includes(node) &&
    (change === 'loses'
      ? timeNs >= decidedNs && timeNs <= fromNs
      : timeNs >= endingNs && timeNs <= toNs && isWithin(toNs));
  const isListed = (one: ClusterEvent): boolean =>
    one.kind === 'crash' &&
    (ofFaults.some(({ timeNs }) => timeNs === one.timeNs) || near.some((fault) => isDuring(fault, one)));
  const changes = changesIn(states, isWithin).filter((change) => !isListed(change));
  const all = [...ofFaults, ...changes, ...leadersAt(fromNs, states)];
  const distance = ({ timeNs }: ClusterEvent): number => Math.abs(timeNs - focusNs);
  return all
    .sort((a, b) => distance(a) - distance(b))
    .slice(0, MAX_HAPPENINGS)
    .sort((a, b) => a.timeNs - b.timeNs);
}

function changesIn(states: readonly StateChange[], isWithin: (timeNs: number) => boolean): readonly ClusterEvent[] {
  const last = new Map<string, StateChange>();
  const events: ClusterEvent[] = [];
  // A service that waits for others is down at first, and its first start is no restart.
  const started = new Set<string>();
  for (const state of states) {
    const before = last.get(state.node);
    if (before?.up === true) started.add(state.node);
    last.set(state.node, state);
    if (before === undefined || !isWithin(state.time) || hasFinished(state)) continue;
    const { node, time: timeNs, up } = state;
    if (before.up !== up && (!up || started.has(node))) {
      const text = `${node} ${up ? 'is up again' : 'goes down'}`;
      events.push({ timeNs, text, kind: 'crash', node, role: 'up', change: up ? 'gains' : 'loses' });
    }
    const led = leads(before);
    if (leads(state) && (!led || before.term !== state.term)) events.push(leaderEvent(state, 'gains', timeNs));
    else if (led && !leads(state) && up) events.push(leaderEvent(before, 'loses', timeNs));
  }
  return events;
}

/** The nodes that were leaders already at this time, with the time when each became leader. */
function leadersAt(fromNs: number, states: readonly StateChange[]): readonly ClusterEvent[] {
  const last = new Map<string, StateChange>();
  const since = new Map<string, number>();
  for (const state of states) {
    if (state.time >= fromNs) break;
    const before = last.get(state.node);
    if (before === undefined || !leads(before) || before.term !== state.term) since.set(state.node, state.time);
    last.set(state.node, state);
  }
  return [...last.values()]
    .filter(leads)
    .map((state) => leaderEvent(state, 'gains', since.get(state.node) ?? state.time));
}

function leaderEvent(
  { node, role = 'leader', term }: StateChange,
  change: 'gains' | 'loses',
  timeNs: number,
): ClusterEvent {
  const text = `${node} ${change === 'gains' ? 'becomes' : 'is no longer'} ${role}${term === undefined ? '' : ` of term ${term}`}`;
  return { timeNs, text, kind: 'leader', node, role, change, ...(term !== undefined && { term }) };
}

const leads = ({ up, primary }: StateChange): boolean => up && primary === true;
