/** What all targets have in common that speak Maelstrom's protocol: workloads, settings and nemeses. */
import { maelstromNemeses } from '../../../nemesis/families/maelstrom.ts';
import { maelstromEnvironments } from '../../environments/maelstrom/index.ts';
import type { MaelstromTarget } from '../../environments/maelstrom/protocol.ts';
import { maelstromSettings, maelstromWorkloads } from '../../workloads/maelstrom/index.ts';

export const maelstromTarget = {
  protocol: 'maelstrom',
  // The searches treat it as a service, because its nodes are processes.
  kind: 'service',
  environments: maelstromEnvironments,
  workloads: Object.values(maelstromWorkloads),
  settings: {
    ...maelstromSettings,
    'latency-dist': {
      kind: 'choice',
      describe: 'Distribution of the latency, whose mean is --latency',
      values: ['constant', 'uniform', 'exponential'],
      fallback: 'constant',
    },
  },
  nemeses: maelstromNemeses,
} as const satisfies Partial<MaelstromTarget>;
