/**
 * The fabric of Linux network namespaces: one namespace per node, connected by veth pairs to a bridge in the runner's
 * namespace, and one nft table on the bridge for link faults. It works as root and as an ordinary user. The runner must
 * have entered its own namespaces before (enter.ts), so that nothing here changes the network of the machine.
 */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import type { NodeId } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import { isInstalled, systemPath } from '../executables.ts';
import type { WhichEnds } from '../half-open.ts';
import { namespacesObstacle, thisPlatform, userNamespaceFailure } from '../platform.ts';
import { compiledFile } from '../real/closure.ts';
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
  type Endpoint,
  type Fabric,
  type FabricKind,
  type FabricName,
  type Interception,
  type LinkEffect,
  LinkLayers,
  NO_HTB,
  NO_NETEM,
  type PortsOf,
  type Probe,
} from '../real/fabric.ts';
import { currentNamespaces, type NamespaceName, UNSHARE } from '../real/inside.ts';
import {
  BRIDGE_TABLE,
  collectSlowLinks,
  nftCommands,
  parseCounters,
  type SlowLinks,
  tcCommands,
} from '../real/packet-rules.ts';

/**
 * TCP doubles its retransmission timeout, so a connection can stay silent for many seconds after a cut. Kernels with
 * this file can limit the timeout to 1 s.
 */
const MAX_RETRANSMIT_FILE = '/proc/sys/net/ipv4/tcp_rto_max_ms';
const TUNE_SCRIPT = `if [ -e ${MAX_RETRANSMIT_FILE} ]; then echo 1000 > ${MAX_RETRANSMIT_FILE} && echo tuned; else echo plain; fi`;

interface Holders {
  /** Ids of the holder processes, one per namespace. */
  readonly pids: readonly number[];
  close(): Promise<void>;
}

/** A background process has no input, so the shell passes its own input as descriptor 3. */
const HOLDER_SCRIPT = `
exec 3<&0
while [ "$1" -gt 0 ]; do
  { unshare --net sh -c '${TUNE_SCRIPT} >/dev/null; echo $$; exec cat' <&3 || echo; } &
  set -- $(($1 - 1))
done
exec 3<&- <&-
wait`;

/**
 * Creates network namespaces. Each one is kept open by an idle process (`cat`), which ends when its standard input
 * closes. So a namespace needs no name, mount or file, and disappears when this process ends for any reason. One shell
 * starts all holders, because starting processes takes most of the time.
 *
 * `within` is a command that enters the namespaces in which the new ones are created; empty to use the present ones.
 */
async function holdNamespaces(count: number, within: readonly string[]): Promise<Holders> {
  const [program = '', ...words] = [...within, 'sh', '-c', HOLDER_SCRIPT, 'sh', String(count)];
  const { execa } = await import('execa');
  const child = execa(program, words, { stdin: 'pipe', reject: false, buffer: false, detached: true });
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += String(chunk);
  });
  const close = async (): Promise<void> => {
    child.stdin.end();
    await child;
  };
  const pids: number[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    // An empty line means that a namespace could not be created.
    if (line === '' || pids.push(Number(line)) === count) break;
  }
  // Unread output would keep the process from ending.
  child.stdout.resume();
  if (pids.length === count) return { pids, close };
  await close();
  throw new UserError(`cannot create a network namespace: ${errors.trim() || 'unshare failed without a message'}`);
}

const BRIDGE = 'harness0';
const addressAt = (index: number): string => `10.99.0.${index + 1}`;
const RUNNER_INDEX = 253;
const RUNNER_ADDRESS = addressAt(RUNNER_INDEX);
const MAX_NODES = 200;
const EFFECTS: readonly LinkEffect[] = ['cut', 'one-way', 'loss'];

export function namespaceFabric(name: NamespaceName): FabricKind {
  return {
    name,
    probe: () => probe(name),
    async build(nodes) {
      if (currentNamespaces() === undefined)
        throw new Error(`the process must enter namespaces before it builds the fabric ${name}`);
      return buildNamespaces(name, nodes);
    },
  };
}

/**
 * Builds the network, and removes it again if a step fails. `within` is for tests: a command that enters the
 * namespaces, if this process is outside of them.
 */
export async function buildNamespaces(
  name: FabricName,
  nodes: readonly NodeId[],
  within: readonly string[] = [],
): Promise<Fabric> {
  if (nodes.length > MAX_NODES)
    throw new UserError(`the network supports at most ${MAX_NODES} nodes, not ${nodes.length}`);
  const holders = await holdNamespaces(nodes.length, within);
  const network = new NamespaceFabric(name, nodes, holders, within);
  try {
    await network.connect();
    return network;
  } catch (error) {
    await network.close();
    throw error;
  }
}

class NamespaceFabric implements Fabric {
  readonly name: FabricName;
  readonly effects: Set<LinkEffect> = new Set(EFFECTS);
  readonly #nodes: readonly NodeId[];
  readonly #holders: Holders;
  readonly #within: readonly string[];
  readonly #layers: LinkLayers;
  readonly #counted = new Map<string, number>();
  readonly #halfOpen: HalfOpenEnds;
  readonly #power = new Map<NodeId, NodePower>();
  #chains: readonly string[] = [];
  /** Addresses of senders whose packets are delayed now. */
  #slowed: ReadonlySet<string> = new Set();
  /** Changes run one after the other, because each replaces the rules of the previous one. */
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  #interceptions = 0;
  #connections: NodeConnections | undefined;

  constructor(name: FabricName, nodes: readonly NodeId[], holders: Holders, within: readonly string[]) {
    this.name = name;
    this.#nodes = nodes;
    this.#holders = holders;
    this.#within = within;
    this.#halfOpen = new HalfOpenEnds(new Map(nodes.map((node) => [node, this.#stackOf(node)])));
    this.#layers = new LinkLayers(this);
  }

  async connect(): Promise<void> {
    const ports = this.#holders.pids.flatMap((pid, i) => [
      `link add ${veth(i)} type veth peer name eth0 netns ${pid}`,
      `link set ${veth(i)} master ${BRIDGE} up`,
    ]);
    const bridge = [
      'link set lo up',
      `link add ${BRIDGE} type bridge`,
      `addr add ${RUNNER_ADDRESS}/24 dev ${BRIDGE}`,
      `link set ${BRIDGE} up`,
      fastArp(BRIDGE),
    ];
    await Promise.all([
      runCommand([...this.#within, 'ip', '-batch', '-'], `${[...bridge, ...ports].join('\n')}\n`),
      runCommand([...this.#within, 'sh', '-c', TUNE_SCRIPT]),
      this.#write(),
    ]);
    const [, effects] = await Promise.all([
      runCommand([...this.#within, 'sh', '-ec', this.#addresses()]),
      slowingEffects(this.#within, BRIDGE),
    ]);
    for (const effect of effects) this.effects.add(effect);
  }

  /**
   * Uses one shell for all nodes, because starting a process from Node.js takes longer than the commands themselves.
   */
  #addresses(): string {
    const jobs = this.#nodes.map((node, i) => {
      const lines = ['link set lo up', `addr add ${addressAt(i)}/24 dev eth0`, 'link set eth0 up', fastArp('eth0')];
      return `${this.command(node, ['ip', '-batch', '-']).join(' ')} <<. &\n${lines.join('\n')}\n.\njobs="$jobs $!"`;
    });
    return [...jobs, 'for job in $jobs; do wait $job; done'].join('\n');
  }

  listen(node: NodeId, port: number): Endpoint {
    return { host: this.address(node), port };
  }

  route(_from: NodeId, to: NodeId, port: number): Endpoint {
    return { host: this.address(to), port };
  }

  /** Listens on a further address of the bridge. These count down from that of the runner. */
  async intercept(_to: NodeId, port: number, accept: Accept): Promise<Interception> {
    const index = RUNNER_INDEX - ++this.#interceptions;
    if (index < this.#nodes.length)
      throw new UserError('the network has no address left for the proxy of a database: use fewer nodes');
    const host = addressAt(index);
    await runCommand([...this.#within, 'ip', 'addr', 'add', `${host}/24`, 'dev', BRIDGE]);
    const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => {
      const from = this.#nodes.find((node) => this.address(node) === socket.remoteAddress);
      if (from === undefined) socket.destroy();
      else accept(from, socket);
    });
    await once(server.listen({ host, port }), 'listening');
    return { endpointFor: () => ({ host, port }), close: () => server.close() };
  }

  address(node: NodeId): string {
    return addressAt(this.#indexOf(node));
  }

  processCriteria(node: NodeId) {
    return { namespaceHolder: this.#holders.pids[this.#indexOf(node)] };
  }

  command(node: NodeId, command: readonly string[]): readonly string[] {
    return ['nsenter', `--net=/proc/${this.#holders.pids[this.#indexOf(node)]}/ns/net`, '--', ...command];
  }

  setLinks(layer: string, links: Parameters<Fabric['setLinks']>[1]): Promise<{ readonly touched: number }> {
    const change = this.#last.then(async () => {
      if (this.#isClosed) return { touched: 0 };
      this.#layers.set(layer, links);
      await this.#write();
      return { touched: await this.#takeTouched(layer) };
    });
    this.#last = change.catch(() => undefined);
    return change;
  }

  #stackOf(node: NodeId) {
    const shell = () => ['sh', '-s', process.execPath, compiledFile(INJECTOR_MAIN)];
    return {
      address: this.address(node),
      injector: injectorCommand('"$1"', '"$2"'),
      filter: (script: string) => runCommand([...this.#within, ...this.command(node, shell())], `${script}\n`),
    };
  }

  async connectionFaults(portsOf: PortsOf) {
    const siteOf = (node: NodeId): ConnectionSite => ({
      ...this.#stackOf(node),
      runnerAddress: RUNNER_ADDRESS,
      ports: portsOf(node),
      isExclusive: true,
    });
    const opened = await NodeConnections.open(new Map(this.#nodes.map((node) => [node, siteOf(node)])), this.#halfOpen);
    if (typeof opened === 'string') return opened;
    this.#connections = opened;
    return [opened];
  }

  setPower(node: NodeId, isOn: boolean): Promise<unknown> {
    return this.#power.getOrInsertComputed(node, () => new NodePower(this.#stackOf(node), this.#halfOpen)).set(isOn);
  }

  async powerObstacle() {
    const [node] = this.#nodes;
    return node === undefined ? undefined : powerObstacleAt(this.#stackOf(node));
  }

  socketsOf(node: NodeId) {
    return socketsAt(this.#stackOf(node));
  }

  probeHalfOpenEnds(only?: WhichEnds) {
    return this.#halfOpen.probe(only);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await Promise.all([this.#last, this.#connections?.close()]);
    // These commands fail if `connect` did not get that far. That is no problem.
    await tryCommand([...this.#within, 'nft', 'delete', 'table', ...BRIDGE_TABLE.split(' ')]);
    await tryCommand([...this.#within, 'ip', 'link', 'del', BRIDGE]);
    // The kernel removes a namespace some time after its last process. Delete the veth pairs now, so that the next run
    // can use their names.
    await Promise.all(this.#nodes.map((_, i) => tryCommand([...this.#within, 'ip', 'link', 'del', veth(i)])));
    await this.#holders.close();
  }

  async #write(): Promise<void> {
    const addressOf = (id: string) => (this.#nodes.includes(id) ? this.address(id) : RUNNER_ADDRESS);
    const { text, chains } = nftCommands(this.#layers.all, this.#chains, addressOf);
    await runCommand([...this.#within, 'nft', '-f', '-'], text);
    this.#chains = chains;
    await this.#slowDown(collectSlowLinks([...this.#layers.all.values()].flat(), addressOf));
  }

  /** Updates only devices that slow packets down now or did so before. */
  async #slowDown(slow: SlowLinks): Promise<void> {
    const senders = new Set([...this.#slowed, ...slow.keys()]);
    await Promise.all(
      [...senders].map((sender) => {
        const node = this.#nodes.find((id) => this.address(id) === sender);
        const lines = tcCommands(node === undefined ? BRIDGE : 'eth0', slow.get(sender) ?? new Map());
        const command = ['tc', '-batch', '-'];
        return runCommand([...this.#within, ...(node === undefined ? command : this.command(node, command))], lines);
      }),
    );
    this.#slowed = new Set(slow.keys());
  }

  /** Read after the change, so that it includes all packets that the old rules affected. */
  async #takeTouched(layer: string): Promise<number> {
    const listing = await runCommand([...this.#within, 'nft', 'list', 'counters', 'table', ...BRIDGE_TABLE.split(' ')]);
    const count = parseCounters(listing, [...this.#layers.all.keys()]).get(layer) ?? 0;
    const touched = count - (this.#counted.get(layer) ?? 0);
    this.#counted.set(layer, count);
    return touched;
  }

  #indexOf(node: NodeId): number {
    const index = this.#nodes.indexOf(node);
    if (index < 0) throw new Error(`no node ${node} in this fabric: it has ${this.#nodes.join(', ')}`);
    return index;
  }
}

/** What the kernel's traffic control can do. */
async function slowingEffects(within: readonly string[], device: string): Promise<readonly LinkEffect[]> {
  const accepts = async (queue: string): Promise<boolean> => {
    const lines = [`qdisc add dev ${device} root ${queue}`, `qdisc del dev ${device} root`];
    return (await tryCommand([...within, 'tc', '-batch', '-'], `${lines.join('\n')}\n`)).ok;
  };
  if (!(await accepts('htb'))) return [];
  return (await accepts('netem delay 1ms')) ? ['bandwidth', 'delay', 'jitter'] : ['bandwidth'];
}

const veth = (index: number): string => `harness-v${index + 1}`;
/**
 * Repeats ARP requests after 50 ms. The default is one second, which is too long while the bridge ports are starting.
 */
const fastArp = (device: string): string => `ntable change name arp_cache dev ${device} retrans 50`;

/** Tests everything that a run needs, in temporary namespaces. */
async function probe(name: NamespaceName): Promise<Probe> {
  const obstacle = namespaceObstacle(name);
  if (obstacle !== undefined) return { ok: false, reason: obstacle };
  const result = await tryCommand([...UNSHARE[name], 'sh', '-ec', PROBE_SCRIPT]);
  if (!result.ok) return { ok: false, reason: userNamespaceFailure(result.reason, thisPlatform()) };
  return { ok: true, detail: detailOf(new Set(result.text.split('\n'))) };
}

const PROBE_SCRIPT = `
ip link add b0 type bridge
unshare --net true
ip link add v0 type veth peer name v1
ip link set v0 master b0 up
printf '%s\\n' 'add table bridge t' \\
  'add chain bridge t c { type filter hook forward priority 0; }' \\
  'add rule bridge t c ip saddr . ip daddr { 10.0.0.1 . 10.0.0.2 } numgen random mod 100 < 30 counter drop' | nft -f -
${TUNE_SCRIPT}
tc qdisc add dev v0 root htb 2>/dev/null && echo htb || true
tc qdisc replace dev v0 root netem delay 1ms 2>/dev/null && echo netem || true`;

function detailOf(output: ReadonlySet<string>): string {
  const recovery = output.has('tuned')
    ? 'connections recover within 1 s after a cut'
    : 'connections may recover slowly after a cut, because the kernel has no tcp_rto_max_ms';
  const bandwidth = output.has('htb') ? [] : [`no limits of bandwidth, because ${NO_HTB}`];
  const delays = output.has('netem') ? 'supports delays and jitter' : `no delays or jitter, because ${NO_NETEM}`;
  return [recovery, delays, ...bandwidth].join('; ');
}

const COMMAND_TIMEOUT_MS = 20_000;

type CommandResult = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly reason: string };

/** Runs a command that sets up the network, with a time limit. A failure is returned as a value. */
export async function tryCommand(command: readonly string[], input = ''): Promise<CommandResult> {
  const [program = '', ...words] = command;
  const { execa } = await import('execa');
  const result = await execa(program, words, {
    input,
    reject: false,
    timeout: COMMAND_TIMEOUT_MS,
    env: { PATH: systemPath() },
  });
  if (!result.failed) return { ok: true, text: result.stdout };
  if (result.code === 'ENOENT') return { ok: false, reason: notInstalled(program) };
  return { ok: false, reason: firstErrorLine(program, result.stderr) ?? `${program}: ${result.shortMessage}` };
}

/** Like `tryCommand`, but throws if the command fails. */
export async function runCommand(command: readonly string[], input = ''): Promise<string> {
  const result = await tryCommand(command, input);
  if (!result.ok) throw new UserError(`cannot set up the network: ${result.reason}`);
  return result.text;
}

/** The first non-empty line of the error output. */
function firstErrorLine(program: string, stderr: string): string | undefined {
  const lines = stderr.split('\n').map((line) => line.trim());
  const line = lines.find((text) => text !== '');
  if (line === undefined) return undefined;
  return line.startsWith(program) ? line : `${program}: ${line}`;
}

/** Debian packages. Other distributions use similar names. */
const PACKAGES: { readonly [program: string]: string } = {
  ip: 'iproute2',
  tc: 'iproute2',
  nft: 'nftables',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  setpriv: 'util-linux',
};

const NEEDED = ['setpriv', 'unshare', 'nsenter', 'ip', 'nft'];

function notInstalled(program: string): string {
  const where = PACKAGES[program];
  return `${program} is not installed${where === undefined ? '' : ` (package ${where})`}`;
}

/** Returns why this user cannot have such namespaces. Returns undefined if only a test can tell. */
export function namespaceObstacle(name: NamespaceName, platform = thisPlatform()): string | undefined {
  const obstacle = namespacesObstacle(platform);
  if (obstacle !== undefined) return obstacle;
  if (name === 'netns' && process.getuid?.() !== 0) return 'it requires root';
  const missing = NEEDED.find((program) => !isInstalled(program));
  return missing === undefined ? undefined : notInstalled(missing);
}
