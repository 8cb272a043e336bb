/** Resumes and merges journals whose records have no plans. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';
import { drawRun, entriesOf } from '../campaign/draws/index.ts';
import { readJournal } from '../campaign/journal.ts';
import type { EntryRequest } from '../campaign/plan-file.ts';
import { crashRecord, storedPlanOf } from '../campaign/record.ts';
import { replayLine } from '../plan/replay-line.ts';
import type { CampaignReport } from '../report/campaign/summary.ts';
import { build } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { fixtureOf } from '../testing/releases/releases.ts';
import { presentEntry } from './journals.ts';

const sandbox = new Sandbox();
const folder = () => sandbox.path('store/campaigns/night');
const copy = (release: string, part: string) => cpSync(fixtureOf(release, part), sandbox.path(), { recursive: true });
const COMMANDS = ['--jobs 1 --resume', 'merge'];

async function campaign(command: string, from = folder()) {
  const { code, out, err } = await sandbox.run(`campaign ${command} ${from} --store ${sandbox.path('store')} --json`);
  expect(code, err).toBeLessThan(3);
  const report: CampaignReport = JSON.parse(out);
  return { code, ...report };
}

beforeAll(build);

describe.each(COMMANDS)('campaign %s', (command) => {
  test('keeps a failure that was not stored, although its rule is accepted', async () => {
    copy('99504600', 'interrupted');
    cpSync(fixtureOf('99504600', 'accepted/regressions'), sandbox.path('regressions'), { recursive: true });
    const journal = readFileSync(`${folder()}/journal.jsonl`, 'utf8');
    const lost = journal.match(/"outcome":"invalid"/g) ?? [];
    writeFileSync(`${folder()}/journal.jsonl`, journal.replace('"runs":400', `"runs":${lost.length + 4}`));
    const { code, passed, findings, bugs, directory } = await campaign(command);
    expect([code, passed]).toEqual([1, false]);
    expect(findings.filter(({ name }) => name === undefined)).toMatchObject([
      { failing: { outcome: 'invalid', shape: 'stale-read', times: lost.length }, replay: null, run: null },
    ]);
    expect(bugs).toMatchObject([{ accepted: expect.any(String) }]);
    const { out } = await sandbox.run(`inspect ${directory}`);
    expect(out).toMatch(/the journal has no usable plan[\s\S]*INVALID {2}\.\/target\.mjs, linearizable/);
  });

  test.each(['8b5718e9', '33039851', '99504600'])('takes the plans of %s from its summary', async (release) => {
    copy(release, 'accepted');
    const before: CampaignReport = JSON.parse(readFileSync(`${folder()}/summary.json`, 'utf8'));
    const linesOf = ({ findings, bugs }: CampaignReport) =>
      [...findings, ...bugs.flatMap(({ otherRuns }) => otherRuns)].flatMap(
        ({ replay }) => /(?<=^npx (?:--no-install )?harness )test .*/.exec(replay ?? '')?.[0] ?? [],
      );
    expect(linesOf(before)).not.toEqual([]);
    const first = await campaign(command);
    // The second time reads what the first one has written.
    for (const after of [first, await campaign(command, first.directory)]) {
      // Each run has the accepted bug, so none shows that anything else holds.
      expect(after).toMatchObject({ code: 2, bugs: [{ accepted: expect.any(String) }] });
      expect(linesOf(after)).toEqual(expect.arrayContaining(linesOf(before)));
    }
  });
});

test('a known bug does not pass while a failure without a plan may belong to it', async () => {
  copy('99504600', 'accepted');
  copy('99504600', 'interrupted');
  rmSync(`${folder()}/summary.json`);
  const remembers = `export default { name: 'forgetful', nodes: [1, 1], workloads: ['rw-register'], start() {}, open({ runtime }) {
      const values = new Map();
      return { async invoke({ f, value }) {
        await new Promise((resolve) => runtime.timers.after(1, resolve));
        if (f === 'write') values.set(value.key, value.value);
        return { ...value, value: values.get(value.key) ?? null };
      } };
    } };`;
  sandbox.write('target.mjs', remembers);
  // Without the hash of the code, the merge does not notice the repair, and replays the bug.
  const journal = readFileSync(`${folder()}/journal.jsonl`, 'utf8');
  writeFileSync(`${folder()}/journal.jsonl`, journal.replace(/,"code":\{.*?\}/, ''));
  const { code, bugs } = await campaign('merge');
  expect([code, bugs]).toMatchObject([1, [{ state: 'not tried' }]]);
  expect(bugs[0]?.notes.join()).toContain('has no plan');
});

describe('the plan of a record', () => {
  function oldJournal(request: EntryRequest, lane: 'simulated' | 'real' = 'simulated') {
    const entries = entriesOf(request, () => '');
    const madeWith = { package: '0.6.0', node: '22.0.0' };
    const head = {
      version: 1,
      name: 'night',
      seed: 5,
      entries,
      minutes: null,
      runs: 60,
      shard: { index: 1, of: 1 },
      madeWith,
    };
    const runs = Array.from({ length: head.runs }, (_, number) => {
      const drawn = drawRun(head, { lane, number });
      const { plan: _plan, ...record } = crashRecord(
        { lane, number, drawn, plan: drawn.plan, atMs: 0, run: null },
        'Why.',
      );
      return { plan: drawn.plan, record };
    });
    const write = (records: readonly object[], lines: readonly string[], seed = head.seed) => {
      const findings = lines.map((replay, number) => ({ failing: { best: { number } }, replay }));
      mkdirSync(folder(), { recursive: true });
      writeFileSync(`${folder()}/summary.json`, JSON.stringify({ campaign: { seed }, findings }));
      writeFileSync(
        `${folder()}/journal.jsonl`,
        [head, ...records].map((line) => `${JSON.stringify(line)}\n`).join(''),
      );
      return readJournal(folder()).records.map(storedPlanOf);
    };
    return { plans: runs.map(({ plan }) => plan), records: runs.map(({ record }) => record), write };
  }

  test.each<[EntryRequest, 'simulated' | 'real']>([
    [{}, 'simulated'],
    [{ target: ['raft'], bug: ['random'], values: { limits: { longestGapMs: 900 }, latencyMs: 3 } }, 'simulated'],
    [{ target: ['etcd', 'raft'], env: ['local'], runs: 30 }, 'real'],
  ])('is that of its replay line with %j', (request, lane) => {
    const { plans, records, write } = oldJournal(request, lane);
    expect(write(records, plans.map(replayLine))).toEqual(plans);
  });

  test('is never that of another run', () => {
    const { plans, records, write } = oldJournal({ target: ['raft'], nodes: '3' });
    const [first, lines] = [records.slice(0, 1), plans.map(replayLine)];
    const edits = [' --env local', ' --nodes 5', ' --unknown 1', ' --target locks', ' --rate fast'];
    expect(edits.flatMap((edit) => write(first, [lines[0] + edit]))).toEqual(edits.map(() => undefined));
    expect(write(first, lines, 6)).toEqual([undefined]);
  });

  test('is that of its stored run, also in a store that was moved', () => {
    const { plans, records, write } = oldJournal({ target: ['raft'], env: ['local'], runs: 60 }, 'real');
    mkdirSync(sandbox.path('store/raft-register/run'), { recursive: true });
    writeFileSync(sandbox.path('store/raft-register/run/plan.json'), JSON.stringify(plans[3]));
    const moved = [{ ...records[3], run: '/elsewhere/store/raft-register/run' }, records[4] ?? {}];
    expect(write(moved, [])).toEqual([plans[3], undefined]);
  });
});

test.each<[EntryRequest, readonly string[]]>([
  [{}, []],
  [{ nemesis: ['kill'], rate: '7' }, ['rate', 'nemeses']],
])('an entry with %j that does not say what the user has set keeps %j', (request, fixed) => {
  const entries = entriesOf({ target: ['raft'], ...request }, () => '');
  expect(entries.map(({ draws: _, ...entry }) => presentEntry(entry).draws.fixed)).toEqual([fixed]);
});
