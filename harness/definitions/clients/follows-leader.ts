/** The field `followsLeader`: what it needs, and the leader for `setup`. runner/clients/leader-clients.ts moves the clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Inquiry, Service } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import { RUN_OPTIONS } from '../../core/options.ts';
import { contactsIn, serviceNamed } from '../../placeholders/named-services.ts';
import type { Problem } from '../fields/problems.ts';

const POLL_MS = 100;

export function* leaderProblems(definition: AnyDefinition): Generator<Problem> {
  if (!definition.followsLeader) return;
  const [path, text] = [['followsLeader'], 'nothing says which node leads: add status'];
  if ((definition.services ?? definition.status) === undefined) yield { path, text };
  for (const node of contactsIn(definition) ?? []) {
    const [name, fields] = serviceNamed(definition, node) ?? [];
    if (fields === undefined || (fields.use === undefined && fields.status !== undefined)) continue;
    yield { path, text: `${text} to the service ${name}, or leave that service out of contacts` };
  }
}

export function withSetupAtLeader(definition: AnyDefinition, system: Service): Service {
  if (!definition.followsLeader || system.setup === undefined) return system;
  return {
    ...system,
    setup: async (inquiry) => system.setup?.({ ...inquiry, leader: await awaitLeader(definition, system, inquiry) }),
  };
}

async function awaitLeader(definition: AnyDefinition, system: Service, inquiry: Inquiry): Promise<NodeId> {
  const { recovery = RUN_OPTIONS.recoverySeconds.fallback } = definition;
  const nodes = inquiry.nodes.filter((node) => contactsIn(definition)?.includes(node) ?? true);
  for (const limitMs = performance.now() + recovery * 1_000; performance.now() < limitMs; await sleep(POLL_MS)) {
    const statuses = await Promise.all(nodes.map((node) => system.status?.(inquiry, node)));
    const leader = nodes.find((_, i) => statuses[i]?.primary);
    if (leader !== undefined) return leader;
  }
  throw new StartFailure(
    `the function setup needs a leader, but no node said that it leads within ${recovery} s: check status, or raise recovery in the target`,
  );
}
