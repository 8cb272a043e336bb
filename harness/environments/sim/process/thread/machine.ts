/** Replaces what `os` and `process` tell about the machine. Memory, load and processors are the same in every run. */
import os from 'node:os';
import { LOOPBACK } from '../../os/bindings.ts';
import { replace } from './replace.ts';

const TOTAL_MEMORY = 8e9;
const FREE_MEMORY = 4e9;
export const MEMORY = { rss: 5e7, heapTotal: 3e7, heapUsed: 2e7, external: 2e6, arrayBuffers: 1e5 } as const;
const NO_MAC = '00:00:00:00:00:00';
const USAGE = Object.fromEntries(Object.keys(process.resourceUsage()).map((name) => [name, 0]));

export function hideMachine(hostName: string, address: string): void {
  const cpuUsage = () => ({ user: 0, system: 0 });
  replace(process, {
    memoryUsage: Object.assign(() => ({ ...MEMORY }), { rss: () => MEMORY.rss }),
    cpuUsage,
    threadCpuUsage: cpuUsage,
    resourceUsage: () => ({ ...USAGE, maxRSS: Math.round(MEMORY.rss / 1024) }),
    availableMemory: () => FREE_MEMORY,
    constrainedMemory: () => 0,
  });
  // They have no effect, because simulated processes do not compete for a processor.
  const priorities = new Map<number, number>();
  replace(os, {
    hostname: () => hostName,
    // Drivers send these to their servers.
    ...(process.platform === 'linux' && { release: () => '6.1.0', version: () => '#1' }),
    cpus: () => [{ model: 'simulated', speed: 2000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } }],
    availableParallelism: () => 1,
    loadavg: () => [0, 0, 0],
    totalmem: () => TOTAL_MEMORY,
    freemem: () => FREE_MEMORY,
    uptime: () => Number(process.hrtime.bigint() / 10_000_000n) / 100,
    getPriority: (processId = 0) => priorities.get(processId || process.pid) ?? 0,
    setPriority(first: number, second?: number) {
      priorities.set((second !== undefined && first) || process.pid, second ?? first);
    },
    networkInterfaces: () => ({
      lo: [
        { ...ipv4(LOOPBACK), internal: true },
        {
          ...ipv4('::1'),
          netmask: `${'ffff:'.repeat(7)}ffff`,
          family: 'IPv6',
          internal: true,
          cidr: '::1/128',
          scopeid: 0,
        },
      ],
      eth0: [ipv4(address)],
    }),
  });
}

function ipv4(address: string) {
  return { address, netmask: '255.0.0.0', family: 'IPv4', mac: NO_MAC, internal: false, cidr: `${address}/8` };
}
