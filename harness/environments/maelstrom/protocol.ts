/** What a target and its program have in addition if the nodes speak Maelstrom's protocol. */
import type { NodeId } from '../../../targets/runtime.ts';
import type { Program, Target } from '../../../targets/target.ts';
import type { Environment } from '../environment.ts';
import type { Launch } from '../launch/project.ts';

/** The part of the target that its plans keep. */
export interface Protocol {
  /** Set if the nodes speak Maelstrom's protocol. They are then numbered from n0. */
  readonly protocol?: 'maelstrom';
  /** The names of such nodes, if they are not numbered. A smaller cluster has the first ones. */
  readonly nodeNames?: readonly NodeId[];
}

export interface MaelstromTarget extends Target, Protocol {
  readonly protocol: 'maelstrom';
  /** They replace the environments of other targets. */
  readonly environments: { readonly [name: string]: Environment };
}

export interface MaelstromProgram extends Program {
  /** What runs on each node. */
  readonly launch: Launch;
}

export const speaksMaelstrom = (target: Target): target is MaelstromTarget =>
  'protocol' in target && target.protocol === 'maelstrom';

export function protocolOf(target: Target): Protocol {
  if (!speaksMaelstrom(target)) return {};
  const { protocol, nodeNames } = target;
  return { protocol, ...(nodeNames && { nodeNames }) };
}
