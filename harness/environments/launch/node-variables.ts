/** The variables that a process gets from its node, real or simulated. Those of the target win over them. */
import type { NodeId } from '../../../targets/runtime.ts';

export const nodeVariables = (node: NodeId, temporaryFolder?: string): { readonly [name: string]: string } => ({
  HARNESS_NODE: node,
  ...(temporaryFolder !== undefined && { TMPDIR: temporaryFolder }),
});
