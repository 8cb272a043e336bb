/**
 * `npm run bench maelstrom`: measures whether 25 real processes that speak Maelstrom's protocol keep their rate, and how
 * many messages the harness can carry. Its processor time does not include that of the nodes.
 * `npm run bench maelstrom -- campaign [FOLDER]`: the cluster time that a campaign of one minute tests on nodes in Python,
 * beside that of one run at a time, or of the built version in FOLDER.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Totals } from '../harness/campaign/totals.ts';
import { number } from '../harness/core/wording.ts';
import { findTarget } from '../harness/definitions/loading/loaded.ts';
import { DEFAULTS, type PlanOptions } from '../harness/plan/plan.ts';
import { planOf } from '../harness/plan/plan-of.ts';
import { runTest } from '../harness/runner/run.ts';

const NODE = fileURLToPath(new URL('../../harness/testing/environments/maelstrom-node.mjs', import.meta.url));
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const GOSSIP = { workload: 'broadcast', nodes: 25, rate: 100, timeLimitSeconds: 20, latencyMs: 100 };
/** Two nodes pass this many messages each back and forth, as fast as they can. */
const BALLS = 500;

const line = (what: string, value: string): void => console.log(`${what.padEnd(66)} ${value.padStart(10)}`);

const folder = mkdtempSync(join(tmpdir(), 'harness-bench-'));
try {
  console.log(`Node.js ${process.versions.node}, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)}`);
  if (process.argv[2] === 'campaign') compareCampaigns(process.argv[3]);
  else await measureTraffic();
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exit();

function compareCampaigns(other: string | undefined): void {
  const file = join(folder, 'echo.json');
  const command = ['python3', join(ROOT, 'examples/maelstrom/echo.py')];
  writeFileSync(file, JSON.stringify({ name: 'bench', protocol: 'maelstrom', command, workloads: ['echo'] }));
  const clusterSeconds = (what: string, root: string, flags: readonly string[]): number => {
    const words = ['campaign', '--target', file, '--minutes', '1', '--seed', '1', '--json', ...flags];
    const main = resolve(root, 'bin/harness.js');
    const { stdout, stderr } = spawnSync(process.execPath, [main, ...words], { cwd: folder, encoding: 'utf8' });
    if (stdout === '') throw new Error(stderr);
    const { runs, virtualMs, elapsedMs } = (JSON.parse(stdout) as { totals: Totals }).totals;
    line(
      `${what}: cluster time of ${runs} runs in ${Math.round(elapsedMs / 1000)} s`,
      `${Math.round(virtualMs / 1000)} s`,
    );
    return virtualMs / 1000;
  };
  const before = clusterSeconds(other ?? 'one at a time', other ?? ROOT, other === undefined ? ['--jobs', '1'] : []);
  line('ratio', (clusterSeconds('side by side', ROOT, []) / before).toFixed(1));
}

async function measureTraffic(): Promise<void> {
  for (const env of ['local', 'sim']) {
    const { result, processorSeconds } = await measure([], { ...GOSSIP, env });
    const loaded = Object.values(result.ops).reduce((sum, { ok }) => sum + ok, 0);
    console.log(`25 nodes, broadcast at 100 requests a second for 20 s, --env ${env}: valid ${result.valid}`);
    line('  answered requests a second', (loaded / GOSSIP.timeLimitSeconds).toFixed(1));
    line('  messages between servers for each operation', result.net?.servers['msgs-per-op']?.toFixed(1) ?? '-');
    line(`  processor time of the harness${env === 'sim' ? ' and the nodes' : ''}`, `${processorSeconds.toFixed(1)} s`);
  }
  const rally = { workload: 'echo', env: 'local', nodes: 2, rate: 5, timeLimitSeconds: 5 };
  const { result, processorSeconds } = await measure(['rally', String(BALLS)], rally);
  const carried = result.net?.all['recv-count'] ?? 0;
  console.log(`2 processes that keep ${number(2 * BALLS)} messages of 100 bytes under way: valid ${result.valid}`);
  line('  messages a second', number(Math.round(carried / (result.virtualMs / 1000))));
  line("  messages for each second of the harness's processor time", number(Math.round(carried / processorSeconds)));
}

/** Stores the run, because the command does. */
async function measure(words: readonly string[], options: Partial<PlanOptions> & { readonly workload: string }) {
  const file = join(folder, `${options.workload}.json`);
  const command = ['node', NODE, ...words];
  writeFileSync(file, JSON.stringify({ name: 'bench', protocol: 'maelstrom', command, workloads: [options.workload] }));
  const target = await findTarget(file, folder);
  const plan = planOf({ ...DEFAULTS, concurrency: '1n', failoverSeconds: 0, seed: 1, target, ...options });
  const before = process.cpuUsage();
  const result = await runTest(plan, { store: join(folder, 'store') });
  const { user, system } = process.cpuUsage(before);
  return { result, processorSeconds: (user + system) / 1e6 };
}
