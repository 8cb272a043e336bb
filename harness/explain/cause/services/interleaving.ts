/**
 * Tells what the requests of the clients did inside a Node.js service, in one order: when each arrived, which messages and
 * statements it sent to other nodes, which files it used, where it waited while another one ran, and what it answered,
 * each with its lines of code.
 */

import { hasFinished, type StateChange } from '../../../../histories/states.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { DecodeCall } from '../../../../targets/target.ts';
import { nsToMs } from '../../../core/time.ts';
import type { ServiceRecord } from '../../../environments/service-records.ts';
import { Attribution, isClient } from './attribution.ts';
import type { Moment } from './connections.ts';
import { statementRows, statementsOf } from './databases/statement-rows.ts';
import type { Exchange } from './exchange.ts';
import { exchangesOf } from './exchanges.ts';
import { type Focus, focusOf, type Witnessed } from './focus.ts';
import { type SourceLine, SourceLines } from './source-lines.ts';
import type { Mark } from './stale-read.ts';
import { type Row, type StatementParts, waitRows } from './waits.ts';

export interface Interleaving {
  /** In the order of time. A message is listed when its receiver reads it, because that order decides a race. */
  readonly actions: readonly Action[];
  /** The number of actions that are left out, to keep the list short. */
  readonly omitted: number;
  /** Also left out: the other requests of the run, and the statements of these requests that do not seem to collide. */
  readonly others?: { readonly requests: number; readonly statements: number };
  /** If the actions are those of one episode: when its racing requests were sent. Earlier steps are its set-up. */
  readonly episodeMs?: number;
}

export interface Action {
  readonly timeMs: number;
  /** The client, such as `c0`, whose request this belongs to. Missing if that is not certain. */
  readonly client?: NodeId | undefined;
  /** The node whose code acts. */
  readonly node: NodeId;
  /** `request` and `answer` come from the client and go to it. A `call` goes to another node, which sends a `reply`. A `fault` stops or starts the node. */
  readonly kind: Row['kind'];
  /** `n2 to n1: GET /4 -> 200 17` */
  readonly text: string;
  /** For a statement to a database: the parts of `text`. */
  readonly statement?: StatementParts | undefined;
  /** The node does it for no request, as a worker does. */
  readonly isBackground?: true | undefined;
  /** Its part in the race of an episode. This is an estimate. */
  readonly mark?: Mark | undefined;
  /** The line that did it, and then its callers. Empty if it is not known. */
  readonly source: readonly SourceLine[];
}

const MAX_ACTIONS = 60;
/** Heartbeats and other work in the background would hide the requests. */
const MAX_UNATTRIBUTED = 12;

/** Undefined if no request of a client was recorded. */
export const interleavingOf = (
  records: readonly ServiceRecord[],
  states: readonly StateChange[] = [],
  witnessed?: Witnessed,
  decode?: DecodeCall,
): Interleaving | undefined =>
  focusedInterleaving(records, states, witnessed, exchangesOf(records, decode)).interleaving;

/** With `witnessed`, it has only the requests and statements of the violation. */
export function focusedInterleaving(
  records: readonly ServiceRecord[],
  states: readonly StateChange[],
  witnessed: Witnessed | undefined,
  exchanges = exchangesOf(records),
): { readonly interleaving?: Interleaving; readonly focus?: Focus | undefined } {
  const attribution = new Attribution(exchanges, records);
  const episode = witnessed?.episode;
  const isInTime = ({ timeNs } = { timeNs: -1 }): boolean =>
    episode === undefined || (timeNs >= episode.fromNs && timeNs < episode.untilNs);
  const ofClients = exchanges.filter(({ from, statement }) => isClient(from) && statement?.role !== 'setup');
  const requests = ofClients.filter(({ received }) => isInTime(received));
  if (requests.length === 0) return {};
  const { all, own } = statementsOf(exchanges, { attribution, requests });
  const focus = witnessed && focusOf(witnessed, { all, own: own.filter(({ began }) => isInTime(began)), requests });
  const { rows, omitted } = statementRows(focus?.statements ?? own, all);
  const statements = { rows: rows.map((row) => withMark(row, focus)), omitted };
  const shown = focus?.requests ?? requests;
  const others = { requests: requests.length - shown.length, statements: focus?.skipped ?? 0 };
  const seen = { records, states, exchanges, attribution, requests: shown, isPart: shown.length < ofClients.length };
  const interleaving = {
    ...actionsOf(seen, statements),
    ...(others.requests + others.statements > 0 && { others }),
    ...(episode && { episodeMs: nsToMs(episode.fromNs) }),
  };
  return { interleaving, focus };
}

/** Pipelined statements begin at one moment, and the row of a MULTI has several. */
function withMark(row: Row, focus: Focus | undefined): Row {
  const [, mark] =
    [...(focus?.marks ?? [])].find(
      ([{ began, exchange }]) => began.order === row.at.order && row.text.includes(exchange.text),
    ) ?? [];
  return mark === undefined ? row : { ...row, mark };
}

interface Seen {
  readonly records: readonly ServiceRecord[];
  readonly states: readonly StateChange[];
  readonly exchanges: readonly Exchange[];
  readonly attribution: Attribution;
  /** Those that are shown. */
  readonly requests: readonly Exchange[];
  /** The run has other requests, too. */
  readonly isPart: boolean;
}

function actionsOf(
  { records, states, exchanges, attribution, requests, isPart }: Seen,
  statements: { readonly rows: readonly Row[]; readonly omitted: number },
): Interleaving {
  const chosen = new Set<Exchange | undefined>(requests);
  const isOfOther = (exchange: Exchange): boolean => {
    const root = attribution.contextOf(exchange);
    return isClient(root?.from ?? '') && !chosen.has(root);
  };
  const clientOf = (exchange: Exchange): NodeId | undefined => attribution.rootOf(exchange)?.from;
  const calls = exchanges.filter(
    (one) => one.sent !== undefined && !isClient(one.to) && one.to !== 'harness' && !isOfOther(one),
  );
  const messages = calls.filter(({ statement }) => statement === undefined);
  const attributed = messages.filter((call) => isClient(clientOf(call) ?? ''));
  const unattributed = messages.filter((call) => clientOf(call) === undefined && isDuring(call, requests));
  const shown = [...attributed, ...(unattributed.length > MAX_UNATTRIBUTED ? [] : unattributed)];
  const arrivals = [...requests, ...shown].flatMap(({ received }) => received ?? []);
  const rows = [
    ...requests.flatMap(requestRows),
    ...exchanges
      .filter((one) => isClient(one.to) && (!isPart || chosen.has(attribution.contextOf(one))))
      .flatMap(pushRow),
    ...shown.flatMap((call) => callRows(call, clientOf(call), arrivals)),
    ...statements.rows,
  ];
  const faults = statements.rows.length === 0 ? [] : faultRows(states, records, rows);
  const waits = waitRows(records, { attribution, rows, calls, requests: chosen });
  const all = [...rows, ...(isPart ? nearRows(faults, rows) : faults), ...waits].sort(byTime);
  const kept = all.filter(({ mark }, at) => mark !== undefined || at >= all.length - MAX_ACTIONS);
  const lines = new SourceLines();
  return {
    actions: kept.map(({ at, frames, ...row }) => {
      return {
        timeMs: nsToMs(at.timeNs),
        ...row,
        source: lines.of(frames, { isStatement: row.statement !== undefined }),
      };
    }),
    omitted: all.length - kept.length + attributed.length + unattributed.length - shown.length + statements.omitted,
  };
}

/** Faults and the operations of real clients have no records, so `order` does not tell which of them came first. */
const byTime = ({ at: a }: Row, { at: b }: Row): number => a.timeNs - b.timeNs || a.order - b.order;

/** A crash or a pause explains why a node does not send its next statement. */
function faultRows(
  states: readonly StateChange[],
  records: readonly ServiceRecord[],
  rows: readonly Row[],
): readonly Row[] {
  const firstNs = Math.min(...rows.map(({ at }) => at.timeNs));
  const last = new Map<NodeId, StateChange>();
  return states.flatMap((state): readonly Row[] => {
    const { node, time, up, paused } = state;
    const before = last.get(node);
    last.set(node, state);
    if (before === undefined || time < firstNs || (before.up === up && before.paused === paused)) return [];
    if (hasFinished(state)) return [];
    const text = before.up === up ? (paused ? 'is paused' : 'resumes') : up ? 'starts again' : 'goes down';
    // What a node does at the same instant comes before it stops, and after it resumes.
    const next = records.findIndex(({ timeNs }) => (up && !paused ? timeNs >= time : timeNs > time));
    const at = { timeNs: time, order: (next < 0 ? records.length : next) - 0.5, process: 0 };
    return [{ at, node, kind: 'fault', text: `${node} ${text}`, frames: [] }];
  });
}

/** The faults of the nodes that act, until the last row. The next one of each node may be why nothing follows. */
function nearRows(faults: readonly Row[], rows: readonly Row[]): readonly Row[] {
  const isAfter = (fault: Row): boolean => rows.every((row) => byTime(fault, row) > 0);
  const nodes = new Set(rows.flatMap(({ node, statement }) => [node, statement?.database]));
  const own = faults.filter(({ node }) => nodes.has(node));
  const isNext = (fault: Row): boolean => own.find((one) => one.node === fault.node && isAfter(one)) === fault;
  return own.filter((fault) => !isAfter(fault) || isNext(fault));
}

/** Whether the message may have been sent for one of the requests: in its context, or while it was open. */
function isDuring({ sent }: Exchange, requests: readonly Exchange[]): boolean {
  return requests.some(({ received, answer, handler }) => {
    if (sent === undefined || received === undefined || received.order > sent.order) return false;
    return (
      (handler !== undefined && sent.context === handler) || answer === undefined || sent.order < answer.sent.order
    );
  });
}

function requestRows({ from: client, to: node, text, received, answer }: Exchange): readonly Row[] {
  if (received === undefined) return [];
  const request: Row = { at: received, client, node, kind: 'request', text: `${node} receives ${text}`, frames: [] };
  if (answer === undefined) return [request];
  const { sent } = answer;
  return [
    request,
    { at: sent, client, node, kind: 'answer', text: `${node} answers ${answer.text}`, frames: sent.frames },
  ];
}

/** A message to a client that is not known to answer a certain request. */
function pushRow({ from: node, to: client, text, sent }: Exchange): readonly Row[] {
  if (sent === undefined) return [];
  return [{ at: sent, client, node, kind: 'answer', text: `${node} sends the client ${text}`, frames: sent.frames }];
}

/** The reply has a row of its own if its sender has received another message in the meantime. */
function callRows(call: Exchange, client: NodeId | undefined, arrivals: readonly Moment[]): readonly Row[] {
  const { from, to, sent, received, answer } = call;
  if (sent === undefined) return [];
  const row = (rest: string): Row => {
    const text = `${from} to ${to}: ${call.text}${rest}`;
    return { at: received ?? sent, client, node: from, kind: 'call', text, frames: sent.frames };
  };
  if (received === undefined) return [row(` (${to} never reads it)`)];
  if (answer === undefined) return [row(call.isPaired ? ' (no reply)' : '')];
  const reply = `${answer.text}${answer.isRead === false ? ` (${from} never reads it)` : ''}`;
  const isInterrupted = arrivals.some(
    ({ process, order }) => process === received.process && order > received.order && order < answer.sent.order,
  );
  if (!isInterrupted) return [row(` -> ${reply}`)];
  const text = `${to} replies to ${from}: ${reply}`;
  return [row(''), { at: answer.sent, client, node: to, kind: 'reply', text, frames: answer.sent.frames }];
}
