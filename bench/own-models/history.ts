/** Histories of clients that keep one of the objects busy. Each request takes effect at a random instant of its time. */
import { randomOf } from '../../harness/core/random.ts';
import type { Operation } from '../../histories/op.ts';
import { OBJECTS, type ObjectName, type OwnOps } from './objects.ts';

export interface Load {
  readonly operations: number;
  readonly clients: number;
  /** The share of unknown outcomes. Half of them take effect, and a fifth of those up to ten latencies late. */
  readonly timeouts: number;
}

export interface OwnHistory extends Load {
  readonly object: ObjectName;
  readonly seed: number;
  /** If false, an answer after three quarters of the history is one that no state gives. */
  readonly isLegal: boolean;
}

const MEAN_LATENCY = 10_000;
const IMPOSSIBLE = -7;

export function ownHistory({ object, seed, isLegal, operations, clients, timeouts }: OwnHistory): Operation<OwnOps>[] {
  const { fs, initial, isPartitioned, draw, answer, next } = OBJECTS[object];
  const random = randomOf(seed).fork(object);
  const free = new Array<number>(clients).fill(0);
  const requests = Array.from({ length: operations }, (_, id) => {
    const idle = Math.min(...free);
    const call = idle + 1 + random.int(MEAN_LATENCY / 10);
    const end = call + 1 + Math.floor(random.exponential(MEAN_LATENCY));
    free[free.indexOf(idle)] = end;
    const isOpen = random.chance(timeouts);
    const at = call + random.float() * (isOpen && random.chance(0.2) ? 10 * MEAN_LATENCY : end - call);
    return { id, call, end, isOpen, at };
  });
  const wrong = isLegal ? undefined : requests.find(({ id, isOpen }) => id >= 0.75 * operations && !isOpen);
  const states = new Map<number, unknown>();
  return requests
    .sort((a, b) => a.at - b.at)
    .map(({ id, call, end, isOpen }): Operation<OwnOps> => {
      const f = random.pick(fs);
      const input = { key: 0, a: 0, b: 0, ...draw(random, states.get(0) ?? initial, id + 1) };
      const part = isPartitioned ? input.key : 0;
      const state = states.get(part) ?? initial;
      if (!isOpen || random.chance(0.5)) states.set(part, next(state, f, input));
      if (isOpen)
        return {
          id,
          process: id,
          f,
          input,
          call,
          callTime: call,
          return: Infinity,
          returnTime: Infinity,
          outcome: 'info',
        };
      const output = id === wrong?.id ? IMPOSSIBLE : answer(state, f, input);
      return { id, process: id, f, input, call, callTime: call, return: end, returnTime: end, outcome: 'ok', output };
    })
    .sort((a, b) => a.call - b.call);
}
