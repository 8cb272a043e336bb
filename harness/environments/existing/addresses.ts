/**
 * The addresses of an existing cluster: `host:port`, `https://host`, `tls://user:{{secret.PASSWORD}}@host:port`. A plan
 * keeps them as they were written, so they are checked without their secrets, and read again for each run.
 */
import type { Endpoint } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { secretsIn, withSecrets } from '../../core/secret-variables.ts';
import { SECRET } from '../../core/secrets.ts';
import { ENVIRONMENT_OPTIONS, type GivenOptions } from '../options.ts';

export interface Address extends Omit<Endpoint, 'tls'> {
  /** `tls` is TLS with any other protocol than HTTP inside. */
  readonly scheme: 'http' | 'https' | 'tls';
}

/** Throws UserError. */
export function checkOptions(options: GivenOptions, nodes: number): void {
  const { addresses, tlsCert, tlsKey } = options;
  if (addresses === undefined) {
    throw new UserError(
      '--env existing needs --addresses: where each node listens, such as 10.0.0.1:8080,10.0.0.2:8080',
    );
  }
  // A comma in a password has split the address, so no part of the list may be quoted before this check.
  const passwords = addresses.flatMap((text) => /^(?:\w+:\/\/)?[^:]*:(?!\/\/)(.*)@/.exec(text)?.[1] ?? []);
  const hasBareToken = addresses.some((text) => /^(?:\w+:\/\/)?[^:]*@/.test(text));
  if (hasBareToken || passwords.some((one) => secretsIn(one).length === 0)) {
    throw new UserError(
      '--addresses: a password would be stored with the run: put it into a variable, and write https://user:{{secret.PASSWORD}}@host:port',
    );
  }
  for (const text of addresses) {
    if (!isOneSecret(text)) checkedAddress(text, text.replaceAll(SECRET, '1'), options);
  }
  if (tlsKey !== undefined && tlsCert === undefined) throw new UserError('--tls-key needs --tls-cert: add it');
  if (addresses.length === nodes) return;
  throw new UserError(`--addresses names ${addresses.length} nodes, and --nodes says ${nodes}: leave --nodes out`);
}

/** Throws UserError. */
export const addressOf = (text: string, options: GivenOptions): Address =>
  checkedAddress(text, withSecrets(text, isOneSecret(text) ? undefined : encodeURIComponent), options);

const isOneSecret = (text: string): boolean => secretsIn(text).length === 1 && text.replace(SECRET, '') === '';

const ADDRESS =
  /^(?:(?<scheme>https?|tls):\/\/)?(?:(?<user>[^:@/]*):(?<password>.*)@)?(?<host>[\w.-]+|\[[\da-f:.]+\])(?::(?<port>\d{1,5}))?\/?$/i;
const DEFAULT_PORTS: { readonly [scheme: string]: string } = { http: '80', https: '443' };
const TLS_OPTIONS = ['tlsCa', 'tlsCert', 'tlsKey', 'tlsServerName'] as const;

function checkedAddress(written: string, text: string, options: GivenOptions): Address {
  const { scheme: given = '', user, password = '', host, ...rest } = ADDRESS.exec(text)?.groups ?? {};
  const port = Number(rest.port ?? DEFAULT_PORTS[given.toLowerCase()]);
  if (host === undefined || !(port >= 1 && port <= 65_535)) {
    throw new UserError(
      `--addresses: expected host:port for each node, such as 10.0.0.1:8080 or https://db1:2379 or tls://db1:6379, got ${written || 'nothing'}`,
    );
  }
  const scheme = (['https', 'tls'] as const).find((one) => one === given.toLowerCase()) ?? 'http';
  const unused = TLS_OPTIONS.find((name) => options[name] !== undefined);
  if (scheme === 'http' && unused !== undefined) {
    throw new UserError(
      `--${ENVIRONMENT_OPTIONS[unused].flag} needs addresses with TLS, and ${written} has none: begin it with https://, or with tls:// for other protocols`,
    );
  }
  return {
    scheme,
    host: percentDecoded(host).replaceAll(/[[\]]/g, ''),
    port,
    ...(user !== undefined && { user: percentDecoded(user), password: percentDecoded(password) }),
  };
}
