/** Turns the entries of `workloads` that a data file can have, such as `set` or `{ use: queue, redelivers: true }`, into workloads. */
import { describedWorkloads as ready } from '../../workloads/described.ts';
import { builtInWorkload } from '../../workloads/index.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';

/** Without options, each is the same as the built-in workload of its name, if there is one. */
export const READY_BY_NAME = {
  set: ready.set,
  counter: ready.counter,
  mutex: ready.mutex,
  'fenced-lock': ready.fencedLock,
  'unique-ids': ready.uniqueIds,
  log: ready.log,
  queue: (options) => ready.queue({ dequeues: 0.7, ...options }),
  bank: (options) => ready.bank({ balance: 100, ...options }),
  'rw-register': (options) => ready.registers({ ...options, cas: false }),
  'list-append': ready.listAppend,
  leadership: ready.leadership,
} satisfies { readonly [name: string]: (options: object) => AnyWorkload };

export type ReadyName = keyof typeof READY_BY_NAME;
export type WorkloadEntry = string | AnyWorkload | { readonly use: ReadyName };

export const nameOfEntry = (entry: WorkloadEntry): string =>
  typeof entry === 'string' ? entry : 'generator' in entry ? entry.name : entry.use;

/** Built-in workloads stay names. */
export function chosenWorkload(entry: WorkloadEntry): string | AnyWorkload {
  if (typeof entry === 'string') {
    const isReady = builtInWorkload(entry) === undefined && Object.hasOwn(READY_BY_NAME, entry);
    return isReady ? READY_BY_NAME[entry as ReadyName]({}) : entry;
  }
  if ('generator' in entry) return entry;
  const { use, ...options } = entry;
  return READY_BY_NAME[use](options);
}
