/** The part of an activity that the history and the states of any run give: faults, roles, answers and the violation. */

import type { Op } from '../../../histories/op.ts';
import { nodesIn, type StateChange, sinceFirstStart } from '../../../histories/states.ts';
import { plainData } from '../../core/contents.ts';
import { type JsonObject, stringifyJson } from '../../core/json.ts';
import { endText, toldFaults } from '../faults.ts';
import type { Story } from '../story-data.ts';
import { type Activity, type ActivityStep, type Entry, inOrder } from './activity.ts';

export type Told = Pick<Story, 'verdict' | 'checker' | 'headline' | 'witness'> & {
  readonly behind?: readonly string[] | undefined;
};

/** See `Activity.focusNs`. */
export function focusOf({ verdict, witness }: Told, endNs: number): number | undefined {
  if (verdict === true) return undefined;
  const culprits = witness.filter(({ isCulprit }) => isCulprit);
  const times = (culprits.length > 0 ? culprits : witness).map(({ kind, fromNs, toNs = fromNs }) =>
    kind === 'leading' || kind === 'holding' ? fromNs : toNs,
  );
  return times.length === 0 ? endNs : Math.max(...times);
}

/** Adds the faults to the steps of the nodes. If a node is killed and restarted at one instant, it goes down in between. */
export function withFaults(
  own: readonly ActivityStep[],
  history: readonly Op[],
  nodes: readonly string[],
): readonly ActivityStep[] {
  const faults = toldFaults(history, nodes).filter(({ isVoid }) => !isVoid);
  const byStart = Map.groupBy(faults, ({ fromNs }) => fromNs);
  const step = (timeNs: number, text: string | undefined): ActivityStep[] =>
    text === undefined || !Number.isFinite(timeNs) ? [] : [{ timeNs, entries: [{ kind: 'fault', text }] }];
  const lastDowns = new Map(own.filter(({ entries }) => entries[0]?.kind === 'down').map((one) => [one.timeNs, one]));
  const endsAfter = new Map<ActivityStep, readonly ActivityStep[]>();
  const first: ActivityStep[] = [];
  for (const fault of faults) {
    const end = step(fault.toNs, endText(fault, byStart.get(fault.toNs) ?? []));
    const down = fault.fromNs === fault.toNs ? lastDowns.get(fault.toNs) : undefined;
    first.push(...step(fault.fromNs, fault.text), ...(down ? [] : end));
    if (down) endsAfter.set(down, [...(endsAfter.get(down) ?? []), ...end]);
  }
  return inOrder(
    first,
    own.flatMap((one) => [one, ...(endsAfter.get(one) ?? [])]),
  );
}

export const violationSteps = ({ verdict, headline }: Told, timeNs: number | undefined): readonly ActivityStep[] =>
  verdict === false && timeNs !== undefined ? [{ timeNs, entries: [{ kind: 'broken', text: headline }] }] : [];

/** The fields that differ, or no entry. A field that is gone is null. */
export function statusChange(before: JsonObject, now: JsonObject): readonly Entry[] {
  const changed = Object.keys({ ...now, ...before })
    .filter((name) => before[name] !== now[name] && stringifyJson(before[name]) !== stringifyJson(now[name]))
    .map((name) => [name, now[name] ?? null]);
  return changed.length === 0 ? [] : [{ kind: 'status', fields: plainData(Object.fromEntries(changed)) }];
}

/** The details stand beside the other fields, unless one of those has the same name. */
export function flatStatus({ detail, exactTerm, ...status }: JsonObject): JsonObject {
  const details = Object.entries(detail ?? {}).map(([name, value]) => [
    Object.hasOwn(status, name) ? `detail.${name}` : name,
    value,
  ]);
  return { ...status, ...(exactTerm !== undefined && { term: exactTerm }), ...Object.fromEntries(details) };
}

export function outlineOf(told: Told, history: readonly Op[], states: readonly StateChange[] = []): Activity {
  const endNs = history.at(-1)?.time ?? states.at(-1)?.time ?? 0;
  const nodes = nodesIn([...states, ...history.flatMap((op) => (op.type === 'ok' && op.node ? op : []))]);
  const focusNs = focusOf(told, endNs);
  // The harness stops every node at the end.
  const changes = stateSteps(states.filter(({ time, up }) => time < endNs || up));
  const steps = inOrder(withFaults(changes, history, nodes), violationSteps(told, focusNs));
  return { of: 'original', source: 'store', nodes, steps, fromNs: 0, toNs: endNs, endNs, focusNs, notes: [] };
}

function stateSteps(states: readonly StateChange[]): readonly ActivityStep[] {
  const last = new Map<string, JsonObject | undefined>();
  return sinceFirstStart(states).flatMap(({ time: timeNs, node, up, role, primary, term }) => {
    const [before, now] = [last.get(node), up ? { role, primary, term } : undefined];
    last.set(node, now);
    const entries: Entry[] = up === (before !== undefined) ? [] : [{ kind: up ? 'start' : 'down' }];
    if (now !== undefined) entries.push(...statusChange(before ?? {}, now));
    return entries.length === 0 ? [] : [{ timeNs, node, entries }];
  });
}

/** For runs without messages: the operations of which the history says through which node they were answered. */
export function answerSteps(history: readonly Op[], { witness }: Told): readonly ActivityStep[] {
  const open = new Map<Op['process'], Op>();
  return history.flatMap((op) => {
    if (op.type === 'invoke') open.set(op.process, op);
    const call = open.get(op.process);
    if (op.type !== 'ok' || op.node === undefined || call === undefined) return [];
    const entry: Entry = {
      kind: 'answer',
      peer: `c${op.process}`,
      name: op.f,
      fields: plainData({ request: call.value, result: op.value }),
      ...(witness.some(({ id }) => id === call.index) && { isWitness: true }),
    };
    return [{ timeNs: op.time, node: op.node, entries: [entry] }];
  });
}
