/**
 * The network between the hosts, which is theirs: nodes listen at the addresses of their machines. Faults are nft
 * tables and a queue of `tc` on each machine. They spare SSH, and the agent removes them when it heals.
 */

import { isIPv4 } from 'node:net';
import type { Link } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import { loopbackComplaint } from '../executables.ts';
import type { WhichEnds } from '../half-open.ts';
import { CONNECTION_TABLES } from '../real/connections/connection-rules.ts';
import { HalfOpenEnds } from '../real/connections/half-open-ends.ts';
import { type ConnectionSite, NodeConnections } from '../real/connections/node-connections.ts';
import type { ClusterNetwork, Endpoint, LinkEffect, PortsOf } from '../real/fabric.ts';
import { NODE_RULES, NodeRules, type RuleSite } from '../real/node-rules.ts';
import { tcCommands } from '../real/packet-rules.ts';
import { parseTcpTable, type TcpSocket } from '../real/reach.ts';
import { quoted, quotedAll } from './agent.ts';
import { ScriptFailed, unlessLost } from './channel.ts';
import { notRoot, type RemoteMachine } from './machines.ts';

const TABLE = 'inet harness_ssh';
const FILTER_EFFECTS = ['cut', 'one-way', 'loss'] as const;
const QUEUE_EFFECTS = ['bandwidth', 'delay', 'jitter'] as const;

export interface NetworkAbilities {
  /** Why the machine can have no link faults. */
  readonly obstacle?: string;
  readonly effects: readonly LinkEffect[];
  /** The device that leads to the other machines. */
  readonly device?: string;
}

/** Why the machine can have no nft tables. */
export async function nftObstacle(machine: RemoteMachine): Promise<string | undefined> {
  const { channel } = machine;
  if (!machine.isRoot) return notRoot(machine);
  const nft = await channel.run(
    'if command -v nft >/dev/null; then nft list tables 2>&1 >/dev/null; else echo none; fi; true',
  );
  if (nft === 'none') return `nft is not installed on ${channel.name}: apt-get install nftables`;
  return /^Error|not permitted/m.test(nft) ? `nft does not work on ${channel.name}: ${nft.split('\n')[0]}` : undefined;
}

export async function networkAbilities(
  machine: RemoteMachine,
  all: readonly RemoteMachine[],
): Promise<NetworkAbilities> {
  const { channel, address } = machine;
  const without = (obstacle: string): NetworkAbilities => ({ obstacle, effects: [] });
  const noNft = await nftObstacle(machine);
  if (noNft !== undefined) return without(noNft);
  const peers = all.filter((other) => other !== machine).map((other) => other.address);
  const routes = await channel.run(`for peer in ${quotedAll(peers)}; do ip -o route get $peer; done 2>/dev/null; true`);
  const valuesOf = (key: string) =>
    new Set([...routes.matchAll(new RegExp(` ${key} (\\S+)`, 'g'))].map(([, one]) => one));
  const source = [...valuesOf('src')].find((one) => one !== address);
  if (source !== undefined) {
    return without(
      `${channel.name} sends to other hosts from ${source} and not from ${address}: write ${channel.name}=${source} in --hosts`,
    );
  }
  const [device, ...others] = valuesOf('dev');
  if (device === undefined || others.length > 0) return { effects: FILTER_EFFECTS };
  // Only the kernel's default queue, with the handle 0, comes back by itself. Queues are tried in a new namespace.
  const queues = await channel.run(`{ tc qdisc show dev ${quoted(device)} root | grep -q '^qdisc [^ ]* 0: ' &&
    unshare --net tc qdisc add dev lo root htb && echo bandwidth &&
    unshare --net tc qdisc add dev lo root netem delay 1ms && echo delay jitter; } 2>/dev/null; true`);
  return { effects: [...FILTER_EFFECTS, ...QUEUE_EFFECTS.filter((effect) => queues.includes(effect))], device };
}

export class HostNetwork implements ClusterNetwork {
  readonly name = 'ssh';
  readonly effects: ReadonlySet<LinkEffect>;
  /** Why link faults are not possible. */
  readonly obstacle: string | undefined;
  readonly #machines: ReadonlyMap<NodeId, RemoteMachine>;
  readonly #rules: NodeRules;
  readonly #sites: ReadonlyMap<NodeId, RuleSite>;
  readonly #halfOpen: HalfOpenEnds;
  readonly #sshPorts: readonly number[];
  #connections: NodeConnections | undefined;

  static async open(machines: ReadonlyMap<NodeId, RemoteMachine>): Promise<HostNetwork> {
    const all = [...machines.values()];
    return new HostNetwork(machines, await Promise.all(all.map((machine) => networkAbilities(machine, all))));
  }

  private constructor(machines: ReadonlyMap<NodeId, RemoteMachine>, abilities: readonly NetworkAbilities[]) {
    this.#machines = machines;
    this.obstacle = abilities.find(({ obstacle }) => obstacle !== undefined)?.obstacle;
    this.effects = new Set(
      [...FILTER_EFFECTS, ...QUEUE_EFFECTS].filter((effect) =>
        abilities.every(({ effects }) => effects.includes(effect)),
      ),
    );
    // Those of all machines, because one of them may be the jump host of another.
    const sshPorts = [...new Set([...machines.values()].map(({ sshPort }) => sshPort))].filter((port) => port > 0);
    const firstRules = sshPorts.flatMap((port) => [`tcp dport ${port} accept`, `tcp sport ${port} accept`]);
    const sites = [...machines].map(
      ([id, machine], i) => [id, siteOf(machine, abilities[i]?.device, sshPorts)] as const,
    );
    this.#sites = new Map(sites);
    this.#sshPorts = sshPorts;
    this.#halfOpen = new HalfOpenEnds(this.#sites);
    this.#rules = new NodeRules(this, this.#sites, { ...NODE_RULES, table: TABLE, firstRules });
  }

  listen(node: NodeId, port: number): Endpoint {
    const machine = this.#machines.get(node);
    if (machine === undefined) throw new Error(`no node ${node} in this network: it has ${[...this.#machines.keys()]}`);
    return { host: machine.address, port };
  }

  route(_from: NodeId, to: NodeId, port: number): Endpoint {
    return this.listen(to, port);
  }

  setLinks(layer: string, links: readonly Link[]): Promise<{ readonly touched: number }> {
    return this.#rules.setLinks(layer, links);
  }

  async connectionFaults(portsOf: PortsOf) {
    if (this.obstacle !== undefined) return this.obstacle;
    for (const { channel } of this.#machines.values()) {
      if ((await channel.run('command -v bash; true')) === '') return `bash is not installed on ${channel.name}`;
    }
    const siteOf = (node: NodeId, site: RuleSite): ConnectionSite => ({
      ...site,
      ports: portsOf(node).filter((port) => !this.#sshPorts.includes(port)),
      isExclusive: false,
      injector: undefined,
    });
    const sites = new Map([...this.#sites].map(([node, site]) => [node, siteOf(node, site)]));
    const opened = await NodeConnections.open(sites, this.#halfOpen);
    if (typeof opened === 'string') return opened;
    this.#connections = opened;
    return [opened];
  }

  probeHalfOpenEnds(only?: WhichEnds) {
    return this.#halfOpen.probe(only);
  }

  async close(): Promise<void> {
    await Promise.all([this.#rules.close(), this.#connections?.close()]);
  }
}

const DELETE_TABLES = [TABLE, ...CONNECTION_TABLES]
  .map((table) => `add table ${table}; delete table ${table}`)
  .join('; ');

/** An address for documentation. It stands for a runner that comes through IPv6, whose packets no rule matches. */
const NOBODY = '203.0.113.255';

function siteOf(machine: RemoteMachine, device: string | undefined, sshPorts: readonly number[]): RuleSite {
  const { channel, address, runnerAddress } = machine;
  /** The agent knows how to undo a change before it is made. */
  const change = async (name: string, { script, undo }: { script: string; undo: string }): Promise<string> => {
    const file = `"$folder/undo-${name}"`;
    try {
      return await unlessLost(
        channel.run(`{ [ -s ${file} ] || printf '%s\\n' ${quoted(undo)} >${file}; } && ${script}`),
        '',
      );
    } catch (error) {
      throw error instanceof ScriptFailed
        ? new UserError(`${name} failed on ${channel.name}: ${error.message}`)
        : error;
    }
  };
  return {
    address,
    runnerAddress: isIPv4(runnerAddress) ? runnerAddress : NOBODY,
    filter: (script) => change('nft', { script, undo: `nft '${DELETE_TABLES}'` }),
    slowDown(receivers) {
      if (device === undefined) throw new Error(`${channel.name} has no device that can be slowed down`);
      const root = `dev ${quoted(device)} root`;
      const undo = `tc qdisc show ${root} | grep -q '^qdisc [^ ]* 0: ' || tc qdisc del ${root}`;
      const commands = quoted(tcCommands(device, receivers, sshPorts));
      return change('tc', {
        script: receivers.size === 0 ? `{ ${undo}; }` : `printf %s ${commands} | tc -batch -`,
        undo,
      });
    },
  };
}

const LISTENERS = `echo sockets; cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A"'`;

async function serversOn({ channel }: RemoteMachine, ports: readonly number[]): Promise<readonly TcpSocket[]> {
  const table = await channel.run(LISTENERS);
  return parseTcpTable(table).filter(({ localPort }) => ports.includes(localPort));
}

/** The TCP ports on which the machine listens, other than on a loopback address. */
export async function listeningPorts({ channel }: RemoteMachine): Promise<readonly number[]> {
  const sockets = parseTcpTable(await channel.run(LISTENERS)).filter(({ loopback }) => !loopback);
  return [...new Set(sockets.map(({ localPort }) => localPort))];
}

/**
 * Throws UserError if another server has a port of the node, because clients would write to it. Otherwise resolves with
 * a function that tells later whether the node listens only on a loopback address.
 */
export async function checkPorts(node: NodeId, machine: RemoteMachine, ports: readonly number[]) {
  const before = await serversOn(machine, ports);
  const used = before.find(({ loopback }) => loopback === undefined);
  if (used !== undefined) {
    throw new UserError(`a server listens on port ${used.localPort} of ${machine.channel.name} already: stop it first`);
  }
  return async (): Promise<string | undefined> => {
    const all = await unlessLost(serversOn(machine, ports), []);
    const own = all.filter(({ holder }) => !before.some((other) => other.holder === holder));
    const hidden = own.find((one) => own.every(({ localPort, loopback }) => localPort !== one.localPort || loopback));
    return hidden?.loopback && loopbackComplaint(node, hidden.loopback, hidden.localPort);
  };
}
