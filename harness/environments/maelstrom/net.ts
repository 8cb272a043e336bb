/** Maelstrom's statistics of the network. They are computed from the counts of a cluster, and change no verdict. */

/** A message from or to a client belongs to `client`, and every other one to `server`. */
export class NetCounts {
  clientMessages = 0;
  clientMessagesReceived = 0;
  serverMessages = 0;
  serverMessagesReceived = 0;
  /** Those of `serverMessages` that went from one node to another. No other message can be cut off. */
  peerMessages = 0;
}

/** The names are those of Maelstrom's results. */
export interface NetFigures {
  readonly 'send-count': number;
  readonly 'recv-count': number;
  readonly 'msg-count': number;
  /** By all invoked operations. Left out for clients, and if there was no operation. */
  readonly 'msgs-per-op'?: number;
}

export type Net = { readonly [part in 'all' | 'clients' | 'servers']: NetFigures };

/** Undefined if the cluster does not speak Maelstrom's protocol. */
export function netOf(counts: Partial<NetCounts>, operations: number): Net | undefined {
  const { clientMessages, clientMessagesReceived = 0, serverMessages = 0, serverMessagesReceived = 0 } = counts;
  if (clientMessages === undefined) return undefined;
  const figures = (sent: number, received: number, divisor: number): NetFigures => ({
    'send-count': sent,
    'recv-count': received,
    'msg-count': sent,
    ...(divisor > 0 && { 'msgs-per-op': sent / divisor }),
  });
  return {
    all: figures(clientMessages + serverMessages, clientMessagesReceived + serverMessagesReceived, operations),
    clients: figures(clientMessages, clientMessagesReceived, 0),
    servers: figures(serverMessages, serverMessagesReceived, operations),
  };
}
