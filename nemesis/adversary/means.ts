/** What the adversary may use. Each means is a word of its shape, and does what an ordinary fault does at other moments. */

import type { Nemesis } from '../nemesis.ts';
import { partition } from '../network/partition.ts';
import { slow } from '../network/slow.ts';
import { clock } from '../processes/clock.ts';
import { pause } from '../processes/pause.ts';
import { crash } from '../storage/crash.ts';
import { disk } from '../storage/disk.ts';

/** A target must promise to survive the ordinary fault. */
export const ORDINARY_FAULTS = {
  twice: 'packet:duplicate',
  once: 'packet:reorder',
  partition: 'partition',
  power: 'disk:lose-unsynced',
  torn: 'disk:torn-write',
  kill: 'kill',
  pause: 'pause',
  clients: 'pause:clients',
  clock: 'clock:bump',
  network: 'packet:delay',
  disk: 'disk:slow-sync',
  // This promise includes `late`, which holds the messages of clients for seconds.
  'client-links': 'packet:reorder',
} as const;

export type Means = keyof typeof ORDINARY_FAULTS;
export const MEANS = Object.keys(ORDINARY_FAULTS) as readonly Means[];

/** These also hit clients, which plain `pause` and `packet` spare. */
export const BEYOND_NODES: readonly Means[] = ['clients', 'client-links', 'network'];

/** The adversary has only some faults of these families: it loses no single message, and lets no clock drift. */
export const PARTLY_AIMED: readonly string[] = ['packet', 'clock'];

/** The nemeses that carry out its decisions. */
const NEMESES: { readonly [means in Means]: readonly (Nemesis | undefined)[] } = {
  twice: [],
  once: [],
  'client-links': [],
  partition: [partition.of()],
  power: [crash.of('power')],
  torn: [crash.of('torn')],
  kill: [crash.of('kill')],
  pause: [crash.of('pause')],
  clients: [pause.of('clients')],
  clock: [clock.of('bump')],
  network: [slow.of()],
  disk: [slow.of(), disk.of('slow-sync')],
};

export const nemesesFor = (means: readonly Means[]): readonly Nemesis[] =>
  means.flatMap((one) => NEMESES[one]).filter((nemesis) => nemesis !== undefined);
