/**
 * Watches keys of etcd through the WebSocket of its JSON gateway, which is the only way to ask for progress marks
 * without gRPC. Each watch has a stream of its own, and ends with it.
 */

import { parseJson } from '../../harness/core/input.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import { withPackages } from '../../harness/core/optional-package.ts';
import type { MvccOps, WatchMessage } from '../../histories/vocabularies.ts';
import { requestTo } from '../exchange.ts';
import { DidNotHappen, type Endpoint, type Endpoints } from '../target.ts';
import { at, type Fields } from './gateway.ts';
import { rangeOf, versionOf } from './key-values.ts';

interface WatcherOptions {
  /** Whether to ask for progress marks. */
  readonly asksForProgress: boolean;
}

type Watch = MvccOps['watch'];

/** The time between two questions for progress. */
const PROGRESS_MS = 50;

export class EtcdWatcher {
  readonly #address: Endpoint;
  readonly #timers: Endpoints['timers'];
  readonly #options: WatcherOptions;

  constructor(address: Endpoint, timers: Endpoints['timers'], options: WatcherOptions) {
    this.#address = address;
    this.#timers = timers;
    this.#options = options;
  }

  /** Rejects with `DidNotHappen` if the node does not answer, or if the revision `until` does not arrive in time. */
  async watch(input: Watch['input']): Promise<Watch['output']> {
    const { prefix, from, forMs, until } = input;
    const { WebSocket } = await withPackages('watches of etcd', ['ws'], () => import('ws'));
    const { url, tls, auth } = requestTo(this.#address, '/v3/watch');
    const socket = new WebSocket(url.replace('http', 'ws'), { handshakeTimeout: forMs, ...tls, ...(auth && { auth }) });
    const send = (request: Fields): void => socket.send(stringifyJson(request));
    const messages: WatchMessage[] = [];
    let compacted: number | undefined;
    let isAnswered = false;
    let [upTo, failure] = [0, ''];
    const timers = new Set([this.#timers.after(forMs, () => socket.terminate())]);
    const askForProgress = (): void => {
      timers.add(
        this.#timers.after(PROGRESS_MS, () => {
          send({ progress_request: {} });
          askForProgress();
        }),
      );
    };
    socket.on('open', () => {
      send({ create_request: { ...rangeOf(prefix), start_revision: from } });
      if (this.#options.asksForProgress) askForProgress();
    });
    socket.on('error', ({ message }) => {
      failure ||= message;
    });
    socket.on('message', (bytes) => {
      const answer = at(parseJson(String(bytes)), 'result');
      if (answer === undefined) {
        // A server that shuts down sends an error in place of a result.
        failure ||= `the watch ended with ${String(bytes)}`;
        socket.terminate();
        return;
      }
      isAnswered = true;
      if (at(answer, 'canceled') === true) {
        compacted = Number(at(answer, 'compact_revision') ?? 0);
        socket.terminate();
      } else if (at(answer, 'created') !== true) {
        const message = messageOf(answer);
        messages.push(message);
        upTo = Math.max(upTo, message.progress ?? 0, message.events.at(-1)?.mod ?? 0);
        if (until !== undefined && upTo >= until) socket.terminate();
      }
    });
    await new Promise((resolve) => socket.on('close', resolve));
    for (const timer of timers) timer.cancel();
    if (!isAnswered) throw new DidNotHappen(failure || `no answer within ${forMs} ms`);
    if (compacted !== undefined) return { ...input, messages, compacted };
    if (until !== undefined && upTo < until) throw new DidNotHappen(`revision ${until} did not arrive`);
    return { ...input, messages };
  }
}

/** A message without changes is a progress mark for the revision in its header. */
function messageOf(answer: Json | undefined): WatchMessage {
  const events = at(answer, 'events');
  if (!Array.isArray(events)) return { events: [], progress: Number(at(answer, 'header', 'revision')) };
  return { events: events.map((event) => versionOf(at(event, 'kv'))) };
}
