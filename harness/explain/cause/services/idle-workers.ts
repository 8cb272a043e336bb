/**
 * For work that was never done: the last statement of each worker, and the connections that it has open at the end. They
 * tell a worker that has stopped asking from one that waits, and from one that has not connected again.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import { groupedBy } from '../../../core/lists.ts';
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
  /** From when it did nothing else than its last kind of statement. */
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
  const byNode = groupedBy(work, ({ exchange }) => exchange.from);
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
    // A periodic check can hide that the worker has stopped asking for jobs.
    const other = own.findLast((one) => kindOf(one) !== kindOf(last));
    const since =
      other === undefined || other === own.at(-2)
        ? ''
        : ` It has sent no other kind since ${statementText(other)} at ${instant(sentOf(other).timeNs)}.`;
    const sent = `${node} sends its last statement to ${last.exchange.to}: ${statementText(last)}.`;
    const idleNs = other === undefined || since === '' ? timeNs : sentOf(other).timeNs;
    // A connection that was never made again is one of those that it had while it worked.
    const earlier = `has ${connectionsText(
      node,
      until.filter((one) => one.timeNs <= idleNs),
    )}`;
    const change =
      state?.up === false || earlier === end ? '' : ` At ${instant(idleNs)} it ${earlier.replace('has', 'had')}.`;
    return { node, timeNs, idleNs, text: `${sent}${since}${change} At the end it ${end}.` };
  });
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
  const texts = [...groupedBy([...open.values()], (peer) => peer ?? 'another host')].map(
    ([peer, { length }]) => `${count(length, 'connections')} open to ${peer}`,
  );
  return joinNames(texts) || 'no connection open';
}
