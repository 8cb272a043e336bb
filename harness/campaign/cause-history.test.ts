/** The causes that campaigns up to 0.3.0 have stored keep their states. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { causesOf } from '../old-formats/causes.ts';
import { causeCounts, stateText } from './cause-history.ts';
import { addCampaign, HISTORY, type OldCause, readStoredCampaigns, type StoredCampaign } from './database.ts';

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-causes-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

const cause = (shape: string, target = 'raft'): OldCause => {
  const failure = { checker: 'linearizable', shape, because: `${shape} of key 7` };
  return { row: { target, ...failure, times: 2, run: null }, failure, plan: undefined };
};

function night(number: number, failing: readonly OldCause[], plan = 'p'): StoredCampaign {
  const zeros = { jobs: 1, runs: 9, failures: 0, crashes: 0, faults: 0, virtualMs: 0, elapsedMs: 0 };
  const coverage = { reached: 0, situations: 0, pairs: 0, causes: failing.length, targets: [], samples: [] };
  return { id: `${number}`, name: `${number}`, endedAtMs: number, plan, machine: 'm', ...zeros, ...coverage, failing };
}

/** Writes the tables as 0.3.0 did. */
function addAsRelease(campaign: StoredCampaign): void {
  addCampaign(store, campaign);
  const database = new DatabaseSync(join(store, HISTORY));
  const { id, failing, retried = [] } = campaign;
  const causes = failing.map(({ row }) => row);
  const plans = failing.flatMap(({ row: { target, checker, shape }, plan }) =>
    plan ? { target, checker, shape, plan } : [],
  );
  for (const [table, rows] of Object.entries({ cause: causes, failing_plan: plans, retry: retried }))
    for (const row of rows)
      database
        .prepare(`insert into ${table} (id, ${Object.keys(row)}) values (?${', ?'.repeat(Object.keys(row).length)})`)
        .run(id, ...Object.values(row));
  database.exec('drop table night');
  database.close();
}

test('tells new causes from known ones, and those that were not seen', () => {
  const nights = [
    night(1, [cause('lost-update')]),
    night(2, [cause('stale-read'), cause('lost-update')]),
    night(3, [cause('other', 'kv')], 'another plan'),
    night(4, [cause('lost-update', 'kv'), cause('stale-read')]),
  ];
  for (const one of nights) addAsRelease(one);
  const stored = readStoredCampaigns(store);
  expect(stored).toEqual(nights);
  const last = stored.at(-1) as StoredCampaign;
  const causes = causesOf(last, stored.slice(0, -1));
  expect(causes.map(({ state, target, shape, sinceMs }) => [state, target, shape, sinceMs])).toEqual([
    ['new', 'kv', 'lost-update', 4],
    ['known', 'raft', 'stale-read', 2],
    ['not seen', 'raft', 'lost-update', 1],
  ]);
  expect(causeCounts(causes)).toBe('1 new, 1 known, 1 not seen, 0 gone');
});

test('a cause is gone only after its plan has passed, and is listed until then', () => {
  const key = { target: 'raft', checker: 'linearizable', shape: 'lost-update' };
  const nights: readonly StoredCampaign[] = [
    night(1, [{ ...cause('lost-update'), plan: '{}' }]),
    night(2, []),
    { ...night(3, []), retried: [{ ...key, outcome: 'fails' }] },
    { ...night(4, []), retried: [{ ...key, outcome: 'passes' }] },
    night(5, []),
  ];
  for (const one of nights) addAsRelease(one);
  expect(readStoredCampaigns(store)).toEqual(nights);
  expect(nights.map((one, i) => causesOf(one, nights.slice(0, i)).map(stateText).join())).toEqual([
    'new',
    'not seen',
    'not seen, still fails',
    'gone',
    '',
  ]);
});

test('an old shape is compared as its kind, and shown as it was stored', () => {
  for (const [at, shape] of ['election-safety', 'log matching', 'election safety'].entries())
    addAsRelease(night(at, [{ ...cause(shape), row: { ...cause(shape).row, checker: 'invariants' } }]));
  const nights = readStoredCampaigns(store);
  expect(nights.map((one, at) => causesOf(one, nights.slice(0, at))[0])).toMatchObject([
    { state: 'new' },
    { state: 'new' },
    { state: 'known', shape: 'election safety' },
  ]);
});

test('reads a history that was written before causes were stored', () => {
  addAsRelease(night(1, [cause('stale-read')]));
  const database = new DatabaseSync(join(store, HISTORY));
  database.exec('drop table cause; drop table failing_plan; drop table retry');
  database.close();
  const old = { ...night(1, []), causes: 1 };
  expect(readStoredCampaigns(store)).toEqual([old]);
  addAsRelease(night(2, [cause('stale-read')]));
  expect(readStoredCampaigns(store)).toEqual([old, night(2, [cause('stale-read')])]);
});
