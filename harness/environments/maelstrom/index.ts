/**
 * The environments of targets that speak Maelstrom's protocol. The harness carries all their messages, so real
 * processes need no fabric, and have the same network faults as simulated ones.
 */
import type { Environment } from '../environment.ts';
import { local } from '../local/index.ts';
import { sim } from '../sim/index.ts';

export const maelstromEnvironments: { readonly [name: string]: Environment } = {
  sim: {
    ...sim,
    offers: new Set(['network', 'process', 'pause', 'event', 'timing', 'clock', 'disk'] as const),
    deploy: async (request) => (await import('./deploy.ts')).deploySimulated(request),
  },
  local: {
    name: local.name,
    summary: 'processes on this machine, connected by pipes, in real time',
    offers: new Set(['network', 'process', 'pause', 'timing'] as const),
    runsServices: true,
    probe: async () => ({ ok: true, detail: 'needs neither root nor namespaces' }),
    deploy: async (request) => (await import('./deploy.ts')).deployReal(request),
  },
};
