/**
 * The server side of TLS for a connection to a stand-in. It runs in the process that connects, so the simulated network
 * carries plain text, which the stand-in and the gate can read. The process makes a real handshake with it.
 */
import { createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { Duplex } from 'node:stream';
import tls from 'node:tls';

export interface TlsEnds {
  /** Encrypted bytes for the process, or undefined after the last ones. */
  toProcess(bytes: Uint8Array | undefined): void;
  toStandIn(bytes: Uint8Array): void;
}

export interface StandInTls {
  fromProcess(bytes: Uint8Array): void;
  /** Undefined after the last bytes. */
  fromStandIn(bytes: Uint8Array | undefined): void;
}

const contexts = new Map<string, tls.SecureContext>();
/** A service may replace them, to watch its own connections. */
const { TLSSocket, createSecureContext } = tls;

export function endTls(name: string, address: string, ends: TlsEnds): StandInTls {
  const below = new Duplex({
    read: () => undefined,
    write(bytes: Buffer, _encoding, done) {
      ends.toProcess(Buffer.from(bytes));
      done();
    },
    final(done) {
      ends.toProcess(undefined);
      done();
    },
  });
  const secureContext = contexts.get(`${name} ${address}`) ?? createSecureContext(certificateFor(name, address));
  contexts.set(`${name} ${address}`, secureContext);
  const server = new TLSSocket(below, { isServer: true, secureContext, ALPNProtocols: ['http/1.1'] });
  // Those of `net.Socket` may record for an explanation, and this is no socket of the service.
  const { push, write, end } = Duplex.prototype;
  Object.assign(server, { push, write, end, allowHalfOpen: true });
  server.on('data', (bytes: Buffer) => ends.toStandIn(bytes)).on('error', () => ends.toProcess(undefined));
  return {
    fromProcess: (bytes) => below.push(bytes),
    fromStandIn: (bytes) => (bytes === undefined ? server.end() : server.write(bytes)),
  };
}

/** A value of DER. Texts are hexadecimal. */
function der(tag: number, ...parts: readonly (Uint8Array | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'hex') : part)));
  const { length } = content;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

const sequence = (...parts: readonly (Uint8Array | string)[]): Buffer => der(0x30, ...parts);
const [ED25519, COMMON_NAME, ALTERNATIVE_NAMES] = ['300506032b6570', '0603550403', '0603551d11'];

/** Self-signed (RFC 5280, RFC 8410). Its key protects nothing, so it is fixed, and a seed gives the same certificate. */
function certificateFor(name: string, address: string): tls.SecureContextOptions {
  const pkcs8 = sequence('020100', ED25519, der(4, der(4, Buffer.alloc(32))));
  const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  const subject = sequence(der(0x31, sequence(COMMON_NAME, der(0x0c, Buffer.from('stand-in')))));
  const validity = sequence(der(0x17, Buffer.from('700101000000Z')), der(0x18, Buffer.from('99991231235959Z')));
  const names = sequence(der(0x82, Buffer.from(name)), der(0x87, Buffer.from(address.split('.').map(Number))));
  const extensions = der(0xa3, sequence(sequence(ALTERNATIVE_NAMES, der(4, names))));
  const publicKey = createPublicKey(key).export({ format: 'der', type: 'spki' });
  // Version 3, and the serial number 1.
  const signed = sequence('a003020102', '020101', ED25519, subject, validity, subject, publicKey, extensions);
  const certificate = sequence(signed, ED25519, der(3, '00', sign(null, signed, key))).toString('base64');
  return {
    key: key.export({ format: 'pem', type: 'pkcs8' }),
    cert: `-----BEGIN CERTIFICATE-----\n${certificate.replaceAll(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`,
  };
}
