/**
 * Finds what a cluster without progress repeats. Timers of several nodes drift against each other, so the order of all
 * messages has no exact period. Each kind of message on each link has its own, and the slowest one is that of the loop.
 */
import { hasFinished, type StateChange } from '../../../histories/states.ts';
import { plainData } from '../../core/contents.ts';
import { isObject, type Json, type JsonObject, objectOf, stringifyJson } from '../../core/json.ts';
import { NS_PER_S, nsToMs } from '../../core/time.ts';
import { PROGRESS_CHECKERS } from '../../runner/watchers/last-statuses.ts';
import type { Activity, Entry, Loop, LoopMessage, Standstill } from './activity.ts';
import { isHealthCheck } from './health-checks.ts';
import { statusAt } from './list.ts';
import { flatStatus, type Told } from './outline.ts';

export const isStandstill = ({ verdict, checker = '' }: Pick<Told, 'verdict' | 'checker'>): boolean =>
  verdict === false && PROGRESS_CHECKERS.includes(checker);

export function standstillIn(activity: Activity, states: readonly StateChange[]): Standstill {
  const atNs = activity.focusNs ?? activity.endNs;
  const nodes = statusesAt(atNs, states, (node) => statusAt(activity, node, atNs + 1));
  return { of: activity.of, atNs, nodes, loop: loopIn(activity) };
}

/** `statuses` is the field `nodes` of the results. The states must not have the harness's stop of the nodes. */
export const statusesAtEnd = (states: readonly StateChange[], statuses: Json | undefined): Standstill['nodes'] =>
  statusesAt(Number.POSITIVE_INFINITY, states, (node) => flatStatus(objectOf(plainData(objectOf(statuses)[node]))));

/** Adds what the harness knows of each node to what the node has reported. */
function statusesAt(
  atNs: number,
  states: readonly StateChange[],
  reportedBy: (node: string) => JsonObject | undefined,
): Standstill['nodes'] {
  // The harness stops every node at the end.
  const known = states.filter(({ time, up }) => time < atNs || (time === atNs && up));
  return [...new Map(known.map((state) => [state.node, state]))].map(([node, state]) => {
    const { up, paused, role = 'up', term } = state;
    if (!up) return { node, status: { role: hasFinished(state) ? role : 'down' } };
    return {
      node,
      status: { role, ...(paused && { paused }), ...(term !== undefined && { term }), ...reportedBy(node) },
    };
  });
}

const MIN_REPETITIONS = 3;
/** Faults of a node that is out anyway can go on during a standstill. */
const SHORTEST_SEARCH_NS = NS_PER_S;
const LONGEST_SEARCH_NS = 20 * NS_PER_S;
const CLIENTS = 'clients';
/** The host that asks services for their status. */
const OBSERVER = 'harness';

interface Seen extends Pick<LoopMessage, 'timeNs' | 'from' | 'to'> {
  readonly entry: Entry;
}

export function loopIn(activity: Activity): Loop {
  const { nodes, steps, focusNs: toNs = activity.endNs } = activity;
  const faultNs = steps.findLast(({ node, timeNs }) => node === undefined && timeNs < toNs)?.timeNs ?? 0;
  // At first, the nodes still react to the last fault or to its end.
  const searchNs = Math.max(SHORTEST_SEARCH_NS, Math.round((2 / 3) * (toNs - faultNs)));
  const fromNs = Math.max(activity.fromNs, toNs - Math.min(searchNs, LONGEST_SEARCH_NS));
  const seen = steps.flatMap(({ timeNs, node, entries }) =>
    node === undefined || timeNs < fromNs || timeNs > toNs
      ? []
      : entries.flatMap((entry): Seen[] => {
          if (entry.peer === OBSERVER) return [];
          const peer = nodes.find((one) => one === entry.peer) ?? CLIENTS;
          if (entry.kind === 'out') return [{ timeNs, from: node, to: peer, entry }];
          return entry.kind === 'in' && peer === CLIENTS ? [{ timeNs, from: peer, to: node, entry }] : [];
        }),
  );
  const kinds = [...Map.groupBy(seen, kindOf).values()].filter((all) => goesOn(all, toNs));
  const startNs = periodStart(kinds, seen);
  return {
    source: activity.source,
    fromNs,
    toNs,
    messages: kinds.flatMap((all) => messageOf(all, startNs)).sort((a, b) => a.timeNs - b.timeNs),
    others: seen.length - kinds.flat().length,
    silent: nodes.filter((node) => !seen.some(({ from }) => from === node)),
    lastOthers: nodes.flatMap((node) => lastOtherOf(node, activity, kinds)),
  };
}

function lastOtherOf(from: string, activity: Activity, kinds: readonly (readonly Seen[])[]): Loop['lastOthers'] {
  const { nodes, steps, focusNs = activity.endNs } = activity;
  const repeated = kinds.flatMap(([first]) => (first?.from === from ? [first.entry.name] : []));
  const isOther = ({ kind, name, fields, peer = '' }: Entry) =>
    kind === 'out' && nodes.includes(peer) && !repeated.includes(name) && !isHealthCheck({ name, fields });
  const step = steps.findLast(
    ({ node, timeNs, entries }) => node === from && timeNs <= focusNs && entries.some(isOther),
  );
  if (step === undefined) return [];
  const { name, fields, text } = step.entries.findLast(isOther) ?? {};
  const error = objectOf(fields)['grpc-message'] ?? (/ [45]\d\d$/.test(name ?? '') ? text : undefined);
  return [{ timeNs: step.timeNs, from, name, ...(typeof error === 'string' && error !== '' && { error }) }];
}

/** A granted vote and a refused one are two kinds. */
function kindOf({ from, to, entry: { name = '', fields } }: Seen): string {
  const flags = Object.values(objectOf(fields)).filter((value) => typeof value === 'boolean');
  return [from, to, name.replaceAll(/(?<=[/=])\d+/g, '#'), ...flags].join(' ');
}

const timeAt = (all: readonly Seen[], at: number): number => all.at(at)?.timeNs ?? 0;

/** A burst that has ended is no loop: the silence after it is longer than the burst. */
const goesOn = (all: readonly Seen[], toNs: number): boolean =>
  all.length >= MIN_REPETITIONS && toNs - timeAt(all, -1) < timeAt(all, -1) - timeAt(all, 0);

/** The end of the longest silence in a period of the slowest kind, so that a request comes before its answer. */
function periodStart(kinds: readonly (readonly Seen[])[], seen: readonly Seen[]): number {
  const [slowest = []] = kinds.toSorted((a, b) => timeAt(a, -2) - timeAt(b, -2));
  const period = seen.filter(({ timeNs }) => timeNs >= timeAt(slowest, -3) && timeNs <= timeAt(slowest, -2));
  const gaps = period.slice(1).map(({ timeNs }, at) => ({ timeNs, ns: timeNs - timeAt(period, at) }));
  return gaps.reduce((longest, gap) => (gap.ns >= longest.ns ? gap : longest), { timeNs: 0, ns: 0 }).timeNs;
}

function messageOf(all: readonly Seen[], startNs: number): readonly LoopMessage[] {
  // A segment with only the headers or the middle of a call has no contents, which is no sign that they vary.
  const isWhole = ({ entry }: Seen): boolean => (entry.fields ?? entry.text) !== undefined;
  const whole = all.filter(isWhole);
  const later = all.filter(({ timeNs }) => timeNs >= startNs);
  const shown = later.find(isWhole) ?? later[0];
  if (shown === undefined) return [];
  const { timeNs, from, to, entry } = shown;
  const leaves = whole.flatMap((one) => leavesOf(one.entry.fields ?? one.entry.text, ''));
  const [growing, varying]: [string[], string[]] = [[], []];
  for (const [path, ofPath] of Map.groupBy(leaves, ([path]) => path)) {
    const values = ofPath.map(([, value]) => value);
    if (values.length === whole.length && new Set(values.map((value) => stringifyJson(value))).size === 1) continue;
    const grows = values.every((value, at) => typeof value === 'number' && value >= Number(values[at - 1] ?? value));
    (grows && values.length === whole.length ? growing : varying).push(path || 'content');
  }
  const everyMs = nsToMs(timeAt(all, -1) - timeAt(all, 0)) / (all.length - 1);
  const { name, fields = entry.text || undefined, lost } = entry;
  return [{ timeNs, from, to, name, fields, ...(lost && { lost }), everyMs, growing, varying }];
}

const leavesOf = (value: Json | undefined, path: string): (readonly [string, Json | undefined])[] =>
  isObject(value)
    ? Object.entries(value).flatMap(([name, inner]) => leavesOf(inner, path === '' ? name : `${path}.${name}`))
    : [[path, value]];
