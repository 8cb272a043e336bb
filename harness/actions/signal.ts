/**
 * Replays a run of unchanged programs, sends a signal to some nodes, and collects what they print. The signal changes the run,
 * and may end a program, so this run is neither judged nor stored.
 */
import type { Op } from '../../histories/op.ts';
import type { NodeState } from '../../histories/states.ts';
import { StartFailure } from '../core/errors.ts';
import { hideSecrets } from '../core/secrets.ts';
import { NS_PER_S, NS_PER_US, secondsToNs } from '../core/time.ts';
import { tokens } from '../core/tokens.ts';
import type { TimedSignal } from '../environments/environment.ts';
import { Divergence } from '../explain/divergence.ts';
import type { Targeted } from '../plan/test.ts';
import { tryRun } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';

export interface Signalling extends Targeted, Omit<TimedSignal, 'node'>, Pick<RunOptions, 'onProgress'> {
  readonly nodes: readonly string[];
  /** That of the stored run. */
  readonly history: readonly Op[];
  readonly interrupted: AbortSignal;
}

export interface Printed {
  readonly node: string;
  /** At the instant of the signal. */
  state: 'running' | 'paused' | 'down';
  /** Undefined if the node was down, or has never resumed. */
  takenNs: number | undefined;
  readonly lines: string[];
}

export interface Signalled {
  readonly printed: readonly Printed[];
  /** Set if the replay has left the stored history before the signal. */
  readonly differsNs: number | undefined;
}

/** What a node prints later is its usual log. */
const ANSWER_NS = NS_PER_S / 2;

export const replayWithSignal = (signalling: Signalling): Promise<Signalled> =>
  tokens.keepDuring(async () => {
    const { plan, target, nodes, name, atNs, history, interrupted } = signalling;
    const [listeners, stop] = [new Map(nodes.map((node) => [node, new Listener(node, atNs)])), new AbortController()];
    const passTime = (nowNs: number): void => {
      if ([...listeners.values()].every(({ untilNs }) => nowNs > untilNs)) stop.abort();
    };
    const divergence = new Divergence(history);
    const trying = { target, signal: AbortSignal.any([stop.signal, interrupted]) };
    await tryRun(plan, trying, {
      signals: nodes.map((node) => ({ node, name, atNs })),
      observer: {
        sent: passTime,
        delivered() {},
        dropped() {},
        state: (timeNs, node, state) => listeners.get(node)?.see(timeNs, state),
      },
      onLog: (node, line) => listeners.get(node)?.read(line),
      onOp: (op) => divergence.op(op),
      onProgress(at) {
        signalling.onProgress?.(at);
        passTime(secondsToNs(at.nowSeconds));
      },
      onHistory: () => stop.abort(),
    }).catch((error: unknown) => {
      // The signal has ended a program that was still starting.
      if (!(error instanceof StartFailure) || atNs > (history[0]?.time ?? Infinity)) throw error;
    });
    const differsNs = Math.min(divergence.fromNs, divergence.nextNs);
    const printed = [...listeners.values()].map(({ printed: one }) => ({ ...one, lines: one.lines.map(hideSecrets) }));
    return { printed, differsNs: differsNs < atNs ? differsNs : undefined };
  });

/** Follows one node until it has answered the signal. */
class Listener {
  readonly printed: Printed;
  /** Infinity while the signal waits for the end of a pause. */
  untilNs: number;
  readonly #atNs: number;

  constructor(node: string, atNs: number) {
    this.printed = { node, state: 'down', takenNs: undefined, lines: [] };
    this.untilNs = atNs;
    this.#atNs = atNs;
  }

  see(timeNs: number, { up, paused }: NodeState): void {
    const isBefore = timeNs < this.#atNs;
    if (isBefore) this.printed.state = !up ? 'down' : paused ? 'paused' : 'running';
    const nowNs = Math.max(timeNs, this.#atNs);
    if (isBefore || this.untilNs === Infinity) {
      this.printed.takenNs = up && !paused ? nowNs : undefined;
      this.untilNs = !up ? nowNs : paused ? Infinity : nowNs + ANSWER_NS;
    } else if (!up) this.untilNs = Math.min(this.untilNs, nowNs);
  }

  /** Each line begins with its time, in whole microseconds. */
  read(line: string): void {
    const timeNs = secondsToNs(Number.parseFloat(line));
    const isAnswer = timeNs >= this.#atNs && timeNs < this.untilNs + NS_PER_US && this.printed.state !== 'down';
    if (isAnswer) this.printed.lines.push(...line.slice(line.indexOf(' ') + 1).split('\n'));
  }
}
