/** Histories for the models of models.mjs, with their right results. The operations of one round overlap. */
import type { JsonObject } from '../../core/json.ts';

export const OWN_MODELS = 'harness/testing/own-models/models.mjs';

const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));
const put = { op: 'put', key: 'a', value: 1 };
const get = (value: number, key: string | number = 'a') => ({ op: 'get', key, value });
const byOwner = (op: string, client: number) => ({ op, client, owner: client });

const HISTORIES = {
  fine: [put, get(0, 'b'), get(1)],
  stale: [put, get(0)],
  'one-read': [get(0)],
  'no-read': [put, ...['unknown', 'fail'].map((outcome) => ({ op: 'get', key: 'a', outcome }))],
  'one-holder': [byOwner('lock', 1)],
  'two-holders': [byOwner('lock', 1), byOwner('lock', 2), byOwner('unlock', 2)],
  'list-misses': [put, { op: 'list', keys: [] }],
  'list-sees': [put, { op: 'list', keys: ['a'] }],
  'one-list': [{ op: 'list', keys: [] }],
  sends: [...times(50, (round) => times(4, (at) => ({ op: 'send', id: 4 * round + at }))), { op: 'count', count: 199 }],
  burst: [times(64, (at) => ({ op: 'create', body: `b${at}`, status: at === 3 || at === 40 ? 200 : 412 }))],
  timeouts: [
    times(11, (at) => ({ op: 'add', by: 2 ** at, outcome: 'unknown' })),
    ...times(30, (at) => ({ op: 'add', by: 1, sum: at < 29 ? at + 1 : 5 })),
  ],
  'many-keys': times(5_000, (key) => [{ ...put, key }, get(1, key)]),
};

type Case = readonly [model: string, history: keyof typeof HISTORIES, code: number, shows?: RegExp];

export const OWN_MODEL_CASES: readonly Case[] = [
  ['register', 'fine', 0],
  ['register', 'one-read', 0],
  ['register', 'many-keys', 0],
  ['register', 'stale', 1, /explains get key="a" value=0 by/],
  ['register', 'no-read', 2, /every system would pass/],
  ['input-op', 'stale', 2, /step reads input\.op,/],
  ['three-arguments', 'stale', 2, /step reads operation\.value,/],
  ['init-list', 'fine', 1, /begins at \[0\]/],
  ['lock-owner', 'one-holder', 0],
  ['lock-owner', 'two-holders', 1],
  ['lock-client', 'two-holders', 2, /step reads input\.client,/],
  ['folder', 'list-misses', 1],
  ['folder', 'list-sees', 0],
  ['folder-by-key', 'one-list', 0],
  ['folder-by-key', 'list-misses', 2, /partition returned nothing for .*\(list\)/],
  ['folder-by-key', 'list-sees', 2, /partition returned nothing for .*\(list\)/],
  ['partition-undefined', 'fine', 2, /partition reads operation\.key,/],
  ['partition-undefined', 'stale', 1],
  ['once-set', 'sends', 1],
  ['once-array', 'sends', 1],
  ['sum-after', 'timeouts', 1],
  ['sum-both', 'timeouts', 1],
  ['create', 'burst', 1, /body="b3" status=200.*body="b40" status=200/],
];

export const OWN_MODEL_FLAGS = ['--mapping', './rows.mjs', '--model', './model.mjs'];

/** `source` is how the project imports models.mjs. */
export function filesOfCase([model, history]: Case, source: string): { readonly [name: string]: string } {
  const rounds: readonly (JsonObject | JsonObject[])[] = HISTORIES[history];
  const rows = rounds.flatMap((round, at) =>
    [round]
      .flat()
      .map((row, client) => ({ client, ...row, start: 1_000 * at + client, end: 1_000 * at + 500 + client })),
  );
  return {
    'history.jsonl': rows.map((row) => `${JSON.stringify(row)}\n`).join(''),
    'rows.mjs': "export const read = (record) => ({ outcome: 'ok', ...record });",
    'model.mjs': `import models from '${source}'; export default models['${model}'];`,
  };
}
