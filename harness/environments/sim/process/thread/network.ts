/**
 * Connects the modules of Node.js to the network of the simulated host. Only native objects are replaced, so `net`, `tls`,
 * `dgram` and `dns` check and apply their options themselves, and all that is built on them works unchanged.
 */
import http from 'node:http';
import { Hosts } from './addresses.ts';
import { simulateDatagrams } from './datagrams.ts';
import { simulateHttp2Timeouts } from './http-timeouts.ts';
import { simulateIdleTimeouts } from './idle-timer.ts';
import { replaceLookups } from './names.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, internalModule, replace } from './replace.ts';
import { TcpHandles } from './tcp-handles.ts';
import { runTlsOverSockets } from './tls.ts';
import { refuseCall } from './unsupported.ts';

export class SimulatedNetwork {
  readonly #hosts = new Hosts();
  readonly #handles: TcpHandles;

  constructor(kernel: ProcessKernel) {
    this.#handles = new TcpHandles(kernel, this.#hosts);
    simulateIdleTimeouts();
    replaceLookups(kernel, this.#hosts);
    runTlsOverSockets(kernel, this.#handles, this.#hosts);
    simulateDatagrams(kernel, this.#hosts);
    sendSimulatedDates();
    simulateHttp2Timeouts();
    refuseNativeFileAnswers(kernel);
  }

  set hosts(hosts: Pick<Hosts, 'self' | 'addresses' | 'standIns'>) {
    Object.assign(this.#hosts, hosts);
  }

  get hasConnections(): boolean {
    return this.#handles.connections().length > 0;
  }

  /** Also ends those that nobody reads, and which would not notice an error. */
  failConnections(): void {
    for (const connection of this.#handles.connections()) {
      connection.onFailed('ETIMEDOUT');
      connection.run(() => connection.reader.destroy());
      connection.close();
    }
  }
}

/** HTTP/2 would read the file in the real thread pool. It is not loaded yet, so it will take this class. */
function refuseNativeFileAnswers(kernel: ProcessKernel): void {
  replace(internalBinding('stream_pipe'), {
    StreamPipe: function refused(): never {
      return refuseCall(kernel, 'http2: respondWithFile and respondWithFD');
    },
  });
}

/** The header `Date` of answers comes from a clock that cannot be replaced, so it is written here. */
function sendSimulatedDates(): void {
  // HTTP/2 is not loaded yet, so it will take this function.
  replace(internalModule('http'), { utcDate: () => new Date().toUTCString() });
  const prototype = http.OutgoingMessage.prototype as unknown as {
    sendDate: boolean;
    _storeHeader(firstLine: string, headers: unknown): void;
  };
  const storeHeader = prototype._storeHeader;
  replace(prototype, {
    _storeHeader(this: typeof prototype, firstLine: string, headers: unknown) {
      if (!this.sendDate) return storeHeader.call(this, firstLine, headers);
      this.sendDate = false;
      const hasDate = headerNames(headers).some((name) => name.toLowerCase() === 'date');
      return storeHeader.call(this, hasDate ? firstLine : `${firstLine}Date: ${new Date().toUTCString()}\r\n`, headers);
    },
  });
}

/** Headers are an object, a list of pairs, or a list in which names and values alternate. */
function headerNames(headers: unknown): readonly string[] {
  if (!Array.isArray(headers)) return Object.keys(headers ?? {});
  return headers.flatMap((entry: unknown, i) => {
    if (Array.isArray(headers[0])) return String((entry as readonly unknown[])[0]);
    return i % 2 === 0 ? String(entry) : [];
  });
}
