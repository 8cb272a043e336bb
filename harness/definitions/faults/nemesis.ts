/**
 * Turns the `nemeses` of a definition into nemeses with the same interface as the built-in ones. Nodes are chosen as
 * for `kill`. If a function of the definition throws, the fault does not count: the error is recorded in the history,
 * and the run continues.
 */

import { actOnAll, bySpec, drawVictims, type NodeSpec, nodeSpecShapes } from '../../../nemesis/aiming/victims.ts';
import { inTurns, isStop, nodesOf } from '../../../nemesis/decisions/decision.ts';
import type { AccessFaults } from '../../../nemesis/faults.ts';
import type { ClusterView, FaultOutcome, Nemesis, NemesisFamily } from '../../../nemesis/nemesis.ts';
import { type OperatorAction, operatorFamily } from '../../../nemesis/operations/operator.ts';
import { upgrade, upgradeTo } from '../../../nemesis/operations/upgrade.ts';
import { traitorFamily } from '../../../nemesis/processes/traitor.ts';
import type {
  AnyDefinition,
  CommandLine,
  NemesisContext,
  NemesisDefinition,
  OperatorContext,
  OperatorDefinition,
  TraitorDefinition,
} from '../../../targets/definition.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Json } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import { sessionOf } from '../../environments/launch/contexts.ts';
import { wordsOf } from '../../placeholders/placeholders.ts';
import { textOf, type UserCode } from '../user-code/user-code.ts';
import { operatorIn } from '../wrapper/operator.ts';

/** The timeout of each request that a nemesis sends. */
const TIMEOUT_MS = 5_000;

export function nemesesOf(
  definition: AnyDefinition,
  code: UserCode | undefined,
): { readonly [name: string]: NemesisFamily } {
  const defined = Object.entries(definition.nemeses ?? {}).map(([name, nemesis]) => {
    return [name, familyOf(name, { nemesis, definition, code })] as const;
  });
  const operator = operatorIn(definition);
  return {
    ...Object.fromEntries(defined),
    ...(definition.upgrade ? { upgrade } : definition.local?.requires && { upgrade: upgradeTo }),
    ...(operator && { operator: operatorOf(operator, definition, code) }),
    ...(definition.start && { traitor: traitorOf(definition.traitor, definition, code) }),
  };
}

function traitorOf(
  traitor: TraitorDefinition | undefined,
  definition: AnyDefinition,
  code: UserCode | undefined,
): NemesisFamily {
  return traitorFamily(traitor?.conducts ?? {}, async (access, node, conduct) => {
    const work = async (): Promise<unknown> => traitor?.turn(contextOf(definition, access, node), conduct);
    return code === undefined ? work() : code.call('traitor', work);
  });
}

function operatorOf(
  operator: OperatorDefinition,
  definition: AnyDefinition,
  code: UserCode | undefined,
): NemesisFamily<'access'> {
  const supported: readonly [OperatorAction, unknown][] = [
    ['change-members', operator.changeMembers],
    ['transfer', operator.transfer],
    ['snapshot', operator.snapshot],
  ];
  const actions = supported.flatMap(([action, act]) => (act === undefined ? [] : [action]));
  return operatorFamily(actions, async (access, action, nodes) => {
    const [node] = nodes;
    if (node === undefined) throw new Error(`${action} needs a node`);
    // A node whose request to leave had no answer may leave at any later time. So it has to leave for certain before it
    // can be a member again.
    const leaving = access.membership?.leaving ?? [];
    const staying = nodes.filter((one) => !leaving.includes(one));
    if (staying.length === 0) throw new Error(`${nodes.join(' and ')} may still leave the cluster`);
    const work = async (): Promise<unknown> => {
      const context = contextOf(definition, access, node);
      if (action === 'change-members') return operator.changeMembers?.(operatorContext(context, access), staying);
      return action === 'transfer' ? operator.transfer?.(context) : operator.snapshot?.(context);
    };
    const isDone = (await (code === undefined ? work() : code.call('operator', work))) === true;
    return isDone && staying.length === nodes.length;
  });
}

function operatorContext(context: NemesisContext, { membership }: AccessFaults): OperatorContext {
  return Object.assign(context, {
    leaving: membership?.leaving,
    async leave(node: NodeId, request: () => unknown = () => undefined) {
      if (membership === undefined) throw new Error('this environment cannot start a node again without its data');
      await membership.leave(node, request);
    },
    // Without `leave`, all nodes are in the cluster.
    async join(node: NodeId, members: readonly NodeId[]) {
      await membership?.join(node, members);
    },
  });
}

/** A nemesis of a definition, with what its functions need. */
interface DefinedNemesis {
  readonly nemesis: NemesisDefinition;
  readonly definition: AnyDefinition;
  readonly code: UserCode | undefined;
}

function familyOf(name: string, defined: DefinedNemesis): NemesisFamily<'access'> {
  return {
    summary: defined.nemesis.summary ?? `a fault that ${defined.definition.name} defines`,
    needs: ['access'],
    shapes: nodeSpecShapes,
    of: bySpec(name, (fullName, spec) => nemesisOf(fullName, defined, spec)),
  };
}

function nemesisOf(name: string, defined: DefinedNemesis, fixed: NodeSpec | undefined): Nemesis<'access'> {
  const [family = name] = name.split(':');
  const lasts = defined.nemesis.heal !== undefined;
  const draw = (view: ClusterView, random: Random) => {
    const running = view.up.filter((node) => !view.paused.includes(node));
    return { nodes: drawVictims(lasts ? fixed : (fixed ?? 'one'), view, running, random) };
  };
  return {
    name,
    summary: defined.nemesis.summary ?? family,
    needs: ['access'],
    bites: 'nodes hit',
    next: lasts
      ? inTurns(name, draw)
      : (view, _previous, random) => ({ f: family, value: { nemesis: name, ...draw(view, random) } }),
    invoke({ access }, op) {
      if (access.simulated !== undefined) return access.simulated.invokeNemesis(name, op);
      return isStop(op) ? healed(nodesOf(op), defined, access) : hit(nodesOf(op), defined, access);
    },
    heal: ({ access }, nodes) => access.simulated?.healNemesis(name, nodes) ?? healed(nodes, defined, access),
  };
}

async function hit(nodes: readonly NodeId[], defined: DefinedNemesis, access: AccessFaults): Promise<FaultOutcome> {
  const results = await actOnAll(nodes, (node) => tryOn(node, defined, access, 'invoke'));
  return { bites: results.filter((result) => !('error' in result)).length, detail: results };
}

async function healed(nodes: readonly NodeId[], defined: DefinedNemesis, access: AccessFaults): Promise<FaultOutcome> {
  if (defined.nemesis.heal === undefined) return { bites: 0 };
  return { bites: 0, detail: await actOnAll(nodes, (node) => tryOn(node, defined, access, 'heal')) };
}

type NodeResult = { readonly node: NodeId } & ({ readonly result?: Json } | { readonly error: string });

async function tryOn(
  node: NodeId,
  { nemesis, definition, code }: DefinedNemesis,
  access: AccessFaults,
  what: 'invoke' | 'heal',
): Promise<NodeResult> {
  const work = () => nemesis[what]?.(contextOf(definition, access, node));
  try {
    const result = await (code === undefined ? work() : code.call('nemeses', work));
    return isJson(result) ? { node, result } : { node };
  } catch (error) {
    const where = code === undefined ? '' : `${code.whereOf(error, 'nemeses')}: `;
    return { node, error: `${where}${textOf(error)}` };
  }
}

function contextOf(definition: AnyDefinition, access: AccessFaults, node: NodeId): NemesisContext {
  const { settings, runtime, endpoints } = access;
  const session = sessionOf(definition, { node, runtime, endpoints, settings, timeoutMs: TIMEOUT_MS });
  return Object.assign(session, { run: (command: CommandLine) => access.run(node, wordsOf(command)) });
}

/** Only results that JSON can express are recorded; others are omitted. */
function isJson(value: unknown): value is Json {
  if (value === null || ['string', 'number', 'boolean'].includes(typeof value)) return true;
  if (Array.isArray(value)) return value.every(isJson);
  if (typeof value !== 'object') return false;
  return Object.getPrototypeOf(value) === Object.prototype && Object.values(value).every(isJson);
}
