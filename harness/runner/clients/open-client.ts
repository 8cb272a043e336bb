/** Opens the client of a process, and gives nemeses and node processes access to the target. */

import type { Invocation } from '../../../histories/op.ts';
import type { AccessFaults } from '../../../nemesis/faults.ts';
import type { Inspector } from '../../../targets/api-definition.ts';
import type { Endpoints, NodeId, Runtime } from '../../../targets/runtime.ts';
import { type AnyClient, isService, type Target } from '../../../targets/target.ts';
import { ClientMistake } from '../../core/errors.ts';
import { type Json, type JsonObject, objectOf } from '../../core/json.ts';
import { interned, memoized } from '../../core/memoized.ts';
import { workloadNamed } from '../../definitions/names.ts';
import type { ClientHostParts, Cluster, Isolation, ProgramOrigin } from '../../environments/environment.ts';
import { clientProgramOf } from '../../environments/launch/client-programs.ts';
import { longestRttMs, nearestFirst, zoneOf, zonesOf } from '../../environments/zones.ts';
import { repeatsOnlyBySeed } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import type { Companion, RecipeHost } from '../../workloads/workload.ts';
import { contactOf, homeOf } from './contacts.ts';
import type { LeaderClients, ProcessClient } from './leader-clients.ts';

interface ClientContext {
  readonly test: Test;
  readonly cluster: Cluster;
  /** Set if the target has `followsLeader`. */
  readonly atLeader?: LeaderClients | undefined;
  readonly companion?: Companion | undefined;
  /** Told which node an operation has reached, before its end is recorded. */
  noteServer?(process: number, node: NodeId): void;
}

interface ClientChoice {
  readonly timeoutSeconds: number;
  /** The node of the client, if it is not the one that the plan gives to its process. */
  readonly movedTo?: NodeId | undefined;
}

/**
 * Opens a client whose endpoint is named after its process, such as `c0`. Closing it removes the endpoint from the
 * cluster, so nemeses no longer pause it.
 */
export function openClient(context: ClientContext, process: number, choice: ClientChoice): ProcessClient {
  if (context.atLeader === undefined) return openAtNode(context, process, choice);
  const { timeoutSeconds, movedTo } = choice;
  return context.atLeader.open({
    contact: movedTo ?? contactOf(context.test, process),
    timeoutSeconds,
    openAt: (leader) => openAtNode(context, process, { timeoutSeconds, movedTo: leader }),
  });
}

const clientName = memoized((process: number) => interned(`c${process}`));

function openAtNode(
  { test, cluster, atLeader, companion, noteServer }: ClientContext,
  process: number,
  { timeoutSeconds, movedTo }: ClientChoice,
): AnyClient {
  const { plan, target, workload } = test;
  const { settings } = plan;
  const { recipe } = workload;
  const name = clientName(process);
  const opening = {
    node: movedTo ?? contactOf(test, process),
    timeoutMs: recipe?.timeoutMs(settings) ?? timeoutSeconds * 1000,
    model: (recipe === undefined ? workload : workloadNamed(recipe.on)).model,
  };
  const machine = cluster.clientPrograms === undefined ? name : clientProgramOf(opening.node);
  const client =
    cluster.clientPrograms?.open(opening) ??
    cluster.openClient?.(name, opening) ??
    target.open({
      settings,
      ...opening,
      ...(isService(target)
        ? { endpoints: endpointsOf(cluster, name) }
        : { runtime: runtimeOf({ test, cluster }, process, opening.node) }),
      bug: plan.bug ?? undefined,
      longestRttMs: longestRttMs(plan),
      zones: zonesOf(plan, cluster.nodes),
    });
  // The connections of a service's client cannot be paused. So a paused client begins and ends no operation.
  const host = isService(target) && cluster.openClient === undefined ? cluster.hostOf(machine) : undefined;
  const isolated: AnyClient = {
    async invoke(invocation) {
      await host?.resumed?.();
      try {
        return await (companion?.invoke(client, invocation) ?? invokeIsolated(cluster.isolation, client, invocation));
      } finally {
        const server = client.answeredBy ?? (atLeader && opening.node);
        if (server) noteServer?.(process, server);
        await host?.resumed?.();
      }
    },
    close: () => client.close(),
  };
  const user = recipe?.open(isolated, recipeHostOf(test, cluster.hostOf(machine), name)) ?? isolated;
  const namesAnyNode = isService(target) && (cluster.openClient === undefined || repeatsOnlyBySeed(plan));
  return {
    invoke: (invocation) => user.invoke(invocation),
    get answeredBy() {
      // Shrinking by a script reads the node of a client as its contact, so another one is left out. The messages show it.
      return namesAnyNode || client.answeredBy === opening.node ? client.answeredBy : movedTo;
    },
    close() {
      const closing = user.close();
      cluster.release(name);
      return closing;
    },
  };
}

/** With zones, the client is in the zone of its home node, and tries the nodes there before all others. */
function runtimeOf({ test, cluster }: ClientContext, process: number, contact: NodeId): Runtime {
  const zones = zonesOf(test.plan, cluster.nodes);
  if (zones === undefined) return cluster.client(clientName(process), contact);
  const home = homeOf(test, process);
  const runtime = cluster.client(clientName(process), zoneOf(zones, home)?.nodes.includes(contact) ? contact : home);
  return { ...runtime, peers: nearestFirst(cluster.nodes, cluster.nodes.indexOf(contact), zones) };
}

/** The addresses of the nodes, and the clock and timers of the client, which faults can change. */
function endpointsOf(cluster: Cluster, client: NodeId): Endpoints | undefined {
  const endpoints = cluster.endpoints?.(client);
  if (endpoints === undefined) return undefined;
  const { clock, timers } = cluster.hostOf(client);
  return { ...endpoints, clock, timers };
}

function recipeHostOf({ plan }: Test, { clock, timers, random, reached }: ClientHostParts, client: NodeId): RecipeHost {
  const { settings, bug } = plan;
  return { self: client, clock, timers, random, ...(reached && { reached }), settings, bug: bug ?? undefined };
}

/** Fields of an operation's value that name the object it works on. */
const KEY_FIELDS = ['key', 'resource'];

/**
 * Adds the run's prefix to keys before they reach a shared cluster, and removes it from the output. The history has the
 * keys of the workload.
 */
async function invokeIsolated(
  isolation: Isolation | undefined,
  client: AnyClient,
  invocation: Invocation,
): Promise<Json> {
  if (isolation === undefined) return client.invoke(invocation);
  const { f, value } = invocation;
  const keys = keysIn(value);
  if (Object.keys(keys).length === 0) {
    if (isolation.hasSetup) return client.invoke(invocation);
    throw new ClientMistake(
      `the operation ${f} has no key, and an existing cluster may hold values of earlier runs: add a function setup to the target that removes them`,
    );
  }
  const prefixed = Object.fromEntries(
    Object.entries(keys).map(([name, text]) => [name, `${isolation.keyPrefix}${String(text)}`]),
  );
  const output = await client.invoke({ f, value: { ...objectOf(value), ...prefixed } });
  return { ...objectOf(output), ...keys };
}

export const keysIn = (value: Json): JsonObject =>
  Object.fromEntries(Object.entries(objectOf(value)).filter(([name]) => KEY_FIELDS.includes(name)));

/** The endpoint name of nemeses that talk to nodes. */
export const NEMESIS = 'nemesis';

/**
 * The access of nemeses to the nodes. The endpoint is opened at its first use, because it would count as a client of
 * the cluster.
 */
export function nodeAccess(cluster: Cluster, { plan, target }: Test): AccessFaults {
  let runtime: Runtime | undefined;
  return {
    settings: plan.settings,
    ...(isService(target) ? { endpoints: cluster.endpoints?.(NEMESIS), simulated: cluster.simulatedAccess } : {}),
    membership: cluster.membership,
    get runtime() {
      if (isService(target)) return undefined;
      runtime ??= cluster.client(NEMESIS);
      return runtime;
    },
    run: (node, command) =>
      cluster.run?.(node, command) ?? Promise.reject(new Error('a simulated node runs no commands')),
  };
}

const INSPECTOR_TIMEOUT_MS = 5_000;

/** Reads the databases and the API of a service, from the endpoint of the nemeses. */
export function openInspector(cluster: Cluster, { plan, target }: Test): Inspector {
  if (cluster.inspector !== undefined) return cluster.inspector;
  const program = target.run({ settings: plan.settings });
  const endpoints = cluster.endpoints?.(NEMESIS);
  if (program.kind !== 'service' || program.inspector === undefined || endpoints === undefined) {
    throw new Error(`${target.name} has no databases and no API that can be read`);
  }
  return program.inspector({ ...endpoints, timeoutMs: INSPECTOR_TIMEOUT_MS });
}

/** Tells processes where to load the target: a module of this package, or the user's file. */
export function programOrigin(
  { name, location, data }: Target,
  options: Pick<ProgramOrigin, 'bug' | 'settings' | 'zones'>,
): ProgramOrigin {
  if (data !== undefined) return { definition: data, name, ...options };
  const where = location === undefined ? { module: `targets/${name}/index` } : { file: location };
  return { ...where, name, ...options };
}
