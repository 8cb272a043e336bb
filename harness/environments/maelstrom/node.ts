/**
 * A node that speaks Maelstrom's protocol, from the start of its process to the end. It sends `init`, passes messages
 * in and out, and fails with a clear message if the process ends or writes a wrong line. Whether the process is real
 * or simulated is up to the `Launcher`.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { excerptOf, shortened } from '../../core/errors.ts';
import { didYouMean, parseJson } from '../../core/input.ts';
import { stringifyJson } from '../../core/json.ts';
import { printable } from '../../core/wording.ts';
import type { Body } from '../../workloads/maelstrom/index.ts';
import { OutputTail } from '../launch/output-tail.ts';
import type { HostedNode, Incarnation } from '../sim/host.ts';
import type { Stop } from '../sim/stop-in-code.ts';
import { type Envelope, LineReader, lineOf, MAX_LINE_LENGTH, parseLine, textOf } from './lines.ts';
import { services } from './services.ts';
import type { Traffic } from './traffic.ts';

/** Starts the processes of nodes. */
export interface Launcher {
  /** Calls the listener only in events of the incarnation. */
  start(incarnation: Incarnation, listener: ProcessListener): NodeProcess;
  /** Resolves when all processes, which were told to end, have ended. */
  close(): Promise<void>;
}

export interface ProcessListener {
  output(text: string): void;
  /** Text on standard error. */
  log(text: string): void;
  /** `how` is `exit code 1` or `signal SIGSEGV`. */
  ended(how: string): void;
  /** `why` also says what to do. */
  notStarted(why: string): void;
}

export interface NodeProcess {
  write(line: string): void;
  /** The size of what was written and not yet read. */
  readonly unreadBytes: number;
  setPaused?(isPaused: boolean): void;
  stopInCode?(stop: Stop): void;
  /** Sends SIGTERM. */
  terminate(): void;
  end(): void;
}

/** What all nodes of a cluster share. */
export interface NodeSurroundings {
  readonly nodes: readonly NodeId[];
  readonly traffic: Traffic;
  readonly launcher: Launcher;
  /** The names of the clients that have sent `init` or another request of the set-up. */
  readonly setUpClients: Set<NodeId>;
  log(node: NodeId, line: string): void;
}

/** Its message is all that users see. */
class NodeFailure extends Error {
  constructor(message: string) {
    super(message);
    this.stack = message;
  }
}

const MEGABYTE = 2 ** 20;
const MAX_UNREAD_BYTES = 64 * MEGABYTE;
const MAX_WAITING_BYTES = 256 * MEGABYTE;
const MAX_LOG_LINE_LENGTH = 65_536;
const MAX_QUOTED_LENGTH = 180;
const QUOTED_MESSAGES = 5;
/** Far above the numbers of the clients of a workload. */
const FIRST_SET_UP_CLIENT = 100_000_000;
/** A restarted node may need messages of its peers to answer `init`. It gets them after this time at the latest. */
const MAX_HOLD_MS = 3_000;

const STATUS: NodeStatus = { role: 'node', primary: false };

export class MaelstromNode implements HostedNode {
  readonly id: NodeId;
  readonly #incarnation: Incarnation;
  readonly #shared: NodeSurroundings;
  readonly #output = new LineReader(MAX_LINE_LENGTH, (line, isCut) => this.#read(line, isCut));
  readonly #log = new LineReader(MAX_LOG_LINE_LENGTH, (line) => this.#logLine(line));
  readonly #logTail = new OutputTail();
  readonly #lastLines: string[] = [];
  #process: NodeProcess | undefined;
  #request: { readonly client: NodeId; readonly type: string; done(): void } | undefined;
  /** Messages that wait for the set-up after a restart. */
  #held: Envelope[] | undefined;
  #heldBytes = 0;
  #holdsPeers = true;

  constructor(incarnation: Incarnation, shared: NodeSurroundings) {
    this.id = incarnation.host.id;
    this.#incarnation = incarnation;
    this.#shared = shared;
    incarnation.runtime.network.receive((src, bytes) => this.#receive({ src, dest: this.id, body: textOf(bytes) }));
  }

  status(): NodeStatus {
    return STATUS;
  }

  /** Starts the process and sends `init`. Calls `done` when the node has answered. */
  start(done: () => void): void {
    // Not during this call, because the host must know the node before it can fail.
    this.#incarnation.handleAfter(0, () => {
      this.#process = this.#shared.launcher.start(this.#incarnation, {
        output: (text) => this.#output.add(text),
        log: (text) => this.#log.add(text),
        ended: (how) => this.#failAfterEnd(how),
        notStarted(why) {
          throw new NodeFailure(why);
        },
      });
      this.setUp([{ type: 'init', node_id: this.id, node_ids: this.#shared.nodes }], done);
    });
  }

  /** The same after a kill. Clients and peers wait until the node has answered `init` and these requests. */
  restart(requests: readonly Body[]): void {
    this.#held = [];
    this.#incarnation.runtime.timers.after(MAX_HOLD_MS, () => {
      this.#holdsPeers = false;
      this.#release([]);
    });
    this.start(() => this.setUp(requests, () => this.#release(undefined)));
  }

  /** Sends one request after the other, each from a new client. No fault affects them. */
  setUp([first, ...later]: readonly Body[], done: () => void): void {
    if (first === undefined) {
      done();
      return;
    }
    const { setUpClients, traffic } = this.#shared;
    const client = `c${FIRST_SET_UP_CLIENT + setUpClients.size}`;
    setUpClients.add(client);
    this.#request = { client, type: String(first.type), done: () => this.setUp(later, done) };
    const message = { src: client, dest: this.id, body: stringifyJson({ ...first, msg_id: 1 }) };
    traffic.sent(message);
    this.#incarnation.handle(() => this.#write(message));
  }

  /** Why the node is not set up after this time. */
  complaint(seconds: number): string {
    const type = this.#request?.type ?? 'init';
    const { rest } = this.#output;
    const [last] = this.#lastLines.slice(-1);
    const advice =
      rest !== ''
        ? `it wrote ${quoted(rest)} without a line feed: end each message with one`
        : `it wrote ${last === undefined ? 'nothing' : `${quoted(last)} last`}: answer with the type ${type}_ok and in_reply_to, and flush standard output after each line`;
    return `node ${this.id} did not answer ${type} within ${seconds} s; ${advice}`;
  }

  setPaused(isPaused: boolean): void {
    this.#process?.setPaused?.(isPaused);
  }

  stopInCode(stop: Stop): void {
    this.#process?.stopInCode?.(stop);
  }

  terminate(): void {
    this.#process?.terminate();
  }

  async end(): Promise<void> {
    this.#log.flush();
    this.#process?.end();
  }

  #receive(message: Envelope): void {
    if (this.#process === undefined) this.#incarnation.handleAfter(0, () => this.#receive(message));
    else if (this.#held === undefined || !this.#mustWait(message)) this.#write(message);
    else {
      this.#held.push(message);
      this.#heldBytes += message.body.length;
      this.#checkUnread(this.#heldBytes);
    }
  }

  #mustWait({ src, body }: Envelope): boolean {
    const role = this.#shared.traffic.roleOf(src);
    return role === 'client' || (role === 'node' && this.#holdsPeers && JSON.parse(body).in_reply_to === undefined);
  }

  #release(stillHeld: Envelope[] | undefined): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = stillHeld;
    this.#heldBytes = 0;
    for (const message of held) this.#receive(message);
  }

  #write(message: Envelope): void {
    this.#process?.write(lineOf(this.#shared.traffic.received(message), message));
    this.#checkUnread(this.#process?.unreadBytes ?? 0);
  }

  #checkUnread(bytes: number): void {
    if (bytes <= MAX_UNREAD_BYTES) return;
    throw new NodeFailure(
      `more than ${MAX_UNREAD_BYTES / MEGABYTE} MB of messages wait for it: read standard input all the time, or send it fewer messages`,
    );
  }

  #read(line: string, isCut: boolean): void {
    if (this.#incarnation.retired) return;
    if (isCut) {
      throw wrongLine(line, `is longer than ${MAX_LINE_LENGTH / MEGABYTE} MB: end each message with a line feed`);
    }
    const message = parseLine(line);
    if ('problem' in message) throw malformedLine(line, message.problem);
    if (this.#lastLines.push(line) > QUOTED_MESSAGES) this.#lastLines.shift();
    const { traffic, setUpClients } = this.#shared;
    if (traffic.roleOf(message.src) === undefined) throw wrongLine(line, this.#unknownName('src', message.src));
    if (setUpClients.has(message.dest)) this.#answered(message, line);
    else if (traffic.roleOf(message.dest) === undefined) throw wrongLine(line, this.#unknownName('dest', message.dest));
    else traffic.send(message);
    if (traffic.waitingBytes <= MAX_WAITING_BYTES) return;
    throw new NodeFailure(
      `more than ${MAX_WAITING_BYTES / MEGABYTE} MB of messages are under way, the last one ${quoted(line)}: look for a loop that sends without waiting`,
    );
  }

  #unknownName(field: 'src' | 'dest', name: string): string {
    const known = [...this.#shared.nodes, ...Object.keys(services)];
    const advice =
      field === 'src'
        ? `use the node_id of init, which is ${this.id}`
        : `send to one of the node_ids of init, to the src of a request, or to ${Object.keys(services).join(', ')}`;
    const nearest = field === 'dest' && name.length > 3 ? didYouMean(name.slice(0, 40), known) : '';
    return `has the unknown ${field} ${excerptOf(name)}${nearest}: ${advice}`;
  }

  #answered(message: Envelope, line: string): void {
    const { traffic } = this.#shared;
    traffic.sent(message);
    traffic.received(message);
    const request = this.#request;
    const { type, in_reply_to: inReplyTo } = parseJson(message.body) as Body;
    // As with every client, other messages than the answer are dropped.
    if (request?.client !== message.dest || inReplyTo !== 1) return;
    if (type !== `${request.type}_ok`)
      throw wrongLine(line, `answers ${request.type}: answer it with the type ${request.type}_ok`);
    this.#request = undefined;
    request.done();
  }

  #logLine(line: string): void {
    this.#logTail.add(shortened(line, 2 * MAX_QUOTED_LENGTH));
    this.#shared.log(this.id, line);
  }

  #failAfterEnd(how: string): never {
    this.#log.flush();
    const written = [...this.#lastLines, this.#output.rest].filter((line) => line !== '');
    const { text } = this.#logTail;
    // The tail repeats the line that says why the process has ended.
    const [first = '', ...later] = text.split('\n');
    const [reason, logged] = later.includes(first) ? [` (${first})`, later] : ['', [first, ...later]];
    const lines = [
      `its process ended with ${how}${reason}, but a node must run until it is killed.`,
      ...(text === 'no output' ? [] : ['The end of its standard error:', ...logged.map(indented)]),
      ...(written.length === 0 ? [] : ['The end of its standard output:', ...written.map(quoted).map(indented)]),
    ];
    throw new NodeFailure(lines.join('\n'));
  }
}

const indented = (line: string): string => `  ${line}`;
const quoted = (line: string): string => printable(shortened(line, MAX_QUOTED_LENGTH));

/** Quotes the place at which the line stops being JSON, because the middle of a long line is left out otherwise. */
function malformedLine(line: string, problem: string): NodeFailure {
  const at = syntaxErrorAt(line);
  if (at === undefined) return wrongLine(line, problem);
  const from = Math.max(0, Math.min(at - MAX_QUOTED_LENGTH / 2, line.length - MAX_QUOTED_LENGTH));
  const to = from + MAX_QUOTED_LENGTH;
  const part = `${from > 0 ? '...' : ''}${line.slice(from, to)}${to < line.length ? '...' : ''}`;
  const isJoined = line[at] === '{' && !('problem' in parseLine(line.slice(0, at)));
  const reason = isJoined
    ? 'has two messages on one line: end each with a line feed, and let threads share a lock while they write'
    : problem;
  return new NodeFailure(`it wrote the line \`${printable(part)}\`, which ${reason}.`);
}

/** Undefined if the line is JSON, or if Node.js does not name the position. */
function syntaxErrorAt(line: string): number | undefined {
  try {
    JSON.parse(line);
    return undefined;
  } catch (error) {
    const [, position] = / JSON at position (\d+)(?: \(.*\))?$/.exec((error as SyntaxError).message) ?? [];
    return position === undefined || line.trim() === '' ? undefined : Number(position);
  }
}

const wrongLine = (line: string, problem: string): NodeFailure =>
  new NodeFailure(`it wrote ${line.trim() === '' ? 'a line that' : `the line \`${quoted(line)}\`, which`} ${problem}.`);
