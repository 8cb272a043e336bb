/** The addresses of an existing cluster. */
import type { Endpoint } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import type { EnvironmentOptions } from '../options.ts';

export function checkOptions({ addresses }: EnvironmentOptions, nodes: number): void {
  if (addresses === undefined) {
    throw new UserError(
      '--env existing needs --addresses: where each node listens, such as 10.0.0.1:8080,10.0.0.2:8080',
    );
  }
  for (const address of addresses) parseAddress(address);
  if (addresses.length === nodes) return;
  throw new UserError(`--addresses names ${addresses.length} nodes, and --nodes says ${nodes}: leave --nodes out`);
}

const ADDRESS = /^(?<host>[\w.-]+|\[[\da-fA-F:.]+\]):(?<port>\d{1,5})$/;

/** Parses an address of `--addresses`, such as `10.0.0.1:8080`. */
export function parseAddress(text: string): Endpoint {
  const { host, port } = ADDRESS.exec(text)?.groups ?? {};
  if (host !== undefined && Number(port) >= 1 && Number(port) <= 65_535) {
    return { host: host.replaceAll(/[[\]]/g, ''), port: Number(port) };
  }
  throw new UserError(`--addresses: expected host:port for each node, such as 10.0.0.1:8080, got ${text || 'nothing'}`);
}
