/** Connects the nemeses `slow` and `late` to the network and the disks of a simulated cluster. */
import type { TimeScale, TimingFaults } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Host } from './host.ts';
import type { MessageTiming } from './message-timing.ts';
import { rescheduleInFlight } from './pending-events.ts';
import type { Scheduler } from './scheduler.ts';

export function timingFaults(
  scheduler: Scheduler,
  timing: MessageTiming,
  nodes: ReadonlyMap<NodeId, Host>,
): TimingFaults {
  /** A request that arrived seconds after the healing could take a lock that the checkers expect to be free. */
  const finishInFlight = (): void => {
    rescheduleInFlight(scheduler);
    timing.releaseConnections();
  };
  /** Programs have sent and synced during their start. */
  const slowDownStart = ({ latencyMs, syncMs }: TimeScale): void =>
    rescheduleInFlight(scheduler, (host, what) => {
      if (what === 'sync') return syncMs > 0 ? host.disk.drawSlownessNs() : undefined;
      return latencyMs > 0 ? timing.drawSlownessNs(host.networkRandom) : undefined;
    });
  return {
    async setScale(layer, scale) {
      let slowed = timing.setLatency(layer, scale?.latencyMs ?? 0);
      for (const { disk } of nodes.values()) slowed += disk.setScale(layer, scale?.syncMs ?? 0);
      if (scale === undefined && slowed > 0) finishInFlight();
      if (scale !== undefined && scheduler.now === 0) slowDownStart(scale);
      return slowed;
    },
    aim: async (layer, aimOf) => timing.setAim(layer, aimOf),
    async setLateness(layer, lateness) {
      const counts = timing.setLateness(layer, lateness);
      if (lateness === undefined) finishInFlight();
      return counts;
    },
  };
}
