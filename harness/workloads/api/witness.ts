/**
 * Finds the requests that belong to a row of a broken rule: those that have sent or received one of its values, later
 * requests that use them, and the earlier requests that all these have used. If the row names no request, the last ones
 * before the check are added.
 */
import type { SentRequest } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { placeholderValue } from './ledger.ts';
import type { RequestShape } from './shapes.ts';

type Cell = readonly [name: string, text: string];

const MAX_REQUESTS = 30;
const LATEST = 5;

interface Row {
  readonly row: Json;
  /** The invocations of the requests that the rule has named itself. */
  readonly operations: readonly number[];
  /** Whether the rule is one `in the end`. Then the time of its check says nothing about the cause. */
  readonly isMissed: boolean;
}

export interface Witness {
  /** In the order of their invocations. */
  readonly requests: readonly SentRequest[];
  /** `loose`: the row has no key or id, only a value such as the name of a product. */
  readonly match: 'exact' | 'loose' | 'none';
  /** Unrelated kinds of request have the same id, as with serial ids in two tables. */
  readonly isAmbiguous: boolean;
  /** Whether some requests are there only because they use one of the row, or came right before the check. */
  readonly hasUsers: boolean;
  readonly hasLatest: boolean;
}

export function witnessOf(
  { row, operations, isMissed }: Row,
  requests: readonly SentRequest[],
  shapes: readonly RequestShape[],
): Witness {
  const named = requests.filter(({ operation }) => operations.includes(operation));
  const { found, match } =
    named.length > 0 ? { found: named, match: 'exact' as const } : matching(cellsOf(row, ''), requests, shapes);
  const isExact = match === 'exact';
  const own = isExact ? found.slice(0, MAX_REQUESTS) : found;
  const numbers = new Set(own.map(({ request }) => request));
  const others = requests.filter(({ request, outcome }) => outcome !== 'fail' && !numbers.has(request));
  const users = others.filter((one) => withEarlier(one).some(({ request }) => numbers.has(request)));
  const latest = isExact || isMissed ? [] : requests.filter(({ outcome }) => outcome !== 'fail').slice(-LATEST);
  // The rule held at the check before, so of many requests with a common value, the late ones matter.
  const chosen = isExact
    ? [...own, ...users].slice(0, MAX_REQUESTS)
    : inOrder([...own, ...users, ...latest]).slice(-MAX_REQUESTS);
  const added = chosen.filter(({ request }) => !numbers.has(request));
  return {
    requests: inOrder(chosen.flatMap(withEarlier)),
    match,
    isAmbiguous:
      named.length === 0 && isExact && cellsOf(row, '').every(([, text]) => !isDistinct(text)) && rootKinds(found) > 1,
    hasUsers: added.some((one) => users.includes(one)),
    hasLatest: added.some((one) => !users.includes(one)),
  };
}

const withEarlier = (one: SentRequest): readonly SentRequest[] => [
  ...Object.values(one.earlier).flatMap(withEarlier),
  one,
];

/** The number of kinds among the requests that use none of the others. */
const rootKinds = (requests: readonly SentRequest[]): number =>
  new Set(
    requests
      .filter((one) => !withEarlier(one).some((used) => used !== one && requests.includes(used)))
      .map(({ name }) => name),
  ).size;

/** A UUID, a long number or a key of a pool: no other object has the same by chance. */
const isDistinct = (text: string): boolean => (text.length >= 6 && /\d/.test(text)) || /[a-z]-\d+$/i.test(text);

const inOrder = (requests: readonly SentRequest[]): readonly SentRequest[] =>
  [...new Set(requests)].sort((a, b) => a.operation - b.operation);

/** The ways in which a value of a row can be one of a request, the most reliable first. A count of 2 is not the id 2. */
const MATCHES: readonly ((column: string, field: string, text: string) => boolean)[] = [
  (column, field) => column === 'request' && field === 'request',
  (_column, _field, text) => isDistinct(text),
  (column, field) => (column.endsWith('id') || column === '') && field.endsWith('id'),
  (column, field) => column === field || column === '',
];

function matching(cells: readonly Cell[], requests: readonly SentRequest[], shapes: readonly RequestShape[]) {
  const known = requests.map((request) => ({ request, values: valuesOf(request, shapes) }));
  for (const fits of MATCHES) {
    const lists = cells
      .map(([column, text]) =>
        known
          .filter(({ values }) => values.some(([field, own]) => own === text && fits(column, field, text)))
          .map(({ request }) => request),
      )
      .filter(({ length }) => length > 0)
      .sort((a, b) => a.length - b.length);
    if (lists.length === 0) continue;
    // A value that many requests have, such as a currency, says nothing beside a rarer one.
    const chosen = new Set(lists.filter(({ length }, place) => place === 0 || length <= MAX_REQUESTS).flat());
    const all = requests.filter((request) => chosen.has(request));
    const possible = all.filter(({ outcome }) => outcome !== 'fail');
    const match = fits === MATCHES.at(-1) ? 'loose' : 'exact';
    return { found: possible.length > 0 ? possible : all, match } as const;
  }
  return { found: [], match: 'none' } as const;
}

function valuesOf(request: SentRequest, shapes: readonly RequestShape[]): readonly Cell[] {
  const placeholders = shapes.find(({ name }) => name === request.name)?.placeholders ?? [];
  return [
    ['request', String(request.request)],
    ...cellsOf(request.inputs, ''),
    ...placeholders.flatMap((one) => cellsOf(placeholderValue(request, one), String(one.split('.').at(-1)))),
    // A list in an answer is about many requests.
    ...cellsOf(request.body, 'id', { skipsLists: true }),
  ];
}

function cellsOf(value: Json | undefined, name: string, options = { skipsLists: false }): readonly Cell[] {
  if (value === null || value === undefined || typeof value === 'boolean') return [];
  if (typeof value !== 'object') return [[name.toLowerCase().replaceAll('_', ''), String(value)]];
  if (Array.isArray(value)) return options.skipsLists ? [] : value.flatMap((one) => cellsOf(one, name, options));
  return Object.entries(value).flatMap(([field, one]) => cellsOf(one, field, options));
}
