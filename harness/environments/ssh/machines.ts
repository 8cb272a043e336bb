/**
 * Connects to the hosts and finds out what each can do, for a run and for `harness doctor`. It changes neither rules
 * nor clocks.
 */
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { UserError } from '../../core/errors.ts';
import { Channel, type Login } from './channel.ts';
import type { Host } from './hosts.ts';

export interface RemoteMachine {
  readonly channel: Channel;
  /** Where its node listens. */
  readonly address: string;
  /** The address from which the SSH connection comes. */
  readonly runnerAddress: string;
  readonly sshPort: number;
  readonly isRoot: boolean;
  /** The PATH of its login. */
  readonly path: string;
  /** Machines with the same id share a kernel, and so a clock. */
  readonly bootId: string;
}

/** If a host cannot be used, closes the other connections and throws UserError. */
export async function connectAll(hosts: readonly Host[], login: Login): Promise<readonly RemoteMachine[]> {
  const outcomes = await Promise.allSettled(hosts.map((host) => connect(host, login)));
  const machines = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
  try {
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
    for (const machine of machines) refuseSharedAddress(machine, machines);
    return machines;
  } catch (error) {
    await closeAll(machines);
    throw error;
  }
}

export async function closeAll(machines: readonly RemoteMachine[]): Promise<void> {
  await Promise.all(machines.map(({ channel }) => channel.close()));
}

export async function connect({ name, address: given }: Host, login: Login): Promise<RemoteMachine> {
  const channel = await Channel.open(name, login);
  try {
    const facts = await channel.run(`printf '%s\\n' "$connection" "$(id -u)" "$boot" "$login_path"`);
    const [connection = '', user, bootId = '', path = ''] = facts.split('\n');
    const [runnerAddress = '', , reached = '', sshPort] = connection.split(' ');
    // Behind a tunnel, clients would send their requests to the runner's own machine.
    if (given === undefined && (!isIPv4(reached) || reached.startsWith('127.'))) {
      throw new UserError(
        `SSH reaches ${name} at ${reached || 'an unknown address'}, where other machines cannot reach its node: ` +
          `add its IPv4 address in --hosts, as in ${name}=10.0.0.1`,
      );
    }
    const address = given ?? reached;
    return { channel, address, runnerAddress, sshPort: Number(sshPort), isRoot: user === '0', path, bootId };
  } catch (error) {
    await channel.close();
    throw error;
  }
}

export function refuseSharedAddress(machine: RemoteMachine, all: readonly RemoteMachine[]): void {
  const { channel, address } = machine;
  const other = all.find((one) => one !== machine && one.address === address);
  if (other === undefined) return;
  throw new UserError(
    `${channel.name} and ${other.channel.name} both have the address ${address}: ` +
      `add those at which they reach each other in --hosts, as in ${channel.name}=10.0.0.1`,
  );
}

export const notRoot = ({ channel }: RemoteMachine): string =>
  `the user on ${channel.name} is not root: add --ssh-sudo, or log in as root`;

/** Undefined if the runner's system is not Linux. */
export function ownBootId(): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    return undefined;
  }
}
