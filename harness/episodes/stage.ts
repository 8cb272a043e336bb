/** What episodes need of a run. The runner provides it, so nothing in this folder knows the environment. */
import type { RequestOps } from '../../histories/api-requests.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { Inspector } from '../../targets/api-definition.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Json } from '../core/json.ts';
import type { Random } from '../core/random.ts';
import { msToNs } from '../core/time.ts';
import type { RunClock } from '../environments/environment.ts';
import type { Gate } from '../environments/gate/gate.ts';
import type { RequestShape } from '../workloads/api/shapes.ts';
import type { SerialCheck } from '../workloads/workload.ts';

/** A request, and the client that sends it. */
export interface Request extends Invocation<RequestOps> {
  readonly client: number;
}

export interface Sending {
  /** The index of its invocation in the history. */
  readonly index: number;
  readonly outcome: Promise<'ok' | 'fail' | 'info'>;
}

export interface Stage {
  readonly gate: Gate;
  readonly clock: RunClock;
  /** Waiting costs time, and the machine can be late. */
  readonly isReal: boolean;
  /** After this time a client gives up, unless its request has a shorter limit. */
  readonly timeoutMs: number;
  readonly inspector: Inspector;
  readonly history: readonly Op[];
  readonly random: Random;
  readonly shapes: readonly RequestShape[];
  readonly services: readonly NamedService[];
  /** Missing if races are not compared with serial orders. */
  readonly serial?: SerialCheck | undefined;
  /** The number of clients. */
  readonly clients: number;
  contactOf(client: number): NodeId;
  /** A client sends one request at a time. */
  send(request: Request): Sending;
  /** Resolves when the node serves again. */
  killAndRestart(node: NodeId): Promise<void>;
  /** Replaces the system by a new one, records that, and sends the requests with `once`. Resolves with the error if it fails. */
  startAfresh(): Promise<string | undefined>;
  /** Checks the rules. With `isPatient`, it waits for work in the background as the end of a run does. */
  findsViolation(options: { readonly isPatient: boolean }): Promise<boolean>;
  record(f: string, value: Json): void;
  /** The run was interrupted, or cannot go on. */
  isOver(): boolean;
  /** The time limit of real processes has passed. An episode that has begun is still judged. */
  isLate(): boolean;
}

export const serviceOf = ({ services }: Stage, node: NodeId): NamedService | undefined =>
  services.find(({ nodes }) => nodes.includes(node));

/** A request may reach other services, but no worker, and no other replica of the service that it contacts. */
export function mayServe(services: readonly NamedService[], node: NodeId, contact: NodeId): boolean {
  const service = services.find(({ nodes }) => nodes.includes(node));
  return service?.nodes.includes(contact) ? node === contact : service?.role !== 'worker';
}

/** Lets one task wait for conditions. Whoever changes what they depend on calls `notify`. */
export class Waiter {
  readonly #clock: RunClock;
  #wakeUp = (): void => undefined;

  constructor(clock: RunClock) {
    this.#clock = clock;
  }

  notify(): void {
    this.#wakeUp();
  }

  /** Resolves with whether the condition came to hold in time. */
  async until(holds: () => boolean, limitMs: number): Promise<boolean> {
    if (holds()) return true;
    let isLate = limitMs <= 0;
    const timer = this.#clock.at(this.#clock.now() + msToNs(limitMs), () => {
      isLate = true;
      this.notify();
    });
    while (!isLate && !holds()) {
      await new Promise<void>((resolve) => {
        this.#wakeUp = resolve;
      });
    }
    timer.cancel();
    return holds();
  }

  async sleep(ms: number): Promise<void> {
    await this.until(() => false, ms);
  }
}

/** A request may need a worker to have finished with its object. */
const PREPARE_AGAIN_MS = [0, 1_000, 4_000];

/** Resolves with the indexes of their invocations, or with undefined if one does not succeed. */
export async function sendInTurn(stage: Stage, requests: readonly Request[]): Promise<readonly number[] | undefined> {
  const waiter = new Waiter(stage.clock);
  const indexes: number[] = [];
  for (const [at, request] of requests.entries()) {
    // Only a refusal may be followed by the same request, and the first one has no object to wait for.
    for (const waitMs of at === 0 ? [0] : PREPARE_AGAIN_MS) {
      await waiter.sleep(waitMs);
      const { index, outcome } = stage.send(request);
      if ((await outcome) === 'ok') indexes.push(index);
      if ((await outcome) !== 'fail') break;
    }
    if (indexes.length <= at) return undefined;
  }
  return indexes;
}
