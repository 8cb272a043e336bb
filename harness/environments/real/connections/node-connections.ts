/**
 * Connection faults for nodes that each have a network stack of their own, with the rules of connection-rules.ts. Each
 * node counts `skip` and `times` for the connections that it has accepted.
 */

import {
  type BrokenConnection,
  CLIENTS,
  type ConnectionFault,
  type ConnectionFaults,
  type LackedShapes,
} from '../../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { hostAndPort } from '../../../../targets/target.ts';
import { wasDropped } from '../../half-open.ts';
import { nftScript } from '../packet-rules.ts';
import {
  type Aim,
  ageCommands,
  aimCommands,
  baseCommands,
  disarmCommands,
  dropCommands,
  KNOCK,
  knockCommands,
  parseBroken,
  resetCommands,
  type Tuple,
  takeBrokenScript,
} from './connection-rules.ts';
import { type HalfOpenEnds, type Stack, socketsAt, type Way } from './half-open-ends.ts';
import { isOwnConnection } from './own-connections.ts';

export interface ConnectionSite extends Stack {
  /** Undefined if the connections of clients are broken elsewhere. */
  readonly runnerAddress: string | undefined;
  /** The ports that the target names. */
  readonly ports: readonly number[];
  /** Whether the stack has only this node, so that all ports on which something listens are the node's. */
  readonly isExclusive: boolean;
  /** The shell command that runs injector-main.ts in the stack. Without one, the machine needs Bash. */
  readonly injector: string | undefined;
}

export const INJECTOR_MAIN = 'harness/environments/real/connections/injector-main.js';

/** `node` and `main` are words of the shell. */
export const injectorCommand = (node: string, main: string): string =>
  `NODE_OPTIONS= ${node} --disable-warning=ExperimentalWarning ${main}`;

/** A shell command that sends a SYN each of these ways. */
export const synCommand = (injector: string, ways: readonly Way[]): string =>
  `${injector} ${ways.map(({ from, to }) => `${hostAndPort(from)} ${hostAndPort(to)}`).join(' ')}`;

const NO_PARTS = 'only an injector can send a part of a packet, and the harness runs none on other machines';

type Broken = readonly (Tuple & Pick<BrokenConnection, 'isAnswer'>)[];

/** A layer at one node. */
interface NodeLayer {
  /** That of its rules, while a fault waits for data. */
  name?: string | undefined;
  /** Whether that fault drops connections. */
  drops?: boolean;
}

export class NodeConnections implements ConnectionFaults {
  readonly lacks: LackedShapes;
  readonly #sites: ReadonlyMap<NodeId, ConnectionSite>;
  readonly #halfOpen: HalfOpenEnds;
  /** By the node and the name of the layer. */
  readonly #layers = new Map<string, NodeLayer>();
  /** One function for each node, so that its SYNs need one script. */
  readonly #senders = new Map<ConnectionSite, (ways: readonly Way[]) => Promise<unknown>>();
  /** Their process ids. */
  readonly #injectors = new Map<ConnectionSite, string>();
  #names = 0;
  /** Changes run one after the other, because a healing must find the rules of its fault. */
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** Resolves with the reason if a node cannot have the rules. */
  static async open(
    sites: ReadonlyMap<NodeId, ConnectionSite>,
    halfOpen: HalfOpenEnds,
  ): Promise<NodeConnections | string> {
    const connections = new NodeConnections(sites, halfOpen);
    const refusals = await Promise.all([...sites].map(([node, site]) => connections.#install(node, site)));
    const refusal = refusals.find((one) => one !== undefined);
    if (refusal !== undefined) await connections.close();
    return refusal ?? connections;
  }

  private constructor(sites: ReadonlyMap<NodeId, ConnectionSite>, halfOpen: HalfOpenEnds) {
    this.#sites = sites;
    this.#halfOpen = halfOpen;
    this.lacks = sites.values().every(({ injector }) => injector !== undefined) ? {} : { within: NO_PARTS };
  }

  set(name: string, fault: ConnectionFault | undefined): Promise<readonly BrokenConnection[]> {
    const change = this.#last.then(async () => {
      if (this.#isClosed) return [];
      const atNodes = [...this.#sites].map(async ([node, site]) => {
        const layer = this.#layers.getOrInsert(`${node} ${name}`, {});
        const before = await disarm(site, layer);
        if (layer.drops) this.#noteDropped(site, before);
        const atOnce = fault?.nodes.includes(node) ? await this.#arm(site, layer, fault) : [];
        layer.drops = fault?.manner === 'drop';
        if (layer.drops) this.#noteDropped(site, atOnce);
        const broken = [...before, ...atOnce];
        return broken.map(({ address, callerPort: _, ...rest }) => ({
          caller: this.#callerAt(address),
          node,
          ...rest,
        }));
      });
      const broken = (await Promise.all(atNodes)).flat();
      if (fault === undefined) await this.#halfOpen.probe(wasDropped);
      return broken;
    });
    this.#last = change.catch(() => undefined);
    return change;
  }

  /** Waits for the last change, ignores later ones, and ends the injectors. It removes no rule. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
    await Promise.allSettled([...this.#injectors].map(([site, pid]) => site.filter(`kill -9 ${pid}`)));
    this.#injectors.clear();
  }

  async #install(node: NodeId, site: ConnectionSite): Promise<string | undefined> {
    const hasInjector = site.injector !== undefined;
    const aim: Aim = {
      manner: 'reset',
      moment: 'after',
      skip: 1,
      times: 1,
      addresses: [site.address],
      ports: [1],
      hasInjector,
    };
    const base = baseCommands(hasInjector);
    const script = [
      nftScript(base + aimCommands('trial', aim), '--check &&'),
      nftScript(base, hasInjector ? `&& { ${site.injector} </dev/null 2>&1 & } | { read -r line; echo "$line"; }` : ''),
    ];
    const output = (await site.filter(`{ ${script.join('\n')}\n} 2>&1 || true`)).trim();
    if (!(hasInjector ? /^\d+$/.test(output) : output === '')) {
      const [error = output] = /Error: .*/.exec(output) ?? [];
      return `nft or the kernel of ${node} is too old for them, or lacks a module (${error})`;
    }
    if (hasInjector) this.#injectors.set(site, output);
    return undefined;
  }

  /** Resolves with the connections that have broken at once. */
  async #arm(site: ConnectionSite, layer: NodeLayer, fault: ConnectionFault): Promise<Broken> {
    const { manner, moment, callers, times } = fault;
    const addresses = callers
      .flatMap((caller) => (caller === CLIENTS ? site.runnerAddress : this.#sites.get(caller)?.address) ?? [])
      .filter((address) => address !== site.address);
    if (addresses.length === 0 || (moment !== 'now' && times === 0)) return [];
    const sockets = await socketsAt(site);
    const listening = sockets.flatMap(({ isListening, localPort }) =>
      isListening && site.isExclusive ? localPort : [],
    );
    const ports = [...new Set([...site.ports, ...listening])];
    if (ports.length === 0) return [];
    if (moment !== 'now') {
      const name = `fault${++this.#names}`;
      const aim: Aim = {
        ...fault,
        addresses: [...new Set(addresses)],
        ports,
        hasInjector: site.injector !== undefined,
      };
      // Without its injector, a fault would only lose packets.
      const pid = this.#injectors.get(site);
      await site.filter(nftScript(aimCommands(name, aim), pid === undefined ? '' : `&& kill -0 ${pid}`));
      layer.name = name;
      return [];
    }
    const open = sockets.flatMap((socket): Tuple[] => {
      const { isEstablished, remoteAddress: address = '', remotePort: callerPort, localPort: port } = socket;
      const isOwn = address === site.runnerAddress && isOwnConnection(socket);
      return isEstablished && addresses.includes(address) && ports.includes(port) && !isOwn
        ? [{ address, callerPort, port }]
        : [];
    });
    if (open.length === 0) return [];
    // Both ends get a SYN, because one of them may have lost its socket already.
    await site.filter(
      manner === 'drop' ? nftScript(dropCommands(open)) : synScript(site, resetCommands(open), bothWays(site, open)),
    );
    return open;
  }

  #noteDropped(site: ConnectionSite, tuples: readonly Tuple[]): void {
    const sendSyns = this.#senders.getOrInsert(site, (ways) => {
      const ofWays = ways.map(({ from, to }) => {
        const [caller, { port }] = to.host === site.address ? [from, to] : [to, from];
        return { address: caller.host, callerPort: caller.port, port };
      });
      return site.filter(synScript(site, ageCommands(ofWays), ways));
    });
    for (const way of bothWays(site, tuples))
      this.#halfOpen.add({ ...way, isCaller: way.from.host === site.address, cause: 'drop', sendSyns });
  }

  #callerAt(address: string): NodeId {
    return [...this.#sites].find(([, site]) => site.address === address)?.[0] ?? CLIENTS;
  }
}

async function disarm(site: ConnectionSite, layer: NodeLayer): Promise<Broken> {
  const { name } = layer;
  if (name === undefined) return [];
  layer.name = undefined;
  return parseBroken(await site.filter(nftScript(disarmCommands(name), `&& ${takeBrokenScript(name)}`)));
}

const bothWays = ({ address: host }: ConnectionSite, tuples: readonly Tuple[]): readonly Way[] =>
  tuples.flatMap(({ address, callerPort, port }) => {
    const [caller, node] = [
      { host: address, port: callerPort },
      { host, port },
    ];
    return [
      { from: caller, to: node },
      { from: node, to: caller },
    ];
  });

/** Runs the `commands` of nft, and then sends the SYNs. */
function synScript({ injector }: ConnectionSite, commands: string, ways: readonly Way[]): string {
  if (injector !== undefined) return nftScript(commands, `&& ${synCommand(injector, ways)}`);
  const knock = `{ bash -c ': </dev/tcp/${KNOCK.host}/${KNOCK.port}' 2>/dev/null || true; }`;
  return nftScript(commands + knockCommands(ways), `&& ${knock}`);
}
