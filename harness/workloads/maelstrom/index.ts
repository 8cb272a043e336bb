/**
 * The workloads of Maelstrom, by the names of its flag `--workload`. They build the bodies of requests and read those of
 * answers. How a body gets to a node is the business of the environment.
 */
import { gCounter, pnCounter } from './counters.ts';
import { echo, uniqueIds } from './echo-and-ids.ts';
import { kafka } from './kafka.ts';
import { linKv } from './lin-kv.ts';
import { broadcast, gSet } from './sets.ts';
import { txnListAppend, txnRwRegister } from './transactions.ts';

export type { Body } from './requests.ts';
export { maelstromSettings } from './settings.ts';
export type { MaelstromWorkload } from './workload.ts';

/** The first one is the default. */
export const maelstromWorkloads = {
  'lin-kv': linKv,
  echo,
  'unique-ids': uniqueIds,
  broadcast,
  'g-set': gSet,
  'g-counter': gCounter,
  'pn-counter': pnCounter,
  kafka,
  'txn-list-append': txnListAppend,
  'txn-rw-register': txnRwRegister,
} as const;
