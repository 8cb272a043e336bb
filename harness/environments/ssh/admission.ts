/**
 * Keeps strangers away from the servers of a run, which have no passwords. An nft table on each machine drops packets to
 * the ports of its node, unless they come from a host of the run or from the runner. A node may open more ports than its
 * target names, such as that of a debugger, so strangers can connect only to those that were open before the run.
 * The table has no part in link faults.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { codeOf } from '../../../histories/runs/json-file.ts';
import { LAST_UNDO, quoted } from './agent.ts';
import { ScriptFailed } from './channel.ts';
import type { RemoteMachine } from './machines.ts';
import { listeningPorts, nftObstacle } from './network.ts';

const TABLE = 'inet harness_admission';
const DELETE = `add table ${TABLE}; delete table ${TABLE}`;
const ANY_PORT = 9;
const KNOCK_TIMEOUT_MS = 2_000;

export interface Admission {
  /** The IPv4 addresses of the hosts and the runner, for servers that restrict themselves. */
  readonly addresses: readonly string[];
  /** Why the machine has no table. */
  readonly obstacle?: string | undefined;
}

/** All addresses of the machines, because one with several networks may send from any of them. */
export async function addressesOf(machines: readonly RemoteMachine[]): Promise<readonly string[]> {
  const script = `awk '/32 host LOCAL/ { print last } { last = $2 }' /proc/net/fib_trie 2>/dev/null
    awk '{ gsub(/..../, "&:", $1); print substr($1, 1, 39) }' /proc/net/if_inet6 2>/dev/null; true`;
  const lists = await Promise.all(machines.map(({ channel }) => channel.run(script)));
  return [...machines.map(({ address }) => address), ...lists.flatMap((list) => list.split('\n'))];
}

/** Call this before the node starts. The agent removes the table after it has ended the node. */
export async function admit(
  machine: RemoteMachine,
  ports: readonly number[],
  hosts: readonly string[],
): Promise<Admission> {
  const [port] = ports;
  // Behind a jump host, the clients do not come from where SSH comes from.
  const known = [...hosts, machine.runnerAddress, await ownAddressFor(machine.address)];
  const obstacle = await nftObstacle(machine);
  if (obstacle !== undefined) return { addresses: ofFamily(4, known), obstacle };
  try {
    await machine.channel.run(`printf '%s\\n' ${quoted(`nft '${DELETE}'`)} >"$folder/${LAST_UNDO}"`);
    const all = [...known, ...(port === undefined ? [] : await seenAddressOfRunner(machine, port))];
    await replaceTable(machine, admitting(all, ports, await listeningPorts(machine)));
    return { addresses: ofFamily(4, all) };
  } catch (error) {
    if (!(error instanceof ScriptFailed)) throw error;
    return { addresses: ofFamily(4, known), obstacle: `nft failed there: ${error.message.split('\n')[0]}` };
  }
}

const ofFamily = (family: number, addresses: readonly string[]): readonly string[] =>
  [...new Set(addresses)].filter((one) => isIP(one) === family && !one.includes('%'));

function admitting(addresses: readonly string[], ports: readonly number[], openBefore: readonly number[]): string {
  const own = [...new Set(ports)].join(', ');
  const sixes = ofFamily(6, addresses);
  return chainOf([
    'iif lo accept',
    `ip saddr { ${ofFamily(4, addresses).join(', ')} } accept`,
    ...(sixes.length === 0 ? [] : [`ip6 saddr { ${sixes.join(', ')} } accept`]),
    ...(own === '' ? [] : [`tcp dport { ${own} } drop`, `udp dport { ${own} } drop`]),
    ...openBefore.map((port) => `tcp dport ${port} accept`),
    'tcp flags & (syn | ack) == syn drop',
  ]);
}

const chainOf = (rules: readonly string[]): string =>
  ['chain input {', 'type filter hook input priority -1', ...rules, '}'].join('\n');

const replaceTable = ({ channel }: RemoteMachine, content: string): Promise<string> =>
  channel.run(`nft -f - <<'END'\n${DELETE}\ntable ${TABLE} {\n${content}\n}\nEND`);

/** Connecting a UDP socket sends nothing, and chooses the address. */
async function ownAddressFor(host: string): Promise<string> {
  const socket = createSocket('udp4');
  try {
    socket.connect(ANY_PORT, host);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return '';
  } finally {
    socket.close();
  }
}

/**
 * Behind NAT, only the machine knows the address of the runner. So the runner connects to the port of the node, on which
 * nothing listens yet. If that is refused, and the machine has seen only one address, it is the runner's.
 */
async function seenAddressOfRunner(machine: RemoteMachine, port: number): Promise<readonly string[]> {
  const recording = `set seen { type ipv4_addr; flags dynamic; size 8; }\n${chainOf([`tcp dport ${port} add @seen { ip saddr }`])}`;
  try {
    await replaceTable(machine, recording);
  } catch (error) {
    // An old kernel has no dynamic sets.
    if (error instanceof ScriptFailed) return [];
    throw error;
  }
  const socket = connect({ host: machine.address, port });
  const failure = await once(socket, 'connect', { signal: AbortSignal.timeout(KNOCK_TIMEOUT_MS) }).catch(codeOf);
  socket.destroy();
  const seen = (await machine.channel.run(`nft list set ${TABLE} seen`)).match(/\b\d+(?:\.\d+){3}\b/g) ?? [];
  return failure === 'ECONNREFUSED' && seen.length === 1 ? seen : [];
}
