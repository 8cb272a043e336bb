/** The operating systems of all hosts. They outlive the processes. */

import type { NodeId } from '../../../../targets/runtime.ts';
import type { FileSystem } from '../../../../targets/target.ts';
import { NS_PER_MS } from '../../../core/time.ts';
import type { Host, Incarnation } from '../host.ts';
import { ConnectionBreaks } from '../os/connection-breaks.ts';
import { HostFiles } from '../os/file-system.ts';
import { LogFiles } from '../os/log-files.ts';
import { NetworkCard } from '../os/network-card.ts';
import type { ProcessHost } from '../os/process-host.ts';
import { TcpStack } from '../os/tcp.ts';
import type { SegmentPool } from '../os/tcp-segment.ts';
import { isDatagram, UdpStack } from '../os/udp.ts';
import { DIRECTORY, HostAddresses } from './service.ts';

interface WatchedLogs {
  /** In the directory of each node. */
  readonly paths: readonly string[];
  onLine(node: NodeId, line: string): void;
  onFound(node: NodeId, path: string): void;
}

export class HostSystems {
  readonly addresses = new HostAddresses();
  readonly breaks: ConnectionBreaks;
  readonly #systems = new Map<NodeId, Omit<ProcessHost, 'incarnation'>>();
  readonly #logs: WatchedLogs | undefined;
  readonly #logFiles = new Map<NodeId, LogFiles>();
  readonly #pool: SegmentPool | undefined;
  readonly #fileSystem: FileSystem | undefined;

  constructor(nodes: readonly NodeId[], logs?: WatchedLogs, pool?: SegmentPool, fileSystem?: FileSystem) {
    this.breaks = new ConnectionBreaks(nodes, (host) => this.tcpOf(host));
    this.#fileSystem = fileSystem;
    this.#logs = logs;
    this.#pool = pool;
    for (const node of nodes) this.addresses.add(node);
  }

  /** Undefined if the host has never run a process. */
  filesOf(host: NodeId): HostFiles | undefined {
    return this.#systems.get(host)?.files;
  }

  tcpOf(host: NodeId): TcpStack | undefined {
    return this.#systems.get(host)?.tcp;
  }

  deleteFiles(host: Host): void {
    const system = this.#systems.get(host.id);
    if (system !== undefined) this.#systems.set(host.id, { ...system, files: this.#emptyFiles(host) });
  }

  /** Reports the last line of each log file, if it has no newline. */
  flushLogs(): void {
    for (const files of this.#logFiles.values()) files.flush();
  }

  #newLogFiles(host: NodeId): LogFiles | undefined {
    if (this.#logs === undefined) return undefined;
    const { paths, onLine, onFound } = this.#logs;
    const files = new LogFiles(
      paths.map((path) => `${DIRECTORY}/${path}`),
      (line) => onLine(host, line),
      { onFound: (path) => onFound(host, path.slice(`${DIRECTORY}/`.length)) },
    );
    this.#logFiles.get(host)?.flush();
    this.#logFiles.set(host, files);
    return files;
  }

  #emptyFiles({ id, context, disk }: Host): HostFiles {
    const clock = () => context.scheduler.now / NS_PER_MS;
    const files = new HostFiles(DIRECTORY, clock, this.#newLogFiles(id), this.#fileSystem);
    disk.fileSystem = files;
    return files;
  }

  of(incarnation: Incarnation): ProcessHost {
    const { host } = incarnation;
    let system = this.#systems.get(host.id);
    if (system === undefined) {
      const { random, scheduler } = host.context;
      const card = new NetworkCard({
        host: host.id,
        scheduler,
        send: (to, bytes, delayNs) => host.send(to, bytes, delayNs),
        receive(from, bytes) {
          if (!host.hasPower) return false;
          if (!isDatagram(bytes)) return tcp.receive(from, bytes);
          udp.receive(from, bytes);
          return true;
        },
      });
      const send = (to: NodeId, bytes: Uint8Array): void => card.send(to, bytes);
      const tcp = new TcpStack({
        random: random.fork(`tcp/${host.id}`),
        scheduler,
        send,
        pool: this.#pool,
        arriving: (end, segment) => this.breaks.arriving(host.id, end, segment),
      });
      const udp = new UdpStack(send);
      const files = this.#emptyFiles(host);
      // What the card has got before a power failure still leaves, so a node can lose power right after an answer.
      host.networkCard = {
        receive: (from, bytes) => card.receive(from, bytes),
        powerOff: () => this.breaks.powerFailed(host.id),
      };
      host.disk.hasPageCache = true;
      system = { tcp, udp, files };
      this.#systems.set(host.id, system);
    }
    return { incarnation, ...system };
  }
}
