/** What a request of a service did between its messages: calls of files and other waits, one row for each call of its code. */

import type { NodeId } from '../../../../targets/runtime.ts';
import { nsToMs } from '../../../core/time.ts';
import { duration, printable } from '../../../core/wording.ts';
import type { Frame, ServiceRecord } from '../../../environments/service-records.ts';
import { type Attribution, isClient } from './attribution.ts';
import { type Moment, type RequestKey, requestKey, type Write } from './connections.ts';
import type { Exchange } from './exchange.ts';
import { bytesText } from './protocols.ts';
import type { Mark } from './stale-read.ts';

/** An action whose lines are not looked up yet. */
export interface Row {
  readonly at: Moment;
  readonly client?: NodeId | undefined;
  readonly node: NodeId;
  readonly kind: 'request' | 'call' | 'reply' | 'file' | 'wait' | 'answer' | 'fault';
  readonly text: string;
  readonly statement?: StatementParts;
  readonly isBackground?: true;
  readonly mark?: Mark;
  readonly frames: readonly Frame[];
}

/** The parts of the text of an action. */
export interface StatementParts {
  readonly database: NodeId;
  readonly text: string;
  /** `1 row: (id=7)`, `error 40001: …`, `waits for a lock`. Empty if it has only succeeded. */
  readonly result: string;
  /** Transactions are numbered from 1, in the order of their first rows. */
  readonly transaction?: number | undefined;
  readonly state: 'done' | 'waiting' | 'failed' | 'unanswered';
}

interface Known {
  readonly attribution: Attribution;
  readonly rows: readonly Row[];
  readonly calls: readonly Exchange[];
  /** The requests of clients that are shown. */
  readonly requests: ReadonlySet<Exchange | undefined>;
}

/** One call of the user's code. It may begin several asynchronous resources, and continue several times. */
interface Wait {
  readonly node: NodeId;
  readonly began: Write;
  /** The function and its files, if it is a call of `node:fs`. */
  readonly file?: string;
  isTimer?: boolean;
  ended?: Moment;
  result?: string | Uint8Array | undefined;
}

/** All calls of files for clients, and the other waits during which the process did something for another client. */
export function waitRows(records: readonly ServiceRecord[], known: Known): readonly Row[] {
  const { attribution } = known;
  const isShown = (request: RequestKey): boolean =>
    known.requests.has(attribution.contextOf(attribution.incomingOf(request)));
  const waits = waitsIn(records, isShown).map((wait) => ({
    ...wait,
    client: attribution.rootOfWrite(wait.began)?.from,
  }));
  const files = waits.flatMap(({ client, ...wait }): readonly Row[] => {
    const { node, began, file } = wait;
    const from = client ?? attribution.incomingOf(began.context ?? '')?.from;
    if (file === undefined || !isClient(from ?? '')) return [];
    const text = `${node} calls ${file}${outcomeText(wait)}`;
    return [{ at: began, client, node, kind: 'file', text, frames: began.frames }];
  });
  const moments = [
    ...known.rows,
    ...waits.flatMap(({ client, began, ended }) => (ended ? [began, ended].map((at) => ({ client, at })) : [])),
  ];
  const others = waits.flatMap(({ node, client, began, ended, file, isTimer }): readonly Row[] => {
    if (file !== undefined || ended === undefined || !isClient(client ?? '') || began.frames.length === 0) return [];
    const isOvertaken = moments.some(
      (one) => one.client !== client && one.at.process === began.process && isBetween(one.at, began, ended),
    );
    if (!isOvertaken || isForMessage(began, ended, known)) return [];
    const answered = attribution.incomingOf(began.context ?? '')?.answer?.sent;
    const isLeftBehind = answered !== undefined && answered.order < ended.order;
    // Such as the idle timer of a pool or a socket: the request does not await it, and no step follows it.
    if (isLeftBehind && [...known.rows, ...files].every(({ at }) => at.order < ended.order)) return [];
    const text = `${node} waits ${lengthOf(began, ended)}${isTimer ? ' for a timer' : ''}${isLeftBehind ? ' in the background' : ''}`;
    return [{ at: began, client, node, kind: 'wait', text, frames: began.frames }];
  });
  return [...files, ...others];
}

const isBetween = ({ order }: Moment, began: Moment, ended: Moment): boolean =>
  order > began.order && order < ended.order;

const lengthOf = (began: Moment, ended: Moment): string => duration(nsToMs(ended.timeNs - began.timeNs));

function outcomeText({ began, ended, result }: Wait): string {
  if (ended === undefined) return ' (never finishes)';
  const content = result instanceof Uint8Array ? (result.length === 0 ? 'empty' : bytesText(result)) : result;
  const length = ended.timeNs > began.timeNs ? ` (takes ${lengthOf(began, ended)})` : '';
  return `${content === undefined ? '' : ` -> ${content}`}${length}`;
}

/** The wait for a reply, or for the body of the request, is told by that message. */
function isForMessage(began: Write, ended: Moment, { attribution, calls }: Known): boolean {
  const received = attribution.incomingOf(began.context ?? '')?.received;
  if (received !== undefined && received.order > began.order) return true;
  return calls.some(({ sent, answer }) => {
    if (sent === undefined || sent.context !== began.context) return false;
    const isOpen = sent.order < began.order && (answer === undefined || answer.sent.order > began.order);
    return isOpen || isBetween(sent, began, ended);
  });
}

function waitsIn(records: readonly ServiceRecord[], isShown: (request: RequestKey) => boolean): readonly Wait[] {
  const waits: Wait[] = [];
  const byNumber = new Map<string, Wait>();
  for (const [order, { timeNs, node, process, record }] of records.entries()) {
    if (record.kind === 'query' || !('wait' in record || 'call' in record)) continue;
    const key = 'wait' in record ? `${process} wait ${record.wait}` : `${process} call ${record.call}`;
    const moment = { timeNs, order, process };
    if (record.kind === 'resumed' || record.kind === 'file result') {
      const wait = byNumber.get(key);
      if (wait !== undefined && record.kind === 'file result')
        Object.assign(wait, { ended: moment, result: record.result });
      else if (wait !== undefined && wait.file === undefined) wait.ended = moment;
    } else if (record.request !== undefined && isShown(requestKey(process, record.request))) {
      const began = { ...moment, context: requestKey(process, record.request), frames: record.frames };
      const file = record.kind === 'file call' && printable(`${record.name} ${record.files.join(' to ')}`);
      const own: Wait = { node, began, ...(file && { file }) };
      const wait = file ? own : (sameCallIn(waits, began) ?? own);
      if (wait === own) waits.push(own);
      if (record.kind === 'suspended' && record.resource === 'Timeout') wait.isTimer = true;
      byNumber.set(key, wait);
    }
  }
  return waits;
}

/**
 * `await sleep(3)` makes a promise and a timer in `sleep`, and then a promise for the `await`: at one instant, and
 * from the same line or from its callers.
 */
function sameCallIn(waits: readonly Wait[], { context, timeNs, frames }: Write): Wait | undefined {
  const last = waits.findLast(({ began }) => began.context === context);
  const [own] = frames;
  const isSame = last?.began.frames.some(({ file, line }) => file === own?.file && line === own.line);
  return isSame && last?.began.timeNs === timeNs ? last : undefined;
}
