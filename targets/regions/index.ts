/**
 * The target `regions`: a Raft group in each zone. Clients wait only for their own zone, whose leader ships the changes
 * to the others later. Of two versions of a key, the last one wins.
 */

import { defineTarget } from '../definition.ts';
import { messageName } from '../raft/codec.ts';
import { withoutGroup } from '../raft/groups.ts';
import { GroupsMonitor } from '../raft/groups-monitor.ts';
import { RaftMonitor } from '../raft/monitor.ts';
import { consensusSituations } from '../raft/situations.ts';
import { sizedOptions, sizeSettings, withSmallSizes } from '../raft/sizes.ts';
import { regionClaims } from './claims.ts';
import { RegionsClient } from './client.ts';
import { codec } from './messages.ts';
import { RegionsNode, regionsOf } from './node.ts';

const variant = { workloads: ['convergence'], settings: {} };

export const regions = defineTarget({
  name: 'regions',
  summary: 'A Raft group in each zone, which ships its changes to the others later; the last write wins',
  workloads: ['convergence', 'rw-register', 'last-write'],
  claims: regionClaims,
  situations: consensusSituations,
  settings: sizeSettings,
  variants: [variant, withSmallSizes(variant)],
  start: (runtime, { zones, settings }) =>
    new RegionsNode(runtime, regionsOf(zones, [runtime.self, ...runtime.peers]), sizedOptions(settings)),
  monitor: () => new GroupsMonitor(() => new RaftMonitor()),
  toleratesDuplicates: true,
  messageName,
  decodeMessage: (bytes) => codec.decode(withoutGroup(bytes)),
  open: ({ runtime, zones, node, timeoutMs }) =>
    new RegionsClient(runtime, { node, timeoutMs, zones: regionsOf(zones, runtime.peers) }),
});
