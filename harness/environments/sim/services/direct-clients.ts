/**
 * Runs clients and checks that only send HTTP requests in the thread of the simulation. They get endpoints that use the TCP
 * of their simulated host. All code of users, and all that needs a socket of Node.js, is left to `clients.ts`.
 */
import type { SimulatedEndpoint } from '../../../../targets/exchange.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Addresses, AnyClient, Service } from '../../../../targets/target.ts';
import type { ClientOpening } from '../../environment.ts';
import { isReadyAlone, readinessOf } from '../../launch/readiness.ts';
import { INQUIRY_TIMEOUT_MS } from '../../launch/supervisor.ts';
import type { ProcessHost } from '../os/process-host.ts';
import type { SimulatedClients } from './clients.ts';
import { HttpSession } from './http-session.ts';
import type { HostAddresses } from './service.ts';

export type NodeChecks = Pick<SimulatedClients, 'complaint' | 'isReadyAlone' | 'readiness' | 'status'>;

interface DirectOptions {
  readonly service: Service;
  readonly nodes: readonly NodeId[];
  readonly addresses: HostAddresses;
  readonly host: ProcessHost;
}

/** For a service with `checksOverHttp`. */
export function directChecks(options: DirectOptions): NodeChecks {
  const { service, nodes } = options;
  const inquiry = { ...addressesOver(sessionOf(options, ''), options), timeoutMs: INQUIRY_TIMEOUT_MS };
  const ofFounders = { ...inquiry, nodes: service.founders?.(nodes) ?? nodes };
  return {
    async complaint() {
      if (await service.ready(ofFounders)) return undefined;
      return (await service.complaint?.(ofFounders)) ?? 'it gives no reason';
    },
    isReadyAlone: (node) => isReadyAlone(service, inquiry, node),
    readiness: (members) => readinessOf(service, inquiry, members),
    status: async (node) => service.status?.(inquiry, node),
  };
}

/** Opens the client in the thread only if an operation needs it there. */
export function openClient(options: DirectOptions, opening: ClientOpening, thread: SimulatedClients): AnyClient {
  const [{ service, nodes, host }, { node, timeoutMs }] = [options, opening];
  const { clock, timers, random } = host.incarnation.runtime;
  const session = sessionOf(options, node);
  const endpoints = { ...addressesOver(session, options), clock, timers, random };
  const direct =
    service.httpClient?.({
      node,
      nodes,
      timeoutMs,
      route: (_from, to, port) => ({ host: options.addresses.of(to), port }),
      send: (request) => session.exchange(request),
      wallMs: () => clock.wall(),
    }) ?? service.clientOverHttp?.open({ ...opening, endpoints });
  if (direct === undefined) return thread.open(host, opening);
  let inThread: AnyClient | undefined;
  let last = direct;
  return {
    invoke(invocation) {
      if (service.clientOverHttp?.except.includes(invocation.f)) {
        inThread ??= thread.open(host, opening);
        last = inThread;
      } else last = direct;
      return last.invoke(invocation);
    },
    get answeredBy() {
      return last.answeredBy;
    },
    close() {
      session.close();
      return inThread?.close();
    },
  };
}

const sessionOf = ({ host, addresses }: DirectOptions, node: NodeId): HttpSession =>
  new HttpSession(host, node, (address) => addresses.find(address));

function addressesOver(session: HttpSession, { nodes, addresses }: DirectOptions): Addresses {
  const listen = (node: NodeId, port: number): SimulatedEndpoint => ({
    host: addresses.of(node),
    port,
    exchange: (request) => session.exchange(request),
    probe: (times) => session.probe(node, port, times),
  });
  return { nodes, listen, route: (_from, to, port) => listen(to, port) };
}
