/** Shrinking passes for named requests, which refer to earlier ones by their numbers. */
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
    if (await search.try({ operations: rest.map((one) => withNumbers(one, new Map([[request, kept]]))) })) {
      return mergeReferences(search);
    }
  }
}

/** Numbers the remaining requests from 1. The numbers are not sent, so the run stays the same. */
export async function renumberRequests(search: Search): Promise<void> {
  const { operations } = search.reproduction;
  const all = operations.filter(isRequest).flatMap(({ value }) => [value.request, ...Object.values(value.uses ?? {})]);
  const old = [...new Set(all)].sort((a, b) => a - b);
  if (old.every((request, index) => request === index + 1)) return;
  const numbers = new Map(old.map((request, index) => [request, index + 1]));
  await search.try({ operations: operations.map((one) => withNumbers(one, numbers)) }, { budgetFactor: 0 });
}

function withNumbers(operation: ScriptedOperation, numbers: ReadonlyMap<number, number>): ScriptedOperation {
  if (!isRequest(operation)) return operation;
  const { value } = operation;
  const changed = (request: number): number => numbers.get(request) ?? request;
  const uses = value.uses && Object.entries(value.uses).map(([name, request]) => [name, changed(request)]);
  return {
    ...operation,
    value: { ...value, request: changed(value.request), ...(uses && { uses: Object.fromEntries(uses) }) },
  };
}
