/**
 * Records which event caused each message, timer, sync and change of state. It exists only if the observer asks for
 * events, and changes nothing in the run.
 */

import type { InvariantStatement, NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus, Violation } from '../../../targets/target.ts';
import { parseJson } from '../../core/input.ts';
import { stringifyJson } from '../../core/json.ts';
import type { CausalEvent, FileWrite, LogEntry, Trigger } from '../causality.ts';
import type { ClusterObserver } from '../environment.ts';
import type { Scheduler, SimEvent } from './scheduler.ts';

interface NamedHost {
  readonly id: NodeId;
}

interface OpenEvent extends CausalEvent {
  readonly sent: number[];
  readonly writes: FileWrite[];
  readonly logs: LogEntry[];
  syncs?: (string | undefined)[];
  statements?: InvariantStatement[];
  timerMs?: number | undefined;
  status?: NodeStatus | undefined;
  violation?: Violation | undefined;
  violations?: readonly Violation[];
}

export class CausalRecorder {
  readonly #scheduler: Scheduler;
  readonly #report: (event: CausalEvent) => void;
  readonly #latest = new Map<NamedHost, OpenEvent>();
  readonly #pending = new WeakMap<SimEvent, { readonly trigger: Trigger; readonly cause: number }>();
  /** By the number of a message: the event that sent it. */
  readonly #senders: number[] = [];
  readonly #detailsOf: ClusterObserver['detailsOf'];
  #count = 0;

  constructor(scheduler: Scheduler, report: (event: CausalEvent) => void, detailsOf?: ClusterObserver['detailsOf']) {
    this.#detailsOf = detailsOf;
    this.#scheduler = scheduler;
    this.#report = report;
  }

  /** The host has set a timer, begun a sync or scheduled a callback. */
  scheduled(host: NamedHost, event: SimEvent, trigger: Trigger): void {
    if (!this.#follows(host)) return;
    const current = this.#current(host);
    this.#pending.set(event, { trigger, cause: current.id });
    if (trigger.kind === 'sync') current.syncs = [...(current.syncs ?? []), trigger.file];
  }

  /** The host begins to handle an event. Does nothing for a message, which `received` records. */
  handles(host: NamedHost, event: SimEvent): void {
    const pending = this.#pending.get(event);
    if (pending !== undefined) this.begin(host, pending.trigger, pending.cause);
  }

  received(host: NamedHost, message: number): void {
    this.begin(host, { kind: 'message', message }, this.#senders[message]);
  }

  sent(host: NamedHost, message: number): void {
    const event = this.#current(host);
    event.sent.push(message);
    this.#senders[message] = event.id;
  }

  wrote(host: NamedHost, file: string, bytes: Uint8Array): void {
    if (this.#needsContents(host)) this.#current(host).writes.push({ file, bytes: bytes.slice() });
  }

  /** The files of unchanged programs are large and mostly binary, so only the place of a write is kept. */
  wroteAt(host: NamedHost, file: string, place: NonNullable<FileWrite['place']>): void {
    if (this.#needsContents(host)) this.#current(host).writes.push({ file, bytes: new Uint8Array(), place });
  }

  logged(host: NamedHost, entry: LogEntry): void {
    if (this.#needsContents(host)) this.#current(host).logs.push(copyOf(entry));
  }

  stated(host: NamedHost, statement: InvariantStatement): void {
    if (!this.#needsContents(host)) return;
    const event = this.#current(host);
    event.statements ??= [];
    event.statements.push(copyOf(statement));
  }

  hadError(host: NamedHost, errors: Pick<CausalEvent, 'error' | 'syncError'>): void {
    Object.assign(this.#current(host), errors);
  }

  /** See `CausalEvent.timerMs`. */
  ranTimer(host: NamedHost, ms: number): void {
    this.#current(host).timerMs = ms;
  }

  /** The node has finished its event. */
  finished(host: NamedHost, status: NodeStatus | undefined): void {
    if (this.#follows(host)) this.#current(host).status = status && copyOf(status);
  }

  broke(host: NamedHost, violation: Violation): void {
    const event = this.#current(host);
    event.violation ??= violation;
    event.violations = [...(event.violations ?? []), violation];
  }

  begin(host: NamedHost, trigger: Trigger, cause?: number): OpenEvent {
    const event: OpenEvent = {
      id: this.#count++,
      timeNs: this.#scheduler.now,
      host: host.id,
      trigger,
      cause,
      previous: this.#latest.get(host)?.id,
      sent: [],
      writes: [],
      logs: [],
    };
    this.#latest.set(host, event);
    this.#report(event);
    return event;
  }

  #follows({ id }: NamedHost): boolean {
    return this.#detailsOf?.nodes.includes(id) ?? true;
  }

  #needsContents(host: NamedHost): boolean {
    return this.#scheduler.now >= (this.#detailsOf?.fromNs ?? 0) && this.#follows(host);
  }

  /** An event lasts until the end of its instant, because clients and services continue in promises and threads. */
  #current(host: NamedHost): OpenEvent {
    const latest = this.#latest.get(host);
    return latest?.timeNs === this.#scheduler.now ? latest : this.begin(host, { kind: 'call' });
  }
}

/** The node may change its object later. */
const copyOf = <T extends object>(value: T): T => parseJson(stringifyJson(value)) as T;
