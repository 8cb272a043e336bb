/**
 * Replaces the native part of `node:dns`. It knows only the hosts of the cluster, which have IPv4 addresses. Every answer
 * takes time.
 */
import dns from 'node:dns';
import net from 'node:net';
import { promisify } from 'node:util';
import { LOOPBACK } from '../../os/bindings.ts';
import { errorNumber, type Hosts } from './addresses.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

/** The result of `getaddrinfo` for a name that does not exist (UV_EAI_NONAME). */
const NO_NAME = -3008;
const TTL_SECONDS = 600;

interface Request {
  oncomplete(error: number | string, ...values: unknown[]): void;
}

const binding = internalBinding<{ readonly ChannelWrap: { readonly prototype: object } }>('cares_wrap');

export function replaceLookups(kernel: ProcessKernel, hosts: Hosts): void {
  const later = (callback: () => void): void => kernel.pending.callLater(callback, []);
  replace(binding, {
    getaddrinfo(request: Request, name: string, family: number, hints: number) {
      const found = hosts.addressOf(name) ?? numericAddress(name);
      if (found === undefined) kernel.emit('unknownHost', name);
      const address = addressOf(found, family, hints);
      later(() => (address === undefined ? request.oncomplete(NO_NAME) : request.oncomplete(0, [address])));
      return 0;
    },
  });
  // The module of the promises has taken the native function already.
  replace(dns.promises, { lookup: promisify(dns.lookup) });
  replaceQueries(kernel, hosts, later);
}

/** The C library reads a name such as `127.1` as an address. */
function numericAddress(name: string): string | undefined {
  if (!/^\d+(?:\.\d+){0,2}$/.test(name) || !URL.canParse(`http://${name}`)) return undefined;
  return new URL(`http://${name}`).hostname;
}

function addressOf(ipv4: string | undefined, family: number, hints: number): string | undefined {
  if (ipv4 === undefined || family !== 6) return ipv4;
  if (ipv4 === LOOPBACK) return '::1';
  return (hints & dns.V4MAPPED) === 0 ? undefined : `::ffff:${ipv4}`;
}

/** `dns.resolve` and its relatives. Their name server always answers, so the options `timeout` and `tries` do not matter. */
function replaceQueries(kernel: ProcessKernel, hosts: Hosts, later: (callback: () => void) => void): void {
  const { prototype } = binding.ChannelWrap;
  const pending = new Map<Request, object>();
  let withOwnServers = new WeakSet<object>();
  kernel.onReset(() => {
    pending.clear();
    withOwnServers = new WeakSet();
  });
  const answerTo = (query: string, name: string): Parameters<Request['oncomplete']> => {
    const found = query === 'getHostByAddr' ? hosts.nameOf(name) : hosts.addressOf(name);
    if (found === undefined && query !== 'getHostByAddr') kernel.emit('unknownHost', name);
    if (found === undefined) return ['ENOTFOUND'];
    if (query === 'queryA') return [0, [found], [TTL_SECONDS]];
    if (query === 'queryAny') return [0, [{ address: found, ttl: TTL_SECONDS, type: 'A' }]];
    return query === 'getHostByAddr' ? [0, [found]] : ['ENODATA'];
  };
  for (const query of Object.getOwnPropertyNames(prototype).filter((name) => /^query|^getHostByAddr$/.test(name))) {
    replace(prototype, {
      [query](this: object, request: Request, name: string) {
        if (withOwnServers.has(this)) refuseCall(kernel, 'dns.setServers');
        if (query === 'getHostByAddr' && net.isIP(name) === 0) return errorNumber('EINVAL');
        pending.set(request, this);
        later(() => pending.delete(request) && request.oncomplete(...answerTo(query, name)));
        return 0;
      },
    });
  }
  const setServers = Reflect.get(prototype, 'setServers') as (servers: unknown) => number;
  replace(prototype, {
    setServers(this: object, servers: unknown) {
      withOwnServers.add(this);
      return setServers.call(this, servers);
    },
    cancel(this: object) {
      for (const [request, channel] of pending) {
        if (channel === this && pending.delete(request)) kernel.setImmediate(() => request.oncomplete('ECANCELLED'));
      }
    },
  });
}
