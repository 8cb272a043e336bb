/**
 * The network of a cluster of containers: a bridge of the engine, and an nft table in the holder of each node for link
 * faults (real/node-rules.ts). `tc` delays packets if the kernel has netem.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Endpoint } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import type { OnPartFailure } from '../../core/own-parts.ts';
import type { WhichEnds } from '../half-open.ts';
import { HalfOpenEnds, socketsAt } from '../real/connections/half-open-ends.ts';
import {
  type ConnectionSite,
  INJECTOR_MAIN,
  injectorCommand,
  NodeConnections,
} from '../real/connections/node-connections.ts';
import { NodePower, powerObstacleAt } from '../real/connections/node-power.ts';
import {
  type Accept,
  type ClusterNetwork,
  type Interception,
  type LinkEffect,
  type PortsOf,
  RUNNER,
} from '../real/fabric.ts';
import { NodeRules, type RuleSite } from '../real/node-rules.ts';
import { tcCommands } from '../real/packet-rules.ts';
import { ClientRelays } from './client-relays.ts';
import { type ContainerSpec, ContainerStdio, startContainer } from './containers.ts';
import type { Engine, EngineRun } from './engine.ts';
import { IN_IMAGE } from './images.ts';
import { openTunnel, TUNNEL_PORT, tunnelScript } from './tunnel.ts';

/** The full path, because the `tc` that is built into the shell lacks some features. */
const TC = '/sbin/tc';

/** Starts a further holder, which publishes the port of a tunnel. */
type StartTunnel = (to: NodeId) => Promise<Holder>;

class ContainerNetwork implements ClusterNetwork {
  readonly name = 'docker';
  readonly effects: Set<LinkEffect> = new Set<LinkEffect>(['cut', 'one-way', 'loss']);
  readonly #holders: ReadonlyMap<NodeId, Holder>;
  readonly #rules: NodeRules;
  readonly #startTunnel: StartTunnel;
  readonly #relays: ClientRelays;
  readonly #halfOpen: HalfOpenEnds;
  readonly #power = new Map<NodeId, NodePower>();
  #connections: NodeConnections | undefined;

  /** `gateway` is the address from which packets of the runner arrive, through the published ports. */
  constructor(holders: ReadonlyMap<NodeId, Holder>, gateway: string, startTunnel: StartTunnel, relays: ClientRelays) {
    this.#relays = relays;
    this.#startTunnel = startTunnel;
    this.#holders = holders;
    this.#halfOpen = new HalfOpenEnds(new Map(holders.keys().map((node) => [node, this.#stackOf(node)])));
    const siteOf = (holder: Holder): RuleSite => ({
      address: holder.address,
      runnerAddress: gateway,
      filter: (script) => holder.run(script),
      slowDown: (receivers) => holder.run(`${TC} -batch - <<'END'\n${tcCommands('eth0', receivers)}END`),
    });
    this.#rules = new NodeRules(this, new Map([...holders].map(([node, holder]) => [node, siteOf(holder)])));
  }

  async open(): Promise<void> {
    const [first] = this.#holders.values();
    const tryQueue = (queue: string, effects: string): string =>
      `${TC} qdisc add dev lo root ${queue} && ${TC} qdisc del dev lo root && echo ${effects}`;
    const script = `${tryQueue('htb', 'bandwidth')} && ${tryQueue('netem delay 1ms', 'delay jitter')}; true`;
    const found = ((await first?.run(script)) ?? '').split(/\s+/);
    for (const effect of ['bandwidth', 'delay', 'jitter'] as const)
      if (found.includes(effect)) this.effects.add(effect);
  }

  listen(node: NodeId, port: number): Endpoint {
    return { host: this.#holder(node).address, port };
  }

  route(from: NodeId, to: NodeId, port: number): Endpoint {
    if (from !== RUNNER) return this.listen(to, port);
    const published = this.#holder(to).published.get(port);
    if (published === undefined) throw new Error(`port ${port} of ${to} is not published`);
    return { host: '127.0.0.1', port: this.#relays.portBefore(published) ?? published };
  }

  async intercept(to: NodeId, port: number, accept: Accept): Promise<Interception> {
    const holder = await this.#startTunnel(to);
    await holder.run(tunnelScript({ port, tunnelPort: TUNNEL_PORT, host: holder.address }));
    const close = openTunnel(holder.published.get(TUNNEL_PORT) ?? 0, (address, socket, callerPort) => {
      const [from] = [...this.#holders].find(([, one]) => one.address === address) ?? [];
      if (from === undefined) socket.destroy();
      else accept(from, socket, callerPort);
    });
    return { endpointFor: () => ({ host: holder.address, port }), close };
  }

  setLinks(layer: string, links: Parameters<ClusterNetwork['setLinks']>[1]): Promise<{ readonly touched: number }> {
    return this.#rules.setLinks(layer, links);
  }

  #stackOf(node: NodeId) {
    const holder = this.#holder(node);
    return {
      address: holder.address,
      injector: injectorCommand('node', `${IN_IMAGE.app}/dist/${INJECTOR_MAIN}`),
      filter: (script: string) => holder.run(script),
    };
  }

  async connectionFaults(portsOf: PortsOf) {
    const siteOf = (node: NodeId): ConnectionSite => ({
      ...this.#stackOf(node),
      runnerAddress: undefined,
      ports: portsOf(node),
      isExclusive: true,
    });
    const opened = await NodeConnections.open(
      new Map(this.#holders.keys().map((node) => [node, siteOf(node)])),
      this.#halfOpen,
    );
    if (typeof opened === 'string') return opened;
    this.#connections = opened;
    for (const [node, holder] of this.#holders)
      for (const [port, published] of holder.published) await this.#relays.open(node, port, published);
    return [opened, this.#relays.breaks];
  }

  setPower(node: NodeId, isOn: boolean): Promise<unknown> {
    return this.#power.getOrInsertComputed(node, () => new NodePower(this.#stackOf(node), this.#halfOpen)).set(isOn);
  }

  async powerObstacle() {
    const [node] = this.#holders.keys();
    return node === undefined ? undefined : powerObstacleAt(this.#stackOf(node));
  }

  socketsOf(node: NodeId) {
    return socketsAt(this.#stackOf(node));
  }

  probeHalfOpenEnds(only?: WhichEnds) {
    return this.#halfOpen.probe(only);
  }

  async close(): Promise<void> {
    this.#relays.close();
    await Promise.all([this.#rules.close(), this.#connections?.close()]);
  }

  #holder(node: NodeId): Holder {
    const holder = this.#holders.get(node);
    if (holder === undefined) throw new Error(`no node ${node} in this network: it has ${[...this.#holders.keys()]}`);
    return holder;
  }
}

type HolderOptions = Pick<
  ContainerSpec,
  'capabilities' | 'image' | 'labels' | 'name' | 'network' | 'ports' | 'sysctls' | 'volume'
>;

const SCRIPT_TIMEOUT_MS = 20_000;
const END_MARK = 'harness-done';

/**
 * A container that owns the network of a node for the whole run, like the pause container of a Kubernetes pod. The
 * processes of the node share this network, so they keep its address, ports and partitions when they are killed and
 * restarted. The holder runs only a shell that executes our scripts, and ends when the runner ends.
 */
export class Holder {
  readonly id: string;
  readonly address: string;
  /** Process id of its shell on the machine of the engine. */
  readonly pid: number;
  /** Published port on 127.0.0.1 for each port of the node. */
  readonly published: ReadonlyMap<number, number>;
  readonly #shell: Shell;

  static async start(docker: Docker, options: HolderOptions): Promise<Holder> {
    const shell = new Shell();
    const { id, published } = await startContainer({
      ...options,
      entrypoint: ['sh'],
      command: [],
      capabilities: ['NET_ADMIN', ...(options.capabilities ?? [])],
      onCreated: async (created) =>
        shell.attach(await ContainerStdio.attach(docker.getContainer(created), shell.onLine)),
    });
    const { State, NetworkSettings } = await docker.getContainer(id).inspect();
    const address = NetworkSettings.Networks[options.network]?.IPAddress ?? '';
    return new Holder({ id, address, pid: State.Pid, published }, shell);
  }

  private constructor(facts: Pick<Holder, 'address' | 'id' | 'pid' | 'published'>, shell: Shell) {
    this.id = facts.id;
    this.address = facts.address;
    this.pid = facts.pid;
    this.published = facts.published;
    this.#shell = shell;
  }

  /** Runs a shell script, one at a time. Resolves with its output; rejects if its last command fails. */
  async run(script: string): Promise<string> {
    const { code, text } = await this.#shell.run(script);
    if (code === 0) return text;
    throw new UserError(`cannot change the network of a node: ${text.trim().split('\n')[0] ?? `exit code ${code}`}`);
  }
}

interface ScriptResult {
  readonly code: number;
  readonly text: string;
}

/**
 * A shell in a container that runs scripts. The output of a script ends with a line that contains END_MARK and the exit
 * code.
 */
class Shell {
  #stdio: ContainerStdio | undefined;
  #lines: string[] = [];
  readonly #waiting: ((outcome: ScriptResult) => void)[] = [];

  attach(stdio: ContainerStdio): void {
    this.#stdio = stdio;
    void stdio.ended.then(() => {
      for (const done of this.#waiting.splice(0)) done({ code: -1, text: 'the network holder has ended' });
    });
  }

  readonly onLine = (line: string): void => {
    const [mark, code] = line.split(' ');
    if (mark !== END_MARK) {
      this.#lines.push(line);
      return;
    }
    const text = this.#lines.splice(0).join('\n');
    this.#waiting.shift()?.({ code: Number(code), text });
  };

  async run(script: string): Promise<ScriptResult> {
    const stdio = this.#stdio;
    if (stdio === undefined) throw new Error('the network holder has not started');
    const outcome = new Promise<ScriptResult>((resolve) => this.#waiting.push(resolve));
    // The script must not read the next one from the input. Its output may lack a final newline.
    stdio.write(`{ ${script}\n} 2>&1 </dev/null\nprintf '\\n%s %s\\n' ${END_MARK} $?\n`);
    const late = sleep(
      SCRIPT_TIMEOUT_MS,
      { code: -1, text: `no answer within ${SCRIPT_TIMEOUT_MS / 1000} s` },
      { ref: false },
    );
    return Promise.race([outcome, late]);
  }
}

interface NetworkOptions {
  readonly engine: Engine;
  readonly run: EngineRun;
  readonly nodes: readonly NodeId[];
  readonly image: string;
  readonly ports: readonly number[];
  /**
   * Whether holders mount the volumes of the nodes. For services they must not: the first container to mount a new
   * volume fills it with the content of its image.
   */
  readonly sharesVolumes: boolean;
  readonly isIsolated: boolean;
  readonly injectsPackets: boolean;
  readonly onFailure: OnPartFailure | undefined;
}

/**
 * Limits the TCP retransmission timeout to 1 s, so that connections recover soon after a cut. Supported by newer
 * kernels.
 */
const MAX_RETRANSMIT = { 'net.ipv4.tcp_rto_max_ms': '1000' };
const MAX_RETRANSMIT_KERNEL = [6, 15] as const;

/** Creates the network of a run: a bridge, a volume per node, and the holders of all nodes. */
export async function createNetwork(options: NetworkOptions) {
  const { engine, run, nodes, image, ports, sharesVolumes, isIsolated, onFailure } = options;
  const { docker, kernel } = engine;
  await docker.createNetwork({ Name: run.name, Driver: 'bridge', Labels: run.labels() });
  await waitForAll(nodes.map((node) => createVolume(docker, run, node)));
  const started = await waitForAll(
    nodes.map(async (node) => {
      const holder = await Holder.start(docker, {
        name: `${run.name}-${node}-network`,
        image,
        labels: run.labels(node),
        network: run.name,
        ports,
        // For the raw socket of its injector.
        capabilities: options.injectsPackets ? ['NET_RAW'] : [],
        ...(sharesVolumes ? { volume: { name: volumeOf(run, node), at: '/data' } } : {}),
        ...(isAtLeast(kernel, MAX_RETRANSMIT_KERNEL) ? { sysctls: MAX_RETRANSMIT } : {}),
      });
      return [node, holder] as const;
    }),
  );
  const holders = new Map(started);
  const { IPAM } = (await docker.getNetwork(run.name).inspect()) as {
    IPAM?: { Config?: { Gateway?: string; Subnet?: string }[] };
  };
  const { Gateway: gateway = '', Subnet: subnet = '' } = IPAM?.Config?.[0] ?? {};
  if (isIsolated) await waitForAll(started.map(([, holder]) => isolate(holder, subnet, gateway)));
  const startTunnel: StartTunnel = (to) =>
    Holder.start(docker, {
      name: `${run.name}-${to}-gate`,
      image,
      labels: run.labels(),
      network: run.name,
      ports: [TUNNEL_PORT],
    });
  const network = new ContainerNetwork(holders, gateway, startTunnel, new ClientRelays(onFailure));
  await network.open();
  return { holders, network };
}

const OPEN_NETWORK = 'to let it call real hosts, add --open-network';

export async function isolate(holder: Pick<Holder, 'run'>, subnet: string, gateway: string): Promise<void> {
  try {
    await holder.run(isolationScript(subnet, gateway));
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    throw new UserError(`cannot set up the firewall of a node (${error.message}): ${OPEN_NETWORK}`);
  }
}

/** A sentence about the first node whose firewall has stopped a call, which may be why it has not started. */
export async function firewallHint(holders: ReadonlyMap<NodeId, Pick<Holder, 'run'>>): Promise<string | undefined> {
  for (const [node, holder] of holders) {
    // A holder that has no firewall, or has ended, must not hide why the start has failed.
    const rules = await holder.run('nft list table inet isolation').catch(() => '');
    if (/counter packets [1-9]/.test(rules))
      return `The firewall has stopped a call from ${node} to a host outside of the run: ${OPEN_NETWORK}.`;
  }
  return undefined;
}

/**
 * Lets a node open connections only to other containers of its run. The gateway is the user's machine. An internal
 * network of the engine would also do that, but cannot publish ports.
 */
const isolationScript = (subnet: string, gateway: string): string => `nft -f - <<'END'
add table inet isolation
add chain inet isolation output { type filter hook output priority -1; policy accept; }
add rule inet isolation output oifname "lo" accept
add rule inet isolation output ct direction reply accept
add rule inet isolation output ip daddr ${subnet} ip daddr != ${gateway} accept
add rule inet isolation output tcp flags syn counter
add rule inet isolation output udp dport 53 counter
add rule inet isolation output reject
END`;

export const volumeOf = ({ name }: EngineRun, node: NodeId): string => `${name}-${node}`;

const createVolume = (docker: Docker, run: EngineRun, node: NodeId) =>
  docker.createVolume({ Name: volumeOf(run, node), Labels: run.labels(node) });

/** Replaces the volume of a node by an empty one. No container may use it. */
export async function renewVolume(docker: Docker, run: EngineRun, node: NodeId): Promise<void> {
  await docker.getVolume(volumeOf(run, node)).remove();
  await createVolume(docker, run, node);
}

function isAtLeast(kernel: string, [major, minor]: readonly [number, number]): boolean {
  const [is = 0, isMinor = 0] = kernel.split('.').map((part) => Number.parseInt(part, 10));
  return is > major || (is === major && isMinor >= minor);
}

/**
 * Waits until all promises have settled, also if one rejects: nothing may be created while the run is being removed.
 */
async function waitForAll<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  const results = await Promise.allSettled(promises);
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
