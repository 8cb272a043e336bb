/**
 * Names nodes by their role, as in `kill:follower`. A role is resolved when its fault begins. Within one round of a scenario,
 * later steps can name the nodes that earlier ones have hit.
 */

import type { Random } from '../../harness/core/random.ts';
import type { NamedService } from '../../targets/named-service.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Progress } from '../scenarios/waits.ts';

/** A name comes before those that it contains. */
export const ROLES = ['former-leader', 'leader', 'follower', 'victim', 'bystanders'] as const;
type Role = (typeof ROLES)[number];
const ROLE = new RegExp(`(?<=^|[:+-])(?:${ROLES.join('|')})(?=$|[+-])`, 'g');

export type Roles = { readonly [role in Role]: readonly NodeId[] };

/** What the earlier steps of a round have done. */
export interface RoundMemory {
  /** Chooses among equal nodes, so that each gets its turn. */
  readonly turn: number;
  readonly hit: readonly NodeId[];
  readonly formerLeader?: NodeId | undefined;
  /** The nodes that led when `formerLeader` was hit, and that time. */
  readonly led?: { readonly nodes: readonly NodeId[]; readonly atMs: number } | undefined;
  readonly victim?: NodeId | undefined;
  /** Those that the operator has asked for last. */
  readonly wantedMembers?: readonly NodeId[] | undefined;
}

/** A part of `ClusterView`. */
interface View {
  readonly nodes: readonly NodeId[];
  readonly primaries: readonly NodeId[];
  readonly members?: readonly NodeId[];
  readonly replicas?: readonly NodeId[] | undefined;
  readonly progress?: Progress | undefined;
  readonly roles?: Roles;
}

export const isRole = (word: string): word is Role => ROLES.some((role) => role === word);
export const rolesIn = (name: string): readonly string[] => name.match(ROLE) ?? [];

/** A coordinator may have a leader of its own, which has no role. */
export const leadersIn = ({ primaries, replicas }: View): readonly NodeId[] =>
  primaries.filter((node) => replicas?.includes(node) ?? true);

/** If no node says that it leads, each node is the `leader` in its turn. */
export function rolesOf(view: View, { turn, hit, formerLeader, victim }: RoundMemory): Roles {
  const [{ nodes, replicas = nodes, members = replicas, progress }, primaries] = [view, leadersIn(view)];
  const inTurn = (all: readonly NodeId[]): readonly NodeId[] =>
    [...all.slice(turn % all.length), ...all.slice(0, turn % all.length)].sort(
      (a, b) => Number(hit.includes(a)) - Number(hit.includes(b)),
    );
  const termOf = (node: NodeId): number => progress?.termOf(node) ?? 0;
  const newest = primaries.filter((node) => primaries.every((other) => termOf(other) <= termOf(node)));
  const leader = inTurn(newest.length > 0 ? newest : members).slice(0, 1);
  const followers = inTurn(members.filter((node) => !leader.includes(node)));
  const unharmed = [...followers, ...leader].filter((node) => !hit.includes(node));
  return {
    leader,
    follower: followers.slice(0, 1),
    'former-leader': formerLeader === undefined ? leader : [formerLeader],
    victim: victim === undefined ? [] : [victim],
    bystanders: unharmed.slice(0, Math.floor((members.length - 1) / 2)),
  };
}

/** Outside of a scenario, the turn is drawn. */
const rolesAt = (view: View, random: Random): Roles =>
  view.roles ?? rolesOf(view, { turn: random.int(2 ** 16), hit: [] });

/** `n2-n3` for `leader-follower`. A shape without roles stays as it is, and draws no random number. */
export function withNodesForRoles(shape: string, view: View, random: Random): string {
  if (rolesIn(shape).length === 0) return shape;
  const roles = rolesAt(view, random);
  return shape.replace(ROLE, (word) => (isRole(word) ? roles[word].join('+') : word));
}

/** Adds a service for each role. A real service of that name comes first. Without a view, the nodes are examples. */
export function withRoles(
  services: readonly NamedService[],
  at?: { readonly view: View; readonly random: Random },
): readonly NamedService[] {
  const roles = at && rolesAt(at.view, at.random);
  return [
    ...services,
    ...ROLES.map((name): NamedService => ({ name, role: 'server', nodes: roles?.[name] ?? [name] })),
  ];
}

/** A shape of the same form, for checks of its syntax. */
export const withExampleNodes = (shape: string): string =>
  shape.replace(ROLE, (word) => (word === 'bystanders' ? 'n200+n201' : `n10${ROLES.indexOf(word as Role)}`));
