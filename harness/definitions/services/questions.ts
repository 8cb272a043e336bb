/**
 * Requests to a node that are not operations: whether it accepts connections, and what it answers over HTTP or TCP.
 * Readiness checks and status checks use them. Apart from that, this module maps HTTP statuses to their meanings.
 */
import type { Answers, BodyTest, Statuses, StatusPattern } from '../../../targets/definition.ts';
import {
  at,
  connectTo,
  exchange,
  isSimulated,
  type ProbeOutcome,
  type ProbeTimes,
  requestTo,
} from '../../../targets/exchange.ts';
import { type Endpoint, hostAndPort } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { withSecrets, withSecretValues } from '../../core/secret-variables.ts';

/**
 * A connection must stay open for this time. Proxies and container engines accept connections even if no process
 * listens behind them, and then close them immediately.
 */
const STAYS_OPEN_MS = 50;

/** What is wrong with connections to an address, such as `accepts no connection on ...`. Undefined if they work. */
export async function connectionProblem(endpoint: Endpoint, timeoutMs: number): Promise<string | undefined> {
  const [where, times] = [hostAndPort(endpoint), { timeoutMs, staysOpenMs: STAYS_OPEN_MS }];
  const outcome = await (isSimulated(endpoint) ? endpoint.probe(times) : probeSocket(endpoint, times));
  if (outcome === 'open') return undefined;
  if (outcome === 'closed') return `accepts connections on ${where}, but closes them immediately`;
  return `accepts no connection on ${where}${outcome === 'timeout' ? ` within ${timeoutMs} ms` : `: ${outcome.message}`}`;
}

function probeSocket(endpoint: Endpoint, { timeoutMs, staysOpenMs }: ProbeTimes): Promise<ProbeOutcome> {
  return new Promise((resolve) => {
    let atTimeout: ProbeOutcome = 'timeout';
    const socket = connectTo(endpoint, () => {
      atTimeout = 'open';
      socket.setTimeout(staysOpenMs);
    });
    const end = (outcome: ProbeOutcome): void => {
      socket.destroy();
      resolve(outcome);
    };
    socket.setTimeout(timeoutMs, () => end(atTimeout));
    socket.once('error', end);
    socket.once('close', () => end('closed'));
    socket.once('data', () => end('open'));
  });
}

interface HttpProbe {
  readonly endpoint: Endpoint;
  readonly path: string;
  readonly headers?: { readonly [name: string]: string } | undefined;
  readonly timeoutMs: number;
}

interface TcpProbe {
  readonly endpoint: Endpoint;
  /** The text to send. A line break is added if it has none at its end. */
  readonly text: string;
  readonly timeoutMs: number;
}

/** The rest of a longer answer is ignored. */
const MAX_TEXT = 65_536;
/** The answer is complete after this time without data, because some servers keep the connection open. */
const END_OF_ANSWER_MS = 100;

/** The answer of a node to a text over TCP, such as `ruok` or `INFO`. Undefined if there is none. Never rejects. */
export function tcpAnswer({ endpoint, text, timeoutMs }: TcpProbe): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connectTo(endpoint, () => socket.write(withSecrets(text.endsWith('\n') ? text : `${text}\n`)));
    let answer = '';
    const end = (): void => {
      socket.destroy();
      resolve(answer === '' ? undefined : answer);
    };
    socket.setEncoding('utf8');
    socket.setTimeout(timeoutMs, end);
    socket.on('data', (chunk) => {
      answer += chunk;
      if (answer.length > MAX_TEXT) end();
      else socket.setTimeout(END_OF_ANSWER_MS);
    });
    socket.once('error', end);
    socket.once('close', end);
  });
}

/** What is wrong with the answer to GET, such as `answers GET ... with 404`. Undefined if its status is expected. */
export async function httpProblem(probe: HttpProbe, expected: Statuses): Promise<string | undefined> {
  const { url } = requestTo(probe.endpoint, probe.path);
  try {
    const { status } = await get(probe);
    return meaningOf(status, { expected }) === undefined ? `answers GET ${url} with ${status}` : undefined;
  } catch (error) {
    return `does not answer GET ${url}: ${error instanceof Error ? error.message : String(error)}`;
  }
}

/** The answer to GET, if its status is 2xx. Never rejects. */
export async function httpAnswer(probe: HttpProbe): Promise<Answer | undefined> {
  return get(probe).then(
    ({ status, text, body }) => (status >= 200 && status < 300 ? { text, body } : undefined),
    () => undefined,
  );
}

const get = ({ endpoint, path, headers = {}, timeoutMs }: HttpProbe) =>
  exchange({
    ...requestTo(endpoint, withSecrets(path, encodeURIComponent)),
    headers: withSecretValues(headers),
    timeoutMs,
  });

interface Answer {
  readonly text: string;
  /** The parsed text, if it is JSON. */
  readonly body: Json | undefined;
}

/** The value at a path such as `body` or `body.data.value`. If the body is not JSON, `body` is its text. */
export function valueAt({ text, body }: Answer, place: string): Json | undefined {
  const [, ...steps] = place.split('.');
  return steps.length === 0 && body === undefined ? text : at(body, ...steps);
}

export const patternsOf = (answers: Answers | undefined): readonly (StatusPattern | BodyTest)[] =>
  answers === undefined ? [] : [answers].flat();

/**
 * The meaning of a status, if it is listed. A single status has precedence over a class: with `{ ok: '2xx', fail: 202
 * }`, 202 means `fail`.
 */
export function meaningOf<M extends string>(
  status: number,
  lists: {
    readonly [meaning in M]: Answers | undefined;
  },
): M | undefined {
  const meanings = Object.keys(lists) as M[];
  const isIn = (pattern: StatusPattern) => meanings.find((meaning) => patternsOf(lists[meaning]).includes(pattern));
  return isIn(status) ?? isIn(`${Math.floor(status / 100)}xx`);
}
