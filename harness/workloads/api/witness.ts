/**
 * Finds the requests that belong to a row of a broken rule: those that have sent or received one of its values, later
 * requests that use them, and the earlier requests that all these have used. If the row names no request, the last ones
 * before the check are added.
 */
import type { SentRequest } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { fill } from '../../placeholders/placeholders.ts';
import { placeholderValue } from './ledger.ts';
import { type RequestShape, textsOf } from './shapes.ts';

export type Cell = readonly [name: string, text: string];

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
  /**
   * `shared`: requests have made the value, but many may have it, such as the code of a coupon. `loose`: the row has no key
   * or id, only a value such as the name of a product.
   */
  readonly match: 'exact' | 'shared' | 'loose' | 'none';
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
  const latest =
    isExact || isMissed || match === 'shared'
      ? []
      : requests.filter(({ outcome }) => outcome !== 'fail').slice(-LATEST);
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
export const isDistinct = (text: string): boolean => (text.length >= 6 && /\d/.test(text)) || /[a-z]-\d+$/i.test(text);

const inOrder = (requests: readonly SentRequest[]): readonly SentRequest[] =>
  [...new Set(requests)].sort((a, b) => a.operation - b.operation);

/** A count of 2 is not the id 2. */
export const mayBeId = (column: string): boolean =>
  !/^(?:count|sum|total|amount|balance|min|max|avg|n|\?column\?)$/.test(column);

/** The field of a value that a request has only with the text around it, as `C5` of `C{{coupon}}`. */
const RENDERED = '{{}}';

/** Begins the field with the number of an earlier request that a request uses. The table of a rule has it as a column. */
const USED = '#';

interface Place {
  readonly column: string;
  readonly field: string;
  readonly text: string;
  /** The name and the path of the request. */
  readonly about: string;
  readonly isOnlyColumn: boolean;
}

/** The ways in which a value of a row can be one of a request, the most reliable first. */
const MATCHES: readonly (readonly [Witness['match'], (place: Place) => boolean])[] = [
  ['exact', ({ column, field }) => column === 'request' && field === 'request'],
  ['exact', ({ text }) => isDistinct(text)],
  ['exact', ({ column, field }) => (column.endsWith('id') || column === '') && field.endsWith('id')],
  ['shared', ({ field }) => field === RENDERED],
  [
    'exact',
    ({ column, field, about }) =>
      field === `${column}id` || (field === 'id' && column.length > 2 && mayBeId(column) && about.includes(column)),
  ],
  ['exact', ({ column, field }) => field === `${USED}${column}`],
  ['loose', ({ column, field }) => column === field || column === ''],
  ['loose', ({ column, field, isOnlyColumn }) => isOnlyColumn && mayBeId(column) && field === 'id'],
];

function matching(cells: readonly Cell[], requests: readonly SentRequest[], shapes: readonly RequestShape[]) {
  const known = requests.map((request) => {
    const shape = shapes.find(({ name }) => name === request.name);
    const about = columnName(`${request.name} ${shape?.definition.request ?? ''}`);
    return { request, about, values: valuesOf(request, shape) };
  });
  const isOnlyColumn = cells.length === 1;
  for (const [match, fits] of MATCHES) {
    const lists = cells
      .map(([column, text]) =>
        known
          .filter(({ values, about }) =>
            values.some(([field, own]) => own === text && fits({ column, field, text, about, isOnlyColumn })),
          )
          .map(({ request }) => request),
      )
      .filter(({ length }) => length > 0)
      .sort((a, b) => a.length - b.length);
    if (lists.length === 0) continue;
    // A value that many requests have, such as a currency, says nothing beside a rarer one.
    const chosen = new Set(lists.filter(({ length }, place) => place === 0 || length <= MAX_REQUESTS).flat());
    const all = requests.filter((request) => chosen.has(request));
    const possible = all.filter(({ outcome }) => outcome !== 'fail');
    return { found: possible.length > 0 ? possible : all, match };
  }
  return { found: [], match: 'none' } as const;
}

function valuesOf(request: SentRequest, shape: RequestShape | undefined): readonly Cell[] {
  const placeholders = shape?.placeholders ?? [];
  return [
    ['request', String(request.request)],
    ...Object.entries(request.earlier).map(([name, one]): Cell => [`${USED}${columnName(name)}`, String(one.request)]),
    ...cellsOf(request.inputs, ''),
    ...placeholders.flatMap((one) => cellsOf(placeholderValue(request, one), String(one.split('.').at(-1)))),
    ...(shape === undefined ? [] : renderedWords(request, shape)),
    // A list in an answer is about many requests.
    ...cellsOf(request.body, 'id', { skipsLists: true }),
  ];
}

const WORD = /(?:[\w@.+:-]|\{\{.*?\}\})+/g;

/** The words of a request that join a placeholder with other text. A whole field of the body counts as one, too. */
const renderedWords = (request: SentRequest, { definition }: RequestShape): readonly Cell[] =>
  textsOf(definition)
    .flatMap(([, text]) => [text, ...(text.match(WORD) ?? [])])
    .filter((word) => word.includes('{{') && !/^\{\{[^}]*\}\}$/.test(word))
    .map((word) => [RENDERED, fill(word, (name) => String(placeholderValue(request, name)))]);

/** `user_id` and `userId` are one name. */
export const columnName = (name: string): string => name.toLowerCase().replaceAll('_', '');

export function cellsOf(value: Json | undefined, name: string, options = { skipsLists: false }): readonly Cell[] {
  if (value === null || value === undefined || typeof value === 'boolean') return [];
  if (typeof value !== 'object') return [[columnName(name), String(value)]];
  if (Array.isArray(value)) return options.skipsLists ? [] : value.flatMap((one) => cellsOf(one, name, options));
  return Object.entries(value).flatMap(([field, one]) => cellsOf(one, field, options));
}
