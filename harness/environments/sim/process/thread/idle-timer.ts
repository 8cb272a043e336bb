/** The timeout of a `net.Socket`, by simulated time. */
import net, { type Socket } from 'node:net';
import { internalModule, replace } from './replace.ts';

type Callback = (...parameters: unknown[]) => void;

/** Internal members of Node's own class. */
interface InternalSocket extends Socket {
  /** The socket below a TLS socket. */
  readonly _parent: InternalSocket | null;
  _onTimeout(): void;
}

const { getTimerDuration } = internalModule<{ getTimerDuration(ms: unknown, name: string): number }>('timers');
const { validateFunction } = internalModule<{ validateFunction(value: unknown, name: string): void }>('validators');

export function simulateIdleTimeouts(): void {
  const timers = new WeakMap<Socket, IdleTimer>();
  const { _destroy: destroy } = net.Socket.prototype;
  replace(net.Socket.prototype, {
    setTimeout(this: InternalSocket, ms: number, callback?: Callback) {
      if (this.destroyed) return this;
      Object.assign(this, { timeout: ms });
      const timer = timers.get(this) ?? new IdleTimer(this);
      timers.set(this, timer);
      timer.set(getTimerDuration(ms, 'msecs'));
      if (callback === undefined) return this;
      validateFunction(callback, 'callback');
      return ms === 0 ? this.off('timeout', callback) : this.once('timeout', callback);
    },
    _unrefTimer(this: InternalSocket) {
      for (let socket: InternalSocket | null = this; socket; socket = socket._parent) timers.get(socket)?.touch();
    },
    _destroy(this: InternalSocket, ...parameters: Parameters<typeof destroy>) {
      for (let socket: InternalSocket | null = this; socket; socket = socket._parent) timers.get(socket)?.set(0);
      destroy.apply(this, parameters);
    },
  });
}

/**
 * The timeout of an idle socket. Reads and writes only store their time, because a new timer for each would be an event
 * of the simulation. When the timer is due, it checks whether the socket was idle.
 */
class IdleTimer {
  readonly #socket: InternalSocket;
  #timeoutMs = 0;
  #activeMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: InternalSocket) {
    this.#socket = socket;
  }

  set(ms: number): void {
    this.#timeoutMs = ms;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.touch();
  }

  touch(): void {
    if (this.#timeoutMs === 0) return;
    this.#activeMs = performance.now();
    if (this.#timer === undefined) this.#wait(this.#timeoutMs);
  }

  #wait(ms: number): void {
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      const leftMs = this.#activeMs + this.#timeoutMs - performance.now();
      if (leftMs > 0.5) this.#wait(Math.ceil(leftMs));
      else this.#socket._onTimeout();
    }, ms);
    this.#timer.unref();
  }
}
