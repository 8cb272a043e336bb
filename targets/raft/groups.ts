/**
 * Lets several Raft groups share the nodes of a cluster. Each group gets a `Runtime` of its own: the last byte of its
 * messages and the end of its file names are the number of the group. A node can also be a client of the groups.
 */

import { isObject } from '../../harness/core/json.ts';
import { isReplyType } from '../replication/messages.ts';
import type { InvariantStatement, NodeId, Runtime } from '../runtime.ts';
import { messageName } from './codec.ts';

type Receiver = (from: NodeId, message: Uint8Array) => void;

/** The number of a group has to fit into one byte. */
export const MAX_GROUPS = 64;

/** The message as its group has sent it. */
export const withoutGroup = (bytes: Uint8Array): Uint8Array => bytes.subarray(0, -1);

/** Each group has its own terms and its own log, so the group is part of the key. */
function inGroup(
  { name, kind, key, value, isVolatile }: InvariantStatement,
  group: number | string,
): InvariantStatement {
  const scoped = isObject(key) && !('group' in key) ? { group, ...key } : { group, key };
  return { name, kind, key: scoped, value, isVolatile };
}

export class GroupRuntimes {
  readonly #runtime: Runtime;
  /** By group. */
  readonly #replicas = new Map<number, Receiver>();
  readonly #clients = new Map<number, Receiver>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    runtime.network.receive((from, bytes) => this.#receive(from, bytes));
  }

  /** For the replica of a group on this node. `peers` are the other nodes that have one. Findings show `name`. */
  replica(group: number, peers: readonly NodeId[] = this.#runtime.peers, name?: string): Runtime {
    return this.#runtimeOf(group, peers, this.#replicas, name);
  }

  /** For a client of a group, which has its replicas on these nodes. */
  client(group: number, nodes: readonly NodeId[]): Runtime {
    return this.#runtimeOf(group, nodes, this.#clients);
  }

  #runtimeOf(
    group: number,
    peers: readonly NodeId[],
    receivers: Map<number, Receiver>,
    name: number | string = group,
  ): Runtime {
    const { self, clock, timers, random, disk, reached, measured, invariant } = this.#runtime;
    const fileOf = (file: string): string => `${file}-${group}`;
    return {
      ...(reached && { reached }),
      ...(measured && { measured }),
      ...(invariant && { invariant: (statement: InvariantStatement) => invariant(inGroup(statement, name)) }),
      self,
      peers,
      clock,
      timers,
      random,
      network: {
        send: (to, message) => this.#send(group, to, message),
        receive: (receiver) => void receivers.set(group, receiver),
      },
      disk: {
        read: (file) => disk.read(fileOf(file)),
        write: (file, bytes) => disk.write(fileOf(file), bytes),
        append: (file, bytes) => disk.append(fileOf(file), bytes),
        sync: (file, done) => disk.sync(fileOf(file), done),
      },
      log: (event, detail) => this.#runtime.log(event, { group, ...detail }),
    };
  }

  #send(group: number, to: NodeId, message: Uint8Array): void {
    const { self, timers, network } = this.#runtime;
    const bytes = new Uint8Array(message.length + 1);
    bytes.set(message);
    bytes[message.length] = group;
    // A node that is a client of a group can ask its own replica.
    if (to === self) timers.after(0, () => this.#receive(self, bytes));
    else network.send(to, bytes);
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const group = bytes.at(-1) ?? -1;
    const [replica, client] = [this.#replicas.get(group), this.#clients.get(group)];
    // Only a node that is both has to understand the message, so groups of other protocols work, too.
    const receiver = replica && client && isReplyType(messageName(bytes)) ? client : (replica ?? client);
    receiver?.(from, withoutGroup(bytes));
  }
}
