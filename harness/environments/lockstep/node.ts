/** `Runtime` over a pipe: turns the callbacks of one start of a node into events, and the program's effects into calls. */

import type { NodeId, Runtime, Timer } from '../../../targets/runtime.ts';
import type { NodeStatus, RunOptions } from '../../../targets/target.ts';
import { excerptOf } from '../../core/errors.ts';
import { type JsonObject, objectOf, stringifyJson } from '../../core/json.ts';
import { OutputTail } from '../launch/output-tail.ts';
import type { HostedNode } from '../sim/host.ts';
import { termFields } from '../term-fields.ts';
import { type Answer, type Effect, effectsIn } from './effects.ts';
import { decode, encode, type Request, textOf } from './messages.ts';
import type { ProcessPool } from './pool.ts';
import { type LockstepProcess, ProtocolError } from './process.ts';
import type { Transcript } from './transcripts.ts';

const VERSION = 1;
const MAX_STEPS_AT_ONE_INSTANT = 100_000;
/** No run is that long, and a later time may not fit the clock. */
const MAX_TIMER_MS = 30 * 24 * 3_600_000;
const MAX_STACK_LINES = 40;
/** SIGHUP, SIGINT, SIGKILL and SIGTERM come from outside, for example when memory runs out. */
const KILLED: readonly (number | undefined)[] = [undefined, 129, 130, 137, 143];
const NOT_EXECUTED: readonly (number | undefined)[] = [126, 127];

/** What the nodes of one run share. */
export interface RunState {
  readonly pool: ProcessPool;
  /** The names of all files that any node has written. */
  readonly files: Set<string>;
  /** The operations that have reached a node, by their ids. */
  readonly operations: Map<string, { readonly client: NodeId; readonly f: string }>;
  readonly isRefused: boolean;
  /** Of all nodes together. */
  steps: number;
  transcriptOf(node: NodeId, isNewProcess: boolean): Transcript | undefined;
  /** Ends the run, because the program has broken the protocol at this event. */
  refuse(node: NodeId, event: string, problem: string): void;
}

export class LockstepNode implements HostedNode {
  readonly #runtime: Runtime;
  readonly #run: RunState;
  readonly #nodes: readonly NodeId[];
  readonly #timers = new Map<string, Timer>();
  readonly #transcript: Transcript | undefined;
  #process: LockstepProcess | undefined;
  #status: NodeStatus = { role: 'node', primary: false };
  #hasFiles = false;
  #hadFailedSync = false;
  #steps = 0;
  #instantMs = -1;
  #stepsBeforeInstant = 0;

  constructor(runtime: Runtime, run: RunState, { workload, settings, bug }: RunOptions) {
    const { self, peers, disk, network, random } = runtime;
    this.#runtime = runtime;
    this.#run = run;
    this.#nodes = [self, ...peers].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
    if (run.isRefused) return;
    try {
      this.#process = run.pool.take();
    } catch (error) {
      // The machine is at fault, and a thrown error would blame the node.
      run.refuse(self, 'start', `got no process: ${error instanceof Error ? error.message : error}`);
      return;
    }
    this.#transcript = run.transcriptOf(self, this.#process.steps === 0);
    const files = [...run.files].sort().flatMap((name) => {
      const bytes = disk.read(name);
      return bytes === undefined ? [] : [[name, textOf(bytes)]];
    });
    this.#hasFiles = files.length > 0;
    network.receive((from, bytes) => this.#receive(from, bytes));
    const start = { event: 'start', version: VERSION, node: self, nodes: this.#nodes, seed: random.int(2 ** 31) };
    this.#step(fieldsOf({ ...start, workload, settings, bug: bug ?? null, files: Object.fromEntries(files) }));
  }

  status(): NodeStatus {
    return this.#status;
  }

  async end(): Promise<void> {
    if (this.#process !== undefined) this.#run.pool.release(this.#process);
    this.#process = undefined;
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (this.#nodes.includes(from)) {
      this.#step(`"event":"message","from":"${from}","body":${textOf(bytes)}`);
      return;
    }
    const { type: f, id, value } = decode(bytes) as Request;
    // A connection would deliver a request once, so programs need no sessions.
    if (this.#run.operations.has(id)) return;
    this.#run.operations.set(id, { client: from, f });
    this.#step(fieldsOf({ event: 'operation', id, f, value }));
  }

  /** Throws if the node has failed. */
  #step(fields: string): void {
    const program = this.#process;
    const { clock, self } = this.#runtime;
    if (program === undefined || this.#run.isRefused) return;
    const step = this.#steps++;
    const nowNs = Math.floor(clock.monotonic());
    const event = `{${fields},"step":${step},"monotonicNs":${digitsOf(nowNs)},"wallMs":${digitsOf(Math.floor(clock.wall()))}}`;
    try {
      this.#countStep(Math.floor(nowNs / 1e6));
      this.#transcript?.addEvent(event);
      const line = program.exchange(event);
      if (program.errorOutput !== '') for (const text of linesOf(program.errorOutput)) this.#runtime.log(text);
      if (line === undefined) throw this.#endOf(program);
      for (const effect of effectsIn(line, step)) this.#perform(effect);
      this.#transcript?.addEffects(line);
    } catch (error) {
      if (error instanceof ProtocolError) program.close();
      void this.end();
      if (!(error instanceof ProtocolError)) throw error;
      this.#transcript?.endWithMistake();
      this.#run.refuse(self, event, error.message);
    }
  }

  #countStep(nowMs: number): void {
    if (nowMs !== this.#instantMs) this.#stepsBeforeInstant = this.#run.steps;
    this.#instantMs = nowMs;
    if (this.#run.steps++ - this.#stepsBeforeInstant < MAX_STEPS_AT_ONE_INSTANT) return;
    throw new ProtocolError(
      'and its peers made 100,000 steps in one millisecond: look for a timer without a delay, or messages that multiply',
    );
  }

  #endOf(program: LockstepProcess): Error {
    const { exitCode, steps, errorOutput } = program;
    program.close();
    if (KILLED.includes(exitCode)) return new ProtocolError('was killed from outside: check that memory suffices');
    if (exitCode === 0 && !this.#hadFailedSync)
      return new ProtocolError('ended with exit code 0: read events until the input ends');
    const [lines, tail] = [linesOf(errorOutput), new OutputTail()];
    for (const line of lines) tail.add(line);
    const [reason = ''] = tail.text.split('\n', 1);
    const at = lines.lastIndexOf(reason);
    // Rust says where it has panicked, and why on the next line.
    const message = `${reason.endsWith(':') ? lines.slice(at, at + 2).join(' ') : reason} (exit code ${exitCode})`;
    if (steps === 0 && (!this.#hasFiles || NOT_EXECUTED.includes(exitCode))) {
      return new ProtocolError(`did not start: ${message}; run lockstep.command by itself, and repair it`);
    }
    // The stack follows the message in most languages, and comes before it in Python.
    return panicOf([message, ...lines.slice(Math.max(0, Math.min(at, lines.length - MAX_STACK_LINES)))]);
  }

  #perform(effect: Effect): void {
    const runtime = this.#runtime;
    switch (effect.effect) {
      case 'send':
        runtime.network.send(this.#checkedNode(effect.to), effect.body);
        return;
      case 'timer':
      case 'cancel':
        this.#setTimer(effect.name, effect.effect === 'timer' ? Number(effect.ms) : undefined);
        return;
      case 'append':
      case 'write':
        this.#run.files.add(effect.file);
        runtime.disk[effect.effect](effect.file, Buffer.from(effect.data));
        return;
      case 'sync':
        runtime.disk.sync(effect.file, (error) => {
          this.#hadFailedSync ||= error !== undefined;
          const why = error === undefined ? null : quoted(error.message);
          this.#step(`"event":"synced","file":${quoted(effect.file)},"id":${effect.id ?? null},"error":${why}`);
        });
        return;
      case 'status':
        for (const member of effect.members ?? []) this.#checkedNode(member);
        this.#status = statusOf(effect);
        return;
      case 'invariant':
        this.#state(effect);
        return;
      case 'log':
        for (const text of linesOf(effect.text)) runtime.log(text);
        return;
      case 'reached':
        runtime.reached?.(effect.situation);
        return;
      case 'panic':
        throw panicOf(linesOf(effect.text));
      default:
        this.#answer(effect);
    }
  }

  #setTimer(name: string, ms: number | undefined): void {
    this.#timers.get(name)?.cancel();
    if (ms === undefined) {
      this.#timers.delete(name);
      return;
    }
    const fire = (): void => {
      this.#timers.delete(name);
      this.#step(`"event":"timer","name":${quoted(name)}`);
    };
    this.#timers.set(name, this.#runtime.timers.after(Math.min(ms, MAX_TIMER_MS), fire, name));
  }

  #state({ name, kind, key, value, isVolatile }: Effect<'invariant'>): void {
    try {
      this.#runtime.invariant?.({ name, kind, key, value, isVolatile });
    } catch (error) {
      throw error instanceof TypeError ? new ProtocolError(`stated a malformed ${error.message}`) : error;
    }
  }

  #answer({ effect: type, ...fields }: Answer): void {
    const { client, f } = this.#run.operations.get(fields.id) ?? {};
    if (client === undefined) {
      throw new ProtocolError(
        `answered the id ${excerptOf(fields.id)}, which no operation of this run has: repeat the id of the event, and forget all ids at start`,
      );
    }
    if (f === 'changeMembers' && 'value' in fields && typeof objectOf(fields.value).done !== 'boolean') {
      throw new ProtocolError(`answered ${f} with ${excerptOf(fields.value)}: answer {"done":true} or {"done":false}`);
    }
    if ('to' in fields && typeof fields.to === 'string') this.#checkedNode(fields.to);
    this.#runtime.network.send(client, encode({ type, ...fields }));
  }

  #checkedNode(name: NodeId): NodeId {
    if (this.#nodes.includes(name)) return name;
    throw new ProtocolError(`named the unknown node ${excerptOf(name)}: use one of ${this.#nodes.join(', ')}`);
  }
}

/** The JSON of an object without its braces. */
const fieldsOf = (event: JsonObject): string => stringifyJson(event).slice(1, -1);

const THREE_DIGITS = Array.from({ length: 1_000 }, (_, number) => String(number).padStart(3, '0'));

/** As `String`, which would take the slow path of floating-point numbers for each new time. */
function digitsOf(whole: number): string {
  if (whole < 1e9 || whole > Number.MAX_SAFE_INTEGER) return String(whole);
  const high = Math.floor(whole / 1e9);
  const low = (whole - high * 1e9) | 0;
  return `${high}${THREE_DIGITS[(low / 1e6) | 0]}${THREE_DIGITS[((low / 1e3) | 0) % 1e3]}${THREE_DIGITS[low % 1e3]}`;
}

/** As `JSON.stringify`, which is slow for short texts. */
const quoted = (text: string): string => (/^[\w.-]*$/.test(text) ? `"${text}"` : JSON.stringify(text));

const linesOf = (text: string): readonly string[] => (text === '' ? [] : text.trimEnd().split(/\r?\n/));

/** An error whose stack is that of the program. By its first word, campaigns find the message in any language. */
function panicOf([message = '', ...stack]: readonly string[]): Error {
  const lines = [message.replace(/^(?:panic: )?/, 'panic: '), ...stack.slice(0, MAX_STACK_LINES)];
  return Object.assign(new Error(message), { stack: lines.join('\n') });
}

const statusOf = ({ role, primary, term, members, witness, logLength, detail }: Effect<'status'>): NodeStatus => ({
  role,
  primary,
  ...(term !== undefined && term !== null && termFields(term)),
  ...(witness && { witness }),
  ...(logLength !== undefined && logLength !== null && { logLength: Number(logLength) }),
  ...(members && { members }),
  ...(detail && { detail }),
});
