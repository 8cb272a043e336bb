/**
 * Runs each client program as an unchanged program on the host of a client. The harness calls it over the loopback of that
 * host, so the network and its faults see only the connections of its driver.
 */
import type { SimulatedEndpoint } from '../../../../targets/exchange.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { CLIENT_PORT, type ClientSite, clientProgramOf } from '../../launch/client-programs.ts';
import type { NodeCommands } from '../binaries/node-commands.ts';
import type { RunBinaries } from '../binaries/run-binaries.ts';
import type { Incarnation } from '../host.ts';
import type { HostSystems } from './host-systems.ts';
import { HttpSession } from './http-session.ts';
import { DIRECTORY } from './service.ts';

interface Parts {
  readonly nodes: readonly NodeId[];
  readonly systems: HostSystems;
  readonly binaries: RunBinaries;
  addClient(name: string, contact: NodeId): Incarnation;
}

export class ClientHosts {
  readonly #parts: Parts;
  readonly #running = new Map<string, NodeCommands>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  add(node: NodeId): ClientSite {
    const { nodes, systems, binaries, addClient } = this.#parts;
    const [name, { addresses, breaks }] = [clientProgramOf(node), systems];
    addresses.add(name);
    breaks.clients.add(name);
    const system = systems.of(addClient(name, node));
    const { runtime, host } = system.incarnation;
    const listen: SimulatedEndpoint = {
      host: addresses.of(name),
      port: CLIENT_PORT,
      exchange(request) {
        const session = new HttpSession(system, name);
        return session.exchange(request).finally(() => session.close());
      },
      probe: (times) => new HttpSession(system, name).probe(name, CLIENT_PORT, times),
    };
    const boot = (): NodeCommands =>
      binaries.boot({
        userName: 'harness',
        network: {
          hostOf: () => system,
          hostNamed: (one) => addresses.find(one),
          addressOf: (one) => addresses.of(one),
        },
        hosts: Object.fromEntries([...nodes, name].map((one) => [one, addresses.of(one)])),
        random: runtime.random.fork('programs'),
      });
    let onKilled: (() => void) | undefined;
    return {
      node,
      listen,
      directory: DIRECTORY,
      timers: runtime.timers,
      resume: () => host.resume(),
      kill: () =>
        new Promise<void>((resolve) => {
          onKilled = resolve;
          this.#running.get(name)?.kill();
        }),
      start: (process, ended) => {
        onKilled = undefined;
        this.#running.getOrInsertComputed(name, boot).start(process, {
          mayBeDaemon: false,
          print: (line) => runtime.log(line),
          ended: ({ how, output }) => (onKilled ? onKilled() : ended(`it ended unexpectedly (${how}): ${output}`)),
        });
      },
    };
  }

  async end(): Promise<void> {
    await Promise.all(this.#running.values().map((commands) => commands.end()));
  }
}
