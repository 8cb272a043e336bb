/**
 * A campaign in containers: it continues after a kill, stores the failing runs with their reports, and removes its
 * containers. Without a container engine its result is unknown.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { listRuns, reportFile } from '../../histories/store.ts';
import { JOURNAL, readJournal } from '../campaign/journal.ts';
import { findResources } from '../environments/docker/clean.ts';
import { requireEngine } from '../environments/docker/engine.ts';
import type { CampaignReport } from '../report/campaign/summary.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';

const sandbox = new Sandbox();
const reason = await whyNoContainers();
const CAMPAIGN = '--env docker --target raft --nodes 3 --time-limit 3 --workload register --seed 3';

describe.skipIf(reason !== undefined)(`in containers${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  beforeAll(build, 300_000);

  /** Number of containers, networks and volumes of the harness in the engine. */
  const resourcesLeft = async (): Promise<number> => (await findResources((await requireEngine()).docker)).length;

  test('continues after kill -9, stores failing runs, and leaves no containers', async () => {
    const store = sandbox.path('store');
    const directory = join(store, 'campaigns', 'night');
    const bug = '--bug answered-before-replication --nemesis partition,kill --rate 60';
    const typed = `campaign ${CAMPAIGN} ${bug} --real-runs 3 --name night --store ${store}`;
    const killed = execa('node', [join(root, 'bin/harness.js'), ...typed.split(' ')], { reject: false });
    const done = () =>
      existsSync(join(directory, JOURNAL)) ? readFileSync(join(directory, JOURNAL), 'utf8').split('\n').length - 2 : 0;
    const isUnderWay = async () => done() > 0 && (await resourcesLeft()) > 0;
    await vi.waitUntil(isUnderWay, { timeout: 45_000, interval: 50 });
    killed.kill('SIGKILL');
    await killed;
    const before = readJournal(directory).records;
    const { code, result } = await sandbox.json<CampaignReport>(`campaign --resume ${directory} --store ${store}`);
    expect(code).toBe(0);
    const { records } = readJournal(directory);
    expect(records.slice(0, before.length)).toEqual(before);
    expect(records.map(({ number }) => number)).toEqual([0, 1, 2]);
    expect(result.totals).toMatchObject({ runs: 3, environments: { docker: 3 }, planted: [{ runs: 3 }] });
    const failed = records.filter(({ outcome }) => outcome === 'invalid');
    expect(failed.length).toBeGreaterThan(0);
    for (const { run } of failed) expect(existsSync(join(run ?? '', reportFile))).toBe(true);
    // The run that was killed has no results and belongs to no record.
    const kept = listRuns(store).flatMap(({ judged, path }) => (judged ? [path] : []));
    expect(kept).toEqual(records.flatMap(({ run }) => run ?? []));
    await vi.waitUntil(async () => (await resourcesLeft()) === 0, { timeout: 20_000, interval: 100 });
  });

  test('stores nothing if all runs are valid', async () => {
    const store = sandbox.path('store');
    const { code, out } = await sandbox.run(`campaign ${CAMPAIGN} --nemesis pause --real-runs 1 --store ${store}`);
    expect({ code, out }).toEqual({
      code: 0,
      out: expect.stringMatching(/^VALID .*: 1 run\n\nRuns +1 valid; 1 in docker\n/),
    });
    expect(out).not.toMatch(/each core|situations/);
    expect(listRuns(store)).toEqual([]);
    expect(existsSync(join(store, 'latest'))).toBe(false);
    expect(await resourcesLeft()).toBe(0);
  });
});

test('is unknown without a container engine', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nonexistent/engine.sock');
  try {
    const { code, out } = await sandbox.run(`campaign ${CAMPAIGN} --real-runs 1 --store ${sandbox.path('store')}`);
    expect(code).toBe(2);
    expect(out).toMatch(/^UNKNOWN .*: 0 runs\n\nRuns +none; no runs in docker\n/);
    expect(out).toMatch(/Not done +docker: DOCKER_HOST is unix:\/\/\/nonexistent\/engine\.sock/);
  } finally {
    vi.unstubAllEnvs();
  }
});
