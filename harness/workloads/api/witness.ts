/**
 * Finds the requests that belong to a row of a broken rule: those that have sent or received one of its values, and the
 * earlier requests that these have used.
 */
import type { SentRequest } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { placeholderValue } from './ledger.ts';
import type { RequestShape } from './shapes.ts';

type Cell = readonly [name: string, text: string];

const MAX_REQUESTS = 30;

interface Row {
  readonly row: Json;
  /** The invocations of the requests that the rule has named itself. */
  readonly operations: readonly number[];
}

export function requestsOf(
  { row, operations }: Row,
  requests: readonly SentRequest[],
  shapes: readonly RequestShape[],
): readonly SentRequest[] {
  const named = requests.filter(({ operation }) => operations.includes(operation));
  const found = named.length > 0 ? named : matching(cellsOf(row, ''), requests, shapes);
  const withEarlier = (one: SentRequest): readonly SentRequest[] => [
    ...Object.values(one.earlier).flatMap(withEarlier),
    one,
  ];
  return [...new Set(found.slice(0, MAX_REQUESTS).flatMap(withEarlier))];
}

/** The ways in which a value of a row can be one of a request, the most reliable first. A count of 2 is not the id 2. */
const MATCHES: readonly ((column: string, field: string, text: string) => boolean)[] = [
  (column, field) => column === 'request' && field === 'request',
  (_column, _field, text) => (text.length >= 6 && /\d/.test(text)) || /[a-z]-\d+$/i.test(text),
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
    return possible.length > 0 ? possible : all;
  }
  return [];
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
