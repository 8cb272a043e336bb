/**
 * Checks that the events of a reproduction fit the plan. Only replays of edited files need it, so it is loaded on
 * demand, with zod.
 */

import { triggerOf } from '../../nemesis/aiming/cue.ts';
import { nodesOf as affectedNodes } from '../../nemesis/decisions/decision.ts';
import type { Faults } from '../../nemesis/faults.ts';
import { type NemesisFamilies, resolveNemesis } from '../../nemesis/index.ts';
import { CLIENTS } from '../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { excerptOf, UserError } from '../core/errors.ts';
import { didYouMean } from '../core/input.ts';
import { nemesesOf } from '../definitions/names.ts';
import { clientProgramOf } from '../environments/launch/client-programs.ts';
import { services as maelstromServices } from '../environments/maelstrom/services.ts';
import { OBSERVER } from '../environments/sim/cluster.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { Reproduction, ScriptedFault, ScriptedOperation } from '../plan/reproduction/reproduction.ts';
import type { Targeted } from '../plan/test.ts';
import { NEMESIS } from '../runner/clients/open-client.ts';
import { nemesisNameOf } from '../runner/replay/script.ts';
import { forms, type Inputs } from '../workloads/forms.ts';
import { builtInWorkload } from '../workloads/index.ts';

/**
 * Checks that a reproduction can be followed: the workload has its operations, the nodes exist, and the nemeses
 * understand their faults. Otherwise a misspelt event would be ignored, and the verdict would be about a different run.
 * Throws UserError.
 */
export async function assertApplicable({ plan, target }: Targeted, file: string): Promise<void> {
  const { reproduction, workload } = plan;
  if (reproduction === undefined) return;
  const reject: Reject = (path, text) => {
    throw new UserError(`${file}: reproduction.${path}: ${text}`);
  };
  const { nodes, operations, messages, faults } = reproduction;
  checkNodes(nodes, plan, reject);
  checkTimes(reproduction, reject);
  const families = nemesesOf(target);
  // Operations of a user's own workload are not checked, because only its client knows them.
  const inputs = plan.protocol === undefined ? builtInWorkload(workload)?.inputs?.(forms) : undefined;
  for (const [i, operation] of operations.entries()) {
    const path = `operations[${i}]`;
    checkNode(nodes, operation.contact, (text) => reject(`${path}.contact`, text));
    if (inputs !== undefined)
      checkOperation(operation, workload, inputs, (field, text) => reject(`${path}.${field}`, text));
  }
  const endpoints = [...nodes, ...hostsOfHarness({ plan, target })];
  for (const [i, { from, to, cue }] of messages.entries()) {
    for (const end of cue ? [cue.from, cue.to] : [])
      checkNode(endpoints, end, (text) => reject(`messages[${i}].cue`, text));
    checkNode(endpoints, from, (text) => reject(`messages[${i}].from`, text));
    checkNode(endpoints, to, (text) => reject(`messages[${i}].to`, text));
  }
  for (const [i, fault] of faults.entries()) {
    await checkFault(fault, { nodes, families }, (field, text) => reject(`faults[${i}].${field}`, text));
  }
}

/** The hosts that exchange messages with the nodes, and that no fault affects. */
function hostsOfHarness({ plan, target }: Targeted): readonly string[] {
  if (plan.protocol !== undefined) return Object.keys(maelstromServices);
  const program = target.run({ bug: plan.bug ?? undefined, settings: plan.settings });
  return program.kind === 'service' ? [OBSERVER, ...Object.keys(program.outside ?? {})] : [];
}

type Reject = (path: string, text: string) => never;

function checkNodes(nodes: readonly NodeId[], plan: TestPlan, reject: Reject): void {
  const { services, protocol } = plan;
  if (nodes.length === 0) reject('nodes', 'expected at least one node');
  const numbered = protocol === undefined ? /^n[1-9]\d*$/ : /^n(?:0|[1-9]\d*)$/;
  const known = services?.flatMap((service) => service.nodes) ?? plan.nodeNames;
  for (const {
    name,
    nodes: [first = name],
  } of services ?? []) {
    if (!nodes.includes(first)) reject('nodes', `expected ${first}, because the target has the service ${name}`);
  }
  for (const [i, node] of nodes.entries()) {
    if (!(known?.includes(node) ?? numbered.test(node)))
      reject(`nodes[${i}]`, `expected the name of a node such as ${known?.[0] ?? 'n1'}, got ${excerptOf(node)}`);
    if (nodes.indexOf(node) !== i) reject(`nodes[${i}]`, `${node} is listed twice`);
  }
}

function checkTimes({ operations, faults, messages, untilMs, healAtMs = 0 }: Reproduction, reject: Reject): void {
  const checkTime = (path: string, ms: number): void => {
    if (ms > untilMs) reject(path, `${ms} ms is after the end of the run (untilMs: ${untilMs})`);
  };
  checkTime('healAtMs', healAtMs);
  for (const [i, { atMs }] of operations.entries()) checkTime(`operations[${i}].atMs`, atMs);
  for (const [i, { atMs }] of faults.entries()) checkTime(`faults[${i}].atMs`, atMs);
  for (const [i, { afterMs }] of messages.entries()) checkTime(`messages[${i}].afterMs`, afterMs);
}

/** Endpoints of clients, such as c0 for process 0. Faults can affect them, and that of the operator, too. */
const CLIENT = /^c\d+$/;

function checkNode(nodes: readonly NodeId[], name: string, reject: (text: string) => void): void {
  if (nodes.some((node) => name === node || name === clientProgramOf(node)) || CLIENT.test(name) || name === NEMESIS)
    return;
  reject(`unknown node ${name}; this run has ${nodes.join(', ')}`);
}

function checkOperation({ f, value }: ScriptedOperation, workload: string, inputs: Inputs, reject: Reject): void {
  const known = Object.keys(inputs);
  const schema = Object.hasOwn(inputs, f) ? inputs[f] : undefined;
  if (schema === undefined) {
    reject('f', `unknown operation ${f}${didYouMean(f, known)}; workload ${workload} has ${known.join(', ')}`);
  }
  const [issue] = schema.safeParse(value, { reportInput: true }).error?.issues ?? [];
  if (issue === undefined) return;
  const got = issue.code === 'unrecognized_keys' ? '' : `, got ${excerptOf(issue.input)}`;
  reject(['value', ...issue.path].join('.'), `${issue.message}${got}`);
}

/**
 * Checks a fault with a dry run: the nemesis carries out the decision on fake faults, which only check their arguments.
 */
async function checkFault(
  fault: ScriptedFault,
  { nodes, families }: { readonly nodes: readonly NodeId[]; readonly families: NemesisFamilies },
  reject: Reject,
): Promise<void> {
  const name = nemesisNameOf(fault);
  const nemesis = name === undefined ? undefined : resolveNemesis(name, families);
  if (name === undefined || nemesis === undefined) {
    reject('value.nemesis', `expected the name of a nemesis, got ${excerptOf(name)}; see harness list nemeses`);
  }
  const [family = name] = name.split(':', 1);
  // A fault of the target's own nemesis that has no duration is named after its nemesis.
  const known = [...['start', 'change', 'stop'].map((change) => `${change}-${family}`), family];
  if (!known.includes(fault.f)) {
    reject('f', `unknown fault ${fault.f}${didYouMean(fault.f, known)}; nemesis ${name} has ${known.join(', ')}`);
  }
  if (nemesis.needs.includes('access')) {
    // The code of a user's nemesis has side effects, so check only the nodes that it names.
    for (const node of affectedNodes(fault)) checkNode(nodes, node, (text) => reject('value', text));
    return;
  }
  try {
    const watched = triggerOf(nemesis, fault)?.filterOf(fault).node;
    if (watched !== undefined && !nodes.includes(watched))
      throw new Error(`unknown node ${watched}; this run has ${nodes.join(', ')}`);
    await nemesis.invoke(dryRunFaults(nodes) as Faults, fault);
  } catch (cause) {
    reject('value', cause instanceof Error ? cause.message : String(cause));
  }
}

/** Faults that do nothing except check the names of nodes and the size of numbers. */
function dryRunFaults(nodes: readonly NodeId[]): Required<Omit<Faults, 'access' | 'event'>> {
  const checkEndpoint = (node: NodeId): void =>
    checkNode(nodes, node, (text) => {
      throw new Error(text);
    });
  const accept =
    <T>(outcome: T) =>
    async (node: NodeId, ...amounts: readonly (number | boolean)[]): Promise<T> => {
      checkEndpoint(node);
      checkAmounts(amounts);
      return outcome;
    };
  return {
    network: {
      setLinks: async (_layer, links) => {
        for (const { from, to } of links) {
          checkEndpoint(from);
          checkEndpoint(to);
        }
        return { touched: 0 };
      },
    },
    process: { kill: accept(true), terminate: accept(undefined), start: accept(true) },
    pause: { pause: accept(true), resume: accept(0) },
    clock: { bump: accept(undefined), drift: accept(undefined), strobe: accept(undefined), reset: accept(undefined) },
    disk: {
      powerFailure: (node) => accept({ writes: 0, bytes: 0 })(node),
      loseFsync: accept(0),
      loseUnsynced: accept(0),
      tearUnsynced: accept(0),
      slowSync: accept(0),
      hang: accept(0),
      failSync: accept(0),
      full: accept(0),
    },
    file: { corrupt: (node) => accept('')(node), ended: async () => [] },
    version: { install: (node) => accept(true)(node) },
    timing: {
      async setScale(_layer, scale) {
        checkAmounts([scale?.latencyMs ?? 0, scale?.syncMs ?? 0]);
        return 0;
      },
      aim: async () => ({ once: {}, twice: {} }),
      async setLateness(_layer, lateness) {
        checkAmounts([lateness?.maxMs ?? 0]);
        return { once: {}, twice: {} };
      },
    },
    outside: {
      async set(_layer, fault) {
        checkAmounts([fault?.delayMs ?? 0]);
        return 0;
      },
    },
    connection: {
      async set(_layer, fault) {
        for (const end of [...(fault?.callers ?? []), ...(fault?.nodes ?? [])]) if (end !== CLIENTS) checkEndpoint(end);
        checkAmounts([fault?.skip ?? 0, fault?.times ?? 0]);
        return [];
      },
    },
    twins: {
      async split(node, peersOfCopy) {
        for (const one of [node, ...peersOfCopy]) checkEndpoint(one);
      },
    },
  };
}

function checkAmounts(amounts: readonly (number | boolean)[]): void {
  const wrong = amounts.find((amount) => Math.abs(Number(amount)) > MAX_AMOUNT);
  if (wrong !== undefined) throw new Error(`expected a number up to ${MAX_AMOUNT}, got ${wrong}`);
}

/** Limit for milliseconds and parts per million. With larger values, nanoseconds would no longer be exact. */
const MAX_AMOUNT = 1e9;
