/** Creates sockets, and passes their calls to the classes in ../sockets. None of them is a socket of this machine. */
import type { Call, CallTable } from '../call.ts';
import { fail, unsupported } from '../linux.ts';
import { RouteSocket } from '../sockets/interfaces.ts';
import type { Internet } from '../sockets/internet.ts';
import { getOption, setOption } from '../sockets/options.ts';
import { AF, SOCK, Socket, type SocketKind, writeSized } from '../sockets/socket.ts';
import { TcpSocket } from '../sockets/tcp.ts';
import { UdpSocket } from '../sockets/udp.ts';
import { UnixDatagrams, UnixNames, UnixStream } from '../sockets/unix.ts';
import type { System } from '../system.ts';
import { flagsOfNew } from './descriptors.ts';

const TYPE_BITS = 15;
const PROTOCOL = { TCP: 6, UDP: 17, MULTIPATH_TCP: 262 } as const;

export function socketCalls(system: System, internet: Internet): CallTable {
  const names = new UnixNames(system);
  const socketOf = (call: Call): Socket => system.objects.of(call, Socket, 'ENOTSOCK');
  const addressIn = (call: Call): Buffer => (call.int(2) < 2 ? fail('EINVAL') : call.read(1, call.int(2)));
  const create = (call: Call): Socket => {
    const [family, type, protocol] = [call.int(0), call.int(1) & TYPE_BITS, call.int(2)];
    const kind: SocketKind = { family, type, flags: flagsOfNew(call.int(1), TYPE_BITS), creator: call.processId };
    if (family === AF.NETLINK && protocol === 0) return new RouteSocket(system, kind);
    if (family === AF.UNIX && type === SOCK.STREAM) return new UnixStream(system, kind, names);
    if (family === AF.UNIX && (type === SOCK.DGRAM || type === SOCK.SEQPACKET))
      return new UnixDatagrams(system, kind, names);
    if (family !== AF.INET && family !== AF.INET6) unsupported(`for the family ${family}`, 'EAFNOSUPPORT');
    if (type === SOCK.STREAM && (protocol || PROTOCOL.TCP) === PROTOCOL.TCP)
      return new TcpSocket(system, kind, internet);
    if (type === SOCK.DGRAM && (protocol || PROTOCOL.UDP) === PROTOCOL.UDP)
      return new UdpSocket(system, kind, internet);
    // Go tries Multipath TCP, which is an option of the build of Linux.
    if (protocol === PROTOCOL.MULTIPATH_TCP) fail('EPROTONOSUPPORT');
    return unsupported(`for the type ${type} and the protocol ${protocol}`, 'EPROTONOSUPPORT');
  };
  return {
    socket: (call) => create(call).handOver(call.int(1)),
    socketpair(call) {
      if (call.int(0) !== AF.UNIX) fail('EOPNOTSUPP');
      const [one, other] = [create(call), create(call)];
      if (one instanceof UnixStream && other instanceof UnixStream) one.join(other);
      if (one instanceof UnixDatagrams && other instanceof UnixDatagrams) one.join(other);
      one.handOver(call.int(1), call.long(3));
      other.handOver(call.int(1), call.long(3) + 4);
      return 0;
    },
    bind: (call) => socketOf(call).bind(addressIn(call), call),
    connect: (call) => socketOf(call).connect(addressIn(call), call),
    listen: (call) => socketOf(call).listen(call.int(1)),
    accept: (call) => socketOf(call).accept(call, 0),
    accept4: (call) => flagsOfNew(call.int(3)) && socketOf(call).accept(call, call.int(3)),
    shutdown: (call) =>
      call.int(1) >>> 0 > 2 ? fail('EINVAL') : socketOf(call).shutDown(call.int(1) !== 1, call.int(1) !== 0),
    getsockname: (call) => writeSized(call, 1, socketOf(call).ownName()),
    getpeername: (call) => writeSized(call, 1, socketOf(call).peerName() ?? fail('ENOTCONN')),
    getsockopt: (call) => getOption(socketOf(call), call),
    setsockopt: (call) => setOption(socketOf(call), call),
  };
}
