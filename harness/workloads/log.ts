/**
 * The log workload: clients append values to the partitions of a log and poll them, each from the offset after its last
 * poll. At the end, every client appends one more value, and then reads all partitions from the beginning to the end.
 */

import { logOffsets } from '../../checkers/contents/log.ts';
import { lossesOfLogs } from '../../checkers/losses/sightings.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { LogOps, LogRecord } from '../../histories/vocabularies.ts';
import { react, unfold } from '../generators/basic.ts';
import { phases } from '../generators/composition.ts';
import type { Generator } from '../generators/generator.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { drain, finalValue, follow, retryUntilOk } from './ending.ts';
import { keyIn } from './final-keys.ts';
import { readingsOfLog } from './readings.ts';
import { seconds, type Workload, wholeNumber } from './workload.ts';

export interface LogOptions {
  /** Default: `log`. */
  readonly name?: string;
  /** The number of partitions, which are numbered from 0. Default: 2. */
  readonly partitions?: number;
  /** Whether one append may write its value at several offsets, because producers retry. Default: false. */
  readonly duplicates?: boolean;
  /** The time in seconds for which polls must find nothing before a partition counts as read to its end. Default: 1. */
  readonly quietSeconds?: number;
}

/** Appends and polls on a partitioned log. Every record must keep its offset, and no poll may skip a record. */
export function log(options: LogOptions = {}): Workload<LogOps> {
  const { name = 'log', duplicates = false } = options;
  const count = wholeNumber('workloads.log: partitions', options.partitions ?? 2, 1);
  const quietSeconds = seconds('workloads.log: quietSeconds', options.quietSeconds ?? 1);
  const partitions = Array.from({ length: count }, (_, partition) => partition);
  return {
    name,
    summary: 'Clients append to a partitioned log and poll it: records keep their offsets, and no poll skips one.',
    answerFields: { poll: ['records'] },
    independent: { reads: ['poll'] },
    readings: readingsOfLog,
    losses: lossesOfLogs,
    generator: () => producersAndConsumers(count),
    quietSeconds: quietSeconds * count,
    finalGenerator: ({ history = [], lasting = history }) =>
      clients(
        phases(
          eachThread(retryUntilOk(finalAppends(count))),
          ...partitions.map((key) => readToTheEnd(key, quietSeconds, lasting)),
        ),
      ),
    finalKeys: {
      keysOf: keyIn('key', { reads: ['poll'], writes: ['append'] }),
      write: (key, { value }) => ({ f: 'append', value: { key, value } }),
      afterWrites: (history) => clients(phases(...partitions.map((key) => readToTheEnd(key, quietSeconds, history)))),
    },
    checkers: () => [logOffsets({ duplicates })],
  };
}

interface State {
  readonly nextValue: number;
  /** The next offset to poll. Keys are `THREAD PARTITION`, such as `3 0`. */
  readonly positions: ReadonlyMap<string, number>;
}

/** The share of appends; the other operations are polls. */
const APPEND_SHARE = 0.6;

function producersAndConsumers(partitions: number): Generator<Invocation<LogOps>> {
  return react<LogOps, State>(
    { nextValue: 1, positions: new Map() },
    {
      next(state, { random }, thread) {
        const key = random.int(partitions);
        if (random.float() < APPEND_SHARE) {
          const { nextValue: value } = state;
          return { op: { f: 'append', value: { key, value } }, state: { ...state, nextValue: value + 1 } };
        }
        return { op: { f: 'poll', value: { key, from: state.positions.get(`${thread} ${key}`) ?? 0 } }, state };
      },
      update(state, event) {
        if (event.type !== 'ok' || event.f !== 'poll' || event.output.records.length === 0) return state;
        const positions = new Map(state.positions);
        positions.set(`${event.thread} ${event.input.key}`, offsetAfter(event.output.records));
        return { ...state, positions };
      },
    },
  );
}

/** The offset after the last record. */
const offsetAfter = (records: readonly LogRecord[]): number =>
  records.reduce((next, [offset]) => Math.max(next, offset + 1), 0);

const finalAppends = (partitions: number): Generator<Invocation<LogOps>> =>
  unfold<number, Invocation<LogOps>>(0, {
    next: (attempt, { random }, thread) => ({
      op: { f: 'append', value: { key: random.int(partitions), value: finalValue(thread, attempt) } },
      state: attempt + 1,
    }),
  });

function readToTheEnd(key: number, quietSeconds: number, history: readonly Op[]): Generator<Invocation<LogOps>> {
  let lastAcknowledged = -1;
  const catchUp = follow<LogOps>(history, (op) => {
    if (op.type !== 'ok' || op.f !== 'append' || op.value.key !== key) return;
    lastAcknowledged = Math.max(lastAcknowledged, op.value.offset);
  });
  return drain<LogOps, number>({
    isMissing(position) {
      catchUp();
      return position <= lastAcknowledged;
    },
    start: 0,
    quietSeconds,
    operation: (from) => ({ f: 'poll', value: { key, from } }),
    positionAfter: (_from, event) =>
      event.f === 'poll' && event.output.records.length > 0 ? offsetAfter(event.output.records) : 'empty',
  });
}
