/**
 * The protocol between the runner and a node process. The setup is one JSON argument; commands and answers follow over
 * a channel. Each answer contains the state of the node, and the node also sends its state when it changes. The runner
 * uses the last known state and never waits for a node, because a paused node does not answer.
 */
import type { LostWrites } from '../../../../nemesis/faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { NodeStatus } from '../../../../targets/target.ts';
import type { ProgramOrigin } from '../../environment.ts';
import type { Endpoint } from '../fabric.ts';

export interface NodeSetup {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly origin: ProgramOrigin;
  /** Seed of this incarnation. */
  readonly seed: number;
  readonly listen: Endpoint;
  readonly routes: { readonly [peer: NodeId]: Endpoint };
  /** Directory of this node's files. It exists. */
  readonly directory: string;
  /** Start of the run on the monotonic clock of the machine, in nanoseconds. */
  readonly startNs: number;
  readonly disk: DiskSettings;
  readonly driftPpm: number;
}

export interface DiskSettings {
  readonly syncDelayMs: number;
  /** Probability that a sync fails, 0 to 1. */
  readonly failureRate: number;
  readonly isFull: boolean;
  readonly isHung?: boolean;
}

export type NodeCommand =
  | { readonly do: 'report' }
  /** Close the connections to these peers, and drop the messages under way on them. */
  | { readonly do: 'reset'; readonly peers: readonly NodeId[] }
  | ({ readonly do: 'disk' } & DiskSettings)
  | { readonly do: 'drift'; readonly ppm: number }
  /** Power failure: the node answers with what is lost, and then sends, receives and writes nothing more. */
  | { readonly do: 'power-failure'; readonly kind: 'lose' | 'tear' };

export interface ToNode {
  readonly id: number;
  readonly command: NodeCommand;
}

export interface NodeState {
  readonly status: NodeStatus;
  readonly counts: NodeCounts;
  /** The durations since the last state. */
  readonly measured: readonly (readonly [name: string, ms: number])[];
}

export interface NodeCounts {
  readonly messagesSent: number;
  readonly messagesDelivered: number;
  readonly messagesDropped: number;
  readonly bytesSent: number;
  readonly timersFired: number;
  readonly syncs: number;
  readonly syncsSlowed: number;
  readonly syncsHeld: number;
  readonly syncsFailed: number;
  /** Refused because a fault filled the disk. */
  readonly syncsRefused: number;
}

export type FromNode =
  /** The node listens, and its program runs. */
  | { readonly type: 'up'; readonly state: NodeState }
  /** The node is connected with all its peers. */
  | { readonly type: 'connected' }
  /** See `DiskErrors`. It is sent before the program sees the error. */
  | { readonly type: 'disk'; readonly excusesEnd: boolean; readonly state: NodeState }
  | { readonly type: 'state'; readonly state: NodeState }
  | { readonly type: 'answer'; readonly id: number; readonly lost: LostWrites | undefined; readonly state: NodeState };

/**
 * The connection between a node process and the runner. `ipc` uses the IPC channel of Node.js; containers use standard
 * input and output (docker/node/stdio.ts).
 */
export interface Channel {
  send(message: FromNode): void;
  onCommand(on: (command: ToNode) => void): void;
  /** Called when the runner is gone. */
  onClosed(on: () => void): void;
}

export const ipc: Channel = {
  send(message) {
    if (process.connected) process.send?.(message);
  },
  onCommand(on) {
    process.on('message', (message) => on(message as ToNode));
  },
  onClosed(on) {
    process.on('disconnect', on);
  },
};

export class NodeCounters implements NodeCounts {
  messagesSent = 0;
  messagesDelivered = 0;
  messagesDropped = 0;
  bytesSent = 0;
  timersFired = 0;
  syncs = 0;
  syncsSlowed = 0;
  syncsHeld = 0;
  syncsFailed = 0;
  syncsRefused = 0;
}
