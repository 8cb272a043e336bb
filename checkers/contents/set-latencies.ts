/**
 * Measures how long the elements of a set take to reach all reads, with the definitions of Jepsen's `set-full`. It gives
 * no verdict. For each element, only the read that began last decides between stable and lost.
 */
import { NS_PER_MS } from '../../harness/core/time.ts';
import type { Op } from '../../histories/op.ts';
import type { Element, GrowOnlySetOps } from '../../histories/vocabularies.ts';

type Event = Pick<Op, 'index' | 'time'>;

interface Trace {
  readonly element: Element;
  /** The first end of its add or of a read that has it. */
  known?: Event;
  /** The latest beginnings of reads that have it, and that lack it. */
  present?: Event;
  absent?: Event;
  /** The end of the last read that has it. */
  seenIn?: Event;
}

export type Timed = { readonly element: Element; readonly latencyMs: number };

export interface Fates {
  /** With the time from when it was known to the last read that lacked it. */
  readonly stable: readonly Timed[];
  /** With the time from when it was known to the last read that had it. */
  readonly lost: readonly Timed[];
  readonly neverRead: readonly Element[];
}

export function fatesOfElements(history: readonly Op<GrowOnlySetOps>[]): Fates {
  const fates = { stable: [] as Timed[], lost: [] as Timed[], neverRead: [] as Element[] };
  for (const { element, known, present, absent } of tracesOf(history)) {
    const until = (last: Event | undefined): Timed => ({
      element,
      latencyMs: last && known ? Math.max(0, Math.floor((last.time - known.time) / NS_PER_MS)) : 0,
    });
    if (present && (absent === undefined || absent.index < present.index)) fates.stable.push(until(absent));
    else if (known && absent && known.index < absent.index) fates.lost.push(until(present));
    else fates.neverRead.push(element);
  }
  return fates;
}

function tracesOf(history: readonly Op<GrowOnlySetOps>[]): Iterable<Trace> {
  const traces = new Map<Element, Trace>();
  const calls = new Map<Op['process'], Event>();
  for (const op of history) {
    if (op.process === 'nemesis') continue;
    if (op.type === 'invoke') calls.set(op.process, op);
    if (op.f === 'add') {
      const { element } = op.value;
      const trace = traces.getOrInsertComputed(element, () => ({ element }));
      if (op.type === 'ok') trace.known ??= op;
    } else if (op.type === 'ok') {
      const call = calls.get(op.process) ?? op;
      for (const element of op.value.elements) {
        const trace = traces.get(element);
        if (trace === undefined) continue;
        trace.seenIn = op;
        trace.known ??= op;
        trace.present = later(trace.present, call);
      }
      for (const trace of traces.values()) if (trace.seenIn !== op) trace.absent = later(trace.absent, call);
    }
  }
  return traces.values();
}

const later = (one: Event | undefined, other: Event): Event => (one && one.index > other.index ? one : other);

const QUANTILES = { Min: 0, Median: 0.5, P95: 0.95, P99: 0.99, Max: 1 };

/** `stableLatencyMedianMs` and so on, for the name `stableLatency`. Empty without elements. */
export function latencyFigures(name: string, elements: readonly Timed[]): { readonly [figure: string]: number } {
  const sorted = elements.map(({ latencyMs }) => latencyMs).sort((a, b) => a - b);
  return Object.fromEntries(
    Object.entries(QUANTILES).flatMap(([word, q]) => {
      const ms = sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))];
      return ms === undefined ? [] : [[`${name}${word}Ms`, ms]];
    }),
  );
}
