/** Checks the client of SSH and the hosts, for `harness doctor` and campaigns. It starts no node, and leaves nothing behind. */
import { basename } from 'node:path';
import type { Binary } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { canExecute } from '../executables.ts';
import type { EnvironmentOptions } from '../options.ts';
import type { Probe } from '../real/fabric.ts';
import { clockObstacle } from './clock.ts';
import { parseHosts } from './hosts.ts';
import { closeAll, connect, type RemoteMachine, refuseSharedAddress } from './machines.ts';
import { networkAbilities } from './network.ts';
import { findOn } from './programs.ts';

export async function probe(options: EnvironmentOptions): Promise<Probe> {
  if (!canExecute('ssh')) return { ok: false, reason: 'ssh is not on the PATH: apt-get install openssh-client' };
  if (options.hosts === undefined) return { ok: true, detail: 'needs --hosts' };
  const hosts = await probeHosts(options);
  const [reason] = hosts.flatMap((host) => (host.ok ? [] : [host.reason]));
  return reason === undefined
    ? { ok: true, detail: `reaches ${hosts.map(({ name }) => name).join(', ')}` }
    : { ok: false, reason };
}

/** One result for each host: its address, the faults that it can have, and which of the binaries it has. */
export async function probeHosts(
  options: EnvironmentOptions,
  binaries: readonly Binary[] = [],
): Promise<readonly (Probe & { readonly name: string })[]> {
  const hosts = parseHosts(options.hosts ?? []);
  const connections = hosts.map((host) => ({ name: host.name, machine: connect(host, options) }));
  const outcomes = await Promise.allSettled(connections.map(({ machine }) => machine));
  const all = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
  try {
    return await Promise.all(
      connections.map(async ({ name, machine }) => {
        try {
          const parts = [await describe(await machine, all, options), ...(await installed(await machine, binaries))];
          return { name, ok: true, detail: parts.join('; ') } as const;
        } catch (error) {
          if (error instanceof UserError) return { name, ok: false, reason: error.message } as const;
          throw error;
        }
      }),
    );
  } finally {
    await closeAll(all);
  }
}

async function installed(machine: RemoteMachine, binaries: readonly Binary[]): Promise<readonly string[]> {
  const all = binaries.map(async (binary) => {
    const check = await findOn(machine, binary);
    return check.status === 'found' ? [`${basename(binary.name)} ${check.version}`] : [];
  });
  const found = [...new Set((await Promise.all(all)).flat())];
  return found.length === 0 ? [] : [`has ${found.join(', ')}`];
}

async function describe(
  machine: RemoteMachine,
  all: readonly RemoteMachine[],
  { sshSetClocks }: EnvironmentOptions,
): Promise<string> {
  refuseSharedAddress(machine, all);
  const { obstacle, effects } = await networkAbilities(machine, all);
  const noClock = sshSetClocks ? await clockObstacle(machine, all) : '--ssh-set-clocks is not given';
  const ofPackets = effects.filter((effect) => ['loss', 'delay', 'bandwidth'].includes(effect));
  const faults = [
    'kill',
    'pause',
    ...(obstacle === undefined ? ['partition', ...ofPackets.map((effect) => `packet:${effect}`)] : []),
    ...(noClock === undefined ? ['clock'] : []),
  ];
  return [
    `${machine.address}: ${faults.join(', ')}`,
    ...(obstacle === undefined ? [] : [`no network faults, because ${obstacle}`]),
    ...(noClock === undefined ? [] : [`no clock faults, because ${noClock}`]),
  ].join('; ');
}
