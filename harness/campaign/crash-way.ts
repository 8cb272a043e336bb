/**
 * The way that crashes a system at each point of its write path. It is one of the first runs of a night, and has a share
 * of the others. As in ways.ts, a change after a release needs a new `DRAWS_VERSION`.
 */

import { POINTS } from '../../nemesis/storage/crash-points.ts';
import { isService, type Target } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { speaksMaelstrom } from '../environments/maelstrom/protocol.ts';
import { choices, drawsRealisticFaults, type Entry } from './entry.ts';
import { isDrawable } from './swarm.ts';
import type { Way } from './ways.ts';

/** Each has enough writes for a compaction. A protocol has a small share, because its adversary crashes nodes, too. */
const SIZES = {
  realPrograms: { seconds: 20, rate: 100, share: 200 },
  services: { seconds: 6, rate: 150, share: 125 },
  protocols: { seconds: 30, rate: 60, share: 8 },
};

export const mayKeepOwnFiles = (target: Target): boolean =>
  target.isNodeService === true &&
  target.file !== undefined &&
  !target.prefersProcesses &&
  !speaksMaelstrom(target) &&
  !target.services?.some(({ use }) => use !== undefined);

function sizeFor(entry: Entry, target: Target): (typeof SIZES)[keyof typeof SIZES] | undefined {
  if (speaksMaelstrom(target)) return undefined;
  if (kindOfRun(entry).hasRealPrograms) return SIZES.realPrograms;
  if (!isService(target)) return SIZES.protocols;
  return mayKeepOwnFiles(target) ? SIZES.services : undefined;
}

/** Empty if the entry allows no such crashes, or if the disks of the target lose nothing. */
export function crashWays(entry: Entry, target: Target): readonly Way[] {
  const size = drawsRealisticFaults(entry) ? sizeFor(entry, target) : undefined;
  if (size === undefined) return [];
  const way: Way = {
    name: 'crashing',
    share: size.share,
    amounts: {
      nodes: choices(3),
      clients: choices(3),
      rate: choices(size.rate),
      timeLimitSeconds: choices(size.seconds),
      // Few keys are read back quickly. They are soon left alone, so that no later write hides their loss.
      keyCount: choices(1),
      opsPerKey: choices(10),
      opTimeoutSeconds: choices(kindOfRun(entry).hasRealPrograms ? 5 : 1),
    },
    maxCost: Number.POSITIVE_INFINITY,
    nemesisCounts: [0],
    onlyFault: { name: POINTS, decisions: 0 },
    failoverSeconds: [0.2],
    zones: 0,
    extremes: 1,
    readBack: 1,
    isSmall: true,
  };
  return isDrawable(entry, way, target) ? [way] : [];
}
