/**
 * The rule for an end whose connection was dropped silently, or whose peer has lost power. As on a real network, it learns
 * of that only by sending, by its own timeout or by TCP keep-alive. All environments follow this rule.
 */
import type { NodeId } from '../../targets/runtime.ts';

export interface HalfOpenEnd {
  readonly node: NodeId;
  /** A node, or `CLIENTS`. */
  readonly peer: NodeId;
  readonly isCaller: boolean;
  /** The port of the side that has accepted. */
  readonly port: number;
  readonly cause: 'drop' | 'power';
}

/** Chooses the ends that a probe looks at. */
export type WhichEnds = (end: Pick<HalfOpenEnd, 'peer' | 'cause'>) => boolean;

export const wasDropped: WhichEnds = ({ cause }) => cause === 'drop';

/** How long TCP keep-alive needs at most to notice the power failure of a peer that is back. */
export const KEEP_ALIVE_MS = 5_000;

export interface SocketState {
  readonly keepsAlive: boolean;
  readonly hasUnacknowledged: boolean;
}

/**
 * Whether an end is never told. Linux would tell any other one sooner or later, but that can take two hours, so it gets its
 * reset early. `socket` is undefined if the end is not under test, as that of a client, or if it is gone.
 */
export const waitsForEver = (socket: SocketState | undefined): boolean =>
  socket !== undefined && !socket.keepsAlive && !socket.hasUnacknowledged;
