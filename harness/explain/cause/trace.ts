/** Runs a reproduction once, and records what its clients, nodes and messages did. */

import type { Op } from '../../../histories/op.ts';
import type { StateChange } from '../../../histories/states.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { DecodeCall, Program, Service } from '../../../targets/target.ts';
import type { CausalEvent } from '../../environments/causality.ts';
import type { MadeChoice } from '../../environments/choice.ts';
import type { ClusterObserver } from '../../environments/environment.ts';
import type { ServiceRecord } from '../../environments/service-records.ts';
import { messageNameOf } from '../../environments/sim/message-name.ts';
import { Http2Segments, http2Name } from '../../environments/sim/os/http2-segments.ts';
import type { Http2Piece } from '../../environments/wire/http2.ts';
import { callsIn, isControl } from '../../environments/wire/http2-text.ts';
import type { ReproductionPlan, TestPlan } from '../../plan/plan.ts';
import type { TestResult } from '../../runner/result.ts';
import { runTest, tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { comparingOptions } from '../../search/search.ts';
import { contentText } from './content.ts';

export interface TracedMessage {
  /** Its number in the run, by which events name it. */
  readonly number: number;
  /** The id of the event that sent it. */
  readonly sentBy: number;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The target's name for the type of the message. */
  readonly name: string | undefined;
  /** What a segment of HTTP/2 carries. Faults know such a segment as `DATA`. */
  readonly http2?: Http2Piece | undefined;
  readonly sentNs: number;
  /** When its first copy arrived. Undefined if it was lost, or still on its way at the end. */
  readonly arrivedNs: number | undefined;
  readonly isLost: boolean;
  readonly bytes: Uint8Array;
  /** Equal for messages with equal bytes. */
  readonly key: string;
}

interface TracedChoice extends MadeChoice {
  /** The number of events that had begun. */
  readonly eventsBefore: number;
}

export interface Trace {
  readonly plan: ReproductionPlan;
  readonly result: TestResult;
  readonly history: readonly Op[];
  readonly messages: readonly TracedMessage[];
  /** The messages are the packets of a service. */
  readonly hasConnections: boolean;
  readonly decodeCall?: DecodeCall | undefined;
  readonly states: readonly StateChange[];
  readonly choices: readonly TracedChoice[];
  /** What the processes of a service read and wrote. */
  readonly records: readonly ServiceRecord[];
  /** What caused what. The index of an event is its id. */
  readonly events: readonly CausalEvent[];
  /** By the index of an entry of the history: the number of events that had begun when it was recorded. */
  readonly eventsBefore: ReadonlyMap<number, number>;
  /** The message as an object. Undefined if the target cannot decode it. */
  decoded(message: TracedMessage): unknown;
  /** What is in a message, as far as the target tells. */
  contentOf(message: TracedMessage): string | undefined;
}

export const nameForFaults = ({ name, http2 }: TracedMessage): string | undefined => (http2 ? 'DATA' : name);

const TCP_PACKETS = new Set(['SYN', 'SYN-ACK', 'ACK', 'FIN']);

/** Rejects as soon as the signal aborts. Before `stacksFromNs`, most lines of code are not recorded. */
export async function trace(
  plan: ReproductionPlan,
  { target, signal, isCloserLook }: Trying,
  stacksFromNs = 0,
): Promise<Trace> {
  const program = target.run({ bug: plan.bug ?? undefined, settings: plan.settings });
  const observer = new Recorder(program, stacksFromNs);
  const eventsBefore = new Map<number, number>();
  let history: readonly Op[] = [];
  const result = await runTest(plan, {
    target,
    isCloserLook,
    store: null,
    abandon: signal,
    judging: comparingOptions(plan),
    observer,
    onOp: ({ index }) => eventsBefore.set(index, observer.events.length),
    onHistory(recorded) {
      history = recorded;
    },
  });
  const endNs = history.at(-1)?.time ?? Number.POSITIVE_INFINITY;
  // The harness stops every node at the end.
  const states = observer.states.filter(({ time, up }) => time < endNs || up);
  const known = new Map<string, unknown>();
  const decodeCall = program.kind === 'service' ? program.decodeCall : undefined;
  const decoded = ({ key, bytes, http2 }: TracedMessage): unknown => {
    if (http2 !== undefined) {
      const all = callsIn(http2, decodeCall).flatMap(({ fields }) => (fields === undefined ? [] : [fields]));
      return all.length > 1 ? all : all[0];
    }
    if (!known.has(key)) known.set(key, decodedBy(program, bytes));
    return known.get(key);
  };
  const contentOf = (message: TracedMessage): string | undefined => contentText(decoded(message));
  const hasConnections = program.kind === 'service';
  // TCP's own packets and the pings of HTTP/2 would hide the requests. They explain something only if they were lost or delayed.
  const changed = new Set(plan.reproduction.messages.map(({ name }) => name));
  const isNoise = ({ name = '', http2 }: TracedMessage): boolean =>
    hasConnections && (http2 === undefined ? TCP_PACKETS.has(name) : isControl(http2));
  const messages = observer.messages.filter(
    (one) => !isNoise(one) || one.arrivedNs === undefined || changed.has(nameForFaults(one)),
  );
  return {
    plan,
    result,
    history,
    messages,
    hasConnections,
    decodeCall,
    states,
    choices: observer.choices,
    events: observer.events,
    records: observer.records,
    eventsBefore,
    decoded,
    contentOf,
  };
}

/** Runs any plan of a simulated service, and records only what its processes did. Undefined if the signal aborts. */
export async function recordServices(plan: TestPlan, trying: Trying, stacksFromNs: number) {
  const [records, states]: [ServiceRecord[], StateChange[]] = [[], []];
  const observer: ClusterObserver = {
    stacksFromNs,
    sent() {},
    delivered() {},
    dropped() {},
    state: (time, node, state) => void states.push({ time, node, ...state }),
    serviceRecord: (record) => void records.push(record),
  };
  let history: readonly Op[] = [];
  const result = await tryRun(plan, trying, {
    observer,
    onHistory(recorded) {
      history = recorded;
    },
  });
  return result && { plan, target: trying.target, result, history, states, records };
}

export function decodedBy(program: Program | Service, bytes: Uint8Array): unknown {
  try {
    // A decoder may work in place.
    return program.kind === 'service' ? undefined : program.decodeMessage?.(Uint8Array.from(bytes));
  } catch {
    // A nemesis has damaged it.
    return undefined;
  }
}

class Recorder implements ClusterObserver {
  readonly messages: TracedMessage[] = [];
  readonly states: StateChange[] = [];
  readonly records: ServiceRecord[] = [];
  readonly events: CausalEvent[] = [];
  readonly choices: TracedChoice[] = [];
  readonly stacksFromNs: number;
  readonly #latest = new Map<NodeId, number>();
  readonly #nameOf: (bytes: Uint8Array) => string | undefined;
  readonly #http2: Http2Segments | undefined;

  constructor(program: Program | Service, stacksFromNs: number) {
    this.stacksFromNs = stacksFromNs;
    this.#nameOf = messageNameOf(program);
    this.#http2 = program.kind === 'service' ? new Http2Segments() : undefined;
  }

  sent(sentNs: number, message: number, from: NodeId, to: NodeId, bytes: Uint8Array): void {
    const http2 = this.#http2?.read(from, to, bytes);
    this.messages[message] = {
      number: message,
      sentBy: this.#latest.get(from) ?? 0,
      from,
      to,
      name: http2 === undefined ? this.#nameOf(bytes) : http2Name(http2),
      http2,
      sentNs,
      arrivedNs: undefined,
      isLost: false,
      bytes: Uint8Array.from(bytes),
      key: Buffer.from(bytes).toString('latin1'),
    };
  }

  delivered(timeNs: number, message: number): void {
    const known = this.messages[message];
    if (known !== undefined && known.arrivedNs === undefined)
      this.messages[message] = { ...known, arrivedNs: timeNs, isLost: false };
  }

  dropped(_timeNs: number, message: number): void {
    const known = this.messages[message];
    if (known !== undefined && known.arrivedNs === undefined) this.messages[message] = { ...known, isLost: true };
  }

  chose(made: MadeChoice): void {
    this.choices.push({ ...made, eventsBefore: this.events.length });
  }

  event(event: CausalEvent): void {
    this.events.push(event);
    this.#latest.set(event.host, event.id);
  }

  serviceRecord(record: ServiceRecord): void {
    this.records.push(record);
  }

  state(time: number, node: NodeId, state: Omit<StateChange, 'time' | 'node'>): void {
    this.states.push({ time, node, ...state });
  }
}
