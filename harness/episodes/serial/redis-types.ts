/**
 * The types of Redis and Valkey that can be read, and how. A content leaves out what depends on the clock or on the layout in
 * memory, such as idle times, the order of a set, or the links between vectors.
 */
import type { Json, JsonObject } from '../../core/json.ts';
import type { Part } from './copy.ts';
import { parseExactly } from './values.ts';

/** The key itself, or one of its parts. */
export interface Piece {
  readonly part?: Part;
  /** Tells it from the other ones of its part. */
  readonly id?: Json;
  readonly value: Json;
  /** Of a lifetime of its own. */
  readonly endMs?: number;
  readonly generatedId?: string | undefined;
}

/** Names and values in turn. */
type Flat = readonly Json[];

interface Type {
  /** The body of a function in Lua that reads `key`. */
  readonly lua: string;
  piecesOf(reply: never): readonly Piece[];
}

const call = (command: string, ...words: readonly string[]): string =>
  `redis.call('${command}', ${['key', ...words.map((word) => `'${word}'`)].join(', ')})`;

const pairsOf = (flat: Flat): (readonly [string, Json])[] =>
  flat.flatMap((name, at) => (at % 2 === 0 ? [[String(name), flat[at + 1] ?? null] as const] : []));

const byName = ([a]: readonly [string, Json], [b]: readonly [string, Json]): number => (a < b ? -1 : Number(a > b));

const fieldsOf = <T = JsonObject>(flat: Flat): T => Object.fromEntries(pairsOf(flat).sort(byName)) as T;

/** PFCOUNT keeps its last result in the bytes 9 to 16 of a HyperLogLog. A sparse one has runs of equal registers after them. */
const STRING = `local value = ${call('get')}
  if not string.find(value, '^HYLL[%z\\1]%z%z%z') then return value end
  local isSparse, used, at = string.byte(value, 5) == 1, 0, 17
  while isSparse and at <= #value do
    local code = string.byte(value, at)
    if code >= 128 then used = used + code % 4 + 1 end
    at = at + (code >= 64 and code < 128 and 2 or 1)
  end
  return { 'registers', redis.sha1hex(string.sub(value, 17)), 'used', isSparse and used }`;

/** Fields have lifetimes from Redis 7.4 and Valkey 9 on. */
const HASH = `local fields, ends = ${call('hgetall')}, {}
  for at = 1, #fields, 2 do
    local reply = redis.pcall('hpexpiretime', key, 'fields', 1, fields[at])
    if reply.err then break end
    ends[#ends + 1] = reply[1]
  end
  return { fields, ends }`;

function piecesOfHash([fields, ends]: readonly [Flat, readonly number[]]): readonly Piece[] {
  const all = pairsOf(fields).map(([id, value], at) => ({ id, value, endMs: ends[at] ?? -1 }));
  const lasting = all.flatMap(({ id, value, endMs }) => (endMs < 0 ? [id, value] : []));
  const expiring = all.filter(({ endMs }) => endMs >= 0);
  return [
    // Without lasting fields, the key ends with its last field.
    ...(lasting.length > 0 ? [{ value: fieldsOf(lasting) }] : []),
    ...expiring.map(({ id, value, endMs }): Piece => ({ part: 'expiring', id, endMs, value: { [id]: value } })),
  ];
}

interface Stream {
  readonly 'last-generated-id': string;
  readonly entries: readonly (readonly [id: string, fields: Flat])[];
  readonly groups: readonly Flat[];
}

interface Group {
  readonly name: string;
  readonly 'last-delivered-id': string;
  readonly pending: readonly (readonly [id: string, consumer: string, timeMs: number, deliveries: number])[];
}

/** The server makes an id from the time in milliseconds. */
const isGenerated = (id: string): boolean => /^\d{13}-/.test(id);
const ownId = (id: string): JsonObject => (isGenerated(id) || id === '0-0' ? {} : { '(id)': id });
const rankOf = (id: string): bigint => id.split('-').reduce((rank, half) => (rank << 64n) + BigInt(half), 0n);

/** An entry may have a field twice. */
function entryOf(id: string, fields: Flat): JsonObject {
  const all = [...Map.groupBy(pairsOf(fields), ([name]) => name)].map(([name, pairs]) => {
    const values = pairs.map(([, value]) => value);
    return [name, values.length === 1 ? values[0] : values];
  });
  return { ...ownId(id), ...Object.fromEntries(all) };
}

/** Where an id would vary, a group has the number of entries after it, and a pending entry has its fields. */
function piecesOfStream(reply: Flat): readonly Piece[] {
  const stream = fieldsOf<Stream>(reply);
  const entries = new Map(stream.entries.map(([id, fields]) => [id, entryOf(id, fields)]));
  const ofGroups = stream.groups.flatMap((flat): Piece[] => {
    const { name: group, 'last-delivered-id': last, pending } = fieldsOf<Group>(flat);
    const delivered = rankOf(last);
    const unread = stream.entries.length - 1 - stream.entries.findLastIndex(([id]) => rankOf(id) <= delivered);
    return [
      { part: 'groups', id: group, value: { name: group, unread } },
      ...pending.map(([id, consumer, , deliveries]): Piece => {
        const value = { group, consumer, deliveries, entry: entries.get(id) ?? null };
        return { part: 'pending', id: `${id} ${group}`, value };
      }),
    ];
  });
  const ofEntries = [...entries].map(
    ([id, value]): Piece => ({ part: 'entries', id, value, generatedId: isGenerated(id) ? id : undefined }),
  );
  return [{ value: ownId(stream['last-generated-id']) }, ...ofEntries, ...ofGroups];
}

/** A vector is one text, because the elements of a list are compared without their order. */
const VECTOR_SET = `local elements = {}
  for at, name in ipairs(redis.call('vrandmember', key, ${call('vcard')})) do
    elements[at] = { name, table.concat(redis.call('vemb', key, name), ' '), redis.call('vgetattr', key, name) }
  end
  return elements`;

const SERIES_SETTINGS = ['retentionTime', 'duplicatePolicy', 'labels', 'sourceKey', 'rules'];

const only = (names: readonly string[], info: Flat): JsonObject =>
  Object.fromEntries(pairsOf(info).filter(([name]) => names.includes(name)));

/** A filter or a sketch cannot list its items. Its counts are compared, and so are its bytes unless they vary. */
const sketch = (command: string, counts: readonly string[]): Type => ({
  lua: `return { ${call(command)}, redis.sha1hex(${call('dump')}) }`,
  piecesOf: ([info, digest]: readonly [Flat, string]) => [{ value: { ...only(counts, info), digest } }],
});

const BLOOM_FILTER = sketch('bf.info', ['Number of items inserted']);
const PERCENTILES = Array.from({ length: 101 }, (_, at) => String(at / 100));

const plain = (read: string): Type => ({ lua: `return ${read}`, piecesOf: (value: Json) => [{ value }] });

/** By the reply of TYPE. */
const TYPES: { readonly [name: string]: Type } = {
  string: {
    lua: STRING,
    piecesOf: (reply: string | Flat) => [{ value: typeof reply === 'string' ? reply : fieldsOf(reply) }],
  },
  list: plain(call('lrange', '0', '-1')),
  set: { lua: `return ${call('smembers')}`, piecesOf: (members: readonly string[]) => [{ value: members.toSorted() }] },
  // Like a hash with the scores as values.
  zset: {
    lua: `return ${call('zrange', '0', '-1', 'withscores')}`,
    piecesOf: (scores: Flat) => [{ value: fieldsOf(scores) }],
  },
  hash: { lua: HASH, piecesOf: piecesOfHash },
  stream: { lua: `return redis.call('xinfo', 'stream', key, 'full', 'count', 0)`, piecesOf: piecesOfStream },
  array: {
    lua: `return { ${call('arnext')}, ${call('arscan', '0', String(2n ** 64n - 2n))} }`,
    piecesOf: ([next, elements]: readonly [Json, readonly (readonly [number, string])[]]) => [
      { value: { next } },
      ...elements.map(([index, value]): Piece => ({ part: 'elements', id: index, value: { index, value } })),
    ],
  },
  vectorset: {
    lua: VECTOR_SET,
    piecesOf: (elements: readonly (readonly [string, string, string | null])[]) => [
      { value: {} },
      ...elements.map(
        ([name, vector, attributes]): Piece => ({ part: 'elements', id: name, value: { name, vector, attributes } }),
      ),
    ],
  },
  'ReJSON-RL': { lua: `return ${call('json.get')}`, piecesOf: (text: string) => [{ value: parseExactly(text) }] },
  'TSDB-TYPE': {
    lua: `return { ${call('ts.info')}, ${call('ts.range', '-', '+')} }`,
    piecesOf: ([info, samples]: readonly [Flat, readonly (readonly [number, string])[]]) => [
      { value: only(SERIES_SETTINGS, info) },
      ...samples.map(([time, value]): Piece => ({ part: 'samples', id: time, value: { time, value } })),
    ],
  },
  'MBbloom--': BLOOM_FILTER,
  bloomfltr: BLOOM_FILTER,
  MBbloomCF: sketch('cf.info', ['Number of items inserted', 'Number of items deleted']),
  'CMSk-TYPE': sketch('cms.info', ['count']),
  'TopK-TYPE': {
    lua: `return ${call('topk.list', 'withcount')}`,
    piecesOf: (counts: Flat) => [{ value: fieldsOf(counts) }],
  },
  // Its bytes also count how often it was compressed, which a read can cause.
  'TDIS-TYPE': {
    lua: `return { ${call('tdigest.info')}, ${call('tdigest.quantile', ...PERCENTILES)} }`,
    piecesOf: ([info, percentiles]: readonly [Flat, Flat]) => [
      { value: { ...only(['Observations'], info), percentiles: percentiles.join(' ') } },
    ],
  },
};

/** A table in Lua with a function for each type. */
export const READERS = `{ ${Object.entries(TYPES)
  .map(([name, { lua }]) => `['${name}'] = function (key) ${lua} end`)
  .join(',\n')} }`;

/** `reply` is that of the function in `READERS`. */
export function piecesOf(type: string, reply: Json): readonly Piece[] {
  const known = TYPES[type];
  if (known === undefined) throw new RangeError(`no function reads the type ${type}`);
  return known.piecesOf(reply as never);
}
