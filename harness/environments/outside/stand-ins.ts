/**
 * The stand-ins of one run for the hosts outside of its system. They number and report the calls, and apply the faults.
 * An environment brings the connections, so they are the same in the simulation and for real processes.
 */

import type { OutsideCall } from '../../../histories/outside-calls.ts';
import type { OutsideFault, OutsideFaults } from '../../../nemesis/faults.ts';
import type { Outside } from '../../../targets/outside-definition.ts';
import type { NodeId, Timer } from '../../../targets/runtime.ts';
import { type OnPartFailure, OwnPart } from '../../core/own-parts.ts';
import { type Random, uuidOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import { MAIL } from '../../placeholders/stand-ins.ts';
import type { Gate } from '../gate/gate.ts';
import { Caller, type Taken, type Wire } from './caller.ts';
import { CannedAnswers } from './canned-answers.ts';
import { HttpSession } from './http.ts';
import type { Incoming } from './session.ts';
import { SmtpSession } from './smtp.ts';

interface Options {
  readonly outside: Outside;
  readonly clock: { now(): number; at(timeNs: number, fire: () => void): Timer };
  readonly random: Random;
  readonly onFailure?: OnPartFailure | undefined;
  readonly gate: Gate | undefined;
  /** Whether the processes of the nodes end TLS themselves, so that only plain text arrives. */
  readonly offersTls: boolean;
}

interface Layer {
  readonly fault: OutsideFault;
  /** The calls that it could have hit, and those that it has. */
  seen: number;
  hit: number;
  /** Each sends an answer that it has held back. */
  readonly late: Set<() => void>;
}

export class StandIns implements OutsideFaults {
  readonly #options: Options;
  readonly #answers = new Map<string, CannedAnswers>();
  readonly #layers = new Map<string, Layer>();
  /** Those from before `watch`. */
  readonly #early: OutsideCall[] = [];
  #onCall = (call: OutsideCall): void => void this.#early.push(call);
  #calls = 0;
  #ids = 0;

  constructor(options: Options) {
    this.#options = options;
    this.forgetKeys();
  }

  /** A new system uses the same ids again, and so the same idempotency keys. */
  forgetKeys(): void {
    const { random, outside } = this.#options;
    const newIds = () => ({ unique: ++this.#ids, uuid: uuidOf(this.#ids, random) });
    for (const [host, standIn] of Object.entries(outside)) {
      if (standIn !== MAIL) this.#answers.set(host, new CannedAnswers(standIn, newIds));
    }
  }

  /** The listener also gets the calls that came before, during the start of the system. */
  watch(listener: (call: OutsideCall) => void): void {
    this.#onCall = listener;
    for (const call of this.#early.splice(0)) listener(call);
  }

  async set(name: string, fault: OutsideFault | undefined): Promise<number> {
    const before = this.#layers.get(name);
    if (fault === undefined) this.#layers.delete(name);
    else this.#layers.set(name, { fault, seen: 0, hit: 0, late: new Set() });
    for (const send of before?.late ?? []) send();
    return before?.hit ?? 0;
  }

  accept(host: string, node: NodeId, wire: Wire): Caller {
    const { gate, offersTls, onFailure } = this.#options;
    const answers = this.#answers.get(host);
    const session = answers ? new HttpSession(answers, this.#answers) : new SmtpSession(host, offersTls);
    const route = { from: node, server: host, protocol: 'outside' } as const;
    return new Caller({
      standIn: new OwnPart(`the stand-in for ${host}`, onFailure),
      session,
      wire,
      gate,
      route,
      take: (incoming) => this.#take(incoming.host ?? host, node, incoming),
    });
  }

  #take(host: string, node: NodeId, incoming: Incoming): Taken {
    const layers = [...this.#layers.values()].filter(({ fault }) => fault.hosts.includes(host));
    const [layer] = layers.filter((one) => one.seen++ % one.fault.every === 0);
    const { shape, delayMs } = layer?.fault ?? {};
    const { call, ...reply } = incoming.take(shape === 'fail');
    this.#onCall({ call: ++this.#calls, host, node, ...call, ...(shape && { fault: shape }) });
    if (layer !== undefined) layer.hit++;
    const whenDue = (send: () => void): void => {
      if (layer === undefined || shape === 'fail' || shape === 'lose') send();
      else this.#holdBack(layer, send, delayMs);
    };
    return { ...reply, isLost: shape === 'lose', whenDue };
  }

  #holdBack({ late }: Layer, send: () => void, delayMs: number | undefined): void {
    const { clock } = this.#options;
    const release = (): void => {
      timer?.cancel();
      if (late.delete(release)) send();
    };
    const timer = delayMs === undefined ? undefined : clock.at(clock.now() + msToNs(delayMs), release);
    late.add(release);
  }
}
