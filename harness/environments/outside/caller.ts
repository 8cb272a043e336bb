/** One connection to a stand-in. It takes the calls in their order, and each waits at the gate as a statement does. */

import type { OwnPart } from '../../core/own-parts.ts';
import type { Connection, Gate, Route } from '../gate/gate.ts';
import type { Incoming, Reply, Session, Step } from './session.ts';

/** The server's end of a connection. Its methods do nothing if the connection is over. */
export interface Wire {
  write(bytes: Buffer): void;
  end(): void;
  reset(): void;
  /** For explanations: a call has taken its turn, and has this answer. `request` is that of a `Statement`. */
  took?(call: Buffer, answer: Buffer, request: number | undefined): void;
}

/** The answer to a call that has had its turn. */
export interface Taken extends Reply {
  readonly isLost: boolean;
  /** Calls `send` at once, unless a fault holds the answer back. */
  whenDue(send: () => void): void;
}

interface Parts {
  readonly standIn: OwnPart;
  readonly session: Session;
  readonly wire: Wire;
  readonly gate: Gate | undefined;
  readonly route: Route;
  take(incoming: Incoming): Taken;
}

export class Caller {
  readonly #parts: Parts;
  readonly #gate: Connection | undefined;
  readonly #steps: Step[];
  /** The call that is not answered yet. */
  #open: { readonly incoming: Incoming; isLast?: boolean | undefined } | undefined;
  #state: 'open' | 'ended' | 'closed' = 'open';

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#steps = [...parts.session.greeting];
    this.#gate = parts.gate?.open(parts.route, {
      toServer: (_label, { request }) => parts.standIn.guard(() => this.#take(request)),
      toClient: (reply) => this.#answer(reply),
    });
    this.#goOn();
  }

  data(bytes: Buffer): void {
    if (this.#state !== 'open') return;
    this.#parts.standIn.guard(() => this.#steps.push(...this.#parts.session.read(bytes)));
    this.#goOn();
  }

  /** The node sends no more, or is gone. What it has sent still takes effect. */
  ended(): void {
    if (this.#state === 'open') this.#state = 'ended';
    this.#goOn();
  }

  #goOn(): void {
    while (this.#open === undefined && this.#state !== 'closed') {
      const step = this.#steps.shift();
      if (step === undefined && this.#state === 'ended') this.#close('end');
      if (step === undefined) return;
      if ('reply' in step) this.#send(step);
      else {
        this.#open = { incoming: step };
        if (this.#gate === undefined) this.#parts.standIn.guard(() => this.#take(undefined));
        else this.#gate.fromClient(Buffer.from(step.label));
      }
    }
  }

  #take(request: number | undefined): void {
    const { wire, take } = this.#parts;
    if (this.#open === undefined) throw new Error('the gate has passed a call that is not open');
    const { incoming } = this.#open;
    const { reply, isLast, isLost, whenDue } = take(incoming);
    this.#open.isLast = isLast;
    wire.took?.(incoming.bytes, reply, request);
    whenDue(() => {
      if (isLost) this.#close('reset');
      else if (this.#gate === undefined) this.#answer(reply);
      else this.#gate.fromServer(reply);
    });
  }

  #answer(reply: Buffer): void {
    const isLast = this.#open?.isLast === true;
    this.#open = undefined;
    this.#send({ reply, isLast });
    this.#goOn();
  }

  #send({ reply, isLast }: Reply): void {
    this.#parts.wire.write(reply);
    if (isLast) this.#close('end');
  }

  #close(how: 'end' | 'reset'): void {
    this.#state = 'closed';
    this.#gate?.close();
    this.#parts.wire[how]();
  }
}
