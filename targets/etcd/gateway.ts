/**
 * A client of etcd's JSON gateway. It sends one POST for each request, without retries. An error of etcd becomes
 * `DidNotHappen` if `ETCD_ERRORS` says that the request certainly had no effect; any other error, or no answer, means
 * an unknown outcome.
 */

import type { Json } from '../../harness/core/json.ts';
import { at, exchange, parsedJson, requestTo } from '../exchange.ts';
import type { NodeId } from '../runtime.ts';
import { type Addresses, DidNotHappen, type Endpoint } from '../target.ts';

export { at };

export type Fields = { readonly [name: string]: Json };

export class Gateway {
  readonly #endpoint: Endpoint;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async post(path: string, request: Fields, timeoutMs: number): Promise<Json> {
    const { text, body } = await this.#send(path, request, timeoutMs);
    return checked(path, text, body);
  }

  /** For requests with a stream of answers, such as a snapshot. Resolves at its end. */
  async postForStream(path: string, request: Fields, timeoutMs: number): Promise<readonly Json[]> {
    const { text } = await this.#send(path, request, timeoutMs);
    // Each answer is one line.
    return text
      .trim()
      .split('\n')
      .map((line) => checked(path, line, parsedJson(line)));
  }

  #send(path: string, body: Fields, timeoutMs: number) {
    return exchange({ method: 'POST', body, timeoutMs, ...requestTo(this.#endpoint, `/v3/${path}`) });
  }
}

/** Returns the answer, or throws the error that it reports. */
function checked(path: string, text: string, answer: Json | undefined): Json {
  if (answer === undefined) throw new Error(`${path} was answered with what is no JSON: ${text.slice(0, 80)}`);
  // Before 3.6, errors have both fields; since 3.6 only `message`.
  const error = at(answer, 'error') ?? at(answer, 'message');
  if (error === undefined) return answer;
  const words = String(at(error, 'message') ?? error);
  throw isDefinite(words) ? new DidNotHappen(words) : new Error(words);
}

/** The ports of etcd for clients and for the other members. */
export const PORTS = { client: 2379, peer: 2380 } as const;

export const gatewayOf = (addresses: Addresses, node: NodeId): Gateway =>
  new Gateway(addresses.route('client', node, PORTS.client));

export const base64 = (text: string): string => Buffer.from(text).toString('base64');
export const fromBase64 = (json: Json | undefined): string => Buffer.from(String(json ?? ''), 'base64').toString();

interface ErrorRow {
  /** The exact text of the error. gRPC codes are too coarse: `Unavailable` can be a refusal or a timeout. */
  readonly says: string;
  readonly outcome: 'definite' | 'unknown';
  readonly reason: string;
}

/**
 * What each etcd error says about a write: `definite` if it certainly had no effect, otherwise `unknown`. Errors that
 * are not in the table are unknown, and so are all errors that can occur after the request has entered the log. Failed
 * reads do not need the table, because they change nothing.
 */
export const ETCD_ERRORS: readonly ErrorRow[] = [
  ...rows('definite', 'the request is refused as malformed before it is proposed', [
    'etcdserver: key is not provided',
    'etcdserver: value is provided',
    'etcdserver: lease is provided',
    'etcdserver: too many operations in txn request',
    'etcdserver: duplicate key given in txn request',
    'etcdserver: request is too large',
  ]),
  ...rows('definite', 'the lease is looked up before anything is written, and a transaction is all or nothing', [
    'etcdserver: requested lease not found',
  ]),
  ...rows('definite', 'a lease of that number or length is refused, and none is made', [
    'etcdserver: lease already exists',
    'etcdserver: too large lease TTL',
  ]),
  ...rows('definite', 'the store has no such revision, and changes nothing', [
    'etcdserver: mvcc: required revision has been compacted',
    'etcdserver: mvcc: required revision is a future revision',
  ]),
  ...rows('definite', 'the server is behind with applying its log, and refuses what it would have to propose', [
    'etcdserver: too many requests',
  ]),
  ...rows('definite', 'raft refused the proposal on this server, so it is in no log', ['raft proposal dropped']),
  ...rows('definite', 'the call is refused as one that this server or cluster does not serve', [
    'etcdserver: not capable',
    'etcdserver: rpc not supported for learner',
  ]),
  ...rows('definite', 'etcd refuses a change of members that could cost it its quorum, before it proposes the change', [
    'etcdserver: unhealthy cluster',
    'etcdserver: re-configuration failed due to not enough started members',
    'etcdserver: too many learner members in cluster',
    'etcdserver: can only promote a learner member which is in sync with leader',
  ]),
  ...rows('definite', 'the members do not allow this change, and they are looked up before anything changes', [
    'etcdserver: member not found',
    'etcdserver: member ID already exist',
    'etcdserver: Peer URLs already exists',
    'etcdserver: can only promote a learner member',
    'etcdserver: bad leader transferee',
  ]),
  ...rows('unknown', 'the request was proposed, and may still be committed after the timeout', [
    'etcdserver: request timed out',
    'etcdserver: request timed out, possibly due to previous leader failure',
    'etcdserver: request timed out, possibly due to connection lost',
    'etcdserver: request timed out, waiting for the applied index took too long',
    'etcdserver: request timed out, leader transfer took too long',
    'context deadline exceeded',
    'context canceled',
  ]),
  ...rows('unknown', 'the server stopped while it waited for a proposal', ['etcdserver: server stopped']),
  ...rows('unknown', 'the leader may have accepted the request before it lost its leadership', [
    'etcdserver: leader changed',
    'etcdserver: no leader',
    'etcdserver: not leader',
  ]),
  // etcd applies this write on every server, and only adds the error to the answer.
  ...rows('unknown', 'the first request over the quota is applied, and answered with this', [
    'etcdserver: mvcc: database space exceeded',
  ]),
  ...rows('unknown', 'a corrupt server may have done anything', ['etcdserver: corrupt cluster']),
];

const DEFINITE: ReadonlySet<string> = new Set(
  ETCD_ERRORS.filter(({ outcome }) => outcome === 'definite').map(({ says }) => says),
);

export const isDefinite = (words: string): boolean => DEFINITE.has(words);

function rows(outcome: ErrorRow['outcome'], reason: string, says: readonly string[]): readonly ErrorRow[] {
  return says.map((words) => ({ says: words, outcome, reason }));
}
