/** Puts a term into the status of a node, without rounding one of 64 bits. */
import type { NodeStatus } from '../../targets/target.ts';

export const termFields = (term: number | bigint): Pick<NodeStatus, 'term' | 'exactTerm'> => ({
  term: Number(term),
  ...(typeof term === 'bigint' && !Number.isSafeInteger(Number(term)) && { exactTerm: String(term) }),
});
