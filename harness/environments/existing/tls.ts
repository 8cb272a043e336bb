/**
 * TLS to an existing cluster: reads the certificates, and tries a handshake with each node before the run, so that a
 * failure is one sentence and not a history of failed operations. Nothing turns verification off.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { connect } from 'node:tls';
import { readInputText } from '../../../histories/runs/input-file.ts';
import type { Endpoint, TlsSettings } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import type { GivenOptions } from '../options.ts';

/** Throws UserError. */
export async function tlsSettingsOf({ tlsCa, tlsCert, tlsKey, tlsServerName }: GivenOptions): Promise<TlsSettings> {
  const ca = tlsCa === undefined ? undefined : await readCertificate('--tls-ca', tlsCa);
  return {
    // Stated, because NODE_TLS_REJECT_UNAUTHORIZED=0 changes the default.
    rejectUnauthorized: true,
    ...(ca && { ca: ca.text }),
    ...(tlsServerName !== undefined && { servername: tlsServerName }),
    ...(tlsCert !== undefined && (await clientIdentity(tlsCert, tlsKey ?? tlsCert))),
  };
}

/** The settings for one node. Without a server name, `tls.connect` sends none, and a proxy would not find the node. */
export function tlsFor(host: string, settings: TlsSettings): TlsSettings {
  const own = { ...(isIP(host) === 0 && { servername: host }), ...settings };
  // A nemesis may return an address. The history records it, and must not get the key.
  return Object.defineProperty(own, 'toJSON', { value: () => true });
}

const read = (flag: string, file: string): Promise<string> =>
  readInputText({ file, path: resolve(file), kind: `file for ${flag}` });

async function readCertificate(flag: string, file: string) {
  const text = await read(flag, file);
  try {
    return { text, certificate: new X509Certificate(text) };
  } catch {
    throw new UserError(`${flag} ${file} has no certificate: give a PEM file, with the line BEGIN CERTIFICATE`);
  }
}

async function clientIdentity(certFile: string, keyFile: string): Promise<Pick<TlsSettings, 'cert' | 'key'>> {
  const { text: cert, certificate } = await readCertificate('--tls-cert', certFile);
  const key = await read('--tls-key', keyFile);
  if (key.includes('ENCRYPTED')) {
    throw new UserError(`the key in ${keyFile} has a passphrase: give --tls-key a copy without it (openssl pkey)`);
  }
  let fits: boolean;
  try {
    fits = certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    throw new UserError(`${keyFile} has no private key: give --tls-key a PEM file with the key of ${certFile}`);
  }
  if (fits) return { cert, key };
  throw new UserError(`the key in ${keyFile} does not belong to the certificate ${certFile}: correct --tls-key`);
}

export interface HandshakeProblem {
  /** What is wrong and what to do, such as `its certificate has expired: renew it`. */
  readonly text: string;
  /** False if a server that is still starting can cause it, too. */
  readonly isCertain: boolean;
}

/**
 * Undefined if the handshake works, and if the node is not reachable. With TLS 1.3 a server refuses a client only after
 * the handshake, so this also waits for an answer to a request that changes nothing.
 */
export function handshakeProblem(
  { host, port, tls }: Endpoint,
  { isHttp, timeoutMs }: { readonly isHttp: boolean; readonly timeoutMs: number },
): Promise<HandshakeProblem | undefined> {
  return new Promise((settle) => {
    const socket = connect({ host, port, ...tls });
    let isSecure = false;
    const end = (problem?: HandshakeProblem): void => {
      socket.destroy();
      settle(problem);
    };
    const closed = () => (isSecure ? { text: refusal('closes the connection', tls), isCertain: false } : undefined);
    socket.setTimeout(timeoutMs, end);
    socket.once('secureConnect', () => {
      isSecure = true;
      if (isHttp) socket.write(`HEAD / HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`);
    });
    socket.once('data', () => end());
    socket.once('close', () => end(closed()));
    socket.on('error', (error: TlsError) => {
      // PostgreSQL begins in plain text, and then changes to TLS.
      if (!isHttp && NO_TLS.test(error.code ?? '')) return end();
      const text = adviceFor(error, tls);
      end(text === undefined ? closed() : { text, isCertain: true });
    });
  });
}

interface TlsError extends NodeJS.ErrnoException {
  readonly reason?: string;
  readonly cert?: { readonly subjectaltname?: string; readonly subject?: { readonly CN?: string } };
}

const NO_TLS = /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|UNKNOWN_PROTOCOL/;

const refusal = (what: string, tls: TlsSettings | undefined): string =>
  tls?.cert === undefined
    ? `it ${what}, probably because it wants a client certificate: add --tls-cert and --tls-key`
    : `it ${what}, probably because it does not accept the client certificate: check --tls-cert`;

/** Undefined for errors of the network. */
function adviceFor({ code = '', reason, message, cert, syscall }: TlsError, tls: TlsSettings | undefined) {
  if (syscall !== undefined || code === 'ECONNRESET' || code === 'ETIMEDOUT' || code === 'ECONNREFUSED')
    return undefined;
  if (NO_TLS.test(code)) return 'it does not speak TLS: correct the port, or begin the address with http://';
  if (code.includes('_ALERT_')) {
    const what = `refuses the handshake (${reason})`;
    return /CERT|UNKNOWN_CA|HANDSHAKE_FAILURE|DECRYPT|ACCESS/.test(code)
      ? refusal(what, tls)
      : `it ${what}: see its log`;
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = cert?.subjectaltname ?? cert?.subject?.CN ?? 'another name';
    return `its certificate is for ${names}: use that in the address, or give it with --tls-server-name`;
  }
  if (code === 'CERT_HAS_EXPIRED') return 'its certificate has expired: renew it';
  if (code === 'CERT_NOT_YET_VALID') return 'its certificate is not valid yet: check the clocks';
  if (!/SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)|SIGNATURE_FAILURE/.test(code)) {
    return `${reason ?? message}: check its certificate and its settings for TLS`;
  }
  return tls?.ca === undefined
    ? 'its certificate is signed by an unknown CA: give that CA with --tls-ca'
    : 'its certificate is not signed by the CA in --tls-ca: give the CA of this cluster';
}
