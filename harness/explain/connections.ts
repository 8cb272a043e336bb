/** Tells the connections of unchanged programs: all of them in the list of a node, and a few among the steps of a failure. */
import type { ConnectionEvent } from '../../histories/runs/connections.ts';
import { number } from '../core/wording.ts';
import type { ActivityStep } from './activity/activity.ts';
import type { Window } from './faults.ts';
import { instant } from './telling.ts';

function connectionText({ kind, from, to, server, untilNs }: ConnectionEvent): string {
  const isServer = server.startsWith(`${from}:`);
  if (kind === 'opened') return `${from} opens a connection to ${server}`;
  if (kind === 'held') {
    const end = untilNs === undefined ? ', and never arrives' : ` until ${instant(untilNs)}`;
    return `${isServer ? `${server} sends to ${to}` : `${from} sends to ${server}`}, but that is held up${end}`;
  }
  const verb = { refused: 'refuses', closed: 'closes', reset: 'resets' }[kind];
  return isServer ? `${server} ${verb} a connection from ${to}` : `${from} ${verb} a connection to ${server}`;
}

/** A pool opens a connection for each request that hangs, so a partition has hundreds of equal events. */
const BURST_NS = 250_000_000;

/** Each event is in the lists of both ends. Equal events that follow each other closely are one step. */
export function connectionActivity(events: readonly ConnectionEvent[], nodes: readonly string[]): ActivityStep[] {
  const bursts: { readonly first: ConnectionEvent; count: number }[] = [];
  const latest = new Map<string, (typeof bursts)[number]>();
  for (const event of events) {
    const link = [event.kind, event.from, event.to, event.server].join();
    let burst = latest.get(link);
    if (burst === undefined || event.timeNs - burst.first.timeNs > BURST_NS) {
      burst = { first: event, count: 0 };
      latest.set(link, burst);
      bursts.push(burst);
    }
    burst.count++;
  }
  return bursts.flatMap(({ first, count }) => {
    const text = `${connectionText(first)}${count === 1 ? '' : ` (${number(count)} such connections)`}`;
    return nodes
      .filter((node) => node === first.from || node === first.to)
      .map((node): ActivityStep => ({ timeNs: first.timeNs, node, entries: [{ kind: 'tcp', text }] }));
  });
}

interface Near extends Window {
  readonly nodes: readonly string[];
  /** The node of the violation, if it is known. */
  readonly suspect: string | undefined;
}

const TOLD: readonly ConnectionEvent['kind'][] = ['held', 'reset', 'refused', 'opened'];
const MOST_STEPS = 3;

/** One step for each kind of event between nodes. It prefers what has reached the suspect, or has failed to. */
export function connectionSteps(events: readonly ConnectionEvent[], { fromNs, toNs, nodes, suspect }: Near) {
  const near = events.filter(
    ({ timeNs, untilNs = timeNs, from, to }) =>
      untilNs >= fromNs && timeNs <= toNs && from !== to && nodes.includes(from) && nodes.includes(to),
  );
  // A new connection is news only between nodes whose earlier ones had trouble.
  const troubled = new Set<string>();
  const news = near.filter(({ kind, from, to }) => {
    const link = [from, to].sort().join();
    if (kind !== 'opened' && kind !== 'closed') troubled.add(link);
    return troubled.has(link);
  });
  const byKind = Map.groupBy(news, ({ kind }) => kind);
  return TOLD.flatMap((kind) => {
    const all = byKind.get(kind) ?? [];
    const first = all.find(({ to }) => to === suspect) ?? all.find(({ from }) => from === suspect) ?? all[0];
    if (first === undefined) return [];
    const more = all.length === 1 ? '' : ` (one of ${number(all.length)} such cases between nodes)`;
    return { timeNs: first.timeNs, node: first.from, text: `${connectionText(first)}${more}.` };
  }).slice(0, MOST_STEPS);
}
