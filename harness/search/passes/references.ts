/** A shrinking pass for named requests, which refer to earlier ones by their numbers. */
import { isRequestInput, type RequestInput } from '../../../histories/api-requests.ts';
import type { ScriptedOperation } from '../../reproduction/reproduction.ts';
import type { Search } from '../search.ts';

type Request = Omit<ScriptedOperation, 'value'> & { readonly value: RequestInput };

const isRequest = (operation: ScriptedOperation): operation is Request => isRequestInput(operation.value);

/**
 * Removes requests that are needed only because later ones use their answers. Two payments with one key have the same id,
 * so the refunds of the second can use the first.
 */
export async function mergeReferences(search: Search): Promise<void> {
  const { operations } = search.reproduction;
  const requests = operations.filter(isRequest);
  const used = new Set(requests.flatMap(({ value }) => Object.values(value.uses ?? {})));
  for (const removed of requests.filter(({ value }) => used.has(value.request)).reverse()) {
    const { request } = removed.value;
    const kept = requests.find(({ f, value }) => f === removed.f && value.request < request)?.value.request;
    if (kept === undefined || search.isFinished) continue;
    const rest = operations.filter((one) => !isRequest(one) || one.value.request !== request);
    if (await search.try({ operations: rest.map((one) => redirected(one, request, kept)) })) {
      return mergeReferences(search);
    }
  }
}

function redirected(operation: ScriptedOperation, from: number, to: number): ScriptedOperation {
  if (!isRequest(operation) || operation.value.uses === undefined) return operation;
  const uses = Object.entries(operation.value.uses).map(([name, request]) => [name, request === from ? to : request]);
  return { ...operation, value: { ...operation.value, uses: Object.fromEntries(uses) } };
}
