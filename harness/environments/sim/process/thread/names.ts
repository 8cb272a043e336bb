/** Replaces `node:dns`. It knows only the hosts of the cluster. Everything else would ask the real network. */
import dns from 'node:dns';
import net from 'node:net';
import { promisify } from 'node:util';
import { replace } from './replace.ts';
import { notFound } from './system-error.ts';

export const LOOPBACK = '127.0.0.1';
export const isLoopback = (address: string): boolean => address === '::1' || address.startsWith('127.');

type Callback = (...parameters: unknown[]) => void;

interface LookupOptions {
  readonly all?: boolean;
}

/** The names that c-ares gives to its queries, where they differ from the name of the function. */
const QUERIES: { readonly [name: string]: string } = {
  resolve: 'queryA',
  resolve4: 'queryA',
  resolve6: 'queryAaaa',
  reverse: 'getHostByAddr',
};

export function replaceLookups(addressOf: (name: string) => string | undefined): void {
  const lookup = async (name: string, options?: LookupOptions) => {
    const address = addressOf(name);
    if (address === undefined) throw notFound('getaddrinfo', name);
    const found = { address, family: net.isIP(address) };
    return options?.all ? [found] : found;
  };
  replace(dns, {
    lookup(name: string, ...rest: unknown[]) {
      const done = rest.at(-1) as Callback;
      const options = typeof rest[0] === 'object' ? (rest[0] as LookupOptions) : undefined;
      // Not from the promise itself, which would turn an error of the callback into a rejection.
      lookup(name, options).then(
        (found) => process.nextTick(done, null, ...(Array.isArray(found) ? [found] : [found.address, found.family])),
        (error: unknown) => process.nextTick(done, error),
      );
    },
  });
  Object.assign(dns.lookup, { [promisify.custom]: lookup });
  replace(dns.promises, { lookup });
  for (const name of Object.keys(dns).filter((one) => /^(?:resolve|reverse)/.test(one))) {
    const query = QUERIES[name] ?? name.replace('resolve', 'query');
    const answer = (host: string): string[] => {
      const address = /^resolve4?$/.test(name) ? addressOf(host) : undefined;
      if (address === undefined) throw notFound(query, host);
      return [address];
    };
    const withCallback = {
      [name](host: string, ...rest: unknown[]) {
        const done = rest.at(-1) as Callback;
        try {
          process.nextTick(done, null, answer(host));
        } catch (error) {
          process.nextTick(done, error);
        }
      },
    };
    const withPromise = { [name]: async (host: string) => answer(host) };
    for (const owner of [dns, dns.Resolver.prototype]) replace(owner, withCallback);
    for (const owner of [dns.promises, dns.promises.Resolver.prototype]) replace(owner, withPromise);
  }
}
