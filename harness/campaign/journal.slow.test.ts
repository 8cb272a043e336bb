/**
 * Tests that a campaign continues from its journal without losing or repeating a run, and that a damaged journal is
 * refused.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { TestPlan } from '../plan/plan.ts';
import { type CampaignReport, campaignSummary, testedRows } from '../report/campaign/summary.ts';
import { styleOf } from '../report/layout.ts';
import { symptomKey, symptomOf } from '../runner/bug/symptom.ts';
import type { RunOutcome, RunPool } from '../search/run-pool.ts';
import type { Campaign } from './campaign.ts';
import { toStoredCampaign } from './database.ts';
import { entriesOf } from './draws/index.ts';
import { driveCampaign } from './drive.ts';
import { findingsWithoutBug } from './findings.ts';
import { JOURNAL, Journal, readJournal } from './journal.ts';
import { type Totals, totalsOf } from './totals.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'harness-journal-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const campaign = (over: Partial<Campaign> = {}): Campaign => ({
  version: 1,
  name: 'test',
  seed: 4,
  minutes: null,
  runs: 40,
  shard: { index: 1, of: 1 },
  entries: entriesOf({ target: ['raft'], bug: ['random'] }, () => ''),
  ...over,
});

/** A pool with fake outcomes that depend on the seed: some runs fail, and some are unknown. */
class FakePool implements RunPool {
  readonly jobs = 3;
  readonly seeds: number[] = [];
  readonly #most: number;
  readonly #stop: AbortController | undefined;

  constructor(most = Number.POSITIVE_INFINITY, stop?: AbortController) {
    this.#most = most;
    this.#stop = stop;
  }

  async run({ seed, rate, bug }: TestPlan): Promise<RunOutcome | undefined> {
    if (this.seeds.length >= this.#most) {
      this.#stop?.abort();
      return undefined;
    }
    this.seeds.push(seed);
    const valid = seed % 5 === 0 ? false : seed % 7 === 0 ? 'unknown' : true;
    const because = `${bug} at ${seed}.`;
    const problems = valid === true ? {} : { made: { valid, because } as const };
    const situations = { 'election won': { times: 2, under: seed % 2 === 0 ? { kill: 1 } : {} } };
    const summary = {
      operations: rate,
      ops: {},
      measures: {},
      nemesis: {},
      situations,
      faults: 3,
      virtualMs: 1_000,
      wallMs: 10,
      cpuMs: 3,
    };
    return { valid, problems, ...summary };
  }

  async close(): Promise<void> {}
}

const drivenBy = (journal: Journal, pool: RunPool, signal = new AbortController().signal) =>
  driveCampaign({ journal, pool, store: folder, signal, refused: new Set(), now: () => 0 });

async function whole(): Promise<Journal> {
  const journal = Journal.create(folder, campaign());
  await drivenBy(journal, new FakePool());
  journal.close();
  return journal;
}

test('the totals add up processor time, and real time for the records of earlier versions', async () => {
  await whole();
  const { records } = readJournal(folder);
  expect(totalsOf(campaign(), records).cpuMs).toBe(40 * 3);
  const earlier = records.map(({ cpuMs: _cpuMs, ...record }) => record);
  expect(totalsOf(campaign(), earlier).cpuMs).toBe(40 * 10);
});

test('the totals name what most runs could not test', async () => {
  await whole();
  const records = readJournal(folder).records.map((one, at) => ({
    ...one,
    notReached: ['power failures on db', ...(at === 0 ? ['a leader'] : [])],
  }));
  expect(totalsOf(campaign(), records).notReached).toEqual(['power failures on db']);
});

test('a resumed campaign has the same totals', async () => {
  const { records } = await whole();
  const expected = totalsOf(campaign(), records);
  expect(expected.runs).toBe(40);
  expect(expected.outcomes.invalid).toBeGreaterThan(3);
  const second = mkdtempSync(join(folder, 'second-'));
  const stop = new AbortController();
  const first = Journal.create(second, campaign());
  await drivenBy(first, new FakePool(17, stop), stop.signal);
  first.close();
  expect(first.records.length).toBe(17);
  const again = Journal.open(second);
  const pool = new FakePool();
  await drivenBy(again, pool);
  again.close();
  expect(pool.seeds.length).toBe(40 - 17);
  expect(totalsOf(campaign(), again.records)).toEqual(expected);
  const causesOf = (all: typeof records) =>
    new Map(all.map(({ number, cause }) => [number, cause && symptomKey(symptomOf(cause))]));
  expect(causesOf(again.records)).toEqual(causesOf(records));
});

/** A kill can leave any prefix of the file. The test cuts it about once in every few lines. */
test('continues from a journal that was cut off anywhere', async () => {
  const { records } = await whole();
  const expected = totalsOf(campaign(), records);
  const text = readFileSync(join(folder, JOURNAL));
  const firstLine = text.indexOf(10) + 1;
  for (let cut = firstLine; cut < text.length; cut += 997) {
    writeFileSync(join(folder, JOURNAL), text.subarray(0, cut));
    const journal = Journal.open(folder);
    await drivenBy(journal, new FakePool());
    journal.close();
    const numbers = Journal.open(folder).records.map(({ number }) => number);
    expect(numbers.sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, i) => i));
    expect(totalsOf(campaign(), journal.records)).toEqual(expected);
  }
});

test('all shards together have the totals of one campaign', async () => {
  const { records } = await whole();
  const parts = await Promise.all(
    [1, 2, 3].map(async (index) => {
      const journal = Journal.create(mkdtempSync(join(folder, 'shard-')), campaign({ shard: { index, of: 3 } }));
      await drivenBy(journal, new FakePool());
      journal.close();
      return journal.records;
    }),
  );
  expect(totalsOf(campaign(), parts.flat())).toEqual(totalsOf(campaign(), records));
});

test('two processes that resume the same campaign count every run once', async () => {
  const { records } = await whole();
  const second = mkdtempSync(join(folder, 'second-'));
  Journal.create(second, campaign()).close();
  const journals = [Journal.open(second), Journal.open(second)];
  const pools = journals.map(() => new FakePool());
  await Promise.all(journals.map((journal, i) => drivenBy(journal, pools[i] ?? new FakePool())));
  for (const journal of journals) {
    journal.refresh();
    journal.close();
    expect(totalsOf(campaign(), journal.records)).toEqual(totalsOf(campaign(), records));
  }
  // Both processes executed some of the runs.
  for (const { seeds } of pools) expect(seeds.length).toBeGreaterThan(5);
  const numbers = Journal.open(second).records.map(({ number }) => number);
  expect(numbers.sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, i) => i));
});

test('records an internal error as a crashed run, and continues', async () => {
  const journal = Journal.create(folder, campaign());
  const pool = new FakePool();
  const run = pool.run.bind(pool);
  let begun = 0;
  pool.run = async (plan) => {
    if (++begun === 5) throw new Error('lost');
    return run(plan);
  };
  await drivenBy(journal, pool);
  journal.close();
  expect(totalsOf(campaign(), journal.records)).toMatchObject({ runs: 40, outcomes: { crashed: 1 } });
});

test.each([
  ['invalid', ['raft']],
  ['unknown', []],
  ['crashed', []],
] as const)('a night with a run that is %s counts as a test of %j', async (outcome, targets) => {
  const correct = campaign({ entries: entriesOf({ target: ['raft'] }, () => '') });
  const failed = (await whole()).records.filter((record) => record.outcome === 'invalid');
  const records = failed.map((record) => ({ ...record, outcome, bug: null }));
  const totals = {
    ...totalsOf(correct, records),
    failures: findingsWithoutBug(records).map(({ failing }) => failing),
    failedReplays: [],
  };
  const end = { id: 'night', endedAtMs: 0, jobs: 1, bugs: [], knownCauses: [], totals };
  expect(toStoredCampaign(correct, records, end).testedTargets).toEqual(targets);
});

test('a promise is tried if one run has checked it', async () => {
  const { campaign, records } = await whole();
  const clause = 'the promise majorityServes, because it had no probe';
  const notReachedWith = (held: string[]) =>
    totalsOf(
      campaign,
      records.map((one, i) => ({
        ...one,
        entry: 0,
        notReached: i ? [clause] : [],
        untriedPromises: { majorityServes: clause },
        held: i ? [] : held,
      })),
    ).notReached;
  expect([notReachedWith([]), notReachedWith(['promise majorityServes'])]).toEqual([[clause], []]);
});

test.each([
  [(lines: string[]) => ['{"seed":1}', ...lines.slice(1)], /journal\.jsonl:1: expected the campaign/],
  [(lines: string[]) => ['', ...lines.slice(1)], /journal\.jsonl:1: expected the campaign, got nothing/],
  [(lines: string[]) => [lines[0]?.replace('"version":1', '"version":9') ?? ''], /has version 9/],
  [(lines: string[]) => [lines[0]?.replace('"version":6', '"version":7') ?? ''], /a newer harness began/],
  [
    (lines: string[]) => lines.with(7, lines[7]?.slice(9) ?? ''),
    /journal\.jsonl:8: expected a run, got .*delete this line/,
  ],
  [(lines: string[]) => lines.with(3, '[]'), /journal\.jsonl:4: expected a run/],
])('refuses a damaged journal, and names the line (case %#)', async (damage, message) => {
  const journal = await whole();
  const lines = readFileSync(join(journal.directory, JOURNAL), 'utf8').split('\n').slice(0, -1);
  writeFileSync(join(folder, JOURNAL), `${damage(lines).join('\n')}\n`);
  expect(() => Journal.open(folder)).toThrow(
    expect.objectContaining({ name: 'UserError', message: expect.stringMatching(message) }),
  );
});

test('an invalid run counts although another process has recorded its number as valid', async () => {
  const { records } = await whole();
  const [one, other] = [Journal.open(folder), Journal.open(folder)];
  for (const record of records.filter(({ outcome }) => outcome === 'valid')) {
    expect(one.append({ ...record, outcome: 'invalid' })).toBe(true);
    expect(other.append(record)).toBe(false);
  }
  one.close();
  other.close();
  for (const journal of [one, other, readJournal(folder)])
    expect(totalsOf(campaign(), journal.records)).toMatchObject({ runs: 40, outcomes: { valid: 0 } });
});

test('refuses to open a folder without a journal, and to replace an existing journal', async () => {
  expect(() => Journal.open(folder)).toThrow(/is not a campaign/);
  await whole();
  expect(() => Journal.create(folder, campaign())).toThrow(/--resume/);
});

test('a short campaign names the faults without an effect, and a long one is unknown because of them', async () => {
  const { records } = await whole();
  const paused = records.map(({ held: _, ...record }) => ({ ...record, bug: null, bit: ['pause'] }));
  const totalsWith = (nodes: string, all = paused) =>
    totalsOf(
      campaign({
        entries: entriesOf({ target: ['raft'], nemesis: ['partition', 'pause', 'kill:one'], nodes }, () => ''),
      }),
      all,
    );
  expect(totalsWith('3')).toMatchObject({ notTried: ['partition', 'kill'], toothless: [] });
  const combined = paused.map((one) => ({ ...one, bit: ['compound'] }));
  expect(totalsWith('3', combined).notTried).toEqual(['kill']);
  const idle = ['partition', 'kill'];
  expect(totalsWith('1', Array(5).fill(paused).flat())).toMatchObject({ notTried: idle, toothless: idle });
});

test.each([
  ['crash:power+write', ['kill']],
  ['crash:power+kill', ['disk', 'kill']],
])('a campaign with %s has not tried %j', async (name, notTried) => {
  const records = (await whole()).records
    .slice(0, 1)
    .map((one) => ({ ...one, bit: ['crash'], held: [`nemesis ${name}`] }));
  const entries = entriesOf({ target: ['raft'], nemesis: ['disk', 'kill'] }, () => '');
  expect(totalsOf(campaign({ entries }), records).notTried).toEqual(notTried);
});

test.each(['packet', 'partition'])('a campaign misses %s on one node only if the user has named it', async (name) => {
  const { records } = await whole();
  const many = Array(5)
    .fill(records.map(({ held: _, ...record }) => ({ ...record, bug: null, bit: ['pause'] })))
    .flat();
  const misses = (request: object) =>
    totalsOf(campaign({ entries: entriesOf({ target: ['raft'], ...request }, () => '') }), many).toothless.includes(
      name,
    );
  expect([{ nodes: '1' }, { nodes: '3' }, { nodes: '1', nemesis: [name] }].map(misses)).toEqual([false, true, true]);
});

test.each([
  ['stormy', 'with many faults at once'],
  ['reconnecting', 'with crashes of databases'],
])('the summary describes the profile %s, and the totals keep its name', async (way, text) => {
  const drawn = campaign({});
  const records = (await whole()).records.map((record) => ({ ...record, way }));
  const totals: Totals = { ...totalsOf(drawn, records), failures: [], failedReplays: [] };
  expect(Object.keys(totals.ways)).toEqual([way]);
  expect(new Map(testedRows({ campaign: drawn, totals } as CampaignReport)).get('Mix')).toContain(text);
});

test('the summary warns of runs without a fault, and says nothing about faults if there was no run', async () => {
  const idle = campaign({ entries: entriesOf({ target: ['raft'], nemesis: ['pause'] }, () => '') });
  const valid = (await whole()).records.filter(({ outcome }) => outcome === 'valid');
  const summaryOf = (records: typeof valid) =>
    campaignSummary(
      {
        campaign: idle,
        totals: { ...totalsOf(idle, records), failures: [], failedReplays: [] },
        findings: [],
        causes: [],
        bugs: [],
        unreadable: [],
        notReplayed: [],
        valid: true,
        validWithoutAccepted: true,
        passed: true,
        refusals: [],
        directory: folder,
        interrupted: true,
        resume: 'harness campaign --resume',
      },
      { style: styleOf(false), width: 80 },
    );
  expect(summaryOf([])).toMatch(/^Not tried +nemesis pause; workload register,/m);
  const crashes = valid.slice(0, 1).map((one) => ({ ...one, bit: ['crash'], held: ['nemesis crash:pause'] }));
  expect(summaryOf(crashes)).not.toMatch(/nemesis\s+pause/);
  const withFaults = (faults: number) => valid.map((record) => ({ ...record, faults, bit: [] }));
  const warns = (records: typeof valid) => /^Warning +No run had a fault/m.test(summaryOf(records));
  expect([[], withFaults(0), withFaults(1)].map(warns)).toEqual([false, true, false]);
});
