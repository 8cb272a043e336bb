/**
 * Tests of the history of campaigns: each campaign is listed once, slower targets are reported, and damaged files are
 * not changed.
 */
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { storedCampaign as campaign } from '../testing/stored-campaign.ts';
import { addCampaign, HISTORY, readStoredCampaigns, type StoredCampaign } from './database.ts';
import { trendsOf } from './trends.ts';

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-history-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

test('a new history has the mode of other files, and an old one keeps its mode', () => {
  const modeOf = (name: string): number => statSync(join(store, name)).mode & 0o777;
  writeFileSync(join(store, 'other'), '');
  addCampaign(store, campaign(1));
  expect(modeOf(HISTORY)).toBe(modeOf('other'));
  chmodSync(join(store, HISTORY), 0o640);
  addCampaign(store, campaign(2));
  expect(modeOf(HISTORY)).toBe(0o640);
});

test('lists campaigns by time, and replaces a campaign that is added again', () => {
  expect(readStoredCampaigns(store)).toEqual([]);
  addCampaign(store, campaign(2));
  addCampaign(store, campaign(1));
  addCampaign(store, campaign(2, { runs: 900, samples: [] }));
  expect(readStoredCampaigns(store)).toEqual([campaign(1), campaign(2, { runs: 900, samples: [] })]);
  expect(trendsOf(store).campaigns).toMatchObject([
    { name: 'night-1', runsPerSecond: 500 / 60, virtualHours: 1, speeds: { raft: 100 } },
    { name: 'night-2', runsPerSecond: 15, course: [] },
  ]);
});

describe('a slower target', () => {
  const slow = [{ target: 'raft', runs: 500, virtualMs: 3_600_000, wallMs: 60_000 }];

  test.each<[string, Partial<StoredCampaign>, number, RegExp | undefined]>([
    ['by 40 %', { targets: slow }, 5, /^raft ran 40 % slower .* 60 times .* against 100 .* of the 5 campaigns/],
    ['by 10 %', { targets: [{ target: 'raft', runs: 500, virtualMs: 3_240_000, wallMs: 36_000 }] }, 5, undefined],
    ['after two campaigns', { targets: slow }, 2, undefined],
    ['of another plan', { targets: slow, plan: 'other' }, 5, undefined],
    ['on another machine', { targets: slow, machine: 'other' }, 5, undefined],
    ['with other jobs', { targets: slow, jobs: 1 }, 5, undefined],
    ['seen in ten runs', { targets: slow.map((row) => ({ ...row, runs: 10 })) }, 5, undefined],
  ])('%s', (_what, over, before, remark) => {
    for (let night = 1; night <= before; night++) addCampaign(store, campaign(night));
    addCampaign(store, campaign(before + 1, over));
    const { remarks } = trendsOf(store);
    expect(remarks).toEqual(remark === undefined ? [] : [expect.stringMatching(remark)]);
  });
});

describe('a damaged database', () => {
  test.each([
    ['text', 'not a database, and rather longer than the head of one would be, '.repeat(40)],
    ['cut off', undefined],
  ])('%s: is refused and not changed', (_what, text) => {
    const path = join(store, HISTORY);
    addCampaign(store, campaign(1));
    writeFileSync(path, text ?? readFileSync(path).subarray(0, 5_000));
    const before = readFileSync(path);
    const refusal = expect.objectContaining({
      name: 'UserError',
      message: expect.stringMatching(/^cannot read the history of campaigns in .*; move the file away/),
    });
    expect(() => trendsOf(store)).toThrow(refusal);
    expect(() => addCampaign(store, campaign(2))).toThrow(refusal);
    expect(readFileSync(path)).toEqual(before);
  });
});

test('an empty file is an empty history, and takes the next campaign', () => {
  writeFileSync(join(store, HISTORY), '');
  expect(readStoredCampaigns(store)).toEqual([]);
  addCampaign(store, campaign(1));
  expect(readStoredCampaigns(store)).toEqual([campaign(1)]);
});

test('the lock folder that a killed campaign of 0.6.0 has just left does no harm', () => {
  addCampaign(store, campaign(1));
  mkdirSync(join(store, `${HISTORY}.lock`));
  addCampaign(store, campaign(2));
  expect(readStoredCampaigns(store)).toEqual([campaign(1), campaign(2)]);
});

test('a copy of the one file has all campaigns, also while another reader has it open', () => {
  addCampaign(store, campaign(1));
  using reader = new DatabaseSync(join(store, HISTORY));
  reader.exec('select * from campaign');
  addCampaign(store, campaign(2));
  expect(readdirSync(store)).toEqual([HISTORY]);
  cpSync(join(store, HISTORY), join(store, 'cache', HISTORY));
  expect(readStoredCampaigns(join(store, 'cache'))).toEqual([campaign(1), campaign(2)]);
});

test('readers do not exclude each other', () => {
  addCampaign(store, campaign(1));
  using reader = new DatabaseSync(join(store, HISTORY));
  reader.exec('begin; select * from campaign');
  expect(readStoredCampaigns(store)).toEqual([campaign(1)]);
});

test('a file of a later version is refused and not changed', () => {
  addCampaign(store, campaign(1));
  using database = new DatabaseSync(join(store, HISTORY));
  database.exec('pragma user_version = 2');
  const before = readFileSync(join(store, HISTORY));
  expect(() => readStoredCampaigns(store)).toThrow(/is of version 2, .* use a newer one$/);
  expect(() => addCampaign(store, campaign(2))).toThrow(/is of version 2, .* use a newer one$/);
  expect(readFileSync(join(store, HISTORY))).toEqual(before);
});
