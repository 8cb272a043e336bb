/** The two network interfaces of a node, as programs ask for them: with `ioctl` (netdevice(7)) or with rtnetlink(7). */
import { LOOPBACK } from '../../os/bindings.ts';
import type { Call } from '../call.ts';
import { fail, pack, padded, readLong, roundUp, textIn, unsupported } from '../linux.ts';
import type { System } from '../system.ts';
import { bytesOfAddress, encodeAddress } from './internet.ts';
import { AF, DatagramSocket } from './socket.ts';

const SIOC = {
  NAME: 0x8910,
  CONF: 0x8912,
  FLAGS: 0x8913,
  ADDR: 0x8915,
  BRDADDR: 0x8919,
  NETMASK: 0x891b,
  MTU: 0x8921,
  HWADDR: 0x8927,
  INDEX: 0x8933,
  ETHTOOL: 0x8946,
} as const;
const RTM = { DONE: 3, GETLINK: 18, GETADDR: 22, GETROUTE: 26 } as const;
const [NAME_SIZE, REQUEST_SIZE, PREFIX_LENGTH, IS_MULTIPART, IS_DUMP, IS_PERMANENT] = [16, 40, 8, 2, 0x100, 0x80];

const interfacesOf = ({ address }: System) => [
  {
    index: 1,
    name: 'lo',
    address: LOOPBACK,
    flags: 0x49,
    type: 772,
    mtu: 65_536,
    scope: 254,
    hardware: Buffer.alloc(6),
  },
  {
    index: 2,
    name: 'eth0',
    address,
    flags: 0x1043,
    type: 1,
    mtu: 1500,
    scope: 0,
    hardware: bytesOfAddress(`2.0.${address}`),
  },
];

const socketAddress = (address: string): Buffer => encodeAddress(AF.INET, { address, port: 0 });

export function describeInterface(system: System, call: Call): 0 {
  const [request, all] = [call.int(1), interfacesOf(system)];
  if (request === SIOC.CONF) {
    const given = call.read(2, 16);
    const list = readLong(given, 8);
    const fitting = list === 0 ? all : all.slice(0, given.readUInt32LE() / REQUEST_SIZE);
    const bytes = Buffer.concat(
      fitting.flatMap(({ name, address }) => [padded(name, NAME_SIZE), socketAddress(address), pack('8')]),
    );
    if (list !== 0) call.writeAt(list, bytes);
    return call.write(2, pack('4', bytes.length));
  }
  // Not every driver has it.
  if (request === SIOC.ETHTOOL) fail('EOPNOTSUPP');
  if (!Object.values<number>(SIOC).includes(request)) unsupported(`with the request 0x${request.toString(16)}`);
  const given = call.read(2, NAME_SIZE + 4);
  const found =
    request === SIOC.NAME ? all[given.readInt32LE(NAME_SIZE) - 1] : all.find(({ name }) => name === textIn(given));
  const { name, index, address, flags, mtu, type, hardware } = found ?? fail('ENODEV');
  const value = {
    [SIOC.FLAGS]: pack('2', flags),
    [SIOC.ADDR]: socketAddress(address),
    [SIOC.BRDADDR]: socketAddress('0.0.0.0'),
    [SIOC.NETMASK]: socketAddress('255.0.0.0'),
    [SIOC.MTU]: pack('4', mtu),
    [SIOC.HWADDR]: Buffer.concat([pack('2', type), hardware]),
  }[request];
  return call.write(2, Buffer.concat([padded(name, NAME_SIZE), value ?? pack('4', index)]));
}

const attribute = (type: number, value: Buffer): Buffer =>
  Buffer.concat([pack('22', 4 + value.length, type), value], roundUp(4 + value.length, 4));

function entriesOf(system: System, request: number): readonly (readonly Buffer[])[] | undefined {
  const all = interfacesOf(system);
  const [ADDRESS, LOCAL, NAME, MTU, INTERFACE, SOURCE] = [1, 2, 3, 4, 4, 7];
  if (request === RTM.GETLINK)
    return all.map(({ type, index, flags, name, mtu, hardware }) => [
      pack('22444', 0, type, index, flags),
      attribute(NAME, padded(name)),
      attribute(MTU, pack('4', mtu)),
      attribute(ADDRESS, hardware),
    ]);
  if (request === RTM.GETADDR)
    return all.map(({ scope, index, address, name }) => [
      pack('11114', AF.INET, PREFIX_LENGTH, IS_PERMANENT, scope, index),
      attribute(ADDRESS, bytesOfAddress(address)),
      attribute(LOCAL, bytesOfAddress(address)),
      attribute(NAME, padded(name)),
    ]);
  if (request !== RTM.GETROUTE) return undefined;
  // The default route, in the main table.
  const route = pack('411114', AF.INET, 254, 3, 0, 1);
  return [[route, attribute(INTERFACE, pack('4', 2)), attribute(SOURCE, bytesOfAddress(system.address))]];
}

/** Interfaces never change, so a socket that subscribes to changes rightly hears nothing. */
export class RouteSocket extends DatagramSocket {
  ownName(): Buffer {
    return pack('444', AF.NETLINK, this.kind.creator);
  }

  peerName(): Buffer {
    return pack('444', AF.NETLINK);
  }

  bind(): 0 {
    return 0;
  }

  connect(): 0 {
    return 0;
  }

  protected transmit(bytes: Buffer): number {
    const request = bytes.length > 16 ? bytes.readUInt16LE(4) : fail('EINVAL');
    const entries = bytes.readUInt16LE(6) & IS_DUMP ? entriesOf(this.system, request) : undefined;
    if (entries === undefined) unsupported(`for the request ${request} of rtnetlink`);
    const reply = (type: number, ...parts: readonly Buffer[]): void => {
      const body = Buffer.concat(parts);
      const header = pack('42244', 16 + body.length, type, IS_MULTIPART, bytes.readUInt32LE(8), this.kind.creator);
      this.enqueue(Buffer.concat([header, body]), this.peerName());
    };
    // The type of an answer is two less than that of its request.
    if (request === RTM.GETLINK || bytes[16] !== AF.INET6) for (const entry of entries) reply(request - 2, ...entry);
    reply(RTM.DONE, pack('4'));
    return bytes.length;
  }
}
