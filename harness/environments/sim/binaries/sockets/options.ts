/** The options of sockets. One that is not listed here is a gap. */
import type { Call } from '../call.ts';
import { errorOf, fail, longs, MACHINE, pack, readTime, timeFields, unsupported } from '../linux.ts';
import { AF, BUFFER_SIZE, type Settings, SOCK, type Socket } from './socket.ts';

const [IP, SOCKET, TCP, UDP, IPV6] = [0, 1, 6, 17, 41];

interface Option {
  readonly size?: number;
  get(socket: Socket): Buffer;
  set?(socket: Socket, value: Buffer): void;
}

const fact = (read: (socket: Socket) => number): Option => ({ get: (socket) => pack('4', read(socket)) });
const asSwitch = (given: number): number => Number(given !== 0);
const atLeast = (least: number) => (given: number) => (given < least ? fail('EINVAL') : given);

const setting = (name: keyof Settings, checked: (given: number) => number = asSwitch): Option => ({
  ...fact(({ settings }) => settings[name]),
  set: ({ settings }, value) => Object.assign(settings, { [name]: checked(value.readInt32LE()) }),
});

const timeout = (name: keyof Settings): Option => ({
  size: 16,
  get: ({ settings }) => longs(...timeFields(settings[name], 1000)),
  set: ({ settings }, value) => Object.assign(settings, { [name]: Math.min(2 ** 62, readTime(value, 0, 1000)) }),
});

/** It changes only how fast data travels, or packets that cannot be sent here, and is merely stored. */
const hint = (name: string, usual = 0, stored = (given: number): number => given): Option => ({
  ...fact(({ hints }) => hints.get(name) ?? usual),
  set: ({ hints }, value) => hints.set(name, stored(value.readInt32LE())),
});

const bufferSize = (given: number): number => Math.max(4608, 2 * Math.min(given >>> 0, 2 ** 23));

const OPTIONS: { readonly [level: number]: { readonly [name: number]: Option } } = {
  [SOCKET]: {
    2: setting('reusesAddress'),
    3: fact(({ kind }) => kind.type),
    4: fact((socket) => {
      const error = socket.takeError();
      return error === undefined ? 0 : -errorOf(error);
    }),
    6: hint('SO_BROADCAST', 0, asSwitch),
    7: hint('SO_SNDBUF', BUFFER_SIZE, bufferSize),
    8: hint('SO_RCVBUF', BUFFER_SIZE, bufferSize),
    9: setting('keepsAlive'),
    10: hint('SO_OOBINLINE', 0, asSwitch),
    12: hint('SO_PRIORITY'),
    13: {
      size: 8,
      get: ({ settings: { linger } }) => pack('44', Number(linger >= 0), Math.max(0, linger)),
      set: ({ settings }, value) =>
        Object.assign(settings, { linger: value.readInt32LE() ? value.readUInt32LE(4) : -1 }),
    },
    15: setting('reusesPort'),
    17: { get: ({ peerProcess }) => pack('444', peerProcess, MACHINE.user, MACHINE.user) },
    20: timeout('readTimeoutNs'),
    21: timeout('writeTimeoutNs'),
    30: fact(({ phase }) => Number(phase === 'listening')),
    38: fact(({ kind }) => (isInternet(kind.family) ? (kind.type === SOCK.STREAM ? TCP : UDP) : 0)),
    39: fact(({ kind }) => kind.family),
    56: hint('SO_INCOMING_NAPI_ID'),
  },
  [IP]: {
    1: hint('IP_TOS'),
    2: hint('IP_TTL', 64),
    10: hint('IP_MTU_DISCOVER', 1),
    15: hint('IP_FREEBIND'),
    24: hint('IP_BIND_ADDRESS_NO_PORT'),
    49: hint('IP_MULTICAST_ALL', 1),
  },
  [TCP]: {
    1: hint('TCP_NODELAY', 0, asSwitch),
    2: hint('TCP_MAXSEG', 1448),
    3: hint('TCP_CORK', 0, asSwitch),
    4: setting('idleSeconds', atLeast(1)),
    5: setting('intervalSeconds', atLeast(1)),
    6: setting('probes', atLeast(1)),
    9: hint('TCP_DEFER_ACCEPT'),
    // TCP_INFO tells its size, and has only the state here.
    11: { get: (socket) => pack('8', socket.tcpState) },
    12: hint('TCP_QUICKACK', 1),
    18: setting('userTimeoutMs', atLeast(0)),
    23: hint('TCP_FASTOPEN'),
    25: hint('TCP_NOTSENT_LOWAT'),
    30: hint('TCP_FASTOPEN_CONNECT'),
  },
  [IPV6]: { 26: setting('isIpv6Only'), 67: hint('IPV6_TCLASS') },
};

const isInternet = (family: number): boolean => family === AF.INET || family === AF.INET6;

function optionOf({ kind }: Socket, call: Call): Option {
  const [level, name] = [call.int(1), call.int(2)];
  if (level !== SOCKET && kind.family === AF.UNIX) fail('EOPNOTSUPP');
  if ((level === TCP && kind.type !== SOCK.STREAM) || (level === IPV6 && kind.family !== AF.INET6)) fail('ENOPROTOOPT');
  return OPTIONS[level]?.[name] ?? unsupported(`with the option ${name} of level ${level}`, 'ENOPROTOOPT');
}

export function getOption(socket: Socket, call: Call): 0 {
  const value = optionOf(socket, call).get(socket).subarray(0, call.read(4, 4).readUInt32LE());
  call.write(3, value);
  return call.write(4, pack('4', value.length));
}

export function setOption(socket: Socket, call: Call): 0 {
  const { size = 4, set = fail('ENOPROTOOPT') } = optionOf(socket, call);
  set(socket, call.int(4) < size ? fail('EINVAL') : call.read(3, size));
  socket.applySettings();
  return 0;
}
