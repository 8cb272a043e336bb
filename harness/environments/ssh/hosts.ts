/** Reads the entries of `--hosts`, such as `db1`, `admin@db2` and `db3=10.0.0.3`. It connects to nothing. */
import { isIPv4 } from 'node:net';
import { UserError } from '../../core/errors.ts';

export interface Host {
  /** What `ssh` connects to. */
  readonly name: string;
  /** Where the node listens. Undefined: at the address that SSH has reached. */
  readonly address: string | undefined;
}

/** The configuration of SSH can pass a name to a shell, so it has no characters that a shell reads. */
const NAME = /^(?:\w[\w.-]*@)?\w[\w.-]*$/;

/** Throws UserError. */
export function parseHosts(entries: readonly string[]): readonly Host[] {
  const hosts = entries.map(parseHost);
  const twice = hosts.find(({ name }, i) => hosts.findIndex((other) => other.name === name) !== i);
  if (twice === undefined) return hosts;
  throw new UserError(`--hosts names ${twice.name} twice: each node needs a machine of its own`);
}

function parseHost(entry: string): Host {
  const [name = '', address] = entry.split(/=(.*)/s);
  if (NAME.test(name) && (address === undefined || isIPv4(address))) return { name, address };
  const advice = /:\d+$/.test(name) ? '; a port belongs into the file of --ssh-config' : '';
  throw new UserError(
    `--hosts: expected a name such as db1, admin@db1 or db1=10.0.0.1, got ${JSON.stringify(entry)}${advice}`,
  );
}
