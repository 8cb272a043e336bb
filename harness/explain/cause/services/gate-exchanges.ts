/**
 * Makes the exchanges of real processes: their statements from what has passed the gate, and the requests of the clients
 * from the history. Nothing is known about the inside of a process, so there are no lines of code.
 */
import {
  answerText,
  isRequestInput,
  type RequestAnswer,
  requestDetails,
  requestLabel,
} from '../../../../histories/api-requests.ts';
import type { Op } from '../../../../histories/op.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { type Json, stringifyJson } from '../../../core/json.ts';
import { countWhile } from '../../../core/lists.ts';
import type { Traffic } from '../../../environments/gate/traffic.ts';
import type { ProcessRecord, ServiceRecord } from '../../../environments/service-records.ts';
import { type Moment, requestKey } from './connections.ts';
import type { Exchange } from './exchange.ts';
import { exchangesOf } from './exchanges.ts';
import { shortened } from './protocols.ts';

export interface GatedRun {
  readonly traffic: readonly Traffic[];
  readonly history: readonly Op[];
  contactOf(process: number): NodeId;
  /** Whether this node can work for a request to that one. */
  mayServe(node: NodeId, contact: NodeId): boolean;
}

/** The processes of all nodes and of all databases. Each request counts as a process of its own, by its index. */
const [NODES, DATABASES] = [-1, -2];

export function gateExchanges(run: GatedRun): { records: readonly ServiceRecord[]; exchanges: readonly Exchange[] } {
  const { records, raced } = recordsOf(run.traffic);
  const requests = requestsIn(run, records);
  const statements = withoutGreetings(exchangesOf(records));
  const openAt = openRequests(requests);
  const placeOf = ({ from, to, statement }: Exchange): string => `${from} ${statement?.sql ?? statement?.verb ?? to}`;
  const background = new Set(statements.filter((one) => openAt(one).length === 0).map(placeOf));
  const directOwner = (one: Exchange): number | undefined => {
    const [only, other] = openAt(one);
    const isAlone = only !== undefined && other === undefined && run.mayServe(one.from, only.to);
    // An exchange without a statement is a call to a stand-in.
    const { role = 'work', isPush } = one.statement ?? {};
    const isOwn = isAlone && role === 'work' && !isPush && !background.has(placeOf(one));
    return raced.get(one.sent?.order ?? -1) ?? (isOwn ? only.received?.process : undefined);
  };
  const ofTransactions = new Map(
    statements.flatMap((one) => {
      const [transaction, owner] = [one.statement?.transaction, directOwner(one)];
      return transaction === undefined || owner === undefined ? [] : [[transaction, owner] as const];
    }),
  );
  const owned = statements.map((one): Exchange => {
    const process = ofTransactions.get(one.statement?.transaction ?? '') ?? directOwner(one);
    if (process === undefined || one.sent === undefined) return one;
    return { ...one, sent: { ...one.sent, process, context: requestKey(process, 0) } };
  });
  return { records, exchanges: [...requests, ...owned] };
}

/** Finds the requests that were open when a statement was sent. A whole run has thousands of both. */
function openRequests(requests: readonly Exchange[]): (statement: Exchange) => readonly Exchange[] {
  const at = (moment: Moment | undefined, some: readonly Exchange[] = []) =>
    some.filter(({ received, answer }) => isBetween(moment, received, answer?.sent));
  const afterEach: (readonly Exchange[])[] = [];
  for (const request of requests) afterEach.push([...at(request.received, afterEach.at(-1)), request]);
  return ({ sent }) => at(sent, afterEach[countWhile(requests, ({ received }) => isBetween(sent, received)) - 1]);
}

/** SQLAlchemy asks a new connection for its version and types in a transaction, with a savepoint. */
function withoutGreetings(all: readonly Exchange[]): readonly Exchange[] {
  const statements = all.flatMap(({ statement }) => (statement?.transaction === undefined ? [] : statement));
  const greeting = new Set(statements.filter(({ role }) => role === 'setup').map(({ transaction }) => transaction));
  for (const { role, verb, transaction } of statements) {
    if (role === 'work' && verb !== 'SAVEPOINT' && verb !== 'RELEASE') greeting.delete(transaction);
  }
  return all.filter(({ statement }) => !greeting.has(statement?.transaction));
}

const isBetween = (at?: Moment, from?: Moment, to?: Moment): boolean =>
  at !== undefined && from !== undefined && from.order < at.order && at.order < (to?.order ?? Number.POSITIVE_INFINITY);

/** What both ends of each connection would have recorded. `raced` has the request for the index of a record. */
function recordsOf(traffic: readonly Traffic[]) {
  const records: ServiceRecord[] = [];
  const raced = new Map<number, number>();
  const known = new Set<number>();
  for (const { timeNs, from, server, connection: socket, way, request, ...rest } of traffic) {
    const atNode = (record: ProcessRecord) =>
      records.push({ timeNs, node: from, peer: server, process: NODES, record });
    const atServer = (record: ProcessRecord) =>
      records.push({ timeNs, node: server, peer: from, process: DATABASES, record });
    if (!known.has(socket)) {
      known.add(socket);
      atNode({ kind: 'connected', socket, isAccepted: false, port: socket, peerPort: 0, address: server });
      atServer({ kind: 'connected', socket, isAccepted: true, port: 0, peerPort: socket, address: from });
    }
    const bytes = Buffer.from(rest.bytes, 'latin1');
    if (request !== undefined) raced.set(records.length, request);
    const write = { kind: 'write', socket, bytes, request: undefined, frames: [] } as const;
    if (way !== 'delivered') (way === 'passed' ? atNode : atServer)(write);
    if (way !== 'answered') (way === 'passed' ? atServer : atNode)({ kind: 'read', socket, bytes });
  }
  return { records, raced };
}

function requestsIn({ history, contactOf }: GatedRun, records: readonly ServiceRecord[]): readonly Exchange[] {
  const times = records.map(({ timeNs }) => timeNs);
  const valueText = (value: Json): string => stringifyJson(value);
  return history.flatMap((op): Exchange[] => {
    const { process: client, type, f, value, index: process } = op;
    if (client === 'nemesis' || type !== 'invoke' || !isRequestInput(value)) return [];
    // Between two records, in the order of the history.
    const momentOf = ({ time, index }: Op): Moment => {
      return { timeNs: time, process, order: countWhile(times, (ns) => ns <= time) - 1 / (index + 2) };
    };
    const end = history.find((one) => one.index > process && one.process === client);
    const result = end?.type === 'ok' ? answerText(end.value as RequestAnswer, valueText) : end && errorOf(end);
    const answer = end && { text: shortened(result ?? ''), sent: { ...momentOf(end), context: undefined, frames: [] } };
    return [
      {
        from: `c${client}`,
        to: contactOf(client),
        text: shortened(`${requestLabel(f, value.request)}${requestDetails(value, valueText)}`),
        sent: undefined,
        received: momentOf(op),
        handler: requestKey(process, 0),
        answer: answer && { ...answer, isRead: undefined },
        isPaired: true,
      },
    ];
  });
}

const errorOf = (end: Op): string => {
  const error = 'error' in end ? String(end.error) : '';
  return end.type === 'fail' || /^\D{0,12}5\d\d\b/.test(error) ? error.replace(/^answered /, '') : `nothing (${error})`;
};
