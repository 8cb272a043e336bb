/**
 * Runs examples/ci/kubernetes.yaml in a real cluster, and changes only its image. The seed of a night comes from the id
 * that the API server gives its Job, so both targets have the same verdict for every seed.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, onTestFailed, test, vi } from 'vitest';
import { JOURNAL, SUMMARY } from '../../../campaign/journal.ts';
import type { CampaignReport } from '../../../report/campaign/summary.ts';
import { build, root } from '../../built.ts';
import { titled } from '../../environments/lab.ts';
import { manifest } from '../manifests.ts';
import { Cluster, whyNoCluster } from './cluster.ts';
import { imageOf } from './images.ts';

const RUNS = 400;
/** Without faults, this store is correct. */
const solo = readFileSync(join(root, 'examples/solo/target.ts'), 'utf8');
const project = (target: string, runs: number) => ({
  'package.json': '{ "type": "module" }',
  'target.ts': target,
  'campaign.yaml': `runs: ${runs}\nentries: [{ target: ./target.ts, nemesis: none, time-limit: 2, rate: 50, key-count: 1 }]`,
});
const projects = {
  correct: project(solo, RUNS),
  forgetful: project(solo.replace('values.get(key) ?? null', 'null'), 4),
};

interface JobStatus {
  readonly conditions?: readonly { readonly type: string; readonly reason: string; readonly message: string }[];
}

const reason = whyNoCluster();

describe.skipIf(reason)(titled('a night on Kubernetes', reason), () => {
  let cluster: Cluster;
  beforeAll(async () => {
    await build();
    cluster = new Cluster();
    await cluster.open(projects);
  });
  afterAll(() => cluster.close());

  /** Starts a night as the comment of the file says, in a namespace and on a volume of its own. */
  async function start(name: keyof typeof projects) {
    const kubectl = (typed: string, input?: string) => cluster.kubectl(`--namespace ${name} ${typed}`, input);
    const logs = () => kubectl('logs -l job-name=now --tail=-1 --prefix');
    onTestFailed(async () => console.log(await kubectl('get pods,events'), await logs()));
    const volume = join(cluster.folder, name);
    mkdirSync(volume);
    await kubectl(`create namespace ${name}`);
    await kubectl('apply -f -', volumeManifest(name, volume));
    await kubectl('apply -f -', manifest('kubernetes.yaml').replace('registry.example.com/my-project', imageOf(name)));
    const id = await kubectl('create job now --from=cronjob/harness -o jsonpath={.metadata.uid}');
    const endOfJob = async () => {
      const status: JobStatus = JSON.parse(await kubectl('get job now -o jsonpath={.status}'));
      return status.conditions?.find(({ type }) => type === 'Complete' || type === 'Failed');
    };
    const ended = () => vi.waitUntil(endOfJob, { timeout: 500_000, interval: 1_000 });
    return { kubectl, logs, volume, id, ended };
  }

  test.each([
    ['&pods 4', '&pods 3'],
    ["'0-3'", "'0-4'"],
    ['completionMode: Indexed', 'completionMode: NonIndexed'],
  ])('a Job that would complete without a merge is refused: %s becomes %s', async (right, wrong) => {
    const apply = cluster.kubectl('apply --dry-run=server -f -', manifest('kubernetes.yaml').replace(right, wrong));
    await expect(apply).rejects.toThrow(/is invalid: .*successPolicy/s);
  });

  test('a correct target completes, and an evicted pod continues its shard', async () => {
    const { kubectl, logs, volume, id, ended } = await start('correct');
    const store = join('nights', id, '1');
    const journal = () => readFileSync(join(campaignIn(join(volume, store)), JOURNAL), 'utf8');
    await vi.waitFor(journal, { timeout: 500_000, interval: 10 });
    const pid = Number((await execa('pgrep', ['--full', `/store/${store}$`])).stdout);
    await vi.waitUntil(() => runsIn(journal()) > 0, { timeout: 120_000, interval: 2 });

    // The campaign is stopped until the signal has arrived, because it might otherwise finish before the eviction.
    process.kill(pid, 'SIGSTOP');
    const before = journal();
    const pods = 'get pods -l batch.kubernetes.io/job-completion-index=0 -o jsonpath={.items[*].metadata.name}';
    const name = await kubectl(pods);
    const eviction = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } });
    await kubectl(`create --raw /api/v1/namespaces/correct/pods/${name}/eviction -f -`, eviction);
    const pendingSigterm = /^ShdPnd:\s+0+4000$/m;
    await expect.poll(() => readFileSync(`/proc/${pid}/status`, 'utf8')).toMatch(pendingSigterm);
    process.kill(pid, 'SIGCONT');
    await expect.poll(() => existsSync(`/proc/${pid}`)).toBe(false);
    expect(summaryOf(campaignIn(join(volume, store)))).toMatchObject({ interrupted: true });
    expect(runsIn(journal())).toBeLessThan(RUNS / 4);

    expect(await ended()).toMatchObject({ type: 'Complete' });
    expect(await kubectl(pods)).not.toBe(name);
    // An eviction does not count against backoffLimit.
    expect(await kubectl('get job now -o jsonpath={.status.failed}')).toBe('');
    expect(journal().startsWith(before)).toBe(true);
    expect(runsIn(journal())).toBe(RUNS / 4);
    expect(await logs()).toMatch(new RegExp(`Merging all shards\\n.*\\] VALID [^\\n]* ${RUNS} runs`, 's'));
    expect(summaryOf(campaignIn(join(volume, 'results'))).totals.runs).toBe(RUNS);
  });

  test('a planted bug fails the Job at once, with its report on the volume', async () => {
    const { kubectl, logs, volume, ended } = await start('forgetful');
    expect(await ended()).toMatchObject({
      type: 'Failed',
      reason: 'PodFailurePolicy',
      message: expect.stringContaining('exit code 1 '),
    });
    const phases = await kubectl('get pods -o jsonpath={.items[*].status.phase}');
    expect(phases.split(' ').sort()).toEqual(['Failed', 'Succeeded', 'Succeeded', 'Succeeded']);
    expect(await logs()).toMatch(/Merging all shards\n.*\] INVALID /s);

    const merged = campaignIn(join(volume, 'results'));
    const { campaign, totals } = summaryOf(merged);
    expect(merged).toBe(join(volume, 'results', 'campaigns', `night-${campaign.seed}-merged`));
    expect(totals.runs).toBe(4);
    const [reproduction = 'no reproduction'] = readdirSync(join(merged, 'regressions'));
    expect(readFileSync(join(merged, 'report.html'), 'utf8')).toContain(reproduction.replace('.json', ''));
  });
});

const campaignIn = (store: string): string => join(store, 'campaigns', readdirSync(join(store, 'campaigns')).join());
const summaryOf = (campaign: string): CampaignReport => JSON.parse(readFileSync(join(campaign, SUMMARY), 'utf8'));
const runsIn = (journal: string): number => journal.split('\n').length - 2;

/** A local volume, because the kubelet applies fsGroup to it, and not to a hostPath. */
const volumeManifest = (name: string, path: string): string => `
apiVersion: v1
kind: PersistentVolume
metadata: { name: ${name} }
spec:
  accessModes: [ReadWriteMany]
  capacity: { storage: 20Gi }
  local: { path: '${path}' }
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }]`;
