/**
 * What an operator does to a running cluster: adds, removes and replaces members, hands leadership over, and takes
 * snapshots. These are no faults, but they are where many clusters fail, above all when faults happen at the same time.
 * A target defines how each one is done.
 */
import type { Random } from '../../harness/core/random.ts';
import { sleep } from '../../harness/core/sleep.ts';
import { joinNames } from '../../harness/core/wording.ts';
import { fieldsIn } from '../../histories/faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { drawVictims, type NodeSpec, parseNodeSpec } from '../aiming/victims.ts';
import { nodesOf, textOf } from '../decisions/decision.ts';
import type { AccessFaults, Membership } from '../faults.ts';
import type { ClusterView, FaultOp, Nemesis, NemesisFamily } from '../nemesis.ts';
import type { Traits } from '../traits.ts';
import { type ChangeReport, MemberChanges } from './member-changes.ts';
import { requestsOf } from './requests.ts';

/**
 * `change-members`: the cluster gets exactly these members. `transfer`: this node becomes the leader. `snapshot`: this
 * node takes a snapshot.
 */
export type OperatorAction = 'change-members' | 'transfer' | 'snapshot';

/**
 * Begins an action. Resolves with true if there is nothing to do, because the cluster has these members already. Rejects
 * if the cluster refuses the action or does not answer.
 */
export type Operate = (access: AccessFaults, action: OperatorAction, nodes: readonly NodeId[]) => Promise<boolean>;

interface Task {
  readonly action: OperatorAction;
  readonly summary: string;
  /** Returns the nodes of the action, or undefined if the cluster leaves nothing to do. */
  draw(cluster: ClusterMembers, random: Random): readonly NodeId[] | undefined;
}

interface ClusterMembers {
  readonly members: readonly NodeId[];
  /** Nodes that are no members. */
  readonly others: readonly NodeId[];
  readonly primaries: readonly NodeId[];
  /** The member that the shape names. */
  readonly aim?: NodeId | undefined;
}

/** The smallest cluster that is left. With one member, nothing could fail any more. */
const FEWEST_MEMBERS = 2;

const TASKS = {
  add: {
    action: 'change-members',
    summary: 'adds a node that is no member',
    draw: ({ members, others }, random) => (others.length === 0 ? undefined : [...members, random.pick(others)]),
  },
  remove: {
    action: 'change-members',
    summary: 'removes a member',
    draw: ({ members, aim }, random) => {
      if (members.length <= FEWEST_MEMBERS) return undefined;
      const removed = aim ?? random.pick(members);
      return members.filter((node) => node !== removed);
    },
  },
  replace: {
    action: 'change-members',
    summary: 'replaces a member by a node that is none',
    draw: ({ members, others, aim }, random) => {
      if (others.length === 0) return undefined;
      const removed = aim ?? random.pick(members);
      return [...members.filter((node) => node !== removed), random.pick(others)];
    },
  },
  exchange: {
    action: 'change-members',
    summary: 'replaces several members at once',
    draw: ({ members, others }, random) => {
      if (others.length < 2) return undefined;
      const joining = random.sample(others, random.between(2, Math.min(others.length, members.length)));
      return [...random.sample(members, members.length - joining.length), ...joining];
    },
  },
  transfer: {
    action: 'transfer',
    summary: 'hands leadership over to another member',
    draw: ({ members, primaries, aim }, random) => {
      const followers = members.filter((node) => !primaries.includes(node));
      return followers.length === 0 ? undefined : [aim ?? random.pick(followers)];
    },
  },
  snapshot: {
    action: 'snapshot',
    summary: 'takes a snapshot of a member',
    draw: ({ members, aim }, random) => [aim ?? random.pick(members)],
  },
} as const satisfies Record<string, Task>;
type TaskName = keyof typeof TASKS;

export const OPERATOR = 'operator';

const summary = 'adds, removes and replaces members, hands leadership over, and takes snapshots';

export const operatorTraits: Traits = {
  describe(op) {
    const [task, nodes] = [textOf(op, 'task'), joinNames(nodesOf(op))];
    if (task === 'transfer') return { text: `an operator asks ${nodes} to lead` };
    if (task === 'snapshot') return { text: `an operator takes a snapshot of ${nodes}` };
    return {
      text: nodesOf(op).length === 0 ? 'an operator finds nothing to do' : `an operator wants the members ${nodes}`,
    };
  },
};

/** Returns the nemesis `operator` of a target that supports these actions. */
export function operatorFamily(supported: readonly OperatorAction[], operate: Operate): NemesisFamily<'access'> {
  const names = (Object.keys(TASKS) as TaskName[]).filter((name) => supported.includes(TASKS[name].action));
  return {
    summary,
    needs: ['access'],
    shapes: Object.fromEntries(names.map((name) => [name, TASKS[name].summary])),
    of(shape, services) {
      if (shape === undefined) return operator('operator', names, operate);
      const [task, member, ...more] = shape.split('+');
      const name = names.find((known) => known === task);
      if (member === undefined) return name && operator(`operator:${name}`, [name], operate);
      const spec =
        more.length > 0 || name === 'add' || name === 'exchange' ? undefined : parseNodeSpec(member, services);
      return name && Array.isArray(spec) ? operator(`operator:${shape}`, [name], operate, spec) : undefined;
    },
  };
}

function operator(name: string, tasks: readonly TaskName[], operate: Operate, spec?: NodeSpec): Nemesis<'access'> {
  const changesMembers = tasks.some((task) => TASKS[task].action === 'change-members');
  return {
    name,
    summary,
    needs: ['access'],
    bites: 'requests accepted',
    isRequest: true,
    request(task, node, view) {
      const { members, primaries } = membershipIn(view);
      const isPossible = members.includes(node) && !(task === 'transfer' && primaries.includes(node));
      if (spec !== undefined || !tasks.includes(task) || !isPossible) return undefined;
      return { f: OPERATOR, value: { nemesis: name, task, nodes: [node] } };
    },
    next(view, _previous, random): FaultOp {
      const membership = membershipIn(view);
      const [aim] = spec === undefined ? [] : drawVictims(spec, view, membership.members, random);
      const possible = (spec && aim === undefined ? [] : tasks).flatMap((task) => {
        const nodes = TASKS[task].draw({ ...membership, aim }, random);
        return nodes === undefined ? [] : [{ task, nodes }];
      });
      // An earlier step of a scenario may have asked for a removal, which the nodes do not report, or not yet.
      const addsAll = view.roles !== undefined && tasks.join() === 'add';
      const fallback = addsAll ? { task: 'add', nodes: view.nodes } : { task: 'nothing', nodes: [] };
      const { task, nodes } = possible.length === 0 ? fallback : random.pick(possible);
      return { f: 'operator', value: { nemesis: name, task, nodes } };
    },
    async invoke({ access }, op) {
      if (access.simulated !== undefined) return access.simulated.invokeNemesis(name, op);
      const requests = requestsOf(access, name);
      const task = textOf(op, 'task');
      restoreAfterHealing.delete(access);
      if (isTask(task)) {
        const { action } = TASKS[task];
        const changes = action === 'change-members' ? memberChangesOf(access, operate) : undefined;
        if (changes === undefined) {
          const request = operate(access, action, nodesOf(op));
          requests.begin(request);
          // A removal may find a leader only after the healing has seen that all nodes are members.
          const undo = () => restoreAfterHealing.get(access)?.();
          if (action === 'change-members') request.then(undo, undo);
        } else changes.request(nodesOf(op), requests);
      }
      return requests.outcome();
    },
    // At the end all nodes are members again, so that all of them have to agree. That may need other faults to be healed.
    async heal({ access }, nodes) {
      if (access.simulated !== undefined) return access.simulated.healNemesis(name, nodes);
      const requests = requestsOf(access, name);
      const outcome = requests.outcome();
      if (changesMembers) {
        const changes = memberChangesOf(access, operate);
        if (changes === undefined) {
          restoreAfterHealing.set(access, () => void restore(access, nodes, operate));
          restoreAfterHealing.get(access)?.();
        } else changes.restore(nodes, requests);
      }
      return outcome;
    },
    afterHealing({ access }, isInterrupted) {
      if (!changesMembers) return undefined;
      if (access.simulated !== undefined) return access.simulated.finishNemesis?.(name, isInterrupted);
      const changes = memberChangesOf(access, operate);
      return changes?.finish(isInterrupted).then((failure) => {
        const outcome = requestsOf(access, name).outcome();
        if (failure === undefined || isInterrupted()) return outcome;
        return { ...outcome, missed: [`The operator could not make all nodes members again: ${failure}.`] };
      });
    },
  };
}

export const isOperatorRequest = ({ f }: Pick<FaultOp, 'f'>): boolean => f === 'operator';

/** Takes any decision. */
export function isChangeOfMembers({ f, value }: FaultOp): boolean {
  const task = String(fieldsIn(value)?.task);
  return f === 'operator' && isTask(task) && TASKS[task].action === 'change-members';
}

const restoreAfterHealing = new WeakMap<AccessFaults, () => void>();

const RESTORE_ATTEMPTS = 100;
const RESTORE_PAUSE_MS = 200;

/** Asks for all nodes as members until the cluster has them. */
async function restore(access: AccessFaults, nodes: readonly NodeId[], operate: Operate): Promise<void> {
  const timers = access.runtime?.timers;
  for (let attempt = 0; attempt < RESTORE_ATTEMPTS; attempt++) {
    const isDone = await operate(access, 'change-members', nodes).catch(() => false);
    if (isDone || timers === undefined) return;
    await sleep(timers, RESTORE_PAUSE_MS);
  }
}

const changesByRun = new WeakMap<AccessFaults, MemberChanges>();

/** The changes of a real system. Undefined for programs, which accept a change once and then work on it themselves. */
function memberChangesOf(access: AccessFaults, operate: Operate): MemberChanges | undefined {
  const { endpoints } = access;
  if (endpoints === undefined) return undefined;
  const known = changesByRun.get(access);
  if (known !== undefined) return known;
  const changes = new MemberChanges((members, report) => {
    const membership = access.membership && reporting(access.membership, report);
    return operate({ ...access, membership }, 'change-members', members);
  }, endpoints);
  changesByRun.set(access, changes);
  return changes;
}

/** Reports the nodes that leave and join. */
function reporting(membership: Membership, report: ChangeReport): Membership {
  return {
    get leaving() {
      return membership.leaving;
    },
    async leave(node, request) {
      const hasLeft = await membership.leave(node, request);
      if (hasLeft) report.moved(node, 'removed');
      return hasLeft;
    },
    async join(node, members) {
      const hasJoined = await membership.join(node, members);
      if (hasJoined) report.moved(node, 'added');
      return hasJoined;
    },
  };
}

function membershipIn({ nodes, members = nodes, primaries }: ClusterView): ClusterMembers {
  return { members, others: nodes.filter((node) => !members.includes(node)), primaries };
}

const isTask = (name: string): name is TaskName => Object.hasOwn(TASKS, name);
