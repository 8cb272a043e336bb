/** The connections of `fetch`. Node.js keeps them in a global dispatcher, which it creates when it loads `fetch`. */
import { sourcesOfNode } from '../known-options.ts';

export interface Dispatcher {
  dispatch(options: object, handler: object): boolean;
}

/** Node.js uses the first of these properties, and older versions of the package undici use the second. */
export const DISPATCHER_PROPERTIES = [2, 1].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));

/** Undefined if `fetch` was not loaded. */
export function globalDispatcher(): Dispatcher | undefined {
  return DISPATCHER_PROPERTIES.map((name) => Reflect.get(globalThis, name) as Dispatcher | undefined).find(Boolean);
}

export function setGlobalDispatcher(dispatcher: Dispatcher): void {
  const before = globalDispatcher();
  for (const name of DISPATCHER_PROPERTIES) {
    const old = Reflect.get(globalThis, name) as Dispatcher | undefined;
    if (old === undefined) continue;
    // The second property has an adapter.
    Reflect.set(globalThis, name, old === before ? dispatcher : Reflect.construct(old.constructor, [dispatcher]));
  }
}

let agentOfNode: unknown;

/**
 * Node.js does not export its class, and the package undici has one with the same name. Each look at the sources of
 * Node.js takes 10 MB that are never freed.
 */
function isOfNode(Agent: { readonly name: string }): boolean {
  return Agent.name === 'Agent' && sourcesOfNode()['internal/deps/undici/undici']?.includes(String(Agent)) === true;
}

/** Gives `fetch` a dispatcher that was never used. Returns false if the program has installed one of another class. */
export function renewGlobalDispatcher(): boolean {
  const Agent = globalDispatcher()?.constructor;
  if (Agent === undefined) return true;
  if (Agent !== agentOfNode && !isOfNode(Agent)) return false;
  agentOfNode = Agent;
  setGlobalDispatcher(Reflect.construct(Agent, []));
  return true;
}
