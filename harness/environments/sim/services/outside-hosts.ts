/** Connects the stand-ins to the TCP of their simulated hosts. They accept connections on every port. */
import type { StandIns } from '../../outside/stand-ins.ts';
import type { ProcessRecord, ServiceRecord } from '../../service-records.ts';
import type { ProcessHost } from '../os/process-host.ts';

/** No process of a node has this number. */
const PROCESS = -3;

export function serveStandIns(
  standIns: StandIns,
  hosts: readonly ProcessHost[],
  record: ((record: ServiceRecord) => void) | undefined,
): void {
  let sockets = 0;
  for (const { incarnation, tcp } of hosts) {
    const { id: node, context } = incarnation.host;
    tcp.onAnyPort = (connection) => {
      const [{ peer, port, peerPort }, socket] = [connection, ++sockets];
      const note = (one: ProcessRecord): void =>
        record?.({ timeNs: context.scheduler.now, node, process: PROCESS, peer, record: one });
      note({ kind: 'connected', socket, isAccepted: true, port, peerPort, address: peer });
      const caller = standIns.accept(node, peer, {
        write: (bytes) => connection.send(bytes),
        end: () => connection.finish(),
        reset: () => connection.reset(),
        took(call, answer) {
          note({ kind: 'read', socket, bytes: call });
          note({ kind: 'write', socket, bytes: answer, request: undefined, frames: [] });
        },
      });
      // As events of the host, because a call may resolve a promise of the runner.
      const end = (): void => incarnation.handle(() => caller.ended());
      return {
        connected: () => undefined,
        data: (bytes, release) =>
          incarnation.handle(() => {
            release();
            caller.data(Buffer.from(bytes));
          }),
        ended: end,
        failed: end,
      };
    };
  }
}
