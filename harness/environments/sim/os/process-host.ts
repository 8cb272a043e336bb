/** What each kind of simulated process gets from its host and its cluster. */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { ProcessRecord } from '../../service-records.ts';
import type { Incarnation } from '../host.ts';
import type { HostFiles } from './file-system.ts';
import type { SocketEvent } from './sockets.ts';
import type { TcpStack } from './tcp.ts';
import type { UdpStack } from './udp.ts';

/** A host with its operating system. */
export interface ProcessHost {
  readonly incarnation: Incarnation;
  readonly tcp: TcpStack;
  readonly udp: UdpStack;
  readonly files: HostFiles;
}

export interface HostNetwork {
  /** The host on which a client runs. A service has one host, whose name is empty here. */
  hostOf(client: string): ProcessHost;
  /** Finds a host by its name or address. Undefined if there is none. */
  hostNamed(name: string): NodeId | undefined;
  addressOf(host: NodeId): string;
}

export interface HostEnvironment extends HostNetwork {
  /** The run says nothing about the real system from now on, for this reason. */
  undecided(reason: string): void;
  record?(record: ProcessRecord): void;
  /** The process has ended by itself. May throw, to report the end as a crash of the node. */
  exited(code: number, error: string | undefined, headline?: string): void;
}

export type SystemEvent = SocketEvent | readonly ['signal', name: string];
