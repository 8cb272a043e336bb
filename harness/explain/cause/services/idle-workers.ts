/**
 * For work that was never done: the last statement of each worker, and the connections that it has open at the end. They
 * tell a worker that has stopped asking from one that waits, and from one that has not connected again.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import { count, joinNames } from '../../../core/wording.ts';
import type { ServiceRecord } from '../../../environments/service-records.ts';
import { instant } from '../../telling.ts';
import type { Trace } from '../trace.ts';
import { Attribution } from './attribution.ts';
import { type Told, toldOf } from './databases/timeline.ts';
import { exchangesOf } from './exchanges.ts';
import { shortened } from './protocols.ts';

export interface LastWork {
  readonly node: NodeId;
  readonly timeNs: number;
  readonly text: string;
  /** When it sent the statement after which only periodic ones came. */
  readonly idleNs?: number;
}

const MAX_WORKERS = 3;
const MAX_LENGTH = 60;

/** Without a service in the role of a worker, the nodes that send statements for no request count as workers. */
export function lastWorkIn({ records, plan, states }: Pick<Trace, 'records' | 'plan' | 'states'>, endNs: number) {
  const until = records.filter(({ timeNs }) => timeNs <= endNs);
  const exchanges = exchangesOf(until);
  const work = toldOf(exchanges, new Attribution(exchanges, until)).filter(
    ({ isBackground, statement, exchange }) =>
      isBackground && statement.role === 'work' && !statement.isPush && exchange.sent !== undefined,
  );
  const byNode = Map.groupBy(work, ({ exchange }) => exchange.from);
  const named = (plan.services ?? []).filter(({ role }) => role === 'worker').flatMap(({ nodes }) => nodes);
  const workers = plan.reproduction.nodes.filter((node) =>
    named.length > 0 ? named.includes(node) : byNode.has(node),
  );
  return workers.slice(0, MAX_WORKERS).map((node): LastWork => {
    const own = byNode.get(node)?.toSorted((a, b) => sentOf(a).order - sentOf(b).order) ?? [];
    const last = own.at(-1);
    const state = states.findLast((one) => one.node === node && one.time <= endNs);
    const end = state?.up === false ? 'is down' : `has ${connectionsText(node, until)}`;
    if (last === undefined) return { node, timeNs: endNs, text: `${node} has sent no statement, and ${end}.` };
    const { timeNs } = sentOf(last);
    const stop = stopIn(own, last);
    const sent = `${node} sends its last statement to ${last.exchange.to}: ${statementText(last)}.`;
    const idleNs = stop?.timeNs ?? timeNs;
    // A connection that was never made again is one of those that it had while it worked.
    const earlier = `has ${connectionsText(
      node,
      until.filter((one) => one.timeNs <= idleNs),
    )}`;
    const change =
      state?.up === false || earlier === end ? '' : ` At ${instant(idleNs)} it ${earlier.replace('has', 'had')}.`;
    return { node, timeNs, idleNs, text: `${sent}${stop?.text ?? ''}${change} At the end it ${end}.` };
  });
}

/** Periodic checks can hide that a worker has stopped asking for jobs. */
function stopIn(own: readonly Told[], last: Told): Pick<LastWork, 'timeNs' | 'text'> | undefined {
  const lastOfKinds = new Set(new Map(own.map((one) => [kindOf(one), one])).values());
  const others = own.filter((one) => one !== last && lastOfKinds.has(one));
  const open = others.findLast(({ exchange }) => exchange.answer?.isRead !== true);
  const other = open ?? others.at(-1);
  if (other === undefined || (open === undefined && other === own.at(-2))) return undefined;
  const { timeNs } = sentOf(other);
  const start = other === others.at(-1) ? 'It has sent no other kind since' : 'It never repeats';
  return { timeNs, text: ` ${start} ${statementText(other)} at ${instant(timeNs)}.` };
}

function statementText({ exchange: { text, answer } }: Told): string {
  const result = answer?.isRead === true ? shortened(answer.text || 'done', MAX_LENGTH / 2) : 'no answer';
  return `${shortened(text, MAX_LENGTH)} -> ${result}`;
}

/** Without its values. Redis gets a script first whole, and then by its hash. */
const kindOf = ({ statement: { sql, verb }, exchange }: Told): string | undefined =>
  sql ?? (verb.startsWith('EVAL') ? exchange.text.split(' ')[1] : verb);

const sentOf = ({ exchange, began }: Told) => exchange.sent ?? began;

/** Those that the present process of the node has made, and has not seen closed. */
function connectionsText(node: NodeId, records: readonly ServiceRecord[]): string {
  const own = records.filter((one) => one.node === node);
  const open = new Map<number, NodeId | undefined>();
  for (const { process, peer, record } of own) {
    if (process !== own.at(-1)?.process) continue;
    if (record.kind === 'connected' && !record.isAccepted) open.set(record.socket, peer);
    if (record.kind === 'closed') open.delete(record.socket);
  }
  const texts = [...Map.groupBy([...open.values()], (peer) => peer ?? 'another host')].map(
    ([peer, { length }]) => `${count(length, 'connections')} open to ${peer}`,
  );
  return joinNames(texts) || 'no connection open';
}
