/**
 * The copy of one server of Redis or Valkey, with all its numbered databases. DUMP tells which keys have changed, and
 * redis-types.ts reads them. A changed key of any other type is reported as unread.
 */
import type { Inspector } from '../../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { number } from '../../core/wording.ts';
import { ask, type Change, type Copy } from './copy.ts';
import { type Piece, piecesOf, READERS } from './redis-types.ts';

/** Each look reads all keys inside the server. */
const MAX_KEYS = 20_000;
/** Looking at this many takes about as long as an episode. */
const KEYS_PER_EPISODE = 2_000;
const BUCKETS = 128;
/** A key may expire by itself, so one that ends within this time can be missing without a race. */
const SOON_MS = 1_000;

/** Returns the time, and the keys in buckets. Of a bucket whose digest is still that in ARGV, it returns nothing. */
const READ_KEYS = `
local buckets, total, db = {}, 0, 0
for at = 1, #ARGV do buckets[at] = {} end
while not redis.pcall('select', db).err do
  total = total + redis.call('dbsize')
  if total > ${MAX_KEYS} then return redis.error_reply('it has more than ${number(MAX_KEYS)} keys') end
  for _, key in ipairs(redis.call('keys', '*')) do
    local bucket = buckets[tonumber(string.sub(redis.sha1hex(key), 1, 4), 16) % #ARGV + 1]
    bucket[#bucket + 1] = db .. ' ' .. key .. redis.sha1hex(redis.call('dump', key) or '') .. ' ' .. redis.call('pexpiretime', key)
  end
  db = db + 1
end
if db == 0 then redis.call('select', 0) end
local readers = ${READERS}
local changed = {}
for at, bucket in ipairs(buckets) do
  table.sort(bucket)
  local digest, keys = redis.sha1hex(table.concat(bucket)), {}
  if digest ~= ARGV[at] then
    for _, line in ipairs(bucket) do
      local db, both = string.match(line, '^(%d+) (.*) %S+$')
      local key = string.sub(both, 1, -41)
      redis.call('select', db)
      local kind, isRead, value = redis.call('type', key).ok, false, false
      if readers[kind] then isRead, value = pcall(readers[kind], key) end
      if not isRead and type(value) == 'table' then value = value.err end
      keys[#keys + 1] = { tonumber(db), key, string.sub(both, -40), redis.call('pexpiretime', key), kind, isRead, value }
    end
    changed[#changed + 1] = { at - 1, digest, keys }
  end
end
local time = redis.call('time')
return { time[1] * 1000 + time[2] / 1000, changed }`;

/** `endMs` is negative for a key without a lifetime. If it was not read, `reply` is the error, or null for an unknown type. */
type Key = readonly [
  database: number,
  name: string,
  digest: string,
  endMs: number,
  type: string,
  isRead: 1 | null,
  reply: Json,
];

export class RedisCopy implements Copy {
  readonly #inspector: Inspector;
  readonly #database: string;
  readonly #buckets = Array.from({ length: BUCKETS }, () => ({ digest: '', keys: new Map<string, Key>() }));

  constructor(inspector: Inspector, database: string) {
    this.#inspector = inspector;
    this.#database = database;
  }

  get cost(): number {
    return this.#buckets.reduce((sum, { keys }) => sum + keys.size / KEYS_PER_EPISODE, 0);
  }

  async changes(): Promise<readonly Change[]> {
    const words = ['eval_ro', READ_KEYS, 0, ...this.#buckets.map(({ digest }) => digest)];
    const [nowMs, changed] = await ask<readonly [number, readonly [number, string, readonly Key[]][]]>(
      this.#inspector,
      { kind: 'redis', database: this.#database, words },
    );
    return changed.flatMap(([at, digest, found]) => {
      const old = this.#buckets[at]?.keys ?? new Map<string, Key>();
      const keys = new Map(found.map((key) => [`${key[0]} ${key[1]}`, key]));
      this.#buckets[at] = { digest, keys };
      return [...new Map([...old, ...keys])].flatMap(([id, [database, name]]) =>
        changesOf({ kind: 'key', name, database }, [old.get(id), keys.get(id)], nowMs),
      );
    });
  }
}

function changesOf(place: Change, [before, after]: readonly (Key | undefined)[], nowMs: number): readonly Change[] {
  const [isSame, hasSameEnd] = [before?.[2] === after?.[2], before?.[3] === after?.[3]];
  if (isSame && hasSameEnd) return [];
  if (after?.[5] === null && !isSame) {
    const [, , , , type, , error] = after;
    const why = error === null ? 'which the harness cannot read' : `which could not be read (${error})`;
    return [{ ...place, unread: `has the type ${type}, ${why}: check it with a rule` }];
  }
  const [old, now] = [piecesIn(before), piecesIn(after)];
  return [...new Map([...old, ...now])].flatMap(([id, { part, generatedId, endMs, hasOwnEnd }]): Change[] => {
    const [was, is] = [old.get(id), now.get(id)];
    const isEqual = was !== undefined && is !== undefined && stringifyJson(was.value) === stringifyJson(is.value);
    if (isEqual && (!hasOwnEnd || was.endMs === is.endMs)) return [];
    const endsSoon = endMs <= nowMs + SOON_MS;
    return [
      {
        ...place,
        part,
        generatedId,
        before: was?.value,
        after: isEqual ? was.value : is?.value,
        endsMs: hasOwnEnd ? [was?.endMs ?? Infinity, is?.endMs ?? Infinity] : undefined,
        expires: endMs < Infinity,
        isDeleted: is === undefined && !endsSoon,
        endsSoon,
      },
    ];
  });
}

/** By their ids. Of a key that was not read, only its existence and its lifetime are known. */
function piecesIn(key: Key | undefined): ReadonlyMap<string, Piece & { endMs: number; hasOwnEnd: boolean }> {
  if (key === undefined) return new Map();
  const [, , , endMs, type, isRead, reply] = key;
  return new Map(
    (isRead ? piecesOf(type, reply) : [{ value: type }]).map((piece: Piece) => [
      `${piece.part} ${piece.id}`,
      {
        ...piece,
        endMs: Math.min(piece.endMs ?? Infinity, endMs < 0 ? Infinity : endMs),
        hasOwnEnd: piece.part === undefined || piece.endMs !== undefined,
      },
    ]),
  );
}
