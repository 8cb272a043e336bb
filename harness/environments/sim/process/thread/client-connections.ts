/**
 * Gives each client its own connections. Clients share a thread here, and `node:http` and `fetch` share open
 * connections within a thread. A client that is cut off must not use the connection of another one.
 */
import http from 'node:http';
import { type Dispatcher, globalDispatcher, setGlobalDispatcher } from './fetch-connections.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';

export function separateConnections(kernel: ProcessKernel): void {
  const { currentClient } = kernel;
  const { getName } = http.Agent.prototype;
  replace(http.Agent.prototype, {
    getName(this: http.Agent, options?: http.RequestOptions) {
      return `${getName.call(this, options as never)}:${currentClient()}`;
    },
  });
  const { fetch } = globalThis;
  let shared: Dispatcher | undefined;
  kernel.onReset(() => {
    if (shared !== undefined) setGlobalDispatcher(shared);
    shared = undefined;
  });
  replace(globalThis, {
    fetch(...parameters: Parameters<typeof fetch>) {
      shared ??= separateDispatchers(currentClient);
      return fetch(...parameters);
    },
  });
}

/** Returns the dispatcher that it has replaced. */
function separateDispatchers(currentClient: () => string): Dispatcher | undefined {
  // Any of its classes loads the implementation of `fetch`, which creates the shared dispatcher.
  void globalThis.Headers;
  const shared = globalDispatcher();
  const Agent = shared?.constructor as new () => Dispatcher;
  const agents = new Map<string, Dispatcher>();
  const agentOf = (client: string): Dispatcher => {
    let agent = agents.get(client);
    if (agent === undefined) {
      agent = new Agent();
      agents.set(client, agent);
    }
    return agent;
  };
  setGlobalDispatcher({ dispatch: (options, handler) => agentOf(currentClient()).dispatch(options, handler) });
  return shared;
}
