/** The timeout of a `net.Socket`, by simulated time. */
import type { Socket } from 'node:net';

type Callback = (...parameters: unknown[]) => void;

/**
 * The timeout of an idle socket. Reads and writes only store their time, because a new timer for each would be an event
 * of the simulation. When the timer is due, it checks whether the socket was idle.
 */
class IdleTimer {
  readonly #socket: Socket;
  #timeoutMs = 0;
  #activeMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  set(ms: number, callback?: Callback): void {
    Object.assign(this.#socket, { timeout: ms });
    this.#timeoutMs = ms;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (callback && ms === 0) this.#socket.removeListener('timeout', callback);
    if (ms === 0) return;
    if (callback) this.#socket.once('timeout', callback);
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
      else this.#socket.emit('timeout');
    }, ms);
    this.#timer.unref();
  }
}

const idleTimers = new WeakMap<Socket, IdleTimer>();

export function idleTimerOf(socket: Socket): IdleTimer {
  let timer = idleTimers.get(socket);
  if (timer === undefined) {
    timer = new IdleTimer(socket);
    idleTimers.set(socket, timer);
  }
  return timer;
}
